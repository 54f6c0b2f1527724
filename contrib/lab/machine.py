"""A Debian that boots with systemd as process 1, in namespaces, as a host of a lab. Needs root."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence

from lab import LIMIT_S, Failure, Host, Lab, Link, wait_for

STEPS = pathlib.Path(__file__).resolve().parents[1] / "package-steps"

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


class Machine:
    """Its files are a copy of the Debian TEMPLATE, in ROOT. It is off until power_on().

    HOST is its network, which is new at each boot. Each function of BEFORE_BOOT gets that host
    before systemd starts, and may change its addresses, routes and cables.
    """

    def __init__(self, lab: Lab, template: pathlib.Path, name: str, number: int,
                 links: Sequence[Link] = ()) -> None:
        self.lab = lab
        self.name = name
        self.number = number
        self.links = links
        self.before_boot: list[Callable[[Host], object]] = []
        (template / "machines").mkdir(exist_ok=True)
        self.root = pathlib.Path(lab.cleanup.enter_context(
            tempfile.TemporaryDirectory(prefix=f"{name}-", dir=template / "machines")))
        self.root.chmod(0o755)
        # Installers replace files instead of writing into them, so the machines can share /usr.
        subprocess.run(["cp", "-al", template / "usr", self.root], check=True)
        subprocess.run(["cp", "-a", *(path for path in template.iterdir() if path.name not in
                                      ("usr", "machines")), self.root], check=True)
        shutil.copytree(STEPS, self.root / "packages", dirs_exist_ok=True)
        self.write("/etc/hostname", f"{name}\n")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
        self.write("/etc/resolv.conf", "")
        self.write("/etc/systemd/system/network.service", NETWORK_UNIT)
        (self.root / "etc/systemd/system/multi-user.target.wants/network.service").symlink_to(
            "../network.service")
        self.pid_file = self.root / "packages/pid"

    def __repr__(self) -> str:
        return self.name

    def write(self, path: str, text: str) -> None:
        """Replaces a file on the disk, also while the machine is off."""
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)
        file.write_text(text)

    def power_on(self) -> None:
        """A new network namespace stands for the new kernel: it has no rules and no flows.

        The machine ends with the calling thread.
        """
        self.host = self.lab.add_host(self.name, self.number, *self.links)
        self.host.set_forwarding(False)  # A namespace inherits it.
        for prepare in self.before_boot:
            prepare(self.host)
        self.started = time.time()
        self.pid_file.unlink(missing_ok=True)
        self.process = self.host.spawn("console", "sh", self.root / "packages/power-on", self.root,
                                       "multi-user.target")
        self.lab.cleanup.callback(self.process.wait)
        self.lab.cleanup.callback(self.process.terminate)

    def await_boot(self) -> None:
        wait_for(f"{self.name} to boot",
                 lambda: self.run("systemctl is-active multi-user.target"))

    def boot(self) -> None:
        self.power_on()
        self.await_boot()

    def await_off(self) -> None:
        self.process.wait(LIMIT_S)
        self.pid_file.unlink()
        self.lab.switch.ip(*(f"link delete {each.port}" for each in self.host.interfaces.values()))

    def shut_down(self) -> None:
        # The shutdown may end this command, too.
        self.attempt("systemctl reboot")
        self.await_off()

    def cut_power(self) -> None:
        """Unlike a real cut, it loses no write that wasn't flushed."""
        self.host.pull_cable()
        self.process.terminate()
        self.await_off()

    def reboot(self) -> None:
        self.shut_down()
        self.boot()

    def command(self, script: str, folder: str = "/packages") -> list[str]:
        pid = self.pid_file.read_text().strip() if self.pid_file.exists() else ""
        if not pid:
            raise Failure(f"{self.name} is off")
        return ["nsenter", "--target", pid, "--all", "--root", "--wd", "env", "-i", "-C", folder,
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root",
                "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", script]

    def attempt(self, script: str, folder: str = "/packages",
                stdin: str = "") -> subprocess.CompletedProcess[str]:
        return self.host.attempt(*self.command(script, folder), stdin=stdin)

    def run(self, script: str, folder: str = "/packages", stdin: str = "") -> str:
        """Raises Failure if the script fails, or if lbctl prints a warning or an error."""
        result = self.attempt(script, folder, stdin)
        if result.returncode != 0 or re.search("^(Warning|Error)", result.stderr, re.MULTILINE):
            raise Failure(f"{self.name}: {script}: {result.stdout}{result.stderr}")
        return result.stdout

    def journal(self, since: float, priority: str = "info") -> str:
        """Returns the entries of both daemons. All boots have the same id, that of the kernel."""
        return self.run(f"journalctl --sync; journalctl --quiet --since=@{since:.6f} "
                        f"--priority={priority} --identifier=lbstated --identifier=lbtrafficd")

    def print_journal(self) -> None:
        if self.pid_file.exists():
            print(f"-- {self.name}",
                  self.attempt("journalctl --lines=60 --output=short-precise").stdout, sep="\n")
