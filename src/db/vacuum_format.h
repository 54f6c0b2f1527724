/* vacuum_format.h - the format of a step of vacuum.h, and the engine's SQL function that commits it.
 *
 * A step is a sequence of pages that begins with page 1. Each has a uint32_t with its number, in the
 * byte order of this machine, and then its new content. A step never leaves the process. */
#ifndef LBSTATE_DB_VACUUM_FORMAT_H
#define LBSTATE_DB_VACUUM_FORMAT_H

/* lbstate_vacuum(STEP, DIGEST) makes the pages of STEP the result of the transaction, and returns 0.
 * The calling statement must be a write that changes nothing, and a transaction of its own. It fails
 * with SQLITE_BUSY unless the database has the db_image_digest() DIGEST
 * (src/engine/extensions/vacuum.c). */
#define VACUUM_FUNCTION "lbstate_vacuum"

#endif
