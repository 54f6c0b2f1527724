#include "ctl/commands/traffic/stored_health.h"

#include "base/xalloc.h"
#include "ctl/commands/frontends/endpoint.h"
#include "ctl/commands/frontends/port_list.h"
#include "ctl/io/text.h"
#include "rules/traffic/health.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CHECK_KEY "healthcheck"

/* The check of a port entry (doc/reference/health-checks.md). */
struct check {
    const struct inventory_entry *entry;
    const struct lbstate_load_balancer_port *port;
    long listen_port; /* That in the keys of its own; 0: it has none. */
    bool is_on;
    bool asks_role;
};

static bool has_port(const char *list, long number)
{
    for (struct port_span span; port_list_take(&list, &span);) {
        if (span.first <= number && number <= span.last) {
            return true;
        }
    }
    return false;
}

static long find_keyed_port(const struct lbstate_load_balancer *lb,
                            const struct lbstate_load_balancer_port *port)
{
    const size_t size = strlen(port->protocol);

    for (size_t i = 0; i < lb->n_config; i++) {
        const char *key = lb->config[i].key;

        if (strncmp(key, port->protocol, size) == 0 && key[size] == '.' &&
            strstr(key, "." CHECK_KEY) != NULL &&
            has_port(port->listen_port, strtol(key + size + 1, NULL, 10))) {
            return strtol(key + size + 1, NULL, 10);
        }
    }
    return 0;
}

/* Returns the value of the port's own key, or else of the general one. */
static const char *get_setting(const struct check *check, const char *key)
{
    const struct lbstate_load_balancer *lb = check->entry->lb;
    const char *value = "";
    char own[64];

    if (check->listen_port != 0) {
        snprintf(own, sizeof own, "%.3s.%ld.%s", check->port->protocol, check->listen_port, key);
        value = inventory_config(lb->config, lb->n_config, own);
    }
    return value[0] != '\0' ? value : inventory_config(lb->config, lb->n_config, key);
}

static struct check find_check(const struct inventory_entry *entry,
                               const struct lbstate_load_balancer_port *port)
{
    struct check check = {
        .entry = entry, .port = port, .listen_port = find_keyed_port(entry->lb, port)};
    const char *on = get_setting(&check, CHECK_KEY);

    check.is_on = on[0] != '\0' ? text_is_true(on)
                                : strcmp(get_setting(&check, "traffic.mode"), "direct") == 0;
    check.asks_role = text_is_true(get_setting(&check, CHECK_KEY ".role"));
    return check;
}

/* Without target ports, the listen ports are the target ports. */
static const char *target_ports(const struct check *check, const struct lbstate_backend *backend)
{
    return backend->target_port[0] != '\0' ? backend->target_port : check->port->listen_port;
}

static void add_span(struct backend_health *tally, const struct check *check,
                     const struct lbstate_backend *backend, struct port_span span)
{
    const struct inventory_entry *entry = check->entry;
    const struct lbstate_health *health = entry->is_outdated ? entry->offline : entry->health;

    tally->n_all += (size_t)(span.last - span.first + 1);
    for (size_t i = 0; health != NULL && i < health->n_targets; i++) {
        const struct lbstate_health_target *target = &health->targets[i];
        const int64_t n = MIN(span.last, target->last_port) - MAX(span.first, target->port) + 1;

        if (n <= 0 || target->listen_port != check->listen_port ||
            strcmp(target->protocol, check->port->protocol) != 0 ||
            !endpoint_is_same_address(target->address, backend->target_address)) {
            continue;
        }
        if (target->status == LBSTATE_HEALTH_STATUS_ONLINE) {
            tally->n_online += (size_t)n;
        } else if (target->other_role) {
            tally->n_other_role += (size_t)n;
        } else {
            tally->n_offline += (size_t)n;
        }
    }
}

static void add_backend(struct backend_health *tally, const struct check *check,
                        const struct lbstate_backend *backend)
{
    const char *list = target_ports(check, backend);

    for (struct port_span span; check->is_on && port_list_take(&list, &span);) {
        add_span(tally, check, backend, span);
    }
}

bool stored_health_leads_to(const struct lbstate_load_balancer_port *port,
                            const struct lbstate_backend *backend)
{
    for (size_t i = 0; i < port->n_target_backend; i++) {
        if (strcmp(port->target_backend[i], backend->name) == 0) {
            return true;
        }
    }
    return false;
}

const char *stored_health_of(const struct inventory_entry *entry,
                             const struct lbstate_backend *backend)
{
    /* A list of the offline targets doesn't tell who has a role. */
    bool is_rest_online = entry->has_all_offline;
    struct backend_health tally = {0};

    for (size_t i = 0; i < entry->lb->n_ports; i++) {
        if (stored_health_leads_to(&entry->lb->ports[i], backend)) {
            const struct check check = find_check(entry, &entry->lb->ports[i]);

            is_rest_online &= !(check.is_on && check.asks_role);
            add_backend(&tally, &check, backend);
        }
    }
    if (is_rest_online) {
        tally.n_online = tally.n_all;
    }
    return backend_health_is_other_role(&tally) ? "other role" : backend_health_word(&tally);
}

bool stored_health_is_drained(const struct inventory_entry *entry,
                              const struct lbstate_backend *backend)
{
    const struct lbstate_health *health = entry->health;

    /* An older report may be about an earlier drain. */
    if (health == NULL || health->record_revision < entry->states_revision) {
        return false;
    }
    for (size_t i = 0; i < health->n_drained; i++) {
        if (strcmp(health->drained[i], backend->name) == 0) {
            return true;
        }
    }
    return false;
}

const char *stored_health_state(const struct inventory_entry *entry,
                                const struct lbstate_backend *backend)
{
    if (backend->state == LBSTATE_BACKEND_STATE_ACTIVE) {
        return "active";
    }
    if (backend->state == LBSTATE_BACKEND_STATE_OFF) {
        return "disabled";
    }
    if (!entry->network->is_served) {
        return "drain";
    }
    return entry->holder == NULL || stored_health_is_drained(entry, backend) ? "drained"
                                                                             : "draining";
}

/* -- The rules of lbstated ------------------------------------------------- */

static void *allocate(struct arena *arena, size_t n, size_t size)
{
    return xalloc_check(arena_calloc(arena, n + 1, size));
}

/* Returns what the rules read of LB. The texts are borrowed. */
static struct network_load_balancer convert_record(const struct lbstate_load_balancer *lb,
                                                   struct arena *arena)
{
    struct network_load_balancer out = {.backends =
                                            allocate(arena, lb->n_backends, sizeof *out.backends),
                                        .n_backends = lb->n_backends,
                                        .ports = allocate(arena, lb->n_ports, sizeof *out.ports),
                                        .n_ports = lb->n_ports};

    for (size_t i = 0; i < lb->n_config; i++) {
        if (!string_map_set(&out.frontend.config, arena, lb->config[i].key, lb->config[i].value)) {
            xalloc_die();
        }
    }
    for (size_t i = 0; i < lb->n_backends; i++) {
        const struct lbstate_backend *backend = &lb->backends[i];

        out.backends[i] = (struct network_load_balancer_backend){
            .name = backend->name,
            .target_port = backend->target_port,
            .target_address = backend->target_address,
            .state =
                backend->state == LBSTATE_BACKEND_STATE_ACTIVE ? BACKEND_ACTIVE : BACKEND_DRAIN};
    }
    for (size_t i = 0; i < lb->n_ports; i++) {
        const struct lbstate_load_balancer_port *port = &lb->ports[i];

        out.ports[i] =
            (struct network_load_balancer_port){.protocol = port->protocol,
                                                .listen_port = port->listen_port,
                                                .target_backend = port->target_backend,
                                                .n_target_backend = port->n_target_backend};
    }
    return out;
}

/* The same for HEALTH, which may be NULL. */
static struct traffic_health convert_health(const struct lbstate_health *health,
                                            struct arena *arena)
{
    struct traffic_health out = {.n_targets = health != NULL ? health->n_targets : 0};

    out.targets = allocate(arena, out.n_targets, sizeof *out.targets);
    for (size_t i = 0; i < out.n_targets; i++) {
        const struct lbstate_health_target *target = &health->targets[i];

        out.targets[i] = (struct traffic_target){
            .address = target->address,
            .protocol = target->protocol,
            .port = target->port,
            .last_port = target->last_port,
            .status =
                target->status == LBSTATE_HEALTH_STATUS_ONLINE ? HEALTH_ONLINE : HEALTH_OFFLINE,
            .listen_port = target->listen_port,
            .other_role = target->other_role,
            .cause = target->cause};
    }
    return out;
}

static bool is_reported(const struct inventory_entry *entry)
{
    return entry->network->is_served && !entry->is_outdated;
}

/* True: an online target of ENTRY would be in its health. */
static bool stores_online(const struct inventory_entry *entry)
{
    struct arena arena = {0};
    const struct network_load_balancer lb = convert_record(entry->lb, &arena);
    const bool stores = is_reported(entry) && load_balancer_stores_online(&lb);

    arena_close(&arena);
    return stores;
}

size_t stored_health_count_awaited(const struct inventory_entry *entry,
                                   const struct lbstate_backend *backend)
{
    const bool needs_online = stores_online(entry);
    size_t n = 0;

    for (size_t i = 0; i < entry->lb->n_ports; i++) {
        const struct check check = find_check(entry, &entry->lb->ports[i]);
        const bool is_checked = check.is_on && stored_health_leads_to(check.port, backend);
        const char *list = target_ports(&check, backend);

        for (struct port_span span; is_checked && port_list_take(&list, &span);) {
            struct backend_health tally = {0};

            add_span(&tally, &check, backend, span);
            n += tally.n_offline > 0 ||
                 (needs_online && tally.n_online + tally.n_other_role < tally.n_all);
        }
    }
    return n;
}

struct port_verdict *stored_health_judge_ports(const struct inventory_entry *entry)
{
    struct arena arena = {0};
    const struct network_load_balancer lb = convert_record(entry->lb, &arena);
    const struct traffic_health health =
        convert_health(entry->is_outdated ? entry->offline : entry->health, &arena);
    struct port_verdict *verdicts = xcalloc(lb.n_ports + 1, sizeof *verdicts);
    struct error error;

    if (load_balancer_judge_ports(&lb, &health, is_reported(entry), verdicts, &error) !=
        ERROR_NONE) {
        xalloc_die();
    }
    arena_close(&arena);
    return verdicts;
}
