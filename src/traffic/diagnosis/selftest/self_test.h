/* self_test.h - regularly sends trials to other holders' addresses that have health checks, as a
 * client would, and sets the findings of the topic `self_test` (doc/reference/self-test.md). These
 * findings cause no failover. Runs on the loop.
 *
 * A *round* gives each port one trial. After a failure, a port gets series until one passes.
 * Two more ways go through the addresses of the round, each at its own pace: lookups by ARP or ND,
 * and trials through the router (router_test.h). */
#ifndef LBSTATE_TRAFFIC_SELF_TEST_H
#define LBSTATE_TRAFFIC_SELF_TEST_H

#include "traffic/diagnosis/selftest/client_evidence.h"
#include "traffic/diagnosis/selftest/trials.h"

struct answered_ports;
struct self_test;

/* All arguments must outlive the self-test. */
struct self_test *self_test_open(uv_loop_t *loop, const struct vips *vips, struct trials *trials,
                                 struct client_evidence *client_evidence,
                                 const struct answered_ports *answered_ports);

/* Takes a failure report or a router report from the link. DATA is the self-test. */
void self_test_hear(void *data, const struct vip *vip, const struct frame *frame);

/* TEST may be NULL. The loop must run afterwards, to free the memory. */
void self_test_close(struct self_test *test);

#endif
