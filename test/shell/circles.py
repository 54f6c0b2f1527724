"""The files of a folder of src/ must not call each other in a circle.

Run it in a build folder. A file calls another one if its object needs a symbol of the other's."""
import collections
import graphlib
import pathlib
import subprocess

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ["api", "cluster", "ctl", "db", "node", "records", "store", "traffic"]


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
