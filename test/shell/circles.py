"""The files of a folder of src/ must not call each other in a circle, and a subfolder may include only
the neighbours that its README names.

Run it in a build folder. A file calls another one if its object needs a symbol of the other's."""
import collections
import graphlib
import pathlib
import re
import subprocess

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ["api", "cluster", "ctl", "db", "node", "records", "status", "store", "traffic"]
SORTED_FOLDERS = ["ctl/commands", "records", "rules", "traffic"]


def read_calls(objects):
    """Returns for each of OBJECTS the others that it needs, each with the symbols."""
    lines = subprocess.run(["nm", "--portability", "--print-file-name", "--extern-only", *objects],
                           stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
    symbols = [line.replace(":", " ", 1).split()[:3] for line in lines]
    owners = {symbol: file for file, symbol, kind in symbols if kind != "U"}
    calls = {file: collections.defaultdict(list) for file in objects}
    for file, symbol, kind in symbols:
        if kind == "U" and symbol in owners:
            calls[file][owners[symbol]].append(symbol)
    return calls


def read_included(folder, prefix):
    """Returns the neighbours that the files of FOLDER include. Their includes begin with PREFIX."""
    names = [name for source in folder.glob("*.[ch]")
             for name in re.findall(rf'^#\s*include "{prefix}/(.+?)"', source.read_text(), re.M)]
    return {name.rpartition("/")[0] or "top" for name in names} - {folder.name}


def read_allowed(folder):
    sentence = re.search(r"it may use (.*?)\.$", (folder / "README.md").read_text(), re.M | re.S)[1]
    return set(re.findall(r"\btop\b|\w+(?=/)", sentence))


def find_circle(calls):
    """Returns the calls of one circle as lines of text; none if there is no circle."""
    try:
        graphlib.TopologicalSorter(calls).prepare()
    except graphlib.CycleError as error:
        files = error.args[1][::-1]
        return [f"{a} needs {b}: {' '.join(calls[a][b])}" for a, b in zip(files, files[1:])]
    return []


def test_a_circle_is_found():
    assert find_circle({"a": {"b": ["f"]}, "b": {"c": ["g"]}, "c": {"a": ["h"]}}) == [
        "a needs b: f", "b needs c: g", "c needs a: h"]


@pytest.mark.parametrize("folder", FOLDERS)
def test_no_circle(folder):
    # A build folder may still have the objects of deleted files.
    calls = read_calls([str(source.relative_to(TOP).with_suffix(".o"))
                        for source in sorted((TOP / "src" / folder).rglob("*.c"))])
    assert any(calls.values()), f"found no calls in src/{folder}"
    circle = find_circle(calls)
    assert not circle, "\n".join([f"The files of src/{folder} call in a circle:", *circle])


def test_includes_and_readme_are_read(tmp_path):
    folder = tmp_path / "low"
    folder.mkdir()
    (folder / "a.c").write_text('#include "x/low/a.h"\n#include "base/log.h"\n#include "x/b/b.h"\n')
    (folder / "a.h").write_text('#include "x/main.h"\n')
    (folder / "README.md").write_text("In src/x, it may use the files at the top, and c/.\nSee d/.")
    assert read_included(folder, "x") == {"top", "b"}
    assert read_allowed(folder) == {"top", "c"}


@pytest.mark.parametrize("prefix", SORTED_FOLDERS)
def test_each_readme_names_what_its_folder_uses(prefix):
    # A build in the source folder makes hidden folders.
    folders = [path for path in (TOP / "src" / prefix).glob("[!.]*") if path.is_dir()]
    assert folders
    assert {folder.name: read_included(folder, prefix) for folder in folders} == {
        folder.name: read_allowed(folder) for folder in folders}
