/* slots.h - fills the *slot table* of a port: each target gets slots in proportion to its weight,
 * and the kernel picks one slot for each new connection. Pure functions.
 *
 * A *picker* is the chain that picks the slot. An nftables rule has a constant modulus, so there is
 * a fixed list of pickers for different numbers of slots, which all ports share. */
#ifndef LBSTATE_TRAFFIC_SLOTS_H
#define LBSTATE_TRAFFIC_SLOTS_H

#include "traffic/model/balance/spread.h"

/* Pickers are numbered from 1. */
#define PICKER_NONE   0
#define PICKER_SINGLE 1 /* The picker for a table with one slot. */
#define PICKER_LAST   53

struct picker {
    uint32_t n_slots;
    bool is_by_client; /* A hash of the client's address picks the slot, not a random number. */
};

struct picker picker_get(unsigned number);

/* Returns the inputs for the main slot table of PORT. The result borrows PLAN. */
struct spread slots_spread(const struct plan *plan, const struct service_port *port);

/* Returns the number of the picker for SPREAD. PICKER_NONE: no target gets slots. */
unsigned slots_choose_picker(const struct spread *spread);

/* Writes a target for each slot of PICKER, as an index into the port of SPREAD.
 *
 * With a random picker, each target gets at least one slot, and otherwise slots by its weight.
 * affinity.h has the guarantees for a picker by client. */
void slots_fill(const struct spread *spread, struct picker picker, uint32_t *out_targets);

#endif
