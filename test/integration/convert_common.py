"""Runs `lbctl convert`, and lets a daemon judge each result."""
import os
import re
import subprocess

import yaml

from cluster import CURRENT

VIP = "192.0.2.80"
INSTANCE = f"vrrp_instance A {{ virtual_ipaddress {{ {VIP} }}\n%s\n}}\n"
NOTE = r"(?m)^# ([^:]+):(\d+)(?:-(\d+))?: (\w+): (.*?): "


def times(interval, timeout, fall, rise):
    return {"healthcheck": "true", "healthcheck.interval": str(interval),
            "healthcheck.timeout": str(timeout), "healthcheck.failure_count": str(fall),
            "healthcheck.success_count": str(rise)}


def keys(prefix, **values):
    return {f"{prefix}.{key}": str(value) for key, value in values.items()}


class Converted:
    def __init__(self, result):
        self.output = result.stdout
        self.network, *self.records = yaml.safe_load_all(result.stdout)
        self.record = self.records[0]
        # Nearly all load balancers have this key, so tests compare it by itself.
        self.config = dict(self.record["config"])
        self.other_ports = self.config.pop("traffic.other_ports", "closed")

    def noted(self, verdict):
        return [note[4] for note in re.findall(NOTE, self.output) if note[3] == verdict]


class Converter:
    """An argument that begins with -- is a flag. The others are the texts of the files f0, f1...,
    or pairs of a node and such a text."""

    def __init__(self, server, folder):
        self.server = server
        self.folder = folder

    def lbctl(self, *words, stdin=""):
        return subprocess.run([os.path.abspath(CURRENT.lbctl), *words], cwd=self.folder,
                              env=os.environ | {"LBSTATE_SOCKET": str(self.folder / "none")},
                              input=stdin, capture_output=True, encoding="utf-8")

    def run(self, *arguments):
        words = list(arguments)
        for i, text in enumerate(arguments):
            node, text = text if isinstance(text, tuple) else (None, text)
            if text[:2] != "--":
                words[i] = f"{node}=f{i}" if node else f"f{i}"
                data = text.encode() if isinstance(text, str) else text
                (self.folder / f"f{i}").write_bytes(data)
        return self.lbctl("convert", *words)

    def __call__(self, *arguments):
        result = self.run(*arguments)
        assert result.returncode == 0, result.stderr
        assert sorted(result.stderr.splitlines()[:-1]) == sorted(
            re.findall(r"(?m)^# ((?:\S+ (?:lost|stays|note)|Note): .*)", result.stdout))
        applied = self.lbctl("--socket", self.server.socket, "apply", "--dry-run", "-",
                             stdin=result.stdout)
        assert applied.returncode == 0 and "no effect" not in applied.stderr, applied.stderr
        return Converted(result)

    def refusal(self, *arguments, code=1):
        result = self.run(*arguments)
        assert (result.returncode, result.stdout) == (code, ""), result.stderr
        return result.stderr

    def unsafe(self, loss, *arguments):
        """Only LOSS is in the way. Once it is accepted, the same notes are comments."""
        notes = re.findall(r"(?m)^(\S+) unsafe: (.*) To go on, give --accept ([\w-]+)",
                           self.refusal(*arguments))
        assert {note[2] for note in notes} == {loss}
        converted = self(*arguments, f"--accept={loss}")
        for place, text, _ in notes:
            assert re.search(rf"# {place[:-1]}(-\d+)?: lost: {re.escape(text)}( Also at .*)?\n",
                             converted.output)
        return converted
