// Drains or enables a host in all its load balancers, as `lbctl host` does. Each operation has the
// revision that the user saw, so it never undoes somebody else's change.
import {request} from "./api.js";
import {explain, openDialog} from "./dialog.js";
import {h} from "./dom.js";
import {describe} from "./hosts.js";
import {portsLostWithHost} from "./ports.js";
import {count, number, portName, shortList} from "./words.js";

const OPERATIONS_MAX = 1000; // Of a transaction.

// RECORDS has those that the user saw, by their entries. The backends of USES get the STATE.
function makeOperations(uses, records, state) {
    const names = new Map(uses.map(({entry}) => [entry, new Set()]));
    uses.forEach(({entry, backend}) => names.get(entry).add(backend.name));
    return Array.from(names, ([entry, changed]) => ({
        op: "patch", kind: "load-balancer", project: entry.project, network: entry.network,
        name: entry.name, if_revision: records.get(entry).revision,
        record: {backends: records.get(entry).backends.map(
            backend => changed.has(backend.name) ? {...backend, state} : backend)},
    }));
}

// Takes one transaction, unless that would exceed a limit. Returns `nDone` operations, and the
// `error` that stopped the others.
async function commit(operations, headers) {
    let size = Math.min(operations.length, OPERATIONS_MAX);
    let nDone = 0;
    while (nDone < operations.length) {
        const part = operations.slice(nDone, nDone + size);
        try {
            await request("/2.0/transactions",
                          {method: "POST", headers, body: JSON.stringify({operations: part})});
            nDone += part.length;
        } catch (error) {
            if (error.status !== 413 || part.length === 1) {
                return {nDone, error};
            }
            size = Math.ceil(part.length / 2);
        }
    }
    return {nDone};
}

async function write(operations, headers, done) {
    const {nDone, error} = await commit(operations, headers);
    if (!error) {
        return {done: `${done} in ${count(nDone, "load balancer")}.`};
    }
    if (error.status === 404 && error.isPlainText) {
        return {failure: "This lbctl is older than the page, and can't change a host. Upgrade it."};
    }
    if (nDone === 0) {
        return {failure: explain(error, "one of its load balancers"), status: error.status};
    }
    const part = `${number(nDone)} of ${count(operations.length, "load balancer")}`;
    return {failure: `Only ${part} were changed. For the others: ${explain(error, "one of them")}`};
}

// Returns "b1 of 192.0.2.80" for each use.
const useNames = uses => uses.map(({entry, backend}) => `${backend.name} of ${entry.name}`);

// The same address may be another machine in another project.
function scopeView({entries, names}) {
    const projects = [...new Set(entries.map(entry => entry.project))];
    return entries.length > 0 && h("p.muted", {},
        `${shortList(names)} in ${count(entries.length, "load balancer")}`,
        projects.length > 1 && ` of the projects ${shortList(projects, 5)}`,
        `: ${shortList(entries.map(entry => entry.name))}`);
}

function drainDialog({address, summary: {all, disabled}}, records) {
    const active = describe(all.uses.filter(use => use.backend.state === "active"));
    const placeName = ({entry, port}) => `${portName(port)} at ${entry.name}`;
    return {
        title: `Drain ${address}?`,
        body: [scopeView(active), h("p", {}, "It gets no new connections. The open ones go on.",
            disabled.uses.length > 0 && " Its disabled backends stay so.")],
        warns: portsLostWithHost(active.entries, address).then(lost => lost.length > 0 &&
            `It has the last usable backend of ${shortList(lost.map(placeName))}. ` +
                "New clients will be refused."),
        button: "Drain",
        write: (_, headers) => write(makeOperations(active.uses, records, "drain"), headers,
                                     `${address} gets no new connections`),
    };
}

function enableDialog({address, summary}, records) {
    const drained = summary.drained.uses;
    const disabled = summary.disabled.uses;
    return {
        title: `Enable ${address}?`,
        body: [
            scopeView(summary.drained),
            h("p", {}, drained.length > 0 ? "It gets new connections again, unless it is offline."
                                          : "None of its backends is drained."),
            disabled.length > 0 && h("label.choice", {},
                h("input", {name: "all", type: "checkbox", required: drained.length === 0}),
                h("span", {}, `Also enable ${count(disabled.length, "disabled backend")}: `,
                    shortList(useNames(disabled)))),
        ],
        warns: false,
        button: "Enable",
        write: ({all}, headers) => write(
            makeOperations(all && all.checked ? [...drained, ...disabled] : drained, records,
                           "active"), headers, `${address} is enabled`),
    };
}

// ACTION is "drain" or "enable". ONDONE gets a sentence after the write.
export function changeHost(action, host, onDone) {
    const records = new Map(host.summary.all.entries.map(entry => [entry, entry.record]));
    openDialog((action === "drain" ? drainDialog : enableDialog)(host, records), onDone);
}
