/* transfers.h - the headers of the first segments of a sample of real TCP connections, which the rules
 * send to the daemon by NFLOG.
 *
 * Connection tracking can't replace that: it doesn't tell whether a side has sent data, and direct return
 * has none. The rules choose a connection when its handshake ends. Any other connection costs one lookup
 * for each packet, unless trace.h skips it. The functions don't block, and have the errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_TRANSFERS_H
#define LBSTATE_TRAFFIC_TRANSFERS_H

#include "base/error.h"
#include "rules/ip.h"
#include "traffic/clients/transfer_segment.h"

struct mnl_socket;
struct nlmsghdr;

/* The rules follow so many new connections a second, each for so long. */
#define TRANSFERS_RATE      200
#define TRANSFERS_FOLLOW_MS 40000

/* They log so many segments of each connection, to this group of NFLOG. */
#define TRANSFERS_LOGGED_MAX 50
#define TRANSFERS_GROUP      27746 /* "lb" */

/* It has no padding. */
struct transfer_key {
    struct ip address;
    struct ip client;
    uint16_t port;
    uint16_t client_port;
};

struct followed_segment {
    struct transfer_key key;
    bool is_first;  /* It ends the handshake. */
    bool is_direct; /* The server's segments don't pass this node. */
    bool is_routed; /* A router has lowered its TTL. */
    struct transfer_segment segment;
};

/* Opens the socket that gets the segments. ERROR_FORBIDDEN also means that another program has the group. */
MUST_CHECK int transfers_listen(struct mnl_socket **ret_socket, struct error *error);

/* Takes a MESSAGE that nflog_receive() has got from that socket. False: it has no segment. */
bool transfers_parse(const struct nlmsghdr *message, struct followed_segment *ret_followed);

/* Gets the address to which the kernel translates a connection. ERROR_NOT_FOUND: it has no such flow. */
MUST_CHECK int transfers_find_backend(struct mnl_socket *socket, uint8_t protocol,
                                      const struct transfer_key *key, struct ip *ret_backend,
                                      struct error *error);

/* The same under direct return, for the result of direct_target_id(). */
MUST_CHECK int transfers_find_target_id(struct mnl_socket *socket, const struct transfer_key *key,
                                        uint32_t *ret_id, struct error *error);

/* The same for a connection whose handshake hasn't ended. */
MUST_CHECK int transfers_find_opening_id(struct mnl_socket *socket, const struct transfer_key *key,
                                         uint32_t *ret_id, struct error *error);

#endif
