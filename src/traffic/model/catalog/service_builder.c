#include "traffic/model/catalog/service_builder.h"

#include "base/buffer.h"
#include "base/compare.h"
#include "base/xalloc.h"
#include "rules/keys/close_offline.h"
#include "rules/keys/config_key.h"
#include "rules/keys/holder_keys.h"
#include "rules/keys/idle_timeout.h"
#include "rules/keys/keep_connections.h"
#include "rules/keys/mode.h"
#include "rules/keys/port_reuse.h"
#include "rules/keys/udp_timeout.h"
#include "rules/port.h"
#include "rules/text.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct port_list {
    struct port_range *ranges;
    size_t n_ranges;
    size_t n_ports;
};

/* A backend of one entry in the record's ports, with a cursor in its target ports. */
struct destination {
    struct target target; /* add_target() fills in the port and the check. */
    struct port_list ports;
    size_t range;     /* The index of the range in PORTS that has the next target port. */
    unsigned offset;  /* The position of the next target port within that range. */
    size_t n_namings; /* How many of the record's ports name the backend. */
};

/* A service under construction. The buffers may move, so only finish() points ports at targets. */
struct builder {
    struct source_pool source_pool;
    struct service service;
    struct check_settings *settings; /* The writable view of service.settings. */
    /* The template for the checks of the record's port that is being added. NULL: no check. */
    const struct service_check *check;
    enum balance balance; /* The balancing method of the record's port that is being added. */
    struct udp_timeout_config udp_timeouts;
    size_t n_timed_ports; /* The listen ports with a UDP timeout of their own. */
    struct arena arena;
    struct buffer ports;    /* An array of struct service_port. */
    struct buffer targets;  /* An array of struct target, port by port. */
    struct buffer checks;   /* An array of struct service_check: one for each checked target. */
    struct buffer backends; /* An array of struct service_backend. */
    size_t n_targets;
};

static int compare_ports(const void *left, const void *right)
{
    const struct service_port *a = left;
    const struct service_port *b = right;
    int order = COMPARE_NUMBERS(a->protocol, b->protocol);

    return order != 0 ? order : COMPARE_NUMBERS(a->first, b->first);
}

static int compare_endpoints(const struct target *a, const struct target *b)
{
    int order = ip_compare(&a->address, &b->address);

    return order != 0 ? order : COMPARE_NUMBERS(a->port, b->port);
}

static int compare_targets(const void *left, const void *right)
{
    const struct target *a = left;
    const struct target *b = right;
    int order = compare_endpoints(a, b);

    order = order != 0 ? order : COMPARE_NUMBERS(a->state, b->state);
    order = order != 0 ? order : COMPARE_NUMBERS(a->weight, b->weight);
    return order != 0 ? order : COMPARE_NUMBERS(a->backend, b->backend);
}

static int compare_backups_last(const void *left, const void *right)
{
    int order = COMPARE_NUMBERS(((const struct target *)left)->is_backup,
                                ((const struct target *)right)->is_backup);

    return order != 0 ? order : compare_targets(left, right);
}

static const char *or_empty(const char *text)
{
    return text == NULL ? "" : text;
}

static int parse_ports(struct arena *arena, const char *text, struct port_list *ret_list,
                       struct error *error)
{
    struct port_list list = {0};
    struct text_list elements;
    const char *element;
    int rv = ERROR_NONE;

    if (*text == '\0') {
        *ret_list = list;
        return ERROR_NONE;
    }
    /* Each range but the last takes at least two characters: a digit and a comma. */
    list.ranges = xalloc_check(arena_calloc(arena, strlen(text) / 2 + 1, sizeof *list.ranges));
    if (!text_list_init(&elements, text)) {
        xalloc_die();
    }
    while (rv == ERROR_NONE && (element = text_list_next(&elements)) != NULL) {
        struct port_range range;

        rv = port_range_parse(element, &range, error);
        if (rv == ERROR_NONE) {
            list.ranges[list.n_ranges++] = range;
            list.n_ports += port_range_size(&range);
        }
    }
    text_list_close(&elements);
    *ret_list = list;
    return rv;
}

static int parse_target(const struct builder *b, const char *text, struct ip *ret_address,
                        struct error *error)
{
    if (!ip_parse(text, ret_address) || ret_address->family != b->service.address.family) {
        return error_set(error, ERROR_INVALID, "The target %s isn't an IPv%d address",
                         TEXT_QUOTED(text), b->service.address.family);
    }
    return ERROR_NONE;
}

/* Returns how many listen ports from PORT on, at most N, have the same targets. */
static unsigned measure_run(const struct destination *destinations, size_t n_destinations,
                            unsigned port, unsigned n)
{
    for (size_t i = 0; i < n_destinations; i++) {
        const struct destination *d = &destinations[i];

        if (d->ports.n_ports > 1) {
            const struct port_range *range = &d->ports.ranges[d->range];

            n = range->first + d->offset == port ? MIN(n, range->last - port + 1) : 1;
        }
    }
    return n;
}

/* Adds the backend D as a target of RUN, which has some or all ports of the record's listen range
 * LISTEN. Then advances D's cursor past the target ports that RUN has used. */
static void add_target(struct builder *b, struct destination *d, const struct service_port *run,
                       const struct port_range *listen)
{
    const struct port_range *range = d->ports.n_ports == 0 ? listen : &d->ports.ranges[d->range];
    struct target target = d->target;

    if (d->ports.n_ports == 1) {
        target.port = range->first;
    } else if (d->ports.n_ports > 1) {
        uint16_t port = (uint16_t)(range->first + d->offset);

        target.port = port == run->first ? 0 : port;
        d->offset += (unsigned)(run->last - run->first) + 1;
        if (d->offset == port_range_size(range)) {
            d->range++;
            d->offset = 0;
        }
    }
    target.check = SERVICE_NO_CHECK;
    if (b->check != NULL) {
        uint16_t port = b->service.settings[b->check->settings].port;
        struct service_check check = *b->check;

        check.address = target.address;
        check.first = range->first;
        check.last = range->last;
        check.is_elsewhere |= port != 0 && (port < range->first || port > range->last);
        b->service.has_blind_port |= check.is_elsewhere || !check.has_second_try ||
                                     check.first != check.last || listen->first != listen->last;
        target.check = (uint32_t)(b->checks.size / sizeof check);
        xbuffer_append(&b->checks, &check, sizeof check);
    }
    b->service.has_blind_port |= b->check == NULL;
    xbuffer_append(&b->targets, &target, sizeof target);
    b->n_targets++;
}

/* The API has the same limit, but direct SQL bypasses it. */
static int read_udp_timeout(struct builder *b, const char *listen_port, size_t n_ports,
                            struct service_port *run, struct error *error)
{
    const struct udp_timeout_form *form = udp_timeout_find(&b->udp_timeouts, listen_port);

    if (form != NULL) {
        run->udp_timeout_s = form->time_s;
        b->n_timed_ports += n_ports;
    }
    if (b->n_timed_ports > UDP_TIMEOUT_PORTS_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "More than %d listen ports have a timeout of their own",
                         UDP_TIMEOUT_PORTS_MAX);
    }
    return ERROR_NONE;
}

/* Adds a port specification. As in Incus, a backend without target ports gets the listen port, and
 * a single target port serves all listen ports. Otherwise the two lists are paired in order. */
static int add_ports(struct builder *b, const char *protocol, const char *listen_port,
                     struct destination *destinations, size_t n_destinations, struct error *error)
{
    struct service_port run = {.balance = (uint8_t)b->balance, .n_targets = n_destinations};
    struct port_list listen = {0};
    int rv;

    if (strcmp(protocol, "tcp") != 0 && strcmp(protocol, "udp") != 0) {
        return error_set(error, ERROR_INVALID, "Unknown protocol %s", TEXT_QUOTED(protocol));
    }
    run.protocol = strcmp(protocol, "tcp") == 0 ? IPPROTO_TCP : IPPROTO_UDP;
    rv = parse_ports(&b->arena, listen_port, &listen, error);
    if (rv == ERROR_NONE && run.protocol == IPPROTO_UDP) {
        rv = read_udp_timeout(b, listen_port, listen.n_ports, &run, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    for (size_t i = 0; i < n_destinations; i++) {
        size_t n = destinations[i].ports.n_ports;

        if (n > 1 && n != listen.n_ports) {
            return error_set(error, ERROR_INVALID, "%zu listen ports lead to %zu target ports",
                             listen.n_ports, n);
        }
    }
    for (size_t r = 0; r < listen.n_ranges; r++) {
        const struct port_range *range = &listen.ranges[r];

        for (unsigned port = range->first; port <= range->last; port = run.last + 1U) {
            unsigned n = measure_run(destinations, n_destinations, port, range->last - port + 1);

            if (b->service.n_ports + 1 + b->n_targets + n_destinations > SERVICE_TARGETS_MAX) {
                return error_set(error, ERROR_TOO_LARGE,
                                 "It has more than %d ports and targets; a range counts once "
                                 "unless it leads to a range of other ports",
                                 SERVICE_TARGETS_MAX);
            }
            run.continues = port != range->first;
            run.is_first = r == 0 && !run.continues;
            run.first = (uint16_t)port;
            run.last = (uint16_t)(port + n - 1);
            xbuffer_append(&b->ports, &run, sizeof run);
            b->service.n_ports++;
            for (size_t i = 0; i < n_destinations; i++) {
                add_target(b, &destinations[i], &run, range);
            }
        }
    }
    return ERROR_NONE;
}

/* Sorts the checks, removes duplicates, and gives each target the new index of its check. */
static void index_checks(struct builder *b, struct target *targets)
{
    const struct service_check *of_target = (void *)b->checks.data;
    size_t n = b->checks.size / sizeof *of_target;
    struct service_check *checks = xalloc_check(arena_memdup(&b->arena, of_target, b->checks.size));
    struct service *service = &b->service;

    qsort(checks, n, sizeof *checks, service_compare_checks);
    service->checks = checks;
    service->n_checks = 1;
    for (size_t i = 1; i < n; i++) {
        if (service_compare_checks(&checks[i], &checks[service->n_checks - 1]) != 0) {
            checks[service->n_checks++] = checks[i];
        }
    }
    for (size_t i = 0; i < b->n_targets; i++) {
        if (targets[i].check != SERVICE_NO_CHECK) {
            targets[i].check =
                (uint32_t)(service_find_check(service, &of_target[targets[i].check]) -
                           service->checks);
        }
    }
}

/* Sorts TARGETS, backups last. If two backends share an address and a port, and only one is off,
 * that one is drained instead, because their connections can't be told apart. */
static void order_targets(struct target *targets, size_t n_targets)
{
    bool has_backup = false;

    qsort(targets, n_targets, sizeof *targets, compare_targets);
    for (size_t i = 1; i < n_targets; i++) {
        has_backup |= targets[i - 1].is_backup;
        if (targets[i].state == TARGET_OFF && targets[i - 1].state != TARGET_OFF &&
            compare_endpoints(&targets[i], &targets[i - 1]) == 0) {
            targets[i].state = TARGET_DRAIN;
        }
    }
    if (has_backup) {
        qsort(targets, n_targets, sizeof *targets, compare_backups_last);
    }
}

/* Refuses a PORT that direct return can't serve. The API does, too, but direct SQL bypasses it. */
static int check_direct(const struct service_port *port, struct error *error)
{
    if (port->protocol != IPPROTO_TCP) {
        return error_set(error, ERROR_INVALID, "Direct return can't serve its UDP port %u",
                         port->first);
    }
    for (size_t i = 0; i < port->n_targets; i++) {
        uint16_t target = port->targets[i].port;

        if (target != 0 && (target != port->first || target != port->last)) {
            return error_set(error, ERROR_INVALID, "Direct return can't change a port to %u",
                             target);
        }
    }
    return ERROR_NONE;
}

static int finish(struct builder *b, const struct service **ret_service, struct error *error)
{
    struct target *targets = (void *)b->targets.data;
    struct service *service = &b->service;
    struct service_port *ports = (void *)b->ports.data;

    if (b->checks.size > 0) {
        index_checks(b, targets);
    }
    service->ports = ports;
    for (size_t i = 0; i < service->n_ports; i++) {
        struct service_port *port = &ports[i];

        if (port->n_targets > 0) {
            port->targets = targets;
            order_targets(targets, port->n_targets);
            targets += port->n_targets;
        }
        if (service->is_direct && check_direct(port, error) != ERROR_NONE) {
            return (int)error->code;
        }
    }
    buffer_sort(&b->ports, sizeof *ports, compare_ports);
    for (size_t i = 1; i < service->n_ports; i++) {
        const struct service_port *port = &service->ports[i];

        if (port->protocol == port[-1].protocol && port->first <= port[-1].last) {
            return error_set(error, ERROR_INVALID, "It has the listen port %u twice", port->first);
        }
    }
    *ret_service = service_new(service);
    return ERROR_NONE;
}

/* Parses 1 to MAX_S seconds. Returns 0, as for an unset key, if TEXT is invalid. */
static uint32_t read_seconds(const char *text, uint32_t max_s)
{
    int64_t time_s;

    return config_parse_int(text, &time_s) && time_s > 0 && time_s <= max_s ? (uint32_t)time_s : 0;
}

static int builder_init(struct builder *b, const char *address, const struct lbstate_pair *config,
                        size_t n_config, struct error *error)
{
    const char *idle_timeout = service_config_get(config, n_config, IDLE_TIMEOUT_KEY);

    *b = (struct builder){0};
    b->service.source_keys = source_read(service_config_get(config, n_config, SOURCE_KEY),
                                         service_config_get(config, n_config, SOURCE_PRESERVE_KEY));
    b->service.source = source_resolve(b->service.source_keys, SOURCE_LISTEN);
    b->service.idle_timeout_s = read_seconds(idle_timeout, IDLE_TIMEOUT_MAX_S);
    for (size_t i = 0; i < n_config; i++) {
        udp_timeout_add(&b->udp_timeouts, config[i].key, config[i].value);
    }
    b->service.udp_timeout_s = b->udp_timeouts.general_s;
    b->service.keeps_connections =
        !config_is_false(service_config_get(config, n_config, KEEP_CONNECTIONS_KEY));
    b->service.keeps_ports = config_is_false(service_config_get(config, n_config, PORT_REUSE_KEY));
    if (!ip_parse(address, &b->service.address)) {
        return error_set(error, ERROR_INVALID, "Invalid listen address %s", TEXT_QUOTED(address));
    }
    if (allow_parse(service_config_get(config, n_config, ALLOW_KEY), b->service.address.family,
                    &b->arena, &b->service.allowed, error) == ERROR_NONE &&
        source_pool_parse(service_config_get(config, n_config, SOURCE_POOL_KEY),
                          &b->service.address, &b->source_pool, error) == ERROR_NONE) {
        return ERROR_NONE;
    }
    if (error->code == ERROR_NO_MEMORY) {
        xalloc_die();
    }
    return (int)error->code;
}

static void builder_close(struct builder *b)
{
    buffer_close(&b->backends);
    buffer_close(&b->checks);
    buffer_close(&b->targets);
    buffer_close(&b->ports);
    arena_close(&b->arena);
}

static void read_config(struct builder *b, const struct lbstate_load_balancer *record)
{
    b->service.slow_start_s = read_seconds(
        service_config_get(record->config, record->n_config, SLOW_START_KEY), SLOW_START_MAX_S);
    b->service.affinity_timeout_s =
        read_seconds(service_config_get(record->config, record->n_config, AFFINITY_TIMEOUT_KEY),
                     AFFINITY_TIMEOUT_MAX_S);
    b->service.has_affinity =
        b->service.affinity_timeout_s > 0 ||
        config_is_true(service_config_get(record->config, record->n_config, AFFINITY_KEY));
    b->service.closes_offline =
        config_is_true(service_config_get(record->config, record->n_config, CLOSE_OFFLINE_KEY));
    b->service.closes_dead = close_offline_is_dead(
        service_config_get(record->config, record->n_config, CLOSE_OFFLINE_KEY));
    if (mode_is_direct(service_config_get(record->config, record->n_config, MODE_KEY))) {
        b->service.is_direct = true;
        b->service.keeps_connections = false;
        b->service.source = SOURCE_CLIENT;
        b->service.source_keys = (struct source_keys){.is_set = true, .source = SOURCE_CLIENT};
    } else {
        b->service.has_other_ports = other_ports_is_node(
            service_config_get(record->config, record->n_config, OTHER_PORTS_KEY));
    }
    /* A source pool implies SNAT, whatever the network's default is. */
    if (b->source_pool.n > 0 && b->service.source != SOURCE_CLIENT) {
        b->service.source_keys.hides_client = true;
        b->service.source_pool = (struct service_source_pool){.addresses = b->source_pool.addresses,
                                                              .n = (uint8_t)b->source_pool.n};
    }
}

/* Stores the health check settings of PORT in the builder; ports without keys of their own share
 * index 0. Fills and returns CHECK, which each target copies. NULL: PORT has no health check. */
static const struct service_check *read_check(struct builder *b, const struct check_config *config,
                                              const struct lbstate_load_balancer_port *port,
                                              struct service_check *check)
{
    const struct check_keys *own =
        check_config_find(config, port->protocol, port->listen_port, NULL);
    uint8_t protocol = strcmp(port->protocol, "tcp") == 0 ? IPPROTO_TCP : IPPROTO_UDP;
    uint8_t index = own == NULL ? 0 : (uint8_t)(own - config->ports + 1);
    struct check_settings settings;

    if (!check_config_is_on(config, own)) {
        return NULL;
    }
    settings = check_config_read(config, own);
    b->settings[index] = settings;
    b->service.n_settings = (uint8_t)(config->n_ports + 1);
    *check = (struct service_check){
        .protocol = protocol,
        .listen_port = own == NULL ? 0 : own->listen_port,
        .settings = index,
        .starts_offline = settings.starts_offline,
        .has_second_try = settings.has_second_try,
        .is_elsewhere = check_settings_resolve(&settings, protocol) != protocol,
    };
    return check;
}

static int read_backends(struct builder *b, const struct lbstate_load_balancer *record,
                         struct destination *backends, struct error *error)
{
    int rv = ERROR_NONE;

    for (size_t i = 0; i < record->n_backends && rv == ERROR_NONE; i++) {
        const struct lbstate_backend *backend = &record->backends[i];

        backends[i].target = (struct target){
            .weight = service_backend_weight(backend),
            .state = service_backend_state(backend),
            .is_backup = backend->backup,
            .backend = (uint32_t)i,
        };
        rv = parse_target(b, backend->target_address, &backends[i].target.address, error);
        if (rv == ERROR_NONE) {
            rv = parse_ports(&b->arena, or_empty(backend->target_port), &backends[i].ports, error);
        }
    }
    return rv;
}

/* Copies the BACKENDS that PORT names to CHOSEN. A backend that is named twice is copied once. */
static int choose_backends(const struct lbstate_load_balancer *record,
                           const struct lbstate_load_balancer_port *port,
                           struct destination *backends, struct destination *chosen,
                           size_t *ret_n_chosen, struct error *error)
{
    size_t n = 0;

    for (size_t i = 0; i < port->n_target_backend; i++) {
        const char *name = port->target_backend[i];
        size_t backend = 0;
        size_t at = 0;

        while (backend < record->n_backends && strcmp(record->backends[backend].name, name) != 0) {
            backend++;
        }
        if (backend == record->n_backends) {
            return error_set(error, ERROR_INVALID, "It has no backend %s", TEXT_QUOTED(name));
        }
        while (at < n && chosen[at].target.backend != backend) {
            at++;
        }
        if (at == n) {
            backends[backend].n_namings++;
            chosen[n++] = backends[backend];
        }
    }
    *ret_n_chosen = n;
    return ERROR_NONE;
}

static void list_backends(struct builder *b, const struct lbstate_load_balancer *record,
                          const struct destination *backends)
{
    for (const struct destination *d = backends; d < backends + record->n_backends; d++) {
        for (size_t i = 0; i < MAX(d->ports.n_ranges, 1); i++) {
            const struct service_backend backend = {
                .address = d->target.address,
                .first = d->ports.n_ranges == 0 ? 0 : d->ports.ranges[i].first,
                .last = d->ports.n_ranges == 0 ? 0 : d->ports.ranges[i].last,
                .index = d->target.backend,
                .state = d->target.state,
                .is_left_out = d->n_namings < MAX(record->n_ports, 1)};

            xbuffer_append(&b->backends, &backend, sizeof backend);
        }
    }
    b->service.backends = (const void *)b->backends.data;
    b->service.n_backends = b->backends.size / sizeof(struct service_backend);
}

static int add_load_balancer(struct builder *b, const struct lbstate_load_balancer *record,
                             struct error *error)
{
    struct destination *backends = arena_calloc(&b->arena, record->n_backends, sizeof *backends);
    struct destination *chosen = arena_calloc(&b->arena, record->n_backends, sizeof *chosen);
    struct balance_config balance;
    struct check_config checks;
    struct service_check check;
    int rv;

    balance_config_init(&balance);
    check_config_init(&checks);
    for (size_t i = 0; i < record->n_config; i++) {
        balance_config_add(&balance, record->config[i].key, record->config[i].value);
        check_config_add(&checks, record->config[i].key, record->config[i].value);
    }
    b->service.settings = b->settings =
        arena_calloc(&b->arena, checks.n_ports + 1, sizeof *b->service.settings);
    if (backends == NULL || chosen == NULL || b->service.settings == NULL) {
        xalloc_die();
    }
    read_config(b, record);
    rv = check_config_check_limits(&checks, error);
    rv = rv != ERROR_NONE ? rv : read_backends(b, record, backends, error);
    for (size_t i = 0; i < record->n_ports && rv == ERROR_NONE; i++) {
        const struct lbstate_load_balancer_port *port = &record->ports[i];
        size_t n_chosen = 0;

        rv = choose_backends(record, port, backends, chosen, &n_chosen, error);
        if (rv == ERROR_NONE) {
            b->balance = balance_config_find(&balance, port->protocol, port->listen_port)->method;
            b->check = read_check(b, &checks, port, &check);
            rv = add_ports(b, port->protocol, port->listen_port, chosen, n_chosen, error);
        }
    }
    b->check = NULL;
    if (rv == ERROR_NONE) {
        list_backends(b, record, backends);
    }
    return rv;
}

/* Adds a forward's default target and ports. Incus's "snat" of a port is ignored: it asks for the
 * listen address as the source, which is lbstate's default anyway. */
static int add_forward(struct builder *b, const struct lbstate_forward *record, struct error *error)
{
    const char *target = service_config_get(record->config, record->n_config, "target_address");
    int rv = ERROR_NONE;

    if (*target != '\0') {
        b->service.has_default = true;
        rv = parse_target(b, target, &b->service.default_target, error);
    }
    for (size_t i = 0; i < record->n_ports && rv == ERROR_NONE; i++) {
        const struct lbstate_forward_port *port = &record->ports[i];
        struct destination d = {
            .target = {.weight = 1, .state = TARGET_ACTIVE, .backend = (uint32_t)i}};

        rv = parse_target(b, port->target_address, &d.target.address, error);
        if (rv == ERROR_NONE) {
            rv = parse_ports(&b->arena, or_empty(port->target_port), &d.ports, error);
        }
        if (rv == ERROR_NONE) {
            rv = add_ports(b, port->protocol, port->listen_port, &d, 1, error);
        }
    }
    return rv;
}

int service_from_load_balancer(const struct lbstate_load_balancer *record,
                               const struct service **ret_service, struct error *error)
{
    struct builder b;
    int rv = builder_init(&b, record->listen_address, record->config, record->n_config, error);

    rv = rv != ERROR_NONE ? rv : add_load_balancer(&b, record, error);
    rv = rv != ERROR_NONE ? rv : finish(&b, ret_service, error);
    builder_close(&b);
    return rv;
}

int service_from_forward(const struct lbstate_forward *record, const struct service **ret_service,
                         struct error *error)
{
    struct builder b;
    int rv = builder_init(&b, record->listen_address, record->config, record->n_config, error);

    rv = rv != ERROR_NONE ? rv : add_forward(&b, record, error);
    rv = rv != ERROR_NONE ? rv : finish(&b, ret_service, error);
    builder_close(&b);
    return rv;
}
