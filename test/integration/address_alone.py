"""lbctl finds the network if a command names a VIP by its address alone."""
import json
import re
import signal

import pytest

from api_v2_common import equal, make_networks, op, transact
from remote_common import https_cluster
from remotes import User, enrol

VIP, VIP6, TWICE = "203.0.113.1", "2001:db8:7::1", "198.18.0.1"
FORWARD, FLOATING, OF_TENANT = "203.0.113.2", "203.0.113.3", "100.64.0.1"


def lan(name, routes, project="default", **config):
    return op("create", "network", project=project, record={
        "name": name, "type": "lan", "config": {"ipv4.routes": routes, **config}})


def vip(address, network, kind="load-balancer", project="default"):
    return op("create", kind, network=network, project=project,
              record={"listen_address": address, "description": network})


@pytest.fixture(scope="module")
def members(keep):
    members = keep(https_cluster(3)).members
    make_networks(members[0])
    transact(members[0], [
        lan("lan", "203.0.113.0/25,203.0.113.128/25", **{"ipv6.routes": "2001:db8:7::/64"}),
        lan("other", "198.18.0.0/24"),
        op("create", "project", record={"name": "p1", "config": {"features.networks": "true"}}),
        lan("own", "100.64.0.0/24", "p1"),
        vip(VIP, "lan"), vip(VIP6, "lan"), vip(FORWARD, "lan", "forward"),
        vip(FLOATING, "lan", "address"), vip(TWICE, "other"), vip(TWICE, "ovn0"),
        vip(OF_TENANT, "own", project="p1")])
    return members


@pytest.fixture(scope="module")
def root(members):
    return User(members[0], "root", LBSTATE_SOCKET=members[0].socket)


def network_of(user, *words):
    return user(*words, "description", "--property").strip()


def find_verbs(root, *path):
    """Yields the path and the help of each verb that runs."""
    text = root(*path, "--help")
    commands = re.search(r"(?ms)^Commands:$(.*?)^$", text)
    if not commands:
        yield path, text
    for name in re.findall(r"(?m)^  ([a-z-]+)", commands[1] if commands else ""):
        yield from find_verbs(root, *path, name)


@pytest.mark.parametrize("kind", ["lb", "forward", "address"])
def test_each_verb_looks_the_address_up(root, kind):
    n_verbs = 0
    for path, text in find_verbs(root, kind):
        if usage := re.search(r"(?s)Usage: [a-z -]+ NETWORK LISTEN_ADDRESS\S*(.*?)\n\n", text):
            needed = re.sub(r"\[.*?\]", "", usage[1]).split()
            assert "NETWORK can be left out" in text
            root.fails(1, "The project default has no", *path, "192.0.2.9", *needed)
            n_verbs += 1
    assert n_verbs >= 10


def test_each_kind_and_spelling(root):
    for words in (("lb", "get", VIP), ("lb", "get", "2001:DB8:7:0::1"), ("fwd", "get", FORWARD),
                  ("network", "address", "get", FLOATING), ("lb", "get", VIP, "--target", "n2")):
        equal(network_of(root, *words), "lan")
    equal(root("lb", "show", VIP), root("lb", "show", "lan", VIP, "--target", "n2"))
    root.fails(1, f"has no load balancer {FORWARD}. See `lbctl lb list", "lb", "show", FORWARD)
    root.fails(2, "Arguments are missing", "lb", "show", "lan")
    root.fails(2, "Arguments are missing", "lb", "backend", "drain", VIP)
    root.fails(1, "Network not found", "lb", "show", VIP, "extra")


def test_optional_words(root):
    root("lb", "backend", "add", VIP, "10.0.0.4")
    root("lb", "backend", "add", VIP, "b2", "10.0.0.5")
    root("lb", "backend", "add", VIP, "b3", "10.0.0.6", "8080")
    root("lb", "port", "add", VIP, "tcp", "80", "b2")
    root("lb", "port", "add", VIP, "udp:53", "b3")
    root("lb", "port", "remove", VIP, "udp", "53")
    root("lb", "set", VIP, "user.a", "1")
    root("lb", "set", VIP, "user.b=-", text="2\n")
    record = json.loads(root("lb", "show", "lan", VIP, "-f", "json"))
    equal([each["name"] for each in record["backends"]], ["10.0.0.4", "b2", "b3"])
    equal([each["target_backend"] for each in record["ports"]], [["b2"]])
    equal(record["config"], {"user.a": "1", "user.b": "2"})


def test_an_ambiguous_address(root):
    root.fails(1, f"Several networks have {TWICE}: other, ovn0. Name", "lb", "delete", TWICE)
    root.fails(1, "Several networks have these addresses: lan, other, ovn0",
               "lb", "delete", VIP, TWICE)
    root.fails(1, "has no load balancer 10.9.9.9", "lb", "delete", "10.9.9.9", VIP)
    equal(network_of(root, "lb", "get", "ovn0", TWICE), "ovn0")
    equal(network_of(root, "lb", "get", VIP), "lan")


def test_a_new_address_belongs_to_its_pool(root):
    new = ["203.0.113.200", "2001:db8:7::2"]
    for address in new:
        root("lb", "create", address, "user.a=1")
        equal(root("lb", "get", "lan", address, "user.a"), "1\n")
    root("lb", "delete", *new)
    root.fails(1, "has no load balancer", "lb", "show", new[1])
    root.fails(1, "has no lan network with 198.19.0.1 in its routes", "lb", "create", "198.19.0.1")


def test_a_network_named_like_an_address(members, root):
    inner = "10.1.0.1"
    transact(members[0], [lan(VIP, "10.1.0.0/24"), vip(inner, VIP)])
    equal(network_of(root, "lb", "get", VIP, inner), VIP)
    equal(network_of(root, "lb", "get", inner), VIP)
    root("lb", "set", VIP, "user.c=1", "user.d=2")
    equal(root("lb", "get", "lan", VIP, "user.d"), "2\n")
    root("lb", "delete", VIP, inner)
    equal(root("lb", "list", VIP, "-f", "csv"), "")
    equal(network_of(root, "lb", "get", VIP), "lan")
    root("network", "delete", VIP)


def test_projects_and_rights(members, root):
    root.fails(1, "The project default has no", "lb", "show", OF_TENANT)
    root.fails(1, "Project not found", "lb", "show", VIP, "--project", "p9")
    tenant = enrol(members[0], root, "tenant", "--restricted", "--projects", "p1")
    reader = enrol(members[0], root, "reader", "--type", "read-only")
    for user in root, tenant, reader:
        equal(network_of(user, "--project", "p1", "lb", "get", OF_TENANT), "own")
    tenant("--project", "p1", "lb", "set", OF_TENANT, "user.a=1")
    tenant.fails(1, "The project p1 has no", "--project", "p1", "lb", "show", VIP)
    tenant.fails(1, "permission for project", "--project", "default", "lb", "show", VIP)
    reader.fails(1, "read-only", "lb", "set", VIP, "user.a=2")


def test_more_networks_than_a_page_has(members, root):
    transact(members[0], [
        op("create", "project", record={"name": "p2", "config": {"features.networks": "true"}})])
    transact(members[0], [lan(f"n{i}", f"10.{100 + i // 256}.{i % 256}.0/24", "p2")
                          for i in range(1000)])
    transact(members[0], [lan("z", "10.2.0.0/24", "p2"), vip("10.2.0.1", "z", project="p2")])
    equal(network_of(root, "--project", "p2", "lb", "get", "10.2.0.1"), "z")


def test_without_a_majority(members, root):
    """It comes last, because it ends two members."""
    for member in members[1:]:
        member.stop(signal.SIGKILL)
    equal(network_of(root, "lb", "get", "--local", VIP), "lan")
    assert "own view" in root("lb", "info", VIP)
    root.fails(1, "in this member's own copy, and no leader answered", "lb", "info", "192.0.2.9")
