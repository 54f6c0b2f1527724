#include "store/sql.h"

#include "base/json_writer.h"
#include "db/copy.h"
#include "db/rehearsal.h"

bool store_sql_is_read(const struct sql_script *script)
{
    for (size_t i = 0; i < script->n_statements; i++) {
        if (!script->statements[i].returns_rows) {
            return false;
        }
    }
    return true;
}

static void write_value(struct json_writer *w, const struct db_value *value)
{
    switch (value->type) {
    case DB_NULL:
        json_write_null(w);
        break;
    case DB_INTEGER:
        json_write_integer(w, value->integer);
        break;
    case DB_FLOAT:
        json_write_double(w, value->real);
        break;
    case DB_TEXT:
    case DB_BLOB:
        json_write_string_n(w, value->bytes.data, value->bytes.size);
        break;
    }
}

static void begin_rows(struct json_writer *w, const char *const *columns, size_t n_columns)
{
    json_write_member(w, "type", "select");
    json_write_key(w, "columns");
    json_write_strings(w, columns, n_columns);
    json_write_key(w, "rows");
    json_write_array_begin(w);
}

static void write_row(struct json_writer *w, const struct db_value *values, size_t n_columns)
{
    json_write_array_begin(w);
    for (size_t i = 0; i < n_columns; i++) {
        write_value(w, &values[i]);
    }
    json_write_array_end(w);
}

static void end_rows(struct json_writer *w)
{
    json_write_array_end(w);
    json_write_integer_member(w, "rows_affected", 0);
}

/* Runs a query in a script that writes: it sees the effects of the statements before it. */
static int query(struct store_tx *tx, const char *text, struct json_writer *w, struct error *error)
{
    struct arena arena = {0};
    struct db_rows rows;
    int rv;

    rv = db_conn_query_sql(tx->db->conn, tx->db->context, text, STORE_SQL_ROWS_MAX, &arena, &rows,
                           error);
    if (rv == ERROR_NONE) {
        begin_rows(w, rows.columns, rows.n_columns);
        for (size_t i = 0; i < rows.n_rows; i++) {
            write_row(w, &rows.values[i * rows.n_columns], rows.n_columns);
        }
        end_rows(w);
    }
    arena_close(&arena);
    return rv;
}

static int execute(struct store_tx *tx, const char *text, struct json_writer *w,
                   struct error *error)
{
    struct db_exec_result changed;
    int rv;

    rv = store_tx_log(tx, &(struct change){.type = CHANGE_RESET}, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    /* This statement doesn't go through the transaction's pipeline, which must be empty before. */
    rv = db_tx_flush(tx->db, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = db_conn_exec_sql(tx->db->conn, tx->db->context, text, &changed, error);
    if (rv == ERROR_NONE) {
        json_write_member(w, "type", "exec");
        json_write_key(w, "columns");
        json_write_null(w);
        json_write_key(w, "rows");
        json_write_null(w);
        json_write_integer_member(w, "rows_affected", (int64_t)changed.rows_affected);
    }
    return rv;
}

static void begin_results(struct json_writer *w, struct buffer *json)
{
    json_writer_init(w, json, false);
    json_write_object_begin(w);
    json_write_key(w, "Results");
    json_write_array_begin(w);
}

static void end_results(struct json_writer *w)
{
    json_write_array_end(w);
    json_write_object_end(w);
}

struct answer {
    struct json_writer w;
    size_t n_rows;
};

static int take_columns(void *data, const char *const *names, size_t n_columns, struct error *error)
{
    struct answer *answer = data;

    (void)error;
    answer->n_rows = 0;
    begin_rows(&answer->w, names, n_columns);
    return ERROR_NONE;
}

static int take_row(void *data, const struct db_value *values, size_t n_columns,
                    struct error *error)
{
    struct answer *answer = data;

    if (++answer->n_rows > STORE_SQL_ROWS_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The query returns more than %d rows. Use LIMIT to get fewer",
                         STORE_SQL_ROWS_MAX);
    }
    write_row(&answer->w, values, n_columns);
    if (answer->w.buffer->size > STORE_SQL_SIZE_MAX) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The answer is larger than %zu MiB. Select fewer rows or columns",
                         STORE_SQL_SIZE_MAX >> 20);
    }
    return buffer_failed(answer->w.buffer) ? error_no_memory(error) : ERROR_NONE;
}

int store_sql_query(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_sql_request *r = (struct store_sql_request *)request;
    struct answer answer;
    const struct db_copy_reader reader = {
        .data = &answer, .columns = take_columns, .row = take_row};
    int rv = ERROR_NONE;

    begin_results(&answer.w, &r->json);
    for (size_t i = 0; rv == ERROR_NONE && i < r->script->n_statements; i++) {
        json_write_object_begin(&answer.w);
        rv = db_copy_each(tx->db->conn, tx->db->context, r->script->statements[i].text, &reader,
                          error);
        end_rows(&answer.w);
        json_write_object_end(&answer.w);
    }
    end_results(&answer.w);
    if (rv == ERROR_TIMEOUT) {
        return error_set(error, ERROR_TOO_LARGE,
                         "The query was stopped at its deadline. Read fewer rows, or allow more "
                         "time with lbstated's request-timeout or the header Lbstate-Timeout-Ms");
    }
    if (rv != ERROR_NONE) {
        return error_prefix(error, "Failed to execute query: ");
    }
    return buffer_failed(&r->json) ? error_no_memory(error) : ERROR_NONE;
}

int store_sql_rehearse(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_sql_request *r = (struct store_sql_request *)request;
    size_t n = r->script->n_statements;
    const char **texts = arena_calloc(tx->arena, n + 1, sizeof *texts);

    if (texts == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < n; i++) {
        texts[i] = r->script->statements[i].text;
    }
    return db_rehearse(db_copy_image(tx->db->conn), tx->db->context, texts, n, &r->rehearsed,
                       error);
}

static int run_script(struct store_tx *tx, const struct sql_script *script, struct buffer *json,
                      struct error *error)
{
    struct json_writer w;
    int rv;

    begin_results(&w, json);
    rv = db_tx_flush(tx->db, error);
    for (size_t i = 0; rv == ERROR_NONE && i < script->n_statements; i++) {
        const struct sql_statement *s = &script->statements[i];

        json_write_object_begin(&w);
        rv = s->returns_rows ? query(tx, s->text, &w, error) : execute(tx, s->text, &w, error);
        json_write_object_end(&w);
    }
    end_results(&w);
    return rv == ERROR_NONE ? ERROR_NONE : error_prefix(error, "Failed to execute query: ");
}

int store_sql_write(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_sql_request *r = (struct store_sql_request *)request;
    struct buffer json = {0};
    int rv;

    if (!r->rehearsed) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "This member became the leader while it sent the script to the former "
                         "one. Nothing was changed: try again");
    }
    rv = run_script(tx, r->script, &json, error);
    if (rv == ERROR_NONE && json.size > STORE_RESULT_SIZE_MAX) {
        rv = error_set(
            error, ERROR_TOO_LARGE,
            "The result of a script that writes can have at most %d bytes. Select less in it",
            STORE_RESULT_SIZE_MAX);
    }
    if (rv == ERROR_NONE) {
        request->result =
            buffer_failed(&json) ? NULL : arena_memdup(tx->arena, json.data, json.size);
        rv = request->result == NULL ? error_no_memory(error) : ERROR_NONE;
    }
    buffer_close(&json);
    return rv;
}
