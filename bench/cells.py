"""The measurements of the parts goals and baseline."""
import sys
from typing import Any

from report import Key, Results, number
from systems import Cluster

# Reads while WRITERS clients update: the read, and the cell of those updates.
CHANGING = {"get-changing": ("get", "update-beside-get"),
            "list-changing": ("list", "update-beside-list")}
WRITERS = 4


def add_rate(cluster: Cluster, results: Results, key: Key, figures: dict[str, Any]) -> bool:
    """False: a client got an error, so the cell doesn't count."""
    if figures["bad"]:
        text = f"{figures['bad']:.0f} of {figures['asked']:.0f} failed: {figures['problem']}"
        results.add_problem(cluster.name, key, text)
        print(f"  {cluster.name}: {Results.text(key)}: {text}", file=sys.stderr)
    else:
        results.add(cluster.name, key, figures["rate"])
        print(f"  {cluster.name}: {Results.text(key)}: {number(figures['rate'])}", file=sys.stderr)
    return not figures["bad"]


def measure_creates(cluster: Cluster, results: Results, clients: int, seconds: int) -> None:
    cpu, written = cluster.cpu(), cluster.written()
    figures = cluster.create(clients=clients, seconds=seconds)
    if not add_rate(cluster, results, ("create", clients), figures):
        return
    results.add(cluster.name, ("cpu", clients), (cluster.cpu() - cpu) / figures["good"] * 1000)
    if clients == 1:
        results.add(cluster.name, ("written", clients),
                    (cluster.written() - written) / figures["good"] / 1024)


def measure_cell(cluster: Cluster, results: Results, operation: str, clients: int,
                 seconds: int) -> None:
    if operation == "create":
        measure_creates(cluster, results, clients, seconds)
    elif operation in CHANGING:
        read, beside = CHANGING[operation]
        updates = cluster.load("update", clients=WRITERS, seconds=seconds)
        reads = cluster.load(read, clients=clients, seconds=seconds)
        add_rate(cluster, results, (operation, clients), cluster.figures(reads))
        add_rate(cluster, results, (beside, clients), cluster.figures(updates))
    else:
        add_rate(cluster, results, (operation, clients),
                 cluster.figures(cluster.load(operation, clients=clients, seconds=seconds)))
