"""Long loads with many clients and default kernels: the parts whose names begin with sustained."""
import dataclasses
import functools
import math
import os
import sys
from collections.abc import Callable, Iterable
from typing import NamedTuple

from open_loop import HAPROXY, OURS, Clients, Load, Outcome, hold, table_size, window_of
from report import markdown

SECONDS = 300
TRIAL_S = 80  # Of the search. Its window begins after the first flows have expired.
FIRST_RATE = 10000
RATE_MIN = 100
RATE_MAX = 100000
WIDE_STEP = 1.25
NARROW_STEP = 1.06
WAITING_MAX = 0.001
LATE_MAX = 0.01
FLOWS_GOAL = 200000
DEFAULT_TABLE = 262144  # With over 4 GB of memory.
PORTS_WARNING = "source_ports_running_out"
NAMES = {OURS: "lbstate", HAPROXY: "HAProxy"}

Holder = Callable[[Load, int], Outcome]  # Holds a load for so many seconds.


def is_behind(clients: Clients) -> bool:
    """Whether the generator has missed its rate."""
    return clients.due - clients.punctual > LATE_MAX * clients.due


def few_wait(outcome: Outcome) -> bool:
    return outcome.window.waited + outcome.window.failed <= WAITING_MAX * outcome.window.begun


def none_fails(outcome: Outcome) -> bool:
    return outcome.whole.failed == 0


def warns_first(outcome: Outcome) -> bool:
    failure = outcome.whole.first_failure
    return outcome.findings.get(PORTS_WARNING, math.inf) < (failure[0] if failure else math.inf)


def is_smooth(outcome: Outcome) -> bool:
    return none_fails(outcome) and few_wait(outcome)


class Row(NamedTuple):
    text: str
    load: Load
    goal: str
    is_reached: Callable[[Outcome], bool]


SMOOTH = "none fails; ≤ 0.1 % wait"
ROWS = {
    "one-backend": Row("9,000 connections a second to one backend", Load(9000), SMOOTH, is_smooth),
    "dns": Row("5,000 DNS queries a second to one backend", Load(5000, is_dns=True), "none is lost",
               none_fails),
    "pool": Row("2,500 a second to one backend, with a pool of four and without reuse",
                Load(2500, pool=4, reuses_ports=False), SMOOTH, is_smooth),
    "no-pool": Row("2,000 a second to one backend, without a pool and without reuse",
                   Load(2000, reuses_ports=False), "a warning before the first failure",
                   warns_first),
    # Without reuse, a closed connection keeps its flow for 63 s, unless its client takes the port
    # again, as some do. The pool lets one backend take all clients.
    "silent": Row("3,500 a second without reuse; two of three backends fall silent",
                  Load(3500, backends=3, pool=8, reuses_ports=False, silent=2),
                  f"none fails, with {FLOWS_GOAL:,} flows",
                  lambda outcome: none_fails(outcome) and outcome.flows_before >= FLOWS_GOAL),
}
HIGHEST_LOAD = Load(FIRST_RATE, backends=2)  # The example of the README.


class Trial(NamedTuple):
    rate: int
    seconds: int
    outcome: Outcome

    def holds(self) -> bool:
        return few_wait(self.outcome) and not is_behind(self.outcome.window)


def search(holder: Holder, first_rate: int, seconds: int) -> list[Trial]:
    """Short trials narrow the rate down. Then it is lowered until it holds for all SECONDS."""
    trials: list[Trial] = []

    def holds(rate: int, length: int) -> bool:
        outcome = holder(dataclasses.replace(HIGHEST_LOAD, rate=rate), length)
        trials.append(Trial(rate, length, outcome))
        return trials[-1].holds()

    good, bad, rate = 0, math.inf, first_rate
    while bad > good * NARROW_STEP and RATE_MIN <= rate <= RATE_MAX:
        if holds(rate, min(seconds, TRIAL_S)):
            good = rate
        else:
            bad = rate
        rate = int(round(good * WIDE_STEP if bad == math.inf else
                         math.sqrt(good * bad) if good else bad / WIDE_STEP, -1))
    while seconds > TRIAL_S and good >= RATE_MIN and not holds(good, seconds):
        good = int(round(good / NARROW_STEP, -1))
    return trials


def name_limit(outcome: Outcome, size: int) -> str:
    """What a rate that didn't hold has run into. SIZE is that of the table of flows."""
    signs = {
        # From 95 % on, the kernel evicts closed flows.
        "the table of flows": outcome.flows_peak >= 0.95 * size,
        "the source ports": PORTS_WARNING in outcome.findings,
        "the processors": outcome.busy >= 0.9 * (os.cpu_count() or 1),
        "the generator": is_behind(outcome.window),
    }
    return ", ".join(name for name, shows in signs.items() if shows) or "not known"


def summarize(side: str, trials: list[Trial], seconds: int, size: int) -> list[str]:
    best = max((each.rate for each in trials if each.seconds == seconds and each.holds()),
               default=0)
    beyond = min((each for each in trials if each.rate > best and not each.holds()),
                 key=lambda each: each.rate, default=None)
    return [NAMES[side], f"{best:,} /s" if best else "none",
            *([f"{beyond.rate:,} /s", name_limit(beyond.outcome, size)] if beyond else ["", ""])]


HEADINGS = ["clients", "failed", "waited 0.9 s", "failed in the whole run",
            "SYNs repeated in the whole run", "most flows", "processors: daemons, LAN, machine",
            "generator's longest lag"]


def describe(outcome: Outcome) -> list[str]:
    """The cells for HEADINGS."""
    window = outcome.window
    return [f"{window.begun:,}", f"{window.failed:,}",
            f"{window.waited:,} ({100 * window.waited / max(window.begun, 1):.3f} %)",
            f"{outcome.whole.failed:,}",
            f"{100 * outcome.repeated / max(outcome.whole.begun, 1):.3f} %",
            f"{outcome.flows_peak:,}" if outcome.flows_peak else "-",
            f"{outcome.busy_daemons:.2f}, {outcome.busy_lan:.2f}, {outcome.busy:.2f}",
            f"{1000 * outcome.whole.longest_lag_s:,.0f} ms"]


def list_events(what: str, load: Load, outcome: Outcome) -> str:
    """An item of a list in Markdown, or nothing."""
    events = [f"the status had `{code}` after {seconds:.1f} s"
              for code, seconds in outcome.findings.items()]
    if failure := outcome.whole.first_failure:
        events.append(f"the first client that failed began after {failure[0]:.1f} s ({failure[1]})")
    if load.silent and outcome.flows_before:
        events.append(f"the node had {outcome.flows_before:,} flows when the backends fell silent")
    whole, window = outcome.whole, outcome.window
    if is_behind(whole) or is_behind(window):
        events.append(f"**the generator fell behind** with {whole.due - whole.punctual:,} of "
                      f"{whole.due:,} clients, {window.due - window.punctual:,} of them in the "
                      "reported time")
    return f"- {what}: {'; '.join(events)}.\n" if events else ""


def judge(row: Row, outcome: Outcome, seconds: int) -> str:
    if is_behind(outcome.whole) or is_behind(outcome.window):
        return "not known: the generator fell behind"
    if seconds < SECONDS:
        return "not known: too short"
    return "yes" if row.is_reached(outcome) else "no"


def hold_and_tell(directory: str, build: str, side: str, load: Load, seconds: int) -> Outcome:
    outcome = hold(directory, build, side, load, seconds)
    print(f"{NAMES[side]}, {load.rate:,} /s for {seconds} s: {outcome.window.failed:,} failed "
          f"and {outcome.window.waited:,} waited, of the last {outcome.window.begun:,}",
          file=sys.stderr)
    return outcome


def introduce(seconds: int) -> str:
    return (f"Each load lasts {seconds} s, of which the last {window_of(seconds)} s are reported. "
            f"`nf_conntrack_max` is {table_size():,}"
            f"{', which is above the default' if table_size() > DEFAULT_TABLE else ''}.")


def measure_rows(directory: str, build: str, sides: Iterable[str], seconds: int,
                 names: Iterable[str]) -> str:
    """Holds the loads of ROWS with these NAMES. Returns Markdown."""
    table, events = [["load", "", *HEADINGS, "goal", "reached"]], ""
    for row in (ROWS[name] for name in names):
        for side in sides:
            if side == HAPROXY and row.load.is_dns:  # It doesn't balance UDP.
                continue
            outcome = hold_and_tell(directory, build, side, row.load, seconds)
            verdict = [row.goal, judge(row, outcome, seconds)] if side == OURS else ["", ""]
            table.append([row.text, NAMES[side], *describe(outcome), *verdict])
            events += list_events(f"{row.text}, {NAMES[side]}", row.load, outcome)
    return f"{introduce(seconds)}\n\n{markdown(table)}\n{events}".rstrip() + "\n"


def measure_highest(directory: str, build: str, sides: Iterable[str], seconds: int,
                    first_rate: int) -> str:
    """Returns Markdown."""
    summary = [["", "highest rate", "lowest that didn't hold", "its limit"]]
    table, events = [["trial", *HEADINGS, "held"]], ""
    for side in sides:
        holder = functools.partial(hold_and_tell, directory, build, side)
        trials = search(holder, first_rate, seconds)
        summary.append(summarize(side, trials, seconds, table_size()))
        for trial in trials:
            what = f"{NAMES[side]}, {trial.rate:,} /s for {trial.seconds} s"
            table.append([what, *describe(trial.outcome), "yes" if trial.holds() else "no"])
            events += list_events(what, HIGHEST_LOAD, trial.outcome)
    return (f"{introduce(seconds)} A rate holds if at most 0.1 % wait 0.9 s or fail.\n\n"
            f"{markdown(summary)}\n{markdown(table)}\n{events}").rstrip() + "\n"
