/* free_address.h - finds a free listen address for a load balancer or forward. */
#ifndef LBSTATE_RECORDS_FREE_ADDRESS_H
#define LBSTATE_RECORDS_FREE_ADDRESS_H

#include "base/buffer.h"
#include "entity/network.h"
#include "entity/project.h"
#include "records/frontends/target_search.h"
#include "rules/ip.h"
#include "store/store.h"

struct used_addresses;

/* Caches the addresses in use for one run of a request, so that it reads them once for all its
 * searches. It needn't learn of the request's changes of frontends. A zeroed struct is an empty
 * cache. */
struct address_cache {
    struct target_cache targets; /* This one must learn of them. */

    /* Private. */
    struct used_addresses *uplinks;
    struct buffer served; /* Of struct ip: addresses of served networks, but maybe not all. */
    unsigned n_conflicts; /* How often an address was served that SERVED didn't have. */
    struct buffer
        not_floating; /* Of struct ip: the targets of tenants, once a search has met one. */
};

void address_cache_close(struct address_cache *cache);

/* To be called before the request changes a network. */
void address_cache_forget_networks(struct address_cache *cache);

/* Finds an address of FAMILY for a frontend of NETWORK: one in the routes of UPLINK that PROJECT
 * may use, and that no record uses. A lan network is its own UPLINK. The caller must reserve it.
 * IS_FLOATING: it is for a floating address, so it is no target of a tenant either (floating_targets.h).
 * ERROR_CONFLICT: there is none. Other errors are those of db/tx.h. */
MUST_CHECK int free_address_find(struct address_cache *cache, struct store_tx *tx,
                                 const struct network *network, const struct network *uplink,
                                 const struct project *project, int family, bool is_floating,
                                 struct ip *ret_ip, struct error *error);

#endif
