"""A pair whose second link carries the backends and the members, so its loss ends the majority."""
import time

import pytest

from fixture import CHECKED, running_site
from holders import TAKEN, await_only, await_recorded, events, gather, translates
from lab import wait_for
from peers import Server

FROM_NODE = {"traffic.source": "node"}
BRIEF = {**CHECKED, **FROM_NODE, "healthcheck.timeout": "1"}
REQUESTS_S = 2  # For several requests of a hand-over.
PULLED_S = 5  # By then, a stand-in has pulled the tied addresses.


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2, back=True, cluster_link="back", default_failover=True))
    site.add_network()
    return site


def await_verdict(node, verdict):
    wait_for(f"the verdict {verdict} on {node}", lambda: verdict == node.request(
        "GET", "/internal/traffic/status?consistency=local")["verdict"])


def await_handover(site, addresses, taker):
    await_only(site, addresses, [taker])
    assert await_only(site, addresses, site.nodes) is taker


def count_handovers(site):
    return sum("no backend" in event["reason"] for node in site.nodes
               for event in events(node, TAKEN) + events(node, "Taking a yielded address back"))


def test_addresses_follow_the_carrier(site):
    first = site.serve(site.backends[:1], "ipv4", config=BRIEF)
    addresses = [first, site.serve(site.backends[:1], "ipv6", config=FROM_NODE),
                 site.serve(site.backends[:1], "ipv6", config=FROM_NODE | {"traffic.with": first})]
    old, new = gather(site, addresses)
    old.on(site.back).pull_cable()
    await_handover(site, addresses, new)
    await_verdict(new, "served")

    print("No node has the backends, and then only the first one.")
    new.on(site.back).pull_cable()
    await_verdict(new, "unserved")
    n_before = count_handovers(site)
    time.sleep(REQUESTS_S)
    assert count_handovers(site) == n_before
    old.on(site.back).plug_in()
    await_handover(site, addresses, old)
    new.on(site.back).plug_in()
    await_recorded(site, addresses)


def test_checks_tell_a_dead_link_from_a_dead_backend(site):
    b1 = site.backends[0]
    with Server(b1, 9000):
        addresses = [site.serve([b1], target_port="9000", config=BRIEF)]
        old, new = gather(site, addresses)
        old.on(site.back).cut_off()
        await_handover(site, addresses, new)
        new.store.stop()
        old.on(site.back).plug_in()
        n_before = count_handovers(site)
    wait_for("the failed check", lambda: any(
        event["port"] == 9000 for event in events(new, "A target is offline")))
    time.sleep(REQUESTS_S)
    with Server(b1, 9000):
        assert await_only(site, addresses, site.nodes) is new
        assert count_handovers(site) == n_before
        new.store.start()
        await_recorded(site, addresses)


def test_a_group_goes_to_the_node_whose_link_works(site):
    """A dead service makes the holder say all the time that some of its clients fail."""
    inner = str(site.back.ipv4[200])
    site.add_network("back", {"ipv4.routes": f"{inner}/32"})
    outer = site.serve(site.backends[:1], config=FROM_NODE)
    site.write("POST", "networks/back/forwards",
               {"listen_address": inner, "config": {"traffic.with": outer}})
    dead = site.create(site.backends[:1], target_port="9000", config=BRIEF)
    wait_for("each node to try the dead service", lambda: all(
        any(event["address"] == dead for event in events(node, "backends_fail_checks"))
        for node in site.nodes))
    old, new = gather(site, [outer], site.holder(dead))

    print("The standby's link is dead, and keeps its carrier.")
    new.on(site.back).cut_off()
    wait_for("the stand-in", lambda: translates(new, inner))
    time.sleep(PULLED_S)
    assert [event for event in events(new, TAKEN) if event["address"] == outer] == []
    new.on(site.back).plug_in()
    assert await_recorded(site, [outer]) is old

    print("The holder loses its carrier.")
    old.on(site.back).pull_cable()
    await_handover(site, [outer], new)
    old.on(site.back).plug_in()
    await_recorded(site, [outer])
    site.write("DELETE", f"networks/back/forwards/{inner}")
    site.write("DELETE", "networks/back")
