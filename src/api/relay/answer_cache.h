/* answer_cache.h - responses to reads, cached by the request's target.
 *
 * A cached response is current as long as its image is the newest one. If it has a topic, it
 * also stays current until the change log names that topic. The cache reads the log when a request
 * finds a response of an older image, so writes cost nothing while nobody reads.
 *
 * All functions run on the loop, unless they say otherwise. */
#ifndef LBSTATE_API_ANSWER_CACHE_H
#define LBSTATE_API_ANSWER_CACHE_H

#include "records/kind.h"
#include "rules/records/etag.h"
#include "store/change_reader.h"

#include <stdbool.h>
#include <stdint.h>

/* Bytes of all responses together. The least recently used ones make room. */
#define ANSWER_CACHE_SIZE_MAX ((size_t)8 * 1024 * 1024)

/* Pages of the change log that one request reads to find out what has changed. If there are more,
 * everything counts as changed. */
#define ANSWER_LOG_PAGES_MAX 4

/* A topic says which changes outdate a response. A change of a project or network, and a reset,
 * outdate all responses. Different records may have the same topic. */
enum {
    ANSWER_TOPIC_ALL = 0,  /* Any new image. */
    ANSWER_TOPIC_NONE = 1, /* No others: the response shows no record. */
};

/* Returns the topic of the load balancer or forward with the canonical ADDRESS. If ADDRESS is "",
 * returns that of all records of KIND in NETWORK. May be called on any thread. */
unsigned answer_topic(enum record_kind kind, const char *network, const char *address);

/* The responses with a topic that a change outdates. */
enum answer_effect {
    ANSWER_EFFECT_NONE,
    ANSWER_EFFECT_TOPICS, /* Those of its record and of its list. */
    ANSWER_EFFECT_ALL,
};

/* May be called on any thread. */
enum answer_effect answer_effect_of(const struct change *change);

/* A record in the body of a list. */
struct answer_item {
    int64_t id;
    size_t end; /* The offset of the comma or bracket after its text. */
};

/* Immutable once answer_new() has returned it. */
struct answer {
    unsigned topic;

    /* The state of the database that was read. */
    uint64_t image;   /* db_image_number() */
    uint64_t lineage; /* db_image_lineage() */
    int64_t revision;

    const char *body; /* Without the end of the envelope; see response.h. */
    size_t body_size;
    char etag[ETAG_SIZE];

    /* Of a list that can be refreshed (api/records/list_refresh.h). Other responses have none. */
    const struct answer_item *items;
    size_t n_items;
};

/* Returns a deep copy of DRAFT, with one reference. NULL: it is too large for the cache, or there is
 * no memory. May be called on any thread, as may answer_unref() until the copy is in a cache. */
const struct answer *answer_new(const char *target, const struct answer *draft);
const struct answer *answer_ref(const struct answer *answer);
void answer_unref(const struct answer *answer); /* ANSWER may be NULL. */

struct answer_cache;

/* Returns an empty cache. NULL: out of memory. */
struct answer_cache *answer_cache_new(void);
void answer_cache_free(struct answer_cache *cache); /* CACHE may be NULL. */

void answer_cache_clear(struct answer_cache *cache);

/* Takes the caller's reference. ANSWER replaces the response to the same target, unless that is of
 * a newer image. */
void answer_cache_add(struct answer_cache *cache, const struct answer *answer);

/* Returns the response to TARGET, which may be outdated; NULL: there is none. It is borrowed until
 * the next answer_cache_add(). */
const struct answer *answer_cache_find(struct answer_cache *cache, const char *target);

/* Returns a revision at which a new read would have the same result as ANSWER, and which isn't
 * older than that of image number NEWEST. 0: ANSWER is outdated, or the log can't tell. */
int64_t answer_cache_check(struct answer_cache *cache, const struct answer *answer, uint64_t newest,
                           struct change_reader *log);

/* To be called after answer_cache_check(). True: ANSWER has items, and the log names their changes. */
bool answer_can_be_refreshed(const struct answer *answer, const struct change_reader *log);

#endif
