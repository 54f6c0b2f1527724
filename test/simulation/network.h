/* network.h - carries Raft's messages. Each direction between two nodes is a link of its own. A link
 * keeps the order of its messages, except for delayed and duplicated ones. */
#ifndef LBSTATE_TEST_SIMULATION_NETWORK_H
#define LBSTATE_TEST_SIMULATION_NETWORK_H

#include "test/simulation/world.h"

struct raft_io;

/* Connects all nodes, and chooses the latency and the rates of faults for a run. */
void network_reset(void);

/* Sets the function of IO that sends. */
void network_attach(struct raft_io *io);

/* Cuts the links from the nodes in FROM to those in TO, which have a bit for each slot. A cut link
 * also drops the messages that are on their way. */
void network_cut(unsigned from, unsigned to);

void network_connect_all(void);

/* True: B runs, and the links between A and B work in both directions. */
bool network_reaches(const struct node *a, const struct node *b);

#endif
