"""A copy of a state directory begins a new history; the original keeps its history."""
import shutil
import signal
import subprocess

import pytest

from cluster import CURRENT, running_cluster, step, wait_for
from records import expect


def position(member):
    """Returns the history and the revision."""
    def attempt():
        with member.send("GET", "/1.0/projects/default") as response:
            return response.status == 200 and (response.getheader("Lbstate-History"),
                                               int(response.getheader("Lbstate-Revision")))
    return wait_for("the history", attempt)


def replace_by_copy(member, *options):
    original = member.state.rename(member.state.with_suffix(".old"))
    subprocess.run(["cp", *options, original, member.state], check=True)
    shutil.rmtree(original)


def remove_stamp(member):
    """Makes the directory look like one of release 0.1.0."""
    for path in member.state.glob("stamp*"):
        path.unlink()


@pytest.fixture(scope="module")
def cluster(keep):
    return keep(running_cluster(CURRENT))


def test_single_server(cluster):
    server = cluster.members[0]
    backup = cluster.folder / "backup"
    server.call("POST", "/1.0/projects", {"name": "a"})
    history, revision = position(server)
    seen = {history}

    def expect_new_history(expected_revision):
        server.start(CURRENT)
        found = position(server)
        assert found[0] not in seen, "the history stayed"
        expect(found[1], expected_revision, "the revision of the reset")
        seen.add(found[0])
        server.restart(CURRENT, signal.SIGKILL)
        expect(position(server), found, "after the next start")
        server.stop()

    step("restarts, an upgrade and a move keep the history")
    server.restart(CURRENT)
    server.restart(CURRENT, signal.SIGKILL)
    expect(position(server), (history, revision))
    server.stop()
    remove_stamp(server)
    server.state = server.state.rename(cluster.folder / "moved")
    server.start(CURRENT)
    expect(position(server), (history, revision))
    server.stop()

    step("a crash while the next stamp is made keeps it")
    for name in "stamp.0", "stamp.1", "stamp.new":
        if not (server.state / name).exists():
            (server.state / name).touch()
    shutil.copytree(server.state, backup)
    server.start(CURRENT)
    expect(position(server), (history, revision))
    server.call("POST", "/1.0/projects", {"name": "lost"})
    server.stop()

    step("a copy that is written over the files of the original, as rsync --inplace does")
    shutil.rmtree(server.state / "engine")
    shutil.copytree(backup, server.state, dirs_exist_ok=True)
    expect_new_history(revision + 1)

    step("the same copy again, by tar")
    shutil.rmtree(server.state)
    server.state.mkdir(0o700)
    archive = subprocess.check_output(["tar", "-C", backup, "-c", "."])
    subprocess.run(["tar", "-C", server.state, "-x"], input=archive, check=True)
    expect_new_history(revision + 1)

    step("a copy without the times of the files")
    replace_by_copy(server, "-R")
    expect_new_history(revision + 2)

    step("a copy of a directory of release 0.1.0")
    remove_stamp(server)
    replace_by_copy(server, "-a")
    expect_new_history(revision + 3)

    step("an administrator reports a rollback")
    (server.state / "stamp").write_text("copy\n")
    expect_new_history(revision + 4)
    server.start(CURRENT)
    expect(server.get("/1.0/projects"), ["/1.0/projects/a", "/1.0/projects/default"])


def await_stamp(member):
    stamp = member.state / "stamp"
    wait_for(f"the stamp of {member.name}", lambda: stamp.read_text() != "copy\n")


def test_three_members(cluster):
    cluster.add(CURRENT)
    moved = cluster.add(CURRENT)
    cluster.await_voters(3)
    history = position(moved)[0]

    step("a member that follows a live leader keeps the history, also when it leads later")
    moved.stop()
    replace_by_copy(moved, "-a")
    moved.start(CURRENT)
    await_stamp(moved)
    moved.take_lead()
    expect(position(moved)[0], history)

    step("all members are copies; a crash without a leader doesn't hide that")
    for member in cluster.members:
        member.stop(signal.SIGKILL)
        replace_by_copy(member, "-a")
    moved.start(CURRENT, ready=False)
    wait_for("a local read", lambda: moved.request("GET", "/")[0] == 200)
    moved.stop(signal.SIGKILL)
    expect((moved.state / "stamp").read_text(), "copy\n")
    for member in cluster.members:
        member.start(CURRENT, ready=False)
    assert position(moved)[0] != history, "the history stayed"
    for member in cluster.members:
        await_stamp(member)
    expect(len({position(member)[0] for member in cluster.members}), 1, "histories")
