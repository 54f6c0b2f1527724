#include "api/watch/event_feed.h"

#include "api/cluster/cluster_call.h"
#include "api/response.h"
#include "base/clock.h"
#include "base/random.h"
#include "cluster/leadership.h"

#include <stdlib.h>
#include <string.h>

/* Events that are published within this time are sent in one answer. */
#define GATHER_MS 5
/* Interval at which waiting requests are checked for their deadline and their client. */
#define CHECK_MS 100

struct kept_event {
    struct queue link;
    int64_t revision;
    size_t size;
    char text[]; /* The event's JSON, without the newline. */
};

struct pending {
    struct queue link;
    struct api_call *call;
    int64_t next;
    uint64_t until_us;
};

/* -- Keeping --------------------------------------------------------------- */

static void drop_oldest(struct event_feed *feed)
{
    struct kept_event *event = queue_object(queue_pop(&feed->events), struct kept_event, link);

    feed->first++;
    feed->size -= sizeof *event + event->size;
    free(event);
}

static void drop_all(struct event_feed *feed)
{
    while (!queue_empty(&feed->events)) {
        drop_oldest(feed);
    }
}

static void on_timer(uv_timer_t *timer);

static void on_event(struct events_subscriber *subscriber, const struct event *event,
                     const char *text, size_t size)
{
    struct event_feed *feed = queue_object(subscriber, struct event_feed, subscriber);
    struct kept_event *kept;

    if (event->is_foreign) {
        return;
    }
    kept = text == NULL ? NULL : malloc(sizeof *kept + size - 1);
    feed->next++;
    if (kept == NULL) {
        /* Without memory for one event, all are dropped, so that members that request it learn that
         * events are lost. */
        drop_all(feed);
        feed->first = feed->next;
    } else {
        kept->revision = event->revision;
        kept->size = size - 1;
        memcpy(kept->text, text, size - 1);
        queue_push(&feed->events, &kept->link);
        feed->size += sizeof *kept + kept->size;
        while (feed->size > EVENT_FEED_SIZE_MAX) {
            drop_oldest(feed);
        }
    }
    if (!queue_empty(&feed->pending) && uv_timer_get_due_in(&feed->timer) > GATHER_MS) {
        uv_timer_start(&feed->timer, on_timer, GATHER_MS, CHECK_MS);
    }
}

void event_feed_init(struct event_feed *feed, uv_loop_t *loop, struct events *hub)
{
    *feed = (struct event_feed){.hub = hub, .loop = loop};
    queue_init(&feed->events);
    queue_init(&feed->pending);
    feed->subscriber.deliver = on_event;
    events_add(hub, &feed->subscriber);
}

void event_feed_expect_readers(struct event_feed *feed)
{
    feed->read_until_us = clock_monotonic_us() + EVENT_FEED_READER_MS * UINT64_C(1000);
    feed->n_unasked = 0;
}

void event_feed_update(struct event_feed *feed, struct api *api)
{
    struct leadership_view view;

    if (feed->hub == NULL || !api_is_clustered(api)) {
        return;
    }
    /* Only lifecycle events are kept. Events of operations are for clients of the member that has
     * the operation. */
    feed->subscriber.types = EVENT_TYPE_BIT(EVENT_LIFECYCLE);
    leadership_get(api->leadership, &view);
    if (view.epoch != feed->epoch) {
        feed->epoch = view.epoch;
        feed->lead_first = feed->next;
        feed->read_until_us = clock_monotonic_us() + EVENT_FEED_FIRST_READER_MS * UINT64_C(1000);
        feed->n_unasked = EVENT_FEED_FIRST_READER_WRITES;
    }
}

bool event_feed_reserve_stored(struct api *api)
{
    struct event_feed *feed = &api->event_sockets.feed;
    uint64_t now_us = clock_monotonic_us();

    event_feed_update(feed, api);
    if (now_us >= feed->count_until_us) {
        feed->count_until_us = now_us + STORE_REQUEST_KEPT_S * UINT64_C(1000000);
        feed->n_stored = 0;
    }
    if (now_us >= feed->read_until_us || feed->n_stored == EVENT_FEED_STORED_MAX) {
        return false;
    }
    if (feed->n_unasked > 0 && --feed->n_unasked == 0) {
        feed->read_until_us = 0;
    }
    feed->n_stored++;
    return true;
}

/* -- Answering ------------------------------------------------------------- */

/* True: further events may be published. That includes writes that were committed before this
 * member lost the leadership. */
static bool has_more_to_come(struct api *api)
{
    struct leadership_view view;

    leadership_get(api->leadership, &view);
    return view.place == LEADERSHIP_HERE || store_has_writes(api->store);
}

static void write_integer(struct json_writer *w, const char *key, int64_t value)
{
    json_write_key(w, key);
    json_write_integer(w, value);
}

/* Writes events from number NEXT on, and returns the number after the last one. */
static int64_t write_events(struct json_writer *w, const struct event_feed *feed, int64_t next)
{
    const struct queue *link = &feed->events;
    size_t size = 0;

    /* Searches from the end, because most requests are for the latest events. */
    for (int64_t i = feed->next; i > next; i--) {
        link = link->previous;
    }
    for (; link != &feed->events && size < EVENT_FEED_ANSWER_MAX; link = link->next, next++) {
        const struct kept_event *event = queue_object(link, struct kept_event, link);

        json_write_object_begin(w);
        write_integer(w, "revision", event->revision);
        json_write_key(w, "event");
        json_write_raw(w, event->text, event->size);
        json_write_object_end(w);
        size += event->size;
    }
    return next;
}

/* Answers with the events from number NEXT on. NEXT < 0: the requested events are no longer
 * kept. */
static void answer(struct api_call *call, int64_t next)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};
    const struct event_feed *feed = &call->api->event_sockets.feed;
    const struct store_progress progress = store_get_progress(call->api->store);
    struct buffer body = {0};
    struct json_writer w;
    struct error error;

    json_writer_init(&w, &body, false);
    json_write_object_begin(&w);
    write_integer(&w, "feed", feed->id);
    json_write_key(&w, "leads");
    json_write_bool(&w, has_more_to_come(call->api));
    json_write_key(&w, "lost");
    json_write_bool(&w, next < 0);
    json_write_key(&w, "events");
    json_write_array_begin(&w);
    next = write_events(&w, feed, next < 0 ? feed->next : next);
    json_write_array_end(&w);
    write_integer(&w, "next", next);
    json_write_key(&w, "more");
    json_write_bool(&w, next < feed->next);
    write_integer(&w, "revision", next < feed->next ? 0 : progress.revision);
    write_integer(&w, "inherited", progress.inherited);
    json_write_object_end(&w);
    if (buffer_failed(&body)) {
        buffer_close(&body);
        error_no_memory(&error);
        response_error(call, &error);
    } else {
        http_respond_take(call->http, 200, headers, 1, &body);
    }
}

static void end(struct pending *pending)
{
    queue_remove(&pending->link);
    pending->call->http->on_gone = NULL;
    answer(pending->call, pending->next);
}

static void on_timer(uv_timer_t *timer)
{
    struct event_feed *feed = timer->data;
    uint64_t now_us = clock_monotonic_us();

    for (struct queue *link = feed->pending.next; link != &feed->pending;) {
        struct pending *pending = queue_object(link, struct pending, link);
        struct api *api = pending->call->api;

        link = link->next;
        if (pending->next < feed->first) {
            pending->next = -1;
        }
        if (pending->next != feed->next || pending->until_us <= now_us || api->stopping ||
            !has_more_to_come(api)) {
            end(pending);
        }
    }
    if (queue_empty(&feed->pending)) {
        uv_timer_stop(timer);
    }
}

static void on_gone(struct http_request *http)
{
    const struct api_call *call = http->data;
    const struct event_feed *feed = &call->api->event_sockets.feed;

    for (struct queue *link = feed->pending.next; link != &feed->pending; link = link->next) {
        struct pending *pending = queue_object(link, struct pending, link);

        if (pending->call == call) {
            end(pending);
            return;
        }
    }
}

static void wait_for_event(struct api_call *call, int64_t next)
{
    struct event_feed *feed = &call->api->event_sockets.feed;
    struct pending *pending = api_alloc(call, sizeof *pending);

    if (pending == NULL) {
        return;
    }
    if (!feed->has_timer) {
        uv_timer_init(feed->loop, &feed->timer);
        feed->timer.data = feed;
        feed->has_timer = true;
    }
    if (queue_empty(&feed->pending)) {
        uv_timer_start(&feed->timer, on_timer, CHECK_MS, CHECK_MS);
    }
    pending->call = call;
    pending->next = next;
    pending->until_us = clock_monotonic_us() + EVENT_FEED_WAIT_MS * UINT64_C(1000);
    call->http->on_gone = on_gone;
    queue_push(&feed->pending, &pending->link);
}

/* -- The handler ----------------------------------------------------------- */

static int64_t read_number(struct api_call *call, const char *name)
{
    const char *text = http_query_get(call->http, name);

    return text == NULL ? -1 : strtoll(text, NULL, 10);
}

/* Returns the number of the first event that the requesting member needs, or -1 if that event is no
 * longer kept. */
static int64_t find_next(struct api_call *call, const struct event_feed *feed)
{
    const char *from = http_query_get(call->http, "from");
    int64_t next;

    if (from != NULL && strcmp(from, "now") == 0) {
        return feed->next;
    }
    if (from != NULL && strcmp(from, "lead") == 0) {
        next = feed->lead_first;
    } else {
        next = read_number(call, "feed") == feed->id ? read_number(call, "next") : -1;
    }
    return next < feed->first || next > feed->next ? -1 : next;
}

void handle_internal_cluster_events_get(struct api_call *call)
{
    struct event_feed *feed = &call->api->event_sockets.feed;
    const char *from = http_query_get(call->http, "from");
    struct error error;
    int64_t next;

    if (!cluster_call_check_peer(call, HTTP_PEER_MEMBER)) {
        return;
    }
    if (feed->id == 0 && random_bytes(&feed->id, sizeof feed->id, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    feed->id &= INT64_MAX;
    event_feed_update(feed, call->api);
    event_feed_expect_readers(feed);
    next = find_next(call, feed);
    /* A member's first request (FROM) only asks where to continue, and never waits. */
    if (next == feed->next && from == NULL && has_more_to_come(call->api) && !call->api->stopping) {
        wait_for_event(call, next);
    } else {
        answer(call, next);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct event_feed *feed = handle->data;

    feed->closed(feed->closed_data);
}

void event_feed_close(struct event_feed *feed, void (*closed)(void *data), void *data)
{
    drop_all(feed);
    events_remove(&feed->subscriber);
    if (!feed->has_timer) {
        closed(data);
        return;
    }
    feed->closed = closed;
    feed->closed_data = data;
    uv_close((uv_handle_t *)&feed->timer, on_closed);
}
