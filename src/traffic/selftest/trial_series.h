/* trial_series.h - several trials of one port at once. On the loop. */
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
    /* That of a failed trial, or else of one that wasn't answered. One with a sender comes first. */
    struct trial_result result;
    struct ip router; /* Which that trial has taken, as in struct trial_way. */
    /* All trials were silent, but one through this gateway was answered. So the way of routed clients
     * works, as with a stateful router that must see both directions. The family 0: that isn't so. */
    struct ip gateway;
    /* Behind BGP: only the trials from this address were silent, and their router passed one from another
     * address. So the way back to one link is broken. The family 0: that isn't so. */
    struct ip lost_source;
};

/* True: trials have failed, but the other way was answered. */
static inline bool trial_tally_has_other_way(const struct trial_tally *tally)
{
    return tally->gateway.family != 0 || tally->lost_source.family != 0;
}

/* Embedded in its owner, who zeroes it and sets the first three members. */
struct trial_series {
    void *data;
    void (*done)(void *data); /* It may free the series, or start it again. */
    bool wants_other_way;     /* One further trial takes trial_ways_find_other_way(), if it can. */

    /* Read-only. */
    struct ip address;
    bool is_bgp;       /* The trials go to routers. */
    bool has_shortcut; /* See trial_ways_have_shortcut(). */
    bool has_other_way;
    struct trial_way suspected_way; /* Which the other way replaces. */
    struct trial_tally tally;
    unsigned n_open;

    /* Private. */
    bool may_refuse;
    bool is_passed_on;   /* As in struct trial_options. */
    bool expects_answer; /* In spite of a shortcut, at least one trial must get some answer. */
    struct trial_slot {
        struct trial_series *series;
        struct trial *trial;
        struct trial_way way;
        bool is_answered;
        bool is_silent;
    } slots[TRIAL_SERIES_MAX], other_way;
};

/* Begins N trials of PORT at VIP, with the turns from TURN on. SERIES must have none open. After an error
 * it has none, and DONE isn't called. ERROR_UNAVAILABLE: the node can't be a client now. The other errors
 * are those of trials_start(). */
MUST_CHECK int trial_series_start(struct trial_series *series, struct trials *trials,
                                  const struct vip *vip, const struct trial_port *port, unsigned n,
                                  unsigned turn, struct error *error);

/* True: of the trials that took one router, some have failed and some were answered. */
bool trial_series_is_split(const struct trial_series *series);

/* Ends the open trials, if there are any. DONE isn't called. */
void trial_series_cancel(struct trial_series *series);

#endif
