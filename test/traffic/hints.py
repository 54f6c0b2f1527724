"""Which flows flow_hints.h names, with a daemon's rules in the real kernel."""
import collections
import contextlib
import re
import socket
import struct
import subprocess
import time

import pytest

from fixture import FAMILIES, dropping, running_site
from lab import LIMIT_S, wait_for
from peers import TCP, UDP, Server, await_answer, connect, connect_from_port, exchange

AGE_S = 0.5
KEPT_S = 1.5
SET_SIZE = 65536
UDP_RATE = 1000
CPU_MAX_S = 0.25
PAUSE_S = 0.1
PORT = 9000  # The tests themselves accept the connections to this port.
TRIAL_PORT, TRIAL_MARK = 61000, 27746


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    return site


class Reader:
    """The tool read-hints on a node. A key is a protocol, and two addresses with their ports."""

    def __init__(self, process):
        self.process = process
        self.named = collections.Counter()
        self.is_complete = True
        self.used_s = 0  # The processor time of the last call.

    def read(self, includes_young=False):
        """Counts the hints of one call in NAMED. Returns whether they are complete."""
        print("young" if includes_young else "", file=self.process.stdin, flush=True)
        while len(words := self.process.stdout.readline().split()) == 5:
            self.named[int(words[0]), words[1], int(words[2]), words[3], int(words[4])] += 1
        is_complete = {"complete": True, "incomplete": False}[words[0]]
        self.is_complete &= is_complete
        self.used_s = int(words[1]) / 1e6
        return is_complete

    def follow(self, duration_s):
        """Returns the keys that are named from now until DURATION_S has passed."""
        self.named.clear()
        end = time.monotonic() + duration_s
        while time.monotonic() < end:
            self.read()
            time.sleep(PAUSE_S)
        self.read()
        return set(self.named)

    def settle(self):
        """Returns the keys that are named until all present elements have expired."""
        return self.follow(KEPT_S + PAUSE_S)

    def await_keys(self, *keys):
        self.named.clear()
        wait_for(f"hints for {keys}", lambda: [self.read()] and set(keys) <= set(self.named),
                 PAUSE_S)

    def await_complete(self):
        wait_for("complete hints", lambda: self.read(includes_young=True), PAUSE_S)
        self.is_complete = True


@pytest.fixture
def reader(site):
    with site.node.entered():
        process = subprocess.Popen([site.lab.build / "test/traffic/read-hints"], text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    with process:
        yield Reader(process)
    assert process.returncode == 0


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


def key_of(client):
    protocol = socket.IPPROTO_TCP if client.type == TCP else socket.IPPROTO_UDP
    return (protocol, *client.getsockname()[:2], *client.getpeername()[:2])


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


class Way:
    """A load balancer from the host CLIENT to the host BACKEND. It keeps the port."""

    def __init__(self, site, stack, client, backend, family):
        self.stack, self.client = stack, client
        self.listener = stack.enter_context(backend.make_socket(getattr(backend, family)))
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.listener.bind((getattr(backend, family), PORT))
        self.listener.listen()
        self.listener.settimeout(LIMIT_S)
        self.address = site.create([backend], family, f"8080-{PORT}", "")
        await_answer(client, self.address, 8080)

    def open(self):
        """Returns the key of a new connection, and its two ends."""
        client = self.stack.enter_context(connect(self.client, self.address, PORT))
        server = self.stack.enter_context(self.listener.accept()[0])
        server.settimeout(LIMIT_S)
        return key_of(client), client, server


def shut(sender, receiver):
    sender.shutdown(socket.SHUT_WR)
    assert receiver.recv(1) == b""


ENDINGS = [lambda client, server: (shut(client, server), shut(server, client)),
           lambda client, server: (shut(server, client), shut(client, server)),
           lambda client, server: reset(client),
           lambda client, server: reset(server)]
HALF_ENDINGS = [shut, lambda client, server: shut(server, client)]


@pytest.mark.parametrize("client_name, backend_name",
                         [("client", "b1"), ("node", "b1"), ("client", "node"), ("node", "node")])
def test_names_lasting_connections_and_their_ends(site, reader, stack, client_name, backend_name):
    hosts = {"client": site.client, "node": site.node, "b1": site.backends[0]}
    stack.enter_context(Server(site.node, 8080))
    ways = [Way(site, stack, hosts[client_name], hosts[backend_name], family)
            for family in FAMILIES]
    reader.await_complete()

    for way in ways:
        for end in ENDINGS:
            end(*way.open()[1:])
    half_closed = set()
    for way in ways:
        for end in HALF_ENDINGS:
            key, *ends = way.open()
            end(*ends)
            half_closed.add(key)
    idle = [(end, *way.open()) for way in ways for end in ENDINGS + HALF_ENDINGS]
    lasting = {key for _, key, _, _ in idle}
    assert reader.follow(AGE_S) == lasting | half_closed
    assert max(reader.named.values()) <= 2
    assert reader.settle() == lasting | half_closed

    for _, _, client, server in idle:  # A sampled connection gets its label only now.
        client.send(b"?")
        server.recv(1)
    reader.settle()
    for _, _, client, server in idle:
        for sender, receiver in (client, server), (server, client):
            sender.send(b"?")
            receiver.recv(1)
    assert reader.follow(PAUSE_S) == set()

    for end, _, client, server in idle:
        end(client, server)
    assert reader.follow(PAUSE_S) == lasting
    assert reader.is_complete


def test_names_an_end_that_follows_the_first_hint_or_another_end(site, reader, stack):
    way = Way(site, stack, site.client, site.backends[0], "ipv4")
    reader.await_complete()
    early, late = way.open(), way.open()
    reader.await_keys(early[0], late[0])
    reader.read()
    reset(early[1])
    assert early[0] in reader.follow(PAUSE_S)

    reader.settle()
    shut(late[1], late[2])
    assert reader.follow(2 * PAUSE_S) == {late[0]}
    shut(late[2], late[1])
    assert reader.follow(0) == {late[0]}


@pytest.mark.parametrize("client_name", ["client", "node"])
def test_names_the_end_of_a_late_handshake(site, reader, stack, client_name):
    host = getattr(site, client_name)
    way = Way(site, stack, host, site.backends[0], "ipv4")
    reader.await_complete()
    client = stack.enter_context(host.make_socket(way.address))
    client.setblocking(False)
    with dropping(site, f"tcp sport {PORT}"):
        client.connect_ex((way.address, PORT))
        half_open = reader.settle()
        assert reader.follow(PAUSE_S) == set()
    stack.enter_context(way.listener.accept()[0])
    assert half_open == reader.follow(0) == {key_of(client)}


def test_names_the_end_of_a_handshake_that_began_without_the_daemon(site, reader, stack):
    """Only the next daemon's dump finds the flow, which still has the label of young ones."""
    way = Way(site, stack, site.client, site.backends[0], "ipv4")
    client = stack.enter_context(site.client.make_socket(way.address))
    client.setblocking(False)
    with dropping(site, f"tcp sport {PORT}"):
        site.node.traffic.stop()
        client.connect_ex((way.address, PORT))
        reader.settle()
        site.node.traffic.start()
        site.lab.await_serving()
        reader.await_complete()
        reader.settle()
    reader.await_keys((socket.IPPROTO_TCP, *client.getsockname(), way.address, PORT))


def test_names_the_end_of_an_inserted_connection(site, reader, stack):
    way = Way(site, stack, site.client, site.backends[0], "ipv4")
    key, client, server = way.open()
    reader.settle()
    site.node.run("conntrack", "-D", "-p", "tcp", "--sport", key[2], "--dport", PORT)
    site.node.run("conntrack", "-I", "-p", "tcp", "-s", key[1], "--sport", key[2], "-d", key[3],
                  "--dport", PORT, "--state", "ESTABLISHED", "-u", "SEEN_REPLY,ASSURED", "-t", 100,
                  "--dst-nat", "%s:%d" % server.getsockname(),
                  "--src-nat", "%s:%d" % server.getpeername())
    shut(server, client)
    assert reader.follow(0) == {key}


def test_names_young_flows_on_request(site, reader, stack):
    ways = [Way(site, stack, site.client, site.backends[0], family) for family in FAMILIES]
    reader.await_complete()
    reader.settle()
    young, opened = set(), []
    with dropping(site, f"tcp sport {PORT - 1}"):
        for way in ways:
            ENDINGS[0](*way.open()[1:])
            opened.append(way.open())
            for kind in TCP, UDP:
                client = stack.enter_context(site.client.make_socket(way.address, kind))
                client.setblocking(False)
                client.connect_ex((way.address, PORT - 1))
                if kind == UDP:
                    client.send(b"?")
                young.add((socket.IPPROTO_TCP if kind == TCP else socket.IPPROTO_UDP,
                           *client.getsockname()[:2], way.address, PORT - 1))
        assert reader.follow(0) == set()
        assert reader.read(includes_young=True)
        assert set(reader.named) == young | {key for key, _, _ in opened}
        for _, client, _ in opened:
            reset(client)
        assert reader.follow(0) >= {key for key, _, _ in opened}


def test_names_forwards_but_no_other_flows(site, reader, stack):
    b1, node = site.backends[0], site.node
    address = site.free_address()
    node.lbctl("forward", "create", "lan", address, f"target_address={b1.ipv4}")
    await_answer(site.client, address, 8080)
    stack.enter_context(Server(node, 8081))
    node.run("nft", "table ip other { chain c { type nat hook prerouting priority -100;"
             " tcp dport 8082 redirect to 8081; }; }")
    stack.callback(node.run, "nft", "delete table ip other")
    reader.await_complete()

    trial = struct.pack("!BBHHHBBH4s4sHHHH", 0x45, 0, 28, TRIAL_MARK, 0, 64, socket.IPPROTO_UDP, 0,
                        socket.inet_aton(site.client.ipv4), socket.inet_aton(address),
                        TRIAL_PORT, 8080, 8, 0)
    with site.client.entered(), \
            socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
        raw.sendto(trial, (address, 0))
    others = [stack.enter_context(connect(site.client, node.ipv4, port)) for port in (8081, 8082)]
    forwarded = [stack.enter_context(client) for client in (
        connect(site.client, address, 8080), connect(site.client, address, 8080, UDP),
        connect_from_port(site.client, TRIAL_PORT + 1, address, 8080))]
    for client in others + forwarded:
        exchange(client)
    keys = list(map(key_of, forwarded))
    assert reader.settle() == set(keys)
    assert f"sport={TRIAL_PORT} " in node.run("conntrack", "-L", "-p", "udp", "-d", address)
    for client in others + forwarded[::2]:
        reset(client)
    assert reader.follow(PAUSE_S) == set(keys[::2])


def send_datagrams(host, address, ports):
    """Opens a flow to each of PORTS."""
    with host.make_socket(address, UDP) as sender:
        for port in ports:
            sender.sendto(b"", (address, port))


@pytest.mark.parametrize("family", FAMILIES)
def test_names_udp_flows_beyond_the_rate_if_they_go_on(site, reader, stack, family):
    address = site.create(site.backends[:1], family, "1024-60000", "")
    await_answer(site.client, address, 8080)
    reader.await_complete()
    send_datagrams(site.client, address, range(10000, 10000 + UDP_RATE // 2))
    assert len(reader.settle()) == UDP_RATE // 2
    assert reader.read(includes_young=True)

    def exceed_rate():
        """Returns the clients whose flows were skipped. A busy machine may send too slowly."""
        clients = [stack.enter_context(connect(site.client, address, 8080, UDP)) for _ in range(20)]
        reader.read()
        send_datagrams(site.client, address, range(20000, 20000 + 2 * UDP_RATE))
        for client in clients:
            client.send(b"?")
        has_old, has_young = reader.read(), reader.read(includes_young=True)
        skipped = [client for client in clients if key_of(client) not in reader.named]
        assert not (skipped and has_young)
        return has_old and len(skipped) >= 2 and skipped

    skipped = wait_for("flows beyond the rate", exceed_rate, PAUSE_S)
    reader.settle()
    skipped[0].send(b"?")
    reader.await_keys(key_of(skipped[0]))

    reader.settle()  # From now on, a datagram makes its flow assured.
    skipped[1].send(b"?")
    assert reader.follow(PAUSE_S) == {key_of(skipped[1])}
    reader.settle()
    skipped[1].send(b"?")
    assert reader.follow(PAUSE_S) == set()


def test_is_incomplete_after_a_pause_and_without_its_rules(site, reader):
    site.serve(site.backends[:1])
    assert not reader.read()
    reader.await_complete()
    time.sleep(KEPT_S - AGE_S)
    assert [reader.read(), reader.read(), reader.read(includes_young=True)] == [False, True, False]

    site.node.traffic.stop()
    try:
        saved = site.node.run("nft", "list", "ruleset")
        for _ in range(2):  # The second load gives the rules the same handles as the first.
            reader.await_complete()
            site.node.run("nft", "-f", "-", stdin="flush ruleset\n" + saved)
            assert [reader.read(), reader.read()] == [False, True]
        for command in "flush table inet lbstate", "flush ruleset":
            site.node.run("nft", command)
            assert [reader.read(), reader.read()] == [False, False]
    finally:
        site.node.traffic.start()
    reader.await_complete()


@pytest.mark.parametrize("name", ["young_ip", "changed_ip"])
def test_is_incomplete_when_a_set_was_full(site, reader, stack, name):
    """The set gets room for two elements. rulesets.py has its real size."""
    way = Way(site, stack, site.client, site.backends[0], "ipv4")
    old = [way.open()[1] for _ in range(3)]
    reader.settle()
    site.node.traffic.stop()
    stack.callback(site.serve, site.backends[:1])
    stack.callback(site.node.traffic.start)
    stack.callback(site.node.run, "nft", "flush ruleset")
    for host in site.client, site.backends[0]:
        host.ip(f"neighbour replace {way.address} lladdr {site.node.mac} dev eth0")
    small, n = re.subn(rf"(set {name} {{[^}}]*size) {SET_SIZE}", r"\1 2",
                       site.node.run("nft", "list", "ruleset"))
    assert n == 1
    site.node.run("nft", "-f", "-", stdin="flush ruleset\n" + small)
    reader.await_complete()

    def add_element():
        if name == "young_ip":
            way.open()
        else:
            reset(old.pop())
        return reader.read()
    assert [add_element() for _ in range(3)] == [True, True, False]
    reader.await_complete()
    reader.await_keys(way.open()[0])


def test_a_call_takes_a_limited_time(site, reader, stack):
    """A fast machine may read all elements in that time. It must then name them."""
    for family in FAMILIES:
        site.serve(site.backends[:1], family)
    site.node.traffic.stop()
    stack.callback(site.serve, site.backends[:1])
    stack.callback(site.node.traffic.start)
    stack.callback(site.node.run, "nft", "flush ruleset")
    reader.settle()
    part = 2048  # nft can't send many more in a user namespace.
    for name, prefix in ("changed_ip", "10.0.0."), ("changed_ip6", "2001:db8:1::"):
        for host in range(1, SET_SIZE // part):
            site.node.run("nft", "-f", "-", stdin=f"add element inet lbstate {name} {{" + ",".join(
                f"{prefix}{host} . {port} . {prefix}1 . 80 . 6 timeout 1h"
                for port in range(part)) + "}")
    reader.read()
    is_complete = reader.read()
    assert reader.used_s < 1.5 * CPU_MAX_S
    assert not is_complete or len(reader.named) >= 2 * (SET_SIZE - part)
