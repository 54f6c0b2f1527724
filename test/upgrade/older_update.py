"""What the update from the schema of 0.2.0 leaves, and its lbctl beside newer kinds."""
import json
import subprocess

from checks import await_program_schema
from cluster import CURRENT, running_cluster, step, wait_for
from other_programs import LAST_0_2_0, build_release
from remote_common import Remote, enable_https, https_address, make_certificate, set_address, trust

ROUTES = {"ipv4.routes": "198.18.0.0/24"}
NETWORKS = [
    {"name": "a", "type": "lan", "config": ROUTES},
    {"name": "b", "type": "lan", "config": ROUTES},
    {"name": "up", "type": "physical", "config": {"parent": "eth0", **ROUTES}},
    {"name": "ovn", "type": "ovn", "config": {"network": "up", "traffic.serve": "true"}}]
FREE = {"listen_address": "0.0.0.0"}
HAND_OVER = "can't serve the schema"
taken = []


def post(member, target, body):
    def attempt():
        status, answer = member.request("POST", target, body)
        return status != 503 and (status, answer)
    return wait_for(target, attempt)


def check_addresses(member):
    for collection in "a/load-balancers", "a/forwards", "ovn/load-balancers":
        status, record = post(member, f"/2.0/networks/{collection}", FREE)
        assert (status, record["listen_address"]) == (201, f"198.18.0.{len(taken) + 1}"), record
        taken.append(record["listen_address"])
    for address in taken:
        status, problem = post(member, "/2.0/networks/b/forwards", {"listen_address": address})
        assert status == 409, problem


def check_no_rights(client):
    """The old program would take a relayed request for an administrator's."""
    for request in (("GET", "/1.0/networks/ovn/state"),
                    ("POST", "/1.0/networks", {"name": "gained", "type": "lan"})):
        status, body = client.request(*request)
        # The old program also lacks the route on which a member asks for a client's rights.
        lacks_route = (status, body.get("error")) == (404, "not found")
        assert status in (403, 500, 503) or lacks_route, (request, status, body)


def test_a_cluster_of_0_2_0_is_upgraded_with_a_stop(keep_for_test):
    released = build_release(LAST_0_2_0)
    cluster = keep_for_test(running_cluster(released, released))
    n1, n2 = cluster.members
    for network in NETWORKS:
        assert post(n1, "/2.0/networks", network)[0] == 201
    assert post(n1, "/2.0/networks/b/forwards", {"listen_address": "198.18.0.0"})[0] == 201
    check_addresses(n2)
    set_address(n2, https_address(n2))
    early = wait_for("an update", lambda: n2.call("PATCH", "/2.0/networks/b", {"description": "x"}))
    for member in cluster.members:
        member.stop()
    for member in cluster.members:
        member.start(CURRENT, ready=False)
    for member in cluster.members:
        member.await_ready()
        await_program_schema(member)

    step("Served addresses stay unique")
    check_addresses(n2)

    step("The stored core.https_address opens no port, and is no obstacle to other settings")
    n2.lbctl("config", "set", "user.a=1")
    server = n2.get("/1.0")
    assert server["config"]["core.https_address"] == https_address(n2), server["config"]
    assert server["environment"]["addresses"] == [], server["environment"]

    step("The history from before the update has no former values")
    updated, _, created = n2.get("/2.0/history?network=b")["items"]
    assert (updated["revision"], "fields" in updated) == (early["revision"], False), updated
    assert {"field": "type", "after": "lan"} in created["fields"] and created["requestor"], created
    wait_for("an update", lambda: n2.call("PATCH", "/2.0/networks/b", {"description": "y"}))
    n2.lbctl("revert", str(n1.get("/2.0/history?network=b")["items"][0]["revision"]))
    assert n1.get("/2.0/networks/b")["description"] == "x"

    step("The released lbctl and library beside floating addresses")
    client = [released.lbctl, "--socket", n2.socket]
    with subprocess.Popen([*client, "watch", "--since", "0"], stdout=subprocess.PIPE,
                          text=True) as watch:
        try:
            watch.stdout.readline()
            floating = post(n2, "/2.0/networks/a/addresses", FREE)[1]["listen_address"]
            last = post(n2, "/2.0/networks/a/forwards", FREE)[1]["listen_address"]
            while not (line := watch.stdout.readline()).endswith(f"/{last}\n"):
                assert line and not line.endswith(f"/{floating}\n"), line
        finally:
            watch.terminate()
    n2.lbctl("address", "delete", "a", floating)
    assert set(json.loads(n2.lbctl("export"))) == {"projects", "networks", "load_balancers",
                                                   "forwards"}

    step("A member that steps back to 0.2.0 doesn't stay leader, and gives a tenant no rights")
    n2.take_lead()
    enable_https(n2)
    certificate = make_certificate(cluster.folder, "tenant")
    trust(n2, certificate, restricted=True)
    tenant = Remote(n2, certificate)
    n1.stop()
    n1.start(released, ready=False)
    wait_for("n1 not to be ready",
             lambda: "install a newer one" in n1.request("GET", "/internal/ready")[1]["error"])
    wait_for("n1 to hand over", lambda: HAND_OVER in n1.log.read_text()
             or n1.ask_to_lead() or check_no_rights(tenant))
