// What the user looks at. It is in the URL's fragment, so links and the back button work.

const VIEWS = ["hosts", "history"]; // Besides the addresses.

export function currentPlace() {
    const parameters = new URLSearchParams(location.hash.slice(1));
    return {
        view: VIEWS.find(view => view === parameters.get("view")) || "",
        filter: parameters.get("filter") || "",
        only: parameters.has("only"), // Only problems, or only users' changes.
        page: Math.max(0, parseInt(parameters.get("page"), 10) || 0),
        record: parameters.get("record") || "", // The key of an address whose history is shown.
        problems: parameters.has("problems"), // The history shows only problems.
        since: parameters.get("since") || "", // Where the history begins: see startOf().
    };
}

const UNIT_MS = {s: 1000, m: 60e3, h: 3600e3, d: 86400e3};

// SINCE is an age such as "12h", or a time such as "2027-01-04T22:00". Returns that time in
// milliseconds since 1970; 0 for any other text.
export function startOf(since) {
    const [, number, unit] = /^(\d+)([smhd])$/.exec(since) || [];
    return unit ? Date.now() - number * UNIT_MS[unit]
                : /^\d{4}-/.test(since) && Date.parse(since) || 0;
}

export function link(place) {
    return "#" + new URLSearchParams(Object.entries(place).filter(([, value]) => value));
}

// Returns a link to the addresses that have all WORDS.
export const linkToAddresses = (...words) => link({filter: words.map(w => `"${w}"`).join(" ")});

export const linkToHost = address => link({view: "hosts", filter: `"${address}"`});
