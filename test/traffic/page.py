"""Three nodes: the web page in Chromium. Each case begins with the page that `lbctl ui` serves."""
import contextlib
import json
import os
import pwd
import shutil
import signal

import pytest

from fixture import CHECKED, backend, running_site
from browser import running_browser, start_proxy
from lab import Failure, wait_for
from needs import require
from peers import Server, connect, exchange

MARKUP = "<img src=x onerror=alert(1)><b>bold</b> & \"quotes\" ünï"
N_MANY = 10_000
EXTRA, N_EXTRA = "192.0.2.99", 1001  # A host in more load balancers than a transaction can have.
PAGE_SIZE = 25

# The lowest contrast of a text on its background, as WCAG defines it.
LOWEST_CONTRAST = """(() => {
    const light = colour => colour.match(/[\\d.]+/g).slice(0, 3).map(n => n / 255)
        .map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4)
        .reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
    const behind = element => {
        const colour = getComputedStyle(element).backgroundColor;
        return colour === "rgba(0, 0, 0, 0)" ? behind(element.parentElement) : colour;
    };
    return Math.min(...[...document.querySelectorAll("body *")]
        .filter(each => [...each.childNodes].some(node => node.data && node.data.trim()))
        .map(each => light(getComputedStyle(each).color) / light(behind(each)))
        .map(ratio => Math.max(ratio, 1 / ratio)));
})()"""
BEYOND_THE_SCREEN = """[...document.querySelectorAll('body :not(thead *, .unseen)')]
    .filter(each => each.getBoundingClientRect().right > innerWidth).map(each => each.outerHTML)"""


@pytest.fixture(scope="module")
def shared_site(keep):
    site = keep(running_site(3))
    site.add_network()
    return site


@pytest.fixture(scope="module")
def browser(shared_site, keep):
    site = shared_site
    site.proxy, site.link = start_proxy(site.node, "ui", site.lab.build / "lbctl", "--socket",
                                        site.node.socket, "ui")
    return keep(running_browser(site.node))


@pytest.fixture
def page(site, browser):
    browser.set_screen(1200, 1000)
    if not site.link.startswith(browser.run("location.origin") + "/"):
        browser.open(site.link)
    browser.await_text("#session", "Live")
    browser.click("#tabs a")
    await_addresses(browser)
    browser.press("Escape")
    yield browser
    equal(browser.errors, [])


def equal(found, expected):
    assert found == expected, f"found {found!r:.2000}, expected {expected!r:.2000}"


def await_equal(read, expected):
    def attempt():
        if (found := read()) != expected:
            raise Failure(repr(found))
        return True
    wait_for(repr(expected), attempt, 0.1)


def card(address):
    return f"article[aria-label='{address}']"


def await_addresses(page, *addresses):
    await_equal(lambda: page.run("[...document.querySelectorAll('article')].map(a => a.ariaLabel)"),
                list(addresses))


def record(site, address):
    return site.write("GET", f"networks/lan/load-balancers/{address}")


def settings(site, address):
    return [(each["state"], each["weight"]) for each in record(site, address)["backends"]]


def focused(page):
    return page.run("document.activeElement.ariaLabel || document.activeElement.innerText")


def tab_to(page, label):
    for _ in range(50):
        page.press("Tab")
        if focused(page) == label:
            return
    raise AssertionError(f"the keyboard doesn't reach {label}")


def open_dialog(page, label):
    """A slow machine can make the page stale for a moment, and it then ignores the key."""
    page.await_text(f"button[aria-label='{label}']")
    tab_to(page, label)
    wait_for("the dialog", lambda: page.press("Enter") or page.texts("dialog[open]"))
    wait_for("its warning", lambda: not page.texts("dialog [aria-busy]"))


def submit(page):
    """Repeats it while there is no leader. Returns the dialog's error, or "" if it has closed."""
    def attempt():
        page.press("Enter")
        wait_for("the response", lambda: not page.texts("dialog[open] [aria-disabled]"))
        error = "".join(page.texts("dialog[open] [role=alert]"))
        return "leader" not in error and [error]
    return wait_for("a leader", attempt)[0]


def set_filter(page, text):
    page.run("document.activeElement.blur()")
    page.press("/")
    page.call("Input.insertText", text=text)


@contextlib.contextmanager
def page_through(site, page, label, *command):
    proxy, link = start_proxy(site.node, label, *command)
    page.open(link)
    page.await_text("#session", "Live")
    yield
    proxy.stop(signal.SIGKILL)


def test_shows_health_and_connections_with_problems_first(site, page):
    b1, b2, b3 = site.backends
    page.await_text("#list", "There are no addresses yet")
    good = site.serve([b1])
    bad = site.create([b2, b3], "ipv6", config=CHECKED)
    forward, floating = site.free_address(), site.free_address()
    site.write("POST", "networks/lan/forwards",
               {"listen_address": forward, "config": {"target_address": b1.ipv4}})
    site.write("POST", "networks/lan/addresses", {"listen_address": floating})
    await_addresses(page, good, forward, floating, bad)
    page.await_text(card(forward), "forward in lan", f"all ports {b1.ipv4}", "held by n")
    page.await_text(card(floating), "floating address in lan", "held by n")
    page.await_text(f"{card(bad)} tr", f"b3 [{b3.ipv6}]:8080 online")
    page.await_text("#problems", "All addresses are served", "4 addresses")
    for node in site.nodes:
        page.await_text(".members li", node.name, "lbstated online lbtrafficd serving")
    await_equal(lambda: len(page.texts(".members .accent")), 1)

    page.await_text(card(good), f"held by {site.holder(good).name}")
    with connect(site.client, good, 80) as first, connect(site.client, good, 80) as second:
        equal({exchange(first).backend, exchange(second).backend}, {"b1"})
        target = (f"/internal/traffic/members/{site.holder(good).name}/addresses/{good}"
                  "/backends")

        def attempt():
            counts = site.node.request("GET", target).get("backends", {}).get("b1")
            return counts and counts["open_connections"] >= 2 and page.texts(
                f"{card(good)} :is(.open, .total)") == [
                    str(counts["open_connections"]), str(counts["total_connections"])]
        wait_for("the holder's counts on the page", attempt, 0.3)

    site.servers[2].close()
    page.await_text(f"{card(bad)} tr", "b3", "offline since", "Connection refused")
    page.await_text("#problems li", "Connection refused",
                    f"Warning Host {b3.ipv6} (b3) fails the health check of {bad} in lan.")
    await_addresses(page, bad, good, forward, floating)
    page.click("#only")
    await_addresses(page, bad)
    page.click("#only")
    site.set_backends(good, backend(b1, state="off"))
    page.await_text("#problems", "Some clients can't connect", good, "has no usable backend")
    await_addresses(page, good, bad, forward, floating)
    site.servers[2] = Server(b3, 8080)
    site.delete(good)
    await_addresses(page, forward, floating, bad)

    for text, expected in ((f"B3 {b2.ipv6}", [bad]), ("FLOATING", [floating]), ("b3 forward", []),
                           (b1.ipv4[:-1], [forward, floating]), (f'"{b1.ipv4[:-1]}"', []),
                           (f"[{b2.ipv6}]:8080", [bad]), (f"[{b2.ipv6}]:8081", []),
                           (f'"[{bad}]:80"', [bad])):
        set_filter(page, text)
        await_addresses(page, *expected)


def test_shows_the_stage(site, page):
    address = site.serve(site.backends[:1])
    await_addresses(page, address)
    for stage, texts in (
            ("true", ["Staged: its checks run, but lbstate doesn't answer for it."]),
            ("yield", ["Staged: lbstate answers for it only while no other machine or program "
                       "does."]), ("", [])):
        site.node.lbctl("lb", "set", "lan", address, f"traffic.staged={stage}")
        await_equal(lambda: page.texts(f"{card(address)} .stage"), texts)


def test_changes_backends_by_keyboard(site, page):
    address = site.create(site.backends[:2])
    page.await_text(card(address), "held by")
    open_dialog(page, f"Drain: b1 of {address}")
    page.press("Escape")
    open_dialog(page, f"Drain: b2 of {address}")
    equal(page.texts("dialog .fault"), [])
    tab_to(page, "Drain")
    equal(submit(page), "")
    equal(settings(site, address), [("active", 1), ("drain", 1)])
    page.await_text(f"{card(address)} .name", "b2", "drained")
    equal(focused(page), f"Enable: b2 of {address}")

    open_dialog(page, f"Drain: b1 of {address}")
    page.await_text("dialog", "It is the last usable backend of tcp/80 and udp/80")
    page.press("Escape")
    open_dialog(page, f"Weight: b1 of {address}")
    page.press(*"1001", "Enter")
    equal(page.run("document.activeElement.validity.rangeOverflow"), True)
    page.run("document.activeElement.select()")
    page.press(*"25")
    equal(submit(page), "")
    equal(settings(site, address), [("active", 25), ("drain", 1)])
    page.await_text(f"{card(address)} .weight", "25")

    open_dialog(page, f"Enable: b2 of {address}")
    site.write("PATCH", f"networks/lan/load-balancers/{address}", {"description": "theirs"})
    page.await_text(card(address), "theirs")
    tab_to(page, "Enable")
    assert "Somebody has changed this load balancer" in submit(page)
    equal(settings(site, address), [("active", 25), ("drain", 1)])
    page.press("Escape")
    open_dialog(page, f"Enable: b2 of {address}")
    tab_to(page, "Enable")
    equal(submit(page), "")
    equal(settings(site, address), [("active", 25), ("active", 1)])
    equal(record(site, address)["description"], "theirs")


def test_warns_if_a_drain_closes_one_port_of_an_entry(site, page):
    half, whole = (backend(host, target_port="") for host in site.backends[:2])
    address = site.create(site.backends[:2], config=CHECKED)
    with contextlib.closing(Server(site.backends[1], 8443)):
        site.write("PATCH", f"networks/lan/load-balancers/{address}", {
            "backends": [half, whole], "ports": [
                {"protocol": "tcp", "listen_port": "8080,8443", "target_backend": ["b1", "b2"]}]})
        page.await_text(f"{card(address)} tr", "b1", "degraded", "tcp/8443")
        page.await_text(f"{card(address)} tr", "b2", "online")
        equal(page.texts(f"{card(address)} .port .error"), [])
        open_dialog(page, f"Drain: b2 of {address}")
        page.await_text("dialog", "It is the last usable backend of tcp/8080,8443")
        tab_to(page, "Drain")
        equal(submit(page), "")
        page.await_text(f"{card(address)} .port .error", "tcp/8080,8443")


def test_changes_hosts_by_keyboard(site, page):
    def states():
        return [[state for state, _ in settings(site, address)] for address in addresses]

    def change(action):
        tab_to(page, action)
        equal(submit(page), "")

    b1, b2, b3 = site.backends
    addresses = shared, alone, disabled = [site.create(hosts) for hosts in ([b1, b2], [b1], [b2])]
    site.set_backends(disabled, backend(b2), backend(b1, state="off"))
    page.click("#tabs a[href*=hosts]")
    page.await_text(".hosts tr", f"{b1.ipv4} disabled in 1 of 3 b1 3 load balancers", "unchecked 0")
    equal(page.texts(".hosts .name > span:first-child"), [b1.ipv4, b2.ipv4])
    open_dialog(page, f"Drain: {b1.ipv4}")
    page.await_text("dialog", f"b1 in 2 load balancers: {shared} and {alone}",
                    f"last usable backend of tcp/80 at {alone} and udp/80 at {alone}. New")
    site.write("PATCH", f"networks/lan/load-balancers/{alone}", {"description": "theirs"})
    page.await_text(".hosts", "theirs")
    tab_to(page, "Drain")
    assert "Somebody has changed one of its load balancers" in submit(page)
    equal(states(), [["active", "active"], ["active"], ["active", "off"]])
    page.press("Escape")
    open_dialog(page, f"Drain: {b1.ipv4}")
    change("Drain")
    equal(states(), [["drain", "active"], ["drain"], ["active", "off"]])
    equal(record(site, shared)["revision"], record(site, alone)["revision"])
    page.await_text(".hosts .name", b1.ipv4, "drained in 2 of 3")

    open_dialog(page, f"Enable: {b1.ipv4}")
    page.await_text("dialog", f"Also enable 1 disabled backend: b1 of {disabled}")
    change("Enable")
    equal(states(), [["active", "active"], ["active"], ["active", "off"]])
    await_equal(lambda: page.texts(".hosts .tag"), ["disabled in 1 of 3"])
    open_dialog(page, f"Enable: {b1.ipv4}")
    page.press(" ")
    change("Enable")
    equal(states(), [["active", "active"], ["active"], ["active", "active"]])

    site.set_backends(alone, backend(b3, target_port=""))
    set_filter(page, f"{b3.ipv4}:80")
    await_equal(lambda: page.texts(".hosts .name"), [f"{b3.ipv4} b3"])
    page.click(".uses a")
    await_addresses(page, alone)


@pytest.mark.parametrize("view", ["backend", "host"])
def test_asks_before_a_change_updates_the_schema(site, page, view):
    """The site has the newest schema, so the page gets a stand-in for lbstated's refusal."""
    address = site.create(site.backends[:2])
    label = f"Drain: b1 of {address}"
    if view == "host":
        page.click("#tabs a[href*=hosts]")
        label = f"Drain: {site.backends[0].ipv4}"
    page.run("""window.realFetch = window.realFetch || fetch;
        window.fetch = async (target, options) => "Lbstate-Keep-Schema" in (options.headers || {})
            ? new Response("{}", {status: 428}) : realFetch(target, options)""")
    for agrees in False, True:
        open_dialog(page, label)
        equal(page.texts("dialog .fault"), [])
        tab_to(page, "Drain")
        page.press("Enter")
        page.await_text("dialog[open]", "No node can return to the previous release")
        equal(settings(site, address), [("active", 1), ("active", 1)])
        if not agrees:
            page.press("Escape")
    equal(submit(page), "")
    equal(settings(site, address), [("drain", 1), ("active", 1)])
    page.run("window.fetch = realFetch")


def test_shows_roles_checks_and_rates(site, page):
    def rows():
        return page.run(
            "[...document.querySelectorAll('tbody')].map(port => [...port.querySelectorAll("
            "'.port th, .name > :first-child, .health .state')].map(each => each.innerText)"
            ".join())")

    b1, b2, _ = site.backends
    site.servers[0].statuses["/primary"] = site.servers[1].statuses["/replica"] = 200
    address = site.free_address()
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "backends": [backend(host) for host in site.backends],
        "ports": [{"protocol": "tcp", "listen_port": port, "target_backend": ["b1", "b2"]}
                  for port in ("5000", "5001")],
        "config": {**CHECKED, "healthcheck.role": "true", "healthcheck.success_count": "2",
                   "tcp.5000.healthcheck.http_path": "/primary",
                   "tcp.5001.healthcheck.http_path": "/replica"}})
    await_equal(rows, ["tcp/5000,b1,online,b2,other role", "tcp/5001,b1,other role,b2,online",
                       "in no port,b3,unchecked"])
    page.await_text(".verdict.ok", "All addresses are served")
    page.await_text(".port", "tcp/5001 HTTP role check of /replica every 1 s · timeout 30 s · "
                    "out after 1, back after 2 · if silent, out within 31 s · second try on")

    def has_rates():
        with contextlib.suppress(OSError), connect(site.client, address, 5000, timeout_s=1):
            pass
        rates = page.texts(".rates b, tbody:first-of-type .rate")
        return [each != "0" for each in rates if each != "–"] == [True, True, False, False]
    wait_for("new connections of the address and its primary", has_rates, 0.2)

    site.servers[1].close()
    try:
        await_equal(rows, ["tcp/5000,b1,online,b2,offline", "tcp/5001,b1,other role,b2,offline",
                           "in no port,b3,unchecked"])
        page.await_text("#problems li", f"Host {b2.ipv4} (b2) fails", "Connection refused")
        page.click("#tabs a[href*=hosts]")
        await_equal(lambda: page.texts(".hosts :is(.name > span, .state)"), [
            b2.ipv4, "offline", b1.ipv4, "online", site.backends[2].ipv4, "unchecked"])
    finally:
        site.servers[1] = Server(b2, 8080)


def test_shows_the_figures_of_targets_and_folds_the_healthy(site, page):
    def unfolded():
        return page.run(
            "[...document.querySelectorAll('article:has(table)')].map(a => a.ariaLabel)")

    def column(name):
        return page.texts(f"{card(failing)} .{name}")

    b1, b2, b3 = site.backends
    failing = site.create([b1], config=CHECKED)
    site.set_backends(failing, backend(b1, weight=3), backend(b2, name=f"{b2.ipv4}:8080"),
                      backend(b3, target_port="1"))
    await_equal(lambda: column("share"), ["75 %", "25 %", "0 %"])
    equal(column("name"), [f"b1 {b1.ipv4}:8080 weight 3", f"{b2.ipv4}:8080", f"b3 {b3.ipv4}:1"])
    await_equal(lambda: [each.isdigit() and each != "0" for each in column("failed")[2:]], [True])
    await_equal(lambda: column("tries"), ["0"] * 3)
    await_equal(lambda: [each.endswith(" s ago") for each in column("probed")], [True] * 3)

    healthy = [site.create([b1]) for _ in range(5)]
    await_equal(unfolded, [failing, *healthy])
    last = site.create([b1])
    await_equal(unfolded, [failing])
    page.await_text(f"{card(last)} .fold", "tcp/80 and udp/80 · 1 backend")
    page.click(f"{card(last)} .fold")
    await_equal(unfolded, [failing, last])
    page.await_text(f"{card(last)} .share", "100 %")
    equal(page.texts(f"{card(last)} .probed"), [])
    page.set_screen(320, 800)
    equal(page.run(BEYOND_THE_SCREEN), [])
    set_filter(page, f'"{healthy[0]}"')
    await_equal(unfolded, healthy[:1])


def test_rates_follow_one_counter(page):
    def rates(*answers):
        """The answers come 2 s apart. Returns the rates of the backend and of the address."""
        return page.run("""import('/ui/connections.js').then(({Connections}) => {
            let server;
            const all = new Connections(() => server);
            const entry = {key: "k"};
            const start = performance.now();
            for (const [i, [member, total, connections]] of %s.entries()) {
                server = member;
                all.add(entry, member, total === null ? {unanswered: "no"}
                    : {backends: {b: {total_connections: total}}, connections},
                    Math.round(start) + 2000 * i);
            }
            return [all.ofBackend(entry, "b").fresh, all.ofAddress(entry).fresh];
        })""" % json.dumps(answers))

    equal(rates(("n1", 10, 20)), [None, None])
    equal(rates(("n1", 10, 20), ("n1", 10, 20), ("n1", 30, 60)), [5, 10])
    equal(rates(("n1", 0, 0), *[("n1", 50, 50)] * 4), [0, 0])
    equal(rates(("n1", 10, 20), ("n1", 4, 8)), [None, None])
    equal(rates(("n1", 10, 20), ("n1", 4, 8), ("n1", 6, 12)), [1, 2])
    equal(rates(("n1", 10, 20), ("n2", 90, 90)), [None, None])
    equal(rates(("n1", 10, 20), ("n1", None), ("n1", 90, 90)), [None, None])
    equal(rates(("n1", 10), ("n1", 12)), [1, None])


def test_text_stays_text_on_each_screen(site, page):
    address = site.free_address()
    site.write("POST", "networks/lan/load-balancers", {
        "listen_address": address, "description": MARKUP + " long" + "g" * 300,
        **site.targets([backend(site.backends[0], name=name, description=MARKUP, state="drain")
                        for name in ("__proto__", "<i>", *(f"b{i}" for i in range(10)))])})
    page.await_text("#problems", address)
    page.await_text(f"{card(address)} header", MARKUP)
    equal(len(page.texts(".name")), 8)
    page.click(".more")
    equal(len(page.texts(".name")), 12)
    page.await_text(".name", "<i>", MARKUP)
    backgrounds = []
    for width, scheme in ((320, "light"), (900, "dark")):
        page.set_screen(width, 800, scheme)
        backgrounds.append(page.run("getComputedStyle(document.body).backgroundColor"))
        assert page.run(LOWEST_CONTRAST) >= 4.5, page.run(LOWEST_CONTRAST)
        equal(page.run(BEYOND_THE_SCREEN), [])
    assert backgrounds[0] != backgrounds[1], backgrounds
    open_dialog(page, f"Enable: <i> of {address}")
    page.await_text("dialog", "Enable <i>?", MARKUP)
    equal(page.texts("main img, main i, dialog img, dialog i"), [])
    page.press("Escape")
    page.click("#tabs a[href*=hosts]")
    page.await_text(".hosts", "__proto__, <i>", MARKUP)
    page.set_screen(320, 800)
    equal(page.run(BEYOND_THE_SCREEN), [])
    open_dialog(page, f"Enable: {site.backends[0].ipv4}")
    page.await_text("dialog", "__proto__, <i>")
    equal(page.texts("main img, main i, dialog img, dialog i"), [])


def test_judges_ports_with_keys_of_their_own(page):
    def target(port, status, **fields):
        return {"address": "2001:db8::a", "protocol": "tcp", "port": port, "last_port": port,
                "status": status, **fields}

    def judge(config, *targets, reported=None):
        arguments = json.dumps([
            {"config": config, "revision": 2,
             "backends": [{"name": "b", "target_address": "2001:DB8:0::A", "target_port": "",
                           "state": "active"}],
             "ports": [{"protocol": "tcp", "listen_port": ports, "target_backend": ["b"]}
                       for ports in ("80,81", "443")]},
            {"targets": targets, "drained": ["b"], "record_revision": 1}])
        result = page.run(f"import('/ui/health.js').then(({{judge}}) => judge(...{arguments}, "
                          f"new Map([['b', {json.dumps(reported)}]])))")
        equal(result["backends"][0]["isDrained"], False)
        return result["backends"][0]["health"]

    checked = {"healthcheck": "true"}
    equal(judge({}), "unchecked")
    equal(judge(checked), "unknown")
    equal(judge(checked, target(80, "online"), target(443, "offline")), "degraded")
    equal(judge({**checked, "tcp.443.healthcheck": "false"}, target(80, "offline"),
                target(81, "offline")), "offline")
    other = {"status": "offline", "other_role": True}
    equal(judge(checked, target(80, "online"), target(443, **other)), "online")
    equal(judge(checked, target(80, **other), target(443, **other)), "other role")
    equal(judge(checked, target(80, "online"), target(443, "online"), reported="offline"),
          "offline")
    equal(judge(checked, target(80, "offline"), target(443, "offline"), reported="online"),
          "online")
    equal(judge({"tcp.443.healthcheck": "yes"}, target(443, "offline"),
                target(443, "online", listen_port=443)), "online")


def test_claims_only_what_the_stored_health_shows(page):
    def shown(targets=(), network=(), state="active", is_own_view=False, by_health=None,
              problem=None):
        """Returns the marks of the port and the backend, and the texts of both lists."""
        closed = [] if by_health is None else [
            {"protocol": "tcp", "listen_port": "80", "by_health": by_health}]
        lines = [{"project": "default", "network": "lan", "name": "192.0.2.1", "kind": kind,
                  "record": record} for kind, record in {
            "network": {"type": "lan", "config": {}, **dict(network)},
            "load-balancer": {
                "revision": 1, "description": "", "config": {"healthcheck": "true"},
                "backends": [{"name": "b", "target_address": "192.0.2.4", "target_port": "",
                              "state": state, "description": "", "weight": 1}],
                "ports": [{"protocol": "tcp", "listen_port": "80", "target_backend": ["b"]}]},
            "holder": {"member": "n1"},
            "health": {"record_revision": 1, "drained": ["b"], "targets": [
                {"address": "192.0.2.4", "protocol": "tcp", "port": 80, "last_port": 80,
                 "status": "offline", "reason": "r", **target} for target in targets]}}.items()]
        return page.run("""(async (lines, isOwnView, closed, problems) => {
            const {Addresses, Connections, loadBalancerView, hostsView, render} = Object.assign({},
                ...await Promise.all("addresses connections backend_view host_view dom".split(" ")
                    .map(name => import(`/ui/${name}.js`))));
            const addresses = new Addresses();
            const connections = new Connections(() => "n1");
            addresses.apply(lines);
            addresses.setStatus({problems});
            addresses.setUnstored(isOwnView ? {} : undefined);
            const [entry] = addresses.sorted;
            addresses.setClosedPorts(entry, closed);
            connections.add(entry, "n1", {backends: {b: {diverted: true}}}, performance.now());
            const context = {addresses, connections, isOwnView, expanded: new Set(),
                             place: {filter: "", page: 0}};
            const elements = [loadBalancerView(entry, context), hostsView(context)].map(view => {
                const element = document.createElement("div");
                render(element, view);
                return element;
            });
            return [Array.from(elements[0].querySelectorAll(".state"), each => each.classList[1]),
                    ...elements.map(element => element.textContent)];
        })(...%s)""" % json.dumps([lines, is_own_view, closed, [problem] if problem else []]))

    role = [{"other_role": True}]
    assert "other role · as last stored" in shown(role, is_own_view=True)[1]
    equal([shown([{}], by_health=by_health, is_own_view=is_own_view)[0][0]
           for is_own_view in (False, True) for by_health in (None, True, False)],
          ["warning", "error", "error", "warning", "warning", "error"])

    marks, *texts = shown([{"status": "online"}])
    equal((marks, ["diverted" in text for text in texts]), (["warning", "warning"], [True, True]))

    error = {"severity": "error", "backend": "192.0.2.4", "members": [], "places": [
        {"project": "default", "network": "lan", "listen_address": "192.0.2.1"}]}
    marks, *texts = shown([{"status": "online"}], problem=error)
    equal((marks, ["failing" in text for text in texts]), (["warning", "error"], [True, True]))
    for other in {"severity": "warning"}, {"backend": "192.0.2.5"}, {"places": []}:
        assert "failing" not in str(shown([{"status": "online"}], problem={**error, **other}))

    for config, is_limited in ({}, False), ({"traffic.announce": "bgp"}, True):
        for text in shown(network={"config": config}, state="drain")[1:]:
            equal(("drained" in text, "drained on n1" in text), (True, is_limited))


@pytest.mark.parametrize("severity", ["error", "unknown"])
def test_takes_problems_and_sorts_once(page, severity):
    result = page.run("""import('/ui/addresses.js').then(({Addresses}) => {
        const all = new Addresses();
        const place = {project: "default", network: "lan"};
        const {sort} = Array.prototype;
        let nSorts = 0;
        Array.prototype.sort = function (order) {
            nSorts += this.length > 0;
            return sort.call(this, order);
        };
        all.apply([{...place, kind: "network", record: {type: "lan"}}]);
        for (let i = 200; i > 0; i--) {
            all.apply([{...place, kind: "address", name: `192.0.2.${i}`, record: {config: {}}}]);
        }
        const own = all.allProblems().map(each => [each.addresses, each.places[0].listen_address]);
        Array.prototype.sort = sort;
        all.setStatus({problems: [{members: ["n2", "n1"]}, {members: ["n3"]}].map(
            found => ({...found, severity: "SEVERITY", cause: "c", addresses: 1,
                       places: [{...place, listen_address: "192.0.2.1"}]}))});
        return [nSorts, own, all.allProblems().map(each => [each.severity, each.members]),
                all.faultsOf(all.sorted[0]).length];
    })""".replace("SEVERITY", severity))
    equal(result, [1, [[200, "192.0.2.1"]], [[severity, ["n2", "n1"]], [severity, ["n3"]]], 2])


def test_a_stranded_address_may_be_served(page):
    result = page.run("""import('/ui/addresses.js').then(({Addresses}) => {
        const all = new Addresses();
        const place = {project: "default", network: "lan"};
        const name = "192.0.2.1";
        all.apply([{...place, kind: "network", record: {type: "lan"}},
                   {...place, kind: "address", name, record: {config: {}}},
                   {...place, kind: "holder", name, record: {member: "n1", stranded: true}}]);
        return ["n1", "n2"].map(member => {
            all.setStatus({members: [{name: member, serves_stranded: true}]});
            return [all.severityOf(all.sorted[0]), all.allProblems().length];
        });
    })""")
    equal(result, [["ok", 0], ["error", 1]])


def test_names_dead_hosts(page):
    result = page.run("""import('/ui/addresses.js').then(({Addresses}) => {
        const all = new Addresses();
        const place = {project: "default", network: "lan"};
        const hosts = ["192.0.2.4", "192.0.2.5", "192.0.2.6"];
        const target = address => ({address, protocol: "tcp", port: 80, last_port: 80,
                                    status: "offline", reason: `${address} refuses`});
        const line = (kind, i, record) =>
            ({...place, kind, name: `198.18.${i >> 8}.${i & 255}`, record});
        const health = (i, ...dead) => line("health", i, {targets: dead.map(target)});
        const problems = () => all.allProblems().map(
            each => [each.host, each.addresses, ...each.names, ...each.reasons].join());
        const found = [];
        all.apply([{...place, kind: "network", record: {type: "lan"}}]);
        for (let i = 0; i < 1020; i++) {
            all.apply([line("holder", i, {member: "n1"}), health(i, hosts[1], hosts[2]),
                line("load-balancer", i, {
                    config: {healthcheck: "true"},
                    backends: hosts.map((address, k) => ({
                        name: `b${k}`, target_address: address, target_port: "", state: "active"})),
                    ports: [{protocol: "tcp", listen_port: "80",
                             target_backend: ["b0", "b1", "b2"]}]})]);
        }
        found.push(problems());
        all.apply([line("load-balancer", 0), health(1, hosts[2])]);
        found.push(problems());
        all.apply(Array.from({length: 1019}, (_, i) => health(i + 1)));
        const first = {...place, listen_address: "198.18.0.1", target: target(hosts[0])};
        all.setUnstored({offline: [first], offline_by_host: [{...first, load_balancers: 1019}]});
        found.push(problems());
        all.setUnstored(undefined);
        return [...found, problems()];
    })""")
    equal(result, [["192.0.2.5,1020,b1,192.0.2.5 refuses", "192.0.2.6,1020,b2,192.0.2.6 refuses"],
                   ["192.0.2.6,1019,b2,192.0.2.6 refuses", "192.0.2.5,1018,b1,192.0.2.5 refuses"],
                   ["192.0.2.4,1019,b0,192.0.2.4 refuses"], []])


def test_moves_leave_room_in_the_history(site, page):
    site.write("POST", "transactions", {"operations": [
        {"op": "create", "kind": "address", "network": "lan",
         "record": {"listen_address": site.free_address("ipv6")}} for _ in range(60)]})
    wait_for("the holders", lambda: len(site.write("GET", "history?by=daemon")["items"]) >= 60)
    page.click("#tabs a:last-child")

    def has_both():
        """On a slow machine, further moves may fill the first page."""
        text = page.texts("#list")[0]
        page.run("document.querySelector('.pages button')?.click()")
        return "This revision has more changes" in text and "Created floating address" in text
    wait_for("few moves, and the user's changes", has_both, 0.3)


def test_opens_with_incus(site, page):
    require("incus")
    address = site.create(site.backends[:2])
    with page_through(site, page, "incus", "env", f"INCUS_SOCKET={site.node.socket}",
                      f"INCUS_CONF={site.lab.folder / 'incus'}", "PATH=/nowhere",
                      shutil.which("incus"), "webui"):
        equal(page.run("location.pathname + location.search"), "/ui/")
        page.await_text(card(address), "held by")
        open_dialog(page, f"Drain: b1 of {address}")
        tab_to(page, "Drain")
        equal(submit(page), "")
        page.await_text(".name", "b1", "drain")
    equal(settings(site, address), [("drain", 1), ("active", 1)])


def test_survives_a_restart_of_lbctl(site, page):
    command = ["env", f"LBSTATE_CONF={site.lab.folder / 'kept'}", site.lab.build / "lbctl",
               "--socket", site.node.socket, "ui", "--keep-token", "8099"]
    with page_through(site, page, "kept", *command):
        page.run("window.isFirstLoad = true")
    page.await_text("#stale", "Trying again")
    address = site.create(site.backends[:1])
    proxy, _ = start_proxy(site.node, "kept", *command)
    await_addresses(page, address)
    equal(page.run("window.isFirstLoad"), True)
    page.open("about:blank")
    page.open("http://127.0.0.1:8099/ui/#view=hosts")
    page.await_text(".hosts", site.backends[0].ipv4)
    proxy.stop(signal.SIGKILL)


def test_shows_the_history(site, page):
    address = site.create(site.backends[:1])
    other = site.create(site.backends[:1])
    page.await_text(card(address), "held by")
    page.click(f"{card(address)} .holder a")
    page.await_text(".history > li", f"Created load balancer {address}")
    page.await_text(".history > li", "lbstated", f"New holder of {address}")
    site.write("PATCH", f"networks/lan/load-balancers/{address}", {"description": MARKUP})
    page.await_text(".history > li:first-child, .history > li:has(del)", MARKUP,
                    pwd.getpwuid(os.geteuid()).pw_name, f"Changed load balancer {address}")
    assert other not in page.texts("#list")[0]
    equal(page.texts("main img"), [])

    weights = range(2, 62)
    site.write("POST", "transactions", {"operations": [
        {"op": "patch", "kind": "load-balancer", "network": "lan", "name": address,
         "record": site.targets([backend(site.backends[0], weight=weight)])}
        for weight in weights]})
    page.click("#only")
    await_equal(lambda: len(page.texts(".history > li")), 50)
    page.click(".pages button")
    await_equal(lambda: len(page.texts(".history > li")), len(weights) + 2)
    site.delete(address)
    page.await_text(".history > li:first-child", f"Deleted load balancer {address}")
    equal(len(page.texts(".history > li")), len(weights) + 3)
    set_filter(page, 'weight "61"')
    await_equal(lambda: page.texts(".history > li:has(ins) .fields"),
                ["backends[b1].weight 60 → 61"])


def test_shows_past_errors(site, page):
    b1 = site.backends[0]
    address = site.create([b1])
    site.set_backends(address, backend(b1, state="off"))
    page.await_text("#problems li", address, "has no usable backend", "(since ")
    page.click(f"{card(address)} .holder a")
    page.await_text(".history > li", f"Error began {address}", "has no usable backend", "since ")
    site.set_backends(address, backend(b1))
    page.await_text(".history > li", f"Error ended {address}", "from ", "port_backends_inactive")
    page.click(".choices a:last-child")
    await_equal(lambda: {text.split()[0] for text in page.texts(".history > li .state")} - {
        "Unknown"} == {"Error"} and "Created" not in page.texts("#list")[0], True)
    for since, is_shown in ("1h", True), ("2999-01-01", False), ("2020-01-01T10:00", True):
        page.run(f"location.hash = '#view=history&filter={address}&since={since}'")
        await_equal(lambda: "Error ended" in page.texts("#list")[0], is_shown)


def test_the_history_explains_ends_moves_and_choices(site, page):
    def end(**fields):
        return {"type": "delete", "kind": "problem", "problem": {
            "severity": "warning", "cause": "It refuses", "since": 1, "until": 2, **fields}}

    target = "targets[tcp:[2001:db8::4]:80]"
    items = [{"revision": 1, "by": "daemon", "type": "update", "network": "lan",
              "name": "192.0.2.1", **item} for item in [
        end(), end(offline_port=80), {"kind": "holder", "reason": MARKUP},
        {"kind": "health", "fields": [
            {"field": f"{target}.status", "after": "online"},
            {"field": f"{target}.reason", "before": "Refused"},
            {"field": f"{target}.choices[80].generation", "after": 2},
            {"field": f"{target}.choices[81].generation", "before": 1}]}]]
    states, fields, text = page.run("""(async items => {
        const {historyView} = await import("/ui/history_view.js");
        const {render} = await import("/ui/dom.js");
        const element = document.createElement("div");
        const all = selector => Array.from(element.querySelectorAll(selector));
        render(element, historyView({items, failure: "", hasOlder: () => false},
                                    {since: "", filter: "", record: ""}, false));
        return [all(".state").map(each => [each.classList[1], each.textContent]),
                all(".fields li").map(each => each.textContent), element.textContent];
    })(%s)""" % json.dumps(items))
    equal(states, [["ok", "Warning ended"],
                   ["warning", "Warning ended, but the backend is offline on port 80"]])
    equal(fields, [f"[2001:db8::4]:80 (tcp) {words}" for words in (
        "online", "reason Refused", "chosen for port 80", "no longer chosen for port 81")])
    assert MARKUP in text, text


def add_remote(site, name, *rights):
    """Returns the command of lbctl for a new client with RIGHTS, and its remote."""
    wait_for("the port", lambda: [site.nodes[1].lbctl("config", "set", "core.https_address=:8444")])
    token = wait_for("a token", lambda: site.node.lbctl("trust", "add", "--quiet", name, *rights))
    lbctl = ["env", f"LBSTATE_CONF={site.lab.folder / name}", site.lab.build / "lbctl"]
    wait_for("the remote", lambda: [site.node.run(*lbctl, "remote", "add", "r", token.strip())])
    return [*lbctl, "--remote", "r"]


def test_offers_what_the_rights_allow(site, page):
    others = site.create(site.backends[:1])
    own = "192.0.2.80"
    site.write("POST", "projects", {"name": "web", "config": {"features.networks": "true"}})
    site.write("POST", "networks?project=web", {"name": "own", "type": "lan", "config": {
        "ipv4.routes": f"{own}/32", "traffic.targets": "192.0.2.0/24"}})
    target = f"networks/own/load-balancers/{own}?project=web"
    site.write("POST", "networks/own/load-balancers?project=web", {
        "listen_address": own, **site.targets([backend(host) for host in site.backends])})

    def set_rights(**rights):
        wait_for("the rights", lambda: [site.node.request(
            "PATCH", f"/1.0/certificates/{certificate['fingerprint']}", rights)])

    lbctl = add_remote(site, "bob", "--restricted", "--projects", "web")
    certificate, = wait_for("bob", lambda: site.node.request("GET",
                                                             "/1.0/certificates?recursion=1"))
    with page_through(site, page, "bob", *lbctl, "ui"):
        await_addresses(page, own)
        page.await_text("#problems", "Holders and backends show no outage", "1 address")
        page.await_text("tbody tr", "b1", "unchecked 33 % 0 0 0")
        equal(page.texts(".members"), [])
        open_dialog(page, f"Drain: b1 of {own}")
        tab_to(page, "Drain")
        equal(submit(page), "")
        equal(site.write("GET", target)["backends"][0]["state"], "drain")
        await_equal(lambda: page.texts("#session .tag"), ["r", "project web"])
        site.write("PATCH", target, site.targets([backend(site.backends[0], state="off")]))
        page.await_text("#problems li", f"Error {own} in web/own: No backend is usable for tcp/80")
        site.write("PATCH", target, site.targets([backend(site.backends[0])]))
        page.click("#tabs a[href*=hosts]")
        await_equal(lambda: page.texts(".hosts .name"), [f"{site.backends[0].ipv4} b1"])
        open_dialog(page, f"Drain: {site.backends[0].ipv4}")
        tab_to(page, "Drain")
        equal(submit(page), "")
        equal(site.write("GET", target)["backends"][0]["state"], "drain")
        equal(settings(site, others), [("active", 1)])
        site.write("PATCH", target, site.targets([backend(site.backends[0], state="active")]))
        page.click("#tabs a")

        set_rights(type="read-only", restricted=False, projects=[])
        await_addresses(page, others, own)
        page.await_text("#session", "read-only")
        page.await_text(".members", "n3")
        equal(page.texts("article button"), [])
        page.click("#tabs a[href*=hosts]")
        page.await_text(".hosts", "2 load balancers")
        equal(page.texts(".hosts button"), [])
    site.write("DELETE", target)


def test_says_when_it_is_stale_and_catches_up(site, page):
    site.use_default_failover()
    n1, n2, n3 = site.nodes
    old = site.create(site.backends[:1])
    page.await_text(card(old), "held by")
    page.run("window.isFirstLoad = true")
    site.proxy.send(signal.SIGSTOP)
    page.await_text("#stale", "This page shows the state of")
    page.await_text("#problems h2", "The present state is unknown")
    equal(page.texts("article button:not([aria-disabled])"), [])
    site.proxy.send(signal.SIGCONT)
    page.await_text("#session", "Live")

    n1.store.stop(signal.SIGKILL)
    page.await_text("#stale", "Can't reach lbstated")
    new = site.create(site.backends[:2], config=CHECKED)
    site.delete(old)
    await_addresses(page, old)
    n1.store.start()
    await_addresses(page, new)
    await_equal(lambda: page.texts("#stale"), [""])
    equal(page.run("window.isFirstLoad"), True)
    page.await_text(".members", "leader")
    equal(page.texts("#session .tag"), ["n1"])
    page.await_text(f"{card(new)} tr", "b2", "online")

    site.lab.await_serving()
    for node in (n2, n3):
        node.traffic.stop(signal.SIGKILL)
        node.store.stop(signal.SIGKILL)
    wait_for("no leader", lambda: json.loads(n1.lbctl("status", "--format", "json"))["own_view"])
    page.open(site.link)
    page.await_text("#stale", "No leader answers", "This is the view of n1")
    page.await_text("#problems h2", "All addresses are served, with warnings")
    page.await_text(f"{card(new)} .holder", "by n1")
    await_equal(lambda: page.texts(".old, article button:not([aria-disabled])"), [])
    site.servers[1].close()
    page.await_text(f"{card(new)} tr", "b2", "offline", "Connection refused")
    page.await_text("#problems", f"Host {site.backends[1].ipv4} (b2) fails")
    site.servers[1] = Server(site.backends[1], 8080)
    page.await_text(f"{card(new)} tr", "b2", "online")
    n1.traffic.stop(signal.SIGKILL)
    page.await_text("#overview:not(.old) .verdict:not(.ok, .warning)")
    for node in (n2, n3):
        node.store.start()
    for node in site.nodes:
        node.traffic.start()
    page.await_text("#session", "Live")


def test_stays_quick_with_many_addresses(site, page):
    """The limits are on the work of the page, and on its CPU time, not on the clock's."""
    def cpu_s():
        metrics = page.call("Performance.getMetrics")["metrics"]
        return next(each["value"] for each in metrics if each["name"] == "TaskDuration")

    for node in site.nodes:
        node.traffic.stop()
    page.open("about:blank")
    site.write("POST", "networks", {"name": "many", "type": "lan",
                                    "config": {"ipv4.routes": "198.18.0.0/15"}})
    addresses = [f"198.18.{i // 250}.{i % 250 + 1}" for i in range(N_MANY)]
    targets = site.targets([backend(host) for host in site.backends])
    with_extra = site.targets([*targets["backends"], {"name": "x", "target_address": EXTRA}])
    for first in range(0, N_MANY, 500):
        site.write("POST", "transactions", {"operations": [
            {"op": "create", "kind": "load-balancer", "network": "many",
             "record": {"listen_address": address, **(with_extra if i < N_EXTRA else targets)}}
            for i, address in enumerate(addresses[first:first + 500], first)]})
    page.open(site.link)
    page.await_text(".pages", f"1–{PAGE_SIZE} of 10,000")
    await_addresses(page, *addresses[:PAGE_SIZE])
    page.click(".pages a:last-child")
    await_addresses(page, *addresses[PAGE_SIZE:2 * PAGE_SIZE])
    assert page.run("document.querySelectorAll('*').length") < 4000

    page.call("Performance.enable", timeDomain="threadTicks")
    before_s = cpu_s()
    page.press("/", *addresses[-1])
    await_addresses(page, addresses[-1])
    per_key_s = (cpu_s() - before_s) / len(addresses[-1])
    print(f"a key in the filter takes {1000 * per_key_s:.0f} ms of CPU time")
    assert per_key_s < 0.3, per_key_s
    site.write("PATCH", f"networks/many/load-balancers/{addresses[-1]}", {"description": "last"})
    page.await_text(card(addresses[-1]), "last")

    page.click("#tabs a[href*=hosts]")
    page.await_text(".hosts tr", "b1 10,000 load balancers")
    before_s = cpu_s()
    page.press("/", *EXTRA)
    await_equal(lambda: page.texts(".hosts .name"), [f"{EXTRA} x"])
    per_key_s = (cpu_s() - before_s) / len(EXTRA)
    print(f"a key in the filter of hosts takes {1000 * per_key_s:.0f} ms of CPU time")
    assert per_key_s < 0.3, per_key_s
    open_dialog(page, f"Drain: {EXTRA}")
    tab_to(page, "Drain")
    equal(submit(page), "")
    await_equal(lambda: page.texts(".hosts .tag"), ["draining"])
    first, last = (site.write("GET", f"networks/many/load-balancers/{addresses[i]}")
                   for i in (0, N_EXTRA - 1))
    equal([each["state"] for each in last["backends"]], ["active"] * 3 + ["drain"])
    assert first["revision"] < last["revision"], (first, last)
