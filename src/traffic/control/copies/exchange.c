#include "traffic/control/copies/exchange.h"

#include "traffic/control/copies/copy_text.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void exchange_write_question(const struct exchange_question *question,
                             char out[RPC_COPIES_QUESTION_SIZE])
{
    snprintf(out, RPC_COPIES_QUESTION_SIZE, "%" PRIu64 ".%" PRId64 ".%" PRId64 ".%d",
             question->member_id, question->cursor.position, question->cursor.since,
             question->has_news);
}

/* A later release may append more numbers. */
bool exchange_read_question(const char *text, struct exchange_question *ret_question)
{
    int64_t numbers[4];

    for (size_t i = 0; i < 4; i++) {
        char *end;

        errno = 0;
        numbers[i] = strtoll(text, &end, 10);
        if (text[0] < '0' || text[0] > '9' || errno != 0 ||
            (*end != '.' && (*end != '\0' || i < 3))) {
            return false;
        }
        text = end + 1;
    }
    *ret_question = (struct exchange_question){.member_id = (uint64_t)numbers[0],
                                               .cursor = {numbers[1], numbers[2]},
                                               .has_news = numbers[3] != 0};
    return true;
}

static bool add_to_page(void *data, const struct flow_record *record)
{
    return copy_text_add(data, record);
}

bool exchange_write_answer(struct lasting_table *table, struct lasting_cursor cursor,
                           struct exchange_state state, struct json_writer *w)
{
    struct buffer page = {0};
    const bool is_first = lasting_table_check_cursor(table, &cursor);
    const bool has_more = lasting_table_read(table, &cursor, add_to_page, &page);
    char *text = copy_text_finish(&page);

    json_write_key(w, "copies");
    json_write_object_begin(w);
    json_write_member(w, "flows", text);
    json_write_integer_member(w, "position", cursor.position);
    json_write_integer_member(w, "since", cursor.since);
    json_write_bool_member(w, "first", is_first);
    json_write_bool_member(w, "more", has_more);
    json_write_integer_member(w, "settled_revision", state.settled_revision);
    json_write_integer_member(w, "lag_ms", state.lag_ms > INT32_MAX ? -1 : (int64_t)state.lag_ms);
    json_write_integer_member(w, "clock_ms", (int64_t)state.clock_ms);
    json_write_object_end(w);
    free(text);
    buffer_close(&page);
    return !has_more;
}

static int64_t get_integer(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    return json_is_integer(value) ? json_integer_value(value) : -1;
}

int exchange_read_answer(const json_t *copies, struct exchange_answer *ret_answer,
                         struct error *error)
{
    const json_t *flows = json_object_get(copies, "flows");
    const char *cause = json_string_value(json_object_get(copies, "unanswered"));
    const int64_t lag_ms = get_integer(copies, "lag_ms");
    const int64_t clock_ms = get_integer(copies, "clock_ms");

    *ret_answer = (struct exchange_answer){
        .state = {.settled_revision = get_integer(copies, "settled_revision"),
                  .lag_ms = lag_ms < 0 || lag_ms > INT32_MAX ? UINT64_MAX : (uint64_t)lag_ms,
                  .clock_ms = clock_ms < 0 ? 0 : (uint64_t)clock_ms},
        .cursor = {get_integer(copies, "position"), get_integer(copies, "since")},
        .is_first = json_is_true(json_object_get(copies, "first")),
        .has_more = json_is_true(json_object_get(copies, "more"))};
    if (!json_is_string(flows) || ret_answer->cursor.position < 0 || ret_answer->cursor.since < 0) {
        return error_set(error, ERROR_INVALID, "%s",
                         cause != NULL ? cause : "The answer lacks its flows or its cursor");
    }
    return copy_text_read(json_string_value(flows), json_string_length(flows), &ret_answer->records,
                          error);
}
