/* disk.h - the disk of each node. Term and vote are flushed at once. Entries, truncations and
 * snapshots are flushed later, in the order that the engine's own I/O guarantees. */
#ifndef LBSTATE_TEST_SIMULATION_DISK_H
#define LBSTATE_TEST_SIMULATION_DISK_H

#include "test/simulation/entry.h"
#include "test/simulation/world.h"

/* Gives NODE a new disk of a random speed. FIRST is its only entry; NULL: it is empty. */
void disk_format(const struct node *node, const struct entry *first);

/* Sets the functions of IO that use the disk. */
void disk_attach(struct raft_io *io);

/* Drops the unflushed writes of NODE from a random point on. */
void disk_crash(const struct node *node);

/* Further writes of NODE aren't flushed for MS. */
void disk_stall(const struct node *node, unsigned ms);

/* True: NODE has flushed ENTRY at INDEX, or a snapshot that includes INDEX. */
bool disk_has(const struct node *node, raft_index index, const struct entry *entry);

/* Returns the index of the last entry that NODE has flushed, alone or in a snapshot. */
raft_index disk_last_index(const struct node *node);

#endif
