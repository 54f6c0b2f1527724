/* sql.c - /internal/sql: POST runs SQL of an administrator, and GET returns a dump.
 *
 * Queries run on an image. Writes must run on the engine's thread, which must not be blocked for
 * long. So a write first runs on an image, as a rehearsal, and only a short one is sent to the
 * leader. */
#include "api/document.h"
#include "api/handlers.h"
#include "api/requestor.h"

#include "api/response.h"
#include "api/sql_copy.h"
#include "base/log.h"
#include "rules/records/body.h"
#include "rules/sql/sql_config.h"
#include "store/dump.h"
#include "store/sql.h"
#include "api/relay/relay.h"
#include "api/lifecycle.h"
#include "rules/records/project.h"
#include "store/schema.h"

#include <stdlib.h>
#include <string.h>

struct sql_call {
    struct sql_copy copy;
    struct store_sql_request sql;
    struct lifecycle_origin origin;
    bool is_renewed; /* The rehearsal uses a second image. */
};

static bool read_script(struct api_call *call, const struct sql_script **ret_script)
{
    struct sql_script *script = api_alloc(call, sizeof *script);
    struct sql_body body;
    struct error error;

    if (script == NULL) {
        return false;
    }
    if (body_sql(call->http->body, call->http->body_size, &call->http->arena, &body, &error) !=
        ERROR_NONE) {
        goto refuse;
    }
    if (strcmp(body.database, "global") != 0) {
        error_set(&error, ERROR_INVALID, "Invalid database");
        goto refuse;
    }
    if (body.query[0] == '\0') {
        error_set(&error, ERROR_INVALID, "No query provided");
        goto refuse;
    }
    if (sql_guard(body.query, &call->http->arena, script, &error) != ERROR_NONE ||
        sql_config_redirect(script, &call->http->arena, &error) != ERROR_NONE) {
        goto refuse;
    }
    *ret_script = script;
    return true;

refuse:
    response_error(call, &error);
    return false;
}

/* -- Queries --------------------------------------------------------------- */

static void on_queried(struct sql_copy *copy, struct store_request *done)
{
    struct response response = {.body = ((struct sql_call *)copy)->sql.json};

    sql_copy_end(copy);
    response_send(&response, &copy->call, NULL, done->revision);
}

/* Writes the rows directly after the beginning of the envelope, to avoid a copy. */
static int run_query(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_sql_request *r = (struct store_sql_request *)request;
    struct response response;
    int rv;

    response_begin(&response);
    r->json = response.body;
    rv = store_sql_query(request, tx, error);
    if (rv != ERROR_NONE) {
        buffer_close(&r->json);
    }
    return rv;
}

static void query(struct sql_copy *copy)
{
    sql_copy_run(copy, &((struct sql_call *)copy)->sql.base, STORE_QUERY, run_query, on_queried);
}

/* -- Writes ---------------------------------------------------------------- */

static void finish_write(struct api_call *call, struct store_request *done)
{
    struct response response;

    response_begin(&response);
    json_write_raw(&response.json, done->result, strlen(done->result));
    response_send(&response, call, NULL, done->revision);
}

/* The event names the user in the history. Subscribers don't get it. */
static int run_write(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct sql_call *s = queue_object(request, struct sql_call, sql);
    struct lifecycle_change event = {.action = "sql-executed", .project = PROJECT_DEFAULT};
    int rv = store_sql_write(request, tx, error);

    if (rv == ERROR_NONE && changes_are_reset(store_tx_changes(tx))) {
        buffer_append_string(&event.source, "/internal/sql");
        rv = lifecycle_log(&s->origin, &event, tx, error);
        buffer_close(&event.source);
    }
    return rv;
}

static void submit_write(struct api_call *call, struct store_sql_request *sql)
{
    static const struct request_type type = {
        .is_write = true, .runs_once = true, .run = run_write, .finish = finish_write};

    api_submit(call, &sql->base, "sql", &type);
}

/* Sends the write to the leader, which rehearses it and carries it out. If this member has become
 * the leader, it refuses the write. */
static void write_on_leader(struct sql_copy *copy)
{
    /* Removes rehearsed=1, which a client may have set. */
    copy->call.http->target = "/internal/sql";
    submit_write(&copy->call, &((struct sql_call *)copy)->sql);
}

static void on_rehearsed(struct sql_copy *copy, struct store_request *done)
{
    struct sql_call *s = (struct sql_call *)copy;
    struct http_request *http = copy->call.http;

    (void)done;
    if (!s->sql.rehearsed && !s->is_renewed) {
        s->is_renewed = true;
        sql_copy_renew(copy);
        return;
    }
    sql_copy_end(copy);
    s->sql.rehearsed = true;
    /* Another member may have become the leader. */
    http->method = "POST";
    http->target = "/internal/sql?rehearsed=1";
    http->body_size = copy->body_size;
    submit_write(&copy->call, &s->sql);
}

static void rehearse(struct sql_copy *copy)
{
    sql_copy_run(copy, &((struct sql_call *)copy)->sql.base, STORE_REHEARSAL, store_sql_rehearse,
                 on_rehearsed);
}

static bool was_rehearsed(struct http_request *http)
{
    return http->peer.kind == HTTP_PEER_MEMBER && http_query_get(http, "rehearsed") != NULL;
}

void handle_sql_post(struct api_call *call)
{
    struct requestor requestor;
    struct sql_call *s = api_alloc(call, sizeof *s);

    if (s == NULL || !read_script(call, &s->sql.script)) {
        return;
    }
    s->copy.name = "sql";
    if (store_sql_is_read(s->sql.script)) {
        s->copy.ready = query;
        sql_copy_begin(&s->copy, call);
        return;
    }
    lifecycle_get_origin(call, &s->origin);
    /* SQL bypasses all checks of records, so the log must show who used it. */
    requestor_get(call->http, &requestor);
    log_event(LOG_LEVEL_WARNING, "api", "A user changes the database with SQL",
              LOG_TEXT("user", requestor.username), LOG_INTEGER("uid", requestor.uid),
              LOG_INTEGER("pid", call->http->peer.pid),
              LOG_INTEGER("statements", s->sql.script->n_statements));
    if (was_rehearsed(call->http)) {
        s->sql.rehearsed = true;
        submit_write(call, &s->sql);
    } else {
        s->copy.name = "sql_rehearsal";
        s->copy.ready = rehearse;
        s->copy.pass_on = write_on_leader;
        sql_copy_begin(&s->copy, call);
    }
}

/* Reads the kind of dump: dump= is 0, 1 or 2, as in Incus 7, or schema= is 1, as in Incus 6. Text
 * that isn't a number counts as 0. Returns false for an unknown kind. */
static bool read_dump_kind(struct api_call *call, enum store_dump_kind *ret_kind)
{
    const char *text = http_query_get(call->http, "dump");
    const char *schema = http_query_get(call->http, "schema");
    char *end = NULL;
    long value = text == NULL ? 0 : strtol(text, &end, 10);

    if (text == NULL || *end != '\0') {
        value = schema != NULL && strcmp(schema, "1") == 0 ? STORE_DUMP_SCHEMA : STORE_DUMP_ALL;
    }
    if (value < STORE_DUMP_ALL || value > STORE_DUMP_NAMES) {
        return false;
    }
    *ret_kind = (enum store_dump_kind)value;
    return true;
}

void handle_sql_get(struct api_call *call)
{
    struct store_dump_request *dump = api_alloc(call, sizeof *dump);
    const char *database = http_query_get(call->http, "database");

    if (dump == NULL) {
        return;
    }
    if (database == NULL || strcmp(database, "global") != 0) {
        api_fail(call, ERROR_INVALID, "Invalid database");
    } else if (!read_dump_kind(call, &dump->kind)) {
        api_fail(call, ERROR_INVALID, "dump must be 0 (all), 1 (the schema) or 2 (the names)");
    } else {
        document_send(call, "sql_dump", store_dump, &dump->document, sizeof *dump);
    }
}
