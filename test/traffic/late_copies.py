"""The warning and the metric for late copies of open connections, and the waits for them."""
import concurrent.futures
import contextlib
import json
import re
import signal
import time

import pytest

from fixture import COMMAND_PAUSE_S, blocks, dropping, running_site
from holders import await_only, await_recorded, gather, translates
from lab import CLUSTER_PORT, Failure, wait_for
from needs import require
from peers import Connections

METRICS_AT = "127.0.0.1:9181"
LATE_S = 5
(WAIT,), (HAS_CAUGHT_UP,) = blocks("doc/how-to/maintenance.md", "Reboot the nodes in turn")
NOTE = r"Note: Waiting up to \d+ s until n2 has caught up with the open connections of n1\.\n"
WARNING = ("Warning: n2 hasn't caught up with the open connections of n1, so a move may reset "
           "some of them. See `lbctl status`.\n")


@pytest.fixture(scope="module")
def shared_site(keep):
    require("curl", "jq")
    site = keep(running_site(3, cluster_link=True, default_failover=True))
    for node in site.nodes:
        node.traffic.stop()
        node.traffic.command = [*node.traffic.command, "--metrics-address", METRICS_AT]
        node.traffic.start()
    site.add_network()
    return site


def serve_on_n1(site, **config):
    """n3 leads, so that the other two needn't reach each other for their leases."""
    address = site.serve(site.backends[:1], config=config)
    gather(site, [address], site.nodes[0])
    site.nodes[2].member.take_lead()
    await_recorded(site, [address])
    return address


def separated(site):
    first, second = (node.on(site.cluster_link).ipv4 for node in site.nodes[:2])
    pair = f"ip saddr {{ {first}, {second} }} ip daddr {{ {first}, {second} }}"
    return dropping(site, f"{pair} tcp dport {CLUSTER_PORT}", f"{pair} tcp sport {CLUSTER_PORT}")


def lbctl(site, *arguments):
    """Runs the command on n3, and returns its standard error. The exit code must be 0."""
    n3 = site.nodes[2]
    result = n3.attempt(site.lab.build / "lbctl", "--socket", n3.socket, *arguments)
    assert result.returncode == 0, result
    return result.stderr


def read_status(site):
    return wait_for("the status", lambda: site.nodes[2].request("GET", "/internal/traffic/status"))


def find_late(site):
    """Returns the members of the warnings, and the names of the members that each lease lacks."""
    status = read_status(site)
    names = {member["id"]: member["name"] for member in status["members"]}
    return ([name for problem in status["problems"] if problem["code"] == "copies_late"
             for name in problem["members"]],
            {member["name"]: [names.get(each["member_id"]) for each in behind]
             for member in status["members"]
             if (behind := (member.get("lease") or {}).get("copies_behind"))})


def await_late(site, *expected):
    wait_for(f"the late copies {expected}", lambda: find_late(site) == expected, COMMAND_PAUSE_S)


def read_lag_s(node):
    text = node.run("curl", "-sf", f"{METRICS_AT}/metrics")
    return float(re.search(r"^lbtraffic_copies_lag_seconds (\S+)$", text, re.MULTILINE)[1])


def check_no_warning(site):
    """A warning would come within this time."""
    end = time.monotonic() + LATE_S + 1.5
    while time.monotonic() < end:
        assert find_late(site)[0] == []
        time.sleep(COMMAND_PAUSE_S)
    assert find_late(site) == ([], {})


def test_late_copies_warn_and_the_waits_are_bounded(site):
    n1, n2, n3 = site.nodes
    address = serve_on_n1(site)
    await_late(site, [], {})
    assert read_lag_s(n1) == 0 and 0 < read_lag_s(n2) < LATE_S
    with separated(site):
        await_late(site, ["n2"], {"n2": ["n1"]})
        assert read_lag_s(n2) >= LATE_S > read_lag_s(n3)
        assert "The copies of the open connections of n1 are late" in n3.lbctl("status", "--check")
        assert lbctl(site, "status", "--ready", "--wait", "--timeout", "1") == WARNING
        with pytest.raises(Failure, match="exit code 1: false"):
            site.shell(n3, HAS_CAUGHT_UP)

        print("Nobody waits for the copies of a node that has no address.")
        assert lbctl(site, "cluster", "evacuate", "n2", "--quiet") == ""
        lbctl(site, "cluster", "restore", "n2")

        began = time.monotonic()
        assert lbctl(site, "cluster", "evacuate", "n1", "--quiet", "--timeout", "3") == WARNING
        assert 3 <= time.monotonic() - began < 20
        assert site.holder(address) is not n1
    lbctl(site, "cluster", "restore", "n1")
    await_late(site, [], {})


def test_the_waits_end_when_the_node_has_caught_up(site):
    n1, n2, n3 = site.nodes
    address = serve_on_n1(site)
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        with separated(site):
            connections = stack.enter_context(Connections(site.client, [address], 80, 10))
            await_late(site, ["n2"], {"n2": ["n1"]})
            status = pool.submit(lbctl, site, "status", "--wait")
            evacuation = pool.submit(lbctl, site, "cluster", "evacuate", "n1")
            assert not concurrent.futures.wait([status, evacuation], 5).done
            assert site.holder(address) is n1
        said = evacuation.result()
        assert translates(n2, address) or translates(n3, address)
        assert re.match(NOTE + "Note: n1 still stands in", said), said
        assert re.fullmatch(NOTE, status.result())
        await_only(site, [address], [n2, n3])
        connections.check()
    lbctl(site, "cluster", "restore", "n1")


def test_a_move_waits_for_its_taker_and_carries_the_connections(site):
    n1, n2, n3 = site.nodes
    address = serve_on_n1(site)
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        with separated(site):
            connections = stack.enter_context(Connections(site.client, [address], 80, 10))
            await_late(site, ["n2"], {"n2": ["n1"]})
            assert n3.lbctl("lb", "move", "lan", address, "n1") == f"{address} is on n1 already\n"
            move = pool.submit(lbctl, site, "lb", "move", "lan", address, "n2")
            assert not concurrent.futures.wait([move], 3).done
            assert site.holder(address) is n1
        assert re.fullmatch(NOTE, move.result())
        assert translates(n2, address)
        connections.check()

        print("The other kinds move, too, and take their group along.")
        forward, floating = site.free_address(), site.free_address()
        tie = {"config": {"traffic.with": address}}
        site.write("POST", "networks/lan/addresses", {"listen_address": floating, **tie})
        site.write("POST", "networks/lan/forwards", {"listen_address": forward, **tie, "ports": [
            {"protocol": "tcp", "listen_port": "8080", "target_address": site.backends[0].ipv4}]})
        wait_for("the group", lambda: site.holder(forward) is site.holder(floating) is n2)
        assert n1.lbctl("address", "move", "lan", floating, "n3") == (
            f"{floating} moved from n2 to n3, with 2 tied addresses\n")
        assert floating in n3.run("ip", "address")
        said = n1.lbctl("forward", "move", "lan", forward, "n1", "--format", "json")
        assert json.loads(said) == {"member": "n1", "previous_member": "n3", "moved": 3}
        connections.check()

    print("The command fails if no client is served at the new node.")
    site.set_backends(address)
    with pytest.raises(Failure, match=f"code 1: Error: {address} is on n2, but .*: It has no port"):
        n1.lbctl("lb", "move", "lan", address, "n2", "--timeout", "2")


def test_nothing_is_late_if_nothing_is_carried(site):
    serve_on_n1(site, **{"traffic.keep_connections": "false"})
    with separated(site):
        check_no_warning(site)
        assert read_lag_s(site.nodes[1]) == 0
        assert lbctl(site, "cluster", "evacuate", "n1", "--quiet") == ""
    lbctl(site, "cluster", "restore", "n1")


def test_nothing_is_late_after_a_failover_or_a_boot(site):
    n1, n2, n3 = site.nodes
    address = serve_on_n1(site)
    n1.traffic.stop(signal.SIGKILL)
    n1.store.stop(signal.SIGKILL)
    holder = await_only(site, [address], [n2, n3])
    with Connections(site.client, [address], 80, 10) as connections:
        check_no_warning(site)

        print("After the guide's wait, the connections outlive a failover to the booted node.")
        n1.boot()
        site.shell(n1, WAIT)
        site.shell(n1, HAS_CAUGHT_UP)
        assert find_late(site) == ([], {})
        other = n3 if holder is n2 else n2
        for node in other, holder:
            node.traffic.stop(signal.SIGKILL)
        await_only(site, [address], [n1])
        connections.check()
    for node in other, holder:
        node.traffic.start()
    site.lab.await_serving()
