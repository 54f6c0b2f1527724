/* stored_events.h - reads events from the database, for a member that didn't get them from the
 * feed.
 *
 * The feed (event_feed.h) is lost with its leader. So a change also stores its event, in the row of
 * its request's id. That costs no further page, but memory, so it is done only while the feed has
 * readers.
 *
 *     GET /internal/cluster/events/stored?after=6
 *     {..., "metadata":{"revision":9,"more":false,
 *                       "events":[{"revision":7,"event":{...}},{"revision":9}]}}
 *
 * The answer covers the changes up to "revision". Here change 8 has no event, and that of change 9
 * isn't stored. All functions run on the loop. */
#ifndef LBSTATE_API_STORED_EVENTS_H
#define LBSTATE_API_STORED_EVENTS_H

#include "base/buffer.h"
#include "cluster/leadership.h"
#include "http/peers.h"
#include "store/store.h"

#define STORED_EVENTS_MAX 256 /* Changes that one answer covers. */

struct api;
struct api_call;
struct json_t;

void handle_internal_cluster_stored_events_get(struct api_call *call);

struct stored_events_fetch {
    /* Set by the caller. */
    void *data;
    struct api *api;
    int64_t after;
    uint64_t deadline_us;
    /* ANSWER is the metadata above, and valid during the call. If it is NULL, REASON says why. The
     * function may start the fetch again. */
    void (*done)(struct stored_events_fetch *fetch, struct json_t *answer, const char *reason);

    /* Private. */
    bool is_local;
    struct store_request read;
    struct buffer text; /* Of READ. */
    struct peer_request question;
    char target[64];
};

/* Asks the leader of VIEW, which may be this member. DONE is called once, after this function has
 * returned. */
void stored_events_fetch(struct stored_events_fetch *fetch, const struct leadership_view *view);

/* DONE is still called. */
void stored_events_cancel(struct stored_events_fetch *fetch);

#endif
