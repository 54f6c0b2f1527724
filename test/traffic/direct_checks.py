"""One node: the health checks of direct return, which go to the listen address at each backend."""
import contextlib
import re
import socket

import pytest

from direct_health import HASTY, LACKS_ADDRESS, await_reasons, create, targets_of
from direct_lab import await_backends, prepare
from fixture import FAMILIES, running_site
from lab import LIMIT_S, wait_for
from needs import require
from servers import haproxy, make_certificate

# The first SYN, the first segment of a request, and the first answer to it.
LOSSY = """table inet lossy {
    chain input {
        type filter hook input priority 0;
        tcp dport 8080 tcp flags syn numgen inc mod 2 0 drop
        tcp dport 8080 meta length > 580 numgen inc mod 2 0 drop
    }
    chain output {
        type filter hook output priority 0;
        tcp sport 8080 tcp flags & psh != 0 numgen inc mod 2 0 drop
    }
}"""


@pytest.fixture(scope="module")
def shared_site(keep):
    require("haproxy", "openssl")
    site = keep(running_site(1))
    site.add_network()
    return site


@contextlib.contextmanager
def listening(host, address, port):
    with host.make_socket(address) as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.bind((address, port))
        server.listen()
        yield server


def test_each_type_of_check_reaches_a_server_at_the_listen_address(site):
    b1 = site.backends[0]
    certificate = make_certificate(b1, "api", "DNS:api.example")
    (site.lab.folder / "page").write_text("x" * 12000 + "ready")
    tls = {"type": "https", "http_host": "api.example", "tls_ca": certificate.read_text()}
    checks = [(80, {}, "online"),
              (81, {}, "Connection refused"),
              (80, {"type": "http", "expect": "ready"}, "online"),
              (80, {"type": "http", "http_status": "204"}, "HTTP status 200 instead of 204"),
              (443, {**tls, "expect": "ready"}, "online"),
              (443, {**tls, "http_host": "www.example"}, "The certificate isn't for www.example"),
              (80, {"send": f"GET /{'a' * 900} HTTP/1.0\\r\\n\\r\\n", "expect": " 200 "}, "online"),
              (80, {"send": "nonsense\\r\\n\\r\\n", "expect": "ready"}, "Closed")]
    addresses = [(site.free_address(family), *check) for family in FAMILIES for check in checks]
    prepare(b1, *(address for address, *_ in addresses))
    binds = [f"bind {address}:{port} {f'ssl crt {certificate}' * (port == 443)}"
             for address, port, *_ in addresses if port != 81]
    with haproxy(b1, 443, *binds,
                 f"http-request return content-type text/plain file {site.lab.folder}/page"):
        wait_for("all ports", lambda: b1.run("ss", "-Hltn").count("\n") == len(binds) + 1)
        for address, port, config, _ in addresses:
            create(site, [b1], address, port, **config)
        for address, _, _, expected in addresses:
            await_reasons(site, address, expected)


def test_a_probe_survives_losses_and_hears_a_greeting(site):
    b1 = site.backends[0]
    address, greeted = site.free_address("ipv6"), site.free_address()
    prepare(b1, address, greeted)
    b1.run("nft", "-f", "-", stdin=LOSSY)
    create(site, [b1], address, send="x" * 1000 + "\\n", expect="b1 8080")
    with listening(b1, greeted, 25) as server:
        create(site, [b1], greeted, 25, expect="220 ready", interval="100")
        server.settimeout(LIMIT_S)
        with server.accept()[0] as connection:
            connection.sendall(b"220 ready\r\n")
            await_reasons(site, greeted, "online")
    await_reasons(site, address, "online")
    b1.run("nft", "delete", "table", "inet", "lossy")


def test_the_reason_names_what_is_missing(site):
    b1, b2, b3 = site.backends
    for family in FAMILIES:
        address = create(site, site.backends, site.free_address(family), 81, **HASTY)
        prepare(b1, address)
        with listening(b1, address, 81), listening(b2, getattr(b2, family), 81):
            await_reasons(site, address, "online", LACKS_ADDRESS, LACKS_ADDRESS)
            prepare(b2, address)
            await_reasons(site, address, "online", "but only at the listen address", LACKS_ADDRESS)
            prepare(b3, address)
            await_reasons(site, address, "online", "but only at the listen address", "refused")


def test_a_backend_that_routes_the_probe_back_stays_offline(site):
    b1, b2, b3 = site.backends
    addresses = {family: site.free_address(family) for family in FAMILIES}
    prepare(b1, *addresses.values())
    for family, address in addresses.items():
        b3.ip(f"route add {address} via {getattr(b2, family)}")
        create(site, [b1], address, **HASTY)
    for host in b2, b3:
        host.set_forwarding(True)
    for family, address in addresses.items():
        await_backends(site.client, address, b1)
        site.write("PATCH", f"networks/lan/load-balancers/{address}",
                   targets_of(site.backends, family))
    for address in addresses.values():
        await_reasons(site, address, "online", LACKS_ADDRESS, LACKS_ADDRESS)
    for host in b2, b3:
        host.set_forwarding(False)


def test_a_backend_may_route_the_probe_on(site):
    b1, b2, b3 = site.backends
    addresses = {family: site.free_address(family) for family in FAMILIES}
    prepare(b3, *addresses.values())
    for host, gateway in (b1, b2), (b2, b3):
        host.set_forwarding(True)
        host.ip(*(f"route add {address} via {getattr(gateway, family)}"
                  for family, address in addresses.items()))
    for address in addresses.values():
        create(site, [b1], address)
    for address in addresses.values():
        await_reasons(site, address, "online")
        await_backends(site.client, address, b3)
    for host in b1, b2:
        host.set_forwarding(False)


def test_another_port_may_be_at_either_address(site):
    b1, b2, b3 = site.backends
    address = site.free_address()
    prepare(b1, address)
    prepare(b2, address)
    with listening(b1, address, 82), listening(b2, b2.ipv4, 82), listening(b3, b3.ipv4, 82):
        create(site, site.backends, address, port="82", **HASTY)
        await_reasons(site, address, "online", "online", LACKS_ADDRESS)


def test_the_socket_of_the_probes_makes_the_kernel_copy_nothing(site):
    """Newer kernels serve a socket for IPv4 or IPv6 after IP itself."""
    b1 = site.backends[0]
    for family in FAMILIES:
        prepare(b1, address := site.free_address(family))
        await_reasons(site, create(site, [b1], address), "online")
    protocols = {line.split()[3] for line in site.node.run("cat", "/proc/net/packet").splitlines()}
    assert "0806" in protocols and not protocols & {"0800", "86dd"}


def test_a_probe_hears_each_segment_once_on_a_bridge(site):
    """The request acknowledges the SYN-ACK. A probe that heard the SYN-ACK again would send an
    empty segment, too. The server never answers, so nothing else needs one.

    This comes last, because the bridge stays.
    """
    def count(name):
        return int(re.search(r"packets (\d+)", b1.run("nft", "list", "counter", "seen", name))[1])

    b1 = site.backends[0]
    site.node.on(site.front).put_on_bridge()
    prepare(b1, address := site.free_address())
    b1.run("nft", "-f", "-", stdin=f"""table ip seen {{
        counter requests {{}}
        counter empty {{}}
        chain input {{
            type filter hook input priority 0;
            ip daddr {address} tcp flags == psh | ack counter name requests
            ip daddr {address} tcp flags == ack counter name empty
        }}
    }}""")
    with listening(b1, address, 8008):
        create(site, [b1], address, 8008, type="http", timeout="1")
        wait_for("two requests", lambda: count("requests") >= 2)
    assert count("empty") == 0
