#include "api/watch/lifecycle.h"

#include "base/clock.h"
#include "base/log.h"

#include <stdio.h>

static void write_metadata(struct buffer *out, const struct requestor *requestor,
                           const struct lifecycle_change *change)
{
    struct json_writer w;

    json_writer_init(&w, out, true);
    json_write_object_begin(&w);
    json_write_member(&w, "action", change->action);
    json_write_key(&w, "source");
    json_write_string_n(&w, change->source.data, change->source.size);
    if (change->old_name != NULL) {
        json_write_key(&w, "context");
        json_write_object_begin(&w);
        json_write_member(&w, "old_name", change->old_name);
        json_write_object_end(&w);
    }
    json_write_key(&w, "requestor");
    json_write_object_begin(&w);
    json_write_member(&w, "username", requestor->username);
    json_write_member(&w, "protocol", requestor->protocol);
    json_write_member(&w, "address", requestor->address);
    json_write_object_end(&w);
    json_write_object_end(&w);
}

static void publish(struct api_call *call, struct event *event, struct lifecycle_change *change)
{
    struct events *events = &call->api->events;
    struct buffer metadata = {0};
    struct requestor requestor;

    event_feed_update(&call->api->event_sockets.feed, call->api);
    /* A user's name is looked up only if somebody reads the event, because that takes time. */
    if (!buffer_failed(&change->source) &&
        (events_are_wanted(events, event->type, event->project) || log_enabled(LOG_LEVEL_DEBUG))) {
        requestor_get(call->http, &requestor);
        write_metadata(&metadata, &requestor, change);
        log_event(LOG_LEVEL_DEBUG, "api", "Changed a record", LOG_TEXT("action", change->action),
                  LOG_TEXT("source", buffer_string(&change->source)),
                  LOG_TEXT("user", requestor.username), LOG_INTEGER("uid", requestor.uid),
                  LOG_TEXT("location", event->location));
    }
    event->metadata = buffer_failed(&metadata) ? NULL : metadata.data;
    event->metadata_size = metadata.size;
    events_publish(events, event);
    buffer_close(&metadata);
}

/* Sets the event's location: the member whose client sent the request, as in Incus. REQUESTOR names
 * a user of that member. */
static void find_location(const struct api_call *call, char out[MEMBER_NAME_MAX + 1])
{
    const struct http_peer *peer = &call->http->peer;
    const struct directory *directory;
    const struct directory_member *member;

    snprintf(out, MEMBER_NAME_MAX + 1, "%s", api_location(call->api));
    if (peer->kind == HTTP_PEER_MEMBER && call->api->cluster != NULL) {
        directory = cluster_directory(call->api->cluster);
        member = directory_by_id(directory, peer->member_id);
        if (member != NULL) {
            snprintf(out, MEMBER_NAME_MAX + 1, "%s", member->name);
        }
        directory_free(directory);
    }
}

void lifecycle_get_origin(const struct api_call *call, struct lifecycle_origin *ret_origin)
{
    requestor_get(call->http, &ret_origin->requestor);
    find_location(call, ret_origin->location);
}

static int log_change(const struct lifecycle_origin *origin, const struct lifecycle_change *change,
                      struct store_tx *tx, struct error *error)
{
    char now[CLOCK_TEXT_SIZE];
    struct event event = {.type = EVENT_LIFECYCLE,
                          .timestamp = now,
                          .location = origin->location,
                          .project = change->project};
    struct buffer metadata = {0};
    struct buffer text = {0};
    int rv;

    clock_wall_text(now);
    write_metadata(&metadata, &origin->requestor, change);
    event.metadata = metadata.data;
    event.metadata_size = metadata.size;
    event_write(&text, &event);
    rv = buffer_failed(&metadata) || buffer_failed(&text)
             ? error_no_memory(error)
             : store_tx_log_event(tx, text.data, text.size, error);
    buffer_close(&text);
    buffer_close(&metadata);
    return rv;
}

int lifecycle_log(const struct lifecycle_origin *origin, const struct lifecycle_change *change,
                  struct store_tx *tx, struct error *error)
{
    if (buffer_failed(&change->source)) {
        return error_no_memory(error);
    }
    return change->action == NULL ? ERROR_NONE : log_change(origin, change, tx, error);
}

void lifecycle_publish(struct api_call *call, const struct store_request *done,
                       struct lifecycle_change *change)
{
    char location[MEMBER_NAME_MAX + 1];
    struct event event = {.type = EVENT_LIFECYCLE,
                          .revision = done->revision,
                          .location = location,
                          .project = change->project};

    /* A replayed request changed a record in an earlier try, whose answer was lost. */
    if (done->changed || done->replayed) {
        find_location(call, location);
        publish(call, &event, change);
    }
    buffer_close(&change->source);
}
