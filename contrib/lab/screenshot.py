#!/usr/bin/env -S python3 -B
"""Makes doc/web-page.png, the picture of the web page, from three nodes in network namespaces.

    contrib/lab/screenshot.py BUILD [FOLDER]

BUILD has the programs. With FOLDER, it writes further pictures there instead, for looking at a
change: both colour schemes, a phone's width, a dialog, the history, and an outage. It needs root or
a user namespace. The page uses the font of the package fonts-inter, if that is installed.
"""
import pathlib
import signal
import socket
import sys

from browser import Browser, running_browser, start_proxy
from lab import Host, Lab, running_lab, wait_for

TOP = pathlib.Path(__file__).resolve().parents[2]
WIDE = (1120, 850)
PHONE = (390, 1500)
SHOP, DATABASE = "192.0.2.80", "192.0.2.81"
CHECKS = ("healthcheck=true", "healthcheck.interval=1", "healthcheck.failure_count=2")


def listen(lab: Lab, host: Host, port: int) -> socket.socket:
    """The kernel completes the connections, so nobody has to accept them."""
    server = lab.cleanup.enter_context(host.make_socket(host.ipv4))
    server.bind((host.ipv4, port))
    server.listen(4096)
    return server


def connect(lab: Lab, client: Host, address: str, port: int, n: int) -> None:
    def attempt() -> bool:
        connection = lab.cleanup.enter_context(client.make_socket(address))
        connection.settimeout(1)
        return connection.connect_ex((address, port)) == 0

    for _ in range(n):
        wait_for(f"a connection to {address}", attempt)


def build_site(lab: Lab) -> None:
    """Leaves a shop with an offline and a draining backend, a database, and two more addresses."""
    lbctl = lab.add_cluster(3)[0].lbctl
    client = lab.add_host("client", 100)
    lbctl("network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.80/28")
    lab.await_serving()
    servers = {}
    for address, description, port, target_port, first, names in (
            (SHOP, "Web shop", 443, 8443, 21, ("web1", "web2", "web3", "web4")),
            (DATABASE, "PostgreSQL", 5432, 5432, 31, ("db1", "db2"))):
        hosts = [lab.add_host(name, first + i) for i, name in enumerate(names)]
        servers.update({host.name: listen(lab, host, target_port) for host in hosts})
        lab.nodes[0].request("POST", "/2.0/networks/lan/load-balancers", {
            "listen_address": address, "description": description,
            "backends": [{"name": host.name, "target_address": host.ipv4,
                          "target_port": str(target_port)} for host in hosts],
            "ports": [{"protocol": "tcp", "listen_port": str(port), "target_backend": names}]})
        lbctl("lb", "set", "lan", address, *CHECKS)
    lbctl("address", "create", "lan", "192.0.2.82", "--description", "HAProxy")
    lbctl("forward", "create", "lan", "192.0.2.83", "target_address=192.0.2.31",
          "--description", "Maintenance access")
    lbctl("lb", "backend", "backup", "lan", DATABASE, "db2", "true")
    lbctl("lb", "backend", "weight", "lan", SHOP, "web1", 2)
    servers["web3"].close()
    connect(lab, client, SHOP, 443, 180)
    connect(lab, client, DATABASE, 5432, 24)
    lbctl("lb", "backend", "drain", "lan", SHOP, "web4")
    connect(lab, client, SHOP, 443, 150)


def take_more(lab: Lab, browser: Browser, folder: pathlib.Path) -> None:
    def take(name: str) -> None:
        for label, (width, height), scheme in (("light", WIDE, "light"), ("dark", WIDE, "dark"),
                                               ("phone", PHONE, "light")):
            browser.set_screen(width, height, scheme)
            browser.screenshot(folder / f"{name}-{label}.png")

    take("status")
    browser.click("[aria-label^='Weight: web1']")
    take("dialog")
    browser.press("Escape")
    browser.click("#tabs a:last-child")
    browser.await_text("#list", "backends[web4].state")
    take("history")
    browser.click("#tabs a")
    lab.nodes[2].traffic.stop(signal.SIGKILL)
    lab.nodes[2].store.stop(signal.SIGKILL)
    for name in ("db1", "db2"):
        wait_for("a write", lambda: [lab.nodes[0].lbctl("lb", "backend", "drain", "lan",
                                                        DATABASE, name)])
    browser.await_text("#problems", "no usable backend", "n3")
    take("outage")
    lab.nodes[0].store.stop(signal.SIGKILL)
    browser.await_text("#stale", "Trying again")
    take("stale")


def main(build: str, folder: str = "") -> None:
    with running_lab(build) as lab:
        build_site(lab)
        node = lab.nodes[0]
        _, link = start_proxy(node, "ui", lab.build / "lbctl", "--socket", node.socket, "ui")
        with running_browser(node) as browser:
            browser.set_screen(*WIDE)
            browser.open(link)
            browser.await_text("tr", "web3", "Connection refused")
            browser.await_text("tr:not(:has(.open .muted))", "web1")
            browser.await_text("tr:not(:has(.open .muted))", "db1")
            browser.await_text("button", "Drain")
            browser.await_text("#problems", "All addresses are served")
            if folder:
                take_more(lab, browser, pathlib.Path(folder))
            else:
                browser.screenshot(TOP / "doc/web-page.png")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])
