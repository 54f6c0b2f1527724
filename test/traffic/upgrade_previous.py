"""The lbtrafficd of the previous release and this one take over from each other."""
import json

import pytest

import direct_lab
from bgp_lab import RoutedSite
from fixture import CHECKED, FAMILIES, await_text, running_site
from holders import await_recorded, gather
from lab import running_lab, wait_for
from peers import TCP, UDP, Connections, Server, ask, await_answer, connect, exchange
from recipe_files import await_roles
from releases import build_release, restart, table_handle
from routing import Bird


@pytest.fixture(scope="module")
def released():
    return build_release()


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_old_node_is_a_backend_that_admits_only_clients(released, keep_for_test):
    """It comes first, so that the shared site doesn't run beside its own."""
    def get_results():
        result = new.attempt(site.lab.build / "lbctl", "--socket", new.socket, "lb", "check", "lan",
                             address, "--format", "json")
        return [step["result"] for step in json.loads(result.stdout or "{}").get("steps", [])
                if step["member"] == new.name and step["subject"].startswith(f"{old.name} at ")]

    site = RoutedSite(keep_for_test(running_lab()), 2, [Bird, Bird])
    new, old = site.nodes
    restart(old, released)
    with Server(old, direct_lab.PORT):
        address = direct_lab.create(site, [old], config={"traffic.allow": site.client.ipv4})
        await_text("the old rules", lambda: old.run("nft", "list", "table", "netdev", "lbstate"),
                   new.mac, f"{address} . {site.client.ipv4}")
        wait_for("a probe of the new node to pass", lambda: get_results() == ["ok"])
        site.router.await_next_hops(address, new, old)


def test_takes_over_table_and_flows(site, released):
    """The table is never replaced, so its elements translate all the time."""
    node = site.node
    node.on(site.front).put_on_bridge()
    addresses = [site.serve(site.backends, family) for family in FAMILIES]
    restart(node, released)
    node.run("nft", "delete", "table", "inet", "lbstate")
    site.serve(site.backends)
    for address in addresses:
        site.await_backends(address, *site.backends)
    handle = table_handle(node)
    with Connections(site.client, addresses, 80, 20) as connections, \
            connect(site.client, addresses[0], 80, UDP) as flow:
        answer = exchange(flow)
        for folder in (site.lab.build, released, site.lab.build):
            restart(node, folder)
            assert table_handle(node) == handle
            connections.check()
            assert exchange(flow) == answer
            for address in addresses:
                for kind in (TCP, UDP):
                    assert ask(site.client, address, 80, kind).source == address


def test_hosts_of_an_old_holder_are_drained_without_counts(site, released):
    node, b1 = site.node, site.backends[0]
    restart(node, released)
    site.serve(site.backends[:2])
    result = node.attempt(site.lab.build / "lbctl", "--socket", node.socket, "host", "list",
                          b1.ipv4, "-f", "csv", "-c", "sor")
    assert result.stdout == "active,unknown,unknown\n", result
    assert "The connections are unknown at this server" in result.stderr, result
    node.lbctl("host", "disable", b1.ipv4, "--wait", "--timeout", "110")
    restart(node, site.lab.build)


def test_takes_over_direct_connections(site, released):
    """The backends have changed, so only the node's flows lead to the first."""
    b1, b2, _ = site.backends
    addresses = [direct_lab.serve(site, [b1], family) for family in FAMILIES]
    with Connections(site.client, addresses, direct_lab.PORT, 20) as connections:
        for folder, host in ((released, b2), (site.lab.build, site.backends[2])):
            restart(site.node, folder)
            for family, address in zip(FAMILIES, addresses):
                direct_lab.set_backends(site, address, direct_lab.direct_backend(host, family))
                direct_lab.await_backends(site.client, address, host)
            connections.check()


def test_takes_over_floating_addresses(site, released):
    """The rules that silence the kernel must not outlast the release that vouches."""
    def are_known():
        return [address in node.run("nft", "list", "set", family, "lbstate", "placed")
                for family, address in zip(("arp", "inet"), addresses)]

    node = site.node
    addresses = [site.free_address(family) for family in FAMILIES]
    restart(node, released)
    with Server(node, 80):
        for address in addresses:
            site.write("POST", "networks/lan/addresses", {"listen_address": address})
            await_answer(site.client, address, 80)
        with Connections(site.client, addresses, 80, 2) as connections:
            restart(node, site.lab.build)
            wait_for("the rules to know the addresses", lambda: all(are_known()))
            connections.check()
            restart(node, released)
            connections.check()
            assert not any(are_known())


def test_old_daemon_holds_nothing_that_it_misreads(site, released):
    def set_failover(value):
        site.write("PATCH", "networks/lan", {"config": {"traffic.failover_ms": value}})

    def await_release():
        wait_for("no holder", lambda: address not in node.records("holder"))
        wait_for("the kernel to release the address", lambda: address not in node.run(
            "nft", "list", "set", "inet", "lbstate", "held_ip"))
        await_text("the status", lambda: " ".join(node.lbctl("status").split()),
                   "is too old for traffic.failover_ms")

    node = site.node
    restart(node, site.lab.build)
    address = site.serve(site.backends)
    set_failover("3000")
    restart(node, released)
    await_release()
    set_failover("800")
    site.await_backends(address, *site.backends)
    set_failover("801")
    await_release()
    restart(node, site.lab.build)
    site.await_backends(address, *site.backends)
    set_failover("")


def test_both_serve_the_new_keys_of_checks(site, released):
    """The servers answer with their names. The old daemon knows neither roles nor causes."""
    b1, b2, _ = site.backends
    restart(site.node, released)
    address = site.create([b1, b2], config=CHECKED | {
        "healthcheck.type": "udp", "healthcheck.expect": "b1", "healthcheck.role": "true",
        "healthcheck.second_try": "false", "tcp.80.healthcheck.second_try": "true"})
    await_roles(site, address, "online", "online", "offline", "offline")
    site.await_backends(address, b1)
    restart(site.node, site.lab.build)
    await_roles(site, address, "online", "online", "other role", "other role")
    site.await_backends(address, b1)


def test_each_stands_in_for_the_other(site, released):
    """Two nodes have no majority without the holder, so only their frames move the address."""
    restart(site.node, released)
    site.nodes += site.lab.add_cluster(1)
    addresses = [site.serve(site.backends, config=CHECKED)]
    for holder in site.nodes:
        gather(site, addresses, holder)
        holder.pull_cable()
        site.await_backends(addresses[0], *site.backends)
        holder.plug_in()
        await_recorded(site, addresses)
