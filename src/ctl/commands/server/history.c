/* lbctl history: prints who changed which record and when, and past errors. */
#include "base/clock.h"
#include "base/xalloc.h"
#include "client/path.h"
#include "ctl/commands/record.h"
#include "ctl/commands/server/history_read.h"
#include "ctl/io/field_changes.h"
#include "ctl/io/format.h"
#include "ctl/io/json_text.h"
#include "ctl/io/text.h"
#include "entity/kinds.mapper.h"
#include "rules/text.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LIMIT_MAX         1000000
#define LIMIT_OF_TERMINAL 50
#define PAGE_ITEMS_MAX    1000

struct listing {
    struct history_reader reader;
    json_t *first; /* The first item, until it is taken. */
    struct history_start start;
    unsigned limit; /* 0: none. */
    size_t n_taken;
};

static bool is_address(const char *word)
{
    struct in6_addr ignored;

    return inet_pton(AF_INET, word, &ignored) == 1 || inet_pton(AF_INET6, word, &ignored) == 1;
}

/* Problems are no kind of record, so the API has a parameter of its own for them. TEXT may be NULL. */
static int read_kinds(struct history_reader *reader, const char *text, struct lbstate_error *error)
{
    char *words = xstrdup(text != NULL ? text : "");
    char *rest = text != NULL ? words : NULL;
    bool has_problems = text == NULL;
    bool has_records = text == NULL;
    int rv = LBSTATE_OK;

    while (rv == LBSTATE_OK && rest != NULL) {
        const char *word = strsep(&rest, ",");

        if (strcmp(word, "problem") == 0) {
            has_problems = true;
        } else if (arguments_kinds(word, &(unsigned){0}, error) == LBSTATE_OK) {
            has_records = true;
            path_add_query(&reader->query, "kind", word);
        } else {
            rv = client_fail(
                error, LBSTATE_INVALID,
                "--kind must be problem, " KINDS_TEXT ", or several with commas, not \"%s\"", text);
        }
    }
    reader->problems = !has_problems ? NULL : has_records ? "true" : "only";
    free(words);
    return rv;
}

static int read_options(struct listing *listing, struct lbstate_error *error)
{
    const struct ctl *ctl = listing->reader.ctl;
    const char *const *values = ctl->arguments->values;
    struct buffer *query = &listing->reader.query;
    const char *by = values[OPTION_BY];
    const bool has_only_address =
        ctl->arguments->n_words == 1 && is_address(ctl->arguments->words[0]);
    char limit[16];
    int rv = LBSTATE_OK;

    if (by != NULL && strcmp(by, "user") != 0 && strcmp(by, "daemon") != 0) {
        return client_fail(error, LBSTATE_INVALID, "--by must be user or daemon, not \"%s\"", by);
    }
    if (values[OPTION_LIMIT] != NULL) {
        rv = arguments_number("--limit", values[OPTION_LIMIT], LIMIT_MAX, &listing->limit, error);
    } else if (values[OPTION_REVISION] == NULL && values[OPTION_HISTORY_SINCE] == NULL &&
               ctl_is_terminal(ctl->out)) {
        listing->limit = LIMIT_OF_TERMINAL;
    }
    if (rv == LBSTATE_OK && values[OPTION_REVISION] != NULL) {
        rv = history_check_revision("--revision", values[OPTION_REVISION], error);
    }
    if (rv == LBSTATE_OK && values[OPTION_HISTORY_SINCE] != NULL) {
        rv = history_start_parse(values[OPTION_HISTORY_SINCE], clock_wall_s(), &listing->start,
                                 error);
    }
    if (rv == LBSTATE_OK) {
        rv = read_kinds(&listing->reader, values[OPTION_HISTORY_KIND], error);
    }
    snprintf(limit, sizeof limit, "%u",
             listing->limit > 0 && listing->limit < PAGE_ITEMS_MAX ? listing->limit + 1
                                                                   : PAGE_ITEMS_MAX);
    path_add_query(query, "limit", limit);
    path_add_query(query, "project", values[OPTION_PROJECT]);
    path_add_query(query, has_only_address ? "name" : "network", arguments_word(ctl->arguments, 0));
    path_add_query(query, "name", arguments_word(ctl->arguments, 1));
    path_add_query(query, "by", by);
    path_add_query(query, "revision", values[OPTION_REVISION]);
    path_add_query(query, "consistency", values[OPTION_LOCAL] != NULL ? "local" : NULL);
    return rv;
}

/* As history_reader_next(), but the first item before the start ends the list. */
static int read_next(struct listing *listing, json_t **ret_item, struct lbstate_error *error)
{
    int rv = history_reader_next(&listing->reader, ret_item, error);

    if (rv == LBSTATE_OK && *ret_item != NULL && history_is_before(*ret_item, &listing->start)) {
        json_decref(*ret_item);
        *ret_item = NULL;
    }
    return rv;
}

/* A format_next that ends at the limit. */
static int take(void *data, json_t **ret_item, struct lbstate_error *error)
{
    struct listing *listing = data;

    if (listing->limit > 0 && listing->n_taken == listing->limit) {
        *ret_item = NULL;
        return LBSTATE_OK;
    }
    if (listing->n_taken++ > 0) {
        return read_next(listing, ret_item, error);
    }
    *ret_item = listing->first;
    listing->first = NULL;
    return LBSTATE_OK;
}

/* "root", "ci from 192.0.2.7" for a certificate, or "lbstated". */
static void append_user(const json_t *item, struct buffer *out)
{
    const json_t *requestor = json_object_get(item, "requestor");
    const char *name = member_text(requestor, "name");

    if (requestor == NULL) {
        buffer_append_string(out, "lbstated");
    } else if (!member_is(requestor, "protocol", "tls")) {
        buffer_append_string(out, member_text(requestor, "username"));
    } else {
        buffer_printf(out, "%s%s(%.12s) from %s", name, name[0] != '\0' ? " " : "",
                      member_text(requestor, "username"), member_text(requestor, "address"));
    }
}

/* Returns "" for a server that isn't in a cluster. */
static const char *member_of(const json_t *item)
{
    return member_is(item, "location", "none") ? "" : member_text(item, "location");
}

/* -- Text ------------------------------------------------------------------ */

/* "Revision 812, 2027-01-01 10:00:00 UTC, root on n1" */
static void append_heading(const json_t *item, struct buffer *line)
{
    const char *time = member_text(item, "time");

    buffer_printf(line, "Revision %lld, ", member_integer(item, "revision"));
    if (strlen(time) >= strlen("2027-01-01T10:00:00")) {
        buffer_printf(line, "%.10s %.8s UTC, ", time, time + strlen("2027-01-01T"));
    }
    append_user(item, line);
    if (member_of(item)[0] != '\0') {
        buffer_printf(line, " on %s", member_of(item));
    }
}

/* "+ error began: default/lan/192.0.2.80 on n2 (port_backends_offline)" */
static void append_problem(const json_t *item, struct buffer *line)
{
    const json_t *problem = json_object_get(item, "problem");
    const json_t *members = json_object_get(problem, "members");
    const json_int_t n_addresses = member_integer(problem, "addresses");
    const bool is_end = member_is(item, "type", "delete");

    buffer_printf(line, "%c %s %s", is_end ? '-' : '+',
                  member_is(problem, "severity", "unknown") ? "unknown state"
                                                            : member_text(problem, "severity"),
                  is_end ? "ended" : "began");
    if (json_object_get(problem, "offline_port") != NULL) {
        buffer_printf(line, ", but the backend is offline on port %lld",
                      member_integer(problem, "offline_port"));
    }
    buffer_append_char(line, ':');
    if (!member_is(item, "name", "")) {
        buffer_append_char(line, ' ');
        history_append_names(item, line);
    } else if (n_addresses > 0) {
        buffer_printf(line, " %lld address%s", n_addresses, n_addresses > 1 ? "es" : "");
    }
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *name = json_string_value(json_array_get(members, i));

        if (name != NULL && strcmp(name, "none") != 0) {
            buffer_printf(line, "%s%s", i > 0 ? ", " : " on ", name);
        }
    }
    buffer_printf(line, " (%s)",
                  member_text(problem, member_is(problem, "code", "") ? "topic" : "code"));
}

static void append_cause(const json_t *item, struct buffer *line)
{
    const char *cause = member_text(json_object_get(item, "problem"), "cause");

    buffer_printf(line, "    %s.",
                  cause[0] != '\0' ? cause : "Only an administrator sees the cause");
}

/* IS_CELL: in the format of the column TIME. */
static void append_time(struct buffer *line, const char *lead, json_int_t time_s, bool is_cell)
{
    const time_t seconds = (time_t)time_s;
    char text[64];
    struct tm parts;

    if (gmtime_r(&seconds, &parts) != NULL &&
        strftime(text, sizeof text, is_cell ? "%FT%TZ" : "%F %T UTC", &parts) > 0) {
        buffer_printf(line, "%s%s", lead, text);
    }
}

static void append_period(const json_t *item, struct buffer *line)
{
    const json_t *problem = json_object_get(item, "problem");
    const bool is_end = member_is(item, "type", "delete");

    append_time(line, is_end ? "    From " : "    Since ", member_integer(problem, "since"), false);
    if (is_end) {
        append_time(line, " to ", member_integer(problem, "until"), false);
    }
    if (member_integer(problem, "times") > 1) {
        buffer_printf(line, ", %lld times", member_integer(problem, "times"));
    }
    buffer_append_char(line, '.');
}

static void append_subject(const json_t *item, struct buffer *line)
{
    const char *source = member_text(item, "source");

    if (json_object_get(item, "kind") == NULL) {
        buffer_printf(line, "* %s%s%s", member_text(item, "action"), source[0] != '\0' ? " " : "",
                      source);
        return;
    }
    buffer_append_string(line, member_is(item, "type", "create")   ? "+ "
                               : member_is(item, "type", "delete") ? "- "
                                                                   : "~ ");
    history_describe(item, line);
    if (json_object_get(item, "fields") == NULL && !history_is_of_traffic(item)) {
        buffer_append_string(line, " (its former values aren't known)");
    }
}

static void append_reason(const json_t *item, struct buffer *line)
{
    const char *reason = member_text(item, "reason");

    buffer_printf(line, "    %s%s", reason, text_full_stop(reason));
}

static void append_line(struct buffer *out, const json_t *item,
                        void (*append)(const json_t *item, struct buffer *line))
{
    struct buffer line = {0};

    append(item, &line);
    xalloc_check_buffer(&line);
    text_escape(out, line.data, line.size);
    buffer_append_char(out, '\n');
    buffer_close(&line);
}

/* PREVIOUS is the revision of the item before; 0: there was none. */
static int print_item(struct ctl *ctl, const json_t *item, json_int_t previous,
                      struct lbstate_error *error)
{
    struct buffer text = {0};

    if (member_integer(item, "revision") != previous) {
        buffer_append_string(&text, previous != 0 ? "\n" : "");
        append_line(&text, item, append_heading);
    }
    if (member_is(item, "kind", "problem")) {
        append_line(&text, item, append_problem);
        append_line(&text, item, append_cause);
        append_line(&text, item, append_period);
    } else {
        append_line(&text, item, append_subject);
    }
    field_changes_append(&text, json_object_get(item, "fields"));
    if (json_object_get(item, "reason") != NULL) {
        append_line(&text, item, append_reason);
    }
    fputs(xalloc_string(&text), ctl->out);
    buffer_close(&text);
    return ferror(ctl->out) ? ctl_check_output(ctl, error) : LBSTATE_OK;
}

static int print_text(struct listing *listing, struct lbstate_error *error)
{
    json_int_t previous = 0;
    json_t *item;
    int rv;

    while ((rv = take(listing, &item, error)) == LBSTATE_OK && item != NULL) {
        rv = print_item(listing->reader.ctl, item, previous, error);
        previous = member_integer(item, "revision");
        json_decref(item);
        if (rv != LBSTATE_OK) {
            break;
        }
    }
    return rv;
}

/* -- Tables ---------------------------------------------------------------- */

enum { REVISION, TIME, USER, MEMBER, ACTION, KIND, RECORD, FIELD, BEFORE, AFTER, N_COLUMNS };

/* Returns a string as it is, and another value as JSON, for free(). */
static char *new_cell(const json_t *value)
{
    if (value == NULL || json_is_string(value)) {
        return xstrdup(value != NULL ? json_string_value(value) : "");
    }
    return xalloc_check(json_text(value, JSON_ENCODE_ANY));
}

/* As new_cell(), for the FIELD of a problem. CSV is for programs, so it keeps the seconds since 1970. */
static char *new_problem_cell(const json_t *problem, const char *field, enum format format)
{
    struct buffer text = {0};
    char *cell;

    if (format == FORMAT_CSV || !text_in_words(field, "since until")) {
        return new_cell(json_object_get(problem, field));
    }
    append_time(&text, "", member_integer(problem, field), true);
    cell = xstrdup(xalloc_string(&text));
    buffer_close(&text);
    return cell;
}

/* CELLS has the columns before FIELD. CHANGE may be NULL. */
static void add_row(struct table *table, const char **cells, const json_t *change)
{
    char *before = new_cell(json_object_get(change, "before"));
    char *after = new_cell(json_object_get(change, "after"));

    cells[FIELD] = member_text(change, "field");
    cells[BEFORE] = before;
    cells[AFTER] = after;
    table_add(table, cells);
    free(before);
    free(after);
}

/* Adds a row for each field of the problem in ITEM. A begin has the values after it, and an end before. */
static void add_problem_rows(struct table *table, const char **cells, const json_t *item,
                             enum format format)
{
    const bool is_end = member_is(item, "type", "delete");
    json_t *problem = json_object_get(item, "problem");

    for (void *at = json_object_iter(problem); at != NULL;
         at = json_object_iter_next(problem, at)) {
        char *value = new_problem_cell(problem, json_object_iter_key(at), format);

        cells[FIELD] = json_object_iter_key(at);
        cells[BEFORE] = is_end ? value : "";
        cells[AFTER] = is_end ? "" : value;
        table_add(table, cells);
        free(value);
    }
}

/* Adds a row for each changed field, and at least one. The reason of a move gets a further one. */
static void add_rows(struct table *table, const json_t *item, enum format format)
{
    const json_t *fields = json_object_get(item, "fields");
    const bool is_record = json_object_get(item, "kind") != NULL;
    struct buffer record = {0};
    struct buffer user = {0};
    char revision[24];
    const char *cells[N_COLUMNS] = {
        [REVISION] = revision,
        [TIME] = member_text(item, "time"),
        [MEMBER] = member_of(item),
        [ACTION] = member_text(item, is_record ? "type" : "action"),
        [KIND] = member_text(item, "kind"),
    };

    snprintf(revision, sizeof revision, "%lld", member_integer(item, "revision"));
    append_user(item, &user);
    if (is_record) {
        history_append_names(item, &record);
    }
    buffer_append_string(&record, member_text(item, "source"));
    cells[USER] = xalloc_string(&user);
    cells[RECORD] = xalloc_string(&record);
    if (member_is(item, "kind", "problem")) {
        add_problem_rows(table, cells, item, format);
    } else {
        for (size_t i = 0; i == 0 || i < json_array_size(fields); i++) {
            add_row(table, cells, json_array_get(fields, i));
        }
    }
    if (json_object_get(item, "reason") != NULL) {
        cells[FIELD] = "reason";
        cells[BEFORE] = "";
        cells[AFTER] = member_text(item, "reason");
        table_add(table, cells);
    }
    buffer_close(&user);
    buffer_close(&record);
}

static int print_table(struct listing *listing, struct lbstate_error *error)
{
    static const char *const headers[N_COLUMNS] = {"REVISION", "TIME", "USER",   "MEMBER",
                                                   "ACTION",   "KIND", "RECORD", "FIELD",
                                                   "BEFORE",   "AFTER"};
    struct ctl *ctl = listing->reader.ctl;
    struct table table;
    json_t *item;
    int rv;

    format_table_init(ctl, &table, headers, N_COLUMNS);
    while ((rv = take(listing, &item, error)) == LBSTATE_OK && item != NULL) {
        add_rows(&table, item, ctl->arguments->format);
        json_decref(item);
    }
    if (rv != LBSTATE_OK) {
        table_close(&table);
        return rv;
    }
    return format_table(ctl, &table, error);
}

/* -- The verb -------------------------------------------------------------- */

/* Says why the output is empty, or that a limit which the user hasn't set has ended it. */
static int print_note(struct listing *listing, bool is_empty, struct lbstate_error *error)
{
    const struct ctl *ctl = listing->reader.ctl;
    const char *const *values = ctl->arguments->values;
    json_t *item = NULL;
    int rv = ctl_check_output(ctl, error);

    if (rv != LBSTATE_OK || values[OPTION_QUIET] != NULL) {
        return rv;
    }
    if (is_empty && ctl->arguments->format == FORMAT_DEFAULT) {
        fputs("The history has no such change\n", ctl->err);
    } else if (listing->limit > 0 && values[OPTION_LIMIT] == NULL) {
        rv = read_next(listing, &item, error);
    }
    if (item != NULL) {
        fprintf(ctl->err,
                "\nNote: these are the newest %u changes. For others, use --limit, or --by user\n",
                listing->limit);
        json_decref(item);
    }
    return rv;
}

static int print(struct listing *listing, struct lbstate_error *error)
{
    struct ctl *ctl = listing->reader.ctl;
    const enum format format = ctl->arguments->format;
    const char *revision = ctl->arguments->values[OPTION_REVISION];
    const bool is_empty = listing->first == NULL;
    int rv;

    if (is_empty && revision != NULL && ctl->arguments->values[OPTION_HISTORY_SINCE] == NULL) {
        return history_explain_lack(&listing->reader, revision, error);
    }
    if (format == FORMAT_DEFAULT) {
        rv = print_text(listing, error);
    } else if (format == FORMAT_JSON || format == FORMAT_YAML) {
        rv = format_list(ctl, take, listing, error);
    } else {
        rv = print_table(listing, error);
    }
    return rv != LBSTATE_OK ? rv : print_note(listing, is_empty, error);
}

/* A number beyond the next revision is rather a time, such as 20270104. A local copy may be behind. */
static int check_start(const struct listing *listing, struct lbstate_error *error)
{
    const json_int_t newest = member_integer(listing->reader.page, "revision");

    if (listing->start.revision <= newest + 1 ||
        listing->reader.ctl->arguments->values[OPTION_LOCAL] != NULL) {
        return LBSTATE_OK;
    }
    return client_fail(error, LBSTATE_REFUSED,
                       "There is no revision %lld: the newest is %lld. Write a time as "
                       "\"2027-01-04 22:00\", and an age as 12h",
                       (long long)listing->start.revision, newest);
}

int verb_history_show(struct ctl *ctl, struct lbstate_error *error)
{
    struct listing listing = {.reader = {.ctl = ctl}};
    int rv = read_options(&listing, error);

    /* Nothing is printed before the daemon has answered. */
    if (rv == LBSTATE_OK) {
        record_mention_local(ctl, true);
        rv = read_next(&listing, &listing.first, error);
        record_mention_local(ctl, false);
    }
    if (rv == LBSTATE_OK && listing.first == NULL) {
        rv = check_start(&listing, error);
    }
    if (rv == LBSTATE_OK) {
        rv = print(&listing, error);
    }
    json_decref(listing.first);
    history_reader_close(&listing.reader);
    return rv;
}
