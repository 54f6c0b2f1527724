/* copy.h - a struct db_conn that reads an image of the database in this process.
 *
 * Transactions, db_query() and db_conn_query_sql() work as on the engine. Writes fail with
 * ERROR_FORBIDDEN, unless they are recorded. SQLite checks deadline and cancellation while a
 * statement runs, so db_conn_wake() isn't needed and does nothing. */
#ifndef LBSTATE_DB_COPY_H
#define LBSTATE_DB_COPY_H

#include "db/conn.h"
#include "db/image.h"
#include "db/recording.h"
#include "db/tx.h"

/* Takes ownership of the memory of FILES, also on errors. OBSERVER may be NULL; it outlives the
 * connection. ERROR_CORRUPT: FILES aren't a database and its log; damage inside them is reported by
 * the query that reads it. ERROR_NO_MEMORY. */
MUST_CHECK int db_copy_open(struct db_files *files, struct observer *observer,
                            struct db_conn **ret_conn, struct error *error);

/* Opens a connection to IMAGE, which keeps its own reference. */
MUST_CHECK int db_copy_open_image(struct db_image *image, struct observer *observer,
                                  struct db_conn **ret_conn, struct error *error);

/* CONN is a copy. The result is borrowed. */
struct db_image *db_copy_image(const struct db_conn *conn);

/* Makes CONN, a copy without an open transaction, read IMAGE from now on. NULL: CONN releases
 * its image, and needs another one before its next use. */
void db_copy_move(struct db_conn *conn, struct db_image *image);

/* Lets transactions of CONN, which is a new copy, write with db_exec() and db_exec_deferred(). The
 * writes are added to RECORDING, which outlives CONN. The transaction sees its own writes. It must
 * be rolled back in the end, because an image never changes. */
void db_copy_record(struct db_conn *conn, struct db_recording *recording);

/* True: CONN, a copy that records, has read a page that has changed in memory, since it got its
 * image. Its results and its recording may then be wrong. */
bool db_copy_has_read_damage(const struct db_conn *conn);

/* Runs SQL, which creates temporary views, within TX on a copy. The rollback of TX removes them.
 * Errors as of db_conn_query_sql(). */
MUST_CHECK int db_copy_define(struct db_tx *tx, const char *sql, struct error *error);

/* Limits the bytes of a text, blob or row of CONN, which is a copy: ERROR_TOO_LARGE. */
void db_copy_limit_values(struct db_conn *conn, int size_max);

/* Receives the rows of a query one by one. The arguments are valid during the call. An error ends
 * the query. */
struct db_copy_reader {
    void *data;
    int (*columns)(void *data, const char *const *names, size_t n_columns, struct error *error);
    db_row_fn row;
};

/* Runs a query on a copy, with any number of rows. reader->columns may be NULL. Errors as of
 * db_conn_query_sql(), and ERROR_TOO_LARGE if this thread's heap (heap.h) is full. */
MUST_CHECK int db_copy_each(struct db_conn *conn, const struct db_context *context, const char *sql,
                            const struct db_copy_reader *reader, struct error *error);

#endif
