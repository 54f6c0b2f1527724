"""The command line of contrib/check, and the course of a run at each level."""
import argparse
import fcntl
import itertools
import os
import pathlib
import platform
import shutil
import signal
import subprocess
import sys

import budget
import changed_code
import levels
import work_folder
from builds import Archive, list_programs, list_tests
from jobs import Job, with_needs
from kept import Kept
from levels import ALL_PARTS, PARTS, RELEASE_PARTS, Checks
from plan import Plan
from run import Run
from schedule import estimate_s
from sources import Sources
from summary import Summary, format_time
from times import Times

TOP = pathlib.Path(__file__).resolve().parents[2]
TIMES = TOP / "test/times"


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "contrib/check", allow_abbrev=False,
        description="Installs what is needed, builds lbstate, and tests it. Without an option: one "
                    "build with the basic tests. test/README.md has the times of the levels.",
        epilog="Logs are in build-check/. The last line is `N passed, N failed`. The exit code is "
               "0 if nothing has failed.")
    group = parser.add_mutually_exclusive_group()
    group.add_argument("--ci", action="store_true", help="also the linters, an upgrade, sanitizers "
                       "and dqlite, and what fits in 20 minutes: first tests of the newest "
                       "changes, then others; needs root and git's history")
    group.add_argument("--all", nargs="*", metavar="PART", help="all tests, and more; takes over "
                       "an hour, and goes on where it stopped; needs root and git's history. "
                       f"Parts: {', '.join(ALL_PARTS)}")
    group.add_argument("--release", nargs="*", metavar="PART", help="what a release needs besides "
                       "--all: the tests with packages, and on other systems and kernels; works as "
                       f"--all does. Parts: {', '.join(RELEASE_PARTS)}")
    group.add_argument("--renew-times", nargs="*", metavar="PART",
                       help="as --all, and then writes the measured times to test/times; a PART "
                       "may also be one of --release")
    group.add_argument("--quick", action="store_true", help="the linters, and all tests with gcc; "
                       "no sanitizers, but not quicker than --ci")
    group.add_argument("--torture", action="store_true",
                       help="--ci, with 40 s of faults in a cluster of three nodes")
    parser.add_argument("--since", metavar="COMMIT",
                        help="with --ci: the changes after COMMIT are the newest ones")
    arguments = parser.parse_args()
    arguments.ci |= arguments.torture
    if arguments.since and not arguments.ci:
        parser.error("--since needs --ci")
    named = next((names for names in (arguments.all, arguments.release, arguments.renew_times)
                  if names is not None), None)
    for name in named or []:
        if name not in PARTS:
            parser.error(f"there is no part {name!r}, but: {', '.join(PARTS)}")
    level = ALL_PARTS if arguments.release is None else RELEASE_PARTS
    arguments.parts = [] if named is None else [name for name in PARTS if name in (named or level)]
    # The run says what is missing of these. A release needs all parts.
    arguments.reported = list(PARTS) if set(arguments.parts) - set(ALL_PARTS) else ALL_PARTS
    return arguments


def setup_options(arguments: argparse.Namespace) -> list[str]:
    if arguments.parts:
        return [option for name in arguments.parts for option in PARTS[name].setup.split()]
    return (levels.CI_SETUP if arguments.ci else
            levels.QUICK_SETUP if arguments.quick else levels.FIRST_SETUP).split()


def find_history() -> dict[str, str]:
    """Tests of upgrades need earlier releases, and the archive has no history."""
    if (TOP / ".git").exists() and shutil.which("git"):
        history = subprocess.run(["git", "rev-parse", "--path-format=absolute", "--git-common-dir"],
                                 cwd=TOP, capture_output=True, text=True)
        if history.returncode == 0:
            return {"LBSTATE_GIT_DIR": history.stdout.strip()}
    return {}


def name_some(jobs: list[Job], n_named: int) -> str:
    more = f" and {len(jobs) - n_named} more" if len(jobs) > n_named else ""
    return ", ".join(job.name for job in jobs[:n_named]) + more


def run_ci(run: Run, checks: Checks, sources: Sources, since: str, extra: list[Job]) -> str:
    """Returns the closing sentence, as the functions below do."""
    plan, times, commit = checks.plan, run.queue.times, sources.git("rev-parse", "HEAD")[0]
    files = sources.changed_since(since)
    n_c_files = sum(file.endswith(".c") for file in sources.files)
    # clang-tidy sees a header through a C file, mostly that of the same name.
    n_linted = len({file[:-2] for file in changed_code.since(TOP, since)})
    core = [*checks.core(since, n_linted / n_c_files), *extra]
    others = budget.shuffled(checks.beside_core(), commit)
    changed = [job for job in budget.of_changes(others, files, sources) if job not in core]
    chosen = budget.choose(core, changed, others, times, plan.choice_s - plan.setup_s)
    total_s = plan.setup_s + estimate_s(times, with_needs([*core, *chosen]), chosen)
    n_changed = len(set(changed) & set(chosen))
    run.summary.say(f"The core has {len(core)} checks. {n_changed} of {len(changed)} tests of the "
                    f"changes since {since[:8]} are chosen, and {len(chosen) - n_changed} "
                    f"of {len(set(others) - {*core, *changed})} others. On two cores of 2 GHz that "
                    f"would take {format_time(total_s)} minutes; tests beside the core must end "
                    f"within {format_time(plan.budget_s)}. build-check/choice lists them.")
    reasons = (dict.fromkeys(others, "hash") | dict.fromkeys(changed, "changed") |
               dict.fromkeys(core, "core"))
    running = {*core, *chosen}
    (run.work / "choice").write_text("".join(sorted(
        f"{job.name} {reason} {'chosen' if job in running else 'no-time'}\n"
        for job, reason in reasons.items())))
    run.add(core, chosen, plan.budget_s)
    run.wait()
    if left_out := [job for job in changed if job not in chosen] + run.dropped:
        run.summary.say(f"No time was left for {name_some(left_out, 20)}.")
    return "The next level takes over an hour: contrib/check --all"


def describe_state(parts: dict[str, list[Job]], kept: Kept) -> str:
    missing = {name: [job for job in jobs if not kept.get(job)] for name, jobs in parts.items()}
    texts = [f"{name} ({name_some(jobs, 3) if len(jobs) <= 3 else f'{len(jobs)} checks'})"
             for name, jobs in missing.items() if jobs]
    state = (f"Missing on these sources: {', '.join(texts)}." if texts else
             "No part is missing on these sources.")
    failed = [job for jobs in parts.values() for job in jobs if kept.has_failed_before(job)]
    if still := [job for job in failed if not kept.get(job)]:
        state += f" Of those, these have failed: {name_some(still, 20)}."
    if unstable := [job for job in failed if kept.get(job)]:
        state += f" UNSTABLE, because they have also failed on them: {name_some(unstable, 20)}."
    return state


def run_parts(run: Run, parts: dict[str, list[Job]], chosen: list[str], kept: Kept) -> str:
    jobs = [job for name in chosen for job in parts[name]]
    run.summary.results |= {job: result for job in jobs if (result := kept.get(job))}
    missing = [job for job in jobs if job not in run.summary.results]
    run.summary.say(f"{len(jobs) - len(missing)} of {len(jobs)} checks have passed already. The "
                    f"others take {format_time(estimate_s(run.queue.times, with_needs(missing)))} "
                    f"minutes on two cores of 2 GHz. {describe_state(parts, kept)}")
    try:
        run.add(missing)
        run.wait()
    except SystemExit:
        run.summary.say(f"Interrupted. {describe_state(parts, kept)}")
        raise
    if run.summary.is_too_void():
        for job, result in run.summary.results.items():
            if result.voids:
                kept.forget(job)
    return describe_state(parts, kept)


def run_level(arguments: argparse.Namespace, run: Run, checks: Checks,
              sources: Sources | None) -> str:
    # The root is set up while the archive is made, because each keeps only one core busy.
    run.add([checks.gcc.configure, *([checks.root] if arguments.ci and checks.root else [])])
    if not run.wait(checks.gcc.configure):
        return "No test has run."
    checks.tests = list_tests(checks.gcc.folder)
    if not sources:
        run.add(checks.quick() if arguments.quick else checks.first())
        run.wait()
        return "The next level takes up to 20 minutes, as root: contrib/check --ci"
    sources.set_programs(list_programs(checks.gcc.folder))
    if arguments.ci:
        return run_ci(run, checks, sources, arguments.since or sources.newest_commits()[-1],
                      [checks.short_torture()] if arguments.torture else [])
    assert run.kept
    parts = {name: part.checks(checks) for name, part in PARTS.items()}
    if arguments.renew_times is not None:  # CI needs the times of the first level.
        parts["gcc"] = list(dict.fromkeys([*parts["gcc"], *checks.first()]))
    closing = run_parts(run, {name: parts[name] for name in arguments.reported}, arguments.parts,
                        run.kept)
    if arguments.reported == ALL_PARTS:
        closing += " A release also needs contrib/check --ci and --release."
    if arguments.renew_times is not None:
        jobs = with_needs([*itertools.chain(*parts.values()), checks.short_torture()])
        # Debian 13 lacks the jobs of the other engine, so it can't tell which lines are stale.
        names = {*(job.name for job in jobs), *([] if checks.root else run.queue.times.entries)}
        run.queue.times.renewed(Times.read(run.measured_file), names).write(TIMES)
    return closing


def main() -> int:
    arguments = parse()
    is_strict = arguments.ci or bool(arguments.parts)
    plan = Plan((TOP / "test/plan.toml").read_text())
    summary = Summary(plan, is_strict)
    try:
        fcntl.flock(os.open(TOP / "contrib/checks", os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("contrib/check: another run uses build-check/; wait for its end")
    if subprocess.run([TOP / "contrib/setup", *setup_options(arguments)]).returncode != 0:
        return 1
    history = find_history()
    if is_strict and not history:
        sys.exit("contrib/check: this level needs a git checkout with its history")
    sources = Sources(TOP) if is_strict else None
    if sources and arguments.since and not sources.has_commit(arguments.since):
        sys.exit(f"contrib/check: {arguments.since} is no commit of this checkout")

    work = work_folder.prepare(TOP, sources.build_hashes() if sources else {},
                               keeps_builds=bool(arguments.parts))
    for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "LBSTATE_GIT_DIR"):
        os.environ.pop(name, None)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    os.environ["LBSTATE_RELEASES"] = str(work / "releases")
    results = work / work_folder.RESULTS
    system = f"{levels.CODENAME} {platform.release()} {platform.machine()}"
    run = Run(work, results / "times", Times.read(TIMES), summary,
              Kept(results, sources, plan, system) if sources else None)
    checks = Checks(Archive(TOP, work, history), plan, not is_strict and not arguments.quick)
    for how in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(how, lambda number, _: sys.exit(128 + number))
    try:
        closing = run_level(arguments, run, checks, sources)
    finally:
        run.stop()
    if run.queue.blocked:
        summary.say(f"For lack of what they need, {name_some(run.queue.blocked, 10)} haven't run.")
    return 0 if summary.finish(f"Logs are in build-check/. {closing}") else 1


if __name__ == "__main__":
    sys.exit(main())
