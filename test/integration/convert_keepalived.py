"""What `lbctl convert` makes of keepalived.conf."""
import os
import pwd
import re
import shlex
import shutil
import socket
import subprocess

import pytest

from cluster import CURRENT, running_cluster
from convert_common import INSTANCE, VIP, Converter, keys, times

NAT = "--source=client"
SOURCE = {"traffic.source": "client"}
CHECKED = SOURCE | times(30, 5, 2, 1) | {"traffic.close_offline": "true"}
UDP = CHECKED | {"traffic.udp_timeout": "300"}
SCRIPT = "vrrp_script up {\n script /bin/up\n interval 3\n fall 2\n}\n"
GATEWAY = "vrrp_instance B { virtual_ipaddress { 10.0.0.1 } }\n"
TRACKED = SCRIPT + INSTANCE % "track_script { up }"


@pytest.fixture(scope="module")
def convert(keep, tmp_path_factory):
    folder = tmp_path_factory.mktemp("files")
    for script in "up", "b", "log":
        (folder / script).write_text("")
    return Converter(keep(running_cluster(CURRENT)).members[0], folder)


def virtual(lines="", real="", address=f"{VIP} 80"):
    return (f"virtual_server {address} {{ protocol TCP; lb_algo wrr; {lines};"
            f"real_server 192.0.2.4 8080 {{ weight 1500; {real} }};"
            f"real_server 192.0.2.5 8080;{{ weight 3000; {real} }} }};").replace(";", "\n")


@pytest.mark.parametrize("lines, real, config", (
    ("", "", SOURCE),
    ("lvs_sched wlc", "", SOURCE | keys("traffic", balance="least-connections")),
    ("lb_algo novel", "", SOURCE),
    ("lb_kind dr", "", SOURCE),
    ("ops", "lb_kind DR", SOURCE),
    ("", "HTTP_GET { url { status_code 200 } }", SOURCE),
    ("delay_loop 0; nb_get_retry 9",
     "connect_ip 10.0.0.1; TCP_CHECK {}; HTTP_GET { url { path / } }",
     CHECKED | keys("healthcheck", type="http", http_path="/", http_status="200-299", interval=31)),
    ("delay_loop 10", "TCP_CHECK { retry 3; delay_before_retry 2 }", CHECKED | times(4, 5, 4, 1)),
    ("lb_algo sh", "", SOURCE | keys("traffic", affinity="true")),
    ("persistence_timeout", "", SOURCE | keys("traffic", affinity_timeout=360)),
    ("lb_kind DR; lb_algo lc; persistence_timeout 50", "",
     keys("traffic", mode="direct", affinity="true") | {"healthcheck": "false"}),
    ("", "TCP_CHECK {}", CHECKED),
    ("lb_algo fo", "TCP_CHECK { nb_get_retry 9 }", CHECKED | keys("traffic", balance="single")),
    ("delay_loop 2.5; retry 9; alpha; inhibit_on_failure",
     "retry 0; TCP_CHECK { connect_timeout 1; connect_port 81 }",
     SOURCE | times(3, 1, 1, 1) | keys("healthcheck", port=81, initial="offline")),
    ("virtualhost w", "HTTP_GET { url { path '/a!b' } nb_get_retry 3 }", CHECKED | keys(
        "healthcheck", type="http", http_path="/a!b", http_host="w", http_status="200-299",
        failure_count=4, interval=17)),
    ("", 'SSL_GET { url { path /; status_code 200 301-302; regex "all well" } }',
     CHECKED | keys("healthcheck", type="https", http_status="200,301-302", expect="all well",
                    http_path="/", interval=31)),
    ("protocol UDP", "DNS_CHECK { name w.example }",
     UDP | keys("healthcheck", type="dns", dns_name="w.example", failure_count=4, interval=60)),
    ("protocol UDP", "UDP_CHECK { payload Ab1 2; require_reply ff }",
     UDP | keys("healthcheck", send=r"\xab\x01\x02", expect=r"\xff")),
    ("protocol UDP", "TCP_CHECK {}", UDP | keys("healthcheck", type="tcp")),
))
def test_settings(convert, lines, real, config):
    assert convert(virtual(lines, real), NAT).config == config


@pytest.mark.parametrize("lines, field, values", (
    ("", "weight", [500, 1000]),
    ("real_server 192.0.2.4 8080 { weight 0 }", "state", ["drain", None]),
    ("lb_algo rr", "weight", [None, None]),
    ("lb_algo fo", "target_address", ["192.0.2.5", "192.0.2.4"]),
    ("", "target_port", ["8080", "8080"]),
    ("lb_kind DR", "target_port", [None, None]),
    ("sorry_server 192.0.2.9 80", "backup", [True, None, None]),
    ("sorry_server 192.0.2.8; sorry_server 192.0.2.9", "name",
     ["192.0.2.9", "192.0.2.4", "192.0.2.5"]),
))
def test_backends(convert, lines, field, values):
    backends = convert(virtual(lines, "TCP_CHECK {}"), NAT).record["backends"]
    assert [backend.get(field) for backend in backends] == values


@pytest.mark.parametrize("line, port", (("", "8080"), ("connect_port 80", None)))
def test_direct_return_checks_the_port_of_the_real_server(convert, line, port):
    config = convert(virtual("lb_kind DR", f"TCP_CHECK {{ {line} }}")).config
    assert config.get("healthcheck.port") == port


def test_a_sync_group_ties_the_gateway(convert):
    result = convert(INSTANCE % "" + GATEWAY + virtual() + "vrrp_sync_group G { group { A B } }",
                     NAT)
    assert result.records[1]["config"] == {"traffic.with": VIP}


@pytest.mark.parametrize("name, verdict", (("a", "needless"), ("b", "lost")))
def test_tracked_interfaces(convert, name, verdict):
    result = convert(INSTANCE % f"interface a\n track_interface {{ {name} }}")
    assert name in result.noted(verdict)


def test_groups_ranges_and_all_ports(convert):
    result = convert(f"virtual_server_group G {{ {VIP}-81 80\n {VIP} 443 }}\n"
                     + virtual(address="group G") + virtual(address="192.0.2.90"), NAT)
    assert {record["listen_address"]: [port["listen_port"] for port in record["ports"]]
            for record in result.records} == {
        VIP: ["80", "443"], "192.0.2.81": ["80"], "192.0.2.90": ["1-65535"]}


def test_instances_and_sync_groups(convert):
    first = INSTANCE % "advert_int 2\n virtual_ipaddress_excluded { 2001:DB8::80/64 dev a }"
    result = convert(first + """
        vrrp_instance B { virtual_ipaddress { 10.0.0.1/24 brd 10.0.0.255 label a:1 } }
        vrrp_instance C { virtual_ipaddress { 10.0.0.2 } }
        vrrp_sync_group G { group { A B } }""", "--prefer=10.0.0.2=n2,n1", "--network=old")
    assert result.network["name"] == "old" and result.network["config"] == {
        "ipv4.routes": f"{VIP}/32,10.0.0.1/32,10.0.0.2/32", "ipv6.routes": "2001:db8::80/128",
        "traffic.failover_ms": "6000"}
    assert [record["config"] for record in result.records] == [
        {}, {"traffic.with": VIP, "traffic.prefix_length": "64"},
        {"traffic.with": VIP, "traffic.prefix_length": "24"}, {"traffic.prefer": "n2,n1"}]
    assert "label" in result.noted("needless")


@pytest.mark.parametrize("suffix, length, is_lost", (
    ("/29", "29", False), ("/32", None, False), ("/24 noprefixroute", None, False),
    ("/4", None, True)))
def test_the_prefix_of_a_vip(convert, suffix, length, is_lost):
    result = convert(GATEWAY.replace("10.0.0.1", f"10.0.0.1{suffix}"))
    assert result.config.get("traffic.prefix_length") == length
    assert bool(result.noted("lost")) == is_lost


def test_the_files_of_two_nodes_give_one_record(convert):
    master, backup = (INSTANCE % f"priority {n}" + virtual() for n in (150, 100))
    result = convert(master, backup, NAT)
    assert result.records == convert(master, NAT).records and "--prefer" in result.output


def test_all_records_can_be_staged(convert):
    result = convert(INSTANCE % "" + GATEWAY + virtual("lb_kind DR"), "--stage")
    assert [record["config"]["traffic.staged"] for record in result.records] == ["true", "true"]


def test_missing_facts_name_their_flags(convert):
    assert "--source client" in convert.refusal(virtual())
    assert "--check-port PORT" in convert.refusal(TRACKED)
    result = convert(TRACKED, "--check-port=53")
    assert result.config == times(3, 3, 2, 1) | {"healthcheck.port": "53"}


@pytest.mark.parametrize("head, line, other_ports, lost", (
    ("", "", "node", []),
    ("", "no_accept", "closed", ["no_accept"]),
    ("vrrp_strict", "", "closed", ["vrrp_strict"]),
    ("vrrp_strict", "accept", "closed", ["vrrp_strict"]),
    ("vrrp_strict", "accept\n version 3", "node", []),
    ("vrrp_strict", "strict_mode off", "node", []),
))
def test_the_other_ports_of_a_vip(convert, head, line, other_ports, lost):
    result = convert(f"global_defs {{ {head} }}\n" + INSTANCE % line + virtual(), NAT,
                     "--accept=acl")
    assert (result.other_ports, result.noted("lost")) == (other_ports, lost)


def test_direct_return_closes_the_other_ports(convert):
    direct = virtual("lb_kind DR")
    assert f"Other ports of {VIP} no longer reach" in convert(INSTANCE % "" + direct).output
    convert.unsafe("other-ports", virtual("lb_kind DR", address=f"{VIP} 53"))
    convert.unsafe("other-ports", TRACKED + direct, "--local-files=none")
    assert not (convert.folder / "none").exists()


@pytest.mark.parametrize("loss, text", (
    ("script", TRACKED),
    ("notify", INSTANCE % "notify_master /bin/promote"),
    ("notify", virtual("", "notify_down '/bin/systemctl stop keepalived'")),
    ("notify", "global_defs { shutdown_script /bin/demote }\n" + INSTANCE % ""),
    ("routes", INSTANCE % "virtual_routes { 10.0.0.0/8 dev a }"),
    ("include", INSTANCE % "include missing/*"),
    ("syntax", INSTANCE % "}"),
    ("syntax", INSTANCE % "unicast_peer {"),
    ("syntax", virtual().replace("protocol TCP", "")),
    ("quorum", virtual("quorum 2")),
    ("service", virtual() + virtual(address="fwmark 1")),
    ("forwarding", virtual("lb_kind TUN")),
    ("forwarding", virtual("lb_kind DR; protocol UDP")),
    ("forwarding", virtual("lb_kind DR") + virtual(address=f"{VIP} 81")),
    ("forwarding", virtual("sorry_server 192.0.2.9 80; sorry_server_lvs_method DR")),
    ("forwarding", INSTANCE % "" + GATEWAY + virtual()),
    ("service", INSTANCE % "" + virtual() + virtual(address="192.0.2.81 80")),
    ("check", virtual("", "HTTP_GET { url { path /; digest 0123 } }")),
    ("balance", virtual("lb_kind DR; lb_algo fo")),
    ("check", virtual("", "MISC_CHECK { misc_path /bin/up }")),
    ("check", virtual("", "HTTP_GET { url { path /a } url { path /b } }")),
    ("check", virtual("sorry_server 192.0.2.9 80", "HTTP_GET { url { path /a } }")),
    ("limit", virtual("", "uthreshold 9", f"{VIP} 3306")),
), ids=lambda value: value[:10])
def test_unsafe_losses(convert, loss, text):
    convert.unsafe(loss, text, NAT)


def test_a_virtual_server_shares_a_vip_with_haproxy_unless_it_is_direct(convert):
    web = "listen web\n bind :443\n mode http"
    result = convert(virtual(), web, NAT)
    assert (result.record["kind"], result.other_ports) == ("load-balancer", "node")
    assert convert.unsafe("service", virtual("lb_kind DR"), web).record["kind"] == "address"


@pytest.mark.parametrize("loss, text, advice", (
    ("balance", virtual("protocol UDP; ops"), "Let clients use several ports"),
    ("check", virtual("", "HTTP_GET { url { path /; digest 0123 } }"), "a text of the page"),
    ("check", virtual("", "MISC_CHECK { misc_path /bin/dig }"), "`healthcheck.type`"),
    ("script", TRACKED, "replace it with --check-port"),
), ids=lambda value: value[:10])
def test_the_advice_fits_the_loss(convert, loss, text, advice):
    assert advice in convert.unsafe(loss, text, NAT).output


def test_what_does_nothing_is_no_loss(convert):
    result = convert("global_defs { startup_script_timeout 9\n umask 022 }\n static_routes {\n}\n"
                     + INSTANCE % "virtual_routes {}\n unicast_peer {}")
    assert result.noted("lost") == []


def test_unicast_peers_need_a_shared_link_unless_a_program_routes(convert):
    peers = "unicast_peer { 10.0.0.2 }\n"
    assert convert(INSTANCE % peers).noted("lost") == []
    assert "traffic.announce=notify" in convert.unsafe(
        "notify", INSTANCE % (peers + "notify_master /bin/route")).output


@pytest.mark.parametrize("server, alert, lost", (
    ("smtp_server a", "smtp_alert", ["notification_email", "smtp_alert"]),
    ("smtp_server a", "smtp_alert false", []), ("smtp_server a", "", []), ("", "smtp_alert", [])))
def test_only_mails_that_are_sent_are_lost(convert, server, alert, lost):
    head = f"global_defs {{ notification_email {{ a@b }}\n {server} }}\n"
    assert convert(head + INSTANCE % alert).noted("lost") == lost


@pytest.mark.parametrize("source, entry, is_outside", (
    ("10.0.0.1", "10.0.1.80/32 dev e0", True),
    ("10.0.0.1", "10.0.0.80/28", True),
    ("2001:db8::1", "2001:db8:1::80", True),
    ("10.0.0.1", "10.0.0.80/32", False),
    ("10.0.0.1", "10.0.1.80/16", False),
    ("10.0.0.1", "10.0.1.80 dev e1", False),
    ("10.0.0.1", "2001:db8::80/64", False),
    ("fe80::1", "2001:db8::80", False),
))
def test_a_vip_outside_the_subnet_of_its_node(convert, source, entry, is_outside):
    result = convert(f"vrrp_instance A {{ interface e0\n unicast_src_ip {source}\n"
                     f"virtual_ipaddress {{ {entry} }} }}")
    assert result.network["config"].get("parent") == (
        "e1" if "dev e1" in entry else "e0" if is_outside else None)
    assert result.noted("lost") == []


def test_a_virtual_server_on_the_address_of_a_machine_can_move(convert):
    assert f"--host {VIP}=VIP" in convert(virtual(), NAT).output
    for text in virtual(), INSTANCE % "" + virtual():
        result = convert(text, NAT, f"--host={VIP}=192.0.2.81")
        assert [record["listen_address"] for record in result.records] == ["192.0.2.81"]
        assert "--host" not in result.output


def test_the_default_timeout_of_udp_is_only_copied_without_snat(convert):
    text = virtual("protocol UDP")
    assert convert(text, NAT).config["traffic.udp_timeout"] == "300"
    assert "instead of 300 s" in convert(text, "--source=node").output
    assert "300 s" not in convert("global_defs { lvs_timeouts udp 20 }\n" + text,
                                  "--source=node").output


def test_all_statements_lvs_timeouts_count(convert):
    result = convert("global_defs { lvs_timeouts tcp 700\n lvs_timeouts udp 20 }\n"
                     "global_defs { router_id a }\n" + virtual(), NAT)
    assert result.config["traffic.idle_timeout"] == "700"
    assert "f0:1: note: lvs_timeouts: The nodes round traffic.idle_timeout up to 900 s" in (
        result.output)


def test_a_virtual_server_without_real_servers_is_ignored(convert):
    result = convert(INSTANCE % "" + f"virtual_server {VIP} 80 {{ protocol TCP }}")
    assert result.record["kind"] == "address" and result.noted("lost") == []


def test_resets_that_keepalived_avoids_are_named(convert):
    other = "real_server 192.0.2.6 80 { inhibit_on_failure; TCP_CHECK {} }"
    assert "lost: real_server: It gets traffic.close_offline=true" in convert(
        virtual(other, "TCP_CHECK {}"), NAT).output
    assert "sorry_server_inhibit" in convert(
        virtual("sorry_server 192.0.2.9 80; sorry_server_inhibit", "TCP_CHECK {}"),
        NAT).noted("lost")


def test_each_protocol_gets_its_timeout(convert):
    def timeouts(*servers):
        config = convert("global_defs { lvs_timeouts tcp 900 udp 300 }\n" + "".join(servers),
                         NAT).config
        return config.get("traffic.idle_timeout"), config.get("traffic.udp_timeout")

    assert timeouts(virtual()) == ("900", None)
    assert timeouts(virtual("protocol UDP")) == (None, "300")
    assert timeouts(virtual(), virtual("protocol UDP", address=f"{VIP} 5060")) == ("900", "300")
    assert timeouts(*(virtual(line, address=f"{VIP} 53") for line in ("", "protocol UDP"))) == (
        "900", None)


def test_the_sync_daemon_is_needless(convert):
    result = convert("global_defs { lvs_sync_daemon eth0 A }\n" + virtual(), NAT)
    assert "lvs_sync_daemon" in result.noted("needless")


@pytest.mark.parametrize("kind, is_lost", (("A", False), ("MX", True)))
def test_the_type_of_a_dns_check(convert, kind, is_lost):
    result = convert(virtual("", f"DNS_CHECK {{ type {kind} }}"), NAT)
    assert ("type" in result.noted("lost")) == is_lost


def test_an_unknown_keyword_is_only_named(convert):
    result = convert(INSTANCE % "novel {\n a b }")
    assert "f0:2-3: lost: novel: The keyword is unknown" in result.output


@pytest.mark.parametrize("text, verdict", (
    ("novel a {\n 192.0.2.9 }\n" + INSTANCE % "", "note"), (INSTANCE % "novel 1", "note"),
    ("novel up {\n script /bin/up\n weight 2 }\n" + INSTANCE % "", "note"),
    ("novel B {\n static_routes { a } }\n" + INSTANCE % "", "lost"),
    (INSTANCE % "down_timer_adverts 9", "lost")), ids=range(5))
def test_a_keyword_that_keepalived_ignores_is_no_loss(convert, text, verdict):
    result = convert(text)
    assert [name for name in ("note", "lost")
            if {"novel", "down_timer_adverts"} & set(result.noted(name))] == [verdict]


def test_an_include_without_files_needs_the_word_of_the_user(convert):
    text = INSTANCE % "include missing/*"
    assert "If they have none, give --empty-includes" in convert.refusal(text)
    assert convert(text, "--empty-includes").noted("lost") == []


def with_program(command, lines=""):
    return (f"virtual_server {VIP} 53 {{ protocol UDP; lb_algo wrr; delay_loop 9;"
            f'real_server 192.0.2.4 53 {{ MISC_CHECK {{ misc_path "{command}"; {lines} }} }} }}'
            ).replace(";", "\n")


@pytest.mark.parametrize("command, lines, config", (
    ("/usr/bin/nslookup -type=a a.example 192.0.2.4", "misc_timeout 2",
     times(9, 2, 1, 1) | keys("healthcheck", type="dns", dns_name="a.example")),
    ("nc -z -w 3 192.0.2.4 81", "", times(9, 9, 1, 1) | keys("healthcheck", type="tcp", port=81))))
def test_a_plain_program_becomes_a_probe(convert, command, lines, config):
    result = convert(with_program(command, lines), NAT)
    assert {key: value for key, value in result.config.items() if "health" in key} == config


@pytest.mark.parametrize("command, lines", (
    ("nslookup a.example 192.0.2.5", ""), ("nslookup -type=mx a.example 192.0.2.4", ""),
    ("nslookup 192.0.2.9 192.0.2.4", ""), ("nc -zu 192.0.2.4 53", ""), ("nc -w", ""),
    ("nc -z 192.0.2.4 80-81", ""), ("nc -z 192.0.2.4 80", "misc_dynamic")))
def test_any_other_program_is_unsafe(convert, command, lines):
    convert.unsafe("check", with_program(command, lines), NAT)


def test_conditions_variables_and_includes(convert):
    (convert.folder / "d[1]").mkdir()
    (convert.folder / "d[1]/a.conf").write_text("include b")
    (convert.folder / "d[1]/b").write_text("\n$ONE")
    text = """$ONE= \\
        vrrp_instance A { use_vmac \\
            virtual_ipaddress { 192.0.2.${N} } }
        @left $N=80
        @^left $N=81
        include d*/*.conf"""
    assert "f0:4: The line depends on the machine" in convert.refusal(text)
    assert convert(text, "--config-id=right").record["listen_address"] == "192.0.2.81"
    result = convert(text, "--config-id=left")
    assert result.record["listen_address"] == VIP and "d[1]/b:2: lost: use_vmac" in result.output


def test_an_absolute_include_is_of_this_machine(convert, tmp_path):
    text = f"include {tmp_path}/*.conf"
    for node, priority in ("n1", 150), ("n2", 100):
        (convert.folder / f"{node}.conf").write_text(INSTANCE % f"priority {priority}")
    (convert.folder / "main").write_text(text)
    named = convert.lbctl("convert", "n1=main", "n1=n1.conf", "n2=main", "n2=n2.conf")
    assert named.returncode == 0 and "traffic.prefer: n1,n2" in named.stdout, named.stderr
    assert "such as n2.conf, are taken for those" in named.stderr
    (tmp_path / "vip.conf").write_text(INSTANCE % "")
    assert "n2 gets the files of this machine" in convert(("n1", text), ("n2", text)).output
    assert convert(text).noted("lost") == []


@pytest.mark.parametrize("includes, other", [
    ("include /missing/conf.d/*", f"listen a\n bind {VIP}:80\n server a 192.0.2.4\n"),
    ("include /missing/a/*.conf\ninclude /missing/b/*.conf", GATEWAY)])
def test_an_unrelated_file_stands_for_no_include(convert, includes, other):
    (convert.folder / "main").write_text(INSTANCE % "" + includes)
    (convert.folder / "other.conf").write_text(other)
    result = convert.lbctl("convert", "main", "other.conf")
    assert result.returncode == 1 and result.stdout == "", result.stderr
    assert result.stderr.count("give --empty-includes") == 1, result.stderr


def test_named_files_stand_for_includes_in_any_order(convert):
    (convert.folder / "main").write_text("include /missing/global.conf\ninclude /missing/d/*.conf")
    (convert.folder / "global.conf").write_text("global_defs { }")
    (convert.folder / "web.conf").write_text(INSTANCE % "")
    for files in ("global.conf", "web.conf"), ("web.conf", "global.conf"):
        result = convert.lbctl("convert", "main", *files)
        assert result.returncode == 0 and VIP in result.stdout, result.stderr


def test_the_main_file_stands_for_no_nested_include(convert):
    (convert.folder / "main.conf").write_text(INSTANCE % "" + "include part")
    (convert.folder / "part").write_text("include /missing/*.conf")
    result = convert.lbctl("convert", "main.conf")
    assert result.returncode == 1 and "give --empty-includes" in result.stderr, result.stderr


def test_a_condition_for_no_node_is_named_once(convert):
    text = INSTANCE % "@lb1 priority 150\n@^lb1 priority 100\n@n2 advert_int 1"
    assert convert(("n1", text), ("n2", text)).output.count("has the name lb1") == 1
    assert convert(("lb1", text), ("n2", text)).noted("lost") == []


@pytest.mark.parametrize("user, lost", [("root", ["enable_script_security"]), ("nobody", [])])
def test_script_security_is_lost_for_root(convert, tmp_path, user, lost):
    text = f"global_defs {{ enable_script_security\nscript_user {user} }}\n{TRACKED}"
    result = convert(text, f"--local-files={tmp_path}/my files")
    assert result.noted("lost") == lost and f"cp -ri '{tmp_path}/my files'/etc /" in result.output


def nodes(*instances, head=""):
    """The files of n1, n2... In the lines of an instance, a semicolon is a line feed."""
    return [(f"n{i}", (head + INSTANCE % lines).replace(";", "\n"))
            for i, lines in enumerate(instances, 1)]


@pytest.mark.parametrize("instances, preferred, lost", (
    (("priority 90", ""), "n2,n1", []),
    (("priority 9", "priority 9"), None, []),
    (("priority 9; nopreempt", "priority 8"), None, []),
    (("priority 9", "priority 8; nopreempt"), "n1,n2", []),
    (("priority 9; nopreempt; state MASTER", "priority 8; nopreempt"), "n1,n2", []),
    (("priority 255; nopreempt", ""), "n1,n2", []),
    (("priority 8", "priority 9", "priority 8"), "n2", []),
    (("priority 9", "priority 9", "priority 8"), "n1,n2,n3", ["priority"]),
    (("priority 9; nopreempt", "priority 8", "priority 7"), None, ["priority"]),
    (("priority 9; preempt_delay 300", "priority 8"), "n1,n2", ["preempt_delay"]),
    (("priority 9; preempt_delay 10", "priority 8; preempt_delay 300"), "n1,n2", []),
    (("priority 9; preempt_delay 300; state MASTER", "priority 8"), "n1,n2", []),
), ids=str)
def test_priorities(convert, instances, preferred, lost):
    for files in nodes(*instances), reversed(nodes(*instances)):
        result = convert(*files)
        assert (result.config.get("traffic.prefer"), result.noted("lost")) == (preferred, lost)


@pytest.mark.parametrize("names, parent", (("00", "e0"), ("01", None), ("0", "e0")))
def test_the_interface_of_all_nodes_is_the_parent(convert, names, parent):
    result = convert(*nodes(*(f"interface e{name}; unicast_src_ip 10.0.0.1" for name in names)))
    assert result.network["config"].get("parent") == parent
    assert ("outside the subnet" in result.output) == (parent is None)


def test_one_file_can_serve_all_nodes(convert):
    (convert.folder / "both").write_text(
        INSTANCE % "@a priority 200\n use_vmac" + GATEWAY.replace("{", "{\n@b priority 200\n", 1))
    output = convert.lbctl("convert", "b=both", "a=both").stdout
    assert [line.split()[1] for line in output.splitlines() if "traffic.prefer" in line] == [
        "a,b", "b,a"]
    assert output.count("use_vmac") == 1


def test_a_file_may_have_an_equals_sign_in_its_name(convert):
    (convert.folder / "a=b").write_text(INSTANCE % "")
    assert convert.lbctl("convert", "a=b").returncode == 0
    assert "The node in ..=f0: " in convert.refusal(("..", INSTANCE % ""), code=2)


@pytest.mark.parametrize("first, second, message", (
    (INSTANCE % "" + GATEWAY, INSTANCE % "", "The files of n2 lack this VIP"),
    (INSTANCE % "", INSTANCE % "" + virtual("lb_kind DR"), "The files of n1 lack this port"),
    (GATEWAY, GATEWAY.replace(".1 ", ".1/24 "), "different prefixes"),
    (GATEWAY, GATEWAY + "vrrp_sync_group G { group { B } }", "Another node has it in a sync group"),
    (INSTANCE % "priority 1" + GATEWAY + "vrrp_sync_group G { group { A B } }",
     INSTANCE % "" + GATEWAY + "vrrp_sync_group G { group { A B } }", "whose priorities differ"),
), ids=lambda value: value[-20:])
def test_differences_between_nodes_are_named(convert, first, second, message):
    result = convert(("n1", first), ("n2", second))
    assert message in result.output
    assert convert(("n2", second), ("n1", first)).records == result.records


def test_the_fastest_script_gives_the_times_of_a_port(convert):
    scripts = "vrrp_script slow {\n script /bin/slow\n interval 30\n}\n" + SCRIPT
    for order in "up\n slow", "slow\n up":
        result = convert(scripts + INSTANCE % f"track_script {{ {order} }}", "--check-port=53")
        assert result.config == times(3, 3, 2, 1) | {"healthcheck.port": "53"}
        assert "Its scripts differ in their times" in result.output


@pytest.fixture
def local(tmp_path):
    return f"--local-files={tmp_path}/local"


def written(tmp_path):
    top = tmp_path / "local"
    return {str(path.relative_to(top)): path.read_text() for path in top.rglob("*")
            if path.is_file()}


def test_scripts_become_local_checks(convert, local, tmp_path):
    head = "global_defs { script_user nobody };" + SCRIPT
    first, second = nodes("track_script { up; ../a/b }", "track_script { up }", head=head + (
        "vrrp_script ../a/b { script \"/bin/b 'c  d' %$\"; user x y; timeout 0.25; rise 4 };"))
    result = convert(first, second, local)
    assert (result.config, result.noted("lost")) == ({"traffic.local_checks": "check.._a_b,up"}, [])
    assert written(tmp_path) == {
        "etc/lbstate/checks/up":
            "PROGRAM=/bin/up\nUSER=nobody\nINTERVAL=3\nTIMEOUT=3\nFALL=2\nRISE=1\n",
        "nodes/n1/etc/lbstate/checks/check.._a_b":
            'PROGRAM=/bin/b "c  d" "%$"\nUSER=x\nGROUP=y\n'
            "INTERVAL=1\nTIMEOUT=0.25\nFALL=1\nRISE=4\n",
        "nodes/n2/etc/lbstate/checks/check.._a_b":
            "# This node has no such test.\nPROGRAM=true\nUSER=nobody\n"}
    assert (tmp_path / "local/etc/lbstate/checks/up").stat().st_mode & 0o777 == 0o600
    for folder in "etc", "nodes/n1/etc", "nodes/n2/etc":
        assert f"cp -ri {tmp_path}/local/{folder} /" in result.output


@pytest.mark.parametrize("entry, has_files, is_named", (
    ("up", True, True), ("up", False, True), ("up weight -9", True, False)))
def test_a_check_that_fails_on_all_nodes_is_named(convert, local, entry, has_files, is_named):
    result = convert(SCRIPT + INSTANCE % f"track_script {{ {entry} }}", "--other-priority=99",
                     local if has_files else "--check-port=53")
    assert ("note: up: If it fails on all nodes, the active one keeps" in result.output) == is_named


@pytest.mark.parametrize("lines, is_named", (
    ("track_script { up }", True), ("track_script { up weight 50 }", False), ("", False)))
def test_only_a_check_without_a_weight_has_a_note_on_fault(convert, local, lines, is_named):
    result = convert(SCRIPT + INSTANCE % f"notify /bin/n\n{lines}", local, "--other-priority=99")
    assert ("FAULT" in result.output) == is_named


@pytest.mark.parametrize("has_files", (True, False))
@pytest.mark.parametrize("keyword, notes", (
    ("notify_stop", [("lost", "at the take-over")]),
    ("notify_backup", [("note", "at a give-back")]),
    ("notify", [("note", "with STOP at the take-over, and with BACKUP at a give-back")]),
    ("notify_master", [])))
def test_a_call_on_the_serving_node_is_named(convert, local, keyword, notes, has_files):
    result = convert(INSTANCE % f"{keyword} up", local if has_files else "--accept=notify")
    assert re.findall(rf"(\w+): {keyword}: keepalived runs it (.*), although",
                      result.output) == notes


def test_the_note_on_a_gateways_vips_is_printed_once(convert):
    text = "".join(f"vrrp_instance v{i} {{\n interface vlan{i}\n virtual_ipaddress {{\n"
                   f" 10.0.{i}.1/24\n 10.0.{i}.2/24\n }}\n}}\n" for i in range(3))
    result = convert(("a", text), ("b", text))
    assert re.findall(r"# (\S+) note: .* its interface in .* network\. (.*)", result.output) == [
        ("f0:4:", "Also at f0:5, 11-12, 18-19, f1:4-5, 11-12, 18-19.")]


@pytest.mark.parametrize("lines, is_lost", (
    ("notify_fault down", True), ("notify_fault down\n notify_backup down", False), ("", False)))
def test_a_move_that_runs_no_program_is_named(convert, local, tmp_path, lines, is_lost):
    for name in "up", "down":
        (tmp_path / name).write_text("#!/bin/sh\n")
    result = convert(INSTANCE % f"notify_master up\n {lines}", local)
    assert ("lost: notify_master: lbstate also moves a VIP" in result.output) == is_lost


def test_dont_track_primary_is_lost(convert):
    assert convert(INSTANCE % "dont_track_primary").noted("lost") == ["dont_track_primary"]


def run_check(convert, local, tmp_path, text):
    """TEXT defines the script or process `it`."""
    kind = "process" if "vrrp_track_process" in text else "script"
    convert(text + INSTANCE % f"track_{kind} {{ it }}", local)
    file = tmp_path / "local/etc/lbstate/checks/it"
    user = pwd.getpwuid(os.geteuid()).pw_name
    file.write_text(file.read_text().replace("USER=root", f"USER={user}"))
    return subprocess.run(["./lbtrafficd-check", f"--folder={file.parent}", "it"], text=True,
                          capture_output=True)


def test_the_runner_gets_the_words_of_a_script(convert, local, tmp_path):
    text = r"""vrrp_script it {
        timeout 60
        script "sh -c 'printf [%s] \"$@\"; exit 1' sh '%i $HOME `a`' a\'b '' c\\\\d" }"""
    result = run_check(convert, local, tmp_path, text + "\n")
    assert result.stdout == "The check fails: [%i $HOME `a`][a'b][][c\\d]\n"


@pytest.mark.parametrize("lines, passes", (
    ("process sleep", True), ("process slee", False), ("process sleep 600 1", False),
    ("process sleep 600 1.", False), ("process sleep 600 1.; param_match initial", True),
    ("process sleep 600; param_match partial", True), ("process sleep 600 1.PID", True),
    ("process sleep 600 1.PID; quorum 2", False), ("process sleep 600 1.PID; quorum_max 1", True)))
def test_the_runner_finds_a_tracked_process(convert, local, tmp_path, lines, passes):
    lines = lines.replace("PID", str(os.getpid())).replace(";", "\n")
    with subprocess.Popen(["sleep", "600", f"1.{os.getpid()}"]) as process:
        try:
            result = run_check(convert, local, tmp_path, f"vrrp_track_process it {{ {lines} }}\n")
        finally:
            process.kill()
    assert result.returncode == (0 if passes else 1), result.stdout


def test_local_files_replace_nothing(convert, local, tmp_path):
    convert.refusal(TRACKED + "static_routes { a }", local)
    assert "NODE=FILE" in convert.refusal(TRACKED, TRACKED.replace("/bin/up", "/bin/b"), local)
    assert not (tmp_path / "local").exists()
    assert convert(TRACKED, local).output == convert(TRACKED, local).output
    before = written(tmp_path)
    changed = SCRIPT.replace("3", "4") + INSTANCE % "track_script { up }\n notify_master /bin/a"
    assert "checks/up exists with other content" in convert.refusal(changed, local)
    assert written(tmp_path) == before


@pytest.mark.parametrize("weight, instances, message", (
    ("-11", ("priority 110", ""), None),
    ("11", ("priority 110", ""), None),
    ("0", ("priority 110; nopreempt", "nopreempt"), None),
    ("-10", ("priority 110", ""), "f0:5: note: up: With the weight -10, its failure moves no"),
    ("2", ("priority 110", ""), "f0:5: note: up: With the weight 2, its failure moves no"),
    ("-50", ("priority 110", "nopreempt"), "f0:5: lost: up: Its failure now moves the VIP"),
), ids=str)
def test_a_weight_counts(convert, local, tmp_path, weight, instances, message):
    head = f"vrrp_script up {{ script /bin/up; weight {weight} }};;"
    result = convert(*nodes(*(f"track_script {{ up }}; {lines}" for lines in instances), head=head),
                     local)
    assert result.config["traffic.local_checks"] == "up"
    assert message in result.output if message else result.noted("lost") == []
    assert ("FAILURE=rank\n" in written(tmp_path)["etc/lbstate/checks/up"]) == (weight != "0")


@pytest.mark.parametrize("end", ("exit 1", "sleep 600"))
def test_a_script_whose_weight_moves_nothing_runs_and_passes(convert, local, tmp_path, end):
    script = f"/bin/sh -c 'echo ran; {end}'"
    head = f'vrrp_script up {{ script "{script}"\n weight -1 }};;'.replace("ran;", "ran &&")
    result = convert(*nodes("track_script { up }; priority 101", "track_script { up }", head=head),
                     local)
    assert result.noted("lost") == []
    program = re.search("PROGRAM=(.*)", written(tmp_path)["etc/lbstate/checks/up"])[1]
    assert subprocess.check_output(shlex.split(program), text=True, timeout=60) == "ran\n"


def test_weights_that_only_move_the_vip_together_are_not_ignored(convert, local):
    text = SCRIPT + SCRIPT.replace("up", "b") + INSTANCE % (
        "track_script { up weight -5\n b weight -5 }")
    output = convert(text, local, "--other-priority=92").output
    assert "Its failure now moves the VIP" in output and "always passes" not in output


def test_a_weight_needs_the_other_priority(convert, local):
    text = SCRIPT + INSTANCE % "track_script { up weight -2 }"
    assert "give --other-priority NUMBER" in convert.refusal(text, local)
    assert ["always passes" in convert(text, f"{local}/{n}", f"--other-priority={n}").output
            for n in (98, 99, 101, 102, 255)] == [True, False, False, True, True]
    for n in 0, 256:
        assert "from 1 to 255" in convert.refusal(text, f"--other-priority={n}", code=2)


def test_weights_are_not_added_up(convert, local):
    text = SCRIPT + SCRIPT.replace("up", "b") + INSTANCE % "track_script { up weight -9\n b }"
    assert "lost: up: The VIP only leaves a live node for one that passes all" in convert(
        text, local, "--other-priority=99").output


def test_an_undefined_script_is_no_loss(convert):
    assert convert(INSTANCE % "track_script { up }").noted("note") == ["up"]


def test_haproxy_is_only_checked_if_it_was(convert):
    web = "listen web\n bind :80\n mode http\n"
    result = convert(INSTANCE % "", web)
    assert result.config == {"traffic.ports": "80"} and "Nothing checks HAProxy" in result.output
    assert convert(TRACKED.replace("/bin/up", '"pidof haproxy"'), web).config == (
        times(3, 3, 2, 1) | {"healthcheck.port": "80", "traffic.ports": "80"})


def test_tied_vips_share_their_single_server(convert):
    database = "listen db\n bind :3307\n" + "".join(
        f" server s{n} 192.0.2.{n} check {'backup' * (n > 4)}\n" for n in (4, 5, 6))
    convert.unsafe("balance", INSTANCE % "" + GATEWAY, database)
    assert "several VIPs" not in convert(
        INSTANCE % "" + GATEWAY + "vrrp_sync_group G { group { A B } }", database).output


@pytest.mark.parametrize("other, lost", (("", []), (GATEWAY, ["vrrp_instance"])))
def test_only_a_slower_failover_is_a_loss(convert, other, lost):
    result = convert(INSTANCE % "advert_int 5" + other)
    assert result.network["config"]["traffic.failover_ms"] == "10000"
    assert result.noted("lost") == lost and "at its limit" in result.output


def test_the_wait_of_preemption_is_named(convert):
    assert "has worked for 10 s" in convert(*nodes("priority 9", "")).output


@pytest.mark.parametrize("text", (
    INSTANCE % "track_script { up }" + SCRIPT,
    SCRIPT + INSTANCE % "track_script { up weight 9 }" + "vrrp_sync_group G { group { A } }",
), ids=("defined later", "weight in a group"))
def test_a_script_that_keepalived_ignores(convert, local, text):
    result = convert(text, local)
    assert result.config == {} and "needless: up: keepalived ignores" in result.output


@pytest.mark.parametrize("line", (
    'script "[[ -f /a ]] && exit 1"', 'script "curl a || exit 1"', "script killall -0 a",
    "script \"a 'b\"", "script a\n weight 0 reverse"))
def test_scripts_that_cannot_run(convert, local, line):
    text = f"vrrp_script up {{ {line} }}\n" + INSTANCE % "track_script { up }"
    assert convert.unsafe("script", text, local).config == {}


@pytest.mark.parametrize("command, is_needless", (
    ("killall -0 haproxy", True), ("/usr/bin/timeout 2 /bin/pidof /usr/sbin/haproxy", True),
    ("systemctl is-active --quiet haproxy.service", True),
    ("/etc/check_haproxy_and_database.sh", False), ("killall -0 haproxy mysqld", False)))
def test_scripts_that_name_a_replaced_haproxy(convert, local, command, is_needless):
    files = (f'vrrp_script up {{ script "{command}" }}\n' + INSTANCE % "track_script { up }",
             f"listen a\n bind {VIP}:80\n server a 192.0.2.4\n", local)
    result = convert(*files) if is_needless else convert.unsafe("script", *files)
    assert "traffic.local_checks" not in result.config


def test_a_tcp_frontend_is_balanced_beside_an_http_frontend(convert, local):
    keepalived = TRACKED.replace("/bin/up", '"pidof haproxy"')
    haproxy = "listen db\n bind :5000\n server a 192.0.2.4\nlisten web\n bind :80\n mode http\n"
    result = convert(keepalived, haproxy, local)
    assert [port["listen_port"] for port in result.record["ports"]] == ["5000"]
    assert (result.other_ports, result.config["traffic.local_checks"]) == ("node", "up")
    # Only a floating address can check HAProxy without a local file.
    assert convert(keepalived, haproxy).record["kind"] == "address"


def test_notify_programs_get_the_arguments_of_keepalived(convert, local, tmp_path):
    def calls(state, keepalived="inactive"):
        (tmp_path / "calls").write_text("")
        subprocess.run(["sh", f"local/etc/lbstate/notify/{VIP}", state], check=True, cwd=tmp_path,
                       env={"PATH": f"{tmp_path}:{os.environ['PATH']}", "ACTIVE": keepalived})
        return sorted((tmp_path / "calls").read_text().split("\0")[:-1])

    for name, text in (("log", 'IFS="|"; printf "%s\\0" "$*" >>calls'),
                       ("systemctl", "echo $ACTIVE")):
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    result = convert(r"""vrrp_script up { script up }
        vrrp_sync_group "G'$(a)" { group { A }
            notify log }
        """ + INSTANCE % r"""priority 7
        track_script { up }
        notify_master "log '%i $HOME `a`; \"' a\'b c\nd"
        notify_backup "log b"
        notify_fault "log f"
        notify_stop "log s"
        notify 'log x'""", local)

    def told(state):
        return [f"GROUP|G'$(a)|{state}|0", f"x|INSTANCE|A|{state}|7"]

    assert calls("MASTER") == sorted(['%i $HOME `a`; "|a\'b|c\nd', *told("MASTER")])
    assert calls("BACKUP") == sorted(["b", *told("BACKUP")])
    assert calls("FAULT") == sorted(["f", *told("FAULT")])
    assert calls("STOP") == sorted(["s", *told("STOP")])
    assert calls("MASTER", "active") == calls("MASTER")
    assert result.noted("lost") == ["priority", "notify_master", "notify_stop"]
    assert "lost: notify_master: The releases of keepalived differ" in result.output
    assert f"systemctl enable --now lbstate-notify@{VIP}" in result.output


@pytest.mark.parametrize("prefix", ("/usr", "/usr/local"))
def test_the_notify_helpers_are_sought_where_lbctl_is_installed(local, tmp_path, prefix):
    private = ("unshare", "--map-root-user", "--mount")
    if subprocess.run([*private, "true"]).returncode != 0:
        pytest.skip("a mount namespace isn't permitted")
    folder = "/usr/local/bin" if prefix == "/usr/local" else tmp_path
    script = 'mount -t tmpfs none /usr/local/bin && cp "$0" "$1" && shift && exec "$@"'
    result = subprocess.run(
        [*private, "sh", "-c", script, CURRENT.lbctl, folder, f"{folder}/lbctl", "convert", local,
         "-"], input=INSTANCE % "notify_master /bin/a", capture_output=True, text=True)
    assert f'"--notify={prefix}/libexec/lbstate/tell-holder ' in result.stderr
    assert (f"\nExecStart={prefix}/libexec/lbstate/follow-holder 3 "
            in written(tmp_path)["etc/systemd/system/lbstate-notify@.service"])


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="systemd-analyze is missing")
def test_systemd_accepts_the_units(convert, local, tmp_path):
    convert(INSTANCE % "notify_master /bin/a",
            f"listen a\n bind {VIP}:80\n log stdout local0\n server a 192.0.2.4\n", local)
    units = [tmp_path / f"lbstate-{name}.service" for name in (f"notify@{VIP}", "connection-log")]
    for unit in units:
        text = written(tmp_path)[f"etc/systemd/system/{unit.name.replace(VIP, '')}"]
        unit.write_text(re.sub(r"(?m)^(Exec\w+=-?)/\S+", r"\1/bin/true", text))
    result = subprocess.run(["systemd-analyze", "verify", "--man=no", *units], text=True,
                            capture_output=True)
    assert result.returncode == 0 and "lbstate-" not in result.stderr, result.stderr


def receive_mail(listener):
    """Returns the lines of one SMTP session."""
    lines = []
    with listener.accept()[0] as peer, peer.makefile("r") as stream:
        peer.sendall(b"220 a\r\n")
        for line in stream:
            lines.append(line.rstrip("\n"))
            if "DATA" not in lines[:-1] or "." in lines:
                peer.sendall(b"354 a\r\n" if lines[-1] == "DATA" else b"250 a\r\n")
    return lines


@pytest.mark.parametrize("state, subject", (("MASTER", "Entering MASTER state"),
                                            ("STOP", "Stopping")))
def test_the_notify_script_sends_the_mails(convert, local, tmp_path, state, subject):
    (tmp_path / "systemctl").write_text("#!/bin/sh\necho inactive\n")
    (tmp_path / "systemctl").chmod(0o755)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(60)
        text = (f"global_defs {{ smtp_server 127.0.0.1 {listener.getsockname()[1]}\n"
                'router_id "$(a) %s"\n notification_email_from f@example.org\n'
                "notification_email { a@example.org\n b@example.org } }\n"
                + INSTANCE % "smtp_alert")
        assert convert(text, local).noted("lost") == []
        with subprocess.Popen(["sh", f"local/etc/lbstate/notify/{VIP}", state], cwd=tmp_path,
                              env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}):
            lines = receive_mail(listener)
    assert lines[1:4] == ["MAIL FROM:<f@example.org>", "RCPT TO:<a@example.org>",
                          "RCPT TO:<b@example.org>"]
    assert f"Subject: [$(a) %s] VRRP Instance A - {subject}" in lines
    assert "No mail tells of a real server" in convert(text + virtual(), NAT, local).output


def test_a_notify_program_needs_a_vip(convert, local):
    convert.unsafe("notify", GATEWAY + "vrrp_instance A { notify_master /bin/a }", local)


def test_a_second_file_needs_a_network_of_its_own(convert):
    assert "name a new network with --network" in convert(INSTANCE % "").output
    for text, flag in (INSTANCE % "", "--network=first"), (GATEWAY, "--network=second"):
        applied = convert.lbctl("--socket", convert.server.socket, "apply", "-",
                                stdin=convert(text, flag).output)
        assert applied.returncode == 0, applied.stderr
