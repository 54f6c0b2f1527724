"""Large imports: their memory is bounded, and an interrupted one can be repeated."""
import ipaddress
import json
import signal
import subprocess
import time

import pytest

from api_v2_common import equal, load_balancer, make_networks
from backup_common import export_of, lbctl, relay
from cluster import CURRENT, running_cluster, step

N_RECORDS = 2100


def write_export(file, base, n_records, description="web"):
    """Writes the export BASE with N_RECORDS load balancers."""
    first = ipaddress.ip_address("198.18.0.1")
    head, tail = json.dumps(base | {"load_balancers": {"default/ovn0": ["@"]}}).split('"@"')
    with file.open("w") as out:
        out.write(head)
        for i in range(n_records):
            out.write(",\n" * (i > 0) + json.dumps(load_balancer(str(first + i)) |
                                                   {"description": description}))
        out.write(tail)


def start(member, *arguments):
    return subprocess.Popen([CURRENT.lbctl, "--socket", member.socket, "import", *arguments],
                            stdout=subprocess.DEVNULL)


def measure(member, *arguments):
    """Returns lbctl's peak memory in MiB. That of wait4() would include Python's."""
    began = time.monotonic()
    peak_kib = 0
    with start(member, *arguments) as process:
        while process.poll() is None:
            with open(f"/proc/{process.pid}/status") as status:
                peak_kib = max([peak_kib] + [int(line.split()[1]) for line in status
                                             if line.startswith("VmHWM:")])
            time.sleep(0.01)
    equal(process.returncode, 0)
    step(f"{arguments}: {time.monotonic() - began:.2f} s, {peak_kib / 1024:.1f} MiB")
    return peak_kib / 1024


def count(member):
    return member.count("SELECT count(*) FROM networks_load_balancers")


@pytest.fixture(scope="module")
def server(keep):
    server = keep(running_cluster(CURRENT)).members[0]
    make_networks(server)
    return server


@pytest.fixture(scope="module")
def base(server):
    """The export without load balancers."""
    return export_of(server)


def test_memory_is_bounded(server, base):
    """The second file has 10 MB more."""
    folder = server.state.parent
    peaks = []
    for n_records in 300, 1300:
        write_export(folder / "wide.json", base, n_records, "x" * 10000)
        peaks.append(measure(server, "--dry-run", folder / "wide.json"))
    assert peaks[1] < peaks[0] + 5, peaks


def interrupt_and_repeat(member, file, interrupt):
    """Calls INTERRUPT with lbctl's process when that has sent its second batch of load balancers.
    Returns the exit code of the interrupted import."""
    batches = []

    def before_commit(text):
        batches.extend([text] * ("listen_address" in text))
        if len(batches) == 2:
            interrupt(process)

    with relay(member, before_commit) as stand_in, start(stand_in, file) as process:
        process.wait()
    n_before = count(member)
    report = json.loads(lbctl(member, "import", file, "--format", "json").stdout)["load_balancers"]
    equal((report["unchanged"], report["created"]), (n_before, N_RECORDS - n_before))
    assert n_before > 0
    return process.returncode


def lbctl_is_killed(file):
    with running_cluster(CURRENT) as cluster:
        server = cluster.members[0]
        equal(interrupt_and_repeat(server, file, lambda process: process.kill()), -signal.SIGKILL)
        return export_of(server)


def the_leader_is_killed(file):
    with running_cluster(CURRENT, CURRENT, CURRENT) as cluster:
        leader, follower, _ = cluster.members
        leader.take_lead()
        equal(interrupt_and_repeat(follower, file, lambda _: leader.stop(signal.SIGKILL)), 0)
        return export_of(follower)


def test_an_interrupted_import_is_repeated(server, base):
    backup = server.state.parent / "backup.json"
    write_export(backup, base, N_RECORDS)
    equal(lbctl_is_killed(backup)["load_balancers"], the_leader_is_killed(backup)["load_balancers"])


def test_measure(server, base, pytestconfig):
    """Prints the time and the memory of a dry run, an import and its repetition."""
    backup = server.state.parent / "backup.json"
    write_export(backup, base, pytestconfig.option.load_balancers)
    for options in ["--dry-run"], [], []:
        measure(server, *options, backup)
    equal(count(server), pytestconfig.option.load_balancers)
