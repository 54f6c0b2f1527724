/* usage_counts.h - counts what each tenant has of something that all share, and says how much it may have.
 *
 * To lbtrafficd a *tenant* is a network with traffic.targets in a project with restricted=true. A restricted
 * client can change neither key, and can name no target without the first one. A tenant's number is a hash of
 * the network's names, and is never 0. No I/O. */
#ifndef LBSTATE_TRAFFIC_USAGE_COUNTS_H
#define LBSTATE_TRAFFIC_USAGE_COUNTS_H

#include "base/hash_table.h"

#include <stdbool.h>

#define USAGE_COUNTS_QUOTAS 16

struct usage_counts_item {
    uint64_t key;
    size_t n; /* At least 1. */

    struct hash_entry entry; /* Private. */
};

/* A zeroed one is empty. */
struct usage_counts {
    struct hash_table table; /* Read-only: N_ENTRIES is the number of keys. */
};

/* Leaves USAGE_COUNTS empty. */
void usage_counts_close(struct usage_counts *usage_counts);

/* Without memory the process ends (base/xalloc.h). */
void usage_counts_add(struct usage_counts *usage_counts, uint64_t key, size_t n);

/* The count of KEY must be at least 1. */
void usage_counts_remove_one(struct usage_counts *usage_counts, uint64_t key);

size_t usage_counts_get(const struct usage_counts *usage_counts, uint64_t key);

/* Returns the count after COUNT, or the first one for NULL, in no order. NULL: there is none. */
const struct usage_counts_item *usage_counts_next(const struct usage_counts *usage_counts,
                                                  const struct usage_counts_item *count);

/* Returns how many of SIZE places a tenant may have, while all users together have N_USED: as many as are
 * free, but at least one of USAGE_COUNTS_QUOTAS. So one tenant gets a half, two get a third each, and room is left. */
size_t usage_counts_bound(size_t size, size_t n_used);

#endif
