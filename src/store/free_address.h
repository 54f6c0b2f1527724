/* free_address.h - finds a free listen address for a load balancer or forward. */
#ifndef LBSTATE_STORE_FREE_ADDRESS_H
#define LBSTATE_STORE_FREE_ADDRESS_H

#include "entity/network.h"
#include "entity/project.h"
#include "rules/ip.h"
#include "store/store.h"

struct used_addresses;

/* Caches the addresses in use for one run of a request, so that it reads them once for all its
 * searches. It needn't learn of the request's other changes. A zeroed struct is an empty cache. */
struct address_cache {
    struct used_addresses *uplinks; /* Private. */
};

void address_cache_close(struct address_cache *cache);

/* Finds an address of FAMILY for a frontend of NETWORK: one in the routes of UPLINK that PROJECT
 * may use, and that no record uses. A lan network is its own UPLINK. The caller must reserve it.
 * ERROR_CONFLICT: there is none. Other errors are those of db/tx.h. */
MUST_CHECK int free_address_find(struct address_cache *cache, struct store_tx *tx,
                                 const struct network *network, const struct network *uplink,
                                 const struct project *project, int family, struct ip *ret_ip,
                                 struct error *error);

#endif
