/* wire.h - sends TCP segments of one family to a chosen MAC address, and receives the answers.
 *
 * The segments bypass the node's routes and firewall, as the packets of direct return's clients do.
 * The kernel's TCP also gets the answers, and would send a reset for an unknown connection. So each
 * source port has a socket that drops everything. All functions and callbacks run on the loop. */
#ifndef LBSTATE_TRAFFIC_WIRE_H
#define LBSTATE_TRAFFIC_WIRE_H

#include "rules/ip.h"
#include "traffic/net/mac.h"
#include "traffic/net/tcp_segment.h"

#include <uv.h>

/* So many connections to one port of one backend can be open at a time. */
#define WIRE_PORTS 16

struct wire;

/* SEGMENT is valid during the call, which must not close the wire. */
typedef void wire_receiver(void *data, const struct tcp_segment *segment);

/* FAMILY is 4 or 6. Returns 0 or an errno value. */
int wire_open(uv_loop_t *loop, int family, wire_receiver *receive, void *data,
              struct wire **ret_wire);

/* Closing takes the kernel some milliseconds. The loop frees the memory later. WIRE may be NULL. */
void wire_close(struct wire *wire);

/* Returns one of the source ports for segments. INDEX is below WIRE_PORTS. */
uint16_t wire_get_port(const struct wire *wire, unsigned index);

/* A segment that can't be sent is dropped without an error, like one that the link loses. */
void wire_send(const struct wire *wire, uint32_t interface, const struct mac *receiver,
               const struct tcp_segment *segment);

#endif
