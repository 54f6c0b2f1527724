#include "records/addresses/free_address.h"

#include "entity/external_address.mapper.h"
#include "entity/external_address.queries.h"
#include "entity/network_external_subnet.mapper.h"
#include "records/frontends/floating_targets.h"
#include "records/kind.h"
#include "records/addresses/served.h"
#include "rules/records/frontend.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/keys/restricted_subnet.h"
#include "rules/text.h"

#include <stdlib.h>
#include <string.h>

/* An uplink refuses three addresses of its own subnet: the first, the last and the gateway. If it
 * refuses more in one route, that route is reserved, as 127.0.0.0/8 is. */
#define REFUSALS_MAX 3

/* Served networks may share their routes. After so many addresses that others serve, a request reads
 * all of them, instead of trying one after the other. */
#define CONFLICTS_MAX 32

/* -- The addresses in use -------------------------------------------------- */

struct used_addresses {
    struct used_addresses *next;
    int64_t uplink_id;
    struct buffer ips;
    struct buffer reserved; /* Of struct ip_range: ascending, with gaps between them. */
    bool has_reserved;
};

/* Here and below, USED is a buffer of struct ip: ascending, each once. */
static struct ip *ips_of(const struct buffer *used, size_t *ret_n)
{
    *ret_n = used->size / sizeof(struct ip);
    return (struct ip *)(void *)used->data;
}

/* For addresses, and for structs that begin with one. */
static int compare_ips(const void *a, const void *b)
{
    return ip_compare(a, b);
}

/* Gives the addresses in USED their order, and removes repeated ones. */
static int sort_used(struct buffer *used, struct error *error)
{
    size_t n;
    struct ip *ips = ips_of(used, &n);
    size_t n_kept = 0;

    if (buffer_failed(used)) {
        return error_no_memory(error);
    }
    if (n > 1) {
        qsort(ips, n, sizeof *ips, compare_ips);
    }
    for (size_t i = 0; i < n; i++) {
        if (n_kept == 0 || ip_compare(&ips[n_kept - 1], &ips[i]) != 0) {
            ips[n_kept++] = ips[i];
        }
    }
    used->size = n_kept * sizeof *ips;
    return ERROR_NONE;
}

static void append_parsed(struct buffer *used, const char *const *addresses, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct ip ip;

        if (ip_parse(addresses[i], &ip)) {
            buffer_append(used, &ip, sizeof ip);
        }
    }
}

/* An uplink has external addresses, and a lan network has frontends. */
static int load_used(struct used_addresses *used, struct store_tx *tx, struct error *error)
{
    const char **addresses = NULL;
    struct arena arena = {0};
    size_t n = 0;
    int rv = query_networks_external_addresses_get_addresses(tx->db, used->uplink_id, &arena,
                                                             &addresses, &n, error);

    append_parsed(&used->ips, addresses, n);
    for (enum record_kind kind = 0; rv == ERROR_NONE && kind < RECORD_N_KINDS; kind++) {
        n = 0;
        if (record_kind_is_stored_frontend(tx, kind)) {
            rv = mapper_kind_text_names(tx->db, record_entity(kind), used->uplink_id, &arena,
                                        &addresses, &n, error);
        }
        append_parsed(&used->ips, addresses, n);
    }
    arena_close(&arena);
    return rv != ERROR_NONE ? rv : sort_used(&used->ips, error);
}

/* Returns the index of the first address that isn't below IP. */
static size_t find_place(const struct buffer *used, const struct ip *ip)
{
    size_t low = 0;
    size_t high;
    const struct ip *ips = ips_of(used, &high);

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (ip_compare(&ips[middle], ip) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* USED doesn't have IP. */
static int add_used(struct buffer *used, const struct ip *ip, struct error *error)
{
    size_t place = find_place(used, ip);
    struct ip *ips;
    size_t n;

    buffer_append(used, ip, sizeof *ip);
    if (buffer_failed(used)) {
        return error_no_memory(error);
    }
    ips = ips_of(used, &n);
    memmove(&ips[place + 1], &ips[place], (n - 1 - place) * sizeof *ips);
    ips[place] = *ip;
    return ERROR_NONE;
}

/* True: LAST is N addresses after FIRST. */
static bool is_at_distance(const struct ip *first, const struct ip *last, size_t n)
{
    struct ip sum = *first;

    for (size_t i = sum.family == 4 ? 4 : 16; i > 0; i--) {
        n += sum.bytes[i - 1];
        sum.bytes[i - 1] = (uint8_t)n;
        n >>= 8;
    }
    return ip_compare(&sum, last) == 0;
}

/* If IP is in use, finds the last one of the consecutive addresses in use that begin with it. */
static bool find_end_of_used(const struct buffer *used, const struct ip *ip, struct ip *ret_last)
{
    const size_t first = find_place(used, ip);
    size_t low = first;
    size_t high;
    const struct ip *ips = ips_of(used, &high);

    if (first == high || ip_compare(&ips[first], ip) != 0) {
        return false;
    }
    while (high - low > 1) {
        size_t middle = low + (high - low) / 2;

        if (is_at_distance(ip, &ips[middle], middle - first)) {
            low = middle;
        } else {
            high = middle;
        }
    }
    *ret_last = ips[low];
    return true;
}

void address_cache_close(struct address_cache *cache)
{
    while (cache->uplinks != NULL) {
        struct used_addresses *used = cache->uplinks;

        cache->uplinks = used->next;
        buffer_close(&used->ips);
        buffer_close(&used->reserved);
        free(used);
    }
    buffer_close(&cache->served);
    buffer_close(&cache->not_floating);
    target_cache_close(&cache->targets);
    *cache = (struct address_cache){0};
}

void address_cache_forget_networks(struct address_cache *cache)
{
    for (struct used_addresses *used = cache->uplinks; used != NULL; used = used->next) {
        used->has_reserved = false;
    }
    buffer_reset(&cache->not_floating);
}

/* -- The search ------------------------------------------------------------ */

struct search {
    struct store_tx *tx;
    const struct network *network;
    const struct network *uplink;
    const struct project *project;
    int family;
    bool is_served;
    bool is_floating;
    struct address_cache *cache;
    struct used_addresses *used; /* Of UPLINK, in CACHE. */
    bool is_found;
    struct ip ip; /* The result, if IS_FOUND. */
};

/* Reserves the ranges in the uplink's config value KEY. */
static int reserve_ranges(struct search *search, const char *key, struct error *error)
{
    struct text_list list;
    const char *item;

    if (!text_list_init(&list, string_map_get_or_empty(&search->uplink->config, key))) {
        return error_no_memory(error);
    }
    while ((item = text_list_next(&list)) != NULL) {
        struct ip_range range;

        if (ip_range_parse(item, &range)) {
            buffer_append(&search->used->reserved, &range, sizeof range);
        }
    }
    text_list_close(&list);
    return ERROR_NONE;
}

/* Sorts the ranges in BUFFER, which has some, and joins those that overlap or touch. */
static void join_ranges(struct buffer *buffer)
{
    struct ip_range *ranges = (struct ip_range *)(void *)buffer->data;
    const size_t n = buffer->size / sizeof *ranges;
    size_t last = 0;

    qsort(ranges, n, sizeof *ranges, compare_ips);
    for (size_t i = 1; i < n; i++) {
        struct ip *end = &ranges[last].last;
        struct ip next;

        if (ip_compare(&ranges[i].first, ip_next(end, &next) ? &next : end) > 0) {
            ranges[++last] = ranges[i];
        } else if (ip_compare(&ranges[i].last, end) > 0) {
            *end = ranges[i].last;
        }
    }
    buffer->size = (last + 1) * sizeof *ranges;
}

/* Finds the subnets that networks route on the uplink, and the ranges that the uplink hands out to
 * networks and to DHCP clients. */
static int load_reserved(struct search *search, struct error *error)
{
    static const char *const keys[] = {"ipv4.ovn.ranges", "ipv6.ovn.ranges", "ipv4.dhcp.ranges",
                                       "ipv6.dhcp.ranges"};
    struct network_external_subnet_selector selector =
        network_external_subnet_by_uplink_id(search->uplink->id);
    struct buffer *reserved = &search->used->reserved;
    struct network_external_subnet_list list;
    struct store_tx *tx = search->tx;
    int rv = network_external_subnet_get_many(tx->db, &selector, 1, tx->arena, &list, error);

    buffer_reset(reserved);
    for (size_t i = 0; rv == ERROR_NONE && i < list.n_objects; i++) {
        struct ip_subnet subnet;

        if (ip_subnet_parse(list.objects[i].subnet, &subnet)) {
            const struct ip_range range = {ip_subnet_first(&subnet), ip_subnet_last(&subnet)};

            buffer_append(&search->used->reserved, &range, sizeof range);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < sizeof keys / sizeof keys[0]; i++) {
        rv = reserve_ranges(search, keys[i], error);
    }
    if (rv == ERROR_NONE && buffer_failed(reserved)) {
        rv = error_no_memory(error);
    }
    if (rv == ERROR_NONE && reserved->size > 0) {
        join_ranges(reserved);
    }
    search->used->has_reserved = rv == ERROR_NONE;
    return rv;
}

static int compare_with_range(const void *ip, const void *item)
{
    const struct ip_range *range = item;

    return ip_compare(ip, &range->first) < 0 ? -1 : ip_compare(ip, &range->last) > 0;
}

/* If IP is reserved, finds the end of its range. */
static bool find_end_of_reserved(const struct buffer *reserved, const struct ip *ip,
                                 struct ip *ret_last)
{
    const size_t n = reserved->size / sizeof(struct ip_range);
    const struct ip_range *range =
        n == 0 ? NULL : bsearch(ip, reserved->data, n, sizeof *range, compare_with_range);

    if (range != NULL) {
        *ret_last = range->last;
    }
    return range != NULL;
}

/* Notes IP, which is served or a member's, so that searches for other networks skip it, too. */
static int add_conflict(struct search *search, const struct ip *ip, struct error *error)
{
    struct address_cache *cache = search->cache;
    int rv = add_used(&cache->served, ip, error);

    if (rv != ERROR_NONE || ++cache->n_conflicts != CONFLICTS_MAX) {
        return rv;
    }
    rv = served_list_addresses(search->tx, &cache->served, error);
    return rv != ERROR_NONE ? rv : sort_used(&cache->served, error);
}

/* The search for a floating address has met a tenant's target. The request skips all of them from now on. */
static int load_targets(struct search *search, struct error *error)
{
    struct buffer *targets = &search->cache->not_floating;
    int rv;

    buffer_reset(targets);
    rv = floating_targets_list(search->tx, targets, error);
    return rv != ERROR_NONE ? rv : sort_used(targets, error);
}

/* Makes IP the result, unless the request has used it since the cache was filled, it is served
 * already, or it can't float. ERROR_INVALID: the uplink refuses it. */
static int try_address(struct search *search, const struct ip *ip, struct error *error)
{
    struct external_address held;
    char text[IP_TEXT_SIZE];
    int rv = frontend_check_uplink(ip, search->uplink, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (search->is_floating) {
        rv = floating_targets_check_address(search->tx, &search->cache->targets, ip, error);
    }
    if (rv == ERROR_INVALID) {
        error_clear(error);
        return load_targets(search, error);
    }
    ip_format(ip, text);
    if (rv == ERROR_NONE && search->is_served) {
        rv = served_check_address(search->tx, text, error);
    }
    if (rv == ERROR_CONFLICT) {
        error_clear(error);
        return add_conflict(search, ip, error);
    }
    if (rv == ERROR_NONE) {
        rv = external_address_get_one(search->tx->db, search->uplink->id, text, search->tx->arena,
                                      &held, error);
    }
    if (rv == ERROR_NOT_FOUND) {
        search->is_found = true;
        search->ip = *ip;
    } else if (rv != ERROR_NONE) {
        return rv;
    }
    error_clear(error);
    rv = add_used(&search->used->ips, ip, error);
    if (rv == ERROR_NONE && search->is_found && search->is_served) {
        rv = add_used(&search->cache->served, ip, error);
    }
    return rv;
}

/* The route of a lan network is a pool, not a subnet: its first and last address count, too. */
static bool may_choose(const struct search *search, const struct ip_subnet *route,
                       const struct ip_subnet *subnet, const struct ip *ip)
{
    return search->uplink->type == NETWORK_LAN ||
           (ip_subnet_has_host(route, ip) && ip_subnet_has_host(subnet, ip));
}

/* Looks for the lowest free address in SUBNET, which is ROUTE or a part of it. */
static int search_subnet(struct search *search, const struct ip_subnet *route,
                         const struct ip_subnet *subnet, struct error *error)
{
    struct ip ip = ip_subnet_first(subnet);
    unsigned n_refusals = 0;
    struct ip last;

    do {
        int rv = ERROR_NONE;

        last = ip;
        if (!find_end_of_reserved(&search->used->reserved, &ip, &last) &&
            !find_end_of_used(&search->used->ips, &ip, &last) &&
            !(search->is_served && find_end_of_used(&search->cache->served, &ip, &last)) &&
            !(search->is_floating && find_end_of_used(&search->cache->not_floating, &ip, &last)) &&
            may_choose(search, route, subnet, &ip)) {
            rv = try_address(search, &ip, error);
        }
        if (rv == ERROR_INVALID) {
            error_clear(error);
            n_refusals++;
        } else if (rv != ERROR_NONE) {
            return rv;
        }
    } while (!search->is_found && n_refusals <= REFUSALS_MAX && ip_next(&last, &ip) &&
             ip_subnet_contains(subnet, &ip));
    return ERROR_NONE;
}

/* Searches the parts of ROUTE that the project may use. */
static int search_route(struct search *search, const struct ip_subnet *route, struct error *error)
{
    const char *subnets =
        string_map_get_or_empty(&search->project->config, "restricted.networks.subnets");
    const char *uplink = search->uplink->name;
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (!project_is_restricted(search->project) || subnets[0] == '\0' ||
        strcmp(search->uplink->project_name, PROJECT_DEFAULT) != 0) {
        return search_subnet(search, route, route, error);
    }
    if (!text_list_init(&list, subnets)) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && !search->is_found && (item = text_list_next(&list)) != NULL) {
        struct restricted_subnet allowed;

        rv = restricted_subnet_parse(item, &allowed, error);
        if (rv == ERROR_NONE && strlen(uplink) == allowed.uplink_size &&
            memcmp(uplink, allowed.uplink, allowed.uplink_size) == 0 &&
            ip_subnet_overlaps(route, &allowed.subnet)) {
            rv = search_subnet(search, route,
                               allowed.subnet.prefix > route->prefix ? &allowed.subnet : route,
                               error);
        }
    }
    text_list_close(&list);
    return rv;
}

static int search_routes(struct search *search, struct error *error)
{
    const char *key = search->family == 4 ? "ipv4.routes" : "ipv6.routes";
    struct text_list list;
    const char *item;
    int rv = ERROR_NONE;

    if (!text_list_init(&list, string_map_get_or_empty(&search->uplink->config, key))) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && !search->is_found && (item = text_list_next(&list)) != NULL) {
        struct ip_subnet route;

        if (ip_subnet_parse(item, &route) && route.address.family == search->family) {
            rv = search_route(search, &route, error);
        }
    }
    text_list_close(&list);
    return rv;
}

/* Reads what the cache lacks, and searches. */
static int search_with_cache(struct search *search, struct error *error)
{
    struct address_cache *cache = search->cache;
    int rv = ERROR_NONE;

    search->used = cache->uplinks;
    while (search->used != NULL && search->used->uplink_id != search->uplink->id) {
        search->used = search->used->next;
    }
    if (search->used == NULL) {
        search->used = malloc(sizeof *search->used);
        if (search->used == NULL) {
            return error_no_memory(error);
        }
        *search->used =
            (struct used_addresses){.next = cache->uplinks, .uplink_id = search->uplink->id};
        cache->uplinks = search->used;
        rv = load_used(search->used, search->tx, error);
    }
    if (rv == ERROR_NONE && !search->used->has_reserved) {
        rv = load_reserved(search, error);
    }
    return rv != ERROR_NONE ? rv : search_routes(search, error);
}

int free_address_find(struct address_cache *cache, struct store_tx *tx,
                      const struct network *network, const struct network *uplink,
                      const struct project *project, int family, bool is_floating,
                      struct ip *ret_ip, struct error *error)
{
    struct search search = {.tx = tx,
                            .network = network,
                            .uplink = uplink,
                            .project = project,
                            .family = family,
                            .is_served = network_is_served(network),
                            .is_floating = is_floating,
                            .cache = cache};
    const bool was_empty = cache->uplinks == NULL;
    int rv = search_with_cache(&search, error);

    if (rv == ERROR_NONE && !search.is_found && !was_empty) {
        address_cache_close(cache); /* The request may have freed an address. */
        rv = search_with_cache(&search, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!search.is_found) {
        return error_set(error, ERROR_CONFLICT,
                         "No address in \"ipv%d.routes\" of %snetwork %s is free for project %s",
                         family, uplink->type == NETWORK_LAN ? "" : "uplink ",
                         TEXT_QUOTED(uplink->name), TEXT_QUOTED(project->name));
    }
    *ret_ip = search.ip;
    return ERROR_NONE;
}
