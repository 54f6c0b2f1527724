#!/usr/bin/env -S python3 -B
"""The last step of contrib/package-test: three machines with systemd follow the manual.

    contrib/lab/packages.py ROOT

ROOT is a Debian that has the packages' dependencies, and contrib/package-steps with the package
files in /packages. If /packages/previous has those of the previous release, the machines are also
upgraded from it. Their files are copies of ROOT, in ROOT/machines.
"""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

from lab import LIMIT_S, Failure, Host, Lab, running_lab, wait_for

TOP = pathlib.Path(__file__).resolve().parents[2]
NAMES = ("n1", "n2", "n3")
ADDRESSES = ("192.0.2.80", "192.0.2.81", "192.0.2.82")
COMMANDS_MAX = 10
CONNECTION_LIMIT_S = 10
INTERVAL_S = 0.02

# As with ifupdown, the link goes down when the machine stops its network.
NETWORK_UNIT = """\
[Unit]
DefaultDependencies=no
Wants=network.target
Before=network.target network-online.target shutdown.target
Conflicts=shutdown.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip link set eth0 up
ExecStop=ip link set eth0 down
"""


def say(text: str) -> None:
    print(f"contrib/package-test: {text}", flush=True)


def blocks(document: str, heading: str) -> list[list[str]]:
    """Returns the lines of each block of commands below a heading. A fenced block is output."""
    text = re.sub(r"(?ms)^```.*?^```$", "", (TOP / "doc" / document).read_text())
    section = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [[line[4:] for line in block.splitlines()]
            for block in re.findall(r"(?:^    .*\n)+", section, re.MULTILINE)]


class Machine:
    def __init__(self, lab: Lab, template: pathlib.Path, name: str) -> None:
        self.lab = lab
        self.name = name
        self.root = template / "machines" / name
        self.root.mkdir(parents=True)
        # dpkg replaces files instead of writing into them, so the machines can share /usr.
        subprocess.run(["cp", "-al", template / "usr", template / "packages", self.root],
                       check=True)
        subprocess.run(["cp", "-a", *(path for path in template.iterdir() if path.name not in
                                      ("usr", "packages", "machines")), self.root], check=True)
        etc = self.root / "etc"
        (etc / "hostname").write_text(f"{name}\n")
        (etc / "hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
        (etc / "resolv.conf").write_text("")
        (etc / "systemd/system/network.service").write_text(NETWORK_UNIT)
        (etc / "systemd/system/multi-user.target.wants/network.service").symlink_to(
            "../network.service")
        self.pid_file = self.root / "packages/pid"
        self.power_on()

    def power_on(self) -> None:
        """A new network namespace stands for the new kernel: it has no rules and no flows."""
        self.host = self.lab.add_host(self.name, 11 + NAMES.index(self.name))
        self.started = time.time()
        self.pid_file.unlink(missing_ok=True)
        self.process = self.host.spawn("console", "sh", self.root / "packages/power-on", self.root,
                                       "multi-user.target")
        self.lab.cleanup.callback(self.process.wait)
        self.lab.cleanup.callback(self.process.terminate)

    def await_boot(self) -> None:
        self.pid = wait_for("process 1", lambda: self.pid_file.exists() and
                            self.pid_file.read_text().strip() or None)
        wait_for(f"{self.name} to boot",
                 lambda: [self.run("systemctl is-active multi-user.target")])

    def reboot(self) -> None:
        # The shutdown may end this command, too.
        self.host.attempt(*self.command("systemctl reboot"))
        self.process.wait(LIMIT_S)
        self.lab.switch.ip(f"link delete {self.host.port}")
        self.power_on()
        self.await_boot()

    def command(self, script: str, folder: str = "/packages") -> list[str]:
        return ["nsenter", "--target", self.pid, "--all", "--root", "--wd", "env", "-i",
                "-C", folder, "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8",
                "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", script]

    def run(self, script: str, folder: str = "/packages", stdin: str = "") -> str:
        """Raises Failure if the script fails, or if lbctl prints a warning or an error."""
        result = self.host.attempt(*self.command(script, folder), stdin=stdin)
        if result.returncode != 0 or re.search("^(Warning|Error)", result.stderr, re.MULTILINE):
            raise Failure(f"{self.name}: {script}: {result.stdout}{result.stderr}")
        return result.stdout

    def journal(self, since: float, priority: str = "info") -> str:
        """Returns the entries of both daemons. All boots have the same id, that of the kernel."""
        return self.run(f"journalctl --sync; journalctl --quiet --since=@{since:.6f} "
                        f"--priority={priority} --identifier=lbstated --identifier=lbtrafficd")


class Client:
    """Opens one connection after the other to an address, so one at most is opening at a move."""

    def __init__(self, host: Host, address: str) -> None:
        self.host = host
        self.address = address
        self.n_served = 0
        self.failures: list[str] = []
        self.longest_s = 0.0
        self.must_stop = threading.Event()

    def connect(self) -> socket.socket:
        connection = self.host.make_socket(self.address)
        try:
            connection.settimeout(CONNECTION_LIMIT_S)
            connection.connect((self.address, 80))
            exchange(connection)
        except OSError:
            connection.close()
            raise
        return connection

    def run(self) -> None:
        while not self.must_stop.wait(INTERVAL_S):
            start = time.monotonic()
            try:
                self.connect().close()
                self.n_served += 1
            except OSError as error:
                self.failures.append(f"{time.strftime('%T')} {error!r}")
            self.longest_s = max(self.longest_s, time.monotonic() - start)

    def await_served(self) -> None:
        wanted = self.n_served + 5
        wait_for(f"connections to {self.address}", lambda: self.n_served >= wanted)


def exchange(connection: socket.socket) -> None:
    connection.sendall(b"?")
    if connection.recv(1) != b"?":
        raise ConnectionError("the backend didn't answer")


def start_backend(host: Host) -> None:
    def echo(connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            while data := connection.recv(1):
                connection.sendall(data)

    def accept() -> None:
        while True:
            threading.Thread(target=echo, args=(listener.accept()[0],), daemon=True).start()

    listener = host.make_socket(host.ipv4)
    listener.bind((host.ipv4, 8080))
    listener.listen()
    threading.Thread(target=accept, daemon=True).start()


class Site:
    def __init__(self, lab: Lab, template: pathlib.Path) -> None:
        self.client = lab.add_host("client", 100)
        for number in (4, 5):
            start_backend(lab.add_host(f"backend{number}", number))
        self.machines = [Machine(lab, template, name) for name in NAMES]
        self.first = self.machines[0]
        (self.install,), = blocks("getting-started/install.md", "Install the packages")
        self.set_up = [line for heading in ("Form the cluster", "Create a load balancer")
                       for line in blocks("getting-started/three-nodes.md", heading)[0]]
        self.on_each(Machine.await_boot)

    def on_each(self, action: Callable[[Machine], object]) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(action, self.machines))

    def type_in(self, line: str) -> None:
        """Runs a line on n1. A pipe into ssh goes to the machine that it names."""
        here, *there = re.split(r" \| ssh (\w+) ", line)
        output = self.first.run(here)
        if there:
            self.machines[NAMES.index(there[0])].run(there[1], stdin=output)

    def status(self) -> dict[str, list[dict[str, object]]]:
        def attempt() -> dict[str, list[dict[str, object]]]:
            status: dict[str, list[dict[str, object]]] = json.loads(
                self.first.run("lbctl query /internal/traffic/status"))
            return status
        return wait_for("the status", attempt)

    def holders(self) -> dict[object, tuple[object, object]]:
        """Returns the member of each address, and the time since which it holds it."""
        return {each["listen_address"]: (each["member"], each["since"])
                for each in self.status()["addresses"]}

    def lead(self, name: str) -> bool:
        """False: the member was only asked to lead."""
        if "database-leader" in self.first.run(f"lbctl cluster show {name}"):
            return True
        self.first.run(f"lbctl cluster transfer {name}")
        return False

    def await_members(self) -> None:
        """Waits until any machine may fail."""
        def attempt() -> bool:
            leases = [member.get("lease") for member in self.status()["members"]]
            return (all(isinstance(lease, dict) and lease["fresh"] and lease["phase"] == "serving"
                        for lease in leases) and
                    "Survives 1 more failure" in self.first.run("lbctl cluster list"))
        wait_for("three members that serve", attempt)

    def await_address(self, address: str) -> None:
        def attempt() -> bool:
            try:
                Client(self.client, address).connect().close()
            except OSError as error:
                raise Failure(repr(error)) from error
            return True
        wait_for(f"a connection to {address}", attempt)

    def add_addresses(self) -> None:
        """Gives each machine one."""
        self.await_members()
        for address in ADDRESSES[1:]:
            self.type_in(self.set_up[-1].replace(ADDRESSES[0], address))
        self.first.run("lbctl cluster rebalance")
        for address in ADDRESSES:
            self.await_address(address)

    @contextlib.contextmanager
    def under_traffic(self, what: str, may_move: bool) -> Iterator[None]:
        """Only a connection that was opening during the move of its address may fail."""
        before = self.holders()
        clients = [Client(self.client, address) for address in ADDRESSES]
        with contextlib.ExitStack() as stack:
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
            lasting = {each.address: stack.enter_context(each.connect()) for each in clients}
            for client in clients:
                pool.submit(client.run)
                stack.callback(client.must_stop.set)
            yield
            self.await_members()
            for client in clients:
                client.await_served()
            after = self.holders()
            moved = [address for address in ADDRESSES if after[address] != before[address]]
            assert may_move or not moved, f"{what} has moved addresses: {before}, {after}"
            for address in set(ADDRESSES) - set(moved):
                exchange(lasting[address])
        for client in clients:
            assert len(client.failures) <= (client.address in moved), (what, client.address,
                                                                       client.failures)
        say(f"{what}: {len(moved)} of {len(ADDRESSES)} addresses moved; "
            f"{sum(each.n_served for each in clients)} connections were served, "
            f"{sum(len(each.failures) for each in clients)} failed, and the slowest took "
            f"{max(each.longest_s for each in clients):.2f} s")


def ten_commands(site: Site) -> None:
    n = len(site.machines) + sum(1 + line.count("|") for line in site.set_up)
    assert n <= COMMANDS_MAX and not re.search("[;&]", "".join(site.set_up)), site.set_up
    site.on_each(lambda machine: machine.run(site.install))
    check, = blocks("getting-started/install.md", "Check the node")
    wait_for("the node's check", lambda: site.first.run("\n".join(check)))
    for line in site.set_up:
        site.type_in(line)
    site.await_address(ADDRESSES[0])
    site.await_members()
    wait_for("the check", lambda: site.first.run("lbctl status --check"))
    members = site.first.run("lbctl cluster list --format csv --columns nu").split()
    assert members == [f"{machine.name},https://{machine.host.ipv4}:8443"
                       for machine in site.machines], members
    say(f"{n} commands make a load balancer of three machines")


def install_previous(site: Site) -> None:
    def replace(machine: Machine) -> None:
        machine.run("dpkg --purge lbstate-traffic lbstate lbctl")
        machine.run(site.install, "/packages/previous")
    site.on_each(replace)
    for line in site.set_up:
        site.type_in(line)


def upgrade(site: Site) -> None:
    """Follows doc/how-to/upgrade.md."""
    (install, check), = blocks("how-to/upgrade.md", "Upgrade each node")
    site.first.run("lbctl export /root/lbstate.json")
    for machine in site.machines:
        with site.under_traffic(f"the upgrade of {machine.name}", may_move=False):
            machine.run(install, stdin="y\n")
            wait_for("the check", lambda: machine.run(check))
        versions = machine.run("""for unit in lbstated lbtrafficd; do
            /proc/$(systemctl show --property=MainPID --value $unit)/exe --version
            done; echo lbctl $(lbctl --version)
            dpkg-query -W lbctl lbstate lbstate-traffic""")
        new = next(machine.root.glob("packages/lbstate_*.deb")).name.split("_")[1].split("-")[0]
        assert re.findall(r"^lb[a-z-]+\s([\d.]+)", versions, re.MULTILINE) == [new] * 6, versions


def reboot(site: Site) -> None:
    """The first and the last machine lead when they shut down."""
    for machine in site.machines:
        site.first.run("lbctl cluster rebalance")
        assert machine.name in [member for member, _ in site.holders().values()]
        leader = NAMES[0] if machine.name == NAMES[1] else machine.name
        wait_for(f"{leader} to lead", lambda: site.lead(leader))
        for address in ADDRESSES:
            site.await_address(address)
        began = time.time()
        with site.under_traffic(f"the reboot of {machine.name}", may_move=True):
            machine.reboot()
        log = machine.journal(began)
        assert re.search(r"(?s)Gave up all addresses.* lbstated\S* daemon: Stopping", log), log
        warnings = machine.journal(machine.started, "warning")
        assert not warnings, f"the boot of {machine.name} has logged:\n{warnings}"
        wait_for("the check", lambda: machine.run("lbctl status --check"))


def main() -> None:
    template = pathlib.Path(sys.argv[1])
    with running_lab() as lab:
        site = Site(lab, template)
        try:
            ten_commands(site)
            if (template / "packages/previous").is_dir():
                install_previous(site)
                site.add_addresses()
                upgrade(site)
            else:
                site.add_addresses()
            reboot(site)
        except (AssertionError, Failure, OSError):
            for machine in site.machines:
                print(f"-- {machine.name}", machine.host.attempt(*machine.command(
                    "journalctl --lines=60 --output=short-precise")).stdout, sep="\n")
            raise


if __name__ == "__main__":
    main()
