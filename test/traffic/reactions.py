"""Three nodes: a backend is diverted, or a VIP moves once, when clients fail but the checks pass.

A verdict takes seconds. So one scenario has many addresses, each with its own fault or keys.
"""
import collections
import contextlib
import dataclasses
import itertools
import re
import socket
import struct
import threading
import time

import pytest

from fixture import COMMAND_PAUSE_S, dropping, running_site
from holders import await_cluster, events
from lab import LIMIT_S, Failure, wait_for
from peers import Server, connect, start_thread
from recipes import UNPACKED, start_ufw
from scenarios import Void
from stalls import ENOUGH_S, Stopwatch

PORT = 9000
ROUND_S = 0.4  # The rules sample a client's connections at that pace.
HEALED_S = 30
CONFIRMED_S = 15  # Without a confirmation, the error would last for 30 s after the move.
DIVERTED_S = 60
RETURNED_S = 7  # Less than the 8 s that a verdict on the next backend needs.
MOVED_S = 10  # A holder whose checks fail loses its VIP well within this time.
STEADY_S = 10  # Then traffic.prefer counts a restarted member.
CHECKED = {"healthcheck": "true"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, cluster_link=True, default_failover=True))
    site.clients = [site.lab.add_host(f"client{i}", 40 + i, site.front) for i in range(3)]
    site.add_network()
    return site


def hang(connection):
    connection.recv(1)


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def echo(connection):
    connection.sendall(bytes(4000))
    while data := connection.recv(1):
        connection.sendall(data)


@dataclasses.dataclass
class Case:
    address: str
    fault: object = None  # What the backends in AT do once the faults have begun.
    at: tuple = ()
    n_clients: int = 3
    has_strangers: bool = False  # The clients come only once the faults have begun.
    results: collections.deque = dataclasses.field(
        default_factory=lambda: collections.deque(maxlen=30))


class Service(Server):
    """Treats each request as the case that its first byte names."""

    def __init__(self, host, cases, has_begun):
        self.host, self.cases, self.has_begun = host, cases, has_begun
        super().__init__(host, PORT)

    def serve(self, connection, peer):
        with contextlib.suppress(OSError, IndexError), connection:
            connection.settimeout(300)
            case = self.cases[connection.recv(1)[0]]
            (case.fault if self.has_begun.is_set() and self.host in case.at else echo)(connection)


def request(host, cases, case):
    """Returns the open connection."""
    with contextlib.ExitStack() as stack:
        connection = stack.enter_context(connect(host, case.address, PORT, timeout_s=1))
        connection.settimeout(1)
        connection.sendall(bytes([cases.index(case)]))
        n_left = 4000
        while n_left > 0:
            if not (data := connection.recv(n_left)):
                raise ConnectionAbortedError
            n_left -= len(data)
        stack.pop_all()
        return connection


@contextlib.contextmanager
def traffic(site, cases):
    """Runs the services and their clients. Yields the event that begins the faults."""
    done, has_begun = threading.Event(), threading.Event()

    def visit(host, case):
        try:
            request(host, cases, case).close()
            case.results.append(True)
        except OSError:
            case.results.append(False)

    def repeat():
        while not done.wait(ROUND_S):
            for case in cases:
                is_early = case.has_strangers and not has_begun.is_set()
                for host in [site.client] * 3 if is_early else site.clients[:case.n_clients]:
                    start_thread(visit, host, case)

    with contextlib.ExitStack() as stack:
        for host in site.backends:
            stack.enter_context(Service(host, cases, has_begun))
        stack.callback(start_thread(repeat).join)
        stack.callback(done.set)
        await_served(cases)
        yield has_begun


def await_served(cases):
    for case in cases:
        case.results.clear()
    wait_for("ten rounds without a failure", lambda: all(
        sum(list(case.results.copy())[-10 * case.n_clients:]) == 10 * case.n_clients
        for case in cases))


def create(site, family="ipv4", **keys):
    address = site.free_address(family)
    backends = [{"name": host.name, "target_address": getattr(host, family)}
                for host in site.backends]
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "backends": backends,
        "config": CHECKED | {f"traffic.{key}": value for key, value in keys.items()},
        "ports": [{"protocol": "tcp", "listen_port": str(PORT),
                   "target_backend": [host.name for host in site.backends]}]})
    return address


def read_problems(site):
    """Returns for each address the codes of its reactions, and "error" if it has another one."""
    found = collections.defaultdict(dict)
    for problem in site.nodes[2].request("GET", "/internal/traffic/status")["problems"]:
        is_reaction = problem["topic"] in ("diversion", "move")
        for place in problem["places"] if is_reaction or problem["severity"] == "error" else ():
            found[place["listen_address"]][problem["code"] if is_reaction else "error"] = problem
    return found


def await_problems(site, expected):
    def attempt():
        found = read_problems(site)
        if any(found[case.address].keys() != codes for case, codes in expected):
            raise Failure(str({address: list(codes) for address, codes in found.items()}))
        return found
    return wait_for("the problems", attempt, COMMAND_PAUSE_S)


def read_tally(problem):
    """Returns how many of the sampled connections have failed, and their number."""
    return map(int, re.search(r"(\d+) of (\d+) sampled connections", problem["cause"]).groups())


def await_history(site, case, code, change):
    """Returns the problem of the history's item about the begin ("create") or end of CODE."""
    path = f"/2.0/history?problems=only&name={case.address}"
    return wait_for(f"the {change} of {code}", lambda: [
        item["problem"] for item in site.nodes[2].request("GET", path)["items"]
        if (item["problem"]["code"], item["type"]) == (code, change)])[0]


def run(site, scenario):
    """A failed run is void if a stall has made the leader take a node for silent meanwhile."""
    def count_silences():
        return sum(node.store.log.read_text().count("Its lbtrafficd is silent")
                   for node in site.nodes)

    def attempt(stalls):
        start, n_before = time.time(), count_silences()
        try:
            scenario(site, stalls)
        except (AssertionError, OSError):
            if count_silences() > n_before and (
                    stall := stalls.longest(start)).counted_s >= ENOUGH_S:
                raise Void("an address has left a silent node", stall)
            raise
    site.with_stalls(attempt)


def set_backends(site, case, verb, hosts):
    for host in hosts:
        site.node.lbctl("lb", "backend", verb, "lan", case.address, host.name)


def await_healing(stalls, cases):
    with Stopwatch(stalls, usual_s=20, limit_s=HEALED_S + 10 * ROUND_S) as watch:
        await_served(cases)
    watch.check("the healing")


def freeze_backends(site, stalls):
    b1, b2, b3 = site.backends
    healed = [Case(create(site), hang, (b2,)), Case(create(site, "ipv6"), reset, (b2,))]
    switched_off = Case(create(site, react="false"), reset, (b2,))
    one_client = Case(create(site), reset, (b2,), n_clients=1)
    most = Case(create(site), reset, (b1, b2))
    single = Case(create(site, balance="single"), reset, (b1,))
    cases = [*healed, switched_off, one_client, most, single]
    set_backends(site, single, "drain", (b2, b3))  # Else the first that is online would be chosen.

    with traffic(site, cases) as has_begun:
        set_backends(site, single, "enable", (b2, b3))
        has_begun.set()
        await_healing(stalls, healed)
        found = await_problems(site, [*((case, {"backend_diverted"}) for case in healed),
                                      (switched_off, {"error"}), (single, {"error"}),
                                      (most, {"error"})])
        problem = found[healed[0].address]["backend_diverted"]
        assert problem["severity"] == "warning"
        assert re.search(rf"{b2.ipv4} port {PORT} .* got no answer\..* for 1 min",
                         problem["cause"])
        for each in problem, found[switched_off.address]["error"]:
            n_failed, n_sampled = read_tally(each)
            assert 3 <= n_failed == n_sampled
        assert "closed or reset" in found[healed[1].address]["backend_diverted"]["cause"]
        report = site.node.lbctl("lb", "check", "lan", healed[0].address)
        assert re.findall(r"^warning +backend (\w+) at .*It is diverted", report, re.M) == [b2.name]
        assert re.search(f"^warning +backend.*{re.escape(problem['cause'])}", report, re.M)
        assert "backend_diverted" not in read_problems(site)[one_client.address]
        assert not [event for node in site.nodes for event in events(node, healed[0].address)
                    if event.get("code") == "requests_unanswered"]
        assert not all(switched_off.results.copy()) and not all(most.results.copy())
        assert not any(list(single.results.copy())[-10:])

        has_begun.clear()
        site.node.lbctl("lb", "backend", "drain", "lan", healed[0].address, b2.name)
        site.node.lbctl("lb", "backend", "enable", "lan", healed[0].address, b2.name)
        site.node.lbctl("lb", "set", "lan", healed[1].address, "traffic.react=false")
        await_problems(site, [(case, set()) for case in healed])
        assert await_history(site, healed[0], "backend_diverted", "delete")["backend"] == b2.ipv4


def test_a_backend_that_fails_its_clients_is_diverted(site):
    run(site, freeze_backends)


def freeze_only_used_backend(site, stalls):
    b1, *others = site.backends
    case = Case(create(site, affinity_timeout="600"), hang, (b1,))
    set_backends(site, case, "drain", others)
    with traffic(site, [case]) as has_begun:
        set_backends(site, case, "enable", others)
        await_served([case])
        before = site.nodes[2].records("holder")[case.address]["revision"]
        has_begun.set()
        wait_for("the failures", lambda: not any(list(case.results.copy())[-10:]))
        await_healing(stalls, [case])
        found = await_problems(site, [(case, {"backend_diverted"})])
        assert found[case.address]["backend_diverted"]["backend"] == b1.ipv4
        assert site.nodes[2].records("holder")[case.address]["revision"] == before


def test_a_backend_that_has_all_clients_by_affinity_is_diverted(site):
    run(site, freeze_only_used_backend)


def restart_in_turn(site, stalls):
    b1, b2, b3 = site.backends
    case = Case(create(site), reset, (b1,))
    set_backends(site, case, "drain", (b3,))
    with traffic(site, [case]) as has_begun:
        has_begun.set()
        await_problems(site, [(case, {"backend_diverted"})])
        await_served([case])
        with Stopwatch(stalls, usual_s=4, limit_s=RETURNED_S) as watch:
            case.at = (b2,)
            wait_for("a failure", lambda: not all(case.results.copy()))
            time.sleep(ROUND_S)  # The clients of that round may still be served.
            case.results.clear()
            wait_for("a served client", lambda: any(case.results.copy()))
        watch.check("the end of the diversion")
        await_healing(stalls, [case])
        found = await_problems(site, [(case, {"backend_diverted"})])
        assert found[case.address]["backend_diverted"]["backend"] == b2.ipv4


def test_a_diversion_ends_when_the_other_backend_fails(site):
    run(site, restart_in_turn)


def test_impatient_sticky_clients_divert_no_backend(site):
    """Three clients stick to b1, and give up most requests. A fourth one is served by b2."""
    def ask(host, case):
        with contextlib.suppress(OSError):
            request(host, cases, case).close()

    def repeat():
        for i in itertools.count():
            if done.wait(ROUND_S):
                return
            start_thread(ask, site.client, served)
            for k, host in enumerate(site.clients):  # The rules sample one request of each.
                start_thread(ask, host, impatient if (i + k) % 4 else served)

    def edit(verb, *hosts):
        set_backends(site, served, verb, hosts)
        revision = site.write("GET", f"networks/lan/load-balancers/{served.address}")["revision"]
        site.await_leases("the edit", lambda lease: lease["revision"] >= revision)

    b1, b2, b3 = site.backends
    served, impatient = Case("", n_clients=0), Case("", hang, site.backends, n_clients=0)
    cases, done = [impatient, served], threading.Event()
    with traffic(site, cases) as has_begun, contextlib.ExitStack() as stack:
        served.address = impatient.address = create(site, affinity_timeout="600")
        edit("drain", b1, b3)
        stack.enter_context(request(site.client, cases, served))  # It keeps b2 despite a drain.
        edit("enable", b1)
        edit("drain", b2)
        impatient.n_clients = 3
        await_served([impatient])
        edit("enable", b2)
        await_served([impatient])
        impatient.n_clients = 0
        stack.callback(start_thread(repeat).join)
        stack.callback(done.set)
        has_begun.set()
        problem, = wait_for("a problem", lambda: site.nodes[2].request(
            "GET", "/internal/traffic/status")["problems"], COMMAND_PAUSE_S)
        assert (problem["code"], problem["severity"]) == ("connections_without_answer", "warning")
        assert f"at the backend {b1.ipv4} port" in problem["cause"]


def test_a_second_diversion_lasts_longer(site):
    def note_and_reset(connection):
        times.append(time.monotonic())
        reset(connection)

    def list_pauses():
        """Returns the long times in which the backend got no client. The last one may go on."""
        pauses = (end - start for start, end in itertools.pairwise([*times, time.monotonic()]))
        return [each for each in pauses if each > DIVERTED_S / 2]

    times = []
    with traffic(site, [Case(create(site), note_and_reset, site.backends[1:2])]) as has_begun:
        has_begun.set()
        wait_for("the backend's return", lambda: times and times[-1] - times[0] > DIVERTED_S)
        wait_for("a longer diversion", lambda: sum(list_pauses()[1:]) > DIVERTED_S + 10)
    first, _ = list_pauses()
    assert DIVERTED_S - 2 < first < DIVERTED_S + 10


def lose_large_frames(site, stalls):
    n1 = site.nodes[0]
    anchor = create(site, prefer=n1.name)
    healed = [Case(create(site, prefer=n1.name)), Case(create(site, "ipv6", prefer=n1.name))]
    in_vain = Case(create(site, prefer=n1.name))
    staying = [Case(create(site, prefer=n1.name, **keys)) for keys in (
        {"react": "false"}, {"source": "node"}, {"balance": "single"}, {"with": anchor})]
    site.node.lbctl("lb", "set", "lan", anchor, "traffic.keep_connections=false")
    ignored = [Case(create(site, prefer=n1.name), hang, site.backends, **keys)
               for keys in ({}, {"n_clients": 1}, {"has_strangers": True})]
    cases = [*healed, in_vain, *staying, *ignored]

    def read_holders():
        holders = site.nodes[2].records("holder")
        return [(holders[case.address]["member"], holders[case.address]["revision"])
                for case in cases]

    expected = [*((case, {"moved_for_clients"}) for case in healed),
                (in_vain, {"moved_for_clients", "move_did_not_help", "error"}),
                *((case, {"error"}) for case in staying[::2]),
                *((case, {"error", "move_ruled_out"}) for case in staying[1::2])]
    with traffic(site, cases) as has_begun, contextlib.ExitStack() as stack:
        wait_for("the preferred holder", lambda: all(name == n1.name for name, _ in read_holders()))
        await_served(cases)
        session = stack.enter_context(request(site.clients[0], cases, healed[0]))
        before = read_holders()
        has_begun.set()
        with dropping(site, f"ether daddr {n1.on(site.front).mac} meta length > 1400",
                      f"ip saddr {in_vain.address} meta length > 1400"):
            await_healing(stalls, healed)
            with Stopwatch(stalls, usual_s=6, limit_s=CONFIRMED_S) as watch:
                await_problems(site, expected[:2])
            watch.check("the end of the errors")
            found = await_problems(site, expected)
            assert found[healed[0].address]["moved_for_clients"]["severity"] == "warning"
            assert n1.name in found[in_vain.address]["move_did_not_help"]["cause"]
            for case, key in zip(staying[1::2], ("traffic.source=node", "traffic.with")):
                assert re.findall(r"traffic\.[\w=]+",
                                  found[case.address]["move_ruled_out"]["cause"]) == [key]
            assert re.search(r"MTUs.*set traffic\.react=false and unset it again",
                             found[healed[0].address]["moved_for_clients"]["remedy"])
            wait_for("the former holder's discharge", lambda: "needs no repair" in read_problems(
                site)[in_vain.address]["moved_for_clients"]["remedy"])
            move = await_history(site, healed[0], "moved_for_clients", "create")
            assert move["members"] == [n1.name]
            session.settimeout(LIMIT_S)
            session.sendall(b"x")
            assert session.recv(1) == b"x"
            moved = read_holders()
            assert n1.name not in [name for name, _ in moved[:3]] and moved[3:] == before[3:]
            assert not any(read_problems(site)[case.address].keys() - {"error"} for case in ignored)

            n1.traffic.stop()
            n1.traffic.start()
            await_cluster(site)
            time.sleep(STEADY_S + 2)
            await_problems(site, expected[:3])
            assert read_holders()[:3] == moved[:3]

        site.node.lbctl("lb", "set", "lan", healed[0].address, "traffic.react=false")
        site.node.lbctl("lb", "unset", "lan", healed[0].address, "traffic.react")
        wait_for("the return", lambda: site.holder(healed[0].address) is n1)
        assert read_holders()[1] == moved[1]


def test_a_vip_leaves_a_half_dead_node_once(site):
    run(site, lose_large_frames)


def move_in_vain(site, stalls):
    def list_errors(case):
        return [code for code, problem in read_problems(site)[case.address].items()
                if problem["severity"] == "error"]

    def has_second_verdict():
        errors = list_errors(case)
        assert errors, "the status passes while no client is served"
        seen.update(errors)
        return "move_did_not_help" in errors

    case = Case(create(site))
    seen = set()
    with traffic(site, [case]), dropping(site, f"ip saddr {case.address} meta length > 1400"):
        wait_for("the error", lambda: list_errors(case))
        wait_for("the next holder's verdict", has_second_verdict)
        assert "move_unconfirmed" in seen
        await_problems(site, [(case, {"moved_for_clients", "move_did_not_help", "error"})])


def test_the_status_fails_throughout_a_move_that_does_not_help(site):
    run(site, move_in_vain)


def lose_packets(site, stalls):
    """The second try saves so many handshakes that less than a third fail."""
    def find_error():
        found = read_problems(site)[case.address]
        error = found.get("error", {})
        return "move_ruled_out" in found and error.get("code") == "tcp_answers_ended" and error

    n1 = site.nodes[0]
    case = Case(create(site, prefer=n1.name, source="node"))
    mac = n1.on(site.front).mac
    with traffic(site, [case]):
        wait_for("the preferred holder", lambda: site.holder(case.address) is n1)
        await_served([case])
        with dropping(site, *(f"ether {way} {mac} tcp {port} {PORT} numgen random mod 100 < 30"
                              for way in ("saddr", "daddr") for port in ("sport", "dport"))):
            n_failed, n_sampled = read_tally(wait_for("the error", find_error, COMMAND_PAUSE_S))
            assert 3 <= n_failed <= n_sampled


def test_a_lossy_node_that_keeps_its_vip_fails_the_status(site):
    run(site, lose_packets)


def test_a_backend_that_bans_the_checks_moves_no_vip(site):
    """ufw first bans the VIP. The probes that look for the cause get the node banned, too.

    With a client, the first ban comes while the neighbours may still be learning the VIP's node.
    """
    def is_node_banned():
        with contextlib.suppress(OSError):
            connect(site.clients[0], address, 80, timeout_s=0.3).close()
        time.sleep(1)
        return "Connection refused" in read_reasons()

    def read_reasons():
        health = site.nodes[2].records("health").get(address, {})
        return [target.get("reason") for target in health.get("targets", [])]

    if not UNPACKED.exists():
        pytest.skip(f"{UNPACKED} is missing: contrib/setup makes it")
    site.set_long_failover(True)
    b1 = site.backends[0]
    shell = start_ufw(site, b1)
    try:
        shell("ufw limit 8080/tcp; ufw allow 8080/udp")
        address = site.create([b1], config=CHECKED | {"healthcheck.interval": "2"})
        before = site.nodes[2].records("holder")[address]["member"]
        wait_for("the node's ban", is_node_banned)
        time.sleep(MOVED_S)
        assert site.nodes[2].records("holder")[address]["member"] == before
        assert "Connection refused" in read_reasons()
    finally:
        shell("ufw --force disable")
