/* port_shares.h - what shares.c keeps of one port, and passes to the port's balancing method. */
#ifndef LBSTATE_TRAFFIC_PORT_SHARES_H
#define LBSTATE_TRAFFIC_PORT_SHARES_H

#include "traffic/balance/shares.h"

enum phase {
    PHASE_FULL,   /* The target has its whole weight. */
    PHASE_OUT,    /* It is down or new. A slow start begins when it gets clients. */
    PHASE_RISING, /* Its slow start runs. */
};

struct target_share {
    struct ip address; /* These three find the target in the next version of the service. */
    uint16_t port;
    bool is_backup;
    enum phase phase;
    uint64_t start_ms;            /* Of PHASE_RISING. */
    struct target_count count;    /* At the last reading. */
    struct target_count previous; /* At the reading before that. */
    double speed;                 /* Its base share, divided by FAIR. */
    double n_while_empty; /* Its new connections since a reading at which it wasn't empty. */

    /* The results of shares_set_weights(). Each adds up to 1, and is 0 for a target without new clients. */
    double fair; /* By the weights and the slow starts. */
    double share;
};

struct port_load {
    bool has_reading;
    bool is_corrected; /* It has had open connections. */
    bool is_long_lived;
    uint64_t read_ms;
    uint64_t period_ms;
    double arrivals_per_ms;
    double burst;     /* The most arrivals between two recent readings. */
    double n_missing; /* The connections that a long-lived port has lost, and not replaced yet. */
    double n_events_left; /* Until it needs a reading. */
};

struct port_shares {
    uint32_t key; /* Its protocol and first port, in the order of the service's ports. */
    struct port_load load;
    struct target_share *targets;
    size_t n_targets;
};

#endif
