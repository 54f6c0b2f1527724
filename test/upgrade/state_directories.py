"""Fills and kills the members of a release, and starts this tree with their state directories."""
import itertools
import pathlib
import signal

from checks import WEIGHTED, apply_weighted, await_listed, update_schema, write
from cluster import CURRENT, running_cluster, wait_for
from other_programs import CURRENT_SCHEMA, PREVIOUS_SCHEMA
from snapshots import make_snapshot

REAL = pathlib.Path(__file__).resolve().parents[1] / "data" / "real"
LISTS = ["/1.0/projects?recursion=1", "/1.0/networks?recursion=1&all-projects=true",
         "/1.0/networks/ovn0/forwards?recursion=1",
         *(f"/1.0/networks/{network}/load-balancers?recursion=1&project={project}"
           for project, network in (("default", "ovn0"), ("default", "ovn1"), ("web", "ovnweb"),
                                    ("mail", "ovnmail")))]


def fill_and_kill(cluster, with_snapshot):
    """Returns what the cluster answered for each of some targets."""
    first, *others = cluster.members
    targets = list(LISTS)
    first.lbctl("import", *(REAL / f"{name}.json"
                            for name in ("projects", "networks", "load-balancers")))
    if with_snapshot:
        make_snapshot(first)

    # The last member misses the later entries.
    if others:
        others[-1].stop()
    write(itertools.repeat(first), "POST", "/1.0/networks/ovn0/forwards",
          {"listen_address": "203.0.113.251", "config": {"user.a": "1"}})
    if first.request("GET", "/2.0")[0] != 404:  # 0.1.0 has no /2.0.
        apply_weighted(first, 7)
        targets += [f"{WEIGHTED}?project=default", "/2.0/owners/web?limit=10"]
    answers = {target: first.get(target) for target in targets}
    for member in cluster.running():
        member.stop(signal.SIGKILL)
    return answers


def start_and_check(cluster, answers, old_schema):
    """Starts one member after the other. An update from OLD_SCHEMA must wait for the third, and
    from that of the previous release also for an order."""
    first = cluster.members[0]
    for member in cluster.members:
        if len(cluster.running()) == 2:
            await_listed(first, f"are removed: {member.name} (no answer)."
                         if old_schema < CURRENT_SCHEMA else member.name)
            assert first.schema() == old_schema
            for target, answer in answers.items():
                assert first.get(target) == answer, f"before the update: {target}"
        member.start(CURRENT, ready=False)
        wait_for(f"{member.name} to answer", lambda: member.request("GET", "/internal/ready"))
    if old_schema == PREVIOUS_SCHEMA:
        assert first.schema() == old_schema
        update_schema(first)
    for member in cluster.members:
        wait_for(f"{member.name} to be ready", member.is_ready)
        wait_for("the update of the schema", lambda: member.schema() == CURRENT_SCHEMA)
        for target, answer in answers.items():
            assert member.get(target) == answer, f"{member.name}: {target}"
            wait_for(f"{target} in the copy of {member.name}",
                     lambda: member.get(f"{target}&consistency=local") == answer)
    for weight, member in enumerate(cluster.members, 2):
        apply_weighted(member, weight)
        assert first.get(WEIGHTED)["backends"][0]["weight"] == weight


def check_release(release, old_schema, n_members):
    with running_cluster(*[release] * n_members) as cluster:
        start_and_check(cluster, fill_and_kill(cluster, with_snapshot=True), old_schema)
