"""Reads test/plan.toml: which test runs at which level, and which may skip."""
import fnmatch
import pathlib
import tomllib
from collections.abc import Iterable

SETS = ("first", "asan", "tsan", "older_releases", "unsanitized", "without_tsan", "waiting",
        "slow")


class Plan:
    def __init__(self, text: str) -> None:
        content = tomllib.loads(text)
        self.skips: list[dict[str, str]] = content.pop("skips", [])
        self.sets: dict[str, list[str]] = content
        assert sorted(self.sets) == sorted(SETS), f"the plan must have the lists {SETS}"
        assert all(skip["reason"] for skip in self.skips)

    def has(self, name: str, test: str) -> bool:
        """Whether the list NAME has TEST. The last pattern that matches decides."""
        for pattern in reversed(self.sets[name]):
            if fnmatch.fnmatchcase(test, pattern.removeprefix("!")):
                return not pattern.startswith("!")
        return False

    def can_run(self, kind: str, test: str) -> bool:
        """Whether a build of KIND (gcc, asan or tsan) can find errors with TEST."""
        if kind == "gcc":
            return True
        return not self.has("unsanitized", test) and not self.has("older_releases", test) and \
            (kind == "asan" or not self.has("without_tsan", test))

    def runs_in_ci(self, kind: str, test: str) -> bool:
        """gcc takes what no sanitizer takes, so a new test runs without an entry."""
        if kind != "gcc":
            return self.has(kind, test) and self.can_run(kind, test)
        if self.has("older_releases", test):
            return False
        return self.has("first", test) or \
            not (self.runs_in_ci("asan", test) or self.runs_in_ci("tsan", test))

    def in_order(self, tests: Iterable[str]) -> list[str]:
        """The slow tests come first, so that none of them runs alone at the end."""
        slow = self.sets["slow"]
        return sorted(tests, key=lambda test: slow.index(test) if test in slow else len(slow))

    def may_skip(self, test: str, text: str) -> bool:
        return any(skip["test"] == test and skip["text"] in text for skip in self.skips)

    def stale_patterns(self, top: pathlib.Path) -> list[str]:
        """Returns the patterns that match no file of the source folder TOP."""
        files = [str(path.relative_to(top)).removesuffix(".c") for path in top.glob("test/**/*")]
        patterns = [pattern for name in SETS for pattern in self.sets[name]]
        patterns += [skip["test"] for skip in self.skips if "/" in skip["test"]]
        return [each for each in patterns if not fnmatch.filter(files, each.removeprefix("!"))]
