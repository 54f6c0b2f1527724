/* shares.h - the controller of least connections and slow start. It sets the adapted weights of one
 * service. Pure functions; test/unit/traffic/balance/test_shares_simulation.c runs them against simulated servers.
 *
 * The kernel chooses targets at random, and the open connections are known only at each reading. If the
 * emptiest target got all new connections, it would be the fullest one at the next reading. So this is a
 * proportional-integral controller. A target's share is the sum of
 *
 * - its base share, which follows the recent shares, and so learns how fast the target is;
 * - the connections that it lacks, divided by the *horizon*: the number of new connections over which
 *   the difference is made up. The horizon grows with the arrivals, which keeps the loop stable.
 *
 * A slow start lowers the weight from which both are derived. Times are monotonic. */
#ifndef LBSTATE_TRAFFIC_SHARES_H
#define LBSTATE_TRAFFIC_SHARES_H

#include "traffic/catalog/service.h"

struct shares;

struct target_count {
    uint64_t n_open;
    uint64_t n_total; /* Opened so far. It may begin anew. */
};

struct shares_reading {
    uint64_t time_ms;
    uint64_t period_ms; /* The expected time until the next one. */
    const void *data;
    struct target_count (*count)(const void *data, const struct service *service,
                                 const struct service_port *port, const struct target *target);
};

/* Call it for each new version of SERVICE, and after each change of its targets' health or of IS_HELD.
 * It frees BEFORE, and returns the new state; NULL if SERVICE needs none. If BEFORE is NULL, no slow start
 * begins. The result borrows SERVICE until the next call.
 *
 * A node that doesn't hold the address notes the slow starts, too, so that they go on after a move. */
struct shares *shares_follow(struct shares *before, struct service *service, bool is_held,
                             uint64_t now_ms);

/* SHARES may be NULL. */
void shares_free(struct shares *shares);

/* True: a port has least connections. */
bool shares_need_readings(const struct shares *shares);

/* True: a slow start runs, so the weights change with time. */
bool shares_are_rising(const struct shares *shares);

/* Takes the connections of a held service. */
void shares_observe(struct shares *shares, const struct shares_reading *reading);

/* A *long-lived port* is a port that had many open connections and hardly any new ones at the last reading.
 * Notes that a TCP connection of one has opened or closed. True: so many have that a reading is due. */
bool shares_note_event(struct shares *shares, uint16_t listen_port);

/* Sets the adapted weights, and marks the long-lived ports. True: that has changed the service. The weights are 0 if
 * the address isn't held, and for a port without a slow start that has needed no correction yet. */
bool shares_set_weights(struct shares *shares, uint64_t now_ms);

#endif
