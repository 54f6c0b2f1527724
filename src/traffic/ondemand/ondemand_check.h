/* ondemand_check.h - tests a listen address now, for `lbctl lb check`: it asks the link who has the
 * address, and probes. All functions and callbacks run on the loop.
 *
 * Beside the members of client_evidence_write(), the answer has:
 *     steps            see steps.h
 *     revision, ready  of a check. Ready: the node answered for the address when the check began.
 *     reached          of a visit: a try was answered. Behind BGP: the node announces the address.
 *     stands_in        of a visit. lbctl then asks this node in place of a holder that isn't ready.
 *     holder_fails     of a visit: the holder says on the link that clients of one of its addresses fail.
 *     sessions         behind BGP, as in struct lease_offer_route
 *     self_test_fails  lbctl then doesn't turn this node's failures into warnings.
 *     judges_excuses   true. Release 0.4.0 omits it, and leaves the excuses of tries to lbctl. */
#ifndef LBSTATE_TRAFFIC_ONDEMAND_CHECK_H
#define LBSTATE_TRAFFIC_ONDEMAND_CHECK_H

#include "traffic/selftest/tries.h"
#include "traffic/selftest/client_evidence.h"

struct ondemand_check;

enum ondemand_check_kind {
    ONDEMAND_CHECK_CHECK, /* By the holder: its own state, and the way to each target. */
    ONDEMAND_CHECK_VISIT, /* By another member, as a client. */
};

struct ondemand_check_options {
    uv_loop_t *loop;
    const struct vips *vips;
    struct tries *tries;
    struct client_evidence *client_evidence;
    enum ondemand_check_kind kind;
    struct ip address;
    struct json_writer *writer; /* Gets the members of the answer, just before DONE. */

    void *data;
    /* Called within about 4.5 s, but not before ondemand_check_start() returns. The on-demand check
     * has ended by then. */
    void (*done)(void *data);
};

/* ERROR_NO_MEMORY. */
MUST_CHECK int ondemand_check_start(const struct ondemand_check_options *options,
                                    struct ondemand_check **ret_ondemand_check,
                                    struct error *error);

/* Ends an on-demand check whose DONE wasn't called yet. It won't be called. The loop frees the
 * memory. */
void ondemand_check_cancel(struct ondemand_check *ondemand_check);

#endif
