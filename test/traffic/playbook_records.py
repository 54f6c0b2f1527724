"""The role's records and settings, on one node. Each test continues from the one before."""
import concurrent.futures
import copy
import json
import threading

import pytest
import yaml

from fixture import blocks
from peers import ask, connect, exchange
from playbook_lab import GUIDE, VIP, counted, running_control

TEAM = yaml.safe_load("\n".join(blocks(GUIDE, "Use the role in your own playbook")[0]))
TEAM_VIP = "192.0.2.81"
DEAD_VIP = "192.0.2.89"


@pytest.fixture(scope="module")
def control(keep):
    control = keep(running_control(1))
    control.form_cluster(*control.machines)
    return control


@pytest.fixture
def n1(control):
    return control.machines[0]


def test_a_typo_in_the_listen_port_of_a_busy_vip(control, n1):
    def ask_briefly():
        while not is_done.wait(0.2):
            ask(control.client, VIP, 80)

    before = n1.run(f"lbctl lb show lan {VIP}")
    port = control.records[1]["ports"][0]
    port["listen_port"] = 800
    is_done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        asking = pool.submit(ask_briefly)
        try:
            assert "`-e lbstate_remove_ports=true`" in control.play("deploy", code=2)
        finally:
            is_done.set()
        asking.result()
    with connect(control.client, VIP, 80) as client:
        exchange(client)
        assert "The change removes tcp:80." in control.play("deploy", code=2)
        assert n1.run(f"lbctl lb show lan {VIP}") == before
        output = control.play("deploy", "-e", "lbstate_remove_ports=true")
    assert "[WARNING]: load-balancer" in output and "800" in n1.run(f"lbctl lb show lan {VIP}")

    port["listen_port"] = 80  # The VIP has no clients now.
    assert "[WARNING]: load-balancer" in control.play("deploy")
    assert n1.run(f"lbctl lb show lan {VIP}") == before


def test_an_edit_beside_registrations(control, n1):
    target = "{target_address}:{target_port}".format(**control.records[1]["backends"][0])
    register = f"lbctl lb backend register lan {VIP} --once --ttl 600"
    remove = f"lbctl lb backend remove lan {VIP} --detach --quiet"

    def come_and_go():
        while not is_done.wait(0.05):
            n1.run(f"{register} job {target} && {remove} job")

    n1.run(f"{register} lasting {target}")
    control.records[1]["description"] = "beside registrations"
    is_done = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        registering = pool.submit(come_and_go)
        try:
            control.play("deploy")
        finally:
            is_done.set()
        registering.result()
    assert "beside registrations" in n1.run(f"lbctl lb show lan {VIP}")
    assert "lasting,tcp:80" in n1.run(f"lbctl lb backend list lan {VIP} -f csv -c np")
    n1.run(f"{remove} lasting")


def test_a_second_team_beside_a_dead_vip(control, n1):
    dead = {**control.records[1], "listen_address": DEAD_VIP, "backends": [
        {**backend, "target_port": 1} for backend in control.records[1]["backends"]]}
    n1.run("lbctl apply -; while lbctl status --check; do sleep 0.2; done", json.dumps(dead))
    assert f"{DEAD_VIP} wasn't served before the run" in control.play(TEAM)
    assert n1.vips() == [VIP, TEAM_VIP, DEAD_VIP]
    control.await_service(TEAM_VIP)


@pytest.mark.parametrize("field", ["target_port", "healthcheck.port"])
def test_a_typo_is_reverted(control, n1, field):
    before = n1.run(f"lbctl lb show lan {VIP}")
    good = copy.deepcopy(control.records[1])
    for place in (control.records[1]["backends"] if field == "target_port" else
                  [control.records[1]["config"]]):
        place[field] = 8008
    output = control.play("deploy", "-e", "lbstate_revert_timeout=1", code=2)
    control.records[1] = good
    assert f"{VIP} isn't served" in output and "The edit was reverted." in output
    assert "Still" not in output and n1.run(f"lbctl lb show lan {VIP}") == before
    control.await_service()


def test_the_only_vip_gets_another_address(control, n1):
    control.records[1]["listen_address"] = "192.0.2.82"
    output = control.play("deploy")
    assert output.index(f"To delete from the set ansible: load-balancer default/lan/{VIP}") < \
        output.index("Apply the records")
    assert n1.vips() == [TEAM_VIP, "192.0.2.82", DEAD_VIP]


def test_settings_metrics_and_checks(control, n1):
    control.variables.update(yaml.safe_load("\n".join(blocks(GUIDE, "Configure the nodes")[0])))
    program = "sh -c 'test \"$HOME\" != \"#1 \\\\ %s\"' \N{GRINNING FACE}"
    control.variables["lbstate_checks"]["odd"] = {"program": program, "user": "root"}
    n1.run("echo 'LBTRAFFICD_OPTIONS=\"--log-format text\"' >/etc/default/lbtrafficd")
    control.play("deploy")
    assert n1.calls() == ["stop lbstated", "start lbstated", "stop lbtrafficd", "start lbtrafficd"]
    for port, metric in (9311, "lbstate_ready 1"), (9181, "lbtraffic_held_addresses"):
        assert metric in control.client.run("curl", "-sf", f"http://{n1.host.ipv4}:{port}/metrics")
    assert n1.run("cat /etc/default/lbtrafficd") == (
        'LBTRAFFICD_OPTIONS="--log-format=text --metrics-address=192.0.2.11:9181 '
        '--log-level=warning"\n')
    assert n1.run("grep '^[a-z]' /etc/lbstate/lbstated.conf") == (
        "metrics-address = 192.0.2.11:9311\nchange-log-size = 64\n")
    assert n1.run("cat /etc/lbstate/checks/odd") == f"PROGRAM={program}\nUSER=root\n"
    assert counted(control.play("deploy"), "changed") == []


def test_a_bad_setting_stops_the_run_before_any_change(control, n1):
    control.records[1]["description"] = "new"
    output = control.play("deploy", "-e", '{"lbstate_settings": {"latensy": 5}}', code=2)
    del control.records[1]["description"]
    assert "lbstated refuses lbstate_settings" in output and "latensy" in output
    assert counted(output, "changed") == [] and n1.calls() == []


def test_settings_with_which_a_daemon_fails_are_taken_back(control, n1):
    before = n1.run("echo debug$ >/etc/fatal-text; cat /etc/lbstate/lbstated.conf")
    output = control.play("deploy", "-e", '{"lbstate_settings": {"log-level": "debug"}}', code=2)
    assert "The former ones were restored." in output and "Still" not in output
    assert n1.run("cat /etc/lbstate/lbstated.conf") == before
    n1.run("lbctl status --ready")


def test_checks_that_a_vip_needs_stay(control, n1):
    n1.run("lbctl address create lan 192.0.2.90 traffic.local_checks=odd")
    checks = control.variables["lbstate_checks"]
    checks["odd"]["program"] = "false"
    assert "odd passes, but would fail" in control.play("deploy", code=2)
    checks["odd"] = None
    assert "of a record still has odd" in control.play("deploy", code=2)
    n1.run("lbtrafficd-check odd; lbctl address delete lan 192.0.2.90")
    assert "To delete: /etc/lbstate/checks/odd" in control.play("deploy")
    assert n1.run("ls /etc/lbstate/checks") == "haproxy\n"
