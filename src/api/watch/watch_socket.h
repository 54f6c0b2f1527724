/* watch_socket.h - sends lines to a watcher's socket, without blocking and without a queue.
 *
 * Lines that the socket doesn't take at once stay with it, and its owner must send no more until
 * they are gone. The watchers of one change share its lines. All functions run on the loop. */
#ifndef LBSTATE_API_WATCH_WATCH_SOCKET_H
#define LBSTATE_API_WATCH_WATCH_SOCKET_H

#include "base/buffer.h"

#include <stdint.h>
#include <uv.h>

struct shared_lines {
    struct buffer text;
    size_t *memory;        /* Private. */
    unsigned n_references; /* Private. */
};

/* Takes the memory of TEXT, also on failure, and adds its size to *MEMORY until the lines are freed.
 * Returns one reference. NULL: TEXT has failed, or there is no memory. */
struct shared_lines *shared_lines_new(struct buffer *text, size_t *memory);
void shared_lines_unref(struct shared_lines *lines); /* LINES may be NULL. */

/* Embedded in its owner. */
struct watch_socket {
    struct shared_lines *unsent; /* Read-only. NULL: the socket can take more lines. */
    uint64_t read_us;            /* Read-only: when the client last took a part of UNSENT. */

    /* Private. */
    uv_poll_t poll;
    int fd;
    size_t n_sent;
    void (*on_drained)(struct watch_socket *socket, bool is_broken);
    void (*on_closed)(struct watch_socket *socket);
};

/* Takes ownership of FD. ON_DRAINED is called when unsent lines are gone, or can't be sent. False:
 * libuv refused FD, which is closed. */
bool watch_socket_open(struct watch_socket *socket, uv_loop_t *loop, int fd,
                       void (*on_drained)(struct watch_socket *socket, bool is_broken));

/* SOCKET must have no unsent lines. It keeps its own reference to LINES if it needs one. False: the
 * client is gone. */
bool watch_socket_send(struct watch_socket *socket, struct shared_lines *lines);

/* Drops unsent lines. ON_CLOSED is called from the loop, and may free SOCKET. */
void watch_socket_close(struct watch_socket *socket,
                        void (*on_closed)(struct watch_socket *socket));

#endif
