"""The unit that `lbctl convert` writes calls a notify program with keepalived's states."""
import re

from lab import wait_for

VIP = "192.0.2.90"
UNIT = f"lbstate-notify@{VIP}"
KEEPALIVED = f"""
vrrp_script well {{
    script "test -e /tmp/well"
    timeout 60
}}
vrrp_instance A {{
    virtual_ipaddress {{ {VIP} }}
    track_script {{ well }}
    notify "/bin/sh -c 'echo $2 $(id -gn) >>/tmp/states'"
}}
"""


def test_the_program_is_told_each_state(site):
    machine, = site.boot(1)
    site.install_packages()
    site.form_cluster()
    machine.run("cat >keepalived.conf", stdin=KEEPALIVED)
    advice = machine.run("lbctl convert --local-files local keepalived.conf 2>&1")
    options = re.search(r'"--notify=.*?"', advice)[0]
    machine.run("cp -r local/etc /; cat >>/etc/default/lbtrafficd; systemctl restart lbtrafficd",
                stdin=f"LBTRAFFICD_OPTIONS={options}\n")

    for command, state in (
            (f"systemctl start {UNIT}", "BACKUP"),
            (f"lbctl address create lan {VIP} traffic.local_checks=well 2>&1", "FAULT"),
            ("touch /tmp/well", "MASTER"),
            ("systemctl stop lbtrafficd", "STOP"),
            ("systemctl start lbtrafficd", "MASTER"),
            (f"lbctl address delete lan {VIP}", "BACKUP"),
            (f"systemctl stop {UNIT}", "STOP")):
        machine.run(command)
        wait_for(f"{state} after `{command}`",
                 lambda: machine.run("tail -n 1 /tmp/states") == f"{state} root\n")
