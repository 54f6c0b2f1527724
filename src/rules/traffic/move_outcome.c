#include "rules/traffic/move_outcome.h"

#include "rules/keys/config_key.h"
#include "rules/keys/keep_connections.h"
#include "rules/keys/mode.h"
#include "rules/keys/source.h"
#include "rules/keys/source_pool.h"

static const struct move_outcome copied = {"yes", "copied", "survive a move"};
static const struct move_outcome copied_to_members = {
    "yes", "copied",
    "survive a move, unless their backend is a port that a member publishes for a container. To "
    "keep "
    "those, run the container in the host's network"};
static const struct move_outcome direct = {"yes", "direct", "survive a move"};
static const struct move_outcome floating = {
    "no", "floating", "end at a move, because they belong to a program on the holder"};
static const struct move_outcome switched_off = {
    "no", "switched_off", "end at a move, because " KEEP_CONNECTIONS_KEY " is false"};
static const struct move_outcome node_source = {
    "no", "node_source",
    "end at a move, because backends see the holder's own address. To keep them, let the backends "
    "admit the listen address, and set " SOURCE_KEY "=listen"};
static const struct move_outcome bgp = {
    "no", "bgp",
    "end at a move, because with NAT behind BGP only connections from a source pool can move"};
static const struct move_outcome source_pool = {
    "partly", "source_pool",
    "survive a move if they have a source from the pool; those with the holder's own address end"};
static const struct move_outcome client_source = {
    "conditionally", "client_source",
    "survive a move only if the backends' gateway moves with the address"};

static enum service_source find_source(const struct string_map *config,
                                       const struct string_map *network_config, bool has_pool)
{
    struct source_keys keys = source_read(string_map_get_or_empty(config, SOURCE_KEY),
                                          string_map_get_or_empty(config, SOURCE_PRESERVE_KEY));

    keys.hides_client |= has_pool; /* A pool implies SNAT, whatever the network's default is. */
    return source_resolve(
        keys, source_read(string_map_get_or_empty(network_config, SOURCE_KEY), "").source);
}

const struct move_outcome *move_outcome_find(enum record_kind kind, const struct string_map *config,
                                             const struct string_map *network_config,
                                             bool targets_member)
{
    const bool is_bgp = announce_is_bgp(string_map_get_or_empty(network_config, ANNOUNCE_KEY));
    const bool has_pool = string_map_get_or_empty(config, SOURCE_POOL_KEY)[0] != '\0';
    const enum service_source source = find_source(config, network_config, has_pool);

    if (kind == RECORD_ADDRESS) {
        return &floating;
    }
    if (mode_is_direct(string_map_get_or_empty(config, MODE_KEY))) {
        return &direct;
    }
    if (config_is_false(string_map_get(config, KEEP_CONNECTIONS_KEY))) {
        return &switched_off;
    }
    if (!has_pool && (is_bgp || source == SOURCE_NODE)) {
        return is_bgp ? &bgp : &node_source;
    }
    if (is_bgp || source == SOURCE_NODE) {
        return &source_pool;
    }
    return source == SOURCE_CLIENT ? &client_source : targets_member ? &copied_to_members : &copied;
}
