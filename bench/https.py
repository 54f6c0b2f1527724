"""The part https: gets and writes over TLS with client certificates, beside etcd."""
import contextlib
import os
import ssl
import subprocess
import urllib.request

from cells import add_rate, warm_up
from goals import in_turns
from report import Results
from systems import NODES, Cluster, Etcd, Lbstate, command, free_ports

# Creates come last: they leave more records in the faster cluster.
CELLS = [("get", 1), ("get", 64), ("update", 64), ("create", 1), ("create", 64)]


def make_certificate(directory: str) -> str:
    """Returns a file with a key and a certificate that signs itself. Clients show it, and so does
    etcd. It has the same kind of key as lbstate's own."""
    path = os.path.join(directory, "client.pem")
    command("openssl", "req", "-x509", "-nodes", "-subj", "/CN=bench", "-newkey", "ec",
            "-pkeyopt", "ec_paramgen_curve:P-256", "-addext", "subjectAltName=IP:127.0.0.1",
            "-keyout", path + ".key", "-out", path + ".crt")
    with open(path, "w") as both, open(path + ".key") as key, open(path + ".crt") as certificate:
        both.write(key.read() + certificate.read())
    return path


class WithCertificate(Cluster):
    """Its load generator shows CERTIFICATE."""

    certificate: str

    def run(self, program: str, *words: str, **options: int) -> "subprocess.Popen[str]":
        return super().run(program, *words, f"--certificate={self.certificate}", **options)


class LbstateHttps(WithCertificate, Lbstate):
    def __init__(self, directory: str, build: str, certificate: str) -> None:
        super().__init__(directory, build)
        self.certificate = certificate
        self.clients = [f"127.0.0.1:{port}" for port in free_ports(len(NODES))]

    def servers(self) -> list[str]:
        return self.clients

    def form(self) -> None:
        super().form()
        for node in NODES:
            self.lbctl("config", "set", f"--target=node{node + 1}",
                       f"core.https_address={self.clients[node]}")
        self.lbctl("trust", "add-certificate", self.certificate + ".crt")


class EtcdHttps(WithCertificate, Etcd):
    def __init__(self, directory: str, build: str, certificate: str) -> None:
        super().__init__(directory, build)
        self.certificate = certificate

    def command_of(self, node: int) -> list[str]:
        url = f"://{self.clients[node]}"
        crt = self.certificate + ".crt"
        return [*(word.replace("http" + url, "https" + url) for word in super().command_of(node)),
                "--cert-file", crt, "--key-file", self.certificate + ".key",
                "--trusted-ca-file", crt, "--client-cert-auth"]

    def metrics(self, node: int) -> bytes:
        context = ssl.create_default_context(cafile=self.certificate + ".crt")
        context.load_cert_chain(self.certificate)
        with urllib.request.urlopen(f"https://{self.clients[node]}/metrics", timeout=10,
                                    context=context) as text:
            return bytes(text.read())


def measure(systems: list[str], directory: str, build: str, turns: int) -> Results:
    kinds = {"lbstate": LbstateHttps, "etcd": EtcdHttps}
    certificate = make_certificate(directory)
    results = Results()
    with contextlib.ExitStack() as stack:
        clusters: list[Cluster] = [stack.enter_context(kinds[name](directory, build, certificate))
                                   for name in systems]
        for cluster in clusters:
            warm_up(cluster)
        for operation, clients in CELLS:
            for cluster in in_turns(clusters, turns):
                figures = (cluster.create(clients=clients, seconds=1) if operation == "create" else
                           cluster.figures(cluster.load(operation, clients=clients, seconds=1)))
                add_rate(cluster, results, (f"https-{operation}", clients), figures)
    return results
