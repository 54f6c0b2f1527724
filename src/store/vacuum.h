/* vacuum.h - when the executor gives the free pages of the database back (db/vacuum.h).
 *
 * Each step is a transaction of its own, which leaves the revision as it is. So a vacuum can end
 * after any step, and nothing about it is stored. Used by the executor's thread only. */
#ifndef LBSTATE_STORE_VACUUM_H
#define LBSTATE_STORE_VACUUM_H

#include "db/freelist.h"
#include "db/page_map.h"
#include "store/internal.h"

/* A vacuum begins when the free pages have both this size and this part of all pages. Fewer are
 * soon used again. It ends when there are none. */
#define VACUUM_FREE_SIZE_MIN (UINT64_C(8) * 1024 * 1024)
#define VACUUM_FREE_PARTS    4

/* To create it, zero it. */
struct vacuum {
    struct page_map map;         /* Of the last step; empty: no vacuum runs. */
    struct db_freelist freelist; /* For the check of the next step. */
    uint64_t size_before;
    uint64_t next_us; /* No step is made before this time. */
};

/* Returns when vacuum_step() has work, which may be in the past; CLOCK_NEVER_US: not before the next
 * write. Ends a vacuum that has none. SCHEMA is the database's version. */
uint64_t vacuum_schedule(struct vacuum *vacuum, struct store *store, int64_t schema);

/* Makes one step on WORKER's connection. Returns the errors of batch_may_pass(). It logs the others,
 * and tries again much later. After a step has failed its check (db/vacuum_check.h), this store makes
 * no further one. */
MUST_CHECK int vacuum_step(struct vacuum *vacuum, struct worker *worker, struct error *error);

/* Ends a running vacuum and frees its memory. VACUUM stays usable. */
void vacuum_stop(struct vacuum *vacuum);

#endif
