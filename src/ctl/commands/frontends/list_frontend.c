/* Columns for the ports and targets of load balancers and forwards. */
#include "ctl/commands/list.h"

#include "ctl/commands/frontends/backend_state.h"
#include "ctl/commands/record.h"

#include <string.h>

/* Items in a cell. A record can have a thousand. */
#define ITEMS_MAX 8

static void write_items(struct buffer *out, const json_t *items,
                        void (*write_item)(struct buffer *out, const json_t *item))
{
    const size_t n_items = json_array_size(items);

    for (size_t i = 0; i < n_items && i < ITEMS_MAX; i++) {
        buffer_append_string(out, i > 0 ? " " : "");
        write_item(out, json_array_get(items, i));
    }
    if (n_items > ITEMS_MAX) {
        buffer_printf(out, " and %zu more", n_items - ITEMS_MAX);
    }
}

void list_write_port(struct buffer *out, const json_t *port)
{
    buffer_printf(out, "%s:%s", member_text(port, "protocol"), member_text(port, "listen_port"));
}

void list_write_target(struct buffer *out, const json_t *target)
{
    const char *address = member_text(target, "target_address");
    const char *ports = member_text(target, "target_port");

    if (*ports == '\0') {
        buffer_append_string(out, address);
    } else {
        buffer_printf(out, strchr(address, ':') != NULL ? "[%s]:%s" : "%s:%s", address, ports);
    }
}

void list_write_listen_address(struct buffer *out, const json_t *record)
{
    buffer_append_string(out, member_text(record, "listen_address"));
}

void list_write_listen_ports(struct buffer *out, const json_t *record)
{
    write_items(out, json_object_get(record, "ports"), list_write_port);
}

static void write_backend(struct buffer *out, const json_t *backend)
{
    list_write_target(out, backend);
    backend_state_append(out, " (", backend, ")");
}

void list_write_backends(struct buffer *out, const json_t *lb)
{
    const json_t *backends = json_object_get(lb, "backends");
    size_t n_marked = 0;
    size_t n_backups = 0;

    write_items(out, backends, write_backend);
    for (size_t i = ITEMS_MAX; i < json_array_size(backends); i++) {
        const json_t *backend = json_array_get(backends, i);

        n_marked += backend_state_is_marked(backend);
        n_backups += member_flag(backend, "backup");
    }
    if (n_marked > 0) {
        buffer_printf(out, " (%zu %sdrained, disabled or weighted)", n_marked,
                      n_backups > 0 ? "backup, " : "");
    }
}

void list_write_port_targets(struct buffer *out, const json_t *forward)
{
    write_items(out, json_object_get(forward, "ports"), list_write_target);
}
