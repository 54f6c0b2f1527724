"""What lbctl says about the mistakes of a new user, in single commands and in files alike."""
import json
import subprocess

import pytest

from cluster import CURRENT, running_cluster
from records import expect

LB = "lan 192.0.2.80"
TYPE = "create one with --type lan"
NO_PORT = 'The backend "b" belongs to no port, so it gets no connections. '
NO_BACKEND = 'The port "80" has no backend, so its clients get no answer. '
NO_CHECK = 'The key "healthcheck.interval" has no effect without healthcheck=true. '
CHECKS_END = "ends the health checks that direct return has by default. Set healthcheck=true"
BRIDGE = "has the default type, bridge, so it can have no load balancers or forwards. "


def check(member, line, code, *messages, records=None):
    """Each of MESSAGES is a part of one line of standard error, and there is no other line."""
    result = subprocess.run([CURRENT.lbctl, "--socket", member.socket, *line.split()],
                            input="" if records is None else json.dumps(records),
                            capture_output=True, text=True)
    lines = result.stderr.splitlines()
    expect((result.returncode, len(lines)), (code, len(messages)), f"{line}: {result.stderr}")
    for found, message in zip(lines, messages):
        assert message in found and "?." not in found and ".. " not in found, (line, found)
        assert code != 0 or found.startswith("Warning: "), (line, found)
    return result.stdout


def refused_in_file(member, record, message):
    check(member, "apply -", 1, message, "Nothing was changed", records=record)


def network(name, config, **fields):
    return {"kind": "network", "name": name, "config": config, **fields}


def balancer(address, **fields):
    return {"kind": "load-balancer", "network": "lan", "listen_address": address, **fields}


@pytest.fixture(scope="module")
def member(keep):
    member = keep(running_cluster(CURRENT)).members[0]
    check(member, "network create lan --type lan ipv4.routes=192.0.2.0/25", 0)
    return member


def test_a_forgotten_type(member):
    routes = {"ipv4.routes": "203.0.113.0/28"}
    check(member, "network create br1 ipv4.routes=203.0.113.0/28", 0,
          BRIDGE + "For those, delete it and create it with --type lan")
    check(member, "lb create br1 203.0.113.1", 1, TYPE)
    check(member, "forward create br1 203.0.113.1", 1, TYPE)
    check(member, "network set br1 user.a=b", 0)
    check(member, "network create br2 --type bridge ipv4.routes=203.0.113.16/28", 0)
    check(member, "network create br3", 0)
    check(member, "network set br3 ipv4.routes=203.0.113.32/28", 0, BRIDGE)
    check(member, "network create br4 parent=eth0", 1, "add --type lan")
    check(member, "network create br4 --type LAN", 1, "The types are lan, ovn, physical and bridge")
    check(member, "project create p features.networks=true", 0)
    check(member, "network create n --project p ipv4.routes=203.0.113.0/28", 1, "add --type lan")

    check(member, "apply -", 0, BRIDGE + 'For those it needs "type: lan"',
          records=network("br5", routes))
    check(member, "apply -", 0, records=network("lan", {"ipv4.routes": "192.0.2.0/24"}))
    refused_in_file(member, network("br6", {"parent": "eth0"}), 'add "type: lan"')
    refused_in_file(member, [network("br6", routes), balancer("203.0.113.1", network="br6")],
                    'create one with "type: lan"')
    ignored = "type: This command ignores the field. For this type it needs --type lan"
    check(member, "network create br7", 0, ignored, records={"type": "lan"})
    check(member, "network create br8 --type bridge", 0, ignored, records={"type": "lan"})
    check(member, "network create br9 --type bridge", 0, records={"type": "bridge"})


def test_parts_without_effect(member):
    check(member, "lb create lan 192.0.2.81 --backend 192.0.2.4 --backend 192.0.2.5", 0,
          'The backend "192.0.2.4" (and 1 more) belongs to no port')
    check(member, "lb create lan 192.0.2.82 --port tcp:80 healthcheck.interval=3", 0, NO_CHECK,
          NO_BACKEND)
    check(member, "lb set lan 192.0.2.82 user.a=b", 0)
    check(member, "lb set lan 192.0.2.82 healthcheck=true tcp.80.healthcheck.dns_name=a", 0,
          "has no effect on a check of this type. Set healthcheck.type=dns")
    check(member, "lb set lan 192.0.2.82 healthcheck.http_host=a", 0,
          "has no effect on a check of this type. Set healthcheck.type to http or https")
    check(member, "lb set lan 192.0.2.82 healthcheck.http_host=b healthcheck.http_path=/", 0)
    check(member, "lb backend add lan 192.0.2.82 192.0.2.4", 0)
    check(member, "lb backend remove lan 192.0.2.82 192.0.2.4 --detach", 0, NO_BACKEND)
    check(member, f"lb create {LB} --port tcp:80 --backend 192.0.2.4", 0)
    check(member, f"lb backend add {LB} b 192.0.2.5", 0,
          NO_PORT + "Name it in a new port with `lbctl")
    check(member, f"lb backend add {LB} spare 192.0.2.7 --quiet", 0)
    check(member, f"lb backend add {LB} c 192.0.2.6 --port tcp:80", 0)
    check(member, f"lb set {LB} healthcheck.interval=3", 0, NO_CHECK)
    check(member, f"lb set {LB} healthcheck.interval=4 healthcheck=on", 0)
    check(member, "lb create lan 192.0.2.86 --port tcp:80 --backend 192.0.2.4 traffic.mode=direct",
          0)
    for change, warnings in (("traffic.mode=nat", [CHECKS_END]), ("traffic.mode=", [CHECKS_END]),
                             ("traffic.mode=nat healthcheck=true", [])):
        check(member, "lb set lan 192.0.2.86 traffic.mode=direct", 0)
        check(member, f"lb set lan 192.0.2.86 {change}", 0, *warnings)
    check(member, "forward create lan 192.0.2.83", 0)
    check(member, "forward port add lan 192.0.2.83 tcp 80 192.0.2.4", 0)

    parts = {"config": {"healthcheck.interval": "3"},
             "backends": [{"name": "b", "target_address": "192.0.2.4"}],
             "ports": [{"protocol": "tcp", "listen_port": "80"}]}
    warnings = NO_CHECK, NO_PORT + "Name it in the target_backend of a port", NO_BACKEND
    check(member, "lb edit lan 192.0.2.82", 0, NO_CHECK, NO_PORT, NO_BACKEND, records=parts)
    record = balancer("192.0.2.84", **parts)
    check(member, "diff - --quiet", 5, records=record)
    check(member, "diff -", 5, *warnings, records=record)
    plan = json.loads(check(member, "diff - --quiet -f json", 5, records=record))
    expect(len(plan["warnings"]), 3)
    report = json.loads(check(member, "apply - -f json", 0, *warnings, records=record))
    expect((report["created"], len(report["warnings"])), (1, 3))
    check(member, "apply -", 0, records=record)
    check(member, "apply -", 0, *[NO_PORT] * 20, "More records have warnings like these",
          records=[balancer(f"192.0.2.{i}", backends=parts["backends"]) for i in range(100, 130)])


def test_wrong_values_name_their_key(member):
    check(member, f"lb set {LB} traffic.affinity=1 healthcheck=maybe user.a=maybe", 1,
          '"maybe". The key is healthcheck. Use true or false')
    check(member, f"lb set {LB} healthcheck=on healthcheck.timeout=on", 1,
          "The key is healthcheck.timeout")
    check(member, "lb create lan 192.0.2.85 healthcheck.interval=soon", 1,
          "The key is healthcheck.interval")
    check(member, "forward set lan 192.0.2.83 traffic.preserve_source=x", 1,
          "The key is traffic.preserve_source")
    refused_in_file(member, balancer("192.0.2.85", config={"healthcheck": "maybe"}),
                    "config.healthcheck")


def test_misspelt_keys(member):
    for line, key in [(f"lb set {LB} helthcheck=true", "healthcheck"),
                      (f"lb set {LB} interval=3", "healthcheck.interval"),
                      ("forward set lan 192.0.2.83 target_adress=192.0.2.4", "target_address"),
                      ("network create n --type lan ipv4.route=192.0.2.0/24", "ipv4.routes"),
                      ("project set p restricted.networks.subnet=x", "restricted.networks.subnets"),
                      ("config set cluster.max_voter=3", "cluster.max_voters")]:
        check(member, line, 1, f'. Did you mean "{key}"?')
    check(member, f"lb set {LB} healthcheck.other=1", 1, '"healthcheck.other". To list the keys')
    check(member, f"lb set {LB} description=web", 1, "set it with --property")
    check(member, f"lb unset {LB} helthcheck", 0, 'isn\'t set. Did you mean "healthcheck"?')
    check(member, f"lb unset {LB} healthcheck user.none", 0)
    refused_in_file(member, balancer("192.0.2.85", config={"health_check": "true"}),
                    'Did you mean "healthcheck"?')


def test_routes_with_host_bits(member):
    check(member, "network set lan ipv4.routes=192.0.2.81/28", 1,
          "Write 192.0.2.80/28 for the whole subnet, or 192.0.2.81/32 for the single address")
    check(member, "network set lan ipv4.routes=192.0.2.81", 1, "Append /32 for a single address")
    refused_in_file(member, network("n", {"ipv6.routes": "2001:db8::5/64"}, type="lan"),
                    "Write 2001:db8::/64 for the whole subnet, or 2001:db8::5/128")


def test_a_misspelt_format_deletes_no_project(member):
    check(member, "project create kept features.networks=true", 0)
    check(member, "network create n --project kept --type lan ipv4.routes=198.51.100.0/28", 0)
    for words in "kept -f yml", "-f JSON kept", "kept -qf text":
        check(member, f"project delete {words}", 1, "so nothing was deleted")
        check(member, "network show n --project kept", 0)
    check(member, "project create other", 0)
    expect(check(member, "project delete -f kept other", 0),
           "Project kept deleted\nProject other deleted\n")


def test_keys_without_a_value(member):
    check(member, "network create up --type physical parent=eth0", 2, "config.mtuu: Unknown key",
          records={"config": {"mtuu": None}})
    check(member, "network create up --type physical parent=eth0", 0,
          records={"config": {"mtu": None, "user.example.com/team": None}})
    member.lbctl("cluster", "enable", member.name, member.address)
    check(member, "cluster group create g", 0, records={"config": {"user.rack": ""}})
    check(member, "cluster group edit g", 2, "config.rack: Unknown key",
          records={"config": {"rack": ""}})
    check(member, "config edit", 0, records={"config": {"user.rack": ""}})
    own = json.loads(check(member, f"cluster show {member.name} -f json", 0))
    check(member, f"cluster edit {member.name}", 0,
          records={**own, "config": {"user.rack": "", "user.row": "1"}})
    expect(json.loads(check(member, "cluster list -f json", 0))[0]["config"], {"user.row": "1"})
