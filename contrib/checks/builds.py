"""The release archive, and its builds with their tests."""
import os
import pathlib
import re
import subprocess
import threading
from collections.abc import Callable, Mapping, Sequence

import results
from steps import Argument, Run

N_CPUS = len(os.sched_getaffinity(0))
N_WAITING = 3 * N_CPUS  # Such tests use about a fifth of a processor.
N_COMPUTING = 2 * N_CPUS  # These wait for disks and short timers, too.
TEST_LIMIT_S = 1800  # A test of a lower queue may get a processor only now and then.

# Each folder is built only once, so dependencies on headers aren't needed. Tracking them would
# start several processes for each object file.
ONCE = "--disable-dependency-tracking"
CLANG = ["CC=clang", "CFLAGS=-O1 -gline-tables-only"]
OPTIONS = {
    "gcc": ["CC=gcc", "CFLAGS=-O2"],  # Debugging information would make it a fifth slower.
    "asan": [*CLANG, "--enable-sanitize=address,undefined"],
    "tsan": [*CLANG, "--enable-sanitize=thread"],
}
# A compiler needs three times as long to optimize a file. Tests spend little time in these folders,
# so a brief build doesn't optimize them. gcc still optimizes all of src/, for its warnings.
COLD_TESTS = ("test/golden", "test/integration", "test/unit")
COLD_SOURCES = ("src/api/cluster", "src/client", "src/cluster", "src/ctl", "src/daemon",
                "src/traffic/bgp", "src/traffic/diagnosis", "src/traffic/ondemand",
                "src/traffic/selftest")
SIMULATIONS = "test/simulation/"


class Archive:
    """The release archive FILE, made in the build folder DIST and unpacked in SOURCE."""

    def __init__(self, run: Run, top: pathlib.Path) -> None:
        version = re.search(r"AC_INIT\(\[lbstate\], \[(.*?)\]", (top / "configure.ac").read_text())
        assert version
        self.run = run
        self.top = top
        self.dist = run.work / "dist"
        self.source = run.work / f"lbstate-{version[1]}"
        self.file = run.work / f"{self.source.name}.tar.xz"

    def make(self) -> bool:
        self.dist.mkdir()
        (self.run.work / "tree").symlink_to(self.top)  # configure refuses some paths.
        script = f"""
            (cd ../tree && ./autogen.sh)
            ../tree/configure {ONCE} CFLAGS=-O0
            make -j{N_CPUS} dist XZ_OPT=-0
            mv {self.file.name} ..
            tar -C .. -xf ../{self.file.name}"""
        return self.run.prepare("archive", ["sh", "-ec", script], self.dist)


class Build:
    """A build of KIND (gcc, asan or tsan). ROOT is a command that runs another one in Debian 13.

    IS_BRIEF saves time: see COLD_TESTS, and LBSTATE_BRIEF in test/README.md.
    """

    def __init__(self, archive: Archive, kind: str, root: Sequence[Argument] = (),
                 is_brief: bool = False) -> None:
        self.is_brief = is_brief
        self.allows_warnings = False
        self.run = archive.run
        self.source = archive.source
        self.kind = kind
        self.is_wanted: Callable[[str], bool] = lambda _: False
        self.root = root
        self.name = f"{kind}-dqlite" if root else kind
        self.folder = self.run.work / self.name
        self.tests: list[str] = []
        self.is_built = False
        self.has_ended = threading.Event()

    def choose(self, is_wanted: Callable[[str], bool]) -> "Build":
        """Says which tests the next make() builds, and which then run."""
        self.is_wanted = is_wanted
        return self

    def configure(self) -> bool:
        if self.folder.exists():
            return self.is_built
        self.folder.mkdir()
        # mold links the test programs in a fraction of the time.
        command = [*self.root, f"../{self.source.name}/configure", ONCE,
                   "--disable-werror" if self.allows_warnings else "--enable-werror",
                   "LDFLAGS=-fuse-ld=mold", *OPTIONS[self.kind]]
        return self.run.prepare(f"{self.name}-configure", command, self.folder)

    def variable(self, name: str) -> list[str]:
        return subprocess.check_output(
            ["make", "--silent", "--no-print-directory", "--eval", f"print: ; @echo $({name})",
             "print"], cwd=self.folder, env=os.environ | {"MAKEFLAGS": ""}, text=True).split()

    def make(self) -> bool:
        """Builds the programs, and only those tests that will run."""
        try:
            if self.configure():
                self.tests = self.run.plan.in_order(filter(self.is_wanted, self.variable("TESTS")))
                self.is_built = self.run.prepare(
                    f"{self.name}-build", self.make_command(N_CPUS, *self.make_arguments()),
                    self.folder)
            return self.is_built
        finally:
            self.has_ended.set()

    def make_arguments(self) -> list[str]:
        """Automake has expanded test_programs and test_tools, so overriding them has no effect."""
        simulates = any(test.startswith(SIMULATIONS) for test in self.tests)
        programs = sorted(set(self.tests) & set(self.variable("test_programs")))
        tools = [tool for tool in self.variable("test_tools")
                 if simulates or not tool.startswith(SIMULATIONS)]
        cold = COLD_TESTS + (() if self.kind == "gcc" else COLD_SOURCES) if self.is_brief else ()
        return [*(f"--eval={folder}/%.o: private CFLAGS += -O0" for folder in cold), "check",
                "TESTS=", "check_LIBRARIES=", f"check_PROGRAMS={' '.join(programs + tools)}"]

    def make_command(self, n_jobs: int, *arguments: str) -> list[Argument]:
        return [*self.root, "make", f"-j{n_jobs}", *arguments]

    def test_waiting(self) -> None:
        self.test("waiting", N_WAITING, self.await_tests(True))

    def test_computing(self) -> None:
        self.test("computing", N_COMPUTING, self.await_tests(False))

    def await_tests(self, are_waiting: bool) -> list[str]:
        """Waits for make(), which another thread may call."""
        self.has_ended.wait()
        return [test for test in self.tests if self.run.plan.has("waiting", test) == are_waiting]

    def test(self, label: str, n_jobs: int, tests: Sequence[str],
             env: Mapping[str, str] | None = None) -> None:
        if not self.is_built or not tests:
            return
        name = f"{self.name}-{label}-tests"
        command = self.make_command(n_jobs, "-k", "check-TESTS", f"TESTS={' '.join(tests)}",
                                    "check_PROGRAMS=", "check_LIBRARIES=",
                                    f"TEST_SUITE_LOG={label}.log", f"TEST_LIMIT={TEST_LIMIT_S}",
                                    f"LBSTATE_BRIEF={'yes' if self.is_brief else ''}")
        status, output = self.run.execute(name, command, self.folder, env, len(tests))
        found = [self.read_result(test) for test in tests]
        n_failed = sum(result.n_failed for result in found)
        if status != 0 and n_failed == 0:
            n_failed = 1
            self.run.add(name, name, results.Result(n_failed=1), output)
        self.run.say(f"{name}: {sum(result.n_passed for result in found)} passed, "
                     f"{n_failed} failed, {sum(len(result.skips) for result in found)} skipped")

    def read_result(self, test: str) -> results.Result:
        name = f"{self.name}/{re.sub(r'[.](sh|py)$', '', test)}"
        log, verdict = (path.read_text(errors="replace") if path.exists() else ""
                        for path in (self.run.work / f"{name}.{end}" for end in ("log", "trs")))
        match = re.search(r"^:test-result: *(\w+)", verdict, re.M)
        result = results.count(log, match[1] if match else "MISSING")
        self.run.add(test, name, result, log or "The test hasn't run.")
        wall_s, cpu_s = results.seconds(log)
        with (self.run.work / "times").open("a") as times:
            print(f"{cpu_s:6.1f} {wall_s:6.1f} {self.name} {test}", file=times)
        return result
