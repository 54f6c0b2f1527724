/* own_copy.h - what a node needs to serve after a start without a leader: its member's id, and the
 * records of that member's copy of the database. The copy may be old, so it confirms nothing: the
 * node challenges for each address before it answers. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_OWN_COPY_H
#define LBSTATE_TRAFFIC_OWN_COPY_H

#include "traffic/core/vips.h"
#include "traffic/session/caller.h"
#include "traffic/session/follower.h"

struct own_copy {
    /* Private. */
    struct vips *vips;
    struct follower_options options;
    struct caller identity;
    uint64_t due_us; /* Of the next step. 0: lbstated hasn't refused the last lease. */
    struct follower follower;
    bool has_followed;
};

/* SOCKET is borrowed. COPY must be closed after an error, too. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int own_copy_open(struct own_copy *copy, uv_loop_t *loop, const char *socket,
                             struct vips *vips, struct error *error);

/* COPY may be zeroed. It must live until the loop has ended. */
void own_copy_close(struct own_copy *copy);

/* To be called after each lease. IS_REFUSED: lbstated runs, and has answered with an error. */
void own_copy_note_lease(struct own_copy *copy, bool is_refused);

/* Gets what the VIPs still lack, once leases have been refused for a second. To be called
 * whenever the loop is about to wait. Errors of follower_open(). */
MUST_CHECK int own_copy_advance(struct own_copy *copy, struct error *error);

#endif
