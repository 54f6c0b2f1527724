/* client_evidence.h - finds out whether real clients of a port are served, after failed trials. It reads this
 * node's kernel, and asks the holder by an RPC, which needs no leader. On the loop. */
#ifndef LBSTATE_TRAFFIC_CLIENT_EVIDENCE_H
#define LBSTATE_TRAFFIC_CLIENT_EVIDENCE_H

#include "traffic/clients/served.h"
#include "traffic/core/vips.h"
#include "traffic/session/caller.h"

/* Belongs to the asker, who sets the members up to DONE. */
struct client_evidence_question {
    struct ip address;
    uint64_t member_id; /* Who is asked. */
    const char *port;   /* Such as "tcp/80"; borrowed. NULL: any. */
    void *data;
    /* Called once, maybe before client_evidence_ask() returns. CLIENTS_UNKNOWN also if the member doesn't answer. */
    void (*done)(void *data, enum clients clients);

    /* For DONE. */
    bool is_answered;  /* By the member. */
    struct ip gateway; /* Of the member's default route. The family 0: unknown. */
    bool is_guarded;   /* See host_path_shuts_members_out(). */
    bool is_unused;    /* See host_path_is_port_unused(). */

    struct queue link; /* Private. */
};

/* Private. */
struct client_evidence {
    const struct vips *vips;
    struct mnl_socket *socket;
    struct caller caller;
    char path[64 + IP_TEXT_SIZE];
    struct queue waiting;
    struct client_evidence_question *asked; /* NULL: none, or it was cancelled. */
};

/* VIPS and SOCKET, which is lbstated's, are borrowed. CLIENT_EVIDENCE must be closed after an error, too, and
 * must live until the loop has ended. The errors are those of caller_open() and nfnetlink_open(). */
MUST_CHECK int client_evidence_open(struct client_evidence *client_evidence, uv_loop_t *loop,
                                    const char *socket, const struct vips *vips,
                                    struct error *error);

/* All questions must have ended. CLIENT_EVIDENCE may be zeroed. */
void client_evidence_close(struct client_evidence *client_evidence);

/* Returns the id of the member that gets the clients of VIP, which has RECORD. */
uint64_t client_evidence_choose_member(const struct vip *vip, const struct catalog_record *record);

void client_evidence_ask(struct client_evidence *client_evidence,
                         struct client_evidence_question *question);

/* Ends a question whose DONE wasn't called yet. */
void client_evidence_cancel(struct client_evidence *client_evidence,
                            struct client_evidence_question *question);

/* True: that port of VIP has a self-test, and this node's answer wouldn't excuse failed trials there.
 * The PORT 0: any. */
bool client_evidence_lacks_excuse(const struct client_evidence *client_evidence,
                                  const struct vip *vip, uint8_t protocol, uint16_t port);

/* True: this node has served a client of an address of FAMILY behind BGP within AGE_MS. */
bool client_evidence_has_bgp_client(const struct client_evidence *client_evidence, int family,
                                    unsigned age_ms);

/* Writes the member "served": the ports of ADDRESS that have a self-test, and whose clients this node
 * has served within SERVED_MEMORY_MS. "failing" has those with CLIENTS_FAILING instead. "gateway" is that of
 * the default route, if there is one. A link-local one wouldn't tell the asker its link, so the route's
 * source stands for it. "guarded" has the ports of host_path_shuts_members_out(), and
 * "unused" is true for host_path_is_port_unused(). A daemon that has just started doesn't know its ports
 * yet, and writes nothing. */
void client_evidence_write(const struct client_evidence *client_evidence, const struct ip *address,
                           struct json_writer *w);

#endif
