#include "convert/server_pool.h"

#include "convert/argument.h"
#include "convert/verdict.h"
#include "convert/ascii.h"
#include "convert/name_list.h"
#include "rules/records/load_balancer.h"

#include <string.h>
#include <sys/param.h>

#define WEIGHT_MAX 1000

/* The keys that don't say what a probe asks. */
#define TIMING_KEYS                                                                                \
    "healthcheck, healthcheck.interval, healthcheck.timeout, healthcheck.failure_count, "          \
    "healthcheck.success_count, healthcheck.initial, healthcheck.second_try"

struct server_pool *server_pool_create(struct conversion *c, struct directive *origin,
                                       const char *protocol)
{
    struct server_pool *pool = conversion_alloc(c, sizeof *pool);

    pool->origin = verdict_carry(origin);
    pool->protocol = protocol;
    return pool;
}

struct real_server *server_pool_add(struct conversion *c, struct server_pool *pool,
                                    struct directive *origin, const char *host, const char *port)
{
    struct real_server *server;
    const char *addresses;

    if (pool->n_servers == LB_BACKENDS_MAX) {
        verdict_give(c, pool->origin, CONVERT_ERROR, "It has more than %d servers.",
                     LB_BACKENDS_MAX);
        return NULL;
    }
    addresses = argument_addresses(c, origin, host);
    if (addresses[0] == '\0' && origin->verdict != CONVERT_ERROR) {
        return NULL;
    }
    if (name_in_list(addresses, "127.*, ::1")) {
        verdict_give(c, origin, CONVERT_ERROR,
                     "A backend can't have a loopback address. Let it listen on the nodes' "
                     "addresses, and give those as --host %s=ADDRESS,ADDRESS.%s",
                     host, origin->dialect == DIALECT_HAPROXY ? " Or give --keep-haproxy." : "");
    }
    server = conversion_alloc(c, sizeof *server);
    *server = (struct real_server){
        .origin = verdict_carry(origin),
        .host = host,
        .addresses = addresses,
        .port = argument_port(c, origin, port),
        .weight = 1,
    };
    *(pool->servers == NULL ? &pool->servers : &pool->last_server->next) = server;
    pool->last_server = server;
    pool->n_servers++;
    return server;
}

static void set_positive(struct conversion *c, struct string_map *check, const char *key,
                         unsigned value)
{
    conversion_set(c, check, key, conversion_printf(c, "%u", MAX(value, 1)));
}

void check_times_to_keys(struct conversion *c, struct string_map *check, struct check_times times)
{
    conversion_set(c, check, "healthcheck", "true");
    set_positive(c, check, "healthcheck.interval", times.interval_s);
    set_positive(c, check, "healthcheck.timeout", times.timeout_s);
    set_positive(c, check, "healthcheck.failure_count", times.fall);
    set_positive(c, check, "healthcheck.success_count", times.rise);
}

void real_server_set_check_port(struct conversion *c, struct real_server *server,
                                struct directive *d)
{
    if (d != NULL) {
        argument_set_number(c, d, &server->check, "healthcheck.port",
                            argument_port(c, d, directive_arg(d, 0)));
    }
}

void real_server_set_check_address(struct conversion *c, const struct real_server *server,
                                   struct directive *d)
{
    if (d != NULL && strcmp(directive_arg(d, 0), server->host) != 0) {
        verdict_unsafe(c, d, LOSS_CHECK,
                       "Probes go to the server's own address. Let it answer there.");
    }
}

void server_pool_use_first(struct conversion *c, struct server_pool *pool, struct directive *cause)
{
    if (!server_pool_is_single(pool) && pool->servers != NULL &&
        (pool->n_servers > 1 || strchr(pool->servers->addresses, ',') != NULL)) {
        conversion_set(c, &pool->config, "traffic.balance", "single");
        verdict_give(c, cause, CONVERT_LOST,
                     "With traffic.balance=single, clients don't go back when an earlier server "
                     "returns. To move them, drain the present one.");
    }
}

bool server_pool_is_single(const struct server_pool *pool)
{
    return strcmp(string_map_get_or_empty(&pool->config, "traffic.balance"), "single") == 0;
}

bool server_pool_has_backup(const struct server_pool *pool)
{
    const struct real_server *s = pool->servers;

    while (s != NULL && !s->is_backup) {
        s = s->next;
    }
    return s != NULL;
}

/* Gives all checks a port or none, so that equal checks have equal keys. */
static void align_check_ports(struct conversion *c, struct server_pool *pool)
{
    bool has_other = false;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        unsigned port;

        has_other |= ascii_parse_decimal(string_map_get_or_empty(&s->check, "healthcheck.port"),
                                         UINT16_MAX, &port) &&
                     port != s->port;
    }
    for (struct real_server *s = pool->servers; s != NULL; s = s->next) {
        if (!has_other) {
            string_map_remove(&s->check, "healthcheck.port");
        } else if (s->check.n_pairs > 0 && s->port != 0 &&
                   string_map_get(&s->check, "healthcheck.port") == NULL) {
            set_positive(c, &s->check, "healthcheck.port", s->port);
        }
    }
}

/* True: the check A asks for something that B doesn't. */
static bool asks_more(const struct string_map *a, const struct string_map *b)
{
    for (size_t i = 0; i < a->n_pairs; i++) {
        if (!name_in_list(a->pairs[i].key, TIMING_KEYS) &&
            strcmp(a->pairs[i].value, string_map_get_or_empty(b, a->pairs[i].key)) != 0) {
            return true;
        }
    }
    return false;
}

#define ONE_CHECK "A port has one check, so this server gets that of line %u. Let it pass that."

static void merge_checks(struct conversion *c, struct server_pool *pool)
{
    const struct real_server *first = pool->servers;

    while (first != NULL && first->check.n_pairs == 0) {
        first = first->next;
    }
    if (first == NULL) {
        return;
    }
    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        if (asks_more(&s->check, &first->check) || asks_more(&first->check, &s->check)) {
            verdict_unsafe(c, s->origin, LOSS_CHECK, ONE_CHECK, first->origin->place.line);
        } else if (!string_map_equal(&s->check, &first->check)) {
            verdict_give(c, s->origin, CONVERT_LOST, ONE_CHECK, first->origin->place.line);
        }
    }
    for (size_t i = 0; i < first->check.n_pairs; i++) {
        conversion_set(c, &pool->config, first->check.pairs[i].key, first->check.pairs[i].value);
    }
}

static void scale_weights(struct conversion *c, struct server_pool *pool)
{
    uint64_t highest = 0;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        highest = MAX(highest, s->weight);
    }
    for (struct real_server *s = pool->servers; s != NULL && highest > WEIGHT_MAX; s = s->next) {
        uint64_t scaled = (uint64_t)s->weight * WEIGHT_MAX;

        s->weight = (unsigned)((scaled + highest - 1) / highest);
        if (scaled % highest != 0 && !s->is_backup) {
            verdict_give(c, s->origin, CONVERT_LOST,
                         "Weights are scaled to at most %d, and this one is rounded up to %u.",
                         WEIGHT_MAX, s->weight);
        }
    }
}

void server_pool_finish(struct conversion *c, struct server_pool *pool)
{
    align_check_ports(c, pool);
    merge_checks(c, pool);
    scale_weights(c, pool);
    if (server_pool_is_single(pool) && string_map_get(&pool->config, "healthcheck") == NULL) {
        conversion_set(c, &pool->config, "healthcheck", "true");
        verdict_unsafe(c, pool->origin, LOSS_CHECK,
                       "traffic.balance=single needs a check, so clients will now fail over to the "
                       "next server. Disable the backends that must not take over.");
    }
    if (pool->servers == NULL) {
        verdict_give(c, pool->origin, CONVERT_LOST,
                     "It has no server, so its clients are refused. Add backends to the record.");
    }
}

static bool is_database_port(uint16_t port)
{
    /* SQL Server, Oracle, MySQL, PostgreSQL, ProxySQL, Redis, PgBouncer, CockroachDB, MongoDB. */
    static const uint16_t ports[] = {1433, 1521, 3306, 3307,  5432, 5433,
                                     6033, 6379, 6432, 26257, 27017};

    for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++) {
        if (ports[i] == port) {
            return true;
        }
    }
    return false;
}

void server_pool_judge_limit(struct conversion *c, const struct server_pool *pool,
                             uint16_t listen_port)
{
    bool is_database = is_database_port(listen_port) ||
                       string_map_get(&pool->config, "healthcheck.role") != NULL ||
                       string_map_get(&pool->config, "healthcheck.send") != NULL;

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        is_database |= is_database_port(s->port);
    }
    if (is_database && argument_number(c, pool->limit, 0) > 0) {
        verdict_unsafe(c, pool->limit, LOSS_LIMIT,
                       "The limit seems to protect a database, but lbstate neither limits nor "
                       "queues connections. Limit them on the servers, or use a pooler.");
    }
}

bool server_pool_equal(const struct server_pool *a, const struct server_pool *b)
{
    const struct real_server *s = a->servers;
    const struct real_server *t = b->servers;

    while (s != NULL && t != NULL && strcmp(s->addresses, t->addresses) == 0 &&
           s->port == t->port && s->weight == t->weight && s->is_backup == t->is_backup &&
           s->is_disabled == t->is_disabled) {
        s = s->next;
        t = t->next;
    }
    return s == NULL && t == NULL && string_map_equal(&a->config, &b->config);
}
