/* watch_get.c - GET /2.0/watch, and the requests with which other members feed their watchers. */
#include "api/handlers.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "api/watch/change_feed.h"
#include "api/watch/change_transfer.h"
#include "api/watch/filter_query.h"
#include "api/watch/moments.h"
#include "api/watch/watchers.h"
#include "records/projects/projects.h"
#include "store/journal.h"
#include "api/query.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct watch_call {
    struct store_request request;
    struct watch_query query;
    bool has_since;
    const char *wanted_history; /* NULL: any. */
    char history[STORE_HISTORY_SIZE];
};

/* -- The query ------------------------------------------------------------- */

static int parse_query(const struct http_request *http, struct watch_call *w, struct error *error)
{
    struct record_filter *filter = &w->query.filter;
    const char *consistency = http_query_get(http, "consistency"); /* The relay checks it. */
    const char *since = NULL;
    const char *target = NULL;
    int rv = filter_query_read(http, "since history project network target_address consistency",
                               filter, error);

    if (rv == ERROR_NONE) {
        rv = filter_query_get(http, "since", &since, error);
    }
    if (rv == ERROR_NONE) {
        rv = filter_query_get(http, "history", &w->wanted_history, error);
    }
    if (rv == ERROR_NONE) {
        rv = filter_query_get(http, "target_address", &target, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (target != NULL && !ip_parse(target, &filter->target)) {
        return query_refuse(error, "target_address", "expected an IP address");
    }
    if (since != NULL && !change_parse_revision(since, &w->query.since)) {
        return query_refuse(error, "since", "expected a revision");
    }
    w->has_since = since != NULL;
    w->query.is_local = consistency != NULL && strcmp(consistency, "local") == 0;
    w->query.wants_all = w->has_since && w->query.since == 0;
    return ERROR_NONE;
}

/* -- The start of a stream ------------------------------------------------- */

/* A restricted client must not replay a former project that had the name of one of its own. */
static int check_starts(const struct watch_query *query, struct store_tx *tx, struct error *error)
{
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < tx->rights->n_projects; i++) {
        const char *project = tx->rights->projects[i];
        int64_t start = 0;

        if (query->filter.project == NULL || strcmp(query->filter.project, project) == 0) {
            rv = store_project_start(tx, project, &start, error);
        }
        if (rv == ERROR_NONE && query->since < start) {
            error_set(error, ERROR_GONE,
                      "Project \"%s\" is newer than revision %" PRId64 ": begin again with since=0",
                      project, query->since);
            rv = error_in_field(error, "since");
        }
    }
    return rv;
}

/* Checks that the log can continue after the client's revision. */
static int check_since(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct watch_call *w = (struct watch_call *)request;
    int64_t since = w->query.since;
    bool is_logged = true;
    int rv = w->query.filter.project == NULL
                 ? ERROR_NONE
                 : rights_check_project(tx->rights, w->query.filter.project, error);

    if (rv == ERROR_NONE) {
        rv = journal_get_history(tx->db, w->history, error);
    }
    if (rv != ERROR_NONE || since == 0) {
        return rv;
    }
    if (w->wanted_history != NULL && strcmp(w->wanted_history, w->history) != 0) {
        error_set(error, ERROR_GONE,
                  "The revision belongs to another history: begin again with since=0");
        return error_in_field(error, "history");
    }
    if (since > request->revision) {
        error_set(error, ERROR_GONE,
                  "Revision %" PRId64 " belongs to another history, because the newest is %" PRId64
                  ": begin again with since=0",
                  since, request->revision);
        return error_in_field(error, "since");
    }
    if (since < request->revision) {
        rv = change_log_has(tx->db, since + 1, &is_logged, error);
    }
    if (rv == ERROR_NONE && !is_logged) {
        error_set(error, ERROR_GONE,
                  "The changes after revision %" PRId64
                  " are no longer kept: begin again with since=0",
                  since);
        return error_in_field(error, "since");
    }
    return rv == ERROR_NONE && rights_are_restricted(tx->rights)
               ? check_starts(&w->query, tx, error)
               : rv;
}

/* Takes the memory of BODY. */
static void respond_with_position(struct api_call *call, const char *type, int64_t revision,
                                  const char *history, struct buffer *body)
{
    char text[24];
    const struct http_header headers[] = {
        {"Content-Type", type}, {"Lbstate-Revision", text}, {"Lbstate-History", history}};

    if (buffer_failed(body)) {
        buffer_close(body);
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    snprintf(text, sizeof text, "%" PRId64, revision);
    http_respond_take(call->http, 200, headers, 3, body);
}

static void start(struct api_call *call, struct watch_call *w, int64_t current, const char *history)
{
    struct error error;

    w->query.filter.rights = rights_are_restricted(call->rights) ? call->rights : NULL;
    w->query.current = current;
    w->query.history = history;
    if (!w->has_since) {
        w->query.since = current;
    }
    if (w->query.is_local && change_feed_is_ahead_of(call->api->feed, current)) {
        api_fail(call, ERROR_UNAVAILABLE, "This member's copy of the database lags");
    } else if (call->http->is_head || relay_is_relayed(call->http)) {
        /* A member that relays the request sends the stream itself. */
        respond_with_position(call, WATCH_CONTENT_TYPE, current, history, &(struct buffer){0});
    } else if (call->api->stopping) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
    } else if (watchers_add(call, &w->query, &error) != ERROR_NONE) {
        response_error(call, &error);
    }
}

static void finish_check(struct api_call *call, struct store_request *done)
{
    struct watch_call *w = (struct watch_call *)done;

    start(call, w, done->revision, w->history);
}

static void finish_relayed_check(struct api_call *call, const struct peer_request *answer)
{
    struct watch_call *w = call->data;
    const char *history = peer_header_get(answer, "Lbstate-History");

    if (history == NULL || strlen(history) != STORE_HISTORY_SIZE - 1) {
        api_fail(call, ERROR_PROTOCOL, "The leader didn't name its history");
    } else {
        start(call, w, relay_revision(answer), history);
    }
}

void handle_watch_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = check_since,
                                             .finish = finish_check,
                                             .finish_relayed = finish_relayed_check};
    struct watch_call *w = api_alloc(call, sizeof *w);
    struct error error;

    if (w == NULL) {
        return;
    }
    if (parse_query(call->http, w, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    call->data = w;
    api_submit(call, &w->request, "watch", &type);
}

/* -- For other members ----------------------------------------------------- */

static void send_changes(struct change_waiter *waiter)
{
    struct api_call *call = waiter->data;
    struct change_reader *reader = api_change_log(call->api);
    struct buffer body = {0};
    struct change_page page;
    struct error error;

    if (change_reader_read(reader, waiter->after, &call->http->arena, &page, &error) !=
        ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    change_transfer_encode(&body, &page);
    respond_with_position(call, "application/octet-stream", reader->position.revision,
                          reader->position.history, &body);
}

void handle_internal_cluster_changes_get(struct api_call *call)
{
    struct change_waiter *waiter = api_alloc(call, sizeof *waiter);

    if (waiter == NULL) {
        return;
    }
    if (!change_parse_revision(http_query_get(call->http, "after"), &waiter->after) ||
        waiter->after > INT64_MAX - CHANGE_PAGE_ENTRIES_MAX) {
        api_fail(call, ERROR_INVALID, "The parameter \"after\" must be a revision");
        return;
    }
    waiter->data = call;
    waiter->done = send_changes;
    change_feed_await(call->api->feed, waiter);
}

void handle_internal_cluster_records_get(struct api_call *call)
{
    moments_serve(watchers_use_moments(call->api->watchers), call);
}
