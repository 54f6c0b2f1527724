"""One node behind a router: the bridges for BGP, restarts, many addresses, and refusals."""
import json
import re
import signal
import time

import pytest

import direct_lab
from bgp_lab import ROUTES, RoutedSite, await_status, read_status
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, await_text, backend
from lab import TWO_CAPABILITIES, Failure, running_lab, wait_for
from peers import (ATTEMPT_S, UDP, Server, ask, await_outcomes, connect, exchange, outcome,
                   read_answer)
from routing import Bird
from stalls import INTERVAL_S, Stopwatch

LIFETIME_S = 3
# Offers are renewed each second, so no shorter stall lets one expire. The samples miss an interval.
EXPIRING_STALL_S = LIFETIME_S - 1 - INTERVAL_S
SINGLE_OFFERS_MAX = 1000


@pytest.fixture(scope="module")
def shared_site(keep):
    return RoutedSite(keep(running_lab()), 1, [Bird])


def offers(node, bridge="lbstate0"):
    """Returns the offered addresses."""
    text = node.run("ip", "-o", "address", "show", "dev", bridge)
    return set(re.findall(r" (\S+)/\d+ metric ", text))


def refusal(node, *arguments):
    result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)
    assert result.returncode != 0, result
    return result.stderr


def check_silence_without_rules(site, addresses):
    """The node has a server at port 2222, and offers ADDRESSES."""
    node = site.node
    for address in addresses:
        source = site.client.ipv6 if ":" in address else site.client.ipv4
        wait_for(f"{address} not to be local", lambda: re.match(rf"{address} .* dev lbstate0 ", (
            node.attempt("ip", "route", "get", address, "from", source, "iif", "eth0").stdout)))
    node.traffic.send(signal.SIGSTOP)
    try:
        node.run("nft", "flush", "ruleset")
        for address in addresses:
            assert outcome(ask, site.client, address, 2222, timeout_s=0.2) == "silent", address
    finally:
        node.traffic.send(signal.SIGCONT)
    for address in addresses:
        for client in site.client, node:
            await_outcomes(client, address, 80, {"b1"})


def test_restart_withdraws_nothing(site):
    node, b1 = site.node, site.backends[0]
    addresses = [site.serve([b1], family) for family in FAMILIES]

    def restart(stalls):
        monitor = node.spawn("monitor", "ip", "-o", "monitor", "address")
        log = node.log("monitor")

        def await_renewals():
            start = len(log.read_text())
            wait_for("renewals", lambda: all(f" {address}/" in log.read_text()[start:]
                                             for address in addresses))
        await_renewals()
        start = len(log.read_text())
        with Stopwatch(stalls, usual_s=1.5, limit_s=LIFETIME_S - 0.5) as watch:
            node.traffic.stop()
            node.traffic.start()
            wait_for("the records", lambda: node.lbctl("lb", "check", "lan", addresses[0]))
            await_renewals()
        monitor.kill()
        if deleted := re.findall("^Deleted.*", log.read_text()[start:], re.MULTILINE):
            watch.fail(f"the restart has withdrawn offers: {deleted}")
    site.with_stalls(restart)

    # Without lbstated, the offers and rules of the last run go on, and nothing answers by ARP.
    def restart_alone(stalls):
        wait_for("the offers", lambda: offers(node) == set(addresses))
        node.store.stop()
        node.traffic.stop()
        start = len(node.traffic.log.read_text())
        node.traffic.start()
        line = wait_for("the start", lambda: re.search(
            ".*adopted_addresses.*", node.traffic.log.read_text()[start:]))
        assert re.search(r"adopted_addresses\W+0", line[0]), line[0]
        deadline = time.monotonic() + 2 * LIFETIME_S
        while offers(node) == set(addresses) and time.monotonic() < deadline:
            time.sleep(0.5)
        has_lasted, end = offers(node) == set(addresses), time.time()
        if has_lasted:
            site.await_backends(addresses[1], b1)
        node.store.start()
        if not has_lasted:
            stalls.fail("the offers have expired", end - LIFETIME_S - 1, EXPIRING_STALL_S)
        node.await_ready()
    site.with_stalls(restart_alone)


def test_bridges_are_repaired_and_cleaned_up(site):
    node = site.node
    address = site.serve(site.backends[:1])
    for damage in ("link delete lbstate0", "link set lbstate0 address 02:00:00:00:01:01"):
        index = json.loads(node.run("ip", "-j", "link", "show", "lbstate0"))[0]["ifindex"]
        node.ip(damage)
        wait_for("a new bridge", lambda: address in offers(node) and json.loads(
            node.run("ip", "-j", "link", "show", "lbstate0"))[0]["ifindex"] != index)

    node.traffic.stop()
    node.run(*TWO_CAPABILITIES, site.lab.build / "lbtrafficd", "--cleanup")
    assert "lbstate" not in node.run("ip", "link")
    site.router.await_next_hops(address)
    await_status(node, "unserved", "No member announces the address: no lbtrafficd runs")
    node.ip("link add lbstate1 type veth peer name other")
    node.traffic.start()
    await_status(node, "unserved", "The interface lbstate1 is no bridge")
    node.ip("link delete lbstate1")
    site.router.await_next_hops(address, node)
    await_status(node, "served")


def test_offered_address_exposes_nothing(site):
    node = site.node
    node.run("nft", "-f", "-", stdin='''table inet docker { chain published {
        type nat hook prerouting priority -100
        fib daddr type local tcp dport 2000 redirect to 2222; }; }''')
    with Server(node, 2222):
        address = site.serve(site.backends[:1], "ipv6")
        await_outcomes(site.client, node.ipv6, 2000, {"n1"})
        for port in (2000, 2222):
            await_outcomes(site.client, address, port, {"refused"})
        check_silence_without_rules(site, [address])

    # The node's own clients follow its addresses.
    def await_source(source):
        wait_for(f"the source {source}", lambda: f" src {source} " in node.run(
            "ip", "route", "get", address))
    await_source(node.ipv6)
    node.ip("address add 2001:db8:5::1/128 dev lo nodad")
    wait_for("the route", lambda: [node.ip("route add 2000:: dev eth0 src 2001:db8:5::1")])
    await_source("2001:db8:5::1")
    node.ip("route replace unreachable 2000::", "address delete 2001:db8:5::1/128 dev lo")
    await_source(node.ipv6)
    node.ip("route delete 2000::")

    # The next run withdraws an offer whose rules are gone, although it gets no records.
    node.store.stop()
    node.traffic.stop()
    node.run("nft", "flush", "ruleset")
    node.traffic.start()
    site.router.await_next_hops(address)
    node.store.start()
    node.await_ready()


def test_node_is_a_backend_of_direct_return(site):
    with Server(site.node, direct_lab.PORT):
        for family in FAMILIES:
            address = direct_lab.create(site, [site.node], family, CHECKED)
            direct_lab.await_backends(site.client, address, site.node)
        await_status(site.node, "served")


def test_forward_is_announced_and_floating_address_refused(site):
    node, b1 = site.node, site.backends[0]
    address = site.free_address()
    site.write("POST", "networks/lan/forwards",
               {"listen_address": address, "config": {"target_address": b1.ipv4}})
    await_outcomes(site.client, address, 8080, {"b1"})
    assert "moves by ARP" in refusal(node, "address", "create", "lan", site.free_address())

    node.lbctl("network", "set", "lan", "traffic.announce=arp")
    site.router.await_next_hops(address)
    floating = site.free_address()
    node.lbctl("address", "create", "lan", floating)
    assert f"Delete {floating} first" in refusal(node, "network", "set", "lan",
                                                 "traffic.announce=bgp")
    node.lbctl("address", "delete", "lan", floating)
    node.lbctl("network", "set", "lan", "traffic.announce=bgp")
    await_outcomes(site.client, address, 8080, {"b1"})


def test_routes_are_offered_whole(site):
    node, b1 = site.node, site.backends[0]

    def await_announced(expected):
        def attempt():
            found = set(re.findall(r"^(\S+/\d+) ", site.router.bird.ask("show route"),
                                   re.MULTILINE))
            if found != expected:
                raise Failure(str(found))
            return True
        wait_for(f"the routes {expected}", attempt)

    def transact(operations):
        site.write("POST", "transactions", {"operations": [
            {"kind": "forward", "network": "lan", **operation} for operation in operations]})

    addresses = [site.serve([b1], family) for family in 2 * FAMILIES]
    node.lbctl("network", "set", "lan", "traffic.announce=bgp-routes")
    await_announced(set(ROUTES.values()))

    with Server(node, 2222):
        await_outcomes(site.client, node.ipv4, 2222, {"n1"}, UDP)
        for address in ("198.18.255.255", "2001:db8:ff::"):
            with site.client.make_socket(address, UDP) as client:
                client.settimeout(ATTEMPT_S)
                client.sendto(b"?\n", (address, 2222))
                assert outcome(read_answer, client) == "silent", address
        anchors = wait_for("two anchors", lambda: len(found := offers(node)) == 2 and found)
        check_silence_without_rules(site, anchors)

    # One address of each family stands for its route, and the other one takes over.
    for address in anchors:
        site.delete(address)
    rest = set(addresses) - anchors
    wait_for("other anchors", lambda: offers(node) == rest)
    many = [site.free_address() for _ in range(SINGLE_OFFERS_MAX - 1)]
    transact({"op": "create", "record": {"listen_address": address,
                                         "config": {"target_address": b1.ipv4}}}
             for address in many)
    await_outcomes(site.client, many[-1], 8080, {"b1"})
    await_announced(set(ROUTES.values()))
    for address in rest:
        site.await_backends(address, b1)
    assert "singly" not in str(await_status(node, "served"))

    node.lbctl("network", "set", "lan", "traffic.announce=bgp")
    await_status(node, "served", "More than 1000 addresses are announced singly")
    transact({"op": "delete", "name": address} for address in many)
    await_announced({f"{address}/{128 if ':' in address else 32}" for address in rest})


def test_narrower_routes_win_over_a_whole_route(site):
    """With any rule, the kernel searches the table `local` before `main`."""
    node, b1 = site.node, site.backends[0]
    narrower = {"ipv4": ("198.18.250.0/24", "198.18.250.1"),
                "ipv6": ("2001:db8:ff:0:5::/80", "2001:db8:ff:0:5::1")}
    addresses = {family: site.serve([b1], family) for family in FAMILIES}
    node.lbctl("network", "set", "lan", "traffic.announce=bgp-routes")
    for family, (route, inside) in narrower.items():
        gateway, option = getattr(b1, family), f"-{family[-1]}"
        site.router.await_next_hops(ROUTES[f"{family}.routes"], node)
        node.run("ip", option, "rule", "add", "fwmark", "7", "table", "7")
        node.ip(f"route add {route} via {gateway}")
        try:
            await_outcomes(node, addresses[family], 80, {"b1"})
            assert f" via {gateway} " in node.run("ip", "route", "get", inside)
        finally:
            node.ip(f"route delete {route}")
            node.run("ip", option, "rule", "delete", "fwmark", "7")
    node.lbctl("network", "set", "lan", "traffic.announce=bgp")
    wait_for("no whole route", lambda: ROUTES["ipv4.routes"] not in node.run(
        "ip", "route", "show", "table", "all"))


def test_own_clients_count_as_the_listen_address(site):
    node, (b1, b2, _) = site.node, site.backends

    def set_keys(address, *keys):
        node.lbctl("lb", "set", "lan", address, *keys)

    def check_admission(address, family):
        set_keys(address, f"traffic.allow={ROUTES[f'{family}.routes']}")
        await_outcomes(site.client, address, 80, {"refused"})
        await_outcomes(node, address, 80, {"b1"})
        with connect(node, address, 80) as client:
            exchange(client)
            # Only a sweep of the flows finds b2 drained.
            site.set_backends(address, backend(b1, family), backend(b2, family, state="drain"))
            wait_for("a sweep", lambda: node.records("health").get(address, {}).get("drained"))
            assert exchange(client).backend == "b1"
        set_keys(address, f"traffic.allow={getattr(site.client, family)}")
        await_outcomes(node, address, 80, {"refused"})

    ipv4, ipv6 = (site.serve([b1], family) for family in FAMILIES)
    check_admission(ipv6, "ipv6")
    set_keys(ipv4, f"traffic.allow={ipv4}")
    await_outcomes(node, ipv4, 80, {"refused"})  # The source of a single offer is another.
    node.lbctl("network", "set", "lan", "traffic.announce=bgp-routes")
    try:
        check_admission(ipv4, "ipv4")
        set_keys(ipv4, f"traffic.allow={site.free_address()}")
        await_outcomes(node, ipv4, 80, {"b1"})
        set_keys(ipv4, f"traffic.allow={ipv4}", "traffic.source=client")
        await_outcomes(node, ipv4, 80, {"b1"})
        wait_for("the new source", lambda: ask(node, ipv4, 80).source == ipv4)
    finally:
        node.lbctl("network", "set", "lan", "traffic.announce=bgp")


def test_node_is_the_gateway_behind_whole_routes(site):
    node, b1 = site.node, site.backends[0]
    node.lbctl("network", "set", "lan", "traffic.announce=bgp-routes")
    node.set_forwarding(True)
    for family in FAMILIES:
        client = getattr(site.client, family)
        b1.ip(f"route add {client} via {getattr(node, family)}")
        direct_lab.serve(site, [b1], family)
        b1.ip(f"route delete {client}")
    node.reset_forwarding()
    node.lbctl("network", "set", "lan", "traffic.announce=bgp")


def test_family_without_a_session_is_judged_without_a_self_test(site):
    node, b1, router = site.node, site.backends[0], site.router.host

    def check():
        return node.attempt(site.lab.build / "lbctl", "--socket", node.socket, "lb", "check", "lan",
                            nat)

    def await_proof(address, port):
        """To the node, the route looks like a session over IPv4 that carries both families."""
        def attempt():
            await_outcomes(site.client, address, port, {"b1"})
            # Earlier tests have flushed the rules. That warning lasts while any record has NAT.
            if problems := [problem for problem in read_status(node)["problems"]
                            if problem["code"] != "reload_resets_connections"]:
                raise Failure(problems)
            return True
        router.ip(f"route add {address} via {node.ipv6} metric 1")
        try:
            wait_for("no problem", attempt, COMMAND_PAUSE_S)
        finally:
            router.ip(f"route delete {address} metric 1")
        await_text("lb check", lambda: check().stdout, "offers the address as preferred")

    nat, direct = site.serve([b1], "ipv6"), direct_lab.serve(site, [b1], "ipv6")
    site.speakers[0].ask("disable", "uplink6")
    try:
        await_status(node, "unserved", "no BGP session over IPv6 any more")
        wait_for("lb check to fail", lambda: (result := check()).returncode == 1 and
                 "no BGP session over IPv6" in result.stdout)
        await_proof(nat, 80)

        # The next run has never seen such a session.
        node.traffic.stop()
        node.run("nft", "flush", "ruleset")
        node.traffic.start()
        await_status(node, "served", "no BGP session over IPv6, so the router may lack the address")
        await_proof(direct, direct_lab.PORT)
    finally:
        site.speakers[0].ask("enable", "uplink6")


def test_frozen_routing_daemon_has_no_session(site):
    """Its kernel accepts the router's new connections."""
    site.serve(site.backends[:1])
    bird = site.speakers[0].process
    bird.send_signal(signal.SIGSTOP)
    try:
        wait_for("a connection that nobody takes", lambda: "ino:0 " in site.node.run(
            "ss", "-Htne", "state", "established", "sport", "179"))
        await_status(site.node, "unserved", "No routing daemon has a BGP session")
    finally:
        bird.send_signal(signal.SIGCONT)


def test_address_without_backends_is_withdrawn_on_request(site):
    node, b1 = site.node, site.backends[0]
    with Server(b1, 8081):
        kept, withdrawn = (site.serve([b1], target_port="8081", config=CHECKED | keys)
                           for keys in ({}, {"traffic.withdraw": "true"}))
    site.router.await_next_hops(withdrawn)
    await_status(node, "unserved", "No member announces the address: No port has a usable "
                                   "backend, so traffic.withdraw has withdrawn the node's offer")
    site.router.await_next_hops(kept, node)
    with Server(b1, 8081):
        site.await_backends(withdrawn, b1)


def test_withdrawal_waits_for_a_drain(site):
    node, b1 = site.node, site.backends[0]
    address = site.serve([b1], config={"traffic.withdraw": "true"})
    with connect(site.client, address, 80) as client:
        exchange(client)
        site.set_backends(address, backend(b1, state="drain"))
        await_status(node, "unserved", "all are drained or disabled")
        assert address in offers(node) and exchange(client).backend == "b1"
    site.router.await_next_hops(address)


def test_addresses_of_neighbours_are_not_taken(site):
    node, router, b2 = site.node, site.router.host, site.backends[1]
    site.write("POST", "networks", {"name": "near", "type": "lan", "config": {
        "ipv4.routes": str(site.lab.ipv4), "ipv6.routes": str(site.lab.ipv6),
        "traffic.announce": "bgp"}})
    far = site.serve(site.backends[:1])
    addresses = [site.create(site.backends[:1], family, address=getattr(host, family),
                             network="near") for host in (router, b2) for family in FAMILIES]
    await_status(node, "unserved", "It is the address of a BGP neighbour",
                 f"The machine with the MAC address {b2.mac} has this address")
    wait_for("no other offer", lambda: offers(node) == {far})
    for family in FAMILIES:
        await_outcomes(site.client, getattr(b2, family), 8080, {"b2"})

    # The store knows no subnets, and a single server has no member's address.
    for address in addresses:
        site.write("DELETE", f"networks/near/load-balancers/{address}")
    site.write("PATCH", "networks/near", {"config": {"traffic.announce": "bgp-routes"}})
    site.create(site.backends[:1], address="192.0.2.100", network="near")
    await_status(node, "unserved", "would cut the node off from the gateway 192.0.2.254")
    site.write("PATCH", "networks/near", {"config": {"ipv4.routes": "192.0.2.0/25"}})
    await_status(node, "unserved", "would cover the subnet of the interface eth0")
    wait_for("no other offer", lambda: offers(node) == {far})
    site.write("POST", "transactions", {"operations": [{
        "op": "restore", "kind": "network", "record": {"name": "near", "type": "lan", "config": {
            "ipv4.routes": "0.0.0.0/0", "traffic.announce": "bgp-routes"}}}]})
    await_status(node, "unserved", "0.0.0.0/0 would be a default route")
    site.write("DELETE", "networks/near/load-balancers/192.0.2.100")
    site.write("DELETE", "networks/near")


def test_addresses_of_neighbours_without_a_session_are_given_up(site):
    """The node has the addresses before its routing daemon calls them, as after a reboot."""
    node, bird = site.node, site.speakers[0]
    site.write("POST", "networks", {"name": "far", "type": "lan", "config": {
        "ipv4.routes": "198.19.0.0/24", "ipv6.routes": "2001:db8:fe::/64",
        "traffic.announce": "bgp"}})
    peers = {site.create(site.backends[:1], family, address=address, network="far")
             for family, address in zip(FAMILIES, ("198.19.0.1", "2001:db8:fe::1"))}
    for peer in peers:
        site.await_backends(peer, site.backends[0])
    example = bird.config.read_text()
    bird.config.write_text(example + "".join(
        f"protocol bgp {{ local as 65001; neighbor {peer} as 65001; connect delay time 1;"
        " ipv4 { import none; export none; }; }" for peer in peers))
    try:
        bird.ask("configure")
        await_status(node, "unserved", "It is the address of a BGP neighbour")
        wait_for("no offer", lambda: offers(node) == set())
    finally:
        bird.config.write_text(example)
        bird.ask("configure")

    # A routing daemon pauses between its attempts.
    site.write("PATCH", "networks/far", {"config": {"traffic.announce": "bgp-routes"}})
    await_status(node, "unserved", *(f"cut the node off from the BGP neighbour {peer}"
                                     for peer in peers))
    for peer in peers:
        site.write("DELETE", f"networks/far/load-balancers/{peer}")
    site.write("DELETE", "networks/far")


def test_route_in_a_subnet_of_the_node_is_a_warning(site):
    site.write("POST", "networks", {"name": "near", "type": "lan", "config": {
        "ipv4.routes": "192.0.2.128/26", "traffic.announce": "bgp"}})
    site.create(site.backends, address="192.0.2.130", network="near")
    await_status(site.node, "served", "nobody answers neighbours for it")
    site.await_backends("192.0.2.130", *site.backends)
    site.write("DELETE", "networks/near/load-balancers/192.0.2.130")
    site.write("DELETE", "networks/near")
