"""The part goals: lbstate beside etcd, where lbstate has a goal.

Both clusters run all the time and get the load in turns, so that a slow minute of the machine
affects both.
"""
from collections.abc import Iterator

from cells import measure_cell
from report import Results
from systems import Cluster, Etcd, Lbstate

# Creates come last: they leave more records in the faster cluster.
CELLS = [("get", 64), ("get-local", 64), ("list", 1), ("get-changing", 64), ("list-changing", 1),
         ("update", 4), ("update", 64), ("create", 1), ("create", 64)]
WARM_UP_CLIENTS = 256


def in_turns(clusters: list[Cluster], turns: int) -> Iterator[Cluster]:
    """No cluster is always the first."""
    for turn in range(turns):
        yield from clusters if turn % 2 == 0 else reversed(clusters)


def measure(directory: str, build: str, turns: int) -> Results:
    results = Results()
    with Lbstate(directory, build) as ours, Etcd(directory, build) as theirs:
        clusters = [ours, theirs]
        for cluster in clusters:  # The nodes open their connections to each other.
            cluster.figures(cluster.load("update", clients=WARM_UP_CLIENTS, seconds=1))
        for operation, clients in CELLS:
            for cluster in in_turns(clusters, turns):
                measure_cell(cluster, results, operation, clients, seconds=1)
    return results
