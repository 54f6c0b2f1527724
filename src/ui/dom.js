// Views describe elements with h(), and render() makes the document match. It changes only what
// differs, so the focus and a selection survive. A string always becomes a text node.

// TAG may have classes: "span.badge.error". Of the ATTRIBUTES, `key` identifies an element among
// its siblings, and those that begin with "on" are handlers. Attributes and CHILDREN that are false
// or undefined are left out.
export function h(tag, attributes, ...children) {
    const [name, ...classes] = tag.split(".");
    return {
        name,
        attributes: {...attributes, class: classes.length > 0 && classes.join(" ")},
        children: flatten(children),
    };
}

const isPresent = value => value !== false && value !== undefined;

function flatten(children) {
    return children.flat(Infinity).filter(isPresent)
        .map(child => typeof child === "object" ? child : String(child));
}

const descriptions = new WeakMap(); // What each node shows.

function identify(description, index) {
    if (typeof description === "string") {
        return `${index}`;
    }
    const {key} = description.attributes;
    return key === undefined ? `${index} ${description.name}` : `${description.name} ${key}`;
}

function setAttributes(element, before, after) {
    for (const name of Object.keys({...before, ...after})) {
        const value = after[name];
        if (name === "key" || value === before[name]) {
            continue;
        }
        if (name.startsWith("on")) {
            element[name] = value || null;
        } else if (isPresent(value)) {
            element.setAttribute(name, value === true ? "" : value);
        } else {
            element.removeAttribute(name);
        }
    }
}

function update(node, description) {
    const before = descriptions.get(node);
    if (typeof description !== "string") {
        setAttributes(node, before ? before.attributes : {}, description.attributes);
        setChildren(node, description.children);
    } else if (before !== description) {
        node.data = description;
    }
    descriptions.set(node, description);
}

function create(description) {
    return typeof description === "string" ? document.createTextNode("")
                                           : document.createElement(description.name);
}

function setChildren(parent, children) {
    const unused = new Map(
        Array.from(parent.childNodes, (node, i) => [identify(descriptions.get(node), i), node]));
    const nodes = children.map((description, i) => {
        const identity = identify(description, i);
        const node = unused.get(identity) || create(description);
        unused.delete(identity);
        update(node, description);
        return node;
    });
    unused.forEach(node => node.remove());
    let next = parent.firstChild;
    for (const node of nodes) {
        if (node === next) {
            next = next.nextSibling;
        } else {
            parent.insertBefore(node, next);
        }
    }
}

// Only this function may give children to PARENT.
export function render(parent, ...children) {
    const focused = document.activeElement;
    setChildren(parent, flatten(children));
    // An element loses the focus when it moves.
    if (focused !== document.activeElement && parent.contains(focused)) {
        focused.focus({preventScroll: true});
    }
}

export const byId = id => document.getElementById(id);
