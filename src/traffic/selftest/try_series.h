/* try_series.h - several tries of one port at once. On the loop. */
#ifndef LBSTATE_TRAFFIC_TRY_SERIES_H
#define LBSTATE_TRAFFIC_TRY_SERIES_H

#include "traffic/selftest/try_plan.h"
#include "traffic/selftest/try_ways.h"

#define TRY_SERIES_MAX 16

struct try_tally {
    unsigned n_tries;
    unsigned n_answered;
    unsigned n_silent;
    unsigned n_failed;
    /* That of a failed try, or else of one that wasn't answered. One with a sender comes first. */
    struct try_result result;
    struct ip router; /* Which that try has taken, as in struct try_way. */
    /* All tries were silent, but one through this gateway was answered. So the way of routed clients
     * works, as with a stateful router that must see both directions. The family 0: that isn't so. */
    struct ip gateway;
    /* Behind BGP: only the tries from this address were silent, and their router passed one from another
     * address. So the way back to one link is broken. The family 0: that isn't so. */
    struct ip lost_source;
};

/* True: tries have failed, but the other way was answered. */
static inline bool try_tally_has_other_way(const struct try_tally *tally)
{
    return tally->gateway.family != 0 || tally->lost_source.family != 0;
}

/* Embedded in its owner, who zeroes it and sets the first three members. */
struct try_series {
    void *data;
    void (*done)(void *data); /* It may free the series, or start it again. */
    bool wants_other_way;     /* One further try takes try_ways_find_other_way(), if it can. */

    /* Read-only. */
    struct ip address;
    bool is_bgp;       /* The tries go to routers. */
    bool has_shortcut; /* See try_ways_have_shortcut(). */
    bool has_other_way;
    struct try_way suspected_way; /* Which the other way replaces. */
    struct try_tally tally;
    unsigned n_open;

    /* Private. */
    bool may_refuse;
    bool is_passed_on;   /* As in struct try_options. */
    bool expects_answer; /* In spite of a shortcut, at least one try must get some answer. */
    struct try_slot {
        struct try_series *series;
        struct trial *trial;
        struct try_way way;
        bool is_answered;
        bool is_silent;
    } slots[TRY_SERIES_MAX], other_way;
};

/* Begins N tries of PORT at VIP, with the turns from TURN on. SERIES must have none open. After an error
 * it has none, and DONE isn't called. ERROR_UNAVAILABLE: the node can't be a client now. The other errors
 * are those of tries_start(). */
MUST_CHECK int try_series_start(struct try_series *series, struct tries *tries,
                                const struct vip *vip, const struct try_port *port, unsigned n,
                                unsigned turn, struct error *error);

/* True: of the tries that took one router, some have failed and some were answered. */
bool try_series_is_split(const struct try_series *series);

/* Ends the open tries, if there are any. DONE isn't called. */
void try_series_cancel(struct try_series *series);

#endif
