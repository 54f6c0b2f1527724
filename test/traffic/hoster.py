"""Nodes without a shared link, as doc/how-to/hoster.md sets them up, and a mock of the provider."""
import contextlib
import http.server
import json
import re
import signal
import threading
import time

from bgp_lab import await_status, read_status
from fixture import CHECKED, COMMAND_PAUSE_S, Site, await_text, blocks, dropping
from holders import events, translates
from lab import running_lab, wait_for
from needs import require
from peers import Server
from stalls import PAUSED_ENOUGH_S

GUIDE = "doc/how-to/hoster.md"
PROGRAM, FILES, OPTIONS = map("\n".join, blocks(GUIDE, "Install the program"))
NETWORK, MOVE = map("\n".join, blocks(GUIDE, "Declare the network"))
VIP = "198.51.100.80"
PORT = 8000
TAKEN_BACK = "Taking a yielded address back"


class Api(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def respond(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self):
        hoster = self.server.hoster
        if (self.path, self.headers["Authorization"]) != ("/v1/floating_ips", "Bearer TOKEN"):
            return self.respond(401, {})
        self.respond(200, {"floating_ips": [
            {"id": 6, "ip": "198.51.100.8", "server": None},
            {"id": 7, "ip": VIP, "server": hoster.assigned and hoster.assigned.number}]})

    def do_POST(self):
        hoster = self.server.hoster
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        hoster.posts.append(self.path)
        if hoster.is_locked:
            return self.respond(423, {})
        hoster.assigned, = (node for node in hoster.nodes if node.number == body["server"])
        if not hoster.is_slow:
            hoster.apply()
        self.respond(201, {})


class Hoster(Site):
    """The nodes reach only the router. The client and the backend are beyond it."""

    def __init__(self, lab, n_nodes):
        require("curl", "jq")
        super().__init__(lab, n_nodes, default_failover=True)
        outside = lab.add_link("outside")
        self.router = lab.add_router("router", 1, lab.lan, outside)
        self.client = lab.add_host("far", 101, outside)
        self.backend = lab.add_host("server", 102, outside)
        self.servers.append(Server(self.backend, 8080))
        for name in ("all", "eth0"):
            self.router.sysctl(f"net.ipv4.conf.{name}.send_redirects", 0)
        for host in (self.client, self.backend):
            host.route(self.router.on(outside))
        for node in self.nodes:
            node.route(self.router.on(lab.lan))
            node.ip(*(f"route add {other.ipv4} via {self.router.ipv4}" for other in self.nodes
                      if other is not node))
        for node in self.nodes:
            lab.switch.ip(f"link set {node.port} type bridge_slave isolated on")
        self.assigned, self.posts = None, []
        self.is_locked = self.is_slow = False
        with self.router.entered():
            api = http.server.ThreadingHTTPServer((self.router.ipv4, PORT), Api)
        api.hoster = self
        threading.Thread(target=api.serve_forever, daemon=True).start()
        lab.cleanup.callback(api.server_close)
        lab.cleanup.callback(api.shutdown)

    def apply(self):
        self.router.ip(f"route replace {VIP} via {self.assigned.ipv4}")

    def install(self, node):
        """Follows the guide, in a folder of the node, and with the mock's address."""
        def adapt(text):
            return re.sub("/etc/lbstate|/usr/local/bin", str(folder), text)

        folder = self.lab.folder / f"{node}-etc"
        files, n = re.subn(r"https://api\.provider\.example/v1 4711",
                           f"http://{self.router.ipv4}:{PORT}/v1 {node.number}", FILES)
        assert n == 1
        self.shell(node, adapt(files).replace(" -g lbstate", ""))
        (folder / "route-vips").write_text(adapt(PROGRAM) + "\n")
        (folder / "route-vips").chmod(0o755)
        node.traffic.stop()
        node.traffic.command = [*node.traffic.command, adapt(OPTIONS).split("=", 1)[1]]
        node.traffic.start()

    def declare(self, network=NETWORK):
        wait_for("the network", lambda: [self.shell(self.node, network)])
        self.create([self.backend], config=CHECKED, address=VIP)

    def await_served(self, *among):
        """Waits until the provider routes the VIP to a node of AMONG that serves it."""
        node = wait_for(f"a route to one of {among}", lambda: self.assigned in among and translates(
            self.assigned, VIP) and self.assigned, COMMAND_PAUSE_S)
        self.await_backends(VIP, self.backend)
        return node

    def await_clean(self):
        wait_for("no problem", lambda: await_status(self.node, "served")["problems"] == [],
                 COMMAND_PAUSE_S)

    def others(self, node):
        return [other for other in self.nodes if other is not node]


@contextlib.contextmanager
def running_hoster(n_nodes, network=NETWORK):
    with running_lab() as lab:
        hoster = Hoster(lab, n_nodes)
        for node in hoster.nodes:
            hoster.install(node)
        hoster.declare(network)
        lab.await_serving()
        yield hoster
        assert set(hoster.posts) == {"/v1/floating_ips/7/actions/assign"}


def cut_off_and_return(pair):
    holder = pair.await_served(*pair.nodes)
    other, = pair.others(holder)
    with dropping(pair, f'iifname "{holder.port}"', f'oifname "{holder.port}"'):
        pair.await_served(other)
    wait_for("one node with the VIP",
             lambda: sum(translates(node, VIP) for node in pair.nodes) == 1, COMMAND_PAUSE_S)
    return pair.await_served(*pair.nodes)


def test_a_pair_gets_its_route_back_even_if_undeclared():
    with running_hoster(2, NETWORK.replace("traffic.announce=notify", "")) as pair:
        await_text("the status", lambda: pair.node.lbctl("status"), "set traffic.announce=notify")
        cut_off_and_return(pair)


def test_a_pair():
    with running_hoster(2) as pair:
        pair.await_clean()
        holder = cut_off_and_return(pair)
        pair.await_clean()

        print("A move lasts until the provider has changed its route.")
        pair.is_slow = True
        result = holder.attempt(pair.lab.build / "lbctl", "--socket", holder.socket, "lb", "move",
                                "lan", VIP, "--timeout", "3")
        assert result.returncode == 1 and "Check the provider's route" in result.stderr, result
        pair.is_slow = False
        other = wait_for("the call", lambda: pair.assigned is not holder and pair.assigned)
        pair.apply()
        assert pair.shell(holder, MOVE) == f"{VIP} moved from {other} to {holder}\n"
        assert pair.assigned is holder
        await_text("the check", lambda: other.lbctl("lb", "check", "lan", VIP),
                   "connections to the listen address were answered", "Clients are served.")


def test_a_tied_vip_stays_with_the_stand_in_on_a_shared_link():
    with running_hoster(2) as pair:
        for node in pair.nodes:
            pair.lab.switch.ip(f"link set {node.port} type bridge_slave isolated off")
        near = pair.free_address()
        pair.write("POST", "networks", {"name": "near", "type": "lan",
                                        "config": {"ipv4.routes": f"{near}/32"}})
        pair.write("POST", "networks/near/forwards", {"listen_address": near,
                                                      "config": {"traffic.with": VIP}})

        def find_settled():
            """Returns the stored holder if it alone has both VIPs."""
            stored = pair.lab.holder(VIP, pair.node)
            return all(translates(node, address) == (node is stored)
                       for node in pair.nodes for address in (VIP, near)) and stored

        def scenario(stalls):
            holder = pair.await_served(wait_for("one node with both VIPs", find_settled))
            other, = pair.others(holder)
            pair.await_clean()
            before = events(holder, TAKEN_BACK)
            with dropping(pair, f'iifname "{holder.port}"', f'oifname "{holder.port}"'):
                pair.await_served(other)
                wait_for("the tied VIP", lambda: translates(other, near))
                start = time.time()
            settled = wait_for("one node with both VIPs", find_settled, COMMAND_PAUSE_S)
            # The node takes the VIP back after 0.8 s. The leader's move needs up to half of that,
            # like the stop in a test that stops a daemon.
            if settled is holder or events(holder, TAKEN_BACK) != before:
                stalls.fail("the returning node took a VIP back", start, PAUSED_ENOUGH_S)
            pair.await_served(other)
        pair.with_stalls(scenario)


def test_three_nodes():
    with running_hoster(3) as hoster:
        first = hoster.await_served(*hoster.nodes)
        hoster.await_clean()

        print("A failed call is repeated.")
        hoster.is_locked = True
        first.traffic.stop(signal.SIGKILL)
        await_text("the status", lambda: first.lbctl("status"), "program of --notify has failed")
        hoster.is_locked = False
        second = hoster.await_served(*hoster.others(first))

        print("A daemon that starts without records takes the route, by the rules of its last run.")
        first.store.stop()
        first.traffic.start()
        wait_for("the stale call", lambda: hoster.assigned is first)
        first.store.start()
        hoster.await_served(second)
        hoster.await_clean()

        print("A node without the program gets no VIP.")
        first.traffic.stop()
        first.traffic.command = first.traffic.command[:-1]
        first.traffic.start()
        wait_for("the refusal", lambda: "runs without --notify" in json.dumps(
            read_status(second)["problems"]), COMMAND_PAUSE_S)
