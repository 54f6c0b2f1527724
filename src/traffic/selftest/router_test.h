/* router_test.h - trials the addresses through the default gateway, if that is on their link. The
 * holder's trial comes back to it, unless the router has a wrong ARP entry or a filter. Any other node tries only
 * until it has passed once, so that it knows the way when it takes over. That needs a health check.
 * A new holder also expects the way if it has a report of it (router_reports.h).
 *
 * The holder's finding has the topic `self_test`, and moves no address. On the loop. */
#ifndef LBSTATE_TRAFFIC_ROUTER_TEST_H
#define LBSTATE_TRAFFIC_ROUTER_TEST_H

#include "traffic/core/vips.h"
#include "traffic/selftest/trials.h"

/* Private. */
struct router_test {
    const struct vips *vips; /* NULL: it doesn't run. */
    struct trials *trials;
    struct mnl_socket *socket; /* NULL: it isn't open. */
    uv_timer_t timer;
    uv_timer_t report_timer;
    unsigned round;
    struct hash_table ways;  /* What is known of each address that has had a trial. */
    struct buffer addresses; /* Of the round. */
    size_t next;
    size_t next_report;
    struct tried_address *current; /* NULL: none has a trial or an error. */
    struct trial *trial;
};

/* VIPS and TRIALS are borrowed. */
void router_test_start(struct router_test *test, uv_loop_t *loop, const struct vips *vips,
                       struct trials *trials);

/* TEST may be zeroed. It must live until the loop has ended. */
void router_test_stop(struct router_test *test);

#endif
