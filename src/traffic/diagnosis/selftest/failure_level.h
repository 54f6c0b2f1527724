/* failure_level.h - decides when a port's failed trials are a fault and when that fault has ended,
 * and words the fault. Pure functions. */
#ifndef LBSTATE_TRAFFIC_FAILURE_LEVEL_H
#define LBSTATE_TRAFFIC_FAILURE_LEVEL_H

#include "traffic/diagnosis/selftest/trial_series.h"

/* The trials in a series. If one backend of three is bad, 96% of series hit it: 1 - (2/3)^8. */
#define TRIALS_PER_SERIES 8

enum failure_level {
    FAILURE_LEVEL_NONE,    /* The port works, so it gets single trials and no series. */
    FAILURE_LEVEL_RAISED,  /* One trial has failed, maybe by packet loss, a move or an edit. */
    FAILURE_LEVEL_TOTAL,   /* All trials fail. This and the later levels are faults. */
    FAILURE_LEVEL_PARTIAL, /* Some trials fail. */
    FAILURE_LEVEL_FADING,  /* Still a fault: the last series had no failure, but maybe by luck. */
};

static inline bool failure_level_is_fault(enum failure_level failure_level)
{
    return failure_level >= FAILURE_LEVEL_TOTAL;
}

/* With more failing ports than this on a node, a series has half the trials, and one good series
 * ends a fault. Otherwise the last port's finding would outlast the repair by most of a minute. */
#define MANY_FAILING_PORTS 50

unsigned failure_level_count_trials(enum failure_level failure_level, size_t n_failing_ports);

enum failure_level failure_level_advance(enum failure_level failure_level,
                                         const struct trial_tally *tally);

/* Writes what clients experience, such as "they are refused". TALLY must have a failed trial. */
void failure_level_describe(const struct trial_tally *tally, char *out, size_t size);

/* Returns the operator's next step for failures without a known cause. SERVICE is NULL for a
 * floating address. */
const char *failure_level_advise(const struct trial_tally *tally, const struct service *service);

#endif
