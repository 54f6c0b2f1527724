/* network_range.h - the address ranges in a network's config. */
#ifndef LBSTATE_RULES_NETWORK_RANGE_H
#define LBSTATE_RULES_NETWORK_RANGE_H

#include "base/error.h"
#include "entity/network.h"
#include "rules/ip.h"

/* Parses an element of a list of ranges, "first-last", which must be in SUBNET. An address that
 * begins with a zero byte ("0.0.0.10") is relative to the start of SUBNET. If SUBNET is NULL, any
 * range is valid. ERROR_INVALID. */
MUST_CHECK int network_range_parse(const char *text, const struct ip_subnet *subnet,
                                   struct ip_range *ret_range, struct error *error);

/* Checks that ipv4.ovn.ranges and ipv6.ovn.ranges of a bridge are in its subnet, and don't overlap
 * with the ranges of its DHCP server. */
MUST_CHECK int network_check_bridge_ranges(const struct network *network, struct error *error);

/* Checks the lists of ranges that NETWORK has and CURRENT, which may be NULL, doesn't: no range is
 * backward, and those for ovn networks are in the gateway's subnet. So an uplink can move in two
 * steps: first its gateway, then its ranges. ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int network_check_new_ranges(const struct network *current,
                                        const struct network *network, struct error *error);

/* *RET_OFFERED: UPLINK may give IP to a network, as one of its ranges or, if it has none, of its
 * subnet. ERROR_NO_MEMORY. */
MUST_CHECK int network_ranges_offer(const struct network *uplink, const struct ip *ip,
                                    bool *ret_offered, struct error *error);

#endif
