"""The part baseline: the cells of the part goals, beside an earlier commit instead of etcd.

A ratio to etcd differs by a fifth between two runs. So a smaller change of lbstate's speed shows
only if both commits get the load in one run.
"""
import os
import statistics

from cells import measure_cell
from goals import CELLS, in_turns
from report import OPERATIONS, Key, Results, markdown
from systems import Baseline, BenchError, Cluster, Lbstate

LOG_CHANGES = 40000  # More than the change log holds.
TOLERANCE = 0.05


def make_row(results: Results, key: Key) -> list[str]:
    """The ratio is the median of the turns' ratios, so that a slow phase hits both sides."""
    names = Lbstate.name, Baseline.name
    ratio = statistics.median(
        ours / theirs for ours, theirs in zip(*(results.values[key][name] for name in names)))
    is_rate = key[0] in OPERATIONS
    is_reached = ratio >= 1 - TOLERANCE if is_rate else ratio <= 1 + TOLERANCE
    return [Results.text(key), *(results.cell(name, key) for name in names), f"{ratio:.2f}",
            f"≥ {1 - TOLERANCE}" if is_rate else f"≤ {1 + TOLERANCE}",
            "yes" if is_reached else "no"]


def measure(directory: str, build: str, programs: str, turns: int) -> str:
    """PROGRAMS is the folder of the baseline. Returns Markdown."""
    results = Results()
    with Lbstate(directory, build) as ours, Baseline(directory, build, programs) as theirs:
        clusters: list[Cluster] = [ours, theirs]
        for cluster in clusters:
            figures = cluster.figures(
                cluster.load("update", clients=256, count=LOG_CHANGES, seconds=86400))
            if figures["bad"]:
                raise BenchError(f"{cluster.name} refuses a write: {figures['problem']}")
        for operation, clients in [("update", 1), *CELLS]:
            for cluster in in_turns(clusters, turns):
                measure_cell(cluster, results, operation, clients, seconds=1)
    if results.problems:
        raise BenchError(results.problems[0])
    rows = [["", "lbstate", "baseline", "lbstate / baseline", "goal", "reached"],
            *(make_row(results, key) for key in results.keys())]
    commit = os.path.basename(programs).split("-")[0]
    return f"## Requests beside commit {commit}\n\n{markdown(rows)}"
