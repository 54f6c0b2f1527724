#include "records/addresses/uplink.h"

#include "entity/external_address.mapper.h"
#include "entity/external_address.queries.h"
#include "entity/network.queries.h"
#include "entity/network_external_subnet.mapper.h"
#include "records/addresses/routed_subnet.h"
#include "records/lookup.h"
#include "rules/keys/config_key.h"
#include "rules/records/external_subnet.h"
#include "rules/records/network.h"
#include "rules/records/network_range.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

/* A network has two own addresses (IPv4, IPv6), and two for translation. */
#define OWN_ADDRESSES_MAX 4

static const struct {
    int family;
    const char *uplink_address; /* Chosen by the server, if it isn't set. */
    const char *address;
    const char *nat_address;
} families[] = {
    {4, "volatile.network.ipv4.address", "ipv4.address", "ipv4.nat.address"},
    {6, "volatile.network.ipv6.address", "ipv6.address", "ipv6.nat.address"},
};

#define N_FAMILIES (sizeof families / sizeof families[0])

_Static_assert(NETWORK_BRIDGE == 0 && NETWORK_PHYSICAL == 4, "the named queries have the numbers");

/* Finds the uplinks that PROJECT may use, but at most two. */
static int find_allowed(struct store_tx *tx, const struct project *project, const char **ret_name,
                        size_t *ret_n_found, struct error *error)
{
    struct text_list list;
    const char *name;
    int rv = ERROR_NONE;

    *ret_n_found = 0;
    if (!project_is_restricted(project)) {
        const char **names = NULL;

        rv = query_networks_get_uplinks(tx->db, tx->arena, &names, ret_n_found, error);
        if (*ret_n_found > 0) {
            *ret_name = names[0];
        }
        return rv;
    }
    if (!text_list_init(&list,
                        string_map_get_or_empty(&project->config, "restricted.networks.uplinks"))) {
        return error_no_memory(error);
    }
    while (rv == ERROR_NONE && *ret_n_found < 2 && (name = text_list_next(&list)) != NULL) {
        const char *found = NULL;

        rv = query_networks_get_uplink(tx->db, name, tx->arena, &found, NULL, error);
        if (found != NULL && (*ret_n_found == 0 || strcmp(*ret_name, name) != 0)) {
            *ret_name = found;
            ++*ret_n_found;
        }
    }
    text_list_close(&list);
    return rv;
}

int store_uplink_choose(struct store_tx *tx, struct network *network, const struct project *project,
                        struct error *error)
{
    const char *found = NULL;
    size_t n_found;
    int rv;

    if (network->type != NETWORK_OVN || string_map_get(&network->config, "network") != NULL) {
        return ERROR_NONE;
    }
    rv = find_allowed(tx, project, &found, &n_found, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (n_found == 0) {
        error_set(error, ERROR_INVALID, "No allowed uplink networks in project");
        return error_in_field(error, "config.network");
    }
    /* With several allowed uplinks the client must name one: network_validate() reports that. */
    if (n_found == 1 && !string_map_set(&network->config, tx->arena, "network", found)) {
        return error_no_memory(error);
    }
    return ERROR_NONE;
}

static bool has_same_uplink(const struct network *current, const struct network *network)
{
    return current != NULL && current->uplink_id.set == network->uplink_id.set &&
           current->uplink_id.value == network->uplink_id.value;
}

int store_uplink_find(struct store_tx *tx, const struct network *current, struct network *network,
                      const struct project *project, struct network *ret_uplink,
                      struct error *error)
{
    const char *name = string_map_get_or_empty(&network->config, "network");
    struct network uplink;
    int rv;

    network->uplink_id = (struct opt_i64){0};
    if (network->type != NETWORK_OVN || strcmp(name, "none") == 0) {
        return ERROR_NONE;
    }
    rv = store_find_in_default(tx, name, &uplink, error);
    if (rv == ERROR_NONE) {
        network->uplink_id = some_i64(uplink.id);
    }
    if (rv == ERROR_NOT_FOUND ||
        (rv == ERROR_NONE && !has_same_uplink(current, network) &&
         !(network_type_is_uplink(uplink.type) && project_allows_uplink(project, name)))) {
        error_set(error, ERROR_INVALID,
                  "Option \"network\" value \"%s\" is not one of the allowed uplink "
                  "networks in project",
                  name);
        return error_in_field(error, "config.network");
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    *ret_uplink = uplink;
    return ERROR_NONE;
}

static bool has_subnet(const struct ip_subnet *subnets, size_t n_subnets,
                       const struct ip_subnet *subnet)
{
    for (size_t i = 0; i < n_subnets; i++) {
        if (subnets[i].prefix == subnet->prefix &&
            ip_compare(&subnets[i].address, &subnet->address) == 0) {
            return true;
        }
    }
    return false;
}

/* Checks the own addresses that NETWORK has and CURRENT doesn't. */
static int check_own_addresses(const struct network *current, const struct network *network,
                               const struct network *uplink, struct error *error)
{
    for (size_t i = 0; i < N_FAMILIES; i++) {
        struct ip before;
        struct ip ip;

        if (!network_uplink_address(network, families[i].family, &ip) ||
            (has_same_uplink(current, network) &&
             network_uplink_address(current, families[i].family, &before) &&
             ip_compare(&before, &ip) == 0)) {
            continue;
        }
        if (external_subnet_check_host(&ip, uplink, error) != ERROR_NONE) {
            return error_in_field(error, "config.%s", families[i].uplink_address);
        }
    }
    return ERROR_NONE;
}

int store_uplink_check_subnets(const struct network *current, const struct network *network,
                               const struct network *uplink, const struct project *project,
                               struct error *error)
{
    struct ip_subnet before[EXTERNAL_SUBNETS_MAX];
    struct ip_subnet subnets[EXTERNAL_SUBNETS_MAX];
    size_t n_before =
        has_same_uplink(current, network) ? external_subnets_of_network(current, before) : 0;
    size_t n_subnets = external_subnets_of_network(network, subnets);
    int rv = check_own_addresses(current, network, uplink, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_subnets; i++) {
        if (has_subnet(before, n_before, &subnets[i])) {
            continue;
        }
        rv = external_subnet_check_project(&subnets[i], uplink->name, &project->config, error);
        if (rv == ERROR_NONE) {
            rv = external_subnet_check_uplink(&subnets[i], uplink, error);
        }
    }
    return store_blame(rv, "config", error);
}

/* Bytes of a hardware address with Incus' prefix, "10:66:6a:xx:xx:xx", and a NUL. */
#define HWADDR_SIZE 18

static void choose_hwaddr(uint64_t seed, char out[HWADDR_SIZE])
{
    snprintf(out, HWADDR_SIZE, "10:66:6a:%02x:%02x:%02x", (unsigned)(seed >> 16 & 0xff),
             (unsigned)(seed >> 8 & 0xff), (unsigned)(seed & 0xff));
}

/* The search for a free address on an uplink. */
struct search {
    struct store_tx *tx;
    int64_t uplink_id;
    struct error error; /* Of a look-up. It ends the search, whose result is then invalid. */
};

static bool is_taken(const struct ip *ip, void *data)
{
    struct search *search = data;
    const struct ip_subnet host = external_subnet_of_host(ip);
    struct network_external_subnet subnet;
    struct external_address held;
    char text[IP_TEXT_SIZE];
    int rv;

    if (search->error.code != ERROR_NONE) {
        return false;
    }
    ip_format(ip, text);
    rv = external_address_get_one(search->tx->db, search->uplink_id, text, search->tx->arena, &held,
                                  &search->error);
    if (rv != ERROR_NOT_FOUND) {
        return rv == ERROR_NONE;
    }
    error_clear(&search->error);
    rv = routed_subnet_find(search->tx, search->uplink_id, &host, 0, &subnet, &search->error);
    return rv == ERROR_NONE && subnet.subnet != NULL;
}

/* True: NETWORK has a subnet of family I, so it needs an address of this family on the uplink. */
static bool has_family(const struct network *network, size_t i)
{
    const char *own = string_map_get_or_empty(&network->config, families[i].address);

    return own[0] != '\0' && strcmp(own, "none") != 0;
}

int store_uplink_inherit_addresses(const struct network *current, struct network *network,
                                   const struct network *uplink, struct arena *arena,
                                   struct error *error)
{
    for (size_t i = 0; i < N_FAMILIES; i++) {
        const char *key = families[i].uplink_address;
        const char *before = string_map_get_or_empty(&current->config, key);
        const char *after = string_map_get_or_empty(&network->config, key);
        bool is_offered = false;
        struct ip ip;

        if (!has_same_uplink(current, network)) {
            if (strcmp(before, after) == 0) {
                string_map_remove(&network->config, key);
            }
        } else if (network->uplink_id.set && *after == '\0' && has_family(network, i) &&
                   network_uplink_address(current, families[i].family, &ip) &&
                   network_ranges_offer(uplink, &ip, &is_offered, error) != ERROR_NONE) {
            return (int)error->code;
        }
        if (is_offered && !string_map_set(&network->config, arena, key, before)) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

/* True: NETWORK has no address of family I on UPLINK, but needs one, because both have the
 * family. */
static bool lacks_address(const struct network *network, const struct network *uplink, size_t i)
{
    struct ip_subnet gateway;
    struct ip ip;

    return has_family(network, i) && !network_uplink_address(network, families[i].family, &ip) &&
           network_gateway_subnet(uplink, families[i].family, &gateway);
}

int store_uplink_check_addresses(const struct network *network, const struct network *uplink,
                                 struct error *error)
{
    for (size_t i = 0; i < N_FAMILIES; i++) {
        if (lacks_address(network, uplink, i)) {
            return error_set(error, ERROR_INVALID,
                             "The network has no IPv%d address on its uplink, which has a gateway: "
                             "its next change sets %s",
                             families[i].family, families[i].uplink_address);
        }
    }
    return ERROR_NONE;
}

static int choose_address(struct store_tx *tx, struct network *network,
                          const struct network *uplink, uint64_t seed, size_t i,
                          struct error *error)
{
    struct search search = {.tx = tx, .uplink_id = uplink->id};
    char hwaddr[HWADDR_SIZE];
    char text[IP_TEXT_SIZE];
    struct ip ip;
    char *copy;
    int rv;

    choose_hwaddr(seed, hwaddr);
    rv = network_choose_uplink_address(uplink, families[i].family, hwaddr, is_taken, &search, &ip,
                                       error);
    if (search.error.code != ERROR_NONE) {
        *error = search.error;
        return (int)error->code;
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    ip_format(&ip, text);
    copy = arena_strdup(tx->arena, text);
    if (copy == NULL ||
        !string_map_set(&network->config, tx->arena, families[i].uplink_address, copy)) {
        return error_no_memory(error);
    }
    return ERROR_NONE;
}

int store_uplink_choose_addresses(struct store_tx *tx, const struct network *current,
                                  struct network *network, const struct network *uplink,
                                  uint64_t seed, struct error *error)
{
    for (size_t i = 0; i < N_FAMILIES; i++) {
        int rv = lacks_address(network, uplink, i)
                     ? choose_address(tx, network, uplink, seed, i, error)
                     : ERROR_NONE;

        if (rv == ERROR_INVALID && has_same_uplink(current, network) &&
            lacks_address(current, uplink, i)) {
            error_clear(error); /* It had no address before the change either. */
        } else if (rv != ERROR_NONE) {
            return store_blame(rv, "config.network", error);
        }
    }
    return ERROR_NONE;
}

/* Reports that WANTED overlaps with HELD, which belongs to the network HOLDER_ID. Incus doesn't
 * name this network. Here the message does if the client may see it. */
static int overlap(struct store_tx *tx, const char *wanted, const char *held, int64_t holder_id,
                   struct error *error)
{
    struct network holder;
    int rv = store_follow_network(tx, holder_id, tx->arena, &holder, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!rights_have_project(tx->rights, holder.project_name)) {
        return error_set(error, ERROR_CONFLICT,
                         "External subnet \"%s\" overlaps with another network or NIC", wanted);
    }
    return error_set(error, ERROR_CONFLICT,
                     "External subnet \"%s\" overlaps with another network or NIC: \"%s\" of "
                     "network \"%s\" in project \"%s\"",
                     wanted, held, holder.name, holder.project_name);
}

static int overlap_address(struct store_tx *tx, int64_t uplink_id, const char *address,
                           struct error *error)
{
    struct external_address held;
    char host[IP_TEXT_SIZE];
    struct ip ip;
    int rv = external_address_get_one(tx->db, uplink_id, address, tx->arena, &held, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!ip_parse(address, &ip)) {
        return error_set(error, ERROR_CORRUPT, "\"%s\" is in use and isn't an address", address);
    }
    ip_format_host(&ip, host);
    return overlap(tx, host, address, held.network_id, error);
}

/* Returns the network's own addresses from its config, in canonical form, and their number. */
static size_t own_addresses(const struct network *network, char out[][IP_TEXT_SIZE])
{
    size_t n = 0;

    for (size_t i = 0; i < N_FAMILIES; i++) {
        const char *values[] = {
            string_map_get_or_empty(&network->config, families[i].uplink_address),
            string_map_get_or_empty(&network->config, families[i].nat_address),
        };

        for (size_t j = 0; j < 2; j++) {
            struct ip ip;

            if (ip_parse(values[j], &ip)) {
                ip_format(&ip, out[n]);
                if (n == 0 || strcmp(out[n - 1], out[n]) != 0) {
                    n++;
                }
            }
        }
    }
    return n;
}

int store_uplink_find_subnet(struct store_tx *tx, const struct network *network,
                             const struct ip *ip, struct network_external_subnet *ret_subnet,
                             struct error *error)
{
    const struct ip_subnet host = external_subnet_of_host(ip);

    return routed_subnet_find(tx, network->uplink_id.value, &host, network->id, ret_subnet, error);
}

static int hold_address(struct store_tx *tx, const struct network *network, const char *address,
                        struct error *error)
{
    const struct external_address held = {
        .uplink_id = network->uplink_id.value,
        .address = address,
        .network_id = network->id,
    };
    int rv = external_address_create(tx->db, &held, error);

    return rv == ERROR_CONFLICT ? overlap_address(tx, held.uplink_id, address, error) : rv;
}

/* Checks that ADDRESS, which NETWORK is about to hold, is in no subnet of another network. */
static int check_address(struct store_tx *tx, const struct network *network, const char *address,
                         struct error *error)
{
    struct network_external_subnet subnet = {.subnet = NULL};
    char host[IP_TEXT_SIZE];
    struct ip ip;
    int rv = ERROR_NONE;

    if (ip_parse(address, &ip)) {
        rv = store_uplink_find_subnet(tx, network, &ip, &subnet, error);
    }
    if (rv != ERROR_NONE || subnet.subnet == NULL) {
        return rv;
    }
    ip_format_host(&ip, host);
    return overlap(tx, host, subnet.subnet, subnet.network_id, error);
}

/* *RET_HELD: NETWORK holds ADDRESS on its uplink, as its own or for a frontend. */
static int is_held(struct store_tx *tx, const struct network *network, const char *address,
                   bool *ret_held, struct error *error)
{
    struct external_address held;
    int rv = external_address_get_one(tx->db, network->uplink_id.value, address, tx->arena, &held,
                                      error);

    *ret_held = rv == ERROR_NONE && held.network_id == network->id;
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    return rv;
}

/* Frees NETWORK's stored own addresses, except the N_OWN in OWN. */
static int release_addresses(struct store_tx *tx, const struct network *network,
                             char own[][IP_TEXT_SIZE], size_t n_own, struct error *error)
{
    struct address_in_use_list held;
    int rv =
        query_networks_external_addresses_get_own(tx->db, network->id, tx->arena, &held, error);

    for (size_t i = 0; rv == ERROR_NONE && i < held.n_objects; i++) {
        const struct address_in_use *h = &held.objects[i];
        bool wanted = false;

        for (size_t j = 0; j < n_own && h->uplink_id == network->uplink_id.value; j++) {
            wanted = wanted || strcmp(h->address, own[j]) == 0;
        }
        if (!wanted) {
            rv = external_address_delete_many_by_uplink_id_and_address(tx->db, h->uplink_id,
                                                                       h->address, NULL, error);
        }
    }
    return rv;
}

static int hold_addresses(struct store_tx *tx, const struct network *network, struct error *error)
{
    char own[OWN_ADDRESSES_MAX][IP_TEXT_SIZE];
    size_t n_own = network->uplink_id.set ? own_addresses(network, own) : 0;
    int rv = release_addresses(tx, network, own, n_own, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_own; i++) {
        bool held;

        rv = is_held(tx, network, own[i], &held, error);
        if (rv == ERROR_NONE && !held) {
            rv = hold_address(tx, network, own[i], error);
        }
    }
    return rv;
}

int store_uplink_take_back(struct store_tx *tx, const struct network *network, const char *address,
                           struct error *error)
{
    char own[OWN_ADDRESSES_MAX][IP_TEXT_SIZE];
    size_t n_own = own_addresses(network, own);

    for (size_t i = 0; i < n_own; i++) {
        if (strcmp(own[i], address) == 0) {
            return hold_address(tx, network, address, error);
        }
    }
    return ERROR_NONE;
}

/* Checks that SUBNET, which NETWORK is about to hold, has no address of another network. TEXT is
 * SUBNET as text. */
static int check_addresses_in(struct store_tx *tx, const struct network *network,
                              const struct ip_subnet *subnet, const char *text, struct error *error)
{
    char prefix[IP_TEXT_SIZE];
    int rv = ERROR_NONE;

    for (unsigned i = 0; rv == ERROR_NONE && ip_subnet_text_prefix(subnet, i, prefix); i++) {
        struct address_in_use_list near;

        rv = query_networks_external_addresses_get_by_prefix(tx->db, network->uplink_id.value,
                                                             prefix, tx->arena, &near, error);
        for (size_t j = 0; rv == ERROR_NONE && j < near.n_objects; j++) {
            const struct address_in_use *other = &near.objects[j];
            struct ip ip;

            if (other->network_id != network->id && ip_parse(other->address, &ip) &&
                ip_subnet_contains(subnet, &ip)) {
                rv = overlap(tx, text, other->address, other->network_id, error);
            }
        }
    }
    return rv;
}

/* Checks SUBNET of NETWORK against the addresses and subnets of other networks, unless NETWORK holds
 * it already. */
static int check_subnet(struct store_tx *tx, const struct network *network,
                        const struct ip_subnet *subnet, struct error *error)
{
    const int64_t uplink_id = network->uplink_id.value;
    struct network_external_subnet held;
    char text[IP_TEXT_SIZE];
    int rv = routed_subnet_get(tx, uplink_id, subnet, &held, error);

    if (rv != ERROR_NONE || (held.subnet != NULL && held.network_id == network->id)) {
        return rv;
    }
    ip_subnet_format(subnet, text);
    rv = check_addresses_in(tx, network, subnet, text, error);
    if (rv == ERROR_NONE) {
        rv = routed_subnet_find(tx, uplink_id, subnet, network->id, &held, error);
    }
    return rv != ERROR_NONE || held.subnet == NULL
               ? rv
               : overlap(tx, text, held.subnet, held.network_id, error);
}

int store_uplink_check_overlaps(struct store_tx *tx, const struct network *network,
                                struct error *error)
{
    char own[OWN_ADDRESSES_MAX][IP_TEXT_SIZE];
    struct ip_subnet subnets[2];
    size_t n_own = network->uplink_id.set ? own_addresses(network, own) : 0;
    size_t n_subnets = network->uplink_id.set ? external_subnets_untranslated(network, subnets) : 0;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < n_own; i++) {
        bool held;

        rv = is_held(tx, network, own[i], &held, error);
        if (rv == ERROR_NONE && !held) {
            rv = check_address(tx, network, own[i], error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_subnets; i++) {
        rv = check_subnet(tx, network, &subnets[i], error);
    }
    return store_blame(rv, "config", error);
}

static int hold_subnet(struct store_tx *tx, const struct network *network,
                       const struct ip_subnet *subnet, struct error *error)
{
    char text[IP_TEXT_SIZE];
    const struct network_external_subnet row = {
        .uplink_id = network->uplink_id.value,
        .subnet = text,
        .network_id = network->id,
    };
    struct network_external_subnet held;
    int64_t id;
    int rv = routed_subnet_get(tx, row.uplink_id, subnet, &held, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    ip_subnet_format(subnet, text);
    return held.subnet != NULL ? overlap(tx, text, held.subnet, held.network_id, error)
                               : network_external_subnet_create(tx->db, &row, &id, error);
}

static int hold_subnets(struct store_tx *tx, const struct network *network, struct error *error)
{
    struct ip_subnet subnets[2];
    size_t n_subnets = network->uplink_id.set ? external_subnets_untranslated(network, subnets) : 0;
    uint64_t deleted;
    int rv =
        network_external_subnet_delete_many_by_network_id(tx->db, network->id, &deleted, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_subnets; i++) {
        rv = hold_subnet(tx, network, &subnets[i], error);
    }
    return rv;
}

int store_uplink_hold(struct store_tx *tx, const struct network *network, struct error *error)
{
    int rv = hold_addresses(tx, network, error);

    return store_blame(rv != ERROR_NONE ? rv : hold_subnets(tx, network, error), "config", error);
}
