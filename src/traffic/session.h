/* session.h - the exchange with lbstated: it follows the watch, renews the lease and reports health
 * (doc/traffic-protocol.md). While lbstated is away, it only keeps trying. */
#ifndef LBSTATE_TRAFFIC_SESSION_H
#define LBSTATE_TRAFFIC_SESSION_H

#include "traffic/caller.h"
#include "traffic/sites.h"

#define SESSION_LEASE_PATH "/internal/traffic/lease"

enum session_ending { SESSION_RUNNING, SESSION_STOP_WANTED, SESSION_STOP_SENT };

struct session {
    bool is_connected; /* Read-only: the watch delivers. */

    /* Private. */
    struct sites *sites;
    enum session_ending stop;
    struct error failure; /* Of a callback; session_advance() returns it. */
    uv_timer_t timer;     /* Only wakes the loop. */

    struct lbstate_watch *watch;
    uv_poll_t poll;
    int64_t revision; /* Of the watch. */
    bool has_logged_loss;

    struct caller lease;
    uint64_t lease_due_us;
    /* A lease confirms the holders until this time, once the watch has this revision. 0: none. */
    uint64_t confirms_until_us;
    int64_t confirms_revision;

    struct caller health;
    uint64_t health_due_us;
    struct queue reported; /* The sites of the current batch. */
};

/* SOCKET is borrowed. SESSION must be closed after an error, too. ERROR_INVALID, ERROR_IO,
 * ERROR_NO_MEMORY. */
MUST_CHECK int session_open(struct session *session, uv_loop_t *loop, const char *socket,
                            struct sites *sites, struct error *error);

/* SESSION may be zeroed. It must live until the loop has ended. */
void session_close(struct session *session);

/* Settles the sites, and sends what is due. To be called whenever the loop is about to wait. After
 * ERROR_NO_MEMORY the session can only be closed. */
MUST_CHECK int session_advance(struct session *session, struct error *error);

/* Tells the leader that this node stops. That succeeds or fails within a second. */
void session_stop(struct session *session);
bool session_has_stopped(const struct session *session);

#endif
