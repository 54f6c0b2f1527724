"""The table test/folders: which tests belong to a folder of src/.

As a program, it prints those tests of its standard input that belong to the folder in its argument,
or to a subfolder.
"""
import sys
from collections.abc import Iterable
from fnmatch import fnmatchcase
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]

Table = dict[str, list[str]]


class Refusal(Exception):
    """The work can't go on. The text is for the user."""


def read_table() -> Table:
    table: Table = {}
    patterns: list[str] = []
    for line in (TOP / "test/folders").read_text().splitlines():
        for word in line.partition("#")[0].split():
            if word.endswith(":"):
                patterns = table.setdefault(word[:-1], [])
            else:
                patterns.append(word)
    return table


def with_subfolders(table: Table, name: str) -> list[str]:
    folder = name.removeprefix("src/").rstrip("/")
    if folder not in table:
        raise Refusal(f"'{name}' isn't a folder of src/. The folders are: {', '.join(table)}")
    return [other for other in table if f"{other}/".startswith(f"{folder}/")]


def with_parents(table: Table, folder: str) -> list[str]:
    return [other for other in table if f"{folder}/".startswith(f"{other}/")]


def matching(tests: Iterable[str], patterns: list[str]) -> list[str]:
    """TESTS are named as make names them, such as test/unit/test_base."""
    return [test for test in tests if any(fnmatchcase(test, f"test/{p}") for p in patterns)]


def main(name: str) -> None:
    table = read_table()
    patterns = [pattern for folder in with_subfolders(table, name) for pattern in table[folder]]
    tests = matching(sys.stdin.read().split(), patterns)
    if not tests:
        raise Refusal(f"This build has no test of {name}")
    print(*tests, sep="\n")


if __name__ == "__main__":
    try:
        main(sys.argv[1])
    except Refusal as refusal:
        sys.exit(str(refusal))
