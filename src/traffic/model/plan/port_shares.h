/* port_shares.h - the state that shares.c keeps for a port, and passes to its balancing method. */
#ifndef LBSTATE_TRAFFIC_PORT_SHARES_H
#define LBSTATE_TRAFFIC_PORT_SHARES_H

#include "traffic/model/plan/shares.h"

enum phase {
    PHASE_FULL,   /* The target has its whole weight. */
    PHASE_OUT,    /* The target is down or new. Its slow start begins when it gets clients. */
    PHASE_RISING, /* The target is in its slow start. */
};

struct target_share {
    struct ip address; /* ADDRESS, PORT and IS_BACKUP identify the target across edits. */
    uint16_t port;
    bool is_backup;
    enum phase phase;
    uint64_t start_ms;            /* When PHASE_RISING began. */
    struct target_count count;    /* The connections at the last reading. */
    struct target_count previous; /* The connections at the reading before the last. */
    double speed; /* The base share divided by the share by weight: above 1 for a fast target. */
    double n_while_empty; /* The target's new connections since it last had more than a few open. */

    /* Set by shares_set_weights(). FAIR and SHARE each sum to 1 over the port's targets, and are 0
     * for a target that gets no new clients. */
    double fair; /* The share by weights and slow starts alone. */
    double share;
};

struct port_load {
    bool has_reading;
    bool is_corrected; /* Least connections is in effect: a reading has found open connections. */
    bool is_long_lived;
    uint64_t read_ms;
    uint64_t period_ms;
    double arrivals_per_ms;
    double burst;         /* The most new connections between two recent readings. */
    double n_missing;     /* Connections that a long-lived port has lost and not yet regained. */
    double n_events_left; /* After so many more opens and closes, a reading is due at once. */
};

struct port_shares {
    uint32_t key; /* The protocol and the first port. Keys ascend like the service's ports. */
    struct port_load load;
    struct target_share *targets;
    size_t n_targets;
};

#endif
