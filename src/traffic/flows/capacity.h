/* capacity.h - when the status warns that something is running out: the source ports for a target, or
 * the table of flows (doc/reference/limits.md). Pure functions.
 *
 * The growth is measured, so no rule needs to know how long a flow lasts. */
#ifndef LBSTATE_TRAFFIC_CAPACITY_H
#define LBSTATE_TRAFFIC_CAPACITY_H

#include <stdbool.h>
#include <stdint.h>

struct capacity_sample {
    uint64_t limit; /* 0: there is none. */
    uint64_t n_used;
    uint64_t rate;   /* New connections a second. */
    uint64_t growth; /* Of N_USED, in a second. */
};

/* A zeroed one doesn't warn. */
struct capacity {
    bool warns;
    /* The figures for the warning. They are rounded, and follow only large changes, because each new
     * text is logged and sent. */
    uint64_t n_used;
    uint64_t rate;

    /* Private. */
    uint64_t near_ms; /* Of the last sample that has justified the warning. */
    uint64_t shown_ms;
};

void capacity_add_sample(struct capacity *capacity, const struct capacity_sample *sample,
                         uint64_t now_ms);

/* N_NEW connections have changed the number of lasting flows from N_BEFORE to N_AFTER. Returns the growth
 * in a second if further ones come at RATE. */
uint64_t capacity_estimate_growth(uint64_t n_before, uint64_t n_after, uint64_t n_new,
                                  uint64_t rate);

/* N_USED of LIMIT were counted, and N_NEW connections have come since. True: they may have taken so much
 * of the rest that it is time to count again. */
bool capacity_needs_count(uint64_t limit, uint64_t n_used, uint64_t n_new);

#endif
