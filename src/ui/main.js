// Starts the page. It has the state, and draws everything again after each change of it.
import {addressesView} from "./address_view.js";
import {Addresses} from "./addresses.js";
import {LEADER_WAIT_MS, exchange, repeat, request} from "./api.js";
import {openChange} from "./change.js";
import {Connections} from "./connections.js";
import {byId, h, render} from "./dom.js";
import {History} from "./history.js";
import {historyView} from "./history_view.js";
import {currentPlace, link} from "./place.js";
import {membersView, problemsView, verdictOf} from "./status_view.js";
import {Watch} from "./watch.js";
import {count, sentence, state, timeText} from "./words.js";

const DRAW_PAUSE_MS = 150;
const STALE_MS = 4000; // The watch has a line each second.
const STATUS_PAUSE_MS = 2000;
const CONNECTIONS_PAUSE_MS = 2000;
const NOTICE_MS = 6000;

const addresses = new Addresses();
const connections = new Connections();
const changes = new History(drawSoon);
const expanded = new Set();
const watch = new Watch((lines, replaces) => addresses.apply(lines, replaces), drawSoon);

let rights;             // Undefined until they are known.
let remote = "";        // Its name in lbctl.
let remoteReadAfter;    // So many failures of the watch.
let status;             // Undefined while it can't be read.
let statusFailure = "";
let hasAskedStatus = false;
let shownAt = new Date();
let drawTimer;
let noticeTimer;

// -- Drawing ------------------------------------------------------------------------------------

// Returns "live", "stale", or "connecting" in the first seconds after the page was shown.
function freshness() {
    const isRecent = date => date !== undefined && Math.abs(Date.now() - date) < STALE_MS;
    if (watch.failure !== "") {
        return "stale";
    }
    return isRecent(watch.heardAt) ? "live" : isRecent(shownAt) ? "connecting" : "stale";
}

// A cluster has no name, so the remote or the member stands in.
const clusterName = () => remote || (status && status.member !== "none" ? status.member : "");

function staleView() {
    const age = watch.heardAt ? `This page shows the state of ${timeText(watch.heardAt)}.`
        : watch.hasRecords ? "This page shows one member's own copy, which may be old."
        : "This page has no data yet.";
    return h("p", {}, h("b", {}, age), " ", sentence(watch.failure || "lbstated is silent"),
        " Trying again…");
}

function drawFrame(place, fresh) {
    const tab = (view, text) =>
        h("a", {"href": link({view}), "aria-current": place.view === view && "page"}, text);
    const isHistory = place.view === "history";
    const [tone, text] = {
        live: ["ok", "Live"], connecting: ["unknown", "Connecting"], stale: ["warning", "Stale"],
    }[fresh];
    render(byId("tabs"), tab("", "Status"), tab("history", "History"));
    render(byId("session"),
        h("span.tags", {},
            clusterName() !== "" && h("span.tag.accent", {}, clusterName()),
            rights && rights.restricted &&
                h("span.tag", {}, rights.projects.length === 1 ? `project ${rights.projects[0]}`
                    : count(rights.projects.length, "project")),
            rights && rights.type === "read-only" && h("span.tag", {}, "read-only")),
        state(tone, text));
    render(byId("stale"), fresh === "stale" && staleView());
    // A member without a leader still answers with its own view.
    byId("overview").classList.toggle("old", fresh === "stale" && !(status && status.own_view));
    byId("list").classList.toggle("old", fresh === "stale");
    byId("overview").hidden = isHistory;
    render(byId("heading"), isHistory ? "History" : "Addresses");
    render(byId("only-label"), isHistory ? "Only users' changes" : "Only problems");
    byId("only").checked = place.only;
    byId("filter").placeholder = isHistory ? "Filter by record, user or field"
                                           : "Filter by address, backend, member or text";
    if (byId("filter").value !== place.filter) {
        byId("filter").value = place.filter;
    }
}

// Returns a text that changes when the history of an address grows; for the key "", that of any
// record. A search for one address can be long, so other changes must not repeat it.
function versionOf(key) {
    const {record, holder, health} = addresses.entries.get(key) || {};
    return key === "" ? String(watch.revision)
                      : [record, holder, health].map(part => part && part.revision).join();
}

function draw() {
    const place = currentPlace();
    const fresh = freshness();
    const isStale = fresh !== "live";
    const {entries, counts} = addresses.select(place.filter, place.only);
    const facts = {status, statusFailure, isStale, counts, hasCounts: watch.hasRecords};
    const hasVerdict = fresh === "stale" || hasAskedStatus && watch.hasRecords;
    const [tone, verdict] = verdictOf(facts);
    const mayChange = rights !== undefined && rights.type === "client";

    clearTimeout(drawTimer);
    drawTimer = undefined;
    document.title = [hasVerdict && tone !== "ok" && verdict, clusterName(), "lbstate"]
        .filter(Boolean).join(" · ");
    drawFrame(place, fresh);
    render(byId("problems"), hasVerdict && problemsView(facts, addresses.allProblems()));
    render(byId("members"), membersView(status));
    if (place.view === "history") {
        changes.show(place, versionOf(place.record));
        render(byId("list"), historyView(changes, place, mayChange));
    } else {
        render(byId("list"), watch.hasRecords && addressesView(entries, {
            addresses, connections, place, isStale, expanded, onExpand, onChange, mayChange,
        }));
    }
}

// Many changes in a row cost one drawing.
function drawSoon() {
    drawTimer = drawTimer || setTimeout(draw, DRAW_PAUSE_MS);
}

// -- The user's actions -------------------------------------------------------------------------

function onExpand(key) {
    if (!expanded.delete(key)) {
        expanded.add(key);
    }
    draw();
}

function onChange(action, entry, backend) {
    openChange(action, entry, backend, text => {
        render(byId("notice"), h("p", {}, text));
        clearTimeout(noticeTimer);
        noticeTimer = setTimeout(() => render(byId("notice")), NOTICE_MS);
    });
}

function onFilter() {
    const place = {...currentPlace(), page: 0, filter: byId("filter").value,
                   only: byId("only").checked};
    history.replaceState(null, "", link(place));
    draw();
}

// After a link, the keyboard goes on at the top of the list that it led to.
function onPlace() {
    const isFromTabs = byId("tabs").contains(document.activeElement);
    draw();
    if (!isFromTabs) {
        byId("heading").focus();
    }
}

function onKey(event) {
    const isTyping = event.target.matches("input:not([type=checkbox])") || byId("change").open;
    if (event.key === "/" && !isTyping && !event.ctrlKey && !event.metaKey && !event.altKey) {
        event.preventDefault();
        byId("filter").focus();
        byId("filter").select();
    }
}

// -- What isn't in the watch --------------------------------------------------------------------

// After a failure the last ones stay; lbstated checks each write anyway.
async function readRights() {
    const server = await request("/2.0?consistency=local", {timeoutMs: STALE_MS})
        .catch(() => undefined);
    if (!server) {
        return;
    }
    const {rights: present = {type: "client", restricted: false}} = server; // None for the socket.
    // A resumed watch doesn't tell of projects that the client has gained or lost.
    if (rights && JSON.stringify(rights) !== JSON.stringify(present)) {
        watch.restart();
        changes.forget();
    }
    rights = present;
    drawSoon();
}

// Only `lbctl ui` has this file. After a failure, another lbctl may have the port.
async function readRemote() {
    const {nFailures} = watch;
    if (nFailures !== remoteReadAfter) {
        const name = await exchange("/ui/remote", {timeoutMs: STALE_MS}, answer => answer.text())
            .catch(error => error.status === 404 ? "" : undefined);
        if (name !== undefined) {
            [remote, remoteReadAfter] = [name.trim(), nFailures];
        }
    }
}

// A restricted client may not read the status.
async function readStatus() {
    const target = "/internal/traffic/status";
    let failure = "";
    await Promise.all([readRemote(), readRights()]);
    status = rights && rights.restricted ? undefined
        : await request(target, {timeoutMs: LEADER_WAIT_MS})
            .catch(() => request(`${target}?consistency=local`))
            .catch(error => { failure = error.status === 403 ? "" : error.message; });
    statusFailure = failure;
    hasAskedStatus = true;
    addresses.setProblems(status && status.problems || []);
    addresses.setOffers(status && status.addresses || []);
    drawSoon();
}

function entriesOnScreen() {
    return Array.from(byId("list").querySelectorAll("[data-key]")).filter(element => {
        const {top, bottom} = element.getBoundingClientRect();
        return bottom > 0 && top < window.innerHeight;
    }).map(element => addresses.entries.get(element.dataset.key))
        .filter(entry => entry && entry.record);
}

// The query may have the token of the link.
history.replaceState(null, "", `/ui/${location.hash}`);
byId("filter").addEventListener("input", onFilter);
byId("only").addEventListener("change", onFilter);
window.addEventListener("hashchange", onPlace);
document.addEventListener("keydown", onKey);
document.addEventListener("visibilitychange", () => {
    shownAt = new Date();
    draw();
});
draw();
watch.run();
repeat(STALE_MS / 4, drawSoon);
repeat(STATUS_PAUSE_MS, readStatus);
repeat(CONNECTIONS_PAUSE_MS, () => connections.refresh(entriesOnScreen(), drawSoon));
