"""Direct return with floods and with many load balancers: the part direct."""
import contextlib
import socket
import statistics
import struct
import sys
import time

from balancers import PORT, RECORDS, listen_address, new_lab
from farms import Direct
from lab import Lab
from report import markdown, median_with_spread, number
from systems import BenchError
from traffic import CHANGE_GOAL_MS, CHANGE_PERIOD, CHANGES, START_GOAL, LoneNode, await_all

HALF_OPEN = 400000
FLOODERS = "10.64.0.0/16"


class Table:
    def __init__(self) -> None:
        self.rows = [["", "lbstate", "goal", "reached"]]

    def add(self, text: str, figure: str, goal: str = "", is_reached: bool = False) -> None:
        self.rows.append([text, figure, goal, "" if not goal else "yes" if is_reached else "no"])
        print("  " + " | ".join(self.rows[-1]), file=sys.stderr)

    def add_count(self, text: str, good: int, total: int) -> None:
        self.add(text, f"{good:,} of {total:,}", "all", 0 < good == total)

    def add_times(self, text: str, values: list[float], unit: str, most: float = 0) -> None:
        self.add(text, median_with_spread(values, unit), f"≤ {most} {unit}" if most else "",
                 statistics.median(values) <= most)


# -- Half-open connections -----------------------------------------------------


def flood(lan: Direct, numbers: range) -> None:
    """The client sends a SYN for each number, from an address and a port that never answer."""
    target = socket.inet_aton(listen_address(1))
    with lan.client.entered():
        raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    with raw:
        for i in numbers:
            source = struct.pack("!BBH", 10, 64, 1 + i % 60000)
            header = struct.pack("!BBHIBBH4s4s", 0x45, 0, 40, 0, 64, socket.IPPROTO_TCP, 0, source,
                                 target)
            segment = struct.pack("!HHIIBBH", 1024 + i // 60000, PORT, i, 0, 5 << 4, 2, 512)
            summed = source + target + struct.pack("!HH", socket.IPPROTO_TCP, 20) + segment
            checksum = -int.from_bytes(summed, "big") % 0xffff
            raw.sendto(header + segment + struct.pack("!HH", checksum, 0), (listen_address(1), 0))


def measure_flood(table: Table, lab: Lab) -> None:
    lan = Direct(lab, 1)
    for host in (*lan.servers, *lan.nodes):  # The client drops the answers.
        host.ip(f"route add {FLOODERS} via {lan.client.ipv4}")
    lan.serve(1)
    lan.await_answer(1)
    flood(lan, range(HALF_OPEN))
    if (arrived := sum(map(lan.count_received, lan.servers))) < HALF_OPEN:
        raise BenchError(f"only {arrived:,} of {HALF_OPEN:,} SYNs have reached the backends")
    client = lan.client.spawn("connect", lab.build / "bench" / "connect", listen_address(1), 1,
                              PORT, 2000)
    sent = HALF_OPEN
    while client.poll() is None:
        flood(lan, range(sent, sent + 1000))
        sent += 1000
    figures = dict(line.split(maxsplit=1)
                   for line in lan.client.log("connect").read_text().splitlines())
    good, bad = int(figures["good"]), int(figures["bad"])
    table.add_count(f"new connections beside {HALF_OPEN:,} half-open ones, while "
                    f"{sent - HALF_OPEN:,} more begin", good, good + bad)


# -- Many load balancers -------------------------------------------------------


class Many(Direct):
    ports = [PORT]


def measure_changes(table: Table, lab: Lab, size: int) -> None:
    cluster = Many(lab, 3)
    cluster.serve(size)
    await_all(cluster)
    cluster.rate(size, 0)
    leader = cluster.leader()
    times = []
    for turn in range(CHANGES):
        changed = 1 + turn * size // CHANGES
        for group in (1, 0):
            time.sleep(0.02)
            leader.request("PUT", f"{RECORDS}/{listen_address(changed)}",
                           cluster.record(changed, group))
            times.append(1000 * cluster.await_answer(changed, group, CHANGE_PERIOD))
    text = f"{size:,} direct load balancers on three nodes: a change to the first connection"
    table.add_times(f"{text}, median", [statistics.median(times)], "ms", CHANGE_GOAL_MS)
    table.add_times(f"{text}, longest", [max(times)], "ms")


def measure_start(table: Table, lab: Lab, size: int, restarts: int) -> None:
    node = LoneNode(Many(lab, 1), size)
    first = node.start()
    node.await_checks()
    peaks, later = [node.stop()], []
    for _ in range(restarts):
        later.append(node.start())
        peaks.append(node.stop())
    text = f"{size:,} direct load balancers on one node"
    for what, starts in (("first start", [first]), ("start with an empty kernel", later)):
        table.add_times(f"{text}: {what}, to the first address", [each[0] for each in starts], "s")
        table.add_times(f"{text}: {what}, until all answer", [each[1] for each in starts], "s",
                        START_GOAL)
    table.add(f"{text}: peak memory", f"{number(max(peaks))} MB")


def measure(directory: str, build: str, size: int, restarts: int) -> str:
    """Returns Markdown."""
    def lab_of() -> contextlib.AbstractContextManager[Lab]:
        return new_lab(directory, build)

    table = Table()
    with lab_of() as lab:
        measure_flood(table, lab)
    with lab_of() as lab:
        measure_changes(table, lab, size)
    with lab_of() as lab:
        measure_start(table, lab, size, restarts)
    return f"## Direct return under load\n\n{markdown(table.rows)}"
