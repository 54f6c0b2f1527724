/* served.h - the ports at which real clients have just been served. A TCP client counts once it has
 * acknowledged the SYN-ACK, so an answer that is lost behind this node proves nothing. For UDP an answer
 * that leaves is enough, but only while no answer to a trial leaves. Trials (trial_mark.h) and the node's own clients don't count. */
#ifndef LBSTATE_TRAFFIC_SERVED_H
#define LBSTATE_TRAFFIC_SERVED_H

#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

#define SERVED_MEMORY_MS 8000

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
 * of replies.h note those. For UDP any answer that leaves counts, also beside the answers to trials. */
MUST_CHECK int served_find_way_back(struct mnl_socket *socket, bool is_direct,
                                    const struct ip *address, uint8_t protocol, uint16_t port,
                                    bool is_routed, bool *ret_is_served, struct error *error);

struct served_client {
    bool is_known; /* See replies.h. */
    bool
        is_routed; /* By its last handshake within an hour, or by a SYN that it has just repeated. */
};

/* Looks for CLIENT at a TCP port. Otherwise as served_find(). */
MUST_CHECK int served_find_client(struct mnl_socket *socket, bool is_direct,
                                  const struct ip *address, uint16_t port, const struct ip *client,
                                  struct served_client *ret_client, struct error *error);

#define SERVED_GROUPS 8

/* The kernel can't count a port's clients. So a hash of its address puts each into one of SERVED_GROUPS
 * groups. These are the numbers of groups with a served client in the last hour; there were at least as many
 * clients. No client of UDP counts as routed. */
struct served_groups {
    unsigned n_all;
    unsigned n_routed;
};

/* As served_find(), but it takes two requests for each group. */
MUST_CHECK int served_count_groups(struct mnl_socket *socket, bool is_direct,
                                   const struct ip *address, uint8_t protocol, uint16_t port,
                                   struct served_groups *ret_groups, struct error *error);

/* Calls VISIT for each port of FAMILY at which a client was served within AGE_MS, in both tables. This may
 * run on the loop, too, but takes longer with each such port. Errors of nfnetlink.h; a table may be missing. */
MUST_CHECK int served_visit(struct mnl_socket *socket, int family, unsigned age_ms,
                            void (*visit)(void *data, const struct ip *address), void *data,
                            struct error *error);

#endif
