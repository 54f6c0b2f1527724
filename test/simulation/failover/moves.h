/* moves.h - the rule "needless move", and the faults and orders that allow a move. A part of rules.h. */
#ifndef LBSTATE_TEST_FAILOVER_MOVES_H
#define LBSTATE_TEST_FAILOVER_MOVES_H

#include "test/simulation/failover/world.h"

void moves_reset(void);

/* NODE has N more faults, or fewer. Its addresses may move while it has one, and for some time after. */
void moves_count_faults(const struct node *node, int n);

/* There are N more faults of gateways or default routes, or fewer. They allow only a move to a node that is
 * better off. */
void moves_count_gateway_faults(int n);

/* An order may move ADDRESS, and those that are tied to it. */
void moves_allow(const struct address *address);

/* The leader has accepted an order to move ADDRESS. If the cluster IS_CALM, the new holder must get its
 * group in time, and keep it. */
void moves_note_order(const struct address *address, bool is_calm);

/* All nodes lose their only uplink at once, or get it back. No address behind BGP may move for that. */
void moves_note_shared_loss(void);

/* True: a node or a gateway has a fault now. An evacuation is none. */
bool moves_know_faults(void);

/* True: no fault allows a move, not even one that has lately ended. */
bool moves_are_forbidden(void);

/* Fails the run if an address has left a holder that must keep it. */
void moves_check(void);

#endif
