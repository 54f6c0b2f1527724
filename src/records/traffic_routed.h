/* traffic_routed.h - the listen addresses of the served networks that have traffic.announce=bgp. */
#ifndef LBSTATE_RECORDS_TRAFFIC_ROUTED_H
#define LBSTATE_RECORDS_TRAFFIC_ROUTED_H

#include "records/traffic_places.h"

struct routed_address {
    struct traffic_holding holding; /* The member's id 0: it has no holder. */
    bool is_direct;
    bool is_checked; /* Its key healthcheck is true, or that of each of its ports. */
    bool is_whole;   /* Its network has bgp-routes. */
};

struct routed_addresses {
    struct routed_address *all; /* Ordered by the text of the address. */
    size_t n;
};

/* Reads those of the networks that SUMMARY names, into tx->arena. Errors are those of the store. */
MUST_CHECK int traffic_routed_read(struct store_tx *tx, const struct traffic_summary *summary,
                                   struct routed_addresses *ret_routed, struct error *error);

/* NULL: ROUTED lacks the canonical ADDRESS. */
const struct routed_address *traffic_routed_find(const struct routed_addresses *routed,
                                                 const char *address);

#endif
