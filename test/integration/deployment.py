"""What deployment scripts for Incus do, with the stock client: settings, and clearing a project."""
import json
import os
import shutil
import socket
import subprocess

import pytest

from cluster import CURRENT, Member, running_cluster, step
from records import NETWORK, add_networks, expect


def incus(member, line, code=0, stdin=""):
    """Returns all that the client prints."""
    environment = {**os.environ, "INCUS_SOCKET": member.socket,
                   "INCUS_CONF": str(member.state.parent / "incus"),
                   "no_proxy": "*", "NO_PROXY": "*"}
    result = subprocess.run(["incus", *line.split()], input=stdin, env=environment, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    expect(result.returncode, code, f"{line}: {result.stdout}")
    return result.stdout


def refused(member, words, line, **options):
    said = incus(member, line, 1, **options)
    assert words in said, said


def revision(member):
    return member.request("GET", "/2.0")[1]["revision"]


def fill_project(member, name):
    member.call("POST", "/1.0/projects", {"name": name, "config": {"features.networks": "true"}})
    member.call("POST", f"/1.0/networks?project={name}", NETWORK)
    member.call("POST", f"/1.0/networks?project={name}",
                {"name": "lan", "type": "lan", "config": {"ipv4.routes": "203.0.113.0/28"}})
    for path, address in [("ovn0/load-balancers", "198.18.0.1"), ("ovn0/forwards", "198.18.0.2"),
                          ("lan/load-balancers", "203.0.113.1"), ("lan/addresses", "203.0.113.2")]:
        member.call("POST", f"/1.0/networks/{path}?project={name}", {"listen_address": address})


@pytest.fixture(scope="module")
def cluster(keep):
    if not shutil.which("incus"):
        pytest.skip("the incus client isn't installed")
    cluster = keep(running_cluster(CURRENT))
    add_networks(cluster.members[0])
    return cluster


@pytest.fixture(scope="module")
def member(cluster):
    return cluster.members[0]


def test_settings_are_stored_or_explained(member):
    taken = socket.create_server(("127.0.0.1", 0))  # So no port opens beyond loopback.
    port = taken.getsockname()[1]
    settings = {"core.https_address": f":{port}", "network.ovn.integration_bridge": "br-int",
                "network.ovn.northbound_connection": "tcp:192.0.2.1:6641,tcp:192.0.2.2:6641"}
    incus(member, "admin init --preseed", stdin=json.dumps({"config": settings}))
    expect(member.get("/1.0")["config"], settings)
    incus(member, f"config set core.https_address=[::]:{port}")
    refused(member, "to 'false': unknown key. lbstate has no images",
            "config set images.auto_update=false")
    refused(member, "metrics-address in lbstated.conf", "config set core.metrics_address=:8444")
    refused(member, "xx...': unknown key", "config set foo=" + "x" * 5000)
    refused(member, "stores no private keys", "config set network.ovn.client_key=secret")
    status, body = member.request("PUT", "/1.0/cluster", {"server_name": "n1", "enabled": True})
    assert status == 400 and "all addresses of the machine" in body["error"], body
    incus(member, "config unset core.https_address")
    taken.close()


def test_operations_of_all_projects_are_listed(member):
    incus(member, "project create old")
    incus(member, "project rename old new")
    assert "Renaming project" in incus(member, "operation list --all-projects -f csv")


def test_metrics_are_announced(member):
    """GetMetrics() of Go's client asks for the extension, and adds its project."""
    assert "metrics" in member.get("/1.0")["api_extensions"]
    with member.send("GET", "/1.0/metrics?project=new") as response:
        assert response.status == 200 and b"\nlbstate_" in response.read()


def metric(member, series):
    with member.send("GET", "/1.0/metrics") as response:
        return int(response.read().decode().split("\n" + series)[1].split()[0])


def test_force_deletes_all_of_a_project(member):
    fill_project(member, "web")
    assert "lan,lan,YES,,,,2,CREATED" in incus(member, "network list --project web -f csv")
    refused(member, "Only empty projects", "project delete web")
    before = revision(member)
    incus(member, "project delete --force web", stdin="yes\n")
    expect(revision(member), before + 1)
    changes = set()
    with member.send("GET", f"/2.0/watch?since={before}") as response:
        while ("project", "web") not in changes:
            line = json.loads(response.readline())
            if line["type"] == "delete":
                changes.add((line["kind"], line["name"]))
    expect(changes, {("project", "web"), ("network", "ovn0"), ("network", "lan"),
                     ("load-balancer", "198.18.0.1"), ("forward", "198.18.0.2"),
                     ("load-balancer", "203.0.113.1"), ("address", "203.0.113.2")})

    step("the addresses are free, and each record has an event")
    fill_project(member, "web")
    series = 'lbstate_events_published_total{type="lifecycle"} '
    n_events = metric(member, series)
    member.lbctl("project", "delete", "--force", "web")
    expect(metric(member, series), n_events + 7)

    step("a project without networks of its own leaves those of default")
    member.call("POST", "/1.0/networks/ovn0/forwards?project=new", {"listen_address": "198.18.0.9"})
    incus(member, "project delete --force new", stdin="yes\n")
    refused(member, "cannot be deleted", "project delete --force default", stdin="yes\n")
    refused(member, "not found", "project delete --force new", stdin="yes\n")
    member.get("/1.0/networks/ovn0/forwards/198.18.0.9")


def test_a_preseed_ends_as_documented_and_lbctl_joins(cluster, member):
    member.lbctl("cluster", "enable", member.name, member.address)
    token = member.lbctl("cluster", "add", "n2").split()[-1]
    other = Member("n2", cluster.folder, f"{cluster.prefix}.2:{cluster.port}")
    cluster.members.append(other)
    other.start(CURRENT)
    preseed = {"cluster": {"enabled": True, "server_address": other.address,
                           "cluster_token": token}}
    refused(other, "Unable to connect to any of the cluster members", "admin init --preseed",
            stdin=json.dumps(preseed))
    other.lbctl("cluster", "join", token, other.address)

    step("a follower passes the force on")
    fill_project(member, "web")
    incus(other, "project delete --force web", stdin="yes\n")
    expect(member.request("GET", "/1.0/projects/web")[0], 404)


def test_a_project_that_is_too_large_stays_whole(member):
    fill_project(member, "large")
    for i in range(13):  # A transaction deletes at most 50,000 keys.
        member.call("POST", "/1.0/networks?project=large", {
            "name": f"lan{i}", "type": "lan", "config": {f"user.{k}": "x" for k in range(4000)}})
    before = revision(member)
    refused(member, "too large to be deleted at once", "project delete --force large",
            stdin="yes\n")
    expect(revision(member), before)
    member.get("/1.0/networks/lan/load-balancers/203.0.113.1?project=large")
