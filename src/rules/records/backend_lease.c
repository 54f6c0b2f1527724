#include "rules/records/backend_lease.h"

#include <sys/param.h>

/* Returns the silence after which LEASE has missed a renewal. Services should renew after a third of the
 * ttl. So half of it leaves room for their delays, and leaves the others time for a renewal before the
 * lease ends. */
static uint64_t get_patience_us(const struct backend_lease *lease)
{
    return MIN(lease->ttl_us, MAX(lease->ttl_us / 2, lease->interval_us + lease->ttl_us / 10));
}

void backend_lease_grant(struct backend_lease *lease, uint64_t ttl_us, uint64_t now_us)
{
    *lease = (struct backend_lease){
        .name = lease->name, .ttl_us = ttl_us, .renewed_us = now_us, .regular_us = now_us};
}

void backend_lease_renew(struct backend_lease *lease, uint64_t ttl_us, uint64_t now_us)
{
    const uint64_t interval_us = now_us - lease->renewed_us;

    if (interval_us > get_patience_us(lease)) {
        lease->regular_us = now_us;
    }
    lease->ttl_us = ttl_us;
    lease->interval_us = interval_us;
    lease->renewed_us = now_us;
}

uint64_t backend_lease_end_us(const struct backend_lease *lease)
{
    return lease->renewed_us + lease->ttl_us;
}

bool backend_lease_is_abandoned(const struct backend_lease *lease, const struct backend_lease *all,
                                size_t n, uint64_t now_us)
{
    const uint64_t patience_us = get_patience_us(lease);

    for (size_t i = 0; now_us >= backend_lease_end_us(lease) && i < n; i++) {
        const struct backend_lease *other = &all[i];
        /* A lease with a longer ttl may have slept through an outage that ended just now. Then only its
         * renewal before counts yet. */
        const bool hides_outage =
            other->interval_us > patience_us && now_us < other->renewed_us + patience_us;
        const uint64_t renewed_us = other->renewed_us - (hides_outage ? other->interval_us : 0);

        if (renewed_us >= MAX(lease->renewed_us, other->regular_us) + patience_us) {
            return true;
        }
    }
    return false;
}
