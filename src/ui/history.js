// The loaded part of /2.0/history, newest first. New changes are put in front of it.
import {request, sleep} from "./api.js";

export const ITEMS_MAX = 1000;
const PAGE_ITEMS = 50;
const EMPTY_PAGES_MAX = 20; // The daemon's search for one page is bounded, and may find nothing.
const PAUSE_MS = 1000;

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
            ...place.only && {by: "user"},
        }));
        if (query !== this.query) {
            Object.assign(this, {query, items: undefined, version: undefined, next: "",
                                 failure: "", wantsOlder: false});
        }
        if (this.isBusy) {
            return;
        }
        if (this.wantsOlder && this.next !== "") {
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
            for (let i = 0; i === 0 || i < EMPTY_PAGES_MAX && page.items.length === 0 && page.next;
                 i++) {
                page = await request(
                    `/2.0/history?${query}&cursor=${encodeURIComponent(page.next)}`);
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
