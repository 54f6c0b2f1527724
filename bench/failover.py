"""How long writes pause when the leader is killed or falls silent, and when a follower restarts."""
import math
import random
import signal
import statistics
import sys
import time
from typing import Any

from cells import restart_time
from report import markdown, number
from systems import NODES, SYSTEMS, Lbstate
from waiting import wait_for

# The fault, its signal, its number of trials, and the goals in ms for median and 99th percentile.
FAULTS = (("is killed", signal.SIGKILL, 30, 100, 300),
          ("falls silent", signal.SIGSTOP, 10, 600, None))
CLIENTS = (1, 256)
RESTARTS = 11
# The fault comes within this part of a load of one second, at any phase of the heartbeats.
FAULT_SECONDS = (0.3, 0.5)


def percentile_99(values: list[float]) -> float:
    return sorted(values)[math.ceil(0.99 * len(values)) - 1]


def has_caught_up(cluster: Lbstate) -> bool:
    health = cluster.status()["health"]
    return bool(health["voters_online"] == len(NODES))


def fail_leader(cluster: Lbstate, fault: signal.Signals, clients: int) -> dict[str, Any]:
    """The figures of bench/load for clients of the followers."""
    leader = cluster.wait_leader()
    followers = [server for node, server in enumerate(cluster.servers()) if node != leader]
    random.shuffle(followers)  # A single client uses the first.
    load = cluster.load("update", followers, clients=clients, seconds=1)
    time.sleep(random.uniform(*FAULT_SECONDS))
    process = cluster.daemons[leader].running_process()
    cluster.daemons[leader].process = None  # So figures() doesn't complain of its end.
    try:
        process.send_signal(fault)
        figures = cluster.figures(load)
    finally:
        process.kill()
        process.wait()
    if figures["bad"]:
        print(f"  {cluster.name}: {figures['problem']}", file=sys.stderr)
    cluster.start(leader)
    cluster.first_write(leader)
    wait_for("the former leader to catch up", lambda: has_caught_up(cluster))
    return figures


def measure_pauses(directory: str, folder: str) -> str:
    rows = [["the leader", "clients", "trials", "median", "99th percentile",
             "longest wait of a client, median", "client errors", "goal", "reached"]]
    for clients in CLIENTS:
        with Lbstate(directory, folder) as cluster:
            assert isinstance(cluster, Lbstate)
            for name, fault, trials, median_goal, worst_goal in FAULTS:
                results = [fail_leader(cluster, fault, clients) for _ in range(trials)]
                pauses = [figures["pause_ms"] for figures in results]
                wait = statistics.median(figures["max_ms"] for figures in results)
                errors = sum(int(figures["bad"]) for figures in results)
                print(f"  the leader {name}, {clients} clients: {' '.join(map(number, pauses))} ms",
                      file=sys.stderr)
                median, worst = statistics.median(pauses), percentile_99(pauses)
                is_reached = (median <= median_goal and worst <= (worst_goal or worst)
                              and errors == 0)
                rows.append([name, str(clients), str(trials), f"{number(median)} ms",
                             f"{number(worst)} ms", f"{number(wait)} ms", str(errors),
                             f"≤ {median_goal} ms" + (f", ≤ {worst_goal} ms" if worst_goal else ""),
                             "yes" if is_reached else "no"])
    return markdown(rows)


def measure_restarts(directory: str, folder: str, systems: list[str]) -> str:
    medians = {}
    for system in systems:
        with SYSTEMS[system](directory, folder) as cluster:
            times = [restart_time(cluster) * 1000 for _ in range(RESTARTS)]
        print(f"  {system}: restarts: {' '.join(map(number, times))} ms", file=sys.stderr)
        medians[system] = statistics.median(times)
    rows = [["", *systems],
            ["restart of a follower to its first write, 1,000 records, median",
             *(f"{number(median)} ms" for median in medians.values())]]
    if {"lbstate", "etcd"} <= set(medians):
        ratio = medians["lbstate"] / medians["etcd"]
        rows[0] += ["lbstate / etcd", "goal", "reached"]
        rows[1] += [f"{ratio:.2f}", "≤ 1", "yes" if ratio <= 1 else "no"]
    return markdown(rows)


def measure(directory: str, folder: str, systems: list[str]) -> str:
    """Two tables in Markdown. The restarts are measured for each of SYSTEMS."""
    return f"{measure_pauses(directory, folder)}\n{measure_restarts(directory, folder, systems)}"
