#include "api/watch/stored_events.h"

#include "api/cluster/cluster_call.h"
#include "api/response.h"
#include "base/json_read.h"
#include "store/journal.h"
#include "store/schema.h"
#include "api/relay/relay.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int write_event(struct json_writer *w, struct store_tx *tx, int64_t revision,
                       struct error *error)
{
    const char *event = NULL;
    int rv = tx->schema < SCHEMA_WITH_EVENTS
                 ? ERROR_NONE
                 : journal_get_event(tx->db, revision, tx->arena, &event, error);

    if (rv != ERROR_NONE || (event != NULL && event[0] == '\0')) {
        return rv;
    }
    json_write_object_begin(w);
    json_write_key(w, "revision");
    json_write_integer(w, revision);
    if (event != NULL) {
        json_write_key(w, "event");
        json_write_raw(w, event, strlen(event));
    }
    json_write_object_end(w);
    return ERROR_NONE;
}

/* NEWEST is the revision that TX sees. On a thread of the store. */
static int write_events(struct json_writer *w, struct store_tx *tx, int64_t after, int64_t newest,
                        struct error *error)
{
    int64_t last = newest - after > STORED_EVENTS_MAX ? after + STORED_EVENTS_MAX : newest;
    int rv = ERROR_NONE;

    json_write_object_begin(w);
    json_write_key(w, "revision");
    json_write_integer(w, last);
    json_write_key(w, "more");
    json_write_bool(w, last < newest);
    json_write_key(w, "events");
    json_write_array_begin(w);
    for (int64_t before = after; rv == ERROR_NONE && before < last; before++) {
        rv = write_event(w, tx, before + 1, error);
    }
    json_write_array_end(w);
    json_write_object_end(w);
    return rv == ERROR_NONE && buffer_failed(w->buffer) ? error_no_memory(error) : rv;
}

/* -- Answering another member ---------------------------------------------- */

struct events_call {
    struct store_request request;
    int64_t after;
    int64_t newest;
};

static int find_newest(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return journal_get_revision(tx->db, &((struct events_call *)request)->newest, error);
}

static int write_answer(struct api_call *call, struct store_request *done, struct store_tx *tx,
                        struct error *error)
{
    const struct events_call *e = (const struct events_call *)done;

    return write_events(&call->response.json, tx, e->after, e->newest, error);
}

/* TEXT may be NULL. */
static bool parse_revision(const char *text, int64_t *ret_revision)
{
    char *end;

    if (text == NULL || *text < '0' || *text > '9') {
        return false;
    }
    errno = 0;
    *ret_revision = strtoll(text, &end, 10);
    return errno == 0 && *end == '\0';
}

void handle_internal_cluster_stored_events_get(struct api_call *call)
{
    struct events_call *e = api_alloc(call, sizeof *e);

    if (e == NULL || !cluster_call_check_peer(call, HTTP_PEER_MEMBER)) {
        return;
    }
    if (!parse_revision(http_query_get(call->http, "after"), &e->after)) {
        api_fail(call, ERROR_INVALID, "The parameter \"after\" must be a revision");
        return;
    }
    event_feed_expect_readers(&call->api->event_sockets.feed);
    call->write = write_answer;
    api_submit(call, &e->request, STORE_READ, "stored_events", find_newest, response_send_written);
}

/* -- Fetching -------------------------------------------------------------- */

/* Releases ROOT, of which ANSWER is a part. ERROR is a copy, because DONE may use its request
 * again. */
static void end_fetch(struct stored_events_fetch *fetch, json_t *root, json_t *answer,
                      struct error error)
{
    fetch->done(fetch, answer,
                error.code != ERROR_NONE ? error.message : "its answer doesn't decode");
    json_decref(root);
}

static int read_here(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct stored_events_fetch *fetch = request->data;
    struct json_writer w;

    buffer_reset(&fetch->text);
    json_writer_init(&w, &fetch->text, false);
    return write_events(&w, tx, fetch->after, request->revision, error);
}

static void on_read(struct store_request *request)
{
    struct stored_events_fetch *fetch = request->data;
    json_t *root = NULL;

    if (request->error.code == ERROR_NONE) {
        root = json_read(fetch->text.data, fetch->text.size, 0, NULL);
    }
    buffer_close(&fetch->text);
    arena_close(&request->arena);
    end_fetch(fetch, root, root, request->error);
}

static void on_answered(struct peer_request *question)
{
    json_t *root = NULL;

    if (question->error.code == ERROR_NONE && question->status != 200) {
        error_set(&question->error, ERROR_UNAVAILABLE, "it answered with status %u",
                  question->status);
    } else if (question->error.code == ERROR_NONE) {
        root = json_read(question->response_body, question->response_size, 0, NULL);
    }
    arena_close(&question->arena);
    end_fetch(question->data, root, json_object_get(root, "metadata"), question->error);
}

static void submit_read(struct stored_events_fetch *fetch)
{
    struct store_request *request = &fetch->read;

    buffer_init(&fetch->text);
    store_request_init(request);
    request->data = fetch;
    request->kind = STORE_READ;
    request->name = "stored_events";
    request->run = read_here;
    request->done = on_read;
    request->deadline_us = fetch->deadline_us;
    store_submit(fetch->api->store, request);
}

static void submit_question(struct stored_events_fetch *fetch, uint64_t member_id)
{
    struct peer_request *question = &fetch->question;

    snprintf(fetch->target, sizeof fetch->target, "/internal/cluster/events/stored?after=%" PRId64,
             fetch->after);
    peer_request_init(question);
    question->data = fetch;
    question->member_id = member_id;
    question->method = "GET";
    question->target = fetch->target;
    question->deadline_us = fetch->deadline_us;
    question->done = on_answered;
    peers_submit(fetch->api->peers, question);
}

void stored_events_fetch(struct stored_events_fetch *fetch, const struct leadership_view *view)
{
    fetch->is_local = view->place == LEADERSHIP_HERE;
    if (fetch->is_local) {
        submit_read(fetch);
    } else {
        submit_question(fetch, view->member_id);
    }
}

void stored_events_cancel(struct stored_events_fetch *fetch)
{
    if (fetch->is_local) {
        store_cancel(&fetch->read);
    } else {
        peer_cancel(fetch->api->peers, &fetch->question);
    }
}
