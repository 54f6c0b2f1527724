"""HTTPS health checks of many targets, beside HAProxy's: the part checks."""
import dataclasses
import os
import pathlib
import time
import unittest.mock
from collections.abc import Iterable

from balancers import BACKENDS, PORT, RECORDS, Lan, Lbtraffic, listen_address, new_lab
from lab import Host, Lab, Process, wait_for
from report import markdown
from systems import NODES

TARGETS = [str(BACKENDS[number]) for number in range(1, 1001)]
TLS_PORT = 8443
NAME = "backend.example"
RATE_MIN = 950  # Probes a second. With fewer, the targets aren't checked each second.


@dataclasses.dataclass
class Figures:
    probes: float  # A second.
    cpu: float  # Processors.
    offline: int = 0
    moves: int | None = None


def start_server(lan: Lan) -> pathlib.Path:
    """Answers for all targets. Returns the certificate, which is its own CA."""
    certificate = lan.lab.folder / "backend.pem"
    lan.server.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                   "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={NAME}", "-addext",
                   f"subjectAltName=DNS:{NAME}", "-out", certificate, "-keyout",
                   f"{certificate}.key")
    config = lan.lab.folder / "server.cfg"
    config.write_text("\n".join([
        "global", "maxconn 4096", "frontend web", "mode http", "timeout client 50s",
        f"bind :{TLS_PORT} ssl crt {certificate}", "http-request return status 200", ""]))
    lan.server.spawn("https", "haproxy", "-db", "-f", config)
    wait_for("the HTTPS server", lambda: lan.server.run("ss", "-Hltn", f"sport = {TLS_PORT}"))
    return certificate


def read_tcp_counter(host: Host, name: str) -> int:
    names, values = (line.split() for line in host.run("cat", "/proc/net/snmp").splitlines()
                     if line.startswith("Tcp:"))
    return int(values[names.index(name)])


def count_accepted(lan: Lan) -> int:
    return read_tcp_counter(lan.server, "PassiveOpens")


def cpu_seconds(process: Process) -> float:
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rsplit(")")[-1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def observe(lan: Lan, checker: Process, seconds: int) -> Figures:
    wait_for("the first probes", lambda: count_accepted(lan) >= 3 * len(TARGETS), 0.5)
    begin, accepted, used = time.monotonic(), count_accepted(lan), cpu_seconds(checker)
    time.sleep(seconds)
    accepted, used = count_accepted(lan) - accepted, cpu_seconds(checker) - used
    duration = time.monotonic() - begin
    return Figures(accepted / duration, used / duration)


def count_in(logs: Iterable[pathlib.Path], text: str) -> int:
    return sum(log.read_text().count(text) for log in logs)


def measure_ours(lab: Lab, seconds: int) -> Figures:
    lan = Lbtraffic(lab, len(NODES))
    certificate = start_server(lan)
    for node in lan.nodes:
        node.traffic.start()
    lab.await_serving()
    lan.nodes[0].request("POST", RECORDS, {
        "listen_address": listen_address(1),
        "config": {"healthcheck": "true", "healthcheck.interval": "1", "healthcheck.type": "https",
                   "healthcheck.http_host": NAME, "healthcheck.tls_ca": certificate.read_text()},
        "backends": [{"name": target, "target_address": target, "target_port": str(TLS_PORT)}
                     for target in TARGETS],
        "ports": [{"protocol": "tcp", "listen_port": str(PORT), "target_backend": TARGETS}]})
    holder = lab.holder(listen_address(1), lan.nodes[0])
    assert holder.traffic.process
    figures = observe(lan, holder.traffic.process, seconds)
    logs = [node.traffic.log for node in lan.nodes]
    figures.offline = count_in(logs, "A target is offline")
    figures.moves = count_in(logs, '"Holding addresses","addresses":1,') - 1
    assert figures.moves >= 0, "no log names a holder"
    return figures


def measure_haproxy(lab: Lab, seconds: int) -> Figures:
    lan = Lan(lab)
    certificate = start_server(lan)
    node = lab.add_host("n1", 11)
    lan.prepare(node)
    config = lab.folder / "haproxy.cfg"
    config.write_text("\n".join([
        "global", "maxconn 4096", "listen lb", "mode tcp", f"bind :{PORT}", "timeout connect 5s",
        "timeout client 50s", "timeout server 50s", "timeout check 30s", "option httpchk",
        f"default-server check check-ssl inter 1s check-sni {NAME} verify required "
        f"ca-file {certificate}",
        *(f"server {target} {target}:{TLS_PORT}" for target in TARGETS), ""]))
    figures = observe(lan, node.spawn("haproxy", "haproxy", "-db", "-f", config), seconds)
    figures.offline = count_in([node.log("haproxy")], " is DOWN")
    return figures


def measure(directory: str, build: str, seconds: int) -> str:
    """One system runs at a time. Returns Markdown."""
    # The key exchange that a machine's openssl.cnf prefers can cost nine times as much.
    with unittest.mock.patch.dict(os.environ, OPENSSL_CONF=os.devnull):
        with new_lab(directory, build) as lab:
            ours = measure_ours(lab, seconds)
        with new_lab(directory, build) as lab:
            systems = [ours, measure_haproxy(lab, seconds)]
    rows = [["", "lbstate", "HAProxy", "goal", "reached"],
            ["probes a second", *(f"{of.probes:,.0f}" for of in systems), f"at least {RATE_MIN}",
             "yes" if ours.probes >= RATE_MIN else "no"],
            ["processors used", *(f"{of.cpu:.2f}" for of in systems), "", ""],
            ["CPU time of a probe", *(f"{1000 * of.cpu / of.probes:.2f} ms" for of in systems),
             "", ""],
            ["targets taken offline", *(str(of.offline) for of in systems), "0",
             "no" if ours.offline else "yes"],
            ["moves of the address", str(ours.moves), "-", "0", "no" if ours.moves else "yes"]]
    return (f"## {len(TARGETS):,} targets with an HTTPS check each second, for {seconds} s\n\n"
            "All processes have OpenSSL's built-in defaults, not the machine's openssl.cnf.\n\n"
            f"{markdown(rows)}")
