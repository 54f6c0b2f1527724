"""rpm installs, upgrades and removes the RPM packages. The tests go on from each other.

On Debian, rpm's database lacks the system's libraries, so the commands have --nodeps.
"""
import re
import subprocess

import pytest

from machine_site import ADDRESSES, TOP
from saved_ruleset import assert_saved_ruleset_loads

DAEMONS = "lbstated lbtrafficd"
NAMES = "lbctl lbstate lbstate-traffic lbstate-ansible"
SETTINGS = "/etc/lbstate/lbstated.conf"
RHEL_RULES = "/etc/sysconfig/nftables.conf"


@pytest.fixture(scope="module")
def pair(site):
    return site.boot(2)


def rpm(machine, arguments):
    """rpm only warns of a scriptlet that fails, so its output counts."""
    output = machine.run(f"rpm --nodeps {arguments} 2>&1")
    assert not re.search("fail|error|not found|no such", output, re.IGNORECASE), output


def show(machine, name):
    return machine.run(f"systemctl show --value --property={name} {DAEMONS}").split()


def test_the_packages_need_only_the_base_of_rhel(pair):
    refusal = pair[0].attempt("rpm --install --test ./*.rpm").stderr
    assert set(re.findall(r"^\t([^ (]+)", refusal, re.MULTILINE)) == {
        "/bin/bash", "/bin/sh", "/etc/protocols", "findutils", "nftables", "rtld", "sed", "systemd",
        "libc.so.6", "libm.so.6", "libcrypto.so.3", "libssl.so.3", "libcurl.so.4", "libmnl.so.0",
        "libnetfilter_conntrack.so.3", "libnftables.so.1", "libsystemd.so.0"}
    assert "CURL_OPENSSL" not in refusal


def test_an_installation_serves(site, pair):
    for machine in pair:
        rpm(machine, "--install $(ls -r ./*.rpm)")
        assert show(machine, "UnitFileState") == ["enabled"] * 2
        assert show(machine, "ActiveState") == ["active"] * 2
        assert machine.run("cd /proc/sys/net/ipv4; cat ip_forward conf/eth0/send_redirects") == (
            "0\n0\n")
        rpm(machine, f"--verify {NAMES}")
        machine.run("test -s lbstate/cluster/playbooks/deploy.yml",
                    "/usr/share/ansible/collections/ansible_collections")
    site.form_cluster()
    site.add_addresses()


def test_an_upgrade_keeps_connections_and_settings(site, pair):
    for machine in pair:
        folder = machine.root / "packages/next"
        folder.mkdir()
        subprocess.run([TOP / "contrib/rpm/make", *folder.parent.glob("*-linux-*.tar.xz"), folder,
                        "99", "Test <test@localhost>"], check=True)
        machine.run(f"echo '# edited' >>{SETTINGS}")
        before = show(machine, "MainPID")
        with site.under_traffic(f"the upgrade of {machine}", may_move=False):
            rpm(machine, "--upgrade next/*.rpm")
        assert machine.run(f"rpm --query --queryformat '%{{release}} ' {NAMES}") == "99 " * 4
        assert not set(show(machine, "MainPID")) & {"0", *before}
        assert machine.run(f"tail -n 1 {SETTINGS}") == "# edited\n"


def test_the_daemons_start_at_boot(site, pair):
    pair[1].reboot()
    assert show(pair[1], "ActiveState") == ["active"] * 2
    site.await_members()


@pytest.mark.parametrize("saved", [RHEL_RULES, "/etc/nftables/saved.nft"])
def test_a_saved_ruleset_loads_without_its_interfaces(pair, saved):
    """nftables.service gets the file of RHEL's unit."""
    machine = pair[1]
    machine.write("/etc/systemd/system/nftables.service.d/rhel.conf",
                  f"[Service]\nExecStart=\nExecStart=nft -f {RHEL_RULES}\n")
    machine.write(RHEL_RULES, '#include "/etc/nftables/main.nft"\ninclude "/etc/nftables/*.nft"\n')
    machine.run("systemctl daemon-reload")
    assert_saved_ruleset_loads(machine, saved)
    machine.run("nft delete table inet own")


def test_a_disabled_daemon_stays_off(pair):
    pair[1].run("systemctl disable --now lbtrafficd")
    rpm(pair[1], "--upgrade --oldpackage ./*.rpm")
    assert show(pair[1], "UnitFileState") == ["enabled", "disabled"]
    assert show(pair[1], "ActiveState") == ["active", "inactive"]


def test_a_removal_leaves_only_records_and_settings(site, pair):
    machine = pair[0]
    assert "lbstate" in machine.run("nft list tables")
    rpm(machine, f"--erase {NAMES}")
    assert machine.run("systemctl list-units --no-legend 'lb*'") == ""
    assert machine.run("nft list tables") == ""
    assert machine.run("cat /proc/sys/net/ipv4/conf/eth0/forwarding") == "0\n"
    assert machine.run(
        "find /usr /etc -name '*lbstate*' -o -name '*lbtraffic*' -o -name '*lbctl*'").split() == [
            "/etc/lbstate", f"{SETTINGS}.rpmsave"]

    rpm(machine, "--install ./*.rpm")
    for address in ADDRESSES:
        site.await_address(address)
