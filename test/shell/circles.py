"""The files of a folder of src/ must not call each other in a circle, and a subfolder may include
only the neighbours that its README names. In lbtrafficd, no include goes upwards, and each member
of struct vip and struct vips is written only by the folders that its comment names.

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
SORTED_FOLDERS = ["ctl/commands", "records", "rules"]

VIPS = "traffic/control/vip/vips.h"
CONTROL = TOP / "src/traffic/control"
# The diagnosis and the output may pass the members of these types to their functions.
OBSERVERS_USE = "findings|vip_notes|host_path_vip|router_test|route_lookup|link|prober"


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


@pytest.mark.parametrize("source, header, complaint", [
    ("high/b/x.c", "high/a/x.h", None),
    ("high/a/x.c", "low/x.h", None),
    ("main.c", "high/b/x.h", None),
    ("high/a/x.c", "high/b/x.h", "comes later"),
    ("low/x.h", "high/a/x.h", "comes later"),
    ("high/b/x.c", "main.h", "comes later"),
    ("high/c/x.c", "low/x.h", "lack this folder"),
    ("high/x.c", "low/x.h", "lack this folder"),
])
def test_the_floors_are_enforced(tmp_path, source, header, complaint):
    files = {"doc/architecture.md": "| src/traffic/ | lbtrafficd | base |\n",
             "src/traffic/README.md": "| [low/](low/README.md) | | x |\n"
                                      "| [high/](high/README.md) | a, b | y |\n",
             f"src/traffic/{source}": f'#include "traffic/{header}"\n'}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    result = subprocess.run([TOP / "contrib/check-includes", tmp_path], stdout=subprocess.PIPE,
                            text=True, check=False)
    assert (result.returncode != 0) == (complaint is not None), result.stdout
    assert (complaint or "") in result.stdout


def as_observer(header):
    """C's const ends at a pointer. So the members and the results get to point to constants."""
    return re.sub(rf"^(    |static inline )(?=(struct (?!({OBSERVERS_USE}) )\w+|char) \*)",
                  r"\1const ", header, flags=re.M)


def as_subject(header, folder):
    """Makes those members constant whose comment names other writers than FOLDER."""
    def protect(group):
        if f"{folder}/" in group[1]:
            return group[0]
        return re.sub(r"^(    [^/;]*[ *])(\w+[\[;])", r"\1const \2", group[0], flags=re.M)
    return re.sub(r"^    /\* Written by ((?:\w+/,? ?)+)\. \*/\n(?:    .*\n)+", protect, header,
                  flags=re.M)


def compile_with(folder, change, sources):
    """Compiles SOURCES with a copy of vips.h in FOLDER that CHANGE has made. Returns the errors."""
    header = folder / VIPS
    header.parent.mkdir(parents=True)
    header.write_text("#pragma GCC system_header\n" + change((TOP / "src" / VIPS).read_text()))
    names = " ".join(map(str, sources))
    result = subprocess.run(
        ["make", "-s", f"--eval=view: ; $(COMPILE) -iquote {folder} -Werror -fsyntax-only {names}",
         "view"], stderr=subprocess.PIPE, text=True, check=False)
    return result.stderr if result.returncode != 0 else ""


def try_statement(folder, change, parameter, statement):
    """True: a function with PARAMETER may have STATEMENT."""
    source = folder / "trial.c"
    source.write_text(f'#include "{VIPS}"\nvoid try({parameter});\n'
                      f"void try({parameter}) {{ {statement}; }}\n")
    errors = compile_with(folder, change, [source])
    assert not errors or re.search("read-only|const", errors), errors
    return not errors


def uses_vips(path):
    return path.suffix == ".c" and re.search(r"\bvips?(->|_)", path.read_text())


@pytest.mark.parametrize("statement, is_allowed", [
    ("findings_clear(vip->findings, OWNER_SELF_TEST)", True),
    ("vip->notes->was_heard = true", True),
    ("vip->vips->has_news = true", False),
    ("vip->health->version++", False),
    ("vips_find(vip->vips, &vip->address)->is_held = true", False),
])
def test_what_an_observer_may_do(tmp_path, statement, is_allowed):
    assert try_statement(tmp_path, as_observer, "const struct vip *vip", statement) == is_allowed


def test_observers_change_no_vip(tmp_path):
    paths = [path for floor in ("diagnosis", "output")
             for path in sorted((TOP / "src/traffic" / floor).rglob("*.[ch]"))]
    assert [path for path in paths if re.search(
        r"(?<!const )struct vips? \*|FOR_EACH\w*\(struct vip,", path.read_text())] == []
    sources = list(filter(uses_vips, paths))
    assert "self_test.c" in [path.name for path in sources]
    errors = compile_with(tmp_path, as_observer, sources)
    assert not errors, errors


@pytest.mark.parametrize("folder, statement, is_allowed", [
    ("failover", "vip->state = VIP_IDLE", True),
    ("bgp", "vip->state = VIP_IDLE", False),
    ("bgp", "vip->vips->has_news = true", True),
    ("failover", "vip->health = NULL", False),
    ("failover", "vip->vips->catalog.revision++", False),
    ("copies", "vip->vips->n_in_state[0]++", False),
])
def test_what_a_subject_may_do(tmp_path, folder, statement, is_allowed):
    assert try_statement(tmp_path, lambda header: as_subject(header, folder), "struct vip *vip",
                         statement) == is_allowed


@pytest.mark.parametrize("folder", sorted(path.name for path in CONTROL.glob("[!.]*/")
                                          if path.is_dir() and path.name != "health"))
def test_a_subject_writes_only_its_members(tmp_path, folder):
    sources = list(filter(uses_vips, sorted((CONTROL / folder).iterdir())))
    errors = compile_with(tmp_path, lambda header: as_subject(header, folder), sources)
    assert sources and not errors, errors
