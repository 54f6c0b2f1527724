/* journal.h - the store's own tables: revision, history and request ids.
 *
 * Functions that write run in the transaction of a batch. Writes are deferred: an error comes with
 * the next call that waits. */
#ifndef LBSTATE_STORE_JOURNAL_H
#define LBSTATE_STORE_JOURNAL_H

#include "base/arena.h"
#include "base/error.h"
#include "db/recording.h"
#include "db/tx.h"
#include "store/store.h"

#include <stdbool.h>
#include <stdint.h>

/* Gets the revision of the last change. ERROR_CORRUPT: the database has none. */
MUST_CHECK int journal_get_revision(struct db_tx *tx, int64_t *ret_revision, struct error *error);

MUST_CHECK int journal_set_revision(struct db_tx *tx, int64_t revision, struct error *error);

/* Repeats the writes of RECORDING on the engine and sets the store's revision to REVISION, in one
 * transaction. If the engine's revision isn't BEFORE, nothing is changed, and *RET_FITS is false.
 * Errors and RET_OUTCOME as of db_exec_alone(). */
MUST_CHECK int journal_commit(struct db_conn *conn, const struct db_context *context,
                              const struct db_recording *recording, int64_t before,
                              int64_t revision, bool *ret_fits, enum db_outcome *ret_outcome,
                              struct error *error);

/* Gets the id of the history that the revisions belong to: 32 hexadecimal digits. ERROR_CORRUPT:
 * the database has none. */
MUST_CHECK int journal_get_history(struct db_tx *tx, char ret_history[STORE_HISTORY_SIZE],
                                   struct error *error);

/* Gets both, with one statement. */
MUST_CHECK int journal_get_position(struct db_tx *tx, int64_t *ret_revision,
                                    char ret_history[STORE_HISTORY_SIZE], struct error *error);

/* Starts a new history, for a database that lost changes. A database with an older schema has no
 * history yet, and gets one when it is updated. */
MUST_CHECK int journal_renew_history(struct db_tx *tx, struct error *error);

/* A row of store_requests. The last two fields need SCHEMA_WITH_CHANGES. */
struct journal_request {
    int64_t revision;
    const char *id;
    const char *result;
    const char *key_note; /* May be NULL. */
    bool is_short_lived;
};

/* Checks whether the table has a row with the revision and the id of REQUEST. If so, sets its
 * RESULT and KEY_NOTE, which are in ARENA. */
MUST_CHECK int journal_find_request(struct db_tx *tx, struct arena *arena,
                                    struct journal_request *request, bool *ret_found,
                                    struct error *error);

/* The write is deferred. On a copy, the transaction can't read the row (db_exec_unread()). */
MUST_CHECK int journal_add_request(struct db_tx *tx, const struct journal_request *request,
                                   struct error *error);

/* These delete some thousand ids up to revision LAST, oldest first. The newest id stays, because an
 * export shows its time. */

/* *RET_DONE: no further ones are left. */
MUST_CHECK int journal_prune(struct db_tx *tx, int64_t last, bool *ret_done, struct error *error);

/* Deletes only short-lived ids after revision *PRUNED, and raises that up to LAST. Needs
 * SCHEMA_WITH_CHANGES. */
MUST_CHECK int journal_prune_short_lived(struct db_tx *tx, int64_t last, int64_t *pruned,
                                         struct error *error);

#endif
