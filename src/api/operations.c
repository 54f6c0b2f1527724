#include "api/operations.h"

#include "api/response.h"
#include "base/random.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

int operation_make_id(char out[OPERATION_ID_SIZE], struct error *error)
{
    unsigned char b[16];
    int rv = random_bytes(b, sizeof b, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    b[6] = (unsigned char)((b[6] & 0x0f) | 0x40); /* Version 4: random. */
    b[8] = (unsigned char)((b[8] & 0x3f) | 0x80);
    snprintf(out, OPERATION_ID_SIZE,
             "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", b[0], b[1],
             b[2], b[3], b[4], b[5], b[6], b[7], b[8], b[9], b[10], b[11], b[12], b[13], b[14],
             b[15]);
    return ERROR_NONE;
}

int operations_add(struct operations *operations, const char *description, uint64_t now_us,
                   const struct operation **ret_operation, struct error *error)
{
    struct operation *o = &operations->ring[operations->next];
    char id[OPERATION_ID_SIZE];
    int rv = operation_make_id(id, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    operations->next = (operations->next + 1) % OPERATIONS_MAX;
    memcpy(o->id, id, sizeof id);
    o->description = description;
    o->done_us = now_us;
    clock_wall_text(o->done_at);
    *ret_operation = o;
    return ERROR_NONE;
}

bool operation_is_retained(const struct operation *operation, uint64_t now_us)
{
    return operation->id[0] != '\0' && now_us - operation->done_us < OPERATION_KEPT_US;
}

const struct operation *operations_find(const struct operations *operations, const char *id,
                                        uint64_t now_us)
{
    for (size_t i = 0; i < OPERATIONS_MAX; i++) {
        const struct operation *o = &operations->ring[i];

        if (operation_is_retained(o, now_us) && strcmp(o->id, id) == 0) {
            return o;
        }
    }
    return NULL;
}

static void write_empty(struct json_writer *w, const char *key)
{
    json_write_key(w, key);
    json_write_object_begin(w);
    json_write_object_end(w);
}

void operation_to_json(struct json_writer *w, const struct operation *o, const char *location)
{
    json_write_object_begin(w);
    json_write_member(w, "id", o->id);
    json_write_member(w, "class", "task");
    json_write_member(w, "description", o->description);
    json_write_member(w, "created_at", o->done_at);
    json_write_member(w, "updated_at", o->done_at);
    json_write_member(w, "status", "Success");
    json_write_integer_member(w, "status_code", 200);
    write_empty(w, "resources");
    write_empty(w, "metadata");
    json_write_bool_member(w, "may_cancel", false);
    json_write_member(w, "err", "");
    json_write_member(w, "location", location);
    json_write_object_end(w);
}

void operation_publish(const struct operation *operation, const char *location,
                       struct events *events)
{
    struct event event = {.type = EVENT_OPERATION, .location = location};
    struct buffer metadata = {0};
    struct json_writer w;

    json_writer_init(&w, &metadata, true);
    operation_to_json(&w, operation, location);
    event.metadata = buffer_failed(&metadata) ? NULL : metadata.data;
    event.metadata_size = metadata.size;
    events_publish(events, &event);
    buffer_close(&metadata);
}

void operation_respond(struct api_call *call, const struct operation *operation, int64_t revision)
{
    struct response response;

    response_operation_begin(&response, operation->id);
    operation_to_json(&response.json, operation, api_location(call->api));
    response_operation_send(&response, call, operation->id, revision);
}

void operation_write_time(struct json_writer *w, const char *key, int64_t seconds)
{
    time_t time = (time_t)seconds;
    char text[sizeof "+2147485547-12-31T23:59:59Z"] = "";
    struct tm date;

    if (gmtime_r(&time, &date) != NULL) {
        strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &date);
    }
    json_write_member(w, key, text);
}

void operation_begin_token(struct json_writer *w, const char *id, int64_t created_at)
{
    json_write_object_begin(w);
    json_write_member(w, "id", id);
    json_write_member(w, "class", "token");
    json_write_member(w, "description", "Executing operation");
    operation_write_time(w, "created_at", created_at);
    operation_write_time(w, "updated_at", created_at);
    json_write_member(w, "status", "Running");
    json_write_integer_member(w, "status_code", 103);
}

void operation_end_token(struct json_writer *w, const char *location)
{
    json_write_bool_member(w, "may_cancel", true);
    json_write_member(w, "err", "");
    json_write_member(w, "location", location);
    json_write_object_end(w);
}
