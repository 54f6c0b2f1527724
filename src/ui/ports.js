// Asks lbstated which ports have no usable backend. The page has no rule of its own for that.
import {LEADER_WAIT_MS, request, url} from "./api.js";

const ADDRESSES_MAX = 200; // Of a request.

// Returns lists of ENTRIES, each with one network.
function groupByNetwork(entries) {
    const groups = new Map();
    for (const entry of entries) {
        const key = `${entry.project}/${entry.network}`;
        groups.set(key, groups.get(key) || []);
        groups.get(key).push(entry);
    }
    return groups.values();
}

function read(target, isOwnView) {
    const readOwnCopy = () => request(`${target}&consistency=local`);
    return isOwnView ? readOwnCopy()
                     : request(target, {timeoutMs: LEADER_WAIT_MS}).catch(readOwnCopy);
}

// ONANSWER gets each of the ENTRIES, which are load balancers, with its closed port entries. Those
// have `protocol`, `listen_port`, and `by_health` if a check has a part in it. Throws a
// RequestError.
export async function askClosedPorts(entries, onAnswer, {isOwnView = false, query = ""} = {}) {
    for (const waiting of groupByNetwork(entries)) {
        const [{project, network}] = waiting;
        while (waiting.length > 0) {
            const names = waiting.slice(0, ADDRESSES_MAX).map(entry => entry.name);
            const answers = await read(
                url`/ui/ports?project=${project}&network=${network}&addresses=${names}` + query,
                isOwnView);
            // Large records make the answer end early.
            waiting.splice(0, answers.length).forEach((entry, i) => onAnswer(entry, answers[i]));
        }
    }
}

async function askLostPorts(entries, query) {
    const lost = [];
    await askClosedPorts(
        entries, (entry, ports) => lost.push(...ports.map(port => ({entry, port}))), {query});
    return lost;
}

// These return the `entry` and the `port` of each port entry in which a drain would close a port.
export const portsLostWithBackend = (entry, name) =>
    askLostPorts([entry], url`&drain_backend=${name}`);
export const portsLostWithHost = (entries, address) =>
    askLostPorts(entries, url`&drain_host=${address}`);
