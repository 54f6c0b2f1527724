"""The lbtrafficd of release 0.3.0 runs before, after and beside this one."""
import json

import pytest

import direct_lab
import takeovers
from bgp_lab import RoutedSite
from fixture import CHECKED, await_text, running_site
from lab import running_lab, wait_for
from peers import Server
from programs import LAST_0_3_0
from recipe_files import await_roles
from releases import build_release, restart
from routing import Bird


@pytest.fixture(scope="module")
def released():
    return build_release(LAST_0_3_0)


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
    takeovers.check_table_and_flows(site, released)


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
    takeovers.check_direct_connections(site, released)


def test_takes_over_floating_addresses(site, released):
    takeovers.check_floating_addresses(site, released, vouches=False)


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
    """It comes last, because it adds a node to the shared site."""
    takeovers.check_stand_ins(site, released)
