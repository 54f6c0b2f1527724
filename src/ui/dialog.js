// The dialog that asks before a write, and shows its failure.
import {byId, h, render} from "./dom.js";
import {sentence} from "./words.js";

const SCHEMA_WARNING = "This change updates the schema. No node can return to the previous " +
    "release afterwards. Press the button again to make the change.";

// Returns the text for the RequestError of a write. SUBJECT is what it had a condition on.
export function explain({status, message}, subject) {
    if (status === 412) {
        return `Somebody has changed ${subject} in the meantime, so your change wasn't made. ` +
            "Close this dialog, and look at it again.";
    }
    // 503 means that it wasn't.
    const mayBeApplied = status === 0 || status >= 500 && status !== 503;
    return sentence(message) + (mayBeApplied ? " The change may have been made." : "");
}

// BODY describes elements. WARNS is false, or the promise of a warning or of false. WRITE gets the
// form's elements and the headers of its requests. It returns a sentence as `done` or as `failure`,
// and the `status` of a failure that has changed nothing. ONDONE gets the sentence if the dialog
// can't show it.
export function openDialog({title, body, warns, button, write}, onDone) {
    const dialog = byId("change");
    let isBusy = false;
    let keepsSchema = true; // Until the user has seen SCHEMA_WARNING.
    let warning; // Undefined until it is known.

    async function submit(event) {
        event.preventDefault();
        if (isBusy) {
            return;
        }
        isBusy = true;
        show("");
        const seen = warning || false;
        await warned;
        if (warning !== seen || !isShown()) {
            isBusy = false; // The user must read the warning first, or has cancelled.
            refresh();
            return;
        }
        const {done, failure, status} = await write(form.elements, {
            "Content-Type": "application/json", ...keepsSchema && {"Lbstate-Keep-Schema": "1"}});
        const isOpen = isShown();
        isBusy = false;
        if (isOpen && status === 428) {
            keepsSchema = false;
            warning = warning ? `${warning} ${SCHEMA_WARNING}` : SCHEMA_WARNING;
            show("");
            return;
        }
        if (isOpen && failure) {
            show(failure);
            return;
        }
        if (isOpen) {
            dialog.close();
        }
        onDone(failure || done);
    }

    function show(failure) {
        render(dialog, h("form", {onsubmit: submit},
            h("h2", {id: "change-title"}, title),
            body,
            h("div", {"aria-live": "polite", "aria-busy": warning === undefined && "true"},
                warning && h("p.fault.error", {}, warning)),
            h("div", {role: "alert"}, failure !== "" && h("p.fault.error", {}, failure)),
            h("footer", {},
                h("button", {type: "button", onclick: () => dialog.close()}, "Cancel"),
                h(`button.${warning ? "danger" : "primary"}`,
                    {"type": "submit", "aria-disabled": isBusy && "true"}, button))));
    }

    render(dialog);
    show("");
    dialog.showModal();
    const form = dialog.firstChild;
    const isShown = () => dialog.open && dialog.contains(form); // Else the user has gone on.
    const refresh = () => isShown() && show("");
    const warned = Promise.resolve(warns)
        .catch(error => `It is unknown whether each port stays served: ${sentence(error.message)}`)
        .then(text => {
            warning = text;
            refresh();
        });
}
