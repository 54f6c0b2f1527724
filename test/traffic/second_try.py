"""The second try, on one node. Most checks probe once an hour, so they notice no fault."""
import concurrent.futures
import contextlib
import itertools
import json
import re
import select
import signal
import socket
import struct
import time

import pytest

import direct_lab
from fixture import FAMILIES, await_text, backend, dropping, running_site
from lab import LIMIT_S, Failure, wait_for
from peers import (UDP, Connections, LateServer, Server, ask, await_outcomes, connect, exchange,
                   knocking, outcome, send_segment)
from servers import frozen

HOURLY = {"healthcheck": "true", "healthcheck.interval": "3600"}
FIRST_SYN_MEMORY_S = 5  # The timeout of the set `unanswered`.
SYN_PAUSE_S = 1  # A daemon that is held up for so long misses a client's next SYN.
UNSERVED = {"refused", "silent"}  # Such a stall can cause only these outcomes.
METRICS_PORT = 9181
N_CLIENTS = 30
SYN = 2
TOTAL_RETRANS = 100  # Its offset in struct tcp_info.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.node.traffic.stop()
    site.node.traffic.start("--metrics-address", f"127.0.0.1:{METRICS_PORT}")
    site.add_network()
    return site


@contextlib.contextmanager
def ruled(host, rule):
    host.run("nft", "-f", "-", stdin="table inet wall { chain in {"
             f" type filter hook input priority 0; {rule}; }}; }}")
    try:
        yield
    finally:
        host.run("nft", "delete table inet wall")


@contextlib.contextmanager
def stopped(site, *hosts):
    indexes = [site.backends.index(host) for host in hosts]
    for i in indexes:
        site.servers[i].close()
    try:
        yield
    finally:
        for i in indexes:
            site.servers[i] = Server(site.backends[i], 8080)


@contextlib.contextmanager
def cut_off(host):
    host.cut_off()
    try:
        yield
    finally:
        host.plug_in()


FAULTS = {"stopped": (stopped, "doesn't accept connections"),
          "rejecting": (lambda _, host: ruled(host, "tcp dport 8080 reject"), "doesn't"),
          "dropping": (lambda _, host: ruled(host, "tcp dport 8080 drop"), "doesn't answer"),
          "cut_off": (lambda _, host: cut_off(host), "doesn't")}


def serve(site, hosts, family="ipv4", config=None, backups=(), listen_port="80",
          target_port="8080"):
    """Creates a load balancer for TCP alone, and waits for the first probes."""
    address = site.free_address(family)
    backends = [backend(host, family, target_port, backup=host in backups)
                for host in (*hosts, *backups)]
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": HOURLY | (config or {}),
        **direct_lab.targets(backends, listen_port)})
    await_online(site, address, len(backends))
    return address


def get_statuses(site, address):
    return [each["status"] for each in site.node.records("health").get(address, {"targets": []})[
        "targets"]]


def await_online(site, address, n):
    wait_for(f"{n} online targets", lambda: get_statuses(site, address) == ["online"] * n)


def burst(host, addresses, port=80):
    """Returns the outcomes of clients that all begin now, and that repeat their SYN three times."""
    def client(address):
        with host.make_socket(address) as each:
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_SYNCNT, 3)
            each.settimeout(LIMIT_S)
            each.connect((address, port))
            return exchange(each)
    with concurrent.futures.ThreadPoolExecutor(N_CLIENTS * len(addresses)) as pool:
        return set(pool.map(lambda address: outcome(client, address), addresses * N_CLIENTS))


def get_repetitions(client):
    info = client.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, TOTAL_RETRANS + 4)
    return struct.unpack_from("I", info, TOTAL_RETRANS)[0]


def count_repetitions(host, address, port=80):
    """Returns how often a client has repeated its SYN before it was refused."""
    with host.make_socket(address) as client:
        client.settimeout(LIMIT_S)
        with pytest.raises(ConnectionRefusedError):
            client.connect((address, port))
        return get_repetitions(client)


def read_metrics(site):
    with connect(site.node, "127.0.0.1", METRICS_PORT) as client:
        client.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        return client.makefile().read()


def count_second_tries(site, address):
    """Returns the metric for each cause."""
    return {cause: int(n) for cause, n in re.findall(
        rf'^lbtraffic_second_tries_total\{{.*"{address}",cause="(.*)"\}} (.*)$',
        read_metrics(site), re.MULTILINE)}


def get_problems(site):
    return [(each["severity"], each["cause"]) for each in
            site.node.request("GET", "/internal/traffic/status")["problems"]]


def await_problem(site, severity, text):
    await_text("the status", lambda: "\n".join(
        cause for found, cause in get_problems(site) if found == severity), text)


def survive(site, fault, client, addresses, hosts, port=80, while_dead=lambda: None):
    """The first of HOSTS has FAULT, and the others must serve all clients. Without the second try,
    ten clients of each address would fail."""
    def scenario(stalls):
        for address in addresses:
            await_outcomes(client, address, port, {host.name for host in hosts})
        with fault():
            start = time.time()
            seen = burst(client, addresses, port)
            assert seen - UNSERVED == {host.name for host in hosts[1:]}, seen
            if seen & UNSERVED:
                stalls.fail(f"the clients saw {seen}", start, SYN_PAUSE_S)
            while_dead()
    site.with_stalls(scenario)


@pytest.mark.parametrize("name", FAULTS)
def test_no_client_fails(site, name):
    b1 = site.backends[0]
    fault, words = FAULTS[name]
    addresses = [serve(site, site.backends, family) for family in FAMILIES]

    def await_history(address, target, kind):
        wait_for(f"the {kind} in the history", lambda: [
            item for item in site.write("GET", f"history?problems=only&name={address}")["items"]
            if (item["type"], item["problem"].get("backend")) == (kind, target) and
            f"{target} port 8080" in item["problem"]["cause"]])

    def check_reports():
        for address, target in zip(addresses, (b1.ipv4, b1.ipv6)):
            await_problem(site, "warning", f"The backend {target} port 8080 {words}")
            await_history(address, target, "create")
            assert get_statuses(site, address) == ["online"] * 3
            tries = count_second_tries(site, address)
            assert tries["refused" if name == "stopped" else "unanswered"] > 0, tries
        site.node.lbctl("status", "--check")
        info = ("lb", "info", "lan", addresses[0])
        await_text("lb info", lambda: site.node.lbctl(*info), "| online, diverted |")
        figures = json.loads(site.node.lbctl(*info, "-f", "json", "--timeout", "60"))
        assert figures["targets"][0]["second_tries"] > 0, figures
        rows = figures["backends"]
        assert [(row["health"], row.get("diverted")) for row in rows] == [
            ("online", True), ("online", None), ("online", None)]
        uses = json.loads(site.node.lbctl("host", "list", b1.ipv4, "-f", "json"))
        assert [use.get("diverted") for use in uses
                if use["listen_address"] == addresses[0]] == [1], uses
        assert re.findall(rf'^lbtraffic_backend_diverted\{{.*"{addresses[0]}".*\}} (.*)$',
                          read_metrics(site), re.MULTILINE) == ["1", "0", "0"]

    survive(site, lambda: fault(site, b1), site.client, addresses, site.backends,
            while_dead=check_reports)
    for address in addresses:
        site.await_backends(address, *site.backends)
    wait_for("the end of the warnings", lambda: not get_problems(site))
    await_history(addresses[0], b1.ipv4, "delete")


@pytest.mark.parametrize("name", ["stopped", "dropping"])
def test_clients_on_the_node_get_it(site, name):
    addresses = [serve(site, site.backends, family) for family in FAMILIES]
    survive(site, lambda: FAULTS[name][0](site, site.backends[0]), site.node, addresses,
            site.backends)


def test_a_backend_on_the_node_is_hidden(site):
    hosts = [site.node, site.backends[0]]
    servers = [Server(site.node, 8080)]

    @contextlib.contextmanager
    def fault():
        servers.pop().close()
        try:
            yield
        finally:
            servers.append(Server(site.node, 8080))

    survive(site, fault, site.client, [serve(site, hosts, family) for family in FAMILIES], hosts)
    servers.pop().close()


def test_affinity_moves_the_client_and_brings_it_back(site):
    address = serve(site, site.backends, config={"traffic.affinity": "true"})
    name = ask(site.client, address, 80).backend
    usual = next(host for host in site.backends if host.name == name)

    def scenario(stalls):
        site.await_backends(address, usual)
        start = time.time()
        with stopped(site, usual):
            seen = burst(site.client, [address])
        served = seen - UNSERVED
        assert len(served) <= 1 and served < {host.name for host in site.backends} - {name}, seen
        if seen & UNSERVED:
            stalls.fail(f"the clients of {name} saw {seen}", start, SYN_PAUSE_S)
    site.with_stalls(scenario)
    site.await_backends(address, usual)


def test_a_verdict_only_diverts(site):
    """It ends no connection, calls no backup, and outlives an edit."""
    b1, b2, b3 = site.backends
    address = serve(site, [b1, b2], config={"traffic.close_offline": "true"}, backups=[b3])

    def connect_to_b1():
        client = connect(site.client, address, 80)
        return client if exchange(client).backend == "b1" else client.close()

    with wait_for("a connection to b1", connect_to_b1) as kept:
        with stopped(site, b1):
            site.await_backends(address, b2)
            before = count_second_tries(site, address)
            site.node.lbctl("lb", "set", "lan", address, "user.note=edited")
            assert burst(site.client, [address]) == {"b2"}
            assert count_second_tries(site, address) == before
            with stopped(site, b2):
                await_outcomes(site.client, address, 80, {"refused"})
                await_problem(site, "error", "accept")
            assert exchange(kept).backend == "b1"


def test_a_refusal_comes_where_no_other_target_helps(site):
    b1, b2, _ = site.backends
    alone, both = serve(site, [b1]), serve(site, [b1, b2], "ipv6")
    for address, hosts in (alone, [b1]), (both, [b1, b2]):
        site.await_backends(address, *hosts)
    with stopped(site, b1, b2):
        count_repetitions(site.client, alone)
        assert count_second_tries(site, alone) == {"refused": 0, "unanswered": 0}
        assert count_repetitions(site.client, both) > 0
        wait_for("a refusal at once", lambda: count_repetitions(site.client, both) == 0)


def test_the_kernel_alone_lets_the_third_refusal_pass(site):
    address = serve(site, site.backends)
    site.await_backends(address, *site.backends)
    mac = json.loads(site.node.run("ip", "-json", "link", "show", "eth0"))[0]["address"]
    for host in site.client, *site.backends:  # A frozen daemon answers no neighbour.
        host.ip(f"neighbour replace {address} lladdr {mac} dev eth0")
    with frozen(site.node.traffic.running_process().pid), stopped(site, *site.backends):
        assert count_repetitions(site.client, address) in (1, 2)


def test_a_third_refusal_stays_hidden_after_a_new_diversion(site):
    """As in a quick rolling restart, each SYN of one client meets a target that refuses it."""
    address = serve(site, site.backends)
    ports = itertools.count(2000)

    def await_repetitions(client, n):
        wait_for(f"{n} repeated SYNs", lambda: get_repetitions(client) >= n or
                 select.select([], [client], [], 0)[1], 0.02)

    def scenario(stalls):
        site.await_backends(address, *site.backends)
        start = time.time()
        with site.client.make_socket(address) as client:
            with contextlib.ExitStack() as stack:
                client.bind(("", next(ports)))
                for host in site.backends:
                    stack.enter_context(ruled(host, "tcp sport 2000-29999 reject with tcp reset"))
                client.setblocking(False)
                client.connect_ex((address, 80))
                await_repetitions(client, 1)
                with stopped(site, site.backends[0]), knocking(site.client, address):
                    await_repetitions(client, 2)
            select.select([], [client], [], LIMIT_S)
            if error := client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                stalls.fail(f"the client got the error {error}", start, SYN_PAUSE_S)
    site.with_stalls(scenario)


@pytest.mark.parametrize("family, allowed", [("ipv4", ""), ("ipv6", "::/0")])
def test_silence_diverts_at_most_half_and_fails_nobody(site, family, allowed):
    b1, b2, _ = site.backends
    address = serve(site, site.backends, family, {"traffic.allow": allowed})

    def count(_):
        with connect(site.client, address, 80) as client:
            return get_repetitions(client)

    def is_served_by_the_second_syn():
        with concurrent.futures.ThreadPoolExecutor(N_CLIENTS) as pool:
            return set(pool.map(count, range(N_CLIENTS))) == {0, 1}

    with ruled(b1, "tcp dport 8080 drop"), ruled(b2, "tcp dport 8080 drop"), \
            knocking(site.client, address):
        await_problem(site, "warning",
                      f"The backend {getattr(b2, family)} port 8080 doesn't answer, and delays")
        wait_for("clients that have met b2, and then b3", is_served_by_the_second_syn)
        assert "The cause may be on the way" in site.node.lbctl("status", "--check")
    wait_for("the end of the problem", lambda: not get_problems(site))


def test_backends_that_fail_only_with_the_listen_address_are_not_called_dead(site):
    hosts = site.backends[:2]
    banned, dropped = serve(site, hosts), serve(site, hosts)
    dead = serve(site, site.backends[1:])
    direct = direct_lab.serve(site, hosts, config=HOURLY)
    ports = {banned: 80, dropped: 80, dead: 80, direct: direct_lab.PORT}
    expected = {banned: "backend_refuses_listen_source", dropped: "backend_ignores_listen_source",
                direct: "dsr_backend_fails_at_listen_address", dead: "backend_silent"}

    def has_codes():
        found = {place["listen_address"]: each["code"] for each in
                 site.node.request("GET", "/internal/traffic/status")["problems"]
                 for place in each["places"]}
        if found != expected:
            raise Failure(str(found))
        return True

    with contextlib.ExitStack() as stack:
        stack.enter_context(dropping(site, f"ip saddr {dropped}"))
        stack.enter_context(ruled(site.backends[2], "tcp dport 8080 drop"))
        for host in hosts:
            stack.enter_context(ruled(host, f"ip saddr {banned} reject with tcp reset"))
            host.ip(f"address delete {direct}/32 dev lo")
        for address, port in ports.items():
            stack.enter_context(knocking(site.client, address, port))
        wait_for(f"the codes {expected}", has_codes, pause_s=0.2)


def test_a_late_sweep_sends_no_client_to_the_silent_target_again(site):
    """The daemon is held up for seconds, and the test deletes the unanswered flows. Rules that are
    saved meanwhile must load."""
    b1, b2, _ = site.backends
    address = serve(site, site.backends)

    def get_waiting():
        return set(clients) - set(select.select([], clients, [], 0)[1])

    def count_syns_at_b2():
        return int(re.search(r"packets (\d+)", b2.run("nft", "list table inet wall"))[1])

    with ruled(b1, "tcp dport 8080 drop"), contextlib.ExitStack() as stack:
        stack.enter_context(ruled(b2, "tcp sport 2000-29999 counter; tcp dport 8080 drop"))
        with knocking(site.client, address):
            await_problem(site, "warning", f"{b2.ipv4} port 8080 doesn't answer, and delays")
            await_text("the set", lambda: site.node.run("nft", "list set inet lbstate spared_ip"),
                       address)
        site.node.traffic.send(signal.SIGSTOP)
        stack.callback(site.node.traffic.send, signal.SIGCONT)
        clients = [stack.enter_context(site.client.make_socket(address)) for _ in range(N_CLIENTS)]
        for port, client in enumerate(clients, 20000):
            client.bind(("", port))
            client.setblocking(False)
            client.connect_ex((address, 80))
        time.sleep(FIRST_SYN_MEMORY_S + 0.5)
        assert get_waiting()
        site.node.run("nft", "--check", "-f", "-",
                      stdin="flush ruleset\n" + site.node.run("nft", "list ruleset"))
        site.node.run("conntrack", "-D", "-d", address, "-p", "tcp", "--state", "SYN_SENT")
        n_before = count_syns_at_b2()
        wait_for("the repeated SYNs", lambda: not get_waiting() or count_syns_at_b2() > n_before)
        assert count_syns_at_b2() == n_before
        assert {client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) for client in clients} == {0}
    wait_for("the end of the problem", lambda: not get_problems(site))


def test_forged_clients_only_cause_a_few_probes(site):
    """b1 ignores the forged SYNs, which keep their source port, and counts the others."""
    b1 = site.backends[0]
    address = serve(site, site.backends)
    site.await_backends(address, *site.backends)

    def count_probes():
        return int(re.search(r"packets (\d+)", b1.run("nft", "list table inet wall"))[1])

    with ruled(b1, "tcp sport 2000-29999 drop; tcp dport 8080 tcp flags == syn counter"):
        start = time.monotonic()
        ports = iter(range(2000, 30000))

        def forge():
            for _ in range(20):
                send_segment(site.client, (site.client.ipv4, next(ports)), (address, 80), 1, 0, SYN)
            return count_probes() >= 4
        wait_for("four probes", forge, 0.1)
        assert count_probes() <= 2 * (time.monotonic() - start) + 2
        assert count_second_tries(site, address) == {"refused": 0, "unanswered": 0}
    assert b1.ipv4 not in str(get_problems(site))


def test_the_target_port_is_probed_if_the_check_is_elsewhere(site):
    with contextlib.ExitStack() as stack:
        for host in site.backends:
            stack.enter_context(Server(host, 8008))
        address = serve(site, site.backends, config={"healthcheck.port": "8008"})
        survive(site, lambda: stopped(site, site.backends[0]), site.client, [address],
                site.backends,
                while_dead=lambda: await_problem(site, "warning", "port 8080 doesn't accept"))


def test_only_the_open_ports_of_a_range_are_hidden(site):
    address = serve(site, site.backends, listen_port="8080-8090", target_port="")
    await_outcomes(site.client, address, 8080, {"b1", "b2", "b3"})
    count_repetitions(site.client, address, 8085)
    assert count_second_tries(site, address) == {"refused": 0, "unanswered": 0}
    survive(site, lambda: stopped(site, site.backends[0]), site.client, [address], site.backends,
            8080)


def test_the_default_timeout_takes_out_half_and_resets_nothing(site):
    b1, b2, b3 = site.backends
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(LateServer(host, 8008)) for host in site.backends]
        address = serve(site, site.backends, config={
            "healthcheck.interval": "0", "healthcheck.port": "8008", "healthcheck.type": "http",
            "traffic.close_offline": "true"})
        site.await_backends(address, b1, b2, b3)
        connections = stack.enter_context(Connections(site.client, [address], 80, N_CLIENTS))
        servers[0].delay_s = servers[1].delay_s = 3.5
        await_problem(site, "warning", f"{b2.ipv4} port 8080 doesn't answer its checks in time")
        wait_for("one slow target", lambda: [
            (each["status"], each.get("cause")) for each in
            site.node.records("health")[address]["targets"]] == [
                ("offline", "slow"), ("online", None), ("online", None)])
        site.await_backends(address, b2, b3)
        connections.check()
        site.node.lbctl("lb", "set", "lan", address, "healthcheck.timeout=30")
        await_online(site, address, 3)
        site.await_backends(address, b1, b2, b3)


def test_without_it_the_status_names_the_backend(site):
    b1 = site.backends[0]
    address = serve(site, site.backends, config={"tcp.80.healthcheck.second_try": "false"})
    with stopped(site, b1), knocking(site.client, address):
        await_problem(site, "error", f"The backend {b1.ipv4} has accepted none")
        await_outcomes(site.client, address, 80, {"b2", "b3", "refused"})
        assert count_second_tries(site, address) == {"refused": 0, "unanswered": 0}


def test_checks_dont_hide_a_failing_udp_backend(site):
    b1 = site.backends[0]
    b1.sysctl("net.ipv4.icmp_ratelimit", 0)
    address = site.serve(site.backends, config=HOURLY)
    await_online(site, address, 6)
    with stopped(site, b1), knocking(site.client, address, kind=UDP):
        await_problem(site, "error",
                      f"{b1.ipv4} has accepted none of its recent clients at its UDP port 8080")


@pytest.mark.parametrize("family", FAMILIES)
def test_direct_return_diverts_after_a_failed_client(site, family):
    b1, b2, b3 = site.backends
    address = direct_lab.serve(site, site.backends, family, config=HOURLY)
    await_online(site, address, 3)
    with stopped(site, b1):
        direct_lab.await_backends(site.client, address, b2, b3)
        await_problem(site, "warning", f"{getattr(b1, family)} port 8080 doesn't accept")
    direct_lab.await_backends(site.client, address, b1, b2, b3)


def test_a_floating_address_is_probed_after_a_failed_client(site):
    address = site.free_address()
    with Server(site.node, 443):
        site.write("POST", "networks/lan/addresses", {
            "listen_address": address, "config": HOURLY | {"healthcheck.port": "443"}})
        await_outcomes(site.client, address, 443, {site.node.name})
    with knocking(site.client, address, 443):
        await_problem(site, "error", "has accepted none of the recent clients of TCP port 443")
