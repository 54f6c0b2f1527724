/* The warnings about ports and backends. */
#include "ctl/advice.h"

#include "base/xalloc.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/io/format.h"
#include "ctl/warning.h"

#include <stdlib.h>
#include <string.h>

#define N_PORT_NUMBERS 65536
#define NAMED_MAX      8

/* Where the target port of a connection comes from. The user has named it only with TARGET_OWN. */
enum target_form {
    TARGET_LISTEN, /* The backend has none, and gets the listen port. */
    TARGET_SHARED, /* Its only one serves several listen ports. */
    TARGET_OWN,
    N_TARGET_FORMS
};

/* A backend, and how the ports use it. */
struct use {
    const char *name;
    const json_t *backend;
    const json_t *first_port; /* NULL: no port has it. */
    size_t n_ports;
    enum target_form form;
};

/* The ports and backends of a record, which may be NULL. */
struct layout {
    const json_t *record;
    const json_t *ports;
    struct use *uses; /* Sorted by name. Owned. */
    size_t n_uses;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct use *)a)->name, ((const struct use *)b)->name);
}

/* NAME may be NULL. */
static struct use *find_use(const struct layout *layout, const char *name)
{
    return name == NULL || layout->n_uses == 0
               ? NULL
               : bsearch(&(struct use){.name = name}, layout->uses, layout->n_uses,
                         sizeof *layout->uses, compare_names);
}

static size_t count_backends(const json_t *port)
{
    return json_array_size(json_object_get(port, "target_backend"));
}

/* Returns backend I of PORT; NULL: its name is unknown. */
static struct use *get_use(const struct layout *layout, const json_t *port, size_t i)
{
    return find_use(layout,
                    json_string_value(json_array_get(json_object_get(port, "target_backend"), i)));
}

static bool is_one_port(const char *list)
{
    return list[0] != '\0' && strpbrk(list, ",-") == NULL;
}

static void add_port_to_use(struct use *use, const json_t *port)
{
    const char *listen = member_text(port, "listen_port");

    if (use->n_ports++ == 0) {
        use->first_port = port;
    }
    if (is_one_port(member_text(use->backend, "target_port")) &&
        (!is_one_port(listen) ||
         !port_list_equal(listen, member_text(use->first_port, "listen_port")))) {
        use->form = TARGET_SHARED;
    }
}

static void layout_init(struct layout *layout, const json_t *record)
{
    const json_t *backends = json_object_get(record, "backends");
    const size_t n = json_array_size(backends);

    *layout = (struct layout){.record = record, .ports = json_object_get(record, "ports")};
    layout->uses = xcalloc(n, sizeof *layout->uses);
    for (; layout->n_uses < n; layout->n_uses++) {
        const json_t *backend = json_array_get(backends, layout->n_uses);

        layout->uses[layout->n_uses] = (struct use){
            .name = member_text(backend, "name"),
            .backend = backend,
            .form = member_is(backend, "target_port", "") ? TARGET_LISTEN : TARGET_OWN};
    }
    qsort(layout->uses, n, sizeof *layout->uses, compare_names);
    for (size_t i = 0; i < json_array_size(layout->ports); i++) {
        const json_t *port = json_array_get(layout->ports, i);

        for (size_t j = 0; j < count_backends(port); j++) {
            struct use *use = get_use(layout, port, j);

            if (use != NULL) {
                add_port_to_use(use, port);
            }
        }
    }
}

/* -- Parts without effect -------------------------------------------------- */

static void add_idle_backends(json_t *warnings, const struct layout *before,
                              const struct layout *now, enum advice_source source)
{
    /* A removed port has its own warning. */
    const bool has_lost_port = json_array_size(now->ports) < json_array_size(before->ports);
    struct warning_parts idle = {0};

    for (size_t i = 0; i < now->n_uses; i++) {
        const struct use *former =
            source == ADVICE_OF_COMMAND ? find_use(before, now->uses[i].name) : NULL;

        if (now->uses[i].n_ports == 0 &&
            (former == NULL || (former->n_ports > 0 && !has_lost_port))) {
            warning_note(&idle, now->uses[i].name);
        }
    }
    warning_add(warnings, "The backend", &idle, "belongs to no port, so it gets no connections",
                source == ADVICE_OF_FILE
                    ? "Name it in the target_backend of a port"
                    : "Name it in a new port with `lbctl lb port add`, or in the target_backend of "
                      "a port with `lbctl lb port set`. --port does that for a new backend");
}

static bool has_active_backend(const struct layout *layout, const json_t *port)
{
    for (size_t i = 0; i < count_backends(port); i++) {
        const struct use *use = get_use(layout, port, i);

        if (use == NULL || !(member_is(use->backend, "state", "drain") ||
                             member_is(use->backend, "state", "off"))) {
            return true;
        }
    }
    return false;
}

/* A command learns of inactive backends from closed_ports.h, which knows their health, too. */
static void add_idle_ports(json_t *warnings, const struct layout *before, const struct layout *now,
                           enum advice_source source)
{
    struct warning_parts empty = {0};
    struct warning_parts inactive = {0};

    for (size_t i = 0; i < json_array_size(now->ports); i++) {
        const json_t *port = json_array_get(now->ports, i);

        /* The port of a forward has an address instead. */
        if (json_object_get(port, "target_address") != NULL || has_active_backend(now, port)) {
            continue;
        }
        if (count_backends(port) == 0 &&
            (source != ADVICE_OF_COMMAND || !list_has(before->ports, port))) {
            warning_note(&empty, member_text(port, "listen_port"));
        } else if (source == ADVICE_OF_FILE) {
            warning_note(&inactive, member_text(port, "listen_port"));
        }
    }
    warning_add(warnings, "The port", &empty, "has no backend, so its clients get no answer",
                source == ADVICE_OF_FILE ? "Name one in its target_backend"
                                         : "Add one with `lbctl lb backend add NETWORK "
                                           "LISTEN_ADDRESS ADDRESS[:PORT]`");
    warning_add(warnings, "The port", &inactive,
                "has no active backend, so new clients are refused", "Give one the state active");
}

/* -- Removed parts --------------------------------------------------------- */

static void mark_ports(const json_t *ports, const char *protocol, bool mark,
                       bool marks[N_PORT_NUMBERS])
{
    for (size_t i = 0; i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);
        const char *list = member_text(port, "listen_port");
        struct port_span span;

        while (member_is(port, "protocol", protocol) && port_list_take(&list, &span)) {
            memset(marks + span.first, mark, (size_t)(span.last - span.first + 1));
        }
    }
}

/* Appends the listen ports of PROTOCOL that only BEFORE has, and counts their spans in *N_SPANS. */
static void append_removed(struct buffer *text, const struct layout *before,
                           const struct layout *now, const char *protocol, size_t *n_spans)
{
    bool is_removed[N_PORT_NUMBERS + 1] = {false}; /* The last one ends a span. */
    const bool *end = is_removed;
    const bool *first;

    mark_ports(before->ports, protocol, true, is_removed);
    mark_ports(now->ports, protocol, false, is_removed);
    while ((first = memchr(end, true, (size_t)(is_removed + N_PORT_NUMBERS - end))) != NULL) {
        end = first;
        while (*end) {
            end++;
        }
        if (++*n_spans > NAMED_MAX) {
            continue;
        }
        buffer_printf(text, "%s %s:%td", *n_spans == 1 ? "The change removes" : ",", protocol,
                      first - is_removed);
        if (end - first > 1) {
            buffer_printf(text, "-%td", end - 1 - is_removed);
        }
    }
}

static void add_removed_ports(json_t *warnings, const struct layout *before,
                              const struct layout *now)
{
    const char *fallback = member_text(json_object_get(now->record, "config"), "target_address");
    struct buffer text = {0};
    size_t n_spans = 0;

    if (port_list_has_same_entries(before->record, now->record)) {
        return;
    }
    append_removed(&text, before, now, "tcp", &n_spans);
    append_removed(&text, before, now, "udp", &n_spans);
    if (n_spans > NAMED_MAX) {
        buffer_printf(&text, " and %zu more", n_spans - NAMED_MAX);
    }
    if (n_spans > 0 && fallback[0] != '\0') {
        buffer_printf(&text, ". Those clients now go to the default target %s", fallback);
    } else if (n_spans > 0) {
        buffer_append_string(&text, json_array_size(now->ports) == 0
                                        ? ". No port is left, so all clients are now refused"
                                        : ". Clients are now refused there");
    }
    warning_add_text(warnings, &text);
}

/* An address stands for all its backends, so one word can remove several. */
static void add_removed_backends(json_t *warnings, const struct layout *before,
                                 const struct layout *now, enum advice_source source)
{
    struct buffer text = {0};
    size_t n_removed = 0;

    if (source != ADVICE_OF_COMMAND || before->n_uses < now->n_uses + 2) {
        return;
    }
    for (size_t i = 0; i < before->n_uses; i++) {
        if (find_use(now, before->uses[i].name) == NULL && ++n_removed <= NAMED_MAX) {
            buffer_printf(&text, "%s \"%s\"",
                          n_removed == 1 ? "The change removes the backends" : ",",
                          before->uses[i].name);
        }
    }
    if (n_removed > NAMED_MAX) {
        buffer_printf(&text, " and %zu more", n_removed - NAMED_MAX);
    }
    warning_add_text(warnings, &text);
}

/* -- Targets that the user hasn't named ------------------------------------ */

/* TARGET is a backend of PORT, or in a forward PORT itself. */
static const char *target_ports(const json_t *target, const json_t *port)
{
    return member_is(target, "target_port", "") ? member_text(port, "listen_port")
                                                : member_text(target, "target_port");
}

static void append_route(struct buffer *text, const struct use *use, const json_t *port)
{
    buffer_printf(text, "The backend \"%s\" gets %s:%s at its port %s", use->name,
                  member_text(port, "protocol"), member_text(port, "listen_port"),
                  target_ports(use->backend, port));
}

/* Returns one of SIBLINGS whose target ports for PORT have another form and value than those of USE. */
static const struct use *find_unlike(const struct use *const siblings[N_TARGET_FORMS],
                                     const struct use *use, const json_t *port)
{
    for (enum target_form form = 0; form < N_TARGET_FORMS; form++) {
        if (form != use->form && siblings[form] != NULL &&
            !port_list_equal(target_ports(siblings[form]->backend, port),
                             target_ports(use->backend, port))) {
            return siblings[form];
        }
    }
    return NULL;
}

/* Writes to the empty TEXT if a backend of PORT newly gets its clients at a doubtful target port. A
 * backup is often another kind of server, so it is no model for the others. */
static void write_doubtful_target(struct buffer *text, const struct layout *before,
                                  const struct layout *now, const json_t *port)
{
    const struct use *siblings[N_TARGET_FORMS] = {NULL};

    for (size_t i = count_backends(port); i-- > 0;) {
        const struct use *use = get_use(now, port, i);

        if (use != NULL && !member_flag(use->backend, "backup")) {
            siblings[use->form] = use;
        }
    }
    for (size_t i = 0; i < count_backends(port) && text->size == 0; i++) {
        const struct use *use = get_use(now, port, i);
        const struct use *former = use != NULL ? find_use(before, use->name) : NULL;
        const struct use *unlike;

        if (use == NULL || use->form == TARGET_OWN ||
            (former != NULL && former->form == use->form && former->n_ports >= use->n_ports)) {
            continue;
        }
        unlike = find_unlike(siblings, use, port);
        if (unlike != NULL) {
            append_route(text, use, port);
            buffer_printf(text, ", but \"%s\" at %s", unlike->name,
                          target_ports(unlike->backend, port));
        } else if (use->form == TARGET_SHARED && former != NULL && former->form == TARGET_OWN &&
                   former->n_ports > 0 &&
                   !port_list_equal(member_text(former->first_port, "listen_port"),
                                    member_text(port, "listen_port"))) {
            append_route(text, use, port);
            buffer_append_string(text, ", because it has no other");
        }
    }
}

/* Writes to the empty TEXT if PORT replaces FORMER, and takes a target along that has no ports. */
static void write_moved_target(struct buffer *text, const struct layout *now, const json_t *former,
                               const json_t *port)
{
    const char *old_list = member_text(former, "listen_port");
    const char *list = member_text(port, "listen_port");
    const char *name =
        member_is(port, "target_port", "") ? member_text(port, "target_address") : "";

    for (size_t i = 0; i < count_backends(port) && name[0] == '\0'; i++) {
        const struct use *use = get_use(now, port, i);

        name = use != NULL && use->form == TARGET_LISTEN ? use->name : "";
    }
    if (name[0] != '\0' && !port_list_equal(old_list, list)) {
        buffer_printf(
            text, "\"%s\" has no target port, so it now gets its clients at port %s instead of %s",
            name, list, old_list);
    }
}

/* Writes to the empty TEXT if a new backend has joined all ports, although they are separate services. */
static void write_joined_ports(struct buffer *text, const struct layout *before,
                               const struct layout *now)
{
    const json_t *backends = json_object_get(now->record, "backends");
    const struct use *added =
        find_use(now, member_text(json_array_get(backends, before->n_uses), "name"));
    const size_t n_ports = json_array_size(now->ports);

    if (added == NULL || added->n_ports != n_ports || now->n_uses != before->n_uses + 1) {
        return;
    }
    for (size_t i = 0; i < before->n_uses && text->size == 0; i++) {
        if (before->uses[i].n_ports > 0 && before->uses[i].n_ports < n_ports) {
            buffer_printf(text, "The backend \"%s\" has joined all %zu ports, unlike \"%s\"",
                          added->name, n_ports, before->uses[i].name);
        }
    }
}

static void add_unnamed_targets(json_t *warnings, const struct layout *before,
                                const struct layout *now, enum advice_source source)
{
    const size_t n_ports = json_array_size(now->ports);
    /* Only a command is known to keep the ports and the backends in their order. */
    const bool is_in_order =
        source == ADVICE_OF_COMMAND && json_array_size(before->ports) == n_ports;
    struct buffer text = {0};

    for (size_t i = 0; i < n_ports && text.size == 0; i++) {
        write_doubtful_target(&text, before, now, json_array_get(now->ports, i));
        if (text.size == 0 &&
            (is_in_order || (n_ports == 1 && json_array_size(before->ports) == 1))) {
            write_moved_target(&text, now, json_array_get(before->ports, i),
                               json_array_get(now->ports, i));
        }
    }
    if (text.size == 0 && is_in_order) {
        write_joined_ports(&text, before, now);
    }
    if (text.size > 0) {
        buffer_printf(&text, ". If that is wrong, %s",
                      source == ADVICE_OF_FILE ? "change its target_port"
                      : now->n_uses == 0       ? "use `lbctl forward port set`"
                                         : "use `lbctl lb backend set` or `lbctl lb port set`");
    }
    warning_add_text(warnings, &text);
}

void advice_add_ports(json_t *warnings, const json_t *before, const json_t *record,
                      enum advice_source source)
{
    struct layout former;
    struct layout now;

    layout_init(&former, before);
    layout_init(&now, record);
    add_removed_ports(warnings, &former, &now);
    add_removed_backends(warnings, &former, &now, source);
    add_idle_backends(warnings, &former, &now, source);
    add_idle_ports(warnings, &former, &now, source);
    add_unnamed_targets(warnings, &former, &now, source);
    free(former.uses);
    free(now.uses);
}
