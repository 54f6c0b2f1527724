/* owners.c - GET /2.0/owners/NAME: the records of a set, in pages. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/records/page.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "records/owners.h"
#include "rules/name.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* A cursor is the last record's kind as a digit, a dot, and its id. */
#define CURSOR_SIZE (sizeof "0.-9223372036854775808")

static int read_cursor(struct http_request *http, struct store_owned_request *r,
                       struct error *error)
{
    const char *cursor = http_query_get(http, "cursor");
    char *end;

    r->after_id = INT64_MIN;
    if (cursor == NULL || cursor[0] == '\0') {
        return ERROR_NONE;
    }
    if (record_kind_exists((unsigned)(cursor[0] - '0')) && cursor[1] == '.') {
        errno = 0;
        r->after_kind = (enum record_kind)(cursor[0] - '0');
        r->after_id = strtoll(cursor + 2, &end, 10);
        if (errno == 0 && end != cursor + 2 && *end == '\0') {
            return ERROR_NONE;
        }
    }
    return page_refuse_cursor(error);
}

static int write_page(struct api_call *call, struct store_request *done, struct store_tx *tx,
                      struct error *error)
{
    const struct store_owned_request *r = (const struct store_owned_request *)done;
    struct json_writer *w = &call->response.json;
    char next[CURSOR_SIZE] = "";

    json_write_object_begin(w);
    json_write_key(w, "items");
    json_write_array_begin(w);
    for (size_t i = 0; i < r->n_records; i++) {
        const struct owned_record *record = &r->records[i];

        if (!rights_have_project(tx->rights, record->project)) {
            continue;
        }
        json_write_object_begin(w);
        json_write_member(w, "kind", record_kind_name(record->kind));
        json_write_member(w, "project", record->project);
        json_write_member(w, "network", record->network);
        json_write_member(w, "name", record->name);
        json_write_integer_member(w, "revision", record->revision);
        json_write_object_end(w);
    }
    json_write_array_end(w);
    json_write_integer_member(w, "revision", done->revision);
    if (r->has_more) {
        const struct owned_record *last = &r->records[r->n_records - 1];

        snprintf(next, sizeof next, "%c.%" PRId64, '0' + last->kind, last->id);
    }
    json_write_member(w, "next", next);
    json_write_object_end(w);
    return buffer_failed(&call->response.body) ? error_no_memory(error) : ERROR_NONE;
}

void handle_owner_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = store_owned_find,
                                             .write = write_page,
                                             .finish = response_send_written};
    struct store_owned_request *r = api_alloc(call, sizeof *r);
    struct error error;

    if (r == NULL) {
        return;
    }
    r->owner = call->params[0];
    /* lbctl adds its project to each request. A set isn't in a project. */
    if (query_check(call->http, "project consistency limit cursor", &error) != ERROR_NONE ||
        name_validate_owner(r->owner, &error) != ERROR_NONE ||
        page_read_limit(call->http, &r->limit, &error) != ERROR_NONE ||
        read_cursor(call->http, r, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    api_submit(call, &r->base, "owner_list", &type);
}
