/* trial_pace.h - how often a node sends trials. Trials reach the backends, which may limit the
 * connections of each source. So the health check's interval bounds them: all nodes together send a
 * port one regular trial in each interval, and the trials after a failure back off. Pure functions. */
#ifndef LBSTATE_TRAFFIC_TRIAL_PACE_H
#define LBSTATE_TRAFFIC_TRIAL_PACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The longest pause between the trials of a failing port. With a longer one, an error would outlast
 * the repair by too much. */
#define TRIAL_PACE_RETRY_MAX_MS 60000

/* What bounds the trials of one port. */
struct trial_pace {
    uint32_t interval_ms; /* The interval of the port's health check. 0: it has no check. */
    size_t n_nodes;       /* The nodes that this node hears on a link, and itself. At least 1. */
    bool is_bgp;
};

/* Returns the time between two regular trials of one node. */
uint64_t trial_pace_pause_ms(struct trial_pace pace);

/* Returns the pause after a failure that has followed N_EARLIER others without a pass. It begins at
 * half the interval, and doubles up to trial_pace_pause_ms() or TRIAL_PACE_RETRY_MAX_MS. */
uint64_t trial_pace_retry_ms(struct trial_pace pace, unsigned n_earlier);

/* Returns how many of N_WANTED trials a series may send at once. */
unsigned trial_pace_limit_series(struct trial_pace pace, unsigned n_wanted);

/* True: a regular trial is due at NOW_MS, if the caller has last asked at ASKED_MS. 0: it never
 * has. The trials are due at fixed times, so the caller needn't remember each port's last one. */
bool trial_pace_is_due(struct trial_pace pace, uint64_t asked_ms, uint64_t now_ms);

#endif
