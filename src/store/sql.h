/* sql.h - runs an administrator's SQL: POST /internal/sql. */
#ifndef LBSTATE_STORE_SQL_H
#define LBSTATE_STORE_SQL_H

#include "base/buffer.h"
#include "db/conn.h"
#include "rules/sql/sql_guard.h"
#include "store/store.h"

#define STORE_SQL_ROWS_MAX 100000 /* Rows of one query. */
#define STORE_SQL_SIZE_MAX                                                                         \
    ((size_t)64 * 1024 * 1024) /* Bytes of the answer to a script of queries. */

struct store_sql_request {
    struct store_request base;

    /* Inputs; borrowed until DONE. */
    const struct sql_script *script; /* Accepted by sql_guard(). */
    bool rehearsed;                  /* The script was fast enough on an image;
                                      * store_sql_rehearse() sets it. */

    /* The answer, {"Results":[...]} as in Incus, is here for a query; the caller closes JSON. For a
     * write it is in base.result. */
    struct buffer json;
};

/* True: no statement of SCRIPT writes. */
bool store_sql_is_read(const struct sql_script *script);

/* For store_request.run of a STORE_QUERY: runs a script of queries only. ERROR_INVALID: a statement
 * is wrong. ERROR_TOO_LARGE: too many rows, too large an answer, too much memory, or still
 * computing at the deadline. */
MUST_CHECK int store_sql_query(struct store_request *request, struct store_tx *tx,
                               struct error *error);

/* For store_request.run of a STORE_REHEARSAL: checks whether the engine may run a script that
 * writes (db/rehearsal.h). If this succeeds and REHEARSED isn't set, SQLite rejected a statement on
 * this image, but may accept it on a newer one. */
MUST_CHECK int store_sql_rehearse(struct store_request *request, struct store_tx *tx,
                                  struct error *error);

/* For store_request.run of a STORE_WRITE: runs all statements or none. ERROR_INVALID,
 * ERROR_CONFLICT: a statement is wrong or breaks a constraint; the message is SQLite's.
 * ERROR_TOO_LARGE: too many rows, a result that is too large to be stored, or a statement that the
 * engine ended because it took too long. ERROR_UNAVAILABLE: the script wasn't rehearsed. */
MUST_CHECK int store_sql_write(struct store_request *request, struct store_tx *tx,
                               struct error *error);

#endif
