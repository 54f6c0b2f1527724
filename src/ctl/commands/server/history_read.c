#include "ctl/commands/server/history_read.h"

#include "client/call.h"
#include "client/path.h"
#include "ctl/io/format.h"

#include <stdlib.h>
#include <string.h>

void history_reader_close(struct history_reader *reader)
{
    buffer_close(&reader->query);
    json_decref(reader->page);
}

static int fetch_page(struct history_reader *reader, struct lbstate_error *error)
{
    struct lbstate_request request = {.method = "GET"};
    struct lbstate_response response = {0};
    struct lbstate_problem problem;
    struct buffer target = {0};
    int rv;

    buffer_append_string(&target, "/2.0/history");
    request.path = buffer_string(&reader->query);
    buffer_append_string(&target, request.path != NULL ? request.path : "");
    path_add_query(&target, "cursor", json_string_value(json_object_get(reader->page, "next")));
    request.path = request.path != NULL ? buffer_string(&target) : NULL;
    rv = request.path != NULL
             ? client_call(reader->ctl->client, &request, false, &response, &problem)
             : client_no_memory(&problem.error);
    buffer_close(&target);
    if (rv != LBSTATE_OK) {
        *error = problem.error;
        if (rv == LBSTATE_REFUSED && error->http_status == 404) {
            client_fail(error, LBSTATE_REFUSED,
                        "The daemon has no history: upgrade all members to lbstate 0.3.0 or later");
        }
        return rv;
    }
    json_decref(reader->page);
    reader->page = NULL;
    reader->index = 0;
    rv = client_parse(response.metadata, response.metadata_size, &reader->page, error);
    lbstate_response_close(&response);
    return rv;
}

int history_reader_next(struct history_reader *reader, json_t **ret_item,
                        struct lbstate_error *error)
{
    for (;;) {
        json_t *item = json_array_get(json_object_get(reader->page, "items"), reader->index);
        int rv;

        if (item != NULL ||
            (reader->page != NULL && member_text(reader->page, "next")[0] == '\0')) {
            reader->index++;
            *ret_item = json_incref(item);
            return LBSTATE_OK;
        }
        rv = fetch_page(reader, error);
        if (rv != LBSTATE_OK) {
            return rv;
        }
    }
}

int history_check_revision(const char *what, const char *text, struct lbstate_error *error)
{
    const size_t n_digits = strspn(text, "0123456789");

    if (n_digits == 0 || n_digits > 18 || text[n_digits] != '\0' || text[0] == '0') {
        return client_fail(error, LBSTATE_INVALID,
                           "%s must be a number that `lbctl history` shows, not \"%s\"", what,
                           text);
    }
    return LBSTATE_OK;
}

int history_explain_lack(const struct history_reader *reader, const char *revision,
                         struct lbstate_error *error)
{
    const json_int_t newest = member_integer(reader->page, "revision");
    const json_int_t oldest = member_integer(reader->page, "oldest_revision");
    const json_int_t wanted = strtoll(revision, NULL, 10);

    if (wanted > newest) {
        return client_fail(error, LBSTATE_REFUSED, "There is no revision %s: the newest is %lld",
                           revision, newest);
    }
    if (oldest == 0 || wanted < oldest) {
        return client_fail(error, LBSTATE_REFUSED,
                           "The history no longer has revision %s: it begins with %lld", revision,
                           oldest > 0 ? oldest : newest + 1);
    }
    if (member_flag(reader->page, "pruned")) {
        return client_fail(error, LBSTATE_REFUSED, "Revision %s is no longer kept in the history",
                           revision);
    }
    return client_fail(error, LBSTATE_REFUSED, "The history shows no change in revision %s",
                       revision);
}

void history_append_names(const json_t *item, struct buffer *out)
{
    buffer_append_string(out, member_text(item, "project"));
    if (!member_is(item, "kind", "project")) {
        buffer_printf(out, "/%s", member_text(item, "network"));
        if (!member_is(item, "kind", "network")) {
            buffer_printf(out, "/%s", member_text(item, "name"));
        }
    }
}

void history_describe(const json_t *item, struct buffer *out)
{
    buffer_printf(out, "%s ", member_text(item, "kind"));
    history_append_names(item, out);
}

bool history_is_of_traffic(const json_t *item)
{
    return member_is(item, "kind", "holder") || member_is(item, "kind", "health");
}
