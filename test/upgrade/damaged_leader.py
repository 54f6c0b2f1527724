"""A member with unnoticed damage is elected. No intact member ends, and both ways out of
doc/how-to/damage.md work."""
import os
import shutil
import signal

from cluster import CURRENT, Member, running_cluster, step, wait_for
from damage import (RIGHT, WRONG, await_log, await_verdicts, change_neighbour, create_records,
                    flip_bit, lbctl, make_snapshots, metric, neighbour, patch, run, set_aside,
                    target)

LOCAL = "?consistency=local"


def statuses(member):
    return [m["status"] for m in member.get("/1.0/cluster/members?recursion=1")]


def copy_warnings(member):
    return {name: problem["cause"].split(":")[0]
            for problem in member.get("/internal/traffic/status")["problems"]
            if (problem["topic"], problem["severity"]) == ("copy", "warning")
            for name in problem["members"]}


def restart_with_damage(cluster, damaged):
    """Stops all members. Only DAMAGED starts again."""
    make_snapshots(damaged, cluster.members)
    await_verdicts(damaged, "equal", "equal", "equal")
    for member in cluster.members:
        member.stop(signal.SIGKILL)
    flip_bit(damaged, keep_checksum=False)
    damaged.start(CURRENT, ready=False)
    assert target(damaged, LOCAL) == WRONG


def test_a_damaged_leader_ends_no_intact_member(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    create_records(n1)

    step("Without a majority that agrees, the difference is only reported")
    restart_with_damage(cluster, n1)
    n2.start(CURRENT)
    await_verdicts(n2, "disputed", "disputed", "silent")
    for member in n1, n2:
        await_log(member, "no majority agrees")
        assert metric(member, "lbstate_copy_intact") == 0 and not set_aside(member)
    wait_for("the warnings of the status", lambda: copy_warnings(n2) == {
        "n1": "Copies differ", "n2": "Copies differ"})
    assert "n1 is disputed, n2 is disputed" in lbctl(n2, "cluster", "verify").stderr

    step("The third member decides it, although the damaged one leads")
    n1.take_lead()
    n3.start(CURRENT)
    wait_for("n1 to set its copy aside", lambda: set_aside(n1))
    await_verdicts(n2, "equal", "equal", "equal")
    assert [target(member, LOCAL) for member in cluster.members] == [RIGHT] * 3
    wait_for("the end of the dispute", lambda: metric(n2, "lbstate_copy_intact") == 1)
    wait_for("the end of the warnings", lambda: not copy_warnings(n2))

    step("A member that gets a new copy doesn't get a disputed one")
    make_snapshots(n1, cluster.members)  # The first entries leave the logs.
    restart_with_damage(cluster, n1)
    flip_bit(n3, keep_checksum=True)
    n2.start(CURRENT)
    n1.take_lead()
    n3.start(CURRENT)
    wait_for("n3 to set its copy aside", lambda: set_aside(n3))
    await_verdicts(n1, "disputed", "disputed", "behind")
    n2.take_lead()
    n1.lbctl("cluster", "replace-copy")
    await_verdicts(n2, "equal", "equal", "equal")
    assert [target(member, LOCAL) for member in cluster.members] == [RIGHT] * 3
    assert not set_aside(n2)
    shutil.rmtree(n3.state / set_aside(n3)[0])

    step("A damaged leader commits an entry that fits no other copy")
    restart_with_damage(cluster, n2)
    n1.start(CURRENT)
    n2.take_lead()
    for description in "a", "b", "c", "fits":  # n3 gets them in one batch with the next write.
        patch(n2, "/1.0/projects/default", {"description": description})
    change_neighbour(n2, "on damage")
    await_log(n1, "An entry doesn't fit")
    n3.start(CURRENT, ready=False)
    await_log(n3, "An entry doesn't fit")
    wait_for("blocked members", lambda: statuses(n2) == ["Blocked", "Online", "Blocked"])
    await_verdicts(n1, "misfit", "disputed", "misfit")
    wait_for("the warning of the status",
             lambda: copy_warnings(n2).get("n1") == "An entry doesn't fit its copy")
    change_neighbour(n1, "still served")
    assert neighbour(n3) == "still served"
    assert not n3.is_ready() and not set_aside(n2) and not set_aside(n3)

    step("One way out: an intact member is recovered, without the leader's writes")
    n3.stop()
    recovered = Member("recovered", cluster.folder, "")
    shutil.copytree(n3.state, recovered.state)
    for member in n1, n2:
        member.stop(signal.SIGKILL)
    # test/lsan.supp knows dqlite's leak in a recovery only by its whole stack.
    unwind = f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:fast_unwind_on_malloc=0"
    recover = ["env", unwind, CURRENT.lbstated, "--state-dir", recovered.state, "--recover",
               "--yes"]
    result = run(*recover)
    assert result.returncode == 1 and "doesn't fit" in result.stdout, result
    result = run(*recover, "--accept-loss")
    assert result.returncode == 0, result
    (recovered.state / "former.json").unlink()
    cluster.members.append(recovered)
    recovered.start(CURRENT, "--cluster-address", f"{cluster.prefix}.9:{cluster.port}")
    assert (target(recovered), neighbour(recovered)) == (RIGHT, "")
    assert recovered.get("/1.0/projects/default")["description"] == "fits"
    change_neighbour(recovered, "recovered")
    recovered.restart(CURRENT)
    assert neighbour(recovered) == "recovered"
    recovered.stop()
    cluster.members.remove(recovered)

    step("The other way out: the members take the leader's copy")
    for member in cluster.members:
        member.start(CURRENT, ready=False)
    assert neighbour(n2) == "still served" and n2.leads()
    assert "This member leads" in lbctl(n2, "cluster", "replace-copy").stderr
    n1.lbctl("cluster", "replace-copy")
    wait_for("the new copy of n1", lambda: set_aside(n1) and n1.is_ready())
    if not set_aside(n3):
        await_verdicts(n1, "disputed", "disputed", "misfit")
        n3.lbctl("cluster", "replace-copy")
    await_verdicts(n1, "equal", "equal", "equal")
    assert [neighbour(member, LOCAL) for member in cluster.members] == ["still served"] * 3


def test_a_copy_from_the_damaged_member_doesnt_outvote_the_intact_one(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    create_records(n1)
    make_snapshots(n1, cluster.members)  # The first entries leave the logs.
    restart_with_damage(cluster, n1)
    flip_bit(n3, keep_checksum=True)
    n2.start(CURRENT)
    n1.take_lead()
    n3.start(CURRENT)
    await_verdicts(n1, "disputed", "disputed", "behind")

    step("Without the intact member, the leader sends its snapshot")
    n2.stop()
    wait_for("the damaged copy on n3", lambda: target(n3, LOCAL) == WRONG)
    n3.restart(CURRENT)
    n2.start(CURRENT)
    await_verdicts(n2, "disputed", "disputed", "disputed")
    await_log(n2, "no majority agrees")
    assert (target(n2, LOCAL), set_aside(n2)) == (RIGHT, [])
