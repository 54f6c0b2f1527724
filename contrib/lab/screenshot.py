#!/usr/bin/env -S python3 -B
"""Makes doc/web-page.png, the picture of the web page, from three nodes in network namespaces.

    contrib/lab/screenshot.py BUILD [FOLDER]

BUILD has the programs. With FOLDER, it writes further pictures there instead, for looking at a
change: a healthy cluster, roles, hosts, dialogs, the history, an outage, folded load balancers,
and a pair with a dead machine. Each is in both colour schemes and in a phone's width.
It needs root or a user namespace.
The page uses the font of the package fonts-inter, if that is installed.
"""
import contextlib
import pathlib
import signal
import socket
import struct
import sys
import threading
from collections.abc import Callable, Iterator

from browser import Browser, running_browser, start_proxy
from lab import Host, Lab, running_lab, wait_for

TOP = pathlib.Path(__file__).resolve().parents[2]
WIDE = (1240, 1068)
PHONE = (390, 1800)
SHOP, DATABASE, API = "192.0.2.80", "192.0.2.81", "192.0.2.84"
CHECKS = {"healthcheck": "true"}
ROLES = {**CHECKS, "healthcheck.role": "true", "healthcheck.port": "8008",
         "healthcheck.interval": "1", "healthcheck.timeout": "2", "healthcheck.failure_count": "2",
         "healthcheck.success_count": "2", "tcp.5000.healthcheck.http_path": "/primary",
         "tcp.5001.healthcheck.http_path": "/replica"}
CLIENT_PAUSE_S = 0.05
RESET_AT_CLOSE = struct.pack("ii", 1, 0)  # No server closes its end of a connection.


class Site:
    """A shop and an API on four hosts, a database with roles, two more addresses, and clients."""

    def __init__(self, lab: Lab, n_nodes: int) -> None:
        self.lab = lab
        self.lbctl = lab.add_cluster(n_nodes)[0].lbctl
        self.client = lab.add_host("client", 100)
        self.servers: dict[str, list[socket.socket]] = {}
        self.lbctl("network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.80/28")
        lab.await_serving()
        webs = [lab.add_host(f"web{i}", 20 + i) for i in (1, 2, 3, 4)]
        databases = [lab.add_host(f"db{i}", 30 + i) for i in (1, 2)]
        for host, role in zip(databases, (b"/primary", b"/replica")):
            self.in_background(tell_role, self.listen(host, 8008), role)
        self.add(SHOP, "Web shop", webs, 8443, [443], CHECKS)
        self.add(DATABASE, "PostgreSQL", databases, 5432, [5000, 5001], ROLES)
        self.add(API, "API", webs[:2], 9000, [80, 443], CHECKS)
        self.lbctl("address", "create", "lan", "192.0.2.82", "--description", "HAProxy")
        self.lbctl("forward", "create", "lan", "192.0.2.83", "target_address=192.0.2.31",
                   "--description", "Maintenance access")
        self.lbctl("lb", "backend", "weight", "lan", SHOP, "web1", 2)

    def listen(self, host: Host, port: int) -> socket.socket:
        """The kernel completes the connections, so nobody has to accept them."""
        server = self.lab.cleanup.enter_context(host.make_socket(host.ipv4))
        server.bind((host.ipv4, port))
        server.listen(4096)
        self.servers.setdefault(host.name, []).append(server)
        return server

    def add(self, address: str, description: str, hosts: list[Host], target_port: int,
            ports: list[int], config: dict[str, str]) -> None:
        for host in hosts:
            self.listen(host, target_port)
        self.lab.nodes[0].request("POST", "/2.0/networks/lan/load-balancers", {
            "listen_address": address, "description": description, "config": config,
            "backends": [{"name": host.name, "target_address": host.ipv4,
                          "target_port": str(target_port)} for host in hosts],
            "ports": [{"protocol": "tcp", "listen_port": str(port),
                       "target_backend": [host.name for host in hosts]} for port in ports]})

    def stop(self, name: str) -> None:
        for server in self.servers[name]:
            server.shutdown(socket.SHUT_RDWR)

    def connect(self, address: str, port: int, n: int) -> None:
        """The connections stay open."""
        def attempt() -> bool:
            connection = self.lab.cleanup.enter_context(self.client.make_socket(address))
            connection.settimeout(1)
            return connection.connect_ex((address, port)) == 0

        for _ in range(n):
            wait_for(f"a connection to {address}", attempt)

    def visit(self, has_ended: threading.Event) -> None:
        while not has_ended.wait(CLIENT_PAUSE_S):
            with self.client.make_socket(SHOP) as connection:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_AT_CLOSE)
                connection.settimeout(0.2)
                connection.connect_ex((SHOP, 443))

    @staticmethod
    def in_background(function: Callable[..., None], *arguments: object) -> None:
        threading.Thread(target=function, args=arguments, daemon=True).start()


def tell_role(server: socket.socket, path: bytes) -> None:
    with contextlib.suppress(OSError):
        while True:
            with server.accept()[0] as connection, contextlib.suppress(OSError):
                status = 200 if path in connection.recv(1000) else 503
                connection.sendall(b"HTTP/1.0 %d X\r\n\r\n" % status)


@contextlib.contextmanager
def open_page(build: str, n_nodes: int) -> Iterator[tuple[Site, Browser]]:
    """Yields a healthy site, and its page."""
    with running_lab(build) as lab:
        site = Site(lab, n_nodes)
        node = lab.nodes[0]
        has_ended = threading.Event()
        site.connect(SHOP, 443, 180)
        site.connect(DATABASE, 5000, 24)
        site.connect(DATABASE, 5001, 9)
        site.in_background(site.visit, has_ended)
        lab.cleanup.callback(has_ended.set)
        _, link = start_proxy(node, "ui", lab.build / "lbctl", "--socket", node.socket, "ui")
        with running_browser(node) as browser:
            browser.set_screen(*WIDE)
            browser.open(link)
            browser.await_text("tr", "db1", "other role")
            browser.await_text("tr", "db2", "other role")
            browser.await_text(".verdict.ok")
            await_rates(browser, "web1", "db1")
            yield site, browser


def await_rates(browser: Browser, *names: str) -> None:
    for name in names:
        browser.await_text("tr:has(.rate):not(:has(.rate .muted))", name)


def service_shop(site: Site, browser: Browser) -> None:
    """One backend fails, and one is draining."""
    site.stop("web3")
    site.lbctl("lb", "backend", "drain", "lan", SHOP, "web4")
    browser.await_text("tr", "web3", "Connection refused")
    wait_for("no new connections to web3 and web4",
             lambda: browser.texts(f"[aria-label='{SHOP}'] .rate")[2:] == ["0", "0"])
    browser.await_text("#problems", "All addresses are served")


def take_calm(browser: Browser, file: pathlib.Path, n_problems: int | None) -> None:
    """Unless N_PROBLEMS is None, it leaves out the further ones of a machine that is slow."""
    def is_calm() -> bool:
        return n_problems is None or (len(browser.texts("#problems li")) == n_problems and
                                      browser.texts("#session .state") == ["Live"])

    def attempt() -> bool:
        if not is_calm():
            return False
        browser.screenshot(file)
        return is_calm()
    wait_for(f"a calm moment for {file.name}", attempt)


def take_more(build: str, folder: pathlib.Path) -> None:
    def take(name: str, n_problems: int | None = None) -> None:
        for label, (width, height), scheme in (("phone", PHONE, "light"), ("dark", WIDE, "dark"),
                                               ("light", WIDE, "light")):
            browser.set_screen(width, height, scheme)
            take_calm(browser, folder / f"{name}-{label}.png", n_problems)

    def take_dialog(name: str, button: str) -> None:
        browser.click(f"[aria-label^='{button}']")
        take(name)
        browser.press("Escape")

    with open_page(build, 3) as (site, browser):
        take("healthy", 0)
        service_shop(site, browser)
        take("status", 1)
        take_dialog("dialog", "Weight: web1")
        browser.click("#tabs a[href*=hosts]")
        await_rates(browser, "192.0.2.21")
        take("hosts", 1)
        take_dialog("host-dialog", "Drain: 192.0.2.31")
        browser.click("#tabs a:last-child")
        browser.await_text("#list", "backends[web4].state")
        take("history")
        browser.click("#tabs a")
        site.stop("db2")
        browser.await_text("#problems", "no usable backend", "192.0.2.32")
        take("dead-replica")
        for i in range(85, 90):
            site.lbctl("lb", "create", "lan", f"192.0.2.{i}", "--port", "tcp:80",
                       "--backend", "192.0.2.21:9000")
        browser.await_text("[aria-label='192.0.2.89'] .fold")
        browser.click("[aria-label='192.0.2.86'] .fold")
        browser.run("scrollTo(0, document.body.scrollHeight)")
        take("folded")
        browser.run("scrollTo(0, 0)")
        site.lab.nodes[0].store.stop(signal.SIGKILL)
        browser.await_text("#stale", "Trying again")
        take("stale")
    with open_page(build, 2) as (site, browser):
        site.lab.nodes[1].traffic.stop(signal.SIGKILL)
        site.lab.nodes[1].store.stop(signal.SIGKILL)
        site.lab.nodes[1].cut_off()
        browser.await_text("#list", "in place of n2")
        site.stop("web3")
        browser.await_text("tr", "web3", "Connection refused")
        await_rates(browser, "web1", "db1")
        take("pair")


def main(build: str, folder: str = "") -> None:
    if folder:
        take_more(build, pathlib.Path(folder))
        return
    with open_page(build, 3) as (site, browser):
        service_shop(site, browser)
        take_calm(browser, TOP / "doc/web-page.png", 1)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])
