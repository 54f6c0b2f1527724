#include "api/records/text_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* Ids are consecutive, so they need no hash function. */
#define N_BUCKETS 65536

/* The distance between two buckets that lose an entry; odd, so that each gets its turn. If the
 * oldest texts went first, a list that is larger than the cache would find none of its own. */
#define VICTIM_STEP 40503

struct entry {
    struct entry *next;
    struct text_key key;
    size_t size;
    char text[];
};

struct text_cache {
    pthread_mutex_t mutex;
    size_t size;   /* Bytes of all entries. */
    size_t victim; /* The bucket that loses the next entry. */
    struct entry *buckets[N_BUCKETS];
};

/* Returns the link to the entry for any version of KEY, or the link at the end of its bucket. */
static struct entry **link_to(struct text_cache *cache, const struct text_key *key)
{
    struct entry **link = &cache->buckets[(uint64_t)key->id % N_BUCKETS];

    while (*link != NULL && ((*link)->key.id != key->id || (*link)->key.form != key->form)) {
        link = &(*link)->next;
    }
    return link;
}

/* *LINK may be NULL. */
static void drop(struct text_cache *cache, struct entry **link)
{
    struct entry *entry = *link;

    if (entry != NULL) {
        *link = entry->next;
        cache->size -= sizeof *entry + entry->size;
        free(entry);
    }
}

struct text_cache *text_cache_new(void)
{
    struct text_cache *cache = calloc(1, sizeof *cache);

    if (cache != NULL) {
        pthread_mutex_init(&cache->mutex, NULL);
    }
    return cache;
}

void text_cache_clear(struct text_cache *cache)
{
    for (size_t i = 0; i < N_BUCKETS; i++) {
        pthread_mutex_lock(&cache->mutex);
        while (cache->buckets[i] != NULL) {
            drop(cache, &cache->buckets[i]);
        }
        pthread_mutex_unlock(&cache->mutex);
    }
}

void text_cache_free(struct text_cache *cache)
{
    if (cache == NULL) {
        return;
    }
    text_cache_clear(cache);
    pthread_mutex_destroy(&cache->mutex);
    free(cache);
}

bool text_cache_find(struct text_cache *cache, const struct text_key *key, struct buffer *out)
{
    const struct entry *entry;
    bool found;

    if (cache == NULL) {
        return false;
    }
    pthread_mutex_lock(&cache->mutex);
    entry = *link_to(cache, key);
    found = entry != NULL && entry->key.stamp == key->stamp;
    if (found) {
        buffer_append(out, entry->text, entry->size);
    }
    pthread_mutex_unlock(&cache->mutex);
    return found;
}

void text_cache_add(struct text_cache *cache, const struct text_key *key, const char *text,
                    size_t size)
{
    struct entry *entry;

    if (cache == NULL || size > TEXT_CACHE_TEXT_MAX) {
        return;
    }
    entry = malloc(sizeof *entry + size);
    if (entry == NULL) {
        return;
    }
    *entry = (struct entry){.key = *key, .size = size};
    memcpy(entry->text, text, size);

    pthread_mutex_lock(&cache->mutex);
    drop(cache, link_to(cache, key));
    cache->size += sizeof *entry + size;
    while (cache->size > TEXT_CACHE_SIZE_MAX) {
        drop(cache, &cache->buckets[cache->victim]);
        cache->victim = (cache->victim + VICTIM_STEP) % N_BUCKETS;
    }
    *link_to(cache, key) = entry;
    pthread_mutex_unlock(&cache->mutex);
}
