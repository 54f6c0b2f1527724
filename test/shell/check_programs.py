"""contrib/check knows the code of the programs that a test runs, and misses none of it."""
import glob
import pathlib
import subprocess

import pytest

from builds import list_programs
from check_parts import TOP
from comments import includes_and_strings
from programs import CONVERTER, Programs, folder_of

SOURCES = {"lbctl": ["src/ctl/main.c"], "lbstated": ["src/daemon/main.c"],
           "lbtrafficd": ["src/traffic/main.c"], "test/x/listen": ["test/x/listen.c"],
           "test/lib/slow.la": ["test/lib/fake.c"],
           "test/unit/test_a": ["test/unit/test_a.c", "test/lib/fake.c"]}
TEXTS = {
    "src/api/api.c": "",
    "src/api/api.h": "",
    "src/convert/convert.c": "",
    "src/ctl/main.c": '#include "convert/convert.h"\n"lbtrafficd"',
    "src/daemon/main.c": '#include "api/api.h"',
    "src/traffic/README.md": "",
    "src/traffic/kernel/rules.nft": "",
    "src/traffic/main.c": "",
    "src/ui/main.js": "",
    "test/lib/daemon.c": '"./lbstated"',
    "test/lib/daemon.h": "",
    "test/lib/fake.c": "",
    "test/unit/test_a.c": '#include "test/lib/daemon.h"',
    "test/x/listen.c": "",
}
LBSTATED = "src/api/api.c src/api/api.h src/daemon/main.c src/ui/main.js"


@pytest.mark.parametrize("file, text, expected", [
    ("test/y/a.sh", "./lbctl lb list; cat convert.md", "src/ctl/main.c"),
    ("test/y/a.sh", "./lbctl convert a.cfg", "src/convert/convert.c src/ctl/main.c"),
    ("test/y/a.py", 'run("convert")', "src/convert/convert.c"),
    ("test/y/a.py", 'BUILD / "lbtrafficd"', "src/traffic/kernel/rules.nft src/traffic/main.c"),
    ("test/y/a.py", 'BUILD / "lbstated"', LBSTATED),
    ("test/y/a.py", "server.listen()", ""),
    ("test/y/a.sh", "test/x/listen 80", "test/x/listen.c"),
    ("test/y/a.sh", "LD_PRELOAD=test/lib/.libs/slow.so", "test/lib/fake.c"),
    ("test/x/a.sh", '"$folder/$program"', "test/x/listen.c"),
    ("test/y/a.c", '#include "convert/convert.h"', "src/convert/convert.c"),
    ("test/y/a.sh", "test/unit/test_a",
     f"{LBSTATED} test/lib/daemon.c test/lib/daemon.h test/lib/fake.c test/unit/test_a.c")])
def test_a_file_concerns_the_programs_that_it_runs(file, text, expected):
    code = Programs(SOURCES, TEXTS | {file: text}).code_of([file])
    assert sorted(code - {file}) == expected.split()


def list_symbols(files, *options):
    """Returns the names that each of FILES defines."""
    symbols = {}
    for line in subprocess.check_output(["nm", "--defined-only", "--print-file-name", *options,
                                         *files], text=True).splitlines():
        symbols.setdefault(line.partition(":")[0], set()).add(line.split()[-1])
    return symbols


def test_the_linker_has_put_no_other_code_into_a_program():
    """It sees the programs that this folder has built. A test's fakes have the names of modules,
    so only a module with all of its names counts. Those with one name, as main(), are left out."""
    sources = list_programs(pathlib.Path.cwd())
    files = [str(path.relative_to(TOP)) for folder in ("bench", "contrib", "include", "src", "test")
             for path in (TOP / folder).rglob("*.[ch]")]
    programs = Programs(sources, {file: includes_and_strings((TOP / file).read_bytes()).decode()
                                  for file in files})
    modules = list_symbols(glob.glob("src/*/**/*.o", recursive=True), "--extern-only")
    built = [name for name in sources if "." not in name and pathlib.Path(name).exists() and
             pathlib.Path(name).read_bytes().startswith(b"\x7fELF")]
    assert {"lbctl", "lbstated", "lbtrafficd"} < set(built) and len(modules) > 500
    missed = []
    for name, linked in list_symbols(built).items():
        known = {CONVERTER, *map(folder_of, programs.code_of([name]))}
        others = linked.difference(*(names for module, names in modules.items()
                                     if folder_of(module) in known))
        missed += [(name, module) for module, names in modules.items()
                   if len(names) > 1 and names <= others]
    assert missed == []
