"""contrib/check counts each failure, runs each test somewhere, and accepts only the known skips."""
import os
import pathlib
import re
import subprocess
import sys
import threading

import pytest

import results
from builds import Archive, Build
from levels import Checks
from plan import SETS, Plan
from steps import Run, Stopped

TOP = pathlib.Path(__file__).resolve().parents[2]
PLAN = Plan((TOP / "test/plan.toml").read_text())

CMOCKA = """[==========] Running 3 test(s).
[ RUN      ] a
[       OK ] a
[ RUN      ] b
[  ERROR   ] --- 1 != 2
[  FAILED  ] b
[ RUN      ] c
[  SKIPPED ] c
[==========] 3 test(s) run.
[  PASSED  ] 1 test(s).
[  SKIPPED ] 1 test(s), listed below:
[  SKIPPED ] c
[  FAILED  ] 1 test(s), listed below:
[  FAILED  ] b
"""
TWO_OF_THREE = "[==========] Running 3 test(s).\n[       OK ] a\n[       OK ] b\n"


@pytest.mark.parametrize("log, verdict, expected", [
    (CMOCKA, "FAIL", (1, 1, ["c"])),
    (CMOCKA.replace("] Running", "] tests: Running") * 2, "FAIL", (2, 2, ["c", "c"])),
    (TWO_OF_THREE + "[  ERROR   ] c\n", "FAIL", (2, 1, [])),
    (TWO_OF_THREE, "PASS", (2, 1, [])),
    (TWO_OF_THREE + "[       OK ] c\nLeakSanitizer\n", "FAIL", (3, 1, [])),
    ("PASSED is only a word here\n", "PASS", (1, 0, [])),
    ("", "ERROR", (0, 1, [])),
    ("", "MISSING", (0, 1, [])),
    ("needs root\n\ntest/limit: 0.1 s, 0.0 + 0.0 s of processor time\nSKIP a.sh\n", "SKIP",
     (0, 0, ["needs root"])),
], ids=["cmocka", "two groups", "set-up", "early exit", "leak", "script", "error", "not run",
        "skip"])
def test_count(log, verdict, expected):
    assert results.count(log, verdict) == results.Result(*expected)


@pytest.mark.parametrize("cases, status, expected", [
    (["pass", "pytest.skip('no tool')", "pass"], 0, (2, 0, 1)),
    (["pytest.skip('no tool')", "sys.exit(77)"], 77, (0, 0, 2)),
    (["pass", "assert 1 == 2"], 1, (1, 1, 0)),
    (["sys.exit(0)"], 1, (0, 1, 0)),
    ([], 5, (0, 1, 0)),
], ids=["one skip", "only skips", "failure", "early exit", "no case"])
def test_count_of_a_real_pytest(tmp_path, cases, status, expected):
    (tmp_path / "conftest.py").write_text((TOP / "test/conftest.py").read_text())
    (tmp_path / "sample.py").write_text("import pytest, sys\n" + "".join(
        f"def test_{i}():\n    {body}\n" for i, body in enumerate(cases)))
    done = subprocess.run([sys.executable, "-B", "-m", "pytest", "-c", TOP / "test/pytest.ini",
                           "sample.py"], cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == status
    result = results.count(done.stdout, {0: "PASS", 77: "SKIP"}.get(status, "FAIL"))
    assert (result.n_passed, result.n_failed, len(result.skips)) == expected


def test_excerpt_shows_the_first_cause():
    log = "\n".join(["noise"] * 500 + ["E   assert 1 == 2"] + ["noise"] * 500)
    assert results.excerpt(log, 12).splitlines().index("E   assert 1 == 2") == 4
    assert results.excerpt("a\nb\nc", 2) == "b\nc"


def small_plan(**sets):
    return Plan("".join(f"{name} = {sets.get(name, [])}\n" for name in SETS) +
                "[[skips]]\ntest = 'known'\ntext = 'no disk'\nreason = 'why'\n")


def test_ci_runs_each_test_but_those_of_older_releases():
    plan = small_plan(first=["a*", "!ab"], asan=["a*", "b", "c"], tsan=["c", "d"],
                      unsanitized=["b"], older_releases=["e"])
    assert {test: [kind for kind in ("gcc", "asan", "tsan") if plan.runs_in_ci(kind, test)]
            for test in ("aa", "ab", "b", "c", "d", "e", "new")} == {
        "aa": ["gcc", "asan"], "ab": ["asan"], "b": ["gcc"], "c": ["asan", "tsan"], "d": ["tsan"],
        "e": [], "new": ["gcc"]}


def test_plan_names_only_tests_that_exist():
    assert small_plan(slow=["test/gone.sh", "test/unit/*"]).stale_patterns(TOP) == ["test/gone.sh"]
    assert PLAN.stale_patterns(TOP) == []


@pytest.mark.parametrize("name, script, is_strict, counts", [
    ("step", "true", True, (1, 0, 0)),
    ("step", "false", False, (0, 1, 0)),
    ("step", "echo no disk; exit 77", False, (0, 0, 1)),
    ("step", "echo no disk; exit 77", True, (0, 1, 0)),
    ("known", "echo no disk; exit 77", True, (0, 0, 1)),
    ("known", "echo no tool; exit 77", True, (0, 1, 0)),
])
def test_step_and_its_skip(tmp_path, name, script, is_strict, counts):
    run = Run(tmp_path, small_plan(), is_strict)
    assert run.check(name, ["sh", "-c", script], tmp_path) == (counts[0] == 1)
    run.stop()
    assert (run.n_passed, run.n_failed, len(run.skips)) == counts


def test_queues_have_their_niceness(tmp_path):
    run = Run(tmp_path, small_plan(), True)
    run.side_by_side(*[(n, [lambda n=n: run.check(f"n{n}", ["nice"], tmp_path)]) for n in (3, 0)])
    run.stop()
    assert [int((tmp_path / f"n{n}.log").read_text().split()[-1]) for n in (3, 0)] == \
        [min(os.nice(0) + 3, 19), os.nice(0)]


def test_stop_ends_all_processes_of_a_step(tmp_path):
    run = Run(tmp_path, small_plan(), True)
    os.mkfifo(tmp_path / "fifo")
    step = threading.Thread(target=pytest.raises, args=(
        Stopped, run.check, "step", ["sh", "-c", "sleep 100000 >fifo & wait"], tmp_path))
    step.start()
    with (tmp_path / "fifo").open() as held_by_sleep:
        run.stop()
        assert held_by_sleep.read() == ""
    step.join()
    with pytest.raises(Stopped):
        run.check("next", ["true"], tmp_path)
    assert (run.n_passed, run.n_failed) == (0, 0)


def test_queue_that_ends_early_leaves_no_other_waiting(tmp_path):
    def interrupt():
        raise Stopped

    run = Run(tmp_path, small_plan(), True)
    archive = Archive(run, TOP)
    made, never_made = Build(archive, "gcc"), Build(archive, "asan")
    made.has_ended.set()
    with pytest.raises(Stopped):
        Checks(archive).test([made, never_made], early=[interrupt])
    run.stop()
    was_released = never_made.has_ended.is_set()
    never_made.has_ended.set()  # Or a failure would hang.
    assert was_released


def test_a_build_makes_only_the_programs_of_its_tests(tmp_path):
    """It asks the Makefile of this build folder."""
    run = Run(tmp_path, small_plan(), True)
    build = Build(Archive(run, TOP), "asan", is_brief=True)
    run.stop()
    build.folder, build.tests = pathlib.Path.cwd(), ["test/unit/test_base"]
    programs = subprocess.check_output(
        ["make", "--silent", "--eval", "print: ; @echo $(check_PROGRAMS)", "print",
         *(each for each in build.make_arguments() if each != "check")],
        env=os.environ | {"MAKEFLAGS": ""}, text=True).split()
    assert [each for each in programs if each.startswith(("test/unit/", "test/simulation/"))] == [
        "test/unit/test_base"]
    assert "test/torture/torture" in programs


@pytest.fixture
def packages(tmp_path):
    """Returns the packages of contrib/setup on a system that has none installed. apt offers
    OFFERS, or else Debian 13's engine."""
    def ask(*groups, offers="libdqlite-dev=1.18.1-1"):
        lines = "".join(f"{each.replace('=', ' | ')} | main\n" for each in offers.split())
        for name, script in ("dpkg-query", "exit 1"), ("apt-cache", f"printf '{lines}'"):
            (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
            (tmp_path / name).chmod(0o755)
        return set(subprocess.check_output(
            [TOP / "contrib/setup", *groups, "--print"], text=True,
            env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}).split())
    return ask


@pytest.mark.parametrize("offers, expected", [
    ("libdqlite-dev=1.18.1-1 libllhttp-dev=9.2.1", {"libdqlite-dev", "libllhttp-dev"}),
    ("libdqlite-dev=1.18.7-1", {"libcowsql-dev", "libraft-dev", "node-llhttp"}),
], ids=["checked dqlite", "unchecked dqlite"])
def test_setup_chooses_by_what_apt_offers(packages, offers, expected):
    chosen = packages("--demo", offers=f"{offers} libcowsql-dev=1.15.9-2 libraft-dev=0.22.1-1+b2")
    assert {each for each in chosen if re.search("dqlite|cowsql|raft|llhttp", each)} == expected


def test_levels_install_only_what_they_need(packages):
    assert packages("--check") - packages("--demo") == \
        {"xz-utils", "mold", "python3-pytest", "openssl", "nftables", "iptables"}
    assert not packages("--packaging") & {"clang", "postgresql", "haproxy"}
    assert packages() > packages("--check")
