/* network_cache.h - the network that the last operation on a frontend read, for the next ones. */
#ifndef LBSTATE_RECORDS_NETWORK_CACHE_H
#define LBSTATE_RECORDS_NETWORK_CACHE_H

#include "records/lookup.h"

/* For one run of a request. A zeroed struct is empty. Its owner must close it before a project or a
 * network changes. */
struct network_cache {
    bool has_network;
    bool is_exact; /* As in the request that read it. */
    struct store_projects projects;
    struct network network;
    bool has_uplink;
    struct network uplink;
    struct arena arena; /* Has all that the members point to. */
};

static inline void network_cache_close(struct network_cache *cache)
{
    arena_close(&cache->arena);
    *cache = (struct network_cache){0};
}

#endif
