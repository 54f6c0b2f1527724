/* retention.h - when the executor deletes old request ids and old entries of the change log.
 *
 * The age of an id comes from this process's monotonic clock: the executor notes which revisions
 * existed at which time. So a wrong wall clock can't shorten the life of an id. A new leader counts
 * from its election. Used by the executor's thread only. */
#ifndef LBSTATE_STORE_RETENTION_H
#define LBSTATE_STORE_RETENTION_H

#include "base/error.h"
#include "db/tx.h"
#include "store/store.h"

/* Ids are deleted up to this much later than they may be. */
#define RETENTION_STEP_S 5

/* All changes up to REVISION were committed before TIME_US. */
struct retention_mark {
    uint64_t time_us;
    int64_t revision;
};

/* To create it, zero everything except LOG_SIZE. */
struct retention {
    size_t log_size; /* Bytes of the change log that are kept. */
    size_t n_logged; /* Bytes that were logged since the log was last within that size. */
    int64_t thinned; /* For change_log_prune(). */
    struct retention_mark marks[STORE_REQUEST_KEPT_S / RETENTION_STEP_S + 2]; /* Oldest first. */
    size_t n_marks;
    int64_t short_lived_pruned; /* Short-lived ids up to this revision are deleted. */
};

/* Notes that the database has REVISION at NOW_US, and that its log has grown by LOGGED bytes. */
void retention_note(struct retention *retention, int64_t revision, size_t logged, uint64_t now_us);

/* Returns when retention_prune() has work, which may be in the past; CLOCK_NEVER_US: never. */
uint64_t retention_due_us(const struct retention *retention);

/* Deletes a part of what is due at NOW_US, in a transaction of its own. It leaves the revision as it
 * is. SCHEMA is the database's version. Errors of the connection; then call it again. */
MUST_CHECK int retention_prune(struct retention *retention, struct db_conn *conn,
                               const struct db_context *context, int64_t schema, uint64_t now_us,
                               struct error *error);

#endif
