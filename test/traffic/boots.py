"""Nodes that boot without their disks, addresses or ports; a closed cluster port."""
import contextlib
import errno
import os
import shutil
import signal
import socket
import subprocess
import time

import pytest

from fixture import Site, await_text
from lab import Failure, Node, check_call, libc, running_lab, wait_for
from peers import start_thread
from processes import stop_together

CLONE_NEWNS = 0x20000
MIB = 1 << 20


def mount(*arguments):
    subprocess.run(["mount", "--no-mtab", *arguments], check=True)


@contextlib.contextmanager
def site_with_disks(n_nodes):
    with running_lab() as lab:
        check_call(libc.unshare(CLONE_NEWNS))
        mount("--make-rprivate", "/")
        for i in range(n_nodes):
            state = lab.folder / f"n{i + 1}"
            state.mkdir()
            mount("-t", "tmpfs", "-o", "size=128m,nr_inodes=200,mode=700", "disk", state)
            lab.cleanup.callback(subprocess.run, ["umount", "--no-mtab", "--lazy", state])
        site = Site(lab, n_nodes, cluster_link=True, default_failover=True)
        site.add_network()
        yield site


@pytest.fixture(scope="module")
def shared_site(keep):
    return keep(site_with_disks(2))


def fill(node, left=0):
    space = os.statvfs(node.member.state)
    with open(node.member.state / "filler", "wb") as file:
        os.posix_fallocate(file.fileno(), 0, space.f_bavail * space.f_frsize - left)


def use_up_inodes(node):
    with pytest.raises(OSError) as caught:
        for i in range(200):
            (node.member.state / f"filler{i}").touch()
    assert caught.value.errno == errno.ENOSPC


def free(node):
    for path in node.member.state.glob("filler*"):
        path.unlink()


def remount(mode):
    return lambda node: mount("-o", f"remount,bind,{mode}", node.member.state)


def change_address(verb):
    return lambda node: node.ip(*node.on(node.lab.links[-1]).address_commands(verb))


@contextlib.contextmanager
def switched_off(site, *nodes):
    for node in nodes:
        node.traffic.send(signal.SIGUSR1)
        node.traffic.reap()
    stop_together([node.store for node in nodes])
    for node in nodes:
        node.run("nft", "flush", "ruleset")
    site.client.ip("neigh flush all")
    yield
    for node in nodes:
        node.store.start()
        node.traffic.start()


def await_status(node, *words):
    await_text(f"the status on {node}", lambda: " ".join(node.attempt(
        node.lab.build / "lbctl", "--socket", node.socket, "status").stdout.split()), *words)


def await_clean(site):
    def attempt():
        if problems := site.node.request("GET", "/internal/traffic/status")["problems"]:
            raise Failure(str(problems))
        return True
    for node in site.nodes:
        node.await_ready()
    wait_for("a clean status", attempt)


def add_floating(site):
    address = site.free_address()
    site.write("POST", "networks/lan/addresses", {"listen_address": address})
    wait_for("a holder", lambda: all(address in node.records("holder") for node in site.nodes))
    return address


def assert_shown_as_served(node, address, floating, holder):
    """The store has both addresses as stranded since the shutdown, and can't change that."""
    def lbctl(*words):
        return node.run(node.lab.build / "lbctl", "--socket", node.socket, *words)

    path = f"/internal/traffic/networks/lan/load-balancers/{address}?consistency=local"
    stored = node.request("GET", path)["holder"]
    assert stored["stranded"]
    await_status(node, f"{address}: {holder} since")
    await_text("lb info", lambda: lbctl("lb", "info", "lan", address), f"Holder: {holder} since")
    await_text("address info", lambda: lbctl("address", "info", "lan", floating),
               f"Holder: {holder} since")
    wait_for("lb list", lambda: "stranded" not in lbctl("lb", "list", "--local"))
    await_status(node, " 2 Addresses: 2, 0 without")  # The holder's row is the last.
    await_text("the metrics", lambda: lbctl("query", "--raw", "/1.0/metrics"),
               f'lbstate_traffic_held_addresses{{member="{stored["member"]}"}} 2\n',
               "lbstate_traffic_unheld_addresses 0\n")


def read_log(node):
    return {path.name: path.read_bytes() for path in (node.member.state / "engine").iterdir()}


@pytest.mark.parametrize("spoil, repair, cause", [
    (fill, free, "is full"),
    (use_up_inodes, free, "is full"),
    (remount("ro"), remount("rw"), "is read-only"),
    (change_address("delete"), change_address("add"), "Cannot assign requested address"),
], ids=["full", "inodes", "read-only", "address"])
def test_all_nodes_boot_with_a_fault(site, spoil, repair, cause):
    address = site.serve(site.backends)
    with switched_off(site, *site.nodes):
        for node in site.nodes:
            spoil(node)
    site.await_backends(address, *site.backends)
    for node in site.nodes:
        await_status(node, cause)
        with pytest.raises(Failure, match=f"503.*{cause}"):
            node.request("POST", "/1.0/projects", {"name": "refused"})
    for node in site.nodes:
        repair(node)
    await_clean(site)
    site.serve(site.backends)
    assert not list(site.lab.folder.glob("*.scratch"))


def test_the_last_holder_serves_without_disk_and_leader(site):
    n1, n2 = site.nodes
    n1.traffic.send(signal.SIGUSR1)  # Otherwise it would stand in during a slow boot.
    n1.traffic.reap()
    floating = add_floating(site)
    address = site.serve(site.backends)
    with switched_off(site, n2):
        fill(n2)
    site.await_backends(address, *site.backends)
    assert_shown_as_served(n2, address, floating, "n2")
    n1.traffic.start()
    free(n2)
    await_clean(site)


def test_a_node_without_its_disk_makes_no_majority(site):
    """Its votes and entries would be lost with the scratch directory."""
    n1, n2 = site.nodes
    with switched_off(site, n2):
        fill(n2)
    await_status(n1, "on n2 is full", "No leader answered")
    result = n1.attempt(site.lab.build / "lbctl", "--socket", n1.socket, "--timeout", "3",
                        "project", "create", "unstored")
    assert "no answer in time" in result.stderr, result
    free(n2)
    await_clean(site)


def test_a_single_server_with_a_full_disk(keep_for_test):
    site = keep_for_test(site_with_disks(1))
    node = site.node
    while not list(node.member.state.glob("engine/snapshot-*.meta")):
        node.request("PATCH", "/1.0/projects/default", {"description": os.urandom(8).hex()})
    floating = add_floating(site)
    address = site.serve(site.backends)
    fill(node, left=30 * MIB)
    await_status(node, "is nearly full")
    with switched_off(site, node):
        free(node)
        fill(node)
        before = read_log(node)
    site.await_backends(address, *site.backends)
    assert_shown_as_served(node, address, floating, "this server")
    refusal = node.attempt(site.lab.build / "lbctl", "--socket", node.socket,
                           "project", "create", "refused")
    assert refusal.stderr.endswith("see `lbctl status`. Nothing was changed\n")

    print("A second start finds the scratch directory of the first.")
    node.store.stop(signal.SIGKILL)
    node.store.start()
    await_status(node, "is full")
    with pytest.raises(Failure, match="503.*is full"):
        node.request("POST", "/1.0/projects", {"name": "refused"})
    assert read_log(node) == before
    free(node)
    await_clean(site)
    site.serve(site.backends)


def test_another_server_has_the_cluster_port(site):
    def answer():
        with contextlib.suppress(OSError):
            while True:
                with server.accept()[0] as client, contextlib.suppress(OSError):
                    client.recv(65536)
                    client.send(b"HTTP/1.1 400 Bad Request\r\n\r\n")

    n1, n2 = site.nodes
    address = site.serve(site.backends)
    with switched_off(site, n1, n2), n2.entered():
        server = socket.create_server(("", 8443))
    with server:
        start_thread(answer)
        site.await_backends(address, *site.backends)
        await_status(n1, "Another server answers at the cluster port of n2")
        await_status(n2, "8443: Address already in use")
        server.shutdown(socket.SHUT_RDWR)
    await_clean(site)


def test_a_record_expects_a_server_at_the_cluster_port(keep_for_test):
    site = Site(keep_for_test(running_lab()), 2, default_failover=True)
    site.add_network()
    n1, n2 = site.nodes
    address = site.create([n2], target_port="8443")
    await_status(n1, f"expects a server at {n2.ipv4}, TCP port 8443")
    site.delete(address)
    site.create(site.backends, target_port="8443")
    await_clean(site)
    site.write("POST", "networks/lan/addresses", {
        "listen_address": address, "config": {"healthcheck": "true", "healthcheck.port": "8443"}})
    await_status(n1, *(f"expects a server at {node.ipv4}, TCP port 8443" for node in site.nodes))


def test_the_address_for_metrics_comes_late(site):
    node = site.nodes[1]
    for daemon, port in (node.traffic, 9181), (node.store, 9311):
        daemon.stop()
        daemon.start(f"--metrics-address=192.0.2.7:{port}")
    site.serve(site.backends)
    await_status(site.node, "lbstated on n2 serves no metrics", "lbtrafficd serves no metrics")
    node.ip("address add 192.0.2.7/32 dev eth0")
    await_clean(site)
    for target in "9181/metrics", "9311/metrics":
        assert "# TYPE lb" in site.client.run("curl", "-sf", f"http://192.0.2.7:{target}")


def test_a_firewall_closes_the_cluster_port(site):
    n1, n2 = site.nodes
    site.serve(site.backends)
    for node, verdict in (n1, "drop"), (n2, "reject"):
        node.run("nft", "-f", "-", stdin="table inet host { chain c { type filter hook input "
                 f"priority 0; tcp dport 8443 tcp flags syn / syn,ack {verdict}; }}; }}")
    await_status(n1, "New connections to the cluster port of n1",
                 "New connections to the cluster port of n2")
    n1.store.stop()
    n1.store.start()
    await_status(n2, "open TCP port 8443 in its firewall")
    for node in site.nodes:
        node.run("nft", "delete table inet host")
    await_clean(site)


def test_three_nodes_get_a_firewall(keep_for_test):
    site = keep_for_test(site_with_disks(3))
    site.serve(site.backends[:1])
    for node in site.nodes:
        node.run("nft", "-f", "-", stdin="""table inet host {
            chain i { type filter hook input priority 0; tcp dport 8443 tcp flags == syn drop; }
            chain f { type filter hook forward priority 0; policy drop; }
        }""")
    await_status(site.node, f"packets to {site.backends[0].ipv4}, TCP port 8080,",
                 "Addresses: 1, with failing clients",
                 *(f"New connections to the cluster port of {node}" for node in site.nodes))


def test_a_clone_of_the_holder_leaves_its_address_alone(site):
    """A clone lacks the member's cluster address, and its records say that it is the holder."""
    def count_yields():
        return clone.traffic.log.read_text().count("Yielding an address")

    address = site.serve(site.backends)
    holder = site.holder(address)
    clone = Node(site.lab, "clone", 30, *site.lab.links)
    holder.store.stop()
    shutil.copytree(holder.member.state, clone.member.state, dirs_exist_ok=True)
    holder.store.start()
    await_clean(site)
    clone.store.start()
    clone.traffic.start()
    wait_for("the clone to meet the holder", count_yields)
    time.sleep(3)
    await_status(clone, "On a clone of a member, stop both daemons")
    stop_together([clone.traffic, clone.store])
    assert count_yields() < 10  # Each stall of the holder causes another one.
    site.await_backends(address, *site.backends)
