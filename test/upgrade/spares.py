"""A watch on a spare whose leader has another release."""
import itertools
import json

from checks import apply_weighted
from cluster import CURRENT, Failure, running_cluster, wait_for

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


def check_watch_on_spare(old):
    """First the leader runs the release OLD, and then the spare."""
    with running_cluster(old) as cluster:
        leader = cluster.members[0]
        apply_weighted(leader, 1)
        spare = cluster.add_spare(CURRENT)
        check_records(spare)

        spare.restart(old)
        leader.restart(CURRENT)
        check_records(spare)
