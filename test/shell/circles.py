"""The files of a folder of src/ must not call each other in a circle, and the folders of
src/traffic must not include each other in one.

Run it in a build folder. A file calls another one if its object needs a symbol of the other's."""
import collections
import graphlib
import pathlib
import re
import subprocess

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ["api", "cluster", "ctl", "db", "node", "records", "status", "store", "traffic"]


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


def read_includes(top):
    """Returns for TOP and each folder in it the others that it includes, each with the includes."""
    includes = collections.defaultdict(lambda: collections.defaultdict(list))
    for source in sorted(top.rglob("*.[ch]")):
        folder = source.parent.relative_to(top.parent)
        for name in re.findall(rf'^#\s*include "({top.name}/.+?)"', source.read_text(), re.M):
            header = pathlib.Path(name)
            if header.parent != folder:
                includes[str(folder)][str(header.parent)].append(f"{source.name}:{header.name}")
    return includes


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


def test_a_circle_of_includes_is_found(tmp_path):
    top = tmp_path / "top"
    (top / "low").mkdir(parents=True)
    (top / "main.c").write_text('#include "top/main.h"\n#include "top/low/a.h"\n')
    (top / "low/a.c").write_text('#include "top/low/a.h"\n#include "base/log.h"\n')
    assert not find_circle(read_includes(top))

    (top / "low/a.h").write_text('#include "top/main.h"\n')
    assert sorted(find_circle(read_includes(top))) == [
        "top needs top/low: main.c:a.h", "top/low needs top: a.h:main.h"]


def test_no_circle_of_includes_in_traffic():
    includes = read_includes(TOP / "src/traffic")
    assert includes, "found no includes between the folders of src/traffic"
    circle = find_circle(includes)
    assert not circle, "\n".join(["The folders of src/traffic include in a circle:", *circle])
