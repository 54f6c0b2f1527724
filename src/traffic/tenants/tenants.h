/* tenants.h - which tenants (tenants/usage_counts.h) are at a bound, and what that means for their addresses. No I/O
 * but the log; on the loop.
 *
 * A tenant with more flows than usage_counts_bound() is *over its flow limit*. That ends an eighth below the bound, so that
 * the rules don't change at each count. Its open connections go on. With NAT the rules refuse its new clients.
 * Anybody can forge connections of direct return, so there new clients follow the hash, and get no entry. */
#ifndef LBSTATE_TRAFFIC_TENANTS_H
#define LBSTATE_TRAFFIC_TENANTS_H

#include "traffic/tenants/usage_counts.h"

struct vip;

enum tenant_bound {
    BOUND_FLOWS,  /* The kernel's connection tracking. */
    BOUND_DIRECT, /* The sync table of direct return. */
    BOUND_PROBES,
    TENANT_BOUNDS
};

/* Embedded in struct vips. A zeroed one has no tenant. */
struct tenants {
    struct usage_counts at[TENANT_BOUNDS]; /* Read-only: the tenants that are at each bound. */
};

void tenants_close(struct tenants *tenants);

/* Takes over AT, the tenants that are at BOUND now, and marks the VIPs that this concerns. */
void tenants_set(struct tenants *tenants, enum tenant_bound bound, struct usage_counts *at);

/* The same for a table with SIZE places, of which N_USED are taken. COUNTS has the flows of each tenant. */
void tenants_judge(struct tenants *tenants, enum tenant_bound bound,
                   const struct usage_counts *counts, size_t size, size_t n_used);

/* Sets the finding of VIP, which has rules. IS_HELD: by this node. True: its tenant has too many flows. */
bool tenants_follow(struct vip *vip, bool is_held);

#endif
