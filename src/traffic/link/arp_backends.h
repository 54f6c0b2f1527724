/* arp_backends.h - tracks the backends of direct server return (DSR) that wrongly answer ARP or
 * neighbour discovery for their listen address.
 *
 * A DSR backend must have that address, so this is no address conflict (conflicts.h). The cause is
 * a missing sysctl, which affects all addresses of the backend. So each backend is probed for only
 * one address, until it no longer answers. The module has no socket and no clock. */
#ifndef LBSTATE_TRAFFIC_ARP_BACKENDS_H
#define LBSTATE_TRAFFIC_ARP_BACKENDS_H

#include "traffic/link/place.h"

#define ARP_BACKENDS_MAX 64 /* A set of backends is a uint64_t with a bit for each index. */

struct arp_backend {
    struct mac mac;
    struct ip address; /* The listen address in the backend's last ARP or ND frame. */

    /* Private. */
    int interface;
    bool has_answered; /* False: the backend has only sent requests from ADDRESS. */
    unsigned n_missed; /* Unanswered probes in a row. */
    uint64_t due_us;
};

/* The backends that wrongly answer. A zeroed struct is empty. Read-only for other modules. */
struct arp_backends {
    uint64_t used;
    struct arp_backend all[ARP_BACKENDS_MAX];
};

/* Returns a bit mask with the bit of the backend that has sent FRAME. Returns 0 if the sender is no
 * known backend in the frame's address family. */
uint64_t arp_backends_find(const struct arp_backends *arp_backends, const struct frame *frame);

/* Adds or renews the table's entry for the backend with MAC, which has answered for the address of
 * PLACE (IS_ANSWER) or sent a request from it. Returns its bit, or 0 if the table is full. */
uint64_t arp_backends_note(struct arp_backends *arp_backends, const struct place *place,
                           const struct mac *mac, bool is_answer, uint64_t now_us);

/* Probes one backend that is due, if the ARP rate limit allows. Returns a bit mask of the backends
 * that were removed, because they no longer answer or their interface is gone. */
uint64_t arp_backends_turn(struct arp_backends *arp_backends, const struct interfaces *interfaces,
                           const struct outlet *outlet, uint64_t now_us);

#endif
