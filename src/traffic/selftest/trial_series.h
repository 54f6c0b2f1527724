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
    /* The result of a failed trial, or else of an unanswered one; preferably with a sender. */
    struct trial_result result;
    struct ip router; /* The router that RESULT's trial has taken, as in struct trial_way. */
    /* Set if all trials were silent, but one through this gateway was answered. The path of routed
     * clients then works, as with a stateful router that must see both directions. Else zeroed. */
    struct ip gateway;
    /* Behind BGP: set if only the trials from this address were silent, while their router passed
     * one from another address. The return path to one link is then broken. Else zeroed. */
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
    bool has_shortcut; /* The result of trial_ways_have_shortcut(). */
    bool has_other_way;
    struct trial_way suspected_way; /* The way of which the extra trial takes a variant. */
    struct trial_tally tally;
    unsigned n_open;

    /* Private. */
    bool may_refuse;
    bool is_passed_on;   /* As in struct trial_options. */
    bool expects_answer; /* Even with HAS_SHORTCUT, at least one trial must get some answer. */
    struct trial_slot {
        struct trial_series *series;
        struct trial *trial;
        struct trial_way way;
        bool is_answered;
        bool is_silent;
    } slots[TRIAL_SERIES_MAX], other_way;
};

/* Starts N trials of PORT at VIP, with TURN, TURN + 1, ... (struct trial_options). SERIES must have
 * no open trial. After an error it has none, and DONE isn't called. ERROR_UNAVAILABLE: the node
 * can't be a client now. Other errors are those of trials_start(). */
MUST_CHECK int trial_series_start(struct trial_series *series, struct trials *trials,
                                  const struct vip *vip, const struct trial_port *port, unsigned n,
                                  unsigned turn, struct error *error);

/* True if, among the trials through one router, some have failed and some were answered. */
bool trial_series_is_split(const struct trial_series *series);

/* Ends the open trials, if there are any. DONE isn't called. */
void trial_series_cancel(struct trial_series *series);

#endif
