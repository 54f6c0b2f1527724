"""Reads and applies the files NAME.patch. README.md describes them."""
import dataclasses
import pathlib
import re
import shlex

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
FIELDS = ("Promise", "Fault", "Test", "Output")


class Refusal(Exception):
    """The message is for the user."""


@dataclasses.dataclass(frozen=True)
class Patch:
    name: str
    promise: str
    test: list[str]  # The program, relative to the source folder, and its arguments.
    output: re.Pattern[str]
    source: str
    hunks: list[str]

    def apply(self, text: str) -> str:
        """The lines of a hunk must occur exactly once. So its line numbers don't matter."""
        for number, hunk in enumerate(self.hunks, 1):
            old, new = lines_of(hunk, " -"), lines_of(hunk, " +")
            if (count := text.count(old)) != 1:
                raise Refusal(f"{self.name}.patch: hunk {number} fits {count} places of "
                              f"{self.source}")
            text = text.replace(old, new)
        return text


def lines_of(hunk: str, marks: str) -> str:
    """An editor may have removed the blank that marks an empty line of the context."""
    return "\n" + "".join(f"{line[1:]}\n" for line in hunk.splitlines()
                          if (line or " ")[0] in marks)


def read(path: pathlib.Path) -> Patch:
    header, _, diff = path.read_text().partition("\n\n")
    fields = dict(re.findall(r"^(\w+): (.+)$", re.sub(r"\n +", " ", header), re.MULTILINE))
    if tuple(fields) != FIELDS:
        raise Refusal(f"{path.name} must begin with the fields {', '.join(FIELDS)}")
    sources = re.findall(r"^\+\+\+ b/(.*)$", diff, re.MULTILINE)
    hunks = re.split(r"^@@ .*\n", diff, flags=re.MULTILINE)[1:]
    if len(sources) != 1 or not re.fullmatch(r"src/.*\.c", sources[0]) or not hunks:
        raise Refusal(f"{path.name} must change one .c file of src/")
    return Patch(path.stem, fields["Promise"], shlex.split(fields["Test"]),
                 re.compile(fields["Output"]), sources[0], hunks)


def select(folder: pathlib.Path, names: list[str]) -> list[Patch]:
    """Without NAMES, returns all patches of FOLDER."""
    known = sorted(path.stem for path in folder.glob("*.patch"))
    if not known:
        raise Refusal(f"{folder} has no patches")
    if unknown := [name for name in names if name not in known]:
        raise Refusal(f"There is no patch {unknown[0]}. These exist: {', '.join(known)}")
    return [read(folder / f"{name}.patch") for name in dict.fromkeys(names or known)]
