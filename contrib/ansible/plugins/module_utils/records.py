"""Compares and applies a list of records, and reverts an edit that ends a VIP's service."""
import concurrent.futures
import json
import re
import time
import urllib.parse
from typing import Any

from . import health
from .commands import Refusal, attempt, query, repeat, run

DIFFERS = 5  # An exit code of `lbctl diff`.
NO_ANSWER = (3, 4)  # Exit codes of lbctl.
VIP_KINDS = ("load-balancer", "forward", "address")
REVERSIBLE_KINDS = ("project", "network", *VIP_KINDS)
TRIED_MAX = 64  # A try takes up to 6 s. The status judges the other VIPs.
TRIES_AT_ONCE = 8
COUNTING_S = 2  # For how long new connections are counted.


def options(set_name: str, prunes: bool) -> list[str]:
    return [f"--set={set_name}", "--adopt", *(["--prune"] if prunes else []), "-"]


def explain(errors: str, text: str, set_name: str) -> str:
    """Adds the records' names and the role's variables to the ERRORS of lbctl about TEXT."""
    listed = dict(enumerate(parse(text), 1))

    def name_record(place: "re.Match[str]") -> str:
        record = listed.get(int(place[1]), {})
        words = [record.get("kind"), record.get("listen_address") or record.get("name")]
        name = " ".join(str(word) for word in words if word)
        return f"{place[0]} {name}:" if name else place[0]

    lines = []
    if "--prune would delete" in errors:
        lines.append(f"The run deletes the records of the set {set_name} that its list lacks. If "
                     "another playbook manages those, give this one its own lbstate_set.")
    if "belongs to the set" in errors:
        lines.append("Check lbstate_set, and the spelling of lbstate_records: a playbook without "
                     "that variable gets the inventory's list.")
    return "\n".join([*lines, re.sub(r"standard input:(\d+):", name_record, errors.strip())])


def read_plan(text: str, set_name: str, prunes: bool) -> list[Any]:
    result = attempt("lbctl", "diff", "--format", "json", *options(set_name, prunes), stdin=text)
    if result.returncode not in (0, DIFFERS):
        raise Refusal(explain(result.stderr, text, set_name))
    return list(json.loads(result.stdout)["changes"])


def vips(changes: list[Any], *actions: str) -> list[Any]:
    return [each for each in changes if each["kind"] in VIP_KINDS and each["action"] in actions]


def count_vips(set_name: str) -> int:
    n, cursor = 0, ""
    while True:
        page = query(f"/2.0/owners/{set_name}" +
                     (f"?cursor={urllib.parse.quote(cursor)}" if cursor else ""))
        n += sum(item["kind"] in VIP_KINDS for item in page["items"])
        cursor = page["next"]
        if not cursor:
            return n


def targets(record: Any) -> set[tuple[str, str]]:
    entries = [*(record.get("backends") or []), *(record.get("ports") or [])]
    return {(health.canonical(each["target_address"]), str(each.get("target_port") or ""))
            for each in entries if each.get("target_address") and not each.get("ttl")}


def is_other_list(changes: list[Any], listed: list[Any], set_name: str) -> bool:
    """True: the list has nothing in common with the VIPs of its set, so it is another team's.

    A VIP that only gets a new address still has its targets.
    """
    deleted = vips(changes, "delete")
    if not deleted or len(deleted) < count_vips(set_name):
        return False
    kept = [targets(record) for record in listed if targets(record)]
    return not any(targets(json.loads(run(
        "lbctl", vip["kind"], "show", "--format", "json", "--project", vip["project"],
        vip["network"], vip["name"]))) in kept for vip in deleted[:TRIED_MAX])


def describe(change: Any) -> str:
    path = [change[field] for field in ("project", "network", "name") if field in change]
    return f"{change['kind']} {'/'.join(path)}".strip()


def parse(text: str) -> list[Any]:
    """Each line of TEXT is `- ` and a record in JSON."""
    return [json.loads(line[2:]) for line in text.split("\n") if line.strip()]


def check_origin(changes: list[Any], set_name: str, origin: str) -> None:
    """Keeps two lists out of one set. filter/plan.py describes ORIGIN."""
    if origin == "second" and changes:
        raise Refusal(
            f"No record was changed, because the inventory has another list for the set {set_name}"
            ", and each list would delete the other's records. Set lbstate_set to a new name "
            "beside this playbook's lbstate_records.")
    deleted = [each for each in changes if each["action"] == "delete"]
    if origin == "playbook" and deleted:
        raise Refusal(
            f"No record was changed, because another playbook may manage the set {set_name}. The "
            f"list would delete {', '.join(map(describe, deleted[:10]))}. Set lbstate_set beside "
            f"lbstate_records: to `{set_name}` if this is the only list of that set, and otherwise "
            "to a new name.")


def check_plan(changes: list[Any], text: str, set_name: str, origin: str,
               may_delete_all: bool) -> None:
    check_origin(changes, set_name, origin)
    # Without lbstate_set the last VIP may go. Only other VIPs in its place suggest a second list.
    may_delete_all |= origin == "unnamed" and not vips(changes, "create")
    if not may_delete_all and is_other_list(changes, parse(text), set_name):
        raise Refusal(
            f"The list would delete all VIPs of the set {set_name}: "
            f"{', '.join(map(describe, vips(changes, 'delete')[:10]))}. No record was changed. If "
            "another playbook manages those, give this one its own lbstate_set. To delete them, "
            "run with `-e lbstate_delete_all=true`.")


def read_traffic(vip: Any, verb: str) -> Any:
    """Returns nothing if lbctl can't tell, as with an older release or an unserved VIP.

    Raises Refusal if the daemon doesn't answer.
    """
    result = attempt("lbctl", vip["kind"], verb, "--format", "json", "--project", vip["project"],
                     vip["network"], vip["name"])
    if result.returncode in NO_ANSWER:
        raise Refusal(
            f"No record was changed, because {describe(vip)} loses a port and may have clients. "
            f"Run again, or add `-e lbstate_remove_ports=true`. {result.stderr.strip()}")
    return json.loads(result.stdout) if result.returncode == 0 else None


def count_connections(info: Any) -> int:
    """Adds up the backends' totals in the output of `lbctl lb info`."""
    if isinstance(info, dict):
        return (info.get("total_connections") or 0) + count_connections(list(info.values()))
    return sum(map(count_connections, info)) if isinstance(info, list) else 0


def has_clients(vip: Any) -> bool:
    if read_traffic(vip, "connections"):
        return True
    # Short connections are seldom open. Only whole backends have counters, and ports have none.
    before = read_traffic(vip, "info")
    if before is None:
        return False
    time.sleep(COUNTING_S)
    return count_connections(read_traffic(vip, "info")) > count_connections(before)


def check_ports(changes: list[Any], warnings: list[str]) -> None:
    """WARNINGS are those of removed ports. After the edit, only the new ports are tried."""
    losses = [(vip, warning) for vip in vips(changes, "update") for warning in warnings
              if warning.startswith(f"{describe(vip)}: ")]
    if len(losses) > TRIED_MAX:
        raise Refusal(
            f"No record was changed, because the list removes ports from more than {TRIED_MAX} "
            "VIPs. If that is right, run with `-e lbstate_remove_ports=true`.")
    with concurrent.futures.ThreadPoolExecutor(TRIES_AT_ONCE) as pool:
        are_busy = pool.map(has_clients, [vip for vip, _ in losses])
        faults = [warning for (_, warning), is_busy in zip(losses, are_busy) if is_busy]
    if faults:
        raise Refusal(
            "No record was changed, because the list removes ports from VIPs that have clients. "
            f"{'. '.join(faults)}. If that is right, run with `-e lbstate_remove_ports=true`.")


def compare(text: str, set_name: str, origin: str, prunes: bool, may_delete_all: bool,
            guards_ports: bool, may_be_invalid: bool = False) -> dict[str, Any]:
    """Returns the LINES of the plan, which are none if the records match, and its WARNINGS.

    MAY_BE_INVALID: the records may name a member that has yet to join.
    """
    try:
        changes = read_plan(text, set_name, prunes)
    except Refusal:
        if may_be_invalid:
            return {"lines": []}
        raise
    if not changes:
        return {"lines": []}
    check_plan(changes, text, set_name, origin, may_delete_all)
    result = attempt("lbctl", "diff", *options(set_name, prunes), stdin=text)
    warnings = re.findall(r"Warning: (.*: The change removes (?:tcp|udp):[^.\n]*)", result.stderr)
    if guards_ports and origin != "unnamed":
        check_ports(changes, warnings)
    deleted = [describe(each) for each in changes if each["action"] == "delete"]
    if deleted and origin == "unnamed":
        warnings.append(f"The run deletes {', '.join(deleted[:10])}. If another playbook manages "
                        "records of this cluster, give each its own lbstate_set.")
    return {"warnings": warnings,
            "lines": [*result.stdout.splitlines(), *result.stderr.splitlines(),
                      *(f"To delete from the set {set_name}: {each}" for each in deleted)]}


def try_vip(vip: Any) -> str:
    """Connects as a client. Returns why that fails, or nothing."""
    result = attempt("lbctl", vip["kind"], "check", "--format", "json", "--project", vip["project"],
                     vip["network"], vip["name"])
    if result.returncode == 0 or "doesn't serve this network" in result.stdout:
        return ""
    steps = json.loads(result.stdout)["steps"] if result.stdout.strip() else []
    # Several steps may fail in the same words.
    causes = dict.fromkeys(": ".join(filter(None, [step["subject"], step["detail"]]))
                           for step in steps if step["result"] in ("failed", "warning"))
    return "; ".join(causes) or result.stderr.strip()


def find_failing(tried: list[Any]) -> dict[str, str]:
    """Returns the causes by address. The status alone learns late of a silent backend."""
    causes: dict[str, str] = health.find_unserved(health.read_status())["causes"]
    with concurrent.futures.ThreadPoolExecutor(TRIES_AT_ONCE) as pool:
        causes.update((health.canonical(vip["name"]), cause)
                      for vip, cause in zip(tried, pool.map(try_vip, tried)) if cause)
    return causes


def await_revision(revision: int) -> None:
    """Otherwise a try could still meet the rules from before the change."""
    repeat(lambda: [member["name"] for member in health.read_status()["members"]
                    if (lease := member.get("lease")) and lease["fresh"] and
                    lease.get("revision", revision) < revision], 5)


def names(changes: list[Any]) -> set[str]:
    return {health.canonical(change["name"]) for change in changes}


def revert(report: Any) -> str:
    """Returns a sentence with the result."""
    # lbctl can't revert settings. With --force, it reverts the records beside them.
    others = [describe(each) for each in report["changes"] if each["kind"] not in REVERSIBLE_KINDS]
    try:
        for revision in reversed(report["revisions"]):
            run("lbctl", "revert", *(["--force"] if others else []), str(revision))
    except Refusal as error:
        return f"The edit couldn't be reverted: {error}"
    return (f"The edit was reverted{', except for ' + ', '.join(others) if others else ''}. If it "
            "is right, raise lbstate_revert_timeout, or set lbstate_check_clients to false.")


def watch(report: Any, listed: set[str], failed_before: set[str], timeout: int,
          revert_timeout: int) -> None:
    """Raises Refusal unless the changed VIPs serve, and those that served before."""
    changes = report["changes"]
    created = names(vips(changes, "create"))
    tried = [*vips(changes, "update"), *vips(changes, "create")][:TRIED_MAX]
    # Only the edit of a network or the like can harm a VIP outside the list.
    concerns_all = any(each["kind"] not in VIP_KINDS and each["action"] != "create"
                       for each in changes)
    failing: dict[str, str] = {}

    def find_faults(is_wanted: Any) -> list[str]:
        causes = find_failing(tried)
        failing.clear()
        failing.update(causes)
        return [f"{address} isn't served: {cause}." for address, cause in causes.items()
                if is_wanted(address)]

    def served_before(address: str) -> bool:
        return (concerns_all or address in listed) and address not in failed_before | created

    def must_serve(address: str) -> bool:
        return served_before(address) or address in names(tried)

    end = time.monotonic() + timeout
    await_revision(max(report["revisions"], default=0))
    faults = repeat(lambda: find_faults(must_serve), min(revert_timeout, timeout))
    if faults and not any(map(served_before, failing)):
        faults = repeat(lambda: find_faults(must_serve), end - time.monotonic())
    if not faults:
        return
    # A new VIP that takes the place of a deleted one must serve, too.
    if any(map(served_before, failing)) or (vips(changes, "delete") and created & set(failing)):
        faults.append(revert(report))
        tried = vips(changes, "update", "delete")[:TRIED_MAX]
        faults += [f"Still, {fault}" for fault in repeat(lambda: find_faults(
            lambda address: must_serve(address) and address not in failed_before), timeout)]
    raise Refusal(" ".join(faults))


def apply(text: str, set_name: str, origin: str, prunes: bool, may_delete_all: bool,
          checks_clients: bool, timeout: int, revert_timeout: int) -> dict[str, Any]:
    changes = read_plan(text, set_name, prunes)
    check_plan(changes, text, set_name, origin, may_delete_all)
    failed_before = find_failing(vips(changes, "update")[:TRIED_MAX]) if checks_clients else {}
    result = attempt("lbctl", "apply", "--format", "json", *options(set_name, prunes), stdin=text)
    if result.returncode != 0:
        if read_plan(text, set_name, prunes):
            raise Refusal(explain(result.stderr, text, set_name))
        return {"changed": False}  # A parallel run has applied the same list.
    report = json.loads(result.stdout)
    if checks_clients and report["changes"]:
        listed = {health.canonical(record.get("listen_address")) for record in parse(text)}
        watch(report, listed, set(failed_before), timeout, revert_timeout)
    return {"changed": bool(report["changes"])}
