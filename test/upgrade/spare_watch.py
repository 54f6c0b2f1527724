"""A spare or its leader runs the previous release."""
import itertools
import json

from checks import apply_weighted
from cluster import CURRENT, Failure, running_cluster, wait_for
from programs import build_release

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


def test_a_watcher_of_the_spare_gets_all_records():
    old = build_release()
    with running_cluster(old) as cluster:
        leader = cluster.members[0]
        apply_weighted(leader, 1)
        spare = cluster.add_spare(CURRENT)
        check_records(spare)

        spare.restart(old)
        leader.restart(CURRENT)
        check_records(spare)
