"""The files of a folder of src/ must not call each other in a circle, and a subfolder may include
only the neighbours that its README names. lbtrafficd's observers must not change its VIPs.

Run it in a build folder. A file calls another one if its object needs a symbol of the other's."""
import collections
import graphlib
import pathlib
import re
import subprocess

import pytest

TOP = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ["api", "cluster", "ctl", "daemon", "db", "node", "records", "rules", "status", "store",
           "traffic"]
SORTED_FOLDERS = ["ctl/commands", "records", "rules", "traffic"]

# These parts of src/traffic may change struct vips and struct vip. Each other file is an observer.
VIP_WRITERS = ("run.c", "core/", "failover/", "floating/", "bgp/", "balance/", "health/",
               "sources/", "direct/conn_sync.", "direct/dsr_backends.", "copies/",
               "tenants/tenants.", "session/own_copy.", "session/session.")
# An observer may pass the members of these types to their functions. It reads all other members.
OBSERVERS_USE = "findings|vip_notes|router_test|host_path|host_path_vip|link|prober"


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


def compile_as_observers(folder, sources):
    """C's const ends at a pointer. So this checks SOURCES with a copy of vips.h in FOLDER, in which
    the members and the results point to constants. Returns the compiler's errors."""
    header = folder / "traffic/control/vip/vips.h"
    header.parent.mkdir(parents=True)
    header.write_text("#pragma GCC system_header\n" + re.sub(
        rf"^(    |static inline )(?=(struct (?!({OBSERVERS_USE}) )\w+|char) \*)", r"\1const ",
        (TOP / "src/traffic/control/vip/vips.h").read_text(), flags=re.M))
    names = " ".join(map(str, sources))
    result = subprocess.run(
        ["make", "-s", f"--eval=view: ; $(COMPILE) -iquote {folder} -Werror -fsyntax-only {names}",
         "view"], stderr=subprocess.PIPE, text=True, check=False)
    return result.stderr if result.returncode != 0 else ""


@pytest.mark.parametrize("statement, is_allowed", [
    ("findings_clear(vip->findings, OWNER_SELF_TEST)", True),
    ("vip->notes->was_heard = true", True),
    ("vip->vips->has_news = true", False),
    ("vip->health->version++", False),
    ("vips_find(vip->vips, &vip->address)->is_held = true", False),
    ("forwarding_remove(vip->vips->forwarding, &vip->address)", False),
])
def test_what_an_observer_may_do(tmp_path, statement, is_allowed):
    source = tmp_path / "observer.c"
    source.write_text('#include "traffic/control/vip/vips.h"\nvoid observe(const struct vip *vip);\n'
                      f"void observe(const struct vip *vip) {{ {statement}; }}\n")
    errors = compile_as_observers(tmp_path, [source])
    assert errors == "" if is_allowed else re.search("read-only|const", errors), errors


def test_observers_change_no_vip(tmp_path):
    folder = TOP / "src/traffic"
    texts = {path: path.read_text() for path in sorted(folder.rglob("*.[ch]"))
             if not str(path.relative_to(folder)).startswith(VIP_WRITERS)}
    assert [path for path, text in texts.items()
            if re.search(r"(?<!const )struct vips? \*|FOR_EACH\w*\(struct vip,", text)] == []
    sources = [path for path, text in texts.items()
               if path.suffix == ".c" and re.search(r"\bvips?(->|_)", text)]
    assert folder / "selftest/self_test.c" in sources
    errors = compile_as_observers(tmp_path, sources)
    assert not errors, errors
