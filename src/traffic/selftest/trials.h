/* trials.h - acts as a client of a listen address. A *trial* is one connection that ends with a reset at
 * the SYN-ACK, so that no server program sees it, or one datagram. Either is sent up to three times,
 * a second apart.
 *
 * The caller names the next machine, so a trial needs neither a route nor an entry in the table of
 * neighbours. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_TRIALS_H
#define LBSTATE_TRAFFIC_TRIALS_H

#include "base/error.h"
#include "base/queue.h"
#include "rules/keys/check.h"
#include "traffic/net/mac.h"
#include "traffic/selftest/trial_packet.h"

#include <uv.h>

/* A trial ends after this time. Time in which the loop hasn't run doesn't count. */
#define TRIAL_LIMIT_MS 3000

struct trials;

/* How this node's trials reach a listen address. */
struct trial_way {
    uint32_t interface; /* Its index. */
    struct mac receiver;
    struct ip source;
    struct ip router; /* The family 0: RECEIVER has the listen address. */
};

struct trial_options {
    struct trial_way way;
    struct probe_target to;
    uint8_t protocol;
    /* For UDP: the check whose request is sent, after check_settings_resolve(). NULL: an empty
     * datagram. It is only read at the start. */
    const struct check_settings *check;
    /* Chooses the source port. Connection tracking sends a UDP port that comes again within two
     * minutes to its earlier backend, so the caller counts up. */
    unsigned turn;
    /* If a router sends the trial back to this node, a backend still answers it. So it goes on. */
    bool is_passed_on;

    void *data;
    /* Called once, but not before trials_start() returns. The trial has ended by then. */
    void (*done)(void *data, const struct trial_result *result);
};

/* One trial. */
struct trial;

struct trials *trials_open(uv_loop_t *loop);

/* All trials must have ended. TRIALS may be NULL. The loop must run afterwards. */
void trials_close(struct trials *trials);

/* ERROR_UNAVAILABLE: all source ports are in use for that destination. ERROR_INVALID: the check has
 * an invalid text. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int trials_start(struct trials *trials, const struct trial_options *options,
                            struct trial **ret_trial, struct error *error);

/* Ends a trial whose DONE wasn't called yet. It won't be called. TRIAL may be NULL. */
void trials_cancel(struct trial *trial);

#endif
