"""The packages and the steps of each level, and of each part of --all."""
import dataclasses
import functools
import platform
from collections.abc import Callable, Sequence

from builds import N_CPUS, ONCE, Archive, Build
from steps import Argument, Job

CODENAME = platform.freedesktop_os_release().get("VERSION_CODENAME")
HAS_DQLITE = CODENAME == "trixie"  # Only Debian 13 has its checked version.
SYSTEMS = ("bookworm", "trixie", "forky")  # From old to new.


@dataclasses.dataclass
class Part:
    """SETUP has the options of contrib/setup for this machine, and NEWEST_SETUP those for Debian
    13. That is a root of contrib/dqlite, unless the machine has dqlite itself. MEANWHILE runs while
    that root is set up, which mostly waits."""
    steps: Callable[["Checks"], object]
    setup: str
    newest_setup: str = ""
    meanwhile: Callable[["Checks"], object] = lambda _: None

    def machine_options(self) -> list[str]:
        if HAS_DQLITE or not self.newest_setup:
            return f"{self.setup} {self.newest_setup}".split()
        return [*self.setup.split(), "--roots"]


class Checks:
    def __init__(self, archive: Archive) -> None:
        self.archive = archive
        self.run = archive.run
        self.plan = archive.run.plan
        self.top = archive.top
        self.root: list[Argument] = [] if HAS_DQLITE else [self.top / "contrib/dqlite", "--run"]
        self.shared: dict[str, Build] = {}

    def run_part(self, part: Part) -> None:
        is_ready = False

        def set_up_root() -> None:
            nonlocal is_ready
            is_ready = not (self.root and part.newest_setup) or self.run.prepare(
                "debian-13", [*self.root, "contrib/setup", *part.newest_setup.split()], self.top)

        self.run.side_by_side((0, [set_up_root]), (0, [lambda: part.meanwhile(self)]))
        if is_ready:
            part.steps(self)

    def test(self, builds: Sequence[Build], early: Sequence[Job] = (), late: Sequence[Job] = (),
             fillers: Sequence[Job] = ()) -> None:
        """Runs the tests of BUILDS, of which the first is made. The README explains the queues.

        EARLY comes before the further builds, and LATE after the tests that wait.
        """
        try:
            self.run.side_by_side(
                (0, [*(build.test_waiting for build in builds), *late]),
                (5, [*early, *(build.make for build in builds[1:]),
                     *(build.test_computing for build in builds)]),
                (19, fillers))
        finally:
            for build in builds:  # After an interrupt, a queue may wait for one that never begins.
                build.has_ended.set()

    def gcc(self, root: Sequence[Argument] = ()) -> Build:
        """Returns the build with gcc that the steps share."""
        build = Build(self.archive, "gcc", root)
        if self.shared.setdefault(build.name, build) is build:
            build.make()
        return self.shared[build.name]

    # -- Steps

    def build_previous_release(self, build: Build) -> None:
        self.run.prepare("previous-release", [self.archive.source / "test/upgrade/build-release"],
                         build.folder)

    def lint(self, machine: Build, newest: Build, *options: str) -> None:
        """The linters of Debian 13 find more. Those of the machine see the code for its engine."""
        lint = self.top / "contrib/lint"
        self.run.check("includes", ["contrib/check-includes"], self.top)
        self.run.check("format", ["contrib/check-format"], self.top)
        if machine.root != newest.root and machine.is_built:
            self.run.check("lint-cowsql", [lint, *options, "--engine", machine.folder], self.top)
        newest.has_ended.wait()
        if newest.is_built:
            self.run.check("lint", [*newest.root, lint, *options, newest.folder], self.top)
            self.run.check("lint-test", [*newest.root, self.archive.source / "test/shell/lint.sh"],
                           newest.folder)

    def distcheck(self) -> None:
        """It builds, installs and uninstalls from read-only files. The tests have other builds."""
        self.run.check("distcheck", [
            "make", f"-j{N_CPUS}", "distcheck", "XZ_OPT=-0", "TESTS=", "check_PROGRAMS=",
            "check_LIBRARIES=", "check_LTLIBRARIES=",
            f"DISTCHECK_CONFIGURE_FLAGS=--enable-werror {ONCE} CFLAGS=-O0"], self.archive.dist)

    def install(self, build: Build) -> None:
        """The part of distcheck that needs no further build."""
        self.run.check("install", ["sh", "-ec", """
            make install DESTDIR="$0"
            make uninstall DESTDIR="$0"
            ! find "$0" ! -type d | grep .""", self.run.work / "installed"], build.folder)

    def change_engines(self, cowsql: Build, dqlite: Build) -> None:
        if dqlite.root and cowsql.is_built:
            dqlite.test("engines", 1, ["test/upgrade/engines.py"],
                        {"LBSTATE_COWSQL_DAEMON": str(cowsql.folder / "lbstated")})

    def make(self, name: str, build: Build, *arguments: str) -> None:
        if build.is_built:
            self.run.check(name, build.make_command(1, *arguments), build.folder)

    # -- Levels

    def first(self) -> None:
        build = Build(self.archive, "gcc", is_brief=True)
        build.choose(functools.partial(self.plan.has, "first"))
        # Each new compiler has new warnings, and cmocka 2 deprecates macros that 1.1 can't replace.
        build.allows_warnings = CODENAME not in ("bookworm", "trixie")
        if build.make():
            self.test([build])

    def quick(self) -> None:
        build = Build(self.archive, "gcc").choose(lambda _: True)
        if build.make():
            self.test([build], fillers=[lambda: self.lint(build, build), self.distcheck])

    def ci_build(self, kind: str, root: Sequence[Argument] = ()) -> Build:
        build = Build(self.archive, kind, root, is_brief=True)
        return build.choose(functools.partial(self.plan.runs_in_ci, kind))

    def begin_ci(self) -> None:
        self.shared["gcc"] = self.ci_build("gcc")
        self.shared["gcc"].make()

    def ci(self) -> Build:
        gcc, asan, tsan = self.gcc(), self.ci_build("asan", self.root), self.ci_build("tsan")
        if gcc.is_built:
            self.test([gcc, asan, tsan], early=[lambda: self.build_previous_release(gcc)],
                      late=[lambda: self.change_engines(gcc, asan)],
                      fillers=[lambda: self.install(gcc),
                               lambda: self.lint(gcc, asan, "--changed")])
        return gcc

    def torture(self) -> None:
        self.make("torture", self.ci(), "torture", "SEED=1", "TIME=40", "NODES=3")

    # -- Parts of --all

    def all_linters(self) -> None:
        self.lint(self.gcc(), self.gcc(self.root))
        self.distcheck()

    def all_tests(self, kind: str, with_dqlite: bool = False) -> None:
        root = self.root if with_dqlite else []
        build = self.gcc(root) if kind == "gcc" else Build(self.archive, kind, root)
        build.choose(lambda test: self.plan.can_run(kind, test) and
                     not self.plan.has("older_releases", test))
        if build.make():
            self.test([build])

    def older_releases(self) -> None:
        builds = [self.gcc(), self.gcc(self.root)] if self.root else [self.gcc()]
        for build in builds:
            if build.choose(functools.partial(self.plan.has, "older_releases")).make():
                self.test([build])
        self.change_engines(builds[0], builds[-1])

    def packages(self) -> None:
        new, old, scratch = (self.run.work / name
                             for name in ("package", "package-previous", "package-test"))
        if not (self.run.check("package", ["contrib/package", new, self.archive.file], self.top) and
                self.run.check("package-previous", ["contrib/package", "--previous", old],
                               self.top)):
            return
        for codename in SYSTEMS[SYSTEMS.index(CODENAME) if CODENAME in SYSTEMS else 0:]:
            # On Debian 13 the previous release needs a libllhttp that later systems lack.
            previous: list[Argument] = [] if HAS_DQLITE and codename != CODENAME else [
                "--previous", old]
            self.run.check(f"package-test-{codename}", [
                "contrib/package-test", "--on", codename, "--systemd", *previous, new, scratch],
                self.top)

    def systems(self) -> None:
        for codename in reversed(SYSTEMS):
            self.run.check(f"source-test-{codename}", [
                "contrib/source-test", codename, self.archive.file, self.run.work / "source-test"],
                self.top)

    def kernels(self) -> None:
        self.make("kernels", self.gcc(), "traffic-kernels")

    def patroni(self) -> None:
        self.make("patroni", self.gcc(), "traffic-patroni")

    def tortures(self) -> None:
        self.make("torture", self.gcc(), "torture", "SEED=1", "TIME=300", "NODES=3")
        self.make("torture-five", self.gcc(self.root), "torture", "SEED=2", "TIME=300", "NODES=5")
        for nodes in 1, 2, 3, 5:
            self.make(f"damage-{nodes}", self.gcc(self.root), "torture", f"SEED={nodes}",
                      "TIME=150", f"NODES={nodes}",
                      "TORTURE_FLAGS=--faults memory,flip,delete --pace 20")
        self.make("simulation", self.gcc(), "simulate", "SEED=2001")
        self.make("failover", self.gcc(), "simulate-failover", "SEED=501")
        self.make("traffic-torture", self.gcc(), "traffic-torture", "SEED=3", "TIME=600")


TESTS = "--tools --servers --clang"
FIRST = Part(Checks.first, "--check")
QUICK = Part(Checks.quick, f"{TESTS} --linters")
CI = Part(Checks.ci, TESTS, "--tools --clang --linters", Checks.begin_ci)
TORTURE = dataclasses.replace(CI, steps=Checks.torture)

PARTS = {"linters": Part(Checks.all_linters, "--check --clang", "--check --clang --linters")}
for name in ("gcc", "asan", "tsan"):
    PARTS[name] = Part(functools.partial(Checks.all_tests, kind=name), TESTS)
    if not HAS_DQLITE:
        PARTS[f"{name}-dqlite"] = Part(
            functools.partial(Checks.all_tests, kind=name, with_dqlite=True), "--check", TESTS)
PARTS |= {
    "releases": Part(Checks.older_releases, "--tools", "--tools"),
    "packages": Part(Checks.packages, "--tools --packaging --roots"),
    "systems": Part(Checks.systems, "--check --roots"),
    "kernels": Part(Checks.kernels, "--tools"),
    "patroni": Part(Checks.patroni, "--patroni"),
    "tortures": Part(Checks.tortures, "--tools", "--tools"),
}
