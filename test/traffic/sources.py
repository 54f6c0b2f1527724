"""One node with a front and a back link: the sources that backends see, ports, and bridges."""
import contextlib
import re
import select
import socket

import pytest

from fixture import FAMILIES, await_text, running_site, set_multipath_as_package
from lab import LIMIT_S, wait_for
from needs import is_root, require_bridge_netfilter
from peers import (TCP, UDP, Connections, Server, ask, await_flow, await_outcomes, connect,
                   exchange, outcome, read_udp_halves)

NODE = {"traffic.source": "node"}
FAR_CLIENTS = {"ipv4": "198.18.0.0/16", "ipv6": "2001:db8:ffff::/64"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1, back=True))
    site.near = site.lab.add_host("near", 20)
    site.servers.append(Server(site.near, 8080))
    for each in FAMILIES:
        site.near.sysctl(f"net.{each}.neigh.eth0.mcast_solicit", LIMIT_S)
        site.client.ip(f"route add local {FAR_CLIENTS[each]} dev lo")
        site.node.ip(f"route add {FAR_CLIENTS[each]} via {getattr(site.client, each)}")
    site.add_network()
    return site


def await_source(host, address, expected, port=80):
    for kind in (TCP, UDP):
        wait_for(f"the source {expected} at {address}",
                 lambda: sees(host, address, port, kind) == expected)


def sees(host, address, port, kind):
    with contextlib.suppress(OSError):
        return ask(host, address, port, kind, timeout_s=0.5).source
    return None


def set_config(site, target, config):
    site.write("PATCH", target, {"config": config})


def far_client(family, number):
    return (f"198.18.{number // 250}.{number % 250 + 1}" if family == "ipv4" else
            f"2001:db8:ffff::{number + 1:x}")


def connect_from(site, source, address, port, kind):
    client = site.client.make_socket(address, kind)
    client.settimeout(LIMIT_S)
    client.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    client.bind(source)
    client.connect((address, port))
    return client


def test_node_serves_backends_without_a_way_back(site):
    b1 = site.backends[0]
    for family in FAMILIES:
        own = getattr(site.node.on(site.back), family)
        address = site.create([b1], family, config=NODE)
        forward = site.free_address(family)
        site.write("POST", "networks/lan/forwards", {
            "listen_address": forward, "config": {"target_address": getattr(b1, family), **NODE}})
        for host in (site.client, site.node):
            await_source(host, address, own)
            await_source(host, forward, own, port=8080)


def test_node_keeps_a_flow_whose_client_changes_its_flow_label(site):
    """Linux changes the label after a loss, and gives each new socket another one."""
    target, hosts = "2001:db8:eeee::1", (site.near, site.backends[0])
    set_multipath_as_package(site.node)
    site.node.ip(f"route add {target} " + " ".join(f"nexthop via {host.ipv6}" for host in hosts))
    address = site.free_address("ipv6")
    site.write("POST", "networks/lan/forwards", {
        "listen_address": address, "config": {"target_address": target, **NODE}})
    with contextlib.ExitStack() as stack:
        receivers = []
        for host in hosts:
            host.ip(f"address add {target}/128 dev lo nodad")
            receivers.append(stack.enter_context(host.make_socket(target, UDP)))
            receivers[-1].bind((target, 9000))
        wait_for("an answer", lambda: sees(site.client, address, 8080, TCP))
        sources = set()
        for _ in range(24):
            with connect_from(site, (site.client.ipv6, 40000), address, 9000, UDP) as client:
                client.send(b"?")
            ready = select.select(receivers, [], [], LIMIT_S)[0]
            assert ready, "the node has dropped a datagram"
            sources.add(ready[0].recvfrom(1)[1])
    assert len(sources) == 1


def test_node_serves_a_backend_on_the_holder(site):
    with Server(site.node, 8080):
        for family in FAMILIES:
            address = site.create([site.node], family, config=NODE)
            for host in (site.client, site.node):
                await_source(host, address, getattr(site.node, family))


def test_network_gives_the_default_and_connections_stay(site):
    own = site.node.ipv4
    inherits = site.serve([site.near])
    overrides = site.serve([site.near], config={"traffic.source": "listen"})
    hides = site.serve([site.near], config={"traffic.preserve_source": "false"})
    with Connections(site.client, [inherits], 80, 3) as before:
        set_config(site, "networks/lan", NODE)
        await_source(site.client, inherits, own)
        await_source(site.client, hides, own)
        await_source(site.client, overrides, overrides)
        with Connections(site.client, [inherits], 80, 3) as meanwhile:
            set_config(site, "networks/lan", {"traffic.source": "client"})
            await_source(site.client, hides, hides)
            set_config(site, "networks/lan", {"traffic.source": ""})
            await_source(site.client, inherits, inherits)
            meanwhile.check()
        before.check()


def test_unanswered_flow_follows_the_key(site):
    address = site.create(site.backends[:1])
    site.holder(address)
    with connect(site.client, address, 80, UDP) as flow:
        wait_for("a flow without an answer", lambda: flow.send(b"?") and site.node.run(
            "conntrack", "-L", "-p", "udp", "-d", address))
        set_config(site, f"networks/lan/load-balancers/{address}", NODE)
        await_flow(flow, {"b1"})


def test_flood_of_syns_leaves_ports_for_clients(site):
    """Clients from the port 700 share the 424 privileged ports, so few SYNs take them all."""
    address = site.serve([site.near])
    site.node.sysctl("net.netfilter.nf_conntrack_tcp_timeout_syn_recv", 3600)
    site.near.sysctl("net.ipv4.tcp_syncookies", 2)  # As under a real flood, it keeps no state.
    site.node.ip(f"route add 198.19.0.0/16 via {site.client.ipv4}")
    with Connections(site.client, [address], 80, 3) as connections:
        for i in range(600):
            with site.client.make_socket(address) as forger:
                forger.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
                forger.bind((f"198.19.{i // 250}.{i % 250 + 1}", 700))
                forger.setblocking(False)
                forger.connect_ex((address, 80))
        for i in range(20):
            with connect_from(site, (far_client("ipv4", i), 700), address, 80, TCP) as client:
                assert exchange(client).backend == "near"
        connections.check()
    await_text("the log", site.node.traffic.log.read_text, "deleting half-open connections")


def test_clients_with_one_low_port_are_all_served(site):
    for family, config in (("ipv4", {}), ("ipv6", NODE)):
        address = site.serve([site.near], family, config=config)
        for kind in (TCP, UDP):
            with contextlib.ExitStack() as stack:
                for i in range(520):
                    exchange(stack.enter_context(
                        connect_from(site, (far_client(family, i), 123), address, 80, kind)))


def test_no_client_inherits_the_udp_port_of_another(site):
    """A new holder has none of the flows, but the backend still has its sessions."""
    address = site.serve([site.near])
    site.write("PATCH", f"networks/lan/load-balancers/{address}", site.targets([
        {"name": "sink", "target_address": site.near.ipv4, "target_port": "5000"}]))
    with site.near.make_socket(address, UDP) as sink:
        sink.bind((site.near.ipv4, 5000))
        sink.settimeout(LIMIT_S)
        await_outcomes(site.client, address, 80, {"refused"})
        ports = set()
        for i in range(4):
            with connect_from(site, (far_client("ipv4", i), 5000), address, 80, UDP) as client:
                client.send(b"?")
                ports.add(sink.recvfrom(10)[1][1])
            site.node.run("conntrack", "-D", "-p", "udp", "-d", address)
    assert len(ports) >= 3, ports  # Chance may repeat one.


@pytest.mark.parametrize("family, config", [("ipv4", {}), ("ipv6", NODE)])
def test_successive_udp_flows_get_different_halves_of_the_ports(site, family, config):
    """Otherwise two processors now and then do, and the kernel drops one of the datagrams."""
    address = site.serve([site.near], family, config=config)
    assert read_udp_halves(site.node, site.client, address, 20) in ([False, True] * 10,
                                                                    [True, False] * 10)


def test_a_client_that_alternates_between_two_addresses_gets_all_ports_at_each(site):
    addresses = [site.serve([site.near]) for _ in range(2)]
    for port in range(10000, 14200):
        with site.client.make_socket(addresses[0], UDP) as client:
            client.bind(("", port))
            for address in addresses:
                client.sendto(b"?", (address, 80))
    for address in addresses:
        ports = re.findall(r" dport=80 .* dport=(\d+)",
                           site.node.run("conntrack", "-L", "-p", "udp", "-d", address))
        assert 0.4 < sum(int(port) >= 33280 for port in ports) / len(ports) < 0.6


def test_table_of_a_dead_daemon_lets_its_backend_answer(site):
    """NEAR has the listen address, as the next holder's packets have."""
    with Server(site.node, 8080):
        for family in FAMILIES:
            address = site.serve([site.backends[0]], family, config=NODE)
            site.node.traffic.stop()
            site.near.ip(f"address add {address} dev eth0" + " nodad" * (family == "ipv6"))
            for kind in (TCP, UDP):
                answer = ask(site.near, getattr(site.node, family), 8080, kind, source=address)
                assert answer == (site.node.name, 8080, address)
            site.near.ip(f"address delete {address} dev eth0")
            site.node.traffic.start()


def test_rules_load_in_a_user_namespace(site):
    """The demo runs in one, where sockets have smaller buffers."""
    if site.node.attempt("unshare", "-Urn", "true").returncode != 0:
        pytest.skip("user namespaces are forbidden")
    report = site.node.attempt("unshare", "-Urn", "sh", "-c", "sysctl -w net.ipv4.ip_forward=1 &&"
                               f" {site.lab.build}/lbtrafficd --check")
    assert "refuses the rules" not in report.stdout + report.stderr, report
    assert "ip_forward = 1" in report.stdout, report


@pytest.mark.parametrize("netfilter", [(False,), (True, False, True)],
                         ids=["plain", "br_netfilter"])
def test_a_bridge_serves(site, netfilter):
    if any(netfilter):
        require_bridge_netfilter()
    if (front := site.node.on(site.front)).device == front.name:
        front.put_on_bridge()
    addresses = {site.serve([site.near], family, config=config): source
                 for family in FAMILIES
                 for config, source in (({}, None), (NODE, getattr(front, family)))}
    if not is_root() and "rules for bridges" in site.node.traffic.log.read_text():
        if any(netfilter):
            site.node.set_bridge_netfilter(True)
            await_text("the status", lambda: site.node.lbctl("status"), "br_netfilter")
        pytest.skip("this kernel lets no user namespace change packets")
    with Connections(site.client, list(addresses), 80, 4) as connections:
        for is_on in netfilter:
            site.node.set_bridge_netfilter(is_on)
            connections.check()
            for address, source in addresses.items():
                for kind in (TCP, UDP):
                    assert ask(site.client, address, 80, kind).source == (source or address)
                assert outcome(ask, site.client, address, 81) == "refused"
        site.node.traffic.stop()
        site.node.traffic.start()
        site.serve([site.near])
        connections.check()
    saved = site.node.run("nft", "list", "ruleset")
    site.node.run("nft", "--check", "-f", "-", stdin=saved)
