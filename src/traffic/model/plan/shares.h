/* shares.h - adapts the weights of one service's targets: a slow start lowers a weight, and the
 * port's balancing method may correct it (methods.h). A target's *share* is its part of the new
 * connections. Pure functions. Times are monotonic. */
#ifndef LBSTATE_TRAFFIC_SHARES_H
#define LBSTATE_TRAFFIC_SHARES_H

#include "traffic/model/plan/plan.h"

struct shares;

struct target_count {
    uint64_t n_open;
    uint64_t n_total; /* All connections opened so far. The counter may restart at 0. */
};

struct shares_reading {
    uint64_t time_ms;
    uint64_t period_ms; /* The expected time until the next reading. */
    const void *data;
    struct target_count (*count)(const void *data, const struct service *service,
                                 const struct service_port *port, const struct target *target);
};

/* Returns the state of the slow starts and corrections for PLAN, or NULL if it needs none. Frees
 * the old state BEFORE. If that is NULL, the usable targets begin with their whole weights. Call it
 * for each new PLAN, and after each change of IS_HELD or IS_TOO_SLOW (struct health). The result
 * borrows the plan's service until the next call. Nodes that don't hold the address call it, too,
 * so that a slow start continues after the address has moved. */
struct shares *shares_follow(struct shares *before, const struct plan *plan,
                             const bool *is_too_slow, bool is_held, uint64_t now_ms);

void shares_free(struct shares *shares);

/* True: the address is held, and a port's method needs the open connections. */
bool shares_need_readings(const struct shares *shares);

/* True: a target is in its slow start, so the weights change with time. */
bool shares_are_rising(const struct shares *shares);

/* Passes a READING of the open connections to the ports' methods. The address must be held. */
void shares_observe(struct shares *shares, const struct shares_reading *reading);

/* Counts an opened or closed TCP connection of a *long-lived port*, which had many open connections
 * and hardly any new ones at the last reading. True: so many have changed that a reading is due. */
bool shares_note_event(struct shares *shares, uint16_t listen_port);

/* Sets the adapted weights and the long-lived ports in PLAN, which must have only one reference.
 * The weights are 0 if the address isn't held, and for a port with no slow start or correction. */
void shares_set_weights(struct shares *shares, struct plan *plan, uint64_t now_ms);

#endif
