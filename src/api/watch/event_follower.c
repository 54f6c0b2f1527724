#include "api/watch/event_follower.h"

#include "api/api.h"
#include "api/cluster/cluster_call.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/log.h"

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK_MS 100

/* Time limit of a request. The leader answers after at most EVENT_FEED_WAIT_MS; the rest is a
 * reserve for a busy machine. */
#define ANSWER_MS (EVENT_FEED_WAIT_MS + 10000)

/* Time limit of a request for stored events. */
#define FETCH_MS 3000

/* A WebSocket's close frame has room for 123 bytes of text. */
#define REASON_SIZE 124

static void update(struct event_follower *f);

static uint64_t ms_since(uint64_t then_us)
{
    return (clock_monotonic_us() - then_us) / 1000;
}

/* -- The source: the member whose events are requested --------------------- */

static void report_missed(struct event_follower *f, const char *reason)
{
    char text[REASON_SIZE];

    snprintf(text, sizeof text, "Events may be missing: %.100s", reason);
    if (*f->options.n_subscribers > 0) {
        f->options.missed(f->options.data, text);
    }
}

static void report_missed_of_source(struct event_follower *f, const char *what)
{
    char text[sizeof f->name + REASON_SIZE];

    snprintf(text, sizeof text, "%s %s", f->name, what);
    report_missed(f, text);
}

static bool has_gap(const struct event_follower *f)
{
    return f->gap.reason[0] != '\0';
}

/* WHO and WHAT are the reason for subscribers, if the gap can't be filled. */
static void open_gap(struct event_follower *f, const char *who, const char *what)
{
    if (*f->options.n_subscribers > 0) {
        snprintf(f->gap.reason, sizeof f->gap.reason, "%s %s", who, what);
        f->gap.failing_us = 0;
        f->gap.is_wider = true;
        f->gap.last = INT64_MAX;
    }
}

/* Opens a gap if subscribers lack changes that the leader's feed doesn't have (store_progress).
 * This member may have been stopped or cut off while another one led. */
static void check_inherited(struct event_follower *f, int64_t inherited)
{
    if (!has_gap(f) && f->revision != 0 && inherited > f->revision) {
        open_gap(f, "a leader", "made a change without sending its event");
        f->gap.last = inherited;
    }
}

/* Notes that the feed has brought all events up to REVISION. */
static void advance(struct event_follower *f, int64_t revision)
{
    if (!has_gap(f) && revision > f->revision) {
        f->revision = revision;
    }
}

/* Makes member ID the source. All events of the previous source must have been passed on, or
 * reported as missing. */
static void begin_source(struct event_follower *f, uint64_t id)
{
    const struct directory *directory = cluster_directory(f->options.api->cluster);
    const struct directory_member *member = directory_by_id(directory, id);

    snprintf(f->name, sizeof f->name, "%s", member == NULL ? "a member" : member->name);
    directory_free(directory);
    f->source_id = id;
    f->known = false;
    f->caught_up = false;
    f->drained = false;
    f->too_old = false;
    f->was_empty = false;
    f->failing_us = 0;
    f->failure[0] = '\0';
}

/* -- Requests to the source ------------------------------------------------ */

static void fail(struct event_follower *f, const char *reason)
{
    if (f->failing_us == 0) {
        f->failing_us = clock_monotonic_us();
        log_event(LOG_LEVEL_INFO, "api", "The leader doesn't send its events",
                  LOG_TEXT("member", f->name), LOG_TEXT("reason", reason));
    }
    snprintf(f->failure, sizeof f->failure, "%s", reason);
    f->was_empty = true;
}

/* Publishes an event of the source on this member. Returns false if ITEM isn't an event, or without
 * memory. */
static bool pass_on(struct event_follower *f, json_t *item)
{
    json_t *whole = json_object_get(item, "event");
    const char *type = json_string_value(json_object_get(whole, "type"));
    struct event event = {.revision = json_integer_value(json_object_get(item, "revision")),
                          .location = json_string_value(json_object_get(whole, "location")),
                          .project = json_string_value(json_object_get(whole, "project"))};
    char *text;
    size_t size;

    if (type == NULL || !event_type_parse(type, strlen(type), &event.type)) {
        return false;
    }
    text = json_dumps(whole, JSON_COMPACT | JSON_PRESERVE_ORDER);
    if (text == NULL) {
        return false;
    }
    size = strlen(text);
    text[size] = '\n'; /* Replaces the NUL. */
    events_pass_on(&f->options.api->events, &event, text, size + 1);
    free(text);
    advance(f, event.revision);
    return true;
}

static bool take_events(struct event_follower *f, const json_t *events)
{
    bool good = true;
    size_t i;
    json_t *item;

    json_array_foreach(events, i, item)
    {
        good = pass_on(f, item) && good;
    }
    return good;
}

static void take_answer(struct event_follower *f, const struct peer_request *answer)
{
    json_t *root = json_read(answer->response_body, answer->response_size, 0, NULL);
    json_t *events;
    json_int_t feed;
    json_int_t next;
    int leads;
    int lost;
    int more;

    if (root == NULL ||
        json_unpack(root, "{s:I, s:I, s:b, s:b, s:b, s:o}", "feed", &feed, "next", &next, "leads",
                    &leads, "lost", &lost, "more", &more, "events", &events) != 0) {
        fail(f, "its answer doesn't decode");
        json_decref(root);
        return;
    }
    check_inherited(f, json_integer_value(json_object_get(root, "inherited")));
    if (has_gap(f)) {
        /* The question is repeated after the gap, so that the events stay in order. */
        json_decref(root);
        return;
    }
    if (lost) {
        open_gap(f, f->name, "has dropped events that weren't read in time, or was restarted");
    } else if (!take_events(f, events)) {
        report_missed_of_source(f, "sent an invalid event");
    }
    advance(f, json_integer_value(json_object_get(root, "revision")));
    /* The first answer has no events. It only tells where to continue, so the next request follows
     * at once. */
    f->was_empty = f->known && json_array_size(events) == 0;
    f->known = true;
    f->feed = feed;
    f->next = next;
    f->caught_up = !more;
    f->drained = !leads && !more;
    f->failing_us = 0;
    json_decref(root);
}

static void advance_closing(struct event_follower *f)
{
    if (f->timer_closed && !f->asking && !f->gap.fetching) {
        f->closed(f->closed_data);
    }
}

static void resume(struct event_follower *f)
{
    if (f->closing) {
        advance_closing(f);
    } else {
        update(f);
    }
}

static void on_answered(struct peer_request *request)
{
    struct event_follower *f = request->data;
    char text[64];

    f->asking = false;
    if (f->runs && f->source_id != 0) {
        f->too_old = request->error.code == ERROR_NONE && request->status == 404;
        if (request->error.code != ERROR_NONE) {
            fail(f, request->error.message);
        } else if (f->too_old) {
            fail(f, "its version of lbstate doesn't support that");
        } else if (request->status != 200) {
            snprintf(text, sizeof text, "it answered with status %u", request->status);
            fail(f, text);
        } else {
            take_answer(f, request);
        }
    }
    arena_close(&request->arena);
    resume(f);
}

static void ask(struct event_follower *f)
{
    static const char path[] = "/internal/cluster/events";

    if (f->known) {
        snprintf(f->target, sizeof f->target, "%s?feed=%" PRId64 "&next=%" PRId64, path, f->feed,
                 f->next);
    } else {
        snprintf(f->target, sizeof f->target, "%s?from=%s", path,
                 *f->options.n_subscribers > 0 ? "lead" : "now");
    }
    peer_request_init(&f->request);
    f->request.data = f;
    f->request.member_id = f->source_id;
    f->request.method = "GET";
    f->request.target = f->target;
    f->request.deadline_us = clock_monotonic_us() + ANSWER_MS * UINT64_C(1000);
    f->request.done = on_answered;
    f->asking = true;
    f->asked_us = clock_monotonic_us();
    peers_submit(f->options.api->peers, &f->request);
}

/* -- Gaps ------------------------------------------------------------------ */

static void close_gap(struct event_follower *f, bool is_filled)
{
    if (!is_filled) {
        report_missed(f, f->gap.reason);
    }
    f->gap.reason[0] = '\0';
}

/* Passes on the stored events that this member hasn't published. False: one of them is lost. */
static bool take_stored_events(struct event_follower *f, const json_t *events)
{
    for (size_t i = 0; i < json_array_size(events); i++) {
        json_t *item = json_array_get(events, i);
        int64_t revision = json_integer_value(json_object_get(item, "revision"));
        int order = events_compare_revision(&f->options.api->events, revision);

        if (revision > f->gap.last) {
            break;
        }
        if (order > 0 || (order < 0 && !pass_on(f, item))) {
            return false;
        }
    }
    return true;
}

static void fail_fetch(struct event_follower *f, const char *reason)
{
    f->gap.retry_us = clock_monotonic_us() + CHECK_MS * UINT64_C(1000);
    if (f->gap.failing_us == 0) {
        f->gap.failing_us = clock_monotonic_us();
    } else if (ms_since(f->gap.failing_us) > f->options.patience_ms) {
        log_event(LOG_LEVEL_INFO, "api", "The leader doesn't send its stored events",
                  LOG_TEXT("reason", reason));
        close_gap(f, false);
    }
}

static void on_fetched(struct stored_events_fetch *fetch, json_t *answer, const char *reason)
{
    struct event_follower *f = fetch->data;
    json_int_t revision;
    json_t *events;
    int more;

    f->gap.fetching = false;
    if (!has_gap(f) || f->gap.is_wider) {
        /* The follower has stopped, or must ask again. */
    } else if (answer == NULL || json_unpack(answer, "{s:I, s:b, s:o}", "revision", &revision,
                                             "more", &more, "events", &events) != 0) {
        fail_fetch(f, reason);
    } else if (!take_stored_events(f, events)) {
        close_gap(f, false);
    } else {
        f->revision = revision < f->gap.last ? revision : f->gap.last;
        f->gap.failing_us = 0;
        if (!more || f->revision == f->gap.last) {
            close_gap(f, true);
        }
    }
    resume(f);
}

static void fill_gap(struct event_follower *f, const struct leadership_view *view)
{
    uint64_t now_us = clock_monotonic_us();

    if (f->gap.fetching || now_us < f->gap.retry_us || view->place == LEADERSHIP_NOWHERE ||
        f->options.api->stopping) {
        return;
    }
    f->gap.fetching = true;
    f->gap.is_wider = false;
    f->gap.fetch = (struct stored_events_fetch){
        .data = f,
        .api = f->options.api,
        .after = f->revision,
        .deadline_us = now_us + FETCH_MS * UINT64_C(1000),
        .done = on_fetched,
    };
    stored_events_fetch(&f->gap.fetch, view);
}

/* -- Changes of the leader ------------------------------------------------- */

/* Records the current leader. leadership_watch() reports each change that this member sees. */
static void note_leader(struct event_follower *f, const struct leadership_view *view)
{
    if (view->epoch == f->epoch) {
        return;
    }
    f->epoch = view->epoch;
    f->change_us = clock_monotonic_us();
    if (*f->options.n_subscribers == 0) {
        f->revision = 0;
    }
    if (view->place == LEADERSHIP_NOWHERE) {
        return;
    }
    if (f->leader_id != 0 && f->leader_id != f->source_id &&
        f->leader_id != cluster_own_id(f->options.api->cluster) &&
        f->leader_id != view->member_id) {
        open_gap(f, "a member", "was the leader only for a moment");
    }
    f->leader_id = view->member_id;
}

/* Ends the source after it has lost the leadership. Its remaining events are passed on before those
 * of the next leader. */
static void finish_source(struct event_follower *f)
{
    if (f->drained) {
        f->source_id = 0;
    } else if (f->failing_us != 0 || ms_since(f->change_us) > f->options.patience_ms / 10) {
        if (f->asking) {
            /* The source may be disconnected from the network, and the connection may stay open
             * nevertheless. */
            peer_cancel(f->options.api->peers, &f->request);
        } else {
            open_gap(f, f->name, "was the leader, and doesn't answer any more");
            f->source_id = 0;
        }
    }
}

static void check_source(struct event_follower *f)
{
    if (f->failing_us != 0 && (f->too_old || ms_since(f->failing_us) > f->options.patience_ms)) {
        report_missed_of_source(
            f, f->too_old ? "is the leader, and its version doesn't send events to other members"
                          : "is the leader, and doesn't answer");
        f->known = false;
    }
}

/* The events of this member's own changes reach its subscribers without a feed. */
static void follow_own_changes(struct event_follower *f, const struct leadership_view *view)
{
    struct api *api = f->options.api;
    struct store_progress progress = store_get_progress(api->store);
    bool leads = view->place == LEADERSHIP_HERE && f->source_id == 0;
    bool has_all_before = f->revision != 0 && f->revision >= progress.inherited;

    if (leads) {
        check_inherited(f, progress.inherited);
    }
    if (leads || has_all_before) {
        advance(f, progress.revision);
    }
    if (leads && *f->options.n_subscribers > 0 && api_is_clustered(api)) {
        /* The leadership may end before a commit is answered. */
        event_feed_expect_readers(&api->event_sockets.feed);
    }
}

static bool may_subscribe(const struct event_follower *f, const struct leadership_view *view)
{
    if (has_gap(f)) {
        return false;
    }
    return view->place == LEADERSHIP_HERE ||
           (view->place == LEADERSHIP_MEMBER && view->member_id == f->source_id && f->known &&
            f->caught_up && f->failing_us == 0);
}

/* Sets the waiter's error if the wait is over; returns false if the waiter must go on waiting. */
static bool set_wait_error(struct event_follower *f, struct event_follower_waiter *waiter,
                           const struct leadership_view *view)
{
    struct error *error = &waiter->error;

    if (f->options.api->stopping) {
        error_set(error, ERROR_UNAVAILABLE, "lbstate is shutting down");
    } else if (view->place == LEADERSHIP_MEMBER && f->too_old) {
        error_set(error, ERROR_UNAVAILABLE,
                  "%s leads, but its version of lbstate doesn't send events to other members: "
                  "connect to that member, or upgrade it",
                  f->name);
    } else if (waiter->deadline_us > clock_monotonic_us()) {
        return false;
    } else if (view->place == LEADERSHIP_NOWHERE) {
        leadership_explain(f->options.api->leadership, error);
    } else {
        error_set(error, ERROR_UNAVAILABLE, "%s leads, but doesn't send its events: %s", f->name,
                  f->failure);
    }
    return true;
}

static void end_waiters(struct event_follower *f, const struct leadership_view *view)
{
    struct queue *link = f->waiters.next;

    while (link != &f->waiters) {
        struct event_follower_waiter *waiter =
            queue_object(link, struct event_follower_waiter, link);

        link = link->next;
        error_clear(&waiter->error);
        if (may_subscribe(f, view) || set_wait_error(f, waiter, view)) {
            queue_remove(&waiter->link);
            waiter->done(waiter);
        }
    }
}

/* -- Running --------------------------------------------------------------- */

static void on_leader(struct leadership_waiter *watch)
{
    struct event_follower *f = watch->data;

    f->watching = false;
    if (watch->error.code == ERROR_NONE) {
        update(f);
    }
}

static void watch_leader(struct event_follower *f)
{
    if (!f->watching) {
        f->watching = true;
        f->watch = (struct leadership_waiter){.data = f, .epoch = f->epoch, .done = on_leader};
        leadership_watch(f->options.api->leadership, &f->watch);
    }
}

static void on_timer(uv_timer_t *timer)
{
    update(timer->data);
}

static void start(struct event_follower *f)
{
    if (!f->runs) {
        f->runs = true;
        f->source_id = 0;
        f->leader_id = 0;
        f->epoch = 0;
        uv_timer_start(&f->timer, on_timer, CHECK_MS, CHECK_MS);
    }
}

static void stop(struct event_follower *f)
{
    f->runs = false;
    close_gap(f, true);
    if (f->gap.fetching) {
        stored_events_cancel(&f->gap.fetch);
    }
    uv_timer_stop(&f->timer);
    if (f->watching) {
        leadership_forget(f->options.api->leadership, &f->watch);
        f->watching = false;
    }
    if (f->asking) {
        peer_cancel(f->options.api->peers, &f->request);
    }
}

/* True: the next request may be sent. After an answer without events it waits for CHECK_MS. */
static bool may_ask(const struct event_follower *f)
{
    return f->source_id != 0 && !f->asking && (!f->was_empty || ms_since(f->asked_us) >= CHECK_MS);
}

/* Acts on the current leader and the last answer. Called after each event, and every CHECK_MS. */
static void update(struct event_follower *f)
{
    struct leadership_view view;

    if (!f->runs) {
        return;
    }
    leadership_get(f->options.api->leadership, &view);
    note_leader(f, &view);
    if (view.place == LEADERSHIP_NOWHERE && ms_since(f->change_us) > f->options.patience_ms) {
        report_missed(f, "no member leads, or this one is cut off");
    }
    if (f->source_id != 0 && view.member_id == f->source_id) {
        check_source(f);
    } else if (f->source_id != 0 && view.place != LEADERSHIP_NOWHERE) {
        finish_source(f);
    }
    if (f->source_id == 0 && !f->asking && view.place == LEADERSHIP_MEMBER) {
        begin_source(f, view.member_id);
    }
    if (!f->options.api->stopping) {
        follow_own_changes(f, &view);
    }
    end_waiters(f, &view);
    if (*f->options.n_subscribers > 0 || !queue_empty(&f->waiters)) {
        f->needed_us = clock_monotonic_us();
    } else if (ms_since(f->needed_us) > EVENT_FOLLOWER_LINGER_MS) {
        stop(f);
        return;
    }
    watch_leader(f);
    if (has_gap(f)) {
        fill_gap(f, &view);
    } else if (may_ask(f)) {
        ask(f);
    }
}

void event_follower_open(struct event_follower *f, const struct event_follower_options *options)
{
    f->options = *options;
    f->open = true;
    queue_init(&f->waiters);
    uv_timer_init(options->api->loop, &f->timer);
    f->timer.data = f;
}

void event_follower_await(struct event_follower *f, struct event_follower_waiter *waiter)
{
    queue_push(&f->waiters, &waiter->link);
    start(f);
    update(f);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct event_follower *f = handle->data;

    f->timer_closed = true;
    advance_closing(f);
}

void event_follower_close(struct event_follower *f, void (*closed)(void *data), void *data)
{
    if (!f->open) {
        closed(data);
        return;
    }
    assert(queue_empty(&f->waiters));
    f->closing = true;
    f->closed = closed;
    f->closed_data = data;
    stop(f);
    uv_close((uv_handle_t *)&f->timer, on_timer_closed);
}
