/* held_addresses.h - finds the addresses that a problem concerns. Each function scans one table at
 * most, and allocates in tx->arena. They need SCHEMA_WITH_TRAFFIC. Errors are those of the store. */
#ifndef LBSTATE_RECORDS_HELD_ADDRESSES_H
#define LBSTATE_RECORDS_HELD_ADDRESSES_H

#include "records/traffic/traffic_summary.h"
#include "rules/traffic/target_eligibility.h"

/* ADDRESSES is a JSON array of canonical addresses. Those without a holder are left out. */
MUST_CHECK int held_addresses_of_addresses(struct store_tx *tx, const char *addresses,
                                           struct traffic_holdings *ret_holdings,
                                           struct error *error);

/* Gets up to LIMIT addresses of a member, or only its stranded ones. Those with BGP are left out. */
MUST_CHECK int held_addresses_of_member(struct store_tx *tx, int64_t member_id, bool only_stranded,
                                        size_t limit, struct traffic_holdings *ret_holdings,
                                        struct error *error);

struct traffic_closed_search {
    const char *member_ids;                 /* A JSON array. */
    const struct unstored_health *unstored; /* Ordered by the text of the address. */
    void *data;
    void (*found)(void *data, const struct traffic_holding *holding,
                  const struct closed_port *port);
    bool is_incomplete; /* Output: over TRAFFIC_SUSPECTS_MAX load balancers might have one. */
};

/* Reports the first port without a usable backend of each load balancer that the members hold, going
 * by the stored health. A port that has one by the unstored health is left out. */
MUST_CHECK int held_addresses_closed(struct store_tx *tx, struct traffic_closed_search *search,
                                     struct error *error);

#endif
