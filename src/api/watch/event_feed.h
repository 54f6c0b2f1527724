/* event_feed.h - keeps the events of this member's changes for the other members.
 *
 * The leader makes all changes, so it publishes the events of all records. It numbers the events
 * and keeps the latest ones. Each member with subscribers fetches the events after the last one
 * that it has, by long polling (event_follower.h). So the leader needs no queue for each member,
 * and a member that was cut off for too long learns that it lacks events (stored_events.h).
 *
 *     GET /internal/cluster/events?feed=FEED&next=NEXT   events from number NEXT on
 *                                 ?from=lead             all events since this member leads
 *                                 ?from=now              no events, but NEXT
 *     {"feed":FEED,"next":NEXT,"leads":true,"lost":false,"more":false,"revision":7,
 *      "inherited":4,"events":[{"revision":7,"event":{...}}]}
 *
 * FEED is another number after each start of the daemon. "more": the answer doesn't hold all
 * events. "revision": no later answer has a new event up to it. "inherited": the last change whose
 * event this feed lacks, usually that of an earlier leader. Both are 0 or missing if they are
 * unknown. */
#ifndef LBSTATE_API_EVENT_FEED_H
#define LBSTATE_API_EVENT_FEED_H

#include "api/watch/events.h"

#include <uv.h>

#define EVENT_FEED_SIZE_MAX   (4 * 1024 * 1024) /* Bytes of events that are kept. */
#define EVENT_FEED_ANSWER_MAX (256 * 1024) /* The event that exceeds this size ends an answer. */
#define EVENT_FEED_WAIT_MS    10000        /* How long a request waits for an event. */

/* A member with subscribers asks again within this time. */
#define EVENT_FEED_READER_MS (EVENT_FEED_WAIT_MS + 5000)
/* It asks a new leader within this time, and within this number of writes. */
#define EVENT_FEED_FIRST_READER_MS     3000
#define EVENT_FEED_FIRST_READER_WRITES 8192

/* Writes within STORE_REQUEST_KEPT_S that store their event, of about 300 bytes each. */
#define EVENT_FEED_STORED_MAX 100000

struct api;
struct api_call;

/* Embedded in its owner. A zeroed feed is valid and keeps no events. */
struct event_feed {
    struct events_subscriber subscriber;
    struct events *hub;
    uv_loop_t *loop;
    int64_t id;              /* FEED; 0: not chosen yet. */
    int64_t first;           /* Number of the oldest event that is kept. */
    int64_t next;            /* Number of the next event. */
    int64_t lead_first;      /* Number of the first event since this member leads. */
    uint64_t epoch;          /* The epoch of leadership at the last update. */
    struct queue events;     /* The events FIRST to NEXT - 1. */
    size_t size;             /* Bytes of EVENTS. */
    struct queue pending;    /* Requests that wait for an event. */
    uint64_t read_until_us;  /* Until then members may have subscribers. */
    unsigned n_unasked;      /* Writes after which that time ends; 0: a member has asked. */
    unsigned n_stored;       /* Since the count began. */
    uint64_t count_until_us; /* When it begins anew. */
    bool has_timer;
    uv_timer_t timer;
    void (*closed)(void *data);
    void *closed_data;
};

/* HUB is borrowed. The feed keeps events only after event_feed_update() has found a cluster. */
void event_feed_init(struct event_feed *feed, uv_loop_t *loop, struct events *hub);

/* Updates whether this member is in a cluster, and since when it leads. Must be called before an
 * event is published. */
void event_feed_update(struct event_feed *feed, struct api *api);

/* Notes that a member may have subscribers now. */
void event_feed_expect_readers(struct event_feed *feed);

/* True: the next write must store its event, because a member may have subscribers. Counts
 * that write. */
bool event_feed_reserve_stored(struct api *api);

/* There must be no waiting request. CLOSED is called on the loop, maybe before the function
 * returns. */
void event_feed_close(struct event_feed *feed, void (*closed)(void *data), void *data);

/* GET /internal/cluster/events. */
void handle_internal_cluster_events_get(struct api_call *call);

#endif
