"""Which records `take-over`, `give-back` and `apply` stage. traffic/migration.py has traffic."""
import contextlib
import json
import subprocess
import threading

import pytest

from cluster import CURRENT, running_cluster, wait_for

KINDS = {"load-balancer": "192.0.2.80", "forward": "192.0.2.81", "address": "192.0.2.82"}


def attempt(member, *words, records=None):
    return subprocess.run([CURRENT.lbctl, "--socket", member.socket, *words], text=True,
                          input=json.dumps(records) if records else "", capture_output=True)


def apply(member, config):
    result = attempt(member, "apply", "-", records=[
        {"kind": kind, "network": "lan", "listen_address": address, "config": config}
        for kind, address in KINDS.items()])
    assert result.returncode == 0, result.stderr
    return result.stderr


def stages(member):
    return [member.lbctl(kind, "get", "lan", address, "traffic.staged").strip()
            for kind, address in KINDS.items()]


@pytest.fixture
def member():
    with running_cluster(CURRENT) as cluster:
        member = cluster.members[0]
        member.lbctl("network", "create", "lan", "--type", "lan", "ipv4.routes=192.0.2.0/24")
        yield member


def test_apply_stages_only_new_records(member):
    assert "traffic.staged" not in apply(member, {"traffic.staged": "True"})
    assert apply(member, {"user.edit": "1"}).count("It keeps its traffic.staged") == 3
    assert stages(member) == ["true"] * 3

    member.lbctl("forward", "unset", "lan", KINDS["forward"], "traffic.staged")
    revision = member.lbctl("history", "--by", "user", "--limit", "1", "--format", "csv")
    assert apply(member, {"user.edit": "1", "traffic.staged": "true"}).count(
        f"Warning: forward default/lan/{KINDS['forward']}: It stays in service") == 1
    assert stages(member) == ["true", "", "true"]
    member.lbctl("revert", revision.split(",")[0])
    assert stages(member) == ["true"] * 3


def test_only_the_named_vips_change(member):
    result = attempt(member, "take-over")
    assert result.returncode == 1 and "There is no VIP" in result.stderr, result.stderr
    apply(member, {})
    assert member.lbctl("take-over") == "Nothing to do: lbstate serves these VIPs already\n"
    assert attempt(member, "give-back", "lan", KINDS["forward"], "--timeout", "1").returncode == 4
    assert stages(member) == ["", "yield", ""]

    result = attempt(member, "take-over")
    assert result.returncode == 1 and "No member holds the address" in result.stderr, result.stderr
    for words, message in ((["wan"], "There is no network wan"),
                           (["lan", KINDS["address"], "192.0.2.99"], "has no VIP 192.0.2.99")):
        result = attempt(member, "give-back", *words)
        assert result.returncode == 1 and message in result.stderr, result.stderr
    assert stages(member) == ["", "yield", ""]


def test_tied_vips_change_together(member):
    first, second, third = KINDS.values()
    apply(member, {})
    member.lbctl("forward", "set", "lan", second, f"traffic.with={first}")
    for named in [first], [second, third]:
        result = attempt(member, "give-back", "lan", *named)
        assert (result.returncode, f"ties {second} to {first}" in result.stderr) == (1, True)
    assert stages(member) == [""] * 3
    assert attempt(member, "give-back", "lan", first, second, "--timeout", "1").returncode == 4
    assert stages(member) == ["yield", "yield", ""]


@contextlib.contextmanager
def leasing(member, lease):
    """Renews a lease for MEMBER. The caller may change the values of LEASE meanwhile."""
    def renew():
        member.call("POST", "/internal/traffic/lease",
                    {"phase": "serving", "level": 5, "routes": ["192.0.2.0/24"], **lease})

    def run():
        while not end.wait(0.1):
            renew()

    end = threading.Event()
    thread = threading.Thread(target=run)
    renew()
    thread.start()
    try:
        yield
    finally:
        end.set()
        thread.join()


def test_take_over_needs_reports_that_are_as_new_as_the_records(member):
    """The checks fail in each case, because no lbtrafficd answers their questions."""
    def await_reasons(*expected):
        def find():
            result = attempt(member, "take-over", "--timeout", "1")
            assert result.returncode == 1, result.stderr
            return tuple(each for each in (old, unknown) if each in result.stderr)
        wait_for(f"the reasons {expected}", lambda: find() == expected)

    old, unknown = "has yet to report on this record", "No node has reported who has it"
    lease = {"revision": 1, "staged": []}
    with leasing(member, lease):
        apply(member, {"traffic.staged": "true"})
        await_reasons(old)
        lease["revision"] = max(
            member.call("GET", f"/2.0/networks/lan/{kind}/{address}")["revision"]
            for kind, address in zip(("load-balancers", "forwards", "addresses"), KINDS.values()))
        await_reasons(unknown)
        lease["staged"] = [{"address": each, "answered_by": "local"} for each in KINDS.values()]
        await_reasons()
        member.lbctl("forward", "set", "lan", KINDS["forward"], "user.edit=1")
        await_reasons(old)
    assert stages(member) == ["true"] * 3


def test_limit(member):
    def count_staged():
        return member.count("SELECT count(*) FROM networks_forwards WHERE config LIKE '%yield%'")

    member.lbctl("network", "create", "big", "--type", "lan", "ipv4.routes=198.18.0.0/16")
    assert attempt(member, "apply", "-", records=[
        {"kind": "forward", "network": "big", "listen_address": f"198.18.{i // 200}.{i % 200 + 1}"}
        for i in range(1001)]).returncode == 0
    result = attempt(member, "give-back")
    assert result.returncode == 1 and "more than 1000" in result.stderr, result.stderr
    assert count_staged() == 0

    member.lbctl("forward", "delete", "big", "198.18.0.1")
    result = attempt(member, "give-back", "--timeout", "15")  # It includes the write.
    assert result.returncode == 4 and "and 992 more" in result.stderr, result.stderr
    assert count_staged() == 1000
