/* served.h - the ports at which real clients have just been served. A TCP client counts once it has
 * acknowledged the SYN-ACK, so an answer that is lost behind this node proves nothing. For UDP an answer
 * that leaves is enough, but only while no answer to a try leaves. Tries (try_mark.h) and the node's own clients don't count. */
#ifndef LBSTATE_TRAFFIC_SERVED_H
#define LBSTATE_TRAFFIC_SERVED_H

#include "base/buffer.h"
#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

#define SERVED_MEMORY_MS 8000

/* The declaration of a set of ports, for both tables. */
#define SERVED_SET(NAME)                                                                           \
    "set " NAME "_$ { type ~ . inet_proto . inet_service; flags dynamic, timeout; timeout 8s;"     \
    " gc-interval 8s; size 65536; }\n"

/* Appends the sets and chains, for the body of the table inet. trace.c leads packets to these chains,
 * which return:
 *
 *     served_answer   takes a SYN-ACK or a datagram on its way from a listen address to a client
 *     served_request  takes a client's TCP segment with ACK and without SYN, before its translation */
void served_write_rules(struct buffer *text);

/* What real clients have met at a port. */
enum clients {
    CLIENTS_UNKNOWN,
    CLIENTS_SERVED,
    CLIENTS_FAILING, /* Only under direct return: a target has left them waiting. */
};

/* Looks for one port in the table inet, or in that for direct return. This waits for no transaction, so it
 * may run on the loop. Errors of nfnetlink.h, but not ERROR_NOT_FOUND. */
MUST_CHECK int served_find(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                           uint8_t protocol, uint16_t port, enum clients *ret_clients,
                           struct error *error);

/* As served_find(), for one way back. If that IS_ROUTED, only TCP clients behind a router count; the rules
 * of replies.h note those. For UDP any answer that leaves counts, also beside the answers to tries. */
MUST_CHECK int served_find_way_back(struct mnl_socket *socket, bool is_direct,
                                    const struct ip *address, uint8_t protocol, uint16_t port,
                                    bool is_routed, bool *ret_is_served, struct error *error);

/* Finds out whether the last handshake of CLIENT at that port has counted as routed, within an hour.
 * Otherwise as served_find(). */
MUST_CHECK int served_find_routed_client(struct mnl_socket *socket, bool is_direct,
                                         const struct ip *address, uint8_t protocol, uint16_t port,
                                         const struct ip *client, bool *ret_is_routed,
                                         struct error *error);

/* Calls VISIT for each port of FAMILY at which a client was served within AGE_MS, in both tables. This may
 * run on the loop, too, but takes longer with each such port. Errors of nfnetlink.h; a table may be missing. */
MUST_CHECK int served_visit(struct mnl_socket *socket, int family, unsigned age_ms,
                            void (*visit)(void *data, const struct ip *address), void *data,
                            struct error *error);

#endif
