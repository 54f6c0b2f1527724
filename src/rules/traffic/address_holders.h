/* address_holders.h - listen addresses with their holders, as the store reads them for the status. Pure
 * functions. */
#ifndef LBSTATE_RULES_ADDRESS_HOLDERS_H
#define LBSTATE_RULES_ADDRESS_HOLDERS_H

#include "entity/traffic_status.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TRAFFIC_LISTED_MAX 100 /* Items of each list of the status. */

/* Load balancers that one status decodes to find closed ports. */
#define TRAFFIC_SUSPECTS_MAX 5000

struct traffic_listed_address {
    struct held_address place;
    const char *member; /* "": it has no holder. */
    int64_t since;
    bool is_stranded;
    bool is_floating;
    bool is_bgp; /* Its network has traffic.announce=bgp. */
    /* What the lbtrafficd of the previous release would misread in the record; NULL: nothing. It is set only
     * if such a daemon runs, and the address has no holder. */
    const char *misread;
};

struct traffic_holding {
    struct held_address place;
    int64_t member_id;
    bool is_stranded;
};

struct traffic_holdings {
    struct traffic_holding *all; /* Ordered by the text of the address. */
    size_t n;
};

struct bgp_address {
    struct traffic_holding holding; /* The member's id 0: it has no holder. */
    bool is_direct;
    bool is_checked; /* Its key healthcheck is true, or that of each of its ports. */
    bool is_whole;   /* Its network has bgp-routes. */
};

struct bgp_addresses {
    struct bgp_address *all; /* Ordered by the text of the address. */
    size_t n;
};

/* NULL: HOLDINGS lacks the canonical ADDRESS. */
const struct traffic_holding *traffic_holdings_find(const struct traffic_holdings *holdings,
                                                    const char *address);

/* NULL: BGP lacks the canonical ADDRESS. */
const struct bgp_address *traffic_bgp_find(const struct bgp_addresses *bgp, const char *address);

#endif
