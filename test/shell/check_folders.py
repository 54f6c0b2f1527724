"""The table test/folders fits the tree."""
import subprocess
import sys

import folders
from folders import TOP

TABLE = folders.read_table()


def as_test(path):
    """Returns the name that make has for the test in PATH."""
    return str(path.relative_to(TOP)).removesuffix(".c")


def all_tests():
    programs = [*TOP.glob("test/**/test_*.c"), *TOP.glob("test/fuzz/fuzz_*.c"),
                TOP / "test/conformance/conformance.c"]
    scripts = [path for path in [*TOP.glob("test/**/*.sh"), *TOP.glob("test/*/*.py")]
               if path.stat().st_mode & 0o100 or "\ndef test_" in path.read_text()]
    return [as_test(path) for path in programs + scripts]


def run(folder, tests):
    return subprocess.run([sys.executable, "-B", folders.__file__, folder], input="\n".join(tests),
                          capture_output=True, text=True, check=False)


def test_each_folder_has_a_row():
    # A build in the source folder makes hidden ones.
    paths = [path.relative_to(TOP / "src") for path in TOP.glob("src/**/*") if path.is_dir()]
    assert set(TABLE) == {str(path) for path in paths if not path.name.startswith(".")}
    assert [folder for folder, patterns in TABLE.items() if not patterns] == []


def test_each_pattern_matches_a_test():
    tests = all_tests()
    assert [p for row in TABLE.values() for p in row if not folders.matching(tests, [p])] == []


def test_each_unit_test_belongs_to_a_folder():
    tests = folders.matching(all_tests(), ["unit/*", "fuzz/*"])
    listed = folders.matching(tests, [pattern for row in TABLE.values() for pattern in row])
    assert tests and set(tests) - set(listed) == set()


def test_a_folder_has_the_tests_of_its_subfolders():
    tests = ["test/unit/test_api_route", "test/unit/test_api_ticket", "test/unit/test_base"]
    assert run("api", tests).stdout.split() == tests[:2]
    assert run("src/api/relay/", tests).stdout.split() == tests[1:2]


def test_a_subfolder_has_its_parents_and_no_namesake():
    assert folders.with_parents(TABLE, "ctl/commands/cluster") == [
        "ctl", "ctl/commands", "ctl/commands/cluster"]


def test_an_unknown_folder_gets_the_known_ones():
    result = run("rule", [])
    assert (result.returncode, result.stdout) == (1, "")
    assert result.stderr == f"'rule' isn't a folder of src/. The folders are: {', '.join(TABLE)}\n"
