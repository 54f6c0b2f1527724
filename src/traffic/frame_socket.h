/* frame_socket.h - a packet socket for the ARP, or the neighbour discovery, of all interfaces.
 *
 * It is bound to no interface, so it outlives each of them. It gets a frame once, on the bridge,
 * bond or VLAN interface that the frame is for, and before the firewall. */
#ifndef LBSTATE_TRAFFIC_FRAME_SOCKET_H
#define LBSTATE_TRAFFIC_FRAME_SOCKET_H

#include "base/error.h"
#include "traffic/frame.h"

#define FRAME_SOCKET_BATCH 32

struct received_frame {
    int interface; /* Its index. */
    struct frame frame;
};

struct frame_batch {
    struct received_frame frames[FRAME_SOCKET_BATCH]; /* The valid ones. */
    size_t n_frames;
    bool is_last; /* Nothing else was waiting. */
};

/* FAMILY is 4 or 6. The socket doesn't block. ERROR_FORBIDDEN: the process lacks CAP_NET_RAW.
 * ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int frame_socket_open(int family, int *ret_fd, struct error *error);

/* ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int frame_socket_receive(int fd, struct frame_batch *ret_batch, struct error *error);

/* True: frames were dropped since the last call, because they weren't read in time. */
bool frame_socket_has_dropped(int fd);

/* ERROR_UNAVAILABLE: the interface is busy, down or gone. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int frame_socket_send(int fd, int interface, const struct frame *frame,
                                 struct error *error);

#endif
