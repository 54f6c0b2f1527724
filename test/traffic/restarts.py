"""Three nodes that shut down, and that start without a majority or without lbstated."""
import json
import os
import pathlib
import re
import signal
import time

import pytest

from fixture import CHECKED, FAMILIES, await_text, running_site
from lab import wait_for
from peers import Server, await_outcomes
from stalls import Stopwatch

HAND_OVER_S = 5  # For so long a node that leaves waits for the leader.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, default_failover=True))
    site.add_network()
    return site


def await_cluster(site):
    for node in site.nodes:
        for daemon in (node.store, node.traffic):
            if not daemon.process:
                daemon.start()
    for node in site.nodes:
        node.await_ready()
    site.lab.await_serving()


def own_view(node):
    """Returns the holder of each address in this member's own copy."""
    holders = {}
    with node.send("GET", "/2.0/watch?since=0&kind=holder&consistency=local") as response:
        for line in map(json.loads, response):
            if line["type"] == "progress":
                return holders
            holders[line["name"]] = line["record"]["member"]


def cut_power(node):
    for daemon in (node.store, node.traffic):
        if daemon.process:
            daemon.stop(signal.SIGKILL)
    node.run("nft", "flush", "ruleset")


def isolate_holder(site, address):
    """Cuts the power of two nodes. Returns the third, whose copy names it as the holder."""
    def scenario(stalls):
        start = time.time()
        await_cluster(site)
        holder = wait_for("the holder to know it", lambda: own_view(
            node := site.holder(address)).get(address) == node.name and node)
        for node in site.nodes:
            if node is not holder:
                cut_power(node)
        if own_view(holder).get(address) != holder.name:
            stalls.fail(f"{address} has left {holder}", start)
        return holder
    return site.with_stalls(scenario)


def test_the_daemon_keeps_its_priority(site):
    await_cluster(site)
    pid = site.nodes[0].traffic.process.pid
    assert os.getpriority(os.PRIO_PROCESS, pid) == os.getpriority(os.PRIO_PROCESS, 0)


def test_threads_have_a_short_time_slice(site):
    if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 12):
        pytest.skip("a kernel before 6.12 ignores the wish for a time slice")
    await_cluster(site)
    for file in pathlib.Path(f"/proc/{site.node.traffic.process.pid}/task").glob("*/sched"):
        assert re.search(r"^se.slice +: +500000$", file.read_text(), re.MULTILINE), file


def test_shutdown_hands_addresses_over(site):
    addresses = [site.serve(site.backends, family) for family in FAMILIES * 2]

    def hand_over(stalls, leads):
        """It chooses the node itself, because that of a void run has lost its addresses."""
        await_cluster(site)
        old = site.holder(addresses[0])
        other = next(node for node in site.nodes if node is not old)
        leader = old if leads else other
        wait_for(f"{leader} to lead", lambda: leader.members()[leader.name]["leads"] or
                 leader.request("POST", "/internal/cluster/transfer", {"server_name": leader.name}))
        n_before = old.traffic.log.read_text().count("Gave up all addresses")
        with Stopwatch(stalls, usual_s=2, limit_s=HAND_OVER_S) as watch:
            old.traffic.send(signal.SIGUSR1)
            old.traffic.reap()
        if old.traffic.log.read_text().count("Gave up all addresses") == n_before:
            watch.fail(f"{old} has left without a hand-over")
        return old, other

    for leads in (False, True):
        old, other = site.with_stalls(lambda stalls: hand_over(stalls, leads))
        holders = wait_for("the holders", lambda: [other.records("holder")])[0]
        assert old.name not in [holder["member"] for holder in holders.values()], holders
        old.store.stop()
        old.pull_cable()
        for address in addresses:
            site.await_backends(address, *site.backends)
        old.plug_in()
        await_cluster(site)


def test_holder_serves_without_a_majority(site):
    b1, b2, _ = site.backends
    with Server(b1, 9000), Server(b2, 9000) as second:
        address = site.serve([b1, b2], target_port="9000", config=CHECKED)
        holder = isolate_holder(site, address)

        print("After a restart, health checks go on.")
        holder.traffic.stop()
        holder.traffic.start()
        second.close()
        site.await_backends(address, b1)

        print("After a power cut, the address returns.")
        cut_power(holder)
        holder.traffic.start()
        holder.store.start()
        site.client.ip("neighbour flush all")
        site.await_backends(address, b1)
        await_outcomes(holder, address, 80, {"b1"})
        await_cluster(site)


def test_old_copy_takes_no_address_away(site):
    address = site.serve(site.backends, "ipv6")
    old = isolate_holder(site, address)
    cut_power(old)
    others = [node for node in site.nodes if node is not old]
    for node in others:
        node.store.start()
        node.traffic.start()
    site.await_backends(address, *site.backends)

    old.run("nft", "-f", "-", stdin="""table inet apart { chain output {
        type filter hook output priority 0; tcp sport 8443 drop; tcp dport 8443 drop; }; }""")
    n_before = len(old.traffic.log.read_text())
    old.store.start()
    old.traffic.start()
    await_text("the log", lambda: old.traffic.log.read_text()[n_before:], "own copy", "Yielding")
    assert own_view(old)[address] == old.name
    site.client.ip("neighbour flush all")
    site.await_backends(address, *site.backends)
    assert old.mac not in site.client.run("ip", "neighbour", "show", address)

    # It takes the address back from a successor that dies.
    for node in others:
        cut_power(node)
    site.await_backends(address, *site.backends)
    old.run("nft", "delete", "table", "inet", "apart")
    await_cluster(site)


def test_restart_without_lbstated_remembers_the_parent(site):
    """No node has an address in these subnets, so only the parent names the interface."""
    addresses = ("198.51.100.80", "2001:db8:f::80")
    site.write("POST", "networks", {"name": "far", "type": "lan", "config": {
        "parent": "eth0", "ipv4.routes": "198.51.100.80/28", "ipv6.routes": "2001:db8:f::80/124"}})
    for host in (site.client, *site.backends, *site.nodes):
        host.ip(*(f"route add {address} dev eth0" for address in addresses))
    for family, address in zip(FAMILIES, addresses):
        site.serve(site.backends, family, address=address, network="far")
    for node in site.nodes:
        node.store.stop(signal.SIGKILL)
    for node in site.nodes:
        node.traffic.stop(signal.SIGKILL)
        node.run("nft", "flush", "set", "inet", "lbstate", "alive")  # As if it had expired.
        node.traffic.start()
    site.client.ip("neighbour flush all")
    for address in addresses:
        site.await_backends(address, *site.backends)
        for node in site.nodes:
            await_outcomes(node, address, 80, {"b1", "b2", "b3"})
    await_cluster(site)
