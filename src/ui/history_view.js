// Who changed what, field by field, and when problems began and ended.
import {h} from "./dom.js";
import {ITEMS_MAX, isBefore} from "./history.js";
import {link, startOf} from "./place.js";
import {
    KIND_NAMES, count, listText, parseFilter, prose, sentence, since, state, timeText,
} from "./words.js";

const FIELDS_SHOWN = 8;
const VALUE_LENGTH_MAX = 300;

const VERBS = {create: "Created", update: "Changed", delete: "Deleted"};
const HEALTH_TONES = new Map([["online", ".ok"], ["offline", ".error"]]);
const HAS_ADDRESS = {...KIND_NAMES, holder: "holder of", health: "health of"};
const SEVERITY_NAMES = {error: "Error", unknown: "Unknown state", warning: "Warning"};
const AGES = {"": "All", "1h": "1 hour", "12h": "12 hours", "1d": "1 day", "7d": "7 days"};

function valueText(value) {
    const text = typeof value === "string" && value !== "" ? value : JSON.stringify(value);
    return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}

function author({by, requestor}) {
    return by === "daemon" ? "lbstated" : requestor && (requestor.name || requestor.username) || "";
}

// "targets[tcp:192.0.2.4:80].status" becomes "192.0.2.4:80 (tcp)".
const fieldText = field => field.replace(/^targets\[(\w+):(.*?)\](?:\.status$|\.|$)/,
    (_, protocol, target) => `${target} (${protocol}) `).trim();

// Only the nodes need the number of a choice of traffic.balance=single.
function choiceView(target, port, {before, after}) {
    const verb = after === undefined ? "no longer chosen" : before === undefined ? "chosen"
        : "chosen again";
    return h("li", {}, h("bdi.muted", {}, fieldText(target)), ` ${verb} for port ${port}`);
}

function fieldView({field, before, after}) {
    const [, target, port] = field.match(/^(targets\[.*\])\.choices\[(\d+)\]/) || [];
    if (target) {
        return choiceView(target, port, {before, after});
    }
    const tone = field.startsWith("targets[") && HEALTH_TONES.get(after) || "";
    return h("li", {},
        h("bdi.muted", {}, fieldText(field)), " ",
        before !== undefined && h("del", {}, h("bdi", {}, valueText(before))),
        before !== undefined && after !== undefined && " → ",
        after !== undefined && h(`ins${tone}`, {}, h("bdi", {}, valueText(after))));
}

const prefixOf = ({project}) => project && project !== "default" ? `${project}/` : "";

function addressView(item) {
    const {project, network, name} = item;
    return [h("a", {href: link({view: "history", record: `${project}/${network}/${name}`})}, name),
            h("span.muted", {}, ` in ${prefixOf(item)}${network}`)];
}

function subjectView(item) {
    const {type, kind, name, action, source} = item;
    if (type === "other") {
        return [h("b", {}, action), " ", h("bdi", {}, source)];
    }
    if (!(kind in HAS_ADDRESS)) {
        return [`${VERBS[type]} ${kind} `,
                h("b", {}, kind === "project" ? name : prefixOf(item) + name)];
    }
    const verb = kind in KIND_NAMES || type === "delete" ? VERBS[type] : "New";
    return [`${verb} ${HAS_ADDRESS[kind]} `, addressView(item)];
}

const problemTitle = ({type, problem: {severity, offline_port: port}}) =>
    `${SEVERITY_NAMES[severity]} ${type === "delete" ? "ended" : "began"}` +
    (port === undefined ? "" : `, but the backend is offline on port ${port}`);

const problemTone = ({type, problem}) =>
    type !== "delete" ? problem.severity : problem.offline_port === undefined ? "ok" : "warning";

function periodText({since: begin, until, times}) {
    const text = seconds => timeText(new Date(seconds * 1000));
    return until === undefined ? since(begin)
        : `from ${text(begin)} to ${text(until)}${times > 1 ? `, ${count(times, "time")}` : ""}`;
}

function problemView(item) {
    const {name, problem} = item;
    const members = (problem.members || []).filter(member => member !== "none");
    return [
        h("p", {}, state(problemTone(item), problemTitle(item)), " ",
            name !== "" ? addressView(item)
                : problem.addresses > 0 && count(problem.addresses, "address", "addresses"),
            members.length > 0 && [" on ", h("b", {}, listText(members))]),
        h("p", {}, prose(problem.cause || "Only an administrator sees the cause")),
        h("p.muted", {}, periodText(problem), " · ", problem.code || problem.topic),
    ];
}

function itemView(item, key) {
    const fields = item.fields || [];
    const list = h("ul.fields", {}, fields.slice(0, FIELDS_SHOWN).map(fieldView),
        fields.length > FIELDS_SHOWN &&
            h("li.muted", {}, `and ${count(fields.length - FIELDS_SHOWN, "more field")}`));
    return h("li", {key},
        h("div", {},
            h("div", {}, item.time && timeText(new Date(item.time))),
            h("div.muted", {}, `revision ${item.revision}`)),
        h("div", {},
            h(item.by === "daemon" ? "div.muted" : "b", {}, h("bdi", {}, author(item))),
            item.requestor && item.requestor.protocol === "tls" &&
                h("div.muted", {}, item.requestor.address)),
        h("div", {}, item.problem ? problemView(item) : h("p", {}, subjectView(item)),
            fields.length > 0 && (item.type === "update" || !(item.kind in KIND_NAMES)
                ? list : h("details", {}, h("summary", {}, count(fields.length, "field")), list)),
            item.reason && h("p", {}, prose(item.reason)),
            item.hasMore && h("p.muted", {}, "This revision has more changes: ",
                h("code", {}, `lbctl history --revision ${item.revision}`))));
}

const texts = new WeakMap(); // What the filter searches, for each item.

function searchText(item) {
    if (!texts.has(item)) {
        const {revision, type, kind, project, network, name, action, source, fields = []} = item;
        const {code, cause, members = []} = item.problem || {};
        const words = [revision, item.problem ? problemTitle(item) : VERBS[type],
                       HAS_ADDRESS[kind] || kind, project, network, name, action, source,
                       author(item), code, cause, item.reason, ...members,
                       ...fields.flatMap(Object.values).map(valueText)];
        texts.set(item, ` ${words.filter(Boolean).join(" ").toLowerCase()} `);
    }
    return texts.get(item);
}

// A user who deletes a record also deletes its holder and health.
const goesWithRecord = ({by, kind}) => by === "user" && (kind === "holder" || kind === "health");

function choicesView(place) {
    const choice = (text, isChosen, changes) => h("a.button",
        {"href": link({...place, ...changes}), "aria-current": isChosen && "true"}, text);
    return h("nav.choices", {"key": "choices", "aria-label": "Part of the history"},
        Object.entries(AGES).map(([age, text]) => choice(text, place.since === age, {since: age})),
        choice("Only problems", place.problems && !place.only,
            {problems: !place.problems || place.only, only: false}));
}

export function historyView(history, place, mayChange) {
    const {items, failure} = history;
    const start = startOf(place.since);
    const hasOlder = history.hasOlder(start);
    const words = parseFilter(place.filter);
    // An item keeps its key while newer ones come.
    let index = 0;
    const rows = (items || []).flatMap((item, i) => {
        index = i > 0 && items[i - 1].revision === item.revision ? index + 1 : 0;
        return !goesWithRecord(item) && !isBefore(item, start) &&
               words.every(word => searchText(item).includes(word))
            ? itemView(item, `${item.revision}.${index}`) : [];
    });
    return [
        choicesView(place),
        place.record !== "" && h("p", {key: "record"},
            "Only ", h("b", {}, place.record.split("/").pop()), ". ",
            h("a", {href: link({...place, record: ""})}, "Show all records")),
        failure !== "" && h("p.card.fault.error", {key: "failure"},
            `The history can't be read: ${sentence(failure)}`),
        mayChange && rows.length > 0 && h("p.muted", {key: "hint"},
            h("code", {}, "lbctl revert REVISION"), " takes a user's change back."),
        rows.length > 0 && h("ul.card.history", {key: "items"}, rows),
        items && rows.length === 0 && h("p.card.empty", {key: "none"},
            hasOlder ? "No such change was found so far." : "The history has no such change."),
        hasOlder && h("div.pages", {key: "older"}, items.length >= ITEMS_MAX
            ? h("span.muted", {}, h("code", {}, "lbctl history"), " shows older changes.")
            : h("button", {"type": "button", "aria-disabled": history.wantsOlder && "true",
                           "onclick": () => history.askForOlder()}, "Show older changes")),
    ];
}
