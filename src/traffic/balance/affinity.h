/* affinity.h - gives the slots of a port to its targets, if the client's address picks the slot. Pure
 * functions. The result depends only on the record and the health, so all nodes agree.
 *
 * - Each target's share is within a fifth of what its weight asks for.
 * - A target that isn't usable moves only its own clients.
 * - A new or removed target moves few clients besides its own.
 * - Ports with the same hosts send a client to the same host, whatever their target ports are. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_H
#define LBSTATE_TRAFFIC_AFFINITY_H

#include "traffic/balance/slots.h"

/* Returns how many slots PORT should have. That doesn't depend on the targets' states. */
size_t affinity_count_slots(const struct service_port *port);

/* Writes the index of a usable target for each slot. SPREAD has one. N_SLOTS is a power of two, at
 * least the number of targets, and at most SLOTS_MAX. */
void affinity_fill(const struct spread *spread, uint32_t n_slots, uint32_t *out_targets);

#endif
