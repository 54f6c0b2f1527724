/* trial_series.h - runs a *series*: several trials of one port at once. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TRIAL_SERIES_H
#define LBSTATE_TRAFFIC_TRIAL_SERIES_H

#include "traffic/diagnosis/selftest/trial_plan.h"
#include "traffic/diagnosis/selftest/trial_ways.h"

#define TRIAL_SERIES_MAX 16

struct trial_tally {
    unsigned n_trials;
    unsigned n_answered;
    unsigned n_silent;
    unsigned n_failed;
    /* The result of one unanswered trial, as an example for the finding. If possible it is of a
     * failed trial, and of one that got a packet such as a reset. */
    struct trial_result result;
    struct ip router; /* The router through which RESULT's trial went; zeroed if it used none. */
    /* Zeroed unless all trials sent straight to the holder timed out, while one through the default
     * gateway was answered. Then it is that gateway's address, and routed clients work. */
    struct ip gateway;
    /* Behind BGP: a source address of this node to which the route back is broken, or zeroed. Its
     * trials all timed out, while one from another source through the same router was answered. */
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
    /* The way of a trial that failed in the previous series, or else the first trial's way. */
    struct trial_way suspected_way;
    struct trial_tally tally;
    unsigned n_open;

    /* Private. */
    bool may_refuse;
    bool is_passed_on; /* See struct trial_options. */
    /* If all trials time out, they have failed, although HAS_SHORTCUT excuses single timeouts. */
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
