"""Finds the code of the programs that a job runs. It reads the sources, so it needs no build."""
import functools
import pathlib
import re
from collections.abc import Iterable, Mapping, Sequence

INCLUDE = re.compile(r'#\s*include\s*["<]([\w/.-]+\.h)[">]')
WORD = re.compile(r"[\w-]+")
PATH = re.compile(r"\b(?:bench|contrib|src|test)(?:/[\w-]+)+")
# lbctl contains the converter, but enters it only for this verb.
CONVERTER = "src/convert"
CONVERTS = re.compile(r"""(?<![\w/.-])convert(?![\w/.-])""")
EMBEDDED = {"src/api": ["src/ui"]}  # The build compiles these into the folder's library.


def folder_of(file: str) -> str:
    """Returns the folder directly below src/ that FILE belongs to, or ""."""
    if file.startswith(("include/", "lbstate/")):
        return "src/client"
    return "/".join(file.split("/")[:2]) if file.startswith("src/") else ""


class Programs:
    """SOURCES has the source files of each program and library, as make names them. TEXTS has for
    each file of the checkout the code in which it may name programs or headers.

    A folder of src/ counts as a whole, because a header there may stand for several C files.
    """

    def __init__(self, sources: Mapping[str, Sequence[str]], texts: Mapping[str, str]) -> None:
        self.sources = {re.sub(r"\.l?a$", "", name): files for name, files in sources.items()}
        self.texts = texts
        self.folders: dict[str, list[str]] = {}
        for file in texts:
            if folder_of(file) and not file.endswith(".md"):
                self.folders.setdefault(folder_of(file), []).append(file)
        self.tools: dict[str, list[str]] = {}  # The programs of each folder that aren't tests.
        for name in self.sources:
            folder, _, base = name.rpartition("/")
            if not base.startswith("test_"):
                self.tools.setdefault(folder, []).append(name)
        self.needs = functools.cache(self.find_needs)

    def included(self, file: str) -> set[str]:
        """A header outside src/ stands for the C file of the same name."""
        found: set[str] = set()
        for name in INCLUDE.findall(self.texts[file]):
            if (folder := folder_of(name) or folder_of(f"src/{name}")) in self.folders:
                found.add(folder)
            else:
                found.update([name, f"{name[:-1]}c"])
        return found

    def run_by(self, file: str) -> set[str]:
        """A file may run the programs that it names, and a script also those of its folder."""
        text = self.texts[file].replace("/.libs/", "/")  # libtool's folder for shared libraries.
        found = {*WORD.findall(text), *PATH.findall(text)} & self.sources.keys()
        if text and not file.endswith((".c", ".h")):
            found.update(self.tools.get(str(pathlib.PurePath(file).parent), []))
        return found | ({CONVERTER} if CONVERTS.search(text) else set())

    def find_needs(self, name: str) -> set[str]:
        """NAME is a program, a folder of src/ or a file, and so is each result."""
        if name in self.folders:
            found = {need for file in self.folders[name] for need in self.included(file)}
            found.update(EMBEDDED.get(name, []))
            return found - {CONVERTER} if name == "src/ctl" else found
        if name in self.sources:
            return {folder_of(file) or file for file in self.sources[name]}
        if name in self.texts and not folder_of(name):
            return self.included(name) | self.run_by(name)
        return set()

    def code_of(self, names: Iterable[str]) -> set[str]:
        """Returns the files of the programs that are among NAMES, or that those files run."""
        todo = list(names)
        reached: set[str] = set()
        while todo:
            if (name := todo.pop()) not in reached:
                reached.add(name)
                todo += self.needs(name)
        return {file for name in reached for file in self.folders.get(name, [name])
                if file in self.texts}
