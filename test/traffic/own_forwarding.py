"""A node with two networks whose host doesn't route, and the checks that say whether it serves."""
import signal
import subprocess

import pytest

from fixture import CHECKED, await_text, running_site
from holders import await_move, await_only, events
from lab import has_bridge_netfilter, wait_for
from peers import UDP, Connections, Server, ask, await_answer, outcome

SILENCE_S = 0.5


@pytest.fixture
def site(keep_for_test):
    """As in a container, lbtrafficd can't write to /proc/sys."""
    site = keep_for_test(running_site(1, back=True))
    node = site.node
    site.add_network()
    site.lab.await_serving()
    node.traffic.stop()
    node.set_forwarding(False)
    node.traffic.command = ("unshare", "--mount", "sh", "-c",
                            'mount --rbind -o ro /proc/sys /proc/sys && exec "$@"', "sh",
                            *node.traffic.command)
    site.client.route(node.on(site.front))
    site.backends[0].route(node.on(site.back))
    return site


def settings(site):
    """Returns ip_forward, and the forwarding of eth0 and eth1."""
    return "".join(site.node.run("sysctl", "-n", *(
        f"net.ipv4.conf.{name}.forwarding" for name in ("all", "eth0", "eth1"))).split())


def routes(site):
    return outcome(ask, site.client, site.backends[0].ipv4, 8080, timeout_s=SILENCE_S) == "b1"


def ready(site, *options):
    result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "status",
                               "--ready", *options)
    return result.returncode, result.stderr


def test_forwards_only_its_own_connections(site):
    node, b1 = site.node, site.backends[0]
    node.traffic.start()
    wait_for("a ready node", lambda: ready(site) == (0, ""))
    assert settings(site) == "000"
    addresses = [site.serve([b1], config={"traffic.source": source})
                 for source in ("node", "client")] + [site.serve([b1])]
    assert ask(site.client, addresses[1], 80, UDP).source == site.client.ipv4
    assert settings(site) == "011" and not routes(site)
    assert events(node, "forwarding_off") == []

    print("Another program's translation stays without effect.")
    node.run("nft", "table ip other { chain c { type nat hook prerouting priority 0;"
             f" tcp dport 81 dnat to {b1.ipv4}:8080; }}; }}")
    assert outcome(ask, site.client, node.ipv4, 81, timeout_s=SILENCE_S) == "silent"

    with Connections(site.client, addresses, 80, 3) as connections:
        for how in (signal.SIGTERM, signal.SIGKILL):
            node.traffic.stop(how)
            connections.check()
            assert not routes(site)
            node.traffic.start()
            site.serve([b1])
    node.run("nft", "flush ruleset")
    site.await_backends(addresses[0], b1)
    node.run(site.lab.build / "lbtrafficd", "--end-forwarding")
    assert settings(site) == "011" and not routes(site)

    site.delete_all()
    wait_for("the end of forwarding", lambda: settings(site) == "000")


@pytest.mark.parametrize("flush, is_running", [
    ("flush ruleset", True), ("flush ruleset", False), ("flush table inet lbstate", True)])
def test_forwarding_ends_with_its_filter(site, flush, is_running):
    """Without lbstated, a new lbtrafficd has no records, and so can't load the rules again."""
    node = site.node
    node.traffic.start()
    address = site.serve(site.backends[:1])
    node.traffic.stop()
    node.store.stop()
    if is_running:
        node.traffic.start()
    assert settings(site) == "011"
    node.run("nft", flush)
    if not is_running:
        node.traffic.start()
    wait_for("the end of forwarding", lambda: settings(site) == "000")
    assert not routes(site)

    node.store.start()
    site.await_backends(address, site.backends[0])
    assert not routes(site)


def test_flush_ends_the_wait_for_a_restart(site):
    node = site.node
    node.traffic.start()
    site.serve(site.backends[:1])
    node.traffic.stop()
    node.run("nft", "flush table inet lbstate")
    node.run(site.lab.build / "lbtrafficd", "--end-forwarding")
    assert settings(site) == "000"
    # After the whole wait, the chain would have been deleted.
    node.run("nft", "list chain inet lbstate own_forwarding")


def test_follows_the_hosts_setting(site):
    site.node.traffic.start()
    address = site.serve(site.backends[:1])
    with Connections(site.client, [address], 80, 1) as connections:
        for _ in range(2):
            site.node.sysctl("net.ipv4.ip_forward", 1)
            wait_for("routing", lambda: routes(site))
            site.node.sysctl("net.ipv4.ip_forward", 0)
            wait_for("forwarding", lambda: settings(site) == "011")
            connections.check()
            assert not routes(site)
    wait_for("a ready node", lambda: ready(site, "--check") == (0, ""))


def test_host_routes_on_single_interfaces(site):
    """As systemd-networkd does, the host configures eth1 late, but before it is up."""
    node = site.node
    node.sysctl("net.ipv4.conf.eth0.forwarding", 1)
    node.ip("link set eth1 down")
    node.ip("link add other up type bridge")
    node.traffic.start()
    address = site.create(site.backends[:1])
    await_text("the filter", lambda: node.run("nft", "list ruleset"), 'iifname "other"')
    assert 'iifname "eth1"' not in node.run("nft", "list chain inet lbstate own_forwarding")
    node.sysctl("net.ipv4.conf.eth1.forwarding", 1)
    node.ip("link set eth1 up")
    site.await_backends(address, site.backends[0])
    wait_for("routing", lambda: routes(site))


def test_later_routing_is_named_and_can_be_allowed(site):
    """A VPN's script lets its interface forward when that is up, and so is lbtrafficd's already."""
    node, far = site.node, site.lab.add_link("far")
    vpn = node.attach(far).name
    peer = site.lab.add_host("peer", 50, far)
    peer.route(node.on(far))
    node.traffic.start()
    site.serve(site.backends[:1], config=CHECKED)
    node.sysctl(f"net.ipv4.conf.{vpn}.forwarding", 1)
    assert outcome(ask, peer, site.backends[0].ipv4, 8080, timeout_s=SILENCE_S) == "silent"
    await_text("the status", lambda: node.lbctl("status"), f"from {vpn} to eth1", "--route-for=")

    node.traffic.stop()
    node.traffic.start(f"--route-for=absent,{vpn}")
    await_answer(peer, site.backends[0].ipv4, 8080)
    wait_for("a clean status", lambda: "Problems" not in node.lbctl("status"))
    assert not routes(site)


def test_allowed_routing_hides_no_other_drop(site):
    """The kernel remembers drops for a minute, also those from before a restart."""
    node = site.node
    node.traffic.start("--route-for=vpn")
    site.serve(site.backends[:1], config=CHECKED)
    node.run("nft", 'add element inet lbstate unforwarded { "vpn" . "eth1" timeout 1h }')
    assert not routes(site)
    await_text("the warning", lambda: node.lbctl("status"), "from eth0 to eth1")


@pytest.mark.parametrize("names, code", [
    (",".join(f"v{i}" for i in range(16)), 0), (",".join(f"v{i}" for i in range(17)), 2),
    ("a" * 15, 0), ("a" * 16, 2), ('a"', 2), ("a b", 2), ("eth*", 2), ("a,", 2), ("", 2)])
def test_names_of_route_for(names, code):
    assert subprocess.run(["./lbtrafficd", f"--route-for={names}", "--version"],
                          capture_output=True).returncode == code


@pytest.mark.parametrize("end", ["leave", "cleanup", "option"])
def test_restores_only_what_it_has_changed(site, end):
    node = site.node
    node.sysctl("net.ipv4.conf.eth1.forwarding", 1)
    node.traffic.start()
    site.serve(site.backends[:1])
    node.traffic.send(signal.SIGUSR1 if end == "leave" else signal.SIGTERM)
    node.traffic.reap()
    if end == "cleanup":
        node.run(*node.traffic.command, "--cleanup")
    elif end == "option":
        node.traffic.start("--forwarding=host")
    wait_for("the former settings", lambda: settings(site) == "001")
    assert node.run("sysctl", "-n", "net.ipv4.conf.eth0.tag") == "0\n"


@pytest.mark.parametrize("how", [signal.SIGUSR1, signal.SIGTERM], ids=["leave", "stop"])
def test_host_can_route_after_the_end(site, how):
    node = site.node
    node.traffic.start()
    site.serve(site.backends[:1])
    node.traffic.send(how)
    node.traffic.reap()
    node.run(site.lab.build / "lbtrafficd", "--end-forwarding")
    assert settings(site) == "000"
    node.sysctl("net.ipv4.ip_forward", 1)
    wait_for("routing", lambda: routes(site))

    node.sysctl("net.ipv4.ip_forward", 0)
    node.traffic.start()
    site.serve(site.backends[:1])
    assert not routes(site)


def test_new_bridge_still_switches_frames(site):
    node = site.node
    node.traffic.start()
    address = site.serve(site.backends[:1])
    node.on(site.front).put_on_bridge(netfilter=has_bridge_netfilter())
    site.await_backends(address, site.backends[0])
    assert not routes(site)

    side = site.lab.add_link("side")
    guest = site.lab.add_host("guest", 50, side)
    node.ip(f"link set {node.attach(side).name} master br0")
    guest.ip("address add 192.0.2.50/24 dev eth0")
    with Server(guest, 8080):
        await_answer(site.client, "192.0.2.50", 8080)


@pytest.mark.parametrize("mode, family, setting", [
    ("host", "ipv4", "with --forwarding=own"), ("own", "ipv6", "--forwarding=own-ipv6")])
def test_only_nat_needs_forwarding(site, mode, family, setting):
    site.node.traffic.start(f"--forwarding={mode}")
    floating = site.free_address(family)
    site.write("POST", "networks/lan/addresses", {"listen_address": floating})
    with Server(site.node, 80):
        await_answer(site.client, floating, 80)
        wait_for("a ready node", lambda: ready(site) == (0, ""))
        address = site.create(site.backends[:1], family)
        await_text("the reason", lambda: ready(site)[1], f"can't serve {address}", setting)
        await_answer(site.client, floating, 80)
    assert settings(site) == "000"


def test_ready_judges_the_node_and_not_its_backends(site):
    node = site.node
    status, said = ready(site, "--wait", "--timeout", "1")
    assert status == 1 and "its lbtrafficd" in said, said
    node.traffic.start()
    site.serve(site.backends[:1])
    site.create(site.backends[1:2], target_port="9", config=CHECKED)
    await_text("the status", lambda: ready(site, "--check")[1], "Not all addresses")

    node.store.stop()
    node.store.start()
    assert ready(site, "--wait", "--timeout", "100") == (0, "")

    node.run("nft", "table inet wall { chain c { type filter hook forward priority 0; drop; }; }")
    await_text("the reason", lambda: ready(site)[1], "This node can't serve", "inet wall c")


@pytest.mark.parametrize("config", [{}, {"parent": "eth7"}], ids=["subnet", "parent"])
def test_ready_without_one_network(site, config):
    site.node.traffic.start()
    site.write("POST", "networks", {"name": "far", "type": "lan",
                                    "config": {"ipv4.routes": "198.18.7.0/28", **config}})
    site.create(site.backends[:1], address="198.18.7.1", network="far")
    await_text("a node that serves nothing", lambda: ready(site)[1], "can't serve 198.18.7.1")
    site.serve(site.backends[:1])
    wait_for("a ready node", lambda: ready(site) == (0, ""))


def test_survivor_of_a_pair_is_ready(keep_for_test):
    site = keep_for_test(running_site(2, default_failover=True))
    site.add_network()
    site.serve(site.backends[:1])
    site.nodes[1].traffic.stop(signal.SIGKILL)
    site.nodes[1].store.stop(signal.SIGKILL)
    await_text("the reason", lambda: ready(site, "--wait", "--timeout", "1")[1], "No leader")
    wait_for("a ready node", lambda: ready(site, "--member") == (0, ""))


def test_empty_server_is_ready_but_no_member(site):
    site.node.traffic.start()
    wait_for("a ready node", lambda: ready(site, "--check") == (0, ""))
    status, said = ready(site, "--member", "--check", "--wait", "--timeout", "1")
    assert status == 1 and "This node is in no cluster" in said, said


@pytest.fixture
def pair(keep_for_test):
    site = keep_for_test(running_site(2))
    site.add_network()
    return site


def test_former_holder_passes_on_what_still_reaches_it(pair, keep_for_test):
    site = pair
    client, b1 = site.client, site.backends[0]
    server = keep_for_test(Server(b1, 8081))
    address = site.serve([b1], target_port="8081")
    with Connections(client, [address], 80, 1) as connections:
        old = site.holder(address)
        old.member.lbctl("cluster", "evacuate", old.name)
        await_move(site, address, old)
        await_only(site, [address], site.nodes)
        print("A router that is slow to learn keeps sending to it.")
        client.ip(f"neighbour replace {address} lladdr {old.mac} dev eth0 nud permanent")
        server.push()
        connections.check_pushed()
        connections.check()
    await_answer(client, address, 80)


@pytest.mark.parametrize("kind", ["floating", "source_pool"])
def test_standby_passes_on_other_addresses(pair, keep_for_test, kind):
    """The sender still has the MAC address of the node that doesn't hold the address."""
    site, b1 = pair, pair.backends[0]
    other = site.free_address()
    if kind == "floating":
        site.serve([b1])
        site.write("POST", "networks/lan/addresses", {"listen_address": other})
        for node in site.nodes:
            keep_for_test(Server(node, 80))
        sender, address = site.client, other
    else:
        sender, address = b1, site.serve([b1], config={"traffic.source_pool": other})

    def is_used():
        await_answer(site.client, address, 80)
        return kind == "floating" or ask(site.client, address, 80).source == other
    wait_for("the address", is_used)
    standby, = (node for node in site.nodes if node is not site.holder(address))
    sender.ip(f"neighbour replace {other} lladdr {standby.mac} dev eth0 nud permanent")
    wait_for("the way through the standby", is_used)
