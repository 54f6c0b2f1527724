"""Three nodes on three links: a holder that is cut off from its backends, members or clients."""
import signal

import pytest

from fixture import CHECKED, await_text, running_site
from lab import Failure, wait_for
from peers import Server

NODE_SOURCE = {"traffic.source": "node"}


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3, back=True, cluster_link=True, default_failover=True))
    site.add_network()
    return site


def await_check(node, passes, *words):
    def read():
        result = node.attempt(node.lab.build / "lbctl", "--socket", node.socket, "status",
                              "--check")
        if (result.returncode == 0) != passes:
            raise Failure(result.stdout)
        return result.stdout
    await_text(f"a check that {'passes' if passes else 'fails'}", read, *words)


def test_address_without_checks_leaves_a_dead_back_link(site):
    for node in site.nodes:  # Before Linux 6.17, the lab's IPv6 forwarding causes a warning.
        node.run("nft", "table ip6 only_lbstate { chain c { type filter hook forward priority 0;"
                 " policy drop; ct status dnat accept; }; }")
    address = site.serve(site.backends, "ipv6", config=NODE_SOURCE)
    old = site.holder(address)
    old.on(site.back).cut_off()
    wait_for("a move", lambda: site.holder(address) is not old)
    site.await_backends(address, *site.backends)
    await_check(old, True, "a backend of port", "is cut off")
    old.on(site.back).plug_in()
    wait_for("no problem", lambda: "Problems" not in old.lbctl("status"), pause_s=0.2)


def test_status_knows_of_a_holder_that_is_only_heard(site):
    b1 = site.backends[0]
    with Server(b1, 9000):
        address = site.serve([b1], target_port="9000", config=CHECKED | NODE_SOURCE)
        asked = next(node for node in site.nodes if node is not site.holder(address))
        others = [node for node in site.nodes if node is not asked]
        for node in others:
            node.store.stop(signal.SIGKILL)
        await_check(asked, True, "No leader")
    await_check(asked, False, address)
    with Server(b1, 9000):
        await_check(asked, True)
    for node in others:
        node.store.start()
    for node in others:
        node.await_ready()
    site.lab.await_serving()


def test_last_daemon_asks_its_neighbours(site):
    holder, *others = site.nodes
    for node in others:
        node.traffic.stop()
    address = site.serve(site.backends, config=NODE_SOURCE)
    holder.on(site.front).cut_off()
    await_check(holder, False, address, "nor a neighbour answers on the interface eth0")
    holder.on(site.front).plug_in()
    await_check(holder, True)
    for node in others:
        node.traffic.start()
    site.lab.await_serving()
