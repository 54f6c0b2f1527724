"""Decides what a run does, from the answers of module_utils/survey.py.

A plan with a REFUSAL must not be carried out. The filters are private to the role.
"""
import json
from typing import Any

Answers = dict[str, Any]  # By the host's name, in the inventory's order.
NEW_KINDS = ("single", "empty", "absent")
NOTHING_UNSERVED = {"causes": {}, "unnamed": 0}


def of_kind(answers: Answers, *kinds: str) -> list[str]:
    return [host for host, answer in answers.items() if answer["kind"] in kinds]


def share_cluster(a: Any, b: Any) -> bool:
    """One list is enough, because a node may have joined between the two answers."""
    def lists(one: Any, other: Any) -> bool:
        listed = one["members"].get(other["name"], {})
        return bool(listed.get("address") == other["members"][other["name"]]["address"])
    return bool(a["history"] == b["history"] and (lists(a, b) or lists(b, a)))


def find_clusters(answers: Answers) -> list[list[str]]:
    """Returns the hosts of each cluster with a quorum, the largest cluster first."""
    clusters: list[list[str]] = []
    for host in of_kind(answers, "member"):
        for cluster in clusters:
            if any(share_cluster(answers[host], answers[other]) for other in cluster):
                cluster.append(host)
                break
        else:
            clusters.append([host])
    return sorted(clusters, key=len, reverse=True)


def errors(answers: Answers, hosts: list[str]) -> str:
    return " ".join(f"{host}: {answers[host]['error']}" for host in hosts)


def refuse_deployment(answers: Answers, clusters: list[list[str]], contact: str,
                      run: list[str]) -> str:
    singles = [host for host in of_kind(answers, "single") if host != contact and host in run]
    doubtful = [host for host, answer in answers.items() if answer["kind"] not in NEW_KINDS]
    if len(clusters) > 1:
        return (f"The group has nodes of different clusters: "
                f"{'; '.join(', '.join(cluster) for cluster in clusters)}. To keep the first "
                "cluster, run the playbook lbstate.cluster.replace with " +
                ", then with ".join(f"`-e lbstate_replace={host}`"
                                    for cluster in clusters[1:] for host in cluster) + ".")
    if clusters:
        return ""
    if doubtful:
        return ("No node reaches a cluster with a quorum, but these nodes may belong to one. Start "
                f"or repair them. {errors(answers, doubtful)}")
    if singles:
        return (f"{contact} and {', '.join(singles)} have records, but only an empty server can "
                "join. Move all records to one server.")
    if contact in run:
        return ""
    if answers[contact]["kind"] == "single":
        return f"{contact} has records, so it must form the cluster. Include it in the run."
    return (f"No cluster exists yet, and only the group's first host, {contact}, forms it. "
            "Include that host in the run, or run the playbook for it first.")


def plan(results: list[Any], run: list[str], kept: str = "") -> dict[str, Any]:
    """RESULTS are those of the survey's loop over the group. RUN has the hosts of this run.

    The CONTACT runs the commands for the whole cluster, or forms it. In the latter case it doesn't
    depend on RUN, so that parallel runs agree on it. A server with records can't join, so it forms
    the cluster. The SOURCE has the records for a backup.

    With a host KEPT, only its cluster counts, so that a split can be ended node by node.
    """
    answers = {each["item"]: each.get("answer") or {
        "kind": "unreachable" if each.get("unreachable") else "unknown",
        "error": each.get("module_stderr") or each.get("msg", ""), "addresses": []}
        for each in results}
    clusters = [cluster for cluster in find_clusters(answers) if not kept or kept in cluster]
    members = sorted(clusters[0], key=lambda host: host not in run) if clusters else []
    contact = [*members, *of_kind(answers, "single"), *answers][0]
    source = [*members, *(host for kind in ("single", "no_quorum", "empty")
                          for host in of_kind(answers, kind)), ""][0]
    others = [host for host in answers if host != contact]
    return {
        "answers": answers, "run": run, "contact": contact, "source": source,
        "addresses": {host: answer["addresses"] for host, answer in answers.items()},
        "has_cluster": bool(clusters),
        "members": answers[contact]["members"] if clusters else {},
        "joiners": [host for host in of_kind(answers, *NEW_KINDS) if host in run],
        "down": [host for host in of_kind(answers, "down") if host in run],
        "awaits_contact": not clusters and contact not in run and
        answers[contact]["kind"] in (*NEW_KINDS, "down", "unknown") and
        all(answers[host]["kind"] in NEW_KINDS for host in others),
        "unserved": answers[source]["unserved"] if source else NOTHING_UNSERVED,
        "refusal": refuse_deployment(answers, clusters, contact, run)}


def find_survivor(others: Answers, name: str) -> str:
    """Returns the host that is left of a pair with the member NAME, or nothing."""
    return next((host for host in of_kind(others, "no_quorum")
                 if set(others[host]["members"]) == {others[host]["name"], name} and
                 others[host]["name"] != name), "")


def refuse_live_member(name: str, members: dict[str, Any]) -> str:
    rest = {each: member for each, member in members.items() if each != name}
    missing = [each for each, member in rest.items()
               if not member["is_online"] and not member["is_joining"]]
    if missing:
        return (f"{name} is needed while these members are down: {', '.join(missing)}. Start or "
                "remove them first.")
    if members[name]["n_held"] > 0 and not any(
            member["can_serve"] and not member["is_evacuated"] for member in rest.values()):
        return f"No other node could serve the VIPs of {name}. See `lbctl status`."
    return ""


def refuse_outsider(host: str, own: Any, name: str, contact: Any, replaces: bool) -> str:
    """HOST doesn't answer as a member of the cluster of CONTACT."""
    member = contact["members"].get(name)
    is_apart = own["kind"] in ("member", "single")
    lost = sorted(set(own.get("vips", [])) - set(contact["vips"])) if is_apart else []
    offline = [each for each, other in contact["members"].items() if not other["is_online"]]
    if member and member["is_online"] and not member["is_joining"]:
        return (f"The member {name} is online, but {host} doesn't answer as that member. If they "
                f"are different machines, set lbstate_name. {own.get('error', '')}").strip()
    if is_apart and not replaces:
        return f"{host} has records of its own, and isn't in this cluster."
    if lost:
        return (f"{host} serves VIPs that the cluster lacks: {', '.join(lost)}. Create them in the "
                f"cluster, or delete them on {host}.")
    if not member and (own["kind"] == "unreachable" or (offline and not is_apart)):
        return (f"The cluster has no member {name}, but {', '.join(contact['members'])}. If one of "
                f"them is {host}, set lbstate_name. Otherwise start or remove those that are down.")
    return ""


def departure(answers: Answers, host: str, name: str, replaces: bool,
              may_replace_online: bool = False) -> dict[str, Any]:
    """Plans that HOST leaves. NAME is its name as a member, unless the machine knows better.

    The CONTACT stays. The METHOD is `remove`, `recover` for the rest of a pair, or `none`.
    """
    own = answers.get(host, {"kind": "unreachable"})
    others = {each: answer for each, answer in answers.items() if each != host}
    clusters = [rest for cluster in find_clusters(answers)
                if (rest := [each for each in cluster if each != host])]
    contact = clusters[0][0] if clusters else find_survivor(others, name)
    if not contact and len(own.get("members", {})) == 1:
        return {"refusal": f"{host} is the last member of its cluster, so it stays."}
    if not contact:
        return {"refusal": f"No other node than {host} reaches a cluster with a quorum. Start the "
                           "other nodes. If they are lost, see doc/how-to/recovery.md."}
    members = others[contact]["members"]
    is_member = own["kind"] == "member" and bool(clusters) and share_cluster(own, others[contact])
    name = own["name"] if is_member else name
    if is_member:
        refusal = refuse_live_member(name, members)
        if replaces and not (refusal or may_replace_online or members[name]["is_joining"]):
            refusal = (f"{host} is online as the member {name}, so nothing was changed. To "
                       "complete an interrupted replacement, run the playbook "
                       "lbstate.cluster.deploy. To set its state aside and let it join again, run "
                       "with `-e lbstate_replace_online=true`.")
    elif not clusters and own["kind"] in ("no_quorum", "unknown"):
        refusal = f"lbstated still runs on {host}. Repair its link to {contact}, or stop it."
    elif not clusters and members[others[contact]["name"]]["is_evacuated"]:
        refusal = f"{contact} is evacuated, so it may lack changes. See doc/how-to/replace-node.md."
    else:
        refusal = refuse_outsider(host, own, name, others[contact], replaces)

    method = "recover" if not clusters else "remove" if name in members else "none"
    is_reachable = own["kind"] != "unreachable"
    lines = [f"To delete from the cluster of {contact}: the member {name}"] * (method != "none")
    lines += [f"To recover: {contact} becomes a cluster of its own"] * (method == "recover")
    if is_reachable and own["kind"] != "absent":
        lines.append(f"To stop on {host}: the daemons, and their nftables rules")
        lines += [f"To set aside on {host}: the contents of /var/lib/lbstate"] * replaces
    return {"refusal": refusal, "contact": contact, "name": name, "method": method, "lines": lines,
            "is_online": is_member, "is_reachable": is_reachable,
            "is_evacuated": members.get(name, {}).get("is_evacuated", False),
            "has_own_records": own["kind"] in ("member", "single") and not is_member,
            "peer": members[others[contact]["name"]]["address"],
            "unserved": others[contact]["unserved"]}


def needs_play(inventory: Any) -> bool:
    """True: the inventory's list has a template with a variable that only the play defines."""
    try:
        return "{{" in json.dumps(inventory.get("lbstate_records"), default=str)
    except Exception:  # Since 2.19, Ansible raises a private error instead of keeping the text.
        return True


def origin(records: list[Any], set_name: Any, inventory: Any) -> str:
    """Returns how sure it is that RECORDS are the only list of their set.

    A set doesn't record which list has filled it, so the place of the list is the only evidence.
    INVENTORY has the host's variables without those of the play and the role.

    owner:    the list has its own lbstate_set.
    unnamed:  there is no lbstate_set, as in the playbooks of release 0.5.0, and no other list.
    playbook: the playbook has its own list, and only the inventory names the set.
    second:   the playbook has its own list, and the inventory's list prunes the same set.
    """
    if needs_play(inventory) or inventory.get("lbstate_records") == records:
        return "unnamed" if set_name == "" else "owner"
    if set_name not in ("", inventory.get("lbstate_set")):
        return "owner"
    prunes = str(inventory.get("lbstate_prune")).lower() not in ("false", "no", "off", "0")
    if inventory.get("lbstate_records") and prunes:
        return "second"
    return "unnamed" if set_name == "" else "playbook"


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"plan": plan, "departure": departure, "origin": origin}
