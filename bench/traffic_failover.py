"""Moves of addresses beside keepalived: the part traffic-failover."""
import collections
import itertools
import os
import pathlib
import re
import signal
import statistics
import sys
import time

from balancers import (FEW, LISTEN, Balancer, Keepalived, Lbtraffic, count_held, listen_address,
                       new_lab, start_cluster)
from lab import Host, wait_for
from report import markdown, median_with_spread
from systems import BenchError

SYSTEMS = "lbstate", "keepalived, HAProxy", "tuned keepalived, HAProxy"
QUICK_MS = 120  # For traffic.failover_ms.
PAUSE_S = 0.4
PAUSES = 2  # Of each node.
SPLIT_S = 3  # Then each side knows whether it is alone.

QUICK_GOAL = 0.5  # Of the time of tuned keepalived.
DEFAULT_GOAL_S = 0.95
HEAL_GOAL_S = 1


class Table:
    def __init__(self) -> None:
        self.rows = [["", *SYSTEMS, "ratio", "goal", "reached"]]

    def add(self, text: str, unit: str, *of_systems: list[float], most: float,
            over: list[float] | None = None) -> None:
        """The goal is for lbstate's median, divided by that of OVER if that is given."""
        cells = [median_with_spread(values, unit) for values in of_systems]
        figure = statistics.median(of_systems[0]) / (statistics.median(over) if over else 1)
        row = [text, *cells, *["-"] * (len(SYSTEMS) - len(cells)), f"{figure:.2f}" if over else "",
               f"≤ {most}" if over else f"≤ {most} {unit}", "yes" if figure <= most else "no"]
        self.rows.append(row)
        print("  " + " | ".join(row), file=sys.stderr)


def follow_neighbours(lan: Balancer) -> pathlib.Path:
    """Returns a file with the client's neighbours, to which their changes are appended."""
    lan.rate(FEW, 0)
    log = lan.client.log("neighbours")
    log.write_text(lan.client.run("ip", "neighbour"))
    lan.client.spawn("neighbours", "ip", "monitor", "neigh")
    return log


def count_moves(neighbours: str) -> int:
    """How often a listen address changes its Ethernet address in the output of `ip neighbour`."""
    listen_addresses = {str(LISTEN[number]) for number in range(1, FEW + 1)}
    holders: dict[str, str] = {}
    moves = 0
    for address, holder in re.findall(r"^(\S+) .*lladdr (\S+)", neighbours, re.MULTILINE):
        if address in listen_addresses:
            moves += holders.get(address, holder) != holder
            holders[address] = holder
    return moves


def pull_cable(lan: Balancer, holder: Host, held: int, phase: float) -> float:
    """Seconds until load balancer HELD answers again. PHASE spreads the turns over a second."""
    time.sleep(1 + phase)
    if lan.holder(held) is not holder:
        raise BenchError(f"{listen_address(held)} has moved without a fault")
    holder.pull_cable()
    seconds = lan.await_answer(held, period=0.005)
    holder.plug_in()
    return seconds


def count_pause_moves(lan: Keepalived | Lbtraffic) -> int:
    log = follow_neighbours(lan)
    for _, node in itertools.product(range(PAUSES), lan.nodes):
        time.sleep(0.5)
        for how, seconds in ((signal.SIGSTOP, PAUSE_S), (signal.SIGCONT, 0)):
            for pid in lan.daemons(node):
                os.kill(pid, how)
            time.sleep(seconds)
    time.sleep(0.5)
    return count_moves(log.read_text())


def heal(cluster: Lbtraffic) -> float:
    """Seconds from the repair of the leader's dead port until each address has one holder."""
    def count() -> int:
        return sum(map(count_held, cluster.nodes))

    alone = cluster.leader()
    alone.cut_off()
    time.sleep(SPLIT_S)
    wait_for("addresses with two holders", lambda: count() > FEW)
    alone.plug_in()
    begin = time.monotonic()
    wait_for("one holder of each address", lambda: count() == FEW, 0.01)
    for number in range(1, FEW + 1):
        cluster.await_answer(number)
    return time.monotonic() - begin


def measure_cluster(table: Table, cluster: Lbtraffic, is_quick: bool, phases: list[float],
                    peers: dict[str, list[list[float]]]) -> None:
    setting = f"{len(cluster.nodes)} machines, "
    setting += f"traffic.failover_ms={QUICK_MS}" if is_quick else "defaults"
    table.add(f"{setting}: moves while each node's daemons pause for {PAUSE_S} s", "",
              [count_pause_moves(cluster)], *peers["moves"], most=0)
    table.add(f"{setting}: a partition heals, until each address has one holder", "s",
              [heal(cluster)], most=HEAL_GOAL_S)
    for text, leads in (("that doesn't lead", False), ("that leads", True)):
        times = []
        for phase in phases:
            held, leader = cluster.spread(), cluster.leader()
            holder = next(node for node in cluster.nodes if (node is leader) == leads)
            times.append(pull_cable(cluster, holder, held[holder], phase))
        table.add(f"{setting}: a holder {text} loses its cable", "s", times, *peers["cable"],
                  over=peers["cable"][1] if is_quick else None,
                  most=QUICK_GOAL if is_quick else DEFAULT_GOAL_S)


def measure(directory: str, build: str, turns: int) -> str:
    """Returns Markdown."""
    table = Table()
    phases = [(turn + 0.5) / turns for turn in range(turns)]
    peers = collections.defaultdict(list)
    for is_tuned in (False, True):
        with new_lab(directory, build) as lab:
            keepalived = Keepalived(lab, is_tuned)
            times = []
            for phase in phases:
                times.append(pull_cable(keepalived, keepalived.nodes[0], 1, phase))
                keepalived.settle()
            peers["cable"].append(times)
            peers["moves"].append([float(count_pause_moves(keepalived))])
    for failover_ms, n_nodes in itertools.product((QUICK_MS, None), (3, 2)):
        with new_lab(directory, build) as lab:
            measure_cluster(table, start_cluster(lab, n_nodes, failover_ms), bool(failover_ms),
                            phases, peers)
    return f"## Failover beside keepalived with HAProxy\n\n{markdown(table.rows)}"
