"""A member's name and address are those of its machine, unless the commands name them."""
import pytest

from lab import running_lab, wait_for
from named_lab import NamedNode, Zone


def add_node(lab, number, host_name):
    node = NamedNode(lab, Zone(), f"node{number}", number)
    rename = ("unshare", "--uts", "sh", "-c", 'echo "$0" >/proc/sys/kernel/hostname && exec "$@"',
              host_name)
    node.wrapper = (*rename, *node.wrapper)
    node.store.command = (*rename, *node.store.command)
    node.set_hosts(f"127.0.1.1 {host_name}")
    node.store.start()
    node.await_ready()
    return node


def cluster(node, *arguments):
    result = node.try_lbctl("cluster", *arguments)
    assert result.returncode == 0 and not result.stderr, result
    return result.stdout.strip()


def refused(node, arguments, words):
    result = node.try_lbctl("cluster", *arguments)
    assert result.returncode != 0 and words in result.stderr, result
    assert not node.request("GET", "/1.0/cluster")["enabled"]


@pytest.fixture(scope="module")
def lab(keep):
    return keep(running_lab())


def test_several_addresses(lab):
    routed, named = add_node(lab, 4, "routed"), add_node(lab, 5, "named")
    for node in routed, named:
        node.ip("address add 198.51.100.1/24 dev eth0")
        refused(node, ["enable"], "several addresses and no default route")
        node.ip("route add default via 198.51.100.254")
    named.set_hosts(f"{named.ipv4} named")
    assert cluster(routed, "enable").endswith("member routed at 198.51.100.1")
    assert cluster(named, "enable", "other").endswith(f"member other at {named.ipv4}")


def test_one_address(lab):
    first, second = add_node(lab, 1, "a.test"), add_node(lab, 2, "b.test")
    nameless = add_node(lab, 3, "localhost")
    refused(nameless, ["enable"], "no host name")
    assert cluster(first, "enable").endswith(f"member a at {first.ipv4}")
    token, other = (wait_for("a token", lambda: first.lbctl("cluster", "add", "--quiet")).strip()
                    for _ in range(2))
    refused(nameless, ["join", token], "lbctl cluster add NAME")
    assert cluster(second, "join", token).endswith("as member b")
    members = wait_for("the members", lambda: first.request(
        "GET", "/1.0/cluster/members?recursion=1"))
    assert {member["server_name"]: member["url"] for member in members} == {
        "a": f"https://{first.ipv4}:8443", "b": f"https://{second.ipv4}:8443"}, members

    refused(add_node(lab, 6, "c"), ["join", token], "token")
    refused(add_node(lab, 7, "b"), ["join", other], "already")
