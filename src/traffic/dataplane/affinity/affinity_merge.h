/* affinity_merge.h - decides how the affinity table changes when addresses come from another node,
 * or go there. Pure functions. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_MERGE_H
#define LBSTATE_TRAFFIC_AFFINITY_MERGE_H

#include "traffic/dataplane/affinity/affinity_sweep.h"

enum affinity_role {
    AFFINITY_HELD,   /* The kernel's entries stay. A copy is added only for an unknown client. */
    AFFINITY_COMING, /* The kernel's entries are outdated, so copies replace them. */
    AFFINITY_GONE,   /* The kernel's entries are deleted, and no copy is added. */
};

struct affinity_address {
    struct ip ip;
    uint32_t key;    /* Its direct_key_address(). */
    uint64_t tenant; /* 0: none. */
    enum affinity_role role;
};

/* ADDRESSES has a struct affinity_address for each listen address. The other two functions need it
 * sorted. */
void affinity_merge_sort(struct buffer *addresses);

/* Returns the listen address of ENTRY, or NULL. */
const struct affinity_address *affinity_merge_find(const struct buffer *addresses,
                                                   const struct affinity_entry *entry);

/* ENTRIES has the kernel's entries, and COPIES those of other nodes; both are sorted here. Sets the
 * actions of ENTRIES, and appends the copies to add, within the quotas of affinity_sweep.h. Of two
 * copies for a client, the one that expires later counts. ERROR_NO_MEMORY. */
MUST_CHECK int affinity_merge(const struct buffer *addresses, size_t table_size,
                              struct buffer *copies, struct buffer *entries, struct error *error);

#endif
