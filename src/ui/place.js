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
    };
}

export function link(place) {
    return "#" + new URLSearchParams(Object.entries(place).filter(([, value]) => value));
}

// Returns a link to the addresses that have all WORDS.
export const linkToAddresses = (...words) => link({filter: words.map(w => `"${w}"`).join(" ")});

export const linkToHost = address => link({view: "hosts", filter: `"${address}"`});
