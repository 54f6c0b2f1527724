#include "api/sql_copy.h"

#include "api/relay/relay.h"
#include "api/relay/relay_stream.h"
#include "api/response.h"
#include "base/clock.h"

void sql_copy_end(struct sql_copy *copy)
{
    db_image_unref(copy->image);
    copy->image = NULL;
}

static void fail(struct sql_copy *copy, const struct error *error)
{
    sql_copy_end(copy);
    response_error(&copy->call, error);
}

static int run_nothing(struct store_request *request, struct store_tx *tx, struct error *error)
{
    (void)request;
    (void)tx;
    (void)error;
    return ERROR_NONE;
}

/* The client closed its connection. */
static void on_gone(struct http_request *http)
{
    struct sql_copy *copy = http->data;

    store_cancel(copy->running);
}

static void submit(struct sql_copy *copy, struct store_request *request, uint64_t deadline_us)
{
    request->data = copy;
    request->name = copy->name;
    request->deadline_us = deadline_us;
    copy->running = request;
    copy->call.http->on_gone = on_gone;
    store_submit(copy->call.api->store, request);
}

static void on_run(struct store_request *request)
{
    struct sql_copy *copy = request->data;
    struct http_request *http = copy->call.http;
    struct error late;

    http->on_gone = NULL;
    arena_take(&http->arena, &request->arena);
    observer_report(copy->call.api->requests, copy->name, request->error.code, 0,
                    clock_monotonic_us() - http->received_us);
    if (request->error.code == ERROR_NONE) {
        copy->done(copy, request);
    } else if (request->error.code == ERROR_TIMEOUT) {
        error_set(&late, ERROR_UNAVAILABLE,
                  "The request timed out, and nothing was changed. Allow more time with the header "
                  "Lbstate-Timeout-Ms, or wait until other queries have ended (%d run at once)",
                  STORE_QUERIES_MAX);
        fail(copy, &late);
    } else {
        fail(copy, &request->error);
    }
}

void sql_copy_run(struct sql_copy *copy, struct store_request *request, enum store_kind kind,
                  store_run run, void (*done)(struct sql_copy *copy, struct store_request *request))
{
    copy->done = done;
    store_request_init(request);
    request->kind = kind;
    request->run = run;
    request->done = on_run;
    request->image = copy->image;
    submit(copy, request, copy->deadline_us);
}

static void take_copy(struct sql_copy *copy, int64_t min_revision);

/* Takes the image on this member, which has become the leader. */
static void on_leading(struct api_call *call, struct store_request *done)
{
    struct sql_copy *copy = (struct sql_copy *)call;

    copy->may_pass_on = false;
    copy->min_revision = done->revision;
    /* A rehearsal doesn't need the newest records. Scripts often send several writes in a row, and
     * this saves a new image for each. */
    take_copy(copy, copy->pass_on != NULL ? 0 : copy->min_revision);
}

static void pass_on(struct sql_copy *copy)
{
    static const struct request_type type = {
        .runs_once = true, .run = run_nothing, .finish = on_leading};
    const uint64_t leader_id = relay_other_leader(copy->call.api);
    struct http_request *http = copy->call.http;

    copy->may_pass_on = false;
    http->method = copy->method;
    http->target = copy->target;
    http->body_size = copy->body_size;
    if (copy->pass_on != NULL) {
        copy->pass_on(copy);
    } else if (copy->is_large && leader_id != 0 && http->peer.kind != HTTP_PEER_MEMBER) {
        relay_stream(&copy->call, leader_id, copy->deadline_us);
    } else {
        api_submit(&copy->call, &copy->revision, copy->name, &type);
    }
}

static void on_taken(struct store_request *request)
{
    struct sql_copy *copy = request->data;
    struct http_request *http = copy->call.http;
    enum error_code code = request->error.code;

    http->on_gone = NULL;
    arena_close(&request->arena);
    copy->image = copy->taken.image;
    if (code == ERROR_NONE) {
        copy->ready(copy);
    } else if (copy->may_pass_on && code != ERROR_CANCELED) {
        pass_on(copy);
    } else {
        fail(copy, &request->error);
    }
}

static void take_copy(struct sql_copy *copy, int64_t min_revision)
{
    struct store_request *request = &copy->taken.base;
    uint64_t now_us = clock_monotonic_us();
    uint64_t deadline_us = copy->deadline_us;

    /* Half of the time is left for the leader. */
    if (copy->may_pass_on && deadline_us > now_us) {
        deadline_us -= (deadline_us - now_us) / 2;
    }
    store_request_init(request);
    request->kind = STORE_READ_LOCAL;
    request->run = store_take_image;
    request->done = on_taken;
    request->min_revision = min_revision;
    request->no_wait = copy->may_pass_on && copy->is_large; /* A spare never gets a copy. */
    copy->taken.image = NULL;
    submit(copy, request, deadline_us);
}

void sql_copy_renew(struct sql_copy *copy)
{
    sql_copy_end(copy);
    take_copy(copy, copy->min_revision);
}

static void on_revision(struct api_call *call, const struct peer_request *answer)
{
    struct sql_copy *copy = (struct sql_copy *)call;

    if (copy->pass_on != NULL) {
        pass_on(copy);
    } else {
        copy->may_pass_on = true;
        take_copy(copy, relay_revision(answer));
    }
}

/* Asks the leader for its revision. Every answer has it; this one is short. */
static void ask_revision(struct sql_copy *copy)
{
    static const struct request_type type = {
        .run = run_nothing, .finish = on_leading, .finish_relayed = on_revision};
    struct http_request *http = copy->call.http;

    http->method = "GET";
    http->target = "/1.0";
    http->body_size = 0;
    api_submit(&copy->call, &copy->revision, "sql_revision", &type);
}

void sql_copy_begin(struct sql_copy *copy, struct api_call *call)
{
    struct http_request *http = call->http;
    struct relay_terms terms;
    struct error error;
    const char *method = http->method;
    int rv;

    copy->call = *call;
    copy->method = method;
    copy->target = http->target;
    copy->body_size = http->body_size;
    http->data = &copy->call;
    if (copy->pass_on != NULL) {
        http->n_parameters = 0; /* consistency= is allowed for reads only. */
    }
    /* consistency= also applies to a query that is sent by POST. */
    http->method = "GET";
    rv = relay_read_terms(&copy->call, STORE_READ, &terms, &error);
    http->method = method;
    if (rv != ERROR_NONE) {
        response_error(&copy->call, &error);
        return;
    }
    copy->deadline_us = terms.deadline_us;
    if (terms.is_local) {
        take_copy(copy, 0);
    } else {
        ask_revision(copy);
    }
}
