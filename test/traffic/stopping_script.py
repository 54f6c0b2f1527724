"""A check script fails over by stopping keepalived: with keepalived, then after `lbctl convert`."""
import time

from fixture import await_text
from floating import await_only, await_status, lbctl
from lab import LIMIT_S, Failure, running_lab, wait_for
from local_checks import children
from needs import require
from peers import ATTEMPT_S, Server, ask
from waiting import step

VIPS = "192.0.2.80", "192.0.2.81"
MARKER = "/run/lbstate-stopped"
PREEMPTED_S = 13  # The preferred node would have the VIPs again by then.
SCRIPT = """#!/bin/bash
if ! ss -Hltn sport = :80 | grep -q .; then
    killall keepalived
fi
exit 0
"""
# The weight is too small to move a VIP, and the second instance tracks nothing.
KEEPALIVED = f"""
global_defs {{
    script_user root
}}
vrrp_script web {{
    script /etc/keepalived/check.sh
    timeout {LIMIT_S}
    weight 2
}}
vrrp_instance first {{
    interface eth0
    virtual_router_id 1
    priority %(priority)d
    track_script {{
        web
    }}
    virtual_ipaddress {{
        {VIPS[0]}
    }}
}}
vrrp_instance second {{
    interface eth0
    virtual_router_id 2
    priority %(priority)d
    virtual_ipaddress {{
        {VIPS[1]}
    }}
}}
"""
# The node's own /run and /etc. With its own processes, killall finds no other keepalived.
BOOT = """set -e
mount -t tmpfs -o mode=755 none "$1"
cp -r /etc/passwd /etc/group /etc/nsswitch.conf /etc/ld.so.cache /etc/alternatives "$1"
mount --bind "$1" /etc
mount -t tmpfs -o mode=755 none /run
echo ready
while sleep 600; do :; done
"""


class Machine:
    def __init__(self, node, priority):
        self.node = node
        self.server = Server(node, 80)
        self.file = node.lab.folder / f"{node.name}.conf"
        self.file.write_text(KEEPALIVED % {"priority": priority})
        etc = node.lab.folder / f"{node.name}-etc"
        etc.mkdir()
        first = node.spawn("init", "unshare", "--pid", "--mount-proc", "--kill-child",
                           "sh", "-c", BOOT, "sh", etc)
        await_text("the namespace", node.log("init").read_text, "ready")
        self.enter = "nsenter", "--pid", "--mount", f"--target={children(first.pid)[0]}"
        self.run("install", "-D", node.lab.folder / "check.sh", "/etc/keepalived/check.sh")

    def run(self, *words):
        return self.node.run(*self.enter, *words)

    def start_keepalived(self):
        self.keepalived = self.node.spawn(
            "keepalived", *self.enter, "keepalived", "--vrrp", "--dont-fork", "--log-console",
            "--no-syslog", f"--use-file={self.file}")

    def start_checks(self):
        socket = self.node.lab.folder / f"{self.node.name}.checks"
        self.run("cp", "-ri", self.node.lab.folder / "local/etc", "/")
        self.node.spawn("runner", *self.enter, "systemd-socket-activate", "--seqpacket", "--accept",
                        "--inetd", "--listen", socket,
                        self.node.lab.build.resolve() / "lbtrafficd-check", "--serve")
        wait_for("the runner", socket.exists)
        self.node.traffic.stop()
        self.node.traffic.start(f"--local-checks-socket={socket}")


def test_the_vips_leave_until_an_administrator_acts():
    def await_served(machine):
        def attempt():
            await_only(lab, VIPS, [machine.node])
            try:
                answers = {ask(client, vip, 80, timeout_s=ATTEMPT_S).backend for vip in VIPS}
            except OSError as error:
                raise Failure(repr(error)) from error
            return answers == {machine.node.name}
        wait_for(f"{machine.node.name} to serve", attempt)

    def fail_and_recover(stays_s):
        await_served(first)
        step("the service dies")
        first.server.close()
        await_served(second)
        step("it returns")
        first.server = Server(first.node, 80)
        time.sleep(stays_s)
        await_served(second)

    require("keepalived", "killall", "ss", "systemd-socket-activate")
    with running_lab() as lab:
        (lab.folder / "check.sh").write_text(SCRIPT)
        first, second = machines = list(map(Machine, lab.add_cluster(2), (150, 100)))
        client = lab.add_host("client", 100)
        for machine in machines:
            machine.start_keepalived()
        fail_and_recover(0)
        first.keepalived.wait(LIMIT_S)
        first.start_keepalived()
        await_served(first)

        step("lbstate")
        records = first.node.lbctl("convert", "--local-files", lab.folder / "local",
                                   f"n1={first.file}", f"n2={second.file}")
        assert ": lost: " not in records
        for machine in reversed(machines):
            machine.run("killall", "keepalived")
            machine.keepalived.wait(LIMIT_S)
            machine.start_checks()
        wait_for("the records", lambda: first.node.lbctl("apply", "-", stdin=records))
        fail_and_recover(PREEMPTED_S)
        await_status(second.node, "Its local check stopped-by-script fails", f"rm {MARKER}")
        first.run("rm", MARKER)
        await_served(first)
        wait_for("a clean status", lambda: "local check" not in lbctl(first.node, "status"))
