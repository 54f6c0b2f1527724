"""What the tests of HTTPS share: members that listen, certificates, and clients that show them.

    with https_cluster(3) as cluster:
        alice = make_certificate(cluster.folder, "alice")
        trust(cluster.members[0], alice)
        Remote(cluster.members[1], alice).call("GET", "/1.0/projects")
"""
import contextlib
import hashlib
import http.client
import json
import pathlib
import socket
import ssl
import subprocess

from cluster import CURRENT, LIMIT_S, Failure, Member, running_cluster, wait_for

SERVER_NAME = "lbstate"
P256 = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")


class Certificate:
    """The files CRT and KEY."""

    def __init__(self, folder, name):
        self.name = name
        self.crt = pathlib.Path(folder) / f"{name}.crt"
        self.key = self.crt.with_suffix(".key")

    @property
    def pem(self):
        return self.crt.read_text()

    @property
    def fingerprint(self):
        return fingerprint_of(self.pem)


def fingerprint_of(pem):
    """That of the first certificate in PEM."""
    end = "-----END CERTIFICATE-----"
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(pem.split(end)[0] + end)).hexdigest()


def make_certificate(folder, name, *options, key=P256):
    """OPTIONS are those of `openssl req`, and KEY those after its -newkey."""
    made = Certificate(folder, name)
    subprocess.run(["openssl", "req", "-x509", "-nodes", "-subj", f"/CN={name}", "-days", "30",
                    "-newkey", *key, "-keyout", made.key, "-out", made.crt, *options],
                   check=True, capture_output=True)
    return made


def https_address(member):
    """The member's host, with the port after that of the cluster."""
    host, port = member.address.rsplit(":", 1)
    return f"{host}:{int(port) + 1}"


def set_address(member, address):
    wait_for("the setting", lambda: [member.call(
        "PATCH", "/1.0", {"config": {"core.https_address": address}})])


def await_https(member):
    """Returns when MEMBER listens, as after a restart."""
    wait_for(f"{member.name} to listen", lambda: member.get("/1.0")["environment"]["addresses"])


def enable_https(member):
    set_address(member, https_address(member))
    await_https(member)


def server_certificate(member):
    """As PEM."""
    return member.get("/1.0")["environment"]["certificate"]


def trust(member, certificate, **fields):
    """Makes CERTIFICATE an administrator's, unless FIELDS of /1.0/certificates say otherwise."""
    member.call("POST", "/1.0/certificates", {
        "name": certificate.name, "type": "client", "certificate": certificate.pem, **fields})


@contextlib.contextmanager
def https_cluster(n_members):
    """As running_cluster(), with HTTPS on each member. One member is a single server."""
    with running_cluster(*[CURRENT] * n_members) as cluster:
        for member in cluster.members:
            enable_https(member)
        yield cluster


class Remote(Member):
    """MEMBER as a client with CERTIFICATE, or with none, sees it: send(), request(), call() and
    get() use HTTPS. The client trusts SERVER_PEM, by default what MEMBER shows now."""

    def __init__(self, member, certificate=None, server_pem=None):
        super().__init__(member.name, member.state.parent, https_address(member))
        self.socket = None
        self.context = ssl.create_default_context(cadata=server_pem or server_certificate(member))
        self.context.verify_flags = ssl.VERIFY_X509_PARTIAL_CHAIN
        if certificate:
            self.context.load_cert_chain(certificate.crt, certificate.key)

    def connect_tcp(self):
        host, port = self.address.rsplit(":", 1)
        connection = socket.create_connection((host, int(port)), LIMIT_S)
        # Else a request, and then its body, would each wait for an acknowledgement.
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def connect(self):
        """Returns a socket whose handshake is complete."""
        return self.context.wrap_socket(self.connect_tcp(), server_hostname=SERVER_NAME)

    @contextlib.contextmanager
    def send(self, method, target, body=None, headers=()):
        with contextlib.closing(http.client.HTTPConnection(self.address)) as connection:
            try:
                connection.sock = self.connect()
                connection.request(method, target, None if body is None else json.dumps(body),
                                   dict(headers))
                with connection.getresponse() as response:
                    yield response
            except (OSError, http.client.HTTPException) as failure:
                raise Failure(f"{self.name}: {failure!r}") from failure
