// Requests to lbstated.

const TIMEOUT_MS = 15000;
export const LEADER_WAIT_MS = 2000; // After that, the page asks for the member's own view.

// STATUS is 0 if no answer came.
export class RequestError extends Error {
    constructor(status, message, isPlainText = false) {
        super(message);
        this.status = status;
        this.isPlainText = isPlainText; // So a proxy has answered, such as `lbctl ui`.
    }
}

export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

// A hidden page sends nothing: a browser has only six connections for all its tabs.
export async function untilVisible() {
    while (document.hidden) {
        await new Promise(
            resolve => document.addEventListener("visibilitychange", resolve, {once: true}));
    }
}

// A tag for templates. It percent-encodes the values.
export function url(texts, ...values) {
    return texts.reduce((all, text, i) => all + encodeURIComponent(values[i - 1]) + text);
}

// /2.0 has `detail`, and /1.0 `error`. A proxy may answer with plain text, or with nothing.
function messageOf(response, text) {
    try {
        const body = JSON.parse(text);
        return body.detail || body.error;
    } catch {
        return text.trim() || `lbstated doesn't answer (HTTP status ${response.status})`;
    }
}

// Returns the result of READ for a successful response. The request is aborted after TIMEOUTMS;
// READ gets a function that starts that time anew.
export async function exchange(target, {timeoutMs = TIMEOUT_MS, ...options}, read) {
    const controller = new AbortController();
    let timer;
    const prolong = () => {
        clearTimeout(timer);
        timer = setTimeout(() => controller.abort(), timeoutMs);
    };
    try {
        prolong();
        const response = await fetch(
            target, {...options, cache: "no-store", signal: controller.signal});
        if (!response.ok) {
            const type = response.headers.get("Content-Type") || "";
            throw new RequestError(response.status, messageOf(response, await response.text()),
                                   type.startsWith("text/plain"));
        }
        return await read(response, prolong);
    } catch (error) {
        if (error instanceof RequestError) {
            throw error;
        }
        console.warn(target, error);
        throw new RequestError(0, controller.signal.aborted ? "lbstated doesn't answer in time"
                                                            : "The connection is lost");
    } finally {
        clearTimeout(timer);
        controller.abort();
    }
}

// Returns the response without the envelope that all but /2.0 have. Throws a RequestError.
export async function request(target, options = {}) {
    const body = await exchange(target, options, response => response.json());
    return target.startsWith("/2.0") ? body : body.metadata;
}

// Calls STEP for ever. A slow step gets a longer pause, so that the page adds little to the load.
export async function repeat(pauseMs, step) {
    for (;;) {
        await untilVisible();
        const start = performance.now();
        await step();
        await sleep(Math.min(Math.max(pauseMs, 4 * (performance.now() - start)), 3 * pauseMs));
    }
}
