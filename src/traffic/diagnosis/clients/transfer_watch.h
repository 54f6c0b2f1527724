/* transfer_watch.h - follows the sampled TCP connections after their handshakes (transfers.h), and
 * tells the outcome of each. All functions run on the loop. Without memory the process ends. */
#ifndef LBSTATE_TRAFFIC_TRANSFER_WATCH_H
#define LBSTATE_TRAFFIC_TRANSFER_WATCH_H

#include "base/hash_table.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/samples/transfers.h"
#include "traffic/model/judge/outcome.h"

/* All members are private. */
struct transfer_watch {
    const struct vips *vips; /* NULL unless started. */
    uv_poll_t poll;
    struct mnl_socket *listener;
    struct mnl_socket *socket; /* For lookups; LISTENER receives the segments. */
    bool has_failed;           /* The last lookup has failed. */
    uint64_t now_us;           /* When the present callback began. */
    uint64_t lost_us;          /* When LISTENER last overflowed. */
    struct hash_table connections;
};

/* VIPS is borrowed. If the kernel lacks NFLOG, logs a warning and follows nothing. */
void transfer_watch_start(struct transfer_watch *watch, uv_loop_t *loop, const struct vips *vips);

static inline bool transfer_watch_is_started(const struct transfer_watch *watch)
{
    return watch->vips != NULL;
}

/* Calls VISIT for each connection that has got an outcome since the last call. */
void transfer_watch_collect(struct transfer_watch *watch,
                            void (*visit)(void *data, const struct transfer_key *key,
                                          const struct outcome *outcome),
                            void *data);

/* WATCH must live until the loop has ended. */
void transfer_watch_stop(struct transfer_watch *watch);

#endif
