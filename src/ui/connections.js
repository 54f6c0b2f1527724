// The connections of backends. They aren't in the watch: each load balancer takes a question to its
// holder. So only those on the screen are asked for.
import {request, url} from "./api.js";

const AT_ONCE = 3; // A browser has six connections, and the read-only socket eight inquiries.
const KEPT_MS = 20000;

export class Connections {
    constructor() {
        this.answers = new Map(); // By the key of an entry.
    }

    // Returns open_connections and total_connections, or undefined if they are unknown.
    of(entry, backendName) {
        const answer = this.answers.get(entry.key);
        const isCurrent = answer && entry.holder && answer.member === entry.holder.member &&
            performance.now() - answer.at < KEPT_MS;
        return isCurrent ? answer.backends.get(backendName) : undefined;
    }

    // A failure makes the counts unknown. The status has its cause.
    async ask({key, project, network, name, holder: {member}}) {
        const target = url`/internal/traffic/members/${member}/addresses/${name}/backends` +
            url`?project=${project}&network=${network}`;
        const {backends = {}} = await request(target).catch(() => ({}));
        this.answers.set(
            key, {member, backends: new Map(Object.entries(backends)), at: performance.now()});
    }

    async refresh(entries, onAnswer) {
        const waiting = entries.filter(entry => entry.backends.length > 0);
        for (const [key, {at}] of this.answers) {
            if (performance.now() - at >= KEPT_MS) {
                this.answers.delete(key);
            }
        }
        await Promise.all(Array.from({length: AT_ONCE}, async () => {
            for (let entry = waiting.shift(); entry; entry = waiting.shift()) {
                if (entry.holder) {
                    await this.ask(entry);
                    onAnswer();
                }
            }
        }));
    }
}
