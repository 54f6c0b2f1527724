"""The log of a member is damaged or deleted. No acknowledged write is lost."""
import json
import os
import shutil
import signal

import pytest
from cluster import CURRENT, running_cluster, step, wait_for
from damage import (LOCAL, RIGHT, await_log, await_verdicts, change_neighbour, create_records,
                    flip_bit, lbctl, make_snapshots, neighbour, run, set_aside, shown_copies,
                    supervise, target, verify, without_descriptors)

REWRITTEN = "stored them anew"


def flip_in_log(member, pattern, text):
    for path in (member.state / "engine").glob(pattern):
        with path.open("r+b") as file:
            place = file.read().find(text.encode())
            if place >= 0:
                file.seek(place)
                file.write(bytes([ord(text[0]) ^ 1]))
                return
    raise AssertionError(f"no segment has {text}")


def has_entry(member, pattern, text):
    """An entry has only the words that differ, so the ends of TEXT may be missing."""
    return any(text[8:-8].encode() in path.read_bytes() for path in member.state.glob(pattern))


def remove(path):
    """A running daemon may make or rename a file meanwhile."""
    while path.is_dir():
        shutil.rmtree(path, ignore_errors=True)
    path.unlink(missing_ok=True)


def delete(member, pattern):
    paths = list(member.state.glob(pattern))
    assert paths
    for path in paths:
        remove(path)


def replace_copy(member):
    return run(CURRENT.lbstated, "--state-dir", member.state, "--replace-copy")


def assert_refuses_to_start(member, status):
    member.start(CURRENT, ready=False)
    member.daemon.reap(status)
    assert "lbstated --replace-copy" in member.daemon.last_lines(1)[0]


def test_a_running_server_stores_its_files_anew(keep_for_test):
    (server,) = keep_for_test(running_cluster(CURRENT)).members
    create_records(server)
    server.restart(CURRENT)
    for damage, finding in [
            (lambda: flip_in_log(server, "0*", RIGHT), "checksum of a batch"),
            (lambda: flip_in_log(server, "open-*", "BEFORE-DAMAGE"), "checksum of a batch"),
            (lambda: delete(server, "engine/snapshot-*"), "entries"),
            (lambda: (server.state / "engine").rename(server.state / "away"), "deleted or moved"),
            (lambda: delete(server, "engine/metadata*"), "term and vote are missing"),
            (lambda: delete(server, "member.pem"), "member.pem is missing")]:
        step(f"Verify finds: {finding}")
        change_neighbour(server, "." * 16 + "BEFORE-DAMAGE" + "." * 16)
        change_neighbour(server, finding)
        damage()
        assert finding in verify(server)["none"]["damage"]
        supervise(server, REWRITTEN)
        assert (target(server), neighbour(server)) == (RIGHT, finding)
        assert verify(server)["none"]["damage"] == ""

    for pattern in "engine/open-*", "engine", "*":
        change_neighbour(server, "a segment is open")
        step(f"{pattern} is deleted, and the server notices that by itself")
        delete(server, pattern)
        change_neighbour(server, pattern)
        supervise(server, REWRITTEN)
        assert (target(server), neighbour(server)) == (RIGHT, pattern)

    step("The server is stopped at once")
    delete(server, "engine/*")
    server.process.terminate()
    assert server.process.wait() in (0, 75)
    server.daemon.kill()
    server.start(CURRENT)
    assert neighbour(server) == "*"

    step("Without its state directory it takes no writes, and keeps the records for an export")
    remove(server.state)
    await_log(server, "failed to store them anew")
    wait_for("a refusal", lambda: "lbctl export --local" in lbctl(
        server, "project", "set", "default", "user.a=b").stderr)
    assert "leader" not in lbctl(server, "project", "list").stderr
    assert "Its files are damaged" in lbctl(server, "status").stdout
    assert RIGHT in server.lbctl("export", "--local")
    assert "this server is damaged" in lbctl(server, "cluster", "verify").stderr


def test_a_check_without_a_result_is_no_damage(keep_for_test):
    n1, n2 = keep_for_test(running_cluster(CURRENT, CURRENT)).members
    await_verdicts(n1, "equal", "equal")

    def ask():
        """n2 is silent if the question needs a further connection."""
        copies, found = shown_copies(n1), verify(n1)["n2"]
        return found["verdict"] != "silent" and "answer" not in copies["n2"][1] and (copies, found)

    with without_descriptors(n2):
        copies, found = wait_for("an answer of n2", ask)
    assert (copies["n1"][0], copies["n2"][0]) == ("EQUAL", "UNKNOWN"), copies
    assert "couldn't check its files" in copies["n2"][1]
    assert (found["verdict"], found["damage"]) == ("unchecked", "")
    assert "Too many open files" in found["unchecked"]
    await_verdicts(n1, "equal", "equal")
    await_log(n2, "couldn't be checked")
    assert n2.log.read_text().count("couldn't be checked") == 1
    assert "damaged" not in n2.log.read_text() and not set_aside(n2)


def test_all_members_lose_their_files(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    create_records(n1)
    change_neighbour(n2, "kept")
    await_verdicts(n1, "equal", "equal", "equal")
    for member in cluster.members:
        delete(member, "*")
    for member in cluster.members:
        supervise(member, REWRITTEN)
    await_verdicts(n1, "equal", "equal", "equal")
    assert [neighbour(member, LOCAL) for member in cluster.members] == ["kept"] * 3

    step("A member without its state directory stops")
    remove(n3.state)
    wait_for("the end of n3", lambda: n3.process.poll() is not None)
    n3.daemon.kill()
    assert "was deleted, moved or unmounted" in n3.log.read_text()
    change_neighbour(n1, "goes on")


def test_a_spare_stores_its_key_anew(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    spare = cluster.add_spare(CURRENT)
    key = (spare.state / "member.pem").read_bytes()
    delete(spare, "*")
    spare.daemon.reap(75)
    assert (spare.state / "member.pem").read_bytes() == key
    assert replace_copy(spare).returncode == 0
    spare.start(CURRENT)
    spare.lbctl("project", "create", "through-the-spare")


def test_an_entry_that_isnt_committed_is_stored_anew(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    create_records(n1)
    n1.take_lead()
    text = os.urandom(16).hex()
    for member in n2, n3:
        member.daemon.send(signal.SIGSTOP)
    lbctl(n1, "--timeout", "1", "project", "create", f"p{text}")
    assert has_entry(n1, "engine/open-*", text)
    for member in n2, n3:
        member.stop(signal.SIGKILL)
    delete(n1, "engine")
    supervise(n1, REWRITTEN)
    assert target(n1, LOCAL) == RIGHT
    assert has_entry(n1, "engine/0*", text)
    for member in n2, n3:
        member.start(CURRENT, ready=False)
    await_verdicts(n1, "equal", "equal", "equal")


def test_one_command_replaces_a_damaged_log(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    create_records(n1)
    await_verdicts(n1, "equal", "equal", "equal")
    n3.stop()
    change_neighbour(n1, "on two members")
    assert "Stop the service first" in replace_copy(n1).stderr
    assert "are intact" in replace_copy(n3).stderr
    for member in n1, n2:
        member.stop(signal.SIGKILL)
    flip_in_log(n1, "[0o]*", RIGHT)
    assert_refuses_to_start(n1, 1)

    step("The member that answers lacks a write")
    n3.start(CURRENT, ready=False)
    assert target(n3, LOCAL) == RIGHT
    result = replace_copy(n1)
    assert result.returncode == 1 and "may have writes" in result.stderr, result
    assert not set_aside(n1)

    n2.start(CURRENT)
    result = replace_copy(n1)
    assert result.returncode == 0, result
    n1.start(CURRENT)
    await_verdicts(n1, "equal", "equal", "equal")
    assert neighbour(n1, LOCAL) == "on two members"


@pytest.mark.parametrize("damage", ["snapshot", "engine"])
def test_one_command_makes_a_pair_serve_again(keep_for_test, damage):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT))
    n1, n2 = cluster.members
    cluster.await_voters(2)
    create_records(n1)
    n1.take_lead()
    if damage == "snapshot":
        make_snapshots(n1, cluster.members)
    change_neighbour(n1, "last")
    n1.stop(signal.SIGKILL)
    # A stall may have made n2 the leader. While n2 leads, n1 gets a new snapshot by itself.
    wait_for("a pair without a leader", lambda: not n2.leads_by_its_log())
    if damage == "snapshot":
        flip_bit(n1, keep_checksum=True)
    else:
        delete(n1, damage)
    assert_refuses_to_start(n1, 75 if damage == "snapshot" else 1)
    result = replace_copy(n1)
    assert result.returncode == 0, result
    n1.start(CURRENT)
    await_verdicts(n1, "equal", "equal")
    assert (target(n1, LOCAL), neighbour(n1, LOCAL)) == (RIGHT, "last")
    change_neighbour(n1, "again")


def test_a_start_names_the_way_out(keep_for_test):
    (server,) = keep_for_test(running_cluster(CURRENT)).members
    server.stop()
    identity = server.state / "node.json"
    text = identity.read_text()
    identity.write_text(json.dumps(json.loads(text) | {"version": 3}))
    command = [CURRENT.lbstated, "--state-dir", server.state, "--socket", server.socket]
    assert "Move the file away" in run(*command).stderr
    identity.write_text(text)

    (server.state / "engine/committed").chmod(0)
    unprivileged = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]
    assert "chown -R" in run(*(unprivileged if os.geteuid() == 0 else []), *command).stderr
