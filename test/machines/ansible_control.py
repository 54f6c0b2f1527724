"""A control machine that follows doc/how-to/ansible.md, and reaches a site's machines by SSH."""
import os
import re
import subprocess

import yaml

from machine_site import TOP, blocks

GUIDE = "how-to/ansible.md"
_, (INSTALL,) = blocks(GUIDE, "Install the collection")
INVENTORY, (DEPLOY,) = blocks(GUIDE, "Deploy")
(PREVIEW,), = blocks(GUIDE, "Change records and nodes")
(UPGRADE,), = blocks(GUIDE, "Upgrade")
(LIST_VARIABLES,), = blocks(GUIDE, "Variables")
SETTINGS, = blocks(GUIDE, "Configure the nodes")
(REMOVE_N3,), = blocks(GUIDE, "Remove a node")
(REPLACE_N2,), = blocks(GUIDE, "Replace a node")
RUN_LIMIT_S = 800


def counted(output, what):
    """Returns the hosts that have tasks of the kind WHAT in the recap, such as "changed"."""
    return re.findall(rf"(?m)^(\S+) +:.* {what}=[1-9]", output.split("PLAY RECAP")[1])


def members(machine):
    return machine.run("lbctl cluster list --format csv --columns ns").split()


def upgraded(site):
    """Returns the machines whose running daemons are all of the new release."""
    def is_new(machine, unit):
        return f"{unit} {new}" in machine.run(
            f"/proc/$(systemctl show --property=MainPID --value {unit})/exe --version")

    new = next(site.packages["/packages"].glob("lbstate_*.deb")).name.split("_")[1].split("-")[0]
    return [each.name for each in site.machines if is_new(each, "lbstated") and
            (each.name in site.witnesses or is_new(each, "lbtrafficd"))]


class Control:
    """HOSTS and VARIABLES are the parts of the guide's inventory. save() writes their changes."""

    def __init__(self, site):
        self.site = site
        self.host = site.lab.add_host("control", 200)
        self.folder = site.lab.folder / "source"
        self.folder.mkdir()
        (self.folder / "contrib").symlink_to(TOP / "contrib")
        (self.folder / "inventory.yml").write_text("\n".join(INVENTORY))
        group = yaml.safe_load("\n".join(INVENTORY))["lbstate"]
        self.hosts, self.variables = group["hosts"], group["vars"]
        self.offer("/packages")
        self.run("ssh-keygen -q -t ed25519 -N '' -f key")
        self.run(INSTALL)

    def offer(self, packages):
        link = self.folder / "build-package"
        link.unlink(missing_ok=True)
        link.symlink_to(self.site.packages[packages])

    def boot(self, n):
        machines = self.site.boot(n)
        for machine in machines:
            machine.write("/home/admin/.ssh/authorized_keys", (self.folder / "key.pub").read_text())
            machine.write("/etc/sudoers.d/admin", "admin ALL=(ALL) NOPASSWD: ALL\n")
            machine.run("useradd admin; chown -R admin /home/admin; systemctl enable --now ssh")
        return machines

    def save(self, *names):
        """NAMES are the hosts, in their order; by default all."""
        hosts = {name: self.hosts[name] for name in names or self.hosts}
        (self.folder / "inventory.yml").write_text(
            yaml.safe_dump({"lbstate": {"hosts": hosts, "vars": self.variables}}, sort_keys=False))

    def run(self, command, code=0):
        """Returns the output. The namespace of processes ends SSH's shared connections."""
        environment = {
            "PATH": os.environ["PATH"], "HOME": str(self.folder), "LC_ALL": "C.UTF-8",
            "ANSIBLE_TIMEOUT": "60", "ANSIBLE_PRIVATE_KEY_FILE": "key",
            "ANSIBLE_SSH_COMMON_ARGS":
                "-F none -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=known_hosts"}
        with self.host.entered():
            result = subprocess.run(
                ["unshare", "--pid", "--kill-child", "sh", "-c", command], cwd=self.folder,
                env=environment, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT, timeout=RUN_LIMIT_S)
        print(f"$ {command}\n{result.stdout}", flush=True)
        assert result.returncode == code
        assert "DEPRECATION" not in result.stdout
        return result.stdout
