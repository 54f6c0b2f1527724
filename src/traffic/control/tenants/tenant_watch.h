/* tenant_watch.h - counts each tenant's flows, and its elements in the kernel's sets of the second
 * try (waiting_targets.h), finds the tenants whose health probes are late, and tells tenants.h.
 * Runs on the loop, and reads flows and sets in a thread of the flow reader.
 *
 * Flows are counted only while the conntrack table is over half full, or a tenant is over its
 * quota. Only assured flows count: the kernel evicts the others for new flows, and a flood of
 * forged SYNs must not shut a tenant's clients out. A tenant may open flows faster than they are
 * counted. So while the table is almost full, each count deletes the closed flows of the largest
 * tenant, if that tenant is over its quota. If too little room results, the count also deletes an
 * eighth of the open flows at the tenant's busy addresses, and their ends are reset. */
#ifndef LBSTATE_TRAFFIC_TENANT_WATCH_H
#define LBSTATE_TRAFFIC_TENANT_WATCH_H

#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/nat/waiting_targets.h"

/* Private. During a count, the worker thread owns the members. */
struct second_try_count {
    struct flow_reader_request request;
    struct buffer
        addresses;        /* Of struct counted: the tenants' listen and pool addresses, sorted. */
    enum waiting_set set; /* The set that is being read. */
    size_t n_used[WAITING_SETS][2]; /* All elements of each set, for IPv4 and IPv6. */
};

/* All members are private. */
struct tenant_watch {
    const struct vips *vips;
    struct flow_reader *reader;
    struct flow_poller poller;
    struct second_try_count tries;
    size_t table_size;
    size_t alarming_flows; /* With this many flows in the table, the next count starts at once. */
    bool is_trimming;      /* REQUEST is the second pass of a count, which deletes flows. */

    /* During a pass, the worker thread owns the members below. */
    struct flow_reader_request request;
    struct buffer addresses; /* Of struct counted: the tenants' listen addresses, sorted. */
    size_t n_assured;
    size_t n_candidates; /* Counts open flows, so that every eighth is deleted. May wrap. */
    size_t n_deleted;
};

/* Watches until READER has closed. WATCH must last as long. Borrows VIPS. */
void tenant_watch_start(struct tenant_watch *watch, struct flow_reader *reader,
                        const struct vips *vips);

#endif
