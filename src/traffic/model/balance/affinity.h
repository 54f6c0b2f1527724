/* affinity.h - fills the slot table of a port on which a hash of the client's address picks the
 * slot. The result depends only on the record and the health, so all nodes agree. Pure functions.
 *
 * - Each target's share is within a fifth of what its weight asks for.
 * - When a target becomes unusable, only its own clients move.
 * - When a target is added or removed, few clients of other targets move.
 * - Ports with the same hosts send a client to the same host, whatever their target ports are. */
#ifndef LBSTATE_TRAFFIC_AFFINITY_H
#define LBSTATE_TRAFFIC_AFFINITY_H

#include "traffic/model/balance/spread.h"

/* Returns how many slots PORT should have. The number doesn't depend on the targets' states. */
size_t affinity_count_slots(const struct service_port *port);

/* Writes the index of a target for each slot. At least one target of SPREAD must take slots.
 * N_SLOTS is a power of two, at least the number of targets, and at most SLOTS_MAX. */
void affinity_fill(const struct spread *spread, uint32_t n_slots, uint32_t *out_targets);

#endif
