"""Certificates, tokens and the rights of clients of HTTPS, through a follower and a spare."""
import base64
import concurrent.futures
import contextlib
import functools
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import time

import pytest

from api_v2_common import (equal, expect, get, lb_op, make_networks, names, op, ovn, refused, send,
                           transact)
from cluster import CURRENT, Failure, running_cluster, step, wait_for
import remote_common
from subscriber import Subscriber

CERTIFICATES = "/1.0/certificates"
READY = "/internal/ready"
TRANSACTIONS = "/2.0/transactions"
NUMBERS = {"default": 0, "p1": 1, "p2": 2}  # In the addresses of each project's lan.


class Certificate(remote_common.Certificate):
    def __init__(self, folder, name, *options, **key):
        super().__init__(folder, name)
        remote_common.make_certificate(folder, name, *options, **key)
        self.der = ssl.PEM_cert_to_DER_cert(self.pem)
        self.url = f"{CERTIFICATES}/{self.fingerprint}"

    def record(self, *projects, **fields):
        """Returns the body that adds it, restricted to PROJECTS if there are any."""
        return {"name": self.name, "type": "client", "restricted": bool(projects),
                "projects": projects, "certificate": base64.b64encode(self.der).decode(), **fields}

    def trust(self, member, *projects, **fields):
        member.call("POST", CERTIFICATES, self.record(*projects, **fields))
        return self


server_certificate = functools.cache(remote_common.server_certificate)


class Client(remote_common.Remote):
    """Keeps its connection while it can. A body of bytes is sent as it is."""

    def __init__(self, member, certificate=None):
        self.idle = None
        super().__init__(member, certificate, server_certificate(member))

    @contextlib.contextmanager
    def send(self, method, target, body=None, headers=()):
        connection, self.idle = self.idle or http.client.HTTPConnection(self.address), None
        try:
            connection.sock = connection.sock or self.connect()
            connection.request(method, target,
                               body if isinstance(body, bytes) else body and json.dumps(body),
                               dict(headers))
            with connection.getresponse() as response:
                yield response
                if response.isclosed() and not response.will_close and not self.idle:
                    connection, self.idle = None, connection
        except (OSError, http.client.HTTPException) as failure:
            raise Failure(f"{self.name}: {failure!r}") from failure
        finally:
            if connection:
                connection.close()

    def __del__(self):
        if self.idle:
            self.idle.close()


def lbs(project, rest=""):
    return f"/2.0/networks/lan/load-balancers{rest}?project={project}"


def balancer(project, host, target=None, **config):
    n = NUMBERS[project]
    return {"listen_address": f"203.0.{n}.{host}", "config": config,
            "backends": [{"name": "b", "target_address": target or f"10.{n}.0.1"}]}


def metadata(client, target):
    return get(client, target)["metadata"]


def forbidden(client, *request, **headers):
    """Returns the message."""
    body = expect(403, client, *request, **headers).body
    return body.get("detail") or body["error"]


def make_records(member):
    make_networks(member)
    transact(member, [op("create", "project", record={"name": name, "config": config})
                      for name, config in (("p1", {"features.networks": "true"}),
                                           ("p2", {"features.networks": "true"}), ("guest", {}))])
    for project, n in NUMBERS.items():
        config = {"ipv4.routes": f"203.0.{n}.0/24, 198.51.100.0/24",
                  "traffic.targets": f"10.{n}.0.0/24"}
        transact(member, [
            op("create", "network", project=project,
               record={"name": "lan", "type": "lan", "config": config}),
            lb_op("create", record=balancer(project, 1), network="lan", project=project,
                  owner="set")])


# -- Every route as every kind of client ---------------------------------------------------------
# What each kind may request. A new route is closed to all but administrators until it is here.

FRONTENDS = "(load-balancers|forwards|addresses)"
FOR_ANYONE = r"GET (/|/1\.0|/internal/ready|/ui(/|/{})?)|POST /1\.0/certificates"
BACKEND = r"/2\.0/networks/{}/load-balancers/{}/backends/{}"
FOR_TENANT_READERS = "|".join([
    FOR_ANYONE,
    r"GET /1\.0/(cluster|events|network-allocations)",
    r"GET /2\.0(/watch|/history|/openapi\.json|/owners/{})?",
    r"GET /[12]\.0/projects(/{}(/state)?)?",
    r"GET /[12]\.0/networks(/{}(/state|/leases)?)?",
    r"GET /[12]\.0/networks/{}/" + FRONTENDS + r"(/{}(/state)?)?",
    r"GET /2\.0/networks/{}/(load-balancers|forwards)/{}/connections",
    r"GET " + BACKEND,
    r"GET /2\.0/networks/{}/load-balancers/{}/health",
    r"GET /ui/ports",
    r"GET /internal/traffic/networks/{}/" + FRONTENDS + "/{}",
    r"GET /internal/traffic/members/{}/(addresses/{}/backends|connections/{})"])
FOR_REGISTRANTS = FOR_TENANT_READERS + r"|\w+ " + BACKEND
FOR_TENANTS = "|".join([
    FOR_REGISTRANTS,
    r"\w+ /[12]\.0/networks(/{}(/(load-balancers|forwards)(/{})?)?)?",
    r"DELETE /2\.0/networks/{}/(load-balancers|forwards)/{}/connections",
    r"POST /2\.0/transactions"])
FOR_READERS = "|".join([
    FOR_TENANT_READERS,
    r"GET /2\.0/(schema|status)",
    r"GET /1\.0/(metrics|warnings|cluster/(members|groups)(/{}(/state)?)?)",
    r"GET /internal/(cluster/(status|view|version)|traffic/(status|members))"])
FOR_ADMINISTRATORS = "|".join([
    FOR_READERS,
    r"\w+ /(?!internal).*",
    r"\w+ /internal/(export|sql|cluster/(verify|transfer)|traffic/(rebalance|members/.*))"])


def status_of(client, route):
    """No request changes anything: bodies are malformed, and only names that must exist do."""
    method, path = route.split()
    path = path.replace("/projects/{}", "/projects/p1")
    path = path.replace("/addresses/{}/backends", "/addresses/203.0.1.1/backends")
    body = None if method in ("GET", "DELETE") else b"{"
    with client.send(method, path.replace("{}", "x") + "?project=p1", body) as response:
        if path != "/2.0/watch" or response.status != 200:
            response.read()
        return response.status


@pytest.fixture(scope="module")
def members(keep):
    """The leader, two followers and a spare."""
    cluster = keep(running_cluster(CURRENT, CURRENT, CURRENT))
    leader = cluster.members[0]
    leader.take_lead()
    spare = cluster.add_spare(CURRENT)
    wait_for("a spare", lambda: leader.statuses()[spare.name]["raft_role"] == "spare")
    for member in cluster.members:
        remote_common.enable_https(member)
    make_records(leader)
    return cluster.members


@pytest.fixture(scope="module")
def leader(members):
    return members[0]


@pytest.fixture(scope="module")
def member(members):
    """A follower."""
    return members[1]


@pytest.fixture(scope="module")
def certificates(leader):
    certificates = {name: Certificate(leader.state.parent, name) for name in (
        "admin", "reader", "tenant", "tenant-reader", "registrant", "metrics", "unknown")}
    certificates["admin"].trust(leader)
    certificates["reader"].trust(leader, type="read-only")
    certificates["tenant"].trust(leader, "p1")
    certificates["tenant-reader"].trust(leader, "p1", type="read-only")
    certificates["registrant"].trust(leader, "p1", type="registration")
    certificates["metrics"].trust(leader, type="metrics")
    return certificates


def test_each_route_admits_its_clients(member, certificates):
    routes = subprocess.run(["test/integration/list_routes"], check=True, text=True,
                            stdout=subprocess.PIPE).stdout.splitlines()
    assert len(routes) > 100, routes
    for kind, allowed in (("admin", FOR_ADMINISTRATORS), ("reader", FOR_READERS),
                          ("tenant", FOR_TENANTS), ("tenant-reader", FOR_TENANT_READERS),
                          ("registrant", FOR_REGISTRANTS),
                          ("metrics", FOR_ANYONE + r"|GET /1\.0/metrics"),
                          ("unknown", FOR_ANYONE), ("none", FOR_ANYONE)):
        client = Client(member, certificates.get(kind))
        pattern = re.compile(allowed.replace("{}", r"\{\}"))
        wrong = [(route, status) for route in routes
                 if ((status := status_of(client, route)) != 403) != bool(pattern.fullmatch(route))]
        assert not wrong, (kind, wrong)
        for route in "GET /1.0/nothing", "PUT /1.0/projects", "OPTIONS /1.0/networks":
            assert (status_of(client, route) == 403) == (kind != "admin"), (kind, route)


def clients_learn_only_their_rights(member, certificates):
    for kind in "none", "unknown", "metrics":
        server = metadata(Client(member, certificates.get(kind)), "/1.0")
        equal((server["auth"], server["auth_methods"], server["config"], "environment" in server),
              ("untrusted", ["tls"], {}, False))
    for kind, rights in (("admin", ("client", False, [])), ("tenant", ("client", True, ["p1"])),
                         ("reader", ("read-only", False, []))):
        client = Client(member, certificates[kind])
        server = metadata(client, "/1.0")
        equal((server["auth"], server["auth_user_name"], "core.https_address" in server["config"]),
              ("trusted", certificates[kind].fingerprint, kind != "tenant"))
        equal(get(client, "/2.0")["rights"], dict(zip(("type", "restricted", "projects"), rights)))
    for kind, certificate in certificates.items():
        client = Client(member, certificate)
        if kind != "admin":
            forbidden(client, "PATCH", certificate.url, {"type": "client", "restricted": False})
            forbidden(client, "POST", CERTIFICATES, certificates["unknown"].record())
            forbidden(client, "POST", CERTIFICATES, {"name": "x", "type": "client", "token": True})
    # A member names the client of a request that it relays. A client can't.
    for claim in "unix 0 root", f"tls {certificates['admin'].fingerprint} 192.0.2.1":
        forbidden(Client(member, certificates["tenant"]), "POST", lbs("p2"), balancer("p2", 9),
                  Lbstate_Requestor=claim, Lbstate_Request_Id="1")


def lists_have_only_own_projects(member, certificates):
    admin, tenant = (Client(member, certificates[kind]) for kind in ("admin", "tenant"))
    for target in ("/1.0/projects", "/1.0/projects?recursion=1", "/2.0/projects",
                   "/1.0/networks?all-projects=true&recursion=1", "/2.0/owners/set",
                   "/2.0/networks?all-projects=true", "/2.0/history"):
        # Neither gets what the cache has for the other.
        for client in admin, tenant, admin, tenant:
            text = json.dumps(get(client, target))
            equal(("p1" in text, "p2" in text, "default" in text),
                  (True, client is admin, client is admin))
    equal(metadata(tenant, "/1.0/networks?all-projects=true"), ["/1.0/networks/lan"])
    for client in admin, tenant, admin, tenant:
        allocations = metadata(client, "/1.0/network-allocations?all-projects=true")
        equal({item["used_by"].partition("?project=")[2] for item in allocations},
              {"", "p1", "p2"} if client is admin else {"p1"})
    equal(metadata(tenant, "/1.0/network-allocations?project=p1"), allocations)
    equal(metadata(tenant, "/1.0/cluster")["member_config"] or [], [])
    for target in ("/1.0/projects/{}", "/2.0/projects/{}", "/1.0/projects/{}/state",
                   "/1.0/networks?project={}", "/2.0/networks?project={}",
                   "/1.0/network-allocations?project={}",
                   "/1.0/networks/lan?project={}", "/1.0/networks/lan/load-balancers?project={}",
                   lbs("{}"), lbs("{}", "/203.0.2.1"), "/2.0/watch?project={}",
                   "/internal/traffic/networks/lan/load-balancers/203.0.2.1?project={}"):
        if "watch" not in target:
            expect(200, admin, "GET", target.format("p2"))
        for project in "p2", "default", "missing":
            equal(forbidden(tenant, "GET", target.format(project)),
                  f'User does not have permission for project "{project}"')
    forbidden(tenant, "GET", "/1.0/events?project=p2")
    for address in "203.0.2.1", "203.0.1.99":
        forbidden(tenant, "GET", f"/internal/traffic/members/n1/addresses/{address}/backends")
    assert "unanswered" in metadata(
        tenant, "/internal/traffic/members/x/addresses/203.0.1.1/backends")
    connections = "/internal/traffic/members/x/connections/0.0.0.0"
    for query in "", "?project=p2", "?project=p1&all-projects=true":
        forbidden(tenant, "GET", connections + query)
    assert "unanswered" in metadata(tenant, connections + "?project=p1")


def read_changes(watch, last):
    """Returns the project and name of each record, and the resets, up to the record LAST."""
    seen = []
    while not seen or seen[-1][1] != last:
        line = json.loads(watch.readline())
        if line["type"] != "progress":
            seen.append((line.get("project", "reset"), line.get("name")))
    return seen


def streams_have_only_own_projects(leader, member, certificates, host):
    def create(offset):
        transact(leader, [lb_op("create", record=balancer(project, host + offset), network="lan",
                                project=project) for project in ("default", "p2", "p1")])
        return f"203.0.1.{host + offset}"

    tenant, reader = (Client(member, certificates[kind]) for kind in ("tenant", "reader"))
    subscribers = [Subscriber(client, "&all-projects=true") for client in (tenant, reader)]
    with tenant.send("GET", "/2.0/watch?since=0") as watch, \
            reader.send("GET", "/2.0/watch") as whole:
        leader.call("PATCH", certificates["metrics"].url, {"description": str(host)})
        last = create(0)
        seen = read_changes(watch, last)
        equal([project for project, _ in read_changes(whole, last)], ["default", "p2", "p1"])
        leader.lbctl("sql", f"UPDATE projects SET description = '{host}' WHERE name = 'p2'")
        last = create(1)
        seen += read_changes(watch, last)
    equal({project for project, _ in seen}, {"p1", "reset"})
    assert seen.count(("p1", "lan")) == 2, seen
    for subscriber, n in zip(subscribers, (2, 6)):
        subscriber.await_events("network-load-balancer-created", [f"{last}?project=p1"])
        equal([event["action"] for event in subscriber.events],
              ["network-load-balancer-created"] * n)


@pytest.mark.parametrize("index, host", [(0, 10), (1, 12), (3, 14)],
                         ids=["leader", "follower", "spare"])
def test_clients_see_only_their_own(members, certificates, index, host):
    clients_learn_only_their_rights(members[index], certificates)
    lists_have_only_own_projects(members[index], certificates)
    streams_have_only_own_projects(members[0], members[index], certificates, host)


def test_only_the_first_certificate_counts(member, certificates):
    chain = Certificate(member.state.parent, "chain")
    chain.crt.write_text(chain.pem + certificates["admin"].pem)
    equal(forbidden(Client(member, chain), "GET", "/1.0/projects"), "not authorized")


def test_other_sites_are_refused(member, certificates):
    admin = Client(member, certificates["admin"])
    for headers in ({"Origin": "https://other.example"}, {"Origin": "null"},
                    {"Sec-Fetch-Site": "cross-site"}):
        forbidden(admin, "PATCH", "/1.0/projects/p2", {"description": "x"}, **headers)
        forbidden(admin, "GET", "/1.0/events", Upgrade="websocket", **headers)
    expect(200, admin, "GET", "/1.0/projects", Host="127.0.0.1:1", Origin="http://127.0.0.1:1")


def test_a_lan_bounds_its_tenant(member, certificates):
    tenant = Client(member, certificates["tenant"])
    forwards, own = "/2.0/networks/lan/forwards?project=p1", lbs("p1", "/203.0.1.2")
    expect(201, tenant, "POST", lbs("p1"), balancer("p1", 2))
    refused(400, "listen_address", tenant, "POST", lbs("p1"), balancer("p2", 2, "10.1.0.1"))
    for client in tenant, member:
        refused(400, "backends[0].target_address", client, "PUT", own,
                balancer("p1", 2, "10.2.0.1"))
    refused(400, "config.target_address", tenant, "POST", forwards,
            {"listen_address": "203.0.1.3", "config": {"target_address": "10.2.0.1"}})
    refused(400, "ports[0].target_address", tenant, "POST", forwards, {
        "listen_address": "203.0.1.3",
        "ports": [{"protocol": "tcp", "listen_port": "22", "target_address": "10.2.0.1"}]})

    expect(201, member, "POST", lbs("p2"), {"listen_address": "198.51.100.1"})
    problem = refused(409, "listen_address", tenant, "POST", lbs("p1"),
                      {"listen_address": "198.51.100.1"})
    assert "p2" not in problem["detail"], problem

    for key, value in (("traffic.with", "203.0.2.1"), ("traffic.prefer", "n1"),
                       ("traffic.other_ports", "node"), ("traffic.prefix_length", "24"),
                       ("traffic.staged", "true")):
        refused(403, f"config.{key}", tenant, "PATCH", own, {"config": {key: value}})
        expect(200, member, "PATCH", own, {"config": {key: value}})
        expect(200, tenant, "PATCH", own, {"description": key})
        refused(403, f"config.{key}", tenant, "PATCH", own, {"config": {key: ""}})
        expect(200, member, "PATCH", own, {"config": {key: ""}})
    expect(200, member, "PATCH", own, {"config": {"traffic.other_ports": "node"}})
    refused(403, "config.traffic.local_checks", tenant, "PATCH", own,
            {"config": {"traffic.local_checks": "haproxy"}})
    expect(200, member, "PATCH", own, {"config": {"traffic.other_ports": ""}})

    def set_targets(status, value):
        expect(status, member, "PATCH", "/2.0/networks/lan?project=p1",
               {"config": {"traffic.targets": value}})

    for wrong in "10.1.0.2/31", "10.1.0.1/24", "x", ",".join(["10.1.0.0/24"] * 65):
        set_targets(400, wrong)
    set_targets(200, "")
    refused(403, "network", tenant, "PUT", own, balancer("p1", 2))
    expect(200, member, "PUT", own, balancer("p1", 2, "10.1.0.9"))
    set_targets(200, ",".join(["10.1.0.0/24"] * 64))
    expect(204, tenant, "DELETE", own)


def test_floating_addresses_are_no_targets_of_tenants(member, certificates):
    tenant = Client(member, certificates["tenant"])
    floating, own = "/2.0/networks/back/addresses", lbs("p1", "/203.0.1.2")

    def set_targets(value, status=200):
        expect(status, member, "PATCH", "/2.0/networks/lan?project=p1",
               {"config": {"traffic.targets": value}})

    def warnings(kind, record, **where):
        operations = [op("restore", kind, record=record, **where)]
        [result] = transact(member, operations, dry_run=True, explain=True)["results"]
        transact(member, operations)
        return ["is a floating address" in text for text in result.get("warnings", [])]

    expect(201, member, "POST", "/2.0/networks",
           {"name": "back", "type": "lan", "config": {"ipv4.routes": "10.1.0.128/25"}})
    expect(201, member, "POST", floating, {"listen_address": "10.1.0.200"})
    refused(400, "backends[0].target_address", tenant, "POST", lbs("p1"),
            balancer("p1", 2, "10.1.0.200"))
    expect(201, tenant, "POST", lbs("p1"), balancer("p1", 2, "10.1.0.201"))
    refused(400, "backends[0].target_address", tenant, "PUT", own, balancer("p1", 2, "10.1.0.200"))
    problem = refused(400, "listen_address", member, "POST", floating,
                      {"listen_address": "10.1.0.201"})
    assert 'project "p1"' in problem["detail"] and "203.0.1.2" in problem["detail"], problem

    set_targets("10.1.0.0/24, 10.1.0.200/32, 10.1.0.201/32")
    expect(201, member, "POST", floating, {"listen_address": "10.1.0.201"})
    expect(200, tenant, "PUT", own, balancer("p1", 2, "10.1.0.200"))
    set_targets("10.1.0.0/24, 10.1.0.201/32", 400)

    record = balancer("p1", 2, "10.1.0.128")
    expect(200, tenant, "PUT", own, record)
    set_targets("10.1.0.0/24")
    expect(201, member, "POST", floating, {"listen_address": "0.0.0.0"})  # It gets .129.
    equal(warnings("address", {"listen_address": "10.1.0.128"}, network="back"), [True])
    record["description"] = "restored"
    equal(warnings("load-balancer", record, network="lan", project="p1"), [True])
    record["backends"][0]["state"] = "drain"
    expect(200, tenant, "PUT", own, record)
    record["backends"][0]["target_port"] = "22"
    refused(400, "backends[0].target_address", tenant, "PUT", own, record)

    config = {"ipv4.routes": "203.0.0.0/24", "traffic.targets": "10.1.0.0/24"}
    transact(member, [
        op("create", "project", record={"name": "p3", "config": {"features.networks": "true"}}),
        op("create", "network", project="p3",
           record={"name": "lan", "type": "lan", "config": config})])
    viewer = Certificate(member.state.parent, "viewer").trust(member, "p3", type="read-only")
    expect(201, member, "POST", lbs("p3"), balancer("default", 77, "10.1.0.132"))
    expect(201, member, "POST", floating, {"listen_address": "10.1.0.132"})
    member.call("DELETE", viewer.url)
    for target in lbs("p3", "/203.0.0.77"), "/2.0/networks/lan?project=p3", "/2.0/projects/p3":
        expect(204, member, "DELETE", target)
    for target in own, *(f"{floating}/10.1.0.{n}" for n in (128, 129, 132, 200, 201)):
        expect(204, member, "DELETE", target)
    expect(204, member, "DELETE", "/2.0/networks/back")


def test_a_vip_with_other_ports_is_no_target_of_tenants(member, certificates):
    tenant = Client(member, certificates["tenant"])
    balancers, own = "/2.0/networks/back/load-balancers", lbs("p1", "/203.0.1.2")
    node = {"config": {"traffic.other_ports": "node"}}

    def set_targets(value, status=200):
        expect(status, member, "PATCH", "/2.0/networks/lan?project=p1",
               {"config": {"traffic.targets": value}})

    expect(201, member, "POST", "/2.0/networks",
           {"name": "back", "type": "lan", "config": {"ipv4.routes": "10.1.0.128/25"}})
    expect(201, member, "POST", balancers, {"listen_address": "10.1.0.200", **node})
    refused(400, "backends[0].target_address", tenant, "POST", lbs("p1"),
            balancer("p1", 2, "10.1.0.200"))
    expect(201, tenant, "POST", lbs("p1"), balancer("p1", 2, "10.1.0.128"))
    refused(400, "listen_address", member, "POST", balancers,
            {"listen_address": "10.1.0.128", **node})
    free = expect(201, member, "POST", balancers, {"listen_address": "0.0.0.0", **node})
    equal(free.body["listen_address"], "10.1.0.129")
    expect(201, member, "POST", balancers, {"listen_address": "10.1.0.128"})
    expect(200, tenant, "PUT", own, balancer("p1", 2, "10.1.0.128") | {"description": "closed"})
    refused(400, "config.traffic.other_ports", member, "PATCH", f"{balancers}/10.1.0.128", node)

    set_targets("10.1.0.0/24, 10.1.0.128/32")
    expect(200, member, "PATCH", f"{balancers}/10.1.0.128", node)
    set_targets("10.1.0.0/24", 400)
    for target in own, *(f"{balancers}/10.1.0.{n}" for n in (128, 129, 200)), "/2.0/networks/back":
        expect(204, member, "DELETE", target)
    set_targets("10.1.0.0/24")


def test_tenants_change_only_networks_without_traffic(member, certificates):
    tenant = Client(member, certificates["tenant"])
    networks, lan, own = (f"/2.0/networks{name}?project=p1" for name in ("", "/lan", "/own"))
    forbidden(tenant, "PATCH", lan, {"config": {"traffic.targets": "0.0.0.0/0"}})
    forbidden(tenant, "POST", "/1.0/networks/lan?project=p1", {"name": "other"})
    forbidden(tenant, "DELETE", lan)
    forbidden(tenant, "POST", networks, {"name": "own", "type": "lan"})
    forbidden(tenant, "POST", networks, ovn("own", **{"traffic.serve": "true"}))
    expect(201, tenant, "POST", networks, ovn("own"))
    forbidden(tenant, "PATCH", own, {"config": {"traffic.serve": "true"}})
    expect(200, member, "PATCH", own, {"config": {"traffic.serve": "true"}})
    forbidden(tenant, "PUT", own, ovn("own"))
    expect(200, member, "PUT", own, ovn("own"))
    expect(204, tenant, "DELETE", own)


def test_each_operation_is_checked(member, certificates):
    tenant = Client(member, certificates["tenant"])
    allowed = [op("check", "project", "p1"), op("check", "network", "lan", project="p1"),
               lb_op("apply", record=balancer("p1", 4), network="lan", project="p1")]
    for field, operation in (
            ("project", lb_op("create", record=balancer("p2", 4), network="lan", project="p2")),
            ("project", lb_op("check", "203.0.2.1", network="lan", project="p2")),
            ("project", lb_op("delete", "203.0.0.1", network="lan")),
            ("project", op("check", "project", "missing")),
            ("op", lb_op("restore", record=balancer("p2", 4), network="lan", project="p1")),
            ("kind", op("patch", "project", "p1", {"config": {"restricted": "false"}})),
            ("kind", op("create", "address", record={"listen_address": "203.0.1.5"},
                        network="lan", project="p1")),
            ("kind", op("apply", "server", record={"config": {}})),
            ("kind", op("apply", "cluster-group", record={"name": "default"})),
            ("kind", op("apply", "certificate", record={
                **certificates["tenant"].record(),
                "fingerprint": certificates["tenant"].fingerprint}))):
        refused(403, f"operations[3].{field}", tenant, "POST", TRANSACTIONS,
                {"operations": [*allowed, operation]})
        plan = transact(tenant, [operation], dry_run=True, explain=True)["results"][0]
        equal((plan["error"]["status"], plan.get("before")), (403, None))
    transact(tenant, [*allowed, lb_op("delete", "203.0.1.4", network="lan", project="p1")])


def test_the_project_of_the_record_counts(member):
    folder = member.state.parent
    guest = Client(member, Certificate(folder, "guest").trust(member, "guest", "p2", "p1"))
    for request in ("GET", lbs("guest")), ("POST", lbs("guest"), balancer("default", 9)):
        equal(forbidden(guest, *request), 'User does not have permission for project "default"')
    equal(names(guest, "/2.0/projects?limit=1"), ["guest", "p1", "p2"])
    equal(names(guest, "/2.0/networks?all-projects=true&limit=1", "project"), ["p1", "p2"])

    transact(member, [
        op("create", "network", record=ovn("behind"), project="p2"),
        op("patch", "project", "p1", {"config": {
            "restricted": "true", "restricted.networks.uplinks": "up",
            "restricted.networks.access": "ovn0"}})])
    equal(names(member, "/2.0/networks?project=p1"), ["lan", "ovn0"])
    equal(names(guest, "/2.0/networks?project=p1"), ["lan"])
    equal(metadata(guest, "/1.0/networks?project=p1"), ["/1.0/networks/lan"])
    expect(404, guest, "GET", "/1.0/networks/ovn0?project=p1")

    local = Client(member, Certificate(folder, "local").trust(member, "default"))
    equal(metadata(local, "/1.0/networks/up")["used_by"], ["/1.0/networks/ovn0"])
    forbidden(local, "PATCH", "/1.0/networks/up", {"description": "x"})


def test_other_changes_end_nothing(member):
    certificate = Certificate(member.state.parent, "widened").trust(member, "p1")
    with Client(member, certificate).send("GET", "/2.0/watch") as watch:
        member.call("PATCH", certificate.url, {"projects": ["p1", "p2"], "description": "x"})
        get(Client(member, certificate), lbs("p2"))
        for _ in range(3):  # A progress line comes twice a second at most.
            assert watch.readline()


def test_grants_follow_their_project(member):
    transact(member, [op("create", "project", record={"name": "old"})])
    certificate = Certificate(member.state.parent, "follower").trust(member, "old", "p1")
    member.call("POST", "/1.0/projects/old", {"name": "new"})
    equal(metadata(member, certificate.url)["projects"], ["new", "p1"])
    start = transact(member, [op("delete", "project", "new"),
                              op("create", "project", record={"name": "new"})])["revision"]
    equal(wait_for("an answer", lambda: metadata(Client(member, certificate), "/1.0/projects")),
          ["/1.0/projects/p1"])

    # The next owner of the name doesn't see the former project.
    heir = Client(member, Certificate(member.state.parent, "heir").trust(member, "new"))
    expect(410, heir, "GET", f"/2.0/watch?since={start - 1}")
    expect(200, heir, "HEAD", f"/2.0/watch?since={start}")
    equal([item["type"] for item in get(heir, "/2.0/history")["items"]], ["create"])


def test_records_are_checked(member):
    folder = member.state.parent
    one, other = Certificate(folder, "one"), Certificate(folder, "other")
    weak = Certificate(folder, "weak", key=["rsa:1024"])
    unusual = Certificate(folder, "unusual", key=["ec", "-pkeyopt", "ec_paramgen_curve:secp256k1"])
    large = Certificate(folder, "large", "-addext", "nsComment=" + "x" * 8192)
    for record in (one.record("p1", restricted=False), one.record("p1", type="metrics"),
                   one.record(type="server"), one.record(type=""), one.record(name="a\nb"),
                   one.record(name="x" * 256), one.record(description="x" * 1025),
                   one.record(*["p1"] * 129), one.record(certificate=""), weak.record(),
                   unusual.record(), large.record(), one.record(certificate=one.pem + other.pem),
                   one.record(certificate=base64.b64encode(one.der + b"x").decode())):
        expect(400, member, "POST", CERTIFICATES, record)
    expect(404, member, "POST", CERTIFICATES, one.record("missing"))
    expect(413, member, "POST", CERTIFICATES, one.record(padding="x" * 65536))

    created = expect(201, member, "POST", CERTIFICATES, one.record("p2", "p1", certificate=one.pem))
    equal(created.headers["Location"], one.url)
    expect(409, member, "POST", CERTIFICATES, one.record())
    shown = expect(200, member, "GET", one.url[:-52])
    record = shown.body["metadata"]
    equal(record, {"name": "one", "type": "client", "restricted": True, "projects": ["p1", "p2"],
                   "certificate": one.pem, "description": "", "fingerprint": one.fingerprint})
    equal(metadata(member, f"{CERTIFICATES}?recursion=1&filter=name+eq+one"), [record])
    expect(400, member, "PATCH", one.url, {"restricted": False})
    expect(200, member, "PUT", one.url[:-52], {**record, "certificate": other.pem},
           If_Match=shown.headers["ETag"])
    expect(412, member, "DELETE", other.url, If_Match=shown.headers["ETag"])
    forbidden(Client(member, one), "GET", lbs("p1"))
    get(Client(member, other), lbs("p1"))
    member.lbctl("sql", "UPDATE client_certificates SET expires_at = 1 WHERE name = 'one'")
    wait_for("an answer", lambda: forbidden(Client(member, other), "GET", lbs("p1")))


def make_token(member, name, **fields):
    """Returns the URL of its operation, and the body that uses it."""
    created = expect(202, member, "POST", CERTIFICATES,
                     {"name": name, "type": "client", "token": True, **fields}).body
    token = base64.b64encode(json.dumps(created["metadata"]["metadata"]).encode()).decode()
    return created["operation"], {"trust_token": token}


def test_the_history_names_the_rights(member):
    certificate = Certificate(member.state.parent, "audited")
    _, use = make_token(member, "dave", restricted=True, projects=["p1"])
    expect(201, Client(member, certificate), "POST", CERTIFICATES, use)
    member.call("PATCH", certificate.url, {"restricted": False, "projects": []})
    member.call("DELETE", certificate.url)
    given = {"client": "dave", "type": "client", "restricted": True, "projects": ["p1"]}
    items = get(member, "/2.0/history?limit=4")["items"]
    equal([(item["action"], item["source"], {f["field"]: f.get("after") for f in item["fields"]})
           for item in reversed(items)],
          [("certificate-token-created", CERTIFICATES, given),
           ("certificate-created", certificate.url, given),
           ("certificate-updated", certificate.url, {"restricted": False, "projects": None}),
           ("certificate-deleted", certificate.url, {"client": None, "type": None})])


def test_events_name_the_certificate(leader, member, certificates):
    subscriber = Subscriber(leader, "&project=p1")
    expect(201, Client(member, certificates["tenant"]), "POST", lbs("p1"), balancer("p1", 9))
    requestor = wait_for("the event", lambda: subscriber.events)[0]["requestor"]
    assert requestor.pop("address").startswith("127."), requestor
    equal(requestor, {"protocol": "tls", "username": certificates["tenant"].fingerprint,
                      "name": "tenant"})


def test_keys_belong_to_certificates(members, certificates):
    def create(member, kind):
        return expect(201, Client(member, certificates[kind]), "POST", lbs("p1"),
                      {"listen_address": "0.0.0.0"}, Idempotency_Key="k" * 96).body

    first = create(members[0], "tenant")
    equal([create(member, "tenant") for member in members], [first] * len(members))
    assert create(members[0], "admin") != first


def test_lost_rights_end_connections(members):
    leader, follower, _, spare = members
    members = leader, follower, spare
    for name, projects, change in (
            ("removed", (), None), ("narrowed", ("p1", "p2"), {"projects": ["p1"]})):
        certificate = Certificate(leader.state.parent, name).trust(leader, *projects)
        clients = [Client(member, certificate) for member in members]
        with contextlib.ExitStack() as stack:
            watches = [stack.enter_context(client.send("GET", "/2.0/watch")) for client in clients]
            equal({watch.headers["X-Accel-Buffering"] for watch in watches}, {"no"})
            subscribers = [Subscriber(client, "&project=p2") for client in clients]
            for client in clients * 2:  # The second response of an administrator is cached.
                get(client, lbs("p2"))
            idle = [client.idle.sock for client in clients]
            started = time.monotonic()
            leader.call("PATCH" if change else "DELETE", certificate.url, change)
            for member in members:
                # The connection may be closed before its request is read.
                wait_for("an answer",
                         lambda: forbidden(Client(member, certificate), "GET", lbs("p2")))
            for watch, subscriber, connection in zip(watches, subscribers, idle):
                with contextlib.suppress(ssl.SSLError, ConnectionError):
                    while watch.readline():
                        assert time.monotonic() < started + 60, "a watch goes on"
                with contextlib.suppress(ssl.SSLError, ConnectionError):
                    equal(connection.recv(1), b"")
                subscriber.reader.result(60)
            step(f"{name}: all was closed after {time.monotonic() - started:.2f} s")


def test_a_token_serves_once(members, certificates):
    leader, folder = members[0], members[0].state.parent
    admin = Client(members[1], certificates["admin"])
    url, use = make_token(admin, "bob", restricted=True, projects=["p1"])
    listed = metadata(admin, url)["metadata"]
    equal((listed["secret"], listed["request"]["name"], len(listed["addresses"])), ("", "bob", 4))
    secret = json.loads(base64.b64decode(use["trust_token"]))["secret"]
    assert secret not in leader.lbctl("sql", ".dump")
    forbidden(Client(leader), "POST", CERTIFICATES, use)
    expect(400, admin, "POST", CERTIFICATES, use)

    # Neither the rights nor the certificate in the body count.
    rivals = [Certificate(folder, f"rival{i}") for i in range(len(members))]
    body = {**certificates["unknown"].record(), **use}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        statuses = list(pool.map(lambda *who: send(Client(*who), "POST", CERTIFICATES, body).status,
                                 members, rivals))
    equal(sorted(statuses), [201, 403, 403, 403])
    winner, loser = rivals[statuses.index(201)], rivals[statuses.index(403)]
    for member in members:
        equal(metadata(Client(member, winner), "/1.0/projects"), ["/1.0/projects/p1"])
    equal(metadata(leader, winner.url)["name"], "bob")
    expect(404, admin, "GET", url)

    late = Client(members[-1], loser)
    url, use = make_token(admin, "revoked")
    expect(200, admin, "DELETE", url)
    forbidden(late, "POST", CERTIFICATES, use)
    forbidden(late, "POST", CERTIFICATES, {"trust_token": use["trust_token"][:-20]})
    leader.call("PATCH", "/1.0", {"config": {"core.remote_token_expiry": "1S"}})
    url, use = make_token(admin, "expired")
    wait_for("the expiry", lambda: send(admin, "GET", url).status == 404)
    equal(forbidden(late, "POST", CERTIFICATES, use), "Token has expired")
    leader.call("PATCH", "/1.0", {"config": {"core.remote_token_expiry": ""}})
    expect(400, admin, "POST", CERTIFICATES,
           {"name": "forgot", "type": "client", "token": True, "projects": ["p1"]})


def test_tokens_end_with_their_issuer(leader, member, certificates):
    def issue(client, name):
        expect(202, client, "POST", "/1.0/cluster/members", {"server_name": name})
        return make_token(client, name)[1]

    def unused():
        tokens = metadata(leader, "/1.0/operations?recursion=1")["running"]
        return sorted(token["metadata"].get("serverName") or token["metadata"]["request"]["name"]
                      for token in tokens)

    issue(Client(member, certificates["admin"]), "kept")
    before = unused()
    successor = Certificate(leader.state.parent, "successor")
    for change in None, {"type": "read-only"}, {"certificate": successor.pem}:
        deputy = Certificate(leader.state.parent, "deputy").trust(leader)
        use = issue(Client(member, deputy), "spare")
        leader.call("PATCH", deputy.url, {"description": "still an administrator"})
        equal(unused(), sorted(before + ["spare"] * 2))
        leader.call("PATCH" if change else "DELETE", deputy.url, change)
        equal(unused(), before)
        forbidden(Client(member, certificates["unknown"]), "POST", CERTIFICATES, use)
    equal([item["action"] for item in get(leader, "/2.0/history?limit=2")["items"]],
          ["certificate-updated", "certificate-token-revoked"])
    leader.lbctl("trust", "revoke-token", "kept")
    leader.lbctl("cluster", "revoke-token", "kept")


def test_the_number_of_certificates_is_limited(member):
    def fill(n, operation):
        member.lbctl("sql", f"""
            WITH RECURSIVE n (i) AS (SELECT count(*) + 1 FROM client_certificates
                WHERE operation_id = '{operation}' UNION ALL SELECT i + 1 FROM n WHERE i < {n})
            INSERT INTO client_certificates
            SELECT NULL, 'f{operation}' || i, 'filler', 'metrics', 0, '{operation}', 0, 0, '', ''
            FROM n""")

    _, use = make_token(member, "last")
    fill(1024, "")
    surplus = Certificate(member.state.parent, "surplus")
    expect(400, member, "POST", CERTIFICATES, surplus.record())
    expect(400, Client(member, surplus), "POST", CERTIFICATES, use)
    expect(400, member, "GET", f"{CERTIFICATES}/f1")
    fill(255, "x")
    expect(400, member, "POST", CERTIFICATES, {"name": "x", "type": "client", "token": True})
    member.lbctl("sql", "DELETE FROM client_certificates WHERE name = 'filler'")


def test_backups_keep_certificates(leader):
    def listed(server):
        return metadata(server, f"{CERTIFICATES}?recursion=1")

    file = leader.state.parent / "backup"
    for save, restore in ((["export"], ["import"]), (["sql", ".dump"], ["import", "--incus-dump"]),
                          (["export", "--format", "yaml"], ["apply"])):
        file.write_text(leader.lbctl(*save))
        with running_cluster(CURRENT) as other:
            server = other.members[0]
            for options in ["--dry-run"] * (restore[0] == "import"), []:
                said = subprocess.run(
                    [CURRENT.lbctl, "--socket", server.socket, *restore, file, *options],
                    check=True, capture_output=True, text=True).stderr
                if restore[0] == "import":
                    equal(sorted(re.findall(r'import trusts "(.*)" with the type ([\w-]+)', said)),
                          sorted((each["name"], each["type"]) for each in listed(leader)))
            equal(listed(server), listed(leader))
            equal(metadata(server, "/1.0/operations"), {})
            expect(400, server, "POST", CERTIFICATES,
                   {"name": "x", "type": "client", "token": True})


def test_the_stock_client_manages_trust(member):
    if not shutil.which("incus"):
        pytest.skip("the incus client isn't installed")

    def incus(user, *arguments, text=None):
        environment = {"PATH": os.environ["PATH"], "INCUS_SOCKET": member.socket,
                       "INCUS_CONF": member.state.parent / f"incus-{user}"}
        return subprocess.run(["incus", *arguments], env=environment, input=text or "", check=True,
                              text=True, stdout=subprocess.PIPE).stdout

    def trust(*arguments, **options):
        return incus("root", "config", "trust", *arguments, **options)

    trust("add", "gone")
    assert "gone" in trust("list-tokens")
    trust("revoke-token", "gone")
    assert "gone" not in trust("list-tokens")
    token = trust("add", "carol", "--restricted", "--projects", "p1").split()[-1]
    incus("carol", "remote", "add", "r", token)
    incus("carol", "network", "load-balancer", "create", "r:lan", "203.0.1.77")
    prefix = re.search(r"carol,client,,(\w+)", trust("list", "-f", "csv"))[1]
    trust("edit", prefix, text=trust("show", prefix).replace("type: client", "type: read-only"))
    equal(metadata(member, f"{CERTIFICATES}/{prefix}")["type"], "read-only")
    trust("remove", prefix)
    certificate = Certificate(member.state.parent, "prometheus")
    trust("add-certificate", certificate.crt, "--type", "metrics")
    equal(metadata(member, certificate.url)["type"], "metrics")


def test_rights_outlive_the_leader(leader, member, certificates):
    def status(certificate, *request):
        answer = send(Client(member, certificate), *request, Idempotency_Key="last")
        if answer.status in (500, 503):
            raise Failure(answer)
        return answer.status

    new = Certificate(member.state.parent, "new").trust(leader, "p2")
    leader.call("DELETE", certificates["reader"].url)
    leader.stop(signal.SIGKILL)
    equal([wait_for("an answer", lambda: status(*request)) for request in (
        (new, "POST", lbs("p1"), balancer("p1", 99)), (new, "POST", lbs("p2"), balancer("p2", 99)),
        (certificates["reader"], "GET", lbs("p2")))], [403, 201, 403])


def test_a_member_without_a_majority_says_so(members, member, certificates):
    """The leader is dead already."""
    clients = [Client(member, certificates.get(kind)) for kind in ("none", "unknown", "admin")]
    wait_for("readiness", lambda: all(send(c, "GET", READY).status == 200 for c in clients))
    for other in members[2:]:
        other.stop(signal.SIGKILL)
    wait_for("the loss of the leader", lambda: send(member, "GET", READY).status == 503)
    equal([expect(503, client, "GET", READY).body["error"] for client in clients],
          ["This member isn't ready"] * 3)


def test_a_member_without_a_majority_shuts_a_client_out(member, certificates):
    def reads(kind):
        with Client(member, certificates[kind]).send(
                "GET", "/2.0/projects?consistency=local",
                headers={"Lbstate-Timeout-Ms": "500"}) as answer:
            return answer.status

    wait_for("local reads", lambda: [reads("admin"), reads("tenant")] == [200, 200])

    def removes():
        result = subprocess.run([CURRENT.lbctl, "--socket", member.socket, "--timeout", "1",
                                 "trust", "remove", "admin"], capture_output=True, text=True)
        assert result.returncode != 0, result
        return "This member shuts the client out" in result.stderr
    wait_for("the warning", removes)
    wait_for("the refusal", lambda: reads("admin") in (503, 504))
    time.sleep(2.5)  # A member forgets other clients that have been away so long.
    assert wait_for("an answer", lambda: reads("admin")) in (503, 504)
    wait_for("the other client", lambda: reads("tenant") == 200)
