"""What `lbctl convert` makes of scripts that stop keepalived."""
import os
import re
import shlex
import subprocess

import pytest

from cluster import CURRENT, running_cluster
from convert_common import INSTANCE, VIP, Converter

MARKER = "/run/lbstate-stopped"
STOP = "killall keepalived"
CHECKS = "traffic.local_checks"
SHELL = "#!/bin/bash\n"
PROXY = f"listen a\n bind {VIP}:80\n server a 192.0.2.4\n"


@pytest.fixture(scope="module")
def server(keep):
    return keep(running_cluster(CURRENT)).members[0]


@pytest.fixture
def convert(server, tmp_path):
    def run(script, command="/etc/it", options="", lines="", rest="", flags=()):
        (tmp_path / "it").write_text(script)
        return Converter(server, tmp_path)(
            f'vrrp_script up {{\n script "{command}"\n timeout 60\n {options}\n}}\n{rest}\n' +
            INSTANCE % f"track_script {{ up }}\n{lines}", "--local-files=local", "--prefer=a,b",
            "--other-priority=50", *flags)
    return run


@pytest.fixture
def etc(tmp_path):
    return tmp_path / "local/etc/lbstate"


@pytest.mark.parametrize("text", (
    "«systemctl stop keepalived»", "«sudo /usr/bin/systemctl -q stop keepalived.service» &>/a",
    "killall -0 a || «/usr/bin/killall -9 keepalived» 2>&1 >/dev/null # Ende, schön",
    "if ! systemctl start a; then «service keepalived stop»; fi",
    "echo a;«/etc/init.d/keepalived\tstop»&", "f() { «pkill -f keepalived»; }",
    "case $1 in a) «killall -s TERM keepalived»;; esac", "(a && «kill $(pidof keepalived)»)",
    "«systemctl stop \\\n  keepalived»", "‹systemctl start keepalived›\n«killall keepalived»",
    "echo 'killall keepalived' \"a\n\\\" b\" # it's; killall keepalived\n«killall keepalived»",
    "n=`ps | awk '{print $0}'`\"$(a \")\" <<<b)${#a}\" IFS=$'\\''; «killall keepalived»",
    "cat <<-'A' >/a\nit's\n\tA\n«killall keepalived»",
))
def test_a_copy_has_the_marker_in_place_of_keepalived(convert, etc, text):
    result = convert(SHELL + re.sub("[«»‹›]", "", text))
    expected = re.sub("‹.*?›", f"rm -f {MARKER}", re.sub("(?s)«.*?»", f"touch {MARKER}", text))
    assert (etc / "scripts/it").read_text() == SHELL + expected
    assert (etc / "scripts/it").stat().st_mode & 0o777 == 0o700
    assert (result.config[CHECKS], result.noted("lost")) == ("stopped-by-script,up", [])
    line = 2 + text[:text.index("«")].count("\n")
    assert re.search(f'note: up: Line {line} of it stops .* /etc/lbstate/scripts/it, .*'
                     f'"rm {MARKER}"', result.output)


@pytest.mark.parametrize("script, arguments, reason", (
    (f"#!/usr/bin/perl\n{STOP}", {}, "it is no shell script"),
    ('run(["systemctl", "stop", "keepalived.service"])', {}, "line 1 isn't"),
    (f'. "$(dirname "$0")/a"; {STOP}', {}, "it uses its own path"),
    (f"cd ${{BASH_SOURCE%/*}}; {STOP}", {}, "it uses its own path"),
    (f"{STOP}\nssh a <<A\n\tA\n{STOP}\nA", {}, "line 4 isn't"),
    (f"ssh a '\n{STOP}\n'", {}, "line 2 isn't"), (f"ssh a {STOP}", {}, "line 1 isn't"),
    (f"a=({STOP})", {}, "line 1 isn't"), (f"a=$(b; {STOP})", {}, "line 1 isn't"),
    (f"{STOP} nginx", {}, "line 1 isn't"), (f"{STOP} >/a nginx", {}, "line 1 isn't"),
    ("killall -HUP keepalived", {}, "line 1 isn't"), (f"{STOP}\r\n", {}, "line 1 isn't"),
    (f"pidof keepalived && {STOP}", {}, "line 1 isn't"),
    ("[ ${#a} = 0 ] && kill $(pgrep keepalived)", {}, "line 1 isn't"),
    ('echo "# down"; kill $(pgrep keepalived)', {}, "line 1 isn't"),
    (f"ps ax | grep a | grep -v keepalived || {STOP}", {}, "line 1 isn't"),
    (f"{STOP}; echo '", {}, "its quotes"), (f"{STOP}; a <<A <<B\nA\nB", {}, "its quotes"),
    (f"{STOP}; a=$(b # '\n)'", {}, "its quotes"),
    (f"{STOP}; a={'$(' * 17}{')' * 17}", {}, "its quotes"),
    (f"{STOP}; {'a ' * 256}", {}, "its quotes"),
    (f"sudo {STOP}", {"options": "user nobody"}, "it doesn't run as root"),
    (STOP, {"command": "sudo -E /etc/it"}, "another program calls it"),
    ("", {"command": f"sh -c 'pidof a || {STOP}'"}, "it is no script"),
), ids=lambda value: str(value)[:40])
def test_an_uncertain_stop_is_a_loss(convert, etc, script, arguments, reason):
    result = convert(script, **arguments)
    assert re.search(f'lost: up: .* stops keepalived, .* because {reason}.* "touch {MARKER}"',
                     result.output)
    assert result.config[CHECKS] == "stopped-by-script,up"
    assert not (etc / "scripts").exists()
    assert "/etc/lbstate/scripts" not in (etc / "checks/up").read_text()


@pytest.mark.parametrize("stop", (STOP, ""))
def test_the_advice_ends_the_loss(convert, stop):
    result = convert(f'#!/usr/bin/perl\nsystem("touch {MARKER}; {stop}");')
    assert (result.config[CHECKS], result.noted("lost")) == ("stopped-by-script,up", [])


@pytest.mark.parametrize("line, action", (
    ("service keepalived restart", "starts"), ("killall -0 keepalived", "tests"),
    ("ps ax | grep keepalived", "tests"), ("ps ax | grep -v keepalived", None),
    (f"true # {STOP}", None), ("echo 'stop keepalived' >>/a", None),
    ("kill 1 2>/var/log/keepalived/a", None), (f"\0 {STOP}", None)))
def test_a_script_without_a_stop_gets_no_copy(convert, etc, line, action):
    result = convert(f"{SHELL}{line}\n")
    assert re.findall(r"lost: up: Line 2 of it (\w+)", result.output) == [action] * bool(action)
    assert (result.config[CHECKS], (etc / "scripts").exists()) == ("up", False)


@pytest.mark.parametrize("line, flags, is_named", (
    ("service haproxy restart", (), True), ("systemctl enable --now haproxy.service", (), True),
    ("/usr/sbin/haproxy -f /etc/a", (), True), ("haproxy -c -f /etc/a", (), False),
    ("haproxy -W -f /etc/a", (), True), ("haproxy -f /etc/a -c", (), False),
    ("sh -c 'ps -C haproxy --no-header | cut -f 1'", (), False),
    ("systemctl stop haproxy", (), False), ("service haproxy start", ("--keep-haproxy",), False)))
def test_a_start_of_haproxy_is_named(convert, etc, line, flags, is_named):
    result = convert(f"{SHELL}{STOP}\n{line}\n", flags=(*flags, PROXY),
                     lines=f'notify_master /etc/it\nnotify_backup "{line}"')
    assert re.findall(r"lost: (\w+): (.*) starts HAProxy.*, remove (.*)\.", result.output) == [
        ("up", "Line 3 of it", f"this check from {CHECKS}"),
        ("notify_master", "Line 3 of it", "that start"),
        ("notify_backup", "The command", "that start")] * is_named
    assert (etc / "scripts/it").read_text() == f"{SHELL}touch {MARKER}\n{line}\n"


@pytest.mark.parametrize("line, host, flags, is_named", (
    ("curl -k https://localhost:80/", "*", (), True), (": </dev/tcp/127.0.0.1/80", "*", (), True),
    ("curl http://[::1]/", "::", (), True),
    ("curl localhost", "*", (f"--host=0.0.0.0={VIP}",), True),
    ("curl localhost", VIP, (), False), ("curl localhost", "*", ("--keep-haproxy",), False),
    ("echo localhost # 127.0.0.1", "*", (), False)))
def test_a_check_through_haproxys_wildcard_is_named(convert, etc, line, host, flags, is_named):
    result = convert(f"{SHELL}{STOP}\n{line}\n", flags=(*flags, PROXY.replace(VIP, host)),
                     lines="notify_master /etc/it")
    assert re.findall(r"lost: (\w+): (.*) names localhost", result.output) == [
        ("up", "Line 3 of it")] * is_named
    assert (etc / "scripts/it").read_text() == f"{SHELL}touch {MARKER}\n{line}\n"


@pytest.mark.parametrize("command, message", (
    ("'@/a [b]' c", "note: up: Line 1"), ("/bin/sh @/it.sh", "note: up: Line 1"),
    ("sudo timeout 2 /bin/bash -e @/it.sh", "lost: up: Line 1"),
    ("sh -c '@/it.sh a'", "lost: up: Line 1"), ("@/missing", "lost: up: Can't read"),
    ("@/pipe", "lost: up: Can't read"), ("@/long", "lost: up: Can't read"),
    ("/missing/killall -0 a", None), ("true", None)))
def test_where_a_script_is_found(convert, tmp_path, command, message):
    folder = tmp_path / "elsewhere"
    folder.mkdir()
    os.mkfifo(folder / "pipe")
    (folder / "long").write_text(STOP + "\n" * (4 << 20))
    for name in "it.sh", "a [b]":
        (folder / name).write_text(STOP)
    result = convert("", command.replace("@", str(folder)))
    assert message in result.output if message else result.noted("lost") == []


def test_all_scripts_share_one_limit_of_size(convert, tmp_path):
    (tmp_path / "other").write_text("#" * (2 << 20))
    result = convert("#" * (2 << 20) + "\n", lines="notify_fault /etc/other")
    assert re.findall(r"lost: (\w+): Can't read", result.output) == ["notify_fault"]


def test_two_scripts_get_no_common_copy(convert):
    assert re.search("lost: notify_fault: .* another script has the same name",
                     convert(STOP, lines="notify_fault /usr/it").output)


def test_each_vip_that_can_gets_the_check(convert):
    names = [f"s{i}" for i in range(8)]
    rest = "".join(f"vrrp_script {name} {{ script true }}\n" for name in names) + "".join(
        INSTANCE.replace(" A ", f" B{i} ").replace(VIP, f"192.0.2.{i}") % lines for i, lines in (
            (1, ""), (2, "no_accept"), (3, "track_script { %s }" % "\n".join(names))))
    result = convert(STOP, flags=["--source=client", "--accept=acl,forwarding"], rest=rest + (
        "virtual_server 192.0.2.2 80 {\n protocol TCP\n lb_kind NAT\n real_server 10.0.0.9 80 {}}"))
    assert {each["listen_address"]: each["config"].get(CHECKS) for each in result.records} == {
        "192.0.2.1": "stopped-by-script", "192.0.2.2": None, "192.0.2.3": ",".join(names),
        VIP: "stopped-by-script,up"}
    assert re.findall(r"lost: up: (\S+) stays on a node", result.output) == [
        "192.0.2.2", "192.0.2.3"]


def test_a_stopped_node_runs_no_script_and_is_told_stop(convert, etc, tmp_path):
    def run(*words):
        result = subprocess.run(words, text=True, capture_output=True)
        return result.returncode, result.stdout

    def check(name):
        program = re.search("PROGRAM=(.*)", (etc / "checks" / name).read_text())[1]
        return run(*shlex.split(program))

    convert(f'{SHELL}echo "ran $1"\n[ "$1" != a ] || {STOP}', "/etc/it a",
            lines='notify_fault "/etc/it fault"\n notify_stop "/etc/it stop"')
    assert "/etc/it" not in (etc / "notify" / VIP).read_text()
    marker = tmp_path / "marker"
    for file in etc.glob("*/*"):
        file.write_text(file.read_text().replace("/etc/lbstate", str(etc)).replace(
            MARKER, str(marker)).replace("systemctl", "echo"))
    assert check("stopped-by-script") == (0, "")
    assert run("sh", etc / "notify" / VIP, "FAULT") == (0, "ran fault\n")
    assert check("up") == (0, "ran a\n")
    failure = f"A script has given up the VIPs. To allow them again, run: rm {marker}\n"
    assert check("stopped-by-script") == check("up") == (1, failure)
    assert run("sh", etc / "notify" / VIP, "FAULT") == (0, "ran stop\n")
