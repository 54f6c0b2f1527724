/* transfer_check.h - the findings of the topic `transfers`: clients that a port has served still finish their
 * handshakes, but no longer get its data. They move no address, because another node may be no better.
 * traffic.self_test=false switches them off. All functions run on the loop. */
#ifndef LBSTATE_TRAFFIC_TRANSFER_CHECK_H
#define LBSTATE_TRAFFIC_TRANSFER_CHECK_H

#include "traffic/clients/answered_ports.h"
#include "traffic/core/vips.h"

/* Private. */
struct transfer_check {
    const struct vips *vips; /* NULL: it doesn't run. */
    uv_timer_t timer;
    uv_poll_t poll;
    struct mnl_socket *listener;
    struct mnl_socket *socket; /* For requests. */
    bool has_failed;           /* The last request has. */
    uint64_t now_us;           /* Of the present callback. */
    uint64_t lost_us;          /* When segments were last lost. */
    struct hash_table connections;
    struct answered_ports *ports;
};

/* VIPS and PORTS are borrowed. If the kernel can't pass on segments, this logs a warning and checks nothing. */
void transfer_check_start(struct transfer_check *check, uv_loop_t *loop, const struct vips *vips,
                          struct answered_ports *ports);

/* CHECK may be zeroed. It must live until the loop has ended. */
void transfer_check_stop(struct transfer_check *check);

#endif
