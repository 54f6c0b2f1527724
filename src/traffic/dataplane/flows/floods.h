/* floods.h - frees the source ports and conntrack entries that a SYN flood has taken.
 *
 * The kernel keeps a half-open connection for a minute or two, so forged clients can use up the
 * ports of a listen address. While the kernel drops packets because it can't create flows, this
 * module deletes the half-open connections of held addresses after a second of silence. Otherwise
 * the host's timeouts apply. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_FLOODS_H
#define LBSTATE_TRAFFIC_FLOODS_H

#include "traffic/dataplane/flows/flow_reader.h"
#include "traffic/dataplane/netlink/element.h"

/* All members are private. */
struct floods {
    uv_loop_t *loop;
    struct flow_reader *reader;
    struct flow_poller poller;
    bool has_count;
    uint32_t n_drops;
    uint64_t start_ms; /* When the last pass began. */
    uint64_t until_ms; /* Keep deleting half-open flows until a pass starts after this time. */
    long flood_flows;  /* With fewer flows in the table, the next pass can wait. */
    uint64_t quiet_ms; /* Nothing is logged before this time. */

    /* During a pass, the worker thread owns the members below. */
    struct flow_reader_request request;
    struct elements held;
    uint32_t syn_sent_s; /* The host's conntrack timeouts for the two half-open states. */
    uint32_t syn_received_s;
    size_t n_young;
    size_t n_deleted;
};

/* Watches the kernel's drop counter until READER has closed. FLOODS must last as long. */
void floods_start(struct floods *floods, uv_loop_t *loop, struct flow_reader *reader);

#endif
