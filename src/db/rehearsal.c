#include "db/rehearsal.h"

#include "base/clock.h"
#include "db/copy_internal.h"
#include "db/image_file.h"
#include "db/sql_error.h"

/* SQLite's steps between two checks of the clock: about 10 us. */
#define STEPS_PER_CHECK 1000

struct rehearsal {
    sqlite3 *db;
    const struct db_context *context;
    uint64_t until_us; /* Limit of processor time, as returned by clock_thread_cpu_us(). */
};

/* SQLite's progress handler. A result other than 0 interrupts the statement. */
static int check_time(void *arg)
{
    const struct rehearsal *r = arg;
    struct error ignored;

    return clock_thread_cpu_us() > r->until_us ||
           db_context_check(r->context, &ignored) != ERROR_NONE;
}

static int refuse_length(struct error *error, size_t number)
{
    return error_set(
        error, ERROR_TOO_LARGE,
        "Statement %zu is refused, and nothing was changed: it would block the cluster for too "
        "long. Change fewer rows in each statement and each script, for example by ranges of ids",
        number);
}

/* Converts CODE, SQLite's result of statement NUMBER, to an error. */
static int convert_result(const struct rehearsal *r, int code, size_t number, struct error *error)
{
    int rv = db_context_check(r->context, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    /* A single step can take long, and SQLite calls check_time() only between steps. */
    if (clock_thread_cpu_us() > r->until_us) {
        return refuse_length(error, number);
    }
    switch (code & 0xff) {
    case SQLITE_NOMEM:
        rv = copy_no_memory(error);
        break;
    case SQLITE_TOOBIG:
        rv = error_set(error, ERROR_TOO_LARGE, "It creates a value of more than %d MiB",
                       DB_REHEARSAL_VALUE_MAX >> 20);
        break;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
        rv = sql_error_set(error, (unsigned)code, "rehearsal", sqlite3_errmsg(r->db));
        break;
    default:
        return ERROR_NONE;
    }
    return rv == ERROR_TOO_LARGE
               ? error_prefix(error, "Statement %zu is refused, and nothing was changed: ", number)
               : rv;
}

/* Runs SQL, statement NUMBER of the script. *RET_GOES_ON: it succeeded, so the next one can run. */
static int run_statement(struct rehearsal *r, const char *sql, size_t number, bool *ret_goes_on,
                         struct error *error)
{
    int rv = sqlite3_exec(r->db, sql, NULL, NULL, NULL);

    *ret_goes_on = rv == SQLITE_OK;
    return convert_result(r, rv, number, error);
}

static int check_foreign_keys(const struct rehearsal *r, struct error *error)
{
    int n_open = 0;
    int ignored;

    sqlite3_db_status(r->db, SQLITE_DBSTATUS_DEFERRED_FKS, &n_open, &ignored, 0);
    return n_open == 0 ? ERROR_NONE
                       : error_set(error, ERROR_INVALID, "FOREIGN KEY constraint failed");
}

static int run_all(struct rehearsal *r, const char *const *statements, size_t n_statements,
                   bool *ret_complete, struct error *error)
{
    uint64_t end_us = clock_thread_cpu_us() + DB_REHEARSAL_SCRIPT_US;
    bool goes_on = true;
    int rv = ERROR_NONE;

    sqlite3_progress_handler(r->db, STEPS_PER_CHECK, check_time, r);
    for (size_t i = 0; rv == ERROR_NONE && goes_on && i < n_statements; i++) {
        uint64_t until_us = clock_thread_cpu_us() + DB_REHEARSAL_STATEMENT_US;

        r->until_us = until_us < end_us ? until_us : end_us;
        rv = run_statement(r, statements[i], i + 1, &goes_on, error);
    }
    sqlite3_progress_handler(r->db, 0, NULL, NULL);
    if (rv == ERROR_NONE && goes_on) {
        rv = check_foreign_keys(r, error);
    }
    *ret_complete = goes_on;
    return rv;
}

static int open_database(struct rehearsal *r, const struct db_image *image)
{
    int rv = image_file_open(image, &r->db);

    if (rv == SQLITE_OK) {
        sqlite3_limit(r->db, SQLITE_LIMIT_LENGTH, DB_REHEARSAL_VALUE_MAX);
        sqlite3_limit(r->db, SQLITE_LIMIT_ATTACHED, 0);
        rv = sqlite3_exec(r->db, "PRAGMA foreign_keys = ON; BEGIN IMMEDIATE", NULL, NULL, NULL);
    }
    return rv;
}

int db_rehearse(struct db_image *image, const struct db_context *context,
                const char *const *statements, size_t n_statements, bool *ret_complete,
                struct error *error)
{
    struct rehearsal r = {.context = context};
    int code = open_database(&r, image);
    int rv;

    if (code == SQLITE_OK) {
        rv = run_all(&r, statements, n_statements, ret_complete, error);
        sqlite3_exec(r.db, "ROLLBACK", NULL, NULL, NULL);
    } else if ((code & 0xff) == SQLITE_NOMEM) {
        rv = copy_no_memory(error);
    } else {
        rv = sql_error_set(error, (unsigned)code, "rehearsal", sqlite3_errmsg(r.db));
    }
    sqlite3_close(r.db);
    return rv;
}
