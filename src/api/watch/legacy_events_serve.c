/* legacy_events_serve.c - answers the two requests of legacy_events.h from this node's replica.
 *
 * The position in this feed is a revision, so it needs no memory. A request never waits: its sender
 * pauses for 100 ms after a response without events. */
#include "api/watch/legacy_events.h"

#include "api/handlers.h"
#include "api/response.h"
#include "api/watch/change_transfer.h"
#include "cluster/leadership.h"
#include "store/journal.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <string.h>

#define FEED "1" /* 0.1.0 chooses random numbers. */

/* The stored events of some consecutive revisions. */
struct page {
    struct json_writer *w;
    int64_t after;
    bool ends_at_gap; /* End before an event that isn't stored. */

    /* Outputs. */
    int64_t last; /* The last revision that the page covers. */
    int64_t newest;
    int64_t schema;
};

static void write_integer(struct json_writer *w, const char *key, int64_t value)
{
    json_write_key(w, key);
    json_write_integer(w, value);
}

static void write_bool(struct json_writer *w, const char *key, bool value)
{
    json_write_key(w, key);
    json_write_bool(w, value);
}

/* EVENT is NULL if it isn't stored. */
static void write_item(struct json_writer *w, int64_t revision, const char *event)
{
    json_write_object_begin(w);
    write_integer(w, "revision", revision);
    if (event != NULL) {
        json_write_key(w, "event");
        json_write_raw(w, event, strlen(event));
    }
    json_write_object_end(w);
}

/* Writes the member "events". */
static int write_page(struct db_tx *tx, void *data, struct error *error)
{
    struct page *page = data;
    struct arena arena = {0};
    int rv = schema_read_version(tx, &page->schema, error);

    if (rv == ERROR_NONE && page->schema < SCHEMA_WITH_EVENTS) {
        rv = error_set(error, ERROR_NOT_FOUND,
                       "this member leads, and can't send events until all members are upgraded");
    }
    if (rv == ERROR_NONE) {
        rv = journal_get_revision(tx, &page->newest, error);
    }
    json_write_key(page->w, "events");
    json_write_array_begin(page->w);
    page->last = page->after;
    while (rv == ERROR_NONE && page->last < page->newest &&
           page->last - page->after < LEGACY_EVENTS_PAGE_MAX) {
        const char *event = NULL;

        rv = journal_get_event(tx, page->last + 1, &arena, &event, error);
        if (event == NULL && page->ends_at_gap) {
            break;
        }
        page->last++;
        if (event == NULL || event[0] != '\0') {
            write_item(page->w, page->last, event);
        }
    }
    json_write_array_end(page->w);
    arena_close(&arena);
    return rv;
}

int legacy_events_write_stored(struct api *api, int64_t after, struct json_writer *w,
                               struct error *error)
{
    struct page page = {.w = w, .after = after};
    int rv;

    json_write_object_begin(w);
    rv = store_read_now(api->store, write_page, &page, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    write_integer(w, "revision", page.last);
    write_bool(w, "more", page.last < page.newest);
    write_bool(w, "log", page.schema >= SCHEMA_WITH_CHANGES);
    json_write_object_end(w);
    return buffer_failed(w->buffer) ? error_no_memory(error) : ERROR_NONE;
}

void handle_internal_cluster_stored_events_get(struct api_call *call)
{
    struct response response;
    struct error error;
    int64_t after;

    if (!change_parse_revision(http_query_get(call->http, "after"), &after)) {
        api_fail(call, ERROR_INVALID, "The parameter \"after\" must be a revision");
        return;
    }
    response_begin(&response);
    if (legacy_events_write_stored(call->api, after, &response.json, &error) == ERROR_NONE) {
        response_send(&response, call, NULL, 0);
    } else {
        response_discard(&response);
        response_error(call, &error);
    }
}

/* A sender without a position is told that events are lost. It then fetches the stored events after
 * its own revision, which this request doesn't name. */
static int write_feed(struct api_call *call, struct json_writer *w, struct error *error)
{
    const char *from = http_query_get(call->http, "from");
    const char *feed = http_query_get(call->http, "feed");
    int64_t next = 0;
    bool has_position = feed != NULL && strcmp(feed, FEED) == 0 &&
                        change_parse_revision(http_query_get(call->http, "next"), &next) &&
                        next > 0;
    struct page page = {.w = w, .after = has_position ? next - 1 : INT64_MAX, .ends_at_gap = true};
    struct leadership_view view;
    bool at_gap;
    bool lost;
    int rv;

    json_write_object_begin(w);
    rv = store_read_now(call->api->store, write_page, &page, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (page.schema >= SCHEMA_WITH_CHANGES) {
        return error_set(error, ERROR_NOT_FOUND, "The change log has the events");
    }
    leadership_get(call->api->leadership, &view);
    at_gap = page.last == page.after && page.last < page.newest;
    /* A gap after this member's last change is for the next leader to fill. */
    lost = has_position ? at_gap && view.place == LEADERSHIP_HERE
                        : from == NULL || strcmp(from, "now") != 0;
    if (lost || !has_position) {
        page.last = page.newest;
    }
    json_write_key(w, "feed");
    json_write_raw(w, FEED, strlen(FEED));
    write_integer(w, "next", page.last + 1);
    write_integer(w, "revision", page.last);
    write_bool(w, "leads", view.place == LEADERSHIP_HERE);
    write_bool(w, "lost", lost);
    write_bool(w, "more", page.last < page.newest && !at_gap);
    json_write_object_end(w);
    return buffer_failed(w->buffer) ? error_no_memory(error) : ERROR_NONE;
}

void handle_internal_cluster_events_get(struct api_call *call)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};
    struct buffer body = {0};
    struct json_writer w;
    struct error error;

    json_writer_init(&w, &body, false);
    if (write_feed(call, &w, &error) == ERROR_NONE) {
        http_respond_take(call->http, 200, headers, 1, &body);
    } else {
        buffer_close(&body);
        response_error(call, &error);
    }
}
