"""What remote clients cost the others: a tenant's shares, and the requests of an idle cluster. Also
wildcard addresses, so the test has its own network."""
import contextlib
import json
import select
import socket
import subprocess
import time

import pytest

from api_v2_common import equal, expect, lb_op, op, send, transact
from cluster import CURRENT, LIMIT_S, running_cluster, wait_for
from lab import leave_network
from remote_common import (Remote, await_https, enable_https, make_certificate, server_certificate,
                           set_address, trust)
from subscriber import WEBSOCKET

REQUESTS_MAX, WATCHES_MAX, WEBSOCKETS_MAX = 128, 256, 16
LBS = "/2.0/networks/lan/load-balancers"


def add_tenant(member, project):
    transact(member, [
        op("create", "project", record={"name": project, "config": {"features.networks": "true"}}),
        op("create", "network", project=project, record={"name": "lan", "type": "lan", "config": {
            "ipv4.routes": "198.18.0.0/15", "traffic.targets": "10.0.0.0/8"}})])
    certificate = make_certificate(member.state.parent, project)
    trust(member, certificate, restricted=True, projects=[project])
    return certificate


def send_on(connection, method, target, body="", headers=()):
    """Doesn't wait for the response. Returns CONNECTION."""
    fields = {"Host": "lbstate", "Content-Length": len(body), **dict(headers)}
    connection.sendall("\r\n".join([f"{method} {target} HTTP/1.1",
                                    *(f"{name}: {value}" for name, value in fields.items()),
                                    "", body]).encode())
    return connection


def status_of(connection):
    return int(connection.recv(12).split()[1])


@pytest.fixture(scope="module", autouse=True)
def own_network():
    leave_network()
    subprocess.run(["ip", "-batch", "-"], check=True, text=True, input="""
        link set lo up
        address add 192.0.2.1/32 dev lo
        address add 2001:db8::1/128 dev lo nodad
    """)


# -- A single server -----------------------------------------------------------------------------

@pytest.fixture(scope="module")
def member(keep):
    return keep(running_cluster(CURRENT)).members[0]


@pytest.fixture(scope="module")
def tenants(member):
    enable_https(member)
    member.stop()
    member.start(CURRENT, "--database-size-limit=4", "--change-log-size=1")
    await_https(member)
    return [Remote(member, add_tenant(member, project)) for project in ("p1", "p2")]


def count_listeners(port):
    return len(subprocess.check_output(["ss", "-Hltn", "sport", str(port)]).splitlines())


def test_wildcards_open_their_families(member):
    def reaches(host):
        client = Remote(member, admin)
        client.connect_tcp = lambda: socket.create_connection((host, 8444), LIMIT_S)
        try:
            client.connect().close()
        except ConnectionRefusedError:
            return False
        client.call("PATCH", "/1.0/projects/default", {"description": f"{setting} {host}"})
        equal(member.get("/2.0/history?limit=1")["items"][0]["requestor"]["address"], host)
        return True

    admin = make_certificate(member.state.parent, "admin")
    trust(member, admin)
    v4, v6 = "192.0.2.1:8444", "[2001:db8::1]:8444"
    for setting, named in ((":8444", [v4, v6]), (v4, [v4]), ("[::]:8444", [v4, v6]),
                           ("0.0.0.0:8444", [v4]), ("[2001:db8:0::1]:8444", [v6])):
        set_address(member, setting)
        wait_for(setting, lambda: member.get("/1.0")["environment"]["addresses"] == named)
        # The new socket opens first, so that clients of both addresses see no gap.
        wait_for("the old socket to close", lambda: count_listeners(8444) == 1)
        equal([reaches("192.0.2.1"), reaches("2001:db8::1")], [v4 in named, v6 in named])
        token = member.call("POST", "/1.0/certificates",
                            {"name": "x", "type": "client", "token": True})
        equal(token["metadata"]["addresses"], named)
    assert "opens no port" not in member.log.read_text()
    refusal = expect(400, member, "PATCH", "/1.0", {"config": {"core.https_address": "8444"}})
    assert '":8444"' in refusal.body["error"], refusal


def test_streams_are_limited(tenants):
    tenant, other = tenants
    for target, headers, status, limit in (("/2.0/watch", {}, 200, WATCHES_MAX),
                                           ("/1.0/events?all-projects=true", WEBSOCKET, 101,
                                            WEBSOCKETS_MAX)):
        with contextlib.ExitStack() as stack:
            equal([status_of(send_on(stack.enter_context(client.connect()), "GET", target,
                                     headers=headers))
                   for client in [tenant] * (limit + 1) + [other]],
                  [status] * limit + [503, status])


def test_a_project_has_a_quota(member, tenants):
    """It is 256 KiB."""
    tenant, other = tenants

    def create(client, project, host):
        return send(client, "POST", f"{LBS}?project={project}",
                    {"listen_address": f"198.18.0.{host}", "description": "x" * 100000})

    equal([create(tenant, "p1", host).status for host in (1, 2, 3)], [201, 201, 400])
    assert "quota of 256 KiB" in create(tenant, "p1", 3).body["detail"]
    expect(400, tenant, "PATCH", "/1.0/networks/lan/load-balancers/198.18.0.1?project=p1",
           {"config": {"user.a": "x" * 100000}})
    problem = expect(400, tenant, "POST", "/2.0/transactions?project=p1", {"operations": [
        op("create", "network", record={"name": f"n{i}", "type": "ovn",
                                        "config": {"network": "none"}}) for i in range(100)]}).body
    assert "quota" in problem["detail"], problem
    equal(len(member.get(f"{LBS}?project=p1")["items"]), 2)

    equal([create(other, "p2", 4).status, create(member, "p1", 3).status], [201, 201])
    for host in 1, 2:
        expect(204, tenant, "DELETE", f"{LBS}/198.18.0.{host}?project=p1")
    equal(create(tenant, "p1", 1).status, 201)


# -- A cluster -----------------------------------------------------------------------------------

@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT, CURRENT))
    cluster.members[0].take_lead()
    for member in cluster.members:
        enable_https(member)
    return cluster


@pytest.fixture(scope="module")
def tenants_of_followers(cluster):
    leader, *followers = cluster.members
    return [Remote(member, add_tenant(leader, project))
            for member, project in zip(followers, ("p1", "p2"))]


def test_slow_requests_hold_up_nobody(cluster, tenants_of_followers):
    """Each transaction is slow, and so large that it needs its own connection to the leader."""
    leader, follower, _ = cluster.members
    tenant, other = tenants_of_followers

    def take_statuses(timeout_s):
        ended = select.select(connections, [], [], timeout_s)[0]
        for connection in ended:
            connections.remove(connection)
        return [status_of(connection) for connection in ended]

    backends = [{"name": f"b{i}", "target_address": "10.0.0.1"} for i in range(1024)]
    expect(201, leader, "POST", f"{LBS}?project=p1",
           {"listen_address": "198.18.0.1", "backends": backends})
    body = json.dumps({"operations": [lb_op("check", "198.18.0.1", network="lan")] * 300})
    patient = {"Lbstate-Timeout-Ms": "110000"}
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(tenant.connect()) for _ in range(REQUESTS_MAX + 32)]
        for connection in connections:
            send_on(connection, "POST", "/2.0/transactions?project=p1", body.ljust(66000), patient)
        wait_for("a refusal", lambda: 503 in take_statuses(1))

        follower.call("PATCH", "/1.0/projects/p2", {"description": "local"}, patient)
        follower.call("GET", "/1.0", None, patient)
        other.call("POST", f"{LBS}?project=p2", {"listen_address": "198.18.0.2"}, patient)
        take_statuses(0)
        # With one queue for all clients, no slow request would be left. A busy machine ends more.
        assert len(connections) > REQUESTS_MAX // 8, len(connections)


def test_an_idle_cluster_asks_nothing(cluster, tenants_of_followers):
    leader, tenant = cluster.members[0], tenants_of_followers[1]

    def count_questions(topic):
        return leader.log.read_text().count(f'"path":"/internal/cluster/{topic}')

    def is_idle():
        before = count_questions("rights"), count_questions("https")
        time.sleep(1.5)
        return (count_questions("rights"), count_questions("https")) == before

    leader.stop()
    leader.start(CURRENT, "--log-level=debug")
    leader.take_lead()
    with tenant.connect() as connection:
        equal(status_of(send_on(connection, "GET", "/2.0")), 200)
        n_questions = count_questions("rights")
        wait_for("questions about a client", lambda: count_questions("rights") > n_questions + 1)
    wait_for("the followers to be silent", is_idle)


def test_an_old_copy_grants_nothing(cluster):
    leader, _, former = cluster.members
    removed = [make_certificate(cluster.folder, f"removed{i}") for i in range(2)]
    for certificate in removed:
        trust(leader, certificate)
    wait_for("the copy", lambda: len(former.get("/1.0/certificates?consistency=local")) == 4)
    leader.lbctl("cluster", "role", "add", former.name, "database-client")
    wait_for("a spare", lambda: leader.statuses()[former.name]["raft_role"] == "spare")
    # The member learns the new certificate only once it knows that it has lost its vote.
    leader.lbctl("cluster", "update-certificate")
    pem = server_certificate(leader)
    wait_for("the certificate", lambda: Remote(former, None, pem).call("GET", "/1.0"))
    clients = [Remote(former, certificate, pem) for certificate in removed]
    for certificate in removed:
        leader.call("DELETE", f"/1.0/certificates/{certificate.fingerprint}")
    for client, query in zip(clients, ("", "?consistency=local")):
        for target in "/1.0/metrics", "/internal/export", "/1.0/projects":
            with client.send("GET", target + query) as response:
                equal((target, response.status), (target, 403))
