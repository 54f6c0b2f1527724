"""Runs `lbctl lb backend register`, and looks at what it has stored."""
import contextlib
import os
import signal
import subprocess
import tempfile

from lab import LIMIT_S, Failure, wait_for


class Registration(contextlib.AbstractContextManager):
    """A line of the shell on HOST, which ends with lbctl. OPTIONS are those of Popen."""

    def __init__(self, site, host, line, env=None, **options):
        self.log = tempfile.TemporaryFile("a+")
        env = env or {"LBSTATE_SOCKET": str(site.node.socket)}
        options = {"stdin": subprocess.DEVNULL, "stdout": self.log, "stderr": self.log, **options}
        with host.entered():
            self.process = subprocess.Popen(
                ["bash", "-c", f"exec {line}"], cwd=site.lab.folder, start_new_session=True,
                env={"PATH": f"{site.lab.build}:{os.environ['PATH']}", **env}, **options)

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        print(self.said())
        self.log.close()

    def said(self):
        return os.pread(self.log.fileno(), 1 << 20, 0).decode()

    def await_said(self, text):
        def attempt():
            if text not in self.said():
                raise Failure(self.said())
            return True
        wait_for(f"lbctl to say {text!r}", attempt)

    def send(self, number=signal.SIGTERM):
        self.process.send_signal(number)

    def wait(self):
        return self.process.wait(LIMIT_S)

    def stop(self):
        self.send()
        return self.wait()


def read_backends(site, address):
    record = site.request("GET", f"networks/lan/load-balancers/{address}")
    return {backend["name"]: backend for backend in record["backends"]}


def await_states(site, address, expected):
    """EXPECTED maps the names of all backends to their states."""
    def attempt():
        states = {name: each["state"] for name, each in read_backends(site, address).items()}
        if states != expected:
            raise Failure(str(states))
        return True
    wait_for(f"the backends {expected}", attempt)
