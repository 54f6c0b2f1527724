"""Each remedy that changes the host, word for word, on a node as the packages run it.

The node has a firewall, an inner network, and a default route from router advertisements. Its
firewall has no forward filter, unless a row adds one. A row provokes a problem, and follows the
printed remedy. That must end the problem, serve the clients, and open or break nothing else.
"""
import contextlib
import itertools
import os
import platform
import re
import socket
import struct
import sys

import pytest

import direct_lab
from fixture import CHECKED, FAMILIES, ROUTES, TOP, await_text, blocks, running_site
from ipv6_forwarding import GUIDE, PER_INTERFACE, advertising, has_default_route
from lab import LIMIT_S, TWO_CAPABILITIES, Failure, has_bridge_netfilter, wait_for
from passage import repeating
from peers import Server
from recipes import UNPACKED, start_firewalld, start_ufw
from remedy_scene import BIND, NODE_SOURCE, WALL, Scene

PAUSE_S = 0.3
FILTER = "Forward only lbstate's connections"
WITHOUT_RAW = "setpriv", "--inh-caps=-all", "--bounding-set=-all,+net_admin"


def quoted(pattern, remedy):
    """Returns the text in quotes that begins with PATTERN."""
    found = re.search(f'["`]({pattern}[^"`]*)["`]', remedy)
    assert found, remedy
    return found[1]


def section(heading, remedy=None):
    """Returns the blocks below a HEADING of the guide, which REMEDY must name."""
    assert remedy is None or f'"{heading}" in {GUIDE}' in remedy, remedy
    return ["\n".join(block) for block in blocks(GUIDE, heading)]


def run_sysctl(scene, remedy):
    assert "/etc/sysctl.d" in remedy, "a reboot would undo it"
    scene.shell(quoted("sysctl -w ", remedy))


def restart_with_option(scene, remedy):
    scene.check_options = [re.search(r"--forwarding=own[\w-]*", remedy)[0]]
    scene.restart(*scene.check_options)


ROWS, SIGNS = [], set()


def row(sign, *arguments, read=Scene.read_status, words=None):
    """Adds a row. SIGN is a finding's code, or else words of the text that has the remedy.

    The row is a generator. It provokes the problem, gets the printed text from its `yield`, and
    follows that. WORDS stand for a code that READ doesn't show.
    """
    def add(steps):
        name = "-".join([steps.__name__, *map(str, arguments), read.__name__])
        SIGNS.add(sign)
        ROWS.append(pytest.param(words or sign, read, lambda scene: steps(scene, *arguments),
                                 id=name.replace("-read_status", "")))
        return steps
    return add


# -- Firewalls ---------------------------------------------------------------------------------

@row("firewall_drops_forwarded", "forward", "ipv4")
@row("firewall_drops_forwarded", "input", "ipv6")
@row("drops forwarded packets", "forward", "ipv6", read=Scene.read_check)
def nftables(scene, chain, family):
    scene.nft(f"chain inet wall {chain} {{ policy drop; }}")
    scene.create(family, scene.node if chain == "input" else scene.b1)
    rule = quoted("ct ", (yield))
    for each, word in zip(FAMILIES, (" ip ", " ip6 ")):
        scene.nft(f"insert rule inet wall {chain} " +
                  rule.replace("VIPS", ROUTES[f"{each}.routes"]).replace(" ip ", word))


@row("accept and track", read=Scene.read_check)
def before_translation(scene):
    scene.nft("add chain inet wall early { type filter hook prerouting priority raw; policy drop; }"
              "\nadd rule inet wall early iif lo accept"
              "\nadd rule inet wall early meta l4proto icmpv6 accept")
    address = scene.create()
    assert "listen addresses and backends" in (yield)
    scene.nft(f"add rule inet wall early ip daddr {address} accept\n"
              f"add rule inet wall early ip saddr {scene.b1.ipv4} accept")


@row("firewall_drops_forwarded")
def docker(scene):
    """The administrator keeps a published port from the neighbours."""
    scene.node.ip("link add docker0 up type bridge", "address add 172.17.0.1/16 dev docker0")
    scene.node.run("iptables-nft-restore", stdin=(TOP / "test/traffic/docker.rules").read_text())
    scene.shell(f"iptables-nft -t nat -A DOCKER -p tcp --dport 2223 -j DNAT"
                f" --to {scene.b1.ipv4}:8080; sysctl -w net.ipv4.ip_forward=1")
    scene.create()
    rule = quoted("-m ", (yield)).replace("VIPS", ROUTES["ipv4.routes"])
    scene.shell(f"iptables-nft -I FORWARD {rule}")
    assert [line.startswith("This host lacks nothing") for line in scene.read_check()] == [True]


def require_firewalls():
    if not UNPACKED.exists():
        pytest.skip(f"{UNPACKED} is missing: contrib/setup makes it")


@row("port_backends_offline")
def backend_limits_the_rate(scene):
    require_firewalls()
    shell = start_ufw(scene.site, scene.b1)
    shell("ufw limit 8080/tcp; ufw allow 8080/udp")
    scene.create(config={**NODE_SOURCE, **CHECKED})
    assert "exempt the nodes" in (yield)
    command, = section("Exempt the nodes from a backend's rate limit")
    shell(command.replace("192.0.2.0/24", str(scene.site.back.ipv4)))


@row("firewall_drops_service_requests", "ufw", "ipv4")
@row("firewall_drops_service_requests", "firewall-cmd", "ipv6")
def floating_address(scene, command, family):
    require_firewalls()
    scene.nft("delete table inet wall; delete table inet other")
    shell = (start_ufw if command == "ufw" else start_firewalld)(scene.site)
    address = scene.site.free_address(family)
    scene.site.write("POST", "networks/lan/addresses",
                     {"listen_address": address, "config": {"traffic.ports": "80"}})
    scene.clients.append((scene.site.client, address, 80, None))
    shell(quoted(command, (yield)))


@row("reload_resets_connections")
def reload(scene):
    scene.create()
    scene.await_served()
    scene.nft("flush ruleset\n" + WALL)
    assert f"the table keep_nat of {GUIDE}" in (yield)
    scene.nft("flush ruleset\n" + WALL + section("Reload without losing packets")[0])


@row("saved_firewall_has_lbstate", "sysconfig/nftables.conf", read=Scene.read_check,
     words="includes lbstate's tables")
@row("saved_firewall_has_lbstate", "nftables/saved.nft", read=Scene.read_check,
     words="includes lbstate's tables")
def saved_on_rhel(scene, name):
    for folder in "sysconfig", "nftables":
        (scene.etc / folder).mkdir()
    (scene.etc / "sysconfig/nftables.conf").write_text('include "/etc/nftables/*.nft"\n')
    (scene.etc / name).write_text(
        WALL + "table netdev lbstate {\n\tchain c {\n"
        '\t\ttype filter hook ingress device "eth0" priority 0;\n\t}\n}\n')
    scene.create()
    remedy = yield
    assert f"The file /etc/{name} " in remedy
    scene.shell(section("Save the firewall", remedy)[-1].replace("/etc/nftables.conf",
                                                                 str(scene.etc / name)))
    assert (scene.etc / name).read_text() == WALL


# -- Forwarding --------------------------------------------------------------------------------

@row("does not forward IPv4")
@row("IP forwarding is off", read=Scene.read_check)
def forwarding_left_to_the_host(scene):
    scene.check_options = ["--forwarding=host"]
    scene.restart(*scene.check_options)
    scene.create()
    restart_with_option(scene, (yield))


@row("for any neighbour", "ipv4", read=Scene.read_check)
@row("for any neighbour", "ipv6", read=Scene.read_check)
def host_routes(scene, family):
    """A router is healthy. In the case for IPv6, the firewall filters only IPv4."""
    scene.sysctl("net.ipv4.ip_forward=1")
    if family == "ipv6":
        scene.sysctl("net.ipv6.conf.eth0.accept_ra=2", "net.ipv6.conf.all.forwarding=1")
        scene.nft(section(FILTER)[0].replace("table inet", "table ip"))
    scene.create(family)
    remedy = yield
    assert f"routes IPv{family[-1]} from eth0 to eth1" in remedy
    assert scene.read_check()[0].startswith("This host lacks nothing")
    scene.await_served()
    wait_for("a clean status", lambda: scene.read_status() == [])
    scene.nft(section(FILTER, remedy)[0])


@row("IPv4 VIPs with NAT fail", read=Scene.read_check)
def ipv4_off_at_boot(scene):
    (scene.settings / "99-hardening.conf").write_text("net.ipv4.ip_forward = 0\n")
    yield from forwarding_left_to_the_host(scene)


@row("does not forward IPv6")
@row("IPv6 NAT needs", read=Scene.read_check)
def old_kernel(scene):
    if os.path.exists(PER_INTERFACE):
        (empty := scene.etc / "empty").touch()
        scene.check_wrapper = ["sh", "-c", BIND, empty, PER_INTERFACE]
    scene.hide_force_forwarding()
    scene.create("ipv6")
    restart_with_option(scene, (yield))


@row("IPv6 VIPs with NAT fail", read=Scene.read_check)
def ipv6_off_at_boot(scene):
    file = scene.settings / "99-hardening.conf"
    file.write_text("net.ipv6.conf.all.forwarding = 0\n")
    scene.check_options = ["--forwarding=host"]
    scene.restart(*scene.check_options)
    scene.create("ipv6")
    option, commands = section("Forward IPv6", (yield))
    scene.nft(section(FILTER)[0])
    scene.shell(commands)
    file.write_text(commands.rpartition("sysctl -w ")[2] + "\n")


@row("forwarding_off")
def one_interface_off(scene):
    scene.sysctl("net.ipv4.ip_forward=1", "net.ipv4.conf.eth1.forwarding=0")
    scene.create()
    remedy = yield
    scene.nft(section(FILTER, remedy)[0])
    run_sysctl(scene, remedy)


@row("filter_drops_routed")
def vpn(scene):
    link = scene.site.lab.add_link("far")
    cable, peer = scene.node.attach(link), scene.site.lab.add_host("peer", 50, link)
    peer.route(cable)
    scene.create()
    scene.await_served()
    scene.clients.append((peer, scene.b1.ipv4, 8080, None))
    scene.restart(re.search(r"--route-for=NAME", (yield))[0].replace("NAME", cable.name))


@row("ipv6_unfiltered")
@row("ipv6_unfiltered", read=Scene.read_check, words="no firewall keeps")
def ipv6_routes_for_all(scene):
    scene.hide_force_forwarding()
    scene.sysctl("net.ipv6.conf.eth0.accept_ra=2", "net.ipv6.conf.all.forwarding=1")
    scene.create("ipv6")
    remedy = yield
    run_sysctl(scene, remedy)
    restart_with_option(scene, remedy)


@row("ipv6_ignores_router")
@row("ipv6_ignores_router", read=Scene.read_check, words="ignores router advertisements")
def ipv6_without_advertisements(scene):
    scene.nft(section(FILTER)[0])
    scene.sysctl("net.ipv6.conf.all.forwarding=1")
    scene.create("ipv6")
    run_sysctl(scene, (yield))


@row("br_netfilter_drops")
def bridge(scene):
    if not has_bridge_netfilter():
        pytest.skip("The module br_netfilter isn't loaded")
    node = scene.node
    node.traffic.stop()
    node.on(scene.site.front).put_on_bridge(netfilter=True)
    node.ip("route flush cache", "link set eth0 down", "link set eth0 up")
    # No rule may jump to a chain with a hook. So the kernel refuses just the rules for bridges.
    scene.nft("add table inet lbstate; delete table inet lbstate; add table inet lbstate\n"
              "add chain inet lbstate reveal { type filter hook input priority 0; }")
    scene.create()
    scene.node.traffic.start()
    run_sysctl(scene, (yield))


# -- rp_filter ---------------------------------------------------------------------------------

@row("rp_filter_drops_requests", "requests", "numbered")
@row("rp_filter_drops_answers", "answers", "numbered")
@row("rp_filter_drops_some", "some", "numbered")
@row("rp_filter_drops_requests_unnumbered", "requests", "unnumbered")
@row("rp_filter_drops_answers_unnumbered", "answers", "unnumbered")
@row("rp_filter_drops_some_unnumbered", "some", "unnumbered")
def rp_filter(scene, dropped, kind):
    """A second router is on both links. Packets come through eth0 whose way back is eth1."""
    site, node = scene.site, scene.node
    router = scene.add_host("second", 253, site.front, site.back)
    if kind == "unnumbered":
        site.write("PATCH", "networks/lan", {"config": {"parent": "eth0"}})
        node.ip(f"address add {node.ipv4}/32 dev lo", f"address delete {node.ipv4}/24 dev eth0",
                f"route add {site.front.ipv4} dev eth0 src {node.ipv4}")
    if dropped == "answers":
        scene.b1.ip(f"route add {ROUTES['ipv4.routes']} via {router.on(site.back).ipv4}")
        scene.create(config={"traffic.source": "listen"})
    else:
        router.ip("address add 203.0.113.1/32 dev lo")
        node.ip(f"route add 203.0.113.1 via {router.on(site.back).ipv4}")
        address = scene.create(client=router, source="203.0.113.1")
        if dropped == "some":
            scene.clients.append((site.client, address, 80, None))
            scene.await_served()
    scene.sysctl("net.ipv4.conf.all.rp_filter=1")
    remedy = yield
    if kind == "unnumbered":
        scene.shell(section("Keep rp_filter on the other interfaces", remedy)[0])
    run_sysctl(scene, remedy)
    assert scene.read_rp_filter("eth1") == 1


# -- Direct return -----------------------------------------------------------------------------

def route_replies(scene, family, remedy=None):
    """The guide's examples have other listen addresses."""
    rules, ipv4_command = section("Route the replies of DSR", remedy)
    rules = rules.replace("192.0.2.80/28", ROUTES["ipv4.routes"])
    rules = rules.replace("2001:db8::80/124", ROUTES["ipv6.routes"])
    scene.nft(section(FILTER)[0].replace("ct status dnat accept",
                                         f"ct status dnat accept\n{rules}"))
    scene.shell(ipv4_command if family == "ipv4" else section("Forward IPv6")[1])


@row("dsr_gateway_forwarding_off", "ipv4", "alone")
@row("dsr_gateway_forwarding_off", "ipv4", "beside-nat")
@row("dsr_gateway_forwarding_off", "ipv6", "beside-nat")
def gateway(scene, family, company):
    if company == "beside-nat":
        scene.hide_force_forwarding()
        scene.restart("--forwarding=own-ipv6")
        scene.create(family)
        scene.await_served()
    scene.create_direct(family)
    remedy = yield
    scene.restart()
    # Without the option, lbtrafficd switches its own forwarding off once it has the records.
    wait_for("the end of the forwarding", lambda: scene.node.run(
        "sysctl", "-n", "net.ipv6.conf.all.forwarding").strip() == "0")
    route_replies(scene, family, remedy)


@row("dsr_gateway_rp_filter")
def gateway_with_rp_filter(scene):
    route_replies(scene, "ipv4")
    scene.sysctl("net.ipv4.conf.all.rp_filter=1")
    scene.create_direct()
    run_sysctl(scene, (yield))
    assert scene.read_rp_filter("eth0") == 1


@row("dsr_gateway_has_address")
def gateway_with_address(scene):
    route_replies(scene, "ipv4")
    address = scene.create_direct(host=scene.node)
    scene.nft(f"add rule inet wall input ip daddr {address} accept")
    direct_lab.set_backends(scene.site, address,
                            *map(direct_lab.direct_backend, (scene.node, scene.b1)))
    run_sysctl(scene, (yield))
    direct_lab.await_backends(scene.site.client, address, scene.node, scene.b1)


@row("dsr_flush_policy_disabled", "conf.eth0.disable_policy")
@row("dsr_flush_with_marks", "tcp_fwmark_accept")
def barrier(scene, setting):
    scene.sysctl(f"net.ipv4.{setting}=1")
    address = scene.create_direct(host=scene.node)
    scene.nft(f"add rule inet wall input ip daddr {address} accept")
    remedy = yield
    assert setting.rpartition(".")[2] in remedy and "/etc/sysctl.d" in remedy
    scene.sysctl(f"net.ipv4.{setting}=0")


# -- Interfaces --------------------------------------------------------------------------------

def create_far(scene, family, config):
    """Creates a load balancer in a network outside the node's subnets."""
    prefix, size = ("198.18.0.", 24) if family == "ipv4" else ("2001:db8:ff::", 64)
    scene.site.write("POST", "networks", {"name": "far", "type": "lan", "config": {
        f"{family}.routes": f"{prefix}0/{size}", **config}})
    address = scene.site.create([scene.b1], family, config=NODE_SOURCE, address=f"{prefix}80",
                                network="far")
    scene.clients.append((scene.site.client, address, 80, None))


@row("add an address")
def other_subnet(scene):
    scene.site.client.ip("route add 198.18.0.0/24 dev eth0")
    create_far(scene, "ipv4", {})
    assert "198.18.0.0/24" in (yield)
    scene.node.ip("address add 198.18.0.11/24 dev eth0")


@row("towards the router")
def bgp_without_uplink(scene):
    create_far(scene, "ipv4", {"traffic.announce": "bgp"})
    assert "set the network's parent" in (yield)
    scene.node.lbctl("network", "set", "far", "parent=eth0")


@row("add any address")
def floating_address_alone(scene):
    link = scene.site.lab.add_link("bare")
    cable, peer = scene.node.attach(link), scene.add_host("peer", 50, link)
    scene.node.ip(f"address delete {cable.ipv4}/24 dev {cable.name}")
    address = str(link.ipv4[200])
    scene.nft(f"add rule inet wall input ip daddr {address} tcp dport 80 accept")
    scene.site.write("POST", "networks", {"name": "bare", "type": "lan", "config": {
        "ipv4.routes": f"{address}/32", "parent": cable.name}})
    scene.site.write("POST", "networks/bare/addresses", {"listen_address": address})
    scene.clients.append((peer, address, 80, None))
    assert cable.name in (yield)
    scene.node.ip(f"address add {cable.ipv4}/24 dev {cable.name}")


@row("Rename that interface")
def name_of_a_bridge_is_taken(scene):
    scene.node.ip("link add lbstate0 type veth peer name other")
    create_far(scene, "ipv4", {"traffic.announce": "bgp", "parent": "eth0"})
    assert "The interface lbstate0 " in (yield)
    scene.node.ip("link set lbstate0 name renamed")
    await_text("the offers", lambda: scene.node.run("ip", "address"), "198.18.0.80/32")


@row("disable_ipv6")
def new_interfaces_lack_ipv6(scene):
    scene.sysctl("net.ipv6.conf.default.disable_ipv6=1")
    create_far(scene, "ipv6", {"traffic.announce": "bgp", "parent": "eth0"})
    run_sysctl(scene, (yield))
    await_text("the offers", lambda: scene.node.run("ip", "address"), "2001:db8:ff::80/128")
    assert scene.node.run("sysctl", "-n", "net.ipv6.conf.default.disable_ipv6") == "1\n"


# -- The process -------------------------------------------------------------------------------

@row("run it as root", read=Scene.read_start)
@row("run it as root", read=Scene.read_check)
def without_capability(scene):
    traffic = scene.node.traffic
    as_root = traffic.command[len(TWO_CAPABILITIES):]
    traffic.stop()
    traffic.command, scene.check_wrapper = (*WITHOUT_RAW, *as_root), WITHOUT_RAW
    scene.create()
    assert "CAP_NET_RAW" in (yield)
    traffic.command, scene.check_wrapper = as_root, []
    scene.node.traffic.start()


@row("stop it first", read=Scene.read_start)
def started_twice(scene):
    scene.node.traffic.stop()
    stray = scene.node.spawn("stray", *scene.node.traffic.command)
    scene.create()
    scene.await_served()
    assert f"as process {stray.pid}:" in (yield)
    stray.terminate()
    assert stray.wait(LIMIT_S) == 0
    scene.node.traffic.start()


# -- The kernel --------------------------------------------------------------------------------

@row("nf_conntrack_tcp_loose", read=Scene.read_check)
def strict_tracking(scene):
    scene.sysctl("net.netfilter.nf_conntrack_tcp_loose=0")
    scene.create()
    run_sysctl(scene, (yield))


@row("nflog_missing", 27746, "hash")
@row("nflog_missing_for_balance", 27747, "least-connections")
def other_listener(scene, group, balance):
    netlink_netfilter, configure_log, request_with_ack, command, bind = 12, 0x401, 5, 1, 1
    scene.node.traffic.stop()
    with scene.node.entered():
        listener = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, netlink_netfilter)
    with listener:
        listener.send(struct.pack("=IHH10x", 28, configure_log, request_with_ack) +
                      struct.pack("!H", group) + struct.pack("=HHB3x", 5, command, bind))
        assert struct.unpack_from("=i", listener.recv(100), 16) == (0,)
        scene.node.traffic.start()
        create_for_two(scene, {"traffic.balance": balance} if balance != "hash" else {})
        remedy = yield
    assert f"group {group}" in remedy and "stop any other listener" in remedy
    scene.restart()


def create_for_two(scene, config):
    """Least connections needs a choice. Both backends are b1."""
    scene.enter_context(Server(scene.b1, 8081))
    address = scene.create(config={**NODE_SOURCE, **config})
    scene.site.set_backends(address, *(
        {"name": f"at{port}", "target_address": scene.b1.ipv4, "target_port": port}
        for port in ("8080", "8081")))


@row("nflog_missing", "traffic.watch_clients", "true")
@row("nflog_missing_for_balance", "traffic.balance", "least-connections")
@row("labels_missing", "traffic.close_offline", "true")
@row("labels_missing", "traffic.other_ports", "node")
def small_kernel(scene, key, value):
    """A set of another type makes lbtrafficd's tests of the kernel fail, as missing modules do."""
    scene.node.traffic.stop()
    scene.nft("add table inet lbstate_test; add set inet lbstate_test test { type ether_addr; }")
    scene.node.traffic.start()
    create_for_two(scene, {key: value, **({"healthcheck": "true"} if "offline" in key else {})})
    scene.await_served()
    assert re.search("Load the modules|Use a kernel", (yield))
    scene.nft("delete table inet lbstate_test")
    scene.restart()


# Runs a command that gets no socket of NETLINK_SOCK_DIAG. The first argument is socket()'s number.
WITHOUT_DIAG = """
import ctypes, os, socket, struct, sys
load, if_equal, result, fail, allow, sock_diag = 0x20, 0x15, 6, 0x50000, 0x7fff0000, 4
steps = [(load, 0, 0, 0), (if_equal, 0, 5, int(sys.argv[1])),
         (load, 0, 0, 16), (if_equal, 0, 3, socket.AF_NETLINK),
         (load, 0, 0, 32), (if_equal, 0, 1, sock_diag),
         (result, 0, 0, fail | 93), (result, 0, 0, allow)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
set_seccomp, as_filter = 22, 2
assert ctypes.CDLL(None).prctl(set_seccomp, as_filter,
                               struct.pack("HP", len(steps), ctypes.addressof(code))) == 0
os.execvp(sys.argv[2], sys.argv[2:])
"""


@row("bgp_sessions_unknown")
def kernel_without_diag(scene):
    number = {"x86_64": 41, "aarch64": 198}.get(platform.machine())
    if number is None:
        pytest.skip("The number of socket() on this processor isn't known")
    traffic, usual = scene.node.traffic, scene.node.traffic.command
    traffic.command = (sys.executable, "-c", WITHOUT_DIAG, number, *usual)
    scene.restart()
    scene.create()
    scene.site.write("POST", "networks", {"name": "far", "type": "lan", "config": {
        "traffic.announce": "bgp", "parent": "eth0", "ipv4.routes": "198.18.0.0/24"}})
    assert "Load the module tcp_diag" in (yield)
    traffic.command = usual
    scene.restart()


# -- The tests ---------------------------------------------------------------------------------

@pytest.fixture
def scene(keep_for_test):
    site = keep_for_test(advertising(keep_for_test(running_site(1, back=True))))
    scene = keep_for_test(Scene(site))
    scene.node.traffic.start()
    return scene


@pytest.mark.parametrize("sign, read, make_steps", ROWS)
def test_remedy(scene, sign, read, make_steps):
    def await_problem(is_wanted):
        def attempt():
            lines = read(scene)
            found = [line for line in lines if re.search(rf"\b{sign}\b", line)]
            if bool(found) != is_wanted:
                raise Failure("\n".join(lines))
            return found or True
        return wait_for(f"{'the' if is_wanted else 'the end of the'} problem", attempt, PAUSE_S)

    with contextlib.closing(make_steps(scene)) as steps:
        next(steps)
        with repeating(scene.knock):
            text = await_problem(True)[0]
            before = scene.read_setup()
            with pytest.raises(StopIteration):
                steps.send(text)
            scene.await_served()
            await_problem(False)
    scene.await_served()
    assert scene.find_openings() == []
    wait_for("the default route", lambda: has_default_route(scene.site))
    assert {line for line in before - scene.read_setup()
            if not re.search("lbstate_test|set test|ether_addr", line)} == set()


def test_openings_are_noticed(scene):
    """The obvious commands open the host."""
    scene.sysctl("net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
    scene.nft("insert rule inet wall input ct status dnat accept")
    expected = {(getattr(host, family), port) for family in FAMILIES
                for host, port in ((scene.b1, 8080), (scene.node, 2222))}
    wait_for("the openings", lambda: set(scene.find_openings()) > expected)


# The findings without a row, and why.
WITHOUT_ROW = {
    "nf_conntrack_max belongs to the whole machine":
        "conntrack_full conntrack_filling_up share_of_flows_used_up",
    "it needs another kernel or module; timeouts.py provokes the first":
        "timeouts_ignored dsr_flush_without_xfrm",
    "it needs systemd, or a reboot with Docker":
        "docker_filter_off local_check_unreported holder_lbtrafficd_unheard "
        "holder_lbtrafficd_silent holder_lbtrafficd_lost no_holder_without_lbtrafficd "
        "no_offer_without_lbtrafficd lbtrafficd_stopped",
    "it needs FRR; bgp.py provokes it, and serves clients with that route": "offer_hidden_by_lo",
}
# These only read, change records or the cluster, or are what the remedy advises against.
HARMLESS = re.compile(r"`(lbctl|journalctl|lbtrafficd --check|lbtrafficd-check|ss|tc -s|nft list"
                      r"|nft monitor|iptables-save|ip route get|flush ruleset)\b[^`]*`"
                      r'|["`](ip rule|packet too big|A state directory is lost)["`]')
CHANGES_HOST = re.compile(r'["`]|sysctl|\bnet\.|module|CONFIG_|--route-for|--forwarding|' + GUIDE)


def test_each_remedy_that_changes_the_host_has_a_row():
    table = (TOP / "src/rules/traffic/finding_table.h").read_text()
    table = re.sub(r'(?<!\\)"\s*\n\s*"', "", table)
    remedies = dict(re.findall(r'(?ms)^ROW\(\w+,\s+"(\w+)".*?"((?:[^"\\]|\\.)*)"\)$', table))
    assert len(remedies) == table.count("\nROW(")
    needed = {code for code, remedy in remedies.items()
              if CHANGES_HOST.search(HARMLESS.sub("", remedy.replace('\\"', '"')))}
    excused = set(" ".join(WITHOUT_ROW.values()).split())
    assert needed - SIGNS == excused
    assert [code for code, remedy in remedies.items()
            if re.search(r"sysctl -w|\bnet\.", remedy) and "/etc/sysctl.d" not in remedy] == []


# Words of the other texts without a row, and why.
TEXTS_WITHOUT_ROW = {
    "nf_conntrack_max belongs to the whole machine": ["The table of connection tracking has"],
    "it needs another kernel, or one that can't load a module": [
        "the modules nf_tables", "module nf_conntrack_netlink", "load the module nft_fwd_netdev",
        "needs the module nft_fwd_netdev", "CONFIG_NF_CONNTRACK_TIMEOUT", "the module bridge"],
    "it is a part of a text that has a row": [
        "ufw allow", "firewall-cmd", "at each boot: %s", "the NFLOG group 27746"],
    "it needs a router with BGP; offers.py pauses BIRD": ["Start BIRD or FRR"],
    "it concerns the program that has an address before a take-over": [
        "Start the other program", "Stop that program", "Add a VIP"],
    "it concerns the backends or their service": [
        "Run on the backend", "Raise that MTU", "interface-automatic"],
    "it changes nothing on the host": [
        "This host lacks nothing.", "then forwards only", "Can't judge the host's",
        "Can't read the network", "Can't read the firewall's", "--notify can't run", "--help",
        "Cleaning up without", "--check` there", "Add one with", "no NAT rule in"],
    "it is input for nft": ["add table", "delete %s %s"],
}
CHECK_FILES = "main.c", "host_commands.c", "firewall_check.c"
ORDER = re.compile(r"(?i)(^|[.:;] |, (and|or) )(run|(re)?start|stop|load|add|raise|lower|rename|"
                   r"delete|remove|install|enable|disable|switch|bring) ")


def read_texts():
    """Yields the file's name and each sentence in the strings of lbtrafficd and of the status."""
    token = re.compile(r"""(?s)/\*.*?\*/|[sS]tatic_assert\(.*?\);|'(?:[^'\\]|\\.)'|"""
                       r"""((?:"(?:[^"\\]|\\.)*"[\s\\]*)+)""")
    for folder in "src/traffic", "src/status":
        for path in (TOP / folder).rglob("*.[ch]"):
            for strings in token.findall(path.read_text()):
                text = "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', strings)).replace('\\"', '"')
                if text.count(" ") >= 3 and path.name != "options.c":
                    yield path.name, text


def test_each_line_of_check_and_each_refusal_has_a_row():
    """These texts aren't in the table of findings. Each text of --check counts."""
    texts = {text for name, text in read_texts() if name in CHECK_FILES or ORDER.search(text) or
             CHANGES_HOST.search(HARMLESS.sub("", text))}
    untried = {text for text in texts if not any(sign in text for sign in SIGNS)}
    excuses = list(itertools.chain(*TEXTS_WITHOUT_ROW.values()))
    assert {text for text in untried if not any(words in text for words in excuses)} == set()
    assert [words for words in excuses if sum(words in text for text in untried) != 1] == []
    assert [text for text in texts if "sysctl -w" in text and "/etc/sysctl.d" not in text] == []
