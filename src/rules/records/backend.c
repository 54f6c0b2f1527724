#include "rules/records/backend.h"

#include "base/crc32.h"
#include "base/json_writer.h"
#include "entity/network_frontend.mapper.h"
#include "rules/port.h"
#include "rules/port_backends.h"
#include "rules/records/frontend.h"
#include "rules/records/load_balancer.h"
#include "rules/text.h"

#include <assert.h>
#include <string.h>

bool backend_write_renews(const struct backend_write *write)
{
    return !write->is_patch && write->body.backend.ttl > 0;
}

struct network_load_balancer_backend *backend_find(const struct network_load_balancer *lb,
                                                   const char *name)
{
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (strcmp(lb->backends[i].name, name) == 0) {
            return &lb->backends[i];
        }
    }
    return NULL;
}

int backend_show(const struct network_load_balancer *lb,
                 const struct network_load_balancer_backend *backend, struct arena *arena,
                 struct backend_resource *ret_resource, struct error *error)
{
    struct backend_resource resource = {.backend = *backend};
    struct buffer text = {0};
    struct json_writer w;
    bool ok;

    resource.ports = arena_calloc(arena, lb->n_ports, sizeof *resource.ports);
    ok = resource.ports != NULL;
    for (size_t i = 0; ok && i < lb->n_ports; i++) {
        const struct network_load_balancer_port *port = &lb->ports[i];

        if (load_balancer_port_leads_to(port, backend->name)) {
            const char *name = arena_printf(arena, "%s:%s", port->protocol, port->listen_port);

            resource.ports[resource.n_ports++] = name;
            ok = name != NULL;
        }
    }
    json_writer_init(&w, &text, false);
    backend_resource_v2_0_to_json(&w, &resource);
    ok = ok && !buffer_failed(&text);
    resource.revision = (int64_t)crc32_add(0, text.data, text.size) + 1;
    buffer_close(&text);
    if (!ok) {
        return error_no_memory(error);
    }
    *ret_resource = resource;
    return ERROR_NONE;
}

/* Returns a copy of the N ITEMS of SIZE bytes, with room for one more. NULL: no memory. */
static void *copy_items(const void *items, size_t n, size_t size, struct arena *arena)
{
    void *copy = arena_calloc(arena, n + 1, size);

    return copy != NULL && n > 0 ? memcpy(copy, items, n * size) : copy;
}

/* Gives LB lists of its own. Those of backends have room for one more. False: no memory. */
static bool copy_lists(struct network_load_balancer *lb, struct arena *arena)
{
    struct string_map *config = &lb->frontend.config;
    const struct string_map stored = *config;
    bool ok;

    lb->backends = copy_items(lb->backends, lb->n_backends, sizeof *lb->backends, arena);
    lb->ports = copy_items(lb->ports, lb->n_ports, sizeof *lb->ports, arena);
    ok = lb->backends != NULL && lb->ports != NULL && string_map_copy(config, arena, &stored);
    for (size_t i = 0; ok && i < lb->n_ports; i++) {
        struct network_load_balancer_port *port = &lb->ports[i];

        port->target_backend = copy_items(port->target_backend, port->n_target_backend,
                                          sizeof *port->target_backend, arena);
        ok = port->target_backend != NULL;
    }
    return ok;
}

/* True: TEXT is the protocol of PORT, a colon, and all its listen ports or one of them. */
static bool names_port(const char *text, const struct network_load_balancer_port *port)
{
    const size_t size = strlen(port->protocol);
    const char *list = port->listen_port;
    struct port_range named;
    struct port_range range;

    if (strncmp(text, port->protocol, size) != 0 || text[size] != ':') {
        return false;
    }
    text += size + 1;
    if (strcmp(text, list) == 0) {
        return true;
    }
    if (!port_list_next(&text, &named) || *text != '\0') {
        return false;
    }
    while (port_list_next(&list, &range)) {
        if (range.first <= named.first && named.last <= range.last) {
            return true;
        }
    }
    return false;
}

/* Sets JOINS, which has an item for each port entry of LB, for those that BODY names. */
static int find_ports(const struct network_load_balancer *lb, const struct backend_resource *body,
                      bool *joins, struct error *error)
{
    if (body->n_ports > FRONTEND_PORTS_MAX) {
        error_set(error, ERROR_INVALID, "ports: expected at most %d, found %zu", FRONTEND_PORTS_MAX,
                  body->n_ports);
        return error_in_field(error, "ports");
    }
    for (size_t i = 0; i < body->n_ports; i++) {
        size_t k = 0;

        while (k < lb->n_ports && !names_port(body->ports[i], &lb->ports[k])) {
            k++;
        }
        if (k == lb->n_ports) {
            error_set(error, ERROR_INVALID,
                      "ports[%zu]: expected a port of the load balancer, in the form \"tcp:80\", "
                      "found %s",
                      i, TEXT_QUOTED(body->ports[i]));
            return error_in_field(error, "ports[%zu]", i);
        }
        joins[k] = true;
    }
    return ERROR_NONE;
}

static void leave_port(struct network_load_balancer_port *port, const char *name)
{
    size_t n = 0;

    for (size_t i = 0; i < port->n_target_backend; i++) {
        if (strcmp(port->target_backend[i], name) != 0) {
            port->target_backend[n++] = port->target_backend[i];
        }
    }
    port->n_target_backend = n;
}

/* Puts the backend of BODY into the ports that BODY names, or into all, and into no other. */
static int set_ports(struct network_load_balancer *lb, const struct backend_resource *body,
                     bool joins_all, struct arena *arena, struct error *error)
{
    const char *name = body->backend.name;
    bool *joins = arena_calloc(arena, lb->n_ports, sizeof *joins);
    int rv = joins == NULL ? error_no_memory(error) : find_ports(lb, body, joins, error);

    for (size_t i = 0; joins != NULL && rv == ERROR_NONE && i < lb->n_ports; i++) {
        struct network_load_balancer_port *port = &lb->ports[i];

        if (!joins_all && !joins[i]) {
            leave_port(port, name);
        } else if (!load_balancer_port_leads_to(port, name)) {
            port->target_backend[port->n_target_backend++] = name;
        }
    }
    return rv;
}

/* Gives BACKEND the fields of WRITE. */
static int merge(struct network_load_balancer_backend *backend, const struct backend_write *write,
                 struct arena *arena, struct error *error)
{
    const struct json_change change = {.type = &backend_resource_v2_0_json,
                                       .object = &write->body,
                                       .given = write->given,
                                       .is_patch = write->is_patch};
    struct backend_resource merged = {.backend = *backend};
    int rv = json_type_merge(&backend_resource_json, &change, arena, &merged, error);

    merged.backend.registered_by = backend->registered_by;
    *backend = merged.backend;
    return rv;
}

int backend_put(struct network_load_balancer *lb, const struct backend_write *write,
                struct arena *arena, struct error *error)
{
    const struct network_load_balancer current = *lb;
    const char *name = write->body.backend.name;
    const struct network_load_balancer_backend *old = backend_find(&current, name);
    const bool has_ports = json_type_has(&backend_resource_v2_0_json, write->given, "ports");
    struct network_load_balancer_backend *backend;
    int rv;

    assert(old != NULL || !write->is_patch);
    if (!copy_lists(lb, arena)) {
        return error_no_memory(error);
    }
    backend = &lb->backends[old != NULL ? (size_t)(old - current.backends) : lb->n_backends++];
    backend->name = name;
    rv = merge(backend, write, arena, error);
    if (old != NULL && backend_write_renews(write)) {
        backend->weight = old->weight;
        backend->state = old->state;
        backend->backup = old->backup;
    } else if (rv == ERROR_NONE && (old == NULL || has_ports)) {
        rv = set_ports(lb, &write->body, !has_ports, arena, error);
    }
    return rv != ERROR_NONE ? rv : load_balancer_normalise(&current, lb, arena, error);
}

int backend_remove(struct network_load_balancer *lb, const struct string_map *names,
                   struct arena *arena, struct error *error)
{
    size_t n = 0;

    if (!copy_lists(lb, arena)) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        if (string_map_get(names, lb->backends[i].name) == NULL) {
            lb->backends[n++] = lb->backends[i];
        }
    }
    lb->n_backends = n;
    for (size_t i = 0; i < lb->n_ports; i++) {
        struct network_load_balancer_port *port = &lb->ports[i];

        n = 0;
        for (size_t k = 0; k < port->n_target_backend; k++) {
            if (string_map_get(names, port->target_backend[k]) == NULL) {
                port->target_backend[n++] = port->target_backend[k];
            }
        }
        port->n_target_backend = n;
    }
    return ERROR_NONE;
}
