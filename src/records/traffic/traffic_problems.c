#include "records/traffic/traffic_problems.h"

#include "store/schema.h"

/* The casts and the checks of JSON are for rows that an administrator's SQL has written. */
#define SUBJECT "CAST(subject AS TEXT)"

static const struct db_stmt get_all = {"traffic_problem.objects",
                                       "SELECT " SUBJECT ", CAST(since AS INTEGER)"
                                       " FROM traffic_problems ORDER BY 1 LIMIT ?",
                                       1, 2};

static const struct db_stmt get_end = {
    "traffic_problem.end",
    "SELECT CASE WHEN typeof(record) = 'text' AND json_valid(record)"
    " THEN json_set(record, '$.problem.until', ?2, '$.problem.times', ?3) ELSE '' END"
    " FROM traffic_problems WHERE subject IN (?1, CAST(?1 AS BLOB))",
    3, 1};

static const struct db_stmt create = {
    "traffic_problem.create",
    "INSERT INTO traffic_problems (subject, since, record) VALUES (?, ?, ?)", 3, 0};

static const struct db_stmt delete = {
    "traffic_problem.delete",
    "DELETE FROM traffic_problems WHERE subject IN (?1, CAST(?1 AS BLOB))", 1, 0};

int traffic_problems_read(struct store_tx *tx, struct problem_rows *ret_rows, struct error *error)
{
    const struct db_value limit = db_integer(2 * (int64_t)PROBLEM_SUBJECTS_MAX);
    struct db_rows rows = {.n_rows = 0};
    struct problem_row *all;
    int rv = db_query(tx->db, &get_all, &limit, tx->arena, &rows, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    all = arena_calloc(tx->arena, rows.n_rows + 1, sizeof *all);
    if (all == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < rows.n_rows; i++) {
        all[i] =
            (struct problem_row){rows.values[2 * i].bytes.data, rows.values[2 * i + 1].integer};
    }
    *ret_rows = (struct problem_rows){all, rows.n_rows};
    return ERROR_NONE;
}

static int log_record(struct store_tx *tx, const char *record, struct error *error)
{
    return store_tx_log(tx, &(struct change){.type = CHANGE_UNWATCHED, .record = record}, error);
}

/* Gets the record of the end of WRITE. *RET_RECORD is NULL if its subject has no row. */
static int find_end(struct store_tx *tx, const struct problem_write *write, const char **ret_record,
                    struct error *error)
{
    const struct db_value params[] = {db_text(write->row.subject), db_integer(write->until_s),
                                      db_integer(write->n_times)};
    struct db_rows rows;
    int rv = db_query(tx->db, &get_end, params, tx->arena, &rows, error);

    if (rv == ERROR_NONE) {
        *ret_record = rows.n_rows > 0 ? rows.values[0].bytes.data : NULL;
    }
    return rv;
}

static int store_begin(struct store_tx *tx, const struct problem_write *write, struct error *error)
{
    const struct db_value params[] = {db_text(write->row.subject), db_integer(write->row.since_s),
                                      db_text(write->record)};
    const char *stored = NULL;
    int rv = find_end(tx, write, &stored, error);

    if (rv != ERROR_NONE || stored != NULL) {
        return rv;
    }
    rv = log_record(tx, write->record, error);
    return rv != ERROR_NONE ? rv : db_exec_deferred(tx->db, &create, params, error);
}

static int store_end(struct store_tx *tx, const struct problem_write *write, struct error *error)
{
    const struct db_value subject = db_text(write->row.subject);
    const char *record = NULL;
    int rv = find_end(tx, write, &record, error);

    if (rv != ERROR_NONE || record == NULL) {
        return rv;
    }
    rv = log_record(tx, record, error);
    return rv != ERROR_NONE ? rv : db_exec_deferred(tx->db, &delete, &subject, error);
}

int store_traffic_problems(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_problems_request *r = (const struct store_problems_request *)request;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < r->n_writes; i++) {
        if (r->writes[i].record != NULL) {
            rv = store_begin(tx, &r->writes[i], error);
        }
        if (rv == ERROR_NONE && r->writes[i].until_s != 0) {
            rv = store_end(tx, &r->writes[i], error);
        }
    }
    return rv;
}
