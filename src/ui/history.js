// The loaded part of /2.0/history, newest first. New changes are put in front of it.
import {request, sleep} from "./api.js";
import {startOf} from "./place.js";

export const ITEMS_MAX = 1000;
const PAGE_ITEMS = 50;
const ROUTINE_ITEMS_MAX = 5; // Of one revision of the daemon.
const REQUESTS_MAX = 20; // The daemon's search for one page is bounded, and may find nothing.
const PAUSE_MS = 1000;

// A failover moves thousands of addresses in one revision, which would hide the users' changes. So
// only its first items stay, the last with `hasMore`, and the next page begins after that revision.
function shorten({items, next}) {
    const isSurplus = i => i >= ROUTINE_ITEMS_MAX && i < items.length &&
        items[i].by === "daemon" && items[i].revision === items[i - ROUTINE_ITEMS_MAX].revision;
    const last = items.length - 1;
    return {
        items: items.flatMap((item, i) => isSurplus(i) ? [] : {...item, hasMore: isSurplus(i + 1)}),
        next: next !== "" && isSurplus(last) ? `${items[last].revision - 1}.0` : next,
    };
}

// A cluster with release 0.5.0 refuses the parameter "problems".
async function requestPage(query, cursor) {
    const ask = text => request(`/2.0/history?${text}&cursor=${encodeURIComponent(cursor)}`);
    try {
        return await ask(query);
    } catch (error) {
        if (error.status !== 400 || !query.includes("&problems=true")) {
            throw error;
        }
        return ask(query.replace("&problems=true", ""));
    }
}

export const isBefore = (item, start) => start > 0 && !(Date.parse(item.time) >= start);

export class History {
    constructor(onChange) {
        this.onChange = onChange;
        this.query = undefined;
        this.isBusy = false;
    }

    // Asks for the changes of PLACE, and again when VERSION differs. Each drawing calls it.
    show(place, version) {
        const [project, network, name] = place.record.split("/");
        const query = String(new URLSearchParams({
            limit: PAGE_ITEMS,
            ...name && {project, network, name},
            ...place.only ? {by: "user"} : {problems: place.problems ? "only" : "true"},
        }));
        if (query !== this.query) {
            Object.assign(this, {query, items: undefined, version: undefined, next: "",
                                 failure: "", wantsOlder: false});
        }
        if (this.isBusy) {
            return;
        }
        const start = startOf(place.since);
        if (this.hasOlder(start) &&
            (this.wantsOlder || start > 0 && this.items.length < ITEMS_MAX)) {
            this.load(this.next, page => {
                Object.assign(this, {items: [...this.items, ...page.items], next: page.next});
                this.wantsOlder = false;
            });
        } else if (version !== this.version) {
            this.load("", page => {
                this.addNewest(page);
                this.version = version;
            });
        }
    }

    // Whether there may be further items that are newer than the time START.
    hasOlder(start) {
        return this.next !== "" && !this.items.slice(-1).some(item => isBefore(item, start));
    }

    // Whether a loaded problem has begun, and not ended.
    hasOpenProblem() {
        const count = type =>
            (this.items || []).filter(item => item.problem && item.type === type).length;
        return count("create") > count("delete");
    }

    forget() {
        this.query = undefined;
    }

    askForOlder() {
        this.wantsOlder = true;
        this.onChange();
    }

    // What was loaded stays only if PAGE reaches it, so the list has no gap.
    addNewest(page) {
        const [newest] = this.items || [];
        const joint = newest ? page.items.findIndex(
            item => item.revision === newest.revision && item.time === newest.time) : -1;
        if (joint >= 0 && joint + this.items.length <= ITEMS_MAX + PAGE_ITEMS) {
            this.items = [...page.items.slice(0, joint), ...this.items];
        } else {
            Object.assign(this, {items: page.items, next: page.next});
        }
    }

    async load(cursor, take) {
        const {query} = this;
        let page = {items: [], next: cursor};
        let failure = "";
        this.isBusy = true;
        try {
            for (let i = 0; i === 0 || i < REQUESTS_MAX && page.next !== "" &&
                                       page.items.length < PAGE_ITEMS / 2; i++) {
                const part = shorten(await requestPage(query, page.next));
                page = {items: [...page.items, ...part.items], next: part.next};
            }
        } catch (error) {
            failure = error.message;
        }
        if (query === this.query) {
            this.failure = failure;
            if (failure === "") {
                take(page);
            }
            this.onChange();
            await sleep(PAUSE_MS);
        }
        this.isBusy = false;
        this.onChange();
    }
}
