/* single_target_ports.h - keeps ports with traffic.balance=single apart that were apart in the old
 * program.
 *
 * lbstate gives one server to all such ports of a load balancer that have the same hosts, and to those
 * of tied load balancers whose backends have the same names (doc/reference/single-target.md). */
#ifndef LBSTATE_CONVERT_SINGLE_TARGET_PORTS_H
#define LBSTATE_CONVERT_SINGLE_TARGET_PORTS_H

#include "convert/vip_table.h"

/* Call it for each POOL of VIP, once all ties are known. Gives POOL a verdict if it would follow an
 * earlier port of VIP. Returns the text that the names of POOL's backends need at their end, so that
 * POOL follows no port of a tied VIP. That is usually "", and belongs to C. */
const char *single_target_ports_keep_apart(struct conversion *c, const struct vip_entry *vip,
                                           const struct server_pool *pool);

#endif
