/* share_schedule.h - when the open connections are read, and when the adapted weights change. Pure
 * functions. Times are monotonic.
 *
 * A *round* may read the connections, and then loads the changed weights into the kernel. Readings
 * take at most a twentieth of a core, and loads about a thirtieth. A client's connection pool can
 * reconnect between two rounds, so a *burst* of opened or closed connections starts a round
 * early. */
#ifndef LBSTATE_TRAFFIC_SHARE_SCHEDULE_H
#define LBSTATE_TRAFFIC_SHARE_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SHARE_PERIOD_MS 250 /* The shortest time between two rounds, without a burst. */

/* After SHARE_BUSY_MS of changing weights, the changes pause for SHARE_PAUSE_MS. Without a pause, a
 * long `nft list` or `iptables -L` would never end, as each change of any table restarts it. */
#define SHARE_BUSY_MS  30000
#define SHARE_PAUSE_MS 3000

struct share_schedule {
    uint64_t next_reading_ms; /* Read-only. Before this time, only a burst causes a reading. */

    /* Private. */
    uint64_t load_rest_ms;  /* The least wait after loading new weights, to limit the CPU use. */
    uint64_t busy_since_ms; /* When the weights first changed after the last pause. */
    uint64_t idle_from_ms;  /* If no weight changes until this time, that counts as a pause. */
};

/* Delays the next reading in proportion to COST_MS, the CPU time that the last one took. Returns
 * the expected ms until the next reading. */
uint64_t share_schedule_note_reading(struct share_schedule *schedule, uint64_t cost_ms,
                                     uint64_t now_ms);

/* Returns the ms until the next round. N_SLOTS: the slots of the services that this one changed. */
uint64_t share_schedule_end_round(struct share_schedule *schedule, size_t n_slots, uint64_t now_ms);

/* Call it after share_schedule_end_round(). True: a burst may begin the next round. */
bool share_schedule_allows_burst(const struct share_schedule *schedule, uint64_t now_ms);

#endif
