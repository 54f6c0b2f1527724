/* traffic_bgp.h - the listen addresses of the served networks that have traffic.announce=bgp. */
#ifndef LBSTATE_RECORDS_TRAFFIC_BGP_H
#define LBSTATE_RECORDS_TRAFFIC_BGP_H

#include "records/traffic/held_addresses.h"

/* Reads those of the networks that SUMMARY names, into tx->arena. Errors are those of the store. */
MUST_CHECK int traffic_bgp_read(struct store_tx *tx, const struct traffic_summary *summary,
                                struct bgp_addresses *ret_bgp, struct error *error);

#endif
