/* probe_tools.h - the sockets, tables and threads that all attempts share. For the thread of their loop. */
#ifndef LBSTATE_TRAFFIC_PROBE_TOOLS_H
#define LBSTATE_TRAFFIC_PROBE_TOOLS_H

#include "base/hash_table.h"
#include "traffic/dataplane/host/detours.h"
#include "traffic/probes/probe_connection.h"
#include "traffic/probes/probe_queues.h"
#include "traffic/probes/probe_settings.h"
#include "traffic/probes/probe_source.h"
#include "traffic/probes/streams.h"

#include <uv.h>

struct probe_tools {
    uv_loop_t *loop;
    struct hash_table senders; /* Read-only: one entry for each listen address that is a source. */
    struct udp_prober *udp;    /* Sends the UDP probes whose source is the node's address. */
    struct probe_settings settings;
    struct probe_queues queues; /* probe_tools_init() and probe_tools_close() leave these alone. */

    /* Only for probe_attempt.c. */
    struct tls_thread *tls_thread;     /* NULL until a probe needs it. */
    struct route_lookup *route_lookup; /* NULL until a probe needs it. */
    struct probe_translator translator;
    struct detours detours;
    struct probe_hosts *hosts;
    struct streams streams;
    struct queue draining; /* The connections of probe_tools_drain(), the oldest first. */
    size_t n_draining;
};

/* A listen address as a source of probes. It needs its own UDP sockets: all datagrams from one
 * socket to one target are one conntrack flow, and so get the same source address. */
struct probe_sender {
    struct hash_entry entry;
    struct probe_source source;
    struct udp_prober *udp;
    size_t n_users;
    uint64_t since_ms;
};

void probe_tools_init(struct probe_tools *tools, uv_loop_t *loop);

/* Ends TOOLS, after probe_subject_close() of all targets. The loop frees the memory later. */
void probe_tools_close(struct probe_tools *tools);

/* Takes over CONNECTION, which is established and has its result. A server that writes to a closed
 * connection logs an error. So the rest of its response is read, until it closes or a short time ends. */
void probe_tools_drain(struct probe_tools *tools, struct probe_connection *connection);

/* Opens ROUTE_LOOKUP unless it is open. False: that has failed, and the next call tries again. */
bool probe_tools_open_route_lookup(struct probe_tools *tools);

/* Returns the sender of ADDRESS, which the caller releases. */
struct probe_sender *probe_tools_take_sender(struct probe_tools *tools, const struct ip *address);

/* Drops a reference from probe_tools_take_sender(). SENDER may be NULL. */
void probe_tools_release_sender(struct probe_tools *tools, struct probe_sender *sender);

#endif
