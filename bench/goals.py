"""The parts goals and mixed: lbstate beside etcd, where lbstate has a goal.

Both clusters run all the time and get the load in turns, so that a slow minute of the machine
affects both.
"""
import contextlib
import subprocess
import time
from collections.abc import Iterator

from cells import add, measure_cell, warm_up
from report import Results
from systems import NODES, PATIENCE, SYSTEMS, BenchError, Cluster

# Creates come last: they leave more records in the faster cluster.
CELLS = [("get", 64), ("get-local", 64), ("list", 1), ("get-changing", 64), ("list-changing", 1),
         ("update", 64), ("create", 1), ("create", 64)]

MIXED_RECORDS = 100000
MIXED_CLIENTS = 64
MIXED_WATCHERS = 100


@contextlib.contextmanager
def start(systems: list[str], directory: str, build: str) -> Iterator[list[Cluster]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(SYSTEMS[name](directory, build)) for name in systems]


def in_turns(clusters: list[Cluster], turns: int) -> Iterator[Cluster]:
    """No cluster is always the first."""
    for turn in range(turns):
        yield from clusters if turn % 2 == 0 else reversed(clusters)


def measure_goals(systems: list[str], directory: str, build: str, turns: int) -> Results:
    results = Results()
    with start(systems, directory, build) as clusters:
        for cluster in clusters:
            warm_up(cluster)
        for operation, clients in CELLS:
            for cluster in in_turns(clusters, turns):
                measure_cell(cluster, results, operation, clients, seconds=1)
    return results


@contextlib.contextmanager
def watchers_of(cluster: Cluster) -> Iterator[list["subprocess.Popen[str]"]]:
    """One bench/watch for each node."""
    processes = []
    with contextlib.ExitStack() as stack:
        for node, server in enumerate(cluster.servers()):
            watchers = len(range(node, MIXED_WATCHERS, len(NODES)))
            process = stack.enter_context(
                cluster.run("watch", server, server, watchers=watchers, writes=0))
            stack.callback(process.kill)
            assert process.stdout
            if process.stdout.readline() == "":
                raise BenchError(f"{cluster.name}: {process.communicate()[1].strip()}")
            processes.append(process)
        yield processes


def await_changes(watchers: list["subprocess.Popen[str]"], changes: int) -> str:
    """Waits until each watcher has exactly so many changes. Returns the problem, or ""."""
    problems = [process.communicate(f"{changes}\n", PATIENCE)[1].strip() for process in watchers]
    return next((problem or "bench/watch failed" for process, problem in zip(watchers, problems)
                 if process.returncode != 0), "")


def measure_mixed_turn(cluster: Cluster, results: Results, first: int, seconds: int) -> None:
    """Reads and updates the records from number FIRST on."""
    key = "mixed", MIXED_CLIENTS
    with watchers_of(cluster) as watchers:
        figures = cluster.figures(cluster.load("mixed", clients=MIXED_CLIENTS, seconds=seconds,
                                               first=first, records=MIXED_RECORDS - first))
        end = time.monotonic()
        memory = cluster.memory()
        problem = figures.get("problem") or await_changes(watchers, int(figures["writes"]))
        backlog = time.monotonic() - end
    if problem:
        results.add_problem(cluster.name, key, problem)
        return
    add(cluster, results, key, figures["rate"])
    for kind in ("read", "write"):
        for percentile in ("p50", "p99"):
            add(cluster, results, (f"mixed-{kind}-{percentile}", MIXED_CLIENTS),
                figures[f"{kind}_{percentile}_ms"])
    add(cluster, results, ("mixed-backlog", MIXED_WATCHERS), backlog * 1000)
    add(cluster, results, ("mixed-memory", MIXED_RECORDS), memory)


def measure_mixed(systems: list[str], directory: str, build: str, turns: int,
                  seconds: int) -> Results:
    results = Results()
    with start(systems, directory, build) as clusters:
        # first_write() has left gaps in the numbers below.
        first = max(cluster.next_record for cluster in clusters)
        for cluster in clusters:
            cluster.fill_up(MIXED_RECORDS)  # This also fills lbstate's change log.
            warm_up(cluster)
        for cluster in in_turns(clusters, turns):
            measure_mixed_turn(cluster, results, first, seconds)
    return results
