"""The keys that choose a connection's backend: their limits, and the refused combinations."""
import pytest

from api_v2_common import expect, refused, revision
from cluster import CURRENT, running_cluster

LAN = "/2.0/networks/lan"
LB = f"{LAN}/load-balancers/192.0.2.80"
BALANCE, OF_PORT = "traffic.balance", "tcp.3306.traffic.balance"
SLOW_START, AFFINITY, TIMEOUT = "traffic.slow_start", "traffic.affinity", "traffic.affinity_timeout"
CHECKED = {"healthcheck": "true"}
DIRECT = {"traffic.mode": "direct"}
PORTS = ("80,440-449", "3306")
ADAPTING = (BALANCE, "least-connections"), (OF_PORT, "least-connections"), (SLOW_START, "30")


@pytest.fixture(scope="module")
def server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    server.lbctl("network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.80/28")
    server.lbctl("lb", "create", "lan", "192.0.2.80")
    return server


def record(config, ports):
    return {"config": config, "backends": [{"name": "b", "target_address": "192.0.2.4"}],
            "ports": [{"protocol": "tcp", "listen_port": str(port), "target_backend": ["b"]}
                      for port in ports]}


def accepts(server, config, ports=PORTS):
    assert expect(200, server, "PUT", LB, record(config, ports)).body["config"] == config


def refuses(server, key, value, reason, others=None, ports=PORTS):
    before = revision(server)
    problem = refused(400, f"config.{key}", server, "PUT", LB,
                      record({key: value, **(others or {})}, ports))
    assert f'"{key}"' in problem["detail"] and reason in problem["detail"], problem
    assert revision(server) == before


@pytest.mark.parametrize("key", (BALANCE, OF_PORT))
def test_methods_of_other_programs_lead_to_ours(server, key):
    for ours, *theirs in (("least-connections", "leastconn", "lc", "wlc"),
                          ("random", "roundrobin", "rr", "wrr"), ("single", "first", "fo")):
        for word in theirs:
            refuses(server, key, word, f'Use "{ours}"')
        accepts(server, CHECKED | {key: ours})
    refuses(server, key, "source", "Set traffic.affinity=true")
    for word in "Single", "least", "random single":
        refuses(server, key, word, "not one of [random single least-connections]")
    assert expect(200, server, "PATCH", LB, {"config": {key: ""}}).body["config"] == CHECKED


@pytest.mark.parametrize("key, highest", ((SLOW_START, 3600), (TIMEOUT, 1000000)))
def test_times(server, key, highest):
    for value in 1, highest:
        accepts(server, {key: str(value)})
    for value in 0, -1, highest + 1, "30s":
        refuses(server, key, str(value), str(highest))
    refuses(server, f"tcp.80.{key}", "1", "Invalid option")


def test_only_load_balancers_have_the_keys(server):
    for kind in "forwards", "addresses":
        for key, value in *ADAPTING, (TIMEOUT, "30"):
            refused(400, f"config.{key}", server, "POST", f"{LAN}/{kind}",
                    {"listen_address": "192.0.2.81", "config": {key: value}})


def test_a_port_form_names_one_entry(server):
    refuses(server, f"tcp.81.{BALANCE}", "random", "no listen port tcp/81")
    refuses(server, f"udp.80.{BALANCE}", "random", "no listen port udp/80")
    refuses(server, f"tcp.80.{BALANCE}", "random", "449 and 80 are in one",
            {f"tcp.449.{BALANCE}": "random"})
    most = {f"tcp.{port}.{BALANCE}": "random" for port in range(100, 164)}
    accepts(server, most, range(100, 165))
    refuses(server, f"tcp.164.{BALANCE}", "random", "At most 64", most, range(100, 165))


def test_single_needs_a_check_of_its_port(server):
    one_checked = {"tcp.3306.healthcheck": "true"}
    refuses(server, OF_PORT, "single", "healthcheck=true")
    refuses(server, OF_PORT, "single", '"3306"', CHECKED | {"tcp.3306.healthcheck": "false"})
    refuses(server, BALANCE, "single", '"80,440-449"', one_checked)
    accepts(server, one_checked | {OF_PORT: "single"})
    accepts(server, one_checked | {BALANCE: "single", f"tcp.445.{BALANCE}": "random"})


def test_the_number_of_single_ports(server):
    most = ",".join(map(str, range(1, 64))), "1000-2000"
    accepts(server, CHECKED | {BALANCE: "single", OF_PORT: "random"}, (*most, 3306))
    refuses(server, BALANCE, "single", "At most 64", CHECKED, (*most, 3306))


@pytest.mark.parametrize("key, announce", ((BALANCE, "bgp"), (OF_PORT, "bgp-routes")))
def test_single_and_bgp_exclude_each_other(server, key, announce):
    change = "PATCH", LAN, {"config": {"traffic.announce": announce}}
    accepts(server, CHECKED | {key: "single"})
    problem = refused(400, "config.traffic.announce", server, *change)
    assert f'192.0.2.80 first. Option "{key}"' in problem["detail"], problem
    accepts(server, {key: "least-connections"})
    expect(200, server, *change)
    refuses(server, key, "single", "traffic.announce=arp", CHECKED)
    expect(200, server, "PATCH", LAN, {"config": {"traffic.announce": ""}})


def test_direct_return(server):
    for key, value in *ADAPTING, (BALANCE, "single"), (OF_PORT, "single"), (TIMEOUT, "30"):
        refuses(server, key, value, "traffic.mode=nat", DIRECT)
    accepts(server, DIRECT | {BALANCE: "random", AFFINITY: "true"})


def test_affinity(server):
    for key, value in ADAPTING:
        refuses(server, key, value, f"Set {TIMEOUT}", {AFFINITY: "true"})
        accepts(server, {key: value, AFFINITY: "true", TIMEOUT: "60"})
    refuses(server, TIMEOUT, "60", "is false", {AFFINITY: "false"})
    accepts(server, CHECKED | {OF_PORT: "single", AFFINITY: "true"})
