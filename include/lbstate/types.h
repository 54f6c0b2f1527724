/* types.h - what the headers for API 2.0 share: records.h, transaction.h and watch.h.
 *
 * The rules of lbstate.h for threads, ownership and outputs apply to them, too. The client's
 * `target` doesn't.
 *
 * How structs grow: a struct that a program may allocate, or that is an item of an array, has
 * LBSTATE_SLOTS slots of 8 bytes in every release. Each field takes one slot, and `reserved` takes
 * the rest. A later release puts new fields into reserved slots, and zero in a new field always
 * means the old behaviour. So zero such a struct before filling it: `= {0}` in C, `{}` in C++.
 * Structs without slots are allocated by the library alone, and grow at their end. Enums grow at
 * their end, too: a program must expect values that it doesn't know. */
#ifndef LBSTATE_TYPES_H
#define LBSTATE_TYPES_H

#include "lbstate/lbstate.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LBSTATE_SLOTS 16
#define LBSTATE_SLOT  __attribute__((aligned(8)))

/* In place of a revision: the write has no precondition. 0 can't say this, because the default
 * project of a new database has the revision 0. */
#define LBSTATE_ANY_REVISION ((int64_t)-1)

#define LBSTATE_FIELD_SIZE 256

/* An error with the problem details of API 2.0. This struct never changes.
 *
 * The code of a write tells its outcome. LBSTATE_OK: it was applied. LBSTATE_UNKNOWN_OUTCOME: it may
 * have been applied. Any other code: it wasn't. */
struct lbstate_problem {
    struct lbstate_error error;     /* The message is the problem's detail. */
    char field[LBSTATE_FIELD_SIZE]; /* The cause, such as "backends[0].weight"; or "". */
    int operation;                  /* The failed operation of a transaction, from 0; or -1. */
};

/* An entry of a config. This struct never changes. */
struct lbstate_pair {
    const char *key;
    const char *value;
};

#endif
