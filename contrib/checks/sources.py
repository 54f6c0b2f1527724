"""The files of a git checkout: which of them a test uses, their hash, and the newest changes."""
import fnmatch
import functools
import hashlib
import pathlib
import re
import subprocess
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import comments
from programs import Programs

DOCUMENTS = ("*.md", "doc/*", "!doc/local.mk")
# Each of these concerns only the jobs that name it, or that run a program which contains it. The
# code of all other files concerns all jobs. Among those are the generator and its inputs.
SEPARATE = (*DOCUMENTS, "src/*", "include/*", "!src/entity/*", "!src/generate/*", "!src/schema/*",
            "!src/*.mk", "!src/*.sh", "!src/*.in", "src/*.md",
            "test/*.[ch]", "!test/golden/*", "test/*/local.mk", "!test/lib/local.mk",
            "!test/*/*/local.mk", "test/*.py", "test/*.bash", "test/*.patch", "test/*.sh",
            "!test/simulation/*.sh", "test/promises/run", "test/arm/run",
            "test/traffic/kernels/run", "test/plan.toml", "test/times", "test/folders",
            "contrib/checks/*", "contrib/lint", "contrib/package", "contrib/package-*",
            "contrib/lab/*.py", "contrib/source-test", "bench/*", "!bench/local.mk",
            # Flags of the build put these into programs.
            "!test/simulation/hooks.h", "!test/tsan/descriptors.c")
# make tracks no header here, and no flag. So an edit of one of these makes the builds begin anew,
# as one of a file that isn't separate does.
BUILT_FROM = ("src/*", "include/*", "*.h", "*.mk", "!*.md", "contrib/checks/builds.py",
              "contrib/package")
SCRIPTS = ("*.py", "*.sh", "*.bash", "*.patch")  # The head of a patch names its test.
# Only the imports of these count as used. They name other files to build or lint them, or in their
# messages. Or their jobs list what they read.
TOOLS = ("autogen.sh", "bench/run", "contrib/check", "contrib/checks/*", "contrib/demo",
         "contrib/lint", "contrib/package", "contrib/package-steps/*", "contrib/setup",
         "contrib/tarball/make", "src/engine/check.sh", "src/engine/link.sh",
         "src/engine/names.sh", "test/integration/conftest.py",
         "test/promises/patches.py", "test/promises/runner.py", "test/upgrade/build-release")
# Comments and docstrings name files that aren't read, and a compiler's -I reads only code.
UNREAD = re.compile(r'^ *(#[^\n]*|""".*?""")$| -I\S+', re.M | re.S)
# A path with a slash, a quoted word, or README. "doc" before a variable doesn't count, because the
# script names its pages elsewhere, as in "how-to/backup".
PATH = re.compile(r"""(?<![\w./-])[\w.-]*/[\w./-]*(?![\w./-])(?!(?<=doc/)[${])|"""
                  r"""(?!['"]doc['"] / )['"][\w-]+['"]|\bREADME\b(?!\.md)""")
NEWEST_HOURS = 12
NEWEST_COUNT = 20


def matches(patterns: Sequence[str], name: str) -> bool:
    """The last pattern that matches decides, and "!" leaves names out."""
    for pattern in reversed(patterns):
        if fnmatch.fnmatchcase(name, pattern.removeprefix("!")):
            return not pattern.startswith("!")
    return False


def has_wildcard(pattern: str) -> bool:
    return bool(re.search(r"[*?\[!]", pattern))


def digest(value: object) -> str:
    return hashlib.sha256(repr(value).encode()).hexdigest()


def path_names(file: str) -> set[str]:
    """Returns the paths by which a script may read the document or source FILE, or its folder."""
    if not file.startswith(("doc/", "include/", "src/")) and not file.endswith(".md"):
        return set()
    paths = {file, file.removesuffix(".md")}
    if file.startswith(("doc/", "include/", "src/")):
        paths |= {str(folder) for folder in pathlib.PurePath(file).parents[:-1]}
    return paths | {path.removeprefix("doc/") for path in paths if path.count("/") > 1}


class File(NamedTuple):
    text_hash: str
    code_hash: str  # It is the same after an edit of a comment.
    script: str  # The lines in which a script may name the files that it uses.
    c_names: str  # The includes and the strings of a C file.


@functools.cache
def read(file: str, text: bytes, is_executable: bool) -> File:
    code = comments.code(file, text)
    script = ""
    if matches(SCRIPTS, file) or text.startswith(b"#!"):
        script = UNREAD.sub("", code.decode(errors="replace"))
    if matches(TOOLS, file):
        script = "\n".join(re.findall(r"^ *(?:from|import) \w+", script, re.M))
    c_names = comments.includes_and_strings(text) if file.endswith((".c", ".h")) else b""
    return File(digest((text, is_executable)), digest((code, is_executable)), script,
                c_names.decode(errors="replace"))


class Sources:
    """Files are named by their paths below TOP. Changes that aren't committed count, too."""

    def __init__(self, top: pathlib.Path) -> None:
        self.top = top
        listed = self.git("ls-files", "--cached", "--others", "--exclude-standard")
        self.files = {file: read(file, path.read_bytes(), bool(path.stat().st_mode & 0o100))
                      for file in sorted(listed) if (path := top / file).is_file()}
        self.by_name: dict[str, list[str]] = {}
        self.by_path: dict[str, list[str]] = {}  # How a script may name documents and sources.
        for file in self.files:
            self.by_name.setdefault(file.rpartition("/")[2], []).append(file)
            for path_name in path_names(file):
                self.by_path.setdefault(path_name, []).append(file)
        self.common_hash = digest([(file, each.code_hash) for file, each in self.files.items()
                                   if not matches(SEPARATE, file)])
        self.named = functools.cache(self.find_named)
        self.set_programs({})

    def set_programs(self, sources: Mapping[str, Sequence[str]]) -> None:
        """SOURCES has the source files of each program. Only a configured build knows them."""
        self.program_sources = sources
        self.programs = Programs(sources, {file: each.script or each.c_names
                                           for file, each in self.files.items()})

    def build_hashes(self) -> dict[str, str]:
        """Returns the hash of the code of each file that the builds depend on."""
        return {file: each.code_hash for file, each in self.files.items() if file.endswith(".c")
                or matches(BUILT_FROM, file) or not matches(SEPARATE, file)}

    def git(self, *arguments: str) -> list[str]:
        return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments],
                                       cwd=self.top, text=True).splitlines()

    def find_named(self, file: str) -> set[str]:
        """Returns the files that the script FILE imports or names, and maybe some more."""
        text = self.files[file].script
        names = set(re.findall(r"[\w-]+\.(?:py|sh|bash|md|patch|yml|rules|conf|[ch]|nft)\b", text))
        names |= {f"{module}.py" for module in re.findall(r"^ *(?:from|import) (\w+)", text, re.M)}
        found = set(re.findall(r"\b(?:contrib|test)/[\w/-]+", text)) & self.files.keys()
        for name in names:
            same = self.by_name.get(name, [])
            beside = str(pathlib.PurePath(file).with_name(name))
            if name == "README.md":
                found.update({name, beside} & set(same))
            else:
                found.update([beside] if beside in same else same)
        for path in PATH.findall(text):
            parts = path.strip("'\"/.").split("/")
            for first in range(len(parts)):
                found.update(self.by_path.get("/".join(parts[first:]), []))
        # Who reads a folder of sources doesn't read its READMEs without saying so.
        return found if ".md" in text else {
            name for name in found if not (name.startswith("src/") and name.endswith(".md"))}

    def matching(self, patterns: Sequence[str]) -> set[str]:
        return {file for file in (self.files if any(map(has_wildcard, patterns)) else patterns)
                if file in self.files and matches(patterns, file)}

    def used_by(self, patterns: Sequence[str]) -> set[str]:
        """Returns the files that match PATTERNS, and those that they use in turn."""
        todo = list(self.matching(patterns))
        used: set[str] = set()
        while todo:
            if (file := todo.pop()) in self.files and file not in used:
                used.add(file)
                todo += self.named(file)
                if file.endswith(".py"):
                    todo += [f"{folder}/conftest.py" for folder in pathlib.PurePath(file).parents]
        unread = [pattern[1:] for pattern in patterns if pattern.startswith("!")]
        return {file for file in used if not matches(unread, file)}

    def concerning(self, patterns: Sequence[str]) -> set[str]:
        """Returns the files of used_by(), and the code of the programs that they run.

        A pattern may also name a program. A file that only a wildcard matches is read, not run.
        """
        names = [pattern for pattern in patterns if not has_wildcard(pattern)]
        unread = [pattern for pattern in patterns if pattern.startswith("!")]
        code = self.programs.code_of([*names, *self.used_by([*names, *unread])])
        fragments = {"/".join([*file.split("/")[:2], "local.mk"]) for file in code}
        return self.used_by(patterns) | code | fragments & self.files.keys()

    def hash(self, patterns: Sequence[str]) -> str:
        """The hash of the code of all files but the SEPARATE ones, and of what PATTERNS concern.

        Comments count in the files that a job may read as text. Those are the files that match a
        wildcard, and those that a script names, except modules of Python.
        """
        texts = self.matching([pattern for pattern in patterns if has_wildcard(pattern)])
        texts |= {name for file in self.used_by(patterns) for name in self.named(file)
                  if not name.endswith(".py")}
        return self.common_hash + digest([
            (file, self.files[file].text_hash if file in texts else self.files[file].code_hash)
            for file in sorted(self.concerning(patterns))])

    def subject_hash(self, patterns: Sequence[str]) -> str:
        """The hash of the code of the files that match PATTERNS, and of no others."""
        return digest([(file, self.files[file].code_hash)
                       for file in sorted(self.matching([*patterns, "!*.md"]))])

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
        return [file for file in dict.fromkeys(files) if file in self.files]
