/* memo.h - keeps the last results of a statement on an image. An image never changes, so the
 * same parameters give the same result. This saves work, because many requests in a row look up the
 * same project and network.
 *
 * A hit skips the statement. So copy.c forgets all results when it moves to another image, and
 * uses none from a table that its transaction has written to (table_use.h). */
#ifndef LBSTATE_DB_MEMO_H
#define LBSTATE_DB_MEMO_H

#include "base/arena.h"
#include "db/conn.h"

#include <stdbool.h>

/* Larger results aren't kept: the number of values, and the bytes of values and parameters. */
#define MEMO_VALUES_MAX 64
#define MEMO_SIZE_MAX   8192

struct memo_result {
    struct arena arena; /* Empty: nothing is kept. */
    const struct db_value *params;
    struct db_rows rows;
};

/* Two results, because a request reads a network and its uplink with the same statement. */
struct memo {
    struct memo_result last; /* The one that was used last. */
    struct memo_result other;
    unsigned n_unused; /* Calls of memo_set() since a result was found. */
};

/* Copies the result for PARAMS to ARENA. False: no such result is kept, or out of memory. */
bool memo_find(struct memo *memo, const struct db_value *params, unsigned n_params,
               struct arena *arena, struct db_rows *ret_rows);

/* Copies ROWS, the result for PARAMS, in place of the least recently used one. Without memory, or
 * over the limits, nothing is kept. While no result is found again, as in a list, most aren't kept
 * either. */
void memo_set(struct memo *memo, const struct db_value *params, unsigned n_params,
              const struct db_rows *rows);

void memo_clear(struct memo *memo);

#endif
