"""The rules of direct return: on one node, and then on two that balance side by side.

The backends b1 to b3 are on a link of their own, and answer through a router. NEAR is a backend on
the link of the listen addresses, and FAR a client behind the router.
"""
import collections
import contextlib
import ipaddress
import re
import select
import signal
import socket
import struct
import time

import pytest

from fixture import FAMILIES, await_text, running_site
from direct_lab import (DIRECT, PORT, await_backends, create, direct_backend, prepare, serve,
                        set_backends, targets)
from lab import LIMIT_S, has_bridge_netfilter, wait_for
from needs import is_root, require_bridge_netfilter
from peers import (ATTEMPT_S, UDP, Connections, Server, ask, await_answer, await_outcomes, connect,
                   exchange, outcome)
from stalls import Stopwatch

LBS = "networks/lan/load-balancers"
UNCHECKED = {"healthcheck": "false"}
FORGED = r"0xa8[0-9a-f]{5}\b"  # A client of send_segments(), as nft lists it.
HANDSHAKE_S = 10  # For so long a node remembers a handshake.
BARRIER_S = 5  # A barrier has at least so much left of its 15 s.
SYN, ACK = 0x02, 0x10
PATIENT = {"healthcheck.timeout": "30"}
MARKING = """table inet marking {
    chain prerouting { type filter hook prerouting priority mangle; meta mark set 7; }
}
"""


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1, back=True, default_failover=True))
    lab = site.lab
    site.outside = lab.add_link("outside")
    site.router = lab.add_router("router", 1, site.front, site.back, site.outside)
    site.far = lab.add_host("far", 100, site.outside)
    site.near = lab.add_host("near", 7)
    site.servers.append(Server(site.near, PORT))
    for host in site.far, site.near, site.client, site.node, *site.backends:
        host.route(site.router.on(next(iter(host.interfaces))))
    site.add_network()
    return site


def list_set(node, name, address):
    suffix = "ip6" if ":" in address else "ip"
    kind = "map" if name in ("opening", "flows", "held", "hosts") else "set"
    return node.run("nft", "list", kind, "netdev", "lbstate", f"{name}_{suffix}")


def count(node, name, address):
    return int(re.search(rf"{address} counter packets (\d+)", list_set(node, name, address))[1])


def holds(node, address):
    return f"{address} :" in list_set(node, "held", address)


def await_direct(client, address, *sources):
    """Until a node has its hook, it translates."""
    def attempt():
        with contextlib.suppress(OSError):
            return ask(client, address, PORT, timeout_s=ATTEMPT_S).source in (
                sources or [client_address(client, address)])
    wait_for(f"direct return at {address}", attempt)


def client_address(host, address):
    return host.ipv6 if ":" in address else host.ipv4


def ask_from_port(host, address, port):
    with host.make_socket(address) as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.settimeout(30)
        client.bind(("", port))
        client.connect((address, PORT))
        return exchange(client).backend


def choices(host, address):
    return [ask_from_port(host, address, port) for port in range(20000, 20100)]


def test_backends_see_clients(site):
    for family in FAMILIES:
        address = serve(site, [*site.backends, site.near], family, config=PATIENT)
        for client in site.client, site.far:
            assert ask(client, address, PORT).source == getattr(client, family)
        wait_for("an echo", lambda: site.client.run("ping", "-c1", "-W1", address))
        assert f"dport={PORT}" not in "".join(
            line for line in site.node.run("conntrack", "-L", "-f", family).splitlines()
            if getattr(site.far, family) in line)
        assert ask(site.node, address, PORT).source in (
            getattr(site.node.on(link), family) for link in (site.front, site.back))


def test_a_listing_can_be_loaded(site):
    if not is_root():
        pytest.skip("in a user namespace, nft can't send so many rules")
    for family in FAMILIES:
        address = serve(site, [*site.backends, site.near], family, config=PATIENT)
        await_direct(site.far, address)
    saved = site.node.run("nft", "list", "table", "netdev", "lbstate")
    site.node.run("nft", "--check", "-f", "-", stdin=saved)


def test_only_its_ports_are_served(site):
    b1 = site.backends[0]
    with Server(b1, 7936), Server(b1, 7935), Server(b1, 7934):
        for family in FAMILIES:
            address = serve(site, [b1], family, config=UNCHECKED)
            site.write("PATCH", f"{LBS}/{address}",
                       targets([direct_backend(b1, family)], "7935-8200"))
            await_answer(site.client, address, 7936)
            assert [outcome(ask, site.client, address, port) for port in (7934, 7935, PORT)] == [
                "refused", "b1", "b1"]
            await_outcomes(site.client, address, PORT, {"refused"}, UDP)


def test_weights_and_affinity(site):
    b1, b2, b3 = site.backends
    address = serve(site, [b3], config=UNCHECKED)
    set_backends(site, address, direct_backend(b1, weight=3), direct_backend(b2),
                 direct_backend(b3, state="drain"))
    await_backends(site.client, address, b1, b2)
    counts = collections.Counter(ask_from_port(site.client, address, port)
                                 for port in range(21000, 21400))
    assert 260 < counts["b1"] < 340 and counts["b3"] == 0, counts

    sources = [f"192.0.2.{number}" for number in range(30, 50)]
    site.client.ip(*(f"address replace {source}/24 dev eth0" for source in sources))
    address = create(site, site.backends, config={**UNCHECKED, "traffic.affinity": "true"})
    await_answer(site.client, address, PORT)
    chosen = [{ask(site.client, address, PORT, source=source).backend for _ in range(4)}
              for source in sources]
    assert all(len(backends) == 1 for backends in chosen) and len(set.union(*chosen)) > 1, chosen


def test_the_hash_depends_only_on_the_record(site):
    b1, b2, b3 = site.backends
    for family in FAMILIES:
        address = serve(site, [b1, b2, b3], family, config=UNCHECKED)
        before = choices(site.client, address)
        backends = [direct_backend(host, family) for host in (b3, b2, b1)]
        set_backends(site, address, {**backends[0], "state": "drain"}, *backends[1:])
        await_backends(site.client, address, b1, b2)
        moves = set(zip(before, choices(site.client, address)))
        assert moves == {("b1", "b1"), ("b2", "b2"), ("b3", "b1"), ("b3", "b2")}, moves
        set_backends(site, address, *backends)
        await_backends(site.client, address, b1, b2, b3)
        assert choices(site.client, address) == before


def test_connections_outlive_changes(site):
    b1, b2, b3 = site.backends
    for family in FAMILIES:
        address = serve(site, [b1, b2], family, config=UNCHECKED)
        with Connections(site.client, [address], PORT, 30) as connections:
            for backends, hosts in (
                    ([direct_backend(host, family) for host in (b1, b2, b3)], [b1, b2, b3]),
                    ([direct_backend(b1, family, state="drain"),
                      direct_backend(b2, family, backup=True)], [b2]),
                    ([direct_backend(b3, family)], [b3])):
                set_backends(site, address, *backends)
                await_backends(site.client, address, *hosts)
                connections.check()
            set_backends(site, address, direct_backend(b3, family, state="drain"))
            await_outcomes(site.client, address, PORT, {"refused"})
            assert count(site.node, "refused", address) > 0
            connections.check()


def test_a_handshake_outlives_a_drain(site):
    """The client's ACK is held back."""
    b1, b2, _ = site.backends

    def scenario(stalls):
        address = serve(site, [b1], config=UNCHECKED)
        site.client.run("nft", "-f", "-", stdin="""table ip hold { chain out {
            type filter hook output priority 0; tcp flags & syn == 0 tcp dport 8080 drop; }; }""")
        with Stopwatch(stalls, usual_s=2, limit_s=HANDSHAKE_S - 1) as watch, \
                connect(site.client, address, PORT) as client:
            set_backends(site, address, direct_backend(b1, state="drain"), direct_backend(b2))
            await_backends(site.far, address, b2)
            site.client.run("nft", "delete table ip hold")
            seen = outcome(exchange, client)
        if seen != "b1":
            watch.fail(f"the client saw {seen}")
    site.with_stalls(scenario)


def test_only_allowed_clients_are_served(site):
    for family in FAMILIES:
        address = serve(site, site.backends, family, config=UNCHECKED)
        with Connections(site.client, [address], PORT, 3) as kept, \
                connect(site.far, address, PORT) as ended:
            exchange(ended)
            site.write("PATCH", f"{LBS}/{address}",
                       {"config": {"traffic.allow": str(getattr(site.front, family)).replace(
                           "::/64", "::/120")}})
            await_outcomes(site.far, address, PORT, {"refused"})
            assert count(site.node, "denied", address) > 0
            assert outcome(exchange, ended) == "reset"
            kept.check()
            await_backends(site.client, address, *site.backends)


def test_connections_are_counted(site):
    b1 = site.backends[0]
    for family in FAMILIES:
        address = create(site, [b1], family, config=UNCHECKED)
        wait_for("an echo", lambda: site.client.run("ping", "-c1", "-W1", address))
        for host in site.client, site.client, site.far, site.node:
            ask(host, address, PORT)
        # A client that waits long for its answer repeats its SYN, which counts again.
        n = count(site.node, "connections", address)
        assert n >= 3
        wait_for("the total", lambda: re.search(
            rf"\| b1 .*\| +{n + 1} +\|$", site.node.lbctl("lb", "info", "lan", address), re.M))


def download(site, address, before=lambda: None):
    """Returns the backend, after it has sent more than fits the link of FAR."""
    with connect(site.far, address, PORT) as client:
        name = exchange(client).backend
        before()
        host, server = next((host, server) for host, server in zip(site.backends, site.servers)
                            if host.name == name)
        for connection in list(server.connections):
            with contextlib.suppress(OSError):
                if connection.getpeername()[1] == client.getsockname()[1]:
                    connection.sendall(bytes(8000))
        assert len(client.makefile("rb").read(8000)) == 8000
    assert "mtu 1280" in host.run("ip", "route", "get", client_address(site.far, address))
    host.run("ip", "-6" if ":" in address else "-4", "route", "flush", "cache")
    return name


def test_errors_about_the_mtu_reach_the_backend(site):
    b1, b2, _ = site.backends
    site.router.ip(f"link set {site.router.on(site.outside).name} mtu 1280")
    for family, suffix in zip(FAMILIES, ("ip", "ip6")):
        address = serve(site, site.backends, family, config=UNCHECKED)

        def forget_flows():
            site.node.run("nft", f"flush map netdev lbstate flows_{suffix};"
                          f"flush map netdev lbstate kept_{suffix}")

        def replace_backend():
            set_backends(site, address, direct_backend(b2, family))
            await_backends(site.client, address, b2)

        for _ in range(5):
            download(site, address, forget_flows)
        set_backends(site, address, direct_backend(b1, family))
        await_backends(site.client, address, b1)
        assert download(site, address, replace_backend) == "b1"


def test_a_gateway_that_drops_the_answers_is_named(site):
    def get_texts():
        outcome(ask, site.far, address, PORT, timeout_s=ATTEMPT_S)
        return " ".join(f"{each['severity']} {each['member']} {each['cause']} {each['remedy']}"
                        for each in node.request("GET", "/internal/traffic/status")["problems"]
                        if each["topic"] == "gateway")

    def await_passage():
        await_backends(site.far, address, b1)
        wait_for("the end of the problem", lambda: get_texts() == "")

    node, b1 = site.node, site.backends[0]
    back = node.on(site.back)
    b1.ip(f"route add {site.far.ipv4} via {back.ipv4}",
          f"route add {site.far.ipv6} via {back.ipv6}")
    address = serve(site, [b1], config=UNCHECKED)
    node.set_forwarding(True)
    node.sysctl(f"net.ipv4.conf.{back.name}.rp_filter", 1)
    await_text("the problem", get_texts, "error", f"net/ipv4/conf/{back.name}/rp_filter=2")
    node.sysctl(f"net.ipv4.conf.{back.name}.rp_filter", 2)
    await_passage()

    address = serve(site, [b1], "ipv6", config=UNCHECKED)
    node.run("nft", "table inet host { chain forward { type filter hook forward priority 0;"
                    "ct state invalid drop; }; }")
    await_text("the problem", get_texts, "error", f"on {back.name}: its firewall")
    node.run("nft", "delete table inet host")
    await_passage()
    node.sysctl(f"net.ipv4.conf.{back.name}.rp_filter", 0)
    node.reset_forwarding()
    b1.ip(f"route delete {site.far.ipv4}", f"route delete {site.far.ipv6}")


def send_syn(host, address, ttl, window=0):
    client = host.make_socket(address)
    client.setsockopt(socket.SOL_TCP, socket.TCP_WINDOW_CLAMP, window)
    client.setsockopt(*((socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS) if ":" in address else
                        (socket.SOL_IP, socket.IP_TTL)), ttl)
    client.setblocking(False)
    client.connect_ex((address, PORT))
    return client


def test_a_packet_needs_hops_left(site):
    for family in FAMILIES:
        address = serve(site, [site.near], family, config=UNCHECKED)
        before = count(site.node, "connections", address)
        with send_syn(site.client, address, 1), send_syn(site.client, address, 2):
            assert count(site.node, "connections", address) == before
        with send_syn(site.client, address, 3) as client:
            client.settimeout(LIMIT_S)
            assert exchange(client).backend == "near"


def test_neither_table_serves_a_probe_that_has_come_back(site):
    """The node's own clients pass the table inet. A large MSS keeps their window as it is."""
    for family in FAMILIES:
        address = serve(site, [site.near], family, config=UNCHECKED)
        for host in site.client, site.node:
            host.ip(f"route add {address} dev eth0 advmss 9000")
            with send_syn(host, address, 207, 8191) as first, \
                    send_syn(host, address, 192, 8191) as last:
                for ttl, window in (64, 8191), (255, 8191), (207, 8192):
                    with send_syn(host, address, ttl, window) as client:
                        client.settimeout(LIMIT_S)
                        assert exchange(client).backend == "near"
                assert not select.select([], [first, last], [], 0)[1]


def test_a_route_may_name_the_link_of_a_backend(site):
    b1 = site.backends[0]
    b1.ip("address add 198.18.0.1/32 dev eth0")
    address = serve(site, [site.near], config=UNCHECKED)
    set_backends(site, address, {"name": "b1", "target_address": "198.18.0.1"})
    await_outcomes(site.client, address, PORT, {"silent"})
    site.node.ip(f"route add 198.18.0.0/24 dev {site.node.on(site.back).name}")
    await_backends(site.client, address, b1)


def send_segments(site, address, flags, n, tag=b""):
    """Sends N segments from as many forged clients. Nobody answers: TCP's checksum is wrong."""
    with site.client.entered():
        raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    with raw:
        raw.bind(("eth0", 0))
        head = bytes.fromhex((site.node.mac + site.client.mac).replace(":", "")) + tag
        head += bytes.fromhex("0800 45000028 00000000 40060000")
        tail = socket.inet_aton(address) + struct.pack("!HHIIBBHHH", 700, PORT, 0, 0, 5 << 4, flags,
                                                       512, 0, 0)
        for i in range(n):
            source = (0x0a800000 + i).to_bytes(4, "big")
            checksum = -int.from_bytes(head[-12:] + source + tail[:4], "big") % 0xffff
            raw.send(head[:-2] + checksum.to_bytes(2, "big") + source + tail)


def shrink(node, name):
    """Returns the size of a map. Older kernels keep it, and then the test takes longer."""
    declaration = re.search(r"typeof .*", list_set(node, name, ""))[0]
    node.run("nft", f"flush map netdev lbstate {name}_ip; add map netdev lbstate {name}_ip"
             f"{{ {declaration}; flags dynamic, timeout; timeout 15m; size 500; }}")
    return int(re.search(r"size (\d+)", list_set(node, name, ""))[1])


def test_floods_keep_no_client_out(site):
    node = site.node
    address = serve(site, site.backends, config=UNCHECKED)
    site.client.ip(f"neighbour replace {address} lladdr {node.mac} dev eth0")
    node.traffic.stop()  # It would restore the sizes.
    n_opening, n_flows = shrink(node, "opening"), shrink(node, "flows")
    send_segments(site, address, SYN, n_opening + n_flows)
    with Connections(site.client, [address], PORT, 10) as connections:
        flows = list_set(node, "flows", address)
        assert not re.search(FORGED, flows)
        assert all(f". {client.getsockname()[1]:#x} ." in flows for client in connections.clients)
    assert count(node, "connections", address) > n_opening
    send_segments(site, address, ACK, 2 * n_flows)
    assert re.search(FORGED, list_set(node, "flows", address))
    with Connections(site.client, [address], PORT, 30) as connections:
        connections.check()
    node.run(site.lab.build / "lbtrafficd", "--cleanup")
    assert node.run("nft", "list", "tables") == ""
    node.traffic.start()
    await_direct(site.client, address)


def test_a_tagged_frame_is_left_to_its_vlan(site):
    address = serve(site, [site.near], config=UNCHECKED)
    before = count(site.node, "connections", address)
    send_segments(site, address, SYN, 5, tag=bytes.fromhex("81000007"))
    send_segments(site, address, SYN, 1)
    after = wait_for("a count", lambda: count(site.node, "connections", address) - before)
    assert after == 1


def test_a_frame_with_only_a_priority_is_served(site):
    """Its tag has the VLAN 0. Nobody answers: TCP's checksum is wrong."""
    head = bytes.fromhex((site.node.mac + site.client.mac).replace(":", "") + "8100a000")
    segment = struct.pack("!HHIIBBHHH", 701, PORT, 0, 0, 5 << 4, SYN, 512, 0, 0)
    for family, kind in zip(FAMILIES, (0x0800, 0x86dd)):
        address = serve(site, [site.near], family, config=UNCHECKED)
        await_direct(site.client, address)
        ends = b"".join(ipaddress.ip_address(each).packed
                        for each in (getattr(site.client, family), address))
        header = bytes.fromhex("60000000 00140640")
        if family == "ipv4":
            header = bytes.fromhex("45000028 00000000 4006")
            header += (-int.from_bytes(header + ends, "big") % 0xffff).to_bytes(2, "big")
        with site.client.entered():
            sender = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        with site.near.entered():
            receiver = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(kind))
        with sender, receiver:
            sender.sendto(head + kind.to_bytes(2, "big") + header + ends + segment, ("eth0", 0))
            receiver.settimeout(LIMIT_S)
            while not (frame := receiver.recv(2000)).endswith(segment[:16] + frame[-4:]):
                pass
            assert frame.endswith(ends + segment)


def test_a_restart_keeps_the_flows(site):
    b1, b2, _ = site.backends
    addresses = [serve(site, [b1], family, config=UNCHECKED) for family in FAMILIES]
    with Connections(site.client, addresses, PORT, 4) as connections:
        for how, host in (signal.SIGKILL, b2), (signal.SIGTERM, site.near):
            site.node.traffic.stop(how)
            connections.check()
            for family, address in zip(FAMILIES, addresses):
                prepare(host, address)
                set_backends(site, address, direct_backend(host, family))
            site.node.traffic.start()
            for address in addresses:
                await_backends(site.client, address, host)
            connections.check()


def test_the_table_is_repaired(site):
    node = site.node
    address = serve(site, site.backends, config=UNCHECKED)

    with Connections(site.client, [address], PORT, 6) as connections:
        for damage in ("delete table netdev lbstate", "flush map netdev lbstate held_ip",
                       "delete table netdev lbstate;"
                       "table netdev lbstate { set flows_ip { type mark; }; }"):
            node.run("nft", damage)
            await_direct(site.client, address)
            connections.check()


def test_the_mode_changes(site):
    node = site.node
    b1 = site.backends[0]
    address = serve(site, [b1], config=UNCHECKED)
    b1.ip(f"address delete {address}/32 dev lo")  # Or b1 would keep its answers.
    site.write("PATCH", f"{LBS}/{address}", {"config": {"traffic.mode": "nat"}})
    wait_for("one table", lambda: node.run("nft", "list", "tables") == "table inet lbstate\n")
    await_answer(site.client, address, PORT)
    assert ask(site.client, address, PORT).source == address
    prepare(b1, address)
    site.write("PATCH", f"{LBS}/{address}", {"config": {"traffic.mode": "direct"}})
    await_direct(site.client, address)


def test_an_interface_is_made_again(site):
    link = site.lab.add_link("spare")
    own, other = site.client.attach(link), site.near.attach(link)
    site.write("POST", "networks", {"name": "spare", "type": "lan",
                                    "config": {"ipv4.routes": f"{link.ipv4[128]}/25"}})
    address = str(link.ipv4[129])
    prepare(site.near, address)
    site.write("POST", "networks/spare/load-balancers", {
        "listen_address": address, "config": {**DIRECT, **UNCHECKED},
        **targets([{"name": "near", "target_address": other.ipv4}])})
    for _ in range(2):
        site.node.attach(link)
        await_direct(site.client, address, own.ipv4)
        with Connections(site.client, [address], PORT, 1) as connections:
            for target in "198.18.9.9", other.ipv4:  # Each removal stores an interface.
                set_backends(site, address, {"name": "near", "target_address": target},
                             network="spare")
                wait_for("the change", lambda: (target == other.ipv4) == (
                    other.ipv4 in list_set(site.node, "hosts", address)))
                connections.check()
        site.node.ip(f"link delete {site.node.interfaces.pop(link).name}")
    site.write("DELETE", f"networks/spare/load-balancers/{address}")
    site.write("DELETE", "networks/spare")


def test_the_holder_is_a_backend(site):
    node = site.node
    with Server(node, PORT):
        for family in FAMILIES:
            address = serve(site, [node, site.near], family, config=PATIENT)
            with Connections(site.client, [address], PORT, 20) as connections:
                assert {answer.source for answer in connections.answers} == {
                    getattr(site.client, family)}
                await_backends(node, address, node, site.near)
                assert outcome(ask, site.client, address, 8443) == "refused"  # lbstated's port
                with send_syn(site.client, address, 2) as client:  # As a probe, but from no node.
                    connections.check()
                    assert select.select([], [client], [], 0)[1] == []
                set_backends(site, address, direct_backend(site.near, family))
                await_backends(site.client, address, site.near)
                connections.check()


def list_barriers(node):
    return set(re.findall(r"dst (\S+)/", node.run("ip", "xfrm", "policy")))


def try_port_22(site, addresses):
    return {outcome(ask, site.client, address, 22, timeout_s=ATTEMPT_S) for address in addresses}


def flush_unnoticed(site, stalls, addresses, firewall=""):
    """The rules stay away while lbtrafficd is frozen."""
    node = site.node
    for address in addresses:
        await_backends(site.client, address, node, site.near)
    wait_for("the barriers", lambda: list_barriers(node) >= set(addresses))
    with Connections(site.client, addresses, PORT, 40) as connections:
        node.traffic.send(signal.SIGSTOP)
        try:
            with Stopwatch(stalls, usual_s=2, limit_s=BARRIER_S) as watch:
                node.run("nft", "-f", "-", stdin=f"flush ruleset\n{firewall}")
                for client in connections.clients:
                    client.send(b"?\n")
                outcomes = try_port_22(site, addresses)
                missing = set(addresses) - list_barriers(node)
        finally:
            node.traffic.send(signal.SIGCONT)
        if missing:
            watch.fail(f"{missing} had no barrier")
        assert outcomes == {"silent"}
        connections.check_pushed()


def lift_barrier(site, stalls):
    """The barrier must go before it expires."""
    address = serve(site, [site.node], config=UNCHECKED)
    wait_for("the barrier", lambda: address in list_barriers(site.node))
    with Stopwatch(stalls, usual_s=1, limit_s=BARRIER_S) as watch:
        site.delete(address)
        wait_for("its end", lambda: address not in list_barriers(site.node))
    watch.check("the end of the barrier")


def test_a_holder_that_is_a_backend_is_silent_without_its_rules(site):
    node = site.node
    with Server(node, PORT), Server(node, 22):
        addresses = [serve(site, [node, site.near], family, config=UNCHECKED)
                     for family in FAMILIES]
        for address in addresses:
            site.client.ip(f"neighbour replace {address} lladdr {node.mac} dev eth0")
        for firewall in "", MARKING:
            site.with_stalls(lambda stalls: flush_unnoticed(site, stalls, addresses, firewall))
        node.run("nft", "delete", "table", "inet", "marking")
        for address in addresses:  # These are translated.
            wait_for("an echo", lambda: site.client.run("ping", "-c1", "-W1", address))
            await_backends(node, address, node, site.near)

        print("Barriers go with the daemon, with a clean-up, and with their record.")
        node.traffic.stop()
        assert list_barriers(node) == set()
        node.traffic.start()
        wait_for("the barriers", lambda: list_barriers(node) >= set(addresses))
        node.traffic.stop(signal.SIGKILL)
        node.ip("xfrm policy add dst 198.18.7.7/32 dir in action block")
        node.run(site.lab.build / "lbtrafficd", "--cleanup")
        assert list_barriers(node) == {"198.18.7.7"}
        node.ip("xfrm policy flush")
        node.traffic.start()
        wait_for("the barriers", lambda: list_barriers(node) >= set(addresses))
        site.with_stalls(lambda stalls: lift_barrier(site, stalls))

        print("Without the daemon nobody brings the rules back, so the backend must serve again.")
        node.traffic.stop(signal.SIGKILL)
        node.run("nft", "flush", "ruleset")
        await_answer(site.client, addresses[0], PORT)
        node.traffic.start()
        await_backends(site.client, addresses[0], node, site.near)


def test_a_holder_that_only_has_the_address_gets_a_barrier(site):
    node = site.node
    for family in FAMILIES:
        address = serve(site, [site.near], family, config=UNCHECKED)
        prepare(node, address)
        wait_for("the barrier", lambda: address in list_barriers(node))
        for client in site.client, node:
            await_backends(client, address, site.near)
        wait_for("an echo", lambda: site.client.run("ping", "-c1", "-W1", address))


def await_gap(node, *words):
    """Without WORDS, waits until the status has no warning about barriers."""
    def attempt():
        found = [problem for problem in node.request("GET", "/internal/traffic/status")["problems"]
                 if "A flush of nftables" in problem["cause"]]
        assert all(problem["severity"] == "warning" for problem in found)
        return len(found) == bool(words) and all(word in found[0]["cause"] for word in words)
    wait_for(f"the warning {words}", attempt, pause_s=0.2)


def test_a_missing_barrier_is_a_warning(site):
    node = site.node
    addresses = []

    def add():
        """A new barrier has the settings read at once."""
        addresses.append(create(site, [node], config=UNCHECKED))

    def sets_marks():
        return "pass_barrier {\n\t\tmeta mark set" in node.run(
            "nft", "--terse", "list", "table", "inet", "lbstate")

    with Server(node, PORT):
        node.sysctl("net.ipv4.conf.eth0.disable_policy", 1)
        add()
        await_gap(node, "disable_policy=1")
        node.sysctl("net.ipv4.conf.eth0.disable_policy", 0)

        for begin, end in (
                ("sysctl net.ipv4.tcp_fwmark_accept=1", "sysctl net.ipv4.tcp_fwmark_accept=0"),
                ("ip xfrm policy add dst 198.18.7.7/32 dir in mark 7", "ip xfrm policy flush")):
            node.run(*begin.split())
            add()
            await_gap(node, "marks")
            wait_for("plain marks", lambda: not sets_marks())
            assert list_barriers(node).isdisjoint(addresses)
            await_backends(site.client, addresses[0], node)
            node.run(*end.split())
            add()
            await_gap(node)
            wait_for("the barriers", lambda: list_barriers(node) == set(addresses))
            assert sets_marks()

    print("The address beyond the limit gets the first barrier that is free.")
    site.write("POST", "networks", {"name": "many", "type": "lan", "config": {
        "ipv4.routes": "198.19.0.0/23", "parent": "eth0"}})
    many = [str(ipaddress.ip_address("198.19.0.1") + i) for i in range(257 - len(addresses))]
    for address in many:
        site.write("POST", "networks/many/load-balancers", {
            "listen_address": address, "config": {**DIRECT, **UNCHECKED},
            **targets([direct_backend(node)])})
    await_gap(node, "more than 256")
    assert len(list_barriers(node)) == 256
    site.delete(addresses.pop())
    await_gap(node)
    assert list_barriers(node) == {*addresses, *many}
    for address in many:
        site.write("DELETE", f"networks/many/load-balancers/{address}")
    site.write("DELETE", "networks/many")


@pytest.mark.parametrize("netfilter", [(False,), (True, False)], ids=["plain", "br_netfilter"])
def test_a_bridge_serves(site, netfilter):
    if any(netfilter):
        require_bridge_netfilter()
    if (front := site.node.on(site.front)).device == front.name:
        front.put_on_bridge()
        site.node.route(site.router.on(site.front))
    hosts = [site.near, site.backends[0]]
    addresses = [serve(site, hosts, family, config=UNCHECKED) for family in FAMILIES]
    for address in addresses:
        await_direct(site.client, address)
    has_rules = "rules for bridges" not in site.node.traffic.log.read_text()
    if any(netfilter) and not has_rules and not is_root():
        pytest.skip("this kernel lets no user namespace change packets")
    with Connections(site.client, addresses, PORT, 8) as connections:
        for is_on in netfilter:
            site.node.set_bridge_netfilter(is_on)
            connections.check()
            for family, address in zip(FAMILIES, addresses):
                await_backends(site.client, address, *hosts)
                assert ask(site.client, address, PORT).source == getattr(site.client, family)
                assert outcome(ask, site.client, address, 81) == "refused"


def grow(site):
    if len(site.nodes) == 1:
        site.nodes += site.lab.add_cluster(1, links=(site.front, site.back))
        site.nodes[1].route(site.router.on(site.front))
    site.lab.await_serving()


def list_nodes(node):
    return node.run("nft", "list", "set", "netdev", "lbstate", "nodes")


@pytest.fixture
def routed_pair(site):
    """Both nodes balance the addresses of the network "routed", which are in no subnet."""
    grow(site)
    site.write("POST", "networks", {"name": "routed", "type": "lan", "config": {
        "traffic.announce": "bgp", "ipv4.routes": "203.0.113.0/24",
        "ipv6.routes": "2001:db8:ff::/120"}})
    yield site.nodes
    for record in site.write("GET", "networks/routed/load-balancers")["items"]:
        site.write("DELETE", f"networks/routed/load-balancers/{record['listen_address']}")
    site.write("DELETE", "networks/routed")


def test_a_node_serves_what_another_has_balanced(site, routed_pair):
    """The router uses only the first node. The second is a backend."""
    first, second = routed_pair
    with Server(second, PORT):
        for family, address, link, is_bridge in (("ipv4", "203.0.113.1", site.front, False),
                                                 ("ipv6", "2001:db8:ff::1", site.back, False),
                                                 ("ipv4", "203.0.113.2", site.back, True)):
            if is_bridge:  # It isn't the network's interface.
                second.on(link).put_on_bridge(has_bridge_netfilter())
            site.router.ip(f"route add {address} via {getattr(first, family)}")
            for host in second, site.near:
                prepare(host, address)
            site.write("POST", "networks/routed/load-balancers", {
                "listen_address": address, "config": {**DIRECT, **PATIENT}, **targets([
                    direct_backend(site.near, family),
                    {"name": "n2", "target_address": getattr(second.on(link), family)}])})
            # The rules come first: until then, the set of nodes may be that of the deleted record.
            wait_for("the rules", lambda: holds(second, address))
            wait_for("the first node", lambda: first.on(link).mac in list_nodes(second))
            before = count(second, "connections", address)
            await_backends(site.far, address, second, site.near)
            assert {ask(site.far, address, PORT).source for _ in range(30)} == {
                getattr(site.far, family)}
            assert count(second, "connections", address) == before
            site.write("DELETE", f"networks/routed/load-balancers/{address}")


@pytest.mark.parametrize("has_floating", [False, True])
def test_a_client_that_another_node_has_balanced_counts_as_no_failure(site, routed_pair,
                                                                      has_floating):
    """The router first uses the node that is the backend, which so gets to know the client.

    With a floating address, the table inet also sees that backend's SYN-ACKs."""
    def use(seconds):
        for _ in range(3 * seconds):  # The rules sample a client every 0.3 s.
            assert outcome(ask, site.far, address, PORT) == second.name
            assert [each["cause"] for each in first.request("GET", "/internal/traffic/status")[
                "problems"] if each["code"] in ("tcp_answers_ended", "handshakes_ended")] == []
            time.sleep(1 / 3)

    first, second = routed_pair
    address = f"203.0.113.{10 + has_floating}"
    with Server(second, PORT):
        if has_floating:
            site.write("POST", "networks/lan/addresses", {"listen_address": site.free_address()})
        site.router.ip(f"route add {address} via {second.ipv4}")
        prepare(second, address)
        site.write("POST", "networks/routed/load-balancers", {
            "listen_address": address, "config": {**DIRECT, **PATIENT},
            **targets([direct_backend(second)])})
        wait_for("the rules", lambda: holds(first, address) and holds(second, address))
        wait_for("the first node", lambda: first.mac in list_nodes(second))
        await_backends(site.far, address, second)
        use(4)
        site.router.ip(f"route replace {address} via {first.ipv4}")
        use(15)


def test_a_bridge_passes_what_another_node_has_balanced(site, routed_pair):
    """The backend is a guest of the second node's bridge. So is a client, which that node
    translates."""
    require_bridge_netfilter()
    first, second = routed_pair
    if (back := second.on(site.back)).device == back.name:
        back.put_on_bridge()
    second.set_bridge_netfilter(True)
    server, client = guests = [site.lab.add_host(f"guest{n}", n, site.back) for n in (8, 9)]
    for guest in guests:
        site.lab.switch.ip(f"link set {guest.port} netns {second.path}")
        second.ip(f"link set {guest.port} master {back.device} up")
    server.route(site.router.on(site.back))
    client.route(back)
    second.set_forwarding(True)  # As any gateway of guests.
    with Server(server, PORT):
        for family, address in zip(FAMILIES, ("203.0.113.3", "2001:db8:ff::3")):
            site.router.ip(f"route add {address} via {getattr(first, family)}")
            prepare(server, address)
            site.write("POST", "networks/routed/load-balancers", {
                "listen_address": address, "config": {**DIRECT, **PATIENT},
                **targets([direct_backend(server, family)])})
            await_direct(client, address, getattr(back, family))
            await_direct(site.far, address)
    second.run("nft", "--check", "-f", "-",
               stdin="flush ruleset\n" + second.run("nft", "list ruleset"))
    second.reset_forwarding()


def test_a_table_without_its_daemon_balances_nothing_again(site):
    """The former holder stays a backend after its lbtrafficd has ended."""
    grow(site)
    with Server(site.nodes[0], PORT), Server(site.nodes[1], PORT):
        address = serve(site, [*site.nodes, site.near], config=UNCHECKED)
        old = wait_for("a holder", lambda: next(
            (node for node in site.nodes if holds(node, address)), None))
        new = next(node for node in site.nodes if node is not old)
        wait_for("the other node", lambda: new.mac in list_nodes(old))
        old.traffic.stop(signal.SIGKILL)
        old.run("nft", "flush set netdev lbstate alive")  # As after 15 s.
        set_backends(site, address, direct_backend(old))
        site.client.ip(f"neighbour replace {address} lladdr {new.mac} dev eth0")
        wait_for("a takeover", lambda: holds(new, address))
        await_backends(site.client, address, old)
        old.traffic.start()
        wait_for("the start", lambda: "expires" in old.run("nft", "list set netdev lbstate alive"))
