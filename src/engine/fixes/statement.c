/* Protects the engine's thread, which also runs Raft, from SQL statements.
 *
 * A statement that computes for too long is interrupted.
 *
 * After some errors, such as an interruption, SQLite rolls back the whole transaction by itself.
 * Writes that the client has already sent would then run outside of a transaction, each on its own.
 * So the connection rejects all statements until the client begins a transaction or rolls back.
 *
 * SQLite keeps its temporary data in memory, so that a full /var/tmp doesn't make writes fail. */
#include "engine/raft_types.h"
#include "engine/state.h"

#include <strings.h>
#include <time.h>

unsigned statement_ms_max = 5000;

/* Steps of SQLite's virtual machine between two checks of the clock: about 0.1 ms. */
#define STEPS_PER_CHECK 10000

/* CPU time of the thread at the first check of the current statement; 0: not checked yet. */
static __thread uint64_t started_ms;
static __thread sqlite3 *rolled_back; /* The connection whose transaction SQLite rolled back. */

/* The CPU time that this thread has used, plus 1, so that it is never 0. */
static uint64_t cpu_ms(void)
{
    struct timespec now;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000 + 1;
}

/* SQLite's progress handler: interrupts the statement if it returns true. */
static int is_too_long(void *data)
{
    uint64_t now_ms = cpu_ms();

    (void)data;
    if (started_ms == 0) {
        started_ms = now_ms;
    }
    return now_ms - started_ms > statement_ms_max;
}

int __wrap_sqlite3_open_v2(const char *filename, sqlite3 **ret_db, int flags, const char *vfs)
{
    int rv = __real_sqlite3_open_v2(filename, ret_db, flags, vfs);

    if (rv == SQLITE_OK) {
        /* Debian's SQLite would fill each freed page with zeros, and Raft would replicate them. */
        rv = sqlite3_exec(*ret_db, "PRAGMA temp_store = MEMORY; PRAGMA secure_delete = FAST", NULL,
                          NULL, NULL);
        if (rv == SQLITE_OK) {
            rv = engine_add_functions(*ret_db);
        }
        if (rv == SQLITE_OK) {
            rv = engine_add_vacuum(*ret_db);
        }
        sqlite3_progress_handler(*ret_db, STEPS_PER_CHECK, is_too_long, NULL);
        if (rolled_back == *ret_db) {
            rolled_back = NULL; /* A new connection with the address of a closed one. */
        }
    }
    return rv;
}

static bool begins_with(const char *sql, const char *word, size_t length)
{
    return sql != NULL && strncasecmp(sql, word, length) == 0;
}

/* True: STATEMENT begins a transaction or rolls back the whole one. */
static bool is_begin_or_rollback(sqlite3_stmt *statement)
{
    const char *sql = sqlite3_sql(statement);

    return begins_with(sql, "BEGIN", 5) ||
           (begins_with(sql, "ROLLBACK", 8) && !begins_with(sql, "ROLLBACK TO", 11));
}

int __wrap_sqlite3_step(sqlite3_stmt *statement)
{
    sqlite3 *db = sqlite3_db_handle(statement);
    bool in_transaction = sqlite3_get_autocommit(db) == 0;
    int rv;

    if (rolled_back == db) {
        if (!is_begin_or_rollback(statement)) {
            return SQLITE_ABORT_ROLLBACK;
        }
        rolled_back = NULL;
    }
    started_ms = 0;
    rv = engine_step_checked(statement);
    if (in_transaction && rv != SQLITE_ROW && rv != SQLITE_DONE &&
        sqlite3_get_autocommit(db) != 0 && !is_begin_or_rollback(statement)) {
        rolled_back = db;
    }
    return rv;
}
