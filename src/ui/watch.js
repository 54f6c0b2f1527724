// Follows /2.0/watch as doc/reference/watch.md describes, and connects again after each failure.
import {LEADER_WAIT_MS, RequestError, exchange, sleep, untilVisible, url} from "./api.js";

const SILENCE_MS = 8000; // A stream has a line each second.
const RETRY_MS = 1000;

export class Watch {
    // ONCHANGES gets the lines of whole revisions, and whether they replace all records. ONSTATE
    // is called after that, and when FAILURE or HEARDAT has changed.
    constructor(onChanges, onState) {
        this.onChanges = onChanges;
        this.onState = onState;
        this.revision = 0;
        this.history = "";
        this.hasRecords = false;
        this.mustRestart = false;
        this.heardAt = undefined; // When the records were last known to be current.
        this.failure = "";        // Why they aren't now.
        this.nFailures = 0;
    }

    // Makes it read all records again.
    restart() {
        this.mustRestart = true;
    }

    async run() {
        for (;;) {
            await untilVisible();
            this.revision = this.mustRestart ? 0 : this.revision;
            this.mustRestart = false;
            try {
                await this.follow("linearizable");
            } catch (error) {
                await this.recover(error);
            }
        }
    }

    async recover(error) {
        if (error.status === 410 && this.revision !== 0) {
            this.revision = 0;
            return;
        }
        this.failure = error.message === "not authorized"
            ? "The cluster doesn't trust this client's certificate: ask an administrator"
            : error.message;
        this.nFailures++;
        this.onState();
        if (!this.hasRecords) {
            // Without a leader, the member's own copy is better than nothing. FAILURE stays.
            await this.follow("local").catch(() => undefined);
        }
        await sleep(RETRY_MS);
    }

    // Returns when the page is hidden, for a restart, or after the first records of a local watch.
    follow(consistency) {
        const target = url`/2.0/watch?since=${this.revision}&consistency=${consistency}` +
            (this.revision === 0 ? "" : url`&history=${this.history}`);
        const options = {timeoutMs: SILENCE_MS, headers: {"Lbstate-Timeout-Ms": LEADER_WAIT_MS}};
        return exchange(target, options, async (response, prolong) => {
            let changes = [];
            let replaces = this.revision === 0;
            for await (const line of readLines(response, prolong)) {
                if (line.type === "reset") {
                    changes = [];
                    replaces = true;
                } else if (line.type !== "progress") {
                    changes.push(line);
                } else {
                    this.onChanges(changes, replaces);
                    this.revision = line.revision;
                    this.history = response.headers.get("Lbstate-History");
                    this.hasRecords = true;
                    if (consistency === "local") {
                        this.onState();
                        return;
                    }
                    this.heardAt = new Date();
                    this.failure = "";
                    this.onState();
                    if (document.hidden || this.mustRestart) {
                        return;
                    }
                    changes = [];
                    replaces = false;
                }
            }
            throw new RequestError(0, "lbstated has ended the connection");
        });
    }
}

async function* readLines(response, onData) {
    const reader = response.body.getReader();
    const decoder = new TextDecoder();
    let rest = "";
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
        onData();
        const lines = decoder.decode(part.value, {stream: true}).split("\n");
        lines[0] = rest + lines[0];
        rest = lines.pop();
        for (const line of lines) {
            yield JSON.parse(line);
        }
    }
}
