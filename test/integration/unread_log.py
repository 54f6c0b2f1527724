"""Both daemons end as usual while their log is a full pipe that nobody reads."""
import contextlib
import os
import signal
import subprocess

from lab import LIMIT_S, Node, running_lab, wait_for


def fill(pipe):
    """Uses a file description of its own, so that the daemon's writes still block."""
    own = os.open(f"/proc/self/fd/{pipe}", os.O_WRONLY | os.O_NONBLOCK)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(own, b"\n")
    os.close(own)


def start(daemon, log):
    with daemon.host.entered():
        process = subprocess.Popen(daemon.command, stderr=log)
    daemon.host.lab.cleanup.callback(process.wait)
    daemon.host.lab.cleanup.callback(process.kill)
    return process


def test_both_daemons_end(keep):
    lab = keep(running_lab())
    node = Node(lab, "n1", 1)
    _, store_log = os.pipe()
    fill(store_log)
    store = start(node.store, store_log)
    wait_for("lbstated to serve", lambda: [node.request("GET", "/internal/ready")])
    refused = start(node.store, store_log)

    reader, traffic_log = os.pipe()
    traffic = start(node.traffic, traffic_log)
    with open(reader, closefd=False) as lines:
        wait_for("lbtrafficd to serve", lambda: '"Serving"' in lines.readline(), 0)
    fill(traffic_log)

    assert refused.wait(LIMIT_S) == 75
    for process in traffic, store:
        process.send_signal(signal.SIGTERM)
    assert (traffic.wait(LIMIT_S), store.wait(LIMIT_S)) == (0, 0)
