"""Open connections through moves, and what following them costs short ones: the part lasting."""
import contextlib
import dataclasses
import itertools
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Callable, Iterator, Sequence

from balancers import PORT, PROCESSORS, new_lab
from direct_costs import stopwatch
from lab import Host, Process
from lasting_lans import ADDRESS, Held, LastingCluster, LastingLan, LastingProxies
from open_loop import CONNTRACK, N_CLIENTS, Clients, table_size
from report import markdown, median_with_spread, number
from systems import BenchError
from traffic_baseline import TOLERANCE, as_build

ROWS = ("planned", "power", "many", "rate")
LARGE_TABLE = 1048576
SIDES = OURS, BASELINE, PROXIES = "lbstate", "baseline", "keepalived, HAProxy"

# The sizes that a percentage turns down.
SOME = 10000
MANY = 200000
SETTLE_S = 10  # From the last of MANY connections until they count as idle.
IDLE_S = 30
FILL_S = 65  # A closed connection keeps its flow for 63 s.
RATE_S = 60

COPIED_S = 2
AFTER_S = 2  # The loads go on for so long after an event.
TURN_S = 0.5  # The speed of a virtual machine changes within seconds.
POOL = 16
FILL_RATE_MAX = 10000  # Of flows a second. It only tells whether a short run needs a larger table.
FULL_SHARE = 0.8  # From there on, lbtrafficd reacts to a table that fills up.

PAUSE_GOAL_S = 1
FAILOVER_GOAL = 1.1  # Of the baseline's time.
LONGER_GOAL_S = 2


class TableLimit:
    """nf_conntrack_max. Only the machine's own namespace can open it for writing, so this object
    must be made before the first lab."""

    def __init__(self, n_wanted: int) -> None:
        self.usual, self.n_wanted = table_size(), n_wanted
        try:
            self.file = (os.open(CONNTRACK / "nf_conntrack_max", os.O_WRONLY)
                         if n_wanted > self.usual else None)
        except OSError as error:
            raise BenchError(f"the row rate needs root, or: sysctl net.netfilter.nf_conntrack_max="
                             f"{n_wanted} ({error.strerror})") from error

    @contextlib.contextmanager
    def raised(self) -> Iterator[None]:
        if self.file is None:
            yield
            return
        try:
            os.pwrite(self.file, b"%d" % self.n_wanted, 0)
            yield
        finally:
            os.pwrite(self.file, b"%d" % self.usual, 0)


def prepare_limit(rows: Sequence[str], percent: int) -> TableLimit:
    n_flows = FILL_RATE_MAX * (FILL_S + RATE_S) * percent // 100
    return TableLimit(min(n_flows, LARGE_TABLE) if "rate" in rows else 0)


@dataclasses.dataclass
class Outcome:
    """Of one side, in all its turns."""

    held: Held = dataclasses.field(default_factory=Held)
    requests: list[Clients] = dataclasses.field(default_factory=list)
    failovers_s: list[float] = dataclasses.field(default_factory=list)

    def describe_lost(self) -> str:
        held = self.held
        return f"{held.lost:,} of {held.good + held.lost:,}" + f", {held.hung:,} hang" * (
            held.hung > 0)

    def describe_pause(self) -> str:
        return f"{number(self.held.longest_wait_us / 1e6)} s" if self.held.good else "-"

    def describe_failed(self) -> str:
        total = Clients.total(self.requests)
        return f"{total.failed:,} of {total.begun:,}"

    def describe_waited(self) -> str:
        return f"{Clients.total(self.requests).waited:,}"

    def describe_failover(self) -> str:
        return median_with_spread(self.failovers_s, "s")

    def failover_s(self) -> float:
        return statistics.median(self.failovers_s)


def resident_mb(pids: Sequence[int], field: str = "VmRSS") -> float:
    return sum(int(pathlib.Path(f"/proc/{pid}/status").read_text().split(f"{field}:")[1].split()[0])
               for pid in pids) / 1024


def count_flows(node: Host) -> int:
    with node.entered():
        return int((CONNTRACK / "nf_conntrack_count").read_text())


class RateSide:
    """A cluster whose clients open short connections as fast as they can, in its turns."""

    def __init__(self, lan: LastingCluster) -> None:
        self.lan = lan
        self.holder = lan.find_holder()
        self.clients: list[Process] = []

    def take_turn(self) -> None:
        """It doesn't wait for a client that repeats its SYN, or the machine would be idle."""
        lan = self.lan
        self.clients += [lan.client.spawn(
            "connect", lan.lab.build / "bench" / "connect", ADDRESS, 1, PORT, int(1000 * TURN_S),
            lan.first_source, N_CLIENTS) for _ in range(PROCESSORS)]

    def collect(self) -> tuple[int, int]:
        """Returns the numbers of good and of failed connections since the last call."""
        for client in self.clients:
            if client.wait() not in (0, 1):
                raise BenchError(f"a client has ended with {client.returncode}")
        log = self.lan.client.log("connect")
        lines = [line.split() for line in log.read_text().splitlines()]
        good, bad = ([int(words[1]) for words in lines if words[0] == name]
                     for name in ("good", "bad"))
        if len(good) != len(self.clients):
            raise BenchError(f"a client has failed: {log.read_text()[-1000:]}")
        log.write_text("")
        self.clients = []
        return sum(good), sum(bad)

    def watch_daemons(self) -> Callable[[], float]:
        return stopwatch([pid for node in self.lan.nodes for pid in self.lan.daemons(node)])


def alternate(sides: Sequence[RateSide], seconds: float) -> list[float]:
    """Each side gets half of the time. Returns the seconds that count for each.

    A daemon that reads its table in the other side's turn slows the wrong side. So that processor
    time is taken from the other side's seconds, and added to those of its own.
    """
    counted_s = [0.0, 0.0]
    n_rounds = max(round(seconds / (4 * TURN_S)), 1)
    for i in itertools.chain.from_iterable([(0, 1, 1, 0)] * n_rounds):
        end, others = time.monotonic() + TURN_S, sides[1 - i].watch_daemons()
        sides[i].take_turn()
        time.sleep(max(end - time.monotonic(), 0))
        others_s = others() / PROCESSORS
        counted_s[i] += TURN_S - others_s
        counted_s[1 - i] += others_s
    return counted_s


class Run:
    """PERCENT turns the sizes down. Each method that begins with measure adds a group of rows."""

    def __init__(self, directory: str, build: str, programs: str, n_nodes: int, turns: int,
                 percent: int) -> None:
        self.directory, self.n_nodes, self.turns, self.percent = directory, n_nodes, turns, percent
        self.builds = {OURS: build, BASELINE: as_build(directory, build, programs), PROXIES: build}
        self.n_some, self.n_many = (size * percent // 100 for size in (SOME, MANY))
        self.rows = [["", *SIDES, "ratio", "goal", "reached"]]

    def add(self, text: str, cells: dict[str, str], goal: str = "", is_reached: bool = False,
            ratio: float | None = None) -> None:
        self.rows.append([text, *(cells.get(side, "-") for side in SIDES),
                          "" if ratio is None else f"{ratio:.2f}", goal,
                          "" if not goal else "yes" if is_reached else "no"])
        print("  " + " | ".join(self.rows[-1]), file=sys.stderr)

    @contextlib.contextmanager
    def new_lan(self, side: str, n_held: int) -> Iterator[LastingLan]:
        with new_lab(self.directory, self.builds[side]) as lab:
            yield (LastingProxies if side == PROXIES else LastingCluster)(lab, self.n_nodes, n_held)

    def hold_through(self, side: str, outcome: Outcome, event: Callable[[LastingLan, Host], None],
                     ) -> None:
        """EVENT gets the holder. It begins when the youngest connection is COPIED_S old."""
        with self.new_lan(side, self.n_some) as lan:
            holder = lan.find_holder()
            lan.open_connections(n_talking=self.n_some // 2)
            generator = lan.start_requests()
            time.sleep(COPIED_S)
            event(lan, holder)
            time.sleep(AFTER_S)
            if lan.find_holder() is holder and event is not reboot_each:
                raise BenchError(f"{side}: the address hasn't moved")
            outcome.requests.append(lan.stop_requests(generator))
            outcome.held.add(lan.check_connections())

    def measure_planned(self) -> None:
        for name, event in ("an evacuation", evacuate), ("a reboot of each node", reboot_each):
            outcomes = {side: Outcome() for side in (OURS, PROXIES)}
            for side, outcome in outcomes.items():
                self.hold_through(side, outcome, event)
            held, requests = outcomes[OURS].held, Clients.total(outcomes[OURS].requests)
            text = f"{self.n_some:,} open, {name}"
            self.add(f"{text}: lost connections", cells(outcomes, Outcome.describe_lost), "0",
                     held.lost == 0)
            self.add(f"{text}: longest pause", cells(outcomes, Outcome.describe_pause),
                     f"≤ {PAUSE_GOAL_S} s",
                     held.good > 0 and held.longest_wait_us <= PAUSE_GOAL_S * 1e6)
            self.add(f"{text}: failed short requests", cells(outcomes, Outcome.describe_failed),
                     "0", requests.failed == 0)
            self.add(f"{text}: short requests that waited 0.9 s",
                     cells(outcomes, Outcome.describe_waited), "0", requests.waited == 0)

    def measure_power(self) -> None:
        outcomes = {side: Outcome() for side in SIDES}
        for side in [*[OURS, BASELINE] * self.turns, PROXIES]:
            times = outcomes[side].failovers_s
            self.hold_through(side, outcomes[side],
                              lambda lan, holder: times.append(lan.cut_power(holder)))
        text = f"{self.n_some:,} open, a power cut"
        ratio = outcomes[OURS].failover_s() / outcomes[BASELINE].failover_s()
        self.add(f"{text}: lost connections", cells(outcomes, Outcome.describe_lost), "0",
                 outcomes[OURS].held.lost == 0)
        self.add(f"{text}: until a new client is served",
                 cells(outcomes, Outcome.describe_failover), f"≤ {FAILOVER_GOAL}",
                 ratio <= FAILOVER_GOAL, ratio)
        self.add(f"{text}: longest pause", cells(outcomes, Outcome.describe_pause))
        self.add(f"{text}: failed short requests", cells(outcomes, Outcome.describe_failed))

    def measure_idle(self, lan: LastingLan, holder: Host) -> dict[str, str]:
        """Returns the cells by their rows. For keepalived and HAProxy, each is their sum."""
        standby = next(node for node in lan.nodes if node is not holder)
        groups = {}
        for role, node in ("the holder", holder), ("a standby", standby):
            pids = lan.daemons(node)
            is_ours = isinstance(lan, LastingCluster)
            groups[f"lbtrafficd or HAProxy on {role}"] = pids[1:] if is_ours else pids
            groups |= {f"lbstated on {role}": pids[:1]} if is_ours else {}
        seconds = max((IDLE_S if isinstance(lan, LastingCluster) else IDLE_S / 6) *
                      self.percent / 100, 1)
        watches = {name: stopwatch(pids) for name, pids in groups.items()}
        time.sleep(seconds)
        return {**{f"processor time of {name}": f"{number(1000 * watch() / seconds)} ms/s"
                   for name, watch in watches.items()},
                **{f"memory of {name}": f"{number(resident_mb(pids))} MB"
                   for name, pids in groups.items()}}

    def measure_many(self) -> None:
        outcomes = {side: Outcome() for side in SIDES}
        costs = {}
        for side, outcome in outcomes.items():
            with self.new_lan(side, 0 if side == BASELINE else self.n_many) as lan:
                holder = lan.find_holder()
                lan.open_connections(n_talking=0)
                time.sleep(max(SETTLE_S * self.percent / 100 * (side == OURS), COPIED_S))
                if side != BASELINE:
                    costs[side] = self.measure_idle(lan, holder)
                if lan.find_holder() is not holder:
                    raise BenchError(f"{side}: the address has moved without a fault")
                outcome.failovers_s.append(lan.cut_power(holder))
                outcome.held.add(lan.check_connections())
        text = f"{self.n_many:,} idle"
        for row in costs[OURS]:
            self.add(f"{text}: {row}", {side: of.get(row, "-") for side, of in costs.items()})
        limit_s = outcomes[BASELINE].failover_s() + LONGER_GOAL_S
        self.add(f"{text}, a power cut: until a new client is served (the baseline has none open)",
                 cells(outcomes, Outcome.describe_failover), f"≤ {number(limit_s)} s",
                 outcomes[OURS].failover_s() <= limit_s)
        del outcomes[BASELINE]
        self.add(f"{text}, a power cut: lost connections", cells(outcomes, Outcome.describe_lost),
                 "0", outcomes[OURS].held.lost == 0)

    def measure_rate(self) -> None:
        def by_side(texts: Iterator[str]) -> dict[str, str]:
            return dict(zip(SIDES, texts))

        with contextlib.ExitStack() as stack:
            sides = [RateSide(LastingCluster(
                stack.enter_context(new_lab(self.directory, self.builds[side])), self.n_nodes, 0,
                POOL)) for side in (OURS, BASELINE)]
            alternate(sides, FILL_S * self.percent / 100)
            for side in sides:
                side.collect()
            counted_s = alternate(sides, RATE_S * self.percent / 100)
            n_flows = [count_flows(side.holder) for side in sides]
            counts = [side.collect() for side in sides]
            if any(side.lan.find_holder() is not side.holder for side in sides):
                raise BenchError("an address has moved without a fault")
        if max(n_flows) >= FULL_SHARE * table_size():
            raise BenchError(f"{max(n_flows):,} flows are too many for nf_conntrack_max")
        ours, theirs = rates = [good / seconds for (good, _), seconds in zip(counts, counted_s)]
        text = "short connections"
        self.add(f"{text}: highest lasting rate", by_side(f"{number(rate)} /s" for rate in rates),
                 f"≥ {1 - TOLERANCE}", ours / theirs >= 1 - TOLERANCE, ours / theirs)
        self.add(f"{text}: failed", by_side(f"{bad:,} of {good + bad:,}" for good, bad in counts))
        self.add(f"{text}: the holder's flows, of {table_size():,}",
                 by_side(f"{n:,}" for n in n_flows))


def cells(outcomes: dict[str, Outcome], describe: Callable[[Outcome], str]) -> dict[str, str]:
    return {side: describe(outcome) for side, outcome in outcomes.items()}


def evacuate(lan: LastingLan, holder: Host) -> None:
    lan.evacuate(holder)


def reboot_each(lan: LastingLan, holder: Host) -> None:
    """The holder is the first, so that the address moves at least twice."""
    for node in sorted(lan.nodes, key=lambda each: each is not holder):
        lan.reboot(node)


def measure(directory: str, build: str, programs: str, limit: TableLimit, *, rows: Sequence[str],
            n_nodes: int, turns: int, percent: int) -> str:
    """PROGRAMS is the folder of the baseline. Returns Markdown."""
    run = Run(directory, build, programs, n_nodes, turns, percent)
    for row in rows:
        with limit.raised() if row == "rate" else contextlib.nullcontext():
            {"planned": run.measure_planned, "power": run.measure_power, "many": run.measure_many,
             "rate": run.measure_rate}[row]()
    commit = os.path.basename(programs).split("-")[0]
    return (f"## Open connections with {n_nodes} nodes, beside commit {commit} and keepalived with "
            f"HAProxy\n\n{markdown(run.rows)}")
