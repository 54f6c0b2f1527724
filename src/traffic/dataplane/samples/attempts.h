/* attempts.h - reads from the kernel's sets how far a sample of the new connections has got.
 *
 * A TCP client is *known* at a port for an hour after it has finished a handshake there. Each
 * further attempt renews that hour. A UDP client is known for five minutes after a sampled answer.
 * Scans and forged SYNs finish nothing, and never become known. */
#ifndef LBSTATE_TRAFFIC_ATTEMPTS_H
#define LBSTATE_TRAFFIC_ATTEMPTS_H

#include "base/error.h"
#include "traffic/model/judge/outcome.h"

struct mnl_socket;

/* The samples a second: of a port's known clients, and as many of its strangers; of the node. */
#define ATTEMPTS_PORT_RATE     10
#define ATTEMPTS_KNOWN_RATE    400
#define ATTEMPTS_STRANGER_RATE 100

/* The least time between two samples of one client at one port. */
#define ATTEMPTS_CLIENT_PAUSE_MS 300

#define ATTEMPTS_UDP_KNOWN_S 300

/* An attempt has failed if it isn't served within this time, in which a client repeats its SYN. */
#define ATTEMPTS_WAIT_MS 2500

/* An attempt stays in the kernel's sets for this long. */
#define ATTEMPTS_MEMORY_MS 5000

struct attempt {
    struct ip address;
    uint8_t protocol;
    uint16_t port;
    uint32_t age_ms;
    bool is_direct;     /* The table netdev has sampled it. */
    uint32_t target_id; /* With direct return: the direct_target_id() of its backend, else 0. */
    /* Lacks BEGUN_US and MAY_BE_BANNED, and with direct return BACKEND. IS_KNOWN is set only for a
     * failure. */
    struct outcome outcome;
};

/* Calls VISIT for each attempt that is at least MIN_AGE_MS old, and younger than MAX_AGE_MS. One that
 * expires during the call is left out unless it was served. A table may be missing. There are at most a few thousand attempts, so this may run on the loop. Returns
 * errors of nfnetlink.h, and ERROR_NO_MEMORY. */
MUST_CHECK int attempts_read(struct mnl_socket *socket, uint32_t min_age_ms, uint32_t max_age_ms,
                             void (*visit)(void *data, const struct attempt *attempt), void *data,
                             struct error *error);

#endif
