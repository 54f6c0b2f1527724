#include "rules/traffic/health.h"

#include "rules/ip.h"
#include "rules/keys/check.h"
#include "rules/port.h"

#include <stdlib.h>
#include <string.h>

/* A set of ports has one bit for each port, in words of 64 bits. */
#define PORT_WORDS (65536 / 64)

/* The ports of one backend, protocol and check. */
struct port_sets {
    uint64_t written[PORT_WORDS];
    uint64_t online[PORT_WORDS];
    uint64_t offline[PORT_WORDS];
    uint64_t other_role[PORT_WORDS]; /* These are offline, too. */
};

const char *backend_health_word(const struct backend_health *health)
{
    if (health->n_all == 0) {
        return "unchecked";
    }
    if (health->n_offline > 0) {
        return health->n_offline >= health->n_all ? "offline" : "degraded";
    }
    return health->n_online + health->n_other_role >= health->n_all ? "online" : "unknown";
}

bool backend_health_has_failed(const char *word)
{
    return strcmp(word, "offline") == 0 || strcmp(word, "degraded") == 0;
}

bool backend_health_is_other_role(const struct backend_health *health)
{
    return health->n_all > 0 && health->n_offline == 0 && health->n_other_role >= health->n_all;
}

static bool has_port(const uint64_t set[PORT_WORDS], unsigned port)
{
    return set[port / 64] >> port % 64 & 1;
}

static size_t count_bits(uint64_t word)
{
    return (size_t)__builtin_popcountll(word);
}

static void add_ports(uint64_t set[PORT_WORDS], uint16_t first, uint16_t last)
{
    for (unsigned port = first; port <= last;) {
        bool is_word = port % 64 == 0 && port + 63 <= last;

        set[port / 64] |= is_word ? UINT64_MAX : UINT64_C(1) << port % 64;
        port += is_word ? 64 : 1;
    }
}

/* Addresses are compared by value, because IPv6 has many spellings. OWN are the keys of the port
 * entry, or NULL. */
static void add_health(struct port_sets *sets, const struct traffic_health *health,
                       const char *address, const char *protocol, const struct check_keys *own)
{
    struct ip wanted;

    if (!ip_parse(address, &wanted)) {
        return;
    }
    for (size_t i = 0; i < health->n_targets; i++) {
        const struct traffic_target *target = &health->targets[i];
        struct ip ip;

        if (target->listen_port == (own == NULL ? 0 : own->listen_port) &&
            strcmp(target->protocol, protocol) == 0 && ip_parse(target->address, &ip) &&
            ip_compare(&ip, &wanted) == 0) {
            add_ports(target->status == HEALTH_ONLINE ? sets->online : sets->offline,
                      (uint16_t)target->port, (uint16_t)target->last_port);
            if (target->other_role) {
                add_ports(sets->other_role, (uint16_t)target->port, (uint16_t)target->last_port);
            }
        }
    }
}

static const char *status_of(const struct port_sets *sets, unsigned port)
{
    if (has_port(sets->offline, port)) {
        return "offline";
    }
    return has_port(sets->online, port) ? "online" : "unknown";
}

/* Writes each port of LIST (comma-separated ranges) that wasn't written yet.
 * Returns false if it would write more than *N_LEFT ports. */
static bool write_ports(struct json_writer *w, const char *protocol, const char *list,
                        const struct check_keys *own, struct port_sets *sets, size_t *n_left)
{
    struct port_range range;

    while (port_list_next(&list, &range)) {
        for (unsigned port = range.first; port <= range.last; port++) {
            if (has_port(sets->written, port)) {
                continue;
            }
            sets->written[port / 64] |= UINT64_C(1) << port % 64;
            if ((*n_left)-- == 0) {
                return false;
            }
            json_write_object_begin(w);
            json_write_member(w, "protocol", protocol);
            json_write_integer_member(w, "port", port);
            json_write_member(w, "status", status_of(sets, port));
            if (has_port(sets->other_role, port)) {
                json_write_bool_member(w, "other_role", true);
            }
            if (own != NULL) {
                json_write_integer_member(w, "listen_port", own->listen_port);
            }
            json_write_object_end(w);
        }
    }
    return true;
}

/* Adds the ports of LIST (comma-separated ranges) to TALLY, by their state in SETS. */
static void count_ports(struct backend_health *tally, const struct port_sets *sets,
                        const char *list)
{
    uint64_t listed[PORT_WORDS] = {0};
    struct port_range range;

    while (port_list_next(&list, &range)) {
        add_ports(listed, range.first, range.last);
    }
    for (size_t i = 0; i < PORT_WORDS; i++) {
        if (listed[i] != 0) {
            const uint64_t offline = listed[i] & sets->offline[i];

            tally->n_all += count_bits(listed[i]);
            tally->n_online += count_bits(listed[i] & sets->online[i] & ~offline);
            tally->n_offline += count_bits(offline & ~sets->other_role[i]);
            tally->n_other_role += count_bits(offline & sets->other_role[i]);
        }
    }
}

struct backend_health backend_health_count(const struct network_load_balancer *lb,
                                           const struct check_config *checks,
                                           const struct network_load_balancer_backend *backend,
                                           const struct traffic_health *health)
{
    struct backend_health tally = {0};

    for (size_t i = 0; i < lb->n_ports; i++) {
        const struct network_load_balancer_port *port = &lb->ports[i];
        const struct check_keys *own =
            check_config_find(checks, port->protocol, port->listen_port, NULL);

        if (check_config_is_on(checks, own) && load_balancer_port_leads_to(port, backend->name)) {
            struct port_sets sets = {0};

            add_health(&sets, health, backend->target_address, port->protocol, own);
            count_ports(&tally, &sets,
                        backend->target_port[0] == '\0' ? port->listen_port : backend->target_port);
        }
    }
    return tally;
}

bool backend_fails_all_checks(const struct network_load_balancer *lb,
                              const struct network_load_balancer_backend *backend,
                              const struct traffic_health *health)
{
    struct backend_health tally;
    struct check_config checks;

    if (health->n_offline == 0) {
        return false;
    }
    check_config_of_map(&checks, &lb->frontend.config);
    tally = backend_health_count(lb, &checks, backend, health);
    return tally.n_all > 0 && tally.n_offline == tally.n_all;
}

/* A load balancer with its checks. */
struct listing {
    const struct network_load_balancer *lb;
    const struct traffic_health *health;
    struct check_config checks;
    const struct check_keys **own; /* For each port entry. NULL: none has keys of its own. */
    size_t n_left;                 /* Ports that may still be written. */
};

/* Writes the ports of BACKEND with PROTOCOL whose entries have the keys OWN. False: they are too
 * many. */
static bool write_check(struct json_writer *w, struct listing *l,
                        const struct network_load_balancer_backend *backend, const char *protocol,
                        const struct check_keys *own)
{
    struct port_sets sets = {0};

    if (!check_config_is_on(&l->checks, own)) {
        return true;
    }
    add_health(&sets, l->health, backend->target_address, protocol, own);
    for (size_t i = 0; i < l->lb->n_ports; i++) {
        const struct network_load_balancer_port *port = &l->lb->ports[i];
        /* Without target ports, the listen ports are the target ports. */
        const char *list =
            backend->target_port[0] == '\0' ? port->listen_port : backend->target_port;

        if ((l->own == NULL || l->own[i] == own) && strcmp(port->protocol, protocol) == 0 &&
            load_balancer_port_leads_to(port, backend->name) &&
            !write_ports(w, protocol, list, own, &sets, &l->n_left)) {
            return false;
        }
    }
    return true;
}

/* Writes the address and the ports of a backend. False: they are too many. */
static bool write_backend(struct json_writer *w, struct listing *l,
                          const struct network_load_balancer_backend *backend)
{
    bool fits;

    json_write_object_begin(w);
    json_write_member(w, "address", backend->target_address);
    json_write_key(w, "ports");
    json_write_array_begin(w);
    fits = write_check(w, l, backend, "tcp", NULL) && write_check(w, l, backend, "udp", NULL);
    for (size_t i = 0; fits && l->own != NULL && i < l->lb->n_ports; i++) {
        const struct network_load_balancer_port *port = &l->lb->ports[i];

        fits = l->own[i] == NULL || !load_balancer_port_leads_to(port, backend->name) ||
               write_check(w, l, backend, port->protocol, l->own[i]);
    }
    json_write_array_end(w);
    json_write_object_end(w);
    return fits;
}

static bool has_checks(const struct check_config *checks)
{
    bool is_on = check_config_is_on(checks, NULL);

    for (size_t i = 0; i < checks->n_ports; i++) {
        is_on |= check_config_is_on(checks, &checks->ports[i]);
    }
    return is_on;
}

int load_balancer_health_to_json(struct json_writer *w, const struct network_load_balancer *lb,
                                 const struct traffic_health *health, struct error *error)
{
    struct listing l = {.lb = lb, .health = health, .n_left = HEALTH_PORTS_MAX};
    bool fits = true;

    check_config_of_map(&l.checks, &lb->frontend.config);
    if (l.checks.n_ports > 0) {
        l.own = calloc(lb->n_ports + 1, sizeof(const struct check_keys *));
        if (l.own == NULL) {
            return error_no_memory(error);
        }
        for (size_t i = 0; i < lb->n_ports; i++) {
            l.own[i] =
                check_config_find(&l.checks, lb->ports[i].protocol, lb->ports[i].listen_port, NULL);
        }
    }
    json_write_object_begin(w);
    json_write_key(w, "backend_health");
    if (!has_checks(&l.checks)) {
        json_write_null(w);
    } else {
        json_write_object_begin(w);
        for (size_t i = 0; fits && i < lb->n_backends; i++) {
            json_write_key(w, lb->backends[i].name);
            fits = write_backend(w, &l, &lb->backends[i]);
        }
        json_write_object_end(w);
    }
    json_write_object_end(w);
    free(l.own);
    return fits ? ERROR_NONE
                : error_set(error, ERROR_TOO_LARGE,
                            "The backends of load balancer %s have more than %d ports in all, too "
                            "many for a list of their states",
                            lb->frontend.listen_address, HEALTH_PORTS_MAX);
}
