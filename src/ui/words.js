// Numbers, times and states as the views write them.
import {h} from "./dom.js";

const numbers = new Intl.NumberFormat("en");
const twoDigits = n => String(n).padStart(2, "0");

export const number = n => numbers.format(n);

export const count = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;

// "a", "a and b", "a, b and c".
export const listText = texts =>
    texts.length < 2 ? texts.join() : `${texts.slice(0, -1).join(", ")} and ${texts.slice(-1)}`;

// As listText() for up to MAX texts; then "a, b and 7 more".
export const shortList = (texts, max = 3) => listText(
    texts.length <= max ? texts : [...texts.slice(0, max), `${number(texts.length - max)} more`]);

export const rateText = n => number(n < 10 ? Math.round(10 * n) / 10 : Math.round(n));

export const portName = port => `${port.protocol}/${port.listen_port}`;

export function endpoint(address, ports) {
    return !ports ? address : address.includes(":") ? `[${address}]:${ports}`
                                                    : `${address}:${ports}`;
}

// lbctl names a backend after its target, unless the user gives a name.
export const isNamedByTarget = ({name, target_address: address, target_port: ports}) =>
    name === address || name === endpoint(address, ports).replace(/,/g, "+");

export const networkName = ({project, network}) =>
    project === "default" ? network : `${project}/${network}`;

export const sentence = text => /[.!?]$/.test(text) ? text : `${text}.`;

// The daemon's texts have commands in backquotes.
export const prose = text =>
    sentence(text).split("`").map((part, i) => i % 2 ? h("code", {}, part) : part);

// A single server has no name.
export const memberName = name => name === "none" ? "this server" : name;

// In the browser's time zone, and without the date if that is today.
export function timeText(date) {
    const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(":");
    const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(twoDigits).join("-");
    return date.toDateString() === new Date().toDateString() ? time : `${day} ${time}`;
}

export const since = seconds => `since ${timeText(new Date(seconds * 1000))}`;

// TONE is "ok", "warning", "error", "unknown" or "plain". Each has its own colour and shape.
export const state = (tone, text) => h(`span.state.${tone}`, {}, text);

// Returns the texts that must all occur. Words in quotes must be whole words.
export function parseFilter(filter) {
    return (filter.toLowerCase().match(/"[^"]+"|[^\s"]+/g) || [])
        .map(word => word.replace(/"/g, " "));
}

const STATE_NAMES = {active: "active", drain: "drained", off: "disabled"};

// DRAINEDON names the member that ISDRAINED is about, if others may have connections, too.
export function stateName({state: name, isDrained, drainedOn}) {
    if (name === "drain" && !isDrained) {
        return "draining";
    }
    return name === "drain" && drainedOn ? `drained on ${drainedOn}` : STATE_NAMES[name];
}

export const KIND_NAMES = {
    "load-balancer": "load balancer",
    "forward": "forward",
    "address": "floating address",
};
