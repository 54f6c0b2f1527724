/* sync_peers.h - polls the lbtrafficd of each other member for changes of its connections. It passes
 * those of DSR to direct/conn_sync.h, and those of NAT to copies.h. The requests are RPCs, so they
 * use the members' TLS and need no leader. All functions run on the loop.
 *
 * The answers also carry data for clients/shared_ports.h, bgp/missing_backends.h, bgp/aggregates.h
 * and direct/mtu_relay.h. While none of that is needed, the module polls rarely, only for
 * clients/answered_ports.h. A node without addresses doesn't poll. */
#ifndef LBSTATE_TRAFFIC_SYNC_PEERS_H
#define LBSTATE_TRAFFIC_SYNC_PEERS_H

#include "traffic/clients/answered_ports.h"
#include "traffic/direct/conn_sync.h"
#include "traffic/session/caller.h"

/* All members are private. */
struct sync_peers {
    struct vips *vips; /* NULL after sync_peers_close(). */
    struct conn_sync *conn_sync;
    struct answered_ports *answered_ports;
    const char *socket;
    uv_timer_t timer;
    struct caller lister; /* Requests the list of members. */
    uint64_t list_due_us;
    bool asks_often;    /* Poll the members fast: for DSR, mtu_relay.h or shared_ports.h. */
    bool may_ask;       /* The last sync_peers_advance() has allowed requests. */
    bool asks_flows;    /* The connection sync was active at the last sync_peers_advance(). */
    bool has_list;      /* The last request for the list of members was answered. */
    bool has_lost_list; /* The members can't be listed, so stop waiting for their connections. */
    struct queue all;   /* Of struct sync_peer. */
    size_t n_known;     /* copies_count_peers() when the list was last requested for it. */
    size_t n_asked;     /* The pending requests to members. */
    uint64_t resync_us; /* When the last resync (fetching all missed connections) began. */
    unsigned n_resyncs; /* VIPS->n_flow_resyncs when the last resync began; a change starts one. */
};

/* All arguments are borrowed. Begins to fetch the other nodes' connections; VIPS->lacks_flows is
 * set until that is done. Close PEERS after an error, too. The errors are those of
 * caller_open(). */
MUST_CHECK int sync_peers_open(struct sync_peers *peers, uv_loop_t *loop, const char *socket,
                               struct vips *vips, struct conn_sync *conn_sync,
                               struct answered_ports *answered_ports, struct error *error);

/* Call the first before each controller_settle(), and the second after copies_advance(). The second sends
 * the requests that are due. Both are cheap. */
void sync_peers_advance(struct sync_peers *peers);
void sync_peers_ask(struct sync_peers *peers);

/* Call it before conn_sync_close(). PEERS may be zeroed. After the loop has ended, call
 * sync_peers_free(). */
void sync_peers_close(struct sync_peers *peers);
void sync_peers_free(struct sync_peers *peers);

#endif
