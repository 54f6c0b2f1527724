#include "api/relay/read_revision.h"

#include "api/api.h"
#include "api/relay/relay.h"
#include "base/clock.h"

#include <inttypes.h>
#include <stdio.h>

/* Time limit for the leader's answer. After it, the reads are relayed to the leader. */
#define ANSWER_MS UINT64_C(1000)

static void ask(struct read_revision *r);

/* Ends all reads of the finished request. DONE may add waiters, which are for the next request. */
static void end_waiters(struct read_revision *r, int64_t revision)
{
    struct queue *link;

    while ((link = queue_pop(&r->asked)) != NULL) {
        struct read_revision_waiter *waiter =
            queue_object(link, struct read_revision_waiter, queue);

        waiter->revision = revision;
        waiter->done(waiter);
    }
}

static void on_answered(struct peer_request *peer)
{
    struct read_revision *r = peer->data;
    int64_t revision = 0;

    if (r->watching) {
        leadership_forget(r->api->leadership, &r->watch);
        r->watching = false;
    }
    if (peer->error.code == ERROR_NONE && peer->status == 200) {
        revision = relay_revision(peer);
    }
    arena_close(&peer->arena);
    end_waiters(r, revision);
    r->is_pending = false;
    if (!queue_empty(&r->waiting)) {
        ask(r);
    }
}

/* Cancels the request once another member leads, because a leader that is disconnected from the
 * network may keep its connections open. */
static void on_other_leader(struct leadership_waiter *watch)
{
    struct read_revision *r = watch->data;

    r->watching = false;
    peer_cancel(r->api->peers, &r->peer);
}

static void ask(struct read_revision *r)
{
    /* The headers of a relayed request: the leader carries it out, or refuses it. */
    struct leadership_view view;

    r->is_pending = true;
    queue_move(&r->asked, &r->waiting);
    leadership_get(r->api->leadership, &view);
    peer_request_init(&r->peer);
    r->peer.data = r;
    r->peer.member_id = view.member_id;
    r->peer.method = "GET";
    r->peer.target = "/internal/revision";
    snprintf(r->followed, sizeof r->followed, "%" PRIu64, leadership_followed(r->api->leadership));
    r->headers[0] = (struct peer_header){"Lbstate-Request-Id", "revision"};
    r->headers[1] = (struct peer_header){"Lbstate-Request-Fresh", "1"};
    r->headers[2] = (struct peer_header){"Lbstate-Follows", r->followed};
    r->peer.headers = r->headers;
    r->peer.n_headers = sizeof r->headers / sizeof r->headers[0];
    r->peer.deadline_us = clock_monotonic_us() + ANSWER_MS * 1000;
    r->peer.done = on_answered;
    peers_submit(r->api->peers, &r->peer);
    r->watch = (struct leadership_waiter){.data = r, .epoch = view.epoch, .done = on_other_leader};
    r->watching = true;
    leadership_watch(r->api->leadership, &r->watch);
}

void read_revision_ask(struct api *api, struct read_revision_waiter *waiter)
{
    struct read_revision *r = &api->read_revision;

    if (r->api == NULL) {
        r->api = api;
        queue_init(&r->waiting);
        queue_init(&r->asked);
    }
    queue_push(&r->waiting, &waiter->queue);
    if (!r->is_pending) {
        ask(r);
    }
}

void read_revision_forget(struct read_revision_waiter *waiter)
{
    queue_remove(&waiter->queue);
}
