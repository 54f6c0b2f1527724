#!/usr/bin/python3
"""What deployment scripts for Incus do, with the stock client: settings, and clearing a project."""
import json
import os
import shutil
import socket
import subprocess
import sys

from records import CURRENT, NETWORK, Member, add_networks, expect, running_cluster, step

if not shutil.which("incus"):
    print("the incus client isn't installed")
    sys.exit(77)


def incus(line, code=0, stdin="", server=None):
    """Returns all that the client prints."""
    environment = {**os.environ, "INCUS_SOCKET": (server or member).socket,
                   "INCUS_CONF": str(cluster.folder / "incus"), "no_proxy": "*", "NO_PROXY": "*"}
    result = subprocess.run(["incus", *line.split()], input=stdin, env=environment, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    expect(result.returncode, code, f"{line}: {result.stdout}")
    return result.stdout


def refused(words, line, **options):
    said = incus(line, 1, **options)
    assert words in said, said


def revision():
    return member.request("GET", "/2.0")[1]["revision"]


def fill_project(name):
    member.call("POST", "/1.0/projects", {"name": name, "config": {"features.networks": "true"}})
    member.call("POST", f"/1.0/networks?project={name}", NETWORK)
    member.call("POST", f"/1.0/networks?project={name}",
                {"name": "lan", "type": "lan", "config": {"ipv4.routes": "203.0.113.0/28"}})
    for path, address in [("ovn0/load-balancers", "198.18.0.1"), ("ovn0/forwards", "198.18.0.2"),
                          ("lan/load-balancers", "203.0.113.1"), ("lan/addresses", "203.0.113.2")]:
        member.call("POST", f"/1.0/networks/{path}?project={name}", {"listen_address": address})


def settings_are_stored_or_explained():
    taken = socket.create_server(("127.0.0.1", 0))  # So no port opens beyond loopback.
    port = taken.getsockname()[1]
    settings = {"core.https_address": f":{port}", "network.ovn.integration_bridge": "br-int",
                "network.ovn.northbound_connection": "tcp:192.0.2.1:6641,tcp:192.0.2.2:6641"}
    incus("admin init --preseed", stdin=json.dumps({"config": settings}))
    expect(member.get("/1.0")["config"], settings)
    incus(f"config set core.https_address=[::]:{port}")
    refused("to 'false': unknown key. lbstate has no images", "config set images.auto_update=false")
    refused("metrics-address in lbstated.conf", "config set core.metrics_address=:8444")
    refused("xx...': unknown key", "config set foo=" + "x" * 5000)
    refused("stores no private keys", "config set network.ovn.client_key=secret")
    status, body = member.request("PUT", "/1.0/cluster", {"server_name": "n1", "enabled": True})
    assert status == 400 and "all addresses of the machine" in body["error"], body
    incus("config unset core.https_address")
    taken.close()


def operations_of_all_projects_are_listed():
    incus("project create old")
    incus("project rename old new")
    assert "Renaming project" in incus("operation list --all-projects -f csv")


def metrics_are_announced():
    """GetMetrics() of Go's client asks for the extension, and adds its project."""
    assert "metrics" in member.get("/1.0")["api_extensions"]
    with member.send("GET", "/1.0/metrics?project=new") as response:
        assert response.status == 200 and b"\nlbstate_" in response.read()


def force_deletes_all_of_a_project():
    fill_project("web")
    assert "lan,lan,YES,,,,2,CREATED" in incus("network list --project web -f csv")
    refused("Only empty projects", "project delete web")
    before = revision()
    incus("project delete --force web", stdin="yes\n")
    expect(revision(), before + 1)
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
    fill_project("web")
    series = 'lbstate_events_published_total{type="lifecycle"} '
    n_events = metric(series)
    member.lbctl("project", "delete", "--force", "web")
    expect(metric(series), n_events + 7)

    step("a project without networks of its own leaves those of default")
    member.call("POST", "/1.0/networks/ovn0/forwards?project=new", {"listen_address": "198.18.0.9"})
    incus("project delete --force new", stdin="yes\n")
    refused("cannot be deleted", "project delete --force default", stdin="yes\n")
    refused("not found", "project delete --force new", stdin="yes\n")
    member.get("/1.0/networks/ovn0/forwards/198.18.0.9")


def metric(series):
    with member.send("GET", "/1.0/metrics") as response:
        return int(response.read().decode().split("\n" + series)[1].split()[0])


def a_project_that_is_too_large_stays_whole():
    fill_project("large")
    for i in range(13):  # A transaction deletes at most 50,000 keys.
        member.call("POST", "/1.0/networks?project=large", {
            "name": f"lan{i}", "type": "lan", "config": {f"user.{k}": "x" for k in range(4000)}})
    before = revision()
    refused("too large to be deleted at once", "project delete --force large", stdin="yes\n")
    expect(revision(), before)
    member.get("/1.0/networks/lan/load-balancers/203.0.113.1?project=large")


def a_preseed_ends_as_documented_and_lbctl_joins():
    member.lbctl("cluster", "enable", member.name, member.address)
    token = member.lbctl("cluster", "add", "n2").split()[-1]
    other = Member("n2", cluster.folder, f"{cluster.prefix}.2:{cluster.port}")
    cluster.members.append(other)
    other.start(CURRENT)
    preseed = {"cluster": {"enabled": True, "server_address": other.address,
                           "cluster_token": token}}
    refused("Unable to connect to any of the cluster members", "admin init --preseed",
            stdin=json.dumps(preseed), server=other)
    other.lbctl("cluster", "join", token, other.address)

    step("a follower passes the force on")
    fill_project("web")
    incus("project delete --force web", stdin="yes\n", server=other)
    expect(member.request("GET", "/1.0/projects/web")[0], 404)


with running_cluster(CURRENT) as cluster:
    member = cluster.members[0]
    add_networks(member)
    for case in (settings_are_stored_or_explained, operations_of_all_projects_are_listed,
                 metrics_are_announced, force_deletes_all_of_a_project,
                 a_preseed_ends_as_documented_and_lbctl_joins,
                 a_project_that_is_too_large_stays_whole):
        step(case.__name__)
        case()
