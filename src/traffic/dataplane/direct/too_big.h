/* too_big.h - ICMP "packet too big" errors that belong to no flow of this node.
 *
 * A router with several next hops picks one by the error's own header, so the quoted connection may
 * pass another node. The rules keep such errors in a set for a second. A node that can't get the
 * other nodes' errors clamps the TCP MSS instead. The functions don't block. */
#ifndef LBSTATE_TRAFFIC_TOO_BIG_H
#define LBSTATE_TRAFFIC_TOO_BIG_H

#include "base/error.h"
#include "rules/ip.h"

#define TOO_BIG_MAX 512 /* The most ICMP errors that the rules store, for each IP family. */

/* The name of an nftables set whose elements are IP families: IPv4, IPv6 or both. For those
 * families, the rules lower the MSS in clients' SYNs to held VIPs, to fit an MTU of 1,280. */
#define TOO_BIG_CLAMP_SET "clamped"

/* How many bytes of an ICMP error are stored: the MTU, the quoted IP header, and 8 more. */
#define TOO_BIG_SIZE_4 32
#define TOO_BIG_SIZE_6 52

struct mnl_socket;

struct too_big {
    size_t size; /* TOO_BIG_SIZE_4 or TOO_BIG_SIZE_6. */
    uint8_t bytes[TOO_BIG_SIZE_6];
};

/* Calls VISIT for each ICMP error in the kernel's set. Fails with the errors of nfnetlink.h. */
MUST_CHECK int too_big_read(struct mnl_socket *socket,
                            void (*visit)(void *data, const struct too_big *too_big), void *data,
                            struct error *error);

/* Returns the source of the quoted packet, which is a listen address. */
struct ip too_big_get_address(const struct too_big *too_big);

/* Sends each ICMP error to its listen address. The rules pass it to the backend of its flow, or
 * drop it if this node has no such flow. ERROR_IO: a raw socket can't be opened. */
MUST_CHECK int too_big_send(const struct too_big *all, size_t n, struct error *error);

#endif
