"""Sessions of real programs outlive the reboots and the power cut of a pair, with default settings.

kernels/ runs this file in its guests, too. They have no pytest, so it uses none.
"""
import contextlib
import itertools
import os
import pathlib
import select
import signal
import subprocess
import threading
import time

from fixture import Site, backend
from lab import LIMIT_S, Failure, check_call, libc, running_lab, wait_for
from peers import UDP, start_thread
from servers import NOBODY, PID_NAMESPACE, running, unprivileged_folder
from waiting import step

CLONE_NEWNS = 0x20000
COPIED_S = 2  # A power cut loses no connection that is older.
ANSWER_S = 30  # For a session that hangs. A lost segment is repeated much sooner.
BUSY_PERIOD_S = 0.1
GOES_ON = "goes on"
# After each move. By default that covers the probes, and the end of a flow that a reset has closed.
IDLE_S = int(os.environ.get("LBSTATE_IDLE_S", 20))


class Ended(Exception):
    """A session has ended, hangs, or has changed."""


def expect(what, found, expected):
    if found != expected:
        raise Ended(f"{what} is {found!r} instead of {expected!r}")


class Terminal:
    """A program that gets lines and prints lines, until STACK ends."""

    def __init__(self, stack, host, *command):
        with host.entered():
            self.process = stack.enter_context(subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", *map(str, command)], bufsize=0,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        stack.callback(self.process.kill)

    def type(self, line):
        with contextlib.suppress(BrokenPipeError):  # read() gets the program's last words.
            self.process.stdin.write(f"{line}\n".encode())

    def read(self, timeout_s=ANSWER_S):
        if not select.select([self.process.stdout], [], [], timeout_s)[0]:
            raise Ended(f"it hangs for {timeout_s} s")
        return self.process.stdout.readline().decode().strip()

    def ask(self, line, timeout_s=ANSWER_S):
        self.type(line)
        return self.read(timeout_s)


class Service:
    """A server on HOST. open() begins a session, and returns the function that checks it.

    That function raises Ended. A session is silent until then, unless its class says otherwise.
    """

    protocol = "tcp"

    def __init__(self, site, host, publisher=None):
        """PUBLISHER is the host that publishes the port, if HOST is a container."""
        self.host, self.client, self.address = host, site.client, site.free_address()
        self.stack = site.lab.cleanup
        self.folder, self.user = unprivileged_folder(self.stack)
        self.start()
        target = publisher or host
        site.write("POST", "networks/lan/load-balancers", {
            "listen_address": self.address, "backends": [backend(target, target_port=self.port)],
            "ports": [{"protocol": self.protocol, "listen_port": self.port,
                       "target_backend": [target.name]}]})

    def serve(self, label, *command):
        return self.stack.enter_context(running(self.host, label, self.port, *command))


class Ssh(Service):
    """One session is idle, and its client speaks first. Another one types all the time."""

    port = "2222"

    def start(self):
        # The server and the client have the same key.
        self.key = self.folder / "key"
        self.host.run(*self.user, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key)
        public = (self.folder / "key.pub").read_text()
        (self.folder / "known_hosts").write_text(f"[{self.address}]:{self.port} {public}")
        server = self.serve(
            "sshd", *PID_NAMESPACE, *self.user, "/usr/sbin/sshd", "-De", "-f", "/dev/null",
            "-h", self.key, "-p", self.port, "-o", f"AuthorizedKeysFile={self.key}.pub",
            "-o", "StrictModes=no", "-o", "PidFile=none", "-o", "PasswordAuthentication=no")
        self.stack.callback(server.kill)  # unshare ignores SIGTERM.

    def log_in(self, stack):
        terminal = Terminal(
            stack, self.client, *self.user, "ssh", "-F", "/dev/null", "-i", self.key,
            "-p", self.port, "-o", "BatchMode=yes", "-o", "KexAlgorithms=curve25519-sha256",
            "-o", f"UserKnownHostsFile={self.folder}/known_hosts", self.address, "cat")
        expect("the first echo", terminal.ask("hello", LIMIT_S), "hello")
        return terminal

    def open(self, stack):
        def keep_typing():
            for number in itertools.count():
                if must_stop.wait(BUSY_PERIOD_S):
                    return
                typed.append(str(number))
                busy.type(number)

        def check():
            must_stop.set()
            typist.join()
            for line in typed:
                expect("an echo of the busy session", busy.read(), line)
            expect("the echo of the idle session", idle.ask("again"), "again")

        idle, busy = self.log_in(stack), self.log_in(stack)
        typed, must_stop = [], threading.Event()
        typist = start_thread(keep_typing)
        stack.callback(typist.join)
        stack.callback(must_stop.set)
        return check


class Postgres(Service):
    """One session holds a lock in a transaction. Another one waits for that lock."""

    port = "5432"

    def start(self):
        self.programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        self.host.run(*self.user, self.programs / "initdb", "-U", "lab", "--no-sync", "--no-locale",
                      "-A", "trust", self.folder, env={"TZ": "GMT"})
        (self.folder / "pg_hba.conf").write_text("host all lab all trust\n")
        server = self.serve("postgres", *self.user, self.programs / "postgres", "-D", self.folder,
                            "-h", "*", "-k", "", "-F", "-c", "shared_buffers=1MB")
        self.stack.callback(server.send_signal, signal.SIGINT)  # It doesn't wait for clients.
        wait_for("PostgreSQL", lambda: self.host.run(*self.psql("127.0.0.1"), "-c", "SELECT 1"))
        self.console = Terminal(self.stack, self.host, *self.psql("127.0.0.1"))
        self.tables = (f"accounts{number}" for number in itertools.count())

    def psql(self, address):
        return self.programs / "psql", "-XAt", "-h", address, "-U", "lab", "postgres"

    def open(self, stack):
        def list_locks():
            return self.console.ask(
                "SELECT string_agg(pid || ' ' || granted, ', ' ORDER BY granted DESC) "
                f"FROM pg_locks WHERE relation = '{table}'::regclass;")

        def check():
            expect("the list of locks", list_locks(), locks)
            expect("the holder's answer", holder.ask(f"INSERT INTO {table} VALUES (42);"),
                   "INSERT 0 1")
            expect("the holder's answer", holder.ask("COMMIT;"), "COMMIT")
            expect("the waiter's answer", waiter.read(), "42")

        table = next(self.tables)
        holder, waiter = (Terminal(stack, self.client, *self.psql(self.address)) for _ in range(2))
        locks = "{} true, {} false".format(
            *(each.ask("SELECT pg_backend_pid();", LIMIT_S) for each in (holder, waiter)))
        for statement, answer in ((f"CREATE TABLE {table} (balance int);", "CREATE TABLE"),
                                  ("BEGIN;", "BEGIN"), (f"LOCK {table};", "LOCK TABLE")):
            expect("the holder's answer", holder.ask(statement, LIMIT_S), answer)
        waiter.type(f"SELECT balance FROM {table};")
        wait_for(f"the locks {locks}", lambda: list_locks() == locks)
        return check


class Redis(Service):
    """A subscriber. Its server speaks first."""

    port = "6379"

    def start(self):
        self.serve("redis", *self.user, "redis-server", "--dir", self.folder, "--save", "",
                   "--protected-mode", "no")
        self.channels = (f"news{number}" for number in itertools.count())

    def open(self, stack):
        def check():
            expect("the number of subscribers",
                   self.host.run("redis-cli", "PUBLISH", channel, "hello").strip(), "1")
            expect("the message", subscriber.read(), f'"message","{channel}","hello"')

        channel = next(self.channels)
        subscriber = Terminal(stack, self.client, "redis-cli", "--csv", "-h", self.address,
                              "SUBSCRIBE", channel)
        while (line := subscriber.read(LIMIT_S)).startswith("Reading messages"):
            pass
        expect("the first answer", line, f'"subscribe","{channel}",1')
        return check


class WireGuard(Service):
    """A silent tunnel. Its server speaks first, which only the flow of the client allows."""

    protocol = "udp"
    port = "51820"
    inner = ("10.99.0.1", "10.99.0.2")  # Of the server and the client.

    def start(self):
        self.keys = [self.host.run("wg", "genkey") for _ in self.inner]
        self.public_keys = [self.host.run("wg", "pubkey", stdin=key).strip() for key in self.keys]
        for host, address in zip((self.host, self.client), self.inner):
            device = f"wg-{host}"
            if host.attempt("ip", "link", "add", device, "type", "wireguard").returncode != 0:
                step(f"this kernel has no WireGuard, so {host} runs wireguard-go")
                host.spawn("wireguard", "wireguard-go", "--foreground", device)
                wait_for("wireguard-go", lambda: host.run("wg", "show", device))
            host.sysctl(f"net.ipv6.conf.{device}.disable_ipv6", 1)  # It would solicit routers.
            host.ip(f"address add {address}/24 dev {device}", f"link set {device} up")

    def configure(self, host, side, own, of_peer):
        """The tunnel forgets its former session."""
        path = self.folder / "tunnel.conf"
        path.write_text(f"[Interface]\nPrivateKey = {self.keys[side]}{own}\n"
                        f"[Peer]\nPublicKey = {self.public_keys[1 - side]}\n"
                        f"AllowedIPs = {self.inner[1 - side]}\n{of_peer}\n")
        host.run("wg", "setconf", f"wg-{host}", path)

    def show(self, host, what):
        return host.run("wg", "show", f"wg-{host}", what).split()[-1]

    def open(self, stack):
        def send(sender, receiver, what):
            sender.sendto(what.encode(), receiver.getsockname())
            try:
                expect("the datagram", receiver.recv(100).decode(), what)
            except TimeoutError:
                raise Ended(f"{what} is lost") from None

        def check():
            expect("the client's count of sent bytes", self.show(self.client, "transfer"), n_sent)
            send(server, client, "the server's datagram")
            send(client, server, "the client's answer")
            expect("the client's endpoint", self.show(self.host, "endpoints"), endpoint)

        self.configure(self.host, 0, f"ListenPort = {self.port}", "")
        self.configure(self.client, 1, "", f"Endpoint = {self.address}:{self.port}")
        server, client = (stack.enter_context(host.make_socket(address, UDP))
                          for host, address in zip((self.host, self.client), self.inner))
        for each, address in zip((server, client), self.inner):
            each.bind((address, 0))
            each.settimeout(ANSWER_S)
        send(client, server, "the first datagram")
        send(server, client, "the first answer")
        # The client confirms that answer after 10 s. From then on, neither end has a timer.
        before = self.show(self.client, "transfer")
        wait_for("a keepalive", lambda: self.show(self.client, "transfer") != before, pause_s=1)
        n_sent, endpoint = self.show(self.client, "transfer"), self.show(self.host, "endpoints")
        assert endpoint.startswith(f"{self.address}:"), endpoint
        return check


def isolate_files(lab):
    """sshd needs a user with a shell, and wireguard-go has its sockets in /run."""
    check_call(libc.unshare(CLONE_NEWNS))
    passwd = lab.folder / "passwd"
    passwd.write_text(f"root:x:0:0::/:/bin/sh\nlab:x:{NOBODY}:{NOBODY}::/:/bin/sh\n")
    passwd.chmod(0o644)
    for arguments in (("--make-rprivate", "/"), ("--bind", passwd, "/etc/passwd"),
                      ("-t", "tmpfs", "run", "/run")):
        subprocess.run(["mount", "-n", *arguments], check=True)
    lab.cleanup.callback(subprocess.run, ["umount", "-nl", "/etc/passwd", "/run"], check=True)


def await_clean_status(site):
    def attempt():
        if problems := site.node.request("GET", "/internal/traffic/status")["problems"]:
            raise Failure(str(problems))
        return True
    site.lab.await_serving()
    wait_for("a clean status", attempt, pause_s=0.5)


def await_holding(node, services):
    """Without a majority, only the Ethernet address tells the holder."""
    def attempt():
        neighbours = services[0].client.run("ip", "neighbour")
        return all(f"{each.address} dev eth0 lladdr {node.mac} " in neighbours for each in services)
    wait_for(f"{node} to hold all addresses", attempt, pause_s=0.5)


def reboot_each(site, services):
    for node, other in site.nodes, reversed(site.nodes):
        step(f"{node} reboots")
        node.shut_down()
        await_holding(other, services)
        node.boot()
        await_clean_status(site)


def cut_power(site, services):
    """The reboots have left all addresses on the first node. It stays off."""
    holder, other = site.nodes
    time.sleep(COPIED_S)
    await_holding(holder, services)
    step(f"{holder} loses its power")
    holder.cut_power()
    await_holding(other, services)


def judge(check):
    try:
        check()
    except Ended as error:
        return str(error)
    return GOES_ON


def test_sessions_outlive_a_rolling_reboot_and_a_power_cut():
    with running_lab() as lab:
        isolate_files(lab)
        site = Site(lab, 2, default_failover=True)
        site.add_network()
        # The TCP sessions come last, so that they are only just old enough at the power cut.
        services = [kind(site, host) for kind, host in zip(
            (WireGuard, Ssh, Postgres, Redis), itertools.cycle(site.backends))]
        for service in services:
            site.holder(service.address)
        outcomes = {}
        for event in reboot_each, cut_power:
            await_clean_status(site)
            with contextlib.ExitStack() as stack:
                step("the sessions begin")
                checks = {type(each).__name__: each.open(stack) for each in services}
                event(site, services)
                for name, check in checks.items():
                    outcomes[event.__name__, name] = judge(check)
                    step(f"{name}: {outcomes[event.__name__, name]}")
        assert list(outcomes.values()) == [GOES_ON] * 8, outcomes


def add_container(lab, publisher):
    """Returns a container whose ports PUBLISHER publishes by NAT, as Docker does."""
    bridge = lab.add_link("docker0")
    container = lab.add_host("container", 2, bridge)
    container.route(publisher.attach(bridge))
    publisher.set_forwarding(True)
    publisher.run("nft", "table ip docker { chain in { type nat hook prerouting priority dstnat;"
                  f" iifname eth0 ip protocol tcp dnat to {container.ipv4}; }}; }}")
    return container


def test_idle_sessions_in_containers_outlive_two_moves_and_a_crash():
    with running_lab() as lab, contextlib.ExitStack() as stack:
        isolate_files(lab)
        site = Site(lab, 2, default_failover=True)
        site.add_network()
        container = add_container(lab, site.backends[0])
        services = [kind(site, container, site.backends[0]) for kind in (Ssh, Postgres, Redis)]

        def move_to(node):
            for each in services:
                wait_for("the move", lambda: [
                    site.node.lbctl("lb", "move", "lan", each.address, node.name)], pause_s=0.5)

        n1, n2 = site.nodes
        move_to(n1)
        checks = {type(each).__name__: each.open(stack) for each in services}
        for node in n2, n1:
            move_to(node)
            await_holding(node, services)
            time.sleep(IDLE_S)
        cut_power(site, services)
        time.sleep(IDLE_S)
        outcomes = {name: judge(check) for name, check in checks.items()}
        assert set(outcomes.values()) == {GOES_ON}, outcomes
