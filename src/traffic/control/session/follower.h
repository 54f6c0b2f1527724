/* follower.h - runs a watch of lbstated's records on the loop, and reconnects it after a loss. */
#ifndef LBSTATE_TRAFFIC_FOLLOWER_H
#define LBSTATE_TRAFFIC_FOLLOWER_H

#include "base/error.h"
#include "lbstate/watch.h"

#include <uv.h>

/* The callbacks must not close the follower. */
struct follower_options {
    uv_loop_t *loop;
    const char *socket;
    bool is_local; /* Watch this member's local replica, which needs no leader. */
    void *data;

    /* Called for each event of the watch. It may take ownership of the records in EVENT. */
    void (*on_event)(void *data, const struct lbstate_watch_event *event);

    /* Called when the connection has ended, or an attempt to connect has failed. */
    void (*on_loss)(void *data, const char *reason);
};

struct follower {
    /* Private. */
    struct follower_options options;
    struct lbstate_watch *watch;
    uv_poll_t *poll; /* Freed when it is closed, so that the follower can be opened again. */
    struct error failure;
};

/* Starts the watch. Close FOLLOWER after an error, too. ERROR_INVALID: the socket's path is
 * invalid. ERROR_IO: the loop can't poll the watch. ERROR_NO_MEMORY. */
MUST_CHECK int follower_open(struct follower *follower, const struct follower_options *options,
                             struct error *error);

/* FOLLOWER may be zeroed or closed. */
void follower_close(struct follower *follower);

/* Returns ERROR_IO if the loop can't poll the watch any more. FOLLOWER may be zeroed. */
MUST_CHECK int follower_check(const struct follower *follower, struct error *error);

#endif
