/* trials.h - acts as a client of a listen address. All functions and callbacks run on the loop.
 *
 * A *trial* is one datagram, or one connection that is reset at the SYN-ACK so that no server
 * program sees it. The request is sent up to three times, a second apart. The caller names the next
 * hop's MAC address, so a trial needs neither a route nor a neighbour entry. */
#ifndef LBSTATE_TRAFFIC_TRIALS_H
#define LBSTATE_TRAFFIC_TRIALS_H

#include "base/error.h"
#include "base/queue.h"
#include "rules/keys/check.h"
#include "traffic/diagnosis/selftest/trial_packet.h"
#include "traffic/net/mac.h"

#include <uv.h>

/* A trial ends after this time. Time in which the loop has stalled doesn't count. */
#define TRIAL_LIMIT_MS 3000

struct trials;

/* How this node's trials reach a listen address. */
struct trial_way {
    uint32_t interface; /* The interface's index. */
    struct mac receiver;
    struct ip source;
    struct ip router; /* The router to which trials are sent; zeroed if they go to the holder. */
};

struct trial_options {
    struct trial_way way;
    struct probe_target to;
    uint8_t protocol;
    /* For UDP: the check whose request is sent, after check_settings_resolve(), or NULL for an
     * empty datagram. Only trials_start() reads it. */
    const struct check_settings *check;
    /* A counter that chooses the source port. The caller increments it for each trial, because
     * conntrack sends a UDP flow from a port used within two minutes to the same backend again. */
    unsigned turn;
    /* True if this node forwards the trial's request to a backend when a router sends it back. The
     * trial then waits for the backend's answer, instead of ending as TRIAL_RETURNED. */
    bool is_passed_on;

    void *data;
    /* Called once, after trials_start() has returned. The trial has been freed by then. */
    void (*done)(void *data, const struct trial_result *result);
};

struct trial;

struct trials *trials_open(uv_loop_t *loop);

/* All trials must have ended. The loop must run afterwards, to free it. */
void trials_close(struct trials *trials);

/* Starts a trial. ERROR_UNAVAILABLE: all source ports are in use for that destination.
 * ERROR_INVALID: the check's request is bad. ERROR_IO: a system call failed. */
MUST_CHECK int trials_start(struct trials *trials, const struct trial_options *options,
                            struct trial **ret_trial, struct error *error);

/* Cancels TRIAL, which may be NULL. Its DONE must not have been called, and won't be. */
void trials_cancel(struct trial *trial);

#endif
