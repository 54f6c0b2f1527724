#include "api/lifecycle.h"

#include "base/clock.h"
#include "base/log.h"

#include <assert.h>
#include <stdio.h>

/* RIGHTS may be NULL. */
static void write_metadata(struct buffer *out, const struct requestor *requestor,
                           const struct rights *rights, const struct lifecycle_change *change)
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
    if (rights != NULL && rights->name != NULL) {
        json_write_member(&w, "name", rights->name); /* The certificate may be gone later. */
    }
    json_write_object_end(&w);
    json_write_object_end(&w);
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

    assert(change->project != NULL);
    clock_wall_text(now);
    write_metadata(&metadata, &origin->requestor, tx->rights, change);
    event.metadata = metadata.data;
    event.metadata_size = metadata.size;
    event_write(&text, &event);
    rv = buffer_failed(&metadata) || buffer_failed(&text)
             ? error_no_memory(error)
             : store_tx_log_event(tx, text.data, text.size, error);
    if (rv == ERROR_NONE) {
        log_event(LOG_LEVEL_DEBUG, "api", "Changing a record",
                  LOG_INTEGER("uid", origin->requestor.uid), LOG_TEXT("location", origin->location),
                  LOG_TEXT("event", buffer_string(&metadata)));
    }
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

void lifecycle_flush(struct api *api, size_t n_logged)
{
    api->events.published[EVENT_LIFECYCLE] += n_logged;
    if (api->on_write != NULL) {
        api->on_write(api);
    }
}
