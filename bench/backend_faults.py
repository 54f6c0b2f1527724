"""What clients notice of failing backends, beside HAProxy: the part backends."""
import asyncio
import contextlib
import dataclasses
import itertools
import statistics
import sys
import time
from collections.abc import Callable, Sequence

from balancers import new_lab
from pools import (CONNECT_TIMEOUT_S, INTERVAL_S, LIMIT_S, PATIENCE_S, RATE, SUBNET, SYSTEMS,
                   Backend, Client, Pool, Site, await_next)
from report import markdown

FAMILIES = {"ipv4": "IPv4", "ipv6": "IPv6"}
FAULT_S = 12  # The checks of both systems have taken the backend out by then.
DELAY_S = 0.5  # A repeated SYN takes a second, and a connection without one about a millisecond.
LATER_S = 1
RETURN_GOAL_S = 6
RESTARTS_APART_S = 8
RESTART_S = 6  # Long enough for three failed checks.
# With a fair random choice among three, a backend hardly ever misses so many clients in a row.
GAP_MAX = 50

Fault = Callable[[Backend], contextlib.AbstractContextManager[None]]
DEATHS: dict[str, Fault] = {"stops": Backend.stopped, "loses its cable": Backend.unplugged,
                            "drops all packets": Backend.dropping}
HEADINGS = ["", *SYSTEMS, "goal", "reached"]
SETTINGS = (f"{RATE} new connections a second for each load balancer; a client waits up to "
            f"{PATIENCE_S} s. HAProxy has `option redispatch` and "
            f"`timeout connect {CONNECT_TIMEOUT_S}s`.")


@dataclasses.dataclass
class Outcome:
    """Of one case with one system."""

    clients: list[Client]
    faults: list[float] = dataclasses.field(default_factory=list)  # When each began.
    seconds: list[float] = dataclasses.field(default_factory=list)  # What the case has timed.

    def failed(self) -> list[Client]:
        return [each for each in self.clients if not each.backend]

    def delayed(self) -> list[Client]:
        return [each for each in self.clients if each.backend and each.seconds >= DELAY_S]

    def delayed_later(self) -> list[Client]:
        return [each for each in self.delayed()
                if not any(0 <= each.begin - fault < LATER_S for fault in self.faults)]


def make_row(text: str, cells: Sequence[object], goal: str = "",
             is_reached: bool = False) -> list[str]:
    return [text, *map(str, cells), goal, "" if not goal else "yes" if is_reached else "no"]


def failure_row(text: str, outcomes: Sequence[Outcome]) -> list[str]:
    return make_row(text, [f"{len(of.failed()):,} of {len(of.clients):,}" for of in outcomes], "0",
                    not outcomes[0].failed())


def lag_row(*of_systems: Sequence[Outcome]) -> list[str]:
    lags = [max(client.begin - client.due for of in outcomes for client in of.clients)
            for outcomes in of_systems]
    return make_row("longest lag of the benchmark itself", [f"{lag:.2f} s" for lag in lags])


def format_range(seconds: list[float]) -> str:
    return f"{statistics.median(seconds):.1f} s ({min(seconds):.1f} to {max(seconds):.1f})"


async def await_phase(pool: Pool, turn: int, turns: int) -> None:
    """Spreads the turns over the time between two checks. A return follows a check at once."""
    await asyncio.sleep((turn + 0.5) / turns * INTERVAL_S)
    await pool.settle()


async def await_return(backend: Backend) -> float:
    return await await_next(backend.got_client, f"the return of {backend.host}")


async def die(pool: Pool, fault: Fault, turns: int) -> Outcome:
    """Times the returns."""
    outcome = Outcome(pool.clients)
    backend = pool.backends[0]
    async with pool.running():
        for turn in range(turns):
            await await_phase(pool, turn, turns)
            outcome.faults.append(time.monotonic())
            with fault(backend):
                await asyncio.sleep(FAULT_S)
            outcome.seconds.append(await await_return(backend))
    return outcome


async def restart_all(pool: Pool, turns: int) -> Outcome:
    outcome = Outcome(pool.clients)
    async with pool.running():
        for turn in range(turns):
            await await_phase(pool, turn, turns)
            for backend in pool.backends:
                await pool.settle()
                with backend.stopped():
                    await asyncio.sleep(RESTART_S)
                await asyncio.sleep(RESTARTS_APART_S - RESTART_S)
            for backend in pool.backends:
                await await_return(backend)
    return outcome


def is_out(pool: Pool, backend: Backend) -> bool:
    """It counts clients rather than time, so that a pause of this process can't look the same."""
    later = itertools.takewhile(lambda each: each.begin > backend.last_client,
                                reversed(pool.clients))
    return sum(each.backend is not None for each in later) > GAP_MAX


async def hang(pool: Pool, turns: int) -> Outcome:
    """Times the last client of the hanging backend."""
    outcome = Outcome(pool.clients)
    backend = pool.backends[0]
    async with pool.running():
        await await_next(backend.got_check, f"a check of {backend.host}")
        for turn in range(turns):
            await await_phase(pool, turn, turns)
            begin = time.monotonic()
            with backend.hanging():
                while not is_out(pool, backend) and time.monotonic() < begin + LIMIT_S:
                    await asyncio.sleep(0.1)
            outcome.seconds.append(backend.last_client - begin)
            await await_return(backend)
    return outcome


def delay_rows(text: str, outcomes: Sequence[Outcome], goal: str) -> list[list[str]]:
    later = [len(of.delayed_later()) for of in outcomes]
    return [make_row(f"{text}: delayed clients", [len(of.delayed()) for of in outcomes]),
            make_row(f"{text}: those that began {LATER_S} s or more after it", later, goal,
                     later[0] == 0)]


def measure_family(site: Site, turns: int) -> list[list[str]]:
    """Each case has a load balancer and backends of its own in each system."""
    cases = [die(site.add_pool(system), fault, turns)
             for fault in DEATHS.values() for system in SYSTEMS]
    cases += [restart_all(site.add_pool(system), (turns + 1) // 2) for system in SYSTEMS]
    cases += [hang(site.add_pool(system, has_http_check=True), turns) for system in SYSTEMS]
    outcomes = site.run(cases)
    *deaths, restarts, hangs = zip(outcomes[::2], outcomes[1::2])

    rows = []
    for name, pair in zip(DEATHS, deaths):
        text = f"a backend {name}"
        rows += [failure_row(f"{text}: failed clients", pair), *delay_rows(text, pair, "0"),
                 make_row(f"{text}: from its return to its next client",
                          [format_range(of.seconds) for of in pair], f"≤ {RETURN_GOAL_S} s",
                          max(pair[0].seconds) <= RETURN_GOAL_S)]
    text = f"all are restarted, {RESTARTS_APART_S} s apart"
    ours, theirs = (statistics.median(of.seconds) for of in hangs)
    return [*rows, failure_row(f"{text}: failed clients", restarts),
            make_row(f"{text}: delayed clients", [len(of.delayed()) for of in restarts]),
            make_row("a backend hangs, with an HTTP check: to its last client",
                     [format_range(of.seconds) for of in hangs], "≤ HAProxy's", ours <= theirs),
            lag_row(outcomes[::2], outcomes[1::2])]


def measure(directory: str, build: str, turns: int) -> str:
    """Returns Markdown."""
    text = (f"## One of three backends fails\n\n{SETTINGS} Counts are sums of {turns} turns, and "
            "times are their median and range.\n")
    for family, name in FAMILIES.items():
        print(f"  {name}", file=sys.stderr)
        with new_lab(directory, build, SUBNET) as lab:
            rows = measure_family(Site(lab, family), turns)
        text += f"\n### {name}\n\n{markdown([HEADINGS, *rows])}"
    return text
