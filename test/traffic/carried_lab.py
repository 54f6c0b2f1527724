"""Connections whose two ends a test holds, and the moves that they must survive."""
import concurrent.futures
import contextlib
import itertools
import re
import select
import signal
import socket
import threading
import time

from fixture import COMMAND_PAUSE_S, FAMILIES, backend
from holders import await_cluster
from lab import LIMIT_S, Failure, wait_for
from peers import TCP, UDP, ask, await_answer, connect, connect_from_port, outcome

PORT = 81  # Port 80 of each record leads to the servers of peers.py.
TARGET_PORT = 8081
COPIED_S = 2  # A crash loses no connection that is older.
ANSWER_S = 30  # For a connection that hangs. A lost segment is repeated much sooner.
GOES_ON = "goes on"
CHUNK = bytes(65536)


def transfer(sender, receiver, size=1, pause_s=0):
    n_unsent = n_missing = size
    while n_missing > 0:
        poller = select.poll()
        poller.register(receiver, select.POLLIN)
        if n_unsent > 0:
            poller.register(sender, select.POLLOUT)
        if not (ready := dict(poller.poll(ANSWER_S * 1000))):
            raise TimeoutError
        while sender.fileno() in ready and n_unsent > 0 and is_ready(sender, select.POLLOUT):
            n_unsent -= sender.send(CHUNK[:n_unsent])
        if receiver.fileno() in ready:
            if not (data := receiver.recv(len(CHUNK))):
                raise ConnectionAbortedError("the other end has closed")
            n_missing -= len(data)
            time.sleep(pause_s)


def is_ready(end, events=select.POLLIN, timeout_s=0):
    poller = select.poll()
    poller.register(end, events)
    return bool(poller.poll(timeout_s * 1000))


def judge(function, *arguments):
    try:
        function(*arguments)
    except (ConnectionResetError, BrokenPipeError):
        return "reset"
    except TimeoutError:
        return "hangs"
    except OSError as error:
        return repr(error)
    return GOES_ON


def is_reset(end, timeout_s=ANSWER_S):
    """END sends nothing, so it learns only what a node tells it."""
    return is_ready(end, select.POLLERR, timeout_s)


class Idle:
    """A connection between the socket CLIENT on CLIENT_HOST, and the socket SERVER on HOST."""

    kind = TCP

    def __init__(self, client, client_host, server, host):
        self.client, self.client_host, self.server, self.host = client, client_host, server, host
        self.address = client.getpeername()[0]
        self.port = client.getsockname()[1]
        self.source = server.getpeername()[0].removeprefix("::ffff:")
        self.begin()

    def begin(self):
        transfer(self.server, self.client)

    def check(self):
        """Raises OSError unless the connection goes on. The client speaks first."""
        transfer(self.client, self.server)
        transfer(self.server, self.client)

    def close(self):
        self.client.close()
        self.server.close()


class Subscribed(Idle):
    """The backend speaks first."""

    def check(self):
        transfer(self.server, self.client)
        transfer(self.client, self.server)


class ClosedByClient(Idle):
    def begin(self):
        self.client.shutdown(socket.SHUT_WR)
        assert self.server.recv(1) == b""

    def check(self):
        transfer(self.server, self.client)


class ClosedByBackend(Idle):
    def begin(self):
        self.server.shutdown(socket.SHUT_WR)
        assert self.client.recv(1) == b""

    def check(self):
        transfer(self.client, self.server)


class Talking(Idle):
    """A thread uses the connection all the time."""

    def begin(self):
        self.must_stop, self.error, self.n_turns = threading.Event(), None, 0
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def take_turn(self):
        super().check()

    def run(self):
        try:
            while not self.must_stop.wait(0.02):
                self.take_turn()
                self.n_turns += 1
        except OSError as error:
            self.error = error

    def check(self):
        n_before = self.n_turns
        wait_for("a whole turn", lambda: self.error or self.n_turns >= n_before + 2)
        if self.error:
            raise self.error

    def stop(self):
        self.must_stop.set()
        self.thread.join()

    def close(self):
        self.must_stop.set()
        for end in (self.client, self.server):
            with contextlib.suppress(OSError):  # It wakes the thread of a connection that hangs.
                end.shutdown(socket.SHUT_RDWR)
        self.stop()
        super().close()


class Download(Talking):
    """The client reads slowly, so that the window stays full."""

    def take_turn(self):
        transfer(self.server, self.client, 2 << 20, 0.005)


class Upload(Talking):
    def take_turn(self):
        transfer(self.client, self.server, 2 << 20, 0.005)


class Datagrams(Idle):
    """The backend speaks first. Both sockets are connected, so no port may change."""

    kind = UDP
    numbers = itertools.count()

    def send(self, sender, receiver):
        text = b"%d" % next(self.numbers)
        for _ in range(ANSWER_S):
            sender.send(text)
            while is_ready(receiver, timeout_s=1):
                if receiver.recv(100) == text:
                    return
        raise TimeoutError

    def begin(self):
        self.send(self.server, self.client)

    def check(self):
        self.send(self.server, self.client)
        self.send(self.client, self.server)


TCP_STYLES = (Idle, Subscribed, ClosedByClient, ClosedByBackend, Talking)
STYLES = (*TCP_STYLES, Datagrams)


def bind(host, kind):
    each = host.make_socket("::", kind)
    each.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    each.bind(("::", TARGET_PORT))
    return each


class Sessions(contextlib.ExitStack):
    """Listens on HOSTS, or on SITE's backends and nodes. ALL has the connections by their names."""

    def __init__(self, site, hosts=()):
        super().__init__()
        self.site = site
        self.all = {}
        self.listeners = {kind: {self.enter_context(bind(host, kind)): host
                                 for host in hosts or (*site.backends, *site.nodes)}
                          for kind in (TCP, UDP)}
        for listener in self.listeners[TCP]:
            listener.listen(1024)

    def accept(self, kind, token):
        """Returns the socket that has got TOKEN, and its host. Checks come to the port, too."""
        while True:
            poller = select.poll()
            for each in self.listeners[kind]:
                poller.register(each, select.POLLIN)
            ready = dict(poller.poll(LIMIT_S * 1000))
            assert ready, "no backend has got the connection"
            listener, host = next(item for item in self.listeners[kind].items()
                                  if item[0].fileno() in ready)
            if kind == UDP:
                text, peer = listener.recvfrom(100)
                server = bind(host, UDP)
                server.connect(peer)
            else:
                server, text = listener.accept()[0], None
                with contextlib.suppress(OSError):
                    text = is_ready(server, timeout_s=ANSWER_S) and server.recv(100)
            if text == token:
                server.settimeout(LIMIT_S)
                return server, host
            server.close()

    def open(self, address, style=Idle, host=None, port=PORT, own_port=None, label=""):
        host = host or self.site.client
        client = (connect_from_port(host, own_port, address, port) if own_port else
                  connect(host, address, port, style.kind))
        token = repr(client.getsockname()).encode()
        client.send(token)
        session = style(client, host, *self.accept(style.kind, token))
        self.callback(session.close)
        self.all[f"{style.__name__} {label} from {host} port {session.port} "
                 f"to {address} on {session.host}"] = session
        return session

    def find_lost(self, sessions=None):
        """Returns what has become of each connection that doesn't go on."""
        chosen = {name: each for name, each in self.all.items()
                  if sessions is None or each in sessions}
        with concurrent.futures.ThreadPoolExecutor(min(len(chosen), 100)) as pool:
            results = pool.map(judge, [each.check for each in chosen.values()])
            return {name: result for name, result in zip(chosen, results) if result != GOES_ON}

    def check(self, sessions=None):
        lost = self.find_lost(sessions)
        assert not lost, describe(lost)

    def check_unless_stalled(self, stalls, start, sessions=None):
        """For a move that has a time limit, or needs fresh copies."""
        if lost := self.find_lost(sessions):
            stalls.fail(describe(lost), start)


def find_unreset(sessions, *ends):
    """Returns those of the ENDS of SESSIONS, "client" or "server", that get no reset."""
    deadline = time.monotonic() + ANSWER_S
    return [(type(each).__name__, each.client_host, each.address, each.port, end)
            for each in sessions for end in ends
            if not is_reset(getattr(each, end), max(deadline - time.monotonic(), 0))]


def describe(lost):
    return "".join(f"\n{name}: {result}" for name, result in lost.items())


def list_targets(hosts, family="ipv4", **fields):
    return [backend(host, family, f"8080,{TARGET_PORT}", **fields) for host in hosts]


def create(site, hosts, family="ipv4", config=None):
    return site.create(hosts, family, f"80,{PORT}", f"8080,{TARGET_PORT}", config)


def set_targets(site, address, targets):
    site.write("PATCH", f"networks/lan/load-balancers/{address}",
               site.targets(targets, f"80,{PORT}"))


def list_flows(node, address):
    """Returns the seconds that each translated flow has left, by its protocol and client port."""
    text = node.run("conntrack", "-L", "-f", FAMILIES[":" in address], "-d", address, "--dst-nat")
    return {(TCP if protocol == "tcp" else UDP, int(port)): int(left) for protocol, left, port in
            re.findall(r"(?m)^(tcp|udp) +\d+ (\d+) (?!TIME_WAIT|CLOSE ).*? sport=(\d+) ", text)}


def find_flows(node, sessions):
    """Returns the seconds that each of SESSIONS has left, if NODE's kernel has its open flow."""
    flows = {address: list_flows(node, address) for address in {each.address for each in sessions}}
    return {each: flows[each.address][each.kind, each.port] for each in sessions
            if (each.kind, each.port) in flows[each.address]}


def await_no_flows(node, sessions):
    def attempt():
        if found := find_flows(node, sessions):
            raise Failure(str([(each.address, each.port) for each in found]))
        return True
    wait_for(f"the flows to leave {node}", attempt, COMMAND_PAUSE_S)


@contextlib.contextmanager
def short_requests(site, addresses):
    """Each address always has a request in flight. Yields the list of all outcomes."""
    def run(address):
        while not must_stop.is_set():
            outcomes.append(outcome(ask, site.client, address, 80, timeout_s=ANSWER_S))

    outcomes, must_stop = [], threading.Event()
    with concurrent.futures.ThreadPoolExecutor(len(addresses)) as pool:
        results = pool.map(run, addresses)
        try:
            yield outcomes
        finally:
            must_stop.set()
        list(results)


def set_evacuated(node, is_evacuated):
    verb = "evacuate" if is_evacuated else "restore"
    wait_for(f"to {verb} {node}", lambda: [node.lbctl("cluster", verb, node.name)])


def await_held(site, addresses, node):
    """Waits until NODE translates all ADDRESSES, and the client goes there."""
    sets = {"held_ip6" if ":" in address else "held_ip" for address in addresses}

    def attempt():
        held = "".join(node.run("nft", "list set inet lbstate", name) for name in sets)
        if missing := set(addresses) - set(held.replace(",", " ").split()):
            raise Failure(f"it lacks {missing}")
        for address in addresses:
            await_answer(site.client, address, 80)
        known = site.client.run("ip", "neighbour")
        return all(f"{address} dev eth0 lladdr {node.mac} " in known for address in addresses)
    wait_for(f"{node} to hold all addresses", attempt, COMMAND_PAUSE_S)


def evacuate(site, addresses, old, new):
    """All other nodes must be evacuated. OLD stays so."""
    set_evacuated(new, False)
    set_evacuated(old, True)
    await_held(site, addresses, new)


def crash(site, addresses, old, new):
    old.cut_power()
    await_held(site, addresses, new)


def shut_down(site, addresses, old, new):
    old.shut_down()
    await_held(site, addresses, new)


def revive(site):
    """Undoes what a test has done to the nodes."""
    for node in site.nodes:
        if not node.traffic.process and not node.store.process:
            node.clear_kernel()
        node.plug_in()
        for daemon in (node.store, node.traffic):
            if not daemon.process:
                daemon.start()
            daemon.send(signal.SIGCONT)
    await_cluster(site)
    for node in site.nodes:
        set_evacuated(node, False)


def revived(site):
    """For the fixture `site` of a file whose tests stop nodes."""
    yield site
    revive(site)
    site.reset()


def prepare(site, addresses):
    """Gives all ADDRESSES to the first node, and returns the nodes. Only the second may follow."""
    revive(site)
    for node in site.nodes[1:]:
        set_evacuated(node, True)
    await_held(site, addresses, site.node)
    set_evacuated(site.nodes[1], False)
    site.lab.await_serving()  # The evacuations may have cost an election, and a gap in the leases.
    return site.nodes
