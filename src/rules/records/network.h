/* network.h - the rules of networks. All errors are ERROR_INVALID. */
#ifndef LBSTATE_RULES_NETWORK_H
#define LBSTATE_RULES_NETWORK_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network.h"
#include "rules/ip.h"

#define NETWORK_NAME_MAX       15
#define NETWORK_FIRST_FREE_MAX 256

/* Parses "bridge", "ovn", "physical" and "lan"; false for other words (`Unknown driver`). */
bool network_type_parse(const char *word, enum network_type *ret_type);
const char *network_type_name(enum network_type type);
/* "Pending", "Created", "Errored". */
const char *network_state_name(enum network_state state);

/* True: networks of TYPE have load balancers and forwards. */
bool network_type_has_frontends(enum network_type type);

/* True: networks of TYPE can be uplinks. These exist only in the default project. */
bool network_type_is_uplink(enum network_type type);

/* True: lbtrafficd serves the load balancers and forwards of NETWORK. It is a lan network, or an
 * ovn network with traffic.serve. */
bool network_is_served(const struct network *network);

/* Checks the rules that all types share. ERROR_INVALID: `Invalid network name: ...`, as in Incus.
 * network_validate() checks that the name of a bridge has 2 to NETWORK_NAME_MAX characters. */
MUST_CHECK int network_validate_name(const char *name, struct error *error);

/* Checks the name of a bridge, and all config keys by the network's type. Keys with an empty value
 * count as absent. ERROR_INVALID: `Invalid option for network "x1" option "foo"`, `Option "network"
 * is required` for ovn. ERROR_TOO_LARGE: see record_size.h. */
MUST_CHECK int network_validate(const struct network *network, struct error *error);

/* As network_validate(), for a NETWORK that replaces CURRENT. Invalid keys, an invalid name and an
 * excessive size are accepted if CURRENT has them. */
MUST_CHECK int network_validate_change(const struct network *current, const struct network *network,
                                       struct error *error);

/* Checks that each key of CONFIG with an empty value is one that NETWORK has or can have. Such keys
 * aren't stored, so the other checks don't see them. */
MUST_CHECK int network_check_empty_keys(const struct network *network,
                                        const struct string_map *config, struct error *error);

/* Checks each config key and its value alone, as every release has done. The value "auto" is
 * refused, because it is never stored. */
MUST_CHECK int network_check_syntax(const struct network *network, struct error *error);

/* Returns the network's own address of FAMILY on its uplink, from volatile.network.ipv4.address or
 * .ipv6.address; false if it has none. */
bool network_uplink_address(const struct network *network, int family, struct ip *ret_ip);

/* Returns the gateway of an uplink with its prefix length: ipv4.address (of a bridge) or
 * ipv4.gateway, and the same for IPv6. Returns false if the uplink doesn't have FAMILY; networks
 * behind it then don't get an address of FAMILY either. */
bool network_gateway_subnet(const struct network *uplink, int family, struct ip_subnet *ret_subnet);

/* Chooses a free address from the uplink's ipv4.ovn.ranges or ipv6.ovn.ranges; TAKEN returns true
 * for addresses in use. It is the first one, as in Incus, unless addresses beyond the first
 * NETWORK_FIRST_FREE_MAX are in use: then the search takes logarithmic time, and may leave a gap
 * until no other address is free.
 * Without IPv6 ranges it chooses the address in the gateway's
 * subnet that belongs to the network's hardware address. ERROR_INVALID: the uplink doesn't have
 * FAMILY, there is no range, or no free address. */
MUST_CHECK int network_choose_uplink_address(const struct network *uplink, int family,
                                             const char *hwaddr,
                                             bool (*taken)(const struct ip *ip, void *data),
                                             void *data, struct ip *ret_ip, struct error *error);

/* Sets the config keys that Incus sets whenever an ovn network or a bridge is created or changed:
 * replaces the value "auto" of ipv4.address and ipv6.address, and then sets ipv4.nat and ipv6.nat;
 * sets bridge.mtu of an ovn network. If IS_NEW, absent addresses count as "auto". The random parts
 * of addresses depend only on SEED. */
MUST_CHECK int network_fill_config(struct network *network, bool is_new, uint64_t seed,
                                   struct arena *arena, struct error *error);

/* Copies the config keys that the daemon fills in from CURRENT to NETWORK, its new version, unless
 * NETWORK has other values than "auto" for them. NETWORK has no empty values. ERROR_NO_MEMORY. */
MUST_CHECK int network_keep_filled(const struct network *current, struct network *network,
                                   struct arena *arena, struct error *error);

/* Checks that the changed NETWORK has the volatile keys of WANTED. It lacks them if they are its
 * addresses on a previous uplink; the same change would then have another result the next time. */
MUST_CHECK int network_check_volatile(const struct string_map *wanted,
                                      const struct network *network, struct error *error);

#endif
