/* affinity_sweep.h - compares the affinity table with the open flows, which no rule can do. Pure functions.
 *
 * - An entry lasts while its client has an open flow to its target.
 * - Such a flow makes an entry if there is none, as after a flush of the rules.
 * - The entry for a target that isn't active ends unless its client has an open TCP connection there.
 * - Each tenant has a share of the table (usage_counts.h), and so has each other listen address.
 *
 * Add the addresses, then the entries, then the flows, and call affinity_sweep_decide(). */
#ifndef LBSTATE_TRAFFIC_AFFINITY_SWEEP_H
#define LBSTATE_TRAFFIC_AFFINITY_SWEEP_H

#include "traffic/kernel/nat.h"

/* As the kernel has it. The addresses are results of direct_key_address(). */
struct affinity_key {
    uint32_t group; /* In the highest byte. */
    uint32_t address;
    uint32_t client;
};

enum affinity_action { AFFINITY_KEEP, AFFINITY_DELETE, AFFINITY_RENEW, AFFINITY_ADD };

struct affinity_entry {
    int family;
    struct affinity_key key;
    uint32_t target;  /* Its id (affinity_groups.h). */
    uint32_t left_ms; /* Until it expires; for AFFINITY_RENEW and AFFINITY_ADD the new time. */
    enum affinity_action action;
    bool has_flow;
};

/* Zero it, and set TABLE_SIZE. */
struct affinity_sweep {
    size_t table_size; /* Of one family. */
    struct buffer
        entries;        /* Of struct affinity_entry. The caller adds the kernel's, maybe twice. */
    struct buffer full; /* Of struct ip, a result: the addresses that get no new entries. */

    /* Private. */
    struct buffer addresses;
    struct buffer flows;
    bool has_failed;
};

void affinity_sweep_close(struct affinity_sweep *sweep);

/* Returns the time within which the next sweep of SERVICE must come. It has an affinity timeout. */
uint32_t affinity_sweep_period_ms(const struct plan *plan);

/* Adds the next address. They are numbered from 0. Entries of other addresses stay as they are.
 *
 * PLAN is borrowed; NULL: all entries end. The decision sets the flags in BUSY_BACKENDS
 * (nat_keeps_flow()) of the drained backends that had an entry, so that a drain ends only after those. */
void affinity_sweep_add_address(struct affinity_sweep *sweep, const struct ip *address,
                                const struct plan *plan, bool *busy_backends);

/* FLOW goes on, and belongs to the address with NUMBER. */
void affinity_sweep_add_flow(struct affinity_sweep *sweep, size_t number, const struct flow *flow);

/* Leaves the entries of an address as they are, because its service is outdated. */
void affinity_sweep_skip(struct affinity_sweep *sweep, size_t number);

/* Sets the actions of the entries, appends the missing ones, and fills FULL. ERROR_NO_MEMORY, also for
 * the calls above. */
MUST_CHECK int affinity_sweep_decide(struct affinity_sweep *sweep, struct error *error);

#endif
