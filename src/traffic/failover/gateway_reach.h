/* gateway_reach.h - judges whether this node reaches the clients behind its default gateway, and
 * sets the findings of the topic `router`. link/gateways.h asks the gateways. A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_GATEWAY_REACH_H
#define LBSTATE_TRAFFIC_GATEWAY_REACH_H

#include "traffic/link/gateways.h"

struct catalog_record;
struct route;
struct vip;
struct vips;

/* The two callbacks of struct gateways; link/gateways.h describes them. DATA is a struct vips. */
struct default_route gateway_reach_find_route(void *data, const struct interface *interface,
                                              int family);
bool gateway_reach_has_served(void *data, const struct gateway *gateway, unsigned age_ms);

void gateway_reach_close(struct vips *vips);

/* Sets or clears VIP's finding about its gateway, in each update after VIP's state is decided.
 * INTERFACE leads to VIP's link. NULL: VIP needs no gateway, and RECORD and ROUTE may be NULL. */
void gateway_reach_update(struct vip *vip, const struct catalog_record *record,
                          const struct route *route, const struct interface *interface);

/* Releases the gateway of VIP. Call it before VIP is freed. */
void gateway_reach_forget(struct vip *vip);

/* True: this node would serve only the clients on VIP's own link, so another should hold VIP. */
bool gateway_reach_is_worse(const struct vip *vip);

/* Sets or clears the node's warning about a silent gateway that no VIP uses. */
void gateway_reach_check_host(struct vips *vips);

#endif
