"""After an upgrade from this tree to lbstated-next, the way back stays open for a day."""
import signal

import pytest

from checks import SCHEMA, apply_weighted, await_day
from cluster import CURRENT, running_cluster, step, wait_for
from damage import lbctl
from other_programs import CURRENT_SCHEMA, NEXT

DAY_S = 86400
HOUR_S = 3600
OPEN = "Each node can still return to the previous release. The update to schema version"
CLOSED = "No node can return to the previous release: the schema was updated to version"


def upgraded_cluster(keep_for_test, n_members):
    cluster = keep_for_test(running_cluster(*[CURRENT] * n_members))
    for member in cluster.members:
        member.restart(NEXT)
    return cluster


def listed(member):
    """A single server has no list, so the command fails there as in each release."""
    def attempt():
        result = lbctl(member, "cluster", "list")
        is_single = "Server is not clustered" in result.stderr
        assert not is_single or result.returncode == 1, result
        return (is_single or result.returncode == 0) and [result.stdout]
    return wait_for("the list", attempt)[0]


def test_the_previous_release_can_join_until_the_update(keep_for_test):
    """A single server keeps its schema when it becomes a cluster."""
    cluster = upgraded_cluster(keep_for_test, 1)
    n1, n2 = cluster.members[0], cluster.add(CURRENT)
    apply_weighted(n2, 5)
    result = lbctl(n1, "cluster", "update-schema")
    assert result.returncode != 0 and "are removed: n2 (older version)" in result.stderr, result
    assert n1.schema() == CURRENT_SCHEMA


def restart_with_age(member, age_s):
    """Restarts MEMBER as if it had run lbstated-next for AGE_S."""
    path = member.state / "upgrade-age"
    wait_for(f"{member.name} to store its age", lambda: path.exists() and path.read_text().endswith(
        (member.state / "stamp").read_text()))
    member.stop(signal.SIGKILL)
    schema, _, stamp = path.read_text().split(" ", 2)
    path.write_text(f"{schema} {age_s} {stamp}")
    member.start(NEXT)


@pytest.mark.parametrize("n_members", [1, 3])
def test_the_update_comes_after_a_day(keep_for_test, n_members):
    cluster = upgraded_cluster(keep_for_test, n_members)
    first, last = cluster.members[0], cluster.members[-1]

    step("The last node's day counts, and survives restarts and elections")
    for member in cluster.members[:-1]:
        restart_with_age(member, DAY_S)
    assert await_day(first) > DAY_S - HOUR_S
    assert OPEN in listed(first) and "follows in 2" in listed(first)
    assert "schema" not in lbctl(first, "cluster", "list", "--format", "csv").stdout
    restart_with_age(last, DAY_S - HOUR_S)
    for member, how in (last, signal.SIGKILL), (first, signal.SIGTERM):
        member.restart(NEXT, how)
        if n_members > 1:
            member.take_lead()
        assert 0 < await_day(first) <= HOUR_S

    step("It begins anew after a downgrade that no other node has seen")
    for member in cluster.members:
        member.stop(signal.SIGKILL)
    last.start(CURRENT, ready=False)
    wait_for("the old program to answer", lambda: last.request("GET", "/internal/ready"))
    last.stop(signal.SIGKILL)
    for member in cluster.members:
        member.start(NEXT, ready=False)
    last.await_ready()
    assert await_day(first) > DAY_S - HOUR_S
    assert first.schema() == CURRENT_SCHEMA

    step("It ends")
    restart_with_age(last, DAY_S - 2)
    wait_for("the update", lambda: first.schema() == CURRENT_SCHEMA + 1)
    wait_for("the files to be deleted", lambda: not list(cluster.folder.glob("*/upgrade-age")))
    assert not first.get(SCHEMA)["can_downgrade"]
    wait_for("the list to say so", lambda: CLOSED in listed(first))
