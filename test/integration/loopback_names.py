"""A member's name resolves to a loopback address on its own machine, as in Debian's /etc/hosts."""
import socket

import pytest

from lab import Daemon, running_lab, wait_for
from named_lab import NamedNode, Zone


def refused(node, arguments, *words):
    result = node.try_lbctl("cluster", *arguments)
    assert result.returncode != 0 and all(word in result.stderr for word in words), result


def accepted(node, *arguments):
    result = node.try_lbctl("cluster", *arguments)
    assert result.returncode == 0, result


def start_node(lab, zone, number):
    node = NamedNode(lab, zone, f"n{number}", number)
    node.store.start()
    node.await_ready()
    return node


def token_for(first, name):
    return first.lbctl("cluster", "add", name).split()[-1]


def await_in_raft(first, name):
    wait_for(f"{name} to replicate",
             lambda: first.members()[name]["raft_role"] in ("voter", "stand-by"))


@pytest.fixture(scope="module")
def lab(keep):
    return keep(running_lab())


@pytest.fixture(scope="module")
def zone():
    return Zone()


@pytest.fixture(scope="module")
def first(lab, zone):
    return start_node(lab, zone, 1)


@pytest.fixture(scope="module")
def second(lab, zone):
    return start_node(lab, zone, 2)


def test_enable_is_refused(first):
    first.set_hosts("127.0.1.1 n1.test")
    refused(first, ["enable", "n1", "n1.test"], "loopback address 127.0.1.1", "/etc/hosts")
    assert not first.request("GET", "/1.0/cluster")["enabled"]


def test_the_name_of_the_machine_is_refused(first):
    machine = socket.gethostname()
    if machine.split(".")[0] == "localhost":
        pytest.skip("the machine is called localhost")
    first.set_hosts("127.0.1.1 n1.test", f"127.0.0.1 {machine}")
    refused(first, ["enable", "n1", machine], "loopback address 127.0.0.1")
    assert not first.request("GET", "/1.0/cluster")["enabled"]


def test_cluster_on_one_machine_forms(lab, first):
    accepted(first, "enable", "n1", "localhost")
    local = Daemon(first, "local", *first.wrapper, lab.build / "lbstated", "--socket",
                   lab.folder / "local.socket", "--state-dir", lab.folder / "local")
    local.start("--join", token_for(first, "local"), "--cluster-address", "127.0.1.1:8444")
    wait_for("the record", lambda: "local" in first.members())
    await_in_raft(first, "local")
    accepted(first, "remove", "local")
    local.reap(1)


def test_member_on_loopback_is_explained(first, second):
    refused(second, ["join", token_for(first, "early"), "n2.test"],
            "localhost:8443: Connection refused", "loopback address on its own machine",
            "lbctl cluster move")
    refused(first, ["move", "n1.test"], "loopback address 127.0.1.1")
    first.set_hosts("127.0.1.1 n1.test", f"{first.ipv4} n1.test")
    accepted(first, "move", "n1.test")


def test_join_is_refused(first, second):
    token = token_for(first, "n2")
    second.set_hosts("127.0.1.1 n2.test")
    refused(second, ["join", token, "n2.test"], "loopback address 127.0.1.1", "/etc/hosts")
    refused(second, ["join", token, "127.0.0.2"], "127.0.0.2 is a loopback address")
    refused(second, ["join", token, "unknown.test"], 'Failed resolving "unknown.test"')
    assert list(first.members()) == ["n1"]
    second.set_hosts()
    accepted(second, "join", token, "n2.test")
    await_in_raft(first, "n2")


def test_line_comes_back(first, second):
    second.store.stop()
    second.set_hosts("127.0.1.1 n2.test")
    second.store.start()
    second.await_ready()
    with first.make_socket(second.ipv4) as connection:
        connection.connect((second.ipv4, 8443))
