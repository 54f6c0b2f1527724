"""/1.0/network-allocations, as the stock client and lbctl show it."""
import json
import os
import re
import shutil
import subprocess

import pytest

from api_v2_common import equal, expect, lb_op, make_networks, op, ovn, transact
from cluster import CURRENT, running_cluster

TARGET = "/1.0/network-allocations"
N_MANY = 1500  # More than a short read may have.


def item(network, address, used_by, kind="network", nat=False):
    """The fields are in the order of Incus."""
    return {"addresses": address, "hwaddr": "", "nat": nat, "type": kind,
            "used_by": f"/1.0/networks/{network}{used_by}", "network": network}


DEFAULT = [
    item("br0", "10.3.0.1/24", ""),
    item("lan", "203.0.113.2/32", "/addresses/203.0.113.2", "network-address"),
    item("lan", "203.0.113.1/32", "/load-balancers/203.0.113.1", "network-load-balancer"),
    item("ovn0", "10.10.10.1/24", "", nat=True),
    item("ovn0", "fd00::1/64", "", nat=True),
    item("ovn0", "198.18.0.2/32", "/forwards/198.18.0.2", "network-forward"),
    item("ovn0", "198.18.0.1/32", "/load-balancers/198.18.0.1", "network-load-balancer"),
    item("ovn0", "2001:db8:5::1/128", "/load-balancers/2001:db8:5::1", "network-load-balancer")]
WEB = [
    item("front", "10.10.10.1/24", "?project=web", nat=True),
    item("front", "198.18.1.1/32", "/load-balancers/198.18.1.1?project=web",
         "network-load-balancer")]


def at(address):
    return {"listen_address": address}


@pytest.fixture(scope="module")
def member(keep):
    if not shutil.which("incus"):
        pytest.skip("the incus client isn't installed")
    (member,) = keep(running_cluster(CURRENT)).members
    make_networks(member)
    projects = {
        "web": {"features.networks": "true"},
        "guest": {},
        "narrow": {"restricted": "true", "restricted.networks.access": "lan"},
        "sharing": {"features.networks": "true", "restricted": "true",
                    "restricted.networks.access": "lan"}}
    transact(member, [
        *(op("create", "project", record={"name": name, "config": config})
          for name, config in projects.items()),
        op("create", "network", record={"name": "lan", "type": "lan", "config": {
            "ipv4.routes": "203.0.113.0/28"}}),
        op("create", "network", record={"name": "br0", "type": "bridge", "config": {
            "ipv4.address": "10.3.0.1/24", "ipv4.nat": "false", "ipv6.address": "none"}}),
        op("create", "network", record=ovn("front", **{"ipv6.address": "none"}), project="web"),
        lb_op("create", record=at("2001:DB8:5:0::1")),
        lb_op("create", record=at("198.18.0.1")),
        lb_op("create", record=at("203.0.113.1"), network="lan"),
        lb_op("create", record=at("198.18.1.1"), network="front", project="web"),
        op("create", "forward", record=at("198.18.0.2"), network="ovn0"),
        op("create", "address", record=at("203.0.113.2"), network="lan")])
    return member


def run(member, *words):
    folder = str(member.state.parent / "client")
    environment = {**os.environ, "INCUS_SOCKET": member.socket, "INCUS_CONF": folder,
                   "LBSTATE_CONF": folder}
    return subprocess.run(words, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          text=True, check=True).stdout


def incus(member, *options):
    return run(member, "incus", "network", "list-allocations", *options)


def lbctl(member, *options):
    return run(member, CURRENT.lbctl, "--socket", member.socket, "network", "list-allocations",
               *options)


def without_network(items):
    """Clients before Incus 7.3 drop that field."""
    return [{**each, "network": None} for each in items]


def get_text(member, target):
    with member.send("GET", target) as response:
        equal(response.status, 200)
        return response.read().decode()


def total(member, metric):
    """Returns the sum of the samples that begin with METRIC."""
    text = get_text(member, "/1.0/metrics")
    return sum(map(float, re.findall(rf"^{metric}.* (\S+)$", text, re.M)))


def test_the_answer_has_the_form_of_incus(member):
    assert json.dumps(DEFAULT, separators=(",", ":")) in get_text(member, TARGET)
    assert {"network_allocations", "network_allocations_network"} <= set(
        member.get("/1.0")["api_extensions"])
    assert "Project not found" in expect(404, member, "GET", TARGET + "?project=x").body["error"]


@pytest.mark.parametrize("options, expected", [
    ("", DEFAULT),
    ("--project web", WEB),
    ("--all-projects", DEFAULT + WEB),
    ("--project guest", DEFAULT),  # It has no networks of its own.
    ("--project narrow", DEFAULT[1:3]),
    ("--project sharing", [])])
def test_both_clients_list_a_project(member, options, expected):
    words = options.split()
    equal(without_network(json.loads(incus(member, *words, "-f", "json"))),
          without_network(expected))
    equal(json.loads(lbctl(member, *words, "-f", "json")), expected)
    rows = [",".join([each["used_by"], each["addresses"], each["type"],
                      "YES" if each["nat"] else "NO", ""])
            for each in expected]
    equal(sorted(incus(member, *words, "-f", "csv", "-c", "uatnm").splitlines()), sorted(rows))
    equal(lbctl(member, *words, "-f", "csv", "-c", "uatnm").splitlines(), rows)


def test_the_answer_is_cached_until_a_change(member):
    def count_reads():
        return total(member, 'lbstate_statements_total{statement="network_forward.names')

    target = TARGET + "?project=web&recursion=1"
    equal(member.get(target), WEB)
    before = count_reads()
    equal((member.get(target), count_reads()), (WEB, before))
    place = {"network": "front", "project": "web"}
    transact(member, [op("create", "forward", record=at("198.18.1.2"), **place)])
    equal([each["type"] for each in member.get(target)],
          ["network", "network-forward", "network-load-balancer"])
    equal(count_reads(), before + 1)
    transact(member, [op("delete", "forward", "198.18.1.2", **place)])
    equal(member.get(target), WEB)


def test_the_cost_grows_only_with_the_answer(member):
    def count_rows(query, n_items):
        before = total(member, "lbstate_statement_rows_total")
        equal(len(member.get(f"{TARGET}?{query}")), n_items)
        return total(member, "lbstate_statement_rows_total") - before

    for first in range(0, N_MANY, 500):
        transact(member, [lb_op("create", record=at(f"198.19.{i >> 8}.{i & 255}"))
                          for i in range(first, first + 500)])
    bridge = {"type": "bridge", "config": {"ipv4.address": "none", "ipv6.address": "none"}}
    transact(member, [op("create", "network", record={"name": f"bridge{i}", **bridge})
                      for i in range(120)])
    assert count_rows("project=web", len(WEB)) < 100
    assert N_MANY < count_rows("project=default", len(DEFAULT) + N_MANY) < 2 * N_MANY
    equal(len(incus(member, "-f", "csv").splitlines()), len(DEFAULT) + N_MANY)


def test_a_damaged_address_hides_no_other(member):
    member.lbctl("sql", "UPDATE networks_forwards SET listen_address = 'x'")
    addresses = [each["addresses"] for each in member.get(TARGET)]
    assert {"x", "198.18.0.1/32"} <= set(addresses)
