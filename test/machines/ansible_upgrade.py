"""The playbook upgrades the previous release. Each test continues from the one before."""
import pytest

from ansible_control import DEPLOY, INSTALL, UPGRADE, Control, counted, members, upgraded
from lab import wait_for

FIREWALL = "table inet closed { chain forward { type filter hook forward priority 0; drop; }; }"


@pytest.fixture(scope="module")
def control(site):
    control = Control(site)
    control.boot(3)
    control.offer("/packages/previous")
    control.run(DEPLOY)
    site.add_addresses()
    control.offer("/packages")
    control.run(INSTALL)
    return control


def test_deploy_and_preview_upgrade_nothing(site, control):
    output = control.run(DEPLOY)
    assert "upgrade would install lbctl_" in output and counted(output, "changed") == []
    assert counted(control.run(f"{UPGRADE} --check --limit n1"), "changed") == ["n1"]
    assert upgraded(site) == []


def test_rolling_upgrade(site, control):
    with site.under_traffic("the upgrade", may_move=False):
        control.run(UPGRADE)
    assert upgraded(site) == ["n1", "n2", "n3"]
    backup, = control.folder.glob("lbstate-backups/*")
    site.first.run("lbctl import --dry-run -", stdin=backup.read_text())


def test_way_back(site, control):
    control.offer("/packages/previous")
    with site.under_traffic("the downgrade", may_move=False):
        control.run(f"{UPGRADE} --limit n2,n3")
    assert upgraded(site) == ["n1"]
    control.offer("/packages")


def test_another_node_is_out_of_service(site, control):
    n3 = site.machines[2]
    n3.run("systemctl stop lbtrafficd lbstated")
    wait_for("n3 to be missed", lambda: "n3,OFFLINE" in members(site.first))
    assert "Out of service: n3." in control.run(f"{UPGRADE} --limit n2 -e lbstate_timeout=5", 2)
    n3.run("systemctl start lbstated lbtrafficd")
    site.await_members()
    assert upgraded(site) == ["n1"]


def test_stop_at_a_node_that_cannot_serve(site, control):
    """n2 holds no address, so all clients are served."""
    n2 = site.machines[1]
    site.first.run("lbctl cluster evacuate --quiet n2; lbctl cluster restore n2")
    n2.run("nft -f -", stdin=FIREWALL)
    wait_for("the firewall to be found", lambda: "closed" in n2.run("lbctl status --check"))
    control.hosts["n2"]["lbstate_timeout"] = 15
    control.save()
    with site.under_traffic("the upgrade with a stop", may_move=False):
        for changed in ["n2"], []:
            output = control.run(UPGRADE, 2)
            assert counted(output, "failed") == ["n2"] and "firewall" in output
            assert counted(output, "changed") == changed
            assert upgraded(site) == ["n1", "n2"]
        n2.run("nft delete table inet closed")
        n2.run("lbctl status --ready --wait --timeout 100")
        assert counted(control.run(UPGRADE), "changed") == ["n3"]
    assert upgraded(site) == ["n1", "n2", "n3"]


def test_no_restart_that_would_cost_the_quorum(site, control):
    """Both faulty nodes are online and serve."""
    _, n2, n3 = site.machines
    n3.run("""systemctl stop lbstated; cp -a /var/lib/lbstate /root/state
        mount -t tmpfs -o size=64m disk /var/lib/lbstate; cp -aT /root/state /var/lib/lbstate
        systemctl start lbstated; lbctl status --ready --wait --timeout 100
        ! head -c 64M /dev/zero >/var/lib/lbstate/filler""")
    n2.run("nft -f -", stdin="table inet closed { chain input { type filter hook input priority 0; "
                             "tcp dport 8443 tcp flags syn / syn,ack reject; }; }")
    for words in "on n3 is full", "cluster port of n2":
        wait_for(words, lambda: words in n2.run("lbctl status"))
    control.offer("/packages/previous")
    output = control.run(f"{UPGRADE} --check --limit n2 -e lbstate_timeout=1", 2)
    assert "Out of service: n2, n3." in output
