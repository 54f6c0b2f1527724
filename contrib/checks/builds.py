"""The jobs that make the release archive and its builds, and that run a test in a build."""
import functools
import os
import pathlib
import re
import subprocess
from collections.abc import Callable, Mapping, Sequence

from jobs import Argument, Job, Kind
from plan import Plan
from run import N_CORES

TEST_LIMIT_S = 900

# A changed header makes contrib/check begin anew, so dependencies on headers aren't needed.
# Tracking them would start several processes for each object file.
ONCE = "--disable-dependency-tracking"
CLANG = ["CC=clang", "CFLAGS=-O1 -gline-tables-only"]
COMPILERS = {
    "gcc": ["CC=gcc", "CFLAGS=-O2"],  # Debugging information would make it a fifth slower.
    "asan": CLANG,
    "tsan": CLANG,
}
SANITIZERS = {"gcc": "no", "asan": "address,undefined", "tsan": "thread"}
# A compiler needs three times as long to optimize a file. Tests spend little time in these folders,
# so they aren't optimized. The machine's gcc still optimizes all of src/, for its warnings.
COLD_TESTS = ("test/golden", "test/integration", "test/lib", "test/unit")
COLD_SOURCES = ("src/api/cluster", "src/client", "src/cluster", "src/convert", "src/ctl",
                "src/daemon", "src/generate", "src/traffic/control/bgp",
                "src/traffic/dataplane/firewall", "src/traffic/diagnosis/host",
                "src/traffic/diagnosis/ondemand", "src/traffic/diagnosis/selftest")
# make's patterns of the test tools that no test of CI's core runs.
LATER_TOOLS = ("bench/%", "test/torture/%", "test/upgrade/%", "test/traffic/%",
               "test/simulation/failover/with-%")
# Those that no test of a build runs.
UNUSED_TOOLS = {"gcc": (), "asan": ("bench/%", "test/simulation/failover/with-%"),
                "tsan": ("bench/%", "test/simulation/%")}
PYTEST = ["env", "PYTHONDONTWRITEBYTECODE=1", "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "pytest-3"]


def ask_make(folder: pathlib.Path, *arguments: str) -> list[str]:
    return subprocess.check_output(["make", "--silent", "--no-print-directory", *arguments],
                                   cwd=folder, env=os.environ | {"MAKEFLAGS": ""},
                                   text=True).splitlines()


def list_tests(folder: pathlib.Path) -> list[str]:
    """Returns the tests of `make check` in a configured FOLDER."""
    return ask_make(folder, "list-tests")


def list_programs(folder: pathlib.Path) -> dict[str, list[str]]:
    """Returns the source files of each program and library of a configured FOLDER."""
    names = "$(PROGRAMS) $(LIBRARIES) $(LTLIBRARIES) $(check_PROGRAMS) $(check_LTLIBRARIES)"
    sources = "$(subst -,_,$(subst .,_,$(subst /,_,$(name))))_SOURCES"
    rule = f"print: ; @: $(foreach name,{names},$(info $(name) $({sources}) $(nodist_{sources})))"
    lines = ask_make(folder, "--eval", rule, "print")
    return {name: files for name, *files in map(str.split, lines)}


class Archive:
    """JOB makes the release archive FILE of TOP in the build folder DIST, and unpacks it in SOURCE.

    HISTORY is the environment for a job that builds an earlier release. Tests don't get it, so
    none of them can run a compiler for that.
    """

    def __init__(self, top: pathlib.Path, work: pathlib.Path, history: Mapping[str, str]) -> None:
        version = re.search(r"AC_INIT\(\[lbstate\], \[(.*?)\]", (top / "configure.ac").read_text())
        assert version
        self.top = top
        self.work = work
        self.history = history
        self.dist = work / "dist"
        self.source = work / f"lbstate-{version[1]}"
        self.file = work / f"{self.source.name}.tar.xz"
        # configure refuses some paths, so it gets a link. tar keeps the times of the files.
        script = "; ".join([
            'ln -sfn "$0" tree', "(cd tree && ./autogen.sh)", "mkdir -p dist", "cd dist",
            f"../tree/configure {ONCE} CFLAGS=-O0", f"make -j{N_CORES} dist XZ_OPT=-0",
            f"mv {self.file.name} ..", f"rm -rf ../{self.source.name}",
            f"tar -C .. -xf ../{self.file.name}"])
        self.job = Job("archive", Kind.COMPILING, ["sh", "-ec", script, top], work, is_check=False)


class Build:
    """A build of KIND (gcc, asan or tsan). ROOT is the job that sets up Debian 13 for it, if any.
    GCC is the build with the same engine that makes the earlier releases, if it isn't this one.

    The job BASICS makes the product and the test tools that CI's core needs, TOOLS the other tools,
    and PROGRAMS the tests in C.
    """

    def __init__(self, archive: Archive, plan: Plan, kind: str, root: Job | None = None,
                 gcc: "Build | None" = None, allows_warnings: bool = False) -> None:
        self.archive = archive
        self.plan = plan
        self.kind = kind
        self.name = f"{kind}-dqlite" if root else kind
        self.folder = archive.work / self.name
        self.prefix: list[Argument] = [archive.top / "contrib/dqlite", "--run"] if root else []
        self.source = f"../{archive.source.name}"
        # mold links the test programs in a fraction of the time.
        configure = [f"{self.source}/configure", ONCE, f"--enable-sanitize={SANITIZERS[kind]}",
                     "--disable-werror" if allows_warnings else "--enable-werror",
                     "LDFLAGS=-fuse-ld=mold", *COMPILERS[kind]]
        self.configure = Job(
            f"{self.name}-configure", Kind.COMPILING,
            ["sh", "-ec", 'mkdir -p "$0"; cd "$0"; exec "$@"', self.name, *self.prefix, *configure],
            archive.work, [archive.job, *([root] if root else [])], is_check=False)
        cold = {"gcc": COLD_TESTS,
                # None of its tests balances traffic.
                "gcc-dqlite": (*COLD_TESTS, *COLD_SOURCES, "src/traffic"),
                }.get(self.name, COLD_TESTS + COLD_SOURCES)
        make = ["make", f"-j{N_CORES}",
                *(f"--eval={folder}/%.o: private CFLAGS += -O0" for folder in cold)]

        def make_tools(name: str, left_out: Sequence[str], need: Job) -> Job:
            return self.job(f"{self.name}-{name}", Kind.COMPILING, [
                *make, "check", "TESTS=", "check_LIBRARIES=$(test_libraries)",
                f"check_PROGRAMS=$(filter-out {' '.join(left_out)},$(test_tools))"],
                need, is_check=False)

        later = LATER_TOOLS + (() if kind == "gcc" else ("test/simulation/%",))
        self.basics = make_tools("build", later, self.configure)
        self.tools = make_tools("test-tools", UNUSED_TOOLS[kind], self.basics)
        self.programs = self.job(f"{self.name}-test-programs", Kind.COMPILING, make, self.basics,
                                 is_check=False)
        self.tools.lock = self.programs.lock = self.name  # They make some of the same objects.
        self.release: Callable[[str], Job] = functools.cache(self.make_release)
        if gcc:
            self.release = gcc.release
        self.test = functools.cache(self.make_test)

    def job(self, name: str, kind: Kind, command: Sequence[Argument], *needs: Job,
            is_check: bool = True, reads: Sequence[str] = ("*",)) -> Job:
        """COMMAND runs in the build folder."""
        return Job(name, kind, [*self.prefix, *command], self.folder, needs, is_check=is_check,
                   reads=reads)

    def make_release(self, arguments: str) -> Job:
        """ARGUMENTS are those of build-release."""
        words = arguments.split()
        name = "-".join(["release", *(word.strip("-") for word in words or ["previous"])])
        # The rest of the previous release goes on with the objects of its lbstated and lbctl.
        need = self.release("") if words == ["--whole"] else self.configure
        job = self.job(name + ("-dqlite" if self.prefix else ""), Kind.COMPILING,
                       [f"{self.source}/test/upgrade/build-release", *words], need, is_check=False)
        job.env = self.archive.history
        return job

    def make_test(self, test: str) -> Job:
        """Runs TEST as `make check` does."""
        is_script = test.endswith((".sh", ".py"))
        is_in_core = any(self.plan.has(name, test) for name in (
            ("first", "core_gcc") if self.kind == "gcc" else ("core_asan",)))
        job = self.job(f"{self.name}/{test}", self.plan.kind(test), [
            f"{self.source}/test/limit", str(TEST_LIMIT_S), SANITIZERS[self.kind],
            *(PYTEST if test.endswith(".py") else []),
            f"{self.source}/{test}" if is_script else f"./{test}"],
            self.basics if is_in_core else self.tools, *([] if is_script else [self.programs]),
            *map(self.release, self.plan.releases_of(test)),
            reads=[test, f"{test}.c", *self.plan.read_by(test)])
        job.test = test
        job.maker = None if is_script else self.programs
        job.env = {"srcdir": self.source}
        return job
