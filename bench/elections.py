"""The part elections: whether busy processors or links that are reset cause an election."""
import contextlib
import os
import random
import subprocess
import time
from collections.abc import Iterator

from report import markdown, number
from systems import NODES, BenchError, Lbstate, command

CLIENTS = 4
LOOPS_PER_PROCESSOR = 4
RESET_SECONDS = 30
RESET_PAUSE_SECONDS = (0.3, 0.7)


def count_elections(cluster: Lbstate) -> int:
    """A leader that is elected again logs that, too."""
    count = 0
    for node in NODES:
        with open(cluster.path(node, "log"), errors="replace") as log:
            count += sum('"This member leads now"' in line for line in log)
    return count


@contextlib.contextmanager
def writing(cluster: Lbstate, seconds: int, name: str, rows: list[list[str]]) -> Iterator[None]:
    """Clients update records for SECONDS. Adds a row to ROWS when they have ended."""
    before = count_elections(cluster)
    if before == 0:
        raise BenchError("the logs don't show the first election, so others can't be counted")
    with cluster.load("update", clients=CLIENTS, seconds=seconds) as load:
        try:
            yield
            figures = cluster.figures(load)
        finally:
            load.kill()
    elections = count_elections(cluster) - before
    rows.append([name, f"{int(figures['good']):,}", str(int(figures["bad"])),
                 f"{number(figures['pause_ms'])} ms", str(elections), "0",
                 "no" if elections else "yes"])


def reset_links(address: str) -> None:
    """The kernel resets all connections to ADDRESS."""
    if not command("ss", "--kill", "--tcp", "--numeric", "--no-header", "state", "established",
                   "dst", address):
        raise BenchError(f"ss --kill reset no connection to {address}: it needs root, and a kernel "
                         "with CONFIG_INET_DIAG_DESTROY")


def measure(directory: str, folder: str, busy_seconds: int) -> str:
    """A table in Markdown."""
    rows = [["", "updates", "client errors", "longest pause", "elections", "goal", "reached"]]
    with contextlib.ExitStack() as stack:
        cluster = Lbstate(directory, folder)
        stack.enter_context(cluster)
        with writing(cluster, RESET_SECONDS, f"{RESET_SECONDS} s with resets of links", rows):
            end = time.monotonic() + RESET_SECONDS - 1
            while time.monotonic() < end:
                time.sleep(random.uniform(*RESET_PAUSE_SECONDS))
                reset_links(random.choice(cluster.addresses))
        for _ in range(LOOPS_PER_PROCESSOR * len(os.sched_getaffinity(0))):
            loop = stack.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"]))
            stack.callback(loop.kill)
        with writing(cluster, busy_seconds, f"{busy_seconds} s with busy processors", rows):
            pass
    return markdown(rows)
