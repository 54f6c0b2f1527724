/* usage_counts.h - counts each tenant's use of a shared resource, and computes its quota. No I/O.
 *
 * To lbtrafficd a *tenant* is a network with traffic.targets in a project with restricted=true. A
 * restricted client can change neither key, and can't name targets without traffic.targets. A
 * tenant's number is a hash of the network's names, and is never 0. */
#ifndef LBSTATE_TRAFFIC_USAGE_COUNTS_H
#define LBSTATE_TRAFFIC_USAGE_COUNTS_H

#include "base/hash_table.h"

#include <stdbool.h>

#define USAGE_COUNTS_QUOTAS 16

struct usage_counts_item {
    uint64_t key;
    size_t n; /* The count; at least 1. */

    struct hash_entry entry;
};

/* A map from a key, such as a tenant's number, to a count. A zeroed struct is empty. */
struct usage_counts {
    struct hash_table table; /* Read-only: a struct usage_counts_item for each key. */
};

/* Frees all counts, and leaves USAGE_COUNTS empty and usable. */
void usage_counts_close(struct usage_counts *usage_counts);

/* Adds N to the count of KEY. Without memory the process ends (base/xalloc.h). */
void usage_counts_add(struct usage_counts *usage_counts, uint64_t key, size_t n);

/* Subtracts 1 from the count of KEY, which must be at least 1. */
void usage_counts_remove_one(struct usage_counts *usage_counts, uint64_t key);

size_t usage_counts_get(const struct usage_counts *usage_counts, uint64_t key);

/* Returns a tenant's quota in a table with N_USED of SIZE entries: the number of free entries, but
 * at least SIZE / USAGE_COUNTS_QUOTAS. So one tenant can fill half the table, two a third each. */
size_t usage_counts_bound(size_t size, size_t n_used);

#endif
