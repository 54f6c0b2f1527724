/* traffic_offline.h - finds the offline targets of all load balancers, and groups them by host. */
#ifndef LBSTATE_RECORDS_TRAFFIC_OFFLINE_H
#define LBSTATE_RECORDS_TRAFFIC_OFFLINE_H

#include "records/traffic/traffic_summary.h"

/* Fills OFFLINE, which is zeroed, for the N_NETWORKS of NETWORKS, which are all served ones. A report of
 * UNSTORED counts in place of the stored health of its address. CACHE may be NULL. Texts are in
 * tx->arena, or those of NETWORKS. TX is a read, and has SCHEMA_WITH_TRAFFIC. Errors are those of the
 * store. */
MUST_CHECK int traffic_offline_read(struct store_tx *tx, const struct network *networks,
                                    size_t n_networks, const struct unstored_health *unstored,
                                    struct offline_cache *cache, struct traffic_offline *offline,
                                    struct error *error);

#endif
