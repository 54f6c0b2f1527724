/* reply_check.h - reports that the real clients of a port aren't served, unless another finding
 * explains why. These findings have the topic `replies`. They cause no failover, because another
 * node may be no better. traffic.self_test=false switches them off. All functions run on the
 * loop. */
#ifndef LBSTATE_TRAFFIC_REPLY_CHECK_H
#define LBSTATE_TRAFFIC_REPLY_CHECK_H

#include "traffic/clients/answered_ports.h"
#include "traffic/core/vips.h"

/* All members are private. */
struct reply_check {
    const struct vips *vips; /* NULL unless started. */
    struct answered_ports *answered_ports;
    uv_timer_t timer;
    struct mnl_socket *socket;
    bool has_failed;
    uint64_t now_us;         /* When the present reading began. */
    uint64_t sampled_us;     /* When the known UDP clients were last read. */
    struct hash_table table; /* The ports with failed attempts. */
    struct queue ports;      /* The ports of TABLE, in the order of their first failure. */
    struct backend_reply_check *backends;
};

/* Reads the kernel's open attempts once a second while the node gets clients. VIPS and
 * ANSWERED_PORTS are borrowed. The check keeps the UDP clients of ANSWERED_PORTS up to date. */
void reply_check_start(struct reply_check *check, uv_loop_t *loop, const struct vips *vips,
                       struct answered_ports *answered_ports);

/* CHECK may be zeroed, and must live until the loop has ended. */
void reply_check_stop(struct reply_check *check);

#endif
