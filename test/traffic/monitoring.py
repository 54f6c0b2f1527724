"""The alert rules and the dashboard, on the metrics of three nodes that serve all recipes.

promtool gets two real scrapes, and goes on from them: gauges stay, and counters keep their pace.
"""
import contextlib
import json
import re
import ssl
import subprocess
import types

import pytest

from fixture import COMMAND_PAUSE_S, TOP, blocks, running_site
from lab import Failure, wait_for
from needs import require
from peers import Server, connect
from recipe_files import ATTEMPT_S, apply, recipe
from servers import dnsmasq, make_certificate, running

RULES = TOP / "contrib/prometheus/alerts.yml"
DASHBOARD = json.loads((TOP / "contrib/prometheus/dashboard.json").read_text())
METRICS_AT = "127.0.0.1:9181"
MINUTES = 20  # Longer than any rule waits.
TARGET_LABELS = {"job", "instance", "cluster"}  # Prometheus adds them.
VARIABLES = {"$cluster": ".*", "$project": "default", "$__rate_interval": "5m"}
LABEL = r'(\w+)(?:=|!=|=~|!~)"(?:[^"\\]|\\.)*"'


def start_servers(stack, site, ca):
    """Returns functions that end the replicas."""
    first, second, third = (site.lab.add_host(f"server{number}", number) for number in (4, 5, 6))
    zone = "--host-record=www.example,198.51.100.1"
    folder = site.lab.folder
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    certificate = make_certificate(site.node, "api", "DNS:api.example", ca)
    tls.load_cert_chain(certificate, f"{certificate}.key")
    (folder / "vsftpd.conf").write_text("listen=YES\nrun_as_launching_user=YES\nisolate=NO\n"
                                        "isolate_network=NO\nseccomp_sandbox=NO\n")
    for node in site.nodes:
        stack.enter_context(dnsmasq(node, zone))
        stack.enter_context(Server(node, 80)).statuses["/ready"] = 200
        stack.enter_context(Server(node, 6443, tls)).statuses["/readyz"] = 200
    for host in site.backends:
        host.ip("route add default via 10.0.1.1")
    for host in first, second, third:
        stack.enter_context(Server(host, 3306))
        stack.enter_context(Server(host, 9200))
    for host, role in (first, "/primary"), (second, "/replica"):
        stack.enter_context(dnsmasq(host, zone))
        stack.enter_context(running(host, "vsftpd", 21, "vsftpd", folder / "vsftpd.conf"))
        stack.enter_context(Server(host, 5432))
        patroni = stack.enter_context(contextlib.ExitStack())
        patroni.enter_context(Server(host, 8008)).statuses[role] = 200
        redis = stack.enter_context(running(
            host, "redis", 6379, "redis-server", "--protected-mode", "no", "--save", "", "--dir",
            folder, *(() if host is first else ("--replicaof", first.ipv4, 6379))))
    return types.SimpleNamespace(end_redis=redis.terminate, end_patroni=patroni.close)


@pytest.fixture(scope="module")
def site(keep):
    """The tests share the records, too."""
    require("promtool", "curl", "dnsmasq", "openssl", "redis-server", "vsftpd")
    site = keep(running_site(3, back=True, default_failover=True))
    for node in site.nodes:
        node.traffic.stop()
        node.traffic.start("--metrics-address", METRICS_AT)
    apply(site, recipe("Recipes"))
    site.lab.await_serving()
    return site


@pytest.fixture(scope="module")
def replicas(keep, site):
    ca = make_certificate(site.node, "ca")
    replicas = start_servers(keep(contextlib.ExitStack()), site, ca)
    document = (TOP / "doc/how-to/recipes.md").read_text()
    files = ["\n".join(block) for heading in re.findall("(?m)^## (.*)", document)
             for block in blocks("doc/how-to/recipes.md", heading) if block[0].startswith("kind: ")]
    text = re.sub(r"    -----BEGIN.*?END CERTIFICATE-----\n",
                  re.sub("(?m)^(?=.)", "    ", ca.read_text()), "\n---\n".join(files) + "\n",
                  flags=re.DOTALL)
    assert text.count("listen_address: ") == document.count("    listen_address: ") > 0
    apply(site, text)
    return replicas


def scrape(site):
    """Maps each series, with the labels that Prometheus adds, to its value."""
    values = {}
    for node in site.nodes:
        with node.send("GET", "/1.0/metrics") as response:
            texts = {"lbstated": response.read().decode(),
                     "lbtrafficd": node.run("curl", "-sf", f"{METRICS_AT}/metrics")}
        for job, text in texts.items():
            for name, labels, value in re.findall(r"(?m)^(\w+)(?:{(.*)})? (\S+)$", f"up 1\n{text}"):
                values[f'{name}{{job="{job}",instance="{node.name}",{labels}}}'] = float(value)
    return values


def visit_all(site):
    """Connects to each TCP port of each load balancer. The metrics count the failures."""
    for record in site.write("GET", "networks/lan/load-balancers")["items"]:
        for port in record["ports"]:
            if port["protocol"] == "tcp":
                number = int(re.match(r"\d+", port["listen_port"])[0])
                with contextlib.suppress(OSError):
                    connect(site.client, record["listen_address"], number,
                            timeout_s=ATTEMPT_S).close()


def name_of(series):
    return series.partition("{")[0]


def evaluate(site, expected):
    """EXPECTED maps queries to the labels of their results, which have the value 1."""
    before = scrape(site)
    visit_all(site)
    used = set(re.findall(r"\w+", RULES.read_text() + " ".join(expected)))
    inputs = []
    for series, value in scrape(site).items():
        is_counter = name_of(series).endswith(("_total", "_bucket"))
        pace = max(value - before.get(series, 0), 0) if is_counter else 0
        if name_of(series) in used:
            inputs.append({"series": series, "values": f"{value:f}+{pace:f}x{MINUTES}"})
    path = site.lab.folder / "promtool.yml"
    path.write_text(json.dumps({"rule_files": [str(RULES.resolve())], "tests": [{
        "interval": "1m", "input_series": inputs, "promql_expr_test": [
            {"expr": query, "eval_time": f"{MINUTES}m",
             "exp_samples": [{"labels": labels, "value": 1} for labels in results]}
            for query, results in expected.items()]}]}))
    result = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True)
    if result.returncode != 0:
        raise Failure(result.stdout + result.stderr)
    return True


def await_alerts(site, *names):
    """The disk of the machine that runs the test doesn't count."""
    query = ('group by (alertname) '
             '(ALERTS{alertstate="firing", alertname!~"LbstateDiskFillingUp|LbstateSlowDisk"})')
    wait_for(f"the alerts {names}",
             lambda: evaluate(site, {query: [f'{{alertname="{name}"}}' for name in names]}), 1)


def await_status(site, verdict, n_offline):
    """This is cheaper to repeat than promtool."""
    def attempt():
        status = site.node.request("GET", "/internal/traffic/status")
        if (status["verdict"], status["offline_targets"]) != (verdict, n_offline):
            raise Failure(f"{status['problems']} {status['offline']}")
        return True
    wait_for(f"the verdict {verdict} with {n_offline} offline targets", attempt, COMMAND_PAUSE_S)


def test_healthy_recipes_raise_no_alert(site, replicas):
    def count_other_roles():
        healths = site.node.records("health").values()
        return sum("other_role" in target for health in healths for target in health["targets"])
    wait_for("the roles of PostgreSQL and Redis", lambda: count_other_roles() == 3)
    await_status(site, "served", 0)
    await_alerts(site)


def test_dead_replicas_raise_alerts(site, replicas):
    replicas.end_redis()
    await_status(site, "served", 1)
    await_alerts(site, "LbstateTargetOffline")
    replicas.end_patroni()
    await_status(site, "unserved", 3)
    await_alerts(site, "LbstateTargetOffline", "LbstateClientsUnserved",
                 "LbstateConnectionsRefused")


def dashboard_queries():
    """Yields each query, and the labels that its panel or variable shows."""
    for variable in DASHBOARD["templating"]["list"]:
        if variable["type"] == "query":
            query, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
            yield query, {label}
    for panel in DASHBOARD["panels"]:
        columns = {name for step in panel.get("transformations", [])
                   for name in step["options"]["renameByName"]} - {"Value"}
        for target in panel.get("targets", []):
            assert panel["datasource"]["uid"] == "${datasource}", panel
            yield target["expr"], columns | set(re.findall(r"{{(\w+)}}",
                                                           target.get("legendFormat", "")))


def rule_queries():
    """Yields each query, and the labels that its summary shows."""
    for rule in re.sub("#.*", "", RULES.read_text()).split("- alert: ")[1:]:
        yield (re.search(r"expr: >?(.*?)\n *(?:for|labels):", rule, re.DOTALL)[1],
               set(re.findall(r"\$labels\.(\w+)", rule)))


def find_unknown_names(query, shown, exported):
    """EXPORTED maps each metric to its labels."""
    groups = r"\b(?:by|without|on|ignoring) \(([^)]*)\)"
    grouped = set(re.findall(r"\w+", " ".join(re.findall(groups, query))))
    bare = re.sub(rf"{groups}|\[.*?\]|\b(?:bool|and|or|unless)\b", "", query)
    selectors = [(name, matchers) for name, matchers, call in
                 re.findall(r"\b([a-z_]\w*)(?:{(.*?)})?(\s*\()?", bare) if not call]
    assert selectors, query
    unknown = set()
    known = set()
    for name, matchers in selectors:
        labels = exported.get(name, set()) | TARGET_LABELS
        unknown |= ({name} - exported.keys()) | (set(re.findall(LABEL, matchers)) - labels)
        known |= labels
    return unknown | ((grouped | shown) - known)


def test_queries_name_only_what_the_daemons_export(site, replicas):
    """With the dead replicas of the previous test, problems and offline targets have samples."""
    def attempt():
        exported = {}
        for series in scrape(site):
            exported.setdefault(name_of(series), set()).update(re.findall(LABEL, series))
        assert find_unknown_names('sum by (a) (up{b="c"}) / rate(d[1m])', {"e"}, exported) == set(
            "abde")
        unknown = {query: names for query, shown in (*rule_queries(), *dashboard_queries())
                   if (names := find_unknown_names(query, shown, exported))}
        if unknown:
            raise Failure(str(unknown))
        return True
    wait_for("only known names", attempt, 1)


def test_each_query_of_the_dashboard_has_a_result(site, replicas):
    queries = [re.sub(r"\$\w+", lambda variable: VARIABLES[variable[0]], query)
               for query, _ in dashboard_queries()]
    assert len(queries) >= sum(panel["type"] != "row" for panel in DASHBOARD["panels"]) > 0
    wait_for("the results",
             lambda: evaluate(site, {f"group({query})": ["{}"] for query in queries}), 1)
