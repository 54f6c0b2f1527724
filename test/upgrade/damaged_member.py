"""One member of three has a damaged copy. It gets a new one, and the others notice nothing."""
from cluster import CURRENT, running_cluster, step, wait_for
from damage import (RIGHT, WRONG, await_log, await_verdicts, change_neighbour, create_records,
                    flip_bit, has_checksum, lbctl, make_snapshots, metric, neighbour,
                    newest_snapshot, run, set_aside, supervise, target, verify)

LOCAL = "?consistency=local"


def await_new_copy(member, n_kept):
    wait_for(f"{member.name} to set its copy aside", lambda: len(set_aside(member)) == n_kept)
    await_verdicts(member, "equal", "equal", "equal")
    assert target(member, LOCAL) == RIGHT
    assert verify(member)[member.name]["set_aside"] == set_aside(member)[-1]
    assert WRONG.encode() in newest_snapshot(member, set_aside(member)[-1]).read_bytes()


def test_a_damaged_member_gets_a_new_copy(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    create_records(n1)
    make_snapshots(n1, cluster.members)
    await_verdicts(n2, "equal", "equal", "equal")
    assert len({m["digest"] for m in verify(n2).values()}) == 1
    assert "All copies are intact and equal" in n2.lbctl("cluster", "verify")
    assert (metric(n1, "lbstate_copy_intact"), metric(n1, "lbstate_copy_set_aside")) == (1, 0)

    step("The checksum shows the damage at the start, also on the node that began the cluster")
    n1.stop()
    flip_bit(n1, keep_checksum=True)
    n1.start(CURRENT, ready=False)
    assert target(n1) == RIGHT
    await_new_copy(n1, 1)
    assert metric(n1, "lbstate_copy_set_aside") == 1
    n1.take_lead()
    change_neighbour(n1, "first")

    step("A comparison shows the damage of a snapshot without a checksum")
    make_snapshots(n1, cluster.members)
    n2.stop()
    flip_bit(n2, keep_checksum=False)
    n2.start(CURRENT, ready=False)
    assert target(n2) == RIGHT
    await_new_copy(n2, 1)
    await_log(n2, "differs from the majority's")
    wait_for("n2 to be named", lambda: any(
        "differs from this member's" in line and "n2" in line
        for other in (n1, n3) for line in other.log.read_text().splitlines()))

    step("An entry doesn't fit the damaged copy")
    n3.stop()
    change_neighbour(n1, "second")
    n3.start(CURRENT)
    wait_for("n3 to catch up", lambda: neighbour(n3, LOCAL) == "second")
    n3.stop()
    flip_bit(n3, keep_checksum=False)
    n3.start(CURRENT, ready=False)
    await_new_copy(n3, 1)
    await_log(n3, "An entry doesn't fit")
    assert neighbour(n3, LOCAL) == "second"

    step("The snapshot of a running member is replaced from its memory")
    make_snapshots(n1, cluster.members)
    flip_bit(n2, keep_checksum=True)
    assert "checksum doesn't match" in wait_for("a check", lambda: verify(n3))["n2"]["damage"]
    supervise(n2, "stored them anew")
    await_new_copy(n2, 2)
    assert "Set this member's copy" not in n2.log.read_text().partition("stored them anew")[2]

    step("Without a leader a damaged member changes nothing")
    for member in cluster.members:
        member.stop()
    flip_bit(n1, keep_checksum=True)
    result = run(CURRENT.lbstated, "--state-dir", n1.state, "--socket", n1.socket)
    assert result.returncode == 75 and "no other member leads" in result.stderr, result
    assert len(set_aside(n1)) == 1
    for member in n2, n3:
        member.start(CURRENT, ready=False)
    change_neighbour(n2, "fourth")
    n1.start(CURRENT)
    await_new_copy(n1, 2)


def test_a_single_server(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT))
    (server,) = cluster.members
    create_records(server)
    make_snapshots(server, [server])
    await_verdicts(server, "equal")
    change_neighbour(server, "verified")
    assert lbctl(server, "cluster", "replace-copy").returncode == 1

    step("A snapshot of release 0.2.0 is replaced by one with a checksum")
    server.stop()
    old = newest_snapshot(server)
    old.write_bytes(old.read_bytes()[:-16])
    server.start(CURRENT)
    change_neighbour(server, "first")
    wait_for("a new snapshot", lambda: newest_snapshot(server) != old)
    server.stop()
    assert has_checksum(newest_snapshot(server))

    flip_bit(server, keep_checksum=True)
    server.start(CURRENT, ready=False)
    server.daemon.reap(1)
    assert "its checksum doesn't match" in server.log.read_text() and not set_aside(server)
