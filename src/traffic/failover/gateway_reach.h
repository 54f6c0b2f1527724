/* gateway_reach.h - whether this node reaches the clients behind its default gateway: the findings of the
 * topic `router`. link/gateways.h asks the gateways. A part of vips.h. */
#ifndef LBSTATE_TRAFFIC_GATEWAY_REACH_H
#define LBSTATE_TRAFFIC_GATEWAY_REACH_H

#include "traffic/link/gateways.h"

struct catalog_record;
struct route;
struct vip;
struct vips;

/* For struct gateways, with the struct vips as DATA. */
struct default_route gateway_reach_find_route(void *data, const struct interface *interface,
                                              int family);
bool gateway_reach_has_served(void *data, const struct gateway *gateway, unsigned age_ms);

/* Closes the gateways of VIPS, which has no VIP left. */
void gateway_reach_close(struct vips *vips);

/* To be called in each update of VIP, once its state is decided. INTERFACE is that of its link. If it is
 * NULL, VIP needs no gateway, and RECORD and ROUTE may be NULL, too. */
void gateway_reach_update(struct vip *vip, const struct catalog_record *record,
                          const struct route *route, const struct interface *interface);

/* For a VIP that is about to be freed. */
void gateway_reach_forget(struct vip *vip);

/* True: this node would serve only the clients on the link of VIP, and another node should have VIP. */
bool gateway_reach_is_worse(const struct vip *vip);

/* Sets or clears the warning of a silent gateway that no address on a link needs. */
void gateway_reach_check_host(struct vips *vips);

#endif
