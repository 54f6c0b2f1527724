"""Each test runs where test/plan.toml promises, and CI keeps its budget."""
import os
import pathlib
import re
import subprocess

import pytest

import budget
import folders
import main
from builds import Archive, list_tests
from check_parts import TOP, shell, small_plan
from jobs import Kind, with_needs
from levels import PARTS, Checks
from plan import Plan
from schedule import estimate_s
from times import Time, Times

PLAN = Plan((TOP / "test/plan.toml").read_text())
TIMES = Times.read(TOP / "test/times")
USUAL_CHANGE = 0.05  # The fraction of all C files that the newest commits change.


def make_checks():
    """They have the tests of this build folder, and a root for dqlite as on Debian 12."""
    checks = Checks(Archive(TOP, pathlib.Path("/work"), {}), PLAN, has_dqlite=False)
    checks.tests = [test for test in list_tests(pathlib.Path.cwd()) if "/tsan/" not in test]
    return checks


@pytest.fixture(scope="module")
def checks():
    return make_checks()


def test_plan_names_only_tests_that_exist():
    assert small_plan(tsan=["test/gone.sh", "test/unit/*"]).stale_patterns(TOP) == ["test/gone.sh"]
    assert PLAN.stale_patterns(TOP) == []


def test_the_core_and_the_builds_fit_in_the_budget(checks):
    """CI can leave out only the tests beside the core."""
    core = checks.core("HEAD", USUAL_CHANGE)
    jobs = with_needs([*core, checks.gcc.tools, checks.builds["asan-dqlite"].tools])
    assert PLAN.budget_s <= 20 * 60
    assert PLAN.setup_s + estimate_s(TIMES, jobs) <= PLAN.budget_s
    unmeasured = [job for job in jobs if job.name not in TIMES.entries
                  and job.expected_cpu_s is None]
    assert len(unmeasured) <= 10 and all(job.test for job in unmeasured), \
        "run contrib/check --renew-times"


def test_the_core_has_the_first_level_an_upgrade_and_a_sanitized_cluster(checks):
    assert {job.name for job in checks.core("HEAD", USUAL_CHANGE)} > {
        *(job.name for job in checks.first()), "gcc/test/upgrade/previous_release.py",
        "asan-dqlite/test/integration/cluster.sh", "gcc/test/shell/check_plan.py", "lint-c",
        "lint-scripts"}


def test_the_hash_chooses_what_fits_in_the_budget(checks):
    def choose(commit):
        chosen = budget.fitting(core, budget.shuffled(others, commit), TIMES, budget_s)
        assert 0.75 * budget_s < estimate_s(TIMES, with_needs(core + chosen), chosen) <= budget_s
        return chosen

    core, others = checks.core("HEAD", USUAL_CHANGE), checks.beside_core()
    budget_s = PLAN.choice_s - PLAN.setup_s
    first, second = choose("a" * 40), choose("b" * 40)
    assert first == choose("a" * 40) and set(first) != set(second)


def test_more_tests_make_ci_no_longer():
    core, *others = jobs = [shell(f"j{i}") for i in range(1000)]
    times = Times({job.name: Time(10, 10) for job in jobs})
    assert budget.fitting([core], others[:100], times, 60) == others[:11]
    assert budget.fitting([core], others, times, 60) == others[:11]
    assert budget.fitting([core], others, times, 5) == []


@pytest.mark.parametrize("n_changed, expected", [
    (0, "o0 o1 o2 o3 o4 o5 o6 o7 o8"),
    (5, "c0 c1 c2 c3 c4 o0 o1 o2 o3"),
    (9, "c0 c1 c2 c3 c4 c5 c6 c7 c8"),
    (10, "c0 c1 c2 o0 c3 c4 c5 o1 c6")])
def test_changes_that_exceed_the_budget_leave_places_to_other_tests(n_changed, expected):
    core = [shell("core")]
    changed = [shell(f"c{i}") for i in range(n_changed)]
    others = [*changed, *core, *(shell(f"o{i}") for i in range(20))]
    times = Times({job.name: Time(10, 10) for job in others})
    assert [job.name for job in budget.choose(core, changed, others, times, 50)] == expected.split()


def test_ci_can_choose_each_test_but_those_of_older_releases(checks):
    assert {job.test for job in checks.beside_core()} == {
        test for test in checks.tests if not PLAN.needs_older_release(test)}


def test_all_runs_each_test_with_the_sanitizer_and_the_engines_of_the_plan(checks):
    builds = {test: set() for test in checks.tests}
    for job in [*checks.releases(), *(job for name in checks.builds
                                      for job in checks.in_build(name))]:
        builds.get(job.test, set()).add(job.name.partition("/")[0])
    for test, names in builds.items():
        has_both = PLAN.has("both_engines", test)
        is_plain = PLAN.has("unsanitized", test) or PLAN.releases_of(test) and not has_both
        assert ("gcc" if is_plain else "asan-dqlite") in names, test
        assert not has_both or "gcc" in names and names & {"asan-dqlite", "gcc-dqlite"}, test


def test_each_floor_of_lbtrafficd_has_real_traffic_under_the_sanitizer(checks):
    tests = folders.matching([job.test for job in checks.in_build("asan-dqlite")], ["traffic/*"])
    table = folders.read_table()
    floors = [name for name in folders.with_subfolders(table, "traffic") if name.count("/") == 1]
    assert floors and [name for name in floors if not folders.matching(tests, table[name])] == []


def test_each_case_of_the_kernels_runs(checks):
    script = (TOP / "test/traffic/kernels/run").read_text()
    assert {job.command[-1].removeprefix("CASES=") for job in checks.kernels()} == set(
        re.findall(r"^all_cases='(.*)'", script, re.M)[0].split())


def test_only_the_jobs_of_platforms_have_a_subject(checks):
    for name, part in PARTS.items():
        followed = {bool(PLAN.subject_of(job.name)) for job in part.checks(checks)}
        assert name == "packages" or followed == {name in ("arm", "kernels", "systems")}, name
    assert [pattern for subject in PLAN.subjects for pattern in subject["files"]
            if not any(TOP.glob(pattern.replace("/*.", "/**/*.")))] == []


def test_the_jobs_of_all_have_names_of_their_own(checks):
    jobs = with_needs(job for part in PARTS.values() for job in part.checks(checks))
    assert len({job.name for job in jobs}) == len(jobs)


@pytest.mark.parametrize("options, has_gcc, has_kernels, has_systems", [
    ("--all", True, False, False), ("--release", False, True, True),
    ("--all kernels", False, True, False), ("--release kernels gcc", True, True, False),
    ("--renew-times", True, False, False), ("--ci", False, False, False)])
def test_the_parts_for_a_release_are_a_level_of_their_own(monkeypatch, options, has_gcc,
                                                          has_kernels, has_systems):
    monkeypatch.setattr("sys.argv", ["check", *options.split()])
    parts = main.parse().parts
    assert [name in parts for name in ("gcc", "kernels", "systems", "packages", "machines")] == [
        has_gcc, has_kernels, *[has_systems] * 3]


def test_the_plan_has_the_documents_that_tests_in_c_read(checks):
    paths = [path for file in TOP.glob("test/*/local.mk")
             for path in re.findall(r"-D\w+=\S*srcdir\)/(\S*\.md)", file.read_text())]
    assert paths and set(paths) <= set(PLAN.reads)
    assert "doc/how-to/backup.md" in checks.gcc.test("test/integration/test_backup").reads


def test_a_release_is_built_before_its_test_begins(checks):
    needs = checks.builds["asan-dqlite"].test("test/upgrade/previous_release.py").needs
    assert [(job.name, job.kind) for job in needs] == [
        ("asan-dqlite-test-tools", Kind.COMPILING), ("release-previous-dqlite", Kind.COMPILING)]


def test_a_build_makes_only_the_programs_of_its_tests():
    gcc = make_checks().gcc
    with_needs([gcc.test("test/unit/test_base"), gcc.test("test/shell/man.sh")])
    assert gcc.programs.programs == ["test/unit/test_base"]
    tools = subprocess.check_output(
        ["make", "--silent", "--eval", "print: ; @echo $(check_PROGRAMS)", "print",
         gcc.basics.command[-1]], env=os.environ | {"MAKEFLAGS": ""}, text=True).split()
    assert "test/library/follow" in tools
    assert not {"test/torture/torture", "test/unit/test_base"} & set(tools)
