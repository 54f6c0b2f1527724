/* flood.h - large writes, after which a node makes a snapshot and drops old entries of its log.
 *
 * The engine does that after 32 MiB. The clients' small writes would take several times the processor
 * time to get there. A flood ends early if a write isn't acknowledged: a damaged node may have left. */
#ifndef LBSTATE_TEST_TORTURE_FLOOD_H
#define LBSTATE_TEST_TORTURE_FLOOD_H

#include "test/torture/nodes.h"

/* Writes through node K until it has a new snapshot, and its log begins after entry DROPPED. */
void flood_run(struct nodes *nodes, unsigned k, uint64_t dropped);

#endif
