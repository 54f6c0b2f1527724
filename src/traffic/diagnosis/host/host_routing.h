/* host_routing.h - finds what the host's switches for forwarding harm, if lbtrafficd hasn't set
 * them. Each function returns true if it has found something, and then sets its last argument. */
#ifndef LBSTATE_TRAFFIC_HOST_ROUTING_H
#define LBSTATE_TRAFFIC_HOST_ROUTING_H

#include "rules/traffic/finding.h"
#include "traffic/dataplane/firewall/firewall.h"
#include "traffic/net/interfaces.h"

/* Finds an interface that took router advertisements, and ignores them now. Reads sysctls. */
bool host_routing_find_lost_router(const struct interfaces *interfaces,
                                   struct finding_text *ret_text);

/* Finds two interfaces between which the host and FIREWALL let any neighbour connect with FAMILY, 4
 * or 6. They are the front and the back of RET_WAY. The host's guests aren't neighbours. Pure. */
bool host_routing_find_open_way(const struct interfaces *interfaces,
                                const struct firewall *firewall, int family,
                                struct firewall_way *ret_way);

/* Describes such a way for IPv6, unless net.ipv4.ip_forward=1 shows that the host routes on purpose.
 * Pure. */
bool host_routing_find_open_ipv6(const struct interfaces *interfaces,
                                 const struct firewall *firewall, struct finding_text *ret_text);

#endif
