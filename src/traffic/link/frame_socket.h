/* frame_socket.h - a socket for one kind of frame, on all interfaces.
 *
 * The socket is bound to no interface, so it outlives each of them. A packet socket gets a frame
 * before the firewall, on the bridge, bond or VLAN interface that the frame is for. SOCKET_ND may
 * also get a copy on the port of that bridge or bond, where no listen address is served. */
#ifndef LBSTATE_TRAFFIC_FRAME_SOCKET_H
#define LBSTATE_TRAFFIC_FRAME_SOCKET_H

#include "base/error.h"
#include "traffic/link/frame.h"

#define FRAME_SOCKET_BATCH 32

enum socket_kind {
    SOCKET_ARP,
    SOCKET_ND,
    SOCKET_PRIVATE,

    /* Echo replies arrive through raw sockets, after the firewall. A packet socket for IPv4 would
     * slow down each packet of the clients. */
    SOCKET_ECHO_IPV4,
    SOCKET_ECHO_IPV6,
};

#define N_PACKET_SOCKETS (SOCKET_PRIVATE + 1)
#define N_FRAME_SOCKETS  (SOCKET_ECHO_IPV6 + 1)

struct received_frame {
    int interface; /* The index of the receiving interface; 0 for an echo reply. */
    struct frame frame;
};

struct frame_batch {
    struct received_frame frames[FRAME_SOCKET_BATCH]; /* Invalid frames are left out. */
    size_t n_frames;
    bool is_last; /* The socket has no more frames. */
};

/* Opens a non-blocking socket. RET_FD is -1 for SOCKET_ECHO_IPV6 if the kernel has no IPv6.
 * ERROR_FORBIDDEN: no CAP_NET_RAW. ERROR_IO, ERROR_NO_MEMORY: a system call has failed. */
MUST_CHECK int frame_socket_open(enum socket_kind kind, int *ret_fd, struct error *error);

/* Reads up to FRAME_SOCKET_BATCH frames without blocking. ERROR_IO, ERROR_NO_MEMORY: it failed. */
MUST_CHECK int frame_socket_receive(int fd, struct frame_batch *ret_batch, struct error *error);

/* True: the queue of the packet socket FD has overflowed since the last call. */
bool frame_socket_has_dropped(int fd);

/* Sends FRAME on INTERFACE through FD, which is any packet socket. ERROR_UNAVAILABLE: the interface
 * is busy, down or gone. ERROR_IO, ERROR_NO_MEMORY: sending has failed for another reason. */
MUST_CHECK int frame_socket_send(int fd, int interface, const struct frame *frame,
                                 struct error *error);

#endif
