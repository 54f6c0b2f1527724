/* arp_backends.h - backends of direct server return (DSR) that take their listen address on the
 * link, by ARP or neighbour discovery.
 *
 * Such a backend has the address by right, so it is no conflicting host (conflicts.h). The backend
 * lacks a setting, which concerns all its addresses. So each backend is probed for only one
 * address, until it no longer answers. The module has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_ARP_BACKENDS_H
#define LBSTATE_TRAFFIC_ARP_BACKENDS_H

#include "traffic/link/place.h"

#define ARP_BACKENDS_MAX 64 /* A set of backends is a uint64_t with a bit for each index. */

struct arp_backend {
    struct mac mac;
    struct ip address; /* The address that the backend has taken last. */

    /* Private. */
    int interface;
    bool has_answered; /* Ever. False: the backend has only asked from the address. */
    unsigned n_missed; /* Probes in a row. */
    uint64_t due_us;
};

/* A zeroed struct is empty. Read-only. */
struct arp_backends {
    uint64_t used;
    struct arp_backend all[ARP_BACKENDS_MAX];
};

/* Returns the set with the sender of FRAME. The set is empty if the sender isn't known for the
 * frame's family. */
uint64_t arp_backends_find(const struct arp_backends *arp_backends, const struct frame *frame);

/* The machine with MAC has answered for the address of PLACE, or has taken the address otherwise.
 * Returns the set with that machine. The set is empty if there is no room. */
uint64_t arp_backends_note(struct arp_backends *arp_backends, const struct place *place,
                           const struct mac *mac, bool is_answer, uint64_t now_us);

/* Probes one backend that is due, as far as the pace allows. Returns the set of the backends that
 * have left. */
uint64_t arp_backends_turn(struct arp_backends *arp_backends, const struct interfaces *interfaces,
                           const struct outlet *outlet, uint64_t now_us);

#endif
