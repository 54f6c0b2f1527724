"""What checked load balancers cost, beside an earlier commit: the part backends-costs."""
import contextlib
import os
import statistics
import time

from balancers import FEW, Lbtraffic, new_lab, start_cluster
from direct_costs import stopwatch
from lab import Daemon, Host
from lone_node import MANY, LoneNode, peak_memory
from report import markdown, median_with_spread
from traffic_baseline import as_build, in_turns

RATE_GOAL = 0.95
COST_GOAL = 1.1
PERIOD_S = 10  # Each target gets a probe within it.


def make_row(text: str, unit: str, ours: list[float], theirs: list[float], least: float = 0,
             most: float = 0) -> list[str]:
    """The ratio is the median of the turns' ratios, so that a slow phase hits both sides."""
    ratios = [a / b for a, b in zip(ours, theirs)]
    ratio = statistics.median(ratios)
    cell = f"{ratio:.3f}"
    if len(ratios) > 1:
        low, _, high = statistics.quantiles(ratios, method="inclusive")
        cell += f" ({low:.2f} to {high:.2f})"
    goal, is_reached = (f"≥ {least}", ratio >= least) if least else (f"≤ {most}", ratio <= most)
    return [text, median_with_spread(ours, unit), median_with_spread(theirs, unit), cell,
            *([goal, "yes" if is_reached else "no"] if least or most else ["", ""])]


def measure_rates(directory: str, builds: list[str], turns: int) -> list[list[float]]:
    with contextlib.ExitStack() as stack:
        clusters = [start_cluster(stack.enter_context(new_lab(directory, build)), is_checked=True)
                    for build in builds]
        for cluster in clusters:
            cluster.rate(FEW, 1)  # The first second has an empty table of flows.
        rates = in_turns(clusters, turns, lambda cluster: cluster.rate(FEW, 1))
    return rates


def count_connects(host: Host) -> int:
    """The TCP connections that HOST has begun."""
    names, values = (line.split() for line in host.run("cat", "/proc/net/snmp").splitlines()
                     if line.startswith("Tcp:"))
    return int(values[names.index("ActiveOpens")])


def measure_period(nodes: list[LoneNode]) -> list[tuple[float, float]]:
    """Returns the percent of a processor, and the probes a second, of each node."""
    watches = {node: stopwatch(node.lan.daemons(node.node)) for node in nodes}

    def read(node: LoneNode) -> tuple[float, float, int]:
        return time.monotonic(), watches[node](), count_connects(node.node)

    before = [read(node) for node in nodes]
    time.sleep(PERIOD_S)
    growths = [[new - old for new, old in zip(read(node), first)]
               for node, first in zip(nodes, before)]
    return [(100 * used / seconds, probes / seconds) for seconds, used, probes in growths]


def compare_checks(directory: str, builds: list[str], turns: int) -> list[list[str]]:
    """Both nodes probe all the time, so they are measured in the same periods."""
    def peak(daemon: Daemon) -> list[float]:
        return [peak_memory(daemon.running_process())]

    with new_lab(directory, builds[0]) as first, new_lab(directory, builds[1]) as second:
        nodes = [LoneNode(Lbtraffic(lab, 1)) for lab in (first, second)]
        for node in nodes:
            node.start()
            node.lan.forget_neighbours()
        for node in nodes:
            node.await_checks()
        time.sleep(PERIOD_S)  # Until the first results are stored.
        ours, theirs = zip(*(measure_period(nodes) for _ in range(turns)))
        traffic = [peak(node.node.traffic) for node in nodes]
        store = [peak(node.node.store) for node in nodes]
    text = f"{3 * MANY:,} targets"
    return [make_row(f"{text}: CPU use of both daemons", "%", [each[0] for each in ours],
                     [each[0] for each in theirs], most=COST_GOAL),
            make_row(f"{text}: probes", "/s", [each[1] for each in ours],
                     [each[1] for each in theirs]),
            make_row(f"{text}: peak memory of lbtrafficd", "MB", traffic[0], traffic[1],
                     most=COST_GOAL),
            make_row(f"{text}: peak memory of lbstated", "MB", store[0], store[1], most=COST_GOAL)]


def measure(directory: str, build: str, programs: str, turns: int, periods: int) -> str:
    """PROGRAMS is the folder of the baseline. Returns Markdown."""
    builds = [build, as_build(directory, build, programs)]
    ours, theirs = measure_rates(directory, builds, turns)
    rows = [["", "lbstate", "baseline", "ratio (quartiles)", "goal", "reached"],
            make_row("new connections", "/s", ours, theirs, least=RATE_GOAL),
            *compare_checks(directory, builds, periods)]
    commit = os.path.basename(programs).split("-")[0]
    return f"## Checked load balancers beside commit {commit}\n\n{markdown(rows)}"
