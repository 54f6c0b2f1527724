"""The playbooks form and upgrade a pair. Each test continues from the one before.

As with Vagrant, each machine's default route leads to a link on which all have the same address.
"""
import concurrent.futures
import json

import pytest

from playbook_lab import VIP, counted, running_control


@pytest.fixture(scope="module")
def control(keep):
    control = keep(running_control(2))
    for machine in control.machines:
        machine.host.ip("link add nat up type veth peer name nat-peer", "link set nat-peer up",
                        "address add 10.0.2.15/24 dev nat", "route add default via 10.0.2.2")
    return control


def test_an_address_that_all_machines_have(control):
    output = control.play("deploy", "-e", "ansible_host=127.0.0.1", code=2)
    assert "would join with 10.0.2.15, but n2 has that address, too" in output
    assert [machine.calls() for machine in control.machines] == [[], []]


def test_only_the_first_host_forms_the_cluster(control):
    output = control.play("deploy", "--limit", "n2", "-e", "lbstate_timeout=0", code=2)
    assert "only the group's first host, n1, forms it" in output
    assert [machine.calls() for machine in control.machines] == [[], []]


def test_parallel_runs(control):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: control.play("deploy", "--limit", name), control.hosts))
    assert control.machines[1].run("lbctl cluster list --format csv --columns nus").split() == [
        "n1,https://192.0.2.11:8443,ONLINE", "n2,https://192.0.2.12:8443,ONLINE"]
    control.await_service()


def test_a_node_in_maintenance_stays_stopped(control):
    n1, n2 = control.machines
    for name in "lbctl", "lbstate", "lbstate-traffic":
        (control.folder / f"build-package/{name}_2_amd64.deb").touch()
    n2.run("lbctl cluster evacuate n2; systemctl stop lbtrafficd; systemctl stop lbstated")
    n2.calls()
    control.records[1]["description"] = "web"
    assert "A daemon of n2 was stopped" in control.play("deploy")
    assert n1.run(f"lbctl lb get --property lan {VIP} description") == "web\n"
    assert "n2 is evacuated and stopped" in control.play("upgrade", "--limit", "n2", code=2)
    assert n2.calls() == []


def test_a_node_that_has_failed_is_started(control):
    n1, n2 = control.machines
    n2.start()
    n2.run("lbctl status --ready --wait; lbctl cluster restore n2")
    n2.run("kill -9 $(cat /run/lbstated.pid)")
    assert counted(control.play("deploy", "--limit", "n2"), "changed") == ["n2"]
    assert n1.members() == ["n1,ONLINE", "n2,ONLINE"]


def test_settings_stop_at_the_first_node_that_fails(control):
    for machine in control.machines:
        machine.run("echo debug$ >/etc/fatal-text")
        machine.calls()
    output = control.play("deploy", "-e", '{"lbstate_settings": {"log-level": "debug"}}', code=2)
    assert "The former ones were restored." in output
    assert sorted(bool(machine.calls()) for machine in control.machines) == [False, True]


def test_an_upgrade_needs_its_backup(control):
    (control.folder / "file").touch()
    control.play("upgrade", "-e", "lbstate_backups=file/backups", code=2)
    assert [machine.run("cat /etc/version").strip() for machine in control.machines] == ["1", "1"]


def test_an_upgrade_stops_while_the_schema_is_older_than_the_program(control):
    n1, _ = control.machines
    program = control.folder / "bin/lbstated"
    program.symlink_to(control.lab.build / "test/upgrade/lbstated-next")
    n1.run("systemctl restart lbstated; lbctl status --ready --check --wait")
    output = control.play("upgrade", code=2)
    assert "The upgrade to 1 isn't complete, and 2 serves no VIP" in output
    assert [machine.run("cat /etc/version").strip() for machine in control.machines] == ["1", "1"]
    print("A downgrade is possible just then.")
    n1.run("echo 3 >/etc/version")
    control.play("upgrade", "--check", "--limit", "n1")
    program.unlink()
    n1.run("echo 1 >/etc/version; systemctl restart lbstated; lbctl status --ready --check --wait")


def test_upgrade_beside_a_dead_vip(control):
    n1, _ = control.machines
    dead = {**control.records[1], "listen_address": "192.0.2.89", "backends": [
        {**backend, "target_port": 1} for backend in control.records[1]["backends"]]}
    n1.run("lbctl apply -; while lbctl status --check; do sleep 0.2; done", json.dumps(dead))
    output = control.play("upgrade")
    assert [machine.run("cat /etc/version").strip() for machine in control.machines] == ["2", "2"]
    backup, = control.backups()
    assert output.index(backup.name) < output.index("Install the packages")
    assert backup.stat().st_mode & 0o777 == 0o600
    n1.run(f"lbctl lb delete lan {VIP}; lbctl import {backup}")
    assert n1.vips() == [VIP, "192.0.2.89"]
