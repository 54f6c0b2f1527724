/* refusals.h - the cases in which a node could serve an address, and the protocol doesn't let it.
 * README.md has the reason for each. */
#ifndef LBSTATE_TEST_FAILOVER_REFUSALS_H
#define LBSTATE_TEST_FAILOVER_REFUSALS_H

#include "test/simulation/failover/world.h"

/* Returns why NODE, which could serve ADDRESS, doesn't take it from HOLDER, as a string literal.
 * HOLDER is NULL if no node answers the router. NULL: nothing stands against it. */
const char *refusals_find(const struct node *node, const struct address *address,
                          const struct node *holder);

/* The same behind BGP. Clients fail at HOP, which is NULL if no router has a route. */
const char *refusals_find_routed(const struct node *node, const struct address *address,
                                 const struct node *hop);

/* The further cases of an address that is or was staged. None applies in a calm cluster. */
const char *refusals_find_staged(const struct node *node, const struct address *address);

#endif
