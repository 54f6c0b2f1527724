#include "api/relay/answer_cache.h"

#include "base/arena.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define N_BUCKETS 1024 /* A power of two. */

struct entry {
    struct entry *next; /* In its bucket. */
    const char *target;
    struct answer answer; /* Its body lies in the arena, too. */
};

struct answer_cache {
    pthread_mutex_t mutex; /* Guards what follows. */
    uint64_t snapshot;     /* Whose answers these are. */
    struct arena arena;    /* Holds the entries. */
    struct entry *buckets[N_BUCKETS];
};

struct answer_cache *answer_cache_new(void)
{
    struct answer_cache *cache = calloc(1, sizeof *cache);

    if (cache != NULL) {
        pthread_mutex_init(&cache->mutex, NULL);
    }
    return cache;
}

void answer_cache_free(struct answer_cache *cache)
{
    if (cache != NULL) {
        arena_close(&cache->arena);
        pthread_mutex_destroy(&cache->mutex);
        free(cache);
    }
}

/* Returns the place of TARGET's entry in its bucket; it has NULL if there is no entry. */
static struct entry **find_place_locked(struct answer_cache *cache, const char *target)
{
    uint32_t hash = 2166136261; /* FNV-1a */
    struct entry **place;

    for (const char *c = target; *c != '\0'; c++) {
        hash = (hash ^ (uint8_t)*c) * 16777619;
    }
    place = &cache->buckets[(hash ^ hash >> 16) % N_BUCKETS];
    while (*place != NULL && strcmp((*place)->target, target) != 0) {
        place = &(*place)->next;
    }
    return place;
}

bool answer_cache_find(struct answer_cache *cache, const char *target, uint64_t snapshot,
                       struct answer *ret_answer)
{
    const struct entry *entry = NULL;

    if (cache == NULL) {
        return false;
    }
    pthread_mutex_lock(&cache->mutex);
    if (cache->snapshot == snapshot) {
        entry = *find_place_locked(cache, target);
    }
    if (entry != NULL) {
        *ret_answer = entry->answer;
        buffer_init(&ret_answer->body);
        buffer_append(&ret_answer->body, entry->answer.body.data, entry->answer.body.size);
    }
    pthread_mutex_unlock(&cache->mutex);
    if (entry != NULL && buffer_failed(&ret_answer->body)) {
        buffer_close(&ret_answer->body);
        return false;
    }
    return entry != NULL;
}

static void clear_locked(struct answer_cache *cache)
{
    arena_close(&cache->arena);
    memset(cache->buckets, 0, sizeof cache->buckets);
}

static void add_locked(struct answer_cache *cache, const char *target, const struct answer *answer)
{
    struct entry **place = find_place_locked(cache, target);
    struct entry *entry;

    if (*place != NULL) {
        return; /* Another thread was faster. */
    }
    entry = arena_alloc(&cache->arena, sizeof *entry);
    if (entry != NULL) {
        *entry = (struct entry){.target = arena_strdup(&cache->arena, target), .answer = *answer};
        entry->answer.body.data = arena_memdup(&cache->arena, answer->body.data, answer->body.size);
        if (entry->target != NULL && entry->answer.body.data != NULL) {
            *place = entry;
        }
    }
}

void answer_cache_add(struct answer_cache *cache, const char *target, uint64_t snapshot,
                      const struct answer *answer)
{
    size_t size = sizeof(struct entry) + strlen(target) + answer->body.size;

    if (cache == NULL || buffer_failed(&answer->body) || size > ANSWER_CACHE_SIZE_MAX) {
        return;
    }
    pthread_mutex_lock(&cache->mutex);
    if (snapshot > cache->snapshot || cache->arena.size + size > ANSWER_CACHE_SIZE_MAX) {
        clear_locked(cache);
        cache->snapshot = snapshot > cache->snapshot ? snapshot : cache->snapshot;
    }
    if (snapshot == cache->snapshot) {
        add_locked(cache, target, answer);
    }
    pthread_mutex_unlock(&cache->mutex);
}
