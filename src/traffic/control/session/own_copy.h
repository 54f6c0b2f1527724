/* own_copy.h - lets a node serve after a start without a leader, from the member id and the records
 * in the local replica. These may be old, so the node asks the other daemons whether they have an
 * address before it answers for it. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_OWN_COPY_H
#define LBSTATE_TRAFFIC_OWN_COPY_H

#include "traffic/control/session/caller.h"
#include "traffic/control/session/follower.h"
#include "traffic/control/vip/vips.h"

struct own_copy {
    /* Private. */
    struct vips *vips;
    struct follower_options options;
    struct caller identity;
    uint64_t due_us; /* When to read the replica. 0: lbstated hasn't refused the last lease. */
    struct follower follower;
    bool has_followed;
};

/* SOCKET is borrowed. Close COPY after an error, too. The errors are those of caller_open(). */
MUST_CHECK int own_copy_open(struct own_copy *copy, uv_loop_t *loop, const char *socket,
                             struct vips *vips, struct error *error);

/* COPY may be zeroed. It must live until the loop has ended. */
void own_copy_close(struct own_copy *copy);

/* Call it after each request for a lease. IS_REFUSED: lbstated has answered with an error. */
void own_copy_note_lease(struct own_copy *copy, bool is_refused);

/* Once lbstated has refused leases for a second, reads the member id and the records from the local
 * replica, unless they are known. Call it before the loop waits. Errors: as follower_open(). */
MUST_CHECK int own_copy_advance(struct own_copy *copy, struct error *error);

#endif
