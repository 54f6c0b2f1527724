#!/usr/bin/env -S python3 -B
"""The last step of contrib/package-test: three machines with systemd follow the manual.

    contrib/lab/packages.py ROOT

ROOT is a Debian that has the packages' dependencies, and the package files in /packages. If
/packages/previous has those of the previous release, the machines are also upgraded from it.
Their files are copies of ROOT, in ROOT/machines.
"""
import pathlib
import re
import sys
import time

from lab import wait_for
from machine_site import ADDRESSES, Site, blocks, running_site

NAMES = ("n1", "n2", "n3")
COMMANDS_MAX = 10


def say(text: str) -> None:
    print(f"contrib/package-test: {text}", flush=True)


def ten_commands(site: Site) -> None:
    n = len(site.machines) + sum(1 + line.count("|") for line in site.set_up)
    assert n <= COMMANDS_MAX and not re.search("[;&]", "".join(site.set_up)), site.set_up
    site.install_packages()
    check, = blocks("getting-started/install.md", "Check the node")
    wait_for("the node's check", lambda: site.first.run("\n".join(check)))
    for line in site.set_up:
        site.type_in(line)
    site.await_address(ADDRESSES[0])
    site.await_members()
    wait_for("the check", lambda: site.first.run("lbctl status --check"))
    members = site.first.run("lbctl cluster list --format csv --columns nu").split()
    assert members == [f"{machine.name},https://{machine.host.ipv4}:8443"
                       for machine in site.machines], members
    say(f"{n} commands make a load balancer of three machines")


def install_previous(site: Site) -> None:
    site.on_each(lambda machine: machine.run("dpkg --purge lbstate-traffic lbstate lbctl"))
    site.install_packages("/packages/previous")
    site.form_cluster()


def upgrade(site: Site) -> None:
    """Follows doc/how-to/upgrade.md."""
    (install, check), = blocks("how-to/upgrade.md", "Upgrade each node")
    site.first.run("lbctl export /root/lbstate.json")
    for machine in site.machines:
        with site.under_traffic(f"the upgrade of {machine.name}", may_move=False):
            machine.run(install, stdin="y\n")
            wait_for("the check", lambda: machine.run(check))
        versions = machine.run("""for unit in lbstated lbtrafficd; do
            /proc/$(systemctl show --property=MainPID --value $unit)/exe --version
            done; echo lbctl $(lbctl --version)
            dpkg-query -W lbctl lbstate lbstate-traffic""")
        new = next(machine.root.glob("packages/lbstate_*.deb")).name.split("_")[1].split("-")[0]
        assert re.findall(r"^lb[a-z-]+\s([\d.]+)", versions, re.MULTILINE) == [new] * 6, versions


def reboot(site: Site) -> None:
    """The first and the last machine lead when they shut down."""
    for machine in site.machines:
        site.first.run("lbctl cluster rebalance")
        assert machine.name in [member for member, _ in site.holders().values()]
        leader = NAMES[0] if machine.name == NAMES[1] else machine.name
        wait_for(f"{leader} to lead", lambda: site.lead(leader))
        for address in ADDRESSES:
            site.await_address(address)
        began = time.time()
        with site.under_traffic(f"the reboot of {machine.name}", may_move=True):
            machine.reboot()
        log = machine.journal(began)
        assert re.search(r"(?s)Gave up all addresses.* lbstated\S* daemon: Stopping", log), log
        warnings = machine.journal(machine.started, "warning")
        assert not warnings, f"the boot of {machine.name} has logged:\n{warnings}"
        wait_for("the check", lambda: machine.run("lbctl status --check"))


def main() -> None:
    template = pathlib.Path(sys.argv[1])
    with running_site(template, {}) as site:
        site.boot(len(NAMES))
        ten_commands(site)
        if (template / "packages/previous").is_dir():
            install_previous(site)
            site.add_addresses()
            upgrade(site)
        else:
            site.add_addresses()
        reboot(site)


if __name__ == "__main__":
    main()
