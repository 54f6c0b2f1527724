/* traffic_health.h - transactions on the health of load balancers. Errors are those of the store. */
#ifndef LBSTATE_RECORDS_TRAFFIC_HEALTH_H
#define LBSTATE_RECORDS_TRAFFIC_HEALTH_H

#include "entity/network.h"
#include "rules/traffic/traffic_body.h"
#include "store/store.h"

struct store_health_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    int64_t member_id; /* The sender. */
    const struct health_report *reports;
    size_t n_reports;
};

/* For store_request.run. Ignores a report unless the sender holds the address of that load balancer.
 * A report without a difference changes nothing. */
MUST_CHECK int store_health_report(struct store_request *request, struct store_tx *tx,
                                   struct error *error);

/* For an address on which nobody reports any longer. Deletes its health, except for the targets that
 * traffic.balance=single has chosen: the next holder may have no other copy of those choices. */
MUST_CHECK int store_health_expire(struct store_tx *tx, const struct network *network,
                                   const char *address, struct error *error);

/* Read into the transaction's arena. If the canonical ADDRESS has no such record, the output is
 * zeroed. */
MUST_CHECK int store_health_get(struct store_tx *tx, int64_t network_id, const char *address,
                                struct traffic_health *ret_health, struct error *error);
MUST_CHECK int store_holder_get(struct store_tx *tx, int64_t network_id, const char *address,
                                struct traffic_holder *ret_holder, struct error *error);

/* UNSTORED is ordered by the text of the address. NULL: it has no report for the canonical ADDRESS. */
const struct health_report *unstored_health_find(const struct unstored_health *unstored,
                                                 const char *address);

#endif
