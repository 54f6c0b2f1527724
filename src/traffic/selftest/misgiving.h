/* misgiving.h - when failed tries of a port are a fault, when that has ended, and how it is worded.
 * Pure functions. */
#ifndef LBSTATE_TRAFFIC_MISGIVING_H
#define LBSTATE_TRAFFIC_MISGIVING_H

#include "traffic/selftest/try_series.h"

/* A series is so large that it meets one bad backend or path of three in 96 of 100 cases. */
#define MISGIVING_SERIES 8

enum misgiving {
    MISGIVING_NONE,    /* The port gets one try a round. */
    MISGIVING_RAISED,  /* A try has failed. It may have met lost packets, a move or an edit. */
    MISGIVING_TOTAL,   /* From here on it is a fault. All tries fail, */
    MISGIVING_PARTIAL, /* or some, */
    MISGIVING_FADING,  /* or none of the last series, which may be luck. */
};

static inline bool misgiving_is_fault(enum misgiving misgiving)
{
    return misgiving >= MISGIVING_TOTAL;
}

/* Beyond so many misgivings of a node, series are half as large, and no fault fades. Otherwise the last
 * fault would outlast its repair by most of a minute. */
#define MISGIVINGS_CROWDED 50

/* Returns how many tries the next series needs. */
unsigned misgiving_count_tries(enum misgiving misgiving, size_t n_misgivings);

/* Returns what follows from a series. */
enum misgiving misgiving_advance(enum misgiving misgiving, const struct try_tally *tally);

/* Writes what a client meets, such as "they are refused". TALLY has a failed try. */
void misgiving_describe(const struct try_tally *tally, char *out, size_t size);

/* Returns the next step after TALLY, for a record without a known cause. SERVICE is NULL for a floating
 * address. */
const char *misgiving_advise(const struct try_tally *tally, const struct service *service);

#endif
