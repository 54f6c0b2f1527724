/* exports.h - the two bridges of each node, with the addresses that lbtrafficd offers on them. It takes the
 * place of net/export_interface.c. */
#ifndef LBSTATE_TEST_FAILOVER_EXPORTS_H
#define LBSTATE_TEST_FAILOVER_EXPORTS_H

#include "entity/traffic_body.h"
#include "test/simulation/failover/world.h"

/* As a boot, or `ip link delete`. */
void exports_delete_bridges(const struct node *node);

/* While IS_BLOCKED, NODE has no bridges, and other interfaces have their names. */
void exports_block(const struct node *node, bool is_blocked);
bool exports_are_blocked(const struct node *node);

/* Returns the rank of the best offer of NODE that covers ADDRESS. */
enum offer_rank exports_get_rank(const struct node *node, const struct address *address);

#endif
