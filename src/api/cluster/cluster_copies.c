/* cluster_copies.c - compares and replaces the members' copies of the database (cluster/copies.h). */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "cluster/copies.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <inttypes.h>
#include <stdio.h>

/* -- POST /internal/cluster/copy: another member's question ---------------------- */

static void on_answered(struct cluster_task *task)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};
    struct cluster_copy_question *question = (struct cluster_copy_question *)task;
    struct api_call *call = task->data;

    if (task->error.code == ERROR_NONE) {
        http_respond_take(call->http, 200, headers, 1, &question->answer);
    } else {
        buffer_close(&question->answer);
        response_error(call, &task->error);
    }
}

void handle_internal_cluster_copy(struct api_call *call)
{
    struct cluster_copy_question *question = api_alloc(call, sizeof *question);

    if (question != NULL) {
        /* The answer limits its own waiting, which may exceed this member's request-timeout. */
        *question = (struct cluster_copy_question){
            .task = {.data = call, .deadline_us = UINT64_MAX, .done = on_answered},
            .sender_id = call->http->peer.member_id,
            .body = call->http->body,
            .body_size = call->http->body_size,
        };
        cluster_answer_for_copy(call->api->cluster, question);
    }
}

/* -- GET /internal/cluster/verify ------------------------------------------------ */

/* A member reads its database twice in memory, and once in its files. Its regular check may have to end
 * first. The time limits grow by one second for so many bytes, which suffices for a slow disk. */
#define CHECKED_SIZE_PER_S (UINT64_C(16) * 1024 * 1024)

struct verification {
    struct store_member_request request; /* Only brings the call to the leader. */
    struct cluster_comparison comparison;
};

static void write_copy(struct json_writer *w, const struct directory *directory,
                       const struct cluster_comparison *comparison, size_t i)
{
    const struct directory_member *member = directory_by_id(directory, comparison->copies[i].id);
    const struct copy *copy = &comparison->copies[i];
    const char *unchecked = comparison->findings[i].unchecked;
    /* An older lbctl would call an equal copy intact. It shows UNKNOWN for a word that it lacks. */
    const bool is_unknown = copy->verdict == COPY_EQUAL && unchecked[0] != '\0';
    char digest[17] = "";

    if (copy_status_can_compare(copy)) {
        snprintf(digest, sizeof digest, "%016" PRIx64, copy->report.digest);
    }
    json_write_object_begin(w);
    json_write_member(w, "server_name", member == NULL ? "none" : member->name);
    json_write_member(w, "verdict", is_unknown ? "unchecked" : copy_status_name(copy->verdict));
    json_write_member(w, "digest", digest);
    json_write_integer_member(w, "misfit_entry", (int64_t)copy->report.misfit_index);
    json_write_member(w, "damage", comparison->findings[i].damage);
    json_write_bool_member(w, "malformed", comparison->findings[i].malformed[0] != '\0');
    json_write_member(w, "unchecked", unchecked);
    json_write_member(w, "set_aside", comparison->findings[i].set_aside);
    json_write_object_end(w);
}

static void on_compared(struct cluster_task *task)
{
    const struct cluster_comparison *comparison = (struct cluster_comparison *)task;
    struct api_call *call = task->data;
    const struct directory *directory;
    struct response response;

    if (task->error.code == ERROR_CANCELED && relay_is_relayed(call->http)) {
        response_not_leader(call, false); /* This leader stops; the next one compares. */
        return;
    }
    if (task->error.code != ERROR_NONE) {
        response_error(call, &task->error);
        return;
    }
    directory = cluster_directory(call->api->cluster);
    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_integer_member(&response.json, "entry", (int64_t)comparison->index);
    json_write_key(&response.json, "members");
    json_write_array_begin(&response.json);
    for (size_t i = 0; i < comparison->n_copies; i++) {
        write_copy(&response.json, directory, comparison, i);
    }
    json_write_array_end(&response.json);
    json_write_object_end(&response.json);
    directory_free(directory);
    response_send(&response, call, NULL, 0);
}

static void compare(struct api_call *call, struct store_request *done)
{
    struct cluster_comparison *comparison = &((struct verification *)done)->comparison;

    comparison->checks = true;
    comparison->extra_ms = call->extra_ms;
    comparison->task = (struct cluster_task){
        .data = call, .deadline_us = cluster_call_deadline_us(call), .done = on_compared};
    cluster_compare_copies(call->api->cluster, comparison);
}

/* The leader knows best which members keep a copy. But there may be none, or one that can't compare. */
void handle_internal_cluster_verify_get(struct api_call *call)
{
    static const struct request_type type = {.run = store_member_get_all, .finish = compare};
    const struct store_size size = store_size(call->api->store);
    struct verification *v = api_alloc(call, sizeof *v);

    if (v == NULL) {
        return;
    }
    call->extra_ms = (unsigned)((size.size + size.free) * 1000 / CHECKED_SIZE_PER_S);
    if (relay_other_leader(call->api) != 0 &&
        store_schema_version(call->api->store) >= SCHEMA_WITH_CHECKS) {
        api_submit(call, &v->request.base, "cluster_verify", &type);
    } else {
        compare(call, &v->request.base);
    }
}

/* -- POST /internal/cluster/replace-copy ----------------------------------------- */

void handle_internal_cluster_replace_copy(struct api_call *call)
{
    struct error error;

    if (!cluster_call_check_clustered(call)) {
        return;
    }
    if (cluster_replace_copy(call->api->cluster, &error) == ERROR_NONE) {
        response_empty(call, 0);
    } else {
        response_error(call, &error);
    }
}
