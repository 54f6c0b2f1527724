/* vacuum_check.h - checks a step of vacuum.h before it is committed. All members apply the same step,
 * so no comparison of their copies would find a mistake in it. */
#ifndef LBSTATE_DB_VACUUM_CHECK_H
#define LBSTATE_DB_VACUUM_CHECK_H

#include "base/buffer.h"
#include "db/freelist.h"

/* Checks that STEP (vacuum_format.h) makes IMAGE shorter, and leaves all tables and indexes as they
 * are. IMAGE must be well-formed. Reads only the pages that the step writes or moves, sqlite_schema,
 * and the trunks of the freelist that have changed. The caller keeps FREELIST from one step to the
 * next; with an empty one, the check reads all trunks.
 * ERROR_CORRUPT: the step is wrong; the message names a page. ERROR_NO_MEMORY. */
MUST_CHECK int db_vacuum_check(struct db_freelist *freelist, struct db_image *image,
                               const struct buffer *step, struct error *error);

#endif
