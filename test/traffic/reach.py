"""Backends on a link of their own: the way to them and back, on three nodes."""
import contextlib
import errno
import ipaddress
import select
import socket

import pytest

from fixture import (CHECKED, COMMAND_PAUSE_S, FAMILIES, ROUTES, await_text, backend, health,
                     running_site)
from lab import LIMIT_S, wait_for
from peers import TCP, UDP, await_outcomes, connect, exchange

BRIEF = {**CHECKED, "healthcheck.timeout": "1"}
FROM_NODE = {"traffic.source": "node"}
DROP_ALL = "table inet wall { chain in { type filter hook input priority 0; policy drop; }; }"
DROP_PINGS = ("table inet wall { chain in { type filter hook input priority 0; "
              "icmp type echo-request drop; icmpv6 type echo-request drop; }; }")
DROP_PORT = ("table inet wall { chain in { type filter hook input priority 0; "
             "tcp dport 8080 drop; }; }")


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, back=True))
    site.add_network()
    return site


def await_status(site, *words):
    return await_text("the status", lambda: site.node.lbctl("status"), *words)


def await_check(site, passes):
    wait_for(f"status --check to {'pass' if passes else 'fail'}", lambda: passes == (
        site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "status",
                          "--check").returncode == 0), COMMAND_PAUSE_S)


@contextlib.contextmanager
def firewall(host, rules):
    host.run("nft", "-f", "-", stdin=rules)
    try:
        yield
    finally:
        host.run("nft", "delete table inet wall")


@contextlib.contextmanager
def broken(interfaces, how):
    for interface in interfaces:
        getattr(interface, how)()
    yield
    for interface in interfaces:
        interface.plug_in()


def test_checks_have_the_source_of_the_traffic(site):
    b1, b2, b3 = site.backends
    router = site.lab.add_router("router", 254, site.front, site.back)
    b2.route(router.on(site.back))
    b3.route(router.on(site.back))
    addresses = {family: site.create(site.backends, family, config=BRIEF) for family in FAMILIES}
    b3.ip(*(f"address add {address} dev lo" for address in addresses.values()))
    for family, address in addresses.items():
        expected = health([b2], [b1, b3], family)
        wait_for("reasons that name the key", lambda: all(
            target["status"] == "online" or "traffic.source=node" in target["reason"]
            for target in site.await_health(site.node, address, expected).values()))
        for kind in (TCP, UDP):
            await_outcomes(site.client, address, 80, {"b2"}, kind)
    await_status(site, f"{b1.ipv4} passes its check from the node's address")
    await_check(site, True)

    b2.ip("route delete default", "route delete ::/0")
    await_check(site, False)
    for family, address in addresses.items():
        site.node.lbctl("lb", "set", "lan", address, "traffic.source=node")
        site.await_health(site.node, address, health(site.backends, [], family))
        for kind in (TCP, UDP):
            await_outcomes(site.client, address, 80, {"b1", "b2", "b3"}, kind)
    await_check(site, True)
    b3.ip("route delete default", "route delete ::/0",
          *(f"address delete {address} dev lo" for address in addresses.values()))


def test_unchecked_backend_on_another_link_gets_a_warning(site):
    b1 = site.backends[0]
    address = site.create([b1])
    await_status(site, f"{b1.ipv4} is behind another interface", "traffic.source=node")
    await_check(site, True)
    site.node.lbctl("lb", "set", "lan", address, "traffic.source=node")
    wait_for("the warning to end", lambda: "another interface" not in site.node.lbctl("status"))


def test_address_leaves_a_holder_that_reaches_no_backend(site):
    site.use_default_failover()
    b1, b2, _ = site.backends
    address = site.serve([b1, b2], config={**BRIEF, **FROM_NODE})
    holder = site.holder(address)
    with broken([holder.on(site.back)], "cut_off"):
        wait_for("another holder", lambda: site.holder(address) is not holder)
        site.await_backends(address, b1, b2)
        await_check(site, True)
    wait_for("the finding to end", lambda: "No backend" not in site.node.lbctl("status"))


def test_forward_leaves_a_holder_without_a_carrier(site):
    site.use_default_failover()
    b1 = site.backends[0]
    address = site.free_address("ipv6")
    site.node.lbctl("forward", "create", "lan", address, f"target_address={b1.ipv6}",
                    "traffic.source=node")
    await_outcomes(site.client, address, 8080, {"b1"})
    holder = site.holder(address)
    with broken([holder.on(site.back)], "pull_cable"):
        await_outcomes(site.client, address, 8080, {"b1"})
        wait_for("another holder", lambda: site.holder(address) is not holder)
        await_status(site, f"towards {b1.ipv6}, a backend of the forward, has no carrier")


def test_address_stays_if_no_node_reaches_a_backend(site):
    b1 = site.backends[0]
    address = site.serve([b1], config={**BRIEF, **FROM_NODE})

    def all_are_unfit():
        members = site.node.request("GET", "/internal/traffic/status")["members"]
        return all(any(finding["topic"] == "backends" and finding["severity"] == "unfit"
                       for finding in (member.get("lease") or {}).get("findings", []))
                   for member in members)

    def outage():
        with firewall(b1, DROP_ALL):
            wait_for("all nodes to be unfit", all_are_unfit)
            await_check(site, False)
        site.await_backends(address, b1)
        await_check(site, True)
    site.unless_moved(outage)


def test_dead_host_is_offline_for_udp(site):
    b1, b2, _ = site.backends
    with b2.make_socket("::", UDP) as mute, b1.make_socket("::", UDP) as other:
        for each in (mute, other):
            each.bind(("::", 9000))
        addresses = {family: site.free_address(family) for family in FAMILIES}
        for family, address in addresses.items():
            site.write("POST", "networks/lan/load-balancers", {
                "listen_address": address, "config": {**BRIEF, **FROM_NODE},
                "backends": [backend(host, family, "9000") for host in (b1, b2)],
                "ports": [{"protocol": "udp", "listen_port": "80",
                           "target_backend": ["b1", "b2"]}]})

        def expect(status):
            for family, address in addresses.items():
                site.await_health(site.node, address, {(getattr(b1, family), "udp"): "online",
                                                       (getattr(b2, family), "udp"): status})

        expect("online")
        with site.without_moves():
            with firewall(b2, DROP_PINGS):  # Neighbour discovery works, so no error comes.
                expect("offline")
            expect("online")


def move_without_revival(site, address, dead):
    """The next holder of ADDRESS must not take the silence of the host DEAD for a pass."""
    former = site.holder(address)
    former.lbctl("cluster", "evacuate", former.name)
    holder = site.holder(address)
    assert holder is not former
    wait_for("its kernel to give up",
             lambda: "lladdr" not in holder.run("ip", "neighbour", "show", dead), pause_s=0.2)
    assert f'online","address":"{address}","target":"{dead}"' not in holder.traffic.log.read_text()
    former.lbctl("cluster", "restore", former.name)


def test_host_that_died_before_its_first_check_is_offline_for_udp(site):
    """So the next holder finds a backend that ran on the last one: only the kernel remembers it."""
    b1 = site.backends[0]
    expected = {}
    for family in FAMILIES:
        alive = getattr(b1, family)
        dead, fixed = (str(ipaddress.ip_address(alive) + offset) for offset in (70, 71))
        for node in site.lab.nodes:
            node.sysctl(f"net.{family}.neigh.eth1.base_reachable_time_ms", 3600000)
            node.ip(f"neighbour add {dead} lladdr 02:00:00:00:00:70 dev eth1 nud "
                    f"{'reachable router' if family == 'ipv6' else 'stale'}",
                    f"neighbour add {fixed} lladdr 02:00:00:00:00:71 dev eth1 nud permanent")
        address = site.free_address(family)
        site.write("POST", "networks/lan/load-balancers", {
            "listen_address": address,
            "config": BRIEF if family == "ipv4" else {**BRIEF, **FROM_NODE},
            "backends": [{"name": name, "target_address": target, "target_port": "9000"}
                         for name, target in (("dead", dead), ("fixed", fixed))],
            "ports": [{"protocol": "udp", "listen_port": "80",
                       "target_backend": ["dead", "fixed"]}]})
        expected[address] = {(dead, "udp"): "offline", (fixed, "udp"): "online"}
    for address, statuses in expected.items():
        site.await_health(site.node, address, statuses)
        move_without_revival(site, address, next(iter(statuses))[0])
    for node in site.lab.nodes:
        assert node.run("ip", "neighbour", "show", "nud", "permanent").count("00:71") == 2
        for family in FAMILIES:
            node.sysctl(f"net.{family}.neigh.eth1.base_reachable_time_ms", 30000)


def test_unanswered_flows_go_with_their_target(site):
    b1, b2, _ = site.backends
    config = {**CHECKED, **FROM_NODE, "healthcheck.interval": "3600"}
    address = site.free_address()
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "config": config,
        "backends": [backend(b1), backend(b2)],
        "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b1", "b2"]}]})
    site.await_health(site.node, address, {(b1.ipv4, "tcp"): "online", (b2.ipv4, "tcp"): "online"})
    site.await_backends(address, b1, b2)
    with firewall(b2, DROP_PORT), contextlib.ExitStack() as stack:
        clients = [stack.enter_context(site.client.make_socket(address)) for _ in range(40)]
        for client in clients:
            client.setblocking(False)
            client.connect_ex((address, 80))
        site.node.lbctl("lb", "set", "lan", address, "healthcheck.interval=1",
                        "healthcheck.timeout=1")
        for client in clients:  # Each repeats its SYN.
            assert select.select([], [client], [], LIMIT_S)[1]
            client.settimeout(LIMIT_S)
            assert exchange(client).backend == "b1"


def test_disabled_backend_resets_ends_that_only_read(site):
    b1, b2, _ = site.backends

    def scenario(address, family):
        site.set_backends(address, backend(b1, family))
        site.await_backends(address, b1)
        with connect(site.client, address, 80) as client:
            exchange(client)
            site.set_backends(address, backend(b1, family, state="off"), backend(b2, family))
            assert select.select([client], [], [], LIMIT_S)[0]
            assert client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNRESET
            wait_for("the backend's reset", lambda: not site.servers[0].connections)
    for family in FAMILIES:
        served = site.serve([b1], family, config=FROM_NODE)
        scenario(served, family)


@pytest.mark.parametrize("family", FAMILIES)
def test_bounded_records_reach_no_whole_link(site, family):
    b1, subnet = site.backends[0], getattr(site.back, family)
    shared = str(subnet.broadcast_address if family == "ipv4" else subnet.network_address)
    odd, neighbour = (site.serve([b1], family, config=FROM_NODE) for _ in range(2))
    site.node.lbctl("network", "set", "lan", "traffic.targets=0.0.0.0/0,::/0")
    site.set_backends(odd, backend(b1, family), backend(b1, name="all", target_address=shared))
    await_status(site, odd, "A target is the broadcast or anycast address")
    for node in site.nodes:
        wait_for(f"{node} to drop the rules",
                 lambda: f" {shared} " not in node.run("nft", "list", "ruleset"))
    site.await_backends(neighbour, b1)
    site.set_backends(odd, backend(b1, family))
    site.await_backends(odd, b1)
    site.node.lbctl("network", "unset", "lan", "traffic.targets")


def test_odd_records_are_served_with_a_warning(site):
    b1 = site.backends[0]
    address = site.serve([b1], config=FROM_NODE)
    for odd, fault in ((str(site.back.ipv4.broadcast_address), "broadcast"),
                       ("169.254.0.1", "link-local")):
        site.set_backends(address, backend(b1), backend(
            b1, name="odd", target_address=odd, state="off"))
        await_status(site, f"The backend {odd} is a {fault} address")
    site.set_backends(address, backend(b1))
    site.node.lbctl("sql", "UPDATE networks_config SET value = '192.0.2.64/28' "
                    "WHERE key = 'ipv4.routes'")
    await_status(site, "The address is outside the routes of its network")
    site.client.ip("neighbour flush all")
    site.await_backends(address, b1)
    await_check(site, True)
    site.node.lbctl("network", "set", "lan", f"ipv4.routes={ROUTES['ipv4.routes']}")
