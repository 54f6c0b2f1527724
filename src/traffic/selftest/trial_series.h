/* trial_series.h - runs a *series*: several trials of one port at once. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TRIAL_SERIES_H
#define LBSTATE_TRAFFIC_TRIAL_SERIES_H

#include "traffic/selftest/trial_plan.h"
#include "traffic/selftest/trial_ways.h"

#define TRIAL_SERIES_MAX 16

struct trial_tally {
    unsigned n_trials;
    unsigned n_answered;
    unsigned n_silent;
    unsigned n_failed;
    /* The result of one trial that wasn't answered. A failed trial is preferred, and among those
     * one that got a packet, such as a reset. */
    struct trial_result result;
    struct ip router; /* The router through which RESULT's trial went; zeroed if it used none. */
    /* The default gateway, if no trial sent straight to the holder got an answer, but one through
     * the gateway did, as with a stateful router. Routed clients then work. Else zeroed. */
    struct ip gateway;
    /* Behind BGP: this node's source address whose trials all timed out, while the same router
     * passed one from another source. The route back to this address is broken. Else zeroed. */
    struct ip lost_source;
};

/* True if trials have failed, but the extra trial on another way was answered. */
static inline bool trial_tally_has_other_way(const struct trial_tally *tally)
{
    return tally->gateway.family != 0 || tally->lost_source.family != 0;
}

/* The caller owns this struct, zeroes it, and sets the first three members. */
struct trial_series {
    void *data;
    void (*done)(void *data); /* May free the series, or start it again. */
    bool wants_other_way; /* Asks for an extra trial on the way of trial_ways_find_other_way(). */

    /* Read-only. */
    struct ip address;
    bool is_bgp;       /* The address is behind BGP, so trials go to routers. */
    bool has_shortcut; /* A backend may answer trials directly, and not through the holder. */
    bool has_other_way;
    struct trial_way suspected_way; /* Leads through the router that last failed a trial, if any. */
    struct trial_tally tally;
    unsigned n_open;

    /* Private. */
    bool may_refuse;
    bool is_passed_on; /* A trial that a router sends back goes on to a backend. */
    /* A timeout of all trials fails, even if a backend may bypass the holder. */
    bool expects_answer;
    struct trial_slot {
        struct trial_series *series;
        struct trial *trial;
        struct trial_way way;
        bool is_answered;
        bool is_silent;
    } slots[TRIAL_SERIES_MAX], other_way;
};

/* Starts N trials of PORT at VIP. TURN is a counter that rotates the source ports and routers: the
 * trials use TURN, TURN + 1 and so on. SERIES must have no open trial. After an error it has none,
 * and DONE isn't called. ERROR_UNAVAILABLE: the node can't be a client now. Other errors are those
 * of trials_start(). */
MUST_CHECK int trial_series_start(struct trial_series *series, struct trials *trials,
                                  const struct vip *vip, const struct trial_port *port, unsigned n,
                                  unsigned turn, struct error *error);

/* True if, among the trials through one router, some have failed and some were answered. */
bool trial_series_is_split(const struct trial_series *series);

/* Ends the open trials, if there are any. DONE isn't called. */
void trial_series_cancel(struct trial_series *series);

#endif
