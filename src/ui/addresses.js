// All listen addresses with their holders and health, from the lines of the watch. A change judges
// only its own address again; a selection is one pass over all.
import {addressKey, isTrue, judge} from "./health.js";
import {KIND_NAMES, listText, memberName, number, parseFilter} from "./words.js";

export const SEVERITIES = ["error", "unknown", "warning", "ok"];

export const STATE_NAMES = {active: "active", drain: "drained", off: "disabled"};

export const portName = port => `${port.protocol}/${port.listen_port}`;

const keyOf = (project, network, name = "") => `${project}/${network}/${name}`;

// Returns what the watch alone shows to be wrong, in the form of the status' problems.
function findFaults(holder, {ports, backends}) {
    const faults = [];
    const add = (severity, cause, remedy, isInRows = false) =>
        faults.push({severity, cause, remedy, members: [], isInRows});
    const askStatus = "`lbctl status` shows an administrator why.";
    if (!holder) {
        add("error", "No member holds this address.", askStatus);
    } else if (holder.stranded) {
        add("error", "Its holder doesn't serve this address, and no other member can take it.",
            askStatus);
    }
    const dead = ports.filter(port => port.usable.length === 0).map(portName);
    if (dead.length > 0) {
        add("error", `No backend is usable for ${listText(dead)}.`,
            "Repair a backend, enable one, or add one.");
    }
    const failing = backends.filter(({offline, state}) => offline.length > 0 && state === "active");
    if (failing.length > 0) {
        const cause = failing.length === 1 ? `Backend ${failing[0].name} fails its health check.`
            : `${number(failing.length)} of ${number(backends.length)} backends fail their checks.`;
        add("warning", cause, failing[0].offline[0].reason, true);
    }
    return faults;
}

// Several members often report the same. The status has the worst problem first.
function mergeMembers(problems) {
    const merged = new Map();
    for (const problem of problems) {
        const key = JSON.stringify([problem.cause, problem.addresses, problem.places]);
        merged.set(key, merged.get(key) || {...problem, members: []});
        if (problem.member !== "" && problem.member !== "none") {
            merged.get(key).members.push(problem.member);
        }
    }
    return [...merged.values()];
}

const isError = fault => fault.severity === "error";

// Returns what the filter searches: lower-case words, each between blanks.
function searchText({kind, project, network, name, record, holder}, backends) {
    const words = [
        name, KIND_NAMES[kind], project, network, record.description, record.owner,
        holder && memberName(holder.member), record.config.target_address,
        ...(record.ports || []).flatMap(
            port => [portName(port), port.target_address, port.description]),
        ...backends.flatMap(backend => [backend.name, backend.target_address, backend.description,
                                        backend.health, STATE_NAMES[backend.state]]),
    ];
    return ` ${words.filter(Boolean).join(" ").toLowerCase()} `;
}

export class Addresses {
    constructor() {
        this.clear();
        this.setProblems([]);
    }

    clear() {
        // Each has key, kind, project, network, name, record, holder and health, and what
        // derive() adds.
        this.entries = new Map();
        this.inOrder = undefined; // See sorted.
        this.servedNetworks = new Set();
    }

    apply(lines, replaces) {
        if (replaces) {
            this.clear();
        }
        const changed = new Set();
        for (const {kind, project, network, name, record} of lines) {
            const key = keyOf(project, network, name);
            let entry = this.entries.get(key);
            if (kind === "network") {
                this.setNetwork(project, network, record).forEach(each => changed.add(each));
            } else if (kind in KIND_NAMES && !record) {
                this.entries.delete(key);
                this.inOrder = undefined;
            } else if (kind in KIND_NAMES || kind === "holder" || kind === "health") {
                // A holder can come before its floating address.
                if (!entry && record) {
                    entry = {key, project, network, name};
                    entry.order = [project, network, addressKey(name)].join("\0");
                    this.entries.set(key, entry);
                }
                if (entry) {
                    this.inOrder = kind in KIND_NAMES && !entry.record ? undefined : this.inOrder;
                    Object.assign(entry, kind in KIND_NAMES ? {kind, record} : {[kind]: record});
                    changed.add(entry);
                }
            }
        }
        changed.forEach(entry => entry.record && this.derive(entry));
    }

    // Returns the entries that must be judged again.
    setNetwork(project, network, record) {
        const key = keyOf(project, network);
        const isServed = Boolean(record) && (record.type === "lan" ||
            record.type === "ovn" && isTrue(record.config["traffic.serve"]));
        if (isServed === this.servedNetworks.has(key)) {
            return [];
        }
        this.servedNetworks[isServed ? "add" : "delete"](key);
        return [...this.entries.values()].filter(entry => entry.key.startsWith(key));
    }

    derive(entry) {
        const judged = entry.kind === "load-balancer" ? judge(entry.record, entry.health)
                                                      : {ports: [], backends: []};
        entry.isServed = this.servedNetworks.has(keyOf(entry.project, entry.network));
        entry.ports = judged.ports;
        entry.backends = judged.backends;
        entry.faults = entry.isServed ? findFaults(entry.holder, judged) : [];
        entry.text = searchText(entry, judged.backends);
    }

    // The entries that have a record. A burst of creates costs one sort for each drawing, and the
    // map keeps the order, so the next sort has little to do.
    get sorted() {
        if (!this.inOrder) {
            const all = [...this.entries.values()].sort((a, b) => a.order < b.order ? -1 : 1);
            this.entries = new Map(all.map(entry => [entry.key, entry]));
            this.inOrder = all.filter(entry => entry.record);
        }
        return this.inOrder;
    }

    // PROBLEMS are those of the status.
    setProblems(problems) {
        this.problems = mergeMembers(problems);
        this.reported = new Map(); // The same, by the key of an entry.
        for (const problem of this.problems) {
            for (const place of problem.places) {
                const key = keyOf(place.project, place.network, place.listen_address);
                this.reported.set(key, [...this.reported.get(key) || [], problem]);
            }
        }
    }

    // LISTED are the addresses of the status, which has only the first hundred.
    setOffers(listed) {
        this.offers = new Map(listed.map(
            each => [keyOf(each.project, each.network, each.listen_address), each.offers]));
    }

    // Returns the members that offer ENTRY to their routers, or undefined if that is unknown.
    offersOf(entry) {
        return this.offers && this.offers.get(entry.key);
    }

    // The status knows the causes better, but names only some addresses, and not to each client.
    faultsOf(entry) {
        const reported = this.reported.get(entry.key);
        if (!reported) {
            return entry.faults;
        }
        return [...reported, ...reported.some(isError) ? [] : entry.faults];
    }

    // Returns the problems of the status and the faults of the entries, the worst first. The status
    // has no offline backends. If it has errors, those of the entries would repeat them.
    allProblems() {
        const hasErrors = this.problems.some(isError);
        const own = new Map();
        for (const entry of this.sorted) {
            const errors = entry.faults.filter(isError);
            for (const fault of errors.length === 0 ? entry.faults : hasErrors ? [] : errors) {
                const key = `${fault.cause} ${fault.remedy}`;
                own.set(key, own.get(key) || {...fault, addresses: 0, places: []});
                own.get(key).addresses++;
                own.get(key).places.push(
                    {project: entry.project, network: entry.network, listen_address: entry.name});
            }
        }
        const all = [...this.problems, ...own.values()];
        return SEVERITIES.flatMap(severity => all.filter(each => each.severity === severity));
    }

    severityOf(entry) {
        const faults = this.faultsOf(entry);
        return faults.length === 0 ? "ok"
            : SEVERITIES.find(severity => faults.some(fault => fault.severity === severity));
    }

    // Returns the `entries` that pass, the worst first, and the `counts` of all by severity.
    select(filter, onlyProblems) {
        const words = parseFilter(filter);
        const counts = Object.fromEntries(SEVERITIES.map(severity => [severity, 0]));
        const groups = Object.fromEntries(SEVERITIES.map(severity => [severity, []]));
        for (const entry of this.sorted) {
            const severity = this.severityOf(entry);
            counts[severity]++;
            if (!(onlyProblems && severity === "ok") &&
                words.every(word => entry.text.includes(word))) {
                groups[severity].push(entry);
            }
        }
        return {entries: [].concat(...Object.values(groups)), counts};
    }
}
