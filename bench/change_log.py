"""What the change log gives and costs: watchers and memory."""
import subprocess
import time
from typing import Any

from cells import add
from report import Results, markdown, number
from systems import NODES, BenchError, Cluster, Lbstate

WATCHERS = (1, 100, 1000)
WRITES_A_SECOND = 20  # PERIOD_US of watch.c.
DELAYS = {"notify": "p50_ms", "notify-p99": "p99_ms", "request-notify": "request_p50_ms"}
IDLE_SECONDS = 2

CHURN_SAMPLES = 12
CHURN_GOAL = 1.1  # Memory in the last quarter of the run, over that in the quarter before.


def without_errors(cluster: Cluster, figures: dict[str, Any]) -> dict[str, Any]:
    if figures["bad"]:
        raise BenchError(f"{cluster.name} refuses a write: {figures['problem']}")
    return figures


# -- Watchers ------------------------------------------------------------------


def watch(cluster: Cluster, follower: int, **options: int) -> "subprocess.Popen[str]":
    """Starts bench/watch, which writes at the leader."""
    servers = cluster.servers()
    return cluster.run("watch", servers[cluster.wait_leader()], servers[follower], **options)


def find_follower(cluster: Cluster) -> int:
    return (cluster.wait_leader() + 1) % len(NODES)


def idle_memory(cluster: Cluster, watchers: int) -> float:
    """MB by which a follower grows. It is restarted first, so that it can't reuse freed memory."""
    follower = find_follower(cluster)
    cluster.kill([follower])
    cluster.start(follower)
    cluster.first_write(follower)
    before = cluster.memories()[follower]
    with watch(cluster, follower, watchers=watchers, writes=0) as process:
        try:
            assert process.stdout and process.stderr
            is_watching = process.stdout.readline() != ""
            time.sleep(IDLE_SECONDS)
            if not is_watching or process.poll() is not None:
                raise BenchError(f"{cluster.name}: {process.stderr.read().strip()}")
            return max(0, cluster.memories()[follower] - before)
        finally:
            process.kill()


def measure_watchers(cluster: Cluster, results: Results, seconds: int) -> None:
    add(cluster, results, ("watcher-memory", max(WATCHERS)), idle_memory(cluster, max(WATCHERS)))
    for watchers in WATCHERS:
        process = watch(cluster, find_follower(cluster), watchers=watchers,
                        writes=seconds * WRITES_A_SECOND, first=cluster.next_record)
        out, errors = process.communicate()
        if process.returncode != 0:
            raise BenchError(f"{cluster.name}, {watchers} watchers: {errors.strip()}")
        figures = dict(line.split() for line in out.splitlines())
        cluster.next_record += int(figures["asked"])
        for what, name in DELAYS.items():
            add(cluster, results, (what, watchers), float(figures[name]))


# -- Memory under creates and deletes ------------------------------------------


def measure_churn(directory: str, build: str, seconds: int) -> str:
    """Samples the memory of each node once a second. Returns Markdown."""
    samples = []
    with Lbstate(directory, build) as cluster:
        with cluster.load("churn", clients=64, seconds=seconds, first=cluster.next_record) as load:
            try:
                begin = time.monotonic()
                for second in range(1, seconds + 1):
                    time.sleep(max(0, begin + second - time.monotonic()))
                    samples.append(cluster.memories())
                figures = without_errors(cluster, cluster.figures(load))
            finally:
                load.kill()

    def highest(first: int, end: int) -> list[float]:
        return [max(of_node) for of_node in zip(*samples[first:end])]

    step = max(1, seconds // CHURN_SAMPLES)
    rows = [["highest memory", *(f"node {node + 1}" for node in NODES)]]
    for first in range(0, seconds, step):
        rows.append([f"{first} to {min(first + step, seconds)} s",
                     *(f"{number(size)} MB" for size in highest(first, first + step))])
    quarter = seconds // 4
    growth = max(last / before for before, last in zip(
        highest(seconds - 2 * quarter, seconds - quarter), highest(seconds - quarter, seconds)))
    return (f"## Memory under {figures['good']:,.0f} creates and deletes\n\n{markdown(rows)}\n"
            f"The last quarter over the one before: {growth:.2f}. The goal is ≤ {CHURN_GOAL}; "
            f"reached: {'yes' if growth <= CHURN_GOAL else 'no'}.\n")
