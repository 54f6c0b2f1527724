/* source_ports.h - counts the source ports that flows with SNAT occupy. Pure functions.
 *
 * The flows from one source address to one port of a target need different source ports, whichever
 * listen address they have. A closed flow keeps its port until it expires. A flow that keeps its
 * client's address as the source occupies no port of the node. */
#ifndef LBSTATE_TRAFFIC_SOURCE_PORTS_H
#define LBSTATE_TRAFFIC_SOURCE_PORTS_H

#include "base/hash_table.h"
#include "traffic/dataplane/nat/nat.h"

#define SOURCE_PORTS 64512 /* The ports from 1024 to 65535. */

#define SOURCE_PORTS_LISTED_MAX 1000

#define SOURCE_PORTS_BRIEF_S 10

/* A source address, target and protocol. Compared byte by byte, so it must have no padding. */
struct port_key {
    struct ip source;
    struct ip target;
    uint32_t protocol;
};

/* The use of source ports for one KEY, at the target port that has the most flows. */
struct port_use {
    struct port_key key;
    uint32_t target_port; /* Directly after KEY, because both together form a hash key. */
    struct ip address;    /* The lowest listen address of the flows that use these ports. */
    uint32_t n_used;
    uint32_t n_lasting; /* Those of N_USED that expire after more than SOURCE_PORTS_BRIEF_S. */
};

/* The counts of one dump of the flows. A zeroed struct is empty. All members are private. */
struct source_ports {
    struct hash_table ports;
};

void source_ports_add(struct source_ports *ports, const struct flow *flow);

/* Fills the empty buffer OUT with a struct port_use for each key, by falling N_USED, up to
 * SOURCE_PORTS_LISTED_MAX. Empties PORTS. */
void source_ports_finish(struct source_ports *ports, struct buffer *out);

#endif
