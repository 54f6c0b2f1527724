/* lbctl load-balancer connections, lbctl forward connections: lists or ends the open connections
 * of a record. */
#include "base/traffic_rpc.h"
#include "base/xalloc.h"
#include "client/path.h"
#include "ctl/commands/list.h"
#include "ctl/commands/record.h"
#include "ctl/commands/traffic/traffic_read.h"
#include "ctl/io/text.h"
#include "rules/traffic/connection_row.h"

#include <stdlib.h>
#include <string.h>

static void write_endpoint(struct buffer *out, const json_t *item, const char *address_key,
                           const char *port_key)
{
    const char *address = member_text(item, address_key);

    buffer_printf(out, strchr(address, ':') != NULL ? "[%s]" : "%s",
                  address[0] != '\0' ? address : "unknown");
    buffer_printf(out, ":%" JSON_INTEGER_FORMAT, member_integer(item, port_key));
}

static void write_client(struct buffer *out, const json_t *item)
{
    write_endpoint(out, item, "client_address", "client_port");
}

static void write_port(struct buffer *out, const json_t *item)
{
    buffer_printf(out, "%s:%" JSON_INTEGER_FORMAT, member_text(item, "protocol"),
                  member_integer(item, "listen_port"));
}

static void write_backend(struct buffer *out, const json_t *item)
{
    buffer_append_string(out, member_text(item, "backend"));
}

static void write_target(struct buffer *out, const json_t *item)
{
    write_endpoint(out, item, "target_address", "target_port");
}

static void write_source(struct buffer *out, const json_t *item)
{
    write_endpoint(out, item, "source_address", "source_port");
}

static void write_state(struct buffer *out, const json_t *item)
{
    buffer_append_string(out, member_text(item, "state"));
}

static void write_node(struct buffer *out, const json_t *item)
{
    buffer_append_string(out, traffic_member_name(member_text(item, "member")));
}

/* As 42s, 5m07s, 3h05m or 12d04h. */
static void write_age(struct buffer *out, const json_t *item)
{
    const long long s = member_integer(item, "age");

    if (json_object_get(item, "age") == NULL) {
        return;
    }
    if (s < 60) {
        buffer_printf(out, "%llds", s);
    } else if (s < 3600) {
        buffer_printf(out, "%lldm%02llds", s / 60, s % 60);
    } else if (s < 86400) {
        buffer_printf(out, "%lldh%02lldm", s / 3600, s / 60 % 60);
    } else {
        buffer_printf(out, "%lldd%02lldh", s / 86400, s / 3600 % 24);
    }
}

static const struct list_column columns[] = {
    {'c', "CLIENT", write_client}, {'p', "PORT", write_port},     {'b', "BACKEND", write_backend},
    {'t', "TARGET", write_target}, {'S', "SOURCE", write_source}, {'s', "STATE", write_state},
    {'n', "NODE", write_node},     {'a', "AGE", write_age},       {'\0', NULL, NULL},
};

/* A forgotten filter mustn't end all connections, nor may --limit seem to spare some. */
static int check_ending(const struct arguments *arguments, struct lbstate_error *error)
{
    const char *const *values = arguments->values;
    const bool has_filter =
        values[OPTION_ONLY_CLIENT] != NULL || values[OPTION_ONLY_BACKEND] != NULL;

    if (values[OPTION_END] == NULL) {
        return values[OPTION_END_ALL] == NULL
                   ? LBSTATE_OK
                   : client_fail(error, LBSTATE_INVALID, "--all needs --end");
    }
    if (has_filter == (values[OPTION_END_ALL] != NULL)) {
        return client_fail(error, LBSTATE_INVALID,
                           "--end needs either a filter (--client, --backend) or --all");
    }
    if (values[OPTION_CONNECTION_LIMIT] != NULL) {
        return client_fail(error, LBSTATE_INVALID,
                           "--end takes no --limit: it ends each connection that matches");
    }
    return LBSTATE_OK;
}

static int check_options(struct ctl *ctl, struct lbstate_error *error)
{
    const char *client = ctl->arguments->values[OPTION_ONLY_CLIENT];
    const char *limit = ctl->arguments->values[OPTION_CONNECTION_LIMIT];
    int rv = list_check(ctl, columns, error);

    rv = rv != LBSTATE_OK ? rv : check_ending(ctl->arguments, error);
    if (rv == LBSTATE_OK && limit != NULL) {
        rv = arguments_number("--limit", limit, LISTING_LIMIT_MAX, &(unsigned){0}, error);
    }
    if (rv == LBSTATE_OK && client != NULL &&
        !connection_row_parse_clients(client, &(struct ip_subnet){0})) {
        rv = client_fail(error, LBSTATE_INVALID,
                         "--client must be an IP address or a subnet, not \"%s\"", client);
    }
    return rv;
}

/* READER has found the record. So it knows whether a leader answers, and a 404 is about the route. */
static int send_request(const struct traffic_reader *reader, json_t **ret_list,
                        struct lbstate_error *error)
{
    const struct arguments *arguments = reader->ctl->arguments;
    const bool ends = arguments->values[OPTION_END] != NULL;
    struct lbstate_request request = {.method = ends ? "DELETE" : "GET"};
    struct buffer target = {0};
    char *path;
    int rv = lbstate_path(&path, error, "2.0", "networks", arguments->words[0], reader->collection,
                          arguments->words[1], "connections", NULL);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    buffer_append_string(&target, path);
    free(path);
    path_add_query(&target, "client", arguments->values[OPTION_ONLY_CLIENT]);
    path_add_query(&target, "backend", arguments->values[OPTION_ONLY_BACKEND]);
    path_add_query(&target, "limit", arguments->values[OPTION_CONNECTION_LIMIT]);
    path_add_query(&target, "consistency", reader->is_own_view && !ends ? "local" : NULL);
    request.path = xalloc_string(&target);
    rv = record_call(reader->ctl, &request, ret_list, error);
    buffer_close(&target);
    if (rv == LBSTATE_REFUSED && (error->http_status == 404 || error->http_status == 405)) {
        client_fail(error, LBSTATE_REFUSED,
                    "The daemon can't %s connections: upgrade all members to lbstate %s or later",
                    ends ? "end" : "list", ends ? "0.7.0" : "0.6.0");
    }
    return rv;
}

static void warn(const struct ctl *ctl, struct buffer *line)
{
    text_print_line(ctl->err, "Warning", xalloc_string(line));
    buffer_close(line);
}

/* These warnings come also with --quiet, because the result would mislead without them. */
static void warn_of_omitted(const struct ctl *ctl, const json_t *list)
{
    const json_int_t n_omitted = member_integer(list, "omitted");
    struct buffer line = {0};

    if (n_omitted <= 0) {
        return;
    }
    buffer_printf(&line, "%" JSON_INTEGER_FORMAT " more connection%s ", n_omitted,
                  n_omitted == 1 ? " is" : "s are");
    if (ctl->arguments->values[OPTION_END] != NULL) {
        buffer_append_string(&line, "ended, but not listed");
    } else {
        buffer_printf(&line, "left out. Use --client, --backend, or a --limit of up to %d",
                      LISTING_LIMIT_MAX);
    }
    warn(ctl, &line);
}

static void warn_of_members(const struct ctl *ctl, const json_t *list)
{
    const json_t *unanswered = json_object_get(list, "unanswered");
    struct buffer line = {0};

    for (size_t i = 0; i < json_array_size(unanswered); i++) {
        const json_t *item = json_array_get(unanswered, i);

        buffer_printf(&line, "The connections of %s are unknown. %s", member_text(item, "member"),
                      member_text(item, "cause"));
        warn(ctl, &line);
    }
    if (json_array_size(json_object_get(list, "served_by")) == 0) {
        buffer_append_string(&line, "No node serves the address now. See `lbctl status`");
        warn(ctl, &line);
    }
}

static bool has_any_age(const json_t *items)
{
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (json_object_get(json_array_get(items, i), "age") != NULL) {
            return true;
        }
    }
    return false;
}

/* Scripts count the fields of CSV, so it has the age only on request. */
static int print_list(struct ctl *ctl, const json_t *list, const char *default_columns,
                      struct lbstate_error *error)
{
    const json_t *items = json_object_get(list, "items");
    char letters[16];
    int rv;

    snprintf(letters, sizeof letters, "%s%s", default_columns,
             !list_is_csv(ctl) && has_any_age(items) ? "a" : "");
    rv = list_print(ctl, items, columns, letters, error);
    if (rv == LBSTATE_OK) {
        warn_of_omitted(ctl, list);
    }
    return rv;
}

static int print_count(struct ctl *ctl, const json_t *list, struct lbstate_error *error)
{
    const size_t n =
        json_array_size(json_object_get(list, "items")) + (size_t)member_integer(list, "omitted");
    char number[24];

    snprintf(number, sizeof number, "%zu", n);
    return format_done(ctl, "", number, n == 1 ? " connection ended" : " connections ended", error);
}

static int print_result(struct ctl *ctl, const json_t *list, const char *default_columns,
                        struct lbstate_error *error)
{
    const struct arguments *arguments = ctl->arguments;
    const bool ends = arguments->values[OPTION_END] != NULL;
    int rv =
        ends && arguments->format == FORMAT_DEFAULT && arguments->values[OPTION_COLUMNS] == NULL
            ? print_count(ctl, list, error)
            : print_list(ctl, list, default_columns, error);

    if (rv != LBSTATE_OK) {
        return rv;
    }
    warn_of_members(ctl, list);
    return ends && json_array_size(json_object_get(list, "unanswered")) > 0
               ? client_fail(error, LBSTATE_REFUSED, "Some connections may still be open")
               : LBSTATE_OK;
}

static int run(struct ctl *ctl, const char *collection, const char *default_columns,
               struct lbstate_error *error)
{
    struct traffic_reader reader = {.ctl = ctl, .collection = collection};
    json_t *record = NULL;
    json_t *list = NULL;
    int rv = check_options(ctl, error);

    rv = rv != LBSTATE_OK ? rv : traffic_read_record(&reader, &record, error);
    rv = rv != LBSTATE_OK ? rv : send_request(&reader, &list, error);
    rv = rv != LBSTATE_OK ? rv : print_result(ctl, list, default_columns, error);
    json_decref(record);
    json_decref(list);
    return rv;
}

int verb_load_balancer_connections(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "load-balancers", "cpbt(S)sn", error);
}

int verb_forward_connections(struct ctl *ctl, struct lbstate_error *error)
{
    return run(ctl, "forwards", "cpt(S)sn", error);
}
