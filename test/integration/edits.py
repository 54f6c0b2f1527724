"""Everyday edits with lbctl: what they store, and what they say about their side effects."""
import json
import os
import re
import select
import subprocess

import pytest
import yaml

from cluster import CURRENT, running_cluster
from first_mistakes import balancer, check, network

VIP = "192.0.2.80"
LB = f"lan {VIP}"
A, B, C = "192.0.2.4", "192.0.2.5", "192.0.2.6"
WEB = f"--port tcp:80 --backend {A}:8080 --backend {B}:8080"
LISTS = f"--port tcp:80,443 --backend {A}:8080,8443"
LAST_PORT = "The change removes tcp:80. No port is left, so all clients are now refused"


@pytest.fixture(scope="module")
def member(keep):
    member = keep(running_cluster(CURRENT)).members[0]
    check(member, "network create lan --type lan ipv4.routes=192.0.2.80/28", 0)
    return member


@pytest.fixture
def lb(member):
    """Runs a verb on one load balancer, which the test creates."""
    yield lambda verb, words="", *messages, code=0, records=None: check(
        member, f"lb {verb} {LB} {words}", code, *messages, records=records)
    check(member, f"lb delete {LB}", 0)


def rows(lb, part, columns):
    return lb(f"{part} list", f"-f csv -c {columns}").replace('"', "").splitlines()


def stored(lb):
    return json.loads(lb("show", "-f json"))


def test_each_edit_names_the_ports_that_it_removes(member, lb):
    lb("create", "--port tcp:80 --port udp:53,65530-65535 --backend 192.0.2.4")
    lb("port remove", "udp:53", "The ports are: tcp:80 udp:53,65530-65535. Name a list", code=1)
    lb("port remove", "udp:53,65530-65535", "removes udp:53, udp:65530-65535. Clients are now")
    record = stored(lb)
    lb("port remove", "", LAST_PORT)
    lb("edit", records=record)
    lb("edit", "", LAST_PORT, records={})
    lb("edit", records=record)
    check(member, "diff -", 5, LAST_PORT, records=balancer(VIP))
    check(member, "apply -", 0, LAST_PORT, records=balancer(VIP))
    lb("port add", f"tcp:1,3,5,7,9,11,13,15,17,19 {A}")
    lb("port remove", "tcp", "tcp:13, tcp:15 and 2 more")


@pytest.mark.parametrize("options, verb, words, warnings", [
    (LISTS, "backend add", f"{C}:8080", [f'tcp:80,443 at its port 8080, but "{A}:8080+8443" at']),
    (LISTS, "backend add", f"{C}:9080,9443", []),
    (WEB, "backend add", C, [f'"{C}" gets tcp:80 at its port 80, but "{A}:8080" at 8080']),
    (WEB, "backend add", f"{C}:8081", []),
    (WEB, "backend set", f"{B} target_port=", [f'"{B}" gets tcp:80 at its port 80, but']),
    (WEB, "port add", f"tcp:443 {A},{B}", ["gets tcp:443 at its port 8080, because it has no"]),
    (WEB, "port add", f"udp:80 {A},{B}", []),
    (WEB, "port set", f"tcp:80 target_backend={A}", [f'"{B}:8080" belongs to no port']),
    (WEB, "port set", "tcp:80 target_backend=", ["belongs to no port", "has no backend"]),
    (f"--port tcp:80 --backend {A}", "backend add", f"{C}:80", []),
    (f"--port tcp:80 --backend {A}", "port set", "tcp:80 tcp:81",
     ["removes tcp:80", "now gets its clients at port 81 instead of 80"]),
])
def test_target_ports_that_nobody_has_named(lb, options, verb, words, warnings):
    lb("create", options)
    lb(verb, words, *warnings)
    lb("set", "user.next=edit")


def test_a_backend_that_joins_separate_services(lb):
    lb("create", f"--port tcp:80 --backend {A}")
    lb("port add", f"tcp:22 {B}")
    lb("backend add", "192.0.2.7 --port tcp:80")
    lb("backend add", C, f'"{C}" has joined all 2 ports, unlike "{A}"')


def test_a_port_that_keeps_only_inactive_backends(member, lb):
    lb("create", WEB)
    lb("backend disable", A)
    lb("backend remove", B, "add --detach", code=1)
    lb("backend remove", f"{B} --detach", "No usable backend is left")
    record = stored(lb)
    record["backends"][0]["state"] = "drain"
    check(member, "apply -", 0, "has no active backend", records=balancer(VIP) | record)


def test_a_saved_record_undoes_no_later_drain(member, lb):
    lb("create", WEB)
    record = stored(lb)
    assert record == member.get(f"/1.0/networks/lan/load-balancers/{VIP}")
    lb("backend drain", A)
    lb("edit", records=record)
    assert [each.get("state") for each in stored(lb)["backends"]] == ["drain", None]


def test_one_way_to_write_ports_and_backends(lb):
    lb("create")
    lb("port add", f"tcp:80,443 {A}:8080,8443,{B}:8080,8443")
    lb("port add", f"udp/53 {C} --backend {A}:53")
    lb("backend add", "dns 192.0.2.7:53 --port udp:53")
    lb("port add", "tcp 53 dns")
    lb("port add", f"tcp:22 {A}", "Several backends have the target", code=1)
    assert rows(lb, "port", "pb") == [f"tcp:80,443,{A}:8080+8443 {B}:8080+8443",
                                      f"udp:53,{C} {A}:53 dns", "tcp:53,dns"]
    assert "dns,192.0.2.7:53,udp:53 tcp:53" in rows(lb, "backend", "ntp")


def test_set_keeps_what_it_does_not_name(lb):
    lb("create", f"{WEB} healthcheck=true tcp.80.healthcheck.interval=5")
    lb("backend set", f"{A} weight=3 backup=true")
    lb("backend disable", A)
    lb("backend set", f"{B} name=web")
    lb("backend set", f"{A} {C}")
    assert rows(lb, "backend", "t") == [f"{C}:8080", f"{B}:8080"]
    lb("port set", "tcp:80 tcp:81 target_port=9090", "removes tcp:80")
    assert rows(lb, "backend", "ntpswb") == [f"{C}:9090,{C}:9090,tcp:81,disabled,3,YES",
                                             f"web,{B}:9090,tcp:81,active,1,NO"]
    assert stored(lb)["config"] == {"healthcheck": "true", "tcp.81.healthcheck.interval": "5"}
    lb("backend undrain", C)
    assert rows(lb, "backend", "s") == ["active", "active"]


def test_bad_input_changes_nothing(lb):
    lb("create", f"{WEB} --backend {A}:8081 --port udp:80")
    record = stored(lb)
    for verb, words, code, message in [
            ("port add", f"443 {A}", 2, "a PORT such as tcp:80"),
            ("port add", "tcp:443", 2, "PORT BACKEND"),
            ("port add", f"http:443 {A}", 2, "must be tcp or udp"),
            ("port remove", "tcp:80 udp:80", 2, "Expected"),
            ("port set", "tcp 80", 2, "Expected"),
            ("port set", "tcp:80 port=81", 2, "Use listen_port, protocol"),
            ("port set", "tcp:80 tcp:70000", 1, "65535"),
            ("port set", "tcp:81 tcp:82", 1, "The ports are: tcp:80 udp:80"),
            ("port set", "tcp:80 target_port=1", 1, "also serves udp:80"),
            ("backend set", f"{A} target_port=1", 1, "Several backends"),
            ("backend set", f"{B} {A}", 1, "Duplicate name"),
            ("backend set", f"{B} target_port=1,2", 1, "as many as there are listen ports"),
            ("backend set", f"{B} weight=1001", 2, "1 to 1000"),
            ("backend set", f"{B} weight=0", 2, "`lbctl lb backend drain`"),
            ("backend weight", f"{B} 0", 2, "`lbctl lb backend drain`"),
            ("backend set", f"{B} weight 2", 2, "key=value"),
            ("backend set", f"{B} backup=maybe", 2, "true or false"),
            ("set", "healthcheck.interval=500ms", 1, "takes whole seconds"),
            ("set", "healthcheck.interval=1000000000d", 1, "takes whole seconds"),
            ("set", "healthcheck.rise=2", 1, 'Did you mean "healthcheck.success_count"?'),
            ("set", "lb_algo=rr", 1, 'Did you mean "traffic.balance"?'),
            ("set", "port=81", 1, "`lbctl lb port set`")]:
        lb(verb, words, message, code=code)
    assert stored(lb) == record


def test_a_forgotten_word_deletes_nothing(member, lb):
    lb("create", WEB)
    lb("backend set", f"{B} name=web")
    for words in A, f"{B}:8080", "web", "tcp:80", "tcp/80", "tcp 80", f"192.0.2.89 {A}":
        lb("remove", words, f"a part of {VIP}. To remove only that part, use `lbctl lb", code=1)
    check(member, f"forward create lan 192.0.2.82 target_address={A}", 0)
    check(member, f"forward remove lan 192.0.2.82 {A}", 1, "Nothing was deleted")
    assert "deleted" in check(member, f"forward remove lan 192.0.2.82 {B}", 1, "not found")
    # A record is deleted also if a backend has its name.
    lb("backend set", "web name=192.0.2.82")
    check(member, "lb create lan 192.0.2.82", 0)
    assert lb("remove", "192.0.2.82").count("deleted") == 2
    lb("create")


def test_a_host_behind_separate_ports(member, lb):
    lb("create", WEB)
    for port in "tcp:443", "udp:443":
        lb("port add", f"{port} {A}:8443 {B}:8443")
    for ports in "9080,9443", "8080,8443,9000":
        lb("backend add", f"{C}:{ports}", "ADDRESS:PORT --port PORT", code=1)
    lb("backend add", f"{C}:8080,8443,70000", "65535", code=1)
    lb("backend add", f"{C}:8443,8080 --weight 2")
    lb("backend set", f"{A} target_port=9090", f"Name it: {A}:8080, {A}:8443", code=1)
    check(member, re.search(f"lb backend set {LB}.*", lb("backend set", "--help"))[0], 0)
    lb("backend remove", f"{B} --detach", f'removes the backends "{B}:8080", "{B}:8443"')
    assert sorted(rows(lb, "backend", "tpw")) == [
        f"{A}:8443,tcp:443 udp:443,1", f"{A}:9090,tcp:80,1",
        f"{C}:8080,tcp:80,2", f"{C}:8443,tcp:443 udp:443,2"]


def states(lb):
    return rows(lb, "backend", "swb")


def test_edit_names_the_state_that_a_new_name_loses(member, lb):
    def rename(record, old, new, *warnings):
        lb("edit", "", *warnings, records=json.loads(json.dumps(record).replace(old, new)))

    def without_states():
        return member.get(f"/1.0/networks/lan/load-balancers/{VIP}")

    lb("create", WEB)
    lb("backend set", f"{A} weight=3")
    lb("backend disable", A)
    rename(without_states(), f"{B}:8080", "b")
    rename(stored(lb), f"{A}:8080", "first")
    assert states(lb) == ["disabled,3,NO", "active,1,NO"]
    rename(without_states(), "first", "a", 'unlike the former "first" (disabled, weight 3)')


@pytest.mark.parametrize("options", ["", "-f yaml", "-f json"])
def test_what_show_prints_restores_the_backends(lb, options):
    lb("create", WEB)
    lb("backend set", f"{A} weight=3 backup=true")
    lb("backend drain", A)
    record, shown = stored(lb), yaml.safe_load(lb("show", options))
    lb("delete")
    lb("create", records=shown)
    assert states(lb) == ["drained,3,YES", "active,1,NO"]
    lb("backend set", f"{A} weight=5 backup=false")
    lb("backend enable", A)
    lb("edit", records=shown)
    assert stored(lb) == record


def test_edit_keeps_the_fields_that_its_input_lacks(member, lb):
    def edit(first, second, *messages, code=0):
        record = member.get(f"/1.0/networks/lan/load-balancers/{VIP}")
        record["backends"] = [record["backends"][0] | first, record["backends"][1] | second]
        lb("edit", "", *messages, code=code, records=record)
        return states(lb)

    lb("create", WEB)
    lb("backend set", f"{A} weight=3 backup=true")
    lb("backend disable", A)
    assert edit({}, {}) == ["disabled,3,YES", "active,1,NO"]
    assert edit({}, {"weight": 7}) == ["disabled,3,YES", "active,7,NO"]
    assert edit({"backup": False}, {"state": "off"}) == ["disabled,3,NO", "disabled,7,NO"]
    for wrong in {"weight": 0}, {"weight": 1001}, {"state": "drained"}:
        assert edit({"weight": 9}, wrong, f"backends[1].{next(iter(wrong))}", code=1) == [
            "disabled,3,NO", "disabled,7,NO"]


def test_the_editor_has_the_fields_and_undoes_no_drain(member, lb, tmp_path):
    def edit(script):
        editor = tmp_path / "editor"
        editor.write_text(f"#!/bin/sh\n{script}\n")
        editor.chmod(0o755)
        screen, terminal = os.openpty()
        with open(screen), open(terminal) as keys:
            return subprocess.run(
                [*program, "lb", "edit", *LB.split()], stdin=keys, capture_output=True, text=True,
                env={**os.environ, "VISUAL": str(editor), "TMPDIR": str(tmp_path)})

    program = [CURRENT.lbctl, "--socket", member.socket]
    lb("create", WEB)
    lb("backend set", f"{A} weight=3 backup=true")
    assert edit("sed -i 's/weight: 3/weight: 4/; /backup: true/d; s/backup: false/backup: true/'"
                ' "$1"').returncode == 0
    assert states(lb) == ["active,4,YES", "active,1,YES"]
    result = edit(f"{' '.join(program)} lb backend disable {LB} {B}\n"
                  "sed -i 's/weight: 4/weight: 5/' \"$1\"")
    assert result.returncode == 1 and "Another client changed the record" in result.stderr, result
    assert states(lb) == ["active,4,YES", "disabled,1,YES"]


def test_the_ports_of_a_forward(member):
    forward = "lan 192.0.2.81"
    check(member, f"forward create {forward} target_address={B}", 0)
    check(member, f"forward port add {forward} tcp:25 {A}:2525", 0)
    check(member, f"forward port set {forward} tcp:25 tcp:26 target_address={C}", 0,
          f"removes tcp:25. Those clients now go to the default target {B}")
    assert check(member, f"forward port list {forward} -f csv", 0) == f"tcp:26,{C}:2525,\n"


def test_times(member, lb):
    lb("create", f"{WEB} healthcheck=true")
    for key in "healthcheck.failure_count", "tcp.80.healthcheck.success_count":
        lb("set", f"{key}=2", "the interval of the checks from 2 s to 10 s")
        lb("unset", key, "the provisional timeout from 30 s to 3 s")
    lb("set", "healthcheck.interval=1", "the timeout for connecting from 10 s to 0.9 s. To choose")
    lb("set", "healthcheck.interval=2000 healthcheck.timeout=2", "2000 means 33 minutes")
    lb("set", "healthcheck.interval=2000ms tcp.80.healthcheck.timeout=2m user.a=2s")
    assert stored(lb)["config"] == {
        "healthcheck": "true", "healthcheck.interval": "2", "healthcheck.timeout": "2",
        "tcp.80.healthcheck.timeout": "120", "user.a": "2s"}
    record = balancer(VIP) | stored(lb) | {"config": {"traffic.idle_timeout": "1h"}}
    check(member, "apply -", 0, records=record)
    check(member, "diff - -q", 0, records=record)
    assert stored(lb)["config"] == {"traffic.idle_timeout": "3600"}
    check(member, "network set lan traffic.failover_ms=2s", 0)
    assert check(member, "network get lan traffic.failover_ms", 0) == "2000\n"


def test_ovn_has_fixed_default_times(member, tmp_path):
    counted = {"healthcheck": "true", "healthcheck.failure_count": "2"}
    path = tmp_path / "ovn.yaml"
    path.write_text(yaml.safe_dump_all([
        network("up", {"parent": "eth9", "ipv4.routes": "198.51.100.0/24",
                       "ipv4.gateway": "203.0.113.1/24",
                       "ipv4.ovn.ranges": "203.0.113.10-203.0.113.20"}, type="physical"),
        network("ovn0", {"network": "up", "ipv4.address": "10.0.0.1/24", "ipv4.nat": "true",
                         "ipv6.address": "none"}, type="ovn"),
        balancer("198.51.100.1", network="ovn0", config=counted)]))
    check(member, f"apply {path}", 0)
    check(member, "lb unset ovn0 198.51.100.1 healthcheck.failure_count", 0)
    check(member, f"diff {path}", 5)
    check(member, "diff -", 5, "from 2 s to 10 s", records=balancer(VIP, config=counted))


def test_an_export_as_yaml_is_a_backup_that_apply_reads(member, lb, tmp_path):
    def export(source):
        return re.sub(r'"(changed_at|revision)":[^,}]*', "", check(source, "export", 0))

    path = tmp_path / "all.yaml"
    lb("create", f"{WEB} user.a=null")
    lb("backend drain", A)
    check(member, "config set user.a=b", 0)
    check(member, "apply --set team -", 0, records={"kind": "project", "name": "web"})
    check(member, "project unset web features.images", 0)
    check(member, f"export {path}", 0)
    documents = list(yaml.safe_load_all(path.read_text()))
    assert "load-balancer" in {document["kind"] for document in documents}
    check(member, f"diff {path} -q", 0)
    with running_cluster(CURRENT) as other:
        other.members[0].lbctl("import", str(path))
        assert export(other.members[0]) == export(member)
    text = path.read_text()
    for field in "kind: load-balancer", "network: lan", "project: default":
        path.write_text(text.replace(field, ""))
        check(member, f"import {path}", 1, field.split()[0] + " expected")
    check(member, f"export {path} --format json", 0)
    assert "networks" in json.loads(path.read_text())


def test_nothing_waits_silently(member):
    lines = ["lb create lan 192.0.2.90 --quiet", "apply -", "import -", "import --incus-dump -",
             "query -X POST --data-file - /1.0/projects"]
    waiting = [subprocess.Popen([CURRENT.lbctl, "--socket", member.socket, *line.split()],
                                stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
               for line in lines]
    for process in waiting:
        with process:
            assert select.select([process.stderr], [], [], 120)[0], process.args
            assert process.communicate()[1].startswith("Reading standard input")
