"""The packages and the checks of each level, and of each part of --all and --release."""
import functools
import platform
import re
from collections.abc import Callable, Sequence
from typing import NamedTuple

from builds import ONCE, Archive, Build
from jobs import Argument, Job, Kind
from plan import Plan
from run import N_CORES

CODENAME = platform.freedesktop_os_release().get("VERSION_CODENAME")
HAS_DQLITE = CODENAME == "trixie"  # Only Debian 13 has its checked version.
SYSTEMS = ("bookworm", "trixie", "forky")  # From old to new.
NEWEST_SETUP = "--tools --clang --linters"  # The options of contrib/setup for Debian 13.
TSAN_ONLY = "test/tsan/test_reports"  # Other builds don't list it.
C_FILES = ("*.c", "*.h")
TESTS_PER_GUEST = 30
# What Ubuntu's dpkg-buildflags adds to Debian's on each architecture.
UBUNTU_FLAGS = ("DEB_BUILD_OPTIONS=optimize=+lto", "DEB_LDFLAGS_APPEND=-Wl,-Bsymbolic-functions",
                "DEB_CPPFLAGS_APPEND=-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3",
                "DEB_CFLAGS_APPEND=-fno-omit-frame-pointer")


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
        self.builds = {"gcc": self.gcc}
        for kind in "asan", "tsan":
            self.builds[kind] = Build(archive, plan, kind, gcc=self.gcc)
        for kind in "gcc", "asan", "tsan":
            self.builds[f"{kind}-dqlite"] = Build(
                archive, plan, kind, self.root,
                self.builds.get("gcc-dqlite")) if self.root else self.builds[kind]

    def listed(self, name: str, build: str) -> list[Job]:
        return [self.builds[build].test(test) for test in self.tests if self.plan.has(name, test)]

    def in_build(self, build: str, of_older_releases: bool = False) -> list[Job]:
        """Returns what --all runs in BUILD."""
        names = [name for name, each in self.builds.items() if each is self.builds[build]]
        return [self.builds[build].test(test) for test in [*self.tests, TSAN_ONLY]
                if any(self.plan.runs_in(name, test) for name in names) and
                self.plan.needs_older_release(test) == of_older_releases and
                (test != TSAN_ONLY or build.startswith("tsan"))]

    def linters(self, newest: Build, since: str = "", fraction: float = 1) -> list[Job]:
        """The linters of the build NEWEST find more. Those of the machine see its engine's code.

        With the commit SINCE, the slow linters see only the files that differ from it. Those are
        the FRACTION of all C files.
        """
        def lint(name: str, build: Build, option: str, *reads: str) -> Job:
            job = build.job(name + ("-changed" if since else ""), Kind.COMPILING, [
                self.top / "contrib/lint", *(["--since", since] if since else []), option, "."],
                build.basics, reads=["contrib/lint", *reads])
            if since:
                job.part_of = (1 if option == "--scripts" else fraction, name)
            return job

        return [
            Job("includes", Kind.COMPILING, ["contrib/check-includes"], self.top,
                reads=[*C_FILES, "doc/architecture.md"]),
            Job("format", Kind.COMPILING, ["contrib/check-format"], self.top, reads=C_FILES),
            *([lint("lint-cowsql", self.gcc, "--engine", *C_FILES)]
              if newest.prefix else []),
            lint("lint-c", newest, "--c", *C_FILES),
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
            [self.archive.job], reads=())

    def install(self) -> Job:
        """The part of distcheck that needs no further build."""
        return self.gcc.job("install", Kind.COMPILING, [
            "sh", "-ec", 'make install DESTDIR="$0"; make uninstall DESTDIR="$0"; '
            '! find "$0" ! -type d | grep .', self.archive.work / "installed"], self.gcc.basics,
            reads=())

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

    def beside_core(self, with_tsan: bool) -> list[Job]:
        """Returns what CI may run. Each further build costs minutes, so a test gets only one."""
        return [*(self.builds[build].test(test) for test in self.tests
                  if (build := self.plan.build_in_ci(test))),
                *(self.in_build("tsan") if with_tsan else [])]

    def short_torture(self) -> Job:
        return self.make("torture-short", "gcc", Kind.TIMED, ["torture", "SEED=1", "TIME=40"])

    # -- Parts

    def all_linters(self) -> list[Job]:
        return [*self.linters(self.builds["asan-dqlite"]), self.distcheck(), self.install()]

    def releases(self) -> list[Job]:
        jobs = [job for name, build in self.builds.items() if name == build.name
                for job in self.in_build(name, of_older_releases=True)]
        if self.root:
            engines = self.builds["asan-dqlite"].make_test("test/upgrade/engines.py")
            engines.needs = [*engines.needs, self.gcc.basics]
            engines.env = {**engines.env, "LBSTATE_COWSQL_DAEMON": "../gcc/lbstated"}
            jobs.append(engines)
        return jobs

    @functools.cached_property
    def package_builds(self) -> list[Job]:
        work = self.archive.work
        new = Job("package", Kind.COMPILING,
                  ["contrib/package", work / "package", self.archive.file], self.top,
                  [self.archive.job], is_check=False)
        old = Job("package-previous", Kind.COMPILING,
                  ["contrib/package", "--previous", work / "package-previous"], self.top,
                  env=self.archive.history, is_check=False)
        return [new, old]

    def packages(self) -> list[Job]:
        work = self.archive.work
        reads = ["contrib/package", "contrib/package-*", "contrib/lab/packages.py", "doc/*",
                 "README.md", "contrib/haproxy/README.md"]
        return [Job(f"package-test-{codename}", Kind.TIMED, [
            "contrib/package-test", "--on", codename, "--systemd", "--previous",
            work / "package-previous", work / "package", work / f"package-test-{codename}"],
            self.top, self.package_builds, reads=reads)
            for codename in SYSTEMS[SYSTEMS.index(CODENAME) if CODENAME in SYSTEMS else 0:]]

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
                           "contrib/package-steps/*"])
                for path in sorted(self.top.glob("test/machines/*.py"))
                if "\ndef test_" in path.read_text()]

    def old_libraries(self) -> list[Job]:
        return [self.gcc.job("old-libraries", Kind.TIMED, [
            "make", "check-old-libraries", f"LBSTATE_PACKAGES={self.archive.work}/package"],
            self.gcc.tools, self.package_builds[0],
            reads=["test/tarball/old_libraries.py", "contrib/package"])]

    def systems(self) -> list[Job]:
        """Each has its own compilers, and its own tests with timers."""
        reads = ["contrib/source-test", "contrib/checks/*.py", "test/plan.toml",
                 *(file for job in self.first() for file in (job.test, f"{job.test}.c"))]
        return [Job(f"source-test-{codename}", Kind.ALONE, [
            "contrib/source-test", codename, self.archive.file, self.archive.work / "source-test"],
            self.top, [self.archive.job], reads=reads) for codename in (*SYSTEMS, "no-engine")]

    def kernels(self) -> list[Job]:
        """A sanitizer would make the emulated daemons too slow for their timers."""
        script = (self.top / "test/traffic/kernels/run").read_text()
        return [self.make(f"kernel-{codename}-{case}", "gcc", Kind.TIMED,
                          ["traffic-kernels", f"CODENAMES={codename}", f"CASES={case}"],
                          ["test/traffic/kernels/*",
                           *["test/traffic/sessions.py"] * (case == "sessions")])
                for codename in SYSTEMS[:2]
                for case in re.findall(r"^all_cases='(.*)'", script, re.M)[0].split()]

    def arm(self) -> list[Job]:
        """The build on Debian 13 differs in all that it can: the engine, the flags, the page size.
        Of its unit tests only those of the engine run, because emulation is slow."""
        return [*self.arm64("bookworm", "test/unit/"),
                *self.arm64("trixie", "test/unit/test_engine_", *UBUNTU_FLAGS),
                Job("armhf", Kind.COMPILING, [
                    self.top / "contrib/cross", "trixie", "armhf", "sh", "-ec",
                    'mkdir -p armhf; cd armhf; "$0" --host="$DEB_HOST_GNU_TYPE" "$@"; '
                    f"make -j{N_CORES}", self.archive.source / "configure", ONCE, "--enable-werror",
                    "CFLAGS=-O2"], self.archive.work, [self.archive.job], reads=["contrib/cross"])]

    def arm64(self, codename: str, prefix: str, *flags: str) -> list[Job]:
        """The unit tests that begin with PREFIX run. They use the objects of the packages."""
        cross: list[Argument] = [self.top / "contrib/cross", codename, "arm64"]
        folder = self.archive.work / f"arm64-{codename}"
        packages = Job(f"arm64-{codename}-package", Kind.COMPILING,
                       [*cross, "env", *flags, "contrib/package", folder, self.archive.file],
                       self.top, [self.archive.job], is_check=False)
        programs = Job(f"arm64-{codename}-test-programs", Kind.COMPILING, [
            *cross, "make", f"-j{N_CORES}", "-C", folder / self.archive.source.name, "check",
            "TESTS=", f"check_PROGRAMS=$(filter {prefix}%,$(test_programs))", "check_LTLIBRARIES=",
            "CPPFLAGS=", "CFLAGS=-O0", "LDFLAGS=-s -fno-lto -B/usr/libexec/mold"], self.top,
            [packages], is_check=False)

        def boot(name: str, need: Job, case: str, *tests: str) -> Job:
            return self.gcc.job(
                f"arm64-{codename}-{name}", Kind.UNTIMED,
                [f"{self.gcc.source}/test/arm/run", codename, folder, case, *tests],
                self.gcc.basics, need, reads=["test/arm/*", "contrib/cross", "contrib/package",
                                              *(f"{test}.c" for test in tests)])

        # One guest with all tests could exceed the time limit of a job.
        tests = [test for test in self.tests if test.startswith(prefix) and "." not in test]
        return [boot("cluster", packages, "cluster"),
                *(boot(f"units-{i // TESTS_PER_GUEST + 1}", programs, "units",
                       *tests[i:i + TESTS_PER_GUEST])
                  for i in range(0, len(tests), TESTS_PER_GUEST))]

    def patroni(self) -> list[Job]:
        return [self.builds["asan"].test("test/traffic/patroni.py")]

    def galera(self) -> list[Job]:
        return [self.builds["asan"].test("test/traffic/galera.py")]

    def sessions(self) -> list[Job]:
        return [self.builds["asan"].test("test/traffic/sessions.py")]

    def openapi(self) -> list[Job]:
        return [self.builds["asan"].test("test/openapi/tools.py")]

    def tortures(self) -> list[Job]:
        """They have no sanitizer, which would leave them fewer operations and faults in their time.
        The short tortures among the tests have one."""
        def torture(name: str, build: str, kind: Kind, arguments: str, *flags: str) -> Job:
            return self.make(name, build, kind, ["torture", *arguments.split(), *flags])

        return [
            # Without --pace, the clients take all that the machine has, and starve other tests.
            torture("torture", "gcc", Kind.ALONE, "SEED=1 TIME=180 NODES=3"),
            torture("torture-five", "gcc-dqlite", Kind.ALONE, "SEED=2 TIME=180 NODES=5"),
            *(torture(f"damage-{n}", "gcc-dqlite", Kind.TIMED, f"SEED={n} TIME=90 NODES={n}",
                      "TORTURE_FLAGS=--faults memory,flip,delete --pace 20") for n in (1, 2, 3, 5)),
            self.make("simulation", "gcc", Kind.UNTIMED, ["simulate", "SEED=2001"]),
            self.make("failover", "gcc", Kind.UNTIMED, ["simulate-failover", "SEED=501"]),
            self.make("traffic-torture", "gcc", Kind.TIMED,
                      ["traffic-torture", "SEED=3", "TIME=600"],
                      ["test/traffic/torture/torture.py"])]

    def power(self) -> list[Job]:
        """The recorder is a preloaded library, which a sanitizer forbids."""
        tests = ["test/power/sample.py", "test/power/older_schema.py"]
        return [build.job(f"power-cuts-{build.name}", Kind.TIMED, ["make", "power-cuts"],
                          build.tools, *map(build.release, self.plan.releases_of(tests[1])),
                          reads=tests)
                for build in dict.fromkeys([self.gcc, self.builds["gcc-dqlite"]])]

    def promises(self) -> list[Job]:
        run = f"{self.gcc.source}/test/promises/run"
        reads = ["test/promises/run", "test/promises/runner.py"]
        build = self.gcc.job("promises-build", Kind.COMPILING, [run, "build"], self.gcc.tools,
                             is_check=False)
        names = sorted(path.stem for path in self.top.glob("test/promises/*.patch"))
        return [*(self.gcc.job(f"promise-{name}", Kind.TIMED, [run, "test", name], build,
                               reads=[*reads, f"test/promises/{name}.patch"])
                  for name in names),
                self.gcc.job("promises-busy", Kind.ALONE, [run, "test", "--busy"], build,
                             reads=[*reads, "test/promises/*.patch"])]


class Part(NamedTuple):
    checks: Callable[[Checks], list[Job]]
    setup: str  # The options of contrib/setup for this machine.


ROOT_SETUP = NEWEST_SETUP if HAS_DQLITE else "--roots"
TESTS_SETUP = "--tools --servers --clang"
FIRST_SETUP = "--check"
QUICK_SETUP = f"{TESTS_SETUP} --linters"
CI_SETUP = f"{TESTS_SETUP} {ROOT_SETUP}"

PARTS = {"linters": Part(Checks.all_linters, f"--check --clang {ROOT_SETUP}")}
for name in ("gcc", "asan", "tsan"):
    PARTS[name] = Part(functools.partial(Checks.in_build, build=name), TESTS_SETUP)
    if not HAS_DQLITE:
        PARTS[f"{name}-dqlite"] = Part(functools.partial(Checks.in_build, build=f"{name}-dqlite"),
                                       f"--check {ROOT_SETUP}")
PARTS |= {
    "releases": Part(Checks.releases, f"--tools --clang {ROOT_SETUP}"),
    "patroni": Part(Checks.patroni, "--patroni --clang"),
    "galera": Part(Checks.galera, "--galera --clang"),
    "sessions": Part(Checks.sessions, "--sessions --clang"),
    "openapi": Part(Checks.openapi, "--check --clang"),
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
