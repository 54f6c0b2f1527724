/* slots.h - spreads the usable targets of a port over slots, by their weights. Pure functions.
 *
 * The kernel picks a slot for each connection. A rule has a constant modulus, so there is a fixed
 * list of pickers, and all ports share their chains. */
#ifndef LBSTATE_TRAFFIC_SLOTS_H
#define LBSTATE_TRAFFIC_SLOTS_H

#include "traffic/catalog/service.h"

#define SLOTS_MAX 16384

/* Pickers are numbered from 1. */
#define PICKER_NONE   0
#define PICKER_SINGLE 1 /* It has one slot. */
#define PICKER_LAST   53

struct picker {
    uint32_t n_slots;
    bool is_by_client; /* A hash of the client's address picks the slot; else a random number. */
};

struct picker picker_get(unsigned number);

/* Below, PORT is a result of service_port_in_use(). A diverted target doesn't count as usable. */

/* Returns the number of the picker for PORT, with at most MAX_SLOTS slots. MAX_SLOTS is at least
 * four for each target. PICKER_NONE: no target is usable. */
unsigned slots_choose_picker(const struct service *service, const struct service_port *port,
                             size_t max_slots);

/* Writes the index of a usable target for each slot of the chosen PICKER.
 *
 * At random, each usable target gets a slot, and its share of the others. affinity.h says what holds
 * by client. */
void slots_fill(const struct service *service, const struct service_port *port,
                struct picker picker, uint32_t *out_targets);

#endif
