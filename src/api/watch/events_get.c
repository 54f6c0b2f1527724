/* events_get.c - GET /1.0/events. */
#include "api/handlers.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "api/url.h"
#include "http/websocket_handshake.h"
#include "records/projects/projects.h"
#include "rules/keys/config_key.h"
#include "rules/records/project.h"
#include "store/journal.h"
#include "store/schema.h"
#include "store/upgrade.h"

#include <stdio.h>
#include <string.h>

struct events_call {
    struct store_project_request project; /* Checks that it exists, and finds the revision. */
    struct event_subscription subscription;
};

/* Parses types such as "lifecycle,logging". If TEXT is NULL or empty, returns all types. */
static int parse_types(const char *text, unsigned *ret_types, struct error *error)
{
    unsigned types = 0;

    if (text == NULL || *text == '\0') {
        *ret_types = EVENT_TYPES_ALL;
        return ERROR_NONE;
    }
    for (;;) {
        size_t size = strcspn(text, ",");
        enum event_type type;

        if (!event_type_parse(text, size, &type)) {
            return error_set(error, ERROR_INVALID, "\"%.*s\" isn't a supported event type",
                             (int)(size < 64 ? size : 64), text);
        }
        types |= EVENT_TYPE_BIT(type);
        if (text[size] == '\0') {
            *ret_types = types;
            return ERROR_NONE;
        }
        text += size + 1;
    }
}

/* Answers a request that isn't a valid WebSocket handshake, in the words of Go's library. */
static void refuse_handshake(struct api_call *call)
{
    static const char text[] = "Bad Request\n";
    static const struct http_header headers[] = {
        {"Content-Type", "text/plain; charset=utf-8"},
        {"Sec-Websocket-Version", "13"},
        {"X-Content-Type-Options", "nosniff"},
    };

    http_respond(call->http, 400, headers, 3, text, sizeof text - 1);
}

static void upgrade(struct api_call *call, struct events_call *events, int64_t revision)
{
    struct error error;

    events->subscription.revision = revision;
    events->subscription.rights = call->rights;
    if (!websocket_is_asked(call->http)) {
        refuse_handshake(call);
    } else if (event_sockets_add(&call->api->event_sockets, call->api->feed, call->http,
                                 &events->subscription, &error) != ERROR_NONE) {
        response_error(call, &error);
    }
}

static int find_start(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct events_call *events = (struct events_call *)request;
    int rv =
        events->subscription.project == NULL ? ERROR_NONE : store_project_get(request, tx, error);

    return rv != ERROR_NONE ? rv : journal_get_history(tx->db, events->subscription.history, error);
}

static void finish(struct api_call *call, struct store_request *done)
{
    upgrade(call, (struct events_call *)done, done->revision);
}

static void finish_relayed(struct api_call *call, const struct peer_request *answer)
{
    struct events_call *events = call->data;
    const char *history = peer_header_get(answer, "Lbstate-History");

    if (history == NULL) {
        api_fail(call, ERROR_UNAVAILABLE,
                 "The leader didn't name its history: connect to the leader, or upgrade it");
        return;
    }
    snprintf(events->subscription.history, STORE_HISTORY_SIZE, "%s", history);
    upgrade(call, events, relay_revision(answer));
}

/* Reads the project linearizably. A member without a usable replica gets it from the leader. */
static void submit(struct api_call *call, struct events_call *events)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = find_start,
                                             .finish = finish,
                                             .finish_relayed = finish_relayed};
    struct buffer url = {0};

    if (events->subscription.project == NULL && rights_are_restricted(call->rights)) {
        buffer_append_string(&url, "/2.0"); /* The client may lack the default project. */
    } else {
        url_append(&url, NULL, "/1.0/projects/{}", call->project);
    }
    if (!buffer_failed(&url)) {
        call->relay_target = arena_memdup(&call->http->arena, url.data, url.size);
    }
    buffer_close(&url);
    if (call->relay_target == NULL) {
        api_fail(call, ERROR_NO_MEMORY, "Out of memory");
        return;
    }
    events->project.name = call->project;
    call->data = events;
    /* A spare may not know the version yet. Its subscribers needn't wait for that. */
    call->min_schema = store_schema_version(call->api->store) > 0 ? SCHEMA_WITH_CHANGES : 0;
    api_submit(call, &events->project.base, "events_get", &type);
}

void handle_events_get(struct api_call *call)
{
    struct events_call *events = api_alloc(call, sizeof *events);
    const char *project;
    bool all_projects;
    struct error error;

    if (events == NULL) {
        return;
    }
    project = http_query_get(call->http, "project");
    all_projects = config_is_true(http_query_get(call->http, "all-projects"));
    events->subscription.project = all_projects ? NULL : call->project;
    if (all_projects && project != NULL && *project != '\0') {
        api_fail(call, ERROR_INVALID, "Cannot specify a project when requesting all projects");
    } else if (parse_types(http_query_get(call->http, "type"), &events->subscription.types,
                           &error) != ERROR_NONE) {
        response_error(call, &error);
    } else if (call->api->stopping) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
    } else if (!websocket_is_asked(call->http) && strcmp(call->project, PROJECT_DEFAULT) == 0) {
        refuse_handshake(call); /* No leader is needed to know that this project exists. */
    } else {
        submit(call, events);
    }
}
