/* failure_level.h - when failed trials of a port are a fault, when that has ended, and how it is worded.
 * Pure functions. */
#ifndef LBSTATE_TRAFFIC_FAILURE_LEVEL_H
#define LBSTATE_TRAFFIC_FAILURE_LEVEL_H

#include "traffic/selftest/trial_series.h"

/* A series is so large that it meets one bad backend or path of three in 96 of 100 cases. */
#define TRIALS_PER_SERIES 8

enum failure_level {
    FAILURE_LEVEL_NONE,   /* The port gets one trial a round. */
    FAILURE_LEVEL_RAISED, /* A trial has failed. It may have met lost packets, a move or an edit. */
    FAILURE_LEVEL_TOTAL,  /* From here on it is a fault. All trials fail, */
    FAILURE_LEVEL_PARTIAL, /* or some, */
    FAILURE_LEVEL_FADING,  /* or none of the last series, which may be luck. */
};

static inline bool failure_level_is_fault(enum failure_level failure_level)
{
    return failure_level >= FAILURE_LEVEL_TOTAL;
}

/* Beyond so many failing ports of a node, series are half as large, and no fault fades. Otherwise the last
 * fault would outlast its repair by most of a minute. */
#define MANY_FAILING_PORTS 50

/* Returns how many trials the next series needs. */
unsigned failure_level_count_trials(enum failure_level failure_level, size_t n_failing_ports);

/* Returns what follows from a series. */
enum failure_level failure_level_advance(enum failure_level failure_level,
                                         const struct trial_tally *tally);

/* Writes what a client meets, such as "they are refused". TALLY has a failed trial. */
void failure_level_describe(const struct trial_tally *tally, char *out, size_t size);

/* Returns the next step after TALLY, for a record without a known cause. SERVICE is NULL for a floating
 * address. */
const char *failure_level_advise(const struct trial_tally *tally, const struct service *service);

#endif
