"""Members with host names elect a leader, restart and stop while the name server is away."""
import signal

import pytest

from lab import running_lab, wait_for
from named_lab import NamedNode, Zone


def write(node):
    wait_for(f"a write through {node}", lambda: [node.lbctl("config", "set", "user.a=b")])


def remembered(node):
    path = node.state / "addresses"
    return path.read_text() if path.exists() else ""


def all_remember(nodes, address):
    wait_for(f"all to store {address}", lambda: all(address in remembered(n) for n in nodes))


def leader(nodes):
    def find():
        members = nodes[0].members()
        if all(m["raft_role"] == "voter" for m in members.values()):
            return next((node for node in nodes if members[node.name]["leads"]), None)
    return wait_for("three voters and a leader", find)


def form_cluster(nodes):
    first = nodes[0]
    first.store.command += ("--metrics-address", f"{first.host_name}:9100")
    first.store.start()
    first.await_ready()
    first.lbctl("cluster", "enable", first.name, first.host_name)
    for node in nodes[1:]:
        token = first.lbctl("cluster", "add", node.name).split()[-1]
        node.store.start("--join", token, "--cluster-address", node.host_name)
        node.await_ready()
    leader(nodes)
    wait_for("the address for metrics", lambda: ":9100" in remembered(first))
    for node in nodes:
        all_remember(nodes, f"{node.host_name}:8443 {node.ipv4}:8443")


def leader_dies(nodes):
    old = leader(nodes)
    old.store.stop(signal.SIGKILL)
    write(next(node for node in nodes if node is not old))
    old.store.start()
    write(old)


def all_restart(nodes):
    for node in nodes:
        node.store.send(signal.SIGTERM)
    for node in nodes:
        node.store.reap()
    for node in nodes:
        node.store.start()
    for node in nodes:
        write(node)


@pytest.fixture(scope="module")
def zone():
    return Zone()


@pytest.fixture(scope="module")
def nodes(keep, zone):
    lab = keep(running_lab())
    nodes = [NamedNode(lab, zone, f"n{number}", number) for number in (1, 2, 3)]
    form_cluster(nodes)
    return nodes


def test_the_name_server_fails(zone, nodes):
    zone.state = "failing"
    leader_dies(nodes)
    all_restart(nodes)


def test_name_gets_new_address(zone, nodes):
    zone.state = "working"
    lab = nodes[0].lab
    node, new = nodes[2], str(lab.ipv4[50])
    node.store.stop()
    node.ip(f"address del {node.ipv4}/{lab.ipv4.prefixlen} dev eth0",
            f"address add {new}/{lab.ipv4.prefixlen} dev eth0")
    node.ipv4 = zone.addresses[node.host_name] = new
    node.store.start()
    write(node)
    all_remember(nodes, f" {new}:8443")
    known = nodes[0].request("GET", "/internal/traffic/member")["member_addresses"]
    assert {each.ipv4 for each in nodes} <= set(known), known


def test_the_name_server_is_silent(zone, nodes):
    zone.state = "silent"
    leader_dies(nodes)
    all_restart(nodes)


def test_file_is_damaged_or_missing(zone, nodes):
    zone.state = "failing"
    node = nodes[1]
    path = node.state / "addresses"
    node.store.stop()
    path.write_text(path.read_text().replace(":8443", ":8442", 1))
    node.store.start()
    wait_for("the start", lambda: node.has_logged("Serving only this node"))
    node.store.stop()
    assert node.has_logged("addresses has a wrong checksum")
    assert node.has_logged(rf'Failed resolving \"{node.host_name}\"')

    # It learns the others' addresses from their connections.
    path.unlink()
    node.set_hosts(f"{node.ipv4} {node.host_name}")
    node.store.start()
    write(node)
    all_remember(nodes, f"{node.host_name}:8443 {node.ipv4}:8443")


def test_the_log_names_the_failure(nodes):
    assert nodes[0].has_logged("Failed resolving the name of a member")
