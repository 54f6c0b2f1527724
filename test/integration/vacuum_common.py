"""What the tests of the vacuum share."""
import base64
import os
import re

from api_v2_common import lb_op, transact
from cluster import wait_for

MIB = 2**20
SIZE = "lbstate_database_size_bytes"
FREE = "lbstate_database_free_bytes"
STEPS = 'lbstate_statements_total{statement="store_revision.vacuum",outcome="ok"}'
FREE_MIN = 8 * MIB  # Fewer free pages stay.
OPTIONS = "--change-log-size", "1"


def metric(member, name):
    """Returns 0 if there is no sample."""
    with member.send("GET", "/1.0/metrics") as response:
        found = re.search(rf"(?m)^{re.escape(name)} (\d+)$", response.read().decode())
    return int(found[1]) if found else 0


def create(member, prefix, n_records, size):
    """Creates load balancers in PREFIX.0/24 with SIZE bytes that can't be compressed."""
    records = [{"listen_address": f"{prefix}.{number + 1}",
                "config": {"user.x": base64.b64encode(os.urandom(size * 3 // 4)).decode()}}
               for number in range(n_records)]
    n_together = MIB // size
    for first in range(0, n_records, n_together):
        transact(member, [lb_op("create", record=record)
                          for record in records[first:first + n_together]])
    return {record["listen_address"]: record["config"] for record in records}


def await_shrunk(member, size_max):
    wait_for(f"{member.name} to shrink", lambda: (
        0 < (size := metric(member, SIZE)) and size + metric(member, FREE) <= size_max))


def newest_snapshot_size(member):
    """Returns None if there is none."""
    paths = [path for path in member.state.glob("engine/snapshot-*") if path.suffix != ".meta"]
    newest = max(paths, key=lambda path: int(path.name.split("-")[2]), default=None)
    return newest and newest.stat().st_size


def await_small_snapshot(member, size_max):
    wait_for(f"a small snapshot on {member.name}",
             lambda: (size := newest_snapshot_size(member)) and size <= size_max)
