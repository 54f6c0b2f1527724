"""The processor time of direct return beside other paths: the part direct-costs."""
import contextlib
import os
import pathlib
import resource
import statistics
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from balancers import PORT, listen_address, new_lab
from farms import GROUP, STREAM_PORT, Bare, Direct, Farm, Nat, Proxy, Routed
from lab import Argument
from report import markdown, number

TURN_MS = 200  # The speed of a virtual machine changes within seconds.
EXPIRY_MS = 11000  # Then flows expire as fast as they come.
MIB = 2 ** 20
ROUTING_GOAL = 1.1
PROXY_GOAL = 0.5
PATHS = BARE, ROUTED, NAT, DIRECT, PROXY = "no node", "plain routing", "NAT", "direct", "HAProxy"
LOADS = CONNECTION, DOWNLOAD, EXCHANGE = ("a connection", "a download of 1 MiB",
                                          "a request and a response of one byte")


class Cost(NamedTuple):
    """Of one connection, download or exchange."""

    us: float  # Of the client, the servers and the proxy.
    background: float  # The time of the daemons and the kernel's threads, as a share of US.
    packets: float  # That the node has received.


Costs = dict[tuple[str, str], list[Cost]]  # Of each turn, by load and path.


def kernel_threads() -> list[int]:
    """They expire flows and free memory. A container sees none."""
    with contextlib.suppress(OSError):
        if pathlib.Path("/proc/2/comm").read_text() == "kthreadd\n":
            found = []
            for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
                with contextlib.suppress(OSError):
                    if stat.read_text().rpartition(")")[2].split()[1] == "2":
                        found.append(int(stat.parent.name))
            return found
    return []


def stopwatch(pids: Sequence[int]) -> Callable[[], float]:
    """Returns a function that tells the processor time of PIDS from now on."""
    def read() -> dict[int, float]:
        times = {}
        for pid in pids:
            with contextlib.suppress(OSError):  # An idle worker of the kernel has ended.
                times[pid] = time.clock_gettime(~pid << 3 | 2)  # As clock_getcpuclockid(3).
        return times

    before = read()
    return lambda: sum(seconds - before[pid] for pid, seconds in read().items())


def time_of_children() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def take_turn(lan: Farm, load: str, turn: int, milliseconds: int) -> Cost:
    server = f"{listen_address(1 + turn % GROUP)}:{STREAM_PORT}"
    commands: dict[str, list[Argument]] = {
        CONNECTION: ["connect", listen_address(1), GROUP, PORT],
        DOWNLOAD: ["stream", "ask", server, MIB], EXCHANGE: ["stream", "ask", server, 1]}
    program, *arguments = commands[load]
    daemons = [daemon.process.pid for daemon in lan.lab.daemons if daemon.process]
    packets = sum(map(lan.count_received, lan.nodes))
    background, foreground = stopwatch(daemons + kernel_threads()), stopwatch(lan.pids)
    client = time_of_children()
    output = lan.client.run(lan.lab.build / "bench" / str(program), *arguments, milliseconds)
    seconds, background_seconds = time_of_children() - client + foreground(), background()
    n = int(output.split()[1])
    return Cost(1e6 * seconds / n, background_seconds / seconds,
                (sum(map(lan.count_received, lan.nodes)) - packets) / n)


@contextlib.contextmanager
def on_one_processor() -> Iterator[None]:
    """Wake-ups across processors cost more than a node does, and the scheduler decides on them."""
    allowed = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {max(allowed)})
    try:
        yield
    finally:
        os.sched_setaffinity(0, allowed)


def with_quartiles(values: list[float]) -> str:
    low, median, high = statistics.quantiles(values, method="inclusive")
    return f"{median:.2f} ({low:.2f} to {high:.2f})"


def pairs(costs: Costs, load: str, path: str, other: str) -> Iterator[tuple[Cost, Cost]]:
    return zip(costs[load, path], costs[load, other])


def describe_whole(costs: Costs) -> str:
    whole = [["", *PATHS]]
    whole += [[load, *(f"{number(statistics.median(cost.us for cost in costs[load, path]))} us"
                       for path in PATHS)] for load in LOADS]
    whole += [[f"{load}: share of daemons and kernel threads",
               *(f"{100 * (1 - 1 / (1 + costs[load, path][0].background)):.1f} %"
                 for path in PATHS)] for load in LOADS]
    ratios = [["", "ratio", "goal", "reached"]]
    for load in (CONNECTION, DOWNLOAD):
        for path, other, goal in ((DIRECT, ROUTED, ROUTING_GOAL), (DIRECT, PROXY, PROXY_GOAL),
                                  (NAT, ROUTED, 0), (NAT, PROXY, 0), (ROUTED, PROXY, 0)):
            values = [ours.us / theirs.us for ours, theirs in pairs(costs, load, path, other)]
            verdict = [f"≤ {goal}", "yes" if statistics.median(values) <= goal else "no"]
            ratios.append([f"{load}: {path} / {other}", with_quartiles(values),
                           *(verdict if goal else ["", ""])])
    return f"{markdown(whole)}\n{markdown(ratios)}"


def describe_own(costs: Costs) -> str:
    paths = PATHS[1:]
    own = [["", *paths]]
    for load in LOADS:
        own.append([f"{load}, us", *(with_quartiles(
            [cost.us - bare.us for cost, bare in pairs(costs, load, path, BARE)])
            for path in paths)])
        own.append([f"{load}, packets to the node", *(number(statistics.median(
            cost.packets for cost in costs[load, path])) for path in paths)])
    own.append(["a small packet of an open connection, us", *(with_quartiles(
        [(cost.us - bare.us) / cost.packets for cost, bare in pairs(costs, EXCHANGE, path, BARE)])
        for path in paths)])
    return markdown(own)


def measure_background(lans: dict[str, Farm], seconds: int) -> dict[tuple[str, str], float]:
    """Work that is put off would fall into the turn of another path, so it has runs of its own."""
    shares = {}
    for load in (EXCHANGE, DOWNLOAD, CONNECTION):
        for path in (BARE, ROUTED, PROXY, NAT, DIRECT):  # Those that leave work behind come last.
            if load == CONNECTION and path in (NAT, DIRECT):
                take_turn(lans[path], load, 0, EXPIRY_MS)
            milliseconds = seconds * (1000 if load == CONNECTION else 500)
            shares[load, path] = take_turn(lans[path], load, 0, milliseconds).background
    return shares


def measure_costs(directory: str, build: str, turns: int, seconds: int) -> Costs:
    with contextlib.ExitStack() as stack:
        labs = [stack.enter_context(new_lab(directory, build)) for _ in PATHS]
        nat, direct = Nat(labs[2], 1), Direct(labs[3], 1)
        lans = dict(zip(PATHS, (Bare(labs[0]), Routed(labs[1]), nat, direct, Proxy(labs[4]))))
        for cluster in (nat, direct):
            cluster.serve(GROUP)
        for lan in lans.values():
            for address in range(1, GROUP + 1):
                lan.await_answer(address)
        costs: Costs = {(load, path): [] for load in LOADS for path in PATHS}
        shares = measure_background(lans, seconds)
        for load in LOADS:
            for turn in range(turns):
                for path in PATHS[::-1 if turn % 2 else 1]:
                    cost, share = take_turn(lans[path], load, turn, TURN_MS), shares[load, path]
                    costs[load, path].append(Cost(cost.us * (1 + share), share, cost.packets))
    return costs


def measure(directory: str, build: str, turns: int, seconds: int) -> str:
    """Returns Markdown."""
    with on_one_processor():
        on_one = measure_costs(directory, build, turns, seconds)
    on_all = measure_costs(directory, build, turns, seconds)
    return (f"## Processor time of the whole path, on one processor\n\n{describe_whole(on_one)}\n"
            f"## What the node adds to the path without a node\n\n{describe_own(on_one)}\n"
            f"## Processor time of the whole path, on all processors\n\n{describe_whole(on_all)}"
            + ("" if kernel_threads() else
               "\nThe kernel's threads aren't visible here, and aren't counted.\n"))
