"""`lbctl status --check` is true on an upgraded member, whoever leads. All leases are of 0.2.0."""
from cluster import CURRENT, running_cluster, step, wait_for
from leases import HEALTH, ROUTES, Node, await_verdict
from programs import LAST_0_2_0, build_release

ADDRESS = "198.18.0.1"


def report(member, status):
    target = {"address": "10.0.0.1", "protocol": "tcp", "port": 80, "last_port": 80,
              "status": status}
    wait_for("a report", lambda: [member.call("POST", HEALTH, {"reports": [
        {"project": "default", "network": "lan", "name": ADDRESS,
         "record": {"targets": [target]}}]})])


def test_the_check_is_true_with_each_leader(keep_for_test):
    released = build_release(LAST_0_2_0)
    cluster = keep_for_test(running_cluster(released, released))
    old, new = cluster.members
    old.lbctl("network", "create", "lan", "--type", "lan", f"ipv4.routes={ROUTES[0]}")
    old.lbctl("lb", "create", "lan", ADDRESS, "--port", "tcp:80", "--backend", "10.0.0.1",
              "healthcheck=true")
    new.restart(CURRENT)
    node = Node(old)
    for leader, warning in (old, "The leader has an older release"), (new, "n1 is older"):
        step(f"{leader.name} leads")
        leader.take_lead()
        status = await_verdict(new, "served", warning)
        assert [each["leads"] for each in status["members"]] == [leader is old, leader is new]
        report(old, "offline")
        await_verdict(new, "unserved", "tcp/80 has no usable backend: all are offline")
        report(old, "online")
        node.set(failure="No nftables")
        await_verdict(new, "unserved", "n1 can serve no address: No nftables")
        node.set(failure="")
        await_verdict(new, "served")
        assert "Addresses: 1, 0 without" in old.lbctl("status", "--timeout", "100")
    node.stop()
