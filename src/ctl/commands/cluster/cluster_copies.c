/* lbctl cluster verify and replace-copy. */
#include "base/buffer.h"
#include "base/xalloc.h"
#include "ctl/commands/record.h"
#include "ctl/io/format.h"
#include "ctl/verbs.h"

#include <stdlib.h>
#include <string.h>

/* Longer than the daemon waits for the checks of the largest database. */
#define VERIFY_TIMEOUT_MS (180 * 1000)

/* The daemon's verdicts on a copy. The last row stands for those of later versions. */
static const struct status_text {
    const char *name;
    const char *shown;
    const char *note;
    const char *problem; /* After the member's name; NULL: all is well. */
} status_texts[] = {
    {"equal", "EQUAL", "", NULL},
    {"none", "NONE", "A spare keeps no copy.", NULL},
    {"differs", "DIFFERS", "It gets a new copy from the majority.", "differs from the majority"},
    {"disputed", "DISPUTED", "No majority agrees, so no copy is replaced.", "is disputed"},
    {"misfit", "MISFIT", "An entry doesn't fit it, and no majority has applied that entry.",
     "can't apply an entry"},
    {"unconfirmed", "UNCONFIRMED", "Too few voters could compare.", "has no majority behind it"},
    {"behind", "BEHIND", "It lacks recent entries.", "is behind"},
    {"unchecked", "UNKNOWN", "", "couldn't check its files"},
    {"silent", "UNKNOWN", "It doesn't answer.", "doesn't answer"},
    {"outdated", "UNKNOWN", "Its version can't compare.", "has an older version"},
    {NULL, "UNKNOWN", "", "has an unknown state"},
};

static const struct status_text *find_verdict(const json_t *member)
{
    const struct status_text *verdict = status_texts;

    while (verdict->name != NULL && strcmp(verdict->name, member_text(member, "verdict")) != 0) {
        verdict++;
    }
    return verdict;
}

static bool is_damaged(const json_t *member)
{
    return member_text(member, "damage")[0] != '\0';
}

static bool is_malformed(const json_t *member)
{
    return json_is_true(json_object_get(member, "malformed"));
}

static const struct status_text *find_status(const json_t *member)
{
    static const struct status_text damaged = {"", "DAMAGED", "", "is damaged"};
    static const struct status_text malformed = {"", "MALFORMED", "", "is malformed"};

    if (is_malformed(member)) {
        return &malformed;
    }
    return is_damaged(member) ? &damaged : find_verdict(member);
}

static void add_row(struct table *table, const json_t *member)
{
    const struct status_text *verdict = find_verdict(member);
    const char *set_aside = member_text(member, "set_aside");
    const char *unchecked = member_text(member, "unchecked");
    struct buffer note = {0};

    buffer_append_string(&note, verdict->note);
    if (is_damaged(member)) {
        buffer_printf(&note, "%s%s.", note.size > 0 ? " " : "", member_text(member, "damage"));
    }
    if (unchecked[0] != '\0') {
        buffer_printf(&note, "%sIt couldn't check its files: %s.", note.size > 0 ? " " : "",
                      unchecked);
    }
    if (set_aside[0] != '\0') {
        buffer_printf(&note, "%sAn earlier copy is kept in %s.", note.size > 0 ? " " : "",
                      set_aside);
    }
    table_add(table,
              (const char *const[]){member_text(member, "server_name"), find_status(member)->shown,
                                    member_text(member, "digest"), xalloc_string(&note)});
    buffer_close(&note);
}

static int print_table(struct ctl *ctl, const json_t *members, struct lbstate_error *error)
{
    static const char *const headers[] = {"NAME", "COPY", "DIGEST", "NOTE"};
    struct table table;

    format_table_init(ctl, &table, headers, sizeof headers / sizeof headers[0]);
    for (size_t i = 0; i < json_array_size(members); i++) {
        add_row(&table, json_array_get(members, i));
    }
    return format_table(ctl, &table, error);
}

/* LBSTATE_REFUSED: some copy isn't known to be right. */
static int judge(const json_t *members, struct lbstate_error *error)
{
    struct buffer problems = {0};
    bool has_malformed = false;
    int rv = LBSTATE_OK;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *problem = find_status(member)->problem;

        if (problem != NULL) {
            const char *name = member_text(member, "server_name");

            /* A server without a cluster has that name. */
            buffer_printf(&problems, "%s%s %s", problems.size > 0 ? ", " : "",
                          strcmp(name, "none") == 0 ? "this server" : name, problem);
        }
        has_malformed = has_malformed || is_malformed(member);
    }
    if (has_malformed) {
        buffer_append_string(&problems,
                             ". Make no changes, leave lbtrafficd running, and save the records to "
                             "a new file with `lbctl export --local FILE`. If that fails, see \"A "
                             "malformed database\" in that page");
    }
    xalloc_check_buffer(&problems);
    if (problems.size > 0) {
        rv = client_fail(error, LBSTATE_REFUSED,
                         "Not all copies are known to be right (see doc/how-to/damage.md): %s",
                         xalloc_string(&problems));
    }
    buffer_close(&problems);
    return rv;
}

int verb_cluster_verify(struct ctl *ctl, struct lbstate_error *error)
{
    const enum format format = ctl->arguments->format;
    const bool is_record = format == FORMAT_JSON || format == FORMAT_YAML;
    const struct lbstate_request request = {
        .method = "GET",
        .path = "/internal/cluster/verify",
        .timeout_ms = ctl->arguments->timeout_ms == 0 ? VERIFY_TIMEOUT_MS : 0};
    json_t *result = NULL;
    int rv = record_call(ctl, &request, &result, error);
    const json_t *members = json_object_get(result, "members");

    if (rv == LBSTATE_OK) {
        rv = is_record ? format_record(ctl, result, error) : print_table(ctl, members, error);
    }
    if (rv == LBSTATE_OK) {
        rv = judge(members, error);
    }
    if (rv == LBSTATE_OK && !is_record && format != FORMAT_CSV) {
        rv = format_done(ctl, "All copies are intact and equal", "", "", error);
    }
    json_decref(result);
    return rv;
}

int verb_cluster_replace_copy(struct ctl *ctl, struct lbstate_error *error)
{
    int rv = record_send(ctl, "POST", "/internal/cluster/replace-copy", NULL, NULL, error);

    return rv == LBSTATE_OK
               ? format_done(ctl, "This member restarts, and gets a new copy from the leader", "",
                             "", error)
               : rv;
}
