// Drains or enables a backend, or sets its weight. The write has the revision that the user saw in
// If-Match, so it never undoes somebody else's change.
import {request, url} from "./api.js";
import {explain, openDialog} from "./dialog.js";
import {h} from "./dom.js";
import {portsLostWithBackend} from "./ports.js";
import {listText, portName} from "./words.js";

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
        fields: inputs => ({weight: inputs.weight.valueAsNumber}),
        done: (name, {weight}) => `${name} has the weight ${weight}.`,
    },
};

function patch({project, network, name}, record, backendName, fields, headers) {
    const backends = record.backends.map(
        backend => backend.name === backendName ? {...backend, ...fields} : backend);
    return request(url`/2.0/networks/${network}/load-balancers/${name}?project=${project}`, {
        method: "PATCH",
        headers: {...headers, "If-Match": `"${record.revision}"`},
        body: JSON.stringify({backends}),
    });
}

// ACTIONNAME is a key of ACTIONS. ONDONE gets a sentence after the write.
export function changeBackend(actionName, entry, backend, onDone) {
    const action = ACTIONS[actionName];
    const {record} = entry;
    openDialog({
        title: action.title(backend.name),
        body: [
            h("p.muted", {}, `${backend.target_address}, a backend of ${entry.name} `,
                record.description !== "" && ["(", h("bdi", {}, record.description), ")"]),
            h("p", {}, action.effect),
            actionName === "weight" && h("label", {}, `Weight, 1 to ${WEIGHT_MAX}`,
                h("input", {name: "weight", type: "number", min: 1, max: WEIGHT_MAX, required: true,
                            value: backend.weight, onfocus: event => event.target.select()})),
        ],
        warns: actionName === "drain" && portsLostWithBackend(entry, backend.name).then(
            lost => lost.length > 0 && `It is the last usable backend of ${
                listText(lost.map(({port}) => portName(port)))}. New clients will be refused.`),
        button: action.button,
        write: (inputs, headers) => {
            const fields = action.fields(inputs);
            return patch(entry, record, backend.name, fields, headers).then(
                () => ({done: action.done(`${backend.name} of ${entry.name}`, fields)}),
                error => ({failure: explain(error, "this load balancer"), status: error.status}));
        },
    }, onDone);
}
