#include "records/traffic/traffic_offline_cache.h"

#include "entity/traffic.mapper.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct offline_cache {
    pthread_mutex_t mutex;
    uint64_t image; /* 0: nothing is kept. */
    struct traffic_offline offline;
    struct arena arena; /* For the texts of OFFLINE. */
};

/* Replaces *TEXT, which may be NULL, by a copy in ARENA. False: out of memory. */
static bool copy_text(const char **text, struct arena *arena)
{
    return *text == NULL || (*text = arena_strdup(arena, *text)) != NULL;
}

/* The same for each text of LISTED. */
static bool copy_texts(struct traffic_listed_target *listed, struct arena *arena)
{
    for (size_t i = 0; i < traffic_target_json.n_fields; i++) {
        const struct field *field = &traffic_target_json.fields[i];

        if (field->kind == FIELD_TEXT && !copy_text(field_in(field, &listed->target), arena)) {
            return false;
        }
    }
    return copy_text(&listed->place.project, arena) && copy_text(&listed->place.network, arena) &&
           copy_text(&listed->place.address, arena);
}

/* False: out of memory. */
static bool copy(struct traffic_offline *to, const struct traffic_offline *from,
                 struct arena *arena)
{
    bool is_complete = true;

    *to = *from;
    for (size_t i = 0; is_complete && i < to->n_listed_targets; i++) {
        is_complete = copy_texts(&to->targets[i], arena);
    }
    for (size_t i = 0; is_complete && i < to->n_listed_hosts; i++) {
        is_complete = copy_texts(&to->hosts[i].first, arena);
    }
    return is_complete;
}

static void clear_locked(struct offline_cache *cache)
{
    cache->image = 0;
    arena_close(&cache->arena);
}

struct offline_cache *offline_cache_new(void)
{
    struct offline_cache *cache = calloc(1, sizeof *cache);

    if (cache != NULL) {
        pthread_mutex_init(&cache->mutex, NULL);
    }
    return cache;
}

void offline_cache_free(struct offline_cache *cache)
{
    if (cache == NULL) {
        return;
    }
    arena_close(&cache->arena);
    pthread_mutex_destroy(&cache->mutex);
    free(cache);
}

void offline_cache_clear(struct offline_cache *cache)
{
    pthread_mutex_lock(&cache->mutex);
    clear_locked(cache);
    pthread_mutex_unlock(&cache->mutex);
}

bool offline_cache_find(struct offline_cache *cache, uint64_t image, struct arena *arena,
                        struct traffic_offline *ret_offline)
{
    bool is_found;

    assert(image != 0);
    pthread_mutex_lock(&cache->mutex);
    is_found = cache->image == image && copy(ret_offline, &cache->offline, arena);
    pthread_mutex_unlock(&cache->mutex);
    if (!is_found) {
        memset(ret_offline, 0, sizeof *ret_offline);
    }
    return is_found;
}

void offline_cache_set(struct offline_cache *cache, uint64_t image,
                       const struct traffic_offline *offline)
{
    pthread_mutex_lock(&cache->mutex);
    clear_locked(cache);
    if (copy(&cache->offline, offline, &cache->arena)) {
        cache->image = image;
    }
    pthread_mutex_unlock(&cache->mutex);
}
