/* shutdown.h - hands the open connections over before the node's addresses move, and lets short
 * ones finish that can't move. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_SHUTDOWN_H
#define LBSTATE_TRAFFIC_SHUTDOWN_H

#include "traffic/control/session/session.h"
#include "traffic/control/session/syn_relay.h"

enum shutdown_drain { DRAIN_NONE, DRAIN_BEFORE_LEAVING, DRAIN_WHILE_SILENT };

/* The wait for open connections (the drain). Zeroed at first; must outlive the loop. */
struct shutdown {
    /* Private. */
    enum shutdown_drain drain;
    struct session *session;
    const struct vips *vips;
    uv_timer_t timer; /* Runs until the node leaves. Not initialized with DRAIN_NONE. */
    uint64_t drained_us;
    uint64_t fetched_us; /* The node waits no longer for the others to fetch its flows. */
    struct paused_address *addresses;
    struct flow_ending *endings; /* One for each of ADDRESSES. */
    size_t n_addresses;
    size_t n_carried;        /* The addresses whose connections all move with them. */
    bool has_copies;         /* The other nodes should fetch the last flows or affinity entries. */
    struct syn_relay *relay; /* NULL: no relay of SYNs was started. */
};

/* Begins the drain. This function or shutdown_advance() calls session_leave(). Call it only once. */
void shutdown_begin(struct shutdown *shutdown, uv_loop_t *loop, struct session *session,
                    const struct vips *vips);

/* Call it before each session_advance(). */
void shutdown_advance(struct shutdown *shutdown);

/* Ends the drain. Without a leader the whole drain happens in this call, which then blocks. Call it
 * after the session has stopped, and before the floating addresses are removed. */
void shutdown_finish_drain(struct shutdown *shutdown);

/* Blocks until the next holders have got the kept SYNs or the pause has ended. Then deletes the flows
 * of the addresses that have moved, and frees the state. */
void shutdown_close(struct shutdown *shutdown);

#endif
