"""contrib/check knows what a change concerns: CI runs those tests, and --all runs them again."""
import os
import re
import shutil
import subprocess

import pytest

import budget
import changed_code
import comments
import main
import work_folder
from check_parts import TOP, make_run, shell, small_plan
from kept import Kept
from sources import NEWEST_COUNT, Sources

FILES = {
    ".gitignore": "/build-check/\n",
    "bench/cells.py": "",
    "src/store/store.c": "",
    "src/store/store.h": "",
    "src/store/rules.nft": "",
    "src/store/README.md": "",
    "src/entity/record.h": "",
    "doc/guide.md": "",
    "doc/how-to/pair.md": "",
    "doc/local.mk": "",
    "test/README.md": "",
    "test/conftest.py": "",
    "test/x/a.py": "from helper import one\n",
    "test/x/helper.py": "open('doc/guide.md')\n",
    "test/y/helper.py": "",
    "test/x/b.sh": '. "$top/test/lib/test.bash"\n',
    "test/lib/test.bash": "",
    "test/unit/test_store.c": '#include "store/store.h"\n#include "test/unit/fixture.h"\n',
    "test/unit/fixture.h": "",
    "test/unit/records/cluster/test_other.c": "",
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


@pytest.mark.parametrize("file, expected", [
    ("src/records/cluster/a.c", ["records/cluster/test_a", "records/test_b", "records/test_c"]),
    ("src/records/a.c", ["records/test_b", "records/test_c"]),
    ("test/unit/records/cluster/fixture.h", ["records/cluster/test_a"])])
def test_ci_finds_the_tests_of_a_subfolder_and_of_its_parents(top, file, expected):
    names = ["records/test_b", "records/test_c", "records/cluster/test_a", "rules/test_d"]
    jobs = [shell(name, test=f"test/unit/{name}") for name in names]
    assert [job.name for job in budget.of_changes(jobs, [file], Sources(top))] == expected


@pytest.mark.parametrize("day, is_new", [(2, True), (3, False)])
def test_a_change_is_new_for_some_commits_or_hours(top, day, is_new):
    commit(top, "test/x/a.py", day=2)
    for _ in range(NEWEST_COUNT):
        commit(top, day=day)
    sources = Sources(top)
    assert sources.changed_since(sources.newest_commits()[-1]) == ["test/x/a.py"] * is_new


def run_all(top, chosen=("one", "two"), option="", failing="", plan=small_plan()):
    """Returns the tests that have run, the closing sentence, and the summary."""
    work = work_folder.prepare(top, {}, keeps_builds=False)
    kept = Kept(work / work_folder.RESULTS, Sources(top), plan, "system")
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
    ("src/store/store.c", "c"), ("src/entity/new.h", "abc"), ("doc/guide.md", "a"),
    ("test/x/helper.py", "a"), ("test/lib/test.bash", "b"), ("test/unit/test_store.c", "c"),
    ("test/unit/fixture.h", "c"), ("test/README.md", ""), ("bench/cells.py", ""),
    ("test/unit/local.mk", "c"), ("src/store/local.mk", "abc"), ("configure.ac", "abc"),
    ("test/unit/records/cluster/test_other.c", "")])
def test_all_runs_again_what_a_change_concerns(top, file, expected):
    run_all(top)
    (top / file).write_text("changed\n")
    assert run_all(top)[0] == expected


@pytest.mark.parametrize("file, expected", [
    ("src/store/rules.nft", "ac"), ("src/store/store.c", "c"), ("src/entity/record.h", "bc"),
    ("test/x/a.py", "")])
def test_a_job_with_a_subject_follows_only_that(top, file, expected):
    plan = small_plan(rest="[[subjects]]\njobs = ['a']\nfiles = ['*.nft']\n")
    run_all(top, plan=plan)
    (top / file).write_text("changed\n")
    assert run_all(top, plan=plan)[0] == expected


@pytest.mark.parametrize("script, file, text, expected", [
    ("", "src/store/store.c", "/* why */", ""),
    ("", "test/unit/fixture.h", "// why", ""),
    ("", "test/unit/test_store.c", FILES["test/unit/test_store.c"] + '// "convert"', ""),
    ("", "test/y/helper.py", "# why", ""),
    ("", "test/conftest.py", "# why", ""),
    ("", "src/store/rules.nft", "  # why\n", ""),
    ("", "src/store/rules.nft", "drop\n", "c"),
    ("", "src/entity/record.h", "/* A doc comment. */", "abc"),
    ("", "src/store/README.md", "new", ""),
    ("", "doc/how-to/pair.md", "new", ""),
    ("", "doc/local.mk", "new", "abc"),
    ("# See doc/how-to/pair.md.", "doc/how-to/pair.md", "new", ""),
    ("cat $top/doc/how-to/pair.md", "doc/how-to/pair.md", "new", "b"),
    ("cat $top/doc/how-to/pair.md", "doc/guide.md", "new", "a"),
    ("cat $top/doc/$1.md; run how-to/pair", "doc/how-to/pair.md", "new", "b"),
    ("cat $top/doc/$1.md; run how-to/pair", "doc/guide.md", "new", "a"),
    ("cat $top/doc/how-to/$1.md", "doc/how-to/pair.md", "new", "b"),
    ("cat $top/doc/*/*", "doc/how-to/pair.md", "new", "b"),
    ("find $top/doc", "doc/how-to/pair.md", "new", "b"),
    ("grep x $top/src/store/store.c", "src/store/store.c", "/* why */", "b"),
    ("cat $top/src/store/*.c", "src/store/store.c", "/* why */", "b"),
    ("cat $top/src/store/*.c", "src/store/README.md", "new", ""),
    ("cat $top/src/*/README.md", "src/store/README.md", "new", "b"),
    ("grep -r x 'src'", "src/store/rules.nft", "# why\n", "b")])
def test_a_document_or_comment_concerns_only_its_readers(top, script, file, text, expected):
    (top / "test/x/b.sh").write_text(script)
    run_all(top)
    hashes = Sources(top).build_hashes()
    (top / file).write_text(text)
    assert run_all(top)[0] == expected
    assert (Sources(top).build_hashes() != hashes) == ("c" in expected)


@pytest.mark.parametrize("reads, file, is_read", [
    (["*.h"], "test/unit/fixture.h", True), (["*.c"], "test/unit/fixture.h", False),
    (["*"], "doc/how-to/pair.md", True), (["*", "!*.md"], "doc/guide.md", False)])
def test_a_linter_reads_comments(top, reads, file, is_read):
    before = Sources(top).hash(reads)
    (top / file).write_text("/* why */")
    assert (Sources(top).hash(reads) != before) == is_read


@pytest.mark.parametrize("unread, is_read", [("!src/entity/*", True), ("!src/store/*", False)])
def test_a_part_of_a_named_folder_can_be_left_out(top, unread, is_read):
    (top / "test/x/b.sh").write_text("cp -r 'src' copy")
    assert ("src/store/store.c" in Sources(top).concerning(["test/x/b.sh", unread])) == is_read


@pytest.mark.parametrize("file, old, new, is_same", [
    ("a.c", "int a; /* x */\nint b;", "/* y\n z */\nint a;  // w\n\nint b;", True),
    ("a.c", "f(a, /* it's */\n  b); /* b's */", "f(a, b);", True),
    ("a.c", "#define A 1 /* x */ \\\n + 2\n", "#define A 1 + 2\n", True),
    ("a.c", "c = '\"'; /* \" */", "c = '\"';", True),
    ("a.c", "a/**/b", "ab", False),
    ("a.c", 's = "/* x */";', 's = "/* y */";', False),
    ("a.c", 's = "\\" // x";', 's = "\\" // y";', False),
    ("a.c", 's = "a b";', 's = "a  b";', False),
    ("a.c", "#define A\nint a;", "#define A int a;", False),
    ("a.c", "#define A(x)", "#define A (x)", False),
    ("a.c", "// x\nint a;", "// x \\\nint a;", False),
    ("a.c", "/* x */", "/* src/*.c */", False),
    ("a.c", "/* Falls through. */", "", False),
    ("a.h", "//generate-database:mapper a", "//generate-database:mapper b", False),
    ("src/entity/a.h", '/* db:"omit" */', '/* api:"x" */', False),
    ("test/golden/right/a/input.h", "/* x */", "/* y */", False),
    ("src/a.nft", "# x\ndrop\n", "drop\n    # y\n", True),
    ("src/a.nft", "drop # x\naccept\n", "drop\naccept # y\n", True),
    ("src/a.nft", "drop # x\naccept\n", "dropaccept\n", False),
    ("src/a.nft", "a \\\n# x\ndrop\n", "a \\\ndrop\n", False),
    ("test/a.nft", "# x\n", "# y\n", False),
    ("a.py", "a = 1  # x", "# y\na = 1", True),
    ("a.py", "a = '# x'", "a = '# y'", False),
    ("a.py", '"""Help."""', '"""Other help."""', False),
    ("a.py", "#!/bin/a\n", "#!/bin/b\n", False),
    ("a.sh", "# x", "# y", False)])
def test_only_comments_are_left_out_of_the_code(file, old, new, is_same):
    assert (comments.code(file, old.encode()) == comments.code(file, new.encode())) == is_same


def test_the_generator_reads_no_header_whose_comments_are_left_out():
    headers = [str(path.relative_to(TOP)) for folder in ("src", "test")
               for path in (TOP / folder).rglob("*.h")
               if b"\n//generate-database:" in path.read_bytes()]
    assert "src/entity/project.h" in headers
    assert [file for file in headers if comments.code(file, b"/* x */") != b"/* x */"] == []


CODE = '#include "old/a.h"\n#include <stdio.h>\n/* x */\nint a;\n'


@pytest.mark.parametrize("old, new, is_linted", [
    ("", "", False), ("/* x */", "/* y */", False), ("old/a.h", "new/b.h", False),
    ("int a", "int b", True), ("stdio", "stdlib", True), ("/* x */", "/* NOLINT */", True)])
@pytest.mark.parametrize("file", ["src/store/store.c", "src/entity/moved.c"])
def test_clang_tidy_sees_only_changed_code(top, file, old, new, is_linted):
    (top / "src/store/store.c").write_text(CODE)
    commit(top)
    (top / "src/store/store.c").unlink()
    (top / file).write_text(CODE.replace(old, new))
    assert changed_code.since(top, "HEAD") == [file] * is_linted
    commit(top)
    assert changed_code.since(top, "HEAD~") == [file] * is_linted


def test_lint_follows_moved_files_beyond_the_rename_limit(top, tmp_path):
    def git(*arguments):
        return subprocess.check_output(["git", *arguments], cwd=top, text=True).strip()

    def write(folder, word, comment=""):
        for name in "ab":
            (top / f"src/{folder}/{folder}_{name}.c").write_text(
                "".join(f"int {word * 9}{name * 9}{i};\n" for i in range(9)) + comment)

    def lint(*options):
        """Returns the files that would get the analyzer, and those that would get less."""
        lines = subprocess.check_output(
            ["bash", "contrib/lint", *options, "--c", tmp_path], cwd=top, text=True,
            env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "MAKEFLAGS": ""})
        return [[os.path.basename(word) for line in lines.splitlines() for word in line.split()
                 if word.endswith(".c") and ("analyzer" in line) == is_added]
                for is_added in (True, False)]

    (tmp_path / "Makefile").write_text("tidy: ; @echo '$(TIDY_FILES) $(TIDY_CHECKS)'\n")
    (tmp_path / "clang-tidy").symlink_to(shutil.which("false"))
    git("config", "diff.renameLimit", "1")
    write("store", "x")
    commit(top)
    (top / "contrib/checks").mkdir(parents=True)
    for name in ("changed_code.py", "comments.py"):
        shutil.copy(TOP / "contrib/checks" / name, top / "contrib/checks")
    (top / "contrib/lint").write_text(re.sub(
        "(?m)^(baseline|moves_since)=.*", rf"\1={git('rev-parse', 'HEAD')}",
        (TOP / "contrib/lint").read_text()))
    write("store", "y")
    commit(top)
    git("rm", "src/store/store_a.c", "src/store/store_b.c")
    write("entity", "y", "// moved\n")
    (top / "src/new.c").write_text("int added;\n")
    commit(top)
    assert lint() == [["new.c"], ["entity_a.c", "entity_b.c", "store.c"]]
    assert lint("--since", "HEAD~") == [["new.c"], []]
    (top / "src/entity/entity_a.h").write_text("int declared(void);\n")
    assert lint("--changed") == [[], ["entity_a.c"]]


HASHES = {"src/store/store.c": "1", "src/store/store.h": "1", "src/generate/main.c": "1"}
BUILT = {"gcc/store.o", "releases/one"}


@pytest.mark.parametrize("hashes, keeps_builds, left", [
    (HASHES, True, BUILT),
    (HASHES | {"src/store/store.c": "2"}, True, BUILT),
    (HASHES | {"test/unit/test_store.c": "1"}, True, BUILT),
    (HASHES | {"src/store/store.h": "2"}, True, {"releases/one"}),
    (HASHES | {"src/generate/main.c": "2"}, True, {"releases/one"}),
    ({file: "1" for file in HASHES if file != "src/store/store.c"}, True, {"releases/one"}),
    (HASHES, False, set())])
def test_builds_stay_unless_make_could_miss_the_edit(top, hashes, keeps_builds, left):
    work = work_folder.prepare(top, HASHES, True)
    for file in BUILT:
        (work / file).parent.mkdir()
        (work / file).touch()
    (work / "tree").symlink_to(top)
    (work / "results/one").touch()
    work_folder.prepare(top, hashes, keeps_builds)
    assert {file for file in BUILT if (work / file).exists()} == left
    assert (work / "results/one").exists() and (top / "doc/guide.md").exists()


def test_a_file_that_was_edited_during_a_run_is_newer_than_its_object(top):
    work = work_folder.prepare(top, HASHES, True)
    (work / "gcc-build.log").touch()
    os.utime(work / "gcc-build.log", (200, 200))
    os.utime(top / "src/store/store.c", (100, 100))
    work_folder.prepare(top, HASHES | {"src/store/store.c": "2"}, True)
    assert (top / "src/store/store.c").stat().st_mtime > 200


def test_a_foreign_link_is_replaced_and_its_folder_stays(top):
    (top / "build-check").symlink_to(top / "doc")
    assert work_folder.prepare(top, {}, False) != top / "doc"
    assert sorted(os.listdir(top / "doc")) == ["guide.md", "how-to", "local.mk"]


def test_a_result_is_not_kept_if_the_checkout_has_changed_meanwhile(top):
    work = work_folder.prepare(top, {}, keeps_builds=False)
    kept = Kept(work / work_folder.RESULTS, Sources(top), small_plan(), "system")
    job = shell("lint", "echo edited >doc/guide.md", top)
    assert main.run_parts(make_run(work, kept=kept), {"one": [job]}, ["one"], kept) == \
        "Missing on these sources: one (lint)."
