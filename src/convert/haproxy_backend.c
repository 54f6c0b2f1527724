/* Backends: their servers, how one of them is chosen, and the timeouts. */
#include "convert/haproxy.h"

#include "convert/argument.h"
#include "convert/verdict.h"
#include "convert/name_list.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define SLOW_START_MAX_S 3600u

/* Sets a KEY of POOL for the option D of one server. lbstate has it only for all servers. */
static void set_for_all(struct conversion *c, struct server_pool *pool, struct directive *d,
                        const char *key, const char *value)
{
    if (pool->n_servers > 1 && strcmp(string_map_get_or_empty(&pool->config, key), value) != 0) {
        verdict_give(c, d, CONVERT_LOST, "%s=%s holds for the other servers, too. Review it.", key,
                     value);
    }
    argument_set(c, d, &pool->config, key, value);
}

/* Names a KEY that the server D gets only from an earlier one. */
static void name_unwanted(struct conversion *c, const struct server_pool *pool, struct directive *d,
                          const char *key)
{
    if (string_map_get(&pool->config, key) != NULL) {
        verdict_give(c, d, CONVERT_LOST, "It gets %s from another server. Review that key.", key);
    }
}

static void set_source(struct conversion *c, struct server_pool *pool, struct directive *source)
{
    const char *spoofed = directive_arg_after(source, "usesrc");

    if (spoofed != NULL && name_in_list(spoofed, "client, clientip")) {
        set_for_all(c, pool, source, "traffic.source", "client");
    } else if (source != NULL) {
        verdict_unsafe(c, source, LOSS_FORWARDING,
                       "The servers will see the active node's address. Let them admit all nodes, "
                       "or set traffic.source.");
    }
}

static void add_server(struct conversion *c, struct server_pool *pool, struct directive *d)
{
    const char *address = directive_arg(d, directive_is(d, "server") ? 1 : 2);
    struct host_and_port endpoint = argument_endpoint(c, address);
    struct real_server *server;
    struct directive *option;
    unsigned seconds;

    assert(endpoint.host != NULL); /* Otherwise its frontend stays with HAProxy. */
    if (address[0] == '\0') {
        argument_refuse(c, d, directive_arg(d, 0), "a name and an address");
        return;
    }
    server = server_pool_add(c, pool, d, endpoint.host, endpoint.port);
    if (server == NULL) {
        return;
    }
    server->name = directive_arg(d, 0);
    server->weight = argument_number(c, verdict_take(c, d, "weight"), 1);
    server->is_backup = verdict_take(c, d, "backup") != NULL;
    server->is_disabled = directive_is(verdict_take(c, d, "disabled, enabled"), "disabled") ||
                          directive_is(verdict_take(c, d->parent, "disabled, enabled"), "disabled");
    pool->limit = pool->limit != NULL ? pool->limit : directive_find(c, d, "maxconn");

    option = verdict_take(c, d, "source");
    set_source(c, pool, option != NULL ? option : verdict_take(c, d->parent, "source"));
    option = verdict_take(c, d, "slowstart");
    seconds = argument_seconds(c, option, 0);
    if (seconds > 0) {
        set_for_all(c, pool, option, "traffic.slow_start",
                    conversion_printf(c, "%u", MIN(seconds, SLOW_START_MAX_S)));
    } else {
        name_unwanted(c, pool, d, "traffic.slow_start");
    }
    verdict_take(c, d, "on-marked-down");
    verdict_take(c, d, "on-marked-up");
    option = directive_find(c, d, "on-marked-down, on-marked-up");
    if (option != NULL) {
        set_for_all(c, pool, option, "traffic.close_offline", "true");
    } else {
        name_unwanted(c, pool, d, "traffic.close_offline");
    }
}

static void set_balance(struct conversion *c, struct server_pool *pool, struct directive *backend)
{
    struct directive *d = verdict_take(c, backend, "balance");
    const char *name = directive_arg(d, 0);

    if (name[0] == '\0' || name_in_list(name, "roundrobin, static-rr, random*")) {
        return;
    }
    if (name_in_list(name, "leastconn")) {
        conversion_set(c, &pool->config, "traffic.balance", "least-connections");
    } else if (name_in_list(name, "source") ||
               (name_in_list(name, "hash") && name_in_list(directive_arg(d, 1), "src"))) {
        conversion_set(c, &pool->config, "traffic.affinity", "true");
    } else if (name_in_list(name, "first")) {
        server_pool_use_first(c, pool, d);
        if (argument_number(c, pool->limit, 0) > 0) {
            verdict_unsafe(c, d, LOSS_BALANCE,
                           "One server will get all clients, also beyond its maxconn. To spread "
                           "them, unset traffic.balance.");
        }
        for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
            if (directive_find(c, s->origin, "id") != NULL) {
                verdict_unsafe(
                    c, d, LOSS_BALANCE,
                    "The order of the servers counts, not their `id`. Sort the backends.");
            }
        }
    } else {
        verdict_unsafe(c, d, LOSS_BALANCE,
                       "lbstate lacks this method, and will choose servers at random. Consider "
                       "traffic.affinity.");
    }
}

static void set_affinity_timeout(struct conversion *c, struct server_pool *pool,
                                 struct directive *rule, struct directive *table)
{
    const char *expire = directive_arg_after(table, "expire");
    const uint64_t seconds = expire == NULL ? 0 : (argument_time_ms(c, table, expire) + 999) / 1000;

    argument_set_number(c, rule, &pool->config, "traffic.affinity_timeout",
                        seconds == 0 ? TRAFFIC_TIMEOUT_MAX_S
                                     : (unsigned)MIN(seconds, TRAFFIC_TIMEOUT_MAX_S));
}

static void set_stickiness(struct conversion *c, struct server_pool *pool,
                           struct directive *backend)
{
    FOR_DIRECTIVES(rule, backend, "stick on, stick match, stick store-request") {
        const char *shared = directive_arg_after(verdict_carry(rule), "table");
        struct directive *table =
            verdict_take(c, shared == NULL ? backend : directive_named(c, rule, "backend", shared),
                         "stick-table");

        if (name_in_list(directive_arg(rule, 0),
                         "dst, dst_port, int(*, str(*, always_true, be_id, be_name")) {
            conversion_set(c, &pool->config, "traffic.balance", "single");
        } else if (name_in_list(directive_arg(rule, 0), "src")) {
            set_affinity_timeout(c, pool, rule, table);
        } else {
            verdict_unsafe(c, rule, LOSS_BALANCE,
                           "It is left out: clients can only stick by their address. Consider "
                           "traffic.affinity_timeout.");
        }
        if (rule->n_args > 1) {
            verdict_unsafe(c, rule, LOSS_BALANCE,
                           "Its condition or shared table is left out. For a client to keep its "
                           "server across ports, give those the same backends and check.");
        }
    }
}

/* HAProxy uses only the first usable backup by default, and lbstate all of them. */
static void set_backups(struct conversion *c, struct server_pool *pool, struct directive *backend)
{
    struct directive *second = NULL;
    size_t n_servers[2] = {0}; /* By is_backup. */

    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        n_servers[s->is_backup] += strchr(s->addresses, ',') != NULL ? 2 : 1;
        if (second == NULL && n_servers[true] > 1) {
            second = directive_find(c, s->origin, "backup");
        }
    }
    if (verdict_take(c, backend, "option allbackups") != NULL || second == NULL ||
        server_pool_is_single(pool)) {
        return;
    }
    if (n_servers[false] <= 1) {
        server_pool_use_first(c, pool, second);
    } else {
        verdict_unsafe(c, second, LOSS_BACKUPS,
                       "HAProxy uses one backup at a time, but lbstate all at once. Keep only one, "
                       "or set traffic.balance=single.");
    }
}

/* traffic.close_offline does the work of both options. */
static void name_further_resets(struct conversion *c, const struct server_pool *pool)
{
    for (const struct real_server *s = pool->servers; s != NULL; s = s->next) {
        struct directive *down = directive_find(c, s->origin, "on-marked-down");
        struct directive *up = directive_find(c, s->origin, "on-marked-up");

        if (!s->is_backup && (down == NULL) != (up == NULL) &&
            (up != NULL || (server_pool_has_backup(pool) && !server_pool_is_single(pool)))) {
            verdict_give(c, up != NULL ? up : down, CONVERT_LOST,
                         "Connections end both when their server fails, and when a backup is no "
                         "longer needed. Review traffic.close_offline.");
        }
    }
}

/* In TCP mode, `timeout tunnel` replaces the others. Of those, the shorter one ends a connection. */
static void set_idle_timeout(struct conversion *c, struct server_pool *pool,
                             struct directive *backend)
{
    unsigned seconds = argument_seconds(c, verdict_take(c, backend, "timeout tunnel"), 0);

    if (seconds == 0) {
        unsigned client =
            argument_seconds(c, verdict_take(c, pool->origin, "timeout client, clitimeout"), 0);
        unsigned server =
            argument_seconds(c, verdict_take(c, backend, "timeout server, srvtimeout"), 0);

        seconds = client == 0 || server == 0 ? client + server : MIN(client, server);
    }
    if (seconds > 0) {
        argument_set_number(c, pool->origin, &pool->config, "traffic.idle_timeout",
                            MIN(seconds, TRAFFIC_TIMEOUT_MAX_S));
    }
}

struct server_pool *haproxy_make_pool(struct conversion *c, struct directive *frontend,
                                      struct directive *backend)
{
    struct server_pool *pool = server_pool_create(c, frontend, "tcp");

    verdict_take(c, frontend, "default_backend");
    verdict_take(c, frontend, "mode");
    verdict_take(c, verdict_carry(backend), "mode");
    conversion_set(c, &pool->config, "traffic.source",
                   c->options->source != NULL ? c->options->source : "node");
    FOR_DIRECTIVES(server, backend, HAPROXY_SERVERS) {
        add_server(c, pool, server);
    }
    set_balance(c, pool, backend);
    set_stickiness(c, pool, backend);
    haproxy_set_checks(c, pool, backend);
    set_backups(c, pool, backend);
    name_further_resets(c, pool);
    set_idle_timeout(c, pool, backend);
    haproxy_set_allowed(c, pool, backend);
    /* A limit in `defaults` or `global` rather protects HAProxy itself. */
    pool->limit = pool->limit != NULL ? pool->limit : directive_next(frontend->children, "maxconn");
    server_pool_finish(c, pool);
    return pool;
}
