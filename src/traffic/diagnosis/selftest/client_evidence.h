/* client_evidence.h - finds out after failed trials whether a port's real clients are served. Reads
 * this node's kernel, and asks the holder by an RPC that needs no leader. On the loop. */
#ifndef LBSTATE_TRAFFIC_CLIENT_EVIDENCE_H
#define LBSTATE_TRAFFIC_CLIENT_EVIDENCE_H

#include "traffic/control/session/caller.h"
#include "traffic/control/vip/vips.h"
#include "traffic/dataplane/samples/served.h"

/* Asks a member whether real clients are served. The caller owns it, and sets fields up to DONE. */
struct client_evidence_question {
    struct ip address;
    uint64_t member_id; /* The member that is asked. */
    const char *port;   /* Such as "tcp/80", or NULL for any port. Borrowed. */
    void *data;
    /* Called once, maybe before client_evidence_ask() returns. CLIENTS is CLIENTS_UNKNOWN if the
     * member doesn't answer. */
    void (*done)(void *data, enum clients clients);

    /* Results, which DONE may read. */
    bool is_answered;
    struct ip gateway; /* The member's default gateway. Its family is 0 if unknown. */
    bool is_guarded;   /* The member's firewall admits some clients to PORT, but no members. */
    bool is_unused;    /* ADDRESS is floating, and no known client uses its health check's port. */

    struct queue link; /* Private. */
};

struct client_evidence {
    const struct vips *vips; /* Read-only. The other members are private. */
    struct mnl_socket *socket;
    struct caller caller;
    char path[64 + IP_TEXT_SIZE];
    struct queue waiting;
    struct client_evidence_question *asked; /* The question awaiting an answer, or NULL. */
};

/* SOCKET is the path of lbstated's socket; it and VIPS are borrowed. CLIENT_EVIDENCE must be closed
 * even after an error, and must live until the loop has ended. Returns errors of caller_open() and
 * nfnetlink_open(). */
MUST_CHECK int client_evidence_open(struct client_evidence *client_evidence, uv_loop_t *loop,
                                    const char *socket, const struct vips *vips,
                                    struct error *error);

/* All questions must have ended. CLIENT_EVIDENCE may be zeroed. */
void client_evidence_close(struct client_evidence *client_evidence);

/* Returns the id of the member that gets the clients of VIP, whose record is RECORD. */
uint64_t client_evidence_choose_member(const struct vip *vip, const struct catalog_record *record);

void client_evidence_ask(struct client_evidence *client_evidence,
                         struct client_evidence_question *question);

/* Cancels a QUESTION whose DONE hasn't been called yet. */
void client_evidence_cancel(struct client_evidence *client_evidence,
                            struct client_evidence_question *question);

/* True if PORT of VIP has a self-test, and this node knows no excuse (trial_excuse.h) for failed
 * trials there. PORT 0 means any port. */
bool client_evidence_lacks_excuse(const struct client_evidence *client_evidence,
                                  const struct vip *vip, uint8_t protocol, uint16_t port);

/* True if this node has just served a client at PORT of VIP; see served_find_way_back(). */
bool client_evidence_is_served(const struct client_evidence *client_evidence, const struct vip *vip,
                               uint8_t protocol, uint16_t port, bool is_routed);

/* True if this node has served a client of an address of FAMILY behind BGP within AGE_MS. */
bool client_evidence_has_bgp_client(const struct client_evidence *client_evidence, int family,
                                    unsigned age_ms);

/* Writes this node's answer about ADDRESS as JSON members. A daemon that has just started doesn't
 * know its ports yet, and writes nothing.
 * - "served": the ports with a self-test that have served clients within SERVED_MEMORY_MS.
 * - "failing": the ports with CLIENTS_FAILING.
 * - "gateway": the default gateway, if any. A link-local one wouldn't identify the link, so the
 *   route's source replaces it.
 * - "guarded", "unused": see host_path_shuts_members_out() and host_path_is_port_unused(). */
void client_evidence_write(const struct client_evidence *client_evidence, const struct ip *address,
                           struct json_writer *w);

#endif
