"""Addresses and ranges that would do harm are refused with their cause; stored ones stay usable."""
import json

import pytest

from cluster import CURRENT, running_cluster
from records import expect

V4 = "volatile.network.ipv4.address"
V6 = "volatile.network.ipv6.address"


def uplink(name, **config):
    return {"name": name, "type": "physical", "config": {
        "parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv6.gateway": "2001:db8::1/64",
        "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200",
        "ipv6.ovn.ranges": "2001:db8::100-2001:db8::200",
        "ipv4.routes": "198.51.100.0/24", "ipv6.routes": "2001:db8:5::/48", **config}}


def ovn(name, up, **config):
    return {"name": name, "type": "ovn", "config": {
        "network": up, "ipv4.address": "10.0.0.1/24", "ipv4.nat": "true",
        "ipv6.address": "fd00::1/64", "ipv6.nat": "true", **config}}


def refused(member, words, *request, status=400):
    found, body = member.request(*request)
    assert found == status and words in body["error"], f"{request}: {found} {body}"


def create(member, network):
    member.call("POST", "/1.0/networks", network)


def change(member, name, config):
    member.call("PATCH", f"/1.0/networks/{name}", {"config": config})


def own_addresses(member, name):
    config = member.get(f"/1.0/networks/{name}")["config"]
    return config.get(V4), config.get(V6)


@pytest.fixture(scope="module")
def member(keep):
    return keep(running_cluster(CURRENT)).members[0]


def test_only_hosts_are_handed_out(member):
    create(member, uplink("whole", **{"ipv4.gateway": "192.0.2.1/30",
                                      "ipv4.ovn.ranges": "192.0.2.0-192.0.2.3",
                                      "ipv6.ovn.ranges": "2001:db8::-2001:db8::ff"}))
    create(member, ovn("first", "whole"))
    expect(own_addresses(member, "first"), ("192.0.2.2", "2001:db8::2"))
    refused(member, "No free IPs", "POST", "/1.0/networks", ovn("second", "whole"))


def test_ranges_are_checked_when_set(member):
    create(member, uplink("ranged"))
    backward, outside = "ends before it begins", "does not fall within"
    for key, value, cause in [
            ("ipv4.ovn.ranges", "192.0.2.200-192.0.2.100", backward),
            ("ipv6.ovn.ranges", "2001:db8::9-2001:db8::8", backward),
            ("ipv4.ovn.ranges", "192.0.2.5-192.0.2.9, 192.0.2.250-192.0.3.5", outside),
            ("ipv6.ovn.ranges", "2001:db9::8-2001:db9::9", outside)]:
        refused(member, cause, "POST", "/1.0/networks", uplink("wrong", **{key: value}))
        refused(member, cause, "PATCH", "/1.0/networks/ranged", {"config": {key: value}})
        refused(member, cause, "POST", "/1.0/networks", {
            "name": "wrong", "type": "bridge", "config": {
                "ipv4.address": "192.0.2.1/24", "ipv4.dhcp": "false",
                "ipv6.address": "2001:db8::1/64", "ipv6.dhcp": "false", key: value}})
    refused(member, backward, "POST", "/1.0/networks",
            ovn("wrong", "ranged", **{"ipv4.dhcp.ranges": "10.0.0.9-10.0.0.5"}))

    member.lbctl("sql", "UPDATE networks_config SET value = '192.0.2.9-192.0.2.5' WHERE key = "
                 "'ipv4.ovn.ranges' AND network_id = (SELECT id FROM networks WHERE name='ranged')")
    member.lbctl("network", "set", "ranged", "mtu=9000", "ipv4.gateway=192.0.2.2/24")


def test_an_uplink_moves(member):
    create(member, uplink("moving"))
    create(member, ovn("gone", "moving"))
    create(member, ovn("behind", "moving"))
    member.call("DELETE", "/1.0/networks/gone")
    member.lbctl("network", "unset", "behind", V4, V6)
    expect(own_addresses(member, "behind"), ("192.0.2.101", "2001:db8::101"), "still offered")

    change(member, "moving", {"ipv4.gateway": "203.0.113.1/24", "ipv6.gateway": "2001:db8:1::1/64"})
    change(member, "moving", {"ipv4.ovn.ranges": "203.0.113.7-203.0.113.9",
                              "ipv6.ovn.ranges": "2001:db8:1::7-2001:db8:1::9"})
    change(member, "behind", {"user.a": "b"})
    expect(own_addresses(member, "behind"), ("192.0.2.101", "2001:db8::101"))
    member.lbctl("network", "unset", "behind", V4)
    expect(own_addresses(member, "behind"), ("203.0.113.7", "2001:db8::101"))
    change(member, "behind", {V6: ""})
    expect(own_addresses(member, "behind"), ("203.0.113.7", "2001:db8:1::7"))

    change(member, "moving", {"ipv4.ovn.ranges": "203.0.113.20-203.0.113.29"})
    member.lbctl("network", "unset", "behind", V4)
    expect(own_addresses(member, "behind")[0], "203.0.113.20")
    member.call("POST", "/1.0/networks/behind/forwards", {"listen_address": "203.0.113.7"})


def test_the_gateway_is_no_networks_address(member):
    create(member, uplink("gated"))
    create(member, ovn("inner", "gated", **{V4: "192.0.2.127"}))
    for key, value, cause in [("ipv4.gateway", "192.0.2.127/24", "is the gateway"),
                              ("ipv6.gateway", "2001:db8::100/64", "is the gateway"),
                              ("ipv4.gateway", "192.0.2.1/25", "is the broadcast address")]:
        for words in cause, 'Used by network "inner"':
            refused(member, words, "PATCH", "/1.0/networks/gated", {"config": {key: value}})
    for key, value, cause in [(V4, "192.0.2.1", "is the gateway"),
                              (V6, "2001:db8::1", "is the gateway"),
                              (V4, "192.0.2.255", "is the broadcast address")]:
        refused(member, cause, "PATCH", "/1.0/networks/inner", {"config": {key: value}})
        refused(member, cause, "POST", "/1.0/networks", ovn("wrong", "gated", **{key: value}))

    member.lbctl("sql", "UPDATE networks_config SET value = '192.0.2.127/24' WHERE key = "
                 "'ipv4.gateway' AND network_id = (SELECT id FROM networks WHERE name = 'gated')")
    member.lbctl("network", "set", "gated", "mtu=9000")
    member.lbctl("network", "set", "inner", "user.a=b")


def test_no_target_is_its_listen_address(member):
    create(member, uplink("routing"))
    create(member, ovn("routed", "routing", **{
        "ipv4.address": "198.51.100.1/25", "ipv4.nat": "false",
        "ipv6.address": "2001:db8:5::1/64", "ipv6.nat": "false"}))
    path = "/1.0/networks/routed"
    for address in "198.51.100.10", "2001:db8:5::10":
        backends = [{"name": "b", "target_address": address}]
        ports = [{"protocol": "tcp", "listen_port": "80", "target_address": address}]
        cause = f'Target address "{address}" is the listen address'
        for kind, record in [("load-balancers", {"backends": backends}),
                             ("forwards", {"ports": ports}),
                             ("forwards", {"config": {"target_address": address}})]:
            refused(member, cause, "POST", f"{path}/{kind}", {"listen_address": address, **record})
            member.call("POST", f"{path}/{kind}", {"listen_address": address})
            refused(member, cause, "PATCH", f"{path}/{kind}/{address}", record)
            member.call("DELETE", f"{path}/{kind}/{address}")

    member.call("POST", f"{path}/load-balancers", {"listen_address": address})
    member.lbctl("sql", f"UPDATE networks_load_balancers SET backends = '{json.dumps(backends)}'")
    member.lbctl("lb", "set", "routed", address, "user.a=b")
    expect(member.get(f"{path}/load-balancers/{address}")["backends"][0]["target_address"], address)


def test_messages_name_the_cause(member):
    create(member, uplink("up"))
    create(member, ovn("o", "up"))
    create(member, ovn("other", "up", **{"ipv4.address": "198.51.100.1/25", "ipv4.nat": "false"}))
    for address, cause in [("0.0.0.0", "is an unspecified address"),
                           ("::", "is an unspecified address"),
                           ("127.0.0.1", "is a loopback address"),
                           ("ff02::1", "is a multicast address"),
                           ("::ffff:198.51.100.200", 'notation of IPv6: use "198.51.100.200"'),
                           ("::ffff:203.0.113.9", "notation of IPv6")]:
        refused(member, cause, "POST", "/1.0/networks/o/load-balancers",
                {"listen_address": address})
    refused(member, "is a loopback address", "POST", "/1.0/networks/o/forwards",
            {"listen_address": "::1"})
    refused(member, 'Option "parent" is required', "POST", "/1.0/networks",
            uplink("wrong", parent=""))
    refused(member, 'Option "parent" is required', "PATCH", "/1.0/networks/up",
            {"config": {"parent": ""}})
    for kind in "load-balancers", "forwards":
        for address, held in [("192.0.2.101", "192.0.2.101"), ("2001:db8::101", "2001:db8::101"),
                              ("198.51.100.9", "198.51.100.0/25")]:
            refused(member, f'"{held}" of network "other" in project "default"', "POST",
                    f"/1.0/networks/o/{kind}", {"listen_address": address}, status=409)
