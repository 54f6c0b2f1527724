"""The reuse of source ports on a busy VIP: when it begins, what backends see, and who is spared.

Port 81 of each VIP takes the load that makes it busy. The tests watch port 80.
"""
import collections
import contextlib
import itertools
import os
import re
import signal
import socket
import struct
import time

import pytest

from carried_lab import set_evacuated
from fixture import CHECKED, COMMAND_PAUSE_S, await_text, backend, dropping, running_site
from lab import LIMIT_S, Failure, wait_for
from needs import is_root
from peers import TCP_REPAIR, start_thread

WATCHED, LOADED = 80, 81
TARGET_PORTS = {WATCHED: 9080, LOADED: 9081}
TICK_S, WAIT_S, N_BLOCKS, BLOCK_PORTS = 4, 5, 64, 1008
TCP_REPAIR_QUEUE, TCP_QUEUE_SEQ, TCP_SEND_QUEUE = 20, 21, 2
TCPI_OPT_TIMESTAMPS = 1
FROM_NODE = {"traffic.source": "node"}
OWN_PORTS = itertools.cycle(range(10000, 20000))

Seen = collections.namedtuple("Seen", "source port has_timestamps is_repeated")


def has_timestamps(connection):
    return bool(connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 8)[5] &
                TCPI_OPT_TIMESTAMPS)


def is_repeated(connection):
    info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104)
    return struct.unpack_from("I", info, 100)[0] > 0


class Backend:
    """Tells each client its source, and closes first. While HOLDS is set, it only keeps them."""

    def __init__(self, host, port):
        self.holds = False
        self.held = []
        self.socket = host.make_socket("::")
        self.socket.bind(("::", port))
        self.socket.listen(4096)
        start_thread(self.accept)

    def accept(self):
        while True:
            connection, peer = self.socket.accept()
            if self.holds:
                self.held.append(connection)
                continue
            with contextlib.suppress(OSError), connection:  # A health check leaves early.
                connection.send(f"{peer[0].removeprefix('::ffff:')} {peer[1]}".encode())

    @contextlib.contextmanager
    def holding(self):
        self.holds = True
        try:
            yield self.held
        finally:
            self.holds = False
            while self.held:
                self.held.pop().close()


@contextlib.contextmanager
def raised_priority():
    """For this thread, and for the threads and programs that it starts.

    The clients and the backend need a third of a slow core for the rate that makes a VIP busy.
    With the usual priority, other tests may leave them less for minutes.
    """
    usual = os.getpriority(os.PRIO_PROCESS, 0)
    with contextlib.suppress(PermissionError):  # A container's root may lack CAP_SYS_NICE.
        os.setpriority(os.PRIO_PROCESS, 0, usual - 10)
    try:
        yield
    finally:
        os.setpriority(os.PRIO_PROCESS, 0, usual)


@contextlib.contextmanager
def running_busy_site():
    if not is_root():
        pytest.skip("in a user namespace, newer kernels let no rule change a TCP option")
    with running_site(1) as site, raised_priority():
        site.server, site.other_client, _ = site.backends
        for host in site.server, site.node:
            host.watched = Backend(host, TARGET_PORTS[WATCHED])
        Backend(site.server, TARGET_PORTS[LOADED])
        site.add_network()
        yield site


@pytest.fixture(scope="module")
def shared_site(keep):
    return keep(running_busy_site())


def serve(site, family="ipv4", config=None, host=None):
    """HOST is the backend of the watched port."""
    address, hosts = site.free_address(family), {WATCHED: host or site.server, LOADED: site.server}
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": config or {},
        "backends": [backend(hosts[port], family, str(target_port), name=f"b{port}")
                     for port, target_port in TARGET_PORTS.items()],
        "ports": [{"protocol": "tcp", "listen_port": str(port), "target_backend": [f"b{port}"]}
                  for port in TARGET_PORTS]})
    await_served(site, address)
    return address


def await_served(site, address):
    def attempt():
        with contextlib.suppress(OSError):
            return all(ask(host, address, port, timeout_s=0.5) for port in TARGET_PORTS
                       for host in (site.client, site.other_client))
    wait_for(f"an answer of {address}", attempt)


def connect(host, address, port=WATCHED, sequence=None, own_port=0, timeout_s=20):
    client = host.make_socket(address)
    try:
        client.settimeout(timeout_s)
        if sequence is not None:
            client.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
            client.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR_QUEUE, TCP_SEND_QUEUE)
            client.setsockopt(socket.IPPROTO_TCP, TCP_QUEUE_SEQ, struct.pack("I", sequence))
            client.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 0)
        if own_port:
            client.bind(("", own_port))
        client.connect((address, port))
    except OSError:
        client.close()
        raise
    return client


def ask(host, address, port=WATCHED, **options):
    with connect(host, address, port, **options) as client:
        source, source_port = client.recv(100).decode().split()
        assert client.recv(1) == b""
        return Seen(source, int(source_port), has_timestamps(client), is_repeated(client))


def get_seconds_left(node, name, address):
    """Returns for how long ADDRESS stays in the set NAME."""
    text = node.run("nft", f"list set inet lbstate {name}_{'ip6' if ':' in address else 'ip'}")
    found = re.search(rf"{re.escape(address)} (?:timeout \S+ )?expires (?:(\d+)m)?(\d+)s", text)
    return 60 * int(found[1] or 0) + int(found[2]) if found else 0


def ask_in_turns(site, address, n):
    return [ask((site.client, site.other_client)[i % 2], address, LOADED) for i in range(n)]


def make_busy(site, address, node=None):
    """Returns when the ports of ADDRESS are reused, and will be for several seconds."""
    def attempt():
        began = time.monotonic()
        ask_in_turns(site, address, 500)
        rate = 500 / (time.monotonic() - began)
        if get_seconds_left(node or site.node, "reusing", address) < 6:
            raise Failure(f"the clients made {rate:.0f} connections a second")
        return True
    wait_for(f"the reuse of the ports of {address}", attempt, 0)


def choose_sequence(block):
    """Returns a sequence number that has the BLOCK of ports now."""
    return ((block + int(time.time()) // TICK_S) % N_BLOCKS << 26) + 1000


def ask_in_block(site, address, block, n):
    """Stays below the rate at which a block counts as crowded.

    Linux may choose a client's port again within a second. That would replace the closed flow, and
    free its source port within the tick. So each client gets a port of its own.
    """
    answers = []
    for _ in range(n):
        time.sleep(0.007)
        answers.append(ask(site.client, address, sequence=choose_sequence(block),
                           own_port=next(OWN_PORTS), timeout_s=10))
    return answers


def get_closed_timeout_s(site, address, source_port):
    def attempt():
        return re.search(rf"(\d+) TIME_WAIT .* dport={source_port} ", site.node.run(
            "conntrack", "-L", "-p", "tcp", "-d", address, "--dport", WATCHED,
            "-f", "ipv6" if ":" in address else "ipv4"))
    return int(wait_for("the closed flow", attempt)[1])


def assert_reuse(site, address, meanwhile=lambda: None):
    """Two waves of clients get the same block, and so the second one meets many TIME_WAITs."""
    make_busy(site, address)
    first = ask_in_block(site, address, 7, 200)
    time.sleep(WAIT_S + 1)
    make_busy(site, address, meanwhile())
    second = ask_in_block(site, address, 7, 200)
    assert {i: each for i, each in enumerate(first + second)
            if each.has_timestamps or each.is_repeated} == {}
    assert len({each[:2] for each in first} & {each[:2] for each in second}) >= 5
    in_block = collections.Counter((each.port - 1024) // BLOCK_PORTS for each in first + second)
    assert in_block[7] >= 390, in_block  # A SYN at the very end of a tick gets the next block.
    return {each.source for each in first + second}


def test_below_the_rate_only_the_ports_change(site):
    """The first burst begins the order. Single clients have their own ports before that."""
    address = serve(site)
    seen = ask(site.client, address, own_port=20000)
    assert seen == (address, 20000, True, False)
    assert get_closed_timeout_s(site, address, 20000) > 30
    for _ in range(4):
        assert all(each.has_timestamps for each in ask_in_turns(site, address, 500))
        time.sleep(1)
    assert get_seconds_left(site.node, "reusing", address) == 0


def test_bursts_beside_steady_clients_change_nothing(site):
    address = serve(site)
    for _ in range(200):
        ask_in_turns(site, address, 2)
        time.sleep(0.01)
    ask_in_turns(site, address, 400)
    assert ask(site.client, address, own_port=20005) == (address, 20005, True, False)


def test_one_client_keeps_its_ports_at_any_rate(site):
    address = serve(site)
    answers = [ask(site.client, address, LOADED) for _ in range(8000)]
    assert all(each.has_timestamps and not each.is_repeated for each in answers)
    assert ask(site.client, address, own_port=20004) == (address, 20004, True, False)


@pytest.mark.parametrize("family, config", [
    ("ipv4", {}), ("ipv6", {}), ("ipv4", {"traffic.idle_timeout": "3600"}),
    ("ipv4", FROM_NODE), ("ipv6", FROM_NODE)])
def test_backend_in_time_wait_accepts_the_next_client(site, family, config):
    address = serve(site, family, config)
    source = getattr(site.node, family) if config == FROM_NODE else address
    assert assert_reuse(site, address) == {source}


@pytest.mark.parametrize("config, pool", [({}, "192.0.2.250"), (FROM_NODE, "192.0.2.251")])
def test_source_pool(site, config, pool):
    address = serve(site, config={**config, "traffic.source_pool": pool})
    wait_for("the pool", lambda: ask(site.client, address).source == pool)
    assert assert_reuse(site, address) == {site.node.ipv4 if config else address, pool}


def test_backend_on_the_node(site):
    assert assert_reuse(site, serve(site, config=FROM_NODE, host=site.node)) == {site.node.ipv4}


def test_forward(site):
    address = site.free_address()
    site.write("POST", "networks/lan/forwards", {"listen_address": address, "ports": [
        {"protocol": "tcp", "listen_port": str(port), "target_port": str(target_port),
         "target_address": site.server.ipv4} for port, target_port in TARGET_PORTS.items()]})
    await_served(site, address)
    assert assert_reuse(site, address) == {address}


def test_restart(site):
    def restart():
        site.node.traffic.stop()
        site.node.traffic.start()
    assert_reuse(site, serve(site), restart)


def test_open_connection_keeps_its_idle_timeout(site):
    address = serve(site, config={"traffic.idle_timeout": "3600"})
    make_busy(site, address)
    with site.server.watched.holding() as held, connect(site.client, address) as client:
        wait_for("the backend", lambda: held)
        assert not has_timestamps(client)
        await_text("the flow", lambda: re.sub(r"\b(3600|35\d\d) ", "an hour ", site.node.run(
            "conntrack", "-L", "-p", "tcp", "--sport", client.getsockname()[1])),
            "an hour ESTABLISHED")


def test_connection_that_outlasts_the_order_keeps_its_port(site):
    address = serve(site)
    make_busy(site, address)
    with site.server.watched.holding() as held, connect(site.client, address) as client:
        server = wait_for("the backend", lambda: held and held[0])
        port = server.getpeername()[1]
        assert not has_timestamps(client)
        time.sleep(65)
        server.close()
        assert client.recv(1) == b""
    wait_for("the usual timeout", lambda: get_closed_timeout_s(site, address, port) > 30)


def test_privileged_port_stays(site):
    address = serve(site)
    make_busy(site, address)
    assert ask(site.client, address, own_port=900) == (address, 900, True, False)
    assert get_closed_timeout_s(site, address, 900) > 30


def test_the_key_restores_kept_ports(site):
    """On a busy VIP the order must stay for a while, or the backend would refuse clients."""
    address = serve(site)
    make_busy(site, address)
    assert get_closed_timeout_s(site, address, ask(site.client, address).port) <= WAIT_S
    site.node.lbctl("lb", "set", "lan", address, "traffic.port_reuse=false")
    wait_for("the end of the reuse", lambda: ask(site.client, address).has_timestamps)
    assert all(each.has_timestamps for each in ask_in_turns(site, address, 3000))
    assert get_closed_timeout_s(site, address, ask(site.client, address).port) > 30

    kept = serve(site, config={"traffic.port_reuse": "false"})
    assert all(each.has_timestamps for each in ask_in_turns(site, kept, 3000))
    assert ask(site.client, kept, own_port=20002) == (kept, 20002, True, False)


def test_saved_ruleset_loads_over_a_later_order(site):
    """As in a reload of a firewall whose file lacks `flush ruleset`. Until lbtrafficd has rebuilt
    its table, each rule is there twice, and the two orders are mixed."""
    def list_chain():
        return site.node.run("nft", "list chain inet lbstate port_block")

    address = serve(site)
    make_busy(site, address)
    saved, chain = site.node.run("nft", "list ruleset"), list_chain()
    time.sleep(TICK_S + 1)
    site.node.run("nft", "-f", "-", stdin=saved)
    wait_for("the rebuilt table", lambda: list_chain() == chain)
    assert_reuse(site, address)


def test_dead_daemon_ends_the_reuse(site):
    """The order would stand still."""
    address = serve(site)
    site.node.traffic.stop(signal.SIGKILL)
    try:
        wait_for("the end of the order", lambda: "elements" not in site.node.run(
            "nft", "list set inet lbstate alive"), COMMAND_PAUSE_S)
        make_busy(site, address)
        assert ask(site.client, address, own_port=20003) == (address, 20003, True, False)
    finally:
        site.node.traffic.start()


def test_jumping_clock_costs_only_repeated_syns(site):
    """Each wave asks for the block of the one before, by the daemon's clock."""
    def shift(seconds):
        link.with_suffix(".new").symlink_to(str(seconds))
        link.with_suffix(".new").rename(link)

    address, link = serve(site), site.lab.folder / "shift"
    traffic, command = site.node.traffic, site.node.traffic.command
    shift(0)
    traffic.stop()
    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    traffic.command = ("env", f"LD_PRELOAD={site.lab.build}/test/lib/.libs/shifted_clock.so",
                       f"ASAN_OPTIONS={sanitizer}", f"CLOCK_SHIFT={link}", *command)
    try:
        traffic.start()
        for n_ticks in 0, 900, -21600:
            shift(n_ticks * TICK_S)
            time.sleep(WAIT_S + 1)
            make_busy(site, address)
            answers = ask_in_block(site, address, 7 + n_ticks, 100)
            assert not any(each.has_timestamps for each in answers)
            assert sum((each.port - 1024) // BLOCK_PORTS == 7 for each in answers) >= 90
    finally:
        traffic.stop()
        traffic.command = command
        traffic.start()


def test_clients_with_one_sequence_number(site):
    """Small TCP stacks always begin with the same number. None of them waits."""
    address = serve(site)
    make_busy(site, address)
    with site.server.watched.holding(), contextlib.ExitStack() as stack:
        clients = [stack.enter_context(connect(site.client, address, sequence=6510))
                   for _ in range(BLOCK_PORTS + 400)]
        assert not any(map(is_repeated, clients))


def test_full_block(site):
    """The block fills slowly with open connections. Its next clients get any port."""
    address = serve(site)
    make_busy(site, address)
    with site.server.watched.holding(), contextlib.ExitStack() as stack:
        n_repeated = 0
        while n_repeated < 2:
            time.sleep(0.007)
            client = stack.enter_context(connect(site.client, address, sequence=choose_sequence(9)))
            n_repeated += is_repeated(client)
            info = client.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104)
            assert struct.unpack_from("I", info, 100)[0] <= 1
            assert len(site.server.watched.held) < 2 * BLOCK_PORTS


def test_client_that_closes_first_keeps_its_timestamps(site):
    """It needs them for tcp_tw_reuse."""
    def close_first():
        with connect(site.client, address) as client:
            return has_timestamps(client)

    address = serve(site)
    make_busy(site, address)
    with site.server.watched.holding() as held:
        def attempt():
            kept = [close_first() for _ in range(500)]
            while held:
                held.pop().close()
            return all(kept) and get_seconds_left(site.node, "reusing", address) >= 3
        assert not close_first()
        wait_for("the timestamps", attempt, 0)
    assert not ask(site.other_client, address).has_timestamps


@pytest.mark.parametrize("age_s", [0, 2])
@pytest.mark.parametrize("is_upload", [False, True])
def test_data_that_is_lost_before_the_last_fin_arrives(site, is_upload, age_s):
    """The receiver has closed its half. The sender's FIN passes, but its data does only after a
    pause that is longer than a closed flow lasts."""
    address, data = serve(site), os.urandom(3000)
    make_busy(site, address)
    with site.server.watched.holding() as held, connect(site.client, address) as client:
        server = wait_for("the backend", lambda: held and held[0])
        server.settimeout(LIMIT_S)
        assert not has_timestamps(client)
        sender, receiver = (client, server) if is_upload else (server, client)
        port = f"tcp dport {WATCHED}" if is_upload else f"tcp sport {WATCHED}"
        with dropping(site, f"{port} ip length > 100"):
            time.sleep(age_s)
            receiver.shutdown(socket.SHUT_WR)
            assert sender.recv(1) == b""
            sender.sendall(data)
            sender.shutdown(socket.SHUT_WR)
            time.sleep(3 * WAIT_S)
        assert receiver.makefile("rb").read() == data


def test_health_checks_from_the_node_meet_no_refusal(site):
    """They share the node's source ports with the clients."""
    address = serve(site, config={**FROM_NODE, **CHECKED})
    make_busy(site, address)
    site.server.run("nft", "-f", "-", stdin=f"""table ip probes {{
        set seen {{ typeof tcp sport . tcp sequence; flags dynamic; }}
        chain c {{ type filter hook input priority 0;
            tcp dport {TARGET_PORTS[WATCHED]} tcp flags syn add @seen {{ tcp sport . tcp sequence }}
        }}; }}""")

    def read_turns():
        """Returns by how many blocks each probe's sequence number is ahead of its port."""
        seen = re.findall(r"(\d+) \. (\d+)", site.server.run("nft", "list set ip probes seen"))
        return len(seen) >= 5 and {((int(sequence) >> 26) - (int(port) - 1024) // BLOCK_PORTS) %
                                   N_BLOCKS for port, sequence in seen}
    first = int(time.time()) // TICK_S - 1
    turns = wait_for("some probes", read_turns, COMMAND_PAUSE_S)
    site.server.run("nft", "delete table ip probes")
    assert turns <= {tick % N_BLOCKS for tick in range(first, int(time.time()) // TICK_S + 1)}


def test_move(site):
    """The next holder knows no closed flow. It must be the last test, because it adds a node."""
    def move():
        set_evacuated(site.nodes[1], False)
        set_evacuated(site.node, True)
        await_text("the next holder", lambda: site.nodes[1].run(
            "nft", "list set inet lbstate held_ip"), address)
        await_served(site, address)
        return site.nodes[1]

    site.grow(2)
    set_evacuated(site.nodes[1], True)
    address = serve(site)
    assert_reuse(site, address, move)
