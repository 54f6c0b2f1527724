"""The program of --notify on two nodes, and the recipe for a service on the holder alone."""
import os
import re
import shlex
import signal
import subprocess
import time

import pytest

from fixture import TOP, await_text, blocks, running_site
from holders import await_only, gather
from lab import Failure, wait_for
from recipe_files import apply, recipe
from stalls import PAUSED_ENOUGH_S

RECIPE = "A service on the active node only"
RECORD = 'echo "$@" >>"$0.calls"\n'
KILLED = '"event":"stopping","error":"It took too long, and was killed"'


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(2))
    site.add_network(config={"ipv4.routes": "192.0.2.80/28,192.0.2.128/25"})
    return site


def install(path, text):
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def lines(path):
    return path.read_text().splitlines() if path.exists() else []


def restart(node, *options):
    node.traffic.stop()
    node.traffic.start(*options)


class Program:
    """It runs SCRIPT, and records its arguments."""

    def __init__(self, node, name, script=""):
        self.node = node
        self.path = install(node.lab.folder / f"{node}-{name}", f"#!/bin/sh\n{script}{RECORD}")
        self.option = f"--notify={self.path}"
        restart(node, self.option)

    def calls(self):
        return [line.split() for line in lines(self.path.with_suffix(".calls"))]

    def addresses(self):
        """Returns what the calls add up to. Each must fit those before it."""
        has = None
        for event, *addresses in self.calls():
            if event == "held":
                has = set(addresses)
            elif event == "gained":
                assert addresses and has.isdisjoint(addresses), self.calls()
                has |= set(addresses)
            elif event == "lost":
                assert addresses and has.issuperset(addresses), self.calls()
                has -= set(addresses)
            elif event != "faulty":
                assert event == "stopping"
                has = None
        return has


def await_told(programs, addresses, among):
    """Waits until one node AMONG those was told of ADDRESSES, and the other PROGRAMS of none."""
    def attempt():
        told = {program.node: program.addresses() for program in programs}
        for node in among:
            if told == {each: set(addresses) if each is node else set() for each in told}:
                return node
        raise Failure(str(told))
    return wait_for(f"one of {among} to be told of {addresses}", attempt)


def other(site, node):
    return next(each for each in site.nodes if each is not node)


def test_is_told_of_each_move(site):
    def restart_holder():
        holder = await_told(programs.values(), addresses, site.nodes)
        program = programs[holder]
        n = len(program.calls())
        restart(holder, program.option)
        wait_for("a list", lambda: any(call[0] == "held" for call in program.calls()[n:]))
        calls = [(event, set(named)) for event, *named in program.calls()[n:]
                 if event != "faulty"]
        assert calls == [("stopping", set(addresses)), ("held", set(addresses))] or (
            KILLED in holder.traffic.log.read_text()), calls
        return holder

    site.use_default_failover()
    programs = {node: Program(node, "record") for node in site.nodes}
    site.lab.await_serving()
    balancer, floating = addresses = [site.create(site.backends), site.free_address()]
    site.write("POST", "networks/lan/addresses",
               {"listen_address": floating, "config": {"traffic.with": balancer}})
    await_told(programs.values(), addresses, site.nodes)
    first = site.unless_moved(restart_holder, PAUSED_ENOUGH_S)
    second = other(site, first)

    print("Without a majority, a frozen holder is replaced. It learns that when it wakes.")
    for node in site.nodes:
        node.store.stop(signal.SIGKILL)
    first.traffic.send(signal.SIGSTOP)
    await_told([programs[second]], addresses, [second])
    first.traffic.send(signal.SIGCONT)
    await_told(programs.values(), addresses, site.nodes)

    for node in site.nodes:
        node.store.start()
    site.lab.await_serving()
    site.delete_all()
    await_told(programs.values(), [], site.nodes)


def test_broken_program_is_reported(site):
    node, folder = site.node, site.lab.folder
    (folder / "text").touch()
    for path, text in ((folder / "missing", "No such file"), (folder, "isn't an executable file"),
                       (folder / "text", "isn't an executable file")):
        result = node.attempt(*node.traffic.command, "--check", f"--notify={path}")
        assert result.returncode == 1 and text in result.stdout, result

    warning = "The last call of the program of --notify has failed"
    path = folder / "late"
    site.create(site.backends)
    restart(node, f"--notify={path}", "--notify-repeat=1")
    await_text("the status", lambda: node.lbctl("status"), warning)
    install(path, "#!/bin/sh\n")
    wait_for("the warning's end", lambda: warning not in node.lbctl("status"))
    assert "--notify" not in node.attempt(*node.traffic.command, "--check",
                                          f"--notify={path}").stdout
    restart(node)
    site.delete_all()


def test_is_told_of_an_end_without_memory(site):
    site.use_default_failover()
    node, build = site.node, site.lab.build
    usual = node.traffic.command
    lack = site.lab.folder / "no-memory"
    at = list(usual).index(build / "lbtrafficd")
    node.traffic.command = [*usual[:at], "env", f"LBSTATE_NO_MEMORY={lack}",
                            build / "test/traffic/failing-lbtrafficd", *usual[at + 1:]]
    other(site, node).traffic.stop()
    program = Program(node, "memory")
    node.traffic.command = usual
    address = site.create(site.backends)
    await_told([program], [address], [node])

    lack.touch()
    # The daemon ends before it can report the address, so the write must not wait for that.
    site.request("POST", "networks/lan/addresses", {"listen_address": site.free_address()})
    node.traffic.reap(os.EX_TEMPFAIL)
    log = node.traffic.log.read_text()
    assert '"message":"Can\'t run","error":"out of memory"' in log.splitlines()[-1]
    assert program.calls()[-1] == ["stopping", address] or KILLED in log
    assert address in node.run("nft", "list", "table", "inet", "lbstate")

    for each in site.nodes:
        each.traffic.start()
    site.lab.await_serving()
    site.delete_all()


def test_inherits_nothing(site):
    program = Program(site.node, "look", """[ "$1" = held ] || exit 0
        for each in /proc/$PPID/task/*/mem; do (: <"$each") 2>/dev/null && : >"$0.opened"; done
        { readlink /proc/$$/fd/*; cat /proc/$$/status /proc/$$/environ; } | cat >"$0.seen"
        """)
    wait_for("a call", program.calls)
    seen = program.path.with_suffix(".seen").read_text()
    for field in ("CapInh", "CapPrm", "CapEff", "CapAmb", "SigBlk"):
        assert re.search(rf"^{field}:\s0+$", seen, re.MULTILINE), seen
    assert not int(re.search(r"SigIgn:\s(.*)", seen)[1], 16) & 1 << signal.SIGPIPE - 1
    assert not program.path.with_suffix(".opened").exists(), "it can read the daemon's memory"
    assert "socket:" not in seen and "anon_inode:" not in seen, seen
    assert re.fullmatch(r"PATH=[^\0]*\0", seen.split("\n")[-1]), seen


def test_delays_nothing_if_it_hangs(site):
    site.use_default_failover()
    first, second = site.nodes
    address = site.serve(site.backends)
    gather(site, [address], first)
    Program(second, "hang", "exec sleep 200\n")
    site.lab.await_serving()
    first.traffic.stop(signal.SIGKILL)
    await_only(site, [address], [second])
    first.traffic.start()
    n = second.traffic.log.read_text().count(KILLED)
    restart(second)
    log = second.traffic.log.read_text()
    assert log.count(KILLED) == n + 1 or "and doesn't end" in log


class Follower:
    """lbtrafficd-holder@ADDRESS.service, with a systemctl that only records its arguments."""

    def __init__(self, node, address, units):
        folder = node.lab.folder / f"{node}-run-{address}"
        self.systemctl = install(folder / "systemctl", f"#!/bin/sh\n{RECORD}")
        self.units = units
        (folder / address).mkdir()
        self.program = install(folder / "tell-holder", (
            TOP / "contrib/systemd/tell-holder").read_text().replace(
                "/run/lbtrafficd-holder", str(folder)))
        unit = (TOP / "contrib/systemd/lbtrafficd-holder@.service.in").read_text()
        self.fifo = folder / address / "fifo"
        self.process = node.spawn(
            f"follower-{address}", "env", f"PATH={folder}:{os.environ['PATH']}",
            f"RUNTIME_DIRECTORY={folder / address}", TOP / "contrib/systemd/follow-holder",
            re.search("SILENCE_S=(.*)", unit)[1], units)

    def runs(self):
        return lines(self.systemctl.with_suffix(".calls"))[-1:] == [
            f"--no-block start -- {self.units}"]


def await_faulty(program, *addresses):
    wait_for(f"the faults {addresses}", lambda: [
        set(call[1:]) for call in program.calls() if call[0] == "faulty"][-1:] == [set(addresses)])


def test_a_fault_counts_for_all_tied_addresses(site):
    """No node has the interface of the second network."""
    program = Program(site.nodes[0], "tied-faults")
    site.lab.await_serving()
    site.add_network("missing", {"ipv4.routes": "198.51.100.0/24", "parent": "eth9"})
    first, _ = [site.serve(site.backends) for _ in range(2)]
    path = "networks/missing/addresses"
    site.write("POST", path, {"listen_address": "198.51.100.1", "config": {"traffic.with": first}})
    await_faulty(program, first, "198.51.100.1")
    site.write("PUT", f"{path}/198.51.100.1", {"config": {}})
    await_faulty(program, "198.51.100.1")
    site.write("DELETE", f"{path}/198.51.100.1")
    await_faulty(program)
    site.write("DELETE", "networks/missing")


def test_refused_rules_are_a_fault(site):
    node = site.nodes[0]
    program = Program(node, "faults")
    site.lab.await_serving()
    kept, deleted = [site.serve(site.backends) for _ in range(2)]
    # The kernel lets only its owner change such a table, and deletes it with the owner.
    with node.entered(), subprocess.Popen(["nft", "-i"], stdin=subprocess.PIPE, text=True) as owner:
        print("delete table inet lbstate; add table inet lbstate { flags owner; }",
              file=owner.stdin, flush=True)
        wait_for("two faults", lambda: {"faulty", kept, deleted} in map(set, program.calls()))
        site.write("DELETE", f"networks/lan/load-balancers/{deleted}")
        await_faulty(program, kept)
    await_faulty(program)
    site.delete_all()


def test_ended_fault_of_a_holder_is_forgotten(site):
    """A restarted lbtrafficd doesn't tell that it has no fault."""
    folder = site.lab.folder / "ended-fault"
    program = install(folder / "program", f"#!/bin/sh\n{RECORD}")
    calls, fifo = program.with_suffix(".calls"), folder / "fifo"
    follower = site.nodes[0].spawn("follower", "env", f"RUNTIME_DIRECTORY={folder}",
                                   TOP / "contrib/systemd/follow-holder", "600", "--call", program)
    wait_for("the FIFO", fifo.is_fifo)
    for n, words in enumerate(["held fault held held held", "lost", "fault lost"], 1):
        fifo.write_text("".join(f"{word}\n" for word in words.split()))
        wait_for("a call", lambda: len(lines(calls)) == n)
        assert lines(calls) == ["MASTER", "BACKUP", "FAULT"][:n]
    follower.kill()


def test_a_standby_is_told_backup_after_keepalived_has_stopped(site):
    """keepalived's last call is STOP. The active node gets its address a moment later, and a BACKUP
    in between could demote its database."""
    def tell(keepalived, n_times, words="lost\n"):
        (folder / "state").write_text(keepalived)
        for _ in range(n_times):
            n = len(lines(questions) + lines(calls))
            fifo.write_text(words)
            wait_for("a reaction", lambda: len(lines(questions) + lines(calls)) > n)

    def await_calls(*expected):
        wait_for("a call", lambda: len(lines(calls)) >= len(expected))
        assert lines(calls) == list(expected)

    folder = site.lab.folder / "beside-keepalived"
    program = install(folder / "program", f"#!/bin/sh\n{RECORD}")
    systemctl = install(folder / "systemctl", f"#!/bin/sh\ncat {folder}/state\n{RECORD}")
    calls, questions = program.with_suffix(".calls"), systemctl.with_suffix(".calls")
    fifo = folder / "fifo"
    follower = site.nodes[0].spawn(
        "follower", "env", f"RUNTIME_DIRECTORY={folder}", f"PATH={folder}:{os.environ['PATH']}",
        TOP / "contrib/systemd/follow-holder", "600", "--call", program)
    wait_for("the FIFO", fifo.is_fifo)
    tell("active", 1)
    tell("inactive", 4)
    fifo.write_text("held\n")
    await_calls("MASTER")

    print("After each give-back, the node is a standby at the next take-over.")
    for n, keepalived in enumerate(["activating", "deactivating"], 1):
        tell(keepalived, 1, "lost\n" * 10)
        tell("inactive", 5)
        await_calls("MASTER", *["BACKUP"] * n)

    print("A standby doesn't ask systemd at each word.")
    n_questions = len(lines(questions))
    for _ in range(9):
        fifo.write_text("lost\n")
        time.sleep(0.1)  # Words that arrive together cause one question at most.
    fifo.write_text("held\n")
    await_calls("MASTER", "BACKUP", "BACKUP", "MASTER")
    assert len(lines(questions)) == n_questions
    (folder / "state").write_text("active")
    follower.terminate()
    follower.wait()
    assert lines(calls) == ["MASTER", "BACKUP", "BACKUP", "MASTER"]


def test_stalled_machine_keeps_its_service(site):
    site.use_default_failover()
    follower = Follower(site.nodes[0], "192.0.2.95", "a.service")
    calls = follower.systemctl.with_suffix(".calls")
    wait_for("the FIFO", follower.fifo.is_fifo)
    told = time.monotonic()
    follower.fifo.write_text("held\n")
    wait_for("a start", lambda: "--no-block start -- a.service" in lines(calls))
    follower.process.send_signal(signal.SIGSTOP)
    time.sleep(3)  # The stall.
    follower.process.send_signal(signal.SIGCONT)
    wait_for("a stop", lambda: not follower.runs())
    assert time.monotonic() - told >= 5.5, "the stall has counted as silence"
    follower.process.kill()


def test_service_on_the_holder_alone(site):
    def await_running(among):
        def attempt():
            running = [node for node in site.nodes if followers[node].runs()]
            if len(running) != 1 or running[0] not in among:
                raise Failure(str(running))
            return running[0]
        return wait_for(f"only one of {among} to run the service", attempt)

    site.use_default_failover()
    commands = "\n".join(blocks("doc/how-to/recipes.md", RECIPE)[1])
    address = apply(site, recipe(RECIPE))
    units = re.search(f"UNITS=(.*)' >/etc/lbstate/holder/{address}\n", commands)[1]
    assert f"enable --now lbtrafficd-holder@{address}" in commands
    followers = {node: Follower(node, address, units) for node in site.nodes}
    for node, follower in followers.items():
        restart(node, *shlex.split(re.search('LBTRAFFICD_OPTIONS="(.*)"', commands)[1].replace(
            "/usr/libexec/lbstate/tell-holder", str(follower.program))))
    site.lab.await_serving()
    first = await_running(site.nodes)

    first.traffic.send(signal.SIGSTOP)
    await_text("the log", first.log(f"follower-{address}").read_text,
               "has been silent for 3 s: stop")
    await_running([other(site, first)])
    first.traffic.send(signal.SIGCONT)
    site.lab.await_serving()
    last = await_running(site.nodes)
    last.traffic.stop(signal.SIGKILL)
    await_running([other(site, last)])
    last.traffic.start()
    site.delete_all()
    wait_for("no service", lambda: not any(each.runs() for each in followers.values()))
