/* session.h - the exchange with lbstated: it follows the watch, renews the lease and reports health
 * (doc/development/traffic-protocol.md). While lbstated is away, it only keeps trying. */
#ifndef LBSTATE_TRAFFIC_SESSION_H
#define LBSTATE_TRAFFIC_SESSION_H

#include "traffic/session/own_copy.h"

#define SESSION_LEASE_PATH "/internal/traffic/lease"

enum session_ending {
    SESSION_RUNNING,
    SESSION_STOP_WANTED,
    SESSION_STOP_SENT,
    SESSION_LEAVE_WANTED,
    SESSION_LEAVE_SENT,
    SESSION_LEFT /* The leader knows it, and moves the addresses. */
};

struct session {
    bool is_connected; /* Read-only: the watch delivers. */

    /* Private. */
    struct vips *vips;
    enum session_ending stop;
    uint64_t leaves_us;    /* The end of the wait for the moves, and for the kernel. */
    int64_t left_revision; /* No address is assigned to this node after it. */
    bool has_left;
    uv_timer_t timer; /* Only wakes the loop. */

    struct follower follower;
    struct follower_options follower_options;
    int64_t revision;  /* Of the watch. */
    uint64_t warns_us; /* From this time on, a loss of the watch is logged. */
    struct own_copy own_copy;

    struct caller lease;
    uint64_t lease_due_us;
    bool had_lease;
    bool has_lease_failed; /* The last one. */
    /* A lease confirms the holders until this time, once the watch has this revision. 0: none. */
    uint64_t confirms_until_us;
    int64_t confirms_revision;

    struct caller health;
    uint64_t health_due_us;
    struct queue reported; /* The VIPs of the current batch. */
};

/* SOCKET is borrowed. SESSION must be closed after an error, too. ERROR_INVALID, ERROR_IO,
 * ERROR_NO_MEMORY. */
MUST_CHECK int session_open(struct session *session, uv_loop_t *loop, const char *socket,
                            struct vips *vips, struct error *error);

/* SESSION may be zeroed. It must live until the loop has ended. */
void session_close(struct session *session);

/* Settles the VIPs, and sends what is due. To be called whenever the loop is about to wait. After
 * ERROR_NO_MEMORY the session can only be closed. */
MUST_CHECK int session_advance(struct session *session, struct error *error);

/* Tells the leader that this node stops. That succeeds or fails within a second. */
void session_stop(struct session *session);

/* Has the leader give this node's addresses to other members, and serves each until it has moved.
 * That succeeds or fails within about five seconds, and fails at once without a leader. Only the first of this function and
 * session_stop() counts. */
void session_leave(struct session *session);

/* True: leases fail, and the last confirmation has expired. */
bool session_lacks_leader(const struct session *session);

bool session_has_stopped(const struct session *session);

#endif
