"""The offline targets in the status and the metrics follow each kind of write, although the daemon
keeps their summary. The test plays the lbtrafficd of the first member."""
import pytest

from cluster import CURRENT, running_cluster, step, wait_for
from leases import HEALTH, ROUTES, Node
from watching import address, metric, write

STATUS = "/internal/traffic/status"
ROWS_READ = 'lbstate_statement_rows_total{statement="traffic_offline.rows"}'


@pytest.fixture(scope="module")
def cluster(keep):
    cluster = keep(running_cluster(CURRENT, CURRENT))
    leader = cluster.members[0]
    leader.take_lead()
    write(leader, "POST", "/1.0/networks",
          {"name": "lan", "type": "lan", "config": {"ipv4.routes": ROUTES[0]}})
    for i in range(3):
        write(leader, "POST", "/2.0/networks/lan/load-balancers", {"listen_address": address(i)})
    node = Node(leader)
    wait_for("the holders", lambda: leader.get(STATUS)["unheld_addresses"] == 0)
    yield cluster
    node.stop()


def target(host, port=80, **fields):
    return {"address": f"10.0.0.{host}", "protocol": "tcp", "port": port, "last_port": port,
            "status": "offline", "reason": "Refused", "since": 1798222646,
            "cause": "refused"} | fields


def report(member, i, *targets):
    member.call("POST", HEALTH, {"reports": [
        {"project": "default", "network": "lan", "name": address(i),
         "record": {"targets": targets}}]})


def summarize(status):
    """Returns the place and the target of each offline one, and the counts of each host."""
    targets = [(each["network"], each["listen_address"], each["target"])
               for each in status["offline"]]
    hosts = {each["target"]["address"]: (each["load_balancers"], each["targets"], each["ports"])
             for each in status["offline_by_host"]}
    assert (status["offline_targets"], status["offline_hosts"]) == (len(targets), len(hosts))
    return targets, hosts


def expect(cluster, targets, hosts, network="lan"):
    """The leader must show them at once. Its second status has the kept summary."""
    leader, follower = cluster.members
    expected = ([(network, address(i), each) for i, each in targets],
                {f"10.0.0.{host}": counts for host, counts in hosts.items()})

    def own_view():
        return summarize(follower.get(STATUS + "?consistency=local"))

    for _ in range(2):
        assert summarize(leader.get(STATUS)) == expected
    assert metric(leader, "lbstate_traffic_offline_targets") == len(targets)
    wait_for("the follower's copy", lambda: own_view() == expected)


def test_each_write_shows(cluster):
    leader = cluster.members[0]

    def execute(query):
        leader.call("POST", "/internal/sql", {"database": "global", "query": query})

    step("reports")
    expect(cluster, [], {})
    report(leader, 0, target(1))
    expect(cluster, [(0, target(1))], {1: (1, 1, 1)})
    report(leader, 0, target(1, reason="Timeout", cause="timeout"))
    expect(cluster, [(0, target(1, reason="Timeout", cause="timeout"))], {1: (1, 1, 1)})
    choices = [{"listen_port": port, "generation": 1} for port in (80, 443)]
    report(leader, 0, target(1, choices=choices), target(2))
    expect(cluster, [(0, target(1)), (0, target(2))], {1: (1, 1, 1), 2: (1, 1, 1)})
    report(leader, 0, target(1, status="online"))
    expect(cluster, [], {})
    several = [target(1), target(1, 53), target(1, 53, protocol="udp")]
    report(leader, 1, *several)
    report(leader, 2, target(1), target(2))
    expect(cluster, [*((1, each) for each in several), (2, target(1)), (2, target(2))],
           {1: (2, 4, 3), 2: (1, 1, 1)})

    step("a deleted load balancer")
    write(leader, "DELETE", f"/2.0/networks/lan/load-balancers/{address(1)}")
    expect(cluster, [(2, target(1)), (2, target(2))], {1: (1, 1, 1), 2: (1, 1, 1)})

    step("an administrator's SQL, which leaves the rows' revisions and sizes as they are")
    execute("UPDATE traffic_health SET targets = replace(targets, '10.0.0.2', '10.0.0.3')")
    left = [(2, target(1)), (2, target(3))], {1: (1, 1, 1), 3: (1, 1, 1)}
    expect(cluster, *left)
    execute("UPDATE networks SET name = 'wan'")
    expect(cluster, *left, network="wan")
    execute("UPDATE networks SET name = 'lan'")
    execute("DELETE FROM traffic_health")
    expect(cluster, [], {})


def test_the_rows_are_read_once_for_each_write(cluster):
    leader = cluster.members[0]
    report(leader, 0, target(9))
    before = metric(leader, ROWS_READ)
    for _ in range(20):
        assert leader.get(STATUS)["offline_targets"] >= 1
    # The daemon writes, too, for example when it deletes old request ids.
    assert metric(leader, ROWS_READ) - before < 10
