/* operation_handlers.c - /1.0/operations: the finished operations, and the tokens of members and
 * of clients. */
#include "api/handlers.h"

#include "api/certificate_tokens.h"
#include "api/cluster/cluster_call.h"
#include "api/cluster/cluster_tokens.h"
#include "api/lifecycle.h"
#include "api/operations.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "records/cluster/members.h"
#include "rules/keys/config_key.h"
#include "rules/records/project.h"

#include <stdio.h>
#include <string.h>

#define PATH "/1.0/operations/"

static void write_done(struct json_writer *w, struct api_call *call, bool recursive)
{
    const struct operations *operations = &call->api->operations;
    uint64_t now_us = clock_monotonic_us();
    bool any = false;

    for (size_t i = 0; i < OPERATIONS_MAX; i++) {
        const struct operation *o = &operations->ring[(operations->next + i) % OPERATIONS_MAX];
        char url[sizeof PATH + OPERATION_ID_SIZE];

        if (!operation_is_retained(o, now_us)) {
            continue;
        }
        if (!any) {
            json_write_key(w, "success");
            json_write_array_begin(w);
            any = true;
        }
        if (recursive) {
            operation_to_json(w, o, api_location(call->api));
        } else {
            snprintf(url, sizeof url, PATH "%s", o->id);
            json_write_string(w, url);
        }
    }
    if (any) {
        json_write_array_end(w);
    }
}

/* -- Tokens, which are running operations ---------------------------------- */

struct tokens {
    struct store_member_request members; /* Has the join tokens. */
    struct store_certificate_request clients;
    struct https_contact contact; /* Set if CLIENTS has tokens. */
    bool is_clustered;
    struct cluster_token revoked;
};

/* NULL: the call has been answered. */
static struct tokens *new_tokens(struct api_call *call)
{
    struct tokens *t = api_alloc(call, sizeof *t);

    if (t != NULL) {
        t->is_clustered = api_is_clustered(call->api);
        t->members.now_s = clock_wall_s();
        t->clients.now_s = t->members.now_s;
    }
    return t;
}

static int load_tokens(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct tokens *t = (struct tokens *)request;
    int rv = t->is_clustered ? store_member_get_all(request, tx, error) : ERROR_NONE;

    if (rv == ERROR_NONE) {
        rv = store_certificate_token_list(&t->clients.base, tx, error);
    }
    return rv != ERROR_NONE || t->clients.n_found == 0
               ? rv
               : store_https_contact(tx, &t->contact, error);
}

static void submit_load(struct api_call *call, const struct request_type *type)
{
    struct tokens *t = new_tokens(call);

    if (t != NULL) {
        api_submit(call, &t->members.base, "cluster_token_list", type);
    }
}

/* The tokens of members come first. */
static size_t count_tokens(const struct tokens *t)
{
    return t->members.n_tokens + t->clients.n_found;
}

/* Returns the id of the operation of token I; NULL: it has been used, or has expired. */
static const char *token_id(const struct tokens *t, size_t i)
{
    if (i >= t->members.n_tokens) {
        return t->clients.found[i - t->members.n_tokens].row.operation_id;
    }
    return store_token_is_live(&t->members.tokens[i], t->members.now_s)
               ? t->members.tokens[i].operation_id
               : NULL;
}

static void write_token(struct json_writer *w, struct api_call *call, const struct tokens *t,
                        size_t i)
{
    if (i < t->members.n_tokens) {
        cluster_token_write(w, call, &t->members, &t->members.tokens[i]);
    } else {
        certificate_token_write(w, call, &t->clients.found[i - t->members.n_tokens], &t->contact,
                                "");
    }
}

static void write_running(struct json_writer *w, struct api_call *call, const struct tokens *t,
                          bool recursive)
{
    bool any = false;

    for (size_t i = 0; i < count_tokens(t); i++) {
        const char *id = token_id(t, i);
        char url[sizeof PATH + OPERATION_ID_SIZE];

        if (id == NULL) {
            continue;
        }
        if (!any) {
            json_write_key(w, "running");
            json_write_array_begin(w);
            any = true;
        }
        if (recursive) {
            write_token(w, call, t, i);
        } else {
            snprintf(url, sizeof url, PATH "%s", id);
            json_write_string(w, url);
        }
    }
    if (any) {
        json_write_array_end(w);
    }
}

/* -- Handlers -------------------------------------------------------------- */

/* Writes the operations, grouped by status. DONE has the tokens; NULL: the project has none. */
static void send_list(struct api_call *call, struct store_request *done)
{
    bool recursive = api_is_recursive(call);
    struct response response;

    response_begin(&response);
    json_write_object_begin(&response.json);
    if (done != NULL) {
        write_running(&response.json, call, (const struct tokens *)done, recursive);
    }
    write_done(&response.json, call, recursive);
    json_write_object_end(&response.json);
    response_send(&response, call, NULL, done == NULL ? 0 : done->revision);
}

void handle_operations_get(struct api_call *call)
{
    static const struct request_type type = {.run = load_tokens, .finish = send_list};
    const char *project = http_query_get(call->http, "project");
    bool all_projects = config_is_true(http_query_get(call->http, "all-projects"));

    if (project != NULL && *project != '\0' && all_projects) {
        api_fail(call, ERROR_INVALID, "Cannot specify a project when requesting all projects");
    } else if (all_projects || strcmp(call->project, PROJECT_DEFAULT) == 0) {
        submit_load(call, &type);
    } else {
        send_list(call, NULL);
    }
}

static const struct operation *find(const struct api_call *call)
{
    return operations_find(&call->api->operations, call->params[0], clock_monotonic_us());
}

static void finish_get_token(struct api_call *call, struct store_request *done)
{
    const struct tokens *t = (const struct tokens *)done;
    struct response response;

    for (size_t i = 0; i < count_tokens(t); i++) {
        const char *id = token_id(t, i);

        if (id != NULL && strcmp(id, call->params[0]) == 0) {
            response_begin(&response);
            write_token(&response.json, call, t, i);
            response_send(&response, call, NULL, done->revision);
            return;
        }
    }
    api_fail(call, ERROR_NOT_FOUND, "Operation not found");
}

/* Also handles .../wait: a finished operation needs no wait, and a token is returned at once. */
void handle_operation_get(struct api_call *call)
{
    static const struct request_type type = {.run = load_tokens, .finish = finish_get_token};
    const struct operation *o = find(call);
    struct response response;

    if (o != NULL) {
        response_begin(&response);
        operation_to_json(&response.json, o, api_location(call->api));
        response_send(&response, call, NULL, 0);
    } else {
        submit_load(call, &type);
    }
}

/* Only the token of a client leaves a result. */
static int revoke_token(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct tokens *t = (struct tokens *)request;
    int rv = store_certificate_token_delete(&t->clients.base, tx, error);

    request->result = rv == ERROR_NONE ? "client" : NULL;
    if (rv != ERROR_NOT_FOUND) {
        return rv;
    }
    error_clear(error);
    return store_member_token_delete(request, tx, error);
}

static void describe_revoke(const struct api_call *call, const struct store_request *done,
                            struct lifecycle_change *change)
{
    const bool is_of_client = done->result != NULL;

    (void)call;
    change->action = is_of_client ? "certificate-token-revoked" : "cluster-token-revoked";
    change->project = PROJECT_DEFAULT;
    buffer_append_string(&change->source,
                         is_of_client ? "/1.0/certificates" : "/1.0/cluster/members");
}

static void finish_revoke(struct api_call *call, struct store_request *done)
{
    if (done->result == NULL && api_is_clustered(call->api)) {
        cluster_call_changed(call, done);
    }
    response_empty(call, done->revision);
}

void handle_operation_delete(struct api_call *call)
{
    static const struct request_type type = {.is_write = true,
                                             .run = revoke_token,
                                             .describe = describe_revoke,
                                             .finish = finish_revoke};
    struct tokens *t;

    if (find(call) != NULL) {
        api_fail(call, ERROR_INVALID, "Only running operations can be cancelled");
        return;
    }
    t = new_tokens(call);
    if (t != NULL) {
        t->clients.operation_id = call->params[0];
        t->revoked.operation_id = call->params[0];
        t->members.token = &t->revoked;
        api_submit(call, &t->members.base, "cluster_token_delete", &type);
    }
}
