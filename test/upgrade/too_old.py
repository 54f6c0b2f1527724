"""A member that starts beside members before 0.6.0 names them, and serves when they are gone."""
import itertools
import signal
import subprocess

import pytest

from checks import await_listed, await_program_schema, await_refusal, write
from cluster import CURRENT, running_cluster, step, wait_for
from leases import LEASE, LEVEL, ROUTES, Node
from other_programs import (CURRENT_SCHEMA, HAS_NEW_SCHEMA, LAST_0_1_0, LAST_0_2_0, LAST_0_3_0,
                            LAST_0_4_0, LAST_0_5_0, PREVIOUS_SCHEMA, build_release)

PROJECT = "/1.0/projects/default"
STATUS = "/internal/traffic/status"
ADVICE = "can't serve beside versions before 0.6.0: stop the members that run them, upgrade them"
UPDATE = "run `lbctl cluster update-schema`"
HAND_OVER = "can't serve the schema"


@pytest.mark.parametrize("commit, version, targets", [
    (LAST_0_1_0, "0.1.0", ["/2.0/projects", "/1.0/events?project=p", STATUS]),
    (LAST_0_2_0, "0.2.0", ["/2.0/history", STATUS]),
    (LAST_0_3_0, "0.3.0", [STATUS]),
    (LAST_0_4_0, "0.4.0", [STATUS]),
    (LAST_0_5_0, "0.5.0", [STATUS])])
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
    await_refusal(n1, f"n2 (version {version}), n3 (version {version})", "PUT", LEASE,
                  {"phase": "serving", "level": LEVEL})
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


def with_the_schema_before(keep_for_test, n_members):
    """Returns the members of a cluster of the previous release whose own upgrade isn't complete."""
    cluster = keep_for_test(running_cluster(*[build_release(LAST_0_5_0)] * n_members))
    for member in cluster.members:
        member.restart(build_release())
    assert cluster.members[0].schema() == PREVIOUS_SCHEMA - 1
    return cluster.members


def test_the_previous_release_must_complete_its_own_upgrade(keep_for_test):
    n1, n2, n3 = with_the_schema_before(keep_for_test, 3)
    n2.take_lead()
    n1.stop()
    n1.start(CURRENT, ready=False)
    reason = "n2 (older version), n3 (older version)" if HAS_NEW_SCHEMA else UPDATE
    wait_for("the reason", lambda: reason in str(n1.request("GET", STATUS)))
    assert n1.request("PUT", LEASE, {"phase": "serving", "level": LEVEL})[0] == 503
    write(itertools.repeat(n1), "PATCH", PROJECT, {"description": "passed on"})

    step("An old member updates the schema, and the new one serves")
    n2.lbctl("cluster", "update-schema")
    wait_for("the status", lambda: n1.get(STATUS))
    Node(n1).stop()
    n1.take_lead()
    write(itertools.repeat(n1), "PATCH", PROJECT, {"description": "new"})
    assert (n3.get(PROJECT)["description"], n1.schema()) == ("new", PREVIOUS_SCHEMA)


def test_the_previous_release_leads_while_its_upgrade_waits_for_a_member(keep_for_test):
    n1, n2, n3 = with_the_schema_before(keep_for_test, 3)
    n3.stop(signal.SIGKILL)
    n1.stop()
    n1.start(CURRENT, ready=False)
    await_listed(n1, "n3 (no answer).")
    wait_for("n1 to hand over", lambda: HAND_OVER in n1.log.read_text() or n1.ask_to_lead())
    write(itertools.repeat(n1), "PATCH", PROJECT, {"description": "new"})
    assert (n2.get(PROJECT)["description"], n2.schema()) == ("new", PREVIOUS_SCHEMA - 1)


def test_a_single_server_completes_both_upgrades(keep_for_test):
    server, = with_the_schema_before(keep_for_test, 1)
    server.restart(CURRENT)
    assert server.schema() == CURRENT_SCHEMA
    assert server.get(STATUS)


def test_lbctl_reads_the_history_of_0_5_0(keep_for_test):
    """That release refuses the parameter for problems."""
    server, = keep_for_test(running_cluster(build_release(LAST_0_5_0))).members
    server.lbctl("project", "create", "web")
    command = [CURRENT.lbctl, "--socket", server.socket, "history"]
    assert "+ project web" in subprocess.check_output(command, text=True)
    refused = subprocess.run([*command, "--kind", "problem"], capture_output=True, text=True)
    assert refused.returncode == 1 and "upgrade all members" in refused.stderr, refused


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
