"""The tarball's installer with a libnftables that is too old, and with a newer one."""
import subprocess

from machine_site import TOP

INSTALL = "./lbstate-*-linux-*/install"
WITH_OLD = "LD_PRELOAD=/packages/old.so"
FIND = "find /usr/local /etc/systemd -name 'lb*'"


def test_only_lbtrafficd_needs_a_newer_libnftables(site):
    machine, = site.boot(1)
    folder = machine.root / "packages"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", folder / "old.so",
                    TOP / "test/tarball/old_nftables.c"], check=True)
    subprocess.run(["tar", "-C", folder, "-xf", *folder.glob("*-linux-*.tar.xz")], check=True)

    refusal = machine.attempt(f"{WITH_OLD} {INSTALL}")
    assert refusal.returncode == 1 and "libnftables is too old" in refusal.stderr, refusal
    assert machine.run(FIND) == ""
    machine.run(f"{WITH_OLD} {INSTALL} lbstate; lbctl query /internal/ready")
    assert "/usr/local/lib/lbstate/libwslay" in machine.run(
        "cat /proc/$(systemctl show --value --property=MainPID lbstated)/maps")

    machine.run(f"{INSTALL} lbstate-traffic")
    site.form_cluster()
    site.add_addresses()
    with site.under_traffic("the upgrade", may_move=False):
        machine.run(INSTALL)

    machine.run(f"{INSTALL} --remove")
    assert machine.run(f"{FIND}; nft list tables; systemctl list-units --no-legend 'lb*'") == ""
