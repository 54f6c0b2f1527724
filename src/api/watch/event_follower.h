/* event_follower.h - passes the leader's events on to the subscribers of this member.
 *
 * While this member has subscribers, the follower fetches the leader's events (event_feed.h) and
 * publishes them in this member's hub. After a change of the leader it first fetches the remaining
 * events of the old leader, then all events of the new one since its election, so that subscribers
 * miss nothing. If a leader died, went unnoticed or has dropped events, there is a gap, which the
 * follower fills from the database (stored_events.h). Events are lost if they weren't stored, if no
 * leader answers for too long, or if its version lacks these requests. Then the follower calls
 * MISSED, which disconnects the subscribers: clients connect again and read the records. */
#ifndef LBSTATE_API_EVENT_FOLLOWER_H
#define LBSTATE_API_EVENT_FOLLOWER_H

#include "api/watch/stored_events.h"
#include "base/error.h"
#include "cluster/leadership.h"
#include "http/peers.h"

#include <uv.h>

/* The follower stops this long after the last subscriber has left. */
#define EVENT_FOLLOWER_LINGER_MS 10000
/* Default of patience_ms: more than the slowest election. */
#define EVENT_FOLLOWER_PATIENCE_MS 10000

struct api;

/* A client that waits until it can be added to the hub as a subscriber. */
struct event_follower_waiter {
    /* Set by the caller. */
    void *data;
    uint64_t deadline_us;
    void (*done)(struct event_follower_waiter *waiter);

    struct error error; /* Read-only in DONE. */
    struct queue link;  /* Private. */
};

struct event_follower_options {
    struct api *api;
    /* Number of subscribers. A subscriber that DONE adds must be counted when DONE returns. */
    const unsigned *n_subscribers;
    /* Time limit for a leader that doesn't answer, and for a cluster without a leader. A former
     * leader gets a tenth of it. */
    unsigned patience_ms;
    /* Called when subscribers may have missed events. REASON has at most 123 bytes. */
    void (*missed)(void *data, const char *reason);
    void *data;
};

/* Embedded in its owner. Must be zeroed before event_follower_open(). All members except OPTIONS
 * are private. */
struct event_follower {
    struct event_follower_options options;
    bool open;
    bool runs;
    bool closing;
    bool timer_closed;
    uv_timer_t timer;
    bool watching;
    struct leadership_waiter watch;
    struct queue waiters;
    uint64_t needed_us; /* The last time with a subscriber or a waiter. */
    uint64_t epoch;     /* The epoch of leadership at the last update. */
    uint64_t leader_id; /* The last known leader, which may be this member; 0: none yet. */
    uint64_t change_us; /* When the epoch began, with a leader or without. */

    /* Subscribers have all events up to this change, or came later. 0: unknown. */
    int64_t revision;

    /* Events after REVISION that no feed has. The feed isn't asked until they are passed on. */
    struct {
        char reason[160]; /* "": there is no gap. */
        int64_t last; /* The gap ends with this revision, or with the newest if that is lower. */
        bool fetching;
        struct stored_events_fetch fetch;
        bool is_wider;       /* Further events were missed since FETCH began. */
        uint64_t failing_us; /* Time of the first failed fetch in a row; 0: none. */
        uint64_t retry_us;   /* No fetch begins earlier. */
    } gap;

    /* The member whose events are requested. */
    uint64_t source_id; /* 0: none. */
    char name[64];
    bool known;   /* FEED and NEXT are valid: all events before NEXT were passed on. */
    int64_t feed; /* FEED and NEXT are those of event_feed.h. */
    int64_t next;
    bool caught_up; /* The last answer had all events that the source has. */
    /* The source has lost the leadership, and all its events were passed on. */
    bool drained;
    bool too_old; /* The source's version doesn't know this request. */
    /* Time of the first failed request to the source since the last success; 0: the last one
     * succeeded. */
    uint64_t failing_us;
    char failure[256];
    bool was_empty; /* The last answer had no events. */
    uint64_t asked_us;
    bool asking;
    struct peer_request request;
    char target[128];

    void (*closed)(void *data);
    void *closed_data;
};

void event_follower_open(struct event_follower *follower,
                         const struct event_follower_options *options);

/* Waits until a new subscriber would get the event of every later change, then calls DONE, maybe
 * before the function returns. ERROR_UNAVAILABLE: no member leads, or the leader's events can't be
 * fetched. */
void event_follower_await(struct event_follower *follower, struct event_follower_waiter *waiter);

/* There must be no subscriber and no waiter. CLOSED is called on the loop, maybe before the
 * function returns. The follower needn't be open. */
void event_follower_close(struct event_follower *follower, void (*closed)(void *data), void *data);

#endif
