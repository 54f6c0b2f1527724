// Who changed what, field by field.
import {h} from "./dom.js";
import {ITEMS_MAX} from "./history.js";
import {link} from "./place.js";
import {KIND_NAMES, count, parseFilter, sentence, timeText} from "./words.js";

const FIELDS_SHOWN = 8;
const VALUE_LENGTH_MAX = 300;

const VERBS = {create: "Created", update: "Changed", delete: "Deleted"};
const HEALTH_TONES = new Map([["online", ".ok"], ["offline", ".error"]]);
const HAS_ADDRESS = {...KIND_NAMES, holder: "holder of", health: "health of"};

function valueText(value) {
    const text = typeof value === "string" && value !== "" ? value : JSON.stringify(value);
    return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text;
}

function author({by, requestor}) {
    return by === "daemon" ? "lbstated" : requestor && (requestor.name || requestor.username) || "";
}

// "targets[tcp:192.0.2.4:80].status" becomes "192.0.2.4:80 (tcp)".
const fieldText = field => field.replace(/^targets\[(\w+):(.*)\]\.(\w+)$/,
    (_, protocol, target, name) => `${target} (${protocol})${name === "status" ? "" : ` ${name}`}`);

function fieldView({field, before, after}) {
    const tone = field.startsWith("targets[") && HEALTH_TONES.get(after) || "";
    return h("li", {},
        h("bdi.muted", {}, fieldText(field)), " ",
        before !== undefined && h("del", {}, h("bdi", {}, valueText(before))),
        before !== undefined && after !== undefined && " → ",
        after !== undefined && h(`ins${tone}`, {}, h("bdi", {}, valueText(after))));
}

function subjectView({type, kind, project, network, name, action, source}) {
    if (type === "other") {
        return [h("b", {}, action), " ", h("bdi", {}, source)];
    }
    const prefix = project && project !== "default" ? `${project}/` : "";
    if (!(kind in HAS_ADDRESS)) {
        return [`${VERBS[type]} ${kind} `, h("b", {}, kind === "project" ? name : prefix + name)];
    }
    const verb = kind in KIND_NAMES || type === "delete" ? VERBS[type] : "New";
    return [`${verb} ${HAS_ADDRESS[kind]} `,
            h("a", {href: link({view: "history", record: `${project}/${network}/${name}`})}, name),
            h("span.muted", {}, ` in ${prefix}${network}`)];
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
        h("div", {}, h("p", {}, subjectView(item)),
            fields.length > 0 && (item.type === "update" || !(item.kind in KIND_NAMES)
                ? list : h("details", {}, h("summary", {}, count(fields.length, "field")), list)),
            item.hasMore && h("p.muted", {}, "This revision has more changes: ",
                h("code", {}, `lbctl history --revision ${item.revision}`))));
}

const texts = new WeakMap(); // What the filter searches, for each item.

function searchText(item) {
    if (!texts.has(item)) {
        const {revision, type, kind, project, network, name, action, source, fields = []} = item;
        const words = [revision, VERBS[type], HAS_ADDRESS[kind] || kind, project, network, name,
                       action, source, author(item),
                       ...fields.flatMap(Object.values).map(valueText)];
        texts.set(item, ` ${words.filter(Boolean).join(" ").toLowerCase()} `);
    }
    return texts.get(item);
}

// A user who deletes a record also deletes its holder and health.
const goesWithRecord = ({by, kind}) => by === "user" && (kind === "holder" || kind === "health");

export function historyView(history, place, mayChange) {
    const {items, next, failure} = history;
    const words = parseFilter(place.filter);
    // An item keeps its key while newer ones come.
    let index = 0;
    const rows = (items || []).flatMap((item, i) => {
        index = i > 0 && items[i - 1].revision === item.revision ? index + 1 : 0;
        return !goesWithRecord(item) && words.every(word => searchText(item).includes(word))
            ? itemView(item, `${item.revision}.${index}`) : [];
    });
    return [
        place.record !== "" && h("p", {key: "record"},
            "Only ", h("b", {}, place.record.split("/").pop()), ". ",
            h("a", {href: link({...place, record: ""})}, "Show all records")),
        failure !== "" && h("p.card.fault.error", {key: "failure"},
            `The history can't be read: ${sentence(failure)}`),
        mayChange && rows.length > 0 && h("p.muted", {key: "hint"},
            h("code", {}, "lbctl revert REVISION"), " takes a user's change back."),
        rows.length > 0 && h("ul.card.history", {key: "items"}, rows),
        items && rows.length === 0 && h("p.card.empty", {key: "none"},
            next === "" ? "The history has no such change." : "No such change was found so far."),
        next !== "" && h("div.pages", {key: "older"}, items.length >= ITEMS_MAX
            ? h("span.muted", {}, h("code", {}, "lbctl history"), " shows older changes.")
            : h("button", {"type": "button", "aria-disabled": history.wantsOlder && "true",
                           "onclick": () => history.askForOlder()}, "Show older changes")),
    ];
}
