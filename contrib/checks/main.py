"""The command line of contrib/check, and the beginning and the end of a run."""
import argparse
import fcntl
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import levels
from builds import Archive
from plan import Plan
from steps import Run

TOP = pathlib.Path(__file__).resolve().parents[2]
OUTSIDE_PREFIX = "lbstate-check-"


def parse() -> tuple[list[levels.Part], str]:
    """Returns what to run, and a sentence that names the next level."""
    parser = argparse.ArgumentParser(
        "contrib/check", allow_abbrev=False,
        description="Installs what is needed, builds lbstate, and tests it. Without an option: one "
                    "build with the basic tests, in about five minutes on two cores.",
        epilog="Logs are in build-check/. The last line is `N passed, N failed`. The exit code is "
               "0 if nothing has failed.")
    group = parser.add_mutually_exclusive_group()
    group.add_argument("--ci", action="store_true", help="also the linters and the other tests, "
                       "with sanitizers and dqlite; 25 minutes; needs root and git's history")
    group.add_argument("--all", nargs="*", metavar="PART", help="all tests in each configuration, "
                       "and more; hours; needs root and git's history. "
                       f"Parts: {', '.join(levels.PARTS)}")
    group.add_argument("--quick", action="store_true", help="the linters, and all tests with gcc; "
                       "no sanitizers, but not quicker than --ci")
    group.add_argument("--torture", action="store_true",
                       help="--ci, and 40 s of faults in a cluster of three nodes")
    arguments = parser.parse_args()

    if arguments.all is not None:
        for name in arguments.all:
            if name not in levels.PARTS:
                parser.error(f"there is no part {name!r}, but: {', '.join(levels.PARTS)}")
        chosen = [name for name in levels.PARTS if name in (arguments.all or levels.PARTS)]
        others = " ".join(name for name in levels.PARTS if name not in chosen)
        return ([levels.PARTS[name] for name in chosen],
                f"The other parts: contrib/check --all {others}" if others else
                "This is the last level.")
    if arguments.ci or arguments.torture:
        return ([levels.CI if arguments.ci else levels.TORTURE],
                "The next level takes hours: contrib/check --all")
    return ([levels.QUICK if arguments.quick else levels.FIRST],
            "The next level takes 25 minutes, as root: contrib/check --ci")


def make_work_folder() -> pathlib.Path:
    """Autotools can't build in a path with spaces or signs of the shell. Then build-check is a link
    to a folder in /var/tmp."""
    work = TOP / "build-check"
    if work.is_symlink():
        outside = work.readlink()
        work.unlink()
        if outside.name.startswith(OUTSIDE_PREFIX) and outside.exists():
            remove(outside)
    elif work.exists():
        remove(work)
    if re.fullmatch(r"[A-Za-z0-9_./+-]+", str(TOP)):
        work.mkdir()
        return work
    work.symlink_to(tempfile.mkdtemp(prefix=OUTSIDE_PREFIX, dir="/var/tmp"))
    return work.resolve()


def remove(folder: pathlib.Path) -> None:
    # An interrupted distcheck leaves read-only folders.
    subprocess.run(["chmod", "-R", "u+w", folder], check=True)
    shutil.rmtree(folder)


def set_environment(work: pathlib.Path) -> None:
    for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL"):
        os.environ.pop(name, None)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    os.environ["LBSTATE_RELEASES"] = str(work / "releases")
    # Tests of upgrades build earlier releases, and the archive has no history.
    if (TOP / ".git").exists() and shutil.which("git"):
        history = subprocess.run(["git", "rev-parse", "--path-format=absolute", "--git-common-dir"],
                                 cwd=TOP, capture_output=True, text=True)
        if history.returncode == 0:
            os.environ["LBSTATE_GIT_DIR"] = history.stdout.strip()


def main() -> int:
    parts, next_level = parse()
    try:
        fcntl.flock(os.open(TOP / "contrib/checks", os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("contrib/check: another run uses build-check/; wait for its end")
    options = [option for part in parts for option in part.machine_options()]
    if subprocess.run([TOP / "contrib/setup", *options]).returncode != 0:
        return 1

    work = make_work_folder()
    set_environment(work)
    run = Run(work, Plan((TOP / "test/plan.toml").read_text()),
              is_strict=parts[0] not in (levels.FIRST, levels.QUICK))
    for how in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(how, lambda number, _: sys.exit(128 + number))
    try:
        checks = levels.Checks(Archive(run, TOP))
        if checks.archive.make():
            for part in parts:
                checks.run_part(part)
    finally:
        run.stop()

    # Failures come once more, for a log that is cut short.
    for text in (*run.skips, *run.failures):
        print(text)
    run.say(f"Logs are in build-check/. {next_level}")
    print(f"{run.n_passed} passed, {run.n_failed} failed")
    return 0 if run.n_failed == 0 and run.n_passed > 0 else 1


if __name__ == "__main__":
    sys.exit(main())
