"""lbtrafficd-check by itself: which files it trusts, how it runs a program, and what it reports."""
import contextlib
import grp
import os
import pathlib
import pwd
import signal
import socket
import subprocess

import pytest

from waiting import LIMIT_S, wait_for

PROGRAM = pathlib.Path("lbtrafficd-check").resolve()
ME = pwd.getpwuid(os.geteuid())
PASSES = "0 The check passes"
FAILS = "1 The check fails: "
BROKEN = "1 The check can't run: "
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change the user")


@pytest.fixture
def file(tmp_path):
    """The file of the check c."""
    (tmp_path / "checks").mkdir(0o755)
    (tmp_path / "checks/c").touch(0o644)
    return tmp_path / "checks/c"


def write(file, program, **keys):
    keys = {"PROGRAM": program, "USER": ME.pw_name, "TIMEOUT": LIMIT_S} | keys
    file.write_text("".join(f"{key}={value}\n" for key, value in keys.items()))


def attempt(file, name=None):
    result = subprocess.run([PROGRAM, f"--folder={file.parent}", name or file.name], text=True,
                            input="typed\n", stdout=subprocess.PIPE, timeout=2 * LIMIT_S)
    return f"{result.returncode} {result.stdout.rstrip()}"


def run(file, program, **keys):
    write(file, program, **keys)
    return attempt(file)


def is_running(pid):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    return False


@pytest.mark.parametrize("program, expected", [
    ("true", PASSES),
    ("sh -c 'echo all is well'", PASSES),
    ("sh -c 'exit 3'", FAILS + "Exit status 3"),
    ("sh -c 'kill -PIPE $$'", FAILS + "Killed by signal 13"),
    ("sh -c 'echo one; echo two >&2; echo; false'", FAILS + "two"),
    ("sh -c 'seq 300000; false'", FAILS + "300000"),
    ("""sh -c 'echo "$1|$2"; false' - "it's a" $HOME;""", FAILS + "it's a|$HOME;"),
    ("sh -c 'echo $(cat; pwd; umask; ls /proc/self/fd); false'", FAILS + "/ 0022 0 1 2 3"),
    ("echo primary | grep -q primary", PASSES),
    ("echo replica | grep -q primary", FAILS + "Exit status 1"),
    ("true && false", FAILS + "Exit status 1"),
    ("false || true", PASSES),
    ("echo '$HOME;' * `id` >x '|' && false", FAILS + "$HOME; * `id` >x |"),
    ("no-such-program", BROKEN + "Failed running no-such-program: No such file or directory"),
    ("/etc/passwd", BROKEN + "Failed running /etc/passwd: Permission denied"),
])
def test_results(file, program, expected):
    assert run(file, program) == expected


def test_the_environment_is_plain(file):
    assert run(file, "sh -c 'echo $(env -u PWD -u SHLVL -u _ | sort); false'") == FAILS + (
        f"HOME={ME.pw_dir} LOGNAME={ME.pw_name} "
        f"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin USER={ME.pw_name}")


def test_a_script_needs_no_first_line(file, tmp_path):
    (tmp_path / "script").write_text('echo "got $1"; exit 1\n')
    (tmp_path / "script").chmod(0o755)
    assert run(file, f"{tmp_path}/script 'a b'") == FAILS + "got a b"


def test_names_must_exist(file):
    assert run(file, "true", USER="no-user") == BROKEN + "The user \"no-user\" doesn't exist"
    assert run(file, "true", GROUP="no-group") == BROKEN + "The group \"no-group\" doesn't exist"


@needs_root
def test_the_program_has_only_its_users_rights(file):
    user, group = pwd.getpwnam("nobody"), grp.getgrnam("daemon")
    program = "sh -c 'echo $(id -ru; id -G; grep CapPrm /proc/self/status); false'"
    no_capabilities = "CapPrm: " + 16 * "0"
    assert run(file, program, USER="nobody") == (
        f"{FAILS}{user.pw_uid} {user.pw_gid} {no_capabilities}")
    assert run(file, program, USER="nobody", GROUP="daemon") == (
        f"{FAILS}{user.pw_uid} {group.gr_gid} {user.pw_gid} {no_capabilities}")


def test_only_root_may_write_the_file(file):
    assert run(file, "true") == PASSES
    for path in file, file.parent, file.parent / "..":
        mode = path.stat().st_mode
        for bit in 0o020, 0o002:
            path.chmod(mode | bit)
            assert attempt(file) == f"{BROKEN}Others than root can write {path}"
        path.chmod(mode)


@needs_root
def test_the_file_must_be_roots(file):
    write(file, "true")
    os.chown(file, pwd.getpwnam("nobody").pw_uid, -1)
    assert attempt(file) == f"{BROKEN}Others than root can write {file}"


def test_only_a_small_plain_file_is_read(file):
    write(file, "true")
    file.write_text(file.read_text().ljust(8192, "#"))
    assert attempt(file) == PASSES
    file.with_name("link").symlink_to(file)
    os.mkfifo(file.with_name("fifo"), 0o600)
    assert attempt(file, "link") == f"{BROKEN}{file.parent}/link is a symbolic link"
    assert attempt(file, "fifo") == f"{BROKEN}{file.parent}/fifo is no regular file"
    assert attempt(file, "gone") == f"{BROKEN}{file.parent}/gone: No such file or directory"
    for text, fault in [("#" * 8193, " has more than 8192 bytes"), ("\0", " is no text"),
                        ("USER=root", ": The line PROGRAM= is missing")]:
        file.write_text(text)
        assert attempt(file) == f"{BROKEN}{file}{fault}"


def test_endless_output_ends_with_the_timeout(file):
    assert run(file, "yes", TIMEOUT="0.2") == FAILS + "Timed out after 0.2 s"


def test_what_a_passed_check_has_started_stays(file, tmp_path):
    assert run(file, f"sh -c 'sleep 600 & echo $! >{tmp_path}/pid'") == PASSES
    pid = int((tmp_path / "pid").read_text())
    assert is_running(pid)
    os.kill(pid, signal.SIGKILL)


@contextlib.contextmanager
def serving(file, name="c"):
    """Yields the connection, as lbtrafficd has it. The runner must end with it."""
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with theirs:
        process = subprocess.Popen([PROGRAM, f"--folder={file.parent}", "--serve"], stdin=theirs)
    with ours:
        ours.settimeout(LIMIT_S)
        ours.send(name.encode())
        yield ours
    assert process.wait(LIMIT_S) == 0


def next_result(connection):
    return wait_for("a result", lambda: (text := connection.recv(1000).decode()) != "A 0 " and text)


@pytest.mark.parametrize("name", ["../checks/c", ".c", " ", "c" * 65, "c" * 99])
def test_a_name_is_no_path(file, name):
    write(file, "true")
    with serving(file, name) as connection:
        assert next_result(connection) == "B 1 That is no valid name of a check"


def test_an_edit_takes_effect_before_the_interval_ends(file):
    write(file, "true", INTERVAL=86400, RISE=2, FALL=3)
    with serving(file) as connection:
        assert next_result(connection) == "P 2 "
        assert connection.recv(1000) == b"A 0 "
        write(file, "false", INTERVAL=86400, RISE=2, FALL=3)
        assert next_result(connection) == "F 3 Exit status 1"
        file.rename(file.with_name("away"))
        assert next_result(connection) == f"B 1 {file}: No such file or directory"
        file.with_name("away").rename(file)
        wait_for("a run", lambda: next_result(connection) == "F 3 Exit status 1")


def await_pid(path):
    return int(wait_for("the program", lambda: path.exists() and path.read_text()).split()[0])


def stubborn(path):
    """A program with a child. Both ignore SIGTERM."""
    return f"""sh -c 'trap "" TERM; sleep 600 & echo $! >>{path}; wait'"""


def test_the_timeout_ends_the_process_group(file, tmp_path):
    write(file, stubborn(tmp_path / "pid"), TIMEOUT=1)
    with serving(file) as connection:
        assert next_result(connection) == "F 1 Timed out after 1 s"
        pid = await_pid(tmp_path / "pid")
        wait_for("the child's end", lambda: not is_running(pid))


def test_a_run_ends_with_the_connection(file, tmp_path):
    write(file, stubborn(tmp_path / "pid"), TIMEOUT=600)
    with serving(file) as connection:
        pid = await_pid(tmp_path / "pid")
        assert [connection.recv(1000) for _ in range(2)] == [b"A 0 "] * 2
    wait_for("the child's end", lambda: not is_running(pid))
