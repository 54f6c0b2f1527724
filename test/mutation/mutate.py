"""Makes small changes to a copy of src/, and shows which of them the tests catch (README.md)."""
import argparse
import difflib
import signal
import sys
from collections import defaultdict
from pathlib import Path

import changes
import folders
from changes import Change
from folders import TOP, Refusal
from tree import SELF_CONTAINED, BuildFailure, Outcome, Tree

# A test may take so many times its unchanged time, and so many seconds more.
LIMIT_FACTOR = 3
LIMIT_MARGIN_S = 15
# A test that names the changed file runs before the others, unless it is so many times slower.
LIKELY_FACTOR = 20


def folder_of(path: str) -> str:
    return str(Path(path).parent.relative_to("src"))


def files_of(table: folders.Table, name: str) -> list[str]:
    """NAME is a folder of src/, or a C file."""
    if name.endswith(".c"):
        path = f"src/{name.removeprefix('src/')}"
        if not (TOP / path).is_file():
            raise Refusal(f"There is no file {path}")
        return [path]
    return [str(file.relative_to(TOP)) for folder in folders.with_subfolders(table, name)
            for file in (TOP / "src" / folder).glob("*.c")]


def changes_in(table: folders.Table, names: list[str]) -> list[Change]:
    paths = {path for name in names for path in files_of(table, name)}
    return [c for path in sorted(paths) for c in changes.find(path, (TOP / path).read_text())]


def named_changes(table: folders.Table, name: str) -> list[Change]:
    """NAME is that of a change, or FILE:LINE for all changes of a line."""
    prefix = f"src/{name.removeprefix('src/')}:"
    found = [c for c in changes_in(table, [name.split(":")[0]]) if f"{c.name}:".startswith(prefix)]
    if not found:
        raise Refusal(f"There is no change {name}")
    return found


def diff(change: Change) -> str:
    text = (TOP / change.path).read_text()
    lines = difflib.unified_diff(text.splitlines(), change.apply(text).splitlines(), n=1)
    return "\n".join(f"    {line}" for line in list(lines)[3:])


def is_about(test: str, path: str) -> bool:
    source = TOP / (test if Path(test).suffix else f"{test}.c")
    header = Path(path).relative_to("src").with_suffix(".h")
    return Path(path).stem in Path(test).stem or f'"{header}"' in source.read_text()


class Judge:
    """Runs the tests of a change's folder, and of the folders above it."""

    def __init__(self, tree: Tree, table: folders.Table, only: list[str]) -> None:
        self.tree = tree
        self.table = table
        self.tests = folders.matching(tree.tests(), only)
        self.seconds: dict[str, dict[str, float]] = {}  # By folder and test.
        self.catchers: dict[str, set[str]] = defaultdict(set)  # By file.

    def check_unchanged(self, folder: str) -> None:
        if folder not in self.seconds:
            tests = folders.matching(self.tests, [
                pattern for each in folders.with_parents(self.table, folder)
                for pattern in self.table[each]])
            self.seconds[folder] = self.tree.measure(tests) if tests else {}
        if not self.seconds[folder]:
            raise Refusal(f"No test of {folder} runs here")

    def ordered_tests(self, path: str) -> list[tuple[str, float]]:
        def cost(entry: tuple[str, float]) -> float:
            test, seconds = entry
            is_likely = test in self.catchers[path] or is_about(test, path)
            return seconds / LIKELY_FACTOR if is_likely else seconds

        return sorted(self.seconds[folder_of(path)].items(), key=cost)

    def find_catcher(self, change: Change) -> str | None:
        """Says which test catches CHANGE, and how. BuildFailure: it doesn't compile."""
        has_tools = False
        with self.tree.changed(change):
            for test, seconds in self.ordered_tests(change.path):
                if not has_tools and not SELF_CONTAINED.fullmatch(test):
                    self.tree.make("test-tools")
                    has_tools = True
                limit_s = round(LIMIT_FACTOR * seconds + LIMIT_MARGIN_S)
                if self.tree.test(test, limit_s) in (Outcome.PASSED, Outcome.SKIPPED):
                    continue
                # A busy machine or a race must not count as a catch.
                outcome = self.tree.test(test, 2 * limit_s)
                if outcome in (Outcome.FAILED, Outcome.TIMED_OUT):
                    self.catchers[change.path].add(test)
                    return f"{test} {outcome.value}"
                print(f"    {test} failed only once, which doesn't count")
        return None


def print_share(title: str, results: list[bool]) -> None:
    print(f"{title}: {sum(results)} of {len(results)} caught ({sum(results) / len(results):.0%})")


def print_summary(results: dict[Change, bool]) -> None:
    print()
    for change, is_caught in results.items():
        if not is_caught:
            print(f"survived: make mutate CHANGE={change.name}")
    for folder in sorted({folder_of(change.path) for change in results}):
        print_share(folder, [v for c, v in results.items() if folder_of(c.path) == folder])
    print_share("all", list(results.values()))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--copy", type=Path, required=True, help="the folder of the copy")
    parser.add_argument("--configure", default="", help="the arguments of its configure")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=20)
    parser.add_argument("--change", action="append", help="this change in place of a sample")
    parser.add_argument("--only", action="append", help="a pattern that the tests must match")
    parser.add_argument("folders", nargs="*", help="folders or C files of src/; all by default")
    arguments = parser.parse_args()
    if arguments.count < 1:
        parser.error("the count must be at least 1")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    table = folders.read_table()
    if arguments.change:
        candidates = [c for name in arguments.change for c in named_changes(table, name)]
        count = len(candidates)
    else:
        found = changes_in(table, arguments.folders or list(table))
        candidates, count = changes.shuffled(found, arguments.seed), arguments.count
        print(f"seed {arguments.seed}: {min(count, len(found))} of {len(found)} possible changes")

    tree = Tree(arguments.copy, arguments.configure)
    print(f"building a copy in {tree.folder}")
    tree.prepare()
    judge = Judge(tree, table, arguments.only or ["*"])
    for change in candidates[:count]:
        judge.check_unchanged(folder_of(change.path))

    results: dict[Change, bool] = {}
    for change in candidates:
        if len(results) == count:
            break
        # The substitute for a change that didn't compile can be in a further folder.
        judge.check_unchanged(folder_of(change.path))
        print(f"\n[{len(results) + 1}/{count}] {change.name}\n{diff(change)}")
        try:
            catcher = judge.find_catcher(change)
        except BuildFailure:
            print("    doesn't compile, and doesn't count")
            continue
        print(f"    caught: {catcher}" if catcher else "    SURVIVED")
        results[change] = catcher is not None
    if not results:
        raise Refusal("There is no change that compiles")
    print_summary(results)


if __name__ == "__main__":
    sys.stdout = open(sys.stdout.fileno(), "w", buffering=1, closefd=False)
    # As an exception, a signal also ends the test that runs.
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda caught, _: sys.exit(128 + caught))
    try:
        main()
    except Refusal as refusal:
        sys.exit(str(refusal))
