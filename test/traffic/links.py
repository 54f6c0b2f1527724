"""Three nodes with a link of their own: dead links, foreign machines, and the rate of ARP.

The nodes reach the clients' link through bridges. n1 and n2 are on a further link, too.
"""
import contextlib
import json
import time

import pytest

from fixture import COMMAND_PAUSE_S, FAMILIES, await_text, running_site
from holders import await_move
from lab import Failure, wait_for
from peers import Server, await_outcomes
from stalls import Stopwatch

ARP_LIMIT = 15
STOPPING_S = 5


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, cluster_link=True, default_failover=True))
    site.side = site.lab.add_link("side")
    site.side_client = site.lab.add_host("side-client", 100, site.side)
    site.side_backend = site.lab.add_host("side-backend", 4, site.side)
    site.servers.append(Server(site.side_backend, 8080))
    for each in site.nodes:
        each.on(site.front).put_on_bridge()
    for each in site.nodes[:2]:
        each.attach(site.side)
    site.write("POST", "networks",
               {"name": "side", "type": "lan", "config": {"ipv4.routes": "10.0.2.128/25"}})
    site.add_network()
    return site


def check(site):
    """Returns the exit code and the output of `lbctl status --check`."""
    result = site.node.attempt(site.lab.build / "lbctl", "--socket", site.node.socket, "status",
                               "--check")
    return result.returncode, " ".join(result.stdout.split())


def await_problem(site, *words):
    def read():
        code, text = check(site)
        if code == 0:
            raise Failure(f"the check has passed: {text}")
        return text
    await_text("a failed check", read, *words)


def await_no_problem(site):
    wait_for("a passed check", lambda: check(site)[0] == 0, COMMAND_PAUSE_S)


def await_route(site, node, route, is_served):
    def attempt():
        members = site.node.request("GET", "/internal/traffic/status")["members"]
        lease = next(each for each in members if each["name"] == node.name).get("lease")
        return lease and (route in lease["routes"]) == is_served
    wait_for(f"{node} to {'serve' if is_served else 'refuse'} {route}", attempt)


def serve_on_side(site):
    address = site.create([site.side_backend], address="10.0.2.129", network="side")
    await_outcomes(site.side_client, address, 80, {"side-backend"})
    return address


@contextlib.contextmanager
def counting_arp(site):
    """Checks the mean rate of each node. A slow machine lowers it."""
    ports = [node.on(site.front).port for node in site.nodes]
    rules = "".join(f"iifname {port} ether type arp counter;" for port in ports)
    start = time.monotonic()
    site.lab.switch.run("nft", "-f", "-", stdin="table bridge arp_rate { chain c { "
                        f"type filter hook prerouting priority 0; {rules} }}; }}\n")
    yield
    table = json.loads(site.lab.switch.run("nft", "-j", "list", "table", "bridge", "arp_rate"))
    seconds = time.monotonic() - start
    site.lab.switch.run("nft", "delete", "table", "bridge", "arp_rate")
    counts = [item["rule"]["expr"][-1]["counter"]["packets"]
              for item in table["nftables"] if "rule" in item]
    assert len(counts) == len(ports) and 0 < max(counts) < ARP_LIMIT * seconds, (counts, seconds)


def test_holder_with_a_dead_link_loses_only_those_addresses(site):
    def scenario():
        address = site.serve(site.backends, "ipv6")
        old = site.holder(address)
        old.on(site.front).pull_cable()
        try:
            await_move(site, address, old)
            site.await_backends(address, *site.backends)
            await_text("the status", lambda: check(site)[1], "cut off")
            assert old not in [site.holder(site.create(site.backends)) for _ in range(3)]
        finally:
            old.on(site.front).plug_in()
        await_route(site, old, "192.0.2.128/25", True)
        site.delete_all()

    side_address = serve_on_side(site)
    site.unless_moved(scenario)
    site.write("DELETE", f"networks/side/load-balancers/{side_address}")


def test_neighbours_decide_between_two_nodes(site):
    def idle_node_is_cut_off():
        holder = site.holder(address)
        idle = next(node for node in site.nodes[:2] if node is not holder)
        idle.on(site.side).cut_off()
        try:
            await_route(site, idle, "10.0.2.128/25", False)
            await_route(site, idle, "192.0.2.128/25", True)
        finally:
            idle.on(site.side).plug_in()
        await_route(site, idle, "10.0.2.128/25", True)

    address = serve_on_side(site)
    site.unless_moved(idle_node_is_cut_off)

    # The idle node has forgotten its neighbours, and the client sends nothing before the move.
    for node in site.nodes[:2]:
        if node is not site.holder(address):
            node.traffic.stop()
            node.traffic.start()
    site.lab.await_serving()
    old = site.holder(address)
    old.on(site.side).cut_off()
    new = await_move(site, address, old)
    await_outcomes(site.side_client, address, 80, {"side-backend"})
    new.on(site.side).cut_off()
    await_problem(site, address)
    for node in (old, new):
        node.on(site.side).plug_in()
    await_no_problem(site)
    site.write("DELETE", f"networks/side/load-balancers/{address}")


def test_holder_whose_interface_refuses_frames_loses_its_addresses(site):
    address = serve_on_side(site)
    old = site.holder(address)
    old.run("nft", "-f", "-", stdin="table netdev stuck { chain out { type filter hook egress "
            f"device {old.on(site.side).device} priority 0; policy drop; }}; }}\n")
    await_move(site, address, old)
    await_outcomes(site.side_client, address, 80, {"side-backend"})
    old.run("nft", "delete", "table", "netdev", "stuck")
    await_route(site, old, "10.0.2.128/25", True)
    site.write("DELETE", f"networks/side/load-balancers/{address}")


def test_stopped_holder_is_lost_with_its_link(site):
    def move_early(stalls):
        """The others must not wait for a restart."""
        old = site.holder(address)
        time.sleep(1.5)  # The others find out that its kernel answers.
        with Stopwatch(stalls, usual_s=2.5, limit_s=STOPPING_S - 1) as watch:
            old.traffic.stop()
            old.on(site.front).cut_off()
            await_move(site, address, old)
        old.on(site.front).plug_in()
        old.traffic.start()
        site.lab.await_serving()
        watch.check("the move")

    for family in FAMILIES:
        address = site.serve(site.backends, family)
        site.with_stalls(move_early)
        site.delete(address)


def test_slow_restart_moves_nothing_with_or_without_a_firewall(site):
    def restart():
        holders = {site.holder(address) for address in addresses}
        time.sleep(1.5)
        for node in holders:
            node.traffic.stop()
        time.sleep(1.5)
        for node in holders:
            node.traffic.start()
        site.lab.await_serving()

    addresses = [site.serve(site.backends, family) for family in FAMILIES]
    guarded = site.holder(addresses[0])
    guarded.run("nft", "-f", "-", stdin="table ip firewall { chain input { "
                "type filter hook input priority 0; meta l4proto 1 drop; }; }\n")
    site.unless_moved(restart)
    guarded.run("nft", "delete", "table", "ip", "firewall")


def test_address_of_another_machine_is_left_to_it(site):
    owner = site.backends[0]
    addresses = [site.free_address(family) for family in FAMILIES]
    owner.ip(*(f"address add {address} dev eth0" for address in addresses))
    with Server(owner, 80):
        for family, address in zip(FAMILIES, addresses):
            site.create(site.backends[1:], family, address=address)
            await_problem(site, address, f"MAC address {owner.mac} has")

        old = site.holder(addresses[0])
        wait_for("the evacuation", lambda: [old.lbctl("cluster", "evacuate", old.name)])
        wait_for("the return", lambda: [old.lbctl("cluster", "restore", old.name)])
        for address in addresses:
            await_problem(site, address, f"MAC address {owner.mac} has")
            for host in (site.client, site.holder(address)):
                await_outcomes(host, address, 80, {owner.name})
    owner.ip(*(f"address delete {address} dev eth0" for address in addresses))
    for address in addresses:
        site.await_backends(address, *site.backends[1:])
    await_no_problem(site)

    # A served address stays when a machine takes it without a word.
    owner.ip(f"address add {addresses[0]} dev eth0")
    await_problem(site, addresses[0], f"MAC address {owner.mac} claims")
    owner.ip(f"address delete {addresses[0]} dev eth0")
    site.await_backends(addresses[0], *site.backends[1:])


def test_address_of_a_node_is_left_to_it(site):
    address = site.free_address()
    site.node.ip(f"address add {address} dev br0")
    site.create(site.backends, address=address)
    await_problem(site, address, f"MAC address {site.node.mac} has")
    with Server(site.node, 80):
        await_outcomes(site.client, address, 80, {site.node.name})
    site.node.ip(f"address delete {address} dev br0")


def test_arp_stays_below_the_limit_of_switches(site):
    def restart():
        with counting_arp(site):
            site.node.traffic.stop()
            site.node.traffic.start()
            site.lab.await_serving()
            time.sleep(2)

    addresses = [site.create(site.backends) for _ in range(60)]
    wait_for("all holders", lambda: len(site.node.records("holder")) == len(addresses))
    await_no_problem(site)
    time.sleep(1)
    site.unless_moved(restart)
