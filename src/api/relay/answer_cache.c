#include "api/relay/answer_cache.h"

#include "base/fnv.h"
#include "base/queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define N_BUCKETS 8192
#define N_TOPICS  32768

/* One allocation: the target and the body follow the items. */
struct entry {
    struct answer answer; /* First, for entry_of(). */
    unsigned n_references;
    size_t size; /* Bytes of the allocation. */
    const char *target;
    struct entry *next; /* In its bucket. */
    struct queue use;
    struct answer_item items[];
};

struct answer_cache {
    size_t size;       /* Bytes of all entries. */
    struct queue uses; /* The entries, the least recently used one first. */
    struct entry *buckets[N_BUCKETS];

    /* CHANGED has all changes from image FIRST to image LAST, which are of LINEAGE. */
    uint64_t first;
    uint64_t last;
    uint64_t lineage;
    int64_t revision;          /* Of LAST. */
    int64_t changed[N_TOPICS]; /* The revision of each topic's latest change. */
};

unsigned answer_topic(enum record_kind kind, const char *network, const char *address)
{
    const unsigned first = ANSWER_TOPIC_NONE + 1;
    const uint64_t hash = fnv_add_text(fnv_add_text(FNV_START + kind, network), address);

    assert(record_kind_is_frontend(kind));
    return first + fnv_fold(hash) % (N_TOPICS - first);
}

enum answer_effect answer_effect_of(const struct change *change)
{
    if (change->type == CHANGE_RESET || change->type == CHANGE_UNWATCHED) {
        return change->type == CHANGE_RESET ? ANSWER_EFFECT_ALL : ANSWER_EFFECT_NONE;
    }
    if (record_kind_is_frontend(change->kind)) {
        return ANSWER_EFFECT_TOPICS;
    }
    return record_kind_exists(change->kind) && record_entity(change->kind)->is_only_watched
               ? ANSWER_EFFECT_NONE
               : ANSWER_EFFECT_ALL;
}

/* -- Responses ------------------------------------------------------------- */

static struct entry *entry_of(const struct answer *answer)
{
    return (struct entry *)answer;
}

const struct answer *answer_new(const char *target, const struct answer *draft)
{
    const size_t items_size = draft->n_items * sizeof *draft->items;
    const size_t size = sizeof(struct entry) + items_size + strlen(target) + 1 + draft->body_size;
    struct entry *entry = size > ANSWER_CACHE_SIZE_MAX ? NULL : malloc(size);
    char *text;

    assert(draft->topic < N_TOPICS && draft->body_size > 0);
    if (entry == NULL) {
        return NULL;
    }
    text = (char *)entry->items + items_size;
    *entry = (struct entry){.answer = *draft, .n_references = 1, .size = size, .target = text};
    if (items_size > 0) {
        memcpy(entry->items, draft->items, items_size);
    }
    entry->answer.items = entry->items;
    entry->answer.body = memcpy(stpcpy(text, target) + 1, draft->body, draft->body_size);
    return &entry->answer;
}

const struct answer *answer_ref(const struct answer *answer)
{
    entry_of(answer)->n_references++;
    return answer;
}

void answer_unref(const struct answer *answer)
{
    if (answer != NULL && --entry_of(answer)->n_references == 0) {
        free(entry_of(answer));
    }
}

/* -- Following the change log ---------------------------------------------- */

/* Outdates the responses of all images before IMAGE. */
static void start_over(struct answer_cache *cache, uint64_t image, uint64_t lineage,
                       int64_t revision)
{
    if (lineage != cache->lineage) { /* Its revisions may be lower. */
        memset(cache->changed, 0, sizeof cache->changed);
    }
    cache->first = image;
    cache->last = image;
    cache->lineage = lineage;
    cache->revision = revision;
}

/* False: the entry outdates all responses. */
static bool note_entry(struct answer_cache *cache, const struct change_entry *entry)
{
    struct changes changes = entry->changes;
    struct change c;

    while (change_next(&changes, &c)) {
        enum answer_effect effect = answer_effect_of(&c);

        if (effect == ANSWER_EFFECT_ALL) {
            return false;
        }
        if (effect == ANSWER_EFFECT_TOPICS) {
            cache->changed[answer_topic(c.kind, c.network, c.name)] = entry->revision;
            cache->changed[answer_topic(c.kind, c.network, "")] = entry->revision;
        }
    }
    return changes.size == 0;
}

/* Moves the cache to the newest image. False: the log can't be read; the store then reports why,
 * or serves without the log. */
static bool follow_log(struct answer_cache *cache, struct change_reader *log)
{
    int64_t revision = cache->revision;
    bool is_known = true;

    for (unsigned n = 0; is_known && n < ANSWER_LOG_PAGES_MAX; n++) {
        struct arena arena = {0};
        struct change_page page;
        struct error error;

        if (change_reader_read(log, revision, &arena, &page, &error) != ERROR_NONE) {
            arena_close(&arena);
            return false;
        }
        is_known = log->lineage == cache->lineage && log->is_complete;
        for (size_t i = 0; is_known && i < page.n_entries; i++) {
            is_known = note_entry(cache, &page.entries[i]);
            revision = page.entries[i].revision;
        }
        arena_close(&arena);
        if (is_known && revision == log->position.revision) {
            cache->last = log->image_number;
            cache->revision = revision;
            return true;
        }
        is_known = is_known && page.n_entries > 0; /* An empty page: the log was pruned. */
    }
    start_over(cache, log->image_number, log->lineage, log->position.revision);
    return true;
}

/* True: the cache knows of no change that outdates ANSWER. */
static bool is_unchanged(const struct answer_cache *cache, const struct answer *answer)
{
    return answer->topic != ANSWER_TOPIC_ALL && answer->lineage == cache->lineage &&
           answer->image >= cache->first && answer->revision >= cache->changed[answer->topic];
}

int64_t answer_cache_check(struct answer_cache *cache, const struct answer *answer, uint64_t newest,
                           struct change_reader *log)
{
    if (answer->image == newest) {
        return answer->revision;
    }
    if (!is_unchanged(cache, answer)) {
        return 0;
    }
    if (cache->last != newest && (!follow_log(cache, log) || !is_unchanged(cache, answer))) {
        return 0;
    }
    return cache->revision;
}

bool answer_can_be_refreshed(const struct answer *answer, const struct change_reader *log)
{
    return answer->n_items > 0 && answer->lineage == log->lineage && log->is_complete;
}

/* -- The cache ------------------------------------------------------------- */

/* Returns the link to TARGET's entry, or the link at the end of its bucket. */
static struct entry **link_to(struct answer_cache *cache, const char *target)
{
    struct entry **link = &cache->buckets[fnv_fold(fnv_add_text(FNV_START, target)) % N_BUCKETS];

    while (*link != NULL && strcmp((*link)->target, target) != 0) {
        link = &(*link)->next;
    }
    return link;
}

static void drop(struct answer_cache *cache, struct entry *entry)
{
    *link_to(cache, entry->target) = entry->next;
    queue_remove(&entry->use);
    cache->size -= entry->size;
    answer_unref(&entry->answer);
}

static void shrink(struct answer_cache *cache, size_t size)
{
    while (cache->size > size) {
        drop(cache, queue_object(cache->uses.next, struct entry, use));
    }
}

struct answer_cache *answer_cache_new(void)
{
    struct answer_cache *cache = calloc(1, sizeof *cache);

    if (cache != NULL) {
        queue_init(&cache->uses);
    }
    return cache;
}

void answer_cache_clear(struct answer_cache *cache)
{
    shrink(cache, 0);
}

void answer_cache_free(struct answer_cache *cache)
{
    if (cache != NULL) {
        shrink(cache, 0);
        free(cache);
    }
}

void answer_cache_add(struct answer_cache *cache, const struct answer *answer)
{
    struct entry *entry = entry_of(answer);
    struct entry *other = *link_to(cache, entry->target);

    if (other != NULL && other->answer.image > answer->image) {
        answer_unref(answer);
        return;
    }
    if (other != NULL) {
        drop(cache, other);
    }
    shrink(cache, ANSWER_CACHE_SIZE_MAX - entry->size);
    *link_to(cache, entry->target) = entry;
    queue_push(&cache->uses, &entry->use);
    cache->size += entry->size;

    /* Otherwise the next check would outdate ANSWER because of changes that it already has. */
    if (answer->lineage > cache->lineage ||
        (answer->lineage == cache->lineage &&
         answer->revision - cache->revision > CHANGE_PAGE_ENTRIES_MAX)) {
        start_over(cache, answer->image, answer->lineage, answer->revision);
    }
}

const struct answer *answer_cache_find(struct answer_cache *cache, const char *target)
{
    struct entry *entry = *link_to(cache, target);

    if (entry == NULL) {
        return NULL;
    }
    queue_remove(&entry->use);
    queue_push(&cache->uses, &entry->use);
    return &entry->answer;
}
