#!/usr/bin/env -S python3 -B
"""One node: what direct return needs of a backend, and what is said when it lacks that."""
import contextlib
import socket

from fixture import CHECKED, FAMILIES, backend, case, run_cases, running_site
from lab import Failure, wait_for
from servers import haproxy, make_certificate, require

# A backend without the address is silent, so a probe takes all its time.
HASTY = {"timeout": "1"}
LACKS_ADDRESS = "the backend lacks the listen address"


def create(site, hosts, address, port=8080, **config):
    """CONFIG has the keys after "healthcheck."."""
    family = FAMILIES[":" in address]
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address,
        "config": CHECKED | {"traffic.mode": "direct"} | {
            f"healthcheck.{key}": value for key, value in config.items()},
        "backends": [backend(host, family, "") for host in hosts],
        "ports": [{"protocol": "tcp", "listen_port": str(port),
                   "target_backend": [host.name for host in hosts]}]})
    return address


def put_on_lo(host, *addresses):
    host.sysctl("net.ipv4.conf.all.arp_ignore", 1)
    host.sysctl("net.ipv4.conf.all.arp_announce", 2)
    host.ip(*(f"address add {address} dev lo" for address in addresses))


def await_reasons(site, address, *expected):
    """EXPECTED has a part of each target's reason, or "online", in the order of their addresses."""
    def attempt():
        seen = [target["reason"] or target["status"]
                for target in site.node.records("health").get(address, {}).get("targets", [])]
        if len(seen) != len(expected) or not all(map(str.__contains__, seen, expected)):
            raise Failure(str(seen))
        return True
    wait_for(f"{expected} at {address}", attempt)


@contextlib.contextmanager
def listening(host, address, port):
    with host.make_socket(address) as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.bind((address, port))
        server.listen()
        yield server


@case
def each_type_of_check_reaches_a_server_at_the_listen_address(site):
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
    put_on_lo(b1, *(address for address, *_ in addresses))
    binds = [f"bind {address}:{port} {f'ssl crt {certificate}' * (port == 443)}"
             for address, port, *_ in addresses if port != 81]
    with haproxy(b1, 443, *binds,
                 f"http-request return content-type text/plain file {site.lab.folder}/page"):
        for address, port, config, _ in addresses:
            create(site, [b1], address, port, **config)
        for address, _, _, expected in addresses:
            await_reasons(site, address, expected)


@case
def the_reason_names_what_is_missing(site):
    b1, b2, b3 = site.backends
    for family in FAMILIES:
        address = create(site, site.backends, site.free_address(family), 81, **HASTY)
        put_on_lo(b1, address)
        with listening(b1, address, 81), listening(b2, getattr(b2, family), 81):
            await_reasons(site, address, "online", LACKS_ADDRESS, LACKS_ADDRESS)
            put_on_lo(b2, address)
            await_reasons(site, address, "online", "but only at the listen address", LACKS_ADDRESS)


require("haproxy", "openssl")
with running_site(1) as shared:
    shared.add_network()
    run_cases(shared)
