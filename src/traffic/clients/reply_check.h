/* reply_check.h - the findings of the topic `replies`: real clients of a port aren't
 * served, and no other finding says why. Another node may be no better, so they move no address.
 * traffic.self_test=false switches them off. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_REPLY_CHECK_H
#define LBSTATE_TRAFFIC_REPLY_CHECK_H

#include "traffic/clients/answered_ports.h"
#include "traffic/core/vips.h"

/* Private. */
struct reply_check {
    const struct vips *vips; /* NULL: it doesn't run. */
    struct answered_ports *answered_ports;
    uv_timer_t timer;
    struct mnl_socket *socket;
    bool has_failed;
    uint64_t now_us;         /* Of the reading. */
    uint64_t sampled_us;     /* When the known clients of UDP were last read. */
    struct hash_table table; /* The ports with failed attempts, */
    struct queue ports;      /* and the same in the order of their first one. */
    struct backend_reply_check *backends;
};

/* Reads the kernel's open attempts once a second while the node gets clients. VIPS and ANSWERED_PORTS are
 * borrowed. The check keeps the UDP clients of ANSWERED_PORTS up to date. */
void reply_check_start(struct reply_check *check, uv_loop_t *loop, const struct vips *vips,
                       struct answered_ports *answered_ports);

/* CHECK may be zeroed. It must live until the loop has ended. */
void reply_check_stop(struct reply_check *check);

#endif
