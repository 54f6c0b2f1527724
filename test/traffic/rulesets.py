"""The whole rulesets of four typical nodes, and the numbers that say what lbtrafficd costs.

The files in rulesets/ are the output of `nft list ruleset`, in the form that normalize() gives it.
Together they have every optional rule. With UPDATE=1 in the environment, the tests write them anew.
"""
import difflib
import os
import re
import signal
import socket
import struct
import time

import pytest

import direct_lab
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, TOP, await_text, backend, running_site
from lab import LIMIT_S, OWN_FORWARDING, Failure, Namespace, wait_for
from needs import is_root, require, require_bridge_netfilter
from peers import TCP, UDP, Connections, ask

# Those of the node "plain". Whoever raises one owes the users a reason.
COSTS = {
    "sets": 84,
    "maps": 19,
    "rules that the first connection meets": 221,
    "rules that a later connection meets": 107,
    "threads": 12,
    "timers in the source": 31,
}

QUIET_S = 5  # An update takes a ruleset for complete when it has stayed the same for this time.
N_CONNECTIONS = 8  # No rate limit of the rules has a smaller burst.
ALLOWED = "192.0.2.96/28,2001:db8::60/124"
FIN, SYN, ACK = 0x01, 0x02, 0x10


def create_for_tcp(site, hosts, config):
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": site.free_address(), "config": config,
        **direct_lab.targets([backend(host) for host in hosts], "80")})


def add_routed_network(site):
    site.write("POST", "networks", {"name": "routed", "type": "lan", "config": {
        "ipv4.routes": "198.18.0.0/24", "ipv6.routes": "2001:db8:ff::/64",
        "traffic.announce": "bgp"}})


def set_up_plain(site):
    """One checked load balancer for TCP over IPv4, on a host that doesn't route."""
    create_for_tcp(site, site.backends[:1], CHECKED)


def set_up_nat(site):
    """The keys of load balancers with NAT, and forwards, in both families. The host routes."""
    site.node.set_forwarding(True)
    site.node.traffic.command.remove(OWN_FORWARDING)
    two = site.backends[:2]
    for family in FAMILIES:
        site.create(two[:1], family, config={"traffic.affinity_timeout": "600"})
        site.create(two, family, "1024-1280", "", {
            "traffic.source": "client", "traffic.idle_timeout": "3600", "traffic.allow": ALLOWED})
        site.write("POST", "networks/lan/forwards", {
            "listen_address": site.free_address(family),
            "config": {"target_address": getattr(two[0], family), "traffic.source": "node",
                       "traffic.udp_timeout": "600"},
            "ports": [{"protocol": "tcp", "listen_port": "22", "target_port": "2222",
                       "target_address": getattr(two[1], family)}]})
    create_for_tcp(site, two, {"traffic.affinity": "true"})
    create_for_tcp(site, two, {"traffic.balance": "single", **CHECKED})
    create_for_tcp(site, two, {"traffic.balance": "least-connections"})
    site.create(two, config={"traffic.source_pool": "192.0.2.250"})


def set_up_bridge(site):
    """A host of containers with br_netfilter: NAT, direct return, and floating addresses.

    The node itself is a backend of direct return. The other backends are behind a second bridge,
    which needs rules only for direct return behind BGP.
    """
    require_bridge_netfilter()
    for link in site.front, site.back:
        site.node.on(link).put_on_bridge(netfilter=True)
    for family in FAMILIES:
        site.create(site.backends[:1], family, config={"traffic.other_ports": "node"})
        direct_lab.create(site, [site.node, site.backends[0]], family)
        site.write("POST", "networks/lan/addresses", {"listen_address": site.free_address(family)})
    add_routed_network(site)
    direct_lab.create(site, site.backends[:1], address="198.18.0.1", network="routed")
    site.node.run("nft", "table ip raw { chain prerouting { type filter hook prerouting priority "
                  "raw; ip daddr 172.17.0.2 drop; }; }")  # As Docker has for each container.


def set_up_bgp(site):
    """NAT and direct return behind BGP."""
    add_routed_network(site)
    two = site.backends[:2]
    for family, prefix in zip(FAMILIES, ("198.18.0.", "2001:db8:ff::")):
        site.create(two, family, address=f"{prefix}1", network="routed")
        direct_lab.create(site, two, family, {"traffic.allow": ALLOWED}, f"{prefix}2", "routed")


NODES = {"plain": set_up_plain, "nat": set_up_nat, "bridge": set_up_bridge, "bgp": set_up_bgp}


def normalize_block(block):
    """Sorts the elements of a set, one on a line. Drops those that packets add, or that expire."""
    is_changing = re.search(r"(?m)^\t\t(flags .*(dynamic|timeout)|timeout )|^\tset port_order ",
                            block)

    def list_elements(match):
        elements = sorted(re.split(r",\s+", match[1].strip()),
                          key=lambda text: re.sub(r"\d+", lambda n: n[0].zfill(10), text))
        return "" if is_changing else "\t\telements = {\n%s\t\t}\n" % "".join(
            f"\t\t\t{element},\n" for element in elements)
    block = re.sub(r"counter packets \d+ bytes \d+", "counter", block)
    block = re.sub(r"\t# count \d+", "", block)  # Later releases of nft count the elements.
    return re.sub(r"(?s)\t\telements = \{(.*?)\}\n", list_elements, block)


def normalize(listing):
    """Removes what depends on packets, on time, and on the indexes of interfaces.

    nft lists tables, sets and chains in the order of their creation, so they are sorted by name.
    """
    listing = re.sub(r"(chain (?:bridge|ingress))_\d+_", r"\1_INDEX_", listing)
    tables = []
    for head, body in re.findall(r"(?ms)^(table .*?\n)(.*?)^\}\n", listing):
        blocks = re.findall(r"(?ms)^\t\w.*?^\t\}\n", body)
        assert "".join(blocks).split() == body.split(), body
        blocks.sort(key=lambda block: (block.startswith("\tchain"), block))
        tables.append(head + "\n".join(map(normalize_block, blocks)) + "}\n")
    return "".join(sorted(tables))


def read_ruleset(host):
    return normalize(host.run("nft", "list", "ruleset"))


def reprint(lab, ruleset):
    """Returns RULESET in the words of this machine's nft, because each release has its own."""
    empty = Namespace(lab, "empty")
    empty.ip(*(f"link add {name} type bridge" for name in ("eth0", "eth1", "br0", "br1")))
    empty.run("nft", "-f", "-", stdin=ruleset)
    return read_ruleset(empty)


def await_quiet(node):
    ruleset, previous = read_ruleset(node), None
    while ruleset != previous or not ruleset:
        time.sleep(QUIET_S)
        ruleset, previous = read_ruleset(node), ruleset
    return ruleset


def await_ruleset(site, name):
    path = TOP / f"test/traffic/rulesets/{name}.nft"
    if os.environ.get("UPDATE"):
        path.write_text(await_quiet(site.node))
    expected = reprint(site.lab, path.read_text())

    def attempt():
        found = read_ruleset(site.node)
        if found != expected:
            raise Failure("\n" + "".join(difflib.unified_diff(
                expected.splitlines(True), found.splitlines(True), path.name, "the kernel")))
        return True
    wait_for(f"the ruleset of {path.name}", attempt, COMMAND_PAUSE_S)


def start_node(keep, name):
    """Returns a site whose node has the ruleset of the file for NAME."""
    require("nft")
    site = keep(running_site(1, back=name == "bridge"))
    site.node.sysctl("net.ipv6.conf.all.forwarding", 1)  # So all kernels get the same rules.
    if not is_root():
        pytest.skip("in a user namespace, nft can't send so many rules")
    site.add_network()
    site.lab.await_serving()
    site.node.traffic.stop()  # The rules of a running daemon also depend on its earlier states.
    site.node.run(site.lab.build / "lbtrafficd", "--cleanup")
    NODES[name](site)
    site.node.traffic.start()
    await_ruleset(site, name)
    return site


@pytest.mark.parametrize("name", NODES)
def test_ruleset(keep_for_test, name):
    start_node(keep_for_test, name)


def test_start_deletes_retired_sets_and_chains(keep_for_test):
    """One name is the beginning of a declared one, and a set has the name of a declared chain.
    Release 0.5.0 has long_dns_ip.
    """
    site = start_node(keep_for_test, "bgp")
    site.node.traffic.stop()
    for family, hook in ("inet", "input"), ("netdev", "ingress device eth0"):
        site.node.run("nft", "-f", "-", stdin=f"""table {family} lbstate {{
            set held_i {{ type ipv4_addr; elements = {{ 192.0.2.1 }}; }}
            set arrive {{ type ipv4_addr; }}
            set long_dns_ip {{ type ipv4_addr; }}
            map retired {{ type ipv4_addr : verdict; elements = {{ 192.0.2.1 : jump retired }}; }}
            chain retired {{ ip saddr @held_i counter; }}
            chain retired_hook {{ type filter hook {hook} priority 7; ip saddr vmap @retired; }}
        }}
        add element {family} lbstate known_clients_ip {{ 198.18.0.1 . tcp . 80 . 192.0.2.7 }}
        """)
    site.node.traffic.start()
    await_ruleset(site, "bgp")
    for family in "inet", "netdev":
        assert "192.0.2.7" in site.node.run("nft", f"list set {family} lbstate known_clients_ip")


def test_rules_come_and_go_with_the_records(keep_for_test):
    """Open connections survive each of the loads. A record's first client is served."""
    def await_sets(*expected):
        """Each of the sets stands for a group of optional rules."""
        def attempt():
            found = set(re.findall(r"(?m)^\tset (\w+)", site.node.run(
                "nft", "--terse", "list table inet lbstate"))) & optional
            if found != set(expected):
                raise Failure(str(found))
            return True
        wait_for(f"the sets {expected}", attempt, COMMAND_PAUSE_S)
        connections.check()

    watch = "served_ip", "attempt_arrived_ip", "known_clients_ip", "transfers_ip"
    others = "held_ip6", "proven_udp_ip", "trace_denied_ip", "direct_ip", "doubted_ip"
    optional = {*watch, *others}
    require("nft")
    site = keep_for_test(running_site(1))
    site.add_network()
    create_for_tcp(site, site.backends[:1], {})
    site.await_backends("192.0.2.129", site.backends[0])
    connections = keep_for_test(Connections(site.client, ["192.0.2.129"], 80, 10))
    await_sets(*watch)

    site.node.lbctl("network", "set", "lan", "traffic.self_test=false")
    await_sets()
    site.node.lbctl("network", "set", "lan", "traffic.watch_clients=true")
    await_sets(*watch)
    site.node.lbctl("network", "set", "lan", "traffic.watch_clients=false",
                    "traffic.self_test=true")
    await_sets("served_ip")

    address = site.serve(site.backends[:1], "ipv6", config={"traffic.allow": ALLOWED, **CHECKED})
    site.create(site.backends[:1], config={"traffic.source": "client"})
    await_sets("served_ip", *others)
    assert ask(site.client, address, 80, UDP).source == address

    print("A firewall's table raw gets a base chain ahead of it.")
    assert "trace_entry" not in site.node.run("nft", "list chains")
    site.node.run("nft", "table inet wall { chain c { type filter hook prerouting priority raw; "
                  "ip saddr 203.0.113.9 drop; }; }")
    await_text("the chain", lambda: site.node.run("nft", "list chains"), "trace_entry")
    connections.check()

    print("A record that isn't watched gets no sample beside one that is.")
    site.node.lbctl("lb", "set", "lan", "192.0.2.129", "traffic.watch_clients=true")
    await_sets(*watch, *others)
    await_text("the set", lambda: site.node.run("nft", "list set inet lbstate unwatched_ip6"),
               address)
    for each in "192.0.2.129", address:
        assert ask(site.client, each, 80, TCP).source == each
    assert "192.0.2.129" in site.node.run("nft", "list set inet lbstate known_clients_ip")
    assert address not in site.node.run("nft", "list set inet lbstate known_clients_ip6")


class End:
    """One end of TCP connections. A kernel's timers would decide how many segments it sends."""

    def __init__(self, host, port, peer):
        host.run("nft", "table ip quiet { chain c { type filter hook output priority 0;"
                 " tcp flags rst drop; }; }")
        with host.entered():
            self.socket = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)
        host.lab.cleanup.enter_context(self.socket).settimeout(LIMIT_S)
        self.address, self.port, self.peer = host.ipv4, port, peer
        self.sequence = 0

    def send(self, receiver, flags, data=b""):
        """Returns when RECEIVER has the segment."""
        head = struct.pack("!HHIIBBH", self.port, self.peer[1], self.sequence,
                           receiver.sequence if flags & ACK else 0, 5 << 4, flags, 65535)
        summed = (socket.inet_aton(self.address) + socket.inet_aton(self.peer[0]) +
                  struct.pack("!HH", socket.IPPROTO_TCP, 20 + len(data)) + head + data)
        checksum = -int.from_bytes(summed, "big") % 0xffff
        self.socket.sendto(head + struct.pack("!HH", checksum, 0) + data, (self.peer[0], 0))
        self.sequence += len(data) + bool(flags & (SYN | FIN))
        packet, (source, _) = receiver.socket.recvfrom(1500)
        assert (packet[33], packet[40:]) == (flags, data)
        receiver.peer = (source, int.from_bytes(packet[20:22], "big"))


def count_met_rules(site, ruleset, address):
    """Returns the number of rules that each of some short connections meets in a copy of RULESET.

    The copy has a counter before each rule, and no element of it expires.
    """
    def add_counters(chain):
        return re.sub(r"(?m)^(?=\t\t(?!type ))", "meta l4proto tcp counter name met\n", chain[0])

    ruleset = re.sub(r"(?ms)^\tchain .*?^\t\}", add_counters, ruleset)
    ruleset = re.sub(r"timeout (\d+(d|h|ms|m|s))+", "timeout 1d", ruleset)
    node = site.lab.add_router("copy", 20)
    node.run("nft", "-f", "-", stdin="table inet lbstate { counter met { }; }\n" + ruleset)
    hosts = site.client, site.backends[0]
    site.servers[0].close()
    for host in hosts:
        host.ip(f"neighbour replace {address} lladdr {node.mac} dev eth0")
    client, server = End(hosts[0], 40000, (address, 80)), End(hosts[1], 8080, None)
    counts = []
    for _ in range(N_CONNECTIONS):
        client.port += 1
        client.send(server, SYN)
        server.send(client, SYN | ACK)
        client.send(server, ACK)
        client.send(server, ACK, b"question")
        server.send(client, ACK, b"answer")
        client.send(server, FIN | ACK)
        server.send(client, FIN | ACK)
        client.send(server, ACK)
        counter = node.run("nft", "reset counter inet lbstate met")
        counts.append(int(re.search(r"packets (\d+)", counter)[1]))
    return counts


def test_costs(keep_for_test):
    site = start_node(keep_for_test, "plain")
    ruleset = read_ruleset(site.node)
    n_threads = len(os.listdir(f"/proc/{site.node.traffic.process.pid}/task"))
    site.node.traffic.stop(signal.SIGKILL)  # Its health checks would count.
    met = count_met_rules(site, ruleset, "192.0.2.129")
    assert {
        "sets": ruleset.count("\n\tset "),
        "maps": ruleset.count("\n\tmap "),
        "rules that the first connection meets": met[0],
        "rules that a later connection meets": met[-1],
        "threads": n_threads,
        "timers in the source": sum(path.read_text().count("uv_timer_init(")
                                    for path in (TOP / "src/traffic").rglob("*.c")),
    } == COSTS
