"""Three nodes behind a router with BIRD: traffic.source_pool, with ARP and with BGP."""
import collections
import concurrent.futures
import contextlib
import json
import signal
import time

import pytest

from bgp_lab import RoutedSite, read_status
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, ROUTES, Site, await_text, backend
from lab import Failure, running_lab, wait_for
from peers import (ATTEMPT_S, TCP, UDP, Connections, Server, ask, exchange, outcome, read_answer,
                   read_udp_halves)
from routing import Bird
from stalls import Stopwatch

KEY = "traffic.source_pool"
RESET = "reject with tcp reset"
N_ASKS = 80  # One of four sources is left out in 1 of 10^9 such series.
SYN_PAUSE_S = 1  # A daemon that is held up for so long misses a client's next SYN.
NETWORKS = {"near": ROUTES, "whole": {"ipv4.routes": "198.19.0.0/24",
                                      "ipv6.routes": "2001:db8:fe::/64",
                                      "traffic.announce": "bgp-routes"}}


@pytest.fixture(scope="module")
def shared_site(keep):
    """The network `lan` has BGP, `whole` has whole routes, and `near` has ARP."""
    site = RoutedSite(keep(running_lab()), 3, [Bird] * 3)
    for name, config in NETWORKS.items():
        site.add_network(name, config)
    return site


@pytest.fixture
def site(shared_site):
    yield shared_site
    for name in ("lan", *NETWORKS):
        path = f"networks/{name}/load-balancers"
        for record in shared_site.write("GET", path)["items"]:
            shared_site.write("DELETE", f"{path}/{record['listen_address']}")
    shared_site.reset()


def near(site, n, family="ipv4"):
    return [Site.free_address(site, family) for _ in range(n)]


def create(site, address, pool, config=None, network="near", hosts=None):
    """Creates a load balancer for TCP, by default with the backend b1."""
    backends = [backend(host, FAMILIES[":" in address]) for host in hosts or site.backends[:1]]
    site.write("POST", f"networks/{network}/load-balancers", {
        "listen_address": address, "config": {KEY: ",".join(pool), **(config or {})},
        "backends": backends, "ports": site.targets(backends)["ports"][:1]})


def edit(site, address, pool, network="near"):
    site.write("PATCH", f"networks/{network}/load-balancers/{address}",
               {"config": {KEY: ",".join(pool)}})


def await_sources(site, address, expected, kind=TCP):
    """Waits until many new connections in a row are served, and have just the EXPECTED sources."""
    def attempt():
        try:
            seen = collections.Counter(
                ask(site.client, address, 80, kind, timeout_s=ATTEMPT_S).source
                for _ in range(N_ASKS))
        except OSError as error:
            raise Failure(repr(error)) from error
        if set(seen) != set(expected):
            raise Failure(str(seen))
        return True
    wait_for(f"the sources {expected} at {address}", attempt, COMMAND_PAUSE_S)


def await_problems(site, *codes):
    """Waits until the pools have just the problems with CODES. Returns their causes."""
    def attempt():
        found = [each for each in read_status(site.node)["problems"]
                 if each["topic"] == "source_pool"]
        if sorted(each["code"] for each in found) != sorted(codes):
            raise Failure(str(found))
        return ["\n".join(each["cause"] for each in found)]
    return wait_for(f"the problems {codes}", attempt, COMMAND_PAUSE_S)[0]


def check_ended(connections, source):
    """The clients with SOURCE are reset although they are idle, and the others go on."""
    assert source in {answer.source for answer in connections.answers}
    for client, answer in zip(connections.clients, connections.answers):
        if answer.source == source:
            assert outcome(read_answer, client) == "reset"
        else:
            assert exchange(client) == answer


def known_mac(host, address):
    return json.loads(host.run("ip", "-j", "neighbour", "show", address))[0].get("lladdr")


def own_mac(host):
    return json.loads(host.run("ip", "-j", "link", "show", "eth0"))[0]["address"]


@contextlib.contextmanager
def filtering(host, rule):
    host.run("nft", "-f", "-", stdin="table inet strict { chain c {"
             f" type filter hook input priority 0; {rule}; }}; }}")
    try:
        yield
    finally:
        host.run("nft", "delete table inet strict")


@pytest.mark.parametrize("family", FAMILIES)
def test_connections_and_datagrams_get_all_addresses(site, family):
    address, *pool = near(site, 4, family)
    site.create(site.backends[:1], family, address=address, network="near",
                config={KEY: ",".join(pool)})
    for kind in (TCP, UDP):
        await_sources(site, address, [address, *pool], kind)
    assert "udp port 8080" in await_problems(site, "source_pool_unproven")
    assert outcome(ask, site.client, pool[0], 80) == "refused"

    holder = site.holder(address)
    # A client with the port of an earlier one would continue that flow.
    holder.run("conntrack", "-D", "-f", family, "-p", "udp", "-d", address)
    assert read_udp_halves(holder, site.client, address, 20) in ([False, True] * 10,
                                                                 [True, False] * 10)
    saved = holder.run("nft", "list", "table", "inet", "lbstate")
    site.client.run("nft", "--check", "-f", "-", stdin=saved)

    site.write("PATCH", f"networks/near/load-balancers/{address}",
               {"config": {"traffic.source": "node", **CHECKED}})
    await_sources(site, address, [getattr(holder, family), *pool])
    await_problems(site)


def test_a_client_keeps_its_source_with_affinity(site):
    address, *pool = near(site, 3)
    create(site, address, pool, {"traffic.affinity": "true"})
    clients = [f"198.20.0.{number}" for number in range(1, 41)]
    site.client.ip(*(f"address add {client}/32 dev lo" for client in clients))
    site.router.host.ip(f"route add 198.20.0.0/24 via {site.client.ipv4}")

    def read_sources():
        return [ask(site.client, address, 80, source=client).source for client in clients]
    site.await_backends(address, site.backends[0])
    wait_for("all sources", lambda: set(read_sources()) == {address, *pool}, COMMAND_PAUSE_S)
    assert read_sources() == read_sources()


def test_an_edit_ends_only_the_connections_of_a_removed_address(site):
    address, kept, removed, added = near(site, 4)
    create(site, address, [kept, removed])
    await_sources(site, address, [address, kept, removed])
    with Connections(site.client, [address], 80, 60) as before:
        edit(site, address, [kept, added])
        await_sources(site, address, [address, kept, added])
        check_ended(before, removed)

    # The address can serve another record at once, and return.
    create(site, removed, [])
    await_sources(site, removed, [removed])
    site.write("DELETE", f"networks/near/load-balancers/{removed}")
    edit(site, address, [removed])
    await_sources(site, address, [address, removed])

    with Connections(site.client, [address], 80, 40) as before:
        site.write("PATCH", f"networks/near/load-balancers/{address}",
                   {"config": {KEY: "", "traffic.source": "client"}})
        check_ended(before, removed)


@pytest.mark.parametrize("config", [{}, CHECKED], ids=["unchecked", "checked"])
def test_a_backend_that_admits_only_the_vip_loses_no_client(site, config):
    b1, b2, _ = site.backends
    address, *pool = near(site, 3)
    with filtering(b2, f"tcp dport 8080 ip saddr != {{ {address}, {pool[0]} }} {RESET}"):
        create(site, address, pool, config, hosts=[b1, b2])
        site.await_backends(address, b1, b2)
        causes = await_problems(site, "backend_refuses_source")
        assert f"{b2.ipv4} fails on tcp port 8080 only from {pool[1]}," in causes, causes
        await_text("the check", lambda: site.node.lbctl("lb", "check", "near", address),
                   f"only from {pool[1]},")
        await_sources(site, address, [address, pool[0]])
    await_sources(site, address, [address, *pool])
    await_problems(site)


def test_health_checks_notice_a_later_filter_and_excuse_a_dead_backend(site):
    b1, b2, _ = site.backends
    address, *pool = near(site, 2)
    create(site, address, pool, CHECKED, hosts=[b1, b2])
    await_sources(site, address, [address, *pool])
    with filtering(b2, f"ip saddr {pool[0]} tcp dport 8080 {RESET}"):
        await_problems(site, "backend_refuses_source")
        await_sources(site, address, [address])
    with filtering(b2, f"tcp dport 8080 {RESET}"):
        await_problems(site)
        await_sources(site, address, [address, *pool])


def test_default_checks_soon_notice_an_address_that_a_backend_drops(site):
    b1, b2, _ = site.backends
    address, *pool = near(site, 2)
    create(site, address, pool, {"healthcheck": "true"}, hosts=[b1, b2])

    def scenario(stalls):
        await_sources(site, address, [address, *pool])
        with filtering(b2, f"ip saddr {pool[0]} tcp dport 8080 drop"):
            with Stopwatch(stalls, usual_s=8, limit_s=15) as watch:
                await_problems(site, "backend_refuses_source")
            await_sources(site, address, [address])
        print(f"the address was given up after {watch.seconds:.1f} s")
        watch.check("the warning")
    site.with_stalls(scenario)


@pytest.mark.parametrize("family, verdict", [("ipv4", "drop"), ("ipv4", "reject"), ("ipv6", RESET)])
def test_the_clients_of_a_banned_address_get_a_second_try(site, family, verdict):
    """No regular check comes in time, and other clients keep proving the backend."""
    b1, b2, _ = site.backends

    def scenario(stalls):
        address, banned, other = near(site, 3, family)
        create(site, address, [banned, other], hosts=[b1, b2])
        # The time of the check's only probe sets the timeouts of the second try. So the check
        # begins only after the backends have learnt the MAC address of the stored holder.
        await_sources(site, address, [address, banned, other])
        site.write("PATCH", f"networks/near/load-balancers/{address}",
                   {"config": {"healthcheck": "true", "healthcheck.interval": "3600"}})
        site.await_health(site.node, address,
                          {(getattr(host, family), "tcp"): "online" for host in (b1, b2)})
        await_sources(site, address, [address, banned, other])
        with filtering(b2, f"{'ip' if family == 'ipv4' else 'ip6'} saddr {banned}"
                           f" tcp dport 8080 {verdict}"):
            with Stopwatch(stalls, usual_s=1.2, limit_s=4.5) as watch, \
                    concurrent.futures.ThreadPoolExecutor(N_ASKS) as clients:
                outcomes = set(clients.map(lambda _: outcome(ask, site.client, address, 80),
                                           range(N_ASKS)))
            watch.check("the clients")
            if "refused" in outcomes:
                stalls.fail(f"the clients saw {outcomes}", watch.start, SYN_PAUSE_S)
            assert outcomes == {"b1", "b2"}
            assert f"only from {banned}," in await_problems(site, "backend_refuses_source")
            await_sources(site, address, [address, other])
            site.await_backends(address, b1, b2)
        await_sources(site, address, [address, banned, other])
    site.with_stalls(scenario)


@pytest.mark.parametrize("family", FAMILIES)
def test_the_address_of_a_foreign_machine_is_not_taken(site, family):
    foreign = site.backends[2]
    address, free, taken = near(site, 3, family)
    foreign.ip(f"address add {taken} dev eth0" + " nodad" * (family == "ipv6"))
    create(site, address, [free, taken])
    assert own_mac(foreign) in await_problems(site, "source_address_in_use")
    await_sources(site, address, [address, free])
    foreign.ip(f"address delete {taken}/{32 if family == 'ipv4' else 128} dev eth0")
    await_sources(site, address, [address, free, taken])


def test_a_node_is_a_backend(site):
    address, *pool = near(site, 3)
    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            stack.enter_context(Server(node, 8080))
        create(site, address, pool, hosts=site.nodes)
        site.await_backends(address, *site.nodes)
        await_sources(site, address, [address, *pool])


def test_the_pool_of_a_tenant_is_served(site):
    site.node.lbctl("project", "create", "team", "features.networks=true", "restricted=true")
    site.write("POST", "networks?project=team", {"name": "own", "type": "lan", "config": {
        "ipv4.routes": "192.0.2.240/30", "traffic.targets": "192.0.2.4/30"}})
    address, *pool = (f"192.0.2.{number}" for number in range(240, 244))
    site.write("POST", "networks/own/load-balancers?project=team", {
        "listen_address": address, "config": {KEY: ",".join(pool), **CHECKED},
        **site.targets([backend(site.backends[0])])})
    for kind in (TCP, UDP):
        await_sources(site, address, [address, *pool], kind)
    site.write("DELETE", f"networks/own/load-balancers/{address}?project=team")


def test_the_addresses_move_with_their_vip_and_its_connections(site):
    site.use_default_failover()
    b1 = site.backends[0]
    pools = {address: pool for address, *pool in (near(site, 3, family) for family in FAMILIES)}
    first = next(iter(pools))
    for address, pool in pools.items():
        create(site, address, pool, {} if address == first else {"traffic.with": first})
        await_sources(site, address, [address, *pool])
    former = site.holder(first)
    with contextlib.ExitStack() as stack:
        connections = stack.enter_context(Connections(site.client, list(pools), 80, 30))
        time.sleep(2)  # Connections of this age have their copies.
        former.traffic.stop(signal.SIGKILL)
        stack.callback(former.traffic.start)
        wait_for("the move", lambda: all(site.holder(each) is not former for each in pools))
        mac = own_mac(site.holder(first))
        for address, pool in pools.items():
            wait_for("the announcements", lambda: {known_mac(b1, each) for each in pool} == {mac})
            await_sources(site, address, [address, *pool])
        connections.check()
    site.lab.await_serving()


@pytest.mark.parametrize("network, prefixes", [("lan", ("198.18.9.", "2001:db8:ff::9:")),
                                               ("whole", ("198.19.0.", "2001:db8:fe::"))],
                         ids=["bgp", "bgp-routes"])
def test_only_the_holder_offers_the_addresses_behind_bgp(site, network, prefixes):
    for prefix, family in zip(prefixes, FAMILIES):
        address, *pool = (f"{prefix}{number}" for number in (1, 2, 3))

        def await_holder(nodes):
            holder = site.holder(address)
            for each in pool:
                site.router.await_next_hops(each, holder)
            translators = nodes if network == "whole" else [holder]
            await_sources(site, address, [*(getattr(n, family) for n in translators), *pool])
            assert set(site.router.announcers(pool[0])) == {holder}
            return holder

        create(site, address, pool, network=network)
        former = await_holder(site.nodes)
        wait_for("the evacuation", lambda: former.lbctl("cluster", "evacuate", former.name) or True)
        wait_for("the move", lambda: site.holder(address) is not former)
        await_holder([node for node in site.nodes if node is not former])
        wait_for("the return", lambda: former.lbctl("cluster", "restore", former.name) or True)
        edit(site, address, [], network)
        site.router.await_next_hops(pool[0])


def test_a_restart_without_the_store_keeps_the_addresses(site):
    """The other nodes are stopped, so that none can stand in."""
    site.use_default_failover()
    b1, holder = site.backends[0], site.node
    address, *pool = near(site, 3)
    routed, offered = site.free_address(), site.free_address()
    create(site, address, pool, {"traffic.prefer": holder.name})
    create(site, routed, [offered], {"traffic.prefer": holder.name}, "lan")
    wait_for("the preferred node", lambda: site.holder(address) is site.holder(routed) is holder)
    await_sources(site, address, [address, *pool])
    await_sources(site, routed, [holder.ipv4, offered])
    daemons = [*(node.traffic for node in site.nodes[1:]), holder.store]
    for daemon in daemons:
        daemon.stop()
    try:
        holder.traffic.stop()
        holder.traffic.start()
        b1.ip("neighbour flush all")
        await_sources(site, address, [address, *pool])
        await_sources(site, routed, [holder.ipv4, offered])
    finally:
        for daemon in reversed(daemons):
            daemon.start()
    site.lab.await_serving()
