/* arp_backends.h - backends of direct return that take their listen address on the link.
 *
 * Such a backend has the address by right, so it is no conflicting host (conflicts.h). It lacks a
 * setting, which concerns all its addresses. So each is asked for only one of them, until it no
 * longer answers. It has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_ARP_BACKENDS_H
#define LBSTATE_TRAFFIC_ARP_BACKENDS_H

#include "traffic/link/place.h"

#define ARP_BACKENDS_MAX 64 /* A set of them is a uint64_t with a bit for each index. */

struct arp_backend {
    struct mac mac;
    struct ip address; /* That it has taken last. */

    /* Private. */
    int interface;
    bool has_answered; /* Ever. Otherwise it has only asked from the address. */
    unsigned n_missed; /* Probes in a row. */
    uint64_t due_us;
};

/* A zeroed one is empty. Read-only. */
struct arp_backends {
    uint64_t used;
    struct arp_backend all[ARP_BACKENDS_MAX];
};

/* Returns the set with the sender of FRAME; it is empty if that isn't known for the frame's family. */
uint64_t arp_backends_find(const struct arp_backends *arp_backends, const struct frame *frame);

/* The machine with MAC has answered for the address of PLACE, or has taken it otherwise. Returns the
 * set with it, which is empty if there is no room. */
uint64_t arp_backends_note(struct arp_backends *arp_backends, const struct place *place,
                           const struct mac *mac, bool is_answer, uint64_t now_us);

/* Probes one that is due, as far as the pace allows. Returns the set of those that have left. */
uint64_t arp_backends_turn(struct arp_backends *arp_backends, const struct interfaces *interfaces,
                           const struct outlet *outlet, uint64_t now_us);

#endif
