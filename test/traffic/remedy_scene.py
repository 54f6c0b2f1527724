"""The node on which remedies.py follows each remedy, and what a neighbour can reach there."""
import concurrent.futures
import contextlib
import itertools
import re
import shutil
import socket

import direct_lab
from fixture import FAMILIES
from ipv6_forwarding import HIDE, PER_INTERFACE, SILENCE_S
from lab import wait_for
from passage import knock
from peers import ATTEMPT_S, UDP, Server, ask, outcome

NODE_SOURCE = {"traffic.source": "node"}
CLOSED_PORTS = 23, 80, 2222, 2223, 8080
BIND = 'mount --bind -o ro "$0" "$1" && shift && exec "$@"'
WALL = """table inet wall {
    chain input {
        type filter hook input priority 0; policy drop;
        ct state established,related accept
        iif lo accept
        meta l4proto { icmp, icmpv6 } accept
        tcp dport 8443 accept
    }
    chain forward {
        type filter hook forward priority 0; policy accept;
        tcp dport 25 drop
    }
}
"""
# Another program translates a port, and the firewall keeps that port closed.
OTHER_NAT = """table inet other {
    chain prerouting {
        type nat hook prerouting priority dstnat;
        tcp dport 2222 redirect to :23
    }
}
"""


class Scene(contextlib.ExitStack):
    """The client of the site is also the neighbour that must stay outside."""

    def __init__(self, site):
        super().__init__()
        self.site, self.node, self.b1 = site, site.node, site.backends[0]
        self.clients = []  # Each is a host, a listen address, a port, and a source or None.
        self.etc = site.lab.folder / "etc"  # `lbtrafficd --check` sees it as /etc.
        self.settings = self.etc / "sysctl.d"
        self.settings.mkdir(parents=True)
        for name in "ld.so.cache", "protocols":
            shutil.copy(f"/etc/{name}", self.etc)
        self.check_wrapper, self.check_options = [], []
        for port in 23, 80, 8080:
            self.enter_context(Server(self.node, port))
        self.sink = self.enter_context(self.b1.make_socket("::", UDP))
        self.sink.bind(("::", 9))
        for host in self.node, site.client, *site.backends:
            clear_rp_filter(host)
        self.nft(WALL + OTHER_NAT)

    def nft(self, text):
        self.node.run("nft", "-f", "-", stdin=text + "\n")

    def shell(self, script):
        self.site.shell(self.node, script)

    def sysctl(self, *settings):
        self.node.run("sysctl", "-w", *settings)

    def restart(self, *options):
        self.node.traffic.stop()
        self.node.traffic.start(*options)

    def hide_force_forwarding(self):
        traffic = self.node.traffic
        traffic.command = ("unshare", "--mount", "sh", "-c", HIDE, PER_INTERFACE, *traffic.command)
        self.restart()

    def create(self, family="ipv4", host=None, client=None, source=None, config=None):
        address = self.site.create([host or self.b1], family, config=config or NODE_SOURCE)
        self.clients.append((client or self.site.client, address, 80, source))
        return address

    def create_direct(self, family="ipv4", host=None, client=None, source=None):
        address = direct_lab.create(self.site, [host or self.b1], family,
                                    config={"healthcheck": "false"})
        self.clients.append((client or self.site.client, address, direct_lab.PORT, source))
        return address

    def add_host(self, name, number, *links):
        host = self.site.lab.add_router(name, number, *links)
        clear_rp_filter(host)
        return host

    def knock(self):
        for host, address, port, source in self.clients:
            knock(host, address, port=port, source=source)

    def await_served(self):
        for host, address, port, source in self.clients:
            wait_for(f"an answer at {address}", lambda: outcome(
                ask, host, address, port, timeout_s=ATTEMPT_S, source=source) in ("b1", "n1"))

    def read_status(self):
        return [f"{each['code']}: {each['cause']}. {each['remedy']}"
                for each in self.node.request("GET", "/internal/traffic/status")["problems"]]

    def read_check(self):
        return self.node.attempt(
            "unshare", "--mount", "sh", "-c", BIND, self.etc, "/etc", *self.check_wrapper,
            self.site.lab.build / "lbtrafficd", "--check", *self.check_options).stdout.splitlines()

    def read_start(self):
        """Returns why lbtrafficd doesn't start."""
        traffic = self.node.traffic
        return [] if traffic.process else self.node.attempt(*traffic.command).stderr.splitlines()

    def read_setup(self):
        """Returns the node's routes and the other programs' rules."""
        routes = "".join(self.node.run("ip", option, "route") for option in ("-4", "-6"))
        rules = re.sub(r"(?ms)^table \w+ lbstate\w* {.*?^}", "",
                       self.node.run("nft", "--stateless", "--terse", "list ruleset"))
        return set(re.sub(r" expires \S+", "", routes + rules).splitlines())

    def read_rp_filter(self, interface):
        return max(map(int, self.node.run("sysctl", "-n", "net.ipv4.conf.all.rp_filter",
                                          f"net.ipv4.conf.{interface}.rp_filter").split()))

    def find_openings(self):
        """A datagram shows a way into the inner network even if no answer comes back."""
        def is_open(target):
            return outcome(ask, self.site.client, *target, timeout_s=SILENCE_S) in ("b1", "n1")

        def take_datagrams():
            with contextlib.suppress(BlockingIOError):
                return [self.sink.recvfrom(9, socket.MSG_DONTWAIT)]
            return []

        targets = []
        for family in FAMILIES:
            knock(self.site.client, getattr(self.b1, family), UDP, port=9)
            targets += [(getattr(self.b1, family), 8080),
                        *itertools.product([getattr(self.node, family)], CLOSED_PORTS)]
        with concurrent.futures.ThreadPoolExecutor(len(targets)) as pool:
            return [*itertools.compress(targets, pool.map(is_open, targets)), *take_datagrams()]


def clear_rp_filter(host):
    """A new namespace inherits the machine's values."""
    host.run("sh", "-c", "for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$file; done")
