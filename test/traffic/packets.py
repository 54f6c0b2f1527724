"""What one node does with packets. With a single node no address moves, however slow it is."""
import collections
import concurrent.futures
import contextlib
import pathlib
import re
import signal
import socket
import struct

import pytest

import direct_lab
from fixture import CHECKED, FAMILIES, await_text, backend, blocks, health, running_site
from lab import LIMIT_S, wait_for
from peers import (TCP, UDP, Connections, Server, ask, await_answer, await_flow, await_outcomes,
                   connect, connect_from_port, exchange, open_raw, outcome, read_segment,
                   send_segment)

SYN, RST, ACK = 0x02, 0x04, 0x10
NETLINK_NETFILTER = 12


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_balances_both_protocols_and_families(site):
    for family in FAMILIES:
        address = site.serve(site.backends, family)
        await_outcomes(site.client, address, 80, {"b1", "b2", "b3"}, UDP)
        for kind in (TCP, UDP):
            assert ask(site.client, address, 80, kind)[1:] == (8080, address)


def test_no_packet_socket_makes_the_kernel_copy_what_it_forwards(site):
    """Newer kernels serve a socket for IPv4 or IPv6 after IP itself."""
    site.serve(site.backends, "ipv6")
    protocols = {line.split()[3] for line in site.node.run("cat", "/proc/net/packet").splitlines()}
    assert "0806" in protocols and not protocols & {"0800", "86dd"}


@pytest.mark.parametrize("family", FAMILIES)
def test_only_balanced_connections_get_the_label_that_skips_the_traces(site, family):
    node = site.node
    address = site.serve(site.backends, family)

    def count_after_exchanges(connection):
        for _ in range(50):
            exchange(connection)
        return re.findall(r"packets (\d+)", node.run("nft", "list", "table", "inet", "probe"))

    with connect(site.client, address, 80) as balanced, Server(node, 8080), \
            connect(site.client, getattr(node, family), 8080) as other:
        node.run("nft", "-f", "-", stdin=f"""table inet probe {{ chain probe {{
            type filter hook prerouting priority 0;
            tcp sport {balanced.getsockname()[1]} ct original proto-dst 80 ct label 126 counter
            tcp sport {other.getsockname()[1]} ct original proto-dst 8080 ct label 126 counter
        }}; }}""")
        try:
            labelled, _ = count_after_exchanges(balanced)
            assert int(labelled) >= 25  # The first 50 segments of both sides may be followed.
            assert count_after_exchanges(other)[1] == "0"
        finally:
            node.run("nft", "delete table inet probe")


def test_a_solicitation_with_a_tag_is_left_to_its_vlan(site):
    """The tag of the VLAN 0 only gives a priority."""
    address = socket.inet_pton(socket.AF_INET6, site.serve(site.backends, "ipv6"))
    macs = bytes.fromhex((site.node.mac + site.client.mac).replace(":", ""))
    askers = {tag: socket.inet_pton(socket.AF_INET6, f"fe80::bad:{i}")
              for i, tag in enumerate(["81000007", "8100a000", ""])}
    with site.client.entered():
        raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x86dd))
    with raw:
        for tag, asker in askers.items():
            summed = asker + address + bytes.fromhex("0018 003a 8700") + address
            checksum = (-int.from_bytes(summed, "big") % 0xffff).to_bytes(2, "big")
            raw.sendto(macs + bytes.fromhex(f"{tag} 86dd 60000000 0018 3aff") + asker + address +
                       b"\x87\0" + checksum + bytes(4) + address, ("eth0", 0))
        raw.settimeout(LIMIT_S)
        answered = []
        while "" not in answered:
            receiver = raw.recv(2000)[38:54]
            answered += [tag for tag, asker in askers.items() if asker == receiver]
    assert answered == ["8100a000", ""]


def test_client_is_a_backend_or_the_node(site):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = site.serve([b1, b2], family)
        for host in (b1, site.node):
            for kind in (TCP, UDP):
                await_outcomes(host, address, 80, {"b1", "b2"}, kind)


def test_backend_is_the_node(site):
    with Server(site.node, 8080):
        for family in FAMILIES:
            address = site.serve([site.node], family)
            await_outcomes(site.client, address, 80, {"n1"}, UDP)
            await_outcomes(site.node, address, 80, {"n1"})


def test_maps_ranges_and_target_ports(site):
    b1 = site.backends[0]
    with Server(b1, 8081), Server(b1, 8082):
        for family in FAMILIES:
            for listen_port, target_port, expected in (
                    ("1000-60000", "", {8080: 8080, 8082: 8082}),
                    ("80,1000-60000", "8081", {80: 8081, 1000: 8081, 60000: 8081}),
                    ("80-81,443", "8080-8082", {80: 8080, 81: 8081, 443: 8082})):
                address = site.create([b1], family, listen_port, target_port)
                for port, reached in expected.items():
                    await_answer(site.client, address, port)
                    for kind in (TCP, UDP):
                        assert ask(site.client, address, port, kind).port == reached


def test_forwards(site):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = site.free_address(family)
        site.node.lbctl("forward", "create", "lan", address,
                        f"target_address={getattr(b1, family)}")
        site.node.lbctl("forward", "port", "add", "lan", address, "tcp", 80,
                        getattr(b2, family), 8080)
        await_outcomes(site.client, address, 80, {"b2"})
        for kind in (TCP, UDP):
            await_outcomes(site.client, address, 8080, {"b1"}, kind)


def test_answers_ping_and_exposes_no_service_of_the_node(site):
    with Server(site.node, 22):
        for family in FAMILIES:
            address = site.serve(site.backends[:1], family)
            site.client.run("ping", "-c", 1, "-w", LIMIT_S - 1, address)
            for kind in (TCP, UDP):
                assert ask(site.client, getattr(site.node, family), 22, kind).backend == "n1"
                for host in (site.client, site.node):
                    assert outcome(ask, host, address, 22, kind, timeout_s=0.2) != "n1"


def test_weights(site):
    b1, b2, b3 = site.backends
    address = site.serve([b3])
    site.set_backends(address, backend(b1, weight=3), backend(b2))
    site.await_backends(address, b1, b2)
    counts = collections.Counter(ask(site.client, address, 80, UDP).backend for _ in range(1000))
    assert 660 < counts["b1"] < 840, counts  # Six standard deviations.


def test_affinity(site):
    sources = [f"192.0.2.{number}" for number in range(30, 60)]
    site.client.ip(*(f"address replace {source}/24 dev eth0" for source in sources))
    address = site.create(site.backends, config={"traffic.affinity": "true"})
    await_answer(site.client, address, 80)
    chosen = [{ask(site.client, address, 80, source=source).backend for _ in range(4)}
              for source in sources]
    assert all(len(backends) == 1 for backends in chosen), chosen
    assert len(set.union(*chosen)) > 1, chosen


def test_preserves_the_source(site):
    """A redirect would tell the backend and the client that they are neighbours."""
    b3 = site.backends[2]
    for family in FAMILIES:
        client = getattr(site.client, family)
        route = f"{client} via {getattr(site.node, family)}"
        b3.ip(f"route add {route}")
        address = site.serve([b3], family, config={"traffic.preserve_source": "true"})
        for kind in (TCP, UDP):
            assert ask(site.client, address, 80, kind).source == client
        for host in b3, site.client:
            assert re.search(r"Icmp6InRedirects\s+0\n", host.run("cat", "/proc/net/snmp6")), host
        b3.ip(f"route delete {route}")


def test_drain_keeps_connections_and_off_ends_them(site):
    b1, b2, _ = site.backends
    address = site.serve([b1])

    def drained():
        return site.node.records("health").get(address, {}).get("drained")

    with Connections(site.client, [address], 80, 3) as connections:
        site.set_backends(address, backend(b1, state="drain"), backend(b2))
        site.await_backends(address, b2)
        connections.check()
        assert not drained()
    wait_for("b1 to be drained", lambda: drained() == ["b1"])

    with connect(site.client, address, 80) as client:
        assert exchange(client).backend == "b2"
        site.set_backends(address, backend(b1), backend(b2, state="off"))
        site.await_backends(address, b1)
        wait_for("b2 to be drained", lambda: drained() == ["b2"])
        assert outcome(exchange, client) == "reset"


def test_udp_socket_follows_the_record(site):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = site.create([], family)
        site.client.run("ping", "-c", 1, "-w", LIMIT_S - 1, address)
        with connect(site.client, address, 80, UDP) as client:
            await_flow(client, {"refused", "silent"})
            for hosts in ([b1], [b2], [], [b1]):
                site.set_backends(address, *(backend(host, family) for host in hosts))
                await_flow(client, {host.name for host in hosts} or {"refused", "silent"})
            site.delete(address)
            await_flow(client, {"refused", "silent"})


def test_health_by_tcp_udp_and_http(site):
    b1, b2, _ = site.backends
    addresses = {family: site.create([b1, b2], family, target_port="9000", config=CHECKED)
                 for family in FAMILIES}

    def expect(online, offline):
        for family, address in addresses.items():
            targets = site.await_health(site.node, address, health(online, offline, family))
            assert {target["port"] for target in targets.values()} == {9000}
            for kind in (TCP, UDP):
                await_outcomes(site.client, address, 80,
                               {host.name for host in online} or {"refused"}, kind)

    expect([], [b1, b2])
    with Server(b1, 9000) as first, connect(site.client, addresses["ipv4"], 80, UDP) as flow:
        first.statuses["/ready"] = 200
        with Server(b2, 9000) as second:
            second.statuses["/ready"] = 503
            expect([b1, b2], [])
            http = site.create([b1, b2], target_port="9000",
                               config={**CHECKED, "healthcheck.http_path": "/ready"})
            targets = site.await_health(site.node, http,
                                        {**health([b1, b2]), (b2.ipv4, "tcp"): "offline"})
            assert "503" in targets[b2.ipv4, "tcp"]["reason"], targets
            site.await_backends(http, b1)
            await_flow(flow, {"b1", "b2"})
        expect([b1], [b2])
        await_flow(flow, {"b1"})


def test_health_stays_through_an_edit(site):
    b1, b2, b3 = site.backends
    b2.sysctl("net.ipv4.icmp_ratemask", 0)  # The only probe must get its error.
    with Server(b1, 9001), Server(b3, 9001):
        address = site.create([b1, b2], target_port="9001",
                              config={**CHECKED, "healthcheck.interval": "3600"})
        before = site.await_health(site.node, address, health([b1], [b2]))
        with Server(b2, 9001):  # A check that began anew would find it.
            site.set_backends(address, *(backend(host, target_port="9001", name=f"new-{host}")
                                         for host in (b3, b2, b1)))
            after = site.await_health(site.node, address, health([b1, b3], [b2]))
            assert before.items() <= after.items(), after
            site.await_backends(address, b1, b3)


def test_segment_outside_the_window_resets_nothing(site):
    b1 = site.backends[0]
    address = site.serve([b1])
    with Connections(site.client, [address], 80, 1) as connections:
        for host in (b1, site.client):
            with open_raw(host) as raw:
                connections.check()
                last = read_segment(raw, lambda segment: segment.size > 0)
            send_segment(host, last.target, last.source, last.acknowledged + 2**30, last.next, ACK)
            connections.check()

    # An invalid segment for the node's own address still gets the kernel's usual answer.
    with open_raw(site.client) as raw:
        send_segment(site.client, (site.client.ipv4, 999), (site.node.ipv4, 999), 1, 1, SYN | ACK)
        assert read_segment(raw, lambda segment: segment.target[1] == 999).flags & RST


def test_burst_from_equal_source_ports_loses_only_racing_syns(site):
    """Two processors can give two flows one source port. The kernel then drops the later SYN."""
    sources = [f"192.0.2.{number}" for number in range(30, 50)]
    site.client.ip(*(f"address replace {source}/24 dev eth0" for source in sources))
    address = site.serve(site.backends[:1])

    def count_repeated_syns():
        with site.client.entered():
            lines = pathlib.Path("/proc/thread-self/net/netstat").read_text().splitlines()
        return int(dict(zip(lines[0].split(), lines[1].split()))["TCPSynRetrans"])

    def count_races():
        return sum(int(word.split("=")[1]) for word in site.node.run("conntrack", "-S").split()
                   if word.startswith("insert_failed="))

    def open_many(source):
        for port in range(2000, 2010):
            client = stack.enter_context(site.client.make_socket(address))
            client.settimeout(LIMIT_S)
            client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            client.bind((source, port))
            client.connect((address, 80))
            assert exchange(client).backend == "b1"

    with contextlib.ExitStack() as stack, pinned_neighbours(site, address):
        repeated_before, races_before = count_repeated_syns(), count_races()
        with concurrent.futures.ThreadPoolExecutor(len(sources)) as pool:
            list(pool.map(open_many, sources))
        n_races = count_races() - races_before
        assert count_repeated_syns() - repeated_before == n_races
        assert n_races <= 4, n_races  # Of 200 connections.


@contextlib.contextmanager
def pinned_neighbours(site, address):
    """No packet waits for a slow daemon's answer to ARP."""
    for host in (site.client, *site.backends):
        host.ip(f"neighbour replace {address} lladdr {site.node.mac} dev eth0")
    yield
    for host in (site.client, *site.backends):
        host.ip(f"neighbour delete {address} dev eth0")


def test_refused_record_stops_no_other(site):
    b1 = site.backends[0]
    own = site.free_address()
    site.node.ip(f"address add {own}/24 dev eth0")
    site.create([b1], address=own)
    site.serve([b1])
    await_text("the status", lambda: site.node.lbctl("status"),
               f"refuses {own}: It is an address of this node")
    await_text("the log", site.node.traffic.log.read_text, own)
    assert outcome(ask, site.client, own, 80) == "refused"
    site.node.ip(f"address delete {own}/24 dev eth0")
    site.await_backends(own, b1)


def test_ovn_network_is_served_on_request(site):
    b1 = site.backends[0]
    site.node.lbctl("network", "create", "UPLINK", "--type", "physical", "parent=eth0",
                    "ipv4.gateway=198.51.100.1/24", "ipv4.routes=203.0.113.0/24",
                    "ipv4.ovn.ranges=198.51.100.100-198.51.100.110")
    site.node.lbctl("network", "create", "ovn0", "--type", "ovn", "network=UPLINK",
                    "ipv4.address=192.0.2.1/25", "ipv4.nat=true", "ipv6.address=none")
    for number, host in enumerate((site.node, site.client, b1), 1):
        host.ip(f"address add 203.0.113.{number}/24 dev eth0")
    address = site.create([b1], address="203.0.113.80", network="ovn0")
    site.serve([b1])  # So the daemon has seen the record before this one.
    assert address not in site.node.records("holder")
    await_outcomes(site.client, address, 80, {"silent"})
    site.node.lbctl("network", "set", "ovn0", "traffic.serve=true")
    site.await_backends(address, b1)
    site.node.lbctl("network", "unset", "ovn0", "traffic.serve")
    await_outcomes(site.client, address, 80, {"silent"})


def test_rebuilds_flushed_rules(site):
    address = site.serve(site.backends)
    logged = site.node.traffic.log.read_text()
    site.node.run("nft", "flush", "ruleset")
    site.await_backends(address, *site.backends)
    await_text("the log", lambda: site.node.traffic.log.read_text()[len(logged):], "table")


@pytest.mark.parametrize("heading", ["Reload without losing packets",
                                     "Forward only lbstate's connections"])
def test_reload_by_the_manual_keeps_connections(site, heading):
    """The rules stay away while lbtrafficd is frozen."""
    node, b1 = site.node, site.backends[0]
    table = blocks("doc/how-to/firewalls.md", heading)[0]
    with Server(b1, 8090) as server:
        addresses = [site.serve([b1], family, target_port="8090", config={"traffic.source": "node"})
                     for family in FAMILIES]
        node.run("nft", "flush", "ruleset")
        await_text("the status", lambda: node.lbctl("status"), "Add the table keep_nat")
        with Connections(site.client, addresses, 80, 4) as connections:
            node.traffic.send(signal.SIGSTOP)
            try:
                node.run("nft", "-f", "-", stdin="\n".join(["flush ruleset", *table, ""]))
                server.push()
                connections.check_pushed()
            finally:
                node.traffic.send(signal.SIGCONT)
            site.await_backends(addresses[0], b1)
            wait_for("no warning", lambda: "keep_nat" not in node.lbctl("status"), pause_s=0.2)
            node.run("nft", "delete", *table[0].split()[:3])
            connections.check()


def test_restarted_interface_serves_again(site):
    node = site.node
    addresses = [site.serve(site.backends, family) for family in FAMILIES]
    node.ip("link set eth0 down", "address flush dev eth0", "link set eth0 up",
            f"address add {node.ipv4}/24 dev eth0", f"address add {node.ipv6}/64 dev eth0")
    site.client.ip("neighbour flush all")
    for address in addresses:
        site.await_backends(address, *site.backends)


def test_thousand_connections_survive_changes_and_restarts(site):
    b1, b2, b3 = site.backends
    node = site.node
    addresses = [site.serve([b1, b2], family) for family in FAMILIES]
    with (Connections(site.client, addresses, 80, 1000) as connections,
          contextlib.ExitStack() as stack):
        flows = [stack.enter_context(connect(site.client, address, 80, UDP))
                 for address in addresses * 10]
        answers = [exchange(flow) for flow in flows]

        def check():
            connections.check()
            assert [exchange(flow) for flow in flows] == answers

        site.set_backends(addresses[0], backend(b3), backend(b2, weight=2), backend(b1))
        site.await_backends(addresses[0], b1, b2, b3)
        for daemon in (node.traffic, node.store):
            for how in (signal.SIGTERM, signal.SIGKILL):
                daemon.stop(how)
                with pinned_neighbours(site, addresses[0]), pinned_neighbours(site, addresses[1]):
                    check()
                    site.await_backends(addresses[0], b1, b2, b3)
                    daemon.start()
                    node.await_ready()
                    site.delete(site.serve([b1]))
                    check()


def test_metrics_count_connections(site):
    node = site.node
    node.traffic.stop()
    node.traffic.start("--metrics-address", "127.0.0.1:9181")
    address = site.serve(site.backends[:1])

    def count():
        text = node.run("curl", "--silent", "--fail", "http://127.0.0.1:9181/metrics")
        return [int(line.split()[-1]) for line in text.splitlines()
                if line.startswith("lbtraffic_connections_total{") and f'"{address}"' in line]

    [before] = wait_for("the counter", count)
    with Connections(site.client, [address], 80, 25):
        wait_for("25 more connections", lambda: count() == [before + 25])


def test_parent_names_the_interface(site):
    address = site.serve(site.backends[:1])
    site.node.lbctl("network", "set", "lan", "parent=eth1")
    await_text("the log", site.node.traffic.log.read_text, "eth1")
    site.client.ip("neighbour flush all")
    await_outcomes(site.client, address, 80, {"silent"})
    site.node.lbctl("network", "set", "lan", "parent=eth0")
    site.await_backends(address, site.backends[0])


def test_check_names_what_the_host_lacks(site):
    node = site.node

    def check():
        result = node.attempt(site.lab.build / "lbtrafficd", "--check", "--forwarding=host")
        return result.returncode, result.stdout + result.stderr

    node.set_forwarding(True)
    assert check()[0] == 0, check()
    node.set_forwarding(False)
    node.run("nft", "add table inet wall; add chain inet wall pass "
             "{ type filter hook forward priority 0; policy drop; }")
    status, said = check()
    assert status == 1 and "IP forwarding is off" in said and "wall" in said, said
    node.run("nft", "delete table inet wall")
    node.reset_forwarding()


def test_cleanup_removes_all_of_its_own(site):
    node = site.node
    address = site.serve(site.backends)
    node.run("nft", "add table inet other")
    assert address in node.run("conntrack", "-L")
    node.traffic.stop()
    node.run(site.lab.build / "lbtrafficd", "--cleanup")
    assert node.run("nft", "list", "tables") == "table inet other\n"
    assert address not in node.run("conntrack", "-L")
    assert address not in node.run("ip", "route", "show", "table", "all")
    node.traffic.start()
    site.await_backends(address, *site.backends)


def add_newer_set(node, table):
    """Sends what nft 1.1.3 does for a plain set of IPv4 addresses.

    The set's user data describes the key as a constant, on which libnftables 1.0.6 crashes.
    """
    def attribute(kind, value):
        return struct.pack("HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)

    def message(kind, flags, family, subsystem, body=b""):
        return (struct.pack("IHHII", 20 + len(body), kind, flags, 0, 0) +
                struct.pack(">BBH", family, 0, subsystem) + body)

    begin, end, new_set, nftables, inet = 16, 17, 0xa09, 10, 1
    request, acknowledge, create = 1, 4, 0x400
    name, key_type, key_size, number, user_data = 2, 4, 5, 10, 13
    big_endian, constant = struct.pack("=BBI", 0, 4, 2), struct.pack("=BBIBB", 0, 4, 4, 1, 0)
    body = b"".join(attribute(*each) for each in {
        1: table.encode() + b"\0", name: b"blocked\0", key_type: struct.pack(">I", 7),
        key_size: struct.pack(">I", 4), number: struct.pack(">I", 1),
        user_data: big_endian + bytes([3, len(constant)]) + constant}.items())
    with node.entered():
        netlink = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    with netlink:
        netlink.send(message(begin, request, 0, nftables) +
                     message(new_set, request | acknowledge | create, inet, 0, body) +
                     message(end, request, 0, nftables))
        assert struct.unpack_from("i", netlink.recv(4096), 16) == (0,)


def test_sets_of_a_newer_nft_disturb_nothing(keep_for_test):
    """The test has its own node, because most commands of nft 1.0.6 crash there."""
    site = keep_for_test(running_site(1))
    site.add_network()
    node, program = site.node, site.lab.build / "lbtrafficd"

    def lacks_table(family):
        return "No such file" in node.attempt("nft", "list", "table", family, "lbstate").stderr

    address = site.serve(site.backends)
    node.run("nft", "add table inet other; "
             "add chain inet other pass { type filter hook forward priority 0; }")
    add_newer_set(node, "other")
    node.run(program, "--check")

    print("The table for direct return comes and goes.")
    site.delete(direct_lab.serve(site, site.backends[:1], config={"healthcheck": "false"}))
    wait_for("the deletion of that table", lambda: lacks_table("netdev"))

    print("The daemon adopts its rules, and makes them anew after a clean-up.")
    with connect(site.client, address, 80) as client:
        exchange(client)
        node.traffic.stop()
        node.traffic.start()
        site.serve(site.backends)
        exchange(client)
    node.traffic.stop()
    node.run(program, "--cleanup")
    assert lacks_table("inet")
    node.traffic.start()
    site.await_backends(address, *site.backends)


def test_a_repeated_syn_from_before_a_move_is_not_refused(site):
    """The node has routed the first SYN, and its sweep hasn't deleted that flow yet."""
    def ask_again():
        with connect_from_port(site.client, 20999, address, 80, timeout_s=0.3) as client:
            return exchange(client)

    address = site.serve(site.backends[:1])
    site.node.run("conntrack", "-I", "-p", "tcp", "-s", site.client.ipv4, "-d", address, "--sport",
                  "20999", "--dport", "80", "--state", "SYN_SENT", "-t", "10")
    assert outcome(ask_again) in ("silent", "b1")
