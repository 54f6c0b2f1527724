/* router_way.h - the state machine for whether the default gateway delivers one listen address's
 * packets to its holder. Many routers never send a packet back to the link that it came from, so
 * only a path that has worked before can count as broken. Pure functions. */
#ifndef LBSTATE_TRAFFIC_ROUTER_WAY_H
#define LBSTATE_TRAFFIC_ROUTER_WAY_H

#include <stdbool.h>
#include <stdint.h>

enum router_state {
    ROUTER_UNPROVEN, /* No trial has passed. */
    ROUTER_EXCUSED,  /* Trials fail, but routed clients were served, so it is no fault. */
    ROUTER_PASSES,   /* A trial has passed, from this node or from an earlier holder. */
    ROUTER_SUSPECT,  /* After a trial had passed, one trial of the holder has failed. */
    ROUTER_FAILS,    /* Several trials in a row have failed, which is a fault. */
};

enum router_event {
    ROUTER_TRIAL_PASSED,
    ROUTER_TRIAL_FAILED,
    ROUTER_CLIENT_SERVED, /* A routed client was served, so the router drops only the trials. */
    /* Forget the failed trials, because the router is dead or this node isn't the holder. */
    ROUTER_TRIALS_VOID,
    ROUTER_REPORTED, /* A report (router_reports.h) tells the holder that trials have passed. */
};

/* Starts zeroed, in the state ROUTER_UNPROVEN. */
struct router_way {
    uint8_t state;     /* An enum router_state. */
    uint8_t n_refuted; /* Failed trials while none passes, up to 8. Each halves the trial rate. */
};

struct router_way router_way_advance(struct router_way way, enum router_event event);

/* True if WAY gets a trial in ROUND. After a passed trial, only the holder sends further ones.
 * Before that, trials get rarer with each failure, because a router may log what it drops. */
bool router_way_is_due(struct router_way way, bool is_holder, unsigned round);

#endif
