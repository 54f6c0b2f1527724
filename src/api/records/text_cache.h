/* text_cache.h - texts that were made from records, each kept until its record changes.
 *
 * Nothing has to tell the cache about a change: a reader asks for the version of the record that
 * its image has. So a hit skips only the decoding of the row, which was read all the same. */
#ifndef LBSTATE_API_TEXT_CACHE_H
#define LBSTATE_API_TEXT_CACHE_H

#include "base/buffer.h"

#include <stdbool.h>
#include <stdint.h>

/* Bytes of all texts and their keys: the JSON of about 65,000 usual records. A text for which no
 * room is left replaces arbitrary others. */
#define TEXT_CACHE_SIZE_MAX ((size_t)32 * 1024 * 1024)

/* Bytes. Longer texts aren't kept, which limits the time for which a call holds the lock. */
#define TEXT_CACHE_TEXT_MAX ((size_t)1024 * 1024)

struct text_key {
    int64_t id;     /* Of the record. */
    unsigned form;  /* Tells apart the texts with the same id. */
    uint64_t stamp; /* The version of the record. */
};

struct text_cache;

/* Returns an empty cache. NULL: out of memory. */
struct text_cache *text_cache_new(void);
void text_cache_free(struct text_cache *cache); /* CACHE may be NULL. */

void text_cache_clear(struct text_cache *cache); /* May be called on any thread. */

/* These may be called on any thread. CACHE may be NULL: nothing is kept. */

/* Appends the text of KEY to OUT, which records a lack of memory. False: the text isn't kept. */
bool text_cache_find(struct text_cache *cache, const struct text_key *key, struct buffer *out);

/* Keeps a copy of TEXT in place of that of another version, unless there is no memory. */
void text_cache_add(struct text_cache *cache, const struct text_key *key, const char *text,
                    size_t size);

#endif
