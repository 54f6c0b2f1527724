"""A copy of the source with a build folder of its own, in which changes are made and tested."""
import contextlib
import enum
import fcntl
import filecmp
import json
import os
import re
import resource
import shlex
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from changes import Change
from folders import TOP, Refusal

# These programs run no other program of the build. check-folder in local.mk knows the same.
SELF_CONTAINED = re.compile(r"test/(unit|fuzz)/[^.]*")
# A change can make a loop that allocates without end.
MEMORY_MAX = 4 << 30
# The time limit of a test that has no measured time yet: TEST_LIMIT of Makefile.am.
FIRST_LIMIT_S = 900


class Outcome(enum.Enum):
    PASSED = "passes"
    SKIPPED = "is skipped"
    FAILED = "fails"
    TIMED_OUT = "doesn't end"


class BuildFailure(Refusal):
    pass


def source_files(skipped: Path) -> Iterator[Path]:
    for folder, subfolders, files in os.walk(TOP):
        here = Path(folder)
        subfolders[:] = [name for name in subfolders
                         if not (name.startswith(".") or name == "autom4te.cache"
                                 or here / name == skipped
                                 or (here / name / "config.status").exists())]
        yield from ((here / name).relative_to(TOP) for name in files if name != ".git")


class Tree:
    def __init__(self, folder: Path, configure: str) -> None:
        if (TOP / "config.status").exists():
            raise Refusal("The source folder is configured. Use a build folder of its own.")
        self.folder = folder.resolve()
        self.source = self.folder / "source"
        self.build = self.folder / "build"
        self.output = self.folder / "make.log"
        self.record = self.folder / "seconds.json"
        # Many changes cause a warning, and a header can change between two runs.
        self.configure = [*shlex.split(configure), "--disable-werror",
                          "--enable-dependency-tracking"]
        self.build.mkdir(parents=True, exist_ok=True)
        self.lock = (self.folder / "lock").open("w")
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Refusal(f"Another run uses {folder}. Set MUTATE_DIR to run two.") from None

    def prepare(self) -> None:
        """Brings the copy up to date. This also undoes the change of a run that was killed."""
        for path in source_files(self.folder):
            copy = self.source / path
            if not copy.exists():
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy2(TOP / path, copy)
            elif not filecmp.cmp(TOP / path, copy):
                shutil.copy(TOP / path, copy)
                self.record.unlink(missing_ok=True)
        if not (self.build / "Makefile").exists():
            self.run("../source/configure", *self.configure)
        self.make("built-sources")

    def run(self, *command: str) -> None:
        """Ends all that COMMAND leaves behind, such as the daemons of a test that crashed."""
        # The user's make passes its variables and jobs on by these.
        env = {k: v for k, v in os.environ.items() if k not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL")}
        with self.output.open("w") as output:
            process = subprocess.Popen(command, cwd=self.build, env=env, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output, preexec_fn=self.confine)
        try:
            if process.wait() != 0:
                raise BuildFailure(f"`{shlex.join(command)}` failed. See {self.output}")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)

    def confine(self) -> None:
        os.setpgid(0, 0)
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        # A sanitizer reserves terabytes.
        if not any("sanitize" in argument for argument in self.configure):
            resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_MAX, MEMORY_MAX))

    def make(self, *arguments: str) -> None:
        self.run("make", "--silent", "--no-builtin-rules", *arguments)

    def tests(self) -> list[str]:
        self.make("list-tests")
        return [line for line in self.output.read_text().splitlines() if line.startswith("test/")]

    def build_for(self, tests: list[str]) -> None:
        goals = [test for test in tests if not Path(test).suffix]
        if not all(SELF_CONTAINED.fullmatch(test) for test in tests):
            goals.append("test-tools")
        self.make(f"--jobs={len(os.sched_getaffinity(0))}", *goals)

    def log_of(self, test: str) -> Path:
        return Path(test).with_suffix(".log")

    def test(self, test: str, limit_s: int) -> Outcome:
        """Links the program of TEST, but not the tools. Runs it as `make check` does."""
        log = self.build / self.log_of(test)
        log.unlink(missing_ok=True)
        self.make(str(self.log_of(test)), f"TEST_LIMIT={limit_s}")
        result = log.with_suffix(".trs").read_text()
        if ":test-result: PASS" in result:
            return Outcome.PASSED
        if ":test-result: SKIP" in result:
            return Outcome.SKIPPED
        is_late = b"timeout: sending signal" in log.read_bytes()
        return Outcome.TIMED_OUT if is_late else Outcome.FAILED

    def measure(self, tests: list[str]) -> dict[str, float]:
        """Returns the seconds of those TESTS that aren't skipped. They must pass unchanged.

        The result is kept until a source file changes.
        """
        known: dict[str, float] = {}
        if self.record.exists():
            known = json.loads(self.record.read_text())
        self.build_for(tests)
        for test in tests:
            if test in known:
                continue
            started = time.monotonic()
            outcome = self.test(test, FIRST_LIMIT_S)
            seconds = time.monotonic() - started
            print(f"unchanged: {test} {outcome.value} ({seconds:.1f} s)")
            if outcome is Outcome.PASSED:
                known[test] = seconds
                self.record.write_text(json.dumps(known))
            elif outcome is not Outcome.SKIPPED:
                raise Refusal(f"The tests must pass first. See {self.build / self.log_of(test)}")
        return {test: known[test] for test in tests if test in known}

    @contextlib.contextmanager
    def changed(self, change: Change) -> Iterator[None]:
        file = self.source / change.path
        text = file.read_text()
        try:
            file.write_text(change.apply(text))
            yield
        finally:
            file.write_text(text)
