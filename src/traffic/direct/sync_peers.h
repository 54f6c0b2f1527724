/* sync_peers.h - asks the lbtrafficd of each other member for the changes of its direct
 * connections, and gives them to the connection sync. The questions are RPCs, so they pass the
 * members' TLS and need no leader. The answers also have the open ports of
 * clients/shared_ports.h, the counts of bgp/missing_backends.h, the routes of bgp/aggregates.h,
 * and the errors of mtu_relay.h. While none of these is needed, this module asks seldom, for the ports of
 * clients/answered_ports.h. A node without addresses doesn't ask. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_SYNC_PEERS_H
#define LBSTATE_TRAFFIC_SYNC_PEERS_H

#include "traffic/clients/answered_ports.h"
#include "traffic/direct/conn_sync.h"
#include "traffic/session/caller.h"

/* Private. */
struct sync_peers {
    struct vips *vips; /* NULL: it is closed. */
    struct conn_sync *conn_sync;
    struct answered_ports *answered_ports;
    const char *socket;
    uv_timer_t timer;
    struct caller lister; /* Asks for the members. */
    uint64_t list_due_us;
    bool
        asks_often; /* It has needed more than the answered ports at the last sync_peers_advance(). */
    bool asks_flows;    /* The connection sync was active at the last sync_peers_advance(). */
    bool has_list;      /* The last such question was answered. */
    bool has_lost_list; /* It has failed, and the resync waits no longer for it. */
    struct queue all;   /* Of struct sync_peer. */
    size_t n_asked;     /* Questions for flows that are open. */
    uint64_t resync_us; /* Since then the node lacks flows. */
    unsigned n_resyncs; /* That of the VIPs. */
};

/* All arguments are borrowed. VIPS lacks flows from now on, until sync_peers_advance() ends that.
 * PEERS must be closed after an error, too. ERROR_IO, ERROR_NO_MEMORY. */
MUST_CHECK int sync_peers_open(struct sync_peers *peers, uv_loop_t *loop, const char *socket,
                               struct vips *vips, struct conn_sync *conn_sync,
                               struct answered_ports *answered_ports, struct error *error);

/* To be called before the VIPs are settled; cheap. */
void sync_peers_advance(struct sync_peers *peers);

/* Comes before conn_sync_close(). PEERS may be zeroed. It must live until the loop has ended, and
 * then needs sync_peers_free(). */
void sync_peers_close(struct sync_peers *peers);
void sync_peers_free(struct sync_peers *peers);

#endif
