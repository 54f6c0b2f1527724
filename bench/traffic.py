"""The data plane beside keepalived with HAProxy: the parts traffic and steady."""
import collections
import concurrent.futures
import contextlib
import pathlib
import re
import select
import signal
import statistics
import sys
import threading
import time
from collections.abc import Callable

from balancers import (FEW, LISTEN, PROCESSORS, RECORDS, Balancer, Keepalived, Lan, Lbtraffic,
                       backends, listen_address, new_lab, start_cluster)
from lab import Lab, Node, Process, wait_for
from report import markdown, median_with_spread, number
from systems import BenchError

MANY = 10000
NEIGHBOURS = 32768  # The client and the server each know MANY addresses.
SYSTEMS = OURS, DEFAULTS, TUNED = "lbstate", "keepalived, HAProxy", "tuned keepalived, HAProxy"

CHANGES = 30
CHANGE_PERIOD = 0.0005  # Seconds between connections that look for a change.
START_SAMPLES = 100
STEADY_PERIOD = 0.05
STEADY_TIMEOUT = 1  # A lost SYN is repeated only after that.

CHANGE_GOAL_MS = 10
CREATE_GOAL_MS = 250  # A new address is probed for 200 ms.
RATE_GOAL = 1.5  # Of HAProxy's.
SCALE_GOAL = 0.9  # Of the rate with FEW load balancers.
START_GOAL = 3
MEMORY_GOAL_MB = 150

NewLab = Callable[[], contextlib.AbstractContextManager[Lab]]


class Table:
    def __init__(self) -> None:
        self.rows = [["", *SYSTEMS, "ratio", "goal", "reached"]]

    def add(self, text: str, unit: str, *of_systems: list[float], over: list[float] | None = None,
            most: float | None = None, least: float | None = None) -> None:
        """The goal is for lbstate's median, divided by that of OVER if that is given."""
        cells = [median_with_spread(values, unit) for values in of_systems]
        figure = statistics.median(of_systems[0]) / (statistics.median(over) if over else 1)
        goal, is_reached = "", False
        if most is not None:
            goal, is_reached = f"≤ {most}", figure <= most
        elif least is not None:
            goal, is_reached = f"≥ {least}", figure >= least
        row = [text, *cells, *["-"] * (len(SYSTEMS) - len(cells)), f"{figure:.2f}" if over else "",
               f"{goal} {unit}" if goal and not over else goal,
               "" if not goal else "yes" if is_reached else "no"]
        self.rows.append(row)
        print("  " + " | ".join(row), file=sys.stderr)


def check_machine() -> None:
    """Call it before the first lab: only the machine's own namespace shows this limit."""
    limit = pathlib.Path("/proc/sys/net/ipv4/neigh/default/gc_thresh3")
    if limit.exists() and int(limit.read_text()) < NEIGHBOURS:
        raise BenchError(f"this part needs room for the neighbours of {MANY:,} addresses: "
                         f"sysctl net.ipv4.neigh.default.gc_thresh3={NEIGHBOURS}")


# -- Changes and rates ---------------------------------------------------------


def measure_changes(table: Table, cluster: Lbtraffic) -> None:
    leader = cluster.leader()

    def change(method: str, target: str, changed: int, group: int = 0) -> float:
        time.sleep(0.02)
        leader.request(method, target, cluster.record(changed, group))
        return 1000 * cluster.await_answer(changed, group, CHANGE_PERIOD)

    changed, replaced, created = [], [], []
    for turn in range(CHANGES):
        old, new = 1 + turn * cluster.size // CHANGES, cluster.size + 1 + 2 * turn
        for group in (1, 0):
            changed.append(change("PUT", f"{RECORDS}/{listen_address(old)}", old, group))
        replaced.append(change("POST", RECORDS, new))
        created.append(change("POST", RECORDS, new + 1))
        cluster.transact([{"op": "delete", "name": listen_address(new + i)} for i in range(2)])
    for what, times, goal in (("changed backends", changed, CHANGE_GOAL_MS),
                              ("a new load balancer", created, CREATE_GOAL_MS),
                              ("a new one after a delete", replaced[1:], CREATE_GOAL_MS)):
        text = f"{what} to the first connection, {cluster.size:,} load balancers"
        table.add(f"{text}, median", "ms", [statistics.median(times)], most=goal)
        table.add(f"{text}, longest", "ms", [max(times)])


def await_all(lan: Lbtraffic) -> None:
    """Waits for load balancers that are spread evenly over all, and for the last one."""
    for sample in range(1, START_SAMPLES + 1):
        lan.await_answer(sample * lan.size // START_SAMPLES)


def measure_clusters(table: Table, lab_of: NewLab, turns: int) -> None:
    """All LANs run all the time, and get the load in TURNS of one second."""
    with lab_of() as first, lab_of() as second, lab_of() as third, lab_of() as fourth:
        few, many = start_cluster(first), start_cluster(second)
        measure_changes(table, few)
        many.fill_up(MANY)
        await_all(many)
        many.rate(MANY, 0)
        measure_changes(table, many)

        loads = [(few, FEW), (Keepalived(third), FEW), (Lan(fourth), FEW), (many, FEW),
                 (many, MANY)]
        rates: list[list[float]] = [[] for _ in loads]
        for turn in range(turns):
            for i in range(len(loads))[::-1 if turn % 2 else 1]:
                lan, addresses = loads[i]
                rates[i].append(lan.rate(addresses, 1))
    ours, haproxy, direct, to_few, to_all = rates
    table.add(f"new connections, {FEW} load balancers", "/s", ours, haproxy, over=haproxy,
              least=RATE_GOAL)
    table.add(f"the same beside connections without a load balancer, "
              f"{number(statistics.median(direct))} /s", "/s", ours, over=direct)
    for text, values in ((f"{FEW}", to_few), ("all", to_all)):
        table.add(f"new connections to {text} of {MANY:,} load balancers, beside {FEW}", "/s",
                  values, over=ours, least=SCALE_GOAL)


# -- The start with many load balancers ----------------------------------------


def count_held(node: Node) -> int:
    """The addresses for which lbtrafficd answers, according to its log."""
    counts = re.findall(r'"Holding addresses","addresses":(\d+),', node.traffic.log.read_text())
    return int(counts[-1]) if counts else 0


def peak_memory(process: Process) -> float:
    """In MB."""
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


class LoneNode:
    """One node with SIZE checked load balancers. Its lbtrafficd doesn't run yet."""

    def __init__(self, lan: Lbtraffic, size: int = MANY) -> None:
        self.lan = lan
        self.node = self.lan.nodes[0]
        self.lan.fill_up(size, is_checked=True)
        self.lan.client.sysctl("net.ipv4.neigh.eth0.retrans_time_ms", 20)
        self.lan.client.sysctl("net.ipv4.neigh.eth0.mcast_solicit", 150)  # It gives up after 3 s.

    def start_first(self) -> float:
        """Returns the seconds until the node serves its first address, and waits for no other."""
        self.lan.forget_neighbours()
        self.node.traffic.log.write_text("")
        begin = time.monotonic()
        self.node.traffic.start()
        wait_for("an address", lambda: count_held(self.node) > 0, 0.01)
        return time.monotonic() - begin

    def start(self) -> tuple[float, float]:
        """Returns the seconds until the node serves its first address, and until all answer."""
        to_first = self.start_first()
        begin = time.monotonic() - to_first
        wait_for("all addresses", lambda: count_held(self.node) == self.lan.size, 0.01)
        await_all(self.lan)
        to_all = time.monotonic() - begin
        self.lan.rate(self.lan.size, 0)
        return to_first, to_all

    def await_checks(self) -> None:
        def is_online(sample: int) -> bool:
            address = listen_address(sample * self.lan.size // START_SAMPLES)
            health = self.node.request("GET", f"{RECORDS}/{address}/state")["backend_health"]
            return all(backend["ports"][0]["status"] == "online" for backend in health.values())

        wait_for("the health checks", lambda: all(map(is_online, range(1, START_SAMPLES + 1))), 0.5)

    def stop(self) -> float:
        """Returns the peak memory in MB."""
        peak = peak_memory(self.node.traffic.running_process())
        self.node.traffic.stop(signal.SIGKILL)
        self.node.run(self.lan.lab.build / "lbtrafficd", "--cleanup")
        return peak


def measure_start(table: Table, lab_of: NewLab, restarts: int, turns: int) -> None:
    with lab_of() as lab:
        node = LoneNode(Lbtraffic(lab, 1))
        first = node.start()
        rates = [node.lan.rate(MANY, 1) for _ in range(turns)]
        node.await_checks()
        peaks, later = [node.stop()], []
        for _ in range(restarts):
            later.append(node.start())
            peaks.append(node.stop())
    text = f"{MANY:,} checked load balancers on one node"
    for what, starts in (("first start", [first]), ("start with an empty kernel", later)):
        table.add(f"{text}: {what}, to the first address", "s", [times[0] for times in starts])
        table.add(f"{text}: {what}, until all are probed", "s", [times[1] for times in starts],
                  most=START_GOAL)
    table.add(f"{text}: peak memory", "MB", [max(peaks)], most=MEMORY_GOAL_MB)
    table.add(f"{text}: new connections to all", "/s", rates)


def measure(directory: str, build: str, rounds: int, seconds: int) -> str:
    """The part traffic. Returns Markdown."""
    def lab_of() -> contextlib.AbstractContextManager[Lab]:
        return new_lab(directory, build)

    table = Table()
    measure_clusters(table, lab_of, rounds * seconds)
    measure_start(table, lab_of, rounds, rounds)
    return f"## Traffic beside keepalived with HAProxy\n\n{markdown(table.rows)}"


# -- Busy processors -----------------------------------------------------------


def connect_until(lan: Balancer, end: threading.Event) -> collections.Counter[bool]:
    """Counts the connections by whether they were answered."""
    outcomes: collections.Counter[bool] = collections.Counter()
    while not end.wait(STEADY_PERIOD):
        asked = 1 + outcomes.total() % FEW
        with lan.connect(asked) as connection:
            select.select([connection], [], [], STEADY_TIMEOUT)
            outcomes[lan.is_answered(connection, backends(asked))] += 1
    return outcomes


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


def measure_steady(directory: str, build: str, seconds: int) -> str:
    """The part steady: all systems at the same time, beside busy loops. Returns Markdown."""
    with contextlib.ExitStack() as stack:
        labs = [stack.enter_context(new_lab(directory, build)) for _ in SYSTEMS]
        lans = [start_cluster(labs[0]), Keepalived(labs[1]), Keepalived(labs[2], is_tuned=True)]
        for lan in lans:
            follow_neighbours(lan)
        for _ in range(4 * PROCESSORS):
            lans[0].server.spawn("busy", "sh", "-c", "while :; do :; done")
        end = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(lans)) as threads:
            clients = [threads.submit(connect_until, lan, end) for lan in lans]
            try:
                time.sleep(seconds)
            finally:
                end.set()
        outcomes = [client.result() for client in clients]
        moves = [count_moves(lan.client.log("neighbours").read_text()) for lan in lans]
    rows = [["", *SYSTEMS, "goal", "reached"],
            ["moves of an address", *map(str, moves), "0", "no" if moves[0] else "yes"],
            ["failed connections", *(f"{of[False]:,} of {of.total():,}" for of in outcomes),
             "", ""]]
    return f"## {seconds} s with busy processors and no fault\n\n{markdown(rows)}"
