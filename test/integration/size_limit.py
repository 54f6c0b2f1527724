"""A database at its size limit: what is refused, what goes on, and who is told."""
import base64
import os
import subprocess

import pytest

from api_v2_common import (LBS, equal, expect, get, lb_op, load_balancer, make_networks, refused,
                           revision, send, transact)
from cluster import CURRENT, running_cluster, wait_for

MIB = 2**20
LIMIT = "--database-size-limit", "4"
OLD_LBS = LBS.replace("/2.0", "/1.0")
SMALL = "198.19.0.1"
REFUSAL = "The database has reached its size limit of 4 MiB: nothing was changed. Delete records"
NEAR = "The database is near its size limit"
REACHED = "The database has reached its size limit: writes"


def noise():
    """100 KB that the change log can't compress."""
    return base64.b64encode(os.urandom(75000)).decode()


def large(number):
    return {"listen_address": f"198.18.0.{number}", "config": {"user.x": noise()}}


def database(member):
    return member.get("/internal/traffic/status")["database"]


def metric(member, name):
    with member.send("GET", "/1.0/metrics") as response:
        lines = response.read().decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{name} "))


def sql(query):
    return "POST", "/internal/sql", {"database": "global", "query": query}


def await_log(member, text):
    wait_for(f"'{text}' in the log", lambda: text in member.log.read_text())


def set_limit(member, *limit):
    member.stop()
    member.start(CURRENT, *limit)


@pytest.fixture(scope="module")
def cluster(keep):
    return keep(running_cluster(CURRENT))


@pytest.fixture(scope="module")
def server(cluster):
    [server] = cluster.members
    set_limit(server, *LIMIT)
    make_networks(server)
    expect(201, server, "POST", LBS, load_balancer(SMALL))
    expect(201, server, "POST", "/2.0/networks",
           {"name": "lan", "type": "lan", "config": {"ipv4.routes": "203.0.113.0/24"}})
    expect(201, server, "POST", "/2.0/networks/lan/load-balancers",
           {**load_balancer("203.0.113.1"), "config": {"healthcheck": "true"}})
    return server


def test_warnings_come_before_the_limit(server):
    assert "database" not in server.lbctl("status")
    number = 0
    while not database(server)["near_limit"]:
        number += 1
        expect(201, server, "POST", LBS, large(number))
    assert 0.8 * 4 * MIB <= metric(server, "lbstate_database_size_bytes") < 4 * MIB
    equal(metric(server, "lbstate_database_size_limit_bytes"), 4 * MIB)
    assert "its limit is 4 MiB. It is nearly full." in server.lbctl("status")
    await_log(server, NEAR)
    assert REACHED not in server.log.read_text()

    while (response := send(server, "POST", LBS, large(number + 1))).status == 201:
        number += 1
    equal(response.status, 507)
    # One record too many, which the change log has as well.
    assert database(server)["size_bytes"] < 4 * MIB + 250000
    await_log(server, REACHED)


def test_a_lower_limit_makes_it_full(server):
    """Leaves the database so far above the limit that no pruning brings it below."""
    set_limit(server)
    for number in range(100, 130):
        expect(201, server, "POST", LBS, large(number))
    set_limit(server, *LIMIT)
    assert database(server)["full"]
    assert "It is full: new records are refused." in server.lbctl("status")


def test_growth_is_refused(server):
    before = revision(server)
    more = {"config": {"user.more": noise()}}
    for request in (("POST", LBS, load_balancer("198.19.0.2")),
                    ("POST", "/2.0/projects", {"name": "p"}),
                    ("PATCH", f"{LBS}/{SMALL}", more),
                    ("POST", "/2.0/transactions", {"operations": [
                        lb_op("delete", SMALL), lb_op("create", record=large(200))]})):
        assert refused(507, None, server, *request)["detail"].startswith(REFUSAL)
    for request in (("POST", OLD_LBS, load_balancer("198.19.0.2")),
                    ("POST", "/1.0/networks/ovn0/forwards", {"listen_address": "198.19.0.2"}),
                    ("PATCH", "/1.0/networks/ovn0", more),
                    ("PATCH", "/1.0", more),
                    sql("UPDATE projects SET description = hex(randomblob(50000))")):
        assert REFUSAL in expect(507, server, *request).body["error"]

    backup = server.state.with_name("backup.json")
    backup.write_text(server.lbctl("export").replace(SMALL, "198.19.0.3"))
    result = subprocess.run([CURRENT.lbctl, "--socket", server.socket, "import", backup],
                            capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert result.returncode == 1 and REFUSAL in result.stdout + result.stderr, result
    equal(revision(server), before)


def test_other_writes_go_on(server):
    expect(200, server, "PATCH", f"{LBS}/{SMALL}", {"description": "www"})
    expect(200, server, "PATCH", f"{LBS}/198.18.0.1", {"config": {"user.x": "short"}})
    expect(200, server, *sql("UPDATE networks SET description = 'a' WHERE name = 'ovn0'"))
    expect(204, server, "DELETE", f"{LBS}/198.18.0.2", Idempotency_Key="delete")
    transact(server, [lb_op("delete", "198.18.0.3"),
                      lb_op("create", record=load_balancer("0.0.0.0"))])

    traffic = "/internal/traffic/networks/lan/load-balancers/203.0.113.1"
    lease = {"phase": "serving", "level": 5, "routes": ["203.0.113.0/24"]}
    wait_for("a holder", lambda: server.call("POST", "/internal/traffic/lease", lease)
             and server.get(traffic)["holder"])
    health = {"targets": [{"address": "10.10.10.10", "protocol": "tcp", "port": 8080,
                           "last_port": 8080, "status": "offline", "reason": "refused",
                           "since": 1}],
              "drained": [], "record_revision": 1}
    report = {"reports": [{"project": "default", "network": "lan", "name": "203.0.113.1",
                           "record": health}]}
    wait_for("health", lambda: [server.call("POST", "/internal/traffic/lease", lease),
                                server.call("POST", "/internal/traffic/health", report)]
             and server.get(traffic)["health"])
    assert database(server)["full"]


def test_a_member_joins_and_relays_the_refusal(cluster):
    server, member = cluster.members[0], cluster.add(CURRENT)
    server.take_lead()
    # The revision may change: the leader strands the address of the previous test's lease.
    assert expect(507, member, "POST", LBS, large(200)).body["detail"].startswith(REFUSAL)
    expect(404, member, "GET", f"{LBS}/198.18.0.200")
    group = {"name": "g", "description": noise()}
    assert REFUSAL in expect(507, member, "POST", "/1.0/cluster/groups", group).body["error"]
    member.lbctl("cluster", "rename", member.name, "other")
    server.lbctl("cluster", "remove", "other")
    member.daemon.kill()


def test_deletes_make_room(server):
    addresses = [item["listen_address"] for item in get(server, LBS)["items"]]
    transact(server, [lb_op("delete", address) for address in addresses])
    wait_for("room", lambda: not database(server)["near_limit"])
    expect(201, server, "POST", LBS, large(1))
    assert "database" not in server.lbctl("status")
    await_log(server, "The database is well below its size limit again")


def test_a_dump_may_take_longer_than_other_requests(server):
    def begins():
        with server.send("GET", "/internal/sql?database=global") as response:
            return response.status == 200

    set_limit(server)
    server.lbctl("sql", "CREATE TABLE ballast (data BLOB)")
    for _ in range(48):
        expect(200, server, *sql("INSERT INTO ballast VALUES (zeroblob(1000000))"))
    set_limit(server, "--request-timeout", "100")
    wait_for("the dump", begins)
