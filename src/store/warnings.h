/* warnings.h - what a write accepts, although its user should know of it. */
#ifndef LBSTATE_STORE_WARNINGS_H
#define LBSTATE_STORE_WARNINGS_H

#include "base/buffer.h"
#include "base/error.h"

/* A zeroed struct is an empty list. Its owner closes TEXTS, which records a lack of memory. */
struct warnings {
    struct buffer texts; /* Each ends in a NUL. */
};

/* Adds a copy of TEXT. WARNINGS is NULL if nobody reads them. */
void warnings_add(struct warnings *warnings, const char *text);

/* RV is the result of a check. If a rule refused, turns ERROR into a warning and returns
 * ERROR_NONE. Returns other codes as they are. */
MUST_CHECK int warnings_tolerate(struct warnings *warnings, int rv, struct error *error);

#endif
