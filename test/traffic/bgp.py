"""Three nodes behind a router: traffic.announce=bgp, with BIRD on n1 and n3, and FRR on n2."""
import contextlib
import json
import re
import signal
import time

import pytest

import direct_lab
from bgp_lab import ROUTES, RoutedSite, await_offers, await_status, read_status
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, await_text, backend, dropping, health
from inquiries import await_check
from lab import Failure, running_lab, wait_for
from peers import ATTEMPT_S, Connections, Server, ask, connect, exchange, outcome
from registering import Registration
from routing import Bird, Frr

PREFERRED, STANDBY = 0, 100  # The MEDs of the examples.
NEEDED_S = 5  # For so long another node's word keeps a whole route.


@pytest.fixture(scope="module")
def shared_site(keep):
    return RoutedSite(keep(running_lab()), 3, [Bird, Frr, Bird], default_failover=True)


def await_holder_preferred(site, address, *nodes):
    """Waits until of NODES the holder is preferred, and the others are standbys. Returns it."""
    def attempt():
        holder = site.holder(address)
        found = site.router.announcers(address)
        if found != {node: PREFERRED if node is holder else STANDBY for node in nodes} or \
                site.router.next_hops(address) != {holder}:
            raise Failure(f"{found} with the holder {holder}")
        return holder
    return wait_for(f"the holder of {address} to be preferred among {nodes}", attempt,
                    COMMAND_PAUSE_S)


def await_source(site, address, port):
    def attempt():
        try:
            return ask(site.client, address, port, timeout_s=ATTEMPT_S).source
        except OSError as error:
            raise Failure(str(error)) from error
    return wait_for(f"an answer at {address}", attempt)


def reject(node, *backends):
    for host in backends:
        host.run("nft", "-f", "-", stdin=f"""table inet cut {{ chain c {{
            type filter hook input priority 0; ip saddr {node.ipv4} reject with tcp reset
            ip6 saddr {node.ipv6} meta l4proto tcp reject with tcp reset; }}; }}""")


def admit(*backends):
    for host in backends:
        host.run("nft", "delete", "table", "inet", "cut")


def serve_direct(site, hosts, family):
    address = direct_lab.create(site, hosts, family, CHECKED)
    site.router.await_next_hops(address, *site.nodes)
    direct_lab.await_backends(site.client, address, *hosts)
    return address


def test_holder_of_nat_is_preferred_and_standbys_serve(site):
    b1 = site.backends[0]
    addresses = [site.create([b1], family, config=CHECKED) for family in FAMILIES]
    for address, family in zip(addresses, FAMILIES):
        await_holder_preferred(site, address, *site.nodes)
        site.await_backends(address, b1)
        assert await_source(site, address, 80) in {getattr(n, family) for n in site.nodes}
    for node in site.nodes[:2]:  # A router without BFD would wait so long for a dead node.
        session = site.router.bird.ask("show protocols all", f"{node.name}_ipv4")
        assert re.search(r"Hold timer: +[\d.]+/9\n", session), session
        assert "AF preserved: ipv4" not in session, session  # It would then keep the routes.
    await_text("the status", lambda: site.node.lbctl("status"), "offered by n1", " (standby)")
    await_text("lb info", lambda: site.node.lbctl("lb", "info", "lan", addresses[0]),
               ": preferred\n", ": standby\n")
    await_text("lb check", lambda: site.node.lbctl("lb", "check", "lan", addresses[1]),
               "offers the address as preferred", "offers the address as standby")

    for address in addresses:
        former = site.holder(address)
        assert f"moved from {former} to" in site.node.lbctl("lb", "move", "lan", address)
        assert await_holder_preferred(site, address, *site.nodes) is not former

    # Each daemon withdraws both families. The evacuation also makes each a holder in turn.
    for node in site.nodes[:2]:
        others = [other for other in site.nodes if other is not node]
        wait_for("the evacuation", lambda: node.lbctl("cluster", "evacuate", node.name) or True)
        for address in addresses:
            await_holder_preferred(site, address, *others)
            site.await_backends(address, b1)
        await_text("lb info", lambda: node.lbctl("lb", "info", "lan", addresses[0]),
                   f"{node.name}: none. It is evacuated")
        wait_for("the return", lambda: node.lbctl("cluster", "restore", node.name) or True)
    site.delete_all()
    for address in addresses:
        site.router.await_next_hops(address)


def test_register_waits_for_a_standby(site):
    b1 = site.backends[0]
    address = site.create(site.backends[1:2])
    line = f"lbctl lb backend register lan {address} {b1.ipv4}:8080 --drain-timeout 600"

    def stop_beside_a_connection():
        holder = await_holder_preferred(site, address, *site.nodes)
        standby = next(node for node in site.nodes if node is not holder)
        with contextlib.ExitStack() as stack:
            site.router.host.ip(f"route add {address} via {standby.ipv4} metric 1")
            stack.callback(site.router.host.ip, f"route delete {address} metric 1")
            running = stack.enter_context(Registration(site, b1, line))
            site.await_backends(address, *site.backends[:2])
            with Connections(site.client, [address], 80, 30) as connections:
                running.send()
                wait_for("the holder's report",
                         lambda: site.node.records("health").get(address, {}).get("drained"))
                time.sleep(1)
                connections.check()
                assert "is removed" not in running.said()
            assert running.wait() == 0
    site.unless_moved(stop_beside_a_connection)


def test_wait_covers_a_standby_until_the_holder_changes(site):
    b1, b2, _ = site.backends
    address = site.create([b1])
    wait = ("lb", "backend", "wait", "lan", address, "b1")
    kept = site.lab.cleanup.enter_context(contextlib.ExitStack())

    def open_on_standby():
        """Returns a connection that holds up a drain. A late move of the address ends it."""
        kept.close()  # The connection and the route of a void run.
        site.router.host.ip(f"route flush {address} metric 1")
        site.set_backends(address, backend(b1))
        holder = await_holder_preferred(site, address, *site.nodes)
        standby = next(node for node in site.nodes if node is not holder)
        site.router.host.ip(f"route replace {address} via {standby.ipv4} metric 1")
        site.await_backends(address, b1)
        with contextlib.ExitStack() as stack:
            client = stack.enter_context(connect(site.client, address, 80))
            assert exchange(client).source == standby.ipv4
            site.set_backends(address, backend(b1, state="drain"), backend(b2))
            wait_for("the holder's report", lambda: site.node.records("health").get(
                address, {}).get("drained") or site.holder(address) is not holder)
            result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket,
                                       *wait, "--timeout", "1")
            assert exchange(client).backend == "b1"
            assert "Not drained" in result.stderr, result
            await_text("host wait", lambda: site.node.attempt(
                site.lab.build / "lbctl", "--socket", site.node.socket, "host", "wait", b1.ipv4,
                "--timeout", "1").stderr, "1 connection is still open")
            kept.enter_context(stack.pop_all())
        return holder, standby
    holder, standby = site.unless_moved(open_on_standby)

    # The client stays silent. The standby forgets it when a third node gets the address.
    site.router.host.ip(f"route delete {address} metric 1")
    for node in (standby, holder):
        wait_for("the evacuation", lambda: node.lbctl("cluster", "evacuate", node.name) or True)
    wait_for("the move", lambda: site.holder(address) not in (standby, holder))
    for node in (standby, holder):
        wait_for("the return", lambda: node.lbctl("cluster", "restore", node.name) or True)
    await_offers(site.node, address, {node.name for node in site.nodes})
    wait_for("the drain", lambda: site.node.lbctl(*wait) or True)


def test_all_fit_nodes_announce_direct_return(site):
    b1, b2, _ = site.backends
    n1, n2, n3 = site.nodes
    addresses = [serve_direct(site, [b1, b2], family) for family in FAMILIES]
    assert await_source(site, addresses[0], direct_lab.PORT) == site.client.ipv4
    await_status(n1, "served")

    # Only n2 loses its way to the backends.
    reject(n2, b1, b2)
    for address in addresses:
        site.router.await_next_hops(address, n1, n3)
        await_offers(n1, address, {"n1", "n3"})
    await_status(n1, "served", "fails this node's health check")
    admit(b1, b2)
    for address in addresses:
        site.router.await_next_hops(address, *site.nodes)

    # The kernel withdraws for a dead daemon, and a node that shuts down does so itself.
    n2.traffic.stop(signal.SIGKILL)
    n3.traffic.send(signal.SIGUSR1)
    n3.traffic.reap()
    assert "lbstate" not in n3.run("ip", "link")
    for address in addresses:
        site.router.await_next_hops(address, n1)
        direct_lab.await_backends(site.client, address, b1, b2)
    await_status(n1, "served", "lbtrafficd doesn't run on n2")
    n2.traffic.start()
    n3.traffic.start()
    for address in addresses:
        site.router.await_next_hops(address, *site.nodes)


def test_a_node_that_misses_one_backend_gives_way(site):
    """The open connections of that backend would hang there. The store has the holder's view."""
    b1, b2, _ = site.backends
    address = serve_direct(site, [b1, b2], "ipv4")
    holder = site.holder(address)
    for node in (holder, next(node for node in site.nodes if node is not holder)):
        reject(node, b1)
        site.router.await_next_hops(address, *set(site.nodes) - {node})
        await_text("the warning", lambda: site.node.lbctl("status"),
                   "only a standby" if node is holder else "this node's health check")
        admit(b1)
        site.router.await_next_hops(address, *site.nodes)


def test_node_with_frr_is_a_backend_behind_whole_routes(site):
    n1, n2, n3 = site.nodes
    addresses = [site.free_address(family) for family in FAMILIES]
    n2.ip(*(f"route add local {address} dev lo" for address in addresses))
    with Server(n2, direct_lab.PORT):
        for address, family in zip(addresses, FAMILIES):
            site.write("POST", "networks/lan/load-balancers", {
                "listen_address": address, "config": {**direct_lab.DIRECT, **CHECKED},
                **direct_lab.targets([direct_lab.direct_backend(n2, family)])})
            site.router.await_next_hops(address, *site.nodes)
            direct_lab.await_backends(site.client, address, n2)

        n2.ip(f"address add {addresses[1]} dev lo nodad preferred_lft 0")
        await_status(n1, "served", "it is on the node's lo")
        await_offers(n1, addresses[1], {"n1", "n3"})
        n2.ip(f"address delete {addresses[1]} dev lo")

        site.write("PATCH", "networks/lan", {"config": {"traffic.announce": "bgp-routes"}})
        for address, route in zip(addresses, ROUTES.values()):
            site.router.await_next_hops(route, *site.nodes)
            site.router.await_next_hops(address)
            direct_lab.await_backends(site.client, address, n2)
            await_offers(n1, address, {"n1", "n2", "n3"})

        # The route of the node's own clients isn't a connected one, so FRR doesn't announce it.
        # FRR 10 may import it as a route of the kernel, which must not hide the offer.
        await_text("the routes", lambda: n2.run("ip", "route"), "src 169.254.76.1")
        known = json.loads(site.speakers[1].ask("show ip route json"))[ROUTES["ipv4.routes"]]
        assert {(route["protocol"], route["metric"]) for route in known
                if route["protocol"] != "kernel" or route.get("selected")} <= {
            ("connected", 27747), ("kernel", 27747)}, known
        wait_for("the evacuation", lambda: n2.lbctl("cluster", "evacuate", "n2") or True)
        for route in ROUTES.values():
            site.router.await_next_hops(route, n1, n3)
        wait_for("the return", lambda: n2.lbctl("cluster", "restore", "n2") or True)
    site.write("PATCH", "networks/lan", {"config": {"traffic.announce": "bgp"}})


@pytest.fixture
def whole_site(site):
    site.write("PATCH", "networks/lan", {"config": {"traffic.announce": "bgp-routes"}})
    yield site
    site.write("PATCH", "networks/lan", {"config": {"traffic.announce": "bgp"}})


def test_whole_route_is_withdrawn_after_the_drain_of_all_nodes(whole_site):
    site, route = whole_site, ROUTES["ipv4.routes"]
    b1 = site.backends[0]
    address = site.create([b1], config={"traffic.withdraw": "true"})
    site.router.await_next_hops(route, *site.nodes)
    site.await_backends(address, b1)
    with connect(site.client, address, 80) as client:
        exchange(client)
        site.set_backends(address, backend(b1, state="drain"))
        time.sleep(NEEDED_S + 1)  # Two nodes have no connection.
        assert site.router.next_hops(route) == set(site.nodes)
        assert exchange(client).backend == "b1"
    site.router.await_next_hops(route)


@pytest.mark.parametrize("restarts", [False, True])
def test_node_without_the_store_gives_way_to_a_new_record(whole_site, restarts):
    site, route = whole_site, ROUTES["ipv4.routes"]
    n1, n2, n3 = site.nodes
    b1 = site.backends[0]
    site.create([b1])
    site.router.await_next_hops(route, *site.nodes)
    n3.store.stop()
    try:
        if restarts:
            n3.traffic.stop()
            n3.traffic.start()
        address = site.create([b1])
        site.router.await_next_hops(route, n1, n2)
        site.await_backends(address, b1)
    finally:
        n3.store.start()
    site.router.await_next_hops(route, *site.nodes)


def test_connections_of_a_missed_backend_end_beside_nat(whole_site):
    """A lower rank would reset the connections of NAT. All clients of the address pass n2."""
    site, route = whole_site, ROUTES["ipv4.routes"]
    b1, b2, _ = site.backends
    n1, n2, _ = site.nodes
    site.create([b2])
    address = direct_lab.create(site, [b1, b2], config=CHECKED)
    site.router.await_next_hops(route, *site.nodes)
    direct_lab.await_backends(site.client, address, b1, b2)
    with contextlib.ExitStack() as stack:
        site.router.host.ip(f"route add {address} via {n2.ipv4} metric 1")
        stack.callback(site.router.host.ip, f"route delete {address} metric 1")
        direct_lab.await_backends(site.client, address, b1, b2)
        held = stack.enter_context(Connections(site.client, [address], direct_lab.PORT, 30))
        stack.enter_context(dropping(site, f"ether daddr {b1.mac} ip saddr {site.client.ipv4}"))
        reject(n2, b1)  # Its probes needn't wait for their timeout.
        stack.callback(admit, b1)
        await_status(n1, "served", "it resets its connections to them")
        assert [outcome(exchange, client) for client in held.clients] == [
            "reset" if answer.backend == "b1" else "b2" for answer in held.answers]
    site.router.await_next_hops(route, *site.nodes)


def test_unfit_standby_cannot_tell_whether_it_gets_clients(whole_site):
    """A holder goes on offering, and without a leader it stays the holder."""
    def break_the_holder(stalls):
        start = time.time()
        holder = site.holder(address)
        await_offers(holder, address, {"n1", "n2", "n3"})
        with contextlib.ExitStack() as stack:
            stack.callback(site.lab.await_serving)
            for node in set(site.nodes) - {holder}:
                node.store.stop(signal.SIGKILL)
                stack.callback(node.store.start)
            if read_status(holder)["addresses"][0]["member"] != holder.name:
                stalls.fail(f"{address} has left {holder}", start)
            holder.run("nft", "add table inet wall; add chain inet wall forward "
                       "{ type filter hook forward priority 0; policy drop; }")
            stack.callback(holder.run, "nft", "delete table inet wall")
            return await_status(holder, "unknown", "The firewall drops",
                                "It is unknown whether the router uses")

    site = whole_site
    address = site.serve([site.backends[0]], config=CHECKED)
    site.router.await_next_hops(ROUTES["ipv4.routes"], *site.nodes)
    assert site.with_stalls(break_the_holder)["unknown_addresses"] == 1


def test_traffic_and_checks_go_on_without_the_store(site):
    b1, b2, _ = site.backends
    n1, n2, n3 = site.nodes
    direct = serve_direct(site, [b1, b2], "ipv4")
    with Server(b2, 8081) as server, Server(b1, 8081):
        nat = site.serve([b1, b2], "ipv6", target_port="8081", config=CHECKED)
        await_holder_preferred(site, nat, *site.nodes)
        holder = site.holder(direct)
        site.await_health(n1, direct, {(host.ipv4, "tcp"): "online" for host in (b1, b2)})
        n2.store.stop(signal.SIGKILL)
        n3.store.stop(signal.SIGKILL)
        assert await_status(n1, "served", "No leader answered")["own_view"]
        server.close()
        for node in site.nodes:  # Each has noticed it by itself.
            site.router.host.ip(f"route replace {nat} via {node.ipv6} metric 1")
            site.await_backends(nat, b1)
        wait_for("the offline backend in the status", lambda: {
            (each["listen_address"], each["target"]["address"])
            for each in await_status(n1, "served")["offline"]} == {(nat, b2.ipv6)})
        site.router.host.ip(f"route delete {nat} metric 1")
        reject(holder, b1, b2)
        wait_for("the holder's withdrawal", lambda: site.router.announcers(direct).keys() ==
                 set(site.nodes) - {holder})
        admit(b1, b2)
        wait_for("equal standbys", lambda: site.router.announcers(direct) ==
                 dict.fromkeys(site.nodes, STANDBY), pause_s=0.3)
        site.router.await_next_hops(direct, *site.nodes)
        await_status(n1, "served")

        site.router.await_bfd(*site.nodes)
        n1.pull_cable()
        site.router.await_next_hops(direct, n2, n3)
        direct_lab.await_backends(site.client, direct, b1, b2)
        site.await_backends(nat, b1)
        await_status(n1, "unknown", "unknown whether this member offers", "has no carrier")
        n1.plug_in()

        # The node that stays without the store gives way.
        n2.store.start()
        site.router.await_next_hops(direct, n1, n2)
        await_status(n1, "served", "n3 may still announce addresses")
    n3.store.start()
    site.router.await_next_hops(direct, *site.nodes)


def test_a_standby_sees_the_repair_that_the_store_has_missed(site):
    b1 = site.backends[0]
    address = site.create([b1], target_port="8081", config=CHECKED)
    site.await_health(site.node, address, health([], [b1], "ipv4"))
    holder = site.holder(address)
    survivor, other = set(site.nodes) - {holder}
    with contextlib.ExitStack() as stack:
        for node in holder, other:
            node.store.stop(signal.SIGKILL)
            stack.callback(node.store.start)
        await_status(survivor, "unknown", "No leader answered", "no usable backend")
        with Server(b1, 8081):
            await_status(survivor, "served", "No leader answered")
    site.lab.await_serving()


def test_standby_cannot_vouch_for_an_unchecked_address(site):
    """Only the holder gets the clients, and so only it would see them fail."""
    address = site.serve([site.backends[0]])
    checked = site.serve([site.backends[0]], config={
        "traffic.with": address, "tcp.80.healthcheck": "true", "udp.80.healthcheck": "true"})

    def stop_all_but_a_standby(stalls):
        start = time.time()
        holder = await_holder_preferred(site, address, *site.nodes)
        await_holder_preferred(site, checked, *site.nodes)
        standby = next(node for node in site.nodes if node is not holder)
        await_offers(standby, address, {node.name for node in site.nodes})
        stopped = [node for node in site.nodes if node is not standby]
        for node in stopped:
            node.store.stop(signal.SIGKILL)
        try:
            if site.router.announcers(address).get(standby) != STANDBY:
                stalls.fail(f"{standby} is no standby any more", start)
            # A hanging server would complete the standby's handshake, too.
            await_check(standby, checked, 4, "ok +connection", "unknown +holder", wait_s=1)
            return await_status(standby, "unknown", "the address has no health checks")
        finally:
            for node in stopped:
                node.store.start()
    assert site.with_stalls(stop_all_but_a_standby)["unknown_addresses"] == 1
    await_status(site.node, "served")


def await_sessions(site):
    """A node reports a session as lost only if it has seen that session."""
    def has_both(node):
        routes = node.request("GET", "/internal/traffic/lease")["lease"]["offer_routes"]
        return {route["sessions"] for route in routes} == {"own"}

    wait_for("the sessions", lambda: all(map(has_both, site.nodes)), COMMAND_PAUSE_S)


def test_self_test_decides_on_a_family_without_a_session(site):
    b1, router = site.backends[0], site.router
    address = site.serve([b1], "ipv6", config=CHECKED)
    unchecked = site.serve([b1], "ipv6")
    await_sessions(site)
    router.bird.ask('disable "*_ipv6"')
    try:
        await_status(site.node, "unserved", "no BGP session over IPv6, and the self-test",
                     "no BGP session over IPv6 any more")
        await_text("lb check", lambda: site.node.attempt(
            site.lab.build / "lbctl", "--socket", site.node.socket, "lb", "check", "lan",
            unchecked).stdout, "no BGP session over IPv6")

        # To the nodes, this looks like a session over IPv4 that carries both families.
        router.host.ip(f"route add {address} via {site.node.ipv6} metric 1")
        wait_for("no problem", lambda: read_status(site.node)["problems"] == [], COMMAND_PAUSE_S)
        router.host.ip(f"route delete {address} metric 1")
    finally:
        router.bird.ask('enable "*_ipv6"')


def test_lost_session_proves_nothing_of_members_without_a_report(site):
    n1, n2, n3 = site.nodes
    await_holder_preferred(site, site.create([site.backends[0]], "ipv6"), *site.nodes)
    await_sessions(site)
    with contextlib.ExitStack() as stack:
        stack.callback(site.lab.await_serving)
        site.router.bird.ask('disable "*_ipv6"')
        stack.callback(site.router.bird.ask, 'enable "*_ipv6"')
        await_status(n1, "unserved", "no BGP session over IPv6 any more, and no client")
        for node in n2, n3:
            node.store.stop(signal.SIGKILL)
            stack.callback(node.store.start)
        status = await_status(n1, "unknown", "unless a member without a report has one")
        assert status["unknown_addresses"] == 1, status


def test_own_connection_of_lb_check_proves_the_other_session(site):
    """The address has no self-test, and no client comes while it lacks its sessions."""
    router = site.router
    address = site.create(site.backends[:1], "ipv6")
    await_holder_preferred(site, address, *site.nodes)

    def is_clean():
        report = json.loads(site.node.attempt(
            site.lab.build / "lbctl", "--socket", site.node.socket, "lb", "check", "lan", address,
            "--format", "json").stdout)
        if report["result"] != "ok":
            raise Failure(str(report))
        return True

    router.bird.ask('disable "*_ipv6"')
    try:
        wait_for("three members without a session", lambda: site.node.attempt(
            site.lab.build / "lbctl", "--socket", site.node.socket, "lb", "check", "lan",
            address).stdout.count("no BGP session over IPv6") == 3)
        router.host.ip(f"route add {address} via {site.node.ipv6} metric 1")
        wait_for("a clean check", is_clean, COMMAND_PAUSE_S)
        router.host.ip(f"route delete {address} metric 1")
    finally:
        router.bird.ask('enable "*_ipv6"')


def test_nodes_refuse_a_stored_route_that_contains_members(site):
    site.write("POST", "networks", {"name": "near", "type": "lan", "config": {
        "ipv4.routes": "192.0.2.8/29", "traffic.announce": "bgp"}})
    address = site.create(site.backends[:1], address="192.0.2.9", network="near")
    site.await_backends(address, site.backends[0])
    wait_for("the SQL", lambda: site.node.lbctl(
        "sql", "UPDATE networks_config SET value = 'bgp-routes' WHERE key = 'traffic.announce'"
               " AND network_id = (SELECT id FROM networks WHERE name = 'near')") or True)
    await_status(site.node, "unserved", "would cut the node off from the member at 192.0.2.1")
    assert site.router.next_hops("192.0.2.8/29") == set()
    site.write("DELETE", f"networks/near/load-balancers/{address}")
    site.write("DELETE", "networks/near")


def test_a_route_that_the_router_lacks_fails_the_status(site):
    """The nodes offer each address, and have their sessions. The router prefers its own routes."""
    b1, router = site.backends[0], site.router.host
    nat = site.create([b1], config=CHECKED)
    direct = serve_direct(site, [b1], "ipv6")
    await_holder_preferred(site, nat, *site.nodes)
    await_text("lb check", lambda: site.node.lbctl("lb", "check", "lan", nat),
               "8 of 8 connections to the listen address were answered")
    routes = (f"blackhole {nat} metric 1", f"unreachable {direct} metric 1")
    router.ip(*(f"route add {route}" for route in routes))
    try:
        await_status(site.node, "unserved",
                     f"tcp/80 fail: no answer comes through the router {router.ipv4}",
                     "reports that the destination is unreachable")
        result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "lb",
                                   "check", "lan", nat)
        assert result.returncode == 1 and "router's route" in result.stdout, result.stdout
    finally:
        router.ip(*(f"route delete {route}" for route in routes))
    await_status(site.node, "served")


def await_beside_clients(site, address, port, severity):
    """Waits until clients are served, and all problems have SEVERITY."""
    def attempt():
        served = [outcome(ask, site.client, address, port, timeout_s=0.2) for _ in range(6)]
        status = read_status(site.node)
        return ("b1" in served and (status["verdict"] == "unserved") == (severity == "error")
                and {problem["severity"] for problem in status["problems"]} == {severity})
    wait_for(f"the severity {severity} beside served clients", attempt)


def test_served_clients_excuse_no_dead_way_to_one_node(site):
    """The session of n3 stays, so the router goes on sending it a third of the clients."""
    address = serve_direct(site, site.backends[:1], "ipv4")
    with dropping(site, f"ether daddr {site.nodes[2].mac} ip daddr {address}"):
        await_beside_clients(site, address, direct_lab.PORT, "error")
    await_status(site.node, "served")


def test_served_clients_excuse_tries_once_the_route_is_no_longer_split(site):
    address = site.serve(site.backends[:1], config=CHECKED)
    holder = await_holder_preferred(site, address, *site.nodes)
    tester = next(node for node in site.nodes if node is not holder)
    tries = f"ether saddr {tester.mac} ip daddr {address} tcp sport 61000-61063"
    with dropping(site, f"{tries} tcp sport & 1 == 1"):
        await_beside_clients(site, address, 80, "error")
        site.lab.switch.run("nft", f"add rule bridge dropping c {tries} drop")
        await_beside_clients(site, address, 80, "warning")
    await_status(site.node, "served")


def test_status_knows_when_nothing_is_announced(site):
    b1 = site.backends[0]
    address = site.serve([b1])
    holder = await_holder_preferred(site, address, *site.nodes)
    for speaker in site.speakers:
        if speaker.host is holder:
            speaker.kill()
    await_holder_preferred(site, address, *(node for node in site.nodes if node is not holder))
    await_status(site.node, "served", f"{holder.name} doesn't announce the address")
    await_text("lb check", lambda: site.node.lbctl("lb", "check", "lan", address),
               "No routing daemon")

    site.router.bird.kill()
    status = await_status(site.node, "unserved", "No member announces the address: No routing")
    assert status["unheld_addresses"] == 1 and status["addresses"][0]["offers"] == [], \
        json.dumps(status)
    site.router.bird.start()
