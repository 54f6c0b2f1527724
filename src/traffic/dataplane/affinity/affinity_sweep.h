/* affinity_sweep.h - compares the affinity table with the open flows, which no rule can do. Pure
 * functions.
 *
 * - An entry lasts while its client has an open flow to its target.
 * - An open flow gets an entry if it has none, as after a flush of the rules.
 * - The entry for an inactive target ends unless its client has an open TCP connection there.
 * - Each tenant has a quota of the table (usage_counts.h), and so has each other listen address.
 *
 * Add the addresses, then the entries, then the flows, and call affinity_sweep_decide(). */
#ifndef LBSTATE_TRAFFIC_AFFINITY_SWEEP_H
#define LBSTATE_TRAFFIC_AFFINITY_SWEEP_H

#include "traffic/dataplane/nat/nat.h"

/* An entry's key in the kernel's layout. The addresses are results of direct_key_address(). */
struct affinity_key {
    uint32_t group; /* The group's number, in the highest byte. */
    uint32_t address;
    uint32_t client;
};

enum affinity_action { AFFINITY_KEEP, AFFINITY_DELETE, AFFINITY_RENEW, AFFINITY_ADD };

struct affinity_entry {
    int family;
    struct affinity_key key;
    uint32_t target;  /* The target's id (affinity_groups.h). */
    uint32_t left_ms; /* The time until expiry; with AFFINITY_RENEW or _ADD, the new timeout. */
    enum affinity_action action;
    bool has_flow;
};

/* The caller zeroes the struct, and sets TABLE_SIZE. */
struct affinity_sweep {
    size_t table_size;     /* The most entries of one family. */
    struct buffer entries; /* The caller adds each struct affinity_entry; duplicates are fine. */
    struct buffer full;    /* A result: a struct ip for each address that gets no new entries. */

    /* Private. */
    struct buffer addresses;
    struct buffer flows;
};

void affinity_sweep_close(struct affinity_sweep *sweep);

/* Returns the longest time between two sweeps for PLAN, which must have an affinity timeout. */
uint32_t affinity_sweep_period_ms(const struct plan *plan);

/* Adds an address; the addresses are numbered from 0. The sweep changes only the entries of added
 * addresses. PLAN is borrowed. If it is NULL or has no affinity timeout, all entries of ADDRESS are
 * deleted. If a draining backend still has an entry, affinity_sweep_decide() sets its flag in
 * BUSY_BACKENDS. */
void affinity_sweep_add_address(struct affinity_sweep *sweep, const struct ip *address,
                                const struct plan *plan, bool *busy_backends);

/* Adds a FLOW of the address with NUMBER. The caller leaves out the flows that it deletes. */
void affinity_sweep_add_flow(struct affinity_sweep *sweep, size_t number, const struct flow *flow);

/* Leaves the entries of the address with NUMBER unchanged, as when its plan is outdated. */
void affinity_sweep_skip(struct affinity_sweep *sweep, size_t number);

/* Sets the action of each entry, appends the missing entries, and lists the addresses at their
 * quota in SWEEP's FULL. ERROR_NO_MEMORY: the entries or the added flows didn't fit. */
MUST_CHECK int affinity_sweep_decide(struct affinity_sweep *sweep, struct error *error);

#endif
