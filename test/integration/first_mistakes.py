#!/usr/bin/python3
"""What lbctl says about the mistakes of a new user, in single commands and in files alike."""
import json
import subprocess

from records import CURRENT, expect, running_cluster, step

LB = "lan 192.0.2.80"
TYPE = "create one with --type lan"
NO_PORT = 'The backend "b" belongs to no port, so it gets no connections. '
NO_BACKEND = 'The port "80" has no backend, so its clients get no answer. '
NO_CHECK = 'The key "healthcheck.interval" has no effect without healthcheck=true. '
CHECKS_END = "ends the health checks that direct return has by default. Set healthcheck=true"
BRIDGE = "has the default type, bridge, so it can have no load balancers or forwards. "


def check(line, code, *messages, records=None):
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


def refused_in_file(record, message):
    check("apply -", 1, message, "Nothing was changed", records=record)


def network(name, config, **fields):
    return {"kind": "network", "name": name, "config": config, **fields}


def balancer(address, **fields):
    return {"kind": "load-balancer", "network": "lan", "listen_address": address, **fields}


def a_forgotten_type():
    routes = {"ipv4.routes": "203.0.113.0/28"}
    check("network create br1 ipv4.routes=203.0.113.0/28", 0,
          BRIDGE + "For those, delete it and create it with --type lan")
    check("lb create br1 203.0.113.1", 1, TYPE)
    check("forward create br1 203.0.113.1", 1, TYPE)
    check("network set br1 user.a=b", 0)
    check("network create br2 --type bridge ipv4.routes=203.0.113.16/28", 0)
    check("network create br3", 0)
    check("network set br3 ipv4.routes=203.0.113.32/28", 0, BRIDGE)
    check("network create br4 parent=eth0", 1, "add --type lan")
    check("network create br4 --type LAN", 1, "The types are lan, ovn, physical and bridge")
    check("project create p features.networks=true", 0)
    check("network create n --project p ipv4.routes=203.0.113.0/28", 1, "add --type lan")

    check("apply -", 0, BRIDGE + 'For those it needs "type: lan"', records=network("br5", routes))
    check("apply -", 0, records=network("lan", {"ipv4.routes": "192.0.2.0/24"}))
    refused_in_file(network("br6", {"parent": "eth0"}), 'add "type: lan"')
    refused_in_file([network("br6", routes), balancer("203.0.113.1", network="br6")],
                    'create one with "type: lan"')
    ignored = "type: This command ignores the field. For this type it needs --type lan"
    check("network create br7", 0, ignored, records={"type": "lan"})
    check("network create br8 --type bridge", 0, ignored, records={"type": "lan"})
    check("network create br9 --type bridge", 0, records={"type": "bridge"})


def a_misspelt_format_deletes_no_project():
    check("project create kept features.networks=true", 0)
    check("network create n --project kept --type lan ipv4.routes=198.51.100.0/28", 0)
    for words in "kept -f yml", "-f JSON kept", "kept -qf text":
        check(f"project delete {words}", 1, "so nothing was deleted")
        check("network show n --project kept", 0)
    check("project create other", 0)
    expect(check("project delete -f kept other", 0),
           "Project kept deleted\nProject other deleted\n")


def keys_without_a_value():
    check("network create up --type physical parent=eth0", 2, "config.mtuu: Unknown key",
          records={"config": {"mtuu": None}})
    check("network create up --type physical parent=eth0", 0,
          records={"config": {"mtu": None, "user.example.com/team": None}})
    member.lbctl("cluster", "enable", member.name, member.address)
    check("cluster group create g", 0, records={"config": {"user.rack": ""}})
    check("cluster group edit g", 2, "config.rack: Unknown key", records={"config": {"rack": ""}})
    check("config edit", 0, records={"config": {"user.rack": ""}})
    own = json.loads(check(f"cluster show {member.name} -f json", 0))
    check(f"cluster edit {member.name}", 0,
          records={**own, "config": {"user.rack": "", "user.row": "1"}})
    expect(json.loads(check("cluster list -f json", 0))[0]["config"], {"user.row": "1"})


def parts_without_effect():
    check("lb create lan 192.0.2.81 --backend 192.0.2.4 --backend 192.0.2.5", 0,
          'The backend "192.0.2.4" (and 1 more) belongs to no port')
    check("lb create lan 192.0.2.82 --port tcp:80 healthcheck.interval=3", 0, NO_CHECK, NO_BACKEND)
    check("lb set lan 192.0.2.82 user.a=b", 0)
    check("lb backend add lan 192.0.2.82 192.0.2.4", 0)
    check("lb backend remove lan 192.0.2.82 192.0.2.4 --detach", 0, NO_BACKEND)
    check(f"lb create {LB} --port tcp:80 --backend 192.0.2.4", 0)
    check(f"lb backend add {LB} b 192.0.2.5", 0, NO_PORT + "Name it in a new port with `lbctl")
    check(f"lb backend add {LB} spare 192.0.2.7 --quiet", 0)
    check(f"lb backend add {LB} c 192.0.2.6 --port tcp:80", 0)
    check(f"lb set {LB} healthcheck.interval=3", 0, NO_CHECK)
    check(f"lb set {LB} healthcheck.interval=4 healthcheck=on", 0)
    check("lb create lan 192.0.2.86 --port tcp:80 --backend 192.0.2.4 traffic.mode=direct", 0)
    for change, warnings in (("traffic.mode=nat", [CHECKS_END]), ("traffic.mode=", [CHECKS_END]),
                             ("traffic.mode=nat healthcheck=true", [])):
        check("lb set lan 192.0.2.86 traffic.mode=direct", 0)
        check(f"lb set lan 192.0.2.86 {change}", 0, *warnings)
    check("forward create lan 192.0.2.83", 0)
    check("forward port add lan 192.0.2.83 tcp 80 192.0.2.4", 0)

    parts = {"config": {"healthcheck.interval": "3"},
             "backends": [{"name": "b", "target_address": "192.0.2.4"}],
             "ports": [{"protocol": "tcp", "listen_port": "80"}]}
    warnings = NO_CHECK, NO_PORT + "Name it in the target_backend of a port", NO_BACKEND
    check("lb edit lan 192.0.2.82", 0, NO_CHECK, NO_PORT, NO_BACKEND, records=parts)
    record = balancer("192.0.2.84", **parts)
    check("diff - --quiet", 5, records=record)
    check("diff -", 5, *warnings, records=record)
    expect(len(json.loads(check("diff - --quiet -f json", 5, records=record))["warnings"]), 3)
    report = json.loads(check("apply - -f json", 0, *warnings, records=record))
    expect((report["created"], len(report["warnings"])), (1, 3))
    check("apply -", 0, records=record)
    check("apply -", 0, *[NO_PORT] * 20, "More records have warnings like these",
          records=[balancer(f"192.0.2.{i}", backends=parts["backends"]) for i in range(100, 130)])


def wrong_values_name_their_key():
    check(f"lb set {LB} traffic.affinity=1 healthcheck=maybe user.a=maybe", 1,
          '"maybe". The key is healthcheck. Use true or false')
    check(f"lb set {LB} healthcheck=on healthcheck.timeout=on", 1, "The key is healthcheck.timeout")
    check("lb create lan 192.0.2.85 healthcheck.interval=9s", 1, "The key is healthcheck.interval")
    check("forward set lan 192.0.2.83 traffic.preserve_source=x", 1,
          "The key is traffic.preserve_source")
    refused_in_file(balancer("192.0.2.85", config={"healthcheck": "maybe"}), "config.healthcheck")


def misspelt_keys():
    for line, key in [(f"lb set {LB} helthcheck=true", "healthcheck"),
                      (f"lb set {LB} interval=3", "healthcheck.interval"),
                      ("forward set lan 192.0.2.83 target_adress=192.0.2.4", "target_address"),
                      ("network create n --type lan ipv4.route=192.0.2.0/24", "ipv4.routes"),
                      ("project set p restricted.networks.subnet=x", "restricted.networks.subnets"),
                      ("config set cluster.max_voter=3", "cluster.max_voters")]:
        check(line, 1, f'. Did you mean "{key}"?')
    check(f"lb set {LB} healthcheck.other=1", 1, '"healthcheck.other". To list the keys')
    check(f"lb set {LB} description=web", 1, "set it with --property")
    check(f"lb unset {LB} helthcheck", 0, 'isn\'t set. Did you mean "healthcheck"?')
    check(f"lb unset {LB} healthcheck user.none", 0)
    refused_in_file(balancer("192.0.2.85", config={"health_check": "true"}),
                    'Did you mean "healthcheck"?')


def routes_with_host_bits():
    check("network set lan ipv4.routes=192.0.2.81/28", 1,
          "Write 192.0.2.80/28 for the whole subnet, or 192.0.2.81/32 for the single address")
    check("network set lan ipv4.routes=192.0.2.81", 1, "Append /32 for a single address")
    refused_in_file(network("n", {"ipv6.routes": "2001:db8::5/64"}, type="lan"),
                    "Write 2001:db8::/64 for the whole subnet, or 2001:db8::5/128")


with running_cluster(CURRENT) as cluster:
    member = cluster.members[0]
    check("network create lan --type lan ipv4.routes=192.0.2.0/25", 0)
    for case in (a_forgotten_type, parts_without_effect, wrong_values_name_their_key,
                 misspelt_keys, routes_with_host_bits, a_misspelt_format_deletes_no_project,
                 keys_without_a_value):
        step(case.__name__)
        case()
