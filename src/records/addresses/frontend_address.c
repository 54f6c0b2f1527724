#include "records/addresses/frontend_address.h"

#include "entity/external_address.mapper.h"
#include "records/addresses/served.h"
#include "records/addresses/uplink.h"
#include "records/lookup.h"
#include "rules/keys/mode.h"
#include "rules/records/network.h"
#include "rules/records/project.h"
#include "rules/records/rights.h"

#include <assert.h>

/* TEXT is the address in the form that Incus has in this message. */
static int overlap(enum record_kind kind, const char *text, struct error *error)
{
    return error_set(error, ERROR_CONFLICT,
                     "%s listen address \"%s\" overlaps with another network or NIC",
                     record_entity(kind)->title, text);
}

static int overlap_host(const struct frontend_address *address, struct error *error)
{
    char host[IP_TEXT_SIZE];

    ip_format_host(&address->ip, host);
    return overlap(address->kind, host, error);
}

/* As overlap(), and names the network HOLDER_ID, whose address or subnet is HELD. No list of load
 * balancers or forwards would show it. */
static int overlap_network(struct store_tx *tx, enum record_kind kind, const char *text,
                           const char *held, int64_t holder_id, struct error *error)
{
    struct network holder = {0};
    struct error plain;
    int rv = store_follow_network(tx, holder_id, tx->arena, &holder, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!rights_have_project(tx->rights, holder.project_name)) {
        return overlap(kind, text, error);
    }
    overlap(kind, text, &plain);
    return error_set(error, ERROR_CONFLICT, "%s: \"%s\" of network \"%s\" in project \"%s\"",
                     plain.message, held, holder.name, holder.project_name);
}

int frontend_address_check_own(struct store_tx *tx, struct frontend_address *address,
                               struct error *error)
{
    const struct network *network = address->network;
    struct external_address held;
    int rv;

    address->is_networks_own = false;
    if (network->type == NETWORK_LAN) {
        return ERROR_NONE;
    }
    rv = external_address_get_one(tx->db, network->uplink_id.value, address->text, tx->arena, &held,
                                  error);
    if (rv == ERROR_NOT_FOUND) {
        error_clear(error);
        return ERROR_NONE;
    }
    if (rv != ERROR_NONE || !external_address_is_own(&held)) {
        return rv;
    }
    if (held.network_id != network->id) {
        return overlap_network(tx, address->kind, address->text, address->text, held.network_id,
                               error);
    }
    address->is_networks_own = true;
    return ERROR_NONE;
}

static int load_uplink(struct store_tx *tx, const struct frontend_address *address,
                       struct network *ret_uplink, struct error *error)
{
    const struct network *network = address->network;
    struct network_cache *cache = address->cache;
    int rv = ERROR_NONE;

    if (network->type == NETWORK_LAN) {
        *ret_uplink = *network;
        return ERROR_NONE;
    }
    if (cache == NULL) {
        return store_follow_network(tx, network->uplink_id.value, tx->arena, ret_uplink, error);
    }
    if (!cache->has_uplink) {
        rv = store_follow_network(tx, network->uplink_id.value, &cache->arena, &cache->uplink,
                                  error);
        cache->has_uplink = rv == ERROR_NONE;
    }
    *ret_uplink = cache->uplink;
    return rv;
}

int frontend_address_check_network(const struct frontend_address *address, struct error *error)
{
    if (address->network->type == NETWORK_OVN && !address->network->uplink_id.set) {
        error_set(error, ERROR_INVALID, "Isolated OVN network cannot use network %s",
                  record_entity(address->kind)->plural);
        return error_in_field(error, "network");
    }
    if (address->kind == RECORD_ADDRESS && network_has_bgp(address->network)) {
        error_set(error, ERROR_INVALID, ANNOUNCE_NO_FLOATING);
        return error_in_field(error, "network");
    }
    return ERROR_NONE;
}

int frontend_address_find_free(struct store_tx *tx, struct frontend_address *address,
                               const struct store_projects *projects, struct address_cache *cache,
                               struct error *error)
{
    const struct network *network = address->network;
    const struct project *project =
        network->type == NETWORK_LAN && project_is_restricted(&projects->requested)
            ? &projects->requested
            : &projects->effective;
    struct network uplink;
    int rv = load_uplink(tx, address, &uplink, error);

    return rv != ERROR_NONE
               ? rv
               : free_address_find(cache, tx, network, &uplink, project, address->ip.family,
                                   address->leads_to_node, &address->ip, error);
}

int frontend_address_check_lan(const struct ip *ip, const struct network *network,
                               const struct store_projects *projects, struct error *error)
{
    int rv;

    if (network->type != NETWORK_LAN) {
        return ERROR_NONE;
    }
    rv = frontend_check_lan_project(ip, network, &projects->requested, error);
    return rv != ERROR_NONE ? rv
                            : frontend_check_lan_project(ip, network, &projects->effective, error);
}

int frontend_address_check_uplink(struct store_tx *tx, const struct frontend_address *address,
                                  const struct store_projects *projects, struct error *error)
{
    struct network uplink = {0};
    int rv;

    rv = load_uplink(tx, address, &uplink, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (ip_host_fault(&address->ip) != NULL) {
        return frontend_check_uplink(&address->ip, &uplink,
                                     error); /* The project isn't the cause. */
    }
    rv =
        uplink.type == NETWORK_LAN
            ? frontend_address_check_lan(&address->ip, &uplink, projects, error)
            : frontend_check_project(&address->ip, uplink.name, &projects->effective.config, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    return frontend_check_uplink(&address->ip, &uplink, error);
}

int frontend_address_check_subnets(struct store_tx *tx, const struct frontend_address *address,
                                   struct error *error)
{
    const struct network *network = address->network;
    struct network_external_subnet subnet = {.subnet = NULL};
    int rv = ERROR_NONE;

    if (network->uplink_id.set) {
        rv = store_uplink_find_subnet(tx, network, &address->ip, &subnet, error);
    }
    if (rv == ERROR_NONE && subnet.subnet != NULL) {
        char host[IP_TEXT_SIZE];

        ip_format_host(&address->ip, host);
        return overlap_network(tx, address->kind, host, subnet.subnet, subnet.network_id, error);
    }
    return rv;
}

int frontend_address_check_others(struct store_tx *tx, const struct frontend_address *address,
                                  struct error *error)
{
    int rv = frontend_address_check_subnets(tx, address, error);

    if (rv == ERROR_NONE && network_is_served(address->network)) {
        rv = served_check_address(tx, address->text, error);
    }
    return rv;
}

int frontend_address_hold(struct store_tx *tx, const struct frontend_address *address, int64_t id,
                          struct error *error)
{
    const size_t offset = record_describe(address->kind)->frontend->uplink_offset;
    struct external_address held = {
        .uplink_id = address->network->uplink_id.value,
        .address = address->text,
        .network_id = address->network->id,
    };
    int rv;

    if (address->network->type == NETWORK_LAN) {
        return ERROR_NONE;
    }
    if (address->is_networks_own) {
        rv = external_address_delete_many_by_uplink_id_and_address(tx->db, held.uplink_id,
                                                                   held.address, NULL, error);
        if (rv != ERROR_NONE) {
            return rv;
        }
    }
    assert(offset != 0);
    *(struct opt_i64 *)(void *)((char *)&held + offset) = some_i64(id);
    rv = external_address_create(tx->db, &held, error);
    return rv == ERROR_CONFLICT ? overlap_host(address, error) : rv;
}
