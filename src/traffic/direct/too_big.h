/* too_big.h - ICMP errors about the path's MTU that belong to no flow of this node.
 *
 * A router with several next hops chooses one for such an error by the error's own header. So the
 * connection that it quotes may pass another node. The rules note these errors for a second. A node that
 * can't get the others' errors limits the size of segments instead. The functions don't block. */
#ifndef LBSTATE_TRAFFIC_TOO_BIG_H
#define LBSTATE_TRAFFIC_TOO_BIG_H

#include "base/error.h"
#include "rules/ip.h"

#define TOO_BIG_MAX 512 /* Of each family. */

/* While this set has a protocol family, the MSS of a SYN for a held address fits an MTU of 1,280. */
#define TOO_BIG_CLAMP_SET "clamped"

/* The message from its fifth byte on: the MTU, the quoted IP header, and eight more bytes. */
#define TOO_BIG_SIZE_4 32
#define TOO_BIG_SIZE_6 52

struct mnl_socket;

struct too_big {
    size_t size; /* One of those two. */
    uint8_t bytes[TOO_BIG_SIZE_6];
};

/* Calls VISIT for each noted error. The errors are those of nfnetlink.h. */
MUST_CHECK int too_big_read(struct mnl_socket *socket,
                            void (*visit)(void *data, const struct too_big *too_big), void *data,
                            struct error *error);

/* Returns the source of the quoted packet, which is a listen address. */
struct ip too_big_get_address(const struct too_big *too_big);

/* Sends each error to its listen address. The rules translate it for the backend of its flow, and drop it
 * if there is none. ERROR_IO: there is no socket for that. */
MUST_CHECK int too_big_send(const struct too_big *all, size_t n, struct error *error);

#endif
