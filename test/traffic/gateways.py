"""A pair whose clients are behind the default gateway, and nodes that don't reach that router."""
import contextlib
import ipaddress
import itertools
import re
import socket
import struct
import time

import pytest

from fixture import FAMILIES, await_text, dropping, running_site
from holders import PAUSE_S, await_only, await_recorded, gather
from lab import Failure, wait_for
from peers import TCP, UDP, Server, await_answer, await_outcomes, knocking

SHORT_S = 3.5  # As long as a failover of VRRP with its defaults.
NO_MOVE_S = 4  # From the error, which comes 2 s before a move would.
REPORTED_S = 8  # The holder has judged a client by then, and told the other node.
ANSWERED_S = 2  # A node has asked a new gateway by then.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2, default_failover=True))
    outside = site.lab.add_link("outside")
    site.router = site.lab.add_router("router", 1, site.front, outside)
    site.remote = site.lab.add_host("remote", 102, outside)
    site.remote.route(site.router.on(outside))
    for node in site.nodes:
        node.route(site.router.on(site.front))
    site.add_network()
    return site


def await_problems(node, *expected):
    """EXPECTED are the severities and codes of all problems of the topic `router`."""
    def attempt():
        problems = node.request("GET", "/internal/traffic/status?consistency=local")["problems"]
        if {(each["severity"], each["code"]) for each in problems
                if each["topic"] == "router"} != set(expected):
            raise Failure(str(problems))
        return True
    wait_for(f"the problems {expected} on {node}", attempt, PAUSE_S)


def attempt_lbctl(node, *arguments):
    return node.attempt(node.lab.build / "lbctl", "--socket", node.socket, *arguments)


def serve_both_families(site):
    return [site.serve(site.backends[:1], family) for family in FAMILIES]


def await_remote(site, addresses):
    for address in addresses:
        await_answer(site.remote, address, 80)


def cutting_off(site, *nodes):
    """The switch passes nothing between the router and NODES."""
    router = site.router.on(site.front).port
    return dropping(site, *(f'iifname "{a}" oifname "{b}"' for node in nodes for a, b in (
        (router, node.on(site.front).port), (node.on(site.front).port, router))))


def test_addresses_go_to_the_node_that_reaches_the_gateway(site):
    addresses = serve_both_families(site)
    old, new = gather(site, addresses)

    def stay_through_short_silences():
        with cutting_off(site, old):
            time.sleep(SHORT_S)
        await_remote(site, addresses)
        print("Another router takes over, with another MAC address.")
        with cutting_off(site, *site.nodes):
            site.router.ip("link set eth0 address 02:00:00:00:5e:01")
            time.sleep(SHORT_S)
        time.sleep(NO_MOVE_S)
        await_problems(old)
    site.unless_moved(stay_through_short_silences)

    with cutting_off(site, old):
        await_only(site, addresses, [new])
        assert await_recorded(site, addresses) is new
        for node in site.nodes:
            node.ip("neighbour flush all")
        await_remote(site, addresses)
        await_problems(new, ("warning", "gateway_silent"))
        wait_for("a check that passes",
                 lambda: not attempt_lbctl(new, "status", "--check").returncode)
    await_problems(new)


@pytest.mark.parametrize("route", ["blackhole {}", "{} dev eth0"])
def test_a_route_for_a_reserved_range_does_not_hide_the_gateway(site, route):
    """Lists of bogons discard such ranges, and overlay networks use them."""
    addresses = serve_both_families(site)
    old, new = gather(site, addresses)
    routes = [route.format(each) for each in ("240.0.0.0/4", "2000::/16")]
    old.ip(*(f"route add {each}" for each in routes))
    try:
        time.sleep(ANSWERED_S)
        with cutting_off(site, old):
            await_only(site, addresses, [new])
            await_problems(new, ("warning", "gateway_silent"))
    finally:
        old.ip(*(f"route delete {each}" for each in routes))
    await_problems(new)


def test_a_group_leaves_a_node_without_a_default_route_without_a_leader(site):
    floating = site.free_address("ipv6")
    with contextlib.ExitStack() as stack:
        for node in site.nodes:
            stack.enter_context(Server(node, 80))
        site.write("POST", "networks/lan/addresses", {"listen_address": floating})
        addresses = [floating, site.serve(site.backends[:1], config={"traffic.with": floating})]
        await_remote(site, addresses)
        old, new = gather(site, addresses[1:])
        old.store.stop()
        old.ip("route delete ::/0")
        await_only(site, addresses[1:], [new])
        await_remote(site, addresses)
        assert floating in new.run("ip", "address") and floating not in old.run("ip", "address")
        old.store.start()
        assert await_recorded(site, addresses[1:]) is new
        await_problems(new, ("warning", "gateway_route_missing"))
        old.route(site.router.on(site.front))
        await_problems(new)


def test_nothing_moves_if_no_node_is_better_off_or_the_key_says_so(site):
    addresses = serve_both_families(site)
    holder, _ = gather(site, addresses)
    await_remote(site, addresses)

    def stay():
        with cutting_off(site, *site.nodes):
            await_problems(holder, ("error", "gateway_silent"))
            await_text("the status",
                       lambda: " ".join(attempt_lbctl(holder, "status").stdout.split()),
                       f"gateway {site.router.ipv4} ", f"gateway {site.router.ipv6} ")
            assert attempt_lbctl(holder, "status", "--check").returncode != 0
            check = attempt_lbctl(holder, "lb", "check", "lan", addresses[0])
            assert check.returncode != 0 and "default gateway" in check.stdout, check
            assert "traffic.gateway_failover" not in check.stdout, check
            time.sleep(NO_MOVE_S)
        await_problems(holder)
        await_remote(site, addresses)
    site.unless_moved(stay)

    def stay_by_the_key():
        with cutting_off(site, holder):
            await_problems(holder, ("error", "gateway_silent"))
            assert "network has traffic.gateway_failover=false" in holder.lbctl("status")
            assert '"code":"gateway_silent"' in holder.traffic.log.read_text()
            time.sleep(NO_MOVE_S)
    holder.lbctl("network", "set", "lan", "traffic.gateway_failover=false")
    site.unless_moved(stay_by_the_key)
    holder.lbctl("network", "unset", "lan", "traffic.gateway_failover")
    await_problems(holder)


def ignoring_arp(site, node):
    """The router drops NODE's pings, too."""
    return dropping(site, *(f'iifname "{node.on(site.front).port}" {match} {site.router.ipv4}'
                            for match in ("arp operation request arp daddr ip",
                                          "icmp type echo-request ip daddr")))


def test_a_router_that_limits_requests_is_no_fault(site):
    """It answers each node's ARP and neighbour discovery only every 10 s, but all pings."""
    addresses = serve_both_families(site)
    holder, _ = gather(site, addresses)
    await_remote(site, addresses)
    target = int(ipaddress.ip_address(site.router.ipv6))
    matches = [f'iifname "{node.on(site.front).port}" {match} limit rate over 6/minute burst 1'
               " packets" for node in site.nodes for match in (
                   f"arp operation request arp daddr ip {site.router.ipv4}",
                   f"icmpv6 type nd-neighbor-solicit @th,64,128 {target:#x}")]

    def stay():
        with dropping(site, *matches):
            end = time.monotonic() + SHORT_S + NO_MOVE_S
            while time.monotonic() < end:
                assert "gateway" not in holder.lbctl("status")
                time.sleep(PAUSE_S)
    site.unless_moved(stay)


def await_only_warning(site, holder, code):
    """For longer than a move would take."""
    def stay():
        await_problems(holder, ("warning", code))
        end = time.monotonic() + NO_MOVE_S
        while time.monotonic() < end:
            holder.lbctl("status", "--check")
            time.sleep(PAUSE_S)
    site.unless_moved(stay)


def test_a_dead_router_is_an_error_only_for_addresses_with_routed_clients(site):
    """The routed clients have met only the former holder, and no trial passes the router."""
    local, tcp, udp = (site.serve(site.backends[:1]) for _ in range(3))
    unwatched = site.serve(site.backends[:1], "ipv6", config={"traffic.watch_clients": "false"})
    addresses = [local, tcp, udp, unwatched]
    old, new = gather(site, addresses)

    def list_failing():
        problems = new.request("GET", "/internal/traffic/status?consistency=local")["problems"]
        return {place["listen_address"] for each in problems if each["severity"] == "error"
                for place in each["places"]}

    with dropping(site, f'oifname "{site.router.on(site.front).port}" ip daddr {site.front.ipv4}'):
        print("The clients on the link have a lowered TTL, as those in containers do.")
        site.client.sysctl("net.ipv4.ip_default_ttl", 63)
        for kind in TCP, UDP:
            await_outcomes(site.client, local, 80, {"b1"}, kind)
        site.client.sysctl("net.ipv4.ip_default_ttl", 64)
        await_answer(site.remote, tcp, 80)
        await_outcomes(site.remote, udp, 80, {"b1"}, UDP)
        time.sleep(REPORTED_S)
        gather(site, addresses, new)
    with cutting_off(site, old, new):
        wait_for("the errors", lambda: list_failing() >= {tcp, udp, unwatched}, PAUSE_S)
        await_problems(new, ("error", "gateway_silent"), ("warning", "gateway_silent"))
        assert list_failing() == {tcp, udp, unwatched}
    await_problems(new)


def test_a_node_that_never_had_a_default_route_keeps_and_gets_addresses(site):
    addresses = [site.serve(site.backends[:1])]
    holder, other = gather(site, addresses)
    holder.traffic.stop()
    holder.ip("route delete default")
    holder.traffic.start()
    try:
        await_only_warning(site, holder, "gateway_route_missing")
        gather(site, addresses, other)
        gather(site, addresses, holder)
    finally:
        holder.ip(f"route add default via {site.router.ipv4}")
    await_problems(holder)


def test_an_address_returns_to_a_node_whose_notify_program_has_removed_the_route(site):
    """The test changes the routes, as a privileged service would at the program's request."""
    add_route = f"route replace default via {site.router.ipv4}"
    addresses = [site.serve(site.backends[:1])]
    first, second = gather(site, addresses)

    def restart(*options):
        for node in site.nodes:
            node.traffic.stop()
            node.ip(add_route)
            node.traffic.start(*options)
            site.lab.await_serving()
    restart("--notify=/bin/true")
    try:
        time.sleep(ANSWERED_S)
        gather(site, addresses, second)
        first.ip("route delete default")
        await_problems(second, ("warning", "gateway_route_missing"))
        assert [each["severity"] for member in second.request(
            "GET", "/internal/traffic/status")["members"] for each in member["lease"]["findings"]
                if each["topic"] == "router"] == ["warning"], "traffic.prefer would be ignored"
        second.lbctl("cluster", "evacuate", second.name)
        holder = site.holder(addresses[0])
        first.ip(add_route)
        second.lbctl("cluster", "restore", second.name)
        assert holder is first
        await_remote(site, addresses)
        time.sleep(ANSWERED_S)
        await_problems(first)

        print("A holder that loses its route still gives way.")
        first.ip("route delete default")
        await_only(site, addresses, [second])
    finally:
        restart()
    await_problems(first)


def test_the_gateway_of_a_backup_route_is_a_warning(site):
    addresses = [site.serve(site.backends[:1])]
    holder, _ = gather(site, addresses)
    holder.ip("link add primary type veth peer primary-peer", "link set primary-peer up",
              "link set primary up", "route delete default", "route add default dev primary",
              f"route add default via {site.router.ipv4} metric 200")
    try:
        with ignoring_arp(site, holder):
            await_only_warning(site, holder, "gateway_silent")
    finally:
        holder.ip("link delete primary", "route delete default",
                  f"route add default via {site.router.ipv4}")
    await_problems(holder)


def test_a_router_that_ignores_requests_while_it_brings_clients_is_a_warning(site):
    """The second address has no clients of its own."""
    addresses = [site.serve(site.backends[:1]) for _ in range(2)]
    holder, _ = gather(site, addresses)
    await_remote(site, addresses)
    holder.ip(f"neighbour change {site.router.ipv4} dev eth0 nud permanent")
    try:
        with knocking(site.remote, addresses[0]), ignoring_arp(site, holder):
            await_only_warning(site, holder, "gateway_silent")
    finally:
        holder.ip(f"neighbour delete {site.router.ipv4} dev eth0")
    await_problems(holder)


@contextlib.contextmanager
def counting(host, hook, match):
    """Yields a function that returns the number of packets so far."""
    host.run("nft", "-f", "-", stdin=f"table inet count {{ chain c {{ type filter hook {hook} "
             f"priority -400; {match} counter; }}; }}")
    try:
        yield lambda: int(re.search(r"packets (\d+)", host.run("nft", "list table inet count"))[1])
    finally:
        host.run("nft", "delete table inet count")


@pytest.mark.parametrize("level", ["Error", "Warning"])
def test_a_router_that_answers_but_forwards_nothing_is_an_error_after_routed_clients(site, level):
    """The record has no health check, and a client on the link is served. Nothing moves."""
    address = site.serve(site.backends[:1])
    holder, _ = gather(site, [address])
    ports = (site.router.on(site.front).port, holder.on(site.front).port)

    def stay():
        if level == "Error":
            await_remote(site, [address])
        with counting(holder, "prerouting", f"ip saddr {holder.ipv4} ip daddr {address}") as count:
            wait_for("a try through the router", count, PAUSE_S)
        with knocking(site.client, address), dropping(site, *(
                f'iifname "{a}" oifname "{b}" ether type ip' for a, b in (ports, ports[::-1]))):
            await_text("the problem", lambda: "".join(re.findall(
                f"{level}: .*", attempt_lbctl(holder, "status").stdout)),
                "no longer brings packets")
            await_problems(holder)
    site.unless_moved(stay)


def test_packets_from_beyond_the_link_move_nothing(site):
    """The forged sources are on the holder's link, so that its replies make it ask for each."""
    address = site.serve(site.backends[:1])
    holder, _ = gather(site, [address])
    sources = itertools.cycle(list(site.front.ipv4.hosts())[:127])

    def make_syn():
        ends = next(sources).packed + socket.inet_aton(address)
        segment = struct.pack("!HHIIBBHHH", 2000, 80, 1, 0, 5 << 4, 2, 512, 0, 0)
        checksum = -int.from_bytes(ends + struct.pack("!HH", 6, 20) + segment, "big") % 0xffff
        return (struct.pack("!BBHIBBH", 0x45, 0, 40, 0, 64, 6, 0) + ends +
                segment[:16] + struct.pack("!H", checksum) + segment[18:])

    def stay():
        with site.remote.entered():
            raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        with raw, counting(holder, "prerouting", "tcp sport 2000") as count:
            end = time.monotonic() + SHORT_S + NO_MOVE_S
            while time.monotonic() < end:
                for _ in range(200):
                    raw.sendto(make_syn(), (address, 0))
                time.sleep(0.1)
            assert count() > 1000
        await_problems(holder)
        holder.lbctl("status", "--check")
    site.unless_moved(stay)


def test_a_gateway_that_has_never_answered_is_a_warning(site):
    """A rule chooses it, and the table main has no default route."""
    unused = site.front.ipv4[2]
    site.serve(site.backends[:1])
    for node in site.nodes:
        node.traffic.stop()
        node.ip("route delete default", "route delete ::/0",
                f"route add default via {unused} table 7",
                f"rule add from {site.front.ipv4} to 240.0.0.0/4 lookup 7")
        node.traffic.start()
    await_problems(site.node, ("warning", "gateway_silent"))
    await_text("the status", lambda: " ".join(site.node.lbctl("status", "--check").split()),
               f"The default gateway {unused} doesn't answer")

    print("A link without a gateway is no fault.")
    for node in site.nodes:
        node.ip("rule delete lookup 7")
    await_problems(site.node)

    print("No address has the family of this gateway.")
    site.node.ip(f"route add ::/0 via {site.front.ipv6[2]}")
    await_problems(site.node, ("warning", "host_gateway_silent"))
    for node in site.nodes:
        node.route(site.router.on(site.front))
    await_problems(site.node)
