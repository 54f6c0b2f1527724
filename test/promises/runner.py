"""Builds a daemon for each patch, and demands that the patch's test fails with it."""
import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator

import patches
from patches import TOP, Patch, Refusal

FOLDER = pathlib.Path("promises")
LIMIT_S = 900  # TEST_LIMIT of Makefile.am.
FAILED = 1  # The exit code of a failed test. Others mean a skip, a timeout or a wrong call.
N_BUSY_LOOPS = 2
N_AT_A_TIME = 5  # Beside the busy loops. The slow tests wait for something that never comes.
N_LAST_LINES = 40

# It ends when its parent has ended, by whatever signal.
BUSY_LOOP = """
import os, sys
while os.getppid() == int(sys.argv[1]):
    sum(range(100000))
"""


def patched_text(patch: Patch) -> str:
    return patch.apply((TOP / patch.source).read_text())


def build(patch: Patch) -> None:
    """Makes a folder that looks like the build folder to a test, but has the patched daemon."""
    folder = FOLDER / patch.name
    daemon = "lbtrafficd" if patch.source.startswith("src/traffic/") else "lbstated"
    target = "engine" if patch.source.startswith("src/engine/") else daemon
    shutil.rmtree(folder, ignore_errors=True)
    (folder / patch.source).parent.mkdir(parents=True)
    (folder / patch.source).write_text(patched_text(patch))
    # The caller's make passes its variables and jobs on by MAKEFLAGS.
    result = subprocess.run(
        ["make", "--silent", "--no-builtin-rules", "--old-file=Makefile", f"patched-{target}",
         f"PATCHED={folder}", f"PATCHED_SOURCE={patch.source}"],
        env=os.environ | {"MAKEFLAGS": ""}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        text=True, check=False)
    if result.returncode != 0:
        raise Refusal(f"{result.stdout}{patch.name}.patch doesn't build")
    for name in {"lbstated", "lbtrafficd", "lbctl", "Makefile", "contrib", "test"} - {daemon}:
        (folder / name).symlink_to(f"../../{name}")
    print(f"built: {folder / daemon}", flush=True)


def check_built(patch: Patch) -> None:
    folder = FOLDER / patch.name
    copy = folder / patch.source
    if not ((folder / "Makefile").exists() and copy.exists()
            and copy.read_text() == patched_text(patch)):
        raise Refusal(f"{patch.name}.patch isn't built as it is now. Run `test/promises/run build`")


def command_of(patch: Patch) -> list[str]:
    """As LOG_COMPILER and PY_LOG_COMPILER of Makefile.am."""
    program, *arguments = patch.test
    sanitizers = re.findall(r"^SANITIZERS = (.*)$", pathlib.Path("Makefile").read_text(),
                            re.MULTILINE)[0]
    pytest = ["env", "PYTHONDONTWRITEBYTECODE=1", "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "pytest-3"]
    return [str(TOP / "test/limit"), str(LIMIT_S), sanitizers,
            *(pytest if program.endswith(".py") else []), str(TOP / program), *arguments]


def find_objection(patch: Patch, status: int, output: str) -> str | None:
    """None: the test has failed because of the patch."""
    if status == 0:
        return "passes"
    if status != FAILED:
        return f"ends with {status}, not {FAILED}"
    if not patch.output.search(output):
        return f"fails, but its output lacks `{patch.output.pattern}`"
    return None


def run_test(patch: Patch) -> bool:
    folder = FOLDER / patch.name
    log = folder / "test.log"
    started = time.monotonic()
    with log.open("w") as file:
        status = subprocess.call(command_of(patch), cwd=folder, stdin=subprocess.DEVNULL,
                                 stdout=file, stderr=file, env=os.environ | {"srcdir": str(TOP)})
    # A void scenario may name the expected failure, but proves nothing. And contrib/check would
    # count the scenarios of a product that is broken on purpose.
    lines = [line for line in log.read_text(errors="replace").splitlines()
             if "SCENARIO " not in line]
    objection = find_objection(patch, status, "\n".join(lines))
    subject = f"{patch.name} ({time.monotonic() - started:.0f} s): {' '.join(patch.test)}"
    if objection is None:
        report = [f"PASS: {subject} fails as expected"]
    else:
        report = [*(f"    {line}" for line in lines[-N_LAST_LINES:]),
                  f"FAIL: {subject} {objection}. See {log.resolve()}"]
    # One write, because several threads report.
    print("\n".join(report) + "\n", end="", flush=True)
    return objection is None


@contextlib.contextmanager
def busy_loops(n: int) -> Iterator[None]:
    loops = [subprocess.Popen([sys.executable, "-c", BUSY_LOOP, str(os.getpid())])
             for _ in range(n)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def run_tests(chosen: list[Patch], is_busy: bool) -> bool:
    for patch in chosen:
        check_built(patch)
    with (busy_loops(N_BUSY_LOOPS if is_busy else 0),
          concurrent.futures.ThreadPoolExecutor(N_AT_A_TIME if is_busy else 1) as pool):
        return all(list(pool.map(run_test, chosen)))


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(description=f"{__doc__} Run it in a finished build folder.")
    parser.add_argument("action", choices=("build", "test"))
    parser.add_argument("--busy", action="store_true",
                        help=f"test beside {N_BUSY_LOOPS} busy loops, {N_AT_A_TIME} at a time")
    parser.add_argument("--patches", type=pathlib.Path, default=patches.HERE, metavar="FOLDER",
                        help="take the patches from this folder")
    parser.add_argument("names", nargs="*", metavar="NAME", help="the default is all patches")
    arguments = parser.parse_intermixed_args(words)
    try:
        if not pathlib.Path("Makefile").exists():
            raise Refusal("Run this in a build folder")
        chosen = patches.select(arguments.patches, arguments.names)
        if arguments.action == "test":
            return 0 if run_tests(chosen, arguments.busy) else 1
        for patch in chosen:
            build(patch)
        return 0
    except Refusal as refusal:
        print(refusal, file=sys.stderr)
        return 1
