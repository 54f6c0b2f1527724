/* tries.h - acts as a client of a listen address. A *try* is one connection that ends with a reset at
 * the SYN-ACK, so that no server program sees it, or one datagram. Either is sent up to three times,
 * a second apart.
 *
 * The caller names the next machine, so a try needs neither a route nor an entry in the table of
 * neighbours. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_TRIES_H
#define LBSTATE_TRAFFIC_TRIES_H

#include "base/error.h"
#include "base/queue.h"
#include "rules/keys/check.h"
#include "traffic/net/mac.h"
#include "traffic/selftest/try_packet.h"

#include <uv.h>

/* A try ends after this time. Time in which the loop hasn't run doesn't count. */
#define TRY_LIMIT_MS 3000

struct tries;

/* How this node's tries reach a listen address. */
struct try_way {
    uint32_t interface; /* Its index. */
    struct mac receiver;
    struct ip source;
    struct ip router; /* The family 0: RECEIVER has the listen address. */
};

struct try_options {
    struct try_way way;
    struct probe_target to;
    uint8_t protocol;
    /* For UDP: the check whose request is sent, after check_settings_resolve(). NULL: an empty
     * datagram. It is only read at the start. */
    const struct check_settings *check;
    /* Chooses the source port. Connection tracking sends a UDP port that comes again within two
     * minutes to its earlier backend, so the caller counts up. */
    unsigned turn;
    /* If a router sends the try back to this node, a backend still answers it. So it goes on. */
    bool is_passed_on;

    void *data;
    /* Called once, but not before tries_start() returns. The try has ended by then. */
    void (*done)(void *data, const struct try_result *result);
};

/* One try. */
struct trial;

struct tries *tries_open(uv_loop_t *loop);

/* All tries must have ended. TRIES may be NULL. The loop must run afterwards. */
void tries_close(struct tries *tries);

/* ERROR_UNAVAILABLE: all source ports are in use for that destination. ERROR_INVALID: the check has
 * an invalid text. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int tries_start(struct tries *tries, const struct try_options *options,
                           struct trial **ret_trial, struct error *error);

/* Ends a try whose DONE wasn't called yet. It won't be called. TRIAL may be NULL. */
void tries_cancel(struct trial *trial);

#endif
