/* facts.h - who gets the clients of an address, and who could serve them. These are the true facts,
 * which the daemons may not know. */
#ifndef LBSTATE_TEST_FAILOVER_FACTS_H
#define LBSTATE_TEST_FAILOVER_FACTS_H

#include "test/simulation/failover/store.h"
#include "test/simulation/failover/wire.h"

/* Renews the results of facts_attracts() and facts_find_answerer(). Call it before each check. */
void facts_refresh(void);

/* Returns what node_attracts() has returned at the last facts_refresh(). */
bool facts_attracts(const struct node *node, const struct address *address);

/* True: frames pass between NODE and HOST in both directions. */
bool facts_is_reached(const struct node *node, const struct host *host);

/* Returns the node that HOST should send the clients of ADDRESS to, or NULL. */
const struct node *facts_find_answerer(const struct host *host, const struct address *address);

/* Returns a node at which some of the clients that a router sends to it fail, or NULL. Only the
 * routers count with which PEER can have a session; all, if it is NULL. */
const struct node *facts_find_failing_hop(const struct address *address, const struct node *peer);

/* True: the nodes know no machine on the link of ADDRESS that they could ask. */
bool facts_lacks_known_neighbours(const struct address *address);

/* True: no port of ADDRESS has a backend that works. */
bool facts_lacks_backends(const struct address *address);

/* True: the checks of ADDRESS find a port down at each node. */
bool facts_has_dead_port(const struct address *address);

/* True: the checks of ADDRESS find nothing wrong at NODE that would be better elsewhere. */
bool facts_passes(const struct node *node, const struct address *address);

bool facts_reaches_backends(const struct node *node, const struct address *address);

/* True: NODE can make offers, and have a session with a router. */
bool facts_can_announce(const struct node *node);

/* README.md defines "can serve". */
bool facts_can_serve(const struct node *node, const struct address *address);

/* True: NODE, which may be NULL, is the holder of ADDRESS by its own records, but not by KNOWN. */
bool facts_has_missed_move(const struct node *node, const struct state *known,
                           const struct address *address);

#endif
