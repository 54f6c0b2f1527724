"""The store keeps the members out of the routes of networks with traffic.announce=bgp-routes."""
import ipaddress

import pytest

from api_v2_common import equal, expect, get, op, ovn, refused, transact
from cluster import CURRENT, running_cluster

NETWORKS = "/2.0/networks"
WHOLE = {"traffic.announce": "bgp-routes"}
HARMLESS = "198.18.0.0/24"


def lan(name, routes, **config):
    return {"name": name, "type": "lan", "config": {"ipv4.routes": routes, **config}}


def change(name, config):
    return "PATCH", f"{NETWORKS}/{name}", {"config": config}


def host_of(member):
    return member.address.split(":")[0]


@pytest.fixture(scope="module")
def server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    server.lbctl("cluster", "enable", server.name, server.address)
    return server


@pytest.fixture
def harmful(server):
    """A route that contains the member."""
    return str(ipaddress.ip_network(f"{host_of(server)}/28", strict=False))


def test_default_routes_are_refused(server):
    for key, route in ("ipv4.routes", "0.0.0.0/0"), ("ipv6.routes", "::/0"):
        problem = refused(400, f"config.{key}", server, "POST", NETWORKS,
                          {"name": "all", "type": "lan", "config": {key: route, **WHOLE}})
        assert f"the default route {route}" in problem["detail"], problem


def test_each_way_to_a_route_with_a_member_is_refused(server, harmful):
    problem = refused(409, "config.ipv4.routes", server, "POST", NETWORKS,
                      lan("a", f"{HARMLESS},{harmful}", **WHOLE))
    assert f'{harmful} contains cluster member "{server.name}"' in problem["detail"], problem
    expect(201, server, "POST", NETWORKS, lan("a", harmful, **{"traffic.announce": "bgp"}))
    refused(409, "config.traffic.announce", server, *change("a", WHOLE))
    expect(200, server, *change("a", {"ipv4.routes": HARMLESS, **WHOLE}))
    refused(409, "config.ipv4.routes", server, *change("a", {"ipv4.routes": harmful}))
    for name in "a", "new":
        expect(409, server, "POST", "/2.0/transactions",
               {"operations": [op("apply", "network", record=lan(name, harmful, **WHOLE))]})
    equal(get(server, f"{NETWORKS}/a")["config"]["ipv4.routes"], HARMLESS)


def test_a_served_ovn_network_takes_the_routes_of_its_uplink(server, harmful):
    transact(server, [
        op("create", "network", record={"name": "up", "type": "physical", "config": {
            "parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv4.routes": harmful,
            "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200"}}),
        op("create", "network", record=ovn("ovn0", **WHOLE))])
    expect(409, server, *change("ovn0", {"traffic.serve": "true"}))
    expect(200, server, *change("up", {"ipv4.routes": "198.19.0.0/24"}))
    expect(200, server, *change("ovn0", {"traffic.serve": "true"}))
    refused(409, "config.ipv4.routes", server, *change("up", {"ipv4.routes": harmful}))


def test_a_stored_route_with_a_member_can_be_edited_and_deleted(server, harmful):
    expect(201, server, "POST", NETWORKS, lan("old", harmful, **{"traffic.announce": "bgp"}))
    server.lbctl("sql", "UPDATE networks_config SET value = 'bgp-routes' WHERE value = 'bgp'")
    expect(200, server, *change("old", {"user.note": "a", "ipv6.routes": "2001:db8:e::/64"}))
    equal(get(server, f"{NETWORKS}/old")["config"]["traffic.announce"], "bgp-routes")
    expect(204, server, "DELETE", f"{NETWORKS}/old")


def test_a_backup_with_such_a_route_is_restored_with_a_warning(server, harmful):
    for route, words in (harmful, "contains cluster member"), ("0.0.0.0/0", "the default route"):
        record = lan("old", route, **WHOLE)
        operations = [op("restore", "network", record=record)]
        plan, = transact(server, operations, dry_run=True, explain=True)["results"]
        assert [words in warning for warning in plan.get("warnings", [])] == [True], plan
        transact(server, operations)
        equal(get(server, f"{NETWORKS}/old")["config"], record["config"])
        expect(204, server, "DELETE", f"{NETWORKS}/old")


def test_lbtrafficd_learns_the_addresses_of_the_members(server):
    equal(server.get("/internal/traffic/member")["member_addresses"], [host_of(server)])
