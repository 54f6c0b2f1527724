"""lbctl apply beside the import of an earlier release, and how its time grows with the size."""
import json
import os
import statistics
import sys
import time
from collections.abc import Callable
from typing import Any

from report import markdown, number
from systems import Baseline, Lbstate

BASELINE = "7c8247d"  # Its import sends a request for each record.
SIZE = 10000
SPEED_GOAL = 1 / 3  # Of the time of the baseline's import.
GROWTH_GOAL = 12  # For ten times as many.

Record = dict[str, Any]


def load_balancer(i: int) -> Record:
    return {
        "listen_address": f"10.128.{i >> 8}.{i & 255}",
        "backends": [{"name": f"b{n}", "target_address": f"172.16.0.1{n}", "target_port": "8080"}
                     for n in (1, 2)],
        "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b1", "b2"]}]}


def networks(size: int) -> list[Record]:
    """SIZE networks on a new uplink, with a load balancer each."""
    records: list[Record] = [{"kind": "network", "name": "wide", "type": "physical", "config": {
        "parent": "wide", "ipv4.gateway": "100.64.0.1/10", "ipv4.routes": "10.128.0.0/9",
        "ipv4.ovn.ranges": "100.64.0.2-100.127.255.254"}}]
    for i in range(size):
        records.append({"kind": "network", "name": f"n{i}", "type": "ovn", "config": {
            "network": "wide", "ipv4.address": "172.16.0.1/24", "ipv4.nat": "true",
            "ipv6.address": "none"}})
        records.append({"kind": "load-balancer", "network": f"n{i}", **load_balancer(i)})
    return records


def load_balancers(size: int) -> list[Record]:
    return [{"kind": "load-balancer", "network": "more", **load_balancer(i)} for i in range(size)]


def seconds_of(cluster: Lbstate, verb: str, content: object) -> float:
    """Starts CLUSTER, and runs lbctl at its first node with CONTENT as a JSON file."""
    with cluster:
        path = os.path.join(cluster.directory, "records.json")
        with open(path, "w") as file:
            json.dump(content, file)
        lbctl: Callable[..., str] = cluster.lbctl
        begin = time.monotonic()
        lbctl(verb, "--quiet", path)
        return time.monotonic() - begin


def measure(directory: str, build: str, programs: str, rounds: int) -> str:
    """PROGRAMS is the folder of the baseline. Each run has a new cluster. Returns Markdown."""
    def apply(records: list[Record]) -> Callable[[], float]:
        return lambda: seconds_of(Lbstate(directory, build), "apply", records)

    export = {"load_balancers": {"default/more": [load_balancer(i) for i in range(SIZE)]}}
    runs = {
        f"import of {SIZE:,} load balancers by {BASELINE}":
            lambda: seconds_of(Baseline(directory, build, programs), "import", export),
        f"apply of {SIZE:,} load balancers": apply(load_balancers(SIZE)),
        f"apply of {SIZE // 10:,} load balancers": apply(load_balancers(SIZE // 10)),
        f"apply of {SIZE:,} networks with one each": apply(networks(SIZE)),
        f"apply of {SIZE // 10:,} networks with one each": apply(networks(SIZE // 10))}
    times: dict[str, list[float]] = {name: [] for name in runs}
    for _ in range(rounds):
        for name, run in runs.items():
            times[name].append(run())
            print(f"  {name}: {number(times[name][-1])} s", file=sys.stderr)
    medians = {name: statistics.median(values) for name, values in times.items()}
    imported, large, small, large_networks, small_networks = medians.values()
    rows = [[name, f"{number(seconds)} s", "", ""] for name, seconds in medians.items()]
    for name, ratio, goal in (("apply / import", large / imported, SPEED_GOAL),
                              ("ten times the load balancers", large / small, GROWTH_GOAL),
                              ("ten times the networks", large_networks / small_networks,
                               GROWTH_GOAL)):
        rows.append([name, f"{ratio:.2f}", f"≤ {goal:.2g}", "yes" if ratio <= goal else "no"])
    return f"## Files\n\n{markdown([['', 'median', 'goal', 'reached'], *rows])}"
