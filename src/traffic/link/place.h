/* place.h - an address on the link, and the interface through which this node reaches that link. */
#ifndef LBSTATE_TRAFFIC_PLACE_H
#define LBSTATE_TRAFFIC_PLACE_H

#include "traffic/link/frame_socket.h"
#include "traffic/net/interfaces.h"

struct place {
    struct ip address;
    /* The configured interface, or "". One byte longer, so that a truncated name matches none. */
    char parent[INTERFACE_NAME_SIZE + 1];
    const struct interface *interface; /* NULL: the address has no working interface. */
    uint64_t epoch;                    /* interface->epoch, to notice an outage; or 0. */
};

/* The callback through which the modules of this folder send their frames. */
struct outlet {
    void *data;
    /* False: the frame wasn't sent. With IS_PACED, ARP is sent only within the rate limit. A hello
     * or request returns true even if sending fails: it stays unanswered, and reveals the fault. */
    bool (*send)(void *data, const struct interface *interface, const struct frame *frame,
                 bool is_paced);
};

/* Sets the interface's name. With "", the interface in the address's subnet is used. */
void place_set_parent(struct place *place, const char *parent);

/* Finds the interface. To be called after each change of the place or of INTERFACES. True: the
 * place has another interface now, or its interface was interrupted. */
bool place_locate(struct place *place, const struct interfaces *interfaces);

bool place_is_on(const struct place *place, int interface);

/* True: the frame is about the address of PLACE, and has arrived on its interface. An echo reply
 * may come on any interface. */
bool place_has_frame(const struct place *place, const struct received_frame *received);

/* Returns a public broadcast frame about the address. PLACE must have an interface. */
struct frame place_make_frame(const struct place *place, enum frame_kind kind);

struct frame place_make_private(const struct place *place, enum frame_kind kind);

/* Sends an ICMP echo request for the address of PLACE to RECEIVER. False: it wasn't sent. */
bool place_send_echo(const struct place *place, const struct mac *receiver,
                     const struct outlet *outlet);

#endif
