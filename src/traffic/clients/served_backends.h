/* served_backends.h - reads which real clients each backend has served (served.h) within an hour,
 * and when. A UDP client is remembered only while it is known (replies.h), and never counts as
 * routed. The functions wait for no nftables transaction, so they may run on the loop. They return
 * errors of nfnetlink.h, except ERROR_NOT_FOUND. */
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

/* Gets the time since the backend last served a client, a routed one if IS_ROUTED. The time is
 * SERVED_BACKENDS_NEVER if the kernel remembers none. */
MUST_CHECK int served_backends_get_age(struct mnl_socket *socket, const struct port_backend *of,
                                       bool is_routed, uint64_t *ret_age_ms, struct error *error);

MUST_CHECK int served_backends_find_client(struct mnl_socket *socket, const struct port_backend *of,
                                           const struct ip *client, bool *ret_is_known,
                                           struct error *error);

/* NAT only: tells if the backend has refused CLIENT within 3 s, even if that flow is gone. */
MUST_CHECK int served_backends_find_refusal(struct mnl_socket *socket,
                                            const struct port_backend *of, const struct ip *client,
                                            bool *ret_is_refused, struct error *error);

#endif
