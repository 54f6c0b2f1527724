"""One node: traffic.affinity_timeout."""
import contextlib
import ipaddress
import signal
import time

import pytest

from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, backend, dropping, health, running_site
from lab import LIMIT_S, wait_for
from peers import TCP, UDP, Server, ask, await_answer, connect, exchange, outcome
from recipe_files import await_roles
from stalls import Stopwatch

KEY = "traffic.affinity_timeout"
TABLE_SIZE = 131072
RARELY_CHECKED = {"healthcheck": "true", "healthcheck.interval": "3600"}
# The hash gives some of them to each backend.
SOURCES = {"ipv4": [f"192.0.2.{n}" for n in range(30, 60)],
           "ipv6": [f"2001:db8::{n:x}" for n in range(30, 60)]}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    site.client.ip(*(f"address add {source}/24 dev eth0" for source in SOURCES["ipv4"]),
                   *(f"address add {source}/64 dev eth0 nodad" for source in SOURCES["ipv6"]))
    return site


def visit(site, address, port=80, kind=TCP):
    """Returns the backend of each client."""
    return {source: ask(site.client, address, port, kind, source=source).backend
            for source in SOURCES[FAMILIES[":" in address]]}


def reached(site, address, port=80, kind=TCP):
    return set(visit(site, address, port, kind).values())


def await_rules(site):
    """The rules follow the writes in their order."""
    await_answer(site.client, site.create(site.backends[2:]), 80)


def change(site, address, verb, *words):
    site.node.lbctl("lb", "backend", verb, "lan", address, *words)
    await_rules(site)


def serve(site, family="ipv4", config=None, **ports):
    """Returns a load balancer with b1 and b2, which remembers b1 for all clients."""
    address = site.create(site.backends[:2], family, config={KEY: "600", **(config or {})}, **ports)
    change(site, address, "disable", "b2")
    await_answer(site.client, address, 80)
    assert reached(site, address) == {"b1"}
    change(site, address, "enable", "b2")
    return address


def list_entries(site):
    return site.node.run("nft", "list map inet lbstate affinity_clients_ip")


def await_entries(site, address, n):
    wait_for(f"{n} entries", lambda: list_entries(site).count(f"{address} . ") == n,
             COMMAND_PAUSE_S)


@pytest.mark.parametrize("family", FAMILIES)
def test_clients_stay_on_all_ports_while_other_backends_change(site, family):
    b1, b2, b3 = site.backends
    with Server(b1, 80), Server(b2, 80), Server(b3, 80):
        address = serve(site, family, listen_port="80,7900-8200", target_port="")
        site.write("PATCH", f"networks/lan/load-balancers/{address}", site.targets(
            [backend(b1, family, ""), backend(b2, family, "", state="drain"),
             backend(b3, family, "", weight=9)], "80,7900-8200"))
        await_rules(site)
        for port in 80, 8080:
            for kind in TCP, UDP:
                assert reached(site, address, port, kind) == {"b1"}


def test_new_clients_follow_the_hash(site):
    hashed = site.create(site.backends, config={"traffic.affinity": "true"})
    address = site.create(site.backends, config={KEY: "600"})
    await_rules(site)
    assert visit(site, address) == visit(site, hashed)
    assert reached(site, address) == {"b1", "b2", "b3"}


def test_least_connections_move_no_client(site):
    address = site.create(site.backends,
                          config={KEY: "600", "traffic.balance": "least-connections"})
    await_rules(site)
    first = visit(site, address)
    assert len(set(first.values())) > 1
    info = site.node.lbctl("lb", "info", "lan", address)
    assert f"Balancing: {KEY}=600, traffic.balance=least-connections\n" in info, info
    with contextlib.ExitStack() as stack:
        for _ in range(30):
            stack.enter_context(connect(site.client, address, 80))
            assert visit(site, address) == first


def test_a_port_with_other_hosts_moves_no_client(site):
    address = serve(site)
    record = site.targets([backend(host) for host in site.backends[:2]])
    record["backends"].append(backend(site.backends[2]))
    record["ports"].append({"protocol": "tcp", "listen_port": "81", "target_backend": ["b2", "b3"]})
    site.write("PATCH", f"networks/lan/load-balancers/{address}", record)
    await_rules(site)
    assert reached(site, address, 81) == {"b2", "b3"}
    assert reached(site, address) == {"b1"}


@pytest.mark.parametrize("family", FAMILIES)
def test_a_drained_backend_keeps_only_clients_with_a_connection(site, family):
    address = serve(site, family)
    source = SOURCES[family][0]
    expected = dict.fromkeys(SOURCES[family], "b2") | {source: "b1"}
    with connect(site.client, address, 80, source=source):
        change(site, address, "drain", "b1")
        wait_for("the move of the others", lambda: visit(site, address) == expected,
                 COMMAND_PAUSE_S)
        change(site, address, "drain", "b2")
        assert ask(site.client, address, 80, source=source).backend == "b1"
        change(site, address, "enable", "b2")
    site.node.lbctl("lb", "backend", "wait", "lan", address, "b1")
    assert reached(site, address) == {"b2"}


@pytest.mark.parametrize("words", [("disable", "b1"), ("remove", "b1", "--detach")])
def test_clients_leave_a_backend_for_good(site, words):
    address = serve(site)
    change(site, address, *words)
    assert reached(site, address) == {"b2"}
    site.set_backends(address, *map(backend, site.backends))
    await_rules(site)
    assert reached(site, address) == {"b2"}


def test_clients_leave_an_offline_backend(site):
    address = serve(site, config=CHECKED | {"healthcheck.second_try": "false"})
    site.servers[0].close()
    try:
        site.await_backends(address, site.backends[1])
        assert reached(site, address) == {"b2"}
    finally:
        site.servers[0] = Server(site.backends[0], 8080)


class GreetingServer(Server):
    greeting = b"220 Ready\r\n"

    def answer(self, peer):
        return self.greeting


def test_a_full_backend_keeps_only_clients_with_a_connection(site):
    """An FTP server that takes no more sessions still needs the data connections of the others."""
    source = SOURCES["ipv4"][0]
    expected = dict.fromkeys(SOURCES["ipv4"], "b2") | {source: "b1"}
    with GreetingServer(site.backends[0], 21) as full, GreetingServer(site.backends[1], 21):
        address = serve(site, config=CHECKED | {
            "healthcheck.type": "tcp", "healthcheck.port": "21", "healthcheck.timeout": "2",
            "healthcheck.send": r"NOOP\r\n", "healthcheck.expect": "220 "})
        with connect(site.client, address, 80, source=source):
            full.greeting = b"421 Too many users\r\n"
            await_roles(site, address, "error", "error", "online", "online")
            wait_for("the move of the others", lambda: visit(site, address) == expected,
                     COMMAND_PAUSE_S)


def test_clients_stay_with_a_backend_that_pauses(site):
    def scenario(stalls):
        address = serve(site, config=RARELY_CHECKED)
        with site.client.make_socket(address) as client:
            with Stopwatch(stalls, usual_s=0.9, limit_s=1.7) as watch, \
                    dropping(site, f"ip daddr {site.backends[0].ipv4}"):
                client.setblocking(False)
                client.connect_ex((address, 80))
                time.sleep(0.8)
            watch.check("the pause")
            client.settimeout(LIMIT_S)
            assert exchange(client).backend == "b1"
        assert reached(site, address) == {"b1"}
    site.with_stalls(scenario)


@pytest.mark.parametrize("n_silent", (1, 2))
def test_clients_leave_a_backend_that_stays_silent(site, n_silent):
    """Of two silent backends only one is diverted."""
    def scenario(stalls):
        address = site.create(site.backends, config=RARELY_CHECKED | {KEY: "600"})
        site.await_health(site.node, address, health(site.backends))
        sources = {name: source for source, name in visit(site, address).items()}
        with dropping(site, *(f"ip daddr {host.ipv4}" for host in silent)):
            for host in silent:
                with Stopwatch(stalls, usual_s=3.1, limit_s=8) as watch:
                    name = outcome(ask, site.client, address, 80, source=sources[host.name])
                watch.check("the second try")
                assert name in {each.name for each in site.backends[n_silent:]}

    silent = site.backends[:n_silent]
    site.with_stalls(scenario)


def test_only_an_open_connection_outlasts_the_timeout(site):
    address = serve(site)
    source = SOURCES["ipv4"][0]
    with connect(site.client, address, 80, source=source):
        start = time.monotonic()
        site.node.lbctl("lb", "set", "lan", address, f"{KEY}=5")
        await_entries(site, address, 1)
        assert time.monotonic() - start > 4
        assert f"{address} . {source} " in list_entries(site)
        assert reached(site, address) == {"b1", "b2"}
    site.node.lbctl("lb", "set", "lan", address, f"{KEY}=600")
    await_rules(site)
    visit(site, address)
    site.node.lbctl("lb", "unset", "lan", address, KEY)
    await_entries(site, address, 0)


def test_clients_stay_through_restarts_and_a_saved_ruleset(site):
    addresses = [serve(site, family) for family in FAMILIES]
    for address in addresses:
        site.node.lbctl("lb", "set", "lan", address, f"{KEY}=1000000")
    for how in signal.SIGTERM, signal.SIGKILL:
        site.node.traffic.stop(how)
        site.node.traffic.start()
        await_rules(site)
        assert [reached(site, address) for address in addresses] == [{"b1"}] * 2
    site.node.traffic.stop(signal.SIGKILL)
    site.node.run("nft", "-f", "-", stdin="flush ruleset\n" + site.node.run("nft", "list ruleset"))
    site.node.traffic.start()
    await_rules(site)
    assert [reached(site, address) for address in addresses] == [{"b1"}] * 2


def test_open_connections_restore_their_entries_after_a_flush(site):
    address = serve(site)
    with contextlib.ExitStack() as stack:
        for source in SOURCES["ipv4"]:
            exchange(stack.enter_context(connect(site.client, address, 80, source=source)))
        site.node.run("nft", "flush ruleset")
        await_entries(site, address, len(SOURCES["ipv4"]))
        assert reached(site, address) == {"b1"}


def test_a_remembered_client_must_be_allowed(site):
    address = serve(site)
    site.node.lbctl("lb", "set", "lan", address, "traffic.allow=192.0.2.0/26")
    await_rules(site)
    assert reached(site, address) == {"b1"}
    assert outcome(ask, site.client, address, 80) == "refused"


def test_the_hash_decides_beyond_a_share_of_the_table(site):
    crowded = site.create(site.backends[:2], config={KEY: "600"})
    change(site, crowded, "disable", "b2")
    site.node.traffic.stop(signal.SIGKILL)  # It would rebuild the rules after each command.
    first = ipaddress.ip_address("198.18.0.0")
    for start in range(0, TABLE_SIZE // 2, 2048):
        entries = ",".join(f"0:0 . {crowded} . {first + n} expires 9m : 0:1"
                           for n in range(start, start + 2048))
        site.node.run("nft", "-f", "-",
                      stdin=f"add element inet lbstate affinity_clients_ip {{ {entries} }}")
    site.node.traffic.start()

    def is_full():
        return crowded in site.node.run("nft", "list set inet lbstate affinity_full_ip")
    wait_for("the limit", is_full, COMMAND_PAUSE_S)
    assert reached(site, crowded) == {"b1"}
    change(site, crowded, "enable", "b2")
    assert reached(site, crowded) == {"b1", "b2"}
    assert visit(site, crowded) == visit(site, crowded)
    assert reached(site, serve(site)) == {"b1"}
    site.delete(crowded)
    wait_for("the end of the limit", lambda: not is_full(), COMMAND_PAUSE_S)
    await_entries(site, crowded, 0)
