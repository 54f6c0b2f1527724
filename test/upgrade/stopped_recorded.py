"""Stopped clusters of the releases with schemas 1 and 2 start with this tree.

The state directories are in test/data, because these releases need further packages to build.
With LBSTATE_RECORD=1 the test builds them, and writes the directories anew."""
import json
import os
import pathlib
import subprocess

import pytest

from cluster import Member, running_cluster
from lab import leave_network
from other_programs import build_release
from state_directories import fill_and_kill, start_and_check

DATA = pathlib.Path(__file__).resolve().parents[1] / "data"
COMMITS = {1: "6851fe7", 2: "e745865"}
PREFIX, PORT = "127.1.1", 8443


def make_key(folder, number):
    """The archives have no private keys: that of a member is its number."""
    der = bytes.fromhex(f"30310201010420{number:064x}a00a06082a8648ce3d030107")
    path = folder / f"n{number}" / "member.pem"
    path.parent.mkdir(mode=0o700, exist_ok=True)
    path.touch(mode=0o600)
    key = subprocess.check_output(["openssl", "pkey", "-inform", "DER"], input=der)
    path.write_bytes(key)
    path.write_bytes(key + subprocess.check_output(
        ["openssl", "req", "-x509", "-key", path, "-subj", "/CN=lbstate"]))


def record(release, archive):
    with running_cluster() as cluster:
        cluster.prefix, cluster.port = PREFIX, PORT
        for number in 1, 2, 3:
            make_key(cluster.folder, number)
            cluster.add(release)
        cluster.await_voters(3)
        answers = fill_and_kill(cluster, with_snapshot=False)
        (cluster.folder / "answers.json").write_text(json.dumps(answers))
        subprocess.run(["tar", "-C", cluster.folder, "--exclude=member.pem", "-cJf", archive,
                        "answers.json", "n1", "n2", "n3"], check=True)


def check(archive, schema):
    with running_cluster() as cluster:
        subprocess.run(["tar", "-C", cluster.folder, "--no-same-owner", "-xJf", archive],
                       check=True)
        for path in cluster.folder.rglob("metadata1"):
            path.touch()  # With the archive's time, lbstated takes the directory for a copy.
        for number in 1, 2, 3:
            make_key(cluster.folder, number)
            cluster.members.append(
                Member(f"n{number}", cluster.folder, f"{PREFIX}.{number}:{PORT}"))
        start_and_check(cluster, json.loads((cluster.folder / "answers.json").read_text()), schema)


@pytest.fixture(scope="module")
def own_network():
    """The members have fixed addresses, which tests that run side by side can't share."""
    try:
        leave_network()
    except OSError as error:
        pytest.skip(f"network namespaces can't be made: {error.strerror}")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


@pytest.mark.parametrize("schema", COMMITS)
def test_the_records_stay(own_network, schema):
    archive = DATA / f"schema-{schema}-cluster.tar.xz"
    if os.environ.get("LBSTATE_RECORD"):
        record(build_release(COMMITS[schema]), archive)
    check(archive, schema)
