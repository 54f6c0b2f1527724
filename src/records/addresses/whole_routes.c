#include "records/addresses/whole_routes.h"

#include "base/buffer.h"
#include "entity/network.queries.h"
#include "records/addresses/served.h"
#include "records/lookup.h"
#include "rules/keys/mode.h"
#include "rules/records/network.h"
#include "rules/text.h"
#include "store/schema.h"

#define WHOLE ANNOUNCE_KEY "=bgp-routes"

static const char *const route_keys[] = {"ipv4.routes", "ipv6.routes"};

#define N_ROUTE_KEYS (sizeof route_keys / sizeof route_keys[0])

static int find_pool_of_uplink(struct store_tx *tx, const struct network *uplink,
                               struct network *ret_pool, struct error *error)
{
    int64_t *ids;
    size_t n_ids;
    int rv = query_whole_routes_get_users(tx->db, uplink->id, tx->arena, &ids, &n_ids, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_ids; i++) {
        struct network user;

        rv = store_follow_network(tx, ids[i], tx->arena, &user, error);
        if (rv == ERROR_NONE && network_is_served(&user)) {
            *ret_pool = *uplink;
            break;
        }
    }
    return rv;
}

/* *RET_POOL gets the network whose routes are offered as a whole because of NETWORK: that itself, or its
 * uplink. It stays as it is if there is none. */
static int find_pool(struct store_tx *tx, const struct network *network, struct network *ret_pool,
                     struct error *error)
{
    if (network_type_is_uplink(network->type)) {
        return find_pool_of_uplink(tx, network, ret_pool, error);
    }
    if (!network_is_served(network) ||
        !announce_is_whole(string_map_get_or_empty(&network->config, ANNOUNCE_KEY))) {
        return ERROR_NONE;
    }
    if (network->uplink_id.set) {
        return store_follow_network(tx, network->uplink_id.value, tx->arena, ret_pool, error);
    }
    *ret_pool = *network;
    return ERROR_NONE;
}

/* Appends a struct ip_subnet to ROUTES for each route of POOL, which may be zeroed. */
static int list_routes(const struct network *pool, struct buffer *routes, struct error *error)
{
    for (size_t i = 0; i < N_ROUTE_KEYS; i++) {
        struct text_list list;
        struct ip_subnet route;
        const char *element;

        if (!text_list_init(&list, string_map_get_or_empty(&pool->config, route_keys[i]))) {
            return error_no_memory(error);
        }
        while ((element = text_list_next(&list)) != NULL) {
            if (ip_subnet_parse(element, &route)) {
                buffer_append(routes, &route, sizeof route);
            }
        }
        text_list_close(&list);
    }
    return buffer_failed(routes) ? error_no_memory(error) : ERROR_NONE;
}

static int read_routes(struct store_tx *tx, const struct network *network, struct buffer *routes,
                       struct error *error)
{
    struct network pool = {0};
    int rv = network == NULL ? ERROR_NONE : find_pool(tx, network, &pool, error);

    return rv != ERROR_NONE ? rv : list_routes(&pool, routes, error);
}

/* Returns the one of ROUTES that contains SUBNET, or NULL. */
static const struct ip_subnet *find_route(const struct buffer *routes,
                                          const struct ip_subnet *subnet)
{
    const struct ip_subnet *all = (const void *)routes->data;

    for (size_t i = 0; i < routes->size / sizeof *all; i++) {
        if (ip_subnet_contains_subnet(&all[i], subnet)) {
            return &all[i];
        }
    }
    return NULL;
}

static int check_route(struct store_tx *tx, const struct ip_subnet *route, struct error *error)
{
    const char *member = NULL;
    char text[IP_TEXT_SIZE];
    int rv = served_find_member(tx, route, &member, error);

    ip_subnet_format(route, text);
    if (rv == ERROR_NONE && route->prefix == 0) {
        return error_set(error, ERROR_INVALID,
                         "With " WHOLE ", the nodes would announce the default route %s, and drop "
                         "its packets. Choose a route that holds only listen addresses",
                         text);
    }
    if (rv == ERROR_NONE && member != NULL) {
        return error_set(error, ERROR_CONFLICT,
                         "The route %s contains cluster member %s. With " WHOLE ", the other "
                         "members would lose it. Choose a route that holds only listen addresses, "
                         "or " ANNOUNCE_KEY "=bgp",
                         text, TEXT_QUOTED(member));
    }
    return rv;
}

int whole_routes_check_network(struct store_tx *tx, const struct network *current,
                               const struct network *network, struct error *error)
{
    struct buffer before = {0};
    struct buffer after = {0};
    const struct ip_subnet *routes;
    int rv = read_routes(tx, network, &after, error);

    if (rv == ERROR_NONE && after.size > 0) {
        rv = read_routes(tx, current, &before, error);
    }
    routes = (const void *)after.data;
    for (size_t i = 0; rv == ERROR_NONE && i < after.size / sizeof *routes; i++) {
        if (find_route(&before, &routes[i]) == NULL) {
            rv = check_route(tx, &routes[i], error);
        }
        if (rv == ERROR_INVALID || rv == ERROR_CONFLICT) {
            error_in_field(error, "config.%s",
                           before.size == 0 && current != NULL && network_is_served(network)
                               ? ANNOUNCE_KEY
                               : route_keys[routes[i].address.family == 6]);
        }
    }
    buffer_close(&before);
    buffer_close(&after);
    return rv;
}

static int check_address(struct store_tx *tx, int64_t id, const struct ip *address,
                         struct error *error)
{
    const struct ip_subnet host = {*address, address->family == 4 ? 32 : 128};
    const struct ip_subnet *route;
    struct network network;
    struct buffer routes = {0};
    char text[IP_TEXT_SIZE];
    int rv = store_follow_network(tx, id, tx->arena, &network, error);

    rv = rv != ERROR_NONE ? rv : read_routes(tx, &network, &routes, error);
    route = rv != ERROR_NONE ? NULL : find_route(&routes, &host);
    if (route != NULL) {
        ip_subnet_format(route, text);
        rv = error_set(error, ERROR_CONFLICT,
                       "It is in the route %s, which network \"%s\" in project \"%s\" takes as a "
                       "whole with " WHOLE,
                       text, network.name, network.project_name);
    }
    buffer_close(&routes);
    return rv;
}

int whole_routes_check_member(struct store_tx *tx, const struct cluster_member *member,
                              struct error *error)
{
    struct ip address;
    int64_t *ids;
    size_t n_ids;
    int rv;

    /* Members also change under older schemas, which have other tables and nothing served. */
    if (tx->db->schema < SCHEMA_WITH_CHANGES || !served_parse_host(member->address, &address)) {
        return ERROR_NONE;
    }
    rv = query_whole_routes_get_all(tx->db, tx->arena, &ids, &n_ids, error);
    for (size_t i = 0; rv == ERROR_NONE && i < n_ids; i++) {
        rv = check_address(tx, ids[i], &address, error);
    }
    if (rv == ERROR_CONFLICT) {
        error_prefix(error, "Member %s needs another address: ", TEXT_QUOTED(member->name));
    }
    return rv;
}
