"""The start times of problems, and their begins and ends in the history. It plays lbtrafficd."""
import csv
import io
import json
import signal
import subprocess
import time
from datetime import datetime, timedelta, timezone

import jsonschema
import pytest

from cluster import CURRENT, running_cluster, step, wait_for
from leases import HEALTH, ROUTES, Node, await_verdict
from remote_common import Remote, enable_https, make_certificate, trust
from watching import Watch, address, write

LBS = "/2.0/networks/lan/load-balancers"
FIRST = address(0)
HANGS = "The backend 10.0.0.4 hangs"


def finding(code="backend_answers_ended", where=FIRST, severity="unserved", cause=HANGS, **fields):
    return {"address": where, "code": code, "topic": "replies", "severity": severity,
            "cause": cause, "remedy": "Mend it", **fields}


def add_balancer(member, listen_address=FIRST, project="default", routes=ROUTES[0]):
    write(member, "POST", f"/2.0/networks?project={project}",
          {"name": "lan", "type": "lan", "config": {"ipv4.routes": routes}})
    write(member, "POST", f"{LBS}?project={project}", {"listen_address": listen_address})


def serve(cluster, holder=0):
    """Gives FIRST to the member HOLDER. Returns the lbtrafficds of all members."""
    member = cluster.members[holder]
    add_balancer(member)
    nodes = [Node(each, routes=ROUTES if each is member else []) for each in cluster.members]
    await_verdict(member, "served")
    return nodes


def lbctl(member, *arguments):
    return subprocess.run([CURRENT.lbctl, "--socket", member.socket, *map(str, arguments)],
                          capture_output=True, text=True)


def history(member, *arguments):
    return json.loads(member.lbctl("history", "--format", "json", *map(str, arguments)))


def await_items(member, n, code="backend_answers_ended"):
    """Returns the N items of CODE, the oldest first. A slow machine may cause other errors."""
    def attempt():
        items = [item for item in history(member, "--kind", "problem")
                 if item["problem"]["code"] == code]
        return len(items) >= n and items[::-1]
    items = wait_for(f"{n} items of {code} on {member.name}", attempt)
    assert len(items) == n, items
    return items


def await_since(member, cause=HANGS, verdict="unserved"):
    """In a member's own view, a new problem has no start time yet."""
    def attempt():
        problem, = [each for each in await_verdict(member, verdict, cause)["problems"]
                    if cause in each["cause"]]
        return problem.get("since")
    return wait_for(f"a start time on {member.name}", attempt)


def utc(seconds):
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(seconds))


def await_second(seconds):
    wait_for("the clock", lambda: time.time() >= seconds)


def test_problems_outlive_the_leader(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    nodes = serve(cluster, holder=2)
    n1.take_lead()
    start = int(time.time())
    nodes[2].set(findings=[finding(backend="10.0.0.4"),
                           finding("few_clients_fail", severity="warning", cause="A few fail")])
    since, warned_since = await_since(n2), await_since(n2, "A few fail")
    assert start <= since <= time.time() and start <= warned_since <= time.time()
    assert f"{HANGS}.\n    Mend it.\n    Since {utc(since)}.\n" in n2.lbctl("status")
    begin, = await_items(n2, 1)
    problem = {"severity": "error", "code": "backend_answers_ended", "topic": "replies",
               "members": ["n3"], "backend": "10.0.0.4", "cause": HANGS, "since": since}
    assert begin == {"revision": begin["revision"], "time": begin["time"], "by": "daemon",
                     "type": "create", "kind": "problem", "project": "default", "network": "lan",
                     "name": FIRST, "problem": problem}
    wait_for("the stored warning", lambda: n2.count(
        "SELECT count(*) FROM traffic_problems WHERE subject LIKE '%few_clients_fail%'"))

    step("the own view of a follower has the stored start times, and invents no others")
    own_view = n2.get("/internal/traffic/status?consistency=local")["problems"]
    starts = {each["code"]: each.get("since") for each in own_view}
    assert (starts["backend_answers_ended"], starts["no_leader"]) == (since, None), own_view

    step("the leader dies, and the cause gets other words")
    nodes[0].stop()
    n1.stop(signal.SIGKILL)
    nodes[2].set(findings=[finding(backend="10.0.0.4", cause=f"{HANGS} again"),
                           nodes[2].lease["findings"][1]])
    wait_for("a leader", lambda: n2.call("GET", "/2.0"))
    for member in n2, n3:
        assert await_since(member, f"{HANGS} again") == since
        assert await_since(member, "A few fail") == warned_since

    step("the new leader stores the end")
    repaired = int(time.time())
    nodes[2].set(findings=[])
    for member in n2, n3:
        end = await_items(member, 2)[1]
        until = end["problem"]["until"]
        assert (end["type"], end["problem"]) == ("delete", {
            **problem, "until": until, "times": end["problem"]["times"]})
    assert repaired <= until <= time.time() - 8
    text = n3.lbctl("history", "--local", "lan", FIRST)
    subject = f"default/lan/{FIRST} on n3 (backend_answers_ended)\n    {HANGS}.\n"
    assert f"- error ended: {subject}    From {utc(since)} to {utc(until)}" in text, text
    assert f"+ error began: {subject}    Since {utc(since)}.\n" in text, text
    assert "few_clients_fail" not in n3.lbctl("history")
    for node in nodes[1:]:
        node.stop()


def report(member, *targets):
    member.call("POST", HEALTH, {"reports": [{
        "project": "default", "network": "lan", "name": FIRST,
        "record": {"record_revision": 1, "drained": [], "targets": [
            {"address": "10.0.0.4", "protocol": "tcp", "port": 80, "last_port": 80,
             "status": "online", "reason": "", "since": 1, **target} for target in targets]}}]})


def test_an_end_says_if_the_backend_is_offline(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT))
    member, = cluster.members
    node, = serve(cluster)
    offline = {"status": "offline"}
    for i, (targets, port, words) in enumerate([
            ([offline], 80, ", but the backend is offline on port 80"),
            ([{}, {**offline, "address": "10.0.0.5"},
              {**offline, "port": 81, "last_port": 81, "other_role": True}], None, "")]):
        node.set(findings=[finding("backend_refusing", severity="warning", backend="10.0.0.4")])
        await_items(member, 2 * i + 1, "backend_refusing")
        report(member, *targets)
        node.set(findings=[])
        end = await_items(member, 2 * i + 2, "backend_refusing")[-1]
        assert end["problem"].get("offline_port") == port, end
        assert f"\n- warning ended{words}: " in member.lbctl(
            "history", "--revision", str(end["revision"]))

    step("the choices of traffic.balance=single are named by their ports")
    report(member, {})
    report(member, {"choices": [{"listen_port": port, "generation": 1} for port in (80, 443)]})
    assert [each["field"] for each in history(member, "--kind", "health")[0]["fields"]] == [
        f"targets[tcp:10.0.0.4:80].choices[{port}].generation" for port in (80, 443)]
    node.stop()


def test_a_death_has_an_entry_and_each_move_its_reason(keep_for_test):
    def reasons(client=None):
        """Of the changes of holders, the oldest first. Each is the first item of a page."""
        found, cursor = [], ""
        while True:
            page = (client or n1).get(f"/2.0/history?kind=holder&limit=1&cursor={cursor}")
            found += [(item["name"], item.get("reason")) for item in page["items"]]
            if not (cursor := page["next"]):
                return found[::-1]

    def await_reasons(n):
        return wait_for(f"{n} changes of holders", lambda: len(found := reasons()) >= n and found)

    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    nodes = serve(cluster, holder=2)
    n1.take_lead()
    names = [FIRST, address(1), address(2)]
    for name in names[1:]:
        write(n1, "POST", LBS, {"listen_address": name})
    assert await_reasons(3) == [(name, None) for name in names]

    step("the holder dies")
    nodes[1].set(routes=ROUTES)
    nodes[2].stop()
    n3.stop(signal.SIGKILL)
    silent = "The address has left n3. Its lbtrafficd is silent"
    assert sorted(await_reasons(6)[3:]) == [(name, silent) for name in names]
    assert f'    ~ member: "n3" -> "n2"\n    {silent}.\n' in n1.lbctl("history", "lan", FIRST)
    assert f",reason,,{silent}\n" in n1.lbctl("history", "--format", "csv")
    death, = await_items(n1, 1, "lbstated_silent")
    assert (death["type"], death["problem"]["members"]) == ("create", ["n3"])

    step("two addresses leave for different faults")
    nodes[1].set(findings=[finding("forwarding_off", name, "unfit", f"Fault of {name}")
                           for name in names[1:]])
    await_verdict(n1, "unserved", f"Fault of {names[2]}")
    nodes[0].set(routes=ROUTES)
    assert sorted(await_reasons(8)[6:]) == [
        (name, f"The address has left n2. Fault of {name}") for name in names[1:]]

    step("a tenant sees the moves without their reasons")
    enable_https(n1)
    certificate = make_certificate(n1.state.parent, "tenant")
    trust(n1, certificate, restricted=True, projects=["default"])
    assert reasons(Remote(n1, certificate)) == [(name, None) for name, _ in reasons()]
    for node in nodes[:2]:
        node.stop()


def test_a_flapping_problem_writes_little_and_disturbs_no_client(keep_for_test):
    cluster = keep_for_test(running_cluster(CURRENT))
    member, = cluster.members
    node, = serve(cluster)
    revision = member.get("/2.0")["revision"]
    plain = member.get("/2.0/history")["items"]
    watch = Watch(member, f"since={revision}")
    for i in range(4):
        node.set(findings=[finding("backend_refusing", severity="warning", cause=f"Diverted {i}")])
        await_second(time.time() + 1.6)
        node.set(findings=[])
        await_second(time.time() + 1.4)

    def attempt():
        items = history(member, "--kind", "problem", "--since", revision)
        return items and items[0]["type"] == "delete" and items
    items = wait_for("the end", attempt)
    assert len(items) <= 4 and sum(item["problem"].get("times", 0) for item in items) > 2, items
    assert "+ warning began: " in member.lbctl("history", "--since", "1h")
    most = max(item["problem"].get("times", 0) for item in items)
    assert f", {most} times.\n" in member.lbctl("history")
    newest = member.get("/2.0")["revision"]
    assert newest - revision == len(items)

    step("neither a watcher nor a client that doesn't ask gets them")
    assert watch.until(newest) == []
    assert member.get("/2.0/history")["items"] == plain
    assert history(member, "--kind", "holder,load-balancer,network") == plain
    assert "shows no change" in lbctl(member, "revert", newest).stderr

    step("they count as routine, which displaces no user's change")
    assert member.count(f"SELECT count(*) FROM store_changes WHERE revision > {revision}"
                        " AND events_size = 0") == len(items)
    node.stop()


@pytest.fixture(scope="module")
def past(keep):
    """A server whose history ends with the begins of two errors in one revision."""
    cluster = keep(running_cluster(CURRENT))
    member, = cluster.members
    node, = serve(cluster)
    await_second(time.time() + 1.1)
    node.set(findings=[finding(), finding("forwarding_off", "", cause="It doesn't forward")])
    await_items(member, 1)
    await_items(member, 1, "forwarding_off")
    yield member
    node.stop()


def test_since_takes_an_age_a_time_or_a_revision(past):
    everything = history(past)
    newest = everything[0]
    late = [item for item in everything if item["time"] >= newest["time"][:19]]
    assert 2 <= len(late) < len(everything)
    clock = newest["time"][:19].replace("T", " ")
    moment = datetime.fromisoformat(f"{clock}+00:00")
    east, west = (moment.astimezone(timezone(timedelta(hours=hours))).isoformat()
                  for hours in (5.75, -3.5))
    for since, expected in [
            ("1h", everything), ("999999999d", everything), ("2020-02-29", everything),
            ("2020-01-01 10:00", everything), (0, everything), ("2999-01-01T00:00", []),
            (newest["time"], late), (clock, late), (f"{clock} UTC", late),
            (moment.isoformat(), late), (east, late), (west, late),
            (f"{east[:19]},000000001{east[19:]}", late), ("2999-01-01T00:00+01:00", []),
            ("1h0m0s", everything), ("0d0h30min", everything),
            (newest["revision"], []), (late[-1]["revision"] - 1, late)]:
        assert history(past, "--since", since) == expected, since
    await_second(time.time() + 2)
    assert history(past, "--since", "1s") == history(past, "--since", "0h0m1s") == []
    for since in ["", "h", "1w", "1hh", "-1h", "1.5h", "1h30", "30m1h", "1h1h", "1m1min",
                  "2021-02-30", "2020-01-01 10", "2020-01-01-10:00", "2020-01-01T10:00+24:00",
                  "2020-01-01T10:00+01:60", "2020-01-01T10:00+1:00", "2020-01-01T10:00+01:00Z",
                  "9999-12-31T23:59-01:00", "9" * 19]:
        result = lbctl(past, "history", f"--since={since}")
        assert result.returncode != 0 and "--since must be an age" in result.stderr, result
    for since in "20270104", int(time.time()):
        result = lbctl(past, "history", f"--since={since}")
        assert result.returncode == 1 and f"no revision {since}: the newest" in result.stderr
    result = lbctl(past, "history", f"--since={past.get('/2.0')['revision'] + 1}", "--format=csv")
    assert (result.returncode, result.stdout) == (0, ""), result


def test_filters_pages_and_formats(past):
    everything = past.get("/2.0/history?problems=true")["items"]
    problems = [item for item in everything if item["kind"] == "problem"]
    assert history(past) == everything
    assert past.get("/2.0/history?problems=only")["items"] == problems
    assert history(past, "--kind", "problem,network") == [
        item for item in everything if item["kind"] in ("problem", "network")]
    assert history(past, "--kind", "problem", "lan", FIRST) == [
        item for item in problems if item["name"] == FIRST]
    for other in ["lan", address(1)], ["other"], ["--project", "p"], ["--by", "user"]:
        assert history(past, "--kind", "problem", *other) == [], other
    assert past.request("GET", "/2.0/history?problems=x")[0] == 400
    assert "--kind must be problem, " in lbctl(past, "history", "--kind", "problem,x").stderr

    paged, cursor = [], ""
    while (page := past.get(f"/2.0/history?problems=true&limit=1&cursor={cursor}"))["next"]:
        paged, cursor = paged + page["items"], page["next"]
    assert paged + page["items"] == everything

    rows = list(csv.reader(io.StringIO(past.lbctl("history", "--format", "csv"))))
    assert ["create", "problem", f"default/lan/{FIRST}", "cause", "", HANGS] in [
        row[4:] for row in rows], rows
    starts = [item["problem"]["since"] for item in problems]
    assert [row[-1] for row in rows if row[7] == "since"] == [str(each) for each in starts]
    lines = [line.split() for line in past.lbctl("history", "--format", "compact").splitlines()]
    assert [words[-1] for words in lines if words[-2] == "since"] == [
        time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(each)) for each in starts]

    components = past.get("/2.0/openapi.json")["components"]
    components["schemas"]["history_problem"]["additionalProperties"] = False
    jsonschema.validate(past.get("/2.0/history?problems=true"),
                        {"$ref": "#/components/schemas/history_page", "components": components})


def test_rows_that_sql_has_written_are_removed(past):
    before = history(past, "--kind", "problem")
    past.call("POST", "/internal/sql", {"database": "global", "query": """
        INSERT INTO traffic_problems VALUES ('a', 'x', 'no JSON'), (X'62', 1, X'00'),
            ('c', 1, '[]'), ('d', 1, '{"problem": 1}')"""})
    await_verdict(past, "unserved", HANGS)
    wait_for("their end", lambda: past.count(
        "SELECT count(*) FROM traffic_problems WHERE length(subject) = 1") == 0)
    assert history(past, "--kind", "problem") == before


def test_a_tenant_sees_only_its_own(keep_for_test):
    def seen(client):
        return sorted((item["name"], item["problem"]["code"], item["problem"].get("cause"))
                      for item in client.get("/2.0/history?problems=only")["items"]
                      if item["problem"]["topic"] == "replies")

    def add_project():
        write(member, "POST", "/2.0/projects",
              {"name": "web", "config": {"features.networks": "true"}})
        certificate = make_certificate(member.state.parent, f"tenant{len(tenants)}")
        trust(member, certificate, restricted=True, projects=["web"])
        tenants.append(Remote(member, certificate))

    cluster = keep_for_test(running_cluster(CURRENT))
    member, = cluster.members
    own, tenants = "203.0.113.1", []
    node, = serve(cluster)
    enable_https(member)
    add_project()
    node.set(routes=[*ROUTES, "203.0.113.0/24"])
    add_balancer(member, own, "web", "203.0.113.0/24")
    await_verdict(member, "served")
    node.set(findings=[finding(), finding(where=own),
                       finding("firewall_drops_forwarded", own, cause="A secret chain drops")])
    await_items(member, 2)
    await_items(member, 1, "firewall_drops_forwarded")
    assert seen(member) == [(FIRST, "backend_answers_ended", HANGS),
                            (own, "backend_answers_ended", HANGS),
                            (own, "firewall_drops_forwarded", "A secret chain drops")]
    assert seen(tenants[0]) == [(own, "backend_answers_ended", HANGS),
                                (own, "firewall_drops_forwarded", None)]

    step("nor the end of an error of a former project with the same name")
    write(member, "DELETE", f"{LBS}/{own}?project=web")
    write(member, "DELETE", "/2.0/networks/lan?project=web")
    write(member, "DELETE", "/2.0/projects/web")
    add_project()
    await_items(member, 2, "firewall_drops_forwarded")
    assert seen(tenants[1]) == []
    node.stop()


def test_the_next_leader_stores_what_it_saw_without_a_quorum(keep_for_test):
    """n1 has a change that n2 lacks, so only n1 can win the election."""
    cluster = keep_for_test(running_cluster(CURRENT, CURRENT, CURRENT))
    n1, n2, n3 = cluster.members
    nodes = serve(cluster)
    n1.take_lead()
    for node in nodes[1:]:
        node.stop()
    n2.stop(signal.SIGKILL)
    write(n1, "PATCH", f"{LBS}/{FIRST}", {"description": "newer"})
    n3.stop(signal.SIGKILL)
    nodes[0].set(findings=[finding("port_without_backends")])
    since = await_since(n1)
    await_second(since + 5)
    assert await_since(n1) == since
    nodes[0].set(findings=[])
    await_verdict(n1, "served")
    repaired = time.time()
    await_second(repaired + 4)
    n2.start(CURRENT)
    problem = await_items(n2, 2, "port_without_backends")
    end, = [item["problem"] for item in problem if item["type"] == "delete"]
    assert end["since"] == since and since + 5 <= end["until"] <= repaired + 4, end
    nodes[0].stop()


def test_a_cluster_without_lbtrafficd_has_start_times_and_stores_nothing(keep_for_test):
    member, = keep_for_test(running_cluster(CURRENT)).members
    add_balancer(member)
    revision = member.get("/2.0")["revision"]
    since = await_since(member, "No member holds")
    await_second(since + 4)
    assert await_since(member, "No member holds") == since
    assert member.get("/2.0")["revision"] == revision
