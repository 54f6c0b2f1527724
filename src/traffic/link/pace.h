/* pace.h - limits the rate of ARP frames. Switches that inspect ARP shut a port that sends more
 * than 15 a second. claims.c has one limit, and the other modules share one, so neither starves.
 *
 * What a client waits for is exempt: answers, the first probe of a new address, the first public
 * ping to a holder that has never answered, and the first announcement of a new or moved address.
 * So is one late probe a second in conflicts.c. gateways.c has a limit of its own.
 * Neighbour discovery isn't paced. */
#ifndef LBSTATE_TRAFFIC_PACE_H
#define LBSTATE_TRAFFIC_PACE_H

#include <stdint.h>

#define PACE_GAP_US      UINT64_C(250000)
#define PACE_DEBT_MAX_US UINT64_C(1500000)

/* One rate limit. A zeroed struct allows a frame at once. */
struct pace {
    uint64_t free_us; /* When a full burst is allowed again. Each frame adds PACE_GAP_US. */
};

/* Returns the earliest time of the next frame, if BURST frames may be sent at once. */
static inline uint64_t pace_due_us(const struct pace *pace, unsigned burst)
{
    uint64_t ahead_us = (burst - 1) * PACE_GAP_US;

    return pace->free_us > ahead_us ? pace->free_us - ahead_us : 0;
}

/* Counts a frame that was sent, even if it was sent before pace_due_us(). */
static inline void pace_count(struct pace *pace, uint64_t now_us)
{
    pace->free_us = (pace->free_us > now_us ? pace->free_us : now_us) + PACE_GAP_US;
    if (pace->free_us > now_us + PACE_DEBT_MAX_US) {
        pace->free_us = now_us + PACE_DEBT_MAX_US;
    }
}

#endif
