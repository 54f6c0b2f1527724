/* relay.h - notes which addresses of a node that shuts down have moved. It takes the place of
 * traffic/control/session/syn_relay.c, but passes no SYNs on; the clients repeat them. */
#ifndef LBSTATE_TEST_FAILOVER_RELAY_H
#define LBSTATE_TEST_FAILOVER_RELAY_H

#include "test/simulation/failover/world.h"

/* NODE has heard another machine announce ADDRESS. */
void relay_note_claim(const struct node *node, const struct address *address);

/* True: syn_relay_finish() would block. */
bool relay_runs(const struct node *node);

#endif
