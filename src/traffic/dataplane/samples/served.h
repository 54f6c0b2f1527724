/* served.h - reads from the kernel at which ports real clients have just been served.
 *
 * A TCP client is *served* once it has acknowledged the SYN-ACK, so an answer that is lost beyond
 * this node doesn't count. For UDP any answer that leaves counts, except while the port also
 * answers trials. Trials (trial_mark.h) and the node's own clients never count. */
#ifndef LBSTATE_TRAFFIC_SERVED_H
#define LBSTATE_TRAFFIC_SERVED_H

#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

#define SERVED_MEMORY_MS 8000

/* The recent experience of a port's real clients. */
enum clients {
    CLIENTS_UNKNOWN,
    CLIENTS_SERVED,
    CLIENTS_FAILING, /* Direct return: a backend gets SYNs, but completes no handshake. */
};

/* Tells how one port's clients fare. IS_DIRECT chooses the table for direct return. Waits for no
 * nftables transaction, so it may run on the loop. Returns errors of nfnetlink.h but NOT_FOUND. */
MUST_CHECK int served_find(struct mnl_socket *socket, bool is_direct, const struct ip *address,
                           uint8_t protocol, uint16_t port, enum clients *ret_clients,
                           struct error *error);

/* Tells if the port has just served a client; with IS_ROUTED, a TCP client behind a router. For UDP
 * any answer counts, even while the port answers trials. Thread and errors as for served_find(). */
MUST_CHECK int served_find_way_back(struct mnl_socket *socket, bool is_direct,
                                    const struct ip *address, uint8_t protocol, uint16_t port,
                                    bool is_routed, bool *ret_is_served, struct error *error);

/* Calls VISIT for each port of FAMILY that has served a client within AGE_MS, with NAT or direct
 * return. May run on the loop, but takes longer with each such port. Returns errors of nfnetlink.h;
 * a missing table is no error. */
MUST_CHECK int served_visit(struct mnl_socket *socket, int family, unsigned age_ms,
                            void (*visit)(void *data, const struct ip *address), void *data,
                            struct error *error);

#endif
