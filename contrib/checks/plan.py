"""Reads test/plan.toml: which test runs in which build, what it needs, and which may skip."""
import fnmatch
import pathlib
import tomllib

from jobs import Kind
from sources import matches

SETS = ("first", "core_gcc", "core_asan", "tsan", "unsanitized", "both_engines", "alone",
        "compiling", "untimed")


class Plan:
    def __init__(self, text: str) -> None:
        content = tomllib.loads(text)
        self.budget_s: int = 60 * content.pop("budget_minutes")
        self.choice_s: int = 60 * content.pop("choice_minutes")
        self.setup_s: int = 60 * content.pop("setup_minutes")
        self.releases: dict[str, list[str]] = content.pop("releases")
        self.reads: dict[str, list[str]] = content.pop("reads", {})
        self.subjects: list[dict[str, list[str]]] = content.pop("subjects", [])
        self.skips: list[dict[str, str]] = content.pop("skips", [])
        self.sets: dict[str, list[str]] = content
        assert sorted(self.sets) == sorted(SETS), f"the plan must have the lists {SETS}"
        assert all(skip["reason"] for skip in self.skips)

    def has(self, name: str, test: str) -> bool:
        return matches(self.sets[name], test)

    def releases_of(self, test: str) -> list[str]:
        """Returns the arguments of build-release for each release that TEST needs."""
        return [arguments for arguments, tests in self.releases.items() if matches(tests, test)]

    def read_by(self, test: str) -> list[str]:
        """Returns the patterns of the files that TEST reads without naming them."""
        return [pattern for pattern, tests in self.reads.items() if matches(tests, test)]

    def subject_of(self, job: str) -> list[str]:
        """Returns the patterns of the only files that the result of JOB depends on, or none."""
        return [pattern for subject in self.subjects if matches(subject["jobs"], job)
                for pattern in subject["files"]]

    def needs_older_release(self, test: str) -> bool:
        """The arguments for the previous release name no commit."""
        return any(not word.startswith("--") for word in " ".join(self.releases_of(test)).split())

    def kind(self, test: str) -> Kind:
        if self.has("alone", test):
            return Kind.ALONE
        if self.has("compiling", test):
            return Kind.COMPILING
        return Kind.UNTIMED if self.has("untimed", test) else Kind.TIMED

    def runs_in(self, build: str, test: str) -> bool:
        """Whether --all runs TEST in BUILD. A name without "-dqlite" has the machine's engine.
        CI runs the first level with gcc on each commit, so that is no reason here."""
        has_both = self.has("both_engines", test)
        is_sanitized = not self.has("unsanitized", test)
        return {
            "gcc": has_both or not is_sanitized or bool(self.releases_of(test)),
            "gcc-dqlite": has_both and not is_sanitized,
            "asan-dqlite": is_sanitized and (has_both or not self.releases_of(test)),
            "tsan": self.has("tsan", test),
        }[build]

    def build_in_ci(self, test: str) -> str:
        """Returns "" if CI never runs TEST. It builds one release, with the machine's engine."""
        if self.needs_older_release(test):
            return ""
        if self.has("unsanitized", test) or self.releases_of(test):
            return "gcc"
        return "asan-dqlite"

    def may_skip(self, test: str, text: str) -> bool:
        return any(skip["test"] == test and skip["text"] in text for skip in self.skips)

    def stale_patterns(self, top: pathlib.Path) -> list[str]:
        """Returns the patterns that match no file of the source folder TOP."""
        files = [str(path.relative_to(top)).removesuffix(".c") for path in top.glob("test/**/*")]
        patterns = [each for tests in [*self.sets.values(), *self.releases.values(),
                                       *self.reads.values()] for each in tests]
        patterns += [skip["test"] for skip in self.skips if "/" in skip["test"]]
        return [each for each in patterns if not fnmatch.filter(files, each.removeprefix("!"))]
