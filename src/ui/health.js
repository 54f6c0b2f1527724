// Derives the health of a load balancer's backends and ports from its record and the holder's
// results. Pure functions.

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

// "80,8000-8010" becomes [[80, 80], [8000, 8010]].
function ranges(ports) {
    return ports.split(",").map(range => range.split("-").map(Number))
        .map(([first, last = first]) => [first, last]);
}

const overlaps = (all, from, to) => all.some(([first, last]) => first <= to && from <= last);

// Returns the listen port in the keys of PORT, or 0 if it has none of its own (doc/checks.md).
function keyedPort(config, port) {
    for (const key of Object.keys(config)) {
        const [protocol, number, name] = key.split(".", 3);
        if (protocol === port.protocol && name === "healthcheck" &&
            overlaps(ranges(port.listen_port), Number(number), Number(number))) {
            return Number(number);
        }
    }
    return 0;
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

// The words are those of `lbctl lb info`.
function summarise({isChecked, hasUnknown, targets}) {
    const nOffline = [...targets].filter(target => target.status === "offline").length;
    if (!isChecked) {
        return "unchecked";
    }
    if (nOffline > 0) {
        return nOffline < targets.size || hasUnknown ? "degraded" : "offline";
    }
    return hasUnknown ? "unknown" : "online";
}

// HEALTH may be undefined. Returns
//   backends: the record's, each with `health`, its `offline` targets and `isDrained`;
//   ports: the record's, each with the names of its `usable` backends.
export function judge(record, health) {
    const results = groupByAddress(health ? health.targets : []);
    const drained = new Set(health && health.record_revision >= record.revision ? health.drained
                                                                                : []);
    const tallies = new Map(record.backends.map(
        backend => [backend.name, {backend, targets: new Set()}]));

    function judgePort(port) {
        const keyed = keyedPort(record.config, port);
        const setting = name =>
            record.config[`${port.protocol}.${keyed}.${name}`] || record.config[name];
        const isChecked = setting("healthcheck") ? isTrue(setting("healthcheck"))
                                                 : record.config["traffic.mode"] === "direct";

        function passes(tally) {
            const targetPorts = ranges(tally.backend.target_port || port.listen_port);
            const targets = (results.get(addressKey(tally.backend.target_address)) || []).filter(
                target => target.protocol === port.protocol &&
                    (target.listen_port || 0) === keyed &&
                    overlaps(targetPorts, target.port, target.last_port));
            targets.forEach(target => tally.targets.add(target));
            tally.isChecked = true;
            tally.hasUnknown = tally.hasUnknown || targets.length === 0;
            return targets.length === 0 ? setting("healthcheck.initial") !== "offline"
                                        : targets.some(target => target.status === "online");
        }

        const usable = (port.target_backend || []).filter(name => {
            const tally = tallies.get(name);
            return tally && (!isChecked || passes(tally)) && tally.backend.state === "active";
        });
        return {...port, usable};
    }

    const ports = record.ports.map(judgePort);
    const backends = Array.from(tallies.values(), tally => ({
        ...tally.backend,
        health: summarise(tally),
        offline: [...tally.targets].filter(target => target.status === "offline"),
        isDrained: drained.has(tally.backend.name),
    }));
    return {ports, backends};
}
