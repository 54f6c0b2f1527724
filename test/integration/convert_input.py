"""The input of `lbctl convert`: files as editors save them, mistakes, and limits."""
import random
import re

import pytest

from cluster import CURRENT, running_cluster
from convert_common import INSTANCE, VIP, Converted, Converter

KEEPALIVED = INSTANCE % " use_vmac # Büro"
HAPROXY = f"listen a\n bind {VIP}:80 # Büro\n server a 192.0.2.4\n"


@pytest.fixture(scope="module")
def convert(keep, tmp_path_factory):
    return Converter(keep(running_cluster(CURRENT)).members[0], tmp_path_factory.mktemp("files"))


@pytest.mark.parametrize("text", (KEEPALIVED, HAPROXY), ids=("keepalived", "haproxy"))
def test_saved_forms_give_the_same_output(convert, text):
    expected = convert(text).output
    for saved in (text.replace("\n", "\r\n"), text.replace("\n", "\r"), text.replace(" ", "\t"),
                  text.replace(" ", "\u00a0"), text.rstrip(), text + "\x1a", text.encode("latin-1"),
                  *(f"\ufeff{text}".encode(name) for name in ("utf-8", "utf-16-le", "utf-16-be"))):
        assert convert.run(saved).stdout == expected, saved
    assert convert.lbctl("convert", "-", stdin=text).stdout == expected.replace("f0:", "-:")


def test_text_stays_text(convert):
    result = convert(HAPROXY + 'a\\nkind:\\x1b\\xff\u2028\n server "-x: \\xff" 192.0.2.5')
    assert result.noted("lost")[-1] == r"a\nkind:\x1b\xff\u2028"
    assert result.record["backends"][1]["name"] == "_x___"


@pytest.mark.parametrize("text, message", (
    ("", "The files have no VIP"),
    ("server {\n}", "f0: The file has no block of keepalived"),
    ("server {\n listen 80; # Web\n}", "f0: This is a file of nginx"),
    ("include /etc/nginx/modules-enabled/*.conf;", "f0: This is a file of nginx"),
    (HAPROXY + "\0", "f0:4: The line has a NUL byte"),
    (HAPROXY + "log 'a", "f0:4: A quote isn't closed"),
    (HAPROXY + ".if defined(A)", "Give --define f0:4=true"),
    (HAPROXY + ".else", "f0:4: The .else follows no .if"),
    (HAPROXY + "bind {{ vip }}:80", "f0:4: This is a template"),
    (HAPROXY + "bind :70000", "f0:4: error: bind: Expected ADDRESS:PORT"),
    (HAPROXY + "server b 192.0.2.256",
     'f0:4: error: server: Expected an address, found "192.0.2.256"'),
    (HAPROXY + "server b [2001:db8::4]:80",
     f"f0:4: error: server: A backend of {VIP} needs the IPv4"),
    (HAPROXY + "timeout client 99999999999999999999d",
     "f0:4: error: timeout client: Expected a time"),
    (HAPROXY + "default_backend b", "f0:4: error: default_backend: No file has the backend b"),
    ("mode tcp\n" + HAPROXY, "f0:1: The line is outside of any section"),
    (INSTANCE % "advert_int 1,5", 'f0:2: error: advert_int: Expected seconds, found "1,5"'),
    (INSTANCE % "vrrp_instance B {", "f0:2: vrrp_instance is inside the block of line 1"),
    (INSTANCE % "~SEQ(A, 3) a", "f0:2: ~SEQ and ~LST aren't supported"),
    (INSTANCE % "$A=$A\na $A", "f0:3: Variables are nested more than 16 deep"),
    ("global_defs {\ninclude f0", "nested more than 16 deep"),
    (INSTANCE % ("$A=" + "a" * 9000 + "\nb $A" * 470), "4 MiB with the values of its variables"),
), ids=lambda value: ascii(value[-20:]))
def test_bad_input_gets_its_line_and_cause(convert, text, message):
    assert message in convert.refusal(text)


@pytest.mark.parametrize("text", (KEEPALIVED, HAPROXY), ids=("keepalived", "haproxy"))
def test_variables_of_a_shell(convert, text):
    def address(variable, *flags):
        return convert(text.replace(VIP, variable), *flags).record["listen_address"]

    for variable in "${IP:-192.0.2.81}", "${IP-192.0.2.81}":
        assert address(variable) == "192.0.2.81"
        assert address(variable, f"--define=IP={VIP}") == VIP
    assert address("${IP:-192.0.2.81}", "--define=IP=") == "192.0.2.81"
    assert address("192.0.2.8${N-1}", "--define=N=") == "192.0.2.8"
    assert address("$NET.80", "--define=NET=192.0.2") == VIP


def test_unreadable_files(convert):
    for path, cause in (("absent", "No such file or directory"), (".", "Is a directory")):
        result = convert.lbctl("convert", path)
        assert (result.returncode, result.stderr) == (1, f"Error: Can't read {path}: {cause}\n")


@pytest.mark.parametrize("flag, code", (
    ("--vip=a", 2), ("--vip=127.0.0.1", 2), ("--accept=acl,all", 2), ("--host=a=b", 2),
    ("--check-port=0", 2), ("--prefer=a=b", 2), ("--source=vip", 2), ("--network=a/b", 2),
    ("--define=a", 2), ("--vip=10.0.0.1", 1), ("--check-port=10.0.0.1=80", 1)))
def test_bad_flags(convert, flag, code):
    assert flag.split("=")[0] in convert.refusal(HAPROXY, flag, code=code)


def random_haproxy(rng):
    """Returns blocks of a head, lines whose order is free, and an end."""
    def some(*choices):
        return rng.choice(("", *choices))

    def server(i):
        return " ".join((
            f"server s{i} 192.0.2.{i}:80", rng.choice(("check",) * 5 + ("",)),
            some("inter 1s", "inter 9s fastinter 1s"), some("rise 1", "rise 9999999"),
            some("fall 5"), some("", "port 81"), some("slowstart 9s", "slowstart 30s"),
            some("on-marked-down shutdown-sessions"), some("maxconn 0", "maxconn 9"),
            some("", "", "source 0.0.0.0 usesrc clientip"), some("", "backup")))

    mode = some("", "", "mode http")
    return [(f"listen p{port}", [
        f"bind {VIP}:{port}", "option allbackups", mode, some("option httpchk GET /up"),
        some("balance source", "balance leastconn"), some("timeout check 3s"),
        some("timeout client 25s", "timeout client 1h"), some("timeout server 50s"),
        some(*(f"stick-table type ip size 9k expire {t}\nstick on src" for t in ("9s", "1h"))),
        *map(server, range(4, rng.randint(6, 9)))], "") for port in (80, 443, 3306)]


def random_keepalived(rng):
    def some(*choices):
        return rng.choice(("", *choices))

    def server(i):
        checkers = rng.sample(("TCP_CHECK { retry 3 }", "TCP_CHECK { connect_port 81 }",
                               "HTTP_GET { url { path /up } }"), rng.randint(0, 2))
        return (f"real_server 192.0.2.{i} 80 {{", [
            *checkers, some("delay_loop 3", "delay_loop 9"), some("connect_timeout 2"),
            some("inhibit_on_failure"), some("alpha"), some("", "", "lvs_method DR")], "}")

    return [(f"virtual_server {VIP} {port} {{", [
        "protocol TCP", some("lb_algo rr", "lb_algo sh"), some("", "lb_kind DR"),
        some("persistence_timeout 50", "persistence_timeout 700"), some("sorry_server 192.0.2.3"),
        *map(server, range(4, rng.randint(6, 9)))], "}") for port in (80, 443, 3306)]


def shuffled(items, rng):
    return "\n".join(item if isinstance(item, str)
                     else f"{item[0]}\n{shuffled(item[1], rng)}\n{item[2]}"
                     for item in rng.sample(items, len(items)))


def meaning(result, text):
    """Leaves out orders, the names of backends, and the places of notes that are given once."""
    config = dict(result.config)
    config["traffic.ports"] = sorted(config.get("traffic.ports", "").split(","))
    backends = {backend.pop("name"): backend for backend in result.record.get("backends", ())}
    ports = {port["listen_port"]: sorted(repr(backends[name]) for name in port["target_backend"])
             for port in result.record.get("ports", ())}
    notes = re.findall(r"(?m)^# f0:(\S+): (lost|note): [^:]*: (.*?)(?: Also at f0:(.*))?$",
                       result.output)
    return config, ports, {
        (line if note.startswith(("It gets", "A port has")) else "",
         verdict, re.sub(r"line \d+", "", note)) for place, verdict, note, repeats in notes
        for first, last in re.findall(r"(\d+)-?(\d*)", f"{place} {repeats}")
        for line in text.split("\n")[int(first) - 1:int(last or first)]}


@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("make", (random_haproxy, random_keepalived))
def test_the_order_of_lines_and_sections_changes_nothing(convert, make, seed):
    rng = random.Random(seed)
    blocks = make(rng)
    meanings = []
    for _ in range(4):
        text = shuffled(blocks, rng)
        result = convert.run(text, f"--vip={VIP}", "--source=node",
                             "--accept=check,forwarding,limit")
        assert result.returncode == 0, result.stderr
        meanings.append(meaning(Converted(result), text))
        assert meanings[-1] == meanings[0], text


def lines(form, n):
    return "".join(form.format(i=i, next=i + 1, ip=f"{i // 256}.{i % 256}") + "\n"
                   for i in range(n))


def balanced(n_ports, n_servers):
    binds = [f" 10.1.0.{i // 64} {i + 100}\n" for i in range(n_ports)]
    return "".join(f"virtual_server_group G{k} {{\n{''.join(binds[k::2])}}}\n"
                   f"virtual_server group G{k} {{ protocol TCP\n lb_kind DR\n"
                   + lines("real_server 10.2.{ip}", n_servers) + "}\n" for k in (0, 1))


@pytest.mark.parametrize("limit, make, message", (
    (4 << 20, lambda n: (INSTANCE % "" + ("#" * 999 + "\n") * 4200)[:n], "larger than 4 MiB"),
    (16384, lambda n: HAPROXY + "#" * n, "f0:4: The line is longer than 16384 bytes"),
    (256, lambda n: HAPROXY + "log " * n, "f0:4: The line has more than 256 words"),
    (4096, lambda n: HAPROXY + "global\n" + "mode\n" * n, "more than 4096 statements"),
    (100000, lambda n: INSTANCE % "" + ("a {\n" + "group\n" * 3999 + "}\n") * 24
     + "group\n" * (n - 96003),
     "more than 100000 statements"),
    (16, lambda n: KEEPALIVED + "a { " * n + "} " * n, "Blocks are nested more than 16 deep"),
    (16, lambda n: HAPROXY + "defaults d0\n" + lines("defaults d{next} from d{i}", n),
     "more than 16 deep"),
    (16, lambda n: INSTANCE % "" * n, "More than 16 instances have the address"),
    (64, lambda n: INSTANCE % ("track_interface { a }\n" * n), "tracks more than 64"),
    (1024, lambda n: KEEPALIVED + "include f1\n" * (n - 2), "more than 1024 files"),
    (1024, lambda n: HAPROXY + lines("bind 10.1.{ip}:80", n - 1), "more than 1024 VIPs"),
    (256, lambda n: INSTANCE % lines("virtual_ipaddress {{ 10.1.{ip} }}", n - 1),
     "256 floating addresses"),
    (1024, lambda n: HAPROXY + lines("server s{i} 10.2.{ip}", n - 1), "more than 1024 servers"),
    (1024, lambda n: HAPROXY + lines(f"bind {VIP}:1{{i:04}}", n - 1),
     "would be invalid: Too many ports"),
    (4096, lambda n: balanced(n, 1), "more than 4096 ports"),
    (2048, lambda n: balanced(n, 32), "65536 targets"),
))
def test_limits(convert, limit, make, message):
    result = convert.run(make(limit), "")
    assert result.returncode == 0, result.stderr[-500:]
    assert message in convert.refusal(make(limit + 1), "")


def test_the_depth_of_includes(convert):
    for i in range(17):
        (convert.folder / f"i{i}").write_text(f"include i{i - 1}" if i else INSTANCE % "")
    convert("include i15")
    assert "nested more than 16 deep" in convert.refusal("include i16")


def test_the_number_of_nodes(convert):
    files = [(f"n{i}", HAPROXY) for i in range(17)]
    convert(*files[:16])
    assert "more than 16 nodes" in convert.refusal(*files)
