"""A pair behind a router: the status fails when clients still connect, but get no more data.

A fault takes seconds to be certain. So the test has many addresses, each with one fault or one
unusual set-up that works.
"""
import contextlib
import dataclasses
import itertools
import signal
import socket
import struct
import threading
import time

import pytest

import direct_lab
from fixture import backend, running_site
from holders import await_cluster, gather
from inquiries import await_check
from peers import Server, connect, start_thread
from replies import (NO_REACTIONS, attempt_lbctl, await_errors, await_told, await_warnings,
                     create_floating, filtering, word)
from stalls import Stopwatch

PORT = 9000
REQUEST_SIZE = 3000
REPLY_SIZE = 8000
ROUND_S = 0.4  # The rules follow a client's connections at that pace.

UNANSWERED = "no longer get an answer"
CLOSED = "ends their connections without an answer"
LARGE = "don't acknowledge large replies"


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    far = site.lab.add_link("far")
    site.router = site.lab.add_router("router", 254, site.front, far)
    site.remotes = [site.lab.add_host(f"remote{i}", 200 + i, far) for i in range(2)]
    for host in site.remotes:
        host.route(site.router.on(far))
    for host in (*site.nodes, *site.backends):
        host.route(site.router.on(site.front))
    site.add_network()
    return site


def read(connection, size):
    while size > 0:
        data = connection.recv(min(size, 65536))
        if not data:
            raise ConnectionAbortedError
        size -= len(data)


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def answer(connection, delay_s=0):
    """A small header comes first, which passes any MTU."""
    read(connection, REQUEST_SIZE)
    time.sleep(delay_s)
    connection.sendall(bytes(100))
    connection.sendall(bytes(REPLY_SIZE - 100))


def hang(connection):
    read(connection, 2 * REQUEST_SIZE)


def close(connection):
    read(connection, REQUEST_SIZE)


def answer_and_reset(connection):
    answer(connection)
    time.sleep(0.1)
    reset(connection)


def ask(connection, timeout_s=1):
    connection.settimeout(timeout_s)
    connection.sendall(bytes(REQUEST_SIZE))
    read(connection, REPLY_SIZE)


def ask_patiently(connection):
    ask(connection, 30)


def ask_and_reset(connection):
    ask(connection)
    reset(connection)


@dataclasses.dataclass
class Case:
    """What changes at an address after it has served. WORDS are of its error."""
    address: str
    words: str = None
    server: object = answer
    only_at: object = None  # The one backend that changes.
    client: object = ask
    hosts: list = None      # The clients that keep coming.
    dropped: str = None     # By the router.


class Service(Server):
    """Treats each request as the case that its first byte names.

    The second byte says whether the case has changed. So a request of the time before is served,
    however late it comes.
    """

    def __init__(self, host, cases):
        self.host, self.cases = host, cases
        super().__init__(host, PORT)

    def serve(self, connection, peer):
        with contextlib.suppress(OSError, IndexError), connection:
            connection.settimeout(30)
            case = self.cases[connection.recv(1)[0]]
            is_changed = connection.recv(1)[0] and case.only_at in (None, self.host)
            (case.server if is_changed else answer)(connection)


@contextlib.contextmanager
def traffic(site, cases, has_changed):
    """Runs the services and their clients. Yields a function that waits for a number of rounds."""
    done, rounds = threading.Event(), threading.Semaphore(0)

    def visit(host, number, is_changed):
        act = cases[number].client if is_changed else ask
        with contextlib.suppress(OSError), connect(
                host, cases[number].address, PORT, timeout_s=1) as connection:
            if act is not None:
                connection.send(bytes([number, is_changed]), socket.MSG_MORE)
                act(connection)

    def repeat():
        while not done.wait(ROUND_S):
            for number, case in enumerate(cases):
                is_changed = has_changed.is_set()
                for host in is_changed and case.hosts or site.remotes:
                    start_thread(visit, host, number, is_changed)
            rounds.release()

    def await_rounds(n):
        while rounds.acquire(blocking=False):
            pass
        for _ in range(n):
            rounds.acquire()

    with contextlib.ExitStack() as stack:
        for host in (*site.nodes, *site.backends[:2]):
            stack.enter_context(Service(host, cases))
        stack.callback(start_thread(repeat).join)
        stack.callback(done.set)
        yield await_rounds


def make_cases(site):
    b1, b2 = site.backends[:2]
    families = itertools.cycle(("ipv4", "ipv6"))

    def nat():
        return site.create([b1, b2], next(families), str(PORT), str(PORT))

    def direct():
        family = next(families)
        address = direct_lab.create(site, [b1, b2], family, NO_REACTIONS)
        site.write("PATCH", f"networks/lan/load-balancers/{address}", direct_lab.targets(
            [direct_lab.direct_backend(host, family) for host in (b1, b2)], str(PORT)))
        return address

    def at_b2(address):
        return f"at the backend {b2.ipv6 if ':' in address else b2.ipv4} port {PORT}, "

    with_one_backend = [nat(), nat(), direct(), direct()]
    return [
        *(Case(each, at_b2(each), close, only_at=b2) for each in with_one_backend),
        Case(nat(), UNANSWERED, hang),
        Case(nat(), UNANSWERED, hang, client=lambda each: ask(each, 13)),
        Case(direct(), UNANSWERED, hang),
        Case(create_floating(site), UNANSWERED, hang),
        Case(nat(), CLOSED, reset),
        Case(nat(), LARGE, dropped="saddr {} meta length > 1000"),
        Case(nat(), LARGE + ". That concerns routed clients", hosts=[site.client, *site.remotes],
             dropped="saddr {} meta length > 1000"),
        Case(nat(), "still connect", dropped="daddr {} meta length > 1000"),

        Case(nat(), server=lambda each: answer(each, 5), client=ask_patiently),
        Case(nat(), client=ask_patiently, dropped="saddr {} numgen random mod 50 == 0"),
        Case(nat(), server=answer_and_reset),
        Case(direct(), client=ask_and_reset),
        Case(nat(), client=None),                              # Monitors.
        Case(nat(), server=close, hosts=site.remotes[:1]),     # One client is rejected.
        Case(nat(), server=hang, hosts=[site.client, site.backends[2]]),  # Scanners.
        Case(site.create([b1], "ipv4", str(PORT), str(PORT), {"traffic.self_test": "false"}),
             server=hang),
    ]


def test_clients_that_get_no_more_data_fail_the_status(site):
    """The slowest error shows that the addresses without a fault have had the time for one."""
    cases, has_changed = [], threading.Event()

    def scenario(stalls):
        errors = {case.address: case.words for case in cases if case.words}
        rules = [f"{word(case.address)} {case.dropped.format(case.address)} drop"
                 for case in cases if case.dropped]
        await_rounds(14)
        with filtering([site.router], "forward", *rules):
            has_changed.set()
            try:
                with Stopwatch(stalls, usual_s=18, limit_s=20) as watch:
                    await_errors(site.node, errors)
                result = attempt_lbctl(site.node, "lb", "check", "lan", cases[0].address)
            finally:
                has_changed.clear()
        assert result.returncode == 1 and CLOSED in result.stdout, result
        await_errors(site.node, {})
        watch.check("the errors")

    with traffic(site, cases, has_changed) as await_rounds:
        cases += make_cases(site)  # DSR checks its backends at once, so they must listen.
        with site.without_moves():
            site.with_stalls(scenario)


def test_long_polls_cause_only_a_warning(site):
    """All requests wait for about as long as the node follows a connection."""
    def answer_later(connection):
        has_news.wait()
        answer(connection)

    address = site.create(site.backends[:2], "ipv4", str(PORT), str(PORT))
    has_changed, has_news = threading.Event(), threading.Event()
    case = Case(address, server=answer_later, client=lambda each: ask(each, None))
    with traffic(site, [case], has_changed) as await_rounds, contextlib.ExitStack() as stack:
        stack.callback(has_news.set)
        await_rounds(12)
        has_changed.set()
        end_s = time.monotonic() + 40
        await_warnings(site.node, "connections_without_answer", {address})
        while time.monotonic() < end_s:
            await_rounds(5)
            site.node.lbctl("status", "--check")


def test_a_hang_does_not_pass_the_check_while_the_holders_store_is_down(site):
    voter = next(node for node in site.nodes if site.node.members()[node.name]["leads"])
    address = site.create(site.backends[:1], "ipv4", str(PORT), str(PORT))
    has_changed = threading.Event()
    with traffic(site, [Case(address, server=hang)], has_changed) as await_rounds:
        _, other = gather(site, [site.serve(site.backends[:1])], voter)
        await_rounds(12)
        has_changed.set()
        await_errors(other, {address: UNANSWERED})
        voter.store.stop(signal.SIGKILL)
        try:
            await_check(other, address, 4, "ok +connection",
                        "unknown +holder.*clients of one of its addresses fail", wait_s=1)
            has_changed.clear()
            await_check(other, address, 0, "ok +connection", wait_s=1)
        finally:
            voter.store.start()
            await_cluster(site)


def test_a_drain_a_restart_and_a_move_are_no_fault(site):
    """The error at the end shows that the check still runs."""
    def count_findings():
        return sum(node.traffic.log.read_text().count("still connect") for node in site.nodes)

    b1, b2 = site.backends[:2]
    address, has_changed = site.create([b1, b2], "ipv4", str(PORT), str(PORT)), threading.Event()
    n_before = count_findings()
    with traffic(site, [Case(address, server=close)], has_changed) as await_rounds:
        await_rounds(12)
        site.write("PATCH", f"networks/lan/load-balancers/{address}", site.targets(
            [backend(b1, "ipv4", str(PORT)), backend(b2, "ipv4", str(PORT), state="drain")],
            str(PORT)))
        former = site.holder(address)
        former.lbctl("cluster", "evacuate", former.name)
        await_rounds(3)
        former.lbctl("cluster", "restore", former.name)
        holder = site.holder(address)
        holder.traffic.stop()
        holder.traffic.start()
        site.lab.await_serving()
        await_rounds(12)
        listing = site.holder(address).run("nft", "list table inet lbstate")
        assert "burst 50 packets expires" in listing
        site.client.run("nft", "--check", "-f", "-", stdin=listing)
        assert count_findings() == n_before
        has_changed.set()
        await_errors(site.node, {address: CLOSED})
        assert count_findings() > n_before


def test_an_error_outlasts_the_edits_that_do_not_help(site):
    b1, b2 = site.backends[:2]
    address, has_changed = site.create([b1], "ipv4", str(PORT), str(PORT)), threading.Event()
    with traffic(site, [Case(address, server=close, only_at=b1)], has_changed) as await_rounds:
        await_rounds(12)
        has_changed.set()
        await_errors(site.node, {address: CLOSED})
        for change in "user.note=urgent", "traffic.source=node":
            site.node.lbctl("lb", "set", "lan", address, change)
            for _ in range(5):
                await_rounds(2)
                result = attempt_lbctl(site.node, "status", "--check")
                assert result.returncode == 1 and CLOSED in " ".join(result.stdout.split()), result
        site.write("PATCH", f"networks/lan/load-balancers/{address}",
                   site.targets([backend(b2, "ipv4", str(PORT))], str(PORT)))
        await_errors(site.node, {})


def test_a_hang_is_noticed_after_a_move_and_after_restarts(site, tmp_path):
    """The last address is changed to another backend, which never answers. That is no fault."""
    def await_judged():
        await_errors(site.node, errors)
        await_rounds(5)
        await_errors(site.node, errors)

    def restart(*nodes):
        for node in nodes:
            node.traffic.stop()
        for node in nodes:
            node.traffic.start()
        site.lab.await_serving()

    (b1, b2), (first, second) = site.backends[:2], site.nodes
    cases, has_changed, command = [], threading.Event(), second.traffic.command
    with traffic(site, cases, has_changed) as await_rounds, contextlib.ExitStack() as stack:
        hung, edited = (site.create([b1], "ipv4", str(PORT), str(PORT)) for _ in range(2))
        errors = dict.fromkeys([hung, create_floating(site)], UNANSWERED)
        gather(site, [site.serve([b1])], first)
        cases += [Case(each, server=hang) for each in (*errors, edited)]
        await_told(site, second, [*errors, edited], len(site.remotes), n_served=8)
        has_changed.set()
        site.write("PATCH", f"networks/lan/load-balancers/{edited}",
                   site.targets([backend(b2, "ipv4", str(PORT))], str(PORT)))
        first.lbctl("cluster", "evacuate", first.name)
        stack.callback(first.lbctl, "cluster", "restore", first.name)
        await_judged()

        print("The other node tells the holder again.")
        stack.callback(setattr, second.traffic, "command", command)
        second.traffic.command = ("env", f"RUNTIME_DIRECTORY={tmp_path}", *command)
        restart(second)
        await_judged()

        print("Only the holder's file remembers.")
        restart(first, second)
        await_judged()
        has_changed.clear()
        await_errors(site.node, {})
