"""What keeps a mistake in the shrinking of the database from the records (vacuum_mistakes.c)."""
import json
import signal
import subprocess
import time

from api_v2_common import LBS, expect, lb_op, make_networks, transact
from cluster import CURRENT, Release, running_cluster, wait_for
from vacuum_common import FREE, FREE_MIN, MIB, OPTIONS, SIZE, STEPS, await_shrunk, create, metric

MISTAKEN = Release("test/integration/mistaken-lbstated", CURRENT.lbctl)
BALLAST = [f"198.19.0.{number + 1}" for number in range(30)]
SMALL, VICTIM = "198.18.0.1", "198.18.0.2"
VALUE = "w" * 40000


def restart(cluster, release, *options):
    for member in cluster.members:
        member.stop()
        member.start(release, *OPTIONS, "--latency", "200", *options)
    cluster.members[0].take_lead()


def leave_free_pages(member):
    """The value of VICTIM is at the end of the database, so a step moves it."""
    make_networks(member)
    expect(201, member, "POST", LBS, {"listen_address": SMALL, "description": "small"})
    for address in BALLAST:
        expect(201, member, "POST", LBS,
               {"listen_address": address, "config": {"user.x": "x" * 400000}})
    expect(201, member, "POST", LBS, {"listen_address": VICTIM, "config": {"user.x": VALUE}})
    for first in range(0, len(BALLAST), 10):
        transact(member, [lb_op("delete", address) for address in BALLAST[first:first + 10]])


def lbctl(member, *arguments):
    return subprocess.run([CURRENT.lbctl, "--socket", member.socket, *arguments],
                          capture_output=True, text=True, stdin=subprocess.DEVNULL)


def check_intact(member):
    assert member.get(f"{LBS}/{VICTIM}")["config"] == {"user.x": VALUE}
    assert "All copies are intact and equal" in member.lbctl("cluster", "verify")


def test_a_wrong_step_is_not_committed():
    with running_cluster(CURRENT, CURRENT, CURRENT) as cluster:
        n1, n2, _ = cluster.members
        restart(cluster, MISTAKEN)
        leave_free_pages(n1)
        wait_for("the warning", lambda: "no longer shrinks" in lbctl(n2, "status").stdout)
        n_steps = metric(n1, STEPS)
        expect(201, n2, "POST", LBS, {"listen_address": BALLAST[0]})
        check_intact(n2)
        assert n1.log.read_text().count("has failed its check") == 1
        assert metric(n1, STEPS) == n_steps and metric(n1, FREE) > 0


def test_a_setting_stops_the_shrinking():
    with running_cluster(CURRENT) as cluster:
        server, = cluster.members
        server.stop()
        server.start(CURRENT, *OPTIONS, "--shrink-database=no")
        leave_free_pages(server)
        wait_for("free pages", lambda: metric(server, FREE) > FREE_MIN)
        # The executor makes a step that is due before it takes a write.
        expect(201, server, "POST", LBS, {"listen_address": BALLAST[0]})
        check_intact(server)
        assert metric(server, STEPS) == 0
        size = metric(server, SIZE)
        server.restart(CURRENT)
        await_shrunk(server, size + FREE_MIN // 2)
        check_intact(server)


def test_verify_waits_longer_for_a_large_database():
    """A stopped member stands for one with a slow disk."""
    with running_cluster(CURRENT, CURRENT, CURRENT) as cluster:
        n1, n2, n3 = cluster.members
        restart(cluster, CURRENT)
        make_networks(n1)
        create(n1, "198.18.0", 100, 400000)
        restart(cluster, CURRENT, "--request-timeout", "13000")
        assert "All copies are intact and equal" in n2.lbctl("cluster", "verify")
        assert metric(n2, SIZE) > 32 * MIB
        n3.daemon.running_process().send_signal(signal.SIGSTOP)
        begun = time.monotonic()
        result = lbctl(n2, "cluster", "verify")
        waited_s = time.monotonic() - begun
        n3.daemon.running_process().send_signal(signal.SIGCONT)
        assert result.returncode != 0 and waited_s >= 12 + 2, result


def test_verify_finds_equal_copies_that_are_malformed(monkeypatch, tmp_path):
    monkeypatch.setenv("LBSTATE_TEST_UNCHECKED", "1")
    with running_cluster(CURRENT, CURRENT, CURRENT) as cluster:
        n1, n2, _ = cluster.members
        restart(cluster, MISTAKEN)
        leave_free_pages(n1)

        def report():
            members = json.loads(lbctl(n2, "cluster", "verify", "--format=json").stdout)["members"]
            return [(member["verdict"], member["malformed"]) for member in members]
        wait_for("three malformed copies", lambda: report() == [("equal", True)] * 3)
        result = lbctl(n2, "cluster", "verify")
        assert result.returncode == 1 and result.stdout.count("MALFORMED") == 3
        assert "n1 is malformed" in result.stderr and "lbctl export --local FILE" in result.stderr
        assert metric(n2, "lbstate_copy_intact") == 0
        assert "Its copy is malformed" in n2.lbctl("cluster", "list", "--format=json")

        # The remedy of doc/how-to/damage.md.
        result = lbctl(n2, "export", "--local", tmp_path / "all.json")
        assert result.returncode != 0 and "`lbctl cluster verify`" in result.stderr, result.stderr
        assert not (tmp_path / "all.json").exists()
        assert "description: small" in n2.lbctl("lb", "show", "ovn0", SMALL)
