/* restored.h - a member whose state directory is a copy (node/state_stamp.h) waits for a leader.
 *
 * If the member leads first, its store begins a new history (store_options.is_restored). If another
 * leader serves first, the history stays: that leader has all changes, or has begun a new history
 * itself. All functions are called on the loop. */
#ifndef LBSTATE_DAEMON_RESTORED_H
#define LBSTATE_DAEMON_RESTORED_H

#include "cluster/cluster.h"
#include "http/peers.h"
#include "node/state_dir.h"
#include "store/store.h"

#include <stdbool.h>
#include <uv.h>

/* Must live until the loop ends. */
struct restored {
    /* Set by the owner. */
    uv_loop_t *loop;
    struct cluster *cluster;
    struct store *store;
    const struct state_dir *state_dir;

    /* Private. */
    struct peer_request question;
    bool is_asking;
    uv_work_t stamping;
};

/* To be called regularly while the cluster is open. Does nothing if the store isn't restored. */
void restored_tick(struct restored *restored);

#endif
