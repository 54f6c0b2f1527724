"""lbctl import with a real daemon: what it stores, refuses and reports."""
import copy
import json
import os
import threading

import pytest

from api_v2_common import LBS, equal, expect, get, load_balancer, make_networks, ovn, revision
from backup_common import REAL, contains, differences, export_of, lbctl, relay
from cluster import CURRENT, running_cluster, step

UPLINK = {"name": "up", "type": "physical", "config": {
    "parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv4.routes": "198.18.0.0/15",
    "ipv4.ovn.ranges": "192.0.2.100-192.0.2.200"}}
OF_INCUS = {"managed": True, "status": "Created", "used_by": [], "locations": ["none"]}


def run(server, records, *options, code=0):
    return lbctl(server, "import", "-", *options, text=records, code=code)


def report(server, records, *options, code=0):
    return json.loads(run(server, records, "--format", "json", *options, code=code).stdout)


def counts(created=0, unchanged=0, updated=0, failed=0, unsent=0):
    return dict(created=created, unchanged=unchanged, updated=updated, failed=failed, unsent=unsent)


def refused(server, records, *words):
    before = revision(server)
    contains(run(server, records, "--update", code=1).stderr, *words, "Nothing was sent\n")
    equal(revision(server), before)


def config(server, target):
    return get(server, target)["config"]


def in_ovn0(*records):
    return {"default/ovn0": list(records)}


@pytest.fixture
def server(keep_for_test):
    return keep_for_test(running_cluster(CURRENT)).members[0]


def test_a_users_file_is_completed_and_can_be_repeated(server):
    records = {
        "forwards": {"web/n": [{"listen_address": "198.18.0.2"}]},
        "load_balancers": {"web/n": [{"listen_address": "198.18.0.1", "ports": None}]},
        "networks": [
            {"name": "n", "type": "ovn", "project": "web", "config": {"network": "up"}},
            {"name": "auto", "type": "ovn", "managed": True,
             "config": {"network": "up", "ipv4.address": "auto", "ipv6.address": "none"}},
            {"name": "lo", "type": "loopback", "managed": False}, UPLINK],
        "projects": [
            {"name": "default", "description": "ours"},
            {"name": "web", "config": {"features.networks": True, "restricted": "true",
                                       "restricted.networks.uplinks": "up", "limits.networks": 1,
                                       "restricted.networks.subnets": "up:198.18.0.0/24"}}]}
    before = revision(server)
    result = run(server, records, "--dry-run")
    equal(result.stdout.splitlines(), [
        "update project default", "create uplink up", "create project web",
        "create network n in web", "create network auto",
        "create load balancer 198.18.0.1 in web/n", "create forward 198.18.0.2 in web/n"])
    contains(result.stderr, "projects:       1 to create, 0 unchanged, 1 to update, 0 different\n")
    equal(report(server, records, "--dry-run")["changes"][-1],
          {"action": "create", "kind": "forwards", "name": "198.18.0.2", "project": "web",
           "network": "n"})
    equal(revision(server), before)

    result = run(server, records)
    equal((result.stdout, result.stderr), ("", """\
projects:       1 created, 0 unchanged, 1 updated, 0 failed
uplinks:        1 created, 0 unchanged, 0 updated, 0 failed
networks:       2 created, 0 unchanged, 0 updated, 0 failed
load balancers: 1 created, 0 unchanged, 0 updated, 0 failed
forwards:       1 created, 0 unchanged, 0 updated, 0 failed
unmanaged networks skipped: 1
"""))
    for target in "/2.0/networks/n?project=web", "/2.0/networks/auto":
        assert config(server, target)["ipv4.address"].startswith("10.")
        assert config(server, target)["volatile.network.ipv4.address"].startswith("192.0.2.")
    equal(config(server, "/2.0/projects/default")["features.networks"], "true")
    before = revision(server)
    equal(report(server, records), {
        "projects": counts(unchanged=2), "uplinks": counts(unchanged=1),
        "networks": counts(unchanged=2), "load_balancers": counts(unchanged=1),
        "forwards": counts(unchanged=1), "server": counts(), "skipped": 1, "failures": []})
    equal(revision(server), before)

    step("Records without a project are in that of --project")
    network = [{"name": "n", "type": "ovn", "config": {"network": "up"}}]
    equal(run(server, network, "--dry-run", "--project", "web").stdout, "")
    equal(run(server, network, "--dry-run").stdout, "create network n\n")
    contains(run(server, records, "--project", "p9", code=1).stderr,
             '$.forwards["web/n"][0]: the record belongs to project "web", but --project is "p9"')


def test_a_record_that_differs_needs_update(server):
    make_networks(server)
    old, new = load_balancer("198.18.0.1"), load_balancer("198.18.0.2")
    run(server, in_ovn0(old))
    changed = in_ovn0(old | {"description": "changed"}, new)
    for options in ["--dry-run"], []:
        contains(run(server, changed, *options, code=1).stderr,
                 'Error: standard input: $["default/ovn0"][0] (198.18.0.1): The record exists and '
                 "differs. It wasn't changed; to replace it, use --update\n",
                 "\nError: 1 of 2 records failed\n")
    equal([record["description"] for record in get(server, LBS)["items"]], ["web", "web"])
    equal(report(server, changed, "--update")["load_balancers"], counts(unchanged=1, updated=1))
    equal(get(server, f"{LBS}/198.18.0.1")["description"], "changed")

    step("A dry run doesn't count on a change that the real run omits")
    wider = copy.deepcopy(UPLINK)
    wider["config"]["ipv4.routes"] += ",203.0.113.0/24"
    records = {"networks": [wider], "load_balancers": in_ovn0(load_balancer("203.0.113.1"))}
    for options in ["--dry-run"], []:
        equal(report(server, records, *options, code=1)["load_balancers"], counts(failed=1))


def test_bad_records_fail_alone_also_in_a_dry_run(server):
    make_networks(server)
    records = [load_balancer(f"198.18.1.{i}") for i in range(4)]
    records[0]["backends"][1]["target_address"] = "10.10.10.311"
    records[2]["ports"][0]["listen_port"] = "99999"
    records += [load_balancer("0::0"), load_balancer("203.0.113.1")]
    text = json.dumps({"default/ovn0": records, "default/none": [load_balancer("198.18.2.1")]},
                      indent=1)
    line = text[:text.index("10.10.10.311")].count("\n") + 1
    rehearsed, real = (report(server, text, *options, code=1) for options in (["--dry-run"], []))
    equal(rehearsed["failures"], real["failures"])
    equal(real["load_balancers"], counts(created=2, failed=5))
    failures = {failure["name"]: failure for failure in real["failures"]}
    equal(failures["198.18.1.0"]["place"], 'standard input: $["default/ovn0"][0]')
    contains(failures["198.18.1.0"]["error"], f"line {line}: backends[1].target_address: ")
    contains(failures["0::0"]["error"], "unspecified address")
    equal([record["listen_address"] for record in get(server, LBS)["items"]],
          ["198.18.1.1", "198.18.1.3"])


def test_a_misspelt_field_changes_nothing(server):
    make_networks(server)
    run(server, in_ovn0(load_balancer("198.18.0.1")))
    export = server.lbctl("export")
    for right, wrong in ("ports", "port"), ("target_port", "targetport"), ("config", "confg"):
        line = export[:export.index(f'"{right}"')].count("\n") + 1
        refused(server, export.replace(f'"{right}"', f'"{wrong}"', 1), f"standard input:{line}: ",
                wrong, f'"{right}"')

    step("Incus may have more fields")
    records = [load_balancer(f"198.18.1.{i}") | {"location": "", "colour": "red"} for i in (1, 2)]
    result = run(server, in_ovn0(*records))
    contains(result.stderr, 'Warning: standard input: $["default/ovn0"][0] (198.18.1.1): line 1: ',
             "load balancers: 2 created")
    equal(result.stderr.count("colour"), 1)


def test_one_address_has_one_record(server):
    first = load_balancer("198.18.0.1")
    second_uplink = copy.deepcopy(UPLINK) | {"name": "up2"}
    networks = [UPLINK, second_uplink, ovn("ovn0"), ovn("ovn1"), ovn("far", "up2")]
    place = 'standard input: $.load_balancers["default/ovn0"][0] (line 1) and standard input: '
    refused(server, {"load_balancers": in_ovn0(first, first | {"description": "other"})},
            place + '$.load_balancers["default/ovn0"][1] (line 1) are different records for 198.')
    refused(server, in_ovn0({"listen_address": "2001:db8::1"},
                            {"listen_address": "2001:DB8::0:1", "description": "a"}), "different")
    refused(server, {"load_balancers": in_ovn0(first),
                     "forwards": in_ovn0({"listen_address": "198.18.0.1"})}, place + "$.forwards")
    refused(server, {"load_balancers": in_ovn0(first) | {"default/ovn1": [first]},
                     "networks": networks}, place + '$.load_balancers["default/ovn1"][0]')
    refused(server, [ovn("ovn0"), ovn("ovn0", "up2")], "$[0] (line 1) and", "$[1] (line 1) are")
    refused(server, [{"name": "p"}, {"name": "p", "description": "a"}], "different records for p")

    step("Equal records may be repeated, and another uplink has its own addresses")
    respelt = copy.deepcopy(first)
    respelt["ports"][0]["listen_port"] = "80, 0443"
    records = {"projects": [{"name": "guest"}], "networks": networks, "load_balancers": {
        "default/ovn0": [first, respelt], "guest/ovn0": [first], "default/far": [first]}}
    for options in ["--dry-run"], []:
        equal(report(server, records, *options)["load_balancers"], counts(created=2, unchanged=2))


def test_an_export_is_restored_not_replayed(server):
    uplink = {"name": "up", "type": "physical", "config": {
        "parent": "eth0", "ipv4.routes": "198.18.0.0/24"}}
    run(server, {"networks": [uplink, ovn("ovn0"), ovn("ovn1")],
                 "load_balancers": in_ovn0(load_balancer("198.18.0.1"))})
    expect(200, server, "PATCH", "/2.0/networks/up", {"config": {
        "ipv4.gateway": "192.0.2.1/24", "ipv6.gateway": "2001:db8::1/64"}})
    export = export_of(server)
    with running_cluster(CURRENT) as cluster:
        other = cluster.members[0]
        # In this order the load balancers come before the records that show that it is an export.
        run(other, json.dumps(export, sort_keys=True))
        equal(differences(export, export_of(other)), [])

        step("What today's rules refuse is a warning")
        export["load_balancers"]["default/ovn0"].append(load_balancer("203.0.113.1"))
        contains(run(other, export).stderr,
                 'Warning: standard input: $.load_balancers["default/ovn0"][1] (203.0.113.1): ')
        expect(200, other, "GET", f"{LBS}/203.0.113.1")


def test_restricted_projects_of_incus_keep_their_restrictions(server):
    projects = [{"name": name, "used_by": [], "config": {
        "restricted": "true", "features.networks": "true", "restricted.networks.uplinks": "up",
        key: value}} for name, key, value in (("a", "restricted.networks.access", "own"),
                                              ("b", "restricted.devices.nic", "block"))]
    networks = [ovn("own", **{"volatile.network.ipv4.address": f"192.0.2.10{i}"}) |
                OF_INCUS | {"project": name} for i, name in enumerate("ab")]
    records = {"projects": projects, "networks": [UPLINK | OF_INCUS, *networks],
               "load_balancers": {f"{name}/own": [load_balancer(f"198.18.0.{i + 1}") |
                                                  {"location": ""}] for i, name in enumerate("ab")}}
    equal(report(server, records)["load_balancers"], counts(created=2))
    for project in projects:
        equal(config(server, f"/2.0/projects/{project['name']}"), project["config"])
    equal(report(server, records)["networks"], counts(unchanged=2))


def test_networks_that_lbstate_lacks_are_skipped(server):
    records = {"load_balancers": {"default/half": [{"listen_address": "198.18.0.1"}]}, "networks": [
        OF_INCUS | {"name": "mac", "type": "macvlan", "config": {"parent": "eth0"}},
        OF_INCUS | {"name": "sr", "type": "sriov", "config": {"parent": "eth0"}},
        OF_INCUS | {"name": "br", "type": "bridge", "status": "Pending", "config": {}},
        OF_INCUS | ovn("half") | {"status": "Errored"}, OF_INCUS | UPLINK]}
    contains(run(server, records).stderr, "Skipped: standard input: $.networks[0] (mac): ")
    result = report(server, records)
    equal([note["name"] for note in result["left_out"]], ["mac", "sr", "br", "half"])
    equal((result["uplinks"], result["load_balancers"]), (counts(unchanged=1), counts()))
    equal([network["name"] for network in get(server, "/2.0/networks")["items"]], ["up"])


def test_a_preseed_gives_networks_and_projects(server):
    preseed = """\
config:
  core.https_address: 192.0.2.1:8443
networks:
- name: incusbr0
  type: bridge
  project: default
  description: ""
  config:
    ipv4.address: auto
    ipv6.address: none
- name: plain
storage_pools:
- name: default
  driver: zfs
profiles:
- name: default
  devices: {}
projects:
- name: web
  config:
    features.images: true
storage_volumes: []
cluster: null
"""
    file = server.state.parent / "preseed.yaml"
    file.write_text(preseed, encoding="utf-16", newline="\r\n")
    result = json.loads(lbctl(server, "import", file, "--format", "json").stdout)
    equal([note["name"] for note in result["left_out"]], ["config", "storage_pools", "profiles"])
    equal((result["projects"], result["uplinks"]), (counts(created=1), counts(created=2)))
    assert config(server, "/2.0/networks/incusbr0")["ipv4.address"].startswith("10.")
    equal(report(server, preseed)["uplinks"], counts(unchanged=2))


def test_any_number_of_files_in_any_order(server):
    folder = server.state.parent
    files = [folder / f"{i}.json" for i in range(100)]
    for i, file in enumerate(files):
        file.write_text(json.dumps([{"name": f"p{i}"}]))
    fifo = folder / "fifo"
    os.mkfifo(fifo)
    writer = threading.Thread(target=fifo.write_text, args=[REAL[1].read_text()])
    writer.start()
    contains(lbctl(server, "import", REAL[2], *files, fifo, REAL[0]).stderr,
             "load balancers: 267 created, 0 unchanged, 0 updated, 0 failed\n")
    writer.join()
    expect(200, server, "GET", "/2.0/projects/p99")


def test_a_concurrent_change_is_planned_again(server):
    make_networks(server)
    records = in_ovn0(*(load_balancer(f"198.18.0.{i}") for i in range(1, 10)))
    rivals = [load_balancer("198.18.0.3"), load_balancer("198.18.0.7") | {"description": "theirs"}]

    def create_rivals(_):
        while rivals:
            expect(201, server, "POST", LBS, rivals.pop())

    with relay(server, create_rivals) as stand_in:
        equal(report(stand_in, records, code=1)["load_balancers"],
              counts(created=7, unchanged=1, failed=1))
    equal(get(server, f"{LBS}/198.18.0.7")["description"], "theirs")

    step("A record that changes before each commit holds up no other")

    def change_again(text):
        if "198.18.0.7" in text:
            expect(200, server, "PATCH", f"{LBS}/198.18.0.7",
                   {"description": str(revision(server))})

    for record in records["default/ovn0"]:
        record["description"] = "new"
    with relay(server, change_again) as stand_in:
        result = report(stand_in, records, "--update", code=1)
    equal(result["load_balancers"], counts(updated=8, failed=1))
    contains(result["failures"][0]["error"], "Another client has changed")

    step("The report counts what wasn't sent when the daemon went away")
    records = {"projects": [{"name": "p"}], "load_balancers": in_ovn0(load_balancer("198.18.1.1"))}
    with relay(server, lambda text: "198.18.1.1" in text) as stand_in:
        contains(run(stand_in, records, code=3).stderr, "projects:       1 created",
                 "load balancers: 0 created, 0 unchanged, 0 updated, 0 failed, 1 not sent\n",
                 "\nError: Can't reach lbstated on ")
