"""The leases of backends in a cluster: expiry, outages, and certificates for registration."""
import contextlib
import json
import signal
import subprocess
import time

import pytest

from api_v2_common import equal, expect, get, op, refused, revision, send, transact
from backends_common import BALANCERS, LAN, TRANSACTIONS, Balancer, renewing, target
from cluster import CURRENT, wait_for
from leases import HEALTH, Node
from remote_common import Remote, await_https, https_cluster, make_certificate, trust
from subscriber import Subscriber

STATUS = "/internal/traffic/status"
TTL = 2
LONG = 3600


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(https_cluster(3))
    cluster.await_voters(3)
    wait_for("the network", lambda: [cluster.members[0].call("POST", "/2.0/networks", LAN)])
    return cluster


@pytest.fixture
def member(cluster):
    """A follower."""
    cluster.members[0].take_lead()
    return cluster.members[1]


@pytest.fixture
def lb(member):
    lb = Balancer(member)
    yield lb
    wait_for("the delete", lambda: send(member, "DELETE", lb.url).status in (204, 404))


def overdue(member):
    """Returns the addresses that the status warns about."""
    return [place["listen_address"] for problem in member.get(STATUS)["problems"]
            if problem["code"] == "backends_overdue" for place in problem["places"]]


def await_names(lb, *names):
    wait_for(f"the backends {names}", lambda: lb.names() == list(names))


def test_an_abandoned_backend_expires_with_a_reason(cluster, member, lb):
    lb.add("static")
    lb.add("alive", 2, ttl=TTL)
    subscriber = Subscriber(member)
    with renewing(cluster.members, lb.backend("alive"), target(2, ttl=TTL)) as statuses:
        start = time.monotonic()
        lb.add("dead", 3, ttl=TTL)
        since = revision(member)
        await_names(lb, "static", "alive")
        assert time.monotonic() - start >= TTL
    assert 201 not in statuses, statuses
    equal(lb.ports(), {"80,443": ["static", "alive"], "53": ["static", "alive"]})
    equal(lb.record()["revision"], since + 1)

    reason = 'The lease of backend "dead" has expired'
    with member.send("GET", f"/2.0/watch?since={since}&kind=load-balancer") as response:
        line = next(line for line in map(json.loads, response) if line["type"] == "update")
    equal((line["reason"], line["record"]), (reason, lb.record()))
    with subprocess.Popen([CURRENT.lbctl, "--socket", member.socket, "watch", "--since", str(since),
                           "--kind", "load-balancer"], stdout=subprocess.PIPE, text=True) as lbctl:
        printed = lbctl.stdout.readline()
        lbctl.terminate()
    assert printed.endswith(f" ({reason})\n"), printed
    item = next(item for item in get(member, "/2.0/history")["items"]
                if item["revision"] == since + 1)
    equal((item["by"], item["name"], item["reason"]), ("daemon", lb.address, reason))
    subscriber.await_events("network-load-balancer-updated", [lb.address] * 2)


def test_a_renewal_writes_nothing(cluster, member, lb):
    def measure_log():
        """The segments of Raft's log end with zeros while they have room."""
        return sum(len(path.read_bytes().rstrip(b"\0"))
                   for path in cluster.members[0].state.rglob("open-*"))

    empty = measure_log()
    lb.add("a", ttl=LONG)
    size, before = measure_log(), revision(member)
    for sender in cluster.members * 20:
        expect(200, sender, "PUT", lb.backend("a"), target(ttl=LONG))
    equal(revision(member), before)
    # An idle leader appends an empty entry now and then.
    assert measure_log() - size < (size - empty) / 2


def test_all_stay_if_nobody_renews(cluster, member, lb):
    for i, name in enumerate(["a", "b", "c"]):
        lb.add(name, i + 1, ttl=TTL)
        time.sleep(0.2)
    wait_for("the warning", lambda: overdue(member) == [lb.address])
    time.sleep(1)
    equal(lb.names(), ["a", "b", "c"])

    # The first renewal after the outage doesn't remove the others.
    expect(200, member, "PUT", lb.backend("a"), target(1, ttl=TTL))
    time.sleep(0.6)
    equal(lb.names(), ["a", "b", "c"])
    with (renewing(cluster.members, lb.backend("b"), target(2, ttl=TTL)) as of_b,
          renewing(cluster.members, lb.backend("a"), target(1, ttl=TTL)) as of_a):
        await_names(lb, "a", "b")
        wait_for("the end of the warning", lambda: overdue(member) == [])
    assert 201 not in of_a + of_b


def test_the_warning_names_the_overdue_backends(member, lb):
    def await_cause(details):
        wait_for(f"the names{details}", lambda: [
            problem["cause"].partition(". They")[0] for problem in member.get(STATUS)["problems"]
            if problem["code"] == "backends_overdue"] == [
                f"Backends haven't renewed their leases{details}"])

    lb.add("static")
    lb.add("lasting", ttl=LONG)
    lb.add("x" * 200, ttl=1)
    await_cause("")
    lb.add("a", ttl=1)
    await_cause(': "a" and 1 more')
    for name in "bcdef":
        lb.add(name, ttl=1)
    details = ': "a", "b", "c", "d", "e" and 2 more'
    await_cause(details)
    for words in ["status"], ["lb", "info", "lan", lb.address]:
        printed = subprocess.run([CURRENT.lbctl, "--socket", member.socket, *words],
                                 stdout=subprocess.PIPE, text=True).stdout
        assert details in " ".join(printed.split()), printed


def test_ten_load_balancers_get_a_warning_of_their_own(member):
    balancers = [Balancer(member, backends=[target(name=f"b{i}", ttl=1)]) for i in range(13)]
    wait_for("the warnings", lambda: len(overdue(member)) == 13)
    equal(sorted(len(problem["places"]) for problem in member.get(STATUS)["problems"]
                 if problem["code"] == "backends_overdue"), [1] * 10 + [3])
    for each in balancers:
        expect(204, member, "DELETE", each.url)


def test_only_a_successful_put_renews(member, lb):
    lb.add("alive", 2, ttl=TTL)
    lb.add("dead", ttl=TTL)
    renewal = lb.op("update", "dead", target(ttl=TTL))

    def fail_to_renew():
        transact(member, [lb.op("update", "alive", target(2, ttl=TTL))])
        transact(member, [renewal], dry_run=True)
        expect(404, member, "POST", TRANSACTIONS, {"operations": [renewal, lb.op("delete", "x")]})
        return send(member, "PATCH", lb.backend("dead"), {"ttl": TTL}).status == 404

    wait_for("the expiry", fail_to_renew)
    equal(lb.names(), ["alive"])


def test_each_restore_grants_the_whole_time(cluster, lb):
    lb.add("alive", 2, ttl=TTL)
    with renewing(cluster.members, lb.backend("alive"), target(2, ttl=TTL)):
        record = lb.record()
        record["backends"].append(target(name="restored", ttl=TTL))
        lb.write("restore", record)
        time.sleep(TTL / 2)
        start = time.monotonic()
        lb.write("restore", record)
        await_names(lb, "alive")
    assert time.monotonic() - start >= TTL


def test_a_new_leader_grants_the_whole_time(cluster, member, lb):
    ttl = 4
    leader = cluster.members[0]
    lb.add("alive", 2, ttl=ttl)
    with renewing(cluster.members, lb.backend("alive"), target(2, ttl=ttl)) as statuses:
        lb.add("dead", ttl=ttl)
        # The first leader's own memory of the lease must not count when it leads again.
        member.take_lead()
        time.sleep(ttl / 2)
        start = time.monotonic()
        leader.take_lead()
        await_names(lb, "alive")
        assert time.monotonic() - start >= ttl
    assert 201 not in statuses, statuses


def test_a_lost_majority_removes_nothing(cluster, lb):
    names = ["a", "b", "c"]
    with contextlib.ExitStack() as stack:
        for i, name in enumerate(names):
            lb.add(name, i + 1, ttl=TTL)
        lists = [stack.enter_context(renewing(cluster.members[:1], lb.backend(name),
                                              target(i + 1, ttl=TTL)))
                 for i, name in enumerate(names)]
        before = lb.record()
        for follower in cluster.members[1:]:
            follower.stop(signal.SIGKILL)
        time.sleep(2 * TTL)
        for follower in cluster.members[1:]:
            follower.start(CURRENT)
        counts = [len(statuses) for statuses in lists]
        wait_for("renewals", lambda: all(statuses[n:].count(200) >= 10
                                         for statuses, n in zip(lists, counts)))
    equal(lb.record(), before)
    for follower in cluster.members[1:]:
        await_https(follower)


def registrant(cluster, member, name, kind="registration", project="default"):
    certificate = make_certificate(cluster.folder, name)
    trust(member, certificate, type=kind, restricted=True, projects=[project])
    client = Remote(member, certificate)
    wait_for("the rights", lambda: send(client, "GET", "/2.0").status == 200)
    return certificate, client


def test_a_certificate_changes_only_its_own_backends(cluster, member, lb):
    certificate, client = registrant(cluster, member, "web1")
    _, other = registrant(cluster, member, "web2")
    body = target(ttl=LONG)
    lb.add("static")
    lb.add("leased", ttl=LONG)
    own = expect(201, client, "PUT", lb.backend("own"), body | {"registered_by": "x"}).body
    equal(own["registered_by"], certificate.fingerprint)
    equal(expect(200, client, "PUT", lb.backend("own"), body).body, own)
    expect(200, member, "PATCH", lb.backend("own"), {"weight": 2})
    expect(200, client, "PATCH", lb.backend("own"), {"state": "drain"})

    for sender, name in (client, "static"), (client, "leased"), (other, "own"):
        for method, sent in ("PUT", body), ("PATCH", {"state": "off"}), ("DELETE", None):
            refused(403, None, sender, method, lb.backend(name), sent)
    refused(403, "ttl", client, "PUT", lb.backend("new"), target())
    refused(403, "ttl", client, "PATCH", lb.backend("own"), {"ttl": 0})
    refused(400, "target_address", client, "PUT", lb.backend("new"),
            {"target_address": "10.1.0.1", "ttl": LONG})
    refused(403, "project", client, "PUT", lb.backend("new") + "?project=other", body)
    for request in [("PUT", lb.url, {}), ("DELETE", lb.url), ("POST", BALANCERS, {}),
                    ("POST", TRANSACTIONS, {"operations": [lb.op("delete", "own")]})]:
        assert "only register" in refused(403, None, client, *request)["detail"]
    expect(403, client, "PUT", lb.url.replace("2.0", "1.0", 1), {})
    expect(204, client, "DELETE", lb.backend("own"))


def test_a_new_certificate_takes_over_from_a_removed_one(cluster, member, lb):
    certificate, old = registrant(cluster, member, "old")
    renewed, new = registrant(cluster, member, "new")
    expect(201, old, "PUT", lb.backend("a"), target(ttl=LONG))
    member.call("DELETE", f"/1.0/certificates/{certificate.fingerprint}")
    refused(403, None, new, "PUT", lb.backend("a"), target(2, ttl=LONG))
    refused(403, None, new, "DELETE", lb.backend("a"))
    taken = expect(200, new, "PUT", lb.backend("a"), target(ttl=LONG)).body
    equal(taken["registered_by"], renewed.fingerprint)


def test_a_certificate_for_registration_is_restricted(cluster, member):
    pem = make_certificate(cluster.folder, "wide").pem
    expect(400, member, "POST", "/1.0/certificates", {"type": "registration", "certificate": pem})


def test_limits_of_a_tenant(cluster, member, lb):
    _, tenant = registrant(cluster, member, "tenant", "client")
    _, neighbour = registrant(cluster, member, "neighbour", "client")
    backends = [target(i + 1, name=f"b{i}", ttl=LONG) for i in range(1000)]
    full = [Balancer(tenant, backends=backends) for _ in range(2)]
    assert "2000" in refused(400, None, tenant, "PUT", lb.backend("a"), target(ttl=LONG))["detail"]
    lb.add("a", ttl=LONG)

    # The renewals count when they arrive, so a transaction may fail at once.
    body = {"operations": [op("check", "project", "default", if_revision=0),
                           *[lb.op("update", "a", target(ttl=LONG))] * 999]}
    refusal = wait_for("the limit", lambda: (sent := send(tenant, "POST", TRANSACTIONS, body))
                       .status == 503 and sent.body)
    assert "More than 1000 leases" in refusal["detail"], refusal
    expect(412, neighbour, "POST", TRANSACTIONS, body)
    for each in full:
        expect(204, member, "DELETE", each.url)


def test_an_overdue_backend_goes_if_its_checks_fail(cluster, member, lb):
    """It is the last test, because the history gets the problems of its node afterwards."""
    def failed(host, protocol, port, **fields):
        return {"address": f"10.0.0.{host}", "protocol": protocol, "port": port, "last_port": port,
                "status": "offline", "reason": "Refused", "since": 1798222646, **fields}

    expect(200, member, "PATCH", lb.url, {"config": {"healthcheck": "true"}})
    node = Node(cluster.members[0])
    wait_for("the holder", lambda: member.get(STATUS)["unheld_addresses"] == 0)
    lb.add("down", 1, ttl=TTL, ports=["tcp:80"])
    lb.add("half", 2, ttl=TTL, ports=["tcp:80"])
    lb.add("replica", 3, ttl=TTL, ports=["udp:53"])
    lb.add("renewed", 1, ttl=LONG, ports=["tcp:80"])
    wait_for("the warning", lambda: overdue(member) == [lb.address])
    cluster.members[0].call("POST", HEALTH, {"reports": [
        {"project": "default", "network": "lan", "name": lb.address, "record": {"targets": [
            failed(1, "tcp", 80), failed(1, "tcp", 443), failed(2, "tcp", 80),
            failed(3, "udp", 53, other_role=True)]}}]})
    await_names(lb, "half", "replica", "renewed")
    node.stop()
