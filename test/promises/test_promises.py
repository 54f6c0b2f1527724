"""The patches fit the tree, and `run test` accepts only the expected failure. Nothing is built."""
import pathlib
import re
import subprocess

import pytest

import patches
from patches import HERE, TOP, Refusal
from waiting import wait_for

PATCHES = patches.select(HERE, [])
each_patch = pytest.mark.parametrize("patch", PATCHES, ids=lambda patch: patch.name)

HEADER = "Promise: It works.\nFault: It doesn't.\nTest: {test}\nOutput: lost \\d+ writes\n"
SOURCE = "src/store/executor.c"
LINE = '#include "store/batch.h"'
DIFF = f"--- a/{SOURCE}\n+++ b/{SOURCE}\n@@ -1 +1,2 @@\n {LINE}\n+/* Patched. */\n"


def test_there_are_at_least_ten_patches():
    assert len(PATCHES) >= 10


@each_patch
def test_the_patch_applies(patch):
    text = (TOP / patch.source).read_text()
    assert patch.apply(text) != text


@each_patch
def test_the_promise_is_in_the_readme(patch):
    without_links = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", (TOP / "README.md").read_text())
    assert patch.promise in " ".join(without_links.split())


@each_patch
def test_the_test_exists(patch):
    program, *arguments = patch.test
    path = TOP / program
    if path.suffix == ".sh":
        assert path.stat().st_mode & 0o100 and not arguments
    else:
        option, function = arguments or ("-k", r"test_\w+")
        assert path.suffix == ".py" and option == "-k"
        assert re.search(rf"^def {function}\(", path.read_text(), re.MULTILINE)


@each_patch
def test_the_table_lists_the_patch(patch):
    assert f"\n| `{patch.name}` |" in (HERE / "README.md").read_text()


@pytest.mark.parametrize("n_places", [0, 2])
def test_a_hunk_must_fit_one_place(tmp_path, n_places):
    (path := tmp_path / "a.patch").write_text(f"{HEADER}\n{DIFF}")
    with pytest.raises(Refusal, match=f"hunk 1 fits {n_places} places"):
        patches.read(path).apply(f"\n{LINE}\n" * n_places)


@pytest.mark.parametrize("text", [f"{HEADER.partition('Output')[0]}\n{DIFF}", HEADER,
                                  f"{HEADER}\n{DIFF}{DIFF}",
                                  f"{HEADER}\n{DIFF.replace('.c', '.h')}"],
                         ids=["no output", "no change", "two files", "a header file"])
def test_a_malformed_patch_is_refused(tmp_path, text):
    (path := tmp_path / "a.patch").write_text(text)
    with pytest.raises(Refusal):
        patches.read(path)


@pytest.fixture
def start(tmp_path):
    """start(SCRIPT, WORD...) runs `run test` on a patch that seems built. SCRIPT is its test."""
    def function(script, *words):
        test = tmp_path / "test.sh"
        test.write_text(f"#!/bin/sh\n{script}\n")
        test.chmod(0o755)
        (path := tmp_path / "a.patch").write_text(f"{HEADER.format(test=test)}\n{DIFF}")
        copy.write_text(patches.read(path).apply((TOP / SOURCE).read_text()))
        return subprocess.Popen([HERE / "run", "test", "--patches", tmp_path, *words], cwd=tmp_path,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    copy = tmp_path / "promises/a" / SOURCE
    copy.parent.mkdir(parents=True)
    for folder in tmp_path, tmp_path / "promises/a":
        (folder / "Makefile").write_text("SANITIZERS = no\n")
    return function


@pytest.mark.parametrize("text, status, verdict", [
    ("lost 3 writes", 1, "fails as expected"),
    ("lost 3 writes", 0, "passes"),
    ("lost 3 writes", 77, "ends with 77"),
    ("lost 3 writes", 124, "ends with 124"),
    ("it was void 3 times", 1, "its output lacks"),
])
def test_only_the_expected_failure_counts(start, text, status, verdict):
    process = start(f"echo '{text}'; echo 'SCENARIO void: a: lost 1 writes'; exit {status}")
    lines = process.communicate()[0].splitlines()
    assert verdict in lines[-1] and not any("SCENARIO" in line for line in lines)
    if verdict == "fails as expected":
        assert (process.returncode, len(lines)) == (0, 1)
    else:
        assert process.returncode == 1 and f"    {text}" in lines


def test_an_unknown_name_is_refused(start):
    process = start("exit 1", "b")
    assert "There is no patch b" in process.communicate()[0] and process.returncode == 1


def test_a_patch_that_has_changed_since_its_build_is_refused(start, tmp_path):
    start("exit 1").communicate()
    with (tmp_path / "a.patch").open("a") as file:
        file.write("+/* Again. */\n")
    result = subprocess.run([HERE / "run", "test", "--patches", tmp_path], cwd=tmp_path,
                            capture_output=True, text=True, check=False)
    assert "isn't built as it is now" in result.stderr and result.returncode == 1


def read_process(pid, name):
    """Returns "" for a process that has ended. So does the kernel for a zombie's command."""
    try:
        return pathlib.Path(f"/proc/{pid}/{name}").read_text(errors="replace")
    except OSError:
        return ""


def test_the_busy_loops_end_with_a_killed_run(start, tmp_path):
    with start(f"touch {tmp_path}/began; while [ -e {tmp_path}/began ]; do sleep 0.1; done",
               "--busy") as process:
        try:
            wait_for("the test", (tmp_path / "began").exists)
            loops = [path.name for path in pathlib.Path("/proc").glob("[0-9]*")
                     if f"PPid:\t{process.pid}\n" in read_process(path.name, "status")
                     and "getppid" in read_process(path.name, "cmdline")]
        finally:
            process.kill()
            (tmp_path / "began").unlink(missing_ok=True)
    assert len(loops) == 2
    wait_for("the end of the loops", lambda: not any(read_process(pid, "cmdline") for pid in loops))
