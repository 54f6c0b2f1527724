"""An edit by the lbctl or the library of each release changes no field that came later."""
import copy
import json
import pathlib
import subprocess

import pytest

from cluster import CURRENT, running_cluster, wait_for
from programs import LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, build_library, build_release

RELEASES = {"0.1.0": [LAST_0_1_0], "0.2.0": [LAST_0_2_0], "0.3.0": [LAST_0_3_0], "previous": []}
ADDRESS = "198.18.0.1"
TARGET = f"/2.0/networks/lan/load-balancers/{ADDRESS}"
# No field has its default. test_the_record_has_each_field demands each new one.
RECORD = {
    "listen_address": ADDRESS, "description": "before",
    "config": {"healthcheck": "true", "healthcheck.second_try": "false"},
    "backends": [{"name": "a", "description": "a", "target_address": "10.0.0.1", "weight": 3,
                  "target_port": "81", "state": "drain", "backup": True},
                 {"name": "b", "target_address": "10.0.0.2", "target_port": "82"}],
    "ports": [{"description": "web", "protocol": "tcp", "listen_port": "80",
               "target_backend": ["a", "b"]}]}


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT))
    wait_for("the network", lambda: cluster.members[0].call(
        "POST", "/2.0/networks",
        {"name": "lan", "type": "lan", "config": {"ipv4.routes": "198.18.0.0/24"}}))
    return cluster


def run(*words, text=""):
    result = subprocess.run(words, input=text, capture_output=True, text=True)
    assert result.returncode == 0, result
    return result.stdout


def check_edit(cluster, edit, expect):
    """EDIT gets a socket. EXPECT makes the same change in a record. One member is a follower."""
    for member in cluster.members:
        wait_for("the record", lambda: member.call("POST", "/2.0/transactions", {"operations": [
            {"op": "apply", "kind": "load-balancer", "network": "lan", "owner": "set",
             "record": RECORD}]}))
        expected = copy.deepcopy(member.get(TARGET))
        expect(expected)
        edit(str(member.socket))
        assert {**member.get(TARGET), "revision": 0} == {**expected, "revision": 0}


def describe(record):
    record["description"] = "edited"


def test_the_record_has_each_field(cluster):
    schemas = cluster.members[0].get("/2.0/openapi.json")["components"]["schemas"]
    for name, given in (("network_load_balancer", {*RECORD, "revision", "owner"}),
                        ("network_load_balancer_backend", RECORD["backends"][0]),
                        ("network_load_balancer_port", RECORD["ports"][0])):
        assert set(schemas[name]["properties"]) == set(given), name


@pytest.mark.parametrize("release", RELEASES)
def test_the_library(cluster, release):
    folder = build_library(*RELEASES[release])
    program = cluster.folder / "edit_record"
    run("cc", pathlib.Path(__file__).with_name("edit_record.c"), f"-I{folder}", f"-L{folder}",
        f"-Wl,-rpath,{folder}", "-llbstate", "-o", program)
    for way in ["json"] if release == "0.1.0" else ["json", "update", "transaction"]:
        check_edit(cluster, lambda socket: run(program, socket, ADDRESS, way), describe)


@pytest.mark.parametrize("release", RELEASES)
def test_lbctl(cluster, release):
    program = build_release(*RELEASES[release]).lbctl

    def lbctl(socket, *words, **options):
        return run(program, "--socket", socket, *words, **options)

    def balancer(socket, verb, *words, **options):
        return lbctl(socket, "load-balancer", *verb.split(), "lan", ADDRESS, *words, **options)

    def edit(socket):
        balancer(socket, "edit", text=balancer(socket, "show").replace("before", "edited"))

    def apply_export(socket):
        text = lbctl(socket, "export", "--format", "yaml")
        lbctl(socket, "apply", "-", text=text.replace("before", "edited"))

    def patch_explicitly(socket):
        backends = [{**backend, "backup": False} for backend in RECORD["backends"]]
        lbctl(socket, "query", "-X", "PATCH", "-d", json.dumps({"backends": backends}), TARGET)

    check_edit(cluster, edit, describe)
    check_edit(cluster, lambda socket: balancer(socket, "set", "user.a=1"),
               lambda record: record["config"].update({"user.a": "1"}))
    check_edit(cluster, lambda socket: balancer(socket, "port remove", "tcp", "80"),
               lambda record: record.update(ports=[]))
    if release != "0.1.0":
        check_edit(cluster, lambda socket: balancer(socket, "backend weight", "b", "5"),
                   lambda record: record["backends"][1].update(weight=5))
        check_edit(cluster, apply_export, describe)
        check_edit(cluster, patch_explicitly, lambda record: record["backends"][0].pop("backup"))
