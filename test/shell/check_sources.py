"""contrib/check knows what a change concerns: CI runs those tests, and --all runs them again."""
import os
import shutil
import subprocess

import pytest

import budget
import main
import work_folder
from check_parts import make_run, shell, small_plan
from kept import Kept
from sources import NEWEST_COUNT, Sources

FILES = {
    ".gitignore": "/build-check/\n",
    "src/store/store.c": "",
    "doc/guide.md": "",
    "test/README.md": "",
    "test/conftest.py": "",
    "test/x/a.py": "from helper import one\n",
    "test/x/helper.py": "open('doc/guide.md')\n",
    "test/y/helper.py": "",
    "test/x/b.sh": '. "$top/test/lib/test.bash"\n',
    "test/lib/test.bash": "",
    "test/unit/test_store.c": "",
    "test/unit/fixture.h": "",
}
TESTS = ("test/x/a.py", "test/x/b.sh", "test/unit/test_store")


def commit(top, *files, day=1):
    for file in files:
        with (top / file).open("a") as text:
            print("# changed", file=text)
    date = f"2026-01-{day:02} 12:00:00 +0000"
    subprocess.run("git add -A && git -c user.name=a -c user.email=a@example.org "
                   "commit --quiet --allow-empty --no-gpg-sign -m a", shell=True, check=True,
                   cwd=top, env=os.environ | {"GIT_COMMITTER_DATE": date})


@pytest.fixture
def top(tmp_path):
    if not shutil.which("git"):
        pytest.skip("git is missing: contrib/setup installs it")
    for file, text in FILES.items():
        (tmp_path / "top" / file).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "top" / file).write_text(text)
    subprocess.run(["git", "init", "--quiet", tmp_path / "top"], check=True)
    commit(tmp_path / "top")
    return tmp_path / "top"


@pytest.mark.parametrize("files, expected", [
    (["test/x/a.py"], ["test/x/a.py"]),
    (["test/x/helper.py"], ["test/x/a.py"]),
    (["test/conftest.py"], ["test/x/a.py"]),
    (["doc/guide.md"], ["test/x/a.py"]),
    (["test/y/helper.py", "test/README.md"], []),
    (["test/lib/test.bash"], ["test/x/b.sh"]),
    (["test/unit/test_store.c"], ["test/unit/test_store"]),
    (["test/unit/fixture.h"], ["test/unit/test_store"]),
    (["src/store/store.c"], ["test/unit/test_store"]),
    (["test/x/a.py", "test/x/b.sh"], ["test/x/b.sh", "test/x/a.py"]),
])
def test_ci_finds_the_tests_of_a_change(top, files, expected):
    for file in files:
        commit(top, file)
    sources = Sources(top)
    jobs = budget.of_changes([shell(test, test=test) for test in TESTS],
                             sources.changed_since(sources.newest_commits()[-1]), sources)
    assert [job.test for job in jobs] == expected


@pytest.mark.parametrize("day, is_new", [(2, True), (3, False)])
def test_a_change_is_new_for_some_commits_or_hours(top, day, is_new):
    commit(top, "test/x/a.py", day=2)
    for _ in range(NEWEST_COUNT):
        commit(top, day=day)
    sources = Sources(top)
    assert sources.changed_since(sources.newest_commits()[-1]) == ["test/x/a.py"] * is_new


def run_all(top, chosen=("one", "two"), option="", failing=""):
    """Returns the tests that have run, the closing sentence, and the summary."""
    work = work_folder.prepare(top, "", keeps_builds=False)
    kept = Kept(work / work_folder.RESULTS, Sources(top), small_plan(), "system")
    run = make_run(work, kept=kept)
    if failing:
        (work / f"{failing}.fails").touch()
    build = shell("build", f"true {option}", work, is_check=False)
    a, b, c = (shell(name, f"touch {name}.ran; ! test -e {name}.fails", work, needs=[build],
                     reads=[test, f"{test}.c"]) for name, test in zip("abc", TESTS))
    closing = main.run_parts(run, {"one": [a, b], "two": [c]}, chosen, kept)
    return "".join(sorted(path.stem for path in work.glob("*.ran"))), closing, run.summary


def test_all_goes_on_where_it_stopped(top, capsys):
    assert run_all(top, ["one"], failing="b")[:2] == (
        "ab", "Missing on these sources: one (b), two (c). Of those, these have failed: b.")
    ran, closing, summary = run_all(top)
    assert (ran, closing) == ("bc", "No part is missing on these sources. UNSTABLE, because they "
                                    "have also failed on them: b.")
    assert summary.finish("")
    assert capsys.readouterr().out.splitlines()[-1] == "3 passed, 0 failed"
    assert run_all(top)[0] == ""
    assert run_all(top, option="--enable-other")[0] == "abc"


@pytest.mark.parametrize("file, expected", [
    ("src/store/store.c", "abc"), ("src/new.h", "abc"), ("doc/guide.md", "abc"),
    ("test/x/helper.py", "a"), ("test/lib/test.bash", "b"), ("test/unit/test_store.c", "c"),
    ("test/unit/fixture.h", "abc"), ("test/README.md", "")])
def test_all_runs_again_what_a_change_concerns(top, file, expected):
    run_all(top)
    (top / file).write_text("# changed\n")
    assert run_all(top)[0] == expected


@pytest.mark.parametrize("builds_hash, keeps_builds, stays", [
    ("a", True, True), ("b", True, False), ("a", False, False)])
def test_builds_stay_only_for_the_same_sources(top, builds_hash, keeps_builds, stays):
    work = work_folder.prepare(top, "a", True)
    (work / "gcc").mkdir()
    (work / "tree").symlink_to(top)
    (work / "results/one").touch()
    work_folder.prepare(top, builds_hash, keeps_builds)
    assert (work / "gcc").exists() == stays
    assert (work / "results/one").exists() and (top / "doc/guide.md").exists()


def test_a_foreign_link_is_replaced_and_its_folder_stays(top):
    (top / "build-check").symlink_to(top / "doc")
    assert work_folder.prepare(top, "a", False) != top / "doc"
    assert [path.name for path in (top / "doc").iterdir()] == ["guide.md"]


def test_a_result_is_not_kept_if_the_checkout_has_changed_meanwhile(top):
    work = work_folder.prepare(top, "", keeps_builds=False)
    kept = Kept(work / work_folder.RESULTS, Sources(top), small_plan(), "system")
    job = shell("lint", "echo edited >doc/guide.md", top)
    assert main.run_parts(make_run(work, kept=kept), {"one": [job]}, ["one"], kept) == \
        "Missing on these sources: one (lint)."
