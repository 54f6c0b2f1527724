"""Scenarios with this tree and the release OLD, which tests run with different releases."""
import itertools
import json

from checks import apply_weighted
from cluster import CURRENT, Failure, running_cluster, step, wait_for
from damage import (RIGHT, await_verdicts, create_records, flip_bit, has_checksum, make_snapshots,
                    newest_snapshot, set_aside, target)

LOCAL = "?consistency=local"
WATCH = "/2.0/watch?since=0&kind=project,network,load-balancer"
LINES = [("create", "default"), ("create", "lan"), ("create", "10.9.0.129"), ("progress", None)]


def check_records(member):
    def attempt():
        with member.send("GET", WATCH) as response:
            if response.status == 503:
                raise Failure(response.read())
            assert response.status == 200, response.read()
            return list(itertools.islice(map(json.loads, response), len(LINES)))
    lines = wait_for(f"a watch on {member.name}", attempt)
    assert [(line["type"], line.get("name")) for line in lines] == LINES, lines


def check_watch_on_a_spare(old):
    """A spare and its leader run different releases. A watcher of the spare gets all records."""
    with running_cluster(old) as cluster:
        leader = cluster.members[0]
        apply_weighted(leader, 1)
        spare = cluster.add_spare(CURRENT)
        check_records(spare)

        spare.restart(old)
        leader.restart(CURRENT)
        check_records(spare)


def check_snapshots(old, has_checksums):
    """OLD reads this tree's snapshots. Without HAS_CHECKSUMS it can't compare its copy."""
    verdict = "equal" if has_checksums else "outdated"
    with running_cluster(old, CURRENT, CURRENT) as cluster:
        n1, n2, n3 = cluster.members
        create_records(n1)
        make_snapshots(n1, cluster.members)
        await_verdicts(n2, verdict, "equal", "equal")

        step("A member steps back")
        assert has_checksum(newest_snapshot(n2))
        assert has_checksum(newest_snapshot(n1)) == has_checksums
        n2.restart(old)
        assert target(n2, LOCAL) == RIGHT
        n2.restart(CURRENT)

        step("An old leader gives a damaged member a new copy")
        n1.take_lead()
        n3.stop()
        flip_bit(n3, keep_checksum=True)
        n3.start(CURRENT)
        wait_for("n3 to set its copy aside", lambda: set_aside(n3))
        await_verdicts(n2, verdict, "equal", "equal")

        step("The old member's copy is equal, too")
        n1.restart(CURRENT)
        await_verdicts(n1, "equal", "equal", "equal")
        assert not set_aside(n1) and not set_aside(n2)
