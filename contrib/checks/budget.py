"""Chooses the tests that CI runs besides its core."""
import bisect
import functools
import hashlib
import pathlib
from collections.abc import Sequence

import folders
from jobs import Job, with_needs
from schedule import estimate_s
from sources import Sources
from times import Times

N_CHANGED_PER_OTHER = 3  # Of the tests that CI runs while those of the changes don't all fit.


def of_changes(tests: Sequence[Job], changed: Sequence[str], sources: Sources) -> list[Job]:
    """Returns those of TESTS that concern the CHANGED files, or a folder above such a file.

    A file that few tests concern comes first, since a random share would most likely miss those.
    """
    table = folders.read_table()
    used = {job: sources.used_by([job.test, f"{job.test}.c"]) for job in tests}
    of_folder = functools.cache(lambda name: [
        job for job in tests if folders.matching([job.test], table.get(name, []))])
    groups: list[list[Job]] = []
    for file in changed:
        folder = str(pathlib.PurePath(file).parent)
        group = [job for job in tests if file in used[job]]
        if file.startswith(("src/", "include/")):
            name = "client" if file.startswith("include/") else folder[len("src/"):]
            group += of_folder(name)
            groups += map(of_folder, folders.with_parents(table, name))
        elif not group and file.endswith((".c", ".h")):  # The tests of its folder may share it.
            group = [job for job in tests if job.test.startswith(f"{folder}/")]
        groups.append(group)
    return list(dict.fromkeys(job for group in sorted(groups, key=len) for job in group))


def shuffled(jobs: Sequence[Job], commit: str) -> list[Job]:
    return sorted(jobs, key=lambda job: hashlib.sha256(f"{commit} {job.name}".encode()).digest())


def fitting(core: Sequence[Job], wanted: Sequence[Job], times: Times, budget_s: float) -> list[Job]:
    """Returns the beginning of WANTED that ends within BUDGET_S together with CORE."""
    further = [job for job in dict.fromkeys(wanted) if job not in core]
    n_fitting = bisect.bisect(range(1, len(further) + 1), budget_s, key=lambda n: estimate_s(
        times, with_needs([*core, *further[:n]]), last=further[:n]))
    return further[:n_fitting]


def choose(core: Sequence[Job], changed: Sequence[Job], others: Sequence[Job], times: Times,
           budget_s: float) -> list[Job]:
    """Returns the tests that run beside CORE: those of CHANGED first, and then OTHERS.

    If CHANGED would use the budget up, some places go to OTHERS. Else a series of large changes
    would keep them from ever running.
    """
    chosen = fitting(core, [*changed, *others], times, budget_s)
    if set(changed) <= {*core, *chosen}:
        return chosen
    taken = {*core, *changed}
    rest = [job for job in others if job not in taken]
    mixed: list[Job] = []
    for place in range(0, len(changed), N_CHANGED_PER_OTHER):
        mixed += [*changed[place:place + N_CHANGED_PER_OTHER], *rest[:1]]
        del rest[:1]
    return fitting(core, mixed, times, budget_s)
