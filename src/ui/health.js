// Finds the holder's results for the backends and ports of a load balancer. Pure functions.

export const isTrue = value => /^(true|yes|1|on)$/i.test(value || "");

// Returns the same text for each spelling of an address. The texts sort as the numbers do, IPv4
// first.
export function addressKey(address) {
    if (!address.includes(":")) {
        return "4" + address.split(".").map(part => part.padStart(3, "0")).join("");
    }
    const [head, tail = []] = address.toLowerCase().split("::").map(half => half.split(":"));
    const zeros = Array(Math.max(0, 8 - head.length - tail.length)).fill("");
    return "6" + [...head, ...zeros, ...tail].map(part => part.padStart(4, "0")).join("");
}

// Returns the usual spelling of an address.
function usualSpelling(address) {
    try {
        return address.includes(":") ? new URL(`http://[${address}]`).hostname.slice(1, -1)
                                     : address;
    } catch {
        return address; // Only SQL can store such a one.
    }
}

// "80,8000-8010" becomes [[80, 80], [8000, 8010]].
function ranges(ports) {
    return ports.split(",").map(range => range.split("-").map(Number))
        .map(([first, last = first]) => [first, last]);
}

const overlaps = (all, from, to) => all.some(([first, last]) => first <= to && from <= last);

// Whether the listen ports of PORT include NUMBER.
export const hasPort = (port, number) => overlaps(ranges(port.listen_port), number, number);

// Returns the listen port in the keys of PORT, or 0 if it has none of its own
// (doc/reference/health-checks.md).
function keyedPort(config, port) {
    for (const key of Object.keys(config)) {
        const [protocol, number, name] = key.split(".", 3);
        if (protocol === port.protocol && name === "healthcheck" && hasPort(port, Number(number))) {
            return Number(number);
        }
    }
    return 0;
}

function checkOf(config, port) {
    const keyed = keyedPort(config, port);
    const setting = name => config[`${port.protocol}.${keyed}.${name}`] || config[name];
    const isChecked = setting("healthcheck") ? isTrue(setting("healthcheck"))
                                             : config["traffic.mode"] === "direct";
    return {keyed, setting, isChecked};
}

function groupByAddress(targets) {
    const groups = new Map();
    for (const target of targets) {
        const key = addressKey(target.address);
        groups.set(key, groups.get(key) || []);
        groups.get(key).push(target);
    }
    return groups;
}

// Returns the `health` in the words of `lbctl lb info`, the targets that are `offline`, and one
// that has an `otherRole`.
function summarise({isChecked, hasUnknown, targets}) {
    const all = [...targets];
    const offline = all.filter(target => target.status === "offline" && !target.other_role);
    const result = health => ({health, offline, otherRole: all.find(target => target.other_role)});
    if (!isChecked) {
        return result("unchecked");
    }
    if (offline.length > 0) {
        return result(offline.length < all.length || hasUnknown ? "degraded" : "offline");
    }
    if (hasUnknown) {
        return result("unknown");
    }
    return result(all.every(target => target.other_role) ? "other role" : "online");
}

// REPORTED is a holder's word for a whole backend. It has no reasons, and tells no roles.
function replaceHealth(judged, reported, asksRole) {
    const isFailing = reported === "offline" || reported === "degraded";
    judged.health = asksRole && reported === "online" ? "unknown" : reported;
    judged.offline = isFailing ? [{}] : [];
}

// Returns HEALTH with TARGETS in place of its own results for those. Both may be undefined.
export function withTargets(health, targets) {
    const keyOf = each => [each.address, each.protocol, each.port, each.listen_port].join();
    const all = targets && new Map(
        [...health ? health.targets : [], ...targets].map(target => [keyOf(target), target]));
    return all ? {...health, targets: [...all.values()]} : health;
}

// HEALTH may be undefined. REPORTS has the holder's present word for each backend by its name, if
// HEALTH may be outdated, as it is in the own view of a member without a majority. Returns
//   backends: the record's, each with the result of summarise(), `isDrained`, `hostKey` and
//     `hostAddress`;
//   ports: the record's, each with `isChecked`, `asksRole`, the `path` of its check, and `rows`: a
//     `backend` with the result of summarise() for this port.
export function judge(record, health, reports = new Map()) {
    const results = groupByAddress(health ? health.targets : []);
    const drained = new Set(health && health.record_revision >= record.revision ? health.drained
                                                                                : []);
    const backends = record.backends.map(backend => ({
        ...backend,
        isDrained: drained.has(backend.name),
        hostKey: addressKey(backend.target_address),
        hostAddress: usualSpelling(backend.target_address),
    }));
    const tallies = new Map(backends.map(
        backend => [backend.name, {backend, targets: new Set(), checkedRows: []}]));

    function judgePort(port) {
        const {keyed, setting, isChecked} = checkOf(record.config, port);
        const asksRole = isChecked && isTrue(setting("healthcheck.role"));

        function judgeRow(tally) {
            const {backend} = tally;
            const targetPorts = ranges(backend.target_port || port.listen_port);
            const targets = (isChecked && results.get(backend.hostKey) || []).filter(
                target => target.protocol === port.protocol &&
                    (target.listen_port || 0) === keyed &&
                    overlaps(targetPorts, target.port, target.last_port));
            const hasUnknown = isChecked && targets.length === 0;
            const row = {backend, ...summarise({isChecked, hasUnknown, targets})};
            if (isChecked) {
                targets.forEach(target => tally.targets.add(target));
                tally.isChecked = true;
                tally.hasUnknown = tally.hasUnknown || hasUnknown;
                tally.checkedRows.push([row, asksRole]);
            }
            return row;
        }

        const rows = (port.target_backend || []).filter(name => tallies.has(name))
            .map(name => judgeRow(tallies.get(name)));
        return {...port, isChecked, asksRole, path: setting("healthcheck.http_path"), rows};
    }

    const ports = record.ports.map(judgePort);
    for (const [name, tally] of tallies) {
        const backend = Object.assign(tally.backend, summarise(tally));
        const reported = reports.get(name);
        const stored = backend.health === "other role" ? "online" : backend.health;
        if (reported && reported !== stored) {
            replaceHealth(backend, reported, false);
            tally.checkedRows.forEach(([row, asksRole]) => replaceHealth(row, reported, asksRole));
        }
    }
    return {ports, backends};
}
