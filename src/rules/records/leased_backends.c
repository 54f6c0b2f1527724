#include "rules/records/leased_backends.h"

#include "entity/network_frontend.mapper.h"
#include "rules/port.h"
#include "rules/port_backends.h"
#include "rules/records/backend.h"

#include <string.h>

size_t leased_backends_count(const struct network_load_balancer *lb)
{
    size_t n = 0;

    for (size_t i = 0; i < lb->n_backends; i++) {
        n += lb->backends[i].ttl > 0;
    }
    return n;
}

/* Makes the names of the leased backends of LB, which may be NULL, keys of NAMES. False: no memory. */
static bool add_names(struct string_map *names, const struct network_load_balancer *lb,
                      struct arena *arena)
{
    for (size_t i = 0; lb != NULL && i < lb->n_backends; i++) {
        if (lb->backends[i].ttl > 0 && !string_map_set(names, arena, lb->backends[i].name, "")) {
            return false;
        }
    }
    return true;
}

static bool has(const struct string_map *names, const char *name)
{
    return string_map_get(names, name) != NULL;
}

int leased_backends_pass_over(const struct network_load_balancer *current,
                              struct network_load_balancer *lb, struct arena *arena,
                              const char **ret_first, struct error *error)
{
    struct string_map leased = {0};
    struct string_map passed = {0};

    *ret_first = NULL;
    if (!add_names(&leased, current, arena)) {
        return error_no_memory(error);
    }
    for (size_t i = lb->n_backends; i-- > 0;) {
        const struct network_load_balancer_backend *backend = &lb->backends[i];

        if (backend->ttl == 0 && !has(&leased, backend->name)) {
            continue;
        }
        *ret_first = backend->name;
        if (!string_map_set(&passed, arena, backend->name, "")) {
            return error_no_memory(error);
        }
    }
    return *ret_first == NULL ? ERROR_NONE : backend_remove(lb, &passed, arena, error);
}

/* -- Keeping --------------------------------------------------------------- */

/* Both of the next functions leave each leased backend at its place in the stored list, and give the
 * other places to the rest of the new list. So a write that changes nothing keeps the order. */

static bool keep_backends(const struct network_load_balancer *current,
                          struct network_load_balancer *lb, const struct string_map *leased,
                          struct arena *arena)
{
    struct network_load_balancer_backend *items =
        arena_calloc(arena, current->n_backends + lb->n_backends, sizeof *items);
    size_t next = 0;
    size_t n = 0;

    for (size_t i = 0; items != NULL && (i < current->n_backends || next < lb->n_backends); i++) {
        if (i < current->n_backends && current->backends[i].ttl > 0) {
            const struct network_load_balancer_backend *written =
                backend_find(lb, current->backends[i].name);

            items[n++] = written != NULL ? *written : current->backends[i];
            continue;
        }
        while (next < lb->n_backends && has(leased, lb->backends[next].name)) {
            next++;
        }
        if (next < lb->n_backends) {
            items[n++] = lb->backends[next++];
        }
    }
    lb->backends = items;
    lb->n_backends = n;
    return items != NULL;
}

static bool keep_in_port(const struct network_load_balancer_port *stored,
                         struct network_load_balancer_port *port, const struct string_map *leased,
                         struct arena *arena)
{
    const size_t n_stored = stored->n_target_backend;
    const size_t n_written = port->n_target_backend;
    const char **names = arena_calloc(arena, n_stored + n_written, sizeof *names);
    size_t next = 0;
    size_t n = 0;

    for (size_t i = 0; names != NULL && (i < n_stored || next < n_written); i++) {
        if (i < n_stored && has(leased, stored->target_backend[i])) {
            names[n++] = stored->target_backend[i];
            continue;
        }
        while (next < n_written && has(leased, port->target_backend[next])) {
            next++;
        }
        if (next < n_written) {
            names[n++] = port->target_backend[next++];
        }
    }
    port->target_backend = names;
    port->n_target_backend = n;
    return names != NULL;
}

/* The listen ports of a load balancer, each with the number of its port entry, from 1. */
struct port_owners {
    uint16_t tcp[UINT16_MAX + 1];
    uint16_t udp[UINT16_MAX + 1];
};

static uint16_t *owners_of(struct port_owners *owners,
                           const struct network_load_balancer_port *port)
{
    return strcmp(port->protocol, "tcp") == 0 ? owners->tcp : owners->udp;
}

/* NULL: no memory. */
static struct port_owners *find_owners(const struct network_load_balancer *lb, struct arena *arena)
{
    struct port_owners *owners = arena_calloc(arena, 1, sizeof *owners);
    struct port_range range;

    for (size_t i = 0; owners != NULL && i < lb->n_ports; i++) {
        uint16_t *numbers = owners_of(owners, &lb->ports[i]);

        for (const char *list = lb->ports[i].listen_port; port_list_next(&list, &range);) {
            for (unsigned port = range.first; port <= range.last; port++) {
                numbers[port] = (uint16_t)(i + 1);
            }
        }
    }
    return owners;
}

/* Adds the leased backends of STORED that PORT lacks. */
static bool add_to_port(const struct network_load_balancer_port *stored,
                        struct network_load_balancer_port *port, const struct string_map *leased,
                        struct arena *arena)
{
    const size_t n = port->n_target_backend;
    const char **names = arena_calloc(arena, n + stored->n_target_backend, sizeof *names);

    if (names == NULL) {
        return false;
    }
    port->target_backend = memcpy(names, port->target_backend, n * sizeof *names);
    for (size_t i = 0; i < stored->n_target_backend; i++) {
        const char *name = stored->target_backend[i];

        if (has(leased, name) && !load_balancer_port_leads_to(port, name)) {
            names[port->n_target_backend++] = name;
        }
    }
    return true;
}

/* Sets IS_FORMER, which has an item for each port entry of OWNERS, for those that have a listen port of
 * PORT. Its listen ports aren't validated yet, so it looks at no more of them than a valid entry has. */
static void find_former_entries(struct port_owners *owners,
                                const struct network_load_balancer_port *port, bool *is_former)
{
    uint16_t *numbers = owners_of(owners, port);
    const char *list = port->listen_port;
    struct port_range range;

    for (size_t n = 0; n < UINT16_MAX && port_list_next(&list, &range);
         n += port_range_size(&range)) {
        for (unsigned listen = range.first; listen <= range.last; listen++) {
            if (numbers[listen] != 0) {
                is_former[numbers[listen] - 1] = true;
                numbers[listen] = 0;
            }
        }
    }
}

static bool keep_in_ports(const struct network_load_balancer *current,
                          struct network_load_balancer *lb, const struct string_map *leased,
                          struct arena *arena,
                          const struct network_load_balancer_port **ret_unserved)
{
    struct network_load_balancer_port *ports = arena_calloc(arena, lb->n_ports, sizeof *ports);
    bool *is_former = arena_calloc(arena, current->n_ports, sizeof *is_former);
    struct port_owners *owners = find_owners(current, arena);
    bool ok = ports != NULL && is_former != NULL && owners != NULL;

    for (size_t i = 0; ok && i < lb->n_ports; i++) {
        bool is_new = true;

        ports[i] = lb->ports[i];
        find_former_entries(owners, &ports[i], is_former);
        for (size_t k = 0; ok && k < current->n_ports; k++) {
            if (is_former[k]) {
                ok = (is_new ? keep_in_port : add_to_port)(&current->ports[k], &ports[i], leased,
                                                           arena);
                is_new = is_former[k] = false;
            }
        }
        if (is_new && ports[i].n_target_backend == 0) {
            *ret_unserved = &ports[i];
        }
    }
    lb->ports = ports;
    return ok;
}

int leased_backends_keep(const struct network_load_balancer *current,
                         struct network_load_balancer *lb, struct arena *arena,
                         const struct network_load_balancer_port **ret_unserved,
                         struct error *error)
{
    struct string_map leased = {0};

    *ret_unserved = NULL;
    if (!add_names(&leased, current, arena)) {
        return error_no_memory(error);
    }
    return leased.n_pairs == 0 || (keep_backends(current, lb, &leased, arena) &&
                                   keep_in_ports(current, lb, &leased, arena, ret_unserved))
               ? ERROR_NONE
               : error_no_memory(error);
}

/* -- Comparing ------------------------------------------------------------- */

static int remove_leased(struct network_load_balancer *lb, struct arena *arena, struct error *error)
{
    struct string_map leased = {0};

    return add_names(&leased, lb, arena) ? backend_remove(lb, &leased, arena, error)
                                         : error_no_memory(error);
}

int leased_backends_compare_rest(const struct network_load_balancer *a,
                                 const struct network_load_balancer *b, struct arena *arena,
                                 bool *ret_are_equal, struct error *error)
{
    struct network_load_balancer rests[] = {*a, *b};
    int rv = remove_leased(&rests[0], arena, error);

    rv = rv != ERROR_NONE ? rv : remove_leased(&rests[1], arena, error);
    if (rv == ERROR_NONE) {
        *ret_are_equal = json_type_equal(&network_load_balancer_json, &rests[0], &rests[1]);
    }
    return rv;
}
