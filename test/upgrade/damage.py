"""Damages the files of members, and looks at what they serve."""
import contextlib
import csv
import json
import os
import resource
import subprocess

from cluster import CURRENT, LIMIT_S, Failure, step, wait_for

LOAD_BALANCERS = "/1.0/networks/lan0/load-balancers"
RIGHT = "10.10.10.11"
WRONG = "10.10.10.13"
SUM_MARK = b"lbsum 1\0"
SUM_SIZE = 16
LOCAL = "?consistency=local"
TEMPORARY = 75  # The exit status after which systemd starts the daemon again.


def create_records(member):
    """Both load balancers are on one page of the database."""
    member.lbctl("network", "create", "lan0", "--type", "lan", "ipv4.routes=192.0.2.0/24")
    member.call("POST", LOAD_BALANCERS, {"listen_address": "192.0.2.1",
                                         "backends": [{"name": "b", "target_address": RIGHT}]})
    member.call("POST", LOAD_BALANCERS, {"listen_address": "192.0.2.2"})


def patch(member, target, body):
    wait_for(f"a write on {member.name}", lambda: [member.call("PATCH", target, body)])


def change_neighbour(member, description):
    patch(member, f"{LOAD_BALANCERS}/192.0.2.2", {"description": description})


def neighbour(member, query=""):
    return member.get(f"{LOAD_BALANCERS}/192.0.2.2{query}")["description"]


def target(member, query=""):
    return member.get(f"{LOAD_BALANCERS}/192.0.2.1{query}")["backends"][0]["target_address"]


def newest_snapshot(member, folder="engine"):
    names = [path.stem for path in (member.state / folder).glob("snapshot-*.meta")
             if path.with_suffix("").exists()]
    if not names:
        return None
    return member.state / folder / max(names, key=lambda name: int(name.split("-")[2]))


def write_large_entry(writer):
    patch(writer, "/1.0/projects/default", {"config": {"user.x": os.urandom(200000).hex()}})


def make_snapshots(writer, members):
    """Writes large entries until each of MEMBERS has a new snapshot."""
    before = {member: newest_snapshot(member) for member in members}
    for _ in range(5000):
        if all(newest_snapshot(member) != path for member, path in before.items()):
            return
        write_large_entry(writer)
    raise AssertionError("no snapshot was made")


def has_checksum(path):
    return path.read_bytes()[-SUM_SIZE:].startswith(SUM_MARK)


def flip_bit(member, keep_checksum):
    """Turns RIGHT into WRONG. Without its checksum the snapshot is one of release 0.2.0."""
    path = newest_snapshot(member)
    step(f"A bit flips in {path}")
    assert has_checksum(path)
    text = b'"target_address":"%s"' % RIGHT.encode()
    with path.open("r+b") as file:
        data = file.read()
        file.seek(data.index(text) + len(text) - 2)
        file.write(WRONG[-1].encode())
        if not keep_checksum:
            file.truncate(len(data) - SUM_SIZE)


def supervise(member, message):
    """Waits until MEMBER ends with MESSAGE, and starts it again."""
    member.daemon.reap(TEMPORARY)
    assert any(message in line for line in member.daemon.last_lines(20))
    member.start(CURRENT, ready=False)


def set_aside(member):
    return sorted(path.name for path in member.state.glob("damaged-*"))


def run(program, *arguments):
    return subprocess.run([program, *arguments], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=LIMIT_S)


def lbctl(member, *arguments):
    return run(member.release.lbctl, "--socket", member.socket, *arguments)


def verify(member):
    """Returns the result for each member by its name."""
    result = lbctl(member, "cluster", "verify", "--format", "json")
    if not result.stdout:
        raise Failure(result.stderr)
    members = {m["server_name"]: m for m in json.loads(result.stdout)["members"]}
    is_well = all(m["verdict"] in ("equal", "none") and not m["damage"] for m in members.values())
    assert result.returncode == (0 if is_well else 1), result
    return members


def await_verdicts(member, *verdicts):
    """Waits until the members, in the order of their names, have VERDICTS."""
    def attempt():
        found = tuple(m["verdict"] for _, m in sorted(verify(member).items()))
        if found != verdicts:
            raise Failure(found)
        return True
    wait_for(verdicts, attempt)


@contextlib.contextmanager
def without_descriptors(member):
    """MEMBER keeps its open files and connections, and can open no others."""
    pid = member.process.pid
    limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limits[1]))  # poll() fails below its count.
    try:
        yield
    finally:
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)


def shown_copies(member):
    """Returns the columns COPY and NOTE of a verification that fails, by the members' names."""
    result = lbctl(member, "cluster", "verify", "--format", "csv")
    assert result.returncode == 1, result
    return {name: (copy, note) for name, copy, _, note in csv.reader(result.stdout.splitlines())}


def check_copy_from_old_leader(cluster):
    """n1 has an older release, and n3 has the records of create_records() in a snapshot."""
    n1, n2, n3 = cluster.members
    step("An old leader gives a damaged member a new copy")
    n1.take_lead()
    n3.stop()
    flip_bit(n3, keep_checksum=True)
    n3.start(CURRENT)
    wait_for("n3 to set its copy aside", lambda: set_aside(n3))
    await_verdicts(n2, "equal", "equal", "equal")


def await_log(member, text):
    wait_for(f"{member.name} to log {text}", lambda: text in member.log.read_text())


def metric(member, name):
    with member.send("GET", "/1.0/metrics") as response:
        lines = response.read().decode().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(name + " "))
