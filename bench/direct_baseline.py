"""Direct return beside that of an earlier commit: the part direct-baseline."""
import os

from balancers import FEW, PORT, new_lab
from farms import Direct
from lone_node import LoneNode, await_all
from report import markdown
from traffic_baseline import RATE_TURNS, as_build, in_turns, make_row, time_changes

TOLERANCE = 0.1
CHANGES = 400


class Many(Direct):
    ports = [PORT]


def compare_clusters(clusters: list[Many], size: int, turns: int) -> list[list[str]]:
    for cluster in clusters:
        cluster.serve(size)
        await_all(cluster)
    return [make_row("three nodes: a change to the first connection", "ms",
                     *time_changes(clusters, CHANGES, lambda pair: 1 + pair * 2 * size // CHANGES),
                     tolerance=TOLERANCE),
            make_row(f"three nodes: new connections to {FEW} of them", "/s",
                     *in_turns(clusters, turns, lambda cluster: cluster.rate(FEW, 1)),
                     tolerance=TOLERANCE)]


def compare_starts(nodes: list[LoneNode], turns: int) -> list[list[str]]:
    """The machine's table of neighbours has room for one LAN, so each turn ends by clearing it."""
    figures: dict[LoneNode, list[tuple[float, float, float]]] = {node: [] for node in nodes}

    def restart(node: LoneNode) -> float:
        to_first, to_all = node.start()
        node.await_checks()
        figures[node].append((to_first, to_all, node.stop()))
        node.lan.forget_neighbours()
        return to_all

    in_turns(nodes, turns, restart)
    return [make_row(f"one node: {text}", unit,
                     *([each[i] for each in figures[node]] for node in nodes), tolerance=TOLERANCE)
            for i, (text, unit) in enumerate([("start, to the first address", "s"),
                                              ("start, until all answer", "s"),
                                              ("peak memory", "MB")])]


def measure(directory: str, build: str, programs: str, size: int, turns: int) -> str:
    """PROGRAMS is the folder of the baseline. Returns Markdown."""
    baseline = as_build(directory, build, programs)
    rows = [["", "lbstate", "baseline", "lbstate / baseline", "goal", "reached"]]
    with new_lab(directory, build) as ours, new_lab(directory, baseline) as theirs:
        rows += compare_clusters([Many(lab, 3) for lab in (ours, theirs)], size, RATE_TURNS * turns)
    with new_lab(directory, build) as ours, new_lab(directory, baseline) as theirs:
        rows += compare_starts([LoneNode(Many(lab, 1), size) for lab in (ours, theirs)], turns)
    commit = os.path.basename(programs).split("-")[0]
    return f"## {size:,} direct load balancers beside commit {commit}\n\n{markdown(rows)}"
