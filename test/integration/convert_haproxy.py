"""What `lbctl convert` makes of haproxy.cfg, alone and beside keepalived.conf."""
import re

import pytest

from cluster import CURRENT, running_cluster
from convert_common import INSTANCE, VIP, Converter, keys, times

SOURCE = {"traffic.source": "node"}
SINGLE = {"traffic.balance": "single"}
CHECKED = SOURCE | times(2, 2, 3, 2)
ROLE = keys("healthcheck", role="true", initial="offline")
HELLO = (r"\x16\x03\x00\x00\x2d\x01\x00\x00\x29\x03\x00" + "lbstate-" * 4
         + r"\x00\x00\x02\x00\x2f\x01\x00")
BACKUPS = "server y 192.0.2.8:80 check backup; server z 192.0.2.9:80 check backup"


@pytest.fixture(scope="module")
def convert(keep, tmp_path_factory):
    return Converter(keep(running_cluster(CURRENT)).members[0], tmp_path_factory.mktemp("files"))


def listen(lines="", options="", port=80, host=VIP):
    return (f"listen p{port}; bind {host}:{port}; {lines}; server a 192.0.2.4:80 check {options};"
            f" server b 192.0.2.5:80 check {options};").replace(";", "\n")


def http(**values):
    return keys("healthcheck", **{"type": "http", **values})


def test_a_whole_configuration(convert):
    keepalived = 'vrrp_script up { script "pidof haproxy" }\n' + INSTANCE % """
        track_script { up }
        authentication {
            auth_pass s3}cret'
        }"""
    result = convert(keepalived, """
        global
            daemon
        defaults
            mode http
            timeout client 1m
            default-server inter 5s fall 2
        listen page
            bind :9000
            stats auth admin:s3cret""", """
        frontend in *:80
            mode tcp
            bind :::7000-7009
            default_backend out
        backend out
            mode tcp
            default-server check
            server a 192.0.2.4 weight 3
            server b 192.0.2.5:8080 weight 0 cookie backup
            server c 192.0.2.6 backup disabled""")
    assert result.network == {"kind": "network", "name": "lan", "type": "lan",
                              "config": {"ipv4.routes": f"{VIP}/32"}}
    assert result.records == [{
        "kind": "load-balancer", "network": "lan", "listen_address": VIP,
        "config": SOURCE | times(5, 5, 2, 2) | keys("traffic", idle_timeout=60,
                                                    other_ports="node"),
        "backends": [
            {"name": "a", "target_address": "192.0.2.4", "weight": 3},
            {"name": "b", "target_address": "192.0.2.5", "target_port": "8080", "state": "drain"},
            {"name": "c", "target_address": "192.0.2.6", "state": "off", "backup": True}],
        "ports": [{"description": "in", "protocol": "tcp", "listen_port": port,
                   "target_backend": ["a", "b", "c"]} for port in ("80", "7000-7009")]}]
    assert result.noted("lost") == ["listen"]
    assert result.noted("needless") == [
        "vrrp_script", "up", "authentication", "global", "mode", "cookie"]
    assert "# f1:8-10: lost: listen: This statistics page ends with HAProxy." in result.output
    assert "cret" not in result.output


@pytest.mark.parametrize("lines, options, config", (
    ("", "", {}),
    ("balance leastconn", "slowstart 1m",
     keys("traffic", balance="least-connections", slow_start=60)),
    ("balance source", "", keys("traffic", affinity="true")),
    ("balance first", "", SINGLE),
    ("stick-table type ip size 1; stick on dst", "", SINGLE),
    ("stick-table type ip size 9k expire 30m; stick on src", "",
     keys("traffic", affinity_timeout=1800)),
    (f"option allbackups; {BACKUPS}", "", {}),
    ("server first 192.0.2.3:80 check", "backup", SINGLE),
    ("default-server backup ssl; default-server no-ssl", "no-backup", {}),
    ("timeout client 1h; timeout server 50000", "", keys("traffic", idle_timeout=50)),
    ("timeout client 1s; timeout tunnel 1d", "", keys("traffic", idle_timeout=86400)),
    ("source 0.0.0.0 usesrc clientip", "", keys("traffic", source="client")),
    ("", "on-marked-down shutdown-sessions", keys("traffic", close_offline="true")),
    ("no option redispatch", "", keys("healthcheck", second_try="false")),
    ("timeout check 9s", "inter 500 rise 1 fall 4 port 80", times(1, 1, 4, 1)),
    ("timeout check 9s; option httpchk /up", "port 81", http(http_path="/up", port=81, timeout=9)),
    (r"option httpchk GET /a HTTP/1.1\r\nHost:\ w.example", "check-ssl verify none",
     http(type="https", http_path="/a", http_host="w.example")),
    ("option httpchk; http-check send meth GET uri /b hdr host w; http-check expect status 200-204",
     "", http(http_path="/b", http_host="w", http_status="200-204")),
    ("option httpchk; http-check expect string 'a #b'", "",
     http(expect="a #b", http_status="200-599")),
    ("option httpchk", "port 8008", http(port=8008) | ROLE | SINGLE),
    ("option httpchk /replica", "port 8008", http(port=8008, http_path="/replica") | ROLE),
    (r"option tcp-check; tcp-check send PING\r\n; tcp-check expect string +PONG;"
     r"tcp-check send INFO\r\n; tcp-check expect string role:master", "",
     keys("healthcheck", send=r"PING\r\nINFO\r\nQUIT\r\n", expect="role:master") | ROLE | SINGLE),
    ("option tcp-check; tcp-check connect port 7; tcp-check send-binary 00FF;"
     "tcp-check expect binary 0a", "",
     keys("healthcheck", port=7, send=r"\x00\xff", expect=r"\x0a")),
    ("option pgsql-check user lbstate", "", keys(
        "healthcheck", send=r"\x00\x00\x00\x16\x00\x03\x00\x00user\x00lbstate\x00\x00",
        expect=r"R\x00\x00\x00")),
    ("option mysql-check user lbstate", "", keys(
        "healthcheck", send=r"\x29\x00\x00\x01\x01\x82\x00\x00\x00\x00\x00\x01\x21" + r"\x00" * 23
        + r"lbstate\x00\x00\x01\x00\x00\x00\x01", expect=r"\x07\x00\x00\x02\x00")),
    ("option tcp-check; tcp-check expect string a; tcp-check send QUIT; tcp-check expect string b",
     "", keys("healthcheck", expect="a")),
    ("option mysql-check", "", keys("healthcheck", expect=r"\x00\x00\x00\x0a")),
    ("option redis-check", "", keys("healthcheck", send=r"PING\r\n", expect="+PONG")),
    ("option smtpchk", "", keys("healthcheck", expect=220)),
    ("", "maxconn 9", {}),
    ("option httpchk /a; option ssl-hello-chk", "",
     keys("healthcheck", send=HELLO, expect=r"\x03")),
    ("option httpchk; http-check expect ! rstatus ^5", "", http(http_status="200-499")),
    ("", "inter 10s fastinter 1s downinter 5s", times(4, 10, 3, 2)),
    ("timeout connect 3s; timeout check 9s", "inter 10s", times(10, 3, 3, 2)),
    ("timeout connect 3s", "inter 10s", times(10, 10, 3, 2)),
    ("balance source; hash-type consistent; stick-table type ip size 9k; stick on src",
     "slowstart 9s", keys("traffic", affinity="true", affinity_timeout=1000000, slow_start=9)),
    ("option httpchk; http-check connect default", "check-ssl", http(type="https")),
    ("option httpchk; http-check connect", "check-ssl", http()),
))
def test_settings(convert, lines, options, config):
    assert convert(listen(lines, options)).config == CHECKED | config


def test_the_source_that_keeps_connections_is_named(convert):
    result = convert(listen(), listen(host="192.0.2.81"))
    assert result.config["traffic.source"] == "node"
    assert result.output.count("With --source listen they go on") == 1
    for arguments in (listen(), "--source=listen"), (listen("source 0.0.0.0 usesrc clientip"),):
        assert "--source listen" not in convert(*arguments).output


def test_the_timeouts_of_half_closed_connections_are_lost(convert):
    result = convert(listen("timeout tunnel 1h; timeout client-fin 30s"))
    assert result.config["traffic.idle_timeout"] == "3600"
    assert "lost: timeout client-fin: A half-closed connection has traffic.idle" in result.output


def with_rules(rules):
    return listen("acl a src 10.0.0.1/8; acl b src 192.0.2.1; acl c src -f list;" + ";".join(
        f"tcp-request connection {rule}" for rule in rules.split(",")))


@pytest.mark.parametrize("rules", (
    "reject unless a or b", "reject if ! a !b", "accept if a, accept if b, reject",
    "accept if a, reject unless b", "reject if !{ src 10.0.0.0/8 192.0.2.1 }"))
def test_admitted_clients(convert, rules):
    assert convert(with_rules(rules)).config["traffic.allow"] == "10.0.0.0/8,192.0.2.1"


@pytest.mark.parametrize("rules, allowed", (
    ("reject if { src 64.0.0.0/2 8000::/1 }", "0.0.0.0/2,128.0.0.0/1,::/1"),
    ("accept if b, reject if { src 128.0.0.0/1 }", "0.0.0.0/1,192.0.2.1,::/0"),
    ("reject if { src 10.0.0.0/9 }, accept if a, reject if { src ::/0 }", "10.128.0.0/9"),
    ("reject unless a !{ src 10.0.0.0/9 } || b", "10.128.0.0/9,192.0.2.1"),
    ("reject unless a or b, reject unless b", "192.0.2.1"),
    ("accept, reject if a", None),
))
def test_rejected_clients(convert, rules, allowed):
    assert convert(with_rules(rules)).config.get("traffic.allow") == allowed


def test_the_limits_of_lists(convert):
    def admit(n, times=1):
        return listen("".join(f"acl a src 10.{i // 256}.{i % 256}.1;" for i in range(n))
                      + "tcp-request connection reject unless" + " a" * times)
    assert convert(admit(1024)).config["traffic.allow"].count(",") == 1023
    convert.unsafe("acl", admit(1025))
    convert.unsafe("acl", admit(1024, times=100))


@pytest.mark.parametrize("rules", (
    "reject unless a b", "reject unless c", "reject", "reject if", "reject if { src 10.0.0.1",
    "accept if c, reject unless a", "reject if a !", "expect-proxy layer4"))
def test_other_rules_are_unsafe(convert, rules):
    convert.unsafe("acl", with_rules(rules))


@pytest.mark.parametrize("loss, text", (
    ("backups", listen(BACKUPS)),
    ("balance", listen("balance first", "maxconn 9")),
    ("balance", listen("balance rdp-cookie")),
    ("send-proxy", "defaults\n default-server send-proxy-v2\n" + listen()),
    ("limit", listen("", "maxconn 100", 5432)),
    ("limit", listen("maxconn 100", "", 3306)),
    ("check", listen("option external-check")),
    ("check", listen("balance first", "no-check")),
    ("check", listen("server c 192.0.2.6:80 check port 9")),
    ("check", listen("option httpchk; http-check expect ! status 500")),
    ("check", listen("option httpchk; http-check send hdr Authorization s3cret")),
    ("check", listen("option tcp-check; tcp-check expect string a; tcp-check expect string b")),
    ("check", listen("option httpchk; http-check expect status 200; http-check connect port 9")),
    ("check", listen("option httpchk; http-check expect status 200; http-check send uri /b")),
    ("balance", listen("balance first; bind 192.0.2.81:80")),
    ("forwarding", listen("source 192.0.2.3")),
    ("acl", with_rules("reject unless a") + listen(port=81)),
    ("service", listen() + listen("balance source")),
), ids=lambda value: value[:11])
def test_unsafe_losses(convert, loss, text):
    assert "s3cret" not in convert.unsafe(loss, text).output
    assert convert(text, "--keep-haproxy").record["kind"] == "address"


def test_the_password_of_a_check_is_copied_only_on_request(convert):
    text = listen(r"option tcp-check; tcp-check send AUTH\ s3cret")
    assert "s3cret" not in convert.refusal(text)
    assert "s3cret" not in convert.refusal(text.replace("cret", "cret" * 300))
    assert convert.unsafe("password", text).config["healthcheck.send"] == "AUTH s3cret"


@pytest.mark.parametrize("line", ("mode http", f"bind {VIP}:443 ssl crt a", "use_backend x if y",
                                  "default-server ssl", "server c /run/socket"))
def test_a_frontend_that_needs_haproxy_keeps_it(convert, line):
    result = convert(listen() + listen(line, port=443))
    assert [port["listen_port"] for port in result.record["ports"]] == ["80"]
    assert result.other_ports == "node" and result.noted("stays").count("listen") == 1
    assert "The VIP stays on a node whose HAProxy has failed" in result.output

    result = convert(listen("", "send-proxy") + listen(line, port=443) + listen(host="192.0.2.81"),
                     f"--check-port={VIP}=80")
    assert [record["kind"] for record in result.records] == ["address", "load-balancer"]
    assert result.config == {"healthcheck": "true", "healthcheck.port": "80",
                             "traffic.ports": "80,443"}
    assert re.search(r"# f0:1\S* stays: listen: HAProxy keeps .* Also at f0:6", result.output)


def test_ports_keep_their_own_checks_and_order(convert):
    result = convert(listen("timeout client 9s") + f"""
        listen db
            bind {VIP}:81
            balance first
            timeout client 10s
            server b 192.0.2.5:81 check fall 1
            server a 192.0.2.4:81 check fall 1""")
    assert {key: value for key, value in result.config.items() if key not in CHECKED} == {
        "tcp.80.healthcheck.failure_count": "3", "tcp.81.healthcheck.failure_count": "1",
        "tcp.81.traffic.balance": "single", "traffic.idle_timeout": "10"}
    assert [backend["name"] for backend in result.record["backends"]] == ["a", "b", "a-81"]
    assert result.record["ports"][1]["target_backend"] == ["b", "a-81"]
    assert "f0:1: note: listen: It gets traffic.idle_timeout=10" in result.output


@pytest.mark.parametrize("text, message, flag, addresses", (
    (listen(host="*"), "--vip ADDRESS", f"--vip={VIP}", []),
    (listen(host='"${IP}"'), "--define IP=VALUE", f"--define=IP={VIP}", []),
    (listen("", '"$MORE"'), "--define MORE=VALUE", "--define=MORE=backup", []),
    (listen("server c db.invalid:80"), "--host db.invalid=ADDRESS, or --resolve",
     "--host=db.invalid=", []),
    (listen("server c 127.0.0.1:80"), "--host 127.0.0.1=", "--host=127.0.0.1=10.0.0.1,10.0.0.2",
     ["10.0.0.1", "10.0.0.2"]),
    # The C library resolves this name without asking a server.
    (listen("server c 0xa000001:80"), "--resolve", "--resolve", ["10.0.0.1"]),
), ids=range(6))
def test_a_missing_fact_names_its_flag(convert, text, message, flag, addresses):
    assert message in convert.refusal(text)
    record = convert(text, flag).record
    assert record["listen_address"] == VIP
    assert [backend["target_address"] for backend in record["backends"][:-2]] == addresses


@pytest.mark.parametrize("vips", (INSTANCE % "", f"--vip={VIP}"), ids=("keepalived", "flag"))
def test_another_address_is_no_vip(convert, vips):
    result = convert(vips, listen() + listen(host="192.0.2.11"))
    assert len(result.records) == 1 and result.noted("stays") == ["listen", "bind"]


@pytest.mark.parametrize("lines, config", (
    ("", http(http_path="/a", http_status=201)),
    ("option httpchk GET /b", http(http_path="/b")),
    ("http-check expect status 202", http(http_status=202)),
))
def test_an_http_check_comes_from_one_section(convert, lines, config):
    defaults = "defaults\n option httpchk GET /a\n http-check expect status 201\n"
    assert convert(defaults + listen(lines)).config == CHECKED | config


@pytest.mark.parametrize("line, verdict", (("", "note"), ("retries 0", "lost"),
                                           ("server z 192.0.2.9:80 check backup", "lost")))
def test_a_later_failure_is_a_loss_unless_the_second_try_covers_it(convert, line, verdict):
    text = listen(f"timeout check 3s; option httpchk; {line}")
    assert "timeout check" in convert(text).noted(verdict)


def test_further_resets_are_named(convert):
    text = listen("server z 192.0.2.9:80 check backup", "on-marked-down shutdown-sessions")
    assert "when a backup is no longer needed" in convert(text).output


def test_only_the_logged_ports_get_a_log(convert, tmp_path):
    logged = "log /dev/log local0; option tcplog"
    text = listen(logged) + listen(logged, port="90-99") + listen(port=81) + listen(
        host="192.0.2.81", port=82) + listen(logged + "; mode http", port=443)
    vips = f"--vip={VIP}", "--vip=192.0.2.81"
    assert "For a log, give --local-files DIR" in convert(text, *vips).output
    result = convert(text, *vips, f"--local-files={tmp_path}")
    assert result.noted("lost") == [] and "enable --now lbstate-connection-log" in result.output
    rules = (tmp_path / "etc/lbstate/connection-log.nft").read_text()
    assert re.findall(r"(\S+) \. ([\d-]+),", rules) == [(VIP, "80"), (VIP, "90-99")]
    assert not (tmp_path / "etc/ulogd.conf").exists()


@pytest.mark.parametrize("lines, lost, has_files", (
    ("", [], False), ("log 127.0.0.1:514 local0", [], True),
    ("log 192.0.2.9 local0; log stdout local0", ["log"], True),
    ("log stdout local0; log-format %ci", ["log-format"], True),
    ("log stdout local0; option dontlog-normal", ["log"], False)))
def test_what_the_log_lacks(convert, tmp_path, lines, lost, has_files):
    assert convert(listen(lines), f"--vip={VIP}", f"--local-files={tmp_path}").noted("lost") == lost
    assert (tmp_path / "etc").exists() == has_files


def test_the_advice_for_two_families_leads_to_a_result(convert):
    text = f"listen a\n bind {VIP}:80\n bind 2001:db8::80:80\n server a 192.0.2.4:80\n"
    flag = re.search(r"Give --host (\S+)ADDRESS", convert.refusal(text))[1]
    assert [[backend["target_address"] for backend in record["backends"]]
            for record in convert(text, f"--host={flag}2001:db8::4").records] == [
                ["192.0.2.4"], ["2001:db8::4"]]


@pytest.mark.parametrize("text, n", (
    (listen(), 0), (listen("maxconn 9", "maxconn 9"), 1), (listen("", "send-proxy"), 1),
    (listen() + "listen page\n bind :9000\n stats enable", 1),
    (listen() + listen("mode http", port=443) + "listen page\n bind :9000\n stats enable", 0)),
    ids=range(5))
def test_the_summary_names_what_haproxy_would_keep(convert, text, n):
    assert convert(text, "--accept=send-proxy").output.count("Note: With --keep-haproxy") == n
    kept = convert(text, f"--vip={VIP}", "--keep-haproxy")
    assert kept.noted("lost") == [] and "Note: With --keep-haproxy" not in kept.output


def test_what_ends_with_haproxy_and_what_it_keeps(convert):
    text = "defaults\n timeout connect 5s\nlisten page\n bind :9000\n stats enable\n" + listen()
    result = convert(text)
    assert "f0:3-5: lost: listen: This statistics page ends" in result.output
    assert "timeout connect" in result.noted("needless")
    result = convert(text + listen("mode http", port=443))
    assert "f0:3-5: stays: listen: This statistics page" in result.output
    assert "defaults" in result.noted("stays") and "timeout connect" not in result.noted("needless")


@pytest.mark.parametrize("options, verdict", (("check", "needless"), ("", "note")))
def test_only_a_check_ends_the_wait_for_a_silent_server(convert, options, verdict):
    text = f"listen a\n bind {VIP}:80\n timeout connect 5s\n server a 192.0.2.4:80 {options}"
    assert "timeout connect" in convert(text).noted(verdict)


def test_a_proxy_with_statistics_is_no_mere_page(convert):
    text = f"listen a\n bind {VIP}:80\n stats enable\n dispatch 192.0.2.4:80"
    assert convert(text).record["kind"] == "address"


@pytest.mark.parametrize("answers, ports", (
    ("3=true 4=true", "80 81 82"), ("3=true 4=false", "80 82"), ("3=false 8=true", "80 83"),
    ("3=false 8=false", "80 84")))
def test_conditions(convert, answers, ports):
    text = listen(".if a; .if b; bind :81; .endif; bind :82; .elif c; bind :83; .else; bind :84;"
                  ".notice d; .endif")
    flags = [f"--define=f0:{answer}" for answer in answers.split()]
    result = convert(text, f"--vip={VIP}", *flags)
    assert [port["listen_port"] for port in result.record["ports"]] == ports.split()
    assert result.noted("needless").count(".if") == 5 - len(ports.split())


def test_open_conditions(convert):
    flag = "--define=f0:3=false"
    assert "f0:18: The .if lacks its .endif" in convert.refusal(listen(".if a;" * 16), flag)
    assert "f0:19: Conditions are nested more" in convert.refusal(listen(".if a;" * 17), flag)


def test_a_bound_address_may_be_that_of_the_machine(convert):
    assert convert(listen() + listen(port=81)).output.count(f"--host {VIP}=VIP") == 1
    for fact in f"--vip={VIP}", f"--host={VIP}=192.0.2.81", INSTANCE % "":
        assert "--host" not in convert(listen(), fact).output


def test_a_server_stays_when_the_frontend_of_its_machine_moves(convert):
    record = convert(listen(port=81, host="192.0.2.4"), f"--host=192.0.2.4={VIP}").record
    assert (record["listen_address"], record["backends"][0]["target_address"]) == (VIP, "192.0.2.4")


def test_a_server_on_loopback_can_stay_with_haproxy(convert):
    text = listen("server own 127.0.0.1:81")
    assert "--keep-haproxy" in convert.refusal(text)
    assert convert(text, "--keep-haproxy").record["kind"] == "address"


def test_a_probe_that_only_connects_ignores_timeout_check(convert):
    result = convert(listen("timeout check 10s"))
    assert result.config == CHECKED
    assert "needless: timeout check: A probe that only connects" in result.output


@pytest.mark.parametrize("lines, options", (
    ("balance uri", ""), ("balance hdr(host)", ""), ("tcp-check expect string a", ""),
    ("stick-table type ip size 9k; stick match src", ""), ("balance static-rr", "slowstart 9s"),
    ("stick-table type ip size 9k; stick store-request src", ""), ("maxconn 0", "maxconn 0"),
    ("", "on-marked-up shutdown-backup-sessions"), ("", "resolvers site"), ("option tcplog", ""),
    ("default_backend b; backend b; maxconn 9; option clitcpka", "")))
def test_what_haproxy_ignores_is_ignored(convert, lines, options):
    result = convert(listen(lines, options, 3306), f"--vip={VIP}")
    assert result.config == CHECKED
    assert result.noted("lost") == convert(listen(port=3306), f"--vip={VIP}").noted("lost")


@pytest.mark.parametrize("before, lines, options, keyword, verdict", (
    ("global; log /dev/log local0", "log global; option tcplog", "", "option tcplog", "lost"),
    ("defaults; log stdout local0 info", "log-format %ci", "", "log-format", "lost"),
    ("global; log /dev/log local0 notice", "log global; option tcplog", "", "option tcplog",
     "needless"),
    ("defaults; log stdout local0", "no log; option tcplog", "", "option tcplog", "needless"),
    ("global; log /dev/log local0", "log global", "", "log", "lost"),
    ("global; maxconn 999", "", "", "maxconn", "lost"),
    ("global; maxconn 1000", "", "", "maxconn", "note"),
    ("defaults; maxconn 1000", "", "", "maxconn", "note"),
    ("global; maxsessrate 9", "", "", "maxsessrate", "lost"),
    ("", "maxconn 1000", "", "maxconn", "lost"),
    ("", "option tcpka; timeout client 2h", "", "option tcpka", "note"),
    ("", "option tcpka; timeout client 3h", "", "option tcpka", "lost"),
    ("", "option srvtcpka; timeout client 2h; srvtcpka-idle 9s", "", "option srvtcpka", "lost"),
    ("", "option tcpka", "", "option tcpka", "lost"),
    ("", "option independent-streams", "", "option independent-streams", "lost"),
    ("", "", "slowstart 2h", "slowstart", "lost"),
    ("", "option httpchk", "", "option httpchk", "lost"),
    ("", "option httpchk", "port 9200", "option httpchk", "note"),
    ("", "option httpchk HEAD /", "", "option httpchk", "note"),
    ("", "option httpchk GET / HTTP/1.1 a", "check-ssl check-sni b", "check-ssl", "lost"),
    ("", "option mysql-check user a post-80", "", "option mysql-check", "lost"),
))
def test_the_verdict_follows_the_effect(convert, before, lines, options, keyword, verdict):
    result = convert(before.replace(";", "\n") + "\n" + listen(lines, options))
    assert [name for name in ("needless", "note", "lost")
            if keyword in result.noted(name)] == [verdict]


@pytest.mark.parametrize("lines, note", (
    ("timeout client 9h; timeout server 3h", "timeout server: The nodes round "
     "traffic.idle_timeout up to 14400 s."),
    ("timeout client 20d", "timeout client: traffic.idle_timeout gets its highest value"),
    ("timeout tunnel 1h", "timeout tunnel: At the timeout, both ends get a reset"),
    ("stick-table type ip size 9k expire 20m; stick on src",
     "stick-table: The nodes round traffic.affinity_timeout up to 1800 s."),
    ("", "listen: It has no timeout, but a silent connection is reset after 5 days."),
    ("", "listen: Connections go to the servers at random"),
    ("balance leastconn", "listen: Least connections are approximate"),
))
def test_small_differences_are_noted(convert, lines, note):
    assert f": note: {note}" in convert(listen(lines)).output


def test_a_server_that_waits_for_an_operator_keeps_its_count_to_itself(convert):
    def servers(rise):
        return (f"listen a\n bind {VIP}:80\n server a 192.0.2.4 check rise {rise}\n"
                "server b 192.0.2.5 check backup\n")
    assert convert.unsafe("check", servers(102)).config == CHECKED
    assert ("f0:3: lost: server: It gets healthcheck.success_count=2 from another server, instead "
            "of 101.") in convert(servers(101)).output


def test_a_name_that_haproxy_follows_is_a_loss(convert):
    for option, is_lost in ("", False), ("resolvers site", True):
        result = convert(listen(f"server c db.invalid:80 check {option}"),
                         "--host=db.invalid=192.0.2.6")
        assert ("resolvers" in result.noted("lost")) == is_lost


@pytest.mark.parametrize("bind, mode, verdicts", (
    ("*:8443", "http", ["stays"]), (":::8000-9000", "http", ["stays"]), ("*:8443", "tcp", ["note"]),
    ("192.0.2.11:8443", "tcp", ["stays"]), (f"{VIP}:8443", "http", []),
    ("127.0.0.1:8443", "http", []), ("*:8444", "http", [])))
def test_the_port_of_the_cluster_is_named(convert, bind, mode, verdicts):
    result = convert(INSTANCE % "", f"listen a\n bind {bind}\n mode {mode}\n server a 192.0.2.4")
    assert re.findall(r"f1:2: (\w+): bind: .*`lbctl cluster enable NAME ADDRESS:8444`",
                      result.output) == verdicts


@pytest.mark.parametrize("more", ("", "virtual_ipaddress { 192.0.2.81 }"))
def test_a_wildcard_beside_keepalived_is_no_loss(convert, more):
    result = convert(INSTANCE % more, listen(host="*"))
    assert result.noted("lost") == []
    assert result.output.count("note: bind: keepalived's VIPs get this port") == 1


def test_a_loss_of_several_statements_is_printed_once(convert):
    result = convert("".join(listen(host="*", port=port) for port in (80, 81, 82)), f"--vip={VIP}")
    assert re.findall(r"# (\S+) lost: bind: .*VIP\. (.*)", result.output) == [
        ("f0:2:", "Also at f0:7, 12.")]


def test_the_vip_of_a_wildcard_can_be_named(convert):
    assert "--host 0.0.0.0=VIP" in convert(listen(host="*"), f"--vip={VIP}").output
    result = convert(listen(host="*"), f"--host=0.0.0.0={VIP}")
    assert result.record["listen_address"] == VIP and "bind" not in result.noted("lost")


@pytest.mark.parametrize("method", ("first", "leastconn", "source"))
def test_a_primary_leaves_the_method_no_choice(convert, method):
    result = convert(listen(f"balance {method}; option httpchk GET /primary", "port 8008"))
    assert result.config == CHECKED | http(port=8008, http_path="/primary") | ROLE | SINGLE
    assert "balance" not in result.noted("lost")


def test_two_nodes_may_list_their_servers_in_another_order(convert):
    def files(method, *orders):
        return (f"listen a\n bind {VIP}:80\n balance {method}\n" + "".join(
            f"server s{i} 192.0.2.{i} check\n" for i in order) for order in orders)
    assert len(convert(*files("leastconn", "456", "645")).record["backends"]) == 3
    convert.unsafe("service", *files("leastconn", "445", "554"))
    convert.unsafe("service", *files("first", "456", "645"))


def database(host, port, first, second):
    return (f"listen p{port}; bind {host}:{port}; stick-table type ip size 1; stick on dst;"
            f" server db{first} 192.0.2.{first}:{port} check;"
            f" server db{second} 192.0.2.{second}:{port} check backup;").replace(";", "\n")


def test_single_target_ports_of_one_vip_would_share_a_server(convert):
    convert.unsafe("balance", database(VIP, 3306, 4, 5) + database(VIP, 3307, 5, 4))
    for option in ("disabled", "weight 0"):
        second = database(VIP, 3307, 4, 5).replace("check\n", f"check {option}\n")
        convert.unsafe("balance", database(VIP, 3306, 4, 5) + second)
        convert.unsafe("balance", database(VIP, 3306, 4, 5) + second.replace("backup", ""))
    assert "listen" in convert(database(VIP, 3306, 4, 5) + database(VIP, 3307, 4, 5)).noted("lost")
    assert "listen" not in convert(database(VIP, 3306, 4, 5)
                                   + database(VIP, 3307, 4, 6)).noted("lost")


def test_single_target_ports_of_tied_vips_get_different_names(convert):
    other = "192.0.2.81"
    result = convert(INSTANCE.replace(VIP, f"{VIP}\n{other}") % "",
                     database(VIP, 3306, 4, 5) + database(other, 3307, 5, 4))
    assert result.records[1]["config"]["traffic.with"] == VIP
    assert [[each["name"] for each in record["backends"]] for record in result.records] == [
        ["db4", "db5"], [f"db5-for-{other}", f"db4-for-{other}"]]


@pytest.mark.parametrize("ours, theirs", [(81, 82), (82, 81)])
def test_a_backend_section_gets_its_names_in_each_group_of_vips(convert, ours, theirs):
    """The section serves a VIP that is alone, and one that is tied to that of another database."""
    shared = database(VIP, 3306, 4, 5).replace("bind", f"bind 192.0.2.{ours}:3306\n bind")
    result = convert(INSTANCE % "" + INSTANCE.replace(" A ", " B ").replace(
        VIP, "192.0.2.81\n192.0.2.82") % "", shared + database(f"192.0.2.{theirs}", 3307, 5, 4),
        "--accept=balance")
    assert [sorted(each["name"] for each in record["backends"]) for record in result.records] == [
        ["db4", "db5"], ["db4", "db5"], ["db4-for-192.0.2.82", "db5-for-192.0.2.82"]]


@pytest.mark.parametrize("hosts", [(80, 80, 80), (80, 81, 81)])
def test_a_tied_vip_follows_the_port_with_its_own_backend_section(convert, hosts):
    """Three databases have servers with the same names. The last one has a second VIP."""
    sections = [re.sub(r"db\d (\S+ check backup)?", lambda m: f"two {m[1]}" if m[1] else "one ",
                       database(f"192.0.2.{host}", 3306 + i, 4 + 2 * i, 5 + 2 * i))
                for i, host in enumerate(hosts)]
    sections[2] = sections[2].replace("bind", "bind 192.0.2.82:3308\n bind")
    result = convert(INSTANCE.replace(VIP, f"{VIP}\n192.0.2.81\n192.0.2.82") % "",
                     "".join(sections), "--accept=balance")
    names = [tuple(port["target_backend"])
             for record in result.records for port in record.get("ports", [])]
    assert len(names) == 4 and len(set(names)) == 3 and names[2] == names[3], names
