"""With --if-needed, a script can repeat `lbctl cluster enable`."""
import signal
import subprocess

from cluster import CURRENT, running_cluster

UNCHANGED = (0, "This server is already a member of a cluster\n")


def enable(member, *words):
    result = subprocess.run(
        [member.release.lbctl, "--socket", member.socket, "cluster", "enable", *words],
        capture_output=True, text=True)
    return result.returncode, result.stdout


def test_if_needed():
    with running_cluster(CURRENT) as cluster:
        n1, = cluster.members
        assert enable(n1, "--if-needed", "bad name", n1.address) == (1, "")
        assert enable(n1, "--if-needed", "n1", n1.address) == (
            0, "Clustering enabled: this server is member n1\n")
        assert enable(n1, "n1", n1.address) == (1, "")
        assert enable(n1, "--if-needed", "other", n1.address) == UNCHANGED
        assert n1.get("/1.0/cluster")["server_name"] == "n1"

        n2 = cluster.add(CURRENT)
        cluster.await_voters(2)
        n1.stop(signal.SIGKILL)
        assert enable(n2, "--if-needed") == UNCHANGED
        assert enable(n1, "--if-needed") == (3, "")
