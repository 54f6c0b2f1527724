/* schema_job.h - the steps of a schema update, which can take several transactions. For schema.c.
 *
 * Errors as of schema_apply(). */
#ifndef LBSTATE_STORE_SCHEMA_JOB_H
#define LBSTATE_STORE_SCHEMA_JOB_H

#include "db/tx.h"
#include "store/schema.h"

struct schema_job {
    struct db_conn *conn;
    struct db_context context; /* Of the current transaction. */
    uint64_t timeout_us;       /* For each transaction. */
    int64_t version;           /* Of the database, from the first transaction on. */
    int64_t revision;          /* Of the store. It changes if another leader writes. */
};

/* The time until CONTEXT's deadline is allowed for each transaction. */
void schema_job_init(struct schema_job *job, struct db_conn *conn,
                     const struct db_context *context);

/* Begins a write transaction. */
MUST_CHECK int schema_job_begin(struct schema_job *job, struct db_tx *tx, struct error *error);

/* Ends the transaction. RV is the result of its statements: commits if it is ERROR_NONE, else rolls
 * back and returns RV. */
MUST_CHECK int schema_job_end(struct db_tx *tx, int rv, struct error *error);

/* -- Within a transaction -- */

MUST_CHECK int schema_write_version(struct db_tx *tx, int64_t version, struct error *error);

/* RET_N_ROWS: the number of rows that the last statement wrote. */
MUST_CHECK int schema_run(struct db_tx *tx, const char *sql, uint64_t *ret_n_rows,
                          struct error *error);

/* -- In transactions of their own; job->version and job->revision are those of the database -- */

/* Makes an update that has repeated parts. */
MUST_CHECK int schema_job_update(struct schema_job *job, const struct schema_update *update,
                                 struct error *error);

/* Temporary tables and triggers of an update that takes several transactions have names that begin
 * with lbstate_update_. Removes one of them, or some hundred rows of a table: more would delay the
 * engine's thread. *RET_DONE: there is none. */
#define SCHEMA_NAME_SIZE 128
MUST_CHECK int schema_job_clean(struct schema_job *job, bool *ret_done, struct error *error);

/* Puts the update's version before the message. */
MUST_CHECK int schema_fail_update(int64_t version, struct error *error);

#endif
