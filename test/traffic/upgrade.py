"""The lbtrafficd of release 0.2.0 and this one take over from each other, and share a cluster."""
import re

import pytest

import direct_lab
from fixture import CHECKED, await_text, running_site
from lab import wait_for
from peers import UDP, ask, await_outcomes, outcome
from releases import build_release, restart, takes_over_table_and_flows


@pytest.fixture(scope="module")
def released():
    return build_release("91ce0af9")


@pytest.fixture(scope="module")
def shared_site(released, keep):
    site = keep(running_site(1))
    site.add_network()
    return site


def test_takes_over_table_and_flows(site, released):
    takes_over_table_and_flows(site, released)


def test_old_daemon_holds_nothing_that_it_misreads(site, released):
    old, new = site.node, site.lab.add_node()

    def await_holder(address, node):
        def attempt():
            holder = old.records("holder").get(address, {})
            return (holder.get("member"), holder.get("stranded")) == (node.name, False)
        wait_for(f"{node} to hold {address}", attempt)

    def await_release(address, setting):
        wait_for(f"no holder of {address}", lambda: address not in old.records("holder"))
        wait_for(f"the kernel to release {address}", lambda: not re.search(
            rf"{address}\b", old.run("nft", "list", "set", "inet", "lbstate", "held_ip")))
        await_text("the status", lambda: " ".join(old.lbctl("status").split()),
                   f"lbtrafficd of {old.name} is too old for {setting}")

    def set_source(target, source):
        site.write("PATCH", target, {"config": {"traffic.source": source}})

    restart(old, released)
    edited = site.serve(site.backends)
    inherits = site.serve(site.backends)
    plain = site.serve(site.backends, config={"traffic.source": "listen"})
    set_source(f"networks/lan/load-balancers/{edited}", "node")
    await_release(edited, "traffic.source")
    set_source(f"networks/lan/load-balancers/{edited}", "")
    await_holder(edited, old)
    guarded = site.create(site.backends, config={"traffic.allow": site.client.ipv4})
    await_release(guarded, "traffic.allow")
    spare = site.serve(site.backends, config={"traffic.close_offline": "false"})
    old.lbctl("lb", "backend", "backup", "lan", spare, "b3", "true")
    await_release(spare, "backup backends")
    checked = site.create(site.backends, config=CHECKED | {"healthcheck.expect": "b1",
                                                           "healthcheck.send": r"?\n"})
    await_release(checked, "healthcheck.expect")
    await_release(site.create(site.backends, config={"tcp.80.healthcheck": "true"}), "tcp.*")
    await_release(site.create(site.backends, config={"traffic.close_offline": "true"}),
                  "traffic.close_offline")
    direct = direct_lab.create(site, site.backends)
    await_release(direct, "traffic.mode")
    site.write("POST", "networks", {"name": "edge", "type": "lan", "config": {
        "ipv4.routes": "203.0.113.0/24", "traffic.announce": "bgp"}})
    site.write("POST", "networks/edge/load-balancers", {"listen_address": "203.0.113.80"})
    await_release("203.0.113.80", "traffic.announce")
    set_source("networks/lan", "node")
    for address in (edited, inherits):
        await_release(address, "traffic.source")
    await_holder(plain, old)
    new.traffic.start()
    for address in (edited, inherits):
        await_holder(address, new)
        site.await_backends(address, *site.backends)
        assert ask(site.client, address, 80).source == new.ipv4
    site.await_backends(guarded, *site.backends)
    site.await_backends(spare, *site.backends[:2])
    await_outcomes(site.client, checked, 80, {"b1"}, UDP)
    assert outcome(ask, site.backends[0], guarded, 80) == "refused"
    await_holder("203.0.113.80", new)
    # The old daemon answers no question for flows, and must hold up neither the start nor a drain.
    direct_lab.await_backends(site.client, direct, *site.backends)
    new.lbctl("lb", "backend", "drain", "lan", direct, "b3")
    new.lbctl("lb", "backend", "wait", "lan", direct, "b3")
