/* answer_cache.h - the answers to reads of this node's newest snapshot.
 *
 * Clients ask for the same records again and again, and an answer stays the same until the database
 * changes. So it is kept, and sent again as long as its snapshot is the newest one. Answers of
 * earlier snapshots are dropped all at once. */
#ifndef LBSTATE_API_ANSWER_CACHE_H
#define LBSTATE_API_ANSWER_CACHE_H

#include "base/buffer.h"
#include "rules/etag.h"

#include <stdbool.h>
#include <stdint.h>

/* Bytes of all answers together. An answer for which no room is left replaces all others. Larger ones
 * aren't kept. */
#define ANSWER_CACHE_SIZE_MAX ((size_t)8 * 1024 * 1024)

struct answer_cache;

/* Returns an empty cache. NULL: out of memory. */
struct answer_cache *answer_cache_new(void);
void answer_cache_free(struct answer_cache *cache); /* CACHE may be NULL. */

struct answer {
    struct buffer body; /* Without the end of the envelope; see response.h. */
    char etag[ETAG_SIZE];
    int64_t revision;
};

/* These may be called on any thread. CACHE may be NULL: nothing is kept. TARGET is the HTTP request's,
 * SNAPSHOT the number of a snapshot (store_snapshot_number()). */

/* Sets ANSWER to a copy, whose body the caller closes. False: the answer isn't kept, or there is no
 * memory for the copy. */
bool answer_cache_find(struct answer_cache *cache, const char *target, uint64_t snapshot,
                       struct answer *ret_answer);

/* Keeps a copy of ANSWER, unless answers of a newer snapshot are kept, or there is no memory. */
void answer_cache_add(struct answer_cache *cache, const char *target, uint64_t snapshot,
                      const struct answer *answer);

#endif
