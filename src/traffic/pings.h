/* pings.h - asks for an address of each other holder, and measures its silence.
 *
 * Silence is counted in pings, so time in which this process didn't run adds nothing to it. A ping
 * is unicast while the holder answers. A zeroed struct pings observes nobody. */
#ifndef LBSTATE_TRAFFIC_PINGS_H
#define LBSTATE_TRAFFIC_PINGS_H

#include "traffic/place.h"

#define PINGS_INTERVAL_MS 100

struct pings {
    struct pinged *first; /* Private. */
};

void pings_close(struct pings *pings);

/* See link_observe() and link_get_silence(). False: out of memory, or it can't ask. */
MUST_CHECK bool pings_set(struct pings *pings, const struct interfaces *interfaces,
                          uint64_t member_id, const struct ip *address, const char *parent);
bool pings_get_silence(const struct pings *pings, uint64_t member_id, uint64_t *ret_silent_ms);

/* The interfaces have changed. */
void pings_locate(struct pings *pings, const struct interfaces *interfaces);

void pings_hear(struct pings *pings, const struct received_frame *received);

/* Sends the next pings of FAMILY, at least PINGS_INTERVAL_MS after the last. HAS_HEARD_ALL says that
 * each frame of that family since then was passed to pings_hear(). SEND returns false if it fails. */
void pings_send(struct pings *pings, int family, bool has_heard_all,
                bool (*send)(void *data, const struct place *place, const struct frame *frame),
                void *data);

#endif
