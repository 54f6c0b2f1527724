/* backend_lease.h - decides from the times of renewals whether a backend's lease has ended. Pure functions.
 *
 * A backend is silent if its service has died, but also if the service can't renew. The leader tells the
 * two apart by the other backends of the load balancer. If one of them has renewed regularly while this
 * one missed a renewal, the API works, and this one is abandoned.
 *
 * A single recent renewal of another backend wouldn't show that. It may be the last one before an outage,
 * or the first one after it. Either would remove all other backends.
 *
 * Times are monotonic. */
#ifndef LBSTATE_RULES_BACKEND_LEASE_H
#define LBSTATE_RULES_BACKEND_LEASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct backend_lease {
    char *name; /* Of the backend. These functions don't use it. */
    uint64_t ttl_us;
    uint64_t renewed_us;  /* Or granted. */
    uint64_t interval_us; /* Between the last two renewals; 0: unknown. */
    uint64_t regular_us;  /* Since this time, no renewal was late. */
};

/* Gives LEASE its whole time, and forgets its renewals. */
void backend_lease_grant(struct backend_lease *lease, uint64_t ttl_us, uint64_t now_us);

void backend_lease_renew(struct backend_lease *lease, uint64_t ttl_us, uint64_t now_us);

/* Returns the time from which LEASE is overdue. */
uint64_t backend_lease_end_us(const struct backend_lease *lease);

/* True: LEASE is overdue, and one of the N leases of its load balancer at ALL shows that it could have
 * been renewed. This never holds for all of them. */
bool backend_lease_is_abandoned(const struct backend_lease *lease, const struct backend_lease *all,
                                size_t n, uint64_t now_us);

#endif
