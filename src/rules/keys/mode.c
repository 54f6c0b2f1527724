#include "rules/keys/mode.h"

#include "entity/network.h"
#include "entity/network_frontend.h"
#include "rules/keys/config_key.h"
#include "rules/keys/idle_timeout.h"
#include "rules/keys/keep_connections.h"
#include "rules/keys/source.h"
#include "rules/port.h"
#include "rules/port_backends.h"
#include "rules/text.h"

#include <sys/param.h>

#define DIRECT MODE_KEY "=direct"

/* A position in a valid list of ports. */
struct port_cursor {
    const char *rest;
    unsigned next;
    unsigned n_left; /* In the range of NEXT. */
};

/* False: the list has ended. */
static bool has_next(struct port_cursor *cursor)
{
    struct port_range range;

    if (cursor->n_left == 0 && port_list_next(&cursor->rest, &range)) {
        cursor->next = range.first;
        cursor->n_left = (unsigned)port_range_size(&range);
    }
    return cursor->n_left > 0;
}

/* True: both lists have the same ports in the same order, however their ranges are cut. */
static bool are_same_ports(const char *left, const char *right)
{
    struct port_cursor a = {.rest = left};
    struct port_cursor b = {.rest = right};

    while (has_next(&a) && has_next(&b) && a.next == b.next) {
        unsigned n = MIN(a.n_left, b.n_left);

        a.next += n;
        a.n_left -= n;
        b.next += n;
        b.n_left -= n;
    }
    return !has_next(&a) && !has_next(&b);
}

static int check_source(const struct string_map *config, struct error *error)
{
    struct source_keys keys = source_read(string_map_get_or_empty(config, SOURCE_KEY),
                                          string_map_get_or_empty(config, SOURCE_PRESERVE_KEY));
    const char *key = keys.is_set ? SOURCE_KEY : SOURCE_PRESERVE_KEY;

    if (keys.is_set ? keys.source == SOURCE_CLIENT : !keys.hides_client) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_INVALID,
              "With " DIRECT ", backends always see the client's address. Unset %s", key);
    return error_in_field(error, "config.%s", key);
}

static int check_port(const struct network_load_balancer *lb, size_t index, struct error *error)
{
    const struct network_load_balancer_port *port = &lb->ports[index];

    if (strcmp(port->protocol, "tcp") != 0) {
        error_set(error, ERROR_INVALID,
                  DIRECT " serves only TCP, because it would lose fragments of UDP. Put the UDP "
                         "port %s on another listen address, or set " MODE_KEY "=nat for all ports",
                  TEXT_QUOTED(port->listen_port));
        return error_in_field(error, "ports[%zu].protocol", index);
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        const struct network_load_balancer_backend *backend = &lb->backends[i];

        if (backend->target_port[0] != '\0' &&
            !are_same_ports(backend->target_port, port->listen_port) &&
            load_balancer_port_leads_to(port, backend->name)) {
            error_set(error, ERROR_INVALID,
                      DIRECT " changes no port, but backend %s has the target port %s for the "
                             "listen port %s. Let it listen on the listen port",
                      TEXT_QUOTED(backend->name), TEXT_QUOTED(backend->target_port),
                      TEXT_QUOTED(port->listen_port));
            return error_in_field(error, "backends[%zu].target_port", i);
        }
    }
    return ERROR_NONE;
}

bool network_has_bgp(const struct network *network)
{
    return announce_is_bgp(string_map_get_or_empty(&network->config, ANNOUNCE_KEY));
}

int mode_check(const struct network_load_balancer *lb, struct error *error)
{
    int rv;

    if (!mode_is_direct(string_map_get_or_empty(&lb->frontend.config, MODE_KEY))) {
        return ERROR_NONE;
    }
    if (string_map_get_or_empty(&lb->frontend.config, IDLE_TIMEOUT_KEY)[0] != '\0') {
        error_set(error, ERROR_INVALID,
                  "With " DIRECT ", the nodes don't see what backends send, and so can't tell "
                  "whether a connection is idle. Unset " IDLE_TIMEOUT_KEY);
        return error_in_field(error, "config." IDLE_TIMEOUT_KEY);
    }
    if (config_is_false(string_map_get(&lb->frontend.config, KEEP_CONNECTIONS_KEY))) {
        error_set(error, ERROR_INVALID,
                  "With " DIRECT ", open connections always go on when the address moves. "
                  "Unset " KEEP_CONNECTIONS_KEY);
        return error_in_field(error, "config." KEEP_CONNECTIONS_KEY);
    }
    rv = check_source(&lb->frontend.config, error);
    for (size_t i = 0; rv == ERROR_NONE && i < lb->n_ports; i++) {
        rv = check_port(lb, i, error);
    }
    return rv;
}
