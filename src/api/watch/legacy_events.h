/* legacy_events.h - lifecycle events in a cluster that has no change log yet, because a member
 * still runs 0.1.0. Delete this module when mixed operation with that release ends.
 *
 * Such a database has the event of a change in the row of its request (store_requests.event). A
 * leader with this program stores every event there. A leader with 0.1.0 stores only some, and has
 * all of its own in memory, as a feed. So this member follows the leader's feed, and fills gaps
 * from the stored events. legacy_events_serve.c answers the same two requests.
 *
 *     GET /internal/cluster/events?feed=FEED&next=NEXT   continues at a position
 *                                 ?from=lead             begins at the leader's election
 *                                 ?from=now              returns only a position
 *     {"feed":FEED,"next":NEXT,"leads":true,"lost":false,"more":false,"revision":7,
 *      "inherited":4,"events":[{"revision":7,"event":{...}}]}
 *
 * "lost": the feed lacks events before the returned position. "revision": no later response has a
 * new event up to it; 0: unknown. "inherited": the feed lacks the events up to this revision.
 *
 *     GET /internal/cluster/events/stored?after=6
 *     {..., "metadata":{"revision":9,"more":false,"log":false,
 *                       "events":[{"revision":7,"event":{...}},{"revision":9}]}}
 *
 * Here revision 8 has no event, and that of revision 9 isn't stored. "log": the schema has been
 * updated, and the change log continues where the stored events end.
 *
 * All functions and callbacks run on the loop. */
#ifndef LBSTATE_API_WATCH_LEGACY_EVENTS_H
#define LBSTATE_API_WATCH_LEGACY_EVENTS_H

#include "base/json_writer.h"
#include "http/peers.h"

#define LEGACY_EVENTS_PAGE_MAX 256 /* Revisions that one response covers. */

struct api;

/* Embedded in its owner. */
struct legacy_subscriber {
    /* Set by the caller. */
    void *data;
    int64_t revision; /* The subscriber needs the events after it. The module raises it. */
    /* TEXT is one line of JSON with its line feed. */
    void (*take)(struct legacy_subscriber *subscriber, const char *text, size_t size);
    /* The module has removed the subscriber. REASON says why events may be missing. NULL: the change
     * log has the events after REVISION. */
    void (*ended)(struct legacy_subscriber *subscriber, const char *reason);

    struct queue link; /* Private. */
};

/* A client that isn't a subscriber yet. */
struct legacy_waiter {
    /* Set by the caller. */
    void *data;
    int64_t revision; /* One that the cluster has just confirmed. */
    /* ERROR is NULL if a subscriber may be added now, and is ERROR_UNAVAILABLE otherwise. */
    void (*done)(struct legacy_waiter *waiter, const struct error *error);

    struct queue link; /* Private. */
};

/* Embedded in its owner. All members are private. */
struct legacy_events {
    struct api *api; /* NULL until the first waiter. */
    unsigned patience_ms;
    uv_timer_t timer; /* Runs while there are subscribers or waiters. */
    struct queue subscribers;
    struct queue waiters;
    bool is_following;   /* The events after REVISION will arrive, or be reported as missing. */
    int64_t revision;    /* All events up to it were passed on. */
    uint64_t contact_us; /* The last time with a leader that provided events. */

    /* The member whose feed is read: the leader, or for a moment the previous one. */
    struct legacy_source {
        uint64_t id;  /* 0: none. */
        int64_t feed; /* FEED and NEXT; 0: no position yet. */
        int64_t next;
        int64_t gap_end; /* Stored events are needed up to this revision; 0: there is no gap. */
        bool is_idle;    /* The last response brought nothing, so the next request waits. */
        bool is_drained; /* The member doesn't lead, and has sent all its events. */
        bool has_failed; /* The last request did. */
    } source;
    bool is_asking;
    struct peer_request request;
    char target[128];

    bool is_timer_closed;
    void (*closed)(void *data);
    void *closed_data;
};

/* Subscribers and waiters end after PATIENCE_MS without a leader that provides events. */
void legacy_events_init(struct legacy_events *legacy, unsigned patience_ms);

/* There must be no subscriber and no waiter. CLOSED is called on the loop, maybe before the function
 * returns. */
void legacy_events_close(struct legacy_events *legacy, void (*closed)(void *data), void *data);

/* Calls DONE, maybe before it returns. API is borrowed, and must have a leadership. */
void legacy_events_await(struct legacy_events *legacy, struct api *api,
                         struct legacy_waiter *waiter);

/* May be called only by a waiter's DONE. */
void legacy_events_add(struct legacy_events *legacy, struct legacy_subscriber *subscriber);
void legacy_events_remove(struct legacy_subscriber *subscriber);

/* If this member leads and hasn't passed on REVISION yet, passes on what its replica has now. */
void legacy_events_poll(struct legacy_events *legacy, int64_t revision);

/* Writes the metadata of the second response from this node's replica. ERROR_NOT_FOUND: its schema
 * stores no events. ERROR_UNAVAILABLE: there is no replica. ERROR_NO_MEMORY. */
MUST_CHECK int legacy_events_write_stored(struct api *api, int64_t after, struct json_writer *w,
                                          struct error *error);

#endif
