#include "records/frontends/floating_targets.h"

#include "base/json_writer.h"
#include "entity/project.queries.h"
#include "records/dependent_list.h"
#include "records/lookup.h"
#include "rules/keys/holder_keys.h"
#include "rules/records/network.h"

#include <stdio.h>
#include <stdlib.h>

static int read_bounds(struct store_tx *tx, const struct tenant_bounds *bounds,
                       struct tenant_targets *ret_targets, struct error *error)
{
    struct network network = {.id = bounds->network_id};

    return string_map_set(&network.config, tx->arena, TENANT_TARGETS_KEY, bounds->targets)
               ? tenant_read_targets(&network, ret_targets, error)
               : error_no_memory(error);
}

/* *RET_IS_BOUND: NETWORK has traffic.targets, and its project has a tenant. */
static int is_bound(struct store_tx *tx, const struct network *network, bool *ret_is_bound,
                    struct error *error)
{
    *ret_is_bound = false;
    if (!record_kind_is_stored(tx, RECORD_ADDRESS) ||
        *string_map_get_or_empty(&network->config, TENANT_TARGETS_KEY) == '\0') {
        return ERROR_NONE;
    }
    return query_store_project_has_tenant(tx->db, network->project_id, ret_is_bound, error);
}

/* True: TARGETS admit IP only as long as it isn't a floating address. */
static bool must_not_float(const struct tenant_targets *targets, const struct ip *ip)
{
    return tenant_targets_admit(targets, ip, false) && !tenant_targets_admit(targets, ip, true);
}

static int compare_ips(const void *a, const void *b)
{
    return ip_compare(a, b);
}

/* Gives TARGETS those of the N floating ADDRESSES that concern them. With FORMER, only those that
 * it admits. */
static int set_floating(struct store_tx *tx, const char *const *addresses, size_t n,
                        const struct tenant_targets *former, struct tenant_targets *targets,
                        struct error *error)
{
    struct ip *floating = arena_calloc(tx->arena, n, sizeof *floating);

    if (floating == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < n; i++) {
        struct ip *ip = &floating[targets->n_floating];

        targets->n_floating += ip_parse(addresses[i], ip) && must_not_float(targets, ip) &&
                               (former == NULL || tenant_targets_admit(former, ip, true));
    }
    qsort(floating, targets->n_floating, sizeof *floating, compare_ips);
    targets->floating = floating;
    return ERROR_NONE;
}

int floating_targets_load(struct store_tx *tx, const struct network *network,
                          const struct tenant_targets *former, struct tenant_targets *targets,
                          struct error *error)
{
    const char **addresses;
    size_t n;
    bool has_tenant = false;
    int rv = is_bound(tx, network, &has_tenant, error);

    if (!has_tenant) {
        return rv;
    }
    rv = query_store_floating_addresses(tx->db, tx->arena, &addresses, &n, error);
    return rv != ERROR_NONE ? rv : set_floating(tx, addresses, n, former, targets, error);
}

/* As floating_targets_load(), but reads only the addresses that RECORD has as targets. */
static int load_floating_of(struct store_tx *tx, enum record_kind kind,
                            const struct network_frontend *record, struct tenant_targets *targets,
                            struct error *error)
{
    struct buffer list = {0};
    struct json_writer w;
    const char **addresses;
    const char *target;
    size_t n;
    int rv;

    json_writer_init(&w, &list, false);
    json_write_array_begin(&w);
    for (size_t i = 0; (target = target_of_record(kind, record, i)) != NULL; i++) {
        json_write_string(&w, target);
    }
    json_write_array_end(&w);
    if (buffer_string(&list) == NULL) {
        rv = error_no_memory(error);
    } else {
        rv = query_store_floating_addresses_among(tx->db, list.data, tx->arena, &addresses, &n,
                                                  error);
        rv = rv != ERROR_NONE ? rv : set_floating(tx, addresses, n, NULL, targets, error);
    }
    buffer_close(&list);
    return rv;
}

/* Adds the records of KIND on the network with ID that have the target ADDRESS. */
static int add_users_of_target(struct store_tx *tx, int64_t id, enum record_kind kind,
                               const struct ip *address, struct dependent_list *obstacles,
                               struct error *error)
{
    struct target_scan scan = {.kind = kind, .network_id = some_i64(id)};
    struct error why = ERROR_INIT;
    char text[IP_TEXT_SIZE];
    int rv;

    ip_format(address, text);
    tenant_refuse_target(text, true, &why);
    while ((rv = target_scan_next(&scan, tx, error)) == ERROR_NONE && scan.n_rows > 0) {
        for (size_t i = 0; i < scan.n_rows; i++) {
            if (target_row_has(&scan.rows[i], address)) {
                dependent_list_add(obstacles, "%s \"%s\": %s", record_entity(kind)->noun,
                                   scan.rows[i].listen_address, why.message);
            }
        }
    }
    return rv;
}

static int check_floating_in(struct store_tx *tx, struct target_cache *cache,
                             const struct tenant_bounds *bounds, const struct ip *address,
                             struct error *error)
{
    const int64_t id = bounds->network_id;
    char prefix[ERROR_MESSAGE_SIZE];
    struct dependent_list obstacles = {.n = 0};
    struct tenant_targets targets = {.n_subnets = 0};
    bool may_have = false;
    int rv = read_bounds(tx, bounds, &targets, error);

    if (rv == ERROR_NONE && must_not_float(&targets, address)) {
        rv = target_cache_find(cache, tx, id, address, &may_have, error);
    }
    if (!may_have) {
        return rv;
    }
    rv = add_users_of_target(tx, id, RECORD_FORWARD, address, &obstacles, error);
    if (rv == ERROR_NONE) {
        rv = add_users_of_target(tx, id, RECORD_LOAD_BALANCER, address, &obstacles, error);
    }
    snprintf(prefix, sizeof prefix, "Used in project \"%s\" by ", bounds->project);
    return rv != ERROR_NONE ? rv : dependent_list_refuse(&obstacles, prefix, error);
}

bool floating_targets_concern(enum record_kind kind, const struct string_map *config)
{
    return kind == RECORD_ADDRESS || other_ports_reach_node(config);
}

int floating_targets_check_address(struct store_tx *tx, struct target_cache *cache,
                                   const struct ip *address, struct error *error)
{
    struct target_cache own = {0};
    struct tenant_bounds_list all;
    int rv = query_store_bounds_of_tenants(tx->db, tx->arena, &all, error);

    for (size_t i = 0; rv == ERROR_NONE && i < all.n_objects; i++) {
        rv = check_floating_in(tx, cache != NULL ? cache : &own, &all.objects[i], address, error);
    }
    target_cache_close(&own);
    return rv;
}

static int list_targets(struct store_tx *tx, const struct tenant_bounds *bounds,
                        enum record_kind kind, struct buffer *ips, struct error *error)
{
    struct target_scan scan = {.kind = kind, .network_id = some_i64(bounds->network_id)};
    struct tenant_targets targets = {.n_subnets = 0};
    struct ip ip;
    int rv = read_bounds(tx, bounds, &targets, error);

    while (rv == ERROR_NONE && (rv = target_scan_next(&scan, tx, error)) == ERROR_NONE &&
           scan.n_rows > 0) {
        for (size_t i = 0; i < scan.n_rows; i++) {
            for (const char *json = scan.rows[i].json; target_text_next(&json, &ip);) {
                if (must_not_float(&targets, &ip)) {
                    buffer_append(ips, &ip, sizeof ip);
                }
            }
        }
    }
    return rv;
}

int floating_targets_list(struct store_tx *tx, struct buffer *ips, struct error *error)
{
    struct tenant_bounds_list all;
    int rv = query_store_bounds_of_tenants(tx->db, tx->arena, &all, error);

    for (size_t i = 0; rv == ERROR_NONE && i < all.n_objects; i++) {
        rv = list_targets(tx, &all.objects[i], RECORD_LOAD_BALANCER, ips, error);
        if (rv == ERROR_NONE) {
            rv = list_targets(tx, &all.objects[i], RECORD_FORWARD, ips, error);
        }
    }
    return rv == ERROR_NONE && buffer_failed(ips) ? error_no_memory(error) : rv;
}

int floating_targets_check_record(struct store_tx *tx, enum record_kind kind,
                                  const struct network_frontend *record,
                                  const struct network *network, struct error *error)
{
    struct tenant_targets targets;
    bool has_tenant = false;
    int rv = network_is_served(network) ? is_bound(tx, network, &has_tenant, error) : ERROR_NONE;

    if (!has_tenant) {
        return rv;
    }
    rv = tenant_read_targets(network, &targets, error);
    rv = rv != ERROR_NONE ? rv : load_floating_of(tx, kind, record, &targets, error);
    return rv != ERROR_NONE ? rv : tenant_check_targets(&targets, kind, record, error);
}
