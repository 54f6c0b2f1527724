// All listen addresses with their holders and health, from the lines of the watch. A change judges
// only its own address again; a selection is one pass over all.
import {addressKey, isTrue, judge} from "./health.js";
import {KIND_NAMES, memberName, parseFilter} from "./words.js";

export const SEVERITIES = ["error", "unknown", "warning", "ok"];

export const STATE_NAMES = {active: "active", drain: "drained", off: "disabled"};

export const portName = port => `${port.protocol}/${port.listen_port}`;

const keyOf = (project, network, name = "") => `${project}/${network}/${name}`;

function findFaults(holder, {ports, backends}) {
    const faults = [];
    const add = (severity, text) => faults.push({severity, text});
    if (!holder) {
        add("error", "No member holds this address.");
    } else if (holder.stranded) {
        add("error", "Its holder doesn't serve this address, and no other member can take it.");
    }
    const dead = ports.filter(port => port.usable.length === 0).map(portName);
    if (dead.length > 0) {
        add("error", `No backend is usable for ${dead.join(" and ")}.`);
    }
    if (backends.some(backend => backend.offline.length > 0 && backend.state === "active")) {
        add("warning", ""); // The backend's row has the reason.
    }
    return faults;
}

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
        this.reported = new Map(); // The problems of the status, by the key of an entry.
    }

    clear() {
        // Each has key, kind, project, network, name, record, holder and health, and what
        // derive() adds.
        this.entries = new Map();
        this.sorted = [];
        this.servedNetworks = new Set();
    }

    apply(lines, replaces) {
        if (replaces) {
            this.clear();
        }
        const changed = new Set();
        let isSorted = true;
        for (const {kind, project, network, name, record} of lines) {
            const key = keyOf(project, network, name);
            let entry = this.entries.get(key);
            if (kind === "network") {
                this.setNetwork(project, network, record).forEach(each => changed.add(each));
            } else if (kind in KIND_NAMES && !record) {
                this.entries.delete(key);
                isSorted = false;
            } else if (kind in KIND_NAMES || kind === "holder" || kind === "health") {
                // A holder can come before its floating address.
                if (!entry && record) {
                    entry = {key, project, network, name};
                    entry.order = [project, network, addressKey(name)].join("\0");
                    this.entries.set(key, entry);
                }
                if (entry) {
                    isSorted = isSorted && !(kind in KIND_NAMES && !entry.record);
                    Object.assign(entry, kind in KIND_NAMES ? {kind, record} : {[kind]: record});
                    changed.add(entry);
                }
            }
        }
        changed.forEach(entry => entry.record && this.derive(entry));
        if (!isSorted) {
            this.sort();
        }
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
        return this.sorted.filter(entry => entry.project === project && entry.network === network);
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

    // The map keeps the new order, so the next sort has little to do.
    sort() {
        const all = [...this.entries.values()].sort((a, b) => a.order < b.order ? -1 : 1);
        this.entries = new Map(all.map(entry => [entry.key, entry]));
        this.sorted = all.filter(entry => entry.record);
    }

    setProblems(problems) {
        this.reported = new Map();
        for (const {severity, cause, places} of problems) {
            for (const place of places) {
                const key = keyOf(place.project, place.network, place.listen_address);
                this.reported.set(key, [...this.reported.get(key) || [],
                                        {severity, text: cause}]);
            }
        }
    }

    // Returns objects with `severity` and `text`. The status knows the causes better, but names
    // only some addresses, and not to each client.
    faultsOf(entry) {
        const reported = this.reported.get(entry.key);
        if (!reported) {
            return entry.faults;
        }
        const hasError = reported.some(fault => fault.severity === "error");
        return [...reported, ...entry.faults.filter(fault => !hasError || !fault.text)];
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
