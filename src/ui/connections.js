// What only the holder of a load balancer knows: its connections, and the settings of its checks.
// That isn't in the watch: each load balancer takes a question. So only those on the screen are
// asked for.
import {request, url} from "./api.js";
import {hasPort} from "./health.js";

const AT_ONCE = 3; // A browser has six connections, and the read-only socket eight inquiries.
const KEPT_MS = 20000;
const SAMPLES_MAX = 4; // A busy holder repeats its last totals, so two would give jumping rates.

// Returns the growth a second of the total that READ finds in each of SAMPLES, since that last
// began anew. Undefined: fewer than two samples have it.
export function rate(samples, read) {
    const last = samples.length - 1;
    let first = last;
    while (first > 0 && read(samples[first - 1]) <= read(samples[first])) {
        first--;
    }
    return first === last ? undefined : 1000 * (read(samples[last]) - read(samples[first])) /
        (samples[last].at - samples[first].at);
}

function groupByBackend(targets = []) {
    const groups = new Map(targets.map(target => [target.backend, []]));
    targets.forEach(target => groups.get(target.backend).push(target));
    return groups;
}

export class Connections {
    // SERVEROF returns the member that serves an entry, or undefined.
    constructor(serverOf) {
        this.serverOf = serverOf;
        this.samples = new Map(); // The last answers of one member, by the key of an entry.
    }

    samplesOf(entry) {
        const samples = this.samples.get(entry.key) || [];
        const last = samples[samples.length - 1];
        return last && last.member === this.serverOf(entry) && performance.now() - last.at < KEPT_MS
            ? samples : [];
    }

    // Returns the `open` connections, their `total`, the `fresh` ones a second, and `isDiverted`.
    // Each is undefined if it is unknown.
    ofBackend(entry, name) {
        const samples = this.samplesOf(entry);
        const read = field => sample => sample && (sample.backends.get(name) || {})[field];
        const last = samples[samples.length - 1];
        return {open: read("open_connections")(last), total: read("total_connections")(last),
                fresh: rate(samples, read("total_connections")),
                isDiverted: read("diverted")(last)};
    }

    // Returns the figures of a backend's targets in PORTS: the lowest and the highest of their
    // `shares`, the sums of their `secondTries` and `failedChecks`, and the `probeAgeMs` of the
    // oldest last probe. Each is undefined if it is unknown.
    ofTargets(entry, name, ports) {
        const [last] = this.samplesOf(entry).slice(-1);
        const all = (last && last.targets.get(name) || []).filter(target => ports.some(
            port => port.protocol === target.protocol && hasPort(port, target.listen_port)));
        // Several ports may lead to one target.
        const distinct = [...new Map(all.map(each => [each.protocol + each.target_port, each]))
            .values()];
        const combine = (targets, field, reduce) => {
            const values = targets.map(each => each[field]).filter(value => value !== undefined);
            return values.length > 0 ? reduce(values) : undefined;
        };
        const sum = values => values.reduce((a, b) => a + b);
        return {
            shares: combine(all, "share_percent", each => [Math.min(...each), Math.max(...each)]),
            secondTries: combine(distinct, "second_tries", sum),
            failedChecks: combine(distinct, "failed_checks", sum),
            probeAgeMs: combine(all, "last_probe_age_ms", each => Math.max(...each)),
        };
    }

    // Returns the `fresh` connections, the `refused` ones and the `secondTries` a second, and the
    // `checks`.
    ofAddress(entry) {
        const samples = this.samplesOf(entry);
        const [{checks = []} = {}] = samples.slice(-1);
        return {checks, fresh: rate(samples, each => each.connections),
                refused: rate(samples, each => each.refused),
                secondTries: rate(samples, each => each.second_tries)};
    }

    // ANSWER is MEMBER's, at the time AT. One without backends makes all unknown.
    add(entry, member, answer, at) {
        const before = this.samplesOf(entry).filter(sample => sample.member === member);
        this.samples.set(entry.key, !answer.backends ? [] : [
            ...before.slice(1 - SAMPLES_MAX),
            {...answer, backends: new Map(Object.entries(answer.backends)),
             targets: groupByBackend(answer.targets), member, at}]);
    }

    // The status has the cause of a failure.
    async ask(entry, member) {
        const {project, network, name} = entry;
        const target = url`/internal/traffic/members/${member}/addresses/${name}/backends` +
            url`?project=${project}&network=${network}`;
        const answer = await request(target).catch(() => ({}));
        this.add(entry, member, answer, performance.now());
        return answer;
    }

    // ONANSWER gets an entry, and the backends in the answer for it, if there are any.
    async refresh(entries, onAnswer) {
        const waiting = entries.filter(entry => entry.kind === "load-balancer");
        for (const [key, samples] of this.samples) {
            if (samples.every(({at}) => performance.now() - at >= KEPT_MS)) {
                this.samples.delete(key);
            }
        }
        await Promise.all(Array.from({length: AT_ONCE}, async () => {
            for (let entry = waiting.shift(); entry; entry = waiting.shift()) {
                const member = this.serverOf(entry);
                if (member !== undefined) {
                    onAnswer(entry, (await this.ask(entry, member)).backends);
                }
            }
        }));
    }
}
