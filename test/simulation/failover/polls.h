/* polls.h - the RPC `flows`, by which each lbtrafficd fetches the others' flows. It takes the place of
 * traffic/control/session/sync_peers.c, and of the two lbstated that relay a request. */
#ifndef LBSTATE_TEST_FAILOVER_POLLS_H
#define LBSTATE_TEST_FAILOVER_POLLS_H

#include "test/simulation/failover/world.h"

struct vips;

/* These are for the running daemon. VIPS is borrowed, and has its copies. */
void polls_open(const struct vips *vips);
void polls_ask(void);
void polls_close(void);

/* True: ASKER would get an answer from PARTNER without a delay. */
bool polls_have_contact(const struct node *asker, const struct node *partner);

#endif
