/* source_ports.h - counts the source ports that translated flows take. Pure functions.
 *
 * The flows from one source address to one port of a target need different source ports, whichever
 * listen address they have. A closed flow keeps its port until it expires. A flow that keeps its client's
 * address takes none of the node's ports. */
#ifndef LBSTATE_TRAFFIC_SOURCE_PORTS_H
#define LBSTATE_TRAFFIC_SOURCE_PORTS_H

#include "base/hash_table.h"
#include "traffic/kernel/nat.h"

#define SOURCE_PORTS 64512 /* From 1024 to 65535. */

#define SOURCE_PORTS_LISTED_MAX 1000

/* A flow that expires within this time, as after a reset, soon gives its port back. */
#define SOURCE_PORTS_BRIEF_S 10

/* There is no padding. */
struct port_key {
    struct ip source;
    struct ip target;
    uint32_t protocol;
};

/* The source ports for the port of a target that has the most flows. */
struct port_use {
    struct port_key key;
    uint32_t target_port; /* It follows KEY, so that both together are a key, too. */
    struct ip address;    /* The lowest listen address of the flows. */
    uint32_t n_used;
    uint32_t n_lasting; /* Those of N_USED whose flows aren't brief. */
};

/* A zeroed one is empty. All members are private. */
struct source_ports {
    struct hash_table ports;
    bool has_failed;
};

void source_ports_add(struct source_ports *ports, const struct flow *flow);

/* Fills OUT, which is empty, with a struct port_use for each key: the fullest first, and at most
 * SOURCE_PORTS_LISTED_MAX. Leaves PORTS empty. False: memory was short, now or for a flow. */
MUST_CHECK bool source_ports_finish(struct source_ports *ports, struct buffer *out);

#endif
