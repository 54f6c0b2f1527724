// The dialog that drains or enables a backend, or sets its weight. The write has the revision that
// the user saw in If-Match, so it never undoes somebody else's change.
import {portName} from "./addresses.js";
import {request, url} from "./api.js";
import {byId, h, render} from "./dom.js";
import {listText, sentence} from "./words.js";

const WEIGHT_MAX = 1000;

const ACTIONS = {
    drain: {
        title: name => `Drain ${name}?`,
        effect: "It gets no new connections. The open ones go on.",
        button: "Drain",
        fields: () => ({state: "drain"}),
        done: name => `${name} gets no new connections.`,
    },
    enable: {
        title: name => `Enable ${name}?`,
        effect: "It gets new connections again, unless it is offline.",
        button: "Enable",
        fields: () => ({state: "active"}),
        done: name => `${name} is enabled.`,
    },
    weight: {
        title: name => `Set the weight of ${name}`,
        effect: "The backends of a port share its new connections by their weights.",
        button: "Set weight",
        fields: form => ({weight: form.elements.weight.valueAsNumber}),
        done: (name, {weight}) => `${name} has the weight ${weight}.`,
    },
};

function write({project, network, name}, record, backendName, fields) {
    const backends = record.backends.map(
        backend => backend.name === backendName ? {...backend, ...fields} : backend);
    return request(url`/2.0/networks/${network}/load-balancers/${name}?project=${project}`, {
        method: "PATCH",
        headers: {"Content-Type": "application/json", "If-Match": `"${record.revision}"`},
        body: JSON.stringify({backends}),
    });
}

function explain({status, message}) {
    if (status === 412) {
        return "Somebody has changed this load balancer in the meantime, so your change wasn't " +
            "made. Close this dialog, and look at it again.";
    }
    // 503 means that it wasn't.
    const mayBeApplied = status === 0 || status >= 500 && status !== 503;
    return sentence(message) + (mayBeApplied ? " The change may have been made." : "");
}

// ACTIONNAME is a key of ACTIONS. ONDONE gets a sentence after the write.
export function openChange(actionName, entry, backend, onDone) {
    const dialog = byId("change");
    const action = ACTIONS[actionName];
    const {record} = entry;
    const lost = entry.ports.filter(({usable}) => actionName === "drain" && usable.length === 1 &&
                                                  usable[0] === backend.name);
    let isBusy = false;

    async function submit(event) {
        const form = event.target;
        const fields = action.fields(form);
        event.preventDefault();
        if (isBusy) {
            return;
        }
        isBusy = true;
        show("");
        const failure = await write(entry, record, backend.name, fields).then(() => "", explain);
        const isOpen = dialog.open && dialog.contains(form); // Else the user has gone on.
        isBusy = false;
        if (isOpen && failure !== "") {
            show(failure);
            return;
        }
        if (isOpen) {
            dialog.close();
        }
        onDone(failure || action.done(`${backend.name} of ${entry.name}`, fields));
    }

    function show(failure) {
        render(dialog, h("form", {onsubmit: submit},
            h("h2", {id: "change-title"}, action.title(backend.name)),
            h("p.muted", {}, `${backend.target_address}, a backend of ${entry.name} `,
                record.description !== "" && ["(", h("bdi", {}, record.description), ")"]),
            h("p", {}, action.effect),
            lost.length > 0 && h("p.fault.error", {},
                `It is the last usable backend of ${listText(lost.map(portName))}. ` +
                "New clients will be refused."),
            actionName === "weight" && h("label", {}, `Weight, 1 to ${WEIGHT_MAX}`,
                h("input", {name: "weight", type: "number", min: 1, max: WEIGHT_MAX, required: true,
                            value: backend.weight, onfocus: event => event.target.select()})),
            h("div", {role: "alert"}, failure !== "" && h("p.fault.error", {}, failure)),
            h("footer", {},
                h("button", {type: "button", onclick: () => dialog.close()}, "Cancel"),
                h(`button.${lost.length > 0 ? "danger" : "primary"}`,
                    {"type": "submit", "aria-disabled": isBusy && "true"}, action.button))));
    }

    render(dialog);
    show("");
    dialog.showModal();
}
