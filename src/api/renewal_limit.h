/* renewal_limit.h - limits the renewals of backends' leases that a member takes from its clients.
 *
 * Each restricted certificate has its own count. With a common one, a client could keep others from
 * renewing, and so have their backends removed. All functions run on the loop. */
#ifndef LBSTATE_API_RENEWAL_LIMIT_H
#define LBSTATE_API_RENEWAL_LIMIT_H

#include "base/arena.h"
#include "base/error.h"
#include "base/hash_table.h"

/* In a second. */
#define RENEWALS_OF_CERTIFICATE_MAX    1000
#define RENEWALS_OF_ADMINISTRATORS_MAX 10000

struct api_call;

/* A zeroed struct has counted nothing. All members are private. */
struct renewal_limit {
    uint64_t started_us; /* The second that is counted. */
    struct hash_table counts;
    struct arena arena;
};

void renewal_limit_close(struct renewal_limit *limit);

/* Counts N renewals of the client of CALL, unless another member has relayed it. ERROR_UNAVAILABLE: they
 * would be too many, and aren't counted. ERROR_NO_MEMORY. */
MUST_CHECK int renewal_limit_admit(const struct api_call *call, size_t n, struct error *error);

#endif
