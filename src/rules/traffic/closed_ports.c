#include "rules/traffic/closed_ports.h"

#include "base/compare.h"
#include "rules/keys/check.h"
#include "rules/port.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A port entry has no listen port twice. */
#define ENTRY_PORTS_MAX 65536

/* The result of one check. As in lbtrafficd, each range of a backend's target ports has one. */
struct check_result {
    struct ip address;
    bool is_udp;
    int64_t first;
    int64_t last;
    int64_t listen_port;
    const struct traffic_target *target;
};

/* One port entry, with the results of all checks. */
struct entry {
    const struct network_load_balancer_port *port;
    const struct check_result *results; /* Sorted. */
    size_t n_results;
    bool is_checked;
    bool starts_offline;
    uint16_t keyed_port; /* The listen port in its own keys; 0: it has none. */
};

/* Listen ports by their position in the list of the entry. */
struct positions {
    uint64_t words[ENTRY_PORTS_MAX / 64];
    size_t n;
};

/* Goes through the target ports of one backend. Valid with only the first three members. */
struct target_cursor {
    const char *rest;
    struct ip address;
    bool is_active;
    size_t begin; /* The positions of the listen ports that lead to the present range. */
    size_t end;
    enum target_eligibility use;
};

/* -- Results --------------------------------------------------------------- */

static int compare_results(const void *left, const void *right)
{
    const struct check_result *a = left;
    const struct check_result *b = right;
    int order = ip_compare(&a->address, &b->address);

    order = order != 0 ? order : COMPARE_NUMBERS(a->is_udp, b->is_udp);
    order = order != 0 ? order : COMPARE_NUMBERS(a->first, b->first);
    order = order != 0 ? order : COMPARE_NUMBERS(a->last, b->last);
    return order != 0 ? order : COMPARE_NUMBERS(a->listen_port, b->listen_port);
}

static bool is_udp(const char *protocol)
{
    return strcmp(protocol, "udp") == 0;
}

/* Returns the number of RESULTS. Addresses are compared by value, because IPv6 has many spellings. */
static size_t sort_results(const struct traffic_health *health, struct check_result *results)
{
    size_t n = 0;

    for (size_t i = 0; i < health->n_targets; i++) {
        const struct traffic_target *target = &health->targets[i];

        results[n] = (struct check_result){.is_udp = is_udp(target->protocol),
                                           .first = target->port,
                                           .last = target->last_port,
                                           .listen_port = target->listen_port,
                                           .target = target};
        n += ip_parse(target->address, &results[n].address);
    }
    qsort(results, n, sizeof *results, compare_results);
    return n;
}

/* A slow target is stored as offline, but gets the clients when no better one is left. */
static enum target_eligibility find_use(const struct entry *entry,
                                        const struct target_cursor *cursor,
                                        const struct port_range *range)
{
    const struct check_result key = {cursor->address,   is_udp(entry->port->protocol),
                                     range->first,      range->last,
                                     entry->keyed_port, NULL};
    const struct check_result *result =
        entry->is_checked
            ? bsearch(&key, entry->results, entry->n_results, sizeof key, compare_results)
            : NULL;
    struct target_facts facts = {.is_active = cursor->is_active,
                                 .starts_offline = entry->starts_offline};

    if (result != NULL) {
        const struct traffic_target *target = result->target;
        bool is_slow = target->cause != NULL && strcmp(target->cause, "slow") == 0;

        facts.status = target->status == HEALTH_ONLINE || is_slow ? CHECK_ONLINE : CHECK_OFFLINE;
        facts.has_other_role = target->other_role;
    }
    return target_eligibility_of(facts);
}

/* -- Listen ports and their targets ---------------------------------------- */

/* Without target ports, the listen ports are the target ports. */
static const char *target_ports(const struct network_load_balancer_port *port,
                                const struct network_load_balancer_backend *backend)
{
    return backend->target_port[0] != '\0' ? backend->target_port : port->listen_port;
}

/* False: the entry doesn't lead to BACKEND. */
static bool begin_targets(const struct entry *entry,
                          const struct network_load_balancer_backend *backend,
                          struct target_cursor *ret_cursor)
{
    *ret_cursor = (struct target_cursor){.rest = target_ports(entry->port, backend),
                                         .is_active = backend->state == BACKEND_ACTIVE};
    return load_balancer_port_leads_to(entry->port, backend->name) &&
           ip_parse(backend->target_address, &ret_cursor->address);
}

/* The n-th listen port leads to the n-th target port, and all lead to a single one. An inactive backend
 * takes one step. False: the list has ended. */
static bool next_target(const struct entry *entry, struct target_cursor *cursor)
{
    struct port_range range;

    if (cursor->end == ENTRY_PORTS_MAX || !port_list_next(&cursor->rest, &range)) {
        return false;
    }
    cursor->begin = cursor->end;
    cursor->end = *cursor->rest == '\0' || !cursor->is_active
                      ? ENTRY_PORTS_MAX
                      : MIN(cursor->begin + port_range_size(&range), ENTRY_PORTS_MAX);
    cursor->use = find_use(entry, cursor, &range);
    return true;
}

static void add_positions(struct positions *set, size_t begin, size_t end)
{
    while (begin < end) {
        size_t n_bits = MIN(64 - begin % 64, end - begin);
        uint64_t bits = UINT64_MAX >> (64 - n_bits) << begin % 64;

        set->n += (size_t)__builtin_popcountll(bits & ~set->words[begin / 64]);
        set->words[begin / 64] |= bits;
        begin += n_bits;
    }
}

static size_t count_ports(const char *list)
{
    size_t n = 0;

    for (struct port_range range; port_list_next(&list, &range);) {
        n += port_range_size(&range);
    }
    return MIN(n, ENTRY_PORTS_MAX);
}

static uint16_t port_at(const char *list, size_t position)
{
    struct port_range range = {0};

    while (port_list_next(&list, &range) && position >= port_range_size(&range)) {
        position -= port_range_size(&range);
    }
    return (uint16_t)(range.first + position);
}

/* SERVED lacks a listen port of the entry. */
static struct closed_port explain_first(const struct network_load_balancer *lb,
                                        const struct entry *entry, const struct positions *served)
{
    struct closed_port closed = {.is_udp = is_udp(entry->port->protocol)};
    size_t position = 0;

    while (served->words[position / 64] >> position % 64 & 1) {
        position++;
    }
    closed.number = port_at(entry->port->listen_port, position);
    for (size_t i = 0; i < lb->n_backends; i++) {
        struct target_cursor cursor;
        bool has_target = begin_targets(entry, &lb->backends[i], &cursor);

        while (has_target && cursor.end <= position) {
            has_target = next_target(entry, &cursor);
        }
        if (has_target) {
            closed_port_add_target(&closed, cursor.use);
        }
    }
    return closed;
}

static struct port_verdict judge_entry(const struct network_load_balancer *lb,
                                       const struct entry *entry)
{
    const size_t n = count_ports(entry->port->listen_port);
    struct positions served = {.n = 0};

    for (size_t i = 0; i < lb->n_backends && served.n < n; i++) {
        struct target_cursor cursor;
        bool is_target = begin_targets(entry, &lb->backends[i], &cursor);

        while (is_target && next_target(entry, &cursor)) {
            if (cursor.use == ELIGIBILITY_USABLE) {
                add_positions(&served, cursor.begin, MIN(cursor.end, n));
            }
        }
    }
    if (served.n == n) {
        return (struct port_verdict){0};
    }
    return (struct port_verdict){n - served.n, explain_first(lb, entry, &served)};
}

/* -- Interface ------------------------------------------------------------- */

bool load_balancer_stores_online(const struct network_load_balancer *lb)
{
    struct check_config checks;
    size_t n = 0;

    check_config_of_map(&checks, &lb->frontend.config);
    for (size_t i = 0; i < lb->n_ports && n <= HEALTH_STORED_CHECKS_MAX; i++) {
        const struct network_load_balancer_port *port = &lb->ports[i];
        bool is_on = check_config_is_on(
            &checks, check_config_find(&checks, port->protocol, port->listen_port, NULL));

        for (size_t j = 0; is_on && j < lb->n_backends && n <= HEALTH_STORED_CHECKS_MAX; j++) {
            const char *list = target_ports(port, &lb->backends[j]);
            bool is_target = load_balancer_port_leads_to(port, lb->backends[j].name);

            for (struct port_range range; is_target && port_list_next(&list, &range);) {
                n++;
            }
        }
    }
    return n <= HEALTH_STORED_CHECKS_MAX;
}

int load_balancer_judge_ports(const struct network_load_balancer *lb,
                              const struct traffic_health *health, bool is_reported,
                              struct port_verdict *verdicts, struct error *error)
{
    struct check_result *results = calloc(health->n_targets + 1, sizeof *results);
    const bool has_online = is_reported && load_balancer_stores_online(lb);
    struct entry entry = {.results = results};
    struct check_config checks;

    if (results == NULL) {
        return error_no_memory(error);
    }
    entry.n_results = sort_results(health, results);
    check_config_of_map(&checks, &lb->frontend.config);
    for (size_t i = 0; i < lb->n_ports; i++) {
        const struct network_load_balancer_port *port = &lb->ports[i];
        const struct check_keys *own =
            check_config_find(&checks, port->protocol, port->listen_port, NULL);

        entry.port = port;
        entry.is_checked = check_config_is_on(&checks, own);
        entry.starts_offline =
            entry.is_checked && has_online && check_config_read(&checks, own).starts_offline;
        entry.keyed_port = own == NULL ? 0 : own->listen_port;
        verdicts[i] = judge_entry(lb, &entry);
    }
    free(results);
    return ERROR_NONE;
}

enum finding_code closed_port_describe(const struct closed_port *port,
                                       struct finding_fields *ret_fields)
{
    *ret_fields = (struct finding_fields){.protocol = port->is_udp ? "udp" : "tcp",
                                          .port_number = port->number};
    if (port->has_other_role) {
        ret_fields->reason = port->has_offline
                                 ? "those that answer have another role, and the rest are offline"
                             : port->has_inactive ? "the active ones have another role"
                                                  : "all have another role";
        return CODE_PORT_BACKENDS_OTHER_ROLE;
    }
    if (port->has_offline) {
        ret_fields->reason =
            port->has_inactive ? "all are offline, drained or disabled" : "all are offline";
        return CODE_PORT_BACKENDS_OFFLINE;
    }
    return port->has_inactive ? CODE_PORT_BACKENDS_INACTIVE : CODE_PORT_WITHOUT_BACKENDS;
}
