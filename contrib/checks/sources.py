"""The files of a git checkout: which of them a test uses, their hash, and the newest changes."""
import fnmatch
import hashlib
import pathlib
import re
import subprocess
from collections.abc import Iterable, Sequence

# Each of these concerns only the jobs that name it. All other files concern all jobs.
SEPARATE = ("test/*.py", "test/*.md", "test/*.bash", "test/*.patch", "test/promises/run",
            "test/plan.toml", "test/times", "test/*.sh", "!test/simulation/*.sh",
            "contrib/checks/*", "contrib/lint", "contrib/package", "contrib/package-*",
            "contrib/lab/packages.py", "contrib/lab/machine*.py", "contrib/source-test",
            "test/unit/test_*.c", "test/integration/test_*.c")
SCRIPTS = (".py", ".sh", ".bash", ".patch")  # The head of a patch names its test.
NEWEST_HOURS = 12
NEWEST_COUNT = 20


def matches(patterns: Sequence[str], name: str) -> bool:
    """The last pattern that matches decides, and "!" leaves names out."""
    for pattern in reversed(patterns):
        if fnmatch.fnmatchcase(name, pattern.removeprefix("!")):
            return not pattern.startswith("!")
    return False


class Sources:
    """Files are named by their paths below TOP. Changes that aren't committed count, too."""

    def __init__(self, top: pathlib.Path) -> None:
        self.top = top
        listed = self.git("ls-files", "--cached", "--others", "--exclude-standard")
        self.hashes = {file: self.hash_file(file) for file in sorted(listed)
                       if (top / file).is_file()}
        self.separate = [file for file in self.hashes if matches(SEPARATE, file)]
        self.by_name: dict[str, list[str]] = {}
        for file in self.hashes:
            self.by_name.setdefault(file.rpartition("/")[2], []).append(file)
        self.common_hash = self.hash_files(set(self.hashes) - set(self.separate))
        self.named = {file: self.find_named(file) for file in self.hashes}

    def git(self, *arguments: str) -> list[str]:
        return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments],
                                       cwd=self.top, text=True).splitlines()

    def hash_file(self, file: str) -> str:
        path = self.top / file
        return hashlib.sha256(path.read_bytes()).hexdigest() + "x" * (path.stat().st_mode >> 6 & 1)

    def hash_files(self, files: Iterable[str]) -> str:
        return hashlib.sha256(
            repr([(file, self.hashes[file]) for file in sorted(files)]).encode()).hexdigest()

    def find_named(self, file: str) -> set[str]:
        """Returns the files that the script FILE imports or names, and maybe some more."""
        if not file.endswith(SCRIPTS):
            return set()
        text = (self.top / file).read_text(errors="replace")
        names = set(re.findall(r"[\w-]+\.(?:py|sh|bash|md|patch|yml|rules|conf)\b", text))
        if file.endswith(".py"):
            modules = re.findall(r"^ *(?:from|import) (\w+)", text, re.M)
            names |= {f"{module}.py" for module in modules}
        found = set(re.findall(r"\b(?:contrib|test)/[\w/-]+", text)) & self.hashes.keys()
        for name in names:
            same = self.by_name.get(name, [])
            beside = str(pathlib.PurePath(file).with_name(name))
            if name == "README.md":
                found.add(name)
            else:
                found.update([beside] if beside in same else same)
        return found

    def used_by(self, patterns: Sequence[str]) -> set[str]:
        """Returns the files that match PATTERNS, and those that they use in turn."""
        is_plain = not any(re.search(r"[*?\[!]", pattern) for pattern in patterns)
        todo = [file for file in (patterns if is_plain else self.hashes)
                if file in self.hashes and matches(patterns, file)]
        used: set[str] = set()
        while todo:
            if (file := todo.pop()) in self.hashes and file not in used:
                used.add(file)
                todo += self.named[file]
                if file.endswith(".py"):
                    todo += [f"{folder}/conftest.py" for folder in pathlib.PurePath(file).parents]
        return used

    def hash(self, patterns: Sequence[str]) -> str:
        """The hash of all files, without those SEPARATE ones that PATTERNS don't lead to."""
        return self.common_hash + self.hash_files(self.used_by(patterns) & set(self.separate))

    def has_commit(self, name: str) -> bool:
        return subprocess.run(["git", "rev-parse", "--verify", "--end-of-options",
                               f"{name}^{{commit}}"], cwd=self.top,
                              capture_output=True).returncode == 0

    def newest_commits(self) -> list[str]:
        """Returns the commits whose changes count as new, the newest first, and one before them."""
        lines = [line.split() for line in self.git("log", "--first-parent", "--format=%H %ct")]
        since = int(lines[0][1]) - NEWEST_HOURS * 3600
        n_recent = sum(int(time) >= since for _, time in lines)
        return [commit for commit, _ in lines[:max(n_recent, NEWEST_COUNT) + 1]]

    def changed_since(self, commit: str) -> list[str]:
        """Returns the changed files that still exist, the newest change first."""
        files = [*self.git("ls-files", "--others", "--exclude-standard"),
                 *self.git("diff", "--name-only", "HEAD"),
                 *self.git("log", "--first-parent", "--format=", "--name-only", f"{commit}..")]
        return [file for file in dict.fromkeys(files) if file in self.hashes]
