/* served_backends.h - which real clients each backend of a port has served within an hour, and when it has last
 * done so. "Served" is as in served.h. A UDP client is remembered only while replies.h knows it, and never
 * counts as routed.
 *
 * The functions wait for no transaction, so they may run on the loop. They have the errors of nfnetlink.h,
 * but not ERROR_NOT_FOUND. */
#ifndef LBSTATE_TRAFFIC_SERVED_BACKENDS_H
#define LBSTATE_TRAFFIC_SERVED_BACKENDS_H

#include "base/error.h"
#include "rules/ip.h"

struct mnl_socket;

#define SERVED_BACKENDS_MEMORY_MS 3600000

struct port_backend {
    bool is_direct;
    struct ip address;
    uint8_t protocol;
    uint16_t port;
    struct ip backend;
};

#define SERVED_BACKENDS_NEVER UINT64_MAX

/* Gets the time since the backend has served a client, or a routed one. */
MUST_CHECK int served_backends_get_age(struct mnl_socket *socket, const struct port_backend *of,
                                       bool is_routed, uint64_t *ret_age_ms, struct error *error);

MUST_CHECK int served_backends_find_client(struct mnl_socket *socket, const struct port_backend *of,
                                           const struct ip *client, bool *ret_is_known,
                                           struct error *error);

/* Whether the backend has refused CLIENT within 3 s. The kernel may have forgotten that flow. Only for NAT. */
MUST_CHECK int served_backends_find_refusal(struct mnl_socket *socket,
                                            const struct port_backend *of, const struct ip *client,
                                            bool *ret_is_refused, struct error *error);

#endif
