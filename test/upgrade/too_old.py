"""A member that starts beside members before 0.5.0 names them, and serves when they are gone."""
import itertools
import signal

import pytest

from checks import await_listed, await_program_schema, await_refusal, update_schema, write
from cluster import CURRENT, running_cluster, step, wait_for
from leases import LEASE, ROUTES, Node
from programs import LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, PREVIOUS_SCHEMA, build_release

PROJECT = "/1.0/projects/default"
STATUS = "/internal/traffic/status"
ADVICE = "can't serve beside versions before 0.5.0: stop the members that run them, upgrade them"
HAND_OVER = "can't serve the schema"


@pytest.mark.parametrize("commit, version, targets", [
    (LAST_0_1_0, "0.1.0", ["/2.0/projects", "/1.0/events?project=p", STATUS]),
    (LAST_0_2_0, "0.2.0", ["/2.0/history", STATUS]),
    (LAST_0_3_0, "0.3.0", [STATUS]),
    (LAST_0_4_0, "0.4.0", [STATUS])])
def test_a_new_member_names_the_old_ones(keep_for_test, commit, version, targets):
    old = build_release(commit)
    cluster = keep_for_test(running_cluster(old, old, old))
    n1, n2, n3 = cluster.members
    write(itertools.repeat(n1), "PATCH", PROJECT, {"description": "old"})

    step("One new member")
    n1.stop()
    n1.start(CURRENT, ready=False)
    for target in targets:
        await_refusal(n1, f"n2 (version {version}), n3 (version {version})", "GET", target)
    assert ADVICE in n1.log.read_text()

    step("The last old member dies. Records can be read, but not changed")
    n2.stop()
    n2.start(CURRENT, ready=False)
    n3.stop(signal.SIGKILL)
    await_listed(n1, "are removed: n3 (no answer).")
    assert n1.get(PROJECT)["description"] == "old"
    status, body = n1.request("PATCH", PROJECT, {"description": "early"},
                              {"Lbstate-Timeout-Ms": "1000"})
    assert status in (503, 504), body

    step("It is removed")
    wait_for("the removal",
             lambda: n1.request("DELETE", "/1.0/cluster/members/n3?force=1")[0] in (200, 404))
    await_program_schema(n1)
    assert n2.get(PROJECT)["description"] == "old"
    write(itertools.repeat(n2), "PATCH", PROJECT, {"description": "new"})
    assert n1.get(PROJECT)["description"] == "new"


def test_the_previous_release_must_complete_its_own_upgrade(keep_for_test):
    """Its cluster still has the schema of 0.4.0."""
    cluster = keep_for_test(running_cluster(*[build_release(LAST_0_4_0)] * 3))
    n1, n2, n3 = cluster.members
    for member in cluster.members:
        member.restart(build_release())
    n1.stop()
    n1.start(CURRENT, ready=False)
    await_refusal(n1, "n2 (older version), n3 (older version)", "GET", STATUS)

    step("An old member updates the schema, and the new one serves")
    update_schema(n2)
    wait_for("the status", lambda: n1.get(STATUS))
    n1.take_lead()
    write(itertools.repeat(n1), "PATCH", PROJECT, {"description": "new"})
    assert (n3.get(PROJECT)["description"], n1.schema()) == ("new", PREVIOUS_SCHEMA)


def test_a_new_member_leaves_the_traffic_to_0_2_0(keep_for_test):
    """The old leader would refuse the new member's leases, and ignore the owner of a create."""
    released = build_release(LAST_0_2_0)
    old, new = keep_for_test(running_cluster(released, released)).members
    old.lbctl("network", "create", "lan", "--type", "lan", f"ipv4.routes={ROUTES[0]}")
    old.lbctl("lb", "create", "lan", "198.18.0.1")
    node = Node(old, "POST", level=None)
    target = "/internal/traffic/networks/lan/load-balancers/198.18.0.1"
    holder = wait_for("a holder", lambda: old.get(target)["holder"])
    new.stop()
    new.start(CURRENT, ready=False)
    for request in ((LEASE, node.lease),
                    ("/2.0/networks/lan/forwards?owner=web", {"listen_address": "0.0.0.0"})):
        await_refusal(new, "n1 (version 0.2.0)", "POST", *request)

    step("As the leader it hands over, and takes no address from the old lbtrafficd")
    wait_for("n2 to hand over", lambda: HAND_OVER in new.log.read_text() or new.ask_to_lead())
    wait_for("n1 to lead", old.leads)
    assert old.get(target)["holder"] == holder
    node.stop()
