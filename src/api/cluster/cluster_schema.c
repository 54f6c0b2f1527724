/* cluster_schema.c - /2.0/schema: whether nodes can return to the previous release, and the order
 * that ends this. A standalone server has the route, too. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "entity/store_journal.queries.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void answer(struct api_call *call, const struct store_upgrade_state *state, int64_t revision)
{
    struct json_writer *w = &call->response.json;

    response_begin_call(call);
    json_write_object_begin(w);
    json_write_integer_member(w, "version", state->version);
    json_write_integer_member(w, "newest_version", schema_of_program.version);
    json_write_bool_member(w, "can_downgrade", state->can_downgrade);
    if (state->left_s > 0) {
        json_write_integer_member(w, "update_in_s", (int64_t)state->left_s);
    }
    json_write_member(w, "message", state->text);
    json_write_object_end(w);
    response_send(&call->response, call, NULL, revision);
}

/* -- After the update ------------------------------------------------------- */

/* The result is the time of the last update. There is none if the database was created with its
 * schema. */
static int read_update_time(struct store_request *request, struct store_tx *tx, struct error *error)
{
    request->result = NULL;
    return query_schema_get_update_time(tx->db, tx->arena, &request->result, NULL, error);
}

static void finish_updated(struct api_call *call, struct store_request *done)
{
    struct store_upgrade_state state = {.version = schema_of_program.version};

    /* Scripts wait for can_downgrade to end, so it is false even if the previous release has this
     * schema. Only the message would be wrong then. */
    if (done->result != NULL && state.version > SCHEMA_OF_PREVIOUS_RELEASE) {
        snprintf(state.text, sizeof state.text,
                 "No node can return to the previous release: the schema was updated to version "
                 "%" PRId64 " at %s",
                 state.version, done->result);
    }
    answer(call, &state, done->revision);
}

static void submit(struct api_call *call, const char *name, const struct request_type *type)
{
    struct store_request *request = api_alloc(call, sizeof *request);

    if (request != NULL) {
        call->min_schema = schema_of_program.version;
        api_submit(call, request, name, type);
    }
}

/* -- The handlers ----------------------------------------------------------- */

/* Before the update this member answers by itself, because the leader may lack the route. An error of
 * the task leaves the state of the round before. */
static void finish_get(struct api_call *call)
{
    static const struct request_type type = {.run = read_update_time, .finish = finish_updated};
    struct store_upgrade_state state;

    store_get_upgrade_state(call->api->store, &state);
    if (state.text[0] != '\0') {
        answer(call, &state, 0);
    } else {
        submit(call, "schema_get", &type);
    }
}

static void on_polled(struct cluster_task *task)
{
    finish_get(task->data);
}

void handle_schema_get(struct api_call *call)
{
    struct cluster_task *task;
    struct error error;

    if (query_check(call->http, "project", &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    if (call->api->cluster == NULL) {
        finish_get(call);
        return;
    }
    task = api_alloc(call, sizeof *task);
    if (task != NULL) {
        *task = (struct cluster_task){
            .data = call, .deadline_us = cluster_call_deadline_us(call), .done = on_polled};
        cluster_poll_versions(call->api->cluster, task);
    }
}

/* The order is a write that needs the schema, and has nothing else to do. */
void handle_schema_post(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .get_etag = relay_get_no_etag,
                                             .run = read_update_time,
                                             .finish = finish_updated};
    const struct http_request *http = call->http;
    struct error error;

    if (query_check(http, "project", &error) != ERROR_NONE) {
        response_error(call, &error);
    } else if (http->body_size > 0 && (http->body_size != 2 || memcmp(http->body, "{}", 2) != 0)) {
        api_fail(call, ERROR_INVALID, "This request has no body");
    } else {
        submit(call, "schema_update", &type);
    }
}
