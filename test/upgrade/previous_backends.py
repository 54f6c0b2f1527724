"""Single backends and leases wait until no member runs the previous release."""
from api_v2_common import equal, expect, send
from backends_common import LAN, TRANSACTIONS, Balancer, renewing, target
from checks import SCHEMA, await_day, await_refusal
from cluster import CURRENT, running_cluster, wait_for
from other_programs import build_release
from remote_common import enable_https, make_certificate


def test_leases_wait_for_the_upgrade():
    with running_cluster(build_release(), CURRENT) as cluster:
        old, new = cluster.members
        wait_for("the network", lambda: [new.call("POST", "/2.0/networks", LAN)])
        lb = Balancer(new)
        certificate = {"name": "web", "type": "registration", "restricted": True}
        requests = [
            ("PUT", lb.backend("a"), target(ttl=2)),
            ("PUT", lb.backend("a"), target()),
            ("PATCH", lb.url, {"backends": [target(name="a", ttl=2)]}),
            ("POST", TRANSACTIONS, {"operations": [lb.op("update", "a", target(ttl=2))]}),
            ("POST", "/1.0/certificates", certificate | {"token": True}),
            ("POST", "/1.0/certificates",
             certificate | {"certificate": make_certificate(cluster.folder, "web").pem})]
        for leader in old, new:
            leader.take_lead()
            for request in requests:
                await_refusal(new, "n1 (older version)", *request)
        equal(lb.names(), [])

        old.restart(CURRENT)
        await_day(new)
        wait_for("a backend", lambda: send(new, *requests[1]).status == 201)
        equal(new.get(SCHEMA)["can_downgrade"], True)
        expect(200, new, *requests[0])
        equal(new.get(SCHEMA)["can_downgrade"], False)
        with renewing(cluster.members, lb.backend("b"), target(2, ttl=2)):
            wait_for("the expiry", lambda: lb.names() == ["b"])


def test_only_an_issued_token_updates_the_schema():
    token = {"name": "web", "type": "registration", "restricted": True, "token": True}
    with running_cluster(build_release()) as cluster:
        member, = cluster.members
        member.restart(CURRENT)
        await_day(member)
        status, body = member.request("POST", "/1.0/certificates", token)
        assert status == 400 and "core.https_address" in body["error"], body
        enable_https(member)
        status, body = member.request("POST", "/1.0/certificates", token | {"projects": ["none"]})
        assert status in (400, 404) and "none" in body["error"], body
        equal(member.get(SCHEMA)["can_downgrade"], True)

        equal(member.request("POST", "/1.0/certificates", token)[0], 202)
        equal(member.get(SCHEMA)["can_downgrade"], False)
        equal(member.lbctl("trust", "list-tokens", "-f", "csv", "-c", "n"), "web\n")


def test_a_spare_doesnt_take_a_missing_route_for_a_missing_backend():
    with running_cluster(build_release()) as cluster:
        old = cluster.members[0]
        wait_for("the network", lambda: [old.call("POST", "/2.0/networks", LAN)])
        lb = Balancer(old)
        old.call("PATCH", lb.url, {"backends": [target(name="a")]})
        spare = cluster.add_spare(CURRENT)
        await_refusal(spare, "n1 (older version)", "GET", lb.backend("a"))
