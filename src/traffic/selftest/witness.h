/* witness.h - finds out whether real clients of a port are served, after failed tries. It reads this
 * node's kernel, and asks the holder by an RPC, which needs no leader. On the loop. */
#ifndef LBSTATE_TRAFFIC_WITNESS_H
#define LBSTATE_TRAFFIC_WITNESS_H

#include "traffic/decisions/vips.h"
#include "traffic/kernel/served.h"
#include "traffic/net/caller.h"

/* Belongs to the asker, who sets the members up to DONE. */
struct witness_question {
    struct ip address;
    uint64_t member_id; /* Who is asked. */
    const char *port;   /* Such as "tcp/80"; borrowed. NULL: any. */
    void *data;
    /* Called once, maybe before witness_ask() returns. CLIENTS_UNKNOWN also if the member doesn't answer. */
    void (*done)(void *data, enum clients clients);

    /* For DONE. */
    bool is_answered;  /* By the member. */
    struct ip gateway; /* Of the member's default route. The family 0: unknown. */
    bool is_guarded;   /* See host_path_shuts_members_out(). */
    bool is_unused;    /* See host_path_is_port_unused(). */

    struct queue link; /* Private. */
};

/* Private. */
struct witness {
    const struct vips *vips;
    struct mnl_socket *socket;
    struct caller caller;
    char path[64 + IP_TEXT_SIZE];
    struct queue waiting;
    struct witness_question *asked; /* NULL: none, or it was cancelled. */
};

/* VIPS and SOCKET, which is lbstated's, are borrowed. WITNESS must be closed after an error, too, and
 * must live until the loop has ended. The errors are those of caller_open() and nfnetlink_open(). */
MUST_CHECK int witness_open(struct witness *witness, uv_loop_t *loop, const char *socket,
                            const struct vips *vips, struct error *error);

/* All questions must have ended. WITNESS may be zeroed. */
void witness_close(struct witness *witness);

/* Returns the id of the member that gets the clients of VIP, which has RECORD. */
uint64_t witness_choose_member(const struct vip *vip, const struct catalog_record *record);

void witness_ask(struct witness *witness, struct witness_question *question);

/* Ends a question whose DONE wasn't called yet. */
void witness_cancel(struct witness *witness, struct witness_question *question);

/* True: that port of VIP has a self-test, and this node's answer wouldn't excuse failed tries there.
 * The PORT 0: any. */
bool witness_lacks_excuse(const struct witness *witness, const struct vip *vip, uint8_t protocol,
                          uint16_t port);

/* True: this node has served a client of an address of FAMILY behind BGP within AGE_MS. */
bool witness_has_routed_client(const struct witness *witness, int family, unsigned age_ms);

/* Writes the member "served": the ports of ADDRESS that have a self-test, and whose clients this node
 * has served within SERVED_MEMORY_MS. "failing" has those with CLIENTS_FAILING instead. "gateway" is that of
 * the default route, if there is one. A link-local one wouldn't tell the asker its link, so the route's
 * source stands for it. "guarded" has the ports of host_path_shuts_members_out(), and
 * "unused" is true for host_path_is_port_unused(). */
void witness_write(const struct witness *witness, const struct ip *address, struct json_writer *w);

#endif
