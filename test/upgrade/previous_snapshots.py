"""The previous release and this tree read each other's snapshots, and compare their copies."""
from cluster import CURRENT, running_cluster, step
from damage import (RIGHT, await_verdicts, check_copy_from_old_leader, create_records, has_checksum,
                    make_snapshots, newest_snapshot, set_aside, shown_copies, target,
                    without_descriptors)
from other_programs import build_release

LOCAL = "?consistency=local"


def test_snapshots_and_copies_are_shared():
    old = build_release()
    with running_cluster(old, CURRENT, CURRENT) as cluster:
        n1, n2, n3 = cluster.members
        create_records(n1)
        make_snapshots(n1, cluster.members)
        await_verdicts(n2, "equal", "equal", "equal")

        step("A member steps back")
        assert has_checksum(newest_snapshot(n2))
        assert has_checksum(newest_snapshot(n1))
        n2.restart(old)
        assert target(n2, LOCAL) == RIGHT
        n2.restart(CURRENT)

        check_copy_from_old_leader(cluster)

        step("The old member's copy is equal, too")
        n1.restart(CURRENT)
        await_verdicts(n1, "equal", "equal", "equal")
        assert not set_aside(n1) and not set_aside(n2)


def test_the_old_programs_understand_a_check_without_a_result():
    with running_cluster(build_release(), CURRENT, CURRENT) as cluster:
        n1, n2, n3 = cluster.members
        for leader in n1, n2:  # The leader asks the members, and n1 has the old lbctl.
            leader.take_lead()
            await_verdicts(n1, "equal", "equal", "equal")
            with without_descriptors(n3):
                copies = shown_copies(n1)
            assert {name: copy for name, (copy, _) in copies.items()} == {
                "n1": "EQUAL", "n2": "EQUAL", "n3": "UNKNOWN"}, copies
