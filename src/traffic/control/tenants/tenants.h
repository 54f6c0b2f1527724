/* tenants.h - which tenants (usage_counts.h) have used up a quota, and the effect on their
 * addresses. Runs on the loop, with no I/O but the log.
 *
 * A tenant with more flows than usage_counts_bound() is *over its flow limit*, until it is an
 * eighth below that bound. The margin keeps the rules from changing at each count. Open connections
 * go on. With NAT the rules refuse new clients. With direct return anybody can forge connections,
 * so new clients are still balanced by hash, but aren't tracked.
 *
 * The same bound holds for each set of the second try. The clients of a tenant that exceeds one get
 * no second try, and so add nothing to those sets. */
#ifndef LBSTATE_TRAFFIC_TENANTS_H
#define LBSTATE_TRAFFIC_TENANTS_H

#include "traffic/model/catalog/service.h"
#include "traffic/model/catalog/usage_counts.h"
#include "traffic/model/findings/findings.h"

enum tenant_bound {
    BOUND_FLOWS,  /* Entries in the conntrack table. */
    BOUND_DIRECT, /* Entries in the sync table (sync_table.h). */
    BOUND_PROBES,
    BOUND_SECOND_TRY, /* Elements of the sets of waiting_targets.h. */
    TENANT_BOUNDS
};

struct tenants {
    struct vips *vips;
    /* Read-only: each resource's tenants over quota. */
    struct usage_counts at[TENANT_BOUNDS];
};

/* VIPS is borrowed. tenants_free() takes NULL. */
struct tenants *tenants_new(struct vips *vips);
void tenants_free(struct tenants *tenants);

/* Moves AT, the tenants that are now over their quota of the resource BOUND, into TENANTS.
 * Schedules an update (vips_mark()) for the VIPs of each tenant that has crossed its quota. */
void tenants_set(struct tenants *tenants, enum tenant_bound bound, struct usage_counts *at);

/* Adds to AT the tenants over quota, by their COUNTS in a table with N_USED of SIZE entries. */
void tenants_find_over(const struct tenants *tenants, enum tenant_bound bound,
                       const struct usage_counts *counts, size_t size, size_t n_used,
                       struct usage_counts *at);

/* Calls tenants_find_over() and tenants_set(), for a resource with one table. */
void tenants_judge(struct tenants *tenants, enum tenant_bound bound,
                   const struct usage_counts *counts, size_t size, size_t n_used);

/* True: the tenant of SERVICE is over its quota of BOUND. */
bool tenants_are_over(const struct tenants *tenants, const struct service *service,
                      enum tenant_bound bound);

static inline bool tenants_have_too_many_flows(const struct tenants *tenants,
                                               const struct service *service)
{
    return tenants_are_over(tenants, service, service->is_direct ? BOUND_DIRECT : BOUND_FLOWS);
}

/* Sets or clears the finding of an address whose service is HELD. NULL: the node doesn't hold it. */
void tenants_report(const struct tenants *tenants, const struct service *held,
                    struct findings *findings);

#endif
