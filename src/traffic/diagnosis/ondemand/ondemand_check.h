/* ondemand_check.h - this node's part of one `lbctl lb check`: asks by ARP who has the VIP, and
 * probes the targets (a *check*) or connects as a client (a *visit*). Runs on the loop.
 *
 * The RPC's answer is a struct rpc_check (entity/rpc_body.h), with the further members of
 * client_evidence_write(). */
#ifndef LBSTATE_TRAFFIC_ONDEMAND_CHECK_H
#define LBSTATE_TRAFFIC_ONDEMAND_CHECK_H

#include "traffic/diagnosis/selftest/client_evidence.h"
#include "traffic/diagnosis/selftest/trials.h"

struct ondemand_check;

enum ondemand_check_kind {
    ONDEMAND_CHECK_CHECK, /* The holder tests its own state, and probes each target. */
    ONDEMAND_CHECK_VISIT, /* Another member connects to the address as a client. */
};

struct ondemand_check_options {
    uv_loop_t *loop;
    const struct vips *vips;
    struct trials *trials;
    struct client_evidence *client_evidence;
    enum ondemand_check_kind kind;
    struct ip address;
    struct json_writer *writer; /* Gets the answer's JSON members, just before DONE. */

    void *data;
    /* Called within about 4.5 s, but not before ondemand_check_start() returns. The check has ended
     * by then, and must not be cancelled. */
    void (*done)(void *data);
};

/* Starts a check. OPTIONS is copied, and what it points to is borrowed. */
struct ondemand_check *ondemand_check_start(const struct ondemand_check_options *options);

/* Ends a running check without calling its DONE. The loop frees the memory later. */
void ondemand_check_cancel(struct ondemand_check *ondemand_check);

#endif
