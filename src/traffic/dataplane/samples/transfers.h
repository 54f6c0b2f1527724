/* transfers.h - receives by NFLOG the headers of the first segments of sampled TCP connections.
 *
 * Conntrack can't replace this: it doesn't tell whether a side has sent data, and direct return
 * doesn't use it. The rules follow the connections that attempts.h has sampled. Any other connection costs
 * one lookup a packet, unless trace.nft skips it.
 *
 * The functions don't block, and return errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_TRANSFERS_H
#define LBSTATE_TRAFFIC_TRANSFERS_H

#include "base/error.h"
#include "rules/ip.h"
#include "traffic/model/judge/transfer_progress.h"

struct mnl_socket;
struct nlmsghdr;

/* The rules follow this many new connections a second, each for this long. */
#define TRANSFERS_RATE      200
#define TRANSFERS_FOLLOW_MS 40000

/* The rules log this many segments of each connection, to this NFLOG group. */
#define TRANSFERS_LOGGED_MAX 50
#define TRANSFERS_GROUP      27746 /* "lb" in ASCII. */

/* Hashed byte by byte, so it must have no padding. */
struct transfer_key {
    struct ip address;
    struct ip client;
    uint16_t port;
    uint16_t client_port;
};

struct followed_segment {
    struct transfer_key key;
    bool is_first;  /* The first logged segment of a connection: the handshake's last ACK. */
    bool is_direct; /* The server's segments don't pass this node. */
    bool is_routed; /* A router has lowered the segment's TTL. */
    struct transfer_segment segment;
};

/* Parses a MESSAGE from the NFLOG group TRANSFERS_GROUP. Returns false if it has no segment. */
bool transfers_parse(const struct nlmsghdr *message, struct followed_segment *ret_followed);

/* Gets the backend to which the kernel translates a flow. ERROR_NOT_FOUND: there is no flow. */
MUST_CHECK int transfers_find_backend(struct mnl_socket *socket, const struct transfer_key *key,
                                      struct ip *ret_backend, struct error *error);

/* Gets the direct_target_id() of a direct return flow's backend. ERROR_NOT_FOUND: no such flow. */
MUST_CHECK int transfers_find_target_id(struct mnl_socket *socket, const struct transfer_key *key,
                                        uint32_t *ret_id, struct error *error);

#endif
