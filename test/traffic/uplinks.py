"""One node with two uplinks to two routers, and a management link that has the default route.

The sessions are unnumbered and have no BFD. Each router has a client behind it.
"""
import re
import time
import types

import pytest

import direct_lab
from bgp_lab import ROUTES, await_status, read_status
from fixture import CHECKED, COMMAND_PAUSE_S, FAMILIES, await_text, backend
from lab import running_lab, wait_for
from passage import knock, repeating
from peers import TCP, Server, ask, await_answer, await_outcomes, knocking, outcome
from routing import PATIENT_BFD_MS, Bird, read_example

ADDRESSES = {"ipv4": "198.18.0.1", "ipv6": "2001:db8:ff::1"}
FILTER_PAUSE_S = 1  # Between two readings of lbtrafficd.
ROUTER = """
router id 10.254.0.{number};
protocol device {{}}
protocol kernel {{ ipv4 {{ export all; }}; }}
protocol kernel {{ ipv6 {{ export all; }}; }}
protocol bgp node {{
    local as 65000; neighbor {peer} as 65001; interface "eth0";
    error wait time 1, 2; connect delay time 1; connect retry time 2;
    ipv4 {{ extended next hop on; import all; export none; }}; ipv6 {{ import all; export none; }};
}}
"""
SESSION = """
protocol bgp {device} from uplink {{
    neighbor {peer} as 65000; interface "{device}";
    ipv4 {{ extended next hop on; import none; export filter offers; }};
    ipv6 {{ import none; export filter offers; }};
}}
"""
START = "router id 10.254.0.{}; protocol device {{}}"
NUMBERED = """
protocol bgp {{
    local {0} as 65001; neighbor {1} as 65001;
    error wait time 1, 2; connect delay time 1; connect retry time 2;
    ipv4 {{ import none; export none; }};
}}
"""


KERNEL = "protocol kernel { merge paths on; ipv4 { export all; }; }"
TO_NODE = """
protocol bgp {{
    local {0} as 65000; neighbor {1} as 65001; hold time 3;
    error wait time 1, 2; connect delay time 1; connect retry time 2;
    ipv4 {{ import all; export none; }};
}}
"""
TO_ROUTER = """
protocol bgp from uplink {{
    neighbor {0} as 65000;
    ipv4 {{ import none; export filter offers; }};
}}
"""


def link_local(interface):
    return re.search(r"fe80::[\w:]+", interface.host.run("ip", "address", "show",
                                                         interface.device))[0]


@pytest.fixture(scope="module")
def net(keep):
    lab = keep(running_lab())
    links = [lab.add_link(name) for name in ("left", "right")]
    node, = lab.add_cluster(1, links=[lab.lan, *links])
    node.route(lab.add_host("management", 254).on(lab.lan))
    b1 = lab.add_host("b1", 4)
    Server(b1, 8080)
    config = read_example("bird.conf", PATIENT_BFD_MS).split("\nprotocol bgp ")[0]
    uplinks = []
    for number, link in enumerate(links, 251):
        outside = lab.add_link(f"beyond-{link}")
        router = lab.add_router(f"router-{link}", number, link, outside)
        client = lab.add_host(f"client-{link}", number - 150, outside)
        client.route(router.on(outside))
        own, peer = node.on(link), link_local(router.on(link))
        node.ip(*own.address_commands("delete"),
                f"route add {outside.ipv4} via inet6 {peer} dev {own.device}",
                f"route add {outside.ipv6} via {peer} dev {own.device}")
        config += SESSION.format(device=own.device, peer=peer)
        uplinks.append(types.SimpleNamespace(
            cable=own, client=client,
            bird=Bird(router, config=ROUTER.format(number=number, peer=link_local(own)))))
    Bird(node, config=config)
    node.request("POST", "/2.0/networks", {"name": "lan", "type": "lan",
                                           "config": {**ROUTES, "traffic.announce": "bgp"}})
    for family in FAMILIES:
        node.request("POST", "/2.0/networks/lan/load-balancers", {
            "listen_address": ADDRESSES[family],
            **direct_lab.targets([backend(b1, family)], "80")})
    return types.SimpleNamespace(lab=lab, node=node, uplinks=uplinks)


def await_served(*uplinks):
    for uplink in uplinks:
        for address in ADDRESSES.values():
            await_outcomes(uplink.client, address, 80, {"b1"})


def test_link_to_a_route_reflector_is_no_uplink(keep_for_test):
    """It comes first, so that the shared network doesn't run beside its own."""
    def await_offer(*words):
        await_text("lb check", lambda: node.attempt(
            lab.build / "lbctl", "--socket", node.socket, "lb", "check", "lan",
            ADDRESSES["ipv4"]).stdout, *words)

    def use_sessions(*pairs):
        """Each of PAIRS has the node's address and the peer's."""
        birds[0].config.write_text(START.format(1) + "".join(
            NUMBERED.format(*pair) for pair in pairs))
        birds[0].ask("configure")
        wait_for("the sessions", lambda: birds[0].ask("show protocols").count("Established") ==
                 len(pairs))

    def await_withdrawal_without_cable():
        await_offer("offers the address as preferred")
        front.pull_cable()
        await_status(node, "unserved", "No member announces the address", "eth0 has no carrier")
        front.plug_in()

    lab = keep_for_test(running_lab())
    management = lab.add_link("management")
    node, = lab.add_cluster(1, links=[lab.lan, management])
    front, back = node.on(lab.lan), node.on(management)
    router, reflector = lab.add_host("router", 254), lab.add_host("reflector", 253, management)
    node.route(router.on(lab.lan))
    Server(reflector, 8080)
    reflector.ip("address add 10.9.9.9/32 dev lo")
    node.ip(f"route add 10.9.9.9 via {reflector.ipv4}")
    far, near = (back.ipv4, "10.9.9.9"), (back.ipv4, reflector.ipv4)
    usual = node.ipv4, router.ipv4
    birds = [Bird(node, config=START.format(1) + NUMBERED.format(*far)),
             Bird(reflector, config=START.format(2) + NUMBERED.format(*reversed(far))),
             Bird(router, config=START.format(3) + NUMBERED.format(*reversed(usual)))]
    node.request("POST", "/2.0/networks", {"name": "lan", "type": "lan",
                                           "config": {**ROUTES, "traffic.announce": "bgp"}})
    node.request("POST", "/2.0/networks/lan/load-balancers", {
        "listen_address": ADDRESSES["ipv4"], **direct_lab.targets([backend(reflector)], "80")})
    await_withdrawal_without_cable()
    node.lbctl("network", "set", "lan", "parent=eth0")
    await_withdrawal_without_cable()

    print("The reflector is on the management link itself.")
    birds[1].config.write_text(START.format(2) + NUMBERED.format(*reversed(near)))
    birds[1].ask("configure")
    use_sessions(near)
    node.traffic.stop()
    node.traffic.start()
    await_withdrawal_without_cable()

    print("Both links have a neighbour, so they are two uplinks.")
    use_sessions(near, usual)
    node.traffic.stop()
    node.traffic.start()
    await_offer("offers the address as preferred")
    use_sessions(near)
    front.pull_cable()
    await_text("the node's link", lambda: node.run("ip", "link", "show", "eth0"), "NO-CARRIER")
    await_offer("offers the address as preferred")
    await_status(node, "served")


def make_pair(lab, announce, config):
    """Two nodes with two uplinks to one router, and a load balancer. The members and the backend
    share the LAN. Returns the router and the links, and the holder before the other node."""
    links = [lab.add_link(name) for name in ("left", "right")]
    nodes = lab.add_cluster(2, links=[lab.lan, *links])
    router = lab.add_router("router", 254, *links)
    b1 = lab.add_host("b1", 4)
    Server(b1, 8080)
    Bird(router, config=START.format(254) + KERNEL + "".join(
        TO_NODE.format(router.on(link).ipv4, node.on(link).ipv4)
        for node in nodes for link in links))
    for host in (router, *nodes):
        host.sysctl("net.ipv4.conf.all.rp_filter", 2)
    for node in nodes:
        Bird(node, config=read_example("bird.conf", PATIENT_BFD_MS).split("\nprotocol bgp ")[0] +
             "".join(TO_ROUTER.format(router.on(link).ipv4) for link in links))
    holder = nodes[0]
    holder.request("POST", "/2.0/networks", {"name": "lan", "type": "lan", "config": {
        "ipv4.routes": ROUTES["ipv4.routes"], "traffic.announce": announce}})
    holder.request("POST", "/2.0/networks/lan/load-balancers", {
        "listen_address": ADDRESSES["ipv4"], "config": {**config, "traffic.prefer": holder.name},
        **direct_lab.targets([backend(b1)], "80")})
    await_text("the holder", lambda: holder.lbctl("status"), f"{ADDRESSES['ipv4']}: {holder.name} ")
    return router, links, *nodes


def test_dead_uplink_of_the_holder_fails_only_with_its_default_route(keep_for_test):
    router, (left, right), holder, tester = make_pair(keep_for_test(running_lab()), "bgp", CHECKED)
    cause = f"answers reach its other uplink, but not its address {tester.on(left).ipv4}"
    holder.on(left).cut_off()
    for link, gateway, verdict in ((left, router.on(left).ipv4, "unserved"),
                                   (right, router.on(right).ipv4, "served"),
                                   (left, f"inet6 {link_local(router.on(left))}", "unserved")):
        holder.ip(f"route replace 0.0.0.0/0 via {gateway} dev {holder.on(link).device}")
        await_status(tester, verdict, cause)


def test_node_that_loses_members_and_backends_at_once_leaves_the_whole_route(keep_for_test):
    lab = keep_for_test(running_lab())
    router, links, lost, other = make_pair(lab, "bgp-routes", {})

    def leads_to(*nodes):
        for _ in range(8):
            outcome(ask, router, ADDRESSES["ipv4"], 80, TCP, timeout_s=0.1)
        route = router.run("ip", "route", "show", ROUTES["ipv4.routes"])
        return set(re.findall(r"via (\S+)", route)) == {
            node.on(link).ipv4 for node in nodes for link in links}

    router.sysctl("net.ipv4.fib_multipath_hash_policy", 1)
    wait_for("both nodes", lambda: leads_to(lost, other), COMMAND_PAUSE_S)
    lost.on(lab.lan).cut_off()
    wait_for("only the other node", lambda: leads_to(other), COMMAND_PAUSE_S)
    await_outcomes(router, ADDRESSES["ipv4"], 80, {"b1"})
    lost.on(lab.lan).plug_in()
    wait_for("both nodes again", lambda: leads_to(lost, other), COMMAND_PAUSE_S)


def test_dead_link_of_a_holder_without_the_store_lowers_only_its_own_addresses(keep_for_test):
    lab = keep_for_test(running_lab())
    router, (left, _), lost, _ = make_pair(lab, "bgp", {})
    b2, healthy = lab.add_host("b2", 5, left), "198.18.0.2"
    Server(b2, 8080)
    lost.request("POST", "/2.0/networks/lan/load-balancers", {
        "listen_address": healthy, "config": {"traffic.prefer": lost.name},
        **direct_lab.targets([backend(b2)], "80")})

    def is_only_preferred(*addresses):
        outcome(ask, router, ADDRESSES["ipv4"], 80, TCP, timeout_s=0.1)
        shown = lost.run("ip", "-4", "address", "show", "lbstate0")
        return set(re.findall(r"peer ([\d.]+)/", shown)) == set(addresses)

    wait_for("both addresses", lambda: is_only_preferred(ADDRESSES["ipv4"], healthy))
    lost.on(lab.lan).cut_off()
    wait_for("only the address of the other link", lambda: is_only_preferred(healthy))
    await_outcomes(router, healthy, 80, {"b2"})
    assert is_only_preferred(healthy)


def test_one_session_carries_both_families(net):
    await_served(*net.uplinks)
    assert await_status(net.node, "served")["problems"] == []


def test_router_without_bfd_waits_for_a_short_time(net):
    text = await_text("the session", lambda: net.uplinks[0].bird.ask("show protocols all node"),
                      "Hold timer")
    assert re.search(r"Hold timer: +[\d.]+/(\d+)", text)[1] == "9"


def test_addresses_are_offered_while_any_uplink_works(net):
    left, right = net.uplinks

    def await_noticed(device):
        await_text("the node's link", lambda: net.node.run("ip", "link", "show", device),
                   "NO-CARRIER")

    net.node.lbctl("network", "set", "lan", f"parent={left.cable.device}")
    left.cable.pull_cable()
    await_noticed(left.cable.device)
    await_text("lb check", lambda: net.node.lbctl("lb", "check", "lan", ADDRESSES["ipv4"]),
               "offers the address as preferred")
    await_served(right)
    await_status(net.node, "served", f"{left.cable.device} has lost its BGP sessions")

    # The management link leads to no router.
    net.node.lbctl("network", "unset", "lan", "parent")
    right.cable.pull_cable()
    await_status(net.node, "unserved", "No member announces the address", "has no carrier")
    for uplink in net.uplinks:
        uplink.cable.plug_in()
    await_served(left, right)
    wait_for("no problem", lambda: "Problems" not in net.node.lbctl("status"), COMMAND_PAUSE_S)


def test_loose_filter_of_an_unnumbered_uplink_fails_the_status(net):
    """The clients of the left uplink are served meanwhile."""
    left, right = net.uplinks
    node, address, forged = net.node, ADDRESSES["ipv4"], "198.18.7.7"

    def route_back(way):
        node.ip(f"route replace {right.client.ipv4} {way}")

    def through(uplink):
        return f"via inet6 {link_local(uplink.bird.host.on(uplink.cable.link))} " \
               f"dev {uplink.cable.device}"

    def assert_no_filter_is_named():
        time.sleep(3 * FILTER_PAUSE_S)
        assert "rp_filter of" not in str(read_status(node)["problems"])

    node.sysctl("net.ipv4.conf.all.rp_filter", 2)
    await_served(left, right)
    with knocking(left.client, address), knocking(right.client, address):
        print("A source that belongs to another link may be forged.")
        node.ip(f"route add {forged} dev eth0")
        right.client.ip(f"address add {forged} dev lo")
        right.bird.host.ip(f"route add {forged} via {right.client.ipv4}")
        with repeating(lambda: knock(right.client, address, source=forged)):
            await_text("the rules", lambda: node.run("nft", "list ruleset"),
                       f'"{right.cable.device}" . {forged}')
            node.run("nft", "--check", "-f", "-",
                     stdin="flush ruleset\n" + node.run("nft", "list ruleset"))
            assert_no_filter_is_named()

        print("The filter follows a rule for the backends' link, which has a way back.")
        node.ip(f"route add {right.client.ipv4} {through(right)} table 100",
                "rule add iif eth0 lookup 100")
        route_back(through(left))
        await_served(right)
        assert_no_filter_is_named()

        node.ip("rule delete iif eth0 lookup 100")
        status = await_status(node, "unserved", f"rp_filter of {right.cable.device} drops")
        assert status["problems"][0]["severity"] == "error", status
        assert outcome(ask, right.client, address, 80, TCP, timeout_s=0.2) != "b1"
        node.run("sh", "-c", re.search('Run "(.*?)"', status["problems"][0]["remedy"])[1])
        assert await_status(node, "served")["problems"] == []
    node.ip(f"route delete {right.client.ipv4}")
    await_served(left, right)


def test_uplink_with_only_a_labelled_address_has_a_loose_mode(net):
    left, right = net.uplinks
    node, address, device = net.node, ADDRESSES["ipv4"], right.cable.device
    gateway = link_local(left.bird.host.on(left.cable.link))
    outside, = right.client.interfaces
    node.ip(f"address add 198.18.9.1/32 dev {device} label {device}:1")
    await_served(left, right)
    node.sysctl("net.ipv4.conf.all.rp_filter", 1)
    node.ip(f"route add {right.client.ipv4} via inet6 {gateway} dev {left.cable.device}")
    with knocking(left.client, address), knocking(right.client, address):
        status = await_status(node, "unserved", f"rp_filter of {device} drops")
        command = re.search('Run "(.*?)"', status["problems"][0]["remedy"])[1]
        assert command == f"sysctl -w net/ipv4/conf/{device}/rp_filter=2"
        node.run("sh", "-c", command)
        assert await_status(node, "served")["problems"] == []
    for name in ("all", device):
        node.sysctl(f"net.ipv4.conf.{name}.rp_filter", 0)
    # An interface loses its IPv4 routes with its last IPv4 address.
    node.ip(f"route delete {right.client.ipv4}", f"address delete 198.18.9.1/32 dev {device}",
            f"route replace {outside.ipv4} via inet6 "
            f"{link_local(right.bird.host.on(right.cable.link))} dev {device}")
    await_served(left, right)


def test_backend_behind_an_ipv6_gateway_is_routed(net):
    net.node.request("POST", "/2.0/networks/lan/load-balancers", {
        "listen_address": "198.18.0.2", "config": {**direct_lab.DIRECT, **CHECKED},
        **direct_lab.targets([direct_lab.direct_backend(net.uplinks[0].client)])})
    await_text("lb info", lambda: net.node.lbctl("lb", "info", "lan", "198.18.0.2"),
               "In no subnet of the node")


def test_backend_behind_an_unnumbered_uplink_sees_the_source_of_its_route(net):
    """The node's address on the LAN is more like the backend's, but the router doesn't know it."""
    left, right = net.uplinks
    lent, address = "2001:db8:8000::1", "2001:db8:ff::2"
    router = left.bird.host
    net.node.ip(f"address add {lent} dev lo nodad", f"route add {left.client.ipv6} src {lent} "
                f"via {link_local(router.on(left.cable.link))} dev {left.cable.device}")
    router.ip(f"route add {lent} via {link_local(left.cable)} dev eth0")
    with Server(left.client, 8080):
        net.node.request("POST", "/2.0/networks/lan/load-balancers", {
            "listen_address": address,
            **direct_lab.targets([backend(left.client, "ipv6")], "80")})
        await_answer(right.client, address, 80)
        assert ask(right.client, address, 80).source == lent

        print("The first rules after a restart have that source, too.")
        net.node.spawn("monitor", "stdbuf", "-oL", "nft", "monitor", "elements")
        await_text("the monitor", net.node.log("monitor").read_text, "alive")
        net.node.traffic.stop()
        net.node.traffic.start()
        await_text("lb check", lambda: net.node.lbctl("lb", "check", "lan", address), "preferred")
        assert "lent_sources" not in net.node.log("monitor").read_text()
