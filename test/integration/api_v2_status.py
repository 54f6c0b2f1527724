"""The health of a load balancer and the status in /2.0, with an lbtrafficd that the test plays."""
import pytest

from api_v2_common import equal, expect, get
from backends_common import BALANCERS, LAN, Balancer
from cluster import CURRENT, running_cluster, wait_for
from leases import HEALTH, Node

STATUS = "/2.0/status"
LOCAL = "?consistency=local"


@pytest.fixture(scope="module")
def cluster(keep):
    running = keep(running_cluster(CURRENT, CURRENT))
    wait_for("the network", lambda: [running.members[0].call("POST", "/2.0/networks", LAN)])
    return running


def result(host, protocol, port, status, **fields):
    return {"address": f"10.0.0.{host}", "protocol": protocol, "port": port, "last_port": port,
            "status": status, "reason": "", "since": 1, **fields}


def test_the_status_is_a_part_of_that_of_lbctl(cluster):
    lb = Balancer(cluster.members[0])
    for member in cluster.members:
        wait_for("the error", lambda: get(member, STATUS)["verdict"] == "unserved")
        for query in "", LOCAL:
            status = get(member, STATUS + query)
            equal(status["own_view"], query == LOCAL)
            assert status.keys() < member.get("/internal/traffic/status").keys()
        equal(status["member"], member.name)
        equal(get(member, STATUS)["unheld_addresses"], 1)
        equal(expect(400, member, "GET", STATUS + "?places=1").body["field"], "places")
    expect(204, lb.member, "DELETE", lb.url)


def test_each_backend_has_a_status(cluster):
    holder = cluster.members[0]
    lb = Balancer(holder, config={"healthcheck": "true"})
    url = lb.url + "/health"
    equal(get(holder, url), {"served": True, "member": "", "stranded": False, "backends": [],
                             "targets": [], "drained": [], "record_revision": 0})
    for host, name in enumerate(["online", "degraded", "offline", "unknown"], 1):
        lb.add(name, host, ports=["tcp:80"])
    lb.add("unchecked", 1, ports=[], state="drain")
    lb.add("replica", 5, ports=["udp:53"])
    node = Node(holder)
    wait_for("the holder", lambda: get(holder, url)["member"] == holder.name)
    record = {"drained": ["unchecked"], "record_revision": lb.record()["revision"], "targets": [
        result(1, "tcp", 80, "online"), result(1, "tcp", 443, "online"),
        result(2, "tcp", 80, "online"), result(2, "tcp", 443, "offline"),
        result(3, "tcp", 80, "offline"), result(3, "tcp", 443, "offline"),
        result(4, "tcp", 80, "online"), result(5, "udp", 53, "offline", other_role=True)]}
    holder.call("POST", HEALTH, {"reports": [
        {"project": "default", "network": "lan", "name": lb.address, "record": record}]})
    for member in cluster.members:
        equal(get(member, url), {
            "served": True, "member": holder.name, "stranded": False, **record,
            "backends": [*({"name": name, "status": name} for name in lb.names()[:-1]),
                         {"name": "replica", "status": "online", "other_role": True}]})
    node.stop()
    expect(404, holder, "GET", BALANCERS + "/198.18.9.9/health")


def test_local_reads_need_no_leader(cluster):
    survivor, other = cluster.members
    survivor.take_lead()
    lb = Balancer(survivor)
    other.daemon.kill()
    for url in STATUS, lb.url + "/health":
        equal(survivor.request("GET", url, None, {"Lbstate-Timeout-Ms": "200"})[0], 503)
        get(survivor, url + LOCAL)
