/* gateway_reach.h - judges whether this node reaches the clients behind its default gateway, and
 * sets the findings of the topic `router`. link/gateways.h asks the gateways. Runs on the loop. */
#ifndef LBSTATE_TRAFFIC_GATEWAY_REACH_H
#define LBSTATE_TRAFFIC_GATEWAY_REACH_H

#include "traffic/control/vip/vips.h"
#include "traffic/link/gateways.h"

/* The gateways of the node. */
struct gateway_reach {
    struct gateways gateways; /* For link_open(). */

    /* Private. */
    const struct vips *vips;
    struct mnl_socket *socket; /* Reads whether routed clients are served. NULL until first used. */
};

/* The use of a gateway by one VIP. Zeroed at first. */
struct gateway_user {
    struct gateway *gateway;    /* Read-only. That of the VIP's link. NULL: no link works. */
    bool was_wanted_with_route; /* vip_is_wanted(), as of when a default route last existed. */
};

/* VIPS is borrowed. Close REACH after the link. */
void gateway_reach_init(struct gateway_reach *reach, const struct vips *vips);
void gateway_reach_close(struct gateway_reach *reach);

/* Releases the gateway of VIP. Call it before VIP is freed. */
void gateway_reach_forget(const struct vip *vip);

/* Sets or clears the VIP's finding about its gateway, in each update after its state is decided.
 * INTERFACE leads to its link. NULL: it needs no gateway, and RECORD and ROUTE may be NULL. */
void gateway_reach_update(const struct vip *vip, const struct catalog_record *record,
                          const struct route *route, const struct interface *interface);

/* True: this node would serve only the clients on VIP's own link, so another should hold VIP. */
bool gateway_reach_is_worse(const struct vip *vip);

/* Sets or clears the node's warning about a silent gateway that no VIP uses. */
void gateway_reach_check_host(const struct gateway_reach *reach);

#endif
