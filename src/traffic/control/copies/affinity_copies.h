/* affinity_copies.h - publishes the entries of the kernel's affinity table, and inserts those of
 * other nodes. It also deletes the entries of an address that has left, because the sweeper could do
 * so before the last reading. All functions run on the loop.
 *
 * The work for a move is done in numbered *jobs*, from 1, which end in their order. Without memory
 * for its queues the process ends (base/xalloc.h). */
#ifndef LBSTATE_TRAFFIC_AFFINITY_COPIES_H
#define LBSTATE_TRAFFIC_AFFINITY_COPIES_H

#include "traffic/dataplane/lasting/lasting_table.h"

struct affinity_copies;
struct flow_reader;
struct loader;
struct vip;
struct vips;

/* All arguments are borrowed. The entries are published in TABLE. */
struct affinity_copies *affinity_copies_new(struct vips *vips, struct lasting_table *table,
                                            struct flow_reader *reader, struct loader *loader);

/* Call it after the reader has closed, and the loop has ended. */
void affinity_copies_free(struct affinity_copies *affinity);

/* Call it while VIP has an affinity timeout, and its flows are followed. Its entries are then read
 * regularly. */
void affinity_copies_follow(struct affinity_copies *affinity, struct vip *vip);

/* Call it when the flows of VIP are followed no more. Deletes its entries from the kernel, unless the
 * address is back by then. */
void affinity_copies_cease(struct affinity_copies *affinity, struct vip *vip);

/* Queues the insertion of RECORD, an entry of another node. Returns the number of the job. */
uint64_t affinity_copies_insert(struct affinity_copies *affinity, const struct flow_record *record);

/* Publishes the kernel's entries at once. Returns the number of the job. */
uint64_t affinity_copies_flush(struct affinity_copies *affinity);

/* True: the job with NUMBER has ended, even if it has failed. Always true for 0. */
bool affinity_copies_are_done(const struct affinity_copies *affinity, uint64_t number);

#endif
