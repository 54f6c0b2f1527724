/* rpcs.h - answers the RPCs of lbctl and of other members, which a long poll fetches from lbstated
 * (doc/development/traffic-protocol.md). All functions run on the loop.
 *
 * An answer is a JSON object of at most 1 MiB, which lbstated passes on unchanged. The asker may be
 * of another release. entity/rpc_body.h declares the questions and most answers:
 *
 *     backends     struct rpc_backends, and a struct rpc_backend for each name in "backends"
 *     check, visit ondemand_check.h
 *     connections  host_counts.h
 *     flows        doc/development/direct-return.md; copies_answer() adds "copies",
 *                  and sync_peers_write_sections() the rest
 *     health       reports_write_unstored()
 *     listing      listing.h
 *     served       client_evidence_write() */
#ifndef LBSTATE_TRAFFIC_RPCS_H
#define LBSTATE_TRAFFIC_RPCS_H

#include "traffic/control/direct/conn_sync.h"
#include "traffic/control/session/caller.h"
#include "traffic/control/session/sync_peers.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/flows/counters.h"
#include "traffic/diagnosis/selftest/client_evidence.h"
#include "traffic/diagnosis/selftest/trials.h"

/* The modules that provide the answers. */
struct rpc_sources {
    const struct vips *vips;
    struct counters *counters;
    struct conn_sync *conn_sync;
    struct copies *copies;
    struct trials *trials;
    struct client_evidence *client_evidence;
    const struct sync_peers *peers;
};

/* All members are private. */
struct rpcs {
    struct rpc_sources sources; /* After rpcs_close(), its VIPS is NULL. */
    struct caller poll;
    struct caller answer;
    uv_timer_t timer; /* Starts the next poll. */
    struct queue examined;
    struct queue answered; /* RPCs whose answers wait to be sent. */
    size_t n_checks;
    size_t n_open;
};

/* SOCKET and each source are borrowed. RPCS must be closed after an error, too. The errors are
 * those of caller_open(). */
MUST_CHECK int rpcs_open(struct rpcs *rpcs, uv_loop_t *loop, const char *socket,
                         const struct rpc_sources *sources, struct error *error);

/* Call it before controller_close(). RPCS may be zeroed, and must live until the loop has ended. */
void rpcs_close(struct rpcs *rpcs);

#endif
