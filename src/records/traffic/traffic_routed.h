/* traffic_routed.h - the listen addresses of the served networks that have traffic.announce=bgp. */
#ifndef LBSTATE_RECORDS_TRAFFIC_ROUTED_H
#define LBSTATE_RECORDS_TRAFFIC_ROUTED_H

#include "records/traffic/held_addresses.h"

/* Reads those of the networks that SUMMARY names, into tx->arena. Errors are those of the store. */
MUST_CHECK int traffic_routed_read(struct store_tx *tx, const struct traffic_summary *summary,
                                   struct routed_addresses *ret_routed, struct error *error);

#endif
