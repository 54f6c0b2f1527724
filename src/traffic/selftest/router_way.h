/* router_way.h - whether the default gateway brings packets for one listen address to its holder. Many routers
 * send nothing back to the link that it came from, so only a way that has worked can be broken. Pure functions. */
#ifndef LBSTATE_TRAFFIC_ROUTER_WAY_H
#define LBSTATE_TRAFFIC_ROUTER_WAY_H

#include <stdbool.h>
#include <stdint.h>

enum router_state {
    ROUTER_UNPROVEN, /* No trial has passed. */
    ROUTER_EXCUSED,  /* Routed clients have come while trials failed, and none has passed since. */
    ROUTER_PASSES,   /* For this node, or by a report for an earlier holder. */
    ROUTER_SUSPECT,  /* One trial of the holder has failed since, */
    ROUTER_FAILS,    /* or several in a row. That is a fault. */
};

enum router_event {
    ROUTER_TRIAL_PASSED,
    ROUTER_TRIAL_FAILED,
    ROUTER_CLIENT_SERVED, /* A routed one, while trials fail. So the router singles this node out. */
    ROUTER_TRIALS_VOID,   /* This node has lost the address, or the router itself is silent. */
    ROUTER_REPORTED,      /* This node holds the address, and a report counts (router_reports.h). */
};

/* A zeroed one has had no trial. */
struct router_way {
    uint8_t state;     /* An enum router_state. */
    uint8_t n_refuted; /* The failed trials before ROUTER_PASSES, up to a limit. */
};

struct router_way router_way_advance(struct router_way way, enum router_event event);

/* True: the way gets a trial in the round with that number. A router may log what it drops, so an unproven way
 * gets ever fewer. */
bool router_way_is_due(struct router_way way, bool is_holder, unsigned round);

#endif
