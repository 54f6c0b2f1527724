"""Measurements that several parts share."""
import random
import socket
import sys
import time
from typing import Any

from report import Key, Results, number
from systems import NODES, Cluster

# Reads while WRITERS clients update: the read, and the cell of those updates.
CHANGING = {"get-changing": ("get", "update-beside-get"),
            "list-changing": ("list", "update-beside-list")}
WRITERS = 4
WARM_UP_CLIENTS = 256
DOWN_SECONDS = (0.3, 0.5)  # So a follower returns at any phase of the heartbeats.


def add(cluster: Cluster, results: Results, key: Key, value: float) -> None:
    results.add(cluster.name, key, value)
    print(f"  {cluster.name}: {Results.text(key)}: {number(value)}", file=sys.stderr)


def add_rate(cluster: Cluster, results: Results, key: Key, figures: dict[str, Any]) -> bool:
    """False: a client got an error, so the cell doesn't count."""
    if figures["bad"]:
        text = f"{figures['bad']:.0f} of {figures['asked']:.0f} failed: {figures['problem']}"
        results.add_problem(cluster.name, key, text)
        print(f"  {cluster.name}: {Results.text(key)}: {text}", file=sys.stderr)
    else:
        add(cluster, results, key, figures["rate"])
    return not figures["bad"]


def warm_up(cluster: Cluster) -> None:
    """The nodes open their connections to each other."""
    cluster.figures(cluster.load("update", clients=WARM_UP_CLIENTS, seconds=1))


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


def accepts(server: str) -> bool:
    host, _, port = server.rpartition(":")
    with socket.socket(socket.AF_INET if host else socket.AF_UNIX) as client:
        return client.connect_ex((host, int(port)) if host else server) == 0


def restart_time(cluster: Cluster) -> float:
    """Seconds from the start of a killed follower to its first write."""
    follower = (cluster.wait_leader() + 1) % len(NODES)
    cluster.kill([follower])
    time.sleep(random.uniform(*DOWN_SECONDS))
    begin = time.monotonic()
    cluster.start(follower)
    while not accepts(cluster.servers()[follower]):  # first_write() would try only every 50 ms.
        cluster.check()
        time.sleep(0.001)
    cluster.first_write(follower)
    return time.monotonic() - begin
