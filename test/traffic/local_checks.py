"""Two nodes whose HAProxy is checked by `killall -0 haproxy`, as with keepalived."""
import contextlib
import fcntl
import os
import signal
import subprocess
import time

import pytest

from fixture import CHECKED, TOP, await_text, blocks, running_site
from floating import await_check, await_only, await_status, create, lbctl, other
from lab import LIMIT_S, Failure, wait_for
from needs import require
from notify import RECORD, install, lines, restart
from peers import connect

CHECK = {"traffic.local_checks": "haproxy"}
BALANCED = CHECK | CHECKED | {"traffic.other_ports": "node"}
WITHOUT_RESULT_S = 4  # A node whose check has failed would have lost its address by then.
HAPROXY = """global
    nbthread 1
    maxconn 100
frontend web
    mode http
    timeout client 30s
    bind :::81 v4v6
    http-request return status 200 content-type text/plain string {name}
"""


def children(pid):
    found = subprocess.run(["pgrep", "-P", str(pid)], stdout=subprocess.PIPE).stdout
    return [int(each) for each in found.split()]


class Machine:
    """The programs of a node. They have a PID namespace, so that killall finds only these."""

    def __init__(self, node):
        self.node = node
        self.folder = node.lab.folder / f"{node.name}-etc"
        self.socket = self.folder / "socket"
        self.file = self.folder / "checks/haproxy"
        self.processes = {}
        for folder in self.folder, self.file.parent:
            folder.mkdir(0o755)
        (self.folder / "haproxy.cfg").write_text(HAPROXY.format(name=node.name))
        self.first = node.spawn("init", "unshare", "--pid", "--mount-proc", "--kill-child",
                                "sh", "-c", "echo ready; exec sleep infinity")
        wait_for("the namespace", lambda: "ready" in node.log("init").read_text())

    def install_check(self):
        """Writes the file that the manual shows."""
        self.file.touch(0o644)
        self.file.write_text("\n".join(
            blocks("doc/reference/floating-addresses.md", "Local checks")[0] +
            [f"TIMEOUT={LIMIT_S}"]))

    def start(self, label):
        command = {
            "haproxy": ["haproxy", "-db", "-f", self.folder / "haproxy.cfg"],
            "runner": ["systemd-socket-activate", "--seqpacket", "--accept", "--inetd", "--listen",
                       self.socket, self.node.lab.build.resolve() / "lbtrafficd-check", "--serve",
                       f"--folder={self.file.parent}"]}[label]
        if label not in self.processes:
            self.processes[label] = self.node.spawn(
                label, "nsenter", f"--pid=/proc/{self.first.pid}/ns/pid_for_children",
                f"--mount=/proc/{self.first.pid}/ns/mnt", *command)

    def pid(self, label):
        return wait_for(f"the start of {label}", lambda: children(self.processes[label].pid))[0]

    def runners(self):
        return children(self.pid("runner"))

    def stop(self, label):
        pid = self.pid(label)
        for each in pid, *children(pid):
            os.kill(each, signal.SIGKILL)
        self.processes.pop(label).wait(LIMIT_S)


@pytest.fixture(scope="module")
def shared_site(keep):
    require("haproxy", "killall", "systemd-socket-activate")
    site = keep(running_site(2))
    site.machines = {node: Machine(node) for node in site.nodes}
    for node, machine in site.machines.items():
        node.traffic.stop()
        node.traffic.command = [*node.traffic.command, f"--local-checks-socket={machine.socket}"]
        node.traffic.start()
    site.add_network()
    return site


@pytest.fixture
def machines(site):
    """Each test begins with sound machines, on which no check runs."""
    for machine in site.machines.values():
        machine.install_check()
        machine.start("haproxy")
        machine.start("runner")
        wait_for("the end of the old checks", lambda: not machine.runners())
    return site.machines


def await_proxy(site, addresses, among):
    """Waits until one node AMONG those has all ADDRESSES, and its HAProxy answers there."""
    def attempt():
        node = await_only(site, addresses, among)
        for address in addresses:
            try:
                with connect(site.client, address, 81, timeout_s=0.5) as connection:
                    connection.send(b"GET / HTTP/1.0\r\n\r\n")
                    assert connection.makefile().read().endswith(node.name)
            except (OSError, AssertionError) as error:
                raise Failure(repr(error)) from error
        return node
    return wait_for(f"the HAProxy of one of {among}", attempt)


def await_both_pass(site, address, kind="address"):
    def attempt():
        text = lbctl(site.node, kind, "check", "lan", address)
        if text.count("It passes the local check") != 2 or "long enough" in text:
            raise Failure(text)
        return True
    wait_for("both nodes to pass", attempt, 0.2)


def test_addresses_follow_haproxy(site, machines):
    first = create(site, config=CHECK)
    addresses = [first, create(site, "ipv6", CHECK | {"traffic.with": first})]
    old = await_proxy(site, addresses, site.nodes)
    await_both_pass(site, first)
    assert [len(machine.runners()) for machine in machines.values()] == [1, 1]
    assert "Local checks: haproxy" in lbctl(old, "address", "info", "lan", first)

    machines[old].stop("haproxy")
    new = await_proxy(site, addresses, [other(site, old)])
    reason = "Its local check haproxy fails: haproxy: no process found"
    await_status(new, "exit=0", reason, "`lbtrafficd-check haproxy`")
    assert reason in lbctl(new, "address", "info", "lan", first)

    print("If no node passes, the addresses stay.")
    machines[new].stop("haproxy")
    await_status(new, "exit=1", reason)
    await_check(new, first, "exit=1", reason)
    with site.without_moves():
        await_only(site, addresses, [new])

    print("They move without a quorum, too.")
    site.use_default_failover()
    new.store.stop()
    try:
        machines[old].start("haproxy")
        await_proxy(site, addresses, [old])
    finally:
        new.store.start()
    site.lab.await_serving()


def test_a_load_balancer_follows_haproxy(site, machines):
    address = site.serve(site.backends, config=BALANCED)
    old = await_proxy(site, [address], site.nodes)
    await_both_pass(site, address, "lb")
    machines[old].stop("haproxy")
    new = await_proxy(site, [address], [other(site, old)])
    site.await_backends(address, *site.backends)

    print("If no node passes, the balanced port is still served.")
    machines[new].stop("haproxy")
    reason = "Its local check haproxy fails: haproxy: no process found"
    await_text("the check", lambda: lbctl(new, "lb", "check", "lan", address), "exit=1", reason)
    await_status(new, "exit=1", reason)
    site.await_backends(address, *site.backends)
    site.node.lbctl("lb", "unset", "lan", address, "traffic.local_checks")
    await_status(new, "exit=0")
    assert "needs traffic.other_ports=node" in lbctl(
        new, "lb", "set", "lan", address, "traffic.local_checks=a", "traffic.other_ports=closed")


@pytest.mark.parametrize("kind", ["address", "lb"])
def test_restarts_move_nothing(site, machines, kind):
    def count_findings():
        return sum(node.traffic.log.read_text().count("local_check_") for node in site.nodes)

    def restart_each():
        node = await_proxy(site, [address], site.nodes)
        machine = machines[node]
        machines[other(site, node)].install_check()
        machine.file.write_text(f"PROGRAM=flock {gate} true\nUSER=root\nTIMEOUT=600")
        await_both_pass(site, address, kind)
        n_before = count_findings()
        machine.stop("runner")
        machine.start("runner")
        wait_for("a new runner", machine.runners)
        with gate.open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            node.traffic.stop()
            node.traffic.start()
            await_text("the check", lambda: lbctl(node, kind, "check", "lan", address),
                       "The local check has no result yet")
            time.sleep(WITHOUT_RESULT_S)
            await_proxy(site, [address], [node])
        await_both_pass(site, address, kind)
        assert count_findings() == n_before

    site.use_default_failover()
    gate = site.lab.folder / "gate"
    gate.touch()
    address = (site.serve(site.backends, config=BALANCED) if kind == "lb"
               else create(site, config=CHECK))
    await_proxy(site, [address], site.nodes)
    site.unless_moved(restart_each)


def test_a_missing_file_or_runner_is_a_finding(site, machines):
    address = create(site, config=CHECK)
    old = await_proxy(site, [address], site.nodes)
    machines[old].file.unlink()
    new = await_proxy(site, [address], [other(site, old)])
    await_status(new, f"can't run: {machines[old].file}: No such file or directory",
                 "write or correct /etc/lbstate/checks/haproxy")

    machines[old].install_check()
    machines[new].stop("runner")
    await_proxy(site, [address], [old])
    await_status(old, f"no result for its local check haproxy: {machines[new].socket}: Connection "
                 "refused", "systemctl restart lbtrafficd-check.socket")
    machines[new].start("runner")
    await_both_pass(site, address)


def declare_failure(machines, kind):
    for machine in machines.values():
        machine.file.write_text(f"{machine.file.read_text()}\nFAILURE={kind}")


def test_a_node_of_lower_rank_replaces_a_dead_one(site, machines):
    site.use_default_failover()
    declare_failure(machines, "rank")
    address = create(site, config=CHECK)
    old = await_proxy(site, [address], site.nodes)
    await_both_pass(site, address)
    machines[old].stop("haproxy")
    new = await_proxy(site, [address], [other(site, old)])
    await_status(new, "exit=0", "Its local check haproxy fails")
    time.sleep(WITHOUT_RESULT_S)  # Just after a failure, any node accepts the address.
    new.traffic.stop(signal.SIGKILL)
    try:
        wait_for("the takeover", lambda: f" {address}/" in old.run("ip", "address"))
    finally:
        new.traffic.start()
    await_proxy(site, [address], [new])
    site.lab.await_serving()


def test_another_role_is_no_warning(site, machines):
    def await_reason(is_shown):
        wait_for("the status", lambda: ("local check" in lbctl(site.node, "status")) == is_shown)

    replica = machines[other(site, site.node)]
    replica.stop("haproxy")
    address = create(site, config=CHECK)
    await_proxy(site, [address], [site.node])
    await_reason(True)
    declare_failure(machines, "role")
    await_reason(False)
    await_check(site.node, address, "exit=0", "It has another role")
    print("Other exit statuses are faults.")
    replica.file.write_text(f"PROGRAM=sh -c 'exit 2'\nUSER=root\nFAILURE=role\nTIMEOUT={LIMIT_S}")
    await_reason(True)


def test_the_states_of_keepalived_are_called(site, machines):
    def await_states(*expected):
        await_text("the calls", lambda: f"<{' '.join(lines(calls))}>", f"<{' '.join(expected)}>")

    node = site.node
    machines[other(site, node)].stop("haproxy")
    address = create(site, config=CHECK)
    await_proxy(site, [address], [node])
    folder = site.lab.folder / "states"
    program = install(folder / "program", f"#!/bin/sh\n{RECORD}")
    calls = program.with_suffix(".calls")
    tell = install(folder / "tell-holder", (TOP / "contrib/systemd/tell-holder").read_text(
        ).replace("/run/lbtrafficd-holder", str(folder)))
    (folder / f"notify@{address}").mkdir()
    restart(node, f"--notify={tell}", "--notify-repeat=1")
    await_proxy(site, [address], [node])
    follower = node.spawn("follower", "env", f"RUNTIME_DIRECTORY={folder}/notify@{address}",
                          TOP / "contrib/systemd/follow-holder", str(LIMIT_S), "--call", program)
    await_states("MASTER")
    machines[other(site, node)].start("haproxy")
    await_both_pass(site, address)
    machines[node].stop("haproxy")
    await_states("MASTER", "FAULT")
    machines[node].start("haproxy")
    await_states("MASTER", "FAULT", "BACKUP")
    follower.terminate()
    await_states("MASTER", "FAULT", "BACKUP", "STOP")
    restart(node)
    site.lab.await_serving()


def test_the_health_check_must_pass_too(site, machines):
    with contextlib.closing(site.node.make_socket("0.0.0.0")) as listener:
        listener.bind(("", 82))
        listener.listen(1000)
        address = create(site, config=CHECK | {
            "healthcheck": "true", "healthcheck.port": "82", "healthcheck.interval": "1"})
        await_proxy(site, [address], [site.node])
        machines[site.node].stop("haproxy")
        await_status(site.node, "exit=1", "Its local check haproxy fails",
                     "port 82 fails the health check")
        site.node.lbctl("address", "unset", "lan", address, "traffic.local_checks")
        await_status(site.node, "exit=0")
