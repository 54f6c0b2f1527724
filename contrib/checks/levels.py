"""The packages and the checks of each level, and of each part of --all and --release."""
import functools
import platform
import re
from collections.abc import Callable, Sequence
from typing import NamedTuple

from builds import ONCE, Archive, Build
from jobs import Job, Kind
from plan import Plan
from run import N_CORES

CODENAME = platform.freedesktop_os_release().get("VERSION_CODENAME")
HAS_DQLITE = CODENAME == "trixie"  # Only Debian 13 has its checked version.
NEXT_DEBIAN = "forky"
NEWEST_SETUP = "--tools --clang --linters"  # The options of contrib/setup for Debian 13.
TSAN_ONLY = "test/tsan/test_reports"  # Other builds don't list it.
C_FILES = ("*.c", "*.h")
TIDY_CPU_S = 1200  # For all C files, on a core of 2 GHz.
PROGRAMS = ("lbctl", "lbstated", "lbtrafficd", "lbtrafficd-check")
TORTURE = ("test/torture/torture", "contrib/cluster", "contrib/kill")
# The cases of test/traffic/kernels that try the rules. They need the oldest kernel.
RULES_CASES = ("plain", "hardened", "timeouts", "ipv6", "sessions")
# Debugging information and its compression would take a third of a package's time.
QUICK_PACKAGES = ("DEB_BUILD_OPTIONS=noautodbgsym", "DEB_CFLAGS_STRIP=-g",
                  "DPKG_DEB_COMPRESSOR_LEVEL=0")
# The flags of Ubuntu's packages that change how the programs are linked. They show their faults
# without optimization, too.
UBUNTU_FLAGS = ("DEB_BUILD_OPTIONS=noautodbgsym noopt optimize=+lto",
                "DEB_LDFLAGS_APPEND=-Wl,-Bsymbolic-functions")


class Checks:
    """Makes the jobs. TESTS has those of `make check`, as soon as the build with gcc can list them.

    The Debian 13 of ROOT has dqlite. It is None if the machine has that engine itself.
    """

    def __init__(self, archive: Archive, plan: Plan, is_first: bool = False,
                 has_dqlite: bool = HAS_DQLITE) -> None:
        self.archive = archive
        self.plan = plan
        self.top = archive.top
        self.tests: list[str] = []
        self.root = None if has_dqlite else Job(
            "debian-13", Kind.COMPILING,
            ["contrib/dqlite", "--run", "contrib/setup", *NEWEST_SETUP.split()], self.top,
            is_check=False)
        # Each new compiler has new warnings, and cmocka 2 deprecates macros that 1.1 can't replace.
        self.gcc = Build(archive, plan, "gcc",
                         allows_warnings=is_first and CODENAME not in ("bookworm", "trixie"))
        gcc = Build(archive, plan, "gcc", self.root) if self.root else self.gcc
        self.builds = {"gcc": self.gcc, "gcc-dqlite": gcc,
                       "asan-dqlite": Build(archive, plan, "asan", self.root, gcc),
                       "tsan": Build(archive, plan, "tsan", gcc=self.gcc)}

    def listed(self, name: str, build: str) -> list[Job]:
        return [self.builds[build].test(test) for test in self.tests if self.plan.has(name, test)]

    def in_build(self, build: str, of_older_releases: bool = False) -> list[Job]:
        """Returns what --all runs in BUILD."""
        names = [name for name, each in self.builds.items() if each is self.builds[build]]
        return [self.builds[build].test(test) for test in [*self.tests, TSAN_ONLY]
                if any(self.plan.runs_in(name, test) for name in names) and
                self.plan.needs_older_release(test) == of_older_releases and
                (test != TSAN_ONLY or build == "tsan")]

    def linters(self, newest: Build, since: str = "", fraction: float = 1) -> list[Job]:
        """The linters of the build NEWEST find more. Those of the machine see its engine's code.

        With the commit SINCE, the slow linters see only the files that differ from it. These are
        that FRACTION of all C files.
        """
        def lint(name: str, build: Build, option: str, *reads: str) -> Job:
            return build.job(name, Kind.COMPILING, [
                self.top / "contrib/lint", *(["--since", since] if since else []), option, "."],
                build.basics, reads=["contrib/lint", *reads])

        tidy = lint("lint-c", newest, "--c", *C_FILES)
        tidy.expected_cpu_s = fraction * TIDY_CPU_S
        return [
            Job("includes", Kind.COMPILING, ["contrib/check-includes"], self.top,
                reads=[*C_FILES, "doc/architecture.md"]),
            Job("format", Kind.COMPILING, ["contrib/check-format"], self.top, reads=C_FILES),
            *([lint("lint-cowsql", self.gcc, "--engine", *C_FILES)] if newest.prefix else []),
            tidy,
            lint("lint-scripts", newest, "--scripts", "*", "!*.md", "!doc/*", "!*.[ch]", "!*.nft",
                 "!test/times"),
            newest.job("lint-test", Kind.COMPILING, [f"{newest.source}/test/shell/lint.sh"],
                       newest.basics, reads=["test/shell/lint.sh"])]

    def distcheck(self) -> Job:
        """It builds, installs and uninstalls from read-only files. The tests have other builds."""
        return Job("distcheck", Kind.COMPILING, [
            "make", f"-j{N_CORES}", "distcheck", "XZ_OPT=-0", "TESTS=", "check_PROGRAMS=",
            "check_LIBRARIES=", "check_LTLIBRARIES=",
            f"DISTCHECK_CONFIGURE_FLAGS=--enable-werror {ONCE} CFLAGS=-O0"], self.archive.dist,
            [self.archive.job], reads=["*.mk"])

    def install(self) -> Job:
        """The part of distcheck that needs no further build."""
        return self.gcc.job("install", Kind.COMPILING, [
            "sh", "-ec", 'make install DESTDIR="$0"; make uninstall DESTDIR="$0"; '
            '! find "$0" ! -type d | grep .', self.archive.work / "installed"], self.gcc.basics,
            reads=["*.mk"])

    def make(self, name: str, build: str, kind: Kind, arguments: Sequence[str],
             reads: Sequence[str] = ()) -> Job:
        return self.builds[build].job(name, kind, ["make", *arguments], self.builds[build].tools,
                                      reads=reads)

    # -- Levels

    def first(self) -> list[Job]:
        return self.listed("first", "gcc")

    def quick(self) -> list[Job]:
        return [*map(self.gcc.test, self.tests), *self.linters(self.gcc), self.distcheck()]

    def core(self, since: str, fraction: float) -> list[Job]:
        return [*self.first(), *self.listed("core_gcc", "gcc"),
                *self.listed("core_asan", "asan-dqlite"), self.install(),
                *self.linters(self.builds["asan-dqlite"], since, fraction)]

    def beside_core(self) -> list[Job]:
        """Returns what CI may run. Each further build costs minutes, so a test gets only one."""
        return [self.builds[build].test(test) for test in self.tests
                if (build := self.plan.build_in_ci(test))]

    def short_torture(self) -> Job:
        return self.make("torture-short", "gcc", Kind.TIMED, ["torture", "SEED=1", "TIME=40"],
                         TORTURE)

    # -- Parts

    def all_linters(self) -> list[Job]:
        """CI runs the slow linters on each commit."""
        return [*self.linters(self.builds["asan-dqlite"], "HEAD", 0), self.distcheck(),
                self.install()]

    def releases(self) -> list[Job]:
        jobs = [job for name, build in self.builds.items() if name == build.name
                for job in self.in_build(name, of_older_releases=True)]
        if self.root:
            engines = self.builds["gcc-dqlite"].make_test("test/upgrade/engines.py")
            engines.needs = [*engines.needs, self.gcc.basics]
            engines.env = {**engines.env, "LBSTATE_COWSQL_DAEMON": "../gcc/lbstated"}
            jobs.append(engines)
        return jobs

    @functools.cached_property
    def package_builds(self) -> list[Job]:
        work = self.archive.work
        # dpkg-buildpackage always begins with a clean tree.
        cache = {"CC": "ccache gcc", "CCACHE_DIR": f"{work}/ccache"}
        new = Job("package", Kind.COMPILING,
                  ["contrib/package", work / "package", self.archive.file], self.top,
                  [self.archive.job], cache, is_check=False)
        # No edit of a C file changes these packages, so they stay as long as the builds.
        old = Job("package-previous", Kind.COMPILING, [
            "sh", "-ec", '[ -e "$0.done" ] || contrib/package --previous "$0"; touch "$0.done"',
            work / "package-previous"], self.top, env=self.archive.history, is_check=False)
        return [new, old]

    def packages(self) -> list[Job]:
        """The part machines installs them on Debian 13."""
        work = self.archive.work
        reads = ["contrib/package", "contrib/package-*", "contrib/lab/packages.py", "doc/*",
                 "README.md", "contrib/haproxy/README.md", *PROGRAMS,
                 "contrib/haproxy/lbstate-haproxy"]
        options = {"package-test": [], f"package-test-{NEXT_DEBIAN}": ["--on", NEXT_DEBIAN]}
        return [Job(name, Kind.TIMED, [
            "contrib/package-test", *on, "--systemd", "--previous", work / "package-previous",
            work / "package", work / name], self.top, self.package_builds, reads=reads)
            for name, on in options.items()]

    def machines(self) -> list[Job]:
        work = self.archive.work
        root = Job("machine-root", Kind.COMPILING,
                   ["test/machines/make-root", work / "machine-root"], self.top, is_check=False)
        env = {"LBSTATE_MACHINE_ROOT": f"{work}/machine-root",
               "LBSTATE_PACKAGES": f"{work}/package",
               "LBSTATE_PREVIOUS_PACKAGES": f"{work}/package-previous",
               "PYTHONDONTWRITEBYTECODE": "1", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        return [Job(f"machines-{path.stem}", Kind.TIMED, ["pytest-3", path], self.top,
                    [root, *self.package_builds], env,
                    reads=[f"test/machines/{path.name}", "contrib/package",
                           "contrib/package-steps/*", *PROGRAMS])
                for path in sorted(self.top.glob("test/machines/*.py"))
                if "\ndef test_" in path.read_text()]

    def old_libraries(self) -> list[Job]:
        return [self.gcc.job("old-libraries", Kind.TIMED, [
            "make", "check-old-libraries", f"LBSTATE_PACKAGES={self.archive.work}/package"],
            self.gcc.tools, self.package_builds[0],
            reads=["test/tarball/old_libraries.py", "contrib/package", *PROGRAMS])]

    def systems(self) -> list[Job]:
        """The demo runs beside other builds, because it must pass on a user's busy machine.

        The system without an engine falls back to a new Debian 13. On Debian 12, CI runs the tests,
        and the packages are optimized. Ubuntu's gcc has the flag _FORTIFY_SOURCE=3 by default.
        """
        return [Job(f"source-test-{codename}", kind, [
            "contrib/source-test", codename, self.archive.file,
            self.archive.work / f"source-test-{codename}", command], self.top, [self.archive.job])
            for codename, kind, command in (
                ("bookworm", Kind.COMPILING, "CFLAGS=-O0 contrib/demo"),
                (NEXT_DEBIAN, Kind.COMPILING, "CPPFLAGS=-D_FORTIFY_SOURCE=3 contrib/demo"),
                ("no-engine", Kind.ALONE, "contrib/check"))]

    def kernels(self) -> list[Job]:
        """A sanitizer would make the emulated daemons too slow for their timers."""
        script = (self.top / "test/traffic/kernels/run").read_text()
        cases = re.findall(r"^all_cases='(.*)'", script, re.M)[0].split()
        newer = [case for case in cases if case not in RULES_CASES]
        return [self.make(f"kernel-{codename}-{case}", "gcc", Kind.TIMED,
                          ["traffic-kernels", f"CODENAMES={codename}", f"CASES={case}"])
                for codename, names in (("bookworm", RULES_CASES), ("trixie", newer))
                for case in names]

    def arm(self) -> list[Job]:
        """The build on Debian 13 differs in all that it can: engine, flags and page size."""
        return [self.arm64("bookworm"), self.arm64("trixie", *UBUNTU_FLAGS),
                Job("armhf", Kind.COMPILING, [
                    self.top / "contrib/cross", "trixie", "armhf", "sh", "-ec",
                    'mkdir -p armhf; cd armhf; "$0" --host="$DEB_HOST_GNU_TYPE" "$@"; '
                    f"make -j{N_CORES}", self.archive.source / "configure", ONCE, "--enable-werror",
                    "CFLAGS=-O0"], self.archive.work, [self.archive.job])]

    def arm64(self, codename: str, *flags: str) -> Job:
        folder = self.archive.work / f"arm64-{codename}"
        packages = Job(f"arm64-{codename}-package", Kind.COMPILING, [
            self.top / "contrib/cross", codename, "arm64", "env", *QUICK_PACKAGES, *flags,
            "contrib/package", folder, self.archive.file],
            self.top, [self.archive.job], is_check=False)
        return self.gcc.job(f"arm64-{codename}-cluster", Kind.UNTIMED,
                            [f"{self.gcc.source}/test/arm/run", codename, folder],
                            self.gcc.basics, packages)

    def patroni(self) -> list[Job]:
        return [self.gcc.test("test/traffic/patroni.py")]

    def galera(self) -> list[Job]:
        return [self.gcc.test("test/traffic/galera.py")]

    def sessions(self) -> list[Job]:
        return [self.gcc.test("test/traffic/sessions.py")]

    def openapi(self) -> list[Job]:
        return [self.gcc.test("test/openapi/tools.py")]

    def tortures(self) -> list[Job]:
        """They have no sanitizer, which would leave them fewer operations and faults in their time.
        The short tortures among the tests have one."""
        def torture(name: str, build: str, kind: Kind, arguments: str, *flags: str) -> Job:
            return self.make(name, build, kind, ["torture", *arguments.split(), *flags], TORTURE)

        return [
            # Without --pace, the clients take all that the machine has, and starve other tests.
            torture("torture", "gcc", Kind.ALONE, "SEED=1 TIME=60 NODES=3"),
            torture("torture-five", "gcc-dqlite", Kind.ALONE, "SEED=2 TIME=60 NODES=5"),
            *(torture(f"damage-{n}", "gcc-dqlite", Kind.TIMED, f"SEED={n} TIME=90 NODES={n}",
                      "TORTURE_FLAGS=--faults memory,flip,delete --pace 20") for n in (1, 2, 3)),
            self.make("simulation", "gcc", Kind.UNTIMED, ["simulate", "SEED=2001"],
                      ["test/simulation/simulate"]),
            self.make("failover", "gcc", Kind.UNTIMED, ["simulate-failover", "SEED=501"],
                      ["test/simulation/failover/simulate"]),
            self.make("traffic-torture", "gcc", Kind.TIMED,
                      ["traffic-torture", "SEED=3", "TIME=300"],
                      ["test/traffic/torture/torture.py"])]

    def power(self) -> list[Job]:
        """Each procedure runs once. sample.py tries a few of its states with the other engine.
        The recorder is a preloaded library, which a sanitizer forbids."""
        def cuts(build: Build, *options: str) -> Job:
            return build.job(f"power-cuts-{build.name}", Kind.TIMED,
                             ["make", "power-cuts", *options], build.tools, reads=tests)

        tests = ["test/power/sample.py", "test/power/older_schema.py"]
        jobs = [cuts(self.gcc, *(["PROCEDURE=older_schema"] if self.root else []))]
        jobs[0].needs = [*jobs[0].needs, *map(self.gcc.release, self.plan.releases_of(tests[1]))]
        if self.root:  # The older releases are built only with the machine's engine.
            jobs.append(cuts(self.builds["gcc-dqlite"], "PROCEDURE=not older_schema"))
        return jobs

    def promises(self) -> list[Job]:
        run = f"{self.gcc.source}/test/promises/run"
        reads = ["test/promises/run", "test/promises/runner.py"]
        build = self.gcc.job("promises-build", Kind.COMPILING, [run, "build"], self.gcc.tools,
                             is_check=False)
        names = sorted(path.stem for path in self.top.glob("test/promises/*.patch"))
        return [self.gcc.job(f"promise-{name}", Kind.TIMED, [run, "test", name], build,
                             reads=[*reads, f"test/promises/{name}.patch"]) for name in names]


class Part(NamedTuple):
    checks: Callable[[Checks], list[Job]]
    setup: str  # The options of contrib/setup for this machine.


ROOT_SETUP = NEWEST_SETUP if HAS_DQLITE else "--roots"
TESTS_SETUP = "--tools --servers --clang"
FIRST_SETUP = "--check"
QUICK_SETUP = f"{TESTS_SETUP} --linters"
CI_SETUP = f"{TESTS_SETUP} {ROOT_SETUP}"

PARTS = {"linters": Part(Checks.all_linters, f"--check --clang {ROOT_SETUP}"),
         "gcc": Part(functools.partial(Checks.in_build, build="gcc"), TESTS_SETUP)}
if not HAS_DQLITE:
    PARTS["gcc-dqlite"] = Part(functools.partial(Checks.in_build, build="gcc-dqlite"),
                               f"--check {ROOT_SETUP}")
PARTS |= {
    "asan": Part(functools.partial(Checks.in_build, build="asan-dqlite"), f"--check {ROOT_SETUP}"),
    "tsan": Part(functools.partial(Checks.in_build, build="tsan"), TESTS_SETUP),
    "releases": Part(Checks.releases, f"--tools {ROOT_SETUP}"),
    "patroni": Part(Checks.patroni, "--patroni"),
    "galera": Part(Checks.galera, "--galera"),
    "sessions": Part(Checks.sessions, "--sessions"),
    "openapi": Part(Checks.openapi, "--check"),
    "tortures": Part(Checks.tortures, f"--tools {ROOT_SETUP}"),
    "power": Part(Checks.power, f"--tools {ROOT_SETUP}"),
    "promises": Part(Checks.promises, "--tools"),
}
ALL_PARTS = list(PARTS)
PARTS |= {
    "packages": Part(Checks.packages, "--tools --packaging --roots"),
    "machines": Part(Checks.machines, "--tools --packaging --roots --ansible"),
    "systems": Part(Checks.systems, "--check --roots"),
    "kernels": Part(Checks.kernels, "--tools --kernels"),
    "arm": Part(Checks.arm, "--check --roots --arm"),
}
if CODENAME == "bookworm":  # The tarball of a later Debian needs a later glibc.
    PARTS["old-libraries"] = Part(Checks.old_libraries, "--tools --servers --packaging")
RELEASE_PARTS = [name for name in PARTS if name not in ALL_PARTS]
