"""contrib/check counts each failure and each void scenario, and accepts only the known skips."""
import os
import re
import subprocess
import sys

import pytest

import results
from check_parts import TOP, make_run, shell, small_plan
from jobs import Kind
from times import Times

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


@pytest.mark.parametrize("log, status, expected", [
    (CMOCKA, 1, (1, 1, ["c"])),
    (CMOCKA.replace("] Running", "] tests: Running") * 2, 1, (2, 2, ["c", "c"])),
    (TWO_OF_THREE + "[  ERROR   ] c\n", 1, (2, 1, [])),
    (TWO_OF_THREE, 0, (2, 1, [])),
    (TWO_OF_THREE + "[       OK ] c\nLeakSanitizer\n", 1, (3, 1, [])),
    ("PASSED is only a word here\n", 0, (1, 0, [])),
    ("", 99, (0, 1, [])),
    ("needs root\n\n", 77, (0, 0, ["needs root"])),
    ("a.py \nSCENARIO void: a: late\nSCENARIO passed: a\nSCENARIO passed: b\n", 0,
     (1, 0, [], 3, ["a: late"])),
], ids=["cmocka", "two groups", "set-up", "early exit", "leak", "script", "error", "skip",
        "void"])
def test_count(log, status, expected):
    assert results.count(log, status) == results.Result(*expected)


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
    result = results.count(done.stdout, status)
    assert (result.n_passed, result.n_failed, len(result.skips)) == expected


def test_excerpt_shows_the_first_cause():
    log = "\n".join(["noise"] * 500 + ["E   assert 1 == 2"] + ["noise"] * 500)
    assert results.excerpt(log, 12).splitlines().index("E   assert 1 == 2") == 4
    assert results.excerpt("a\nb\nc", 2) == "b\nc"


@pytest.mark.parametrize("name, script, is_strict, counts", [
    ("step", "true", True, (1, 0, 0)),
    ("step", "false", False, (0, 1, 0)),
    ("step", "kill -9 $$", False, (0, 1, 0)),
    ("step", "echo no disk; exit 77", False, (0, 0, 1)),
    ("step", "echo no disk; exit 77", True, (0, 1, 0)),
    ("known", "echo no disk; exit 77", True, (0, 0, 1)),
    ("known", "echo no tool; exit 77", True, (0, 1, 0)),
])
def test_job_and_its_skip(tmp_path, name, script, is_strict, counts):
    run, job = make_run(tmp_path, small_plan(), is_strict), shell(name, script, tmp_path)
    run.add([job])
    assert run.wait(job) == (counts[0] == 1)
    result = run.summary.results[job]
    assert (result.n_passed, result.n_failed, len(result.skips)) == counts


@pytest.mark.parametrize("n_passed, last_line", [(19, "1 passed, 0 failed"),
                                                 (18, "1 passed, 1 failed")])
def test_over_five_percent_of_void_scenarios_fail_a_run(tmp_path, capsys, n_passed, last_line):
    run = make_run(tmp_path)
    run.add([shell("a", "echo 'SCENARIO void: move: n1 was held up'; "
                   f"yes 'SCENARIO passed: move' | head -n {n_passed}", tmp_path)])
    run.wait()
    assert run.summary.finish("") == last_line.endswith(" 0 failed")
    lines = capsys.readouterr().out.splitlines()
    assert "void: a: move: n1 was held up" in lines and lines[-1] == last_line


def test_a_failed_build_fails_the_run_and_starts_no_test(tmp_path, capsys):
    run, build = make_run(tmp_path), shell("build", "false", tmp_path, is_check=False)
    run.add([shell("a", "touch a", tmp_path, needs=[build]), shell("b", "true", tmp_path)])
    run.wait()
    assert not run.summary.finish("") and not (tmp_path / "a").exists()
    assert capsys.readouterr().out.splitlines()[-1] == "1 passed, 1 failed"


def test_only_an_optional_job_is_dropped_at_the_deadline(tmp_path):
    run = make_run(tmp_path)
    core, late = shell("core", "true", tmp_path), shell("late", "true", tmp_path)
    run.add([core], [late], deadline_s=1)
    run.wait()
    assert (list(run.summary.results), run.dropped) == ([core], [late])


def test_the_measured_time_includes_a_daemon(tmp_path):
    (tmp_path / "daemon.py").write_text("import time\nwhile time.process_time() < 0.5: pass")
    run = make_run(tmp_path)
    run.add([shell("a", f"({sys.executable} daemon.py & echo $! >pid); "
                   'while kill -0 "$(cat pid)"; do sleep 0.1; done', tmp_path)])
    run.wait()
    assert Times.read(run.measured_file).entries["a"].cpu_s >= 0.5


def test_a_build_of_a_few_test_programs_is_not_measured(tmp_path):
    run = make_run(tmp_path)
    run.add([shell(name, "echo built", tmp_path, is_check=False, programs=["a"] * n_programs)
             for name, n_programs in (("product", 0), ("few", 3), ("many", 300))])
    run.wait()
    assert set(Times.read(run.measured_file).entries) == {"product", "many"}


def test_a_daemon_that_a_job_leaves_is_killed(tmp_path):
    run = make_run(tmp_path)
    run.add([shell("a", "setsid sleep 100000 & echo $! >pid", tmp_path)])
    run.wait()
    assert not os.path.exists(f"/proc/{int((tmp_path / 'pid').read_text())}")


def test_stop_ends_all_processes_of_a_job(tmp_path):
    os.mkfifo(tmp_path / "fifo")
    run = make_run(tmp_path)
    run.begin(shell("step", "sleep 100000 >fifo & wait", tmp_path, kind=Kind.UNTIMED))
    with (tmp_path / "fifo").open() as held_by_sleep:
        run.stop()
        assert held_by_sleep.read() == ""
    assert run.summary.results == {}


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


def test_a_debian_root_needs_no_engine_of_the_machine(packages):
    assert packages("--roots", offers="") == {"git", "debootstrap", "debian-archive-keyring"}


@pytest.mark.parametrize("user, prefix", [(0, ""), (1000, "sudo: ")])
@pytest.mark.parametrize("command", ["contrib/demo", "contrib/check --all gcc"])
def test_a_system_without_a_checked_engine_uses_debian_13(tmp_path, command, user, prefix):
    """As on Ubuntu 24.04, apt has only an old dqlite, and /etc/debian_version has no number."""
    def script(name, text):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)

    for name in ("contrib/check", "contrib/demo", "contrib/setup", "contrib/debian-root.sh",
                 "src/engine/versions"):
        script(name, (TOP / name).read_text().replace("/etc/debian_version", "/dev/null"))
    for name, line in {"contrib/dqlite": 'echo "dqlite $*"; exit 5', "bin/dpkg-query": "exit 1",
                       "bin/apt-cache": "echo 'libdqlite-dev | 1.16.0-2 | universe'",
                       "bin/apt-get": "exit 1", "bin/id": f"echo {user}",
                       "bin/sudo": 'printf "sudo: "; exec "$@"'}.items():
        script(name, f"#!/bin/sh\n{line}\n")
    result = subprocess.run(command.split(), cwd=tmp_path, capture_output=True, text=True,
                            env=os.environ | {"PATH": f"{tmp_path}/bin:{os.environ['PATH']}"})
    assert (result.returncode, result.stderr) == (5, "")
    assert result.stdout.splitlines()[-1] == f"{prefix}dqlite --run {command}"


@pytest.mark.parametrize("mirror", ["file:/mirror/", ""], ids=["mirror", "none"])
def test_a_guest_needs_the_machines_mirror(tmp_path, mirror):
    (tmp_path / "apt-get").write_text(f'#!/bin/sh\n[ "$1" != indextargets ] || echo {mirror}\n')
    (tmp_path / "apt-get").chmod(0o755)
    result = subprocess.run(
        ["bash", "-c", 'top=$0; . "$top/contrib/debian-guest.sh"; prepare_apt trixie amd64', TOP],
        cwd=tmp_path, capture_output=True, text=True,
        env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    if mirror:
        assert (result.returncode, result.stderr) == (0, "")
        assert (tmp_path / "sources").read_text().endswith(f"] {mirror} trixie main\n")
    else:
        assert result.returncode == 1 and "apt has no index of a Debian mirror" in result.stderr
