/* sync_peers.h - polls the lbtrafficd of each other member for changes of its connections. It passes
 * those of DSR to conn_sync.h, and those of NAT to copies.h. The requests are RPCs, so they
 * use the members' TLS and need no leader. All functions run on the loop.
 *
 * The answers also carry *sections*, in which a node tells the others about further subjects. While
 * no section is urgent and no service has DSR, the module polls rarely. A node without addresses
 * doesn't poll. */
#ifndef LBSTATE_TRAFFIC_SYNC_PEERS_H
#define LBSTATE_TRAFFIC_SYNC_PEERS_H

#include "traffic/control/direct/conn_sync.h"
#include "traffic/control/session/caller.h"

#define SYNC_SECTIONS_MAX 4

/* One subject of the answers. Each function gets DATA. The last two may be NULL. */
struct sync_section {
    void *data;
    /* Adds members to the JSON object that answers another node. */
    void (*write)(void *data, struct json_writer *w);
    /* Takes the ANSWER of the member MEMBER_ID, which may be of another release. NULL: the request
     * has failed. */
    void (*read)(void *data, int64_t member_id, const json_t *answer);
    /* Returns how often the section needs an answer of each member at present. 0: rarely. */
    unsigned (*get_pause_ms)(void *data);
    /* Is called every few seconds, even if no member answers. */
    void (*expire)(void *data);
};

/* All members are private. */
struct sync_peers {
    struct vips *vips; /* NULL after sync_peers_close(). */
    struct conn_sync *conn_sync;
    struct sync_section sections[SYNC_SECTIONS_MAX];
    size_t n_sections;
    const char *socket;
    uv_timer_t timer;
    struct caller lister; /* Requests the list of members. */
    uint64_t list_due_us;
    bool asks_often;    /* Poll the members fast: for DSR, or for an urgent section. */
    bool may_ask;       /* The last sync_peers_advance() has allowed requests. */
    bool asks_flows;    /* The connection sync was active at the last sync_peers_advance(). */
    bool has_list;      /* The last request for the list of members was answered. */
    bool has_lost_list; /* The members can't be listed, so stop waiting for their connections. */
    struct queue all;   /* Of struct sync_peer. */
    size_t n_known;     /* copies_count_peers() when the list was last requested for it. */
    size_t n_asked;     /* The pending requests to members. */
    uint64_t resync_us; /* When the last resync (fetching all missed connections) began. */
    unsigned n_resyncs; /* VIPS->n_flow_resyncs when the last resync began; a change starts one. */
    struct mnl_socket *relay_socket; /* Reads the ICMP errors. NULL until it is used. */
    bool has_relay_failed;
};

/* All arguments are borrowed. Begins to fetch the other nodes' connections; VIPS->lacks_flows is
 * set until that is done. Close PEERS after an error, too. The errors are those of
 * caller_open(). */
MUST_CHECK int sync_peers_open(struct sync_peers *peers, uv_loop_t *loop, const char *socket,
                               struct vips *vips, struct conn_sync *conn_sync, struct error *error);

/* Adds a copy of SECTION to those of too_big.h, missing_backends.h and aggregates.h. */
void sync_peers_add_section(struct sync_peers *peers, const struct sync_section *section);

/* Writes all sections into the JSON object that answers another node. */
void sync_peers_write_sections(const struct sync_peers *peers, struct json_writer *w);

/* Call the first before each controller_settle(), and the second after copies_advance(). The second sends
 * the requests that are due. Both are cheap. */
void sync_peers_advance(struct sync_peers *peers);
void sync_peers_ask(struct sync_peers *peers);

/* Call it before conn_sync_close(). PEERS may be zeroed. After the loop has ended, call
 * sync_peers_free(). */
void sync_peers_close(struct sync_peers *peers);
void sync_peers_free(struct sync_peers *peers);

#endif
