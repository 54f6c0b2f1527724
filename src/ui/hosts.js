// The hosts of backends: each target address, with its uses in all load balancers. A change of a
// load balancer sums up only its own hosts again.
import {addressKey} from "./health.js";
import {parseFilter} from "./words.js";

// Returns the health of a host of which no backend is offline. A host has no role.
function healthOf(uses) {
    const words = new Set(uses.map(use => use.backend.health));
    return words.has("unknown") ? "unknown"
        : words.has("online") || words.has("other role") ? "online" : "unchecked";
}

const distinct = (uses, read) => [...new Set(uses.map(read))];

// Returns USES with their different `entries`, `names` of backends, and `reasons` of failures.
export const describe = uses => ({
    uses,
    entries: distinct(uses, use => use.entry),
    names: distinct(uses, use => use.backend.name),
    reasons: distinct(uses, ({backend: {offline: [first]}}) => first && first.reason)
        .filter(Boolean),
});

class Host {
    constructor(key, address) {
        this.key = key;
        this.address = address;
        this.byEntry = new Map(); // Its uses. Each has an entry, a backend and the filter's text.
        this.cached = undefined;
        this.reported = undefined; // Its item of `offline_by_host`, while that isn't stored.
    }

    // Returns the number of load balancers in PART of the summary. The report may know more.
    countEntries(part) {
        return Math.max(part.entries.length, this.reported ? this.reported.load_balancers : 0);
    }

    // Has parts of the uses, each as describe() has it: `all`, in the order of the addresses; those
    // that are `drained`, `disabled` or `offline`; and the offline ones that are a problem, as
    // `failing`. Its `health` leaves the offline ones out.
    get summary() {
        if (!this.cached) {
            const all = [...this.byEntry.keys()].sort((a, b) => a.order < b.order ? -1 : 1)
                .flatMap(entry => this.byEntry.get(entry));
            const part = matches => describe(all.filter(use => matches(use.backend, use.entry)));
            this.cached = {
                all: describe(all),
                drained: part(({state}) => state === "drain"),
                disabled: part(({state}) => state === "off"),
                offline: part(({offline}) => offline.length > 0),
                failing: part(({offline, state}, {isServed}) =>
                    offline.length > 0 && state === "active" && isServed),
                health: healthOf(all),
            };
        }
        return this.cached;
    }
}

export class Hosts {
    constructor() {
        this.all = new Map();         // By the hostKey of their backends.
        this.withOffline = new Map(); // Those with offline backends, and the number of these.
        this.reported = [];           // See setReported().
        this.inOrder = undefined;
    }

    // ITEMS are the hosts that the status lists as offline without a majority.
    setReported(items) {
        this.reported.forEach(host => { host.reported = undefined; });
        this.reported = items.flatMap(item => {
            const host = this.all.get(addressKey(item.target.address));
            return host ? Object.assign(host, {reported: item}) : [];
        });
    }

    countOffline(host, backend, step) {
        const n = (this.withOffline.get(host) || 0) + (backend.offline.length > 0 ? step : 0);
        this.withOffline[n > 0 ? "set" : "delete"](host, n);
    }

    // ENTRY has new backends in place of those BEFORE. A deleted one has none.
    update(entry, before, textOf) {
        const left = before.map(backend => this.all.get(backend.hostKey));
        left.forEach((host, i) => {
            host.byEntry.delete(entry);
            host.cached = undefined;
            this.countOffline(host, before[i], -1);
        });
        for (const backend of entry.backends) {
            if (!this.all.has(backend.hostKey)) {
                this.all.set(backend.hostKey, new Host(backend.hostKey, backend.hostAddress));
                this.inOrder = undefined;
            }
            const host = this.all.get(backend.hostKey);
            host.byEntry.set(entry,
                [...host.byEntry.get(entry) || [], {entry, backend, text: textOf(backend)}]);
            host.cached = undefined;
            this.countOffline(host, backend, 1);
        }
        for (const host of left.filter(each => each.byEntry.size === 0)) {
            this.all.delete(host.key);
            this.inOrder = undefined;
        }
    }

    // Returns the hosts that are a problem; first those that the most load balancers miss.
    failing() {
        const isFailing = ({reported, summary: {all, failing}}) => failing.uses.length > 0 ||
            reported && all.uses.some(use => use.backend.state === "active");
        return [...new Set([...this.withOffline.keys(), ...this.reported])].filter(isFailing)
            .map(host => [host.countEntries(host.summary.failing), host])
            .sort(([nA, a], [nB, b]) => nB - nA || (a.key < b.key ? -1 : 1))
            .map(([, host]) => host);
    }

    // Returns the hosts that pass, the failing ones first.
    select(filter, onlyProblems) {
        const words = parseFilter(filter);
        const failing = new Set(this.failing());
        const has = (host, word) => [...host.byEntry.values()].some(
            uses => uses.some(use => use.text.includes(word)));
        this.inOrder = this.inOrder || [...this.all.keys()].sort().map(key => this.all.get(key));
        return [...failing, ...onlyProblems ? [] : this.inOrder.filter(host => !failing.has(host))]
            .filter(host => words.every(word => has(host, word)));
    }
}
