/* rehearsal.h - measures how long writing statements would occupy the engine's thread.
 *
 * That thread also runs Raft. A statement that computes for longer than the other members wait for
 * their leader would cost this node its leadership. So an administrator's statements first run on an
 * image, on another thread, and are rolled back. */
#ifndef LBSTATE_DB_REHEARSAL_H
#define LBSTATE_DB_REHEARSAL_H

#include "db/context.h"
#include "db/image.h"

/* Limits of processor time, so that the result doesn't depend on the load of the machine. A voter
 * waits at least 75 ms for the leader, with the smallest latency that can be set
 * (NODE_LATENCY_MS_MIN, cluster/latency.h). Between two statements of a script the engine's thread
 * does other work; but it commits all pages that a script changed in one step. */
#define DB_REHEARSAL_STATEMENT_US 50000
#define DB_REHEARSAL_SCRIPT_US    250000

/* Bytes of a text, blob or row that a statement may produce. */
#define DB_REHEARSAL_VALUE_MAX (16 * 1024 * 1024)

/* Runs STATEMENTS one after the other in a transaction that is rolled back. An element that has
 * several statements counts as one.
 *
 * ERROR_NONE: they are fast enough. *RET_COMPLETE is false if SQLite rejected a statement; on the
 * same data the engine will reject it, too, with its message.
 * ERROR_TOO_LARGE: a statement, or all together, would take too long or too much memory (heap.h),
 * or produce too large a value.
 * ERROR_INVALID: a deferred foreign key refers to no row.
 * ERROR_TIMEOUT, ERROR_CANCELED, ERROR_NO_MEMORY, ERROR_CORRUPT. */
MUST_CHECK int db_rehearse(struct db_image *image, const struct db_context *context,
                           const char *const *statements, size_t n_statements, bool *ret_complete,
                           struct error *error);

#endif
