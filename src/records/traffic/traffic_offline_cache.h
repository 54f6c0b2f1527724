/* traffic_offline_cache.h - keeps the last summary of the offline targets.
 *
 * A summary belongs to the number of an image (db/image.h). An image never changes, and each write of any
 * kind makes a new one. So a hit skips the rows of health, and nothing has to tell the cache about a
 * change. */
#ifndef LBSTATE_RECORDS_TRAFFIC_OFFLINE_CACHE_H
#define LBSTATE_RECORDS_TRAFFIC_OFFLINE_CACHE_H

#include "records/traffic/traffic_summary.h"

/* Returns an empty cache. NULL: out of memory. */
struct offline_cache *offline_cache_new(void);
void offline_cache_free(struct offline_cache *cache); /* CACHE may be NULL. */

/* These may be called on any thread. */

void offline_cache_clear(struct offline_cache *cache);

/* Copies the summary of IMAGE, with its texts in ARENA. False: it isn't kept, or there is no memory;
 * *RET_OFFLINE is then zeroed. */
bool offline_cache_find(struct offline_cache *cache, uint64_t image, struct arena *arena,
                        struct traffic_offline *ret_offline);

/* Keeps a copy of OFFLINE in place of the last summary. Without memory, none is kept. */
void offline_cache_set(struct offline_cache *cache, uint64_t image,
                       const struct traffic_offline *offline);

#endif
