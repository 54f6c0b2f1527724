/* vacuum.h - shortens a database in steps: its last pages move into free ones.
 *
 * SQLite's VACUUM rewrites the whole database in one transaction, which would stop all writes for
 * long. Its incremental vacuum needs further pages that many writes would change, and that an existing
 * database gets only by a VACUUM. This file does the same without them. A pure function. */
#ifndef LBSTATE_DB_VACUUM_H
#define LBSTATE_DB_VACUUM_H

#include "base/buffer.h"
#include "db/page_map.h"

/* Fills RET_STEP, which is empty, with the pages (vacuum_format.h) that make the image of MAP
 * shorter. The image has a free page. At most N_MOVES_MAX pages move, which is at least 1; their
 * parents and the freelist change, too. The last step leaves no free page. After an error RET_STEP
 * is empty. ERROR_CORRUPT: one of these pages has changed in memory. ERROR_NO_MEMORY. */
MUST_CHECK int db_vacuum_step(const struct page_map *map, uint32_t n_moves_max,
                              struct buffer *ret_step, struct error *error);

#endif
