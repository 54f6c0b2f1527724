/* ondemand_check.h - this node's part of one `lbctl lb check`. It asks the link who has the listen
 * address, probes the targets or connects as a client, and writes the RPC's answer. On the loop.
 *
 * Beside the members of client_evidence_write(), the answer has:
 *     steps            the results (steps.h)
 *     revision, ready  of a check: the record's revision, and whether the node served it at the start
 *     reached          of a visit: a test connection was answered. Behind BGP: the node offers the address.
 *     stands_in        of a visit: the node is a stand-in, so lbctl asks it if the holder isn't ready
 *     holder_fails     of a visit: the holder says on the link that clients of one of its addresses fail
 *     sessions         behind BGP, as in struct lease_offer_route
 *     self_test_fails  the node's self-test fails, so lbctl doesn't turn failed steps into warnings
 *     judges_excuses   always true. Without it, the lbctl of 0.5.0 would excuse failed steps itself. */
#ifndef LBSTATE_TRAFFIC_ONDEMAND_CHECK_H
#define LBSTATE_TRAFFIC_ONDEMAND_CHECK_H

#include "traffic/selftest/trials.h"
#include "traffic/selftest/client_evidence.h"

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

/* Starts a check. OPTIONS is copied, and what it points to is borrowed. ERROR_NO_MEMORY. */
MUST_CHECK int ondemand_check_start(const struct ondemand_check_options *options,
                                    struct ondemand_check **ret_ondemand_check,
                                    struct error *error);

/* Ends a running check without calling its DONE. The loop frees the memory later. */
void ondemand_check_cancel(struct ondemand_check *ondemand_check);

#endif
