/* external_subnet.h - the subnets of an uplink that networks, load balancers and forwards may use:
 * for listen addresses, for subnets that are routed without translation, and for addresses for
 * translation. A lan network is the uplink of its own load balancers and forwards.
 *
 * The messages are Incus'. All errors are ERROR_INVALID, or ERROR_NO_MEMORY. */
#ifndef LBSTATE_RULES_EXTERNAL_SUBNET_H
#define LBSTATE_RULES_EXTERNAL_SUBNET_H

#include "base/error.h"
#include "entity/network.h"
#include "rules/ip.h"

#include <stdbool.h>
#include <stddef.h>

/* Two families, each with a subnet and an address for translation. */
#define EXTERNAL_SUBNETS_MAX 4

/* Returns IP as a subnet with a single address. */
struct ip_subnet external_subnet_of_host(const struct ip *ip);

/* Returns the subnets that an ovn network routes on its uplink without translation, and their
 * number. */
size_t external_subnets_untranslated(const struct network *network,
                                     struct ip_subnet ret_subnets[2]);

/* Returns all subnets that the network's config uses on the uplink: the untranslated ones and the
 * network's addresses for translation. */
size_t external_subnets_of_network(const struct network *network,
                                   struct ip_subnet ret_subnets[EXTERNAL_SUBNETS_MAX]);

/* Whether a route of UPLINK contains SUBNET. */
MUST_CHECK int external_subnet_is_routed(const struct ip_subnet *subnet,
                                         const struct network *uplink, bool *ret_routed,
                                         struct error *error);

/* Checks that a host of UPLINK can have the address IP. The uplink's routes don't matter. */
MUST_CHECK int external_subnet_check_host(const struct ip *ip, const struct network *uplink,
                                          struct error *error);

/* Checks whether SUBNET may be used on UPLINK. ERROR_INVALID: `Uplink network doesn't contain
 * "203.0.113.9/32" in its routes`, `Requested subnet "192.0.2.1/32" would mask the uplink gateway`.
 * A single address must also be one that a host can have: `Address "192.0.2.255" is the broadcast
 * address of the uplink network`. */
MUST_CHECK int external_subnet_check_uplink(const struct ip_subnet *subnet,
                                            const struct network *uplink, struct error *error);

/* Checks whether SUBNET is in a project's restricted.networks.subnets, if the project has any.
 * ERROR_INVALID: `Project doesn't contain "203.0.113.9/32" in its restricted uplink subnets`. */
MUST_CHECK int external_subnet_check_project(const struct ip_subnet *subnet,
                                             const char *uplink_name,
                                             const struct string_map *project_config,
                                             struct error *error);

#endif
