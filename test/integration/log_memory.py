"""The daemon returns the memory of Raft's log after a snapshot."""
import base64
import os
import pathlib

from api_v2_common import LBS, expect, make_networks
from cluster import CURRENT, running_cluster

ROUNDS_MAX = 1000  # Enough for several snapshots.


def noise(size):
    return {"user.x": base64.b64encode(os.urandom(size * 3 // 4)).decode()}


def resident_mib(member):
    pages = pathlib.Path(f"/proc/{member.process.pid}/statm").read_text().split()[1]
    return int(pages) * os.sysconf("SC_PAGE_SIZE") / 2**20


def test_memory_is_returned(keep):
    [server] = keep(running_cluster(CURRENT)).members
    server.stop()
    server.start(CURRENT, "--change-log-size", "1")
    make_networks(server)
    peak = 0
    for number in range(ROUNDS_MAX):
        # The pages of the new records lie between the entries, so free() alone returns nothing.
        expect(200, server, "PATCH", "/2.0/projects/default", {"config": noise(100000)})
        expect(201, server, "POST", LBS, {"config": noise(8000), "listen_address":
                                          f"198.18.{number // 250}.{number % 250 + 1}"})
        now = resident_mib(server)
        peak = max(peak, now)
        if now < peak - 15:
            break
    print(f"{peak:.0f} MiB before round {number}, then {now:.0f} MiB")
    assert now < peak - 15
