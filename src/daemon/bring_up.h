/* bring_up.h - starts the parts that must exist before the daemon's loop runs: state directory,
 * own key, member directory, tunnel and engine. */
#ifndef LBSTATE_DAEMON_BRING_UP_H
#define LBSTATE_DAEMON_BRING_UP_H

#include "api/endpoint.h"
#include "base/error.h"
#include "daemon/former.h"
#include "daemon/settings.h"
#include "node/node.h"
#include "tunnel/certificate.h"
#include "tunnel/directory.h"
#include "tunnel/tunnel.h"

#include <stdatomic.h>
#include <stdbool.h>

#define JOIN_TIMEOUT_MS (60 * 1000)

struct bring_up {
    struct node *node;
    bool node_runs;
    bool is_restored;       /* The state directory is a copy (node/state_stamp.h). */
    uint64_t upgrade_age_s; /* upgrade_age_load() */
    struct certificate *certificate;
    struct directory_holder *directory;
    struct tunnel *tunnel;
    struct former_list former;
    uint8_t *former_pins;
    struct former_notifier *former_notifier; /* NULL: there are no former members to notify. */
    unsigned latency_ms;                     /* The engine's (cluster/latency.h). */
    uint64_t disk_us;    /* The disk's latency, from which latency_ms was chosen. */
    bool latency_is_set; /* latency_ms is an administrator's setting. */

    /* A node that lacks its disk or its cluster port is isolated: it only serves local reads. Its engine
     * sends nothing, because it can't store a vote, or because this machine may be a clone of the member. */
    struct error disk_error; /* If set, the engine runs on SCRATCH. */
    struct error listen_error;
    struct state_dir scratch;
    atomic_bool engine_may_connect;
};

/* Starts the parts. First joins the cluster if the settings have a token and the node is new.
 * Blocks. While it waits for the cluster, it calls CANCELED(DATA) at least every TUNNEL_CANCEL_MS;
 * if that returns true, it ends with ERROR_CANCELED. Call bring_down() also after an error.
 *
 * Errors: those of node_start(), directory_holder_open(), certificate_load() and join(), whose
 * ERROR_CONFLICT becomes ERROR_FORBIDDEN. ERROR_FORBIDDEN also if the node was removed from its
 * cluster, if the settings say that it is a member but it has no state, or if they have a token
 * but it has an identity already. Also those of damaged_start_repair(). */
MUST_CHECK int bring_up(struct bring_up *parts, const struct daemon_settings *settings,
                        struct endpoint *endpoint, bool (*canceled)(void *data), void *data,
                        struct error *error);

/* True: a new start would find the disk or the cluster port that this one has missed. Blocks; may be called
 * on any thread. */
bool bring_up_would_improve(const struct bring_up *parts, const struct daemon_settings *settings);

/* Stops the parts that exist. With REPLACES_COPY it calls set_aside(), which may set ERROR. */
void bring_down(struct bring_up *parts, unsigned node_stop_ms, bool replaces_copy,
                struct error *error);

#endif
