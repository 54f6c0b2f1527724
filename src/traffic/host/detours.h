/* detours.h - asks the kernel what this node does with packets for a target.
 *
 * A target has a *detour* if the node translates its address again: a container runtime publishes the
 * port, or it is a listen address that the node holds. The kernel translates a flow only once, so
 * lbstate's clients don't take the detour. Each function sends a packet that the rules note and drop
 * (ruleset.h). They don't block. */
#ifndef LBSTATE_TRAFFIC_DETOURS_H
#define LBSTATE_TRAFFIC_DETOURS_H

#include "traffic/kernel/nfnetlink.h"
#include "traffic/net/probe_target.h"

/* A zeroed one is ready. */
struct detours {
    /* Private. */
    struct mnl_socket *socket;
    struct ip further[2]; /* By family: where detours_find_further() has last found one. */
};

void detours_close(struct detours *detours);

/* PROTOCOL is IPPROTO_TCP or IPPROTO_UDP. Without the rules it finds none. Errors of nfnetlink.h, but
 * not ERROR_NOT_FOUND. */
MUST_CHECK int detours_find(struct detours *detours, uint8_t protocol,
                            const struct probe_target *target, bool *ret_has_detour,
                            struct error *error);

/* The same for the port of TARGET at a few other addresses of this node, such as that of the containers'
 * bridge. A detour there shows that the port is published at all addresses. */
MUST_CHECK int detours_find_further(struct detours *detours, uint8_t protocol,
                                    const struct probe_target *target, bool *ret_has_detour,
                                    struct error *error);

/* Says whether the flows from other holders to TARGET, which is on this node, get a zone of their own.
 * It lasts for a day. A target with a detour must not get it. ERROR_IO. */
MUST_CHECK int detours_set_apart(uint8_t protocol, const struct probe_target *target, bool is_apart,
                                 struct error *error);

#endif
