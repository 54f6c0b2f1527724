"""Small jobs among many records: what the daemon reads and sends for them, counted in rows."""
import collections
import contextlib
import json
import re
import subprocess

import pytest

from api_v2_common import equal, expect, lb_op, op, ovn, refused, transact
from cluster import CURRENT, running_cluster
from remote_common import Remote, enable_https, make_certificate, server_certificate, trust

N_RECORDS = 4200  # Five dry runs, and two parts of a watch's search.
HOST = "10.1.0.4"
OF_HOST = {7, 4199}
FLOATING = "/2.0/networks/back/addresses"
NETWORK = {"name": "lan", "type": "lan",
           "config": {"ipv4.routes": "10.64.0.0/16", "traffic.targets": "10.1.0.0/16"}}

DECODED = "network_load_balancer.objects_by_network_id"
NAMED = "network_load_balancer.names_by_network_id"
SEARCHED = "targets.of_load_balancers"


def address(i):
    return f"10.64.{i // 250}.{i % 250 + 1}"


def balancer(listen_address, target):
    return {"listen_address": listen_address,
            "backends": [{"name": "a", "target_address": target}]}


RECORDS = [balancer(address(i), HOST if i in OF_HOST else "10.1.0.40") for i in range(N_RECORDS)]


def read_rows(server):
    """Leaves out the rows that the metrics themselves read."""
    with server.send("GET", "/1.0/metrics") as response:
        found = re.findall(r'^lbstate_statement_rows_total{statement="(.*)"} (\d+)$',
                           response.read().decode(), re.MULTILINE)
    return collections.Counter({name: int(n) for name, n in found
                                if not name.startswith(("traffic_summary.", "traffic_places.",
                                                        "traffic_offline."))})


@contextlib.contextmanager
def counting(server):
    """Yields the rows that each statement returns meanwhile. They are known at the end."""
    rows, before = collections.Counter(), read_rows(server)
    yield rows
    rows.update(read_rows(server) - before)


def lbctl(server, *words, code=0, text=""):
    result = subprocess.run([CURRENT.lbctl, "--socket", server.socket, "--project", "p1", *words,
                             "--timeout", "110"], input=text, capture_output=True, text=True)
    assert result.returncode == code, f"{result!r:.2000}"
    return result.stdout


def in_tenant(verb, kind, name=None, record=None):
    return op(verb, kind, name, record, project="p1", network="lan")


def floating(verb, listen_address):
    return op(verb, "address", record={"listen_address": listen_address}, network="back")


@pytest.fixture(scope="module")
def server(keep):
    """The project p1 has RECORDS. The network `back` is within their traffic.targets."""
    server = keep(running_cluster(CURRENT)).members[0]
    transact(server, [
        op("create", "project", record={"name": "p1", "config": {"features.networks": "true"}}),
        op("create", "network", project="p1", record=NETWORK),
        op("create", "network", record={
            "name": "back", "type": "lan", "config": {"ipv4.routes": "10.1.0.4/30, 10.1.1.0/24"}})])
    for first in range(0, N_RECORDS, 300):
        transact(server, [lb_op("create", record=record, project="p1", network="lan")
                          for record in RECORDS[first:first + 300]])
    return server


@pytest.fixture(scope="module")
def tenant(server):
    enable_https(server)
    certificate = make_certificate(server.state.parent, "tenant")
    trust(server, certificate, restricted=True, projects=["p1"])
    return Remote(server, certificate, server_certificate(server))


def test_only_the_check_of_a_changed_network_reads_its_records(server):
    """It is checked with the first records, and then once more without the unchanged ones."""
    def diff(targets, code):
        config = {**NETWORK["config"], "traffic.targets": targets}
        return lbctl(server, "diff", "-", code=code, text=json.dumps([
            {"kind": "network", **NETWORK, "config": config},
            *({"kind": "load-balancer", "network": "lan", **record} for record in RECORDS)]))

    with counting(server) as rows:
        assert f"1 to update, 0 to delete, {N_RECORDS} unchanged" in diff("10.0.0.0/8", 5)
    equal((rows[DECODED], rows[NAMED]), (2 * N_RECORDS, 2 * N_RECORDS))


def test_a_checked_restore_reads_no_records(server):
    narrow = {**NETWORK, "config": {**NETWORK["config"], "traffic.targets": "10.2.0.0/16"}}
    for is_checked in False, True:
        restore = op("restore", "network", project="p1", record=narrow, checked=is_checked)
        with counting(server) as rows:
            [result] = transact(server, [restore], dry_run=True, explain=True)["results"]
        equal((result["changed"], "warnings" in result, rows[DECODED]),
              (True, not is_checked, 0 if is_checked else N_RECORDS))
    for checked, fields in (1, {"dry_run": True, "explain": True}), (True, {}):
        refused(400, "operations[0].checked", server, "POST", "/2.0/transactions", {
            "operations": [op("restore", "network", record=narrow, checked=checked)], **fields})


def test_neither_does_one_that_begins_to_serve_the_network(server):
    network = ovn("ovn0", **{"volatile.network.ipv4.address": "192.0.2.10"})
    served = {**network, "config": {**network["config"], "traffic.serve": "true"}}
    transact(server, [
        op("create", "network", record={"name": "up", "type": "physical", "config": {
            "parent": "eth0", "ipv4.gateway": "192.0.2.1/24", "ipv4.routes": "198.51.100.0/24",
            "ipv4.ovn.ranges": "192.0.2.10-192.0.2.20"}}),
        op("create", "network", record=network),
        *(lb_op("create", record={"listen_address": f"198.51.100.{i}"}) for i in range(1, 21))])
    with counting(server) as rows:
        [result] = transact(server, [op("restore", "network", record=served, checked=True)],
                            dry_run=True, explain=True)["results"]
    equal((result["changed"], rows[NAMED]), (True, 0))


def test_a_host_s_commands_get_only_its_records(server):
    for verb in "drain", "list", "enable":
        with counting(server) as rows:
            output = lbctl(server, "host", verb, HOST)
        assert (all(address(i) in output for i in OF_HOST) if verb == "list"
                else "in 2 load balancers" in output), output
        # On a slow machine the watch may begin again, so the numbers vary.
        assert rows.pop(SEARCHED, 0) >= N_RECORDS, rows
        assert rows.total() < N_RECORDS / 4, rows


def test_a_long_search_isn_t_silent(server):
    with server.send("GET", "/2.0/watch?since=0&kind=forward&target_address=10.1.0.4") as stream:
        equal([json.loads(stream.readline())["type"] for _ in range(2)], ["searching", "progress"])


def test_floating_addresses_of_a_request_share_one_search(server, tenant):
    for verb in "create", "apply", "restore":
        operations = []
        for i in range(20):
            operations += [floating(verb, f"10.1.1.{i}"),
                           in_tenant("create", "load-balancer",
                                     record=balancer(f"10.64.200.{i}", "10.1.2.1"))]
        with counting(server) as rows:
            results = transact(server, operations, dry_run=True, explain=True)["results"]
        equal([result["changed"] for result in results], [True] * 40)
        equal((rows[DECODED], rows[SEARCHED]), (0, N_RECORDS))

    # Besides, the first one finds out who has HOST, and then lists all targets.
    with counting(server) as rows:
        results = transact(server, [floating("create", "0.0.0.0")] * 20, dry_run=True)["results"]
    equal([result["name"] for result in results[:4]],
          ["10.1.0.5", "10.1.0.6", "10.1.0.7", "10.1.1.0"])
    equal((rows[DECODED], rows[SEARCHED]), (0, 3 * N_RECORDS))


def test_that_search_has_the_changes_of_its_request(server, tenant):
    target = "10.1.1.9"
    record = balancer(address(0), target)
    forward = {"listen_address": "10.64.200.1"}
    port = {"protocol": "tcp", "listen_port": "22", "target_address": target}
    for change in [
            in_tenant("create", "load-balancer", record=balancer("10.64.200.1", target)),
            in_tenant("patch", "load-balancer", address(0), record),
            in_tenant("restore", "load-balancer", record=record),
            in_tenant("create", "forward",
                      record={**forward, "config": {"target_address": target}}),
            in_tenant("apply", "forward", record={**forward, "ports": [port]})]:
        problem = refused(400, "operations[2].record.listen_address", server, "POST",
                          "/2.0/transactions", {"operations": [
                              floating("create", "10.1.1.8"), change, floating("create", target)]})
        assert change["record"]["listen_address"] in problem["detail"], problem

    problem = refused(400, "listen_address", server, "POST", FLOATING, {"listen_address": HOST})
    equal(re.findall(r'load balancer "(.*?)"', problem["detail"]), sorted(map(address, OF_HOST)))
    transact(server, [floating("create", "10.1.1.8"),
                      *(in_tenant("delete", "load-balancer", address(i)) for i in OF_HOST),
                      floating("create", HOST)], dry_run=True)


def test_a_tenant_s_write_reads_only_the_floating_addresses_that_it_names(server, tenant):
    transact(server, [floating("create", f"10.1.1.{i}") for i in range(200)])
    lbs = "/2.0/networks/lan/load-balancers?project=p1"
    with counting(server) as rows:
        refused(400, "backends[0].target_address", tenant, "POST", lbs,
                balancer("10.64.200.1", "10.1.1.199"))
        expect(201, tenant, "POST", lbs, balancer("10.64.200.1", "10.1.1.200"))
    assert rows.total() < 100, rows
