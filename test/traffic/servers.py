"""Debian's servers on the hosts of a lab, and certificates for them."""
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile

from lab import LIMIT_S, wait_for

NOBODY = 65534
# The end of this command also ends the processes that its child has detached.
PID_NAMESPACE = ("unshare", "--pid", "--kill-child", "--mount-proc")


@contextlib.contextmanager
def running(host, label, port, *command):
    """Yields the process once it listens on the TCP port, and ends it afterwards."""
    process = host.spawn(label, *command)

    def listens():
        assert process.poll() is None, host.log(label).read_text()
        return host.run("ss", "-Hltn", f"sport = {port}")
    wait_for(f"{label} on {host}", listens)
    try:
        yield process
    finally:
        process.terminate()
        process.wait(LIMIT_S)


@contextlib.contextmanager
def frozen(pid):
    """The process hangs, while its kernel still accepts connections."""
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


@contextlib.contextmanager
def frozen_children(pid):
    """All descendants of the process hang."""
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True).stdout
    with contextlib.ExitStack() as stack:
        for child in map(int, children.split()):
            stack.enter_context(frozen(child))
            stack.enter_context(frozen_children(child))
        yield


def unprivileged_folder(stack):
    """Returns a folder, and the prefix for commands of its owner. Databases refuse root."""
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))
    try:
        os.chown(folder, NOBODY, NOBODY)
        user = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups",
                "--pdeathsig=KILL")
    except OSError:  # The lab's user namespace has no other user.
        user = ("unshare", f"--map-user={NOBODY}", f"--map-group={NOBODY}")
    return folder, (*user, "env", "--chdir=/")


def make_certificate(host, name, names="DNS:ca.invalid", issuer=None):
    """Returns the file of a certificate. Its key is beside it, where HAProxy looks for it."""
    path = host.lab.folder / f"{name}.pem"
    host.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-subj", f"/CN={name}", "-addext", f"subjectAltName={names}",
             "-addext", "keyUsage=digitalSignature,keyCertSign",  # Python 3.13 demands one.
             "-out", path, "-keyout", f"{path}.key",
             *(("-CA", issuer, "-CAkey", f"{issuer}.key") if issuer else ()))
    return path


def haproxy(host, port, *lines):
    """An HTTP server with one frontend, which has LINES."""
    path = host.lab.folder / f"{host}-haproxy-{port}.cfg"
    path.write_text("\n".join(["global", "nbthread 1", "maxconn 100", "frontend web", "mode http",
                               f"timeout client {LIMIT_S}s", *lines, ""]))
    return running(host, "haproxy", port, "haproxy", "-db", "-f", path)


def dnsmasq(host, *options):
    """A name server without forwarders. With --no-daemon it keeps its user."""
    return running(host, "dnsmasq", 53, "dnsmasq", "--no-daemon", "--conf-file=/dev/null",
                   "--no-resolv", "--no-hosts", *options)
