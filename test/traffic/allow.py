"""traffic.allow: on one node, and then with a second one as a client."""
import contextlib
import ipaddress
import json
import re

import pytest

from fixture import CHECKED, FAMILIES, await_text, running_site
from lab import wait_for
from peers import (TCP, UDP, ask, await_answer, await_flow, await_outcomes, connect, exchange,
                   outcome)

LBS = "networks/lan/load-balancers"


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(1))
    site.other = site.lab.add_host("other", 96)
    site.add_network()
    return site


def allow(*subnets):
    return {"traffic.allow": ",".join(map(str, subnets))}


def count_denied(node, address):
    listing = node.run("nft", "list", "set", "inet", "lbstate",
                       "denied_ip6" if ":" in address else "denied_ip")
    return int(re.search(rf"{address} counter packets (\d+)", listing)[1])


def test_only_the_subnets_are_served(site):
    """The client has the number 100, and the other host 96: they differ in the last three bits."""
    b1 = site.backends[0]
    for family in FAMILIES:
        own = ipaddress.ip_address(getattr(site.client, family))
        other = ipaddress.ip_address(getattr(site.other, family))
        n_shared = own.max_prefixlen - (int(own) ^ int(other)).bit_length()
        n_all = own.max_prefixlen
        lengths = sorted({0, 1, 9, n_shared - 1, n_shared, n_shared + 1, n_all - 1, n_all})
        addresses = {length: site.create([b1], family, config=allow(
            "198.51.100.0/25", "2001:db8:9::/49", ipaddress.ip_network((own, length), False)))
            for length in lengths}
        for length, address in addresses.items():
            await_answer(site.client, address, 80)
            assert ask(site.client, address, 80, UDP).backend == "b1"
            is_served = length <= n_shared
            seen = outcome(ask, site.other, address, 80)
            assert seen == ("b1" if is_served else "refused"), (length, seen)
            assert (count_denied(site.node, address) == 0) == is_served
        await_outcomes(site.other, addresses[n_all], 80, {"refused"}, UDP)
        assert outcome(ask, site.node, addresses[n_all], 80) == "refused"
        assert outcome(ask, site.client, addresses[n_all], 81) == "refused"


def test_a_default_target_is_guarded(site):
    b1, b2, _ = site.backends
    for family in FAMILIES:
        address = site.free_address(family)
        site.write("POST", "networks/lan/forwards", {
            "listen_address": address,
            "config": {"target_address": getattr(b1, family),
                       **allow(getattr(site.client, family))},
            "ports": [{"protocol": "tcp", "listen_port": "256-767", "target_port": "8080",
                       "target_address": getattr(b2, family)}]})
        await_answer(site.client, address, 300)
        for port, name in ((300, "b2"), (8080, "b1")):
            assert ask(site.client, address, port).backend == name
            assert outcome(ask, site.other, address, port) == "refused"
        assert ask(site.client, address, 8080, UDP).backend == "b1"


def test_a_change_ends_the_flows_of_other_clients(site):
    """The longest list has eight elements for each subnet."""
    b1 = site.backends[0]
    address = site.serve([b1])
    many = [f"10.{i // 32}.{i % 32 * 8}.0/21" for i in range(1023)]
    with connect(site.client, address, 80) as kept, connect(site.other, address, 80) as ended, \
            connect(site.other, address, 80, UDP) as flow:
        for client in (kept, ended, flow):
            exchange(client)
        site.write("PATCH", f"{LBS}/{address}", {"config": allow(*many, site.client.ipv4)})
        await_flow(flow, {"refused"})
        await_flow(ended, {"reset"})
        assert exchange(kept).backend == "b1"
    site.await_backends(address, b1)
    site.write("PATCH", f"{LBS}/{address}", {"config": allow()})
    await_outcomes(site.other, address, 80, {"b1"})


def test_a_listing_can_be_loaded(site):
    """Administrators save and restore the whole ruleset."""
    b1 = site.backends[0]
    addresses = [site.serve([b1], family, config=allow(site.client.ipv4, site.client.ipv6))
                 for family in FAMILIES]
    listing = site.node.run("nft", "list", "ruleset")
    site.other.run("nft", "-f", "-", stdin=listing)
    for chain in ("admit_ip", "admit_ip6", "guard_ip", "pick_ip"):
        command = ["nft", "list", "chain", "inet", "lbstate", chain]
        assert site.other.run(*command) == site.node.run(*command)
    assert all(address in site.other.run("nft", "list", "ruleset") for address in addresses)
    site.other.run("nft", "flush", "ruleset")


def test_denied_clients_neither_cause_nor_hide_a_loss(site):
    """A firewall drops the allowed client of two addresses. All would be certain at one time.

    The packets to a checked address are traced without their targets.
    """
    node, b1 = site.node, site.backends[0]
    config = allow(site.client.ipv4, site.client.ipv6)
    idle = [site.serve([b1], family, config=config) for family in FAMILIES]
    idle.append(site.serve([b1], config=config | CHECKED))
    blocked = {site.serve([b1], config=config | checks) for checks in ({}, CHECKED)}
    node.run("nft", "-f", "-", stdin="table inet wall { chain forward { type filter hook forward "
             f"priority 0; ct original ip daddr {{ {', '.join(blocked)} }} meta length > 1 drop; "
             "}; }\n")

    def knock(host, address, kind):
        with host.make_socket(address, kind) as client, contextlib.suppress(OSError):
            client.setblocking(False)
            client.connect((address, 80))
            client.send(b"?\n")

    def attempt():
        for address in (*idle, *blocked):
            for kind in (TCP, UDP):
                knock(site.other, address, kind)
        for address in blocked:
            knock(site.client, address, TCP)
        problems = node.request("GET", "/internal/traffic/status")["problems"]
        named = {place["listen_address"] for problem in problems for place in problem["places"]}
        assert named <= blocked, problems
        return blocked == {place["listen_address"] for problem in problems
                           if problem["severity"] == "error" for place in problem["places"]}

    wait_for("the loss of the allowed client", attempt, pause_s=0.25)
    node.run("nft", "delete table inet wall")


def test_a_denied_member_fails_no_check(site):
    site.grow(2)
    address = site.serve(site.backends[:1], config=allow(site.client.ipv4))

    def visits():
        report = json.loads(site.node.lbctl("lb", "check", "lan", address, "-f", "json"))
        return str([step["detail"] for step in report["steps"] if step["step"] == "connection"])

    await_text("the check", visits, "traffic.allow doesn't have its address")
    site.write("PATCH", f"{LBS}/{address}", {"config": allow("192.0.2.0/24")})
    await_text("the check", visits, "1 of 1 connections to the listen address were answered")
