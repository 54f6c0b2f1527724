/* drain_probes.h - asks the ends of a draining backend's connections whether they still have them, and finds
 * the clients that have vanished.
 *
 * A probe is that of resets.h, for a flow that stays. An end that has the connection acknowledges, and
 * that passes the flow. An end that has lost the connection answers this with a reset, which ends the flow.
 *
 * The kernel doesn't tell who has sent a packet. But each packet restarts the flow's timeout. So only the
 * first probe also goes to the backend, and a flow whose expiry then stays the same has a silent client.
 * That flow isn't deleted: a firewall that checks sequence numbers drops the probes of a live connection.
 *
 * Pure functions. */
#ifndef LBSTATE_TRAFFIC_DRAIN_PROBES_H
#define LBSTATE_TRAFFIC_DRAIN_PROBES_H

#include "traffic/kernel/nat.h"

#define DRAIN_PROBES_PERIOD_S 20

/* A client has vanished after so many unanswered probes in a row. It is the default of TCP keepalive. */
#define DRAIN_PROBES_UNANSWERED 9

/* The probed connections of one listen address. Zero it. */
struct drain_probes {
    struct buffer known; /* What the last complete sweep has seen, sorted. */
    struct buffer seen;  /* By the running sweep. */
};

void drain_probes_close(struct drain_probes *probes);

/* A sweep calls this for each flow of the address, which it has read at NOW_MS. If a probe is due, this
 * appends a struct flow for resets_provoke() to OUT. True: the client has vanished. SERVICE may be NULL. */
bool drain_probes_visit(struct drain_probes *probes, const struct service *service,
                        const struct flow *flow, uint64_t now_ms, uint32_t period_s,
                        struct buffer *out);

/* Ends a sweep. One that IS_COMPLETE has visited all flows, so the others are forgotten. Any other sweep is
 * itself forgotten, and so is one that lacked memory. */
void drain_probes_finish(struct drain_probes *probes, bool is_complete);

#endif
