#include "api/traffic/listing_answers.h"

#include "api/query.h"
#include "entity/rpc_body.mapper.h"
#include "rules/traffic/connection_row.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define MALFORMED "Its answer is malformed"

struct listed {
    struct connection_row row;
    const char *member;
};

void listing_answer_take(struct listing_answer *answer, json_t *json, struct arena *arena)
{
    struct rpc_refusal refusal;
    struct error error;

    answer->json = json;
    if (json == NULL) {
        return;
    }
    if (json_type_read(&rpc_refusal_json, json, JSON_MODE_MESSAGE, arena, &refusal, NULL, &error) !=
            ERROR_NONE ||
        json_type_read(&rpc_listing_json, json, JSON_MODE_MESSAGE, arena, &answer->head, NULL,
                       &error) != ERROR_NONE) {
        answer->cause = error.code == ERROR_INVALID ? MALFORMED : "Its answer can't be read";
    } else if (refusal.cause[0] != '\0') {
        answer->cause = refusal.cause;
    } else {
        answer->cause = answer->head.serves.set ? NULL : MALFORMED;
    }
}

static int64_t clamp(int64_t count)
{
    return MIN(MAX(count, 0), INT32_MAX);
}

/* An empty list would be wrong if a member that hasn't answered serves the address. */
static int check_answers(const struct listing_answer *answers, size_t n, bool ends,
                         struct error *error)
{
    struct buffer causes = {0};
    bool is_served = false;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < n && rv == ERROR_NONE; i++) {
        const struct rpc_listing *head = &answers[i].head;
        const char *cause = answers[i].cause;

        is_served |= answers[i].head.serves.value;
        if (head->serves.set && head->refused[0] != '\0') {
            rv = query_refuse(error, head->refused, head->reason);
        } else if (cause != NULL) {
            buffer_printf(
                &causes, ". %s: %s",
                strcmp(answers[i].member, "none") == 0 ? "This server" : answers[i].member, cause);
        }
    }
    if (rv == ERROR_NONE && buffer_string(&causes) == NULL) {
        rv = error_no_memory(error);
    } else if (rv == ERROR_NONE && !is_served && causes.size > 0) {
        rv = error_set(error, ERROR_UNAVAILABLE, "The connections %s%s",
                       ends ? "may still be open" : "are unknown", causes.data);
    }
    buffer_close(&causes);
    return rv;
}

static int read_rows(const struct listing_answer *answer, struct buffer *rows, struct error *error)
{
    const json_t *array = json_object_get(answer->json, "connections");

    for (size_t i = 0; i < json_array_size(array); i++) {
        struct listed listed = {.member = answer->member};

        if (!connection_row_read(json_array_get(array, i), &listed.row)) {
            return error_set(error, ERROR_PROTOCOL, "The member %s has sent a malformed connection",
                             answer->member);
        }
        buffer_append(rows, &listed, sizeof listed);
    }
    return buffer_failed(rows) ? error_no_memory(error) : ERROR_NONE;
}

/* Of the rows of one connection, that of the member that serves it comes first. */
static int compare_listed(const void *a, const void *b)
{
    const struct listed *left = a;
    const struct listed *right = b;
    const int order = connection_row_compare(a, b);

    if (order != 0 || left->row.silence_s == right->row.silence_s) {
        return order != 0 ? order : strcmp(left->member, right->member);
    }
    return left->row.silence_s < right->row.silence_s ? -1 : 1;
}

/* Sorts ROWS, and keeps one for each connection. Returns their number. */
static size_t keep_distinct(struct listed *rows, size_t n)
{
    size_t n_kept = 0;

    if (n > 0) {
        qsort(rows, n, sizeof *rows, compare_listed);
    }
    for (size_t i = 0; i < n; i++) {
        if (n_kept == 0 || connection_row_compare(&rows[n_kept - 1], &rows[i]) != 0) {
            rows[n_kept++] = rows[i];
        }
    }
    return n_kept;
}

/* Returns how many connections the members have found beyond the N_DISTINCT that they have sent. */
static int64_t count_unsent(const struct listing_answer *answers, size_t n, size_t n_distinct)
{
    int64_t n_translated = 0;
    int64_t n_direct = 0;
    bool is_cut = false;

    /* A translated connection is on one node, but each node knows all direct ones. */
    for (size_t i = 0; i < n; i++) {
        const size_t n_sent = json_array_size(json_object_get(answers[i].json, "connections"));

        n_translated += clamp(answers[i].head.translated);
        n_direct = MAX(n_direct, clamp(answers[i].head.direct));
        is_cut |=
            clamp(answers[i].head.translated) + clamp(answers[i].head.direct) > (int64_t)n_sent;
    }
    return is_cut ? MAX(n_translated + n_direct - (int64_t)n_distinct, 0) : 0;
}

static void write_items(const struct listed *rows, size_t n, struct json_writer *w)
{
    json_write_key(w, "items");
    json_write_array_begin(w);
    for (size_t i = 0; i < n; i++) {
        json_write_object_begin(w);
        connection_row_write_members(&rows[i].row, w);
        json_write_member(w, "member", rows[i].member);
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

static void write_members(const struct listing_answer *answers, size_t n, bool is_bgp,
                          struct json_writer *w)
{
    json_write_key(w, "served_by");
    json_write_array_begin(w);
    for (size_t i = 0; i < n; i++) {
        if (answers[i].head.serves.value) {
            json_write_string(w, answers[i].member);
        }
    }
    json_write_array_end(w);

    /* On a link, the list is complete with the answer of the one member that serves. */
    json_write_key(w, "unanswered");
    json_write_array_begin(w);
    for (size_t i = 0; i < n && is_bgp; i++) {
        if (answers[i].cause != NULL) {
            json_write_object_begin(w);
            json_write_member(w, "member", answers[i].member);
            json_write_member(w, "cause", answers[i].cause);
            json_write_object_end(w);
        }
    }
    json_write_array_end(w);
}

int listing_answers_write(const struct listing_answer *answers, size_t n, size_t limit, bool is_bgp,
                          bool ends, struct json_writer *w, struct error *error)
{
    struct buffer buffer = {0};
    int rv = check_answers(answers, n, ends, error);

    for (size_t i = 0; i < n && rv == ERROR_NONE; i++) {
        rv = read_rows(&answers[i], &buffer, error);
    }
    if (rv == ERROR_NONE) {
        struct listed *rows = (void *)buffer.data;
        const size_t n_distinct = keep_distinct(rows, buffer.size / sizeof *rows);
        const size_t n_items = MIN(n_distinct, limit);

        json_write_object_begin(w);
        write_items(rows, n_items, w);
        json_write_integer_member(
            w, "omitted", (int64_t)(n_distinct - n_items) + count_unsent(answers, n, n_distinct));
        write_members(answers, n, is_bgp, w);
        json_write_object_end(w);
    }
    buffer_close(&buffer);
    return rv;
}
