"""An edit by the library of each release changes no field that came later."""
import pathlib
import subprocess

import pytest

from cluster import CURRENT, running_cluster, wait_for
from full_record import ADDRESS, RECORD
from other_programs import LAST_0_1_0, LAST_0_2_0, LAST_0_3_0, LAST_0_4_0, LAST_0_5_0, build_whole

RELEASES = {"0.1.0": [LAST_0_1_0], "0.2.0": [LAST_0_2_0], "0.3.0": [LAST_0_3_0],
            "0.4.0": [LAST_0_4_0], "0.5.0": [LAST_0_5_0], "previous": []}
TARGET = f"/2.0/networks/lan/load-balancers/{ADDRESS}"


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT))
    wait_for("the network", lambda: cluster.members[0].call(
        "POST", "/2.0/networks",
        {"name": "lan", "type": "lan", "config": {"ipv4.routes": "203.0.113.0/24"}}))
    return cluster


def run(*words):
    result = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert result.returncode == 0, result


def check_edit(member, program, way):
    wait_for("the record", lambda: member.call("POST", "/2.0/transactions", {"operations": [
        {"op": "apply", "kind": "load-balancer", "network": "lan", "owner": "set",
         "record": RECORD}]}))
    expected = {**member.get(TARGET), "description": "edited", "revision": 0}
    run(program, member.socket, ADDRESS, way)
    assert {**member.get(TARGET), "revision": 0} == expected


def test_the_record_has_each_field(cluster):
    schemas = cluster.members[0].get("/2.0/openapi.json")["components"]["schemas"]
    for name, given in (("network_load_balancer", {*RECORD, "revision", "owner"}),
                        ("network_load_balancer_backend", RECORD["backends"][0]),
                        ("network_load_balancer_port", RECORD["ports"][0])):
        assert set(schemas[name]["properties"]) == set(given), name


@pytest.mark.parametrize("release", RELEASES)
def test_the_library(cluster, release):
    folder = build_whole(*RELEASES[release])
    program = cluster.folder / "edit_record"
    run("cc", pathlib.Path(__file__).with_name("edit_record.c"), f"-I{folder}", f"-L{folder}",
        f"-Wl,-rpath,{folder}", "-llbstate", "-o", program)
    for way in ["json"] if release == "0.1.0" else ["json", "update", "transaction"]:
        for member in cluster.members:  # One is a follower.
            check_edit(member, program, way)
