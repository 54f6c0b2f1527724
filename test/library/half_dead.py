"""liblbstate and `lbctl ui` use a remote whose members take connections, but then refuse, close or
are silent. The members are mocks."""
import contextlib
import http.client
import http.server
import json
import os
import socket
import ssl
import subprocess
import tempfile
import threading
import urllib.parse

import pytest

from cluster import CURRENT, LIMIT_S, wait_for
from records import expect
from remote_common import make_certificate

CONNECTIONS = 16  # LBSTATE_CONNECTIONS_DEFAULT


class Handler(http.server.BaseHTTPRequestHandler):
    timeout = LIMIT_S

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path != "/2.0/projects?limit=1":  # The probe of a client on a slow machine.
            self.server.paths.append(self.path)
        if self.server.manner == "silent":
            self.rfile.read()
        elif self.server.manner != "closes":
            status = 503 if self.server.manner == "refuses" else 200
            body = json.dumps({"type": "sync" if status == 200 else "error", "error": "Not ready",
                               "metadata": {}}).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_PATCH = do_GET

    def log_message(self, *_):
        pass


class Mock(http.server.HTTPServer):
    """Takes one request after the other, each on a connection of its own."""
    request_queue_size = 128

    def __init__(self, certificate, manner):
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate.crt, certificate.key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.address = f"127.0.0.1:{self.server_port}"
        self.manner = manner
        self.paths = []
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        if self.manner == "ignores one":
            self.ignored = socket.socket.accept(self.socket)
        self.serve_forever()


def save_remote(certificate, *addresses):
    folder = certificate.crt.parent / "remotes"
    folder.mkdir(exist_ok=True)
    (folder / "r.member").unlink(missing_ok=True)
    (folder / "r.json").write_text(
        json.dumps({"addresses": addresses, "fingerprint": certificate.fingerprint}))


def send(*requests):
    """Returns the results."""
    return subprocess.run(["test/library/requests", "r"], input="\n".join([*requests, "\n"]),
                          stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()[:-1]


@pytest.fixture(scope="module")
def certificate(keep):
    folder = keep(tempfile.TemporaryDirectory())
    for name in ("LBSTATE_PROJECT", "LBSTATE_REMOTE", "LBSTATE_SOCKET"):
        os.environ.pop(name, None)
    os.environ["LBSTATE_CONF"] = folder
    return make_certificate(folder, "client")  # The mocks show it, too.


def test_write_without_key_goes_on_after_503(certificate):
    refusing, good = Mock(certificate, "refuses"), Mock(certificate, "answers")
    save_remote(certificate, refusing.address, good.address)
    expect(send("PATCH /1.0 {}"), ["0 200"])
    expect(good.paths, ["/1.0"])


def test_repeated_request_keeps_its_place(certificate):
    """At the end of a long queue its time would run out, and its key be forgotten."""
    paths = [f"/1.0/networks/n{i}" for i in range(5 * CONNECTIONS)]
    good = Mock(certificate, "answers")
    with socket.socket() as dead:
        dead.bind(("127.0.0.1", 0))
        save_remote(certificate, f"127.0.0.1:{dead.getsockname()[1]}", good.address)
        expect(send(*(f"PATCH {path} {{}}" for path in paths)), ["0 200"] * len(paths))
    assert good.paths.index(paths[0]) < good.paths.index(paths[-1]), good.paths


def test_silent_handshake_is_tried_again(certificate):
    """The only address may be a proxy, which gives the next connection to another member."""
    proxy = Mock(certificate, "ignores one")
    save_remote(certificate, proxy.address)
    expect(send("PATCH /1.0 {}"), ["0 200"])
    expect(proxy.paths, ["/1.0"])


def test_page_leaves_a_member_without_answers(certificate):
    def get(timeout_s):
        """Gives up as the page does."""
        with contextlib.closing(http.client.HTTPConnection(link.netloc, timeout=timeout_s)) as page:
            page.request("GET", "/2.0", headers={"Cookie": cookie})
            with contextlib.suppress(TimeoutError):
                return page.getresponse().status

    for manner in ("closes", "silent"):
        first, second = Mock(certificate, "answers"), Mock(certificate, "answers")
        save_remote(certificate, first.address, second.address)
        with subprocess.Popen([CURRENT.lbctl, "--remote", "r", "ui", "--quiet"], text=True,
                              stdout=subprocess.PIPE) as proxy:
            try:
                link = urllib.parse.urlparse(proxy.stdout.readline().strip())
                cookie = f"lbstate_{link.port}={link.query.split('=')[1]}"
                (second if second.paths else first).manner = manner
                wait_for("the other member", lambda: get(4) == 200)
            finally:
                proxy.terminate()
        expect(proxy.returncode, 0)
