/* port_reuse.h - the order of source ports, which lets a new connection take a port that its target
 * still has in TIME_WAIT. port_reuse.nft has the rules, and says when they apply.
 *
 * The ports form 64 blocks, and so do the sequence numbers. In each *tick* of the wall clock, a block
 * of ports gets the next block of sequence numbers. So for 31 ticks, a port's next SYN has a higher
 * number than its last one. That holds across nodes, as far as their clocks agree. If they don't,
 * clients repeat some SYNs after a move. Pure functions. */
#ifndef LBSTATE_TRAFFIC_PORT_REUSE_H
#define LBSTATE_TRAFFIC_PORT_REUSE_H

#include "base/buffer.h"

#include <stdint.h>

#define PORT_BLOCKS          64
#define PORT_BLOCK_SEQUENCES (UINT32_MAX / PORT_BLOCKS + 1)
#define PORT_TICK_S          4

/* How long after its SYN a connection's port is in order. */
#define PORT_ORDER_S ((PORT_BLOCKS / 2 - 1) * PORT_TICK_S)

/* How long a closed flow keeps its port during the reuse. It must exceed a tick. */
#define PORT_REUSE_WAIT_S (PORT_TICK_S + 1)

/* Ports are reused above this many closed connections a second for a listen address, and until the
 * rate has been lower for at most PORT_REUSE_S. */
#define PORT_REUSE_RATE 500
#define PORT_REUSE_S    10

/* A client keeps its timestamps if it closes more connections a second first. Without them, Linux
 * needs half of its ports for 235. */
#define PORT_REUSE_CLIENT_RATE 200

/* The most connections a second in one block for one target. They fill less than nine tenths of it,
 * because the kernel gives up its search for a free port early. */
#define PORT_BLOCK_RATE 160

/* A set of the rules, which loader.h fills. For the first sequence number of each block, it has that
 * number plus each bit of its block of ports. */
#define PORT_ORDER_SET "port_order"

/* Returns the number of the tick at UNIX_S, the seconds since 1970. */
uint64_t port_reuse_get_tick(uint64_t unix_s);

/* Returns the block, from 0, for a SYN with the sequence number SEQUENCE in TICK. */
uint32_t port_reuse_get_block(uint32_t sequence, uint64_t tick);

/* Adds the placeholders of port_reuse.nft to VALUES (rule_text.h). */
void port_reuse_define(struct buffer *values);

#endif
