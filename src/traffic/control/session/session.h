/* session.h - the exchange with lbstated: follows the records, renews the lease and reports health
 * (doc/development/traffic-protocol.md). While lbstated is down, it keeps retrying. */
#ifndef LBSTATE_TRAFFIC_SESSION_H
#define LBSTATE_TRAFFIC_SESSION_H

#include "traffic/control/session/caller.h"
#include "traffic/control/session/follower.h"
#include "traffic/control/vip/vips.h"

#define SESSION_LEASE_PATH "/internal/traffic/lease"

enum session_ending {
    SESSION_RUNNING,
    SESSION_STOP_WANTED,
    SESSION_STOP_SENT,
    SESSION_LEAVE_WANTED,
    SESSION_LEAVE_SENT,
    SESSION_LEFT /* The leader has accepted the lease `leaving`, and moves the addresses. */
};

struct session {
    bool is_connected; /* Read-only. The watch is connected, and has delivered an event. */

    /* Private. */
    struct vips *vips;
    enum session_ending stop;
    uint64_t leaves_us;    /* When a stop no longer waits for addresses to move or rules to load. */
    int64_t left_revision; /* From this revision on, the leader gives this node no address. */
    bool has_left;
    uv_timer_t timer; /* Only wakes the loop. */

    struct follower follower;
    struct follower_options follower_options;
    int64_t revision;  /* The revision that the watch has reached. */
    uint64_t warns_us; /* From this time on, a loss of the watch is logged. */

    /* For a start without a leader, from the local replica. */
    uint64_t copy_due_us; /* When to read the replica. 0: lbstated hasn't refused the last lease. */
    struct caller identity;
    struct follower copy_follower;
    bool has_followed_copy;

    struct caller lease;
    uint64_t lease_due_us;
    bool had_lease;
    json_t *serving;       /* The members that serve, by the leader's last response. May be NULL. */
    bool has_lease_failed; /* The last request of a lease has failed. */
    /* The accepted lease is valid until CONFIRMS_UNTIL_US (0: none is pending). It takes effect, by
     * controller_confirm(), once the watch has reached CONFIRMS_REVISION. */
    uint64_t confirms_until_us;
    int64_t confirms_revision;

    struct caller health;
    uint64_t health_due_us;
    struct queue reported; /* The VIPs whose health reports are being sent. */
};

/* SOCKET is borrowed. SESSION must be closed after an error, too. The errors are those of
 * caller_open() and follower_open(). */
MUST_CHECK int session_open(struct session *session, uv_loop_t *loop, const char *socket,
                            struct vips *vips, struct error *error);

/* SESSION may be zeroed. It must live until the loop has ended. */
void session_close(struct session *session);

/* Updates the changed VIPs (controller_settle()), and sends the lease and health reports that are due.
 * Call it before the loop waits. After ERROR_NO_MEMORY the session can only be closed. */
MUST_CHECK int session_advance(struct session *session, struct error *error);

/* Begins a stop that moves no address, by telling the leader that this node will be back. */
void session_stop(struct session *session);

/* Asks the leader to give this node's addresses to other members, and serves each until it has
 * moved. That ends within about five seconds, and at once without a leader. Of this function and
 * session_stop(), only the first call counts. */
void session_leave(struct session *session);

/* True: the last request for a lease has failed, and the lease before it has expired. */
bool session_lacks_leader(const struct session *session);

bool session_has_stopped(const struct session *session);

#endif
