/* transfer_check.h - reports that clients which a port has served still finish their handshakes,
 * but get no more data. These findings have the topic `transfers`. They cause no failover, because
 * another node may be no better. traffic.self_test=false switches them off. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_TRANSFER_CHECK_H
#define LBSTATE_TRAFFIC_TRANSFER_CHECK_H

#include "traffic/clients/answered_ports.h"
#include "traffic/core/vips.h"

/* All members are private. */
struct transfer_check {
    const struct vips *vips; /* NULL unless started. */
    uv_timer_t timer;
    uv_poll_t poll;
    struct mnl_socket *listener;
    struct mnl_socket *socket; /* For lookups; LISTENER receives the segments. */
    bool has_failed;           /* The last lookup has failed. */
    uint64_t now_us;           /* When the present callback began. */
    uint64_t lost_us;          /* When LISTENER last overflowed. */
    struct hash_table connections;
    struct answered_ports *ports;
};

/* VIPS and PORTS are borrowed. If the kernel lacks NFLOG, logs a warning and checks nothing. */
void transfer_check_start(struct transfer_check *check, uv_loop_t *loop, const struct vips *vips,
                          struct answered_ports *ports);

/* CHECK may be zeroed, and must live until the loop has ended. */
void transfer_check_stop(struct transfer_check *check);

#endif
