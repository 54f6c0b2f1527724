// The list of addresses, a page at a time.
import {STATE_NAMES, portName} from "./addresses.js";
import {h} from "./dom.js";
import {isTrue} from "./health.js";
import {link} from "./place.js";
import {
    KIND_NAMES, count, listText, memberName, networkName, number, prose, since, state,
} from "./words.js";

export const PAGE_SIZE = 25;
const ROWS_SHOWN = 8;
const PORTS_SHOWN = 4;

const HEALTH_TONES = {
    online: "ok", degraded: "warning", offline: "error", unknown: "unknown", unchecked: "plain",
};
const SEVERITY_NAMES = {error: "Failing", unknown: "Unknown", warning: "Warning", ok: "Served"};

function endpoint(address, ports) {
    return !ports ? address : address.includes(":") ? `[${address}]:${ports}`
                                                    : `${address}:${ports}`;
}

// Roles keep it a table for screen readers when the style sheet makes a grid of it.
function table(kind, headings, rows) {
    return h(`table.${kind}`, {key: "table", role: "table"},
        h("thead", {}, h("tr", {role: "row"},
            headings.map(text => h("th", {scope: "col", role: "columnheader"}, text)))),
        h("tbody", {}, rows));
}

const cell = (kind, ...children) => h(`td.${kind}`, {role: "cell"}, children);

function healthView({health, offline}) {
    const [first] = offline;
    const port = first && health === "degraded" ? `${first.protocol}/${first.port} ` : "";
    return [
        state(HEALTH_TONES[health], health),
        first && h("span.muted", {}, ` ${port}${since(first.since)}`),
        first && h("div.muted", {}, first.reason),
    ];
}

function stateView(backend) {
    const text = backend.state === "drain" && !backend.isDrained ? "draining"
                                                                 : STATE_NAMES[backend.state];
    return [backend.backup && h("span.tag", {}, "backup"),
            backend.state !== "active" && h("span.tag.accent", {}, text)];
}

// A button that isn't available keeps the focus, which a disabled one would lose.
function actionsView(entry, backend, {isStale, onChange}) {
    const button = (action, text) => h("button", {
        "type": "button",
        "aria-label": `${text}: ${backend.name} of ${entry.name}`,
        "aria-disabled": isStale && "true",
        "onclick": () => isStale || onChange(action, entry, backend),
    }, text);
    return [backend.state === "active" ? button("drain", "Drain") : button("enable", "Enable"),
            button("weight", "Weight")];
}

function backendView(entry, backend, context) {
    const counts = context.connections.of(entry, backend.name);
    const figure = (name, label) => cell(name,
        counts ? number(counts[`${name}_connections`]) : h("span.muted", {}, "–"),
        h("span.unit", {}, ` ${label}`));
    return h("tr", {key: backend.name, role: "row"},
        h("th.name", {scope: "row", role: "rowheader"},
            h("span", {}, backend.name), stateView(backend),
            backend.description !== "" && h("div.muted", {}, backend.description)),
        cell("target", endpoint(backend.target_address, backend.target_port)),
        cell("health", healthView(backend)),
        figure("open", "open"),
        figure("total", "in total"),
        cell("weight", h("span.unit", {}, "weight "), backend.weight),
        context.mayChange && cell("actions", actionsView(entry, backend, context)));
}

// Returns the ROWS to show, and a button for the others. The rows that matter most stay.
function shorten(entry, rows, noun, {expanded, onExpand}, matters = () => false) {
    const isExpanded = expanded.has(entry.key);
    if (rows.length <= ROWS_SHOWN) {
        return [rows, false];
    }
    const ordered = [...rows.filter(matters), ...rows.filter(row => !matters(row))];
    return [isExpanded ? ordered : ordered.slice(0, ROWS_SHOWN), h("button.more", {
        "key": "more",
        "type": "button",
        "aria-expanded": String(isExpanded),
        "onclick": () => onExpand(entry.key),
    }, isExpanded ? "Show fewer" : `Show all ${count(rows.length, noun)}`)];
}

function loadBalancerView(entry, context) {
    const [backends, more] = shorten(entry, entry.backends, "backend", context,
        backend => backend.offline.length > 0 || backend.state !== "active");
    const headings = ["Backend", "Target", "Health", "Open", "Total", "Weight"];
    if (backends.length === 0) {
        return h("p.note.muted", {}, "It has no backends.");
    }
    if (context.mayChange) {
        headings.push(h("span.unseen", {}, "Actions"));
    }
    return [table("backends", headings, backends.map(each => backendView(entry, each, context))),
            more];
}

function forwardView(entry, context) {
    const {ports, config} = entry.record;
    const all = ports.map(port => [
        portName(port), endpoint(port.target_address, port.target_port), port.description]);
    if (config.target_address) {
        all.push([ports.length > 0 ? "all other ports" : "all ports", config.target_address, ""]);
    }
    const [rows, more] = shorten(entry, all, "port", context);
    return rows.length > 0 && [
        table("forwards", ["Port", "Target", h("span.unseen", {}, "Description")],
            rows.map(([port, target, description]) => h("tr", {role: "row"},
                h("th.name", {scope: "row", role: "rowheader"}, port),
                cell("target", target), cell("health.muted", description)))),
        more];
}

function floatingView({record: {config}}) {
    return isTrue(config.healthcheck) && h("p.note.muted", {},
        `It follows the service on port ${config["healthcheck.port"]} of the members.`);
}

const BODIES = {"load-balancer": loadBalancerView, "forward": forwardView, "address": floatingView};

function holderView({isServed, holder}) {
    if (!isServed) {
        return h("span.muted", {}, "lbstate doesn't serve this network");
    }
    return holder ? [h("span.muted", {}, "held by "), h("b", {}, memberName(holder.member)),
                     h("span.muted", {}, ` ${since(holder.since)}`)]
                  : h("b", {}, "no holder");
}

function offersView(offers) {
    const names = offers.map(
        ({member, rank}) => memberName(member) + (rank === "standby" ? " (standby)" : ""));
    return h("p.note.muted", {}, names.length > 0 ? `Offered through BGP by ${listText(names)}.`
                                                  : "No member is known to offer it through BGP.");
}

function entryView(entry, context) {
    const {key, kind, name, record, ports, isServed} = entry;
    const severity = context.addresses.severityOf(entry);
    const faults = context.addresses.faultsOf(entry).filter(fault => !fault.isInRows);
    const offers = context.addresses.offersOf(entry);
    const facts = [
        `${KIND_NAMES[kind]} in ${networkName(entry)}`,
        ...ports.slice(0, PORTS_SHOWN).map(portName),
        ports.length > PORTS_SHOWN && count(ports.length - PORTS_SHOWN, "more port"),
    ];
    return h(`article.card.address.${severity}`, {key, "data-key": key, "aria-label": name},
        h("header", {},
            h("div.title", {},
                h("h3", {}, state(isServed ? severity : "plain", [
                    isServed && h("span.unseen", {}, `${SEVERITY_NAMES[severity]}: `), name])),
                h("bdi", {}, record.description),
                h("span.muted", {}, facts.filter(Boolean).join(" · "))),
            h("div.holder", {},
                h("span", {}, holderView(entry)),
                h("a", {"href": link({view: "history", record: key}),
                        "aria-label": `History of ${name}`}, "History"))),
        faults.map(fault => h(`p.fault.${fault.severity}`, {},
            fault.members.length > 0 && `On ${listText(fault.members)}: `, prose(fault.cause))),
        offers !== undefined && offersView(offers),
        BODIES[kind](entry, context));
}

function pagesView(place, first, nAll) {
    const last = Math.min(first + PAGE_SIZE, nAll);
    const page = first / PAGE_SIZE;
    const turn = (text, to, isPossible) => h("a.button", {
        "href": link({...place, page: isPossible ? to : page}),
        "aria-disabled": !isPossible && "true",
    }, text);
    return nAll > PAGE_SIZE && h("nav.pages", {"key": "pages", "aria-label": "Pages"},
        h("span.muted", {}, `${number(first + 1)}–${number(last)} of ${number(nAll)}`),
        turn("Previous", page - 1, page > 0), turn("Next", page + 1, last < nAll));
}

// ENTRIES are all that pass the filter. CONTEXT has addresses, connections, place, mayChange,
// isStale, the keys that are expanded, onExpand and onChange.
export function addressesView(entries, context) {
    const {place, addresses} = context;
    const first = Math.min(place.page, Math.ceil(entries.length / PAGE_SIZE) - 1) * PAGE_SIZE;
    if (entries.length > 0) {
        return [entries.slice(first, first + PAGE_SIZE).map(entry => entryView(entry, context)),
                pagesView(place, first, entries.length)];
    }
    if (addresses.sorted.length === 0) {
        return h("p.card.empty", {}, "There are no addresses yet. ",
            h("code", {}, "lbctl lb create"), " makes a load balancer.");
    }
    return h("p.card.empty", {},
        place.filter === "" ? "No address has a problem. " : "No address passes the filter. ",
        h("a", {href: link({})}, "Show all"));
}
