"""One backend as a resource of /2.0, and leased backends in writes of the whole record."""
import concurrent.futures

import pytest

from api_v2_common import equal, expect, get, op, refused, revision, send, transact
from backends_common import BALANCERS, LAN, PORTS, TRANSACTIONS, Balancer, target
from cluster import CURRENT, running_cluster, wait_for

BOTH = ["tcp:80,443", "udp:53"]
LONG = 3600  # A ttl that no test waits for.


@pytest.fixture(scope="module")
def member(keep):
    """A follower."""
    leader, follower = keep(running_cluster(CURRENT, CURRENT)).members
    leader.take_lead()
    wait_for("the network", lambda: [follower.call("POST", "/2.0/networks", LAN)])
    return follower


@pytest.fixture
def lb(member):
    return Balancer(member)


def test_life_of_a_backend(member, lb):
    url = lb.backend("a%2Fb")
    created = expect(201, member, "PUT", url, target(target_port=" 08080"))
    backend = created.body
    equal(backend, {"name": "a/b", "description": "", "target_port": "8080",
                    "target_address": "10.0.0.1", "weight": 1, "state": "active", "ports": BOTH,
                    "revision": backend["revision"]})
    equal((created.headers["Location"], created.headers["ETag"]), (url, f'"{backend["revision"]}"'))
    equal(lb.ports(), {"80,443": ["a/b"], "53": ["a/b"]})
    equal(get(member, url), backend)

    before = revision(member)
    equal(int(created.headers["Lbstate-Revision"]), before)
    for body in target(target_port="8080"), backend:
        equal(expect(200, member, "PUT", url, body).body, backend)
    equal(revision(member), before)

    patched = expect(200, member, "PATCH", url, {"weight": 5, "ports": ["tcp:443"]}).body
    equal((patched["weight"], patched["target_port"], patched["ports"]), (5, "8080", BOTH[:1]))
    replaced = expect(200, member, "PUT", url, target(2)).body
    equal((replaced["weight"], replaced["target_port"], replaced["ports"]), (1, "", BOTH[:1]))
    equal(lb.add("b", ports=[])["ports"], [])

    expect(204, member, "DELETE", url)
    equal((lb.names(), lb.ports()), (["b"], {"80,443": [], "53": []}))
    for method, body in ("GET", None), ("PATCH", {}), ("DELETE", None):
        refused(404, None, member, method, url, body)


@pytest.mark.parametrize("field, body", [
    ("target_address", {}),
    ("target_address", {"target_address": "2001:db8::1"}),
    ("target_address", {"target_address": "10.1.0.1"}),
    ("target_port", target(target_port="0")),
    ("name", target(name="other")),
    ("ttl", target(ttl=86401)),
    ("ttl", target(ttl=-1)),
    ("colour", target(colour="red")),
    ("ports[1]", target(ports=["tcp:80", "tcp:53"])),
    ("ports[0]", target(ports=["80"])),
    ("ports[0]", target(ports=["tcp:80,81"])),
    ("ports", target(ports=["tcp:80"] * 1025)),
    (None, target(target_port="1,2,3")),
])
def test_bad_input(member, lb, field, body):
    lb.add("first")
    refused(400, field, member, "PUT", lb.backend("b"), body)


def test_bad_paths(member, lb):
    refused(400, "name", member, "PUT", lb.backend("a%20b"), target())
    refused(400, "name", member, "PUT", lb.backend("a%ff"), target())
    refused(400, "owner", member, "PUT", lb.backend("a") + "?owner=x", target())
    refused(404, None, member, "PUT", f"{BALANCERS}/198.18.9.9/backends/a", target())


def test_conditions_concern_one_backend(member, lb):
    etag = f'"{lb.add("a")["revision"]}"'
    lb.add("b", 2)
    expect(304, member, "GET", lb.backend("a"), If_None_Match=etag)
    refused(412, None, member, "PUT", lb.backend("a"), target(), If_None_Match="*")
    refused(412, None, member, "PUT", lb.backend("c"), target(), If_Match=etag)
    expect(200, member, "PATCH", lb.backend("a"), {"state": "drain"}, If_Match=etag)
    for method, body in ("PUT", target()), ("PATCH", {}), ("DELETE", None):
        refused(412, None, member, method, lb.backend("a"), body, If_Match=etag)


def test_a_repeated_request_gets_the_first_response(member, lb):
    first = expect(201, member, "PUT", lb.backend("a"), target(), Idempotency_Key="k").body
    expect(204, member, "DELETE", lb.backend("a"))
    equal(expect(201, member, "PUT", lb.backend("a"), target(), Idempotency_Key="k").body, first)
    equal(lb.names(), [])


def test_sixty_jobs_at_once(member, lb):
    with concurrent.futures.ThreadPoolExecutor(60) as pool:
        list(pool.map(lambda i: lb.add(f"b{i}", i + 1, ttl=LONG), range(60)))
    expected = sorted(f"b{i}" for i in range(60))
    equal([sorted(names) for names in (lb.names(), *lb.ports().values())], [expected] * 3)


def test_transactions(member, lb):
    blue = lb.add("blue")
    switch = [lb.op("update", "green", target(2, ports=["tcp:80"])),
              lb.op("patch", "blue", {"ports": ["udp:53"]}, if_revision=blue["revision"]),
              lb.op("check", "red", if_revision=0)]
    plan = transact(member, switch, dry_run=True, explain=True)["results"]
    equal((plan[0]["after"]["ports"], "before" in plan[0]), (BOTH[:1], False))
    equal((plan[1]["before"], plan[1]["after"]["ports"]), (blue, BOTH[1:]))

    before = revision(member)
    done = transact(member, switch)
    equal((done["revision"], lb.ports()), (before + 1, {"80,443": ["green"], "53": ["blue"]}))
    equal(done["results"][0], {"kind": "backend", "project": "default", "network": "lan",
                               "load_balancer": lb.address, "name": "green", "changed": True})
    for status, field, operation in [
            (412, "if_revision", switch[1]),
            (412, "if_revision", lb.op("update", "red", target(), if_revision=1)),
            (404, "name", lb.op("delete", "red")),
            (400, "op", lb.op("apply", "red", target())),
            (400, "record.target_address", lb.op("update", "red", {})),
            (400, "load_balancer", op("delete", "backend", "blue", network="lan")),
            (400, "load_balancer", {**lb.op("delete", "blue"), "kind": "forward"})]:
        refused(status, f"operations[1].{field}", member, "POST", TRANSACTIONS,
                {"operations": [lb.op("delete", "green"), operation]})


def test_a_renewal_undoes_no_drain_and_no_switch(member, lb):
    body = target(ttl=LONG, weight=3, state="active", ports=["tcp:80"])
    expect(201, member, "PUT", lb.backend("a"), body)
    changed = expect(200, member, "PATCH", lb.backend("a"),
                     {"state": "drain", "weight": 9, "backup": True, "ports": ["udp:53"]}).body
    before = revision(member)
    equal(expect(200, member, "PUT", lb.backend("a"), body).body, changed)
    equal(revision(member), before)

    moved = expect(200, member, "PUT", lb.backend("a"), body | target(2)).body
    equal(moved, changed | target(2) | {"revision": moved["revision"]})
    assert "ttl" not in expect(200, member, "PATCH", lb.backend("a"), {"ttl": 0}).body


def declared(*names, ports=PORTS):
    """Returns a record that has the backends NAMES in all PORTS."""
    return {"backends": [target(9, name=name) for name in names],
            "ports": [{**port, "target_backend": names} for port in ports]}


@pytest.fixture
def mixed(lb):
    """Has a leased backend between two others, and only in the first port."""
    lb.add("s1", 9)
    lb.add("leased", ttl=LONG, weight=2, ports=["tcp:80"])
    lb.add("s2", 9)
    return lb


def test_apply_leaves_leased_backends_alone(mixed):
    stored = mixed.record()
    for file in declared("s1", "s2"), declared("s1", "leased", "s2"), stored:
        equal(mixed.write("apply", file)["changed"], False)
    stale = declared("s1", "s2", "gone")
    stale["backends"][2]["ttl"] = 10
    plan = mixed.write("apply", stale, dry_run=True, explain=True)
    assert not plan["changed"] and '"gone"' in plan["warnings"][0], plan

    mixed.write("apply", declared("s3", ports=[{"protocol": "tcp", "listen_port": "443,8443"},
                                               {"protocol": "tcp", "listen_port": "22"}]))
    equal(mixed.ports(), {"443,8443": ["s3", "leased"], "22": ["s3"]})
    equal(mixed.record()["backends"][1], stored["backends"][1])


def test_apply_joins_ports_and_warns_of_a_new_one(member):
    lb = Balancer(member, ports=[{"protocol": "tcp", "listen_port": port} for port in "123"])
    for name, ports in ("a", ["tcp:1"]), ("b", ["tcp:2"]), ("both", ["tcp:1", "tcp:2"]):
        lb.add(name, ttl=LONG, ports=ports)
    file = {"ports": [{"protocol": "tcp", "listen_port": port} for port in ("1-2", "3", "4")]}
    warnings = lb.write("apply", file, dry_run=True, explain=True)["warnings"]
    assert len(warnings) == 1 and 'new port "4"' in warnings[0], warnings
    lb.write("apply", file)
    equal(lb.ports(), {"1-2": ["a", "both", "b"], "3": [], "4": []})


def test_registrations_do_not_fail_an_apply(member, lb):
    def apply(status, if_revision):
        operation = op("apply", "load-balancer", network="lan", if_revision=if_revision,
                       record={"listen_address": lb.address, **declared("s1")})
        expect(status, member, "POST", TRANSACTIONS, {"operations": [operation], "dry_run": True})

    planned = lb.record()["revision"]
    lb.add("a", ttl=LONG)
    expect(200, member, "PATCH", lb.backend("a"), {"state": "drain"})
    expect(204, member, "DELETE", lb.backend("a"))
    apply(200, planned)
    apply(412, planned - 1)
    apply(412, lb.record()["revision"] + 1)

    lb.add("static")
    apply(412, planned)
    later = lb.record()["revision"]
    lb.add("b", ttl=LONG)
    apply(412, planned)
    apply(200, later)
    transact(member, [lb.op("patch", "static", target(3)), lb.op("delete", "b")])
    apply(412, later)
    lb.add("c", ttl=LONG)
    later = lb.record()["revision"]
    transact(member, [lb.op("delete", "c"), lb.op("patch", "static", target(4))])
    apply(412, later)


@pytest.mark.parametrize("version, headers", [("1.0", {}), ("2.0", {"Lbstate_Library": "0.6.0"})])
def test_older_clients_keep_leased_backends(member, mixed, version, headers):
    url = mixed.url.replace("2.0", version, 1)
    leased = get(member, mixed.backend("leased"))
    for method, body in ("PUT", declared("s1")), ("PATCH", {"backends": [], "ports": PORTS}):
        expect(200, member, method, url, body, **headers)
        equal(get(member, mixed.backend("leased")), leased)
    equal(mixed.names(), ["leased"])

    new = {"protocol": "tcp", "listen_port": "22"}
    expect(200, member, "PUT", url, declared("leased", ports=[*PORTS, new]), **headers)
    backend = get(member, mixed.backend("leased"))
    equal((backend["ttl"], backend["target_address"], backend["ports"]),
          (LONG, "10.0.0.9", ["tcp:80,443", "tcp:22"]))


def test_other_writes_of_the_record_are_exact(member, mixed):
    stored = mixed.record()
    expect(200, member, "PUT", mixed.url, declared("s1"))
    equal(mixed.names(), ["s1"])
    mixed.write("restore", stored)
    equal(mixed.record(), stored | {"revision": revision(member)})


def test_the_number_of_leases_is_limited(keep_for_test):
    server = keep_for_test(running_cluster(CURRENT)).members[0]
    expect(201, server, "POST", "/2.0/networks", LAN)
    backends = [target(i + 1, name=f"b{i}", ttl=LONG) for i in range(1000)]
    full = [Balancer(server, backends=backends) for _ in range(20)]
    problem = refused(400, None, server, "PUT", full[0].backend("more"), target(ttl=LONG))
    assert "20000" in problem["detail"], problem
    full[0].add("static")
    equal(send(server, "PUT", full[0].backend("b0"), target(7, ttl=LONG)).status, 200)
    expect(204, server, "DELETE", full[1].url)
    full[0].add("more", ttl=LONG)
