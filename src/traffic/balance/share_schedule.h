/* share_schedule.h - when the connections are read, and when the weights change. Pure functions.
 *
 * A round may read the connections, and then loads the changed weights. Readings take at most a twentieth of
 * a core, and loads about a thirtieth.
 *
 * A connection pool can replace its connections between two rounds. So a *burst* of opened or closed connections
 * begins the next round early. Times are monotonic. */
#ifndef LBSTATE_TRAFFIC_SHARE_SCHEDULE_H
#define LBSTATE_TRAFFIC_SHARE_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SHARE_PERIOD_MS 250 /* The shortest time between two rounds, without a burst. */

/* nft and iptables begin to read the rules anew after each change of any table. So the changes pause after
 * SHARE_BUSY_MS, or a long listing would never end. */
#define SHARE_BUSY_MS  30000
#define SHARE_PAUSE_MS 3000

/* Zeroed at first. */
struct share_schedule {
    uint64_t
        next_reading_ms; /* Read-only. An earlier round has no reading, unless a burst begins it. */

    /* Private. */
    uint64_t load_rest_ms;  /* For the last round's load. */
    uint64_t busy_since_ms; /* The first change after a pause, */
    uint64_t idle_from_ms;  /* and when the time since the last change will count as one. */
};

/* A reading has taken COST_MS of CPU time. Returns the expected time until the next one, in ms. */
uint64_t share_schedule_note_reading(struct share_schedule *schedule, uint64_t cost_ms,
                                     uint64_t now_ms);

/* A round has changed services that have N_SLOTS in all. Returns the time until the next one, in ms. */
uint64_t share_schedule_end_round(struct share_schedule *schedule, size_t n_slots, uint64_t now_ms);

/* Call it after share_schedule_end_round(). True: a burst may begin the next round. */
bool share_schedule_allows_burst(const struct share_schedule *schedule, uint64_t now_ms);

#endif
