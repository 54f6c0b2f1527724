"""The data plane beside that of an earlier commit: the part traffic-baseline."""
import os
import pathlib
import statistics
import tempfile
import time
from collections.abc import Callable, Sequence
from typing import TypeVar

from balancers import FEW, RECORDS, Lbtraffic, listen_address, new_lab, start_cluster
from lone_node import MANY, LoneNode
from report import markdown, median_with_spread

TOLERANCE = 0.05
RATE_TURNS = 4  # For each turn of the options: the spread of a second is larger than TOLERANCE.
CHANGES = 1000
CHANGE_PERIOD = 0.0005  # Seconds between connections that look for a change.
STARTS = 30  # Even, so that both sides begin equally many turns.

Side = TypeVar("Side")


def in_turns(sides: Sequence[Side], turns: int, take: Callable[[Side], float]) -> list[list[float]]:
    """Returns the figures of each side. Each side begins every other turn."""
    figures: list[list[float]] = [[] for _ in sides]
    for turn in range(turns):
        for i in range(len(sides))[::-1 if turn % 2 else 1]:
            figures[i].append(take(sides[i]))
    return figures


def make_row(text: str, unit: str, ours: list[float], theirs: list[float], *,
             tolerance: float = TOLERANCE) -> list[str]:
    """The ratio is the median of the turns' ratios, so that a slow phase hits both sides."""
    ratio = statistics.median(a / b for a, b in zip(ours, theirs))
    is_rate = unit == "/s"
    is_reached = ratio >= 1 - tolerance if is_rate else ratio <= 1 + tolerance
    return [text, median_with_spread(ours, unit), median_with_spread(theirs, unit), f"{ratio:.2f}",
            f"≥ {1 - tolerance}" if is_rate else f"≤ {1 + tolerance}",
            "yes" if is_reached else "no"]


def time_changes(clusters: Sequence[Lbtraffic], turns: int,
                 choose: Callable[[int], int]) -> list[list[float]]:
    """Returns the milliseconds from each change to the first connection. Each pair of turns gives
    a load balancer its other backends, and then its first ones again. CHOOSE gets the number of the
    pair, and returns that of the load balancer."""
    leaders = {cluster: cluster.leader() for cluster in clusters}
    n_changes = dict.fromkeys(clusters, 0)

    def change(cluster: Lbtraffic) -> float:
        pair, is_second = divmod(n_changes[cluster], 2)
        changed, group = choose(pair), 1 - is_second
        n_changes[cluster] += 1
        time.sleep(0.02)
        leaders[cluster].request("PUT", f"{RECORDS}/{listen_address(changed)}",
                                 cluster.record(changed, group))
        return 1000 * cluster.await_answer(changed, group, CHANGE_PERIOD)

    return in_turns(clusters, turns, change)


def compare_clusters(clusters: list[Lbtraffic], turns: int) -> list[list[str]]:
    return [make_row("changed backends to the first connection", "ms",
                     *time_changes(clusters, CHANGES, lambda pair: 1 + pair % FEW)),
            make_row(f"new connections, {FEW} load balancers", "/s",
                     *in_turns(clusters, turns, lambda cluster: cluster.rate(FEW, 1)))]


def compare_starts(nodes: list[LoneNode], turns: int) -> list[list[str]]:
    """The machine's table of neighbours has room for one LAN, so each turn ends by clearing it."""
    def rate(node: LoneNode) -> float:
        node.lan.rate(MANY, 0)
        figure = node.lan.rate(MANY, 1)
        node.lan.forget_neighbours()
        return figure

    def restart(node: LoneNode) -> float:
        """The turn must be short. If the other side's lease expires meanwhile (15 s), its lbstated
        deletes the health of all targets, and its next start has a third fewer records to read."""
        seconds = node.start_first()
        node.stop()
        node.lan.forget_neighbours()
        return seconds

    for node in nodes:
        node.start()
        node.await_checks()
        node.lan.forget_neighbours()
    rates = in_turns(nodes, turns, rate)
    peaks = in_turns(nodes, 1, LoneNode.stop)
    text = f"{MANY:,} checked load balancers"
    return [make_row(f"{text}: new connections to all", "/s", *rates),
            make_row(f"{text}: peak memory", "MB", *peaks),
            make_row(f"{text}: start with an empty kernel, to the first address", "s",
                     *in_turns(nodes, STARTS, restart))]


def as_build(directory: str, build: str, programs: str) -> str:
    """Returns a folder in DIRECTORY with the baseline's PROGRAMS, and the clients of BUILD."""
    baseline = pathlib.Path(tempfile.mkdtemp(dir=directory))
    for name in ("lbstated", "lbtrafficd", "lbctl"):
        (baseline / name).symlink_to(pathlib.Path(programs, name))
    (baseline / "bench").symlink_to(pathlib.Path(build, "bench"))
    return str(baseline)


def measure(directory: str, build: str, programs: str, turns: int) -> str:
    """PROGRAMS is the folder of the baseline. Returns Markdown."""
    baseline = as_build(directory, build, programs)
    rows = [["", "lbstate", "baseline", "lbstate / baseline", "goal", "reached"]]
    with new_lab(directory, build) as ours, new_lab(directory, baseline) as theirs:
        rows += compare_clusters([start_cluster(ours), start_cluster(theirs)], RATE_TURNS * turns)
    with new_lab(directory, build) as ours, new_lab(directory, baseline) as theirs:
        rows += compare_starts([LoneNode(Lbtraffic(lab, 1)) for lab in (ours, theirs)],
                               RATE_TURNS * turns)
    commit = os.path.basename(programs).split("-")[0]
    return f"## Traffic beside commit {commit}\n\n{markdown(rows)}"
