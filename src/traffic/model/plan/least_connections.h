/* least_connections.h - the functions of struct method for traffic.balance=least-connections. They
 * are pure; test/unit/traffic/model/test_shares_simulation.c runs them against simulated servers.
 *
 * The kernel chooses targets at random, and the open connections are known only at each reading. If
 * the emptiest target got all new connections, it would be the fullest at the next reading. So this
 * is a proportional-integral controller. A target's share is the sum of
 *
 * - its *base share*, which follows the recent shares, and so learns how fast the target is;
 * - the connections that it lacks, divided by the *horizon*: the number of new connections over
 *   which the gap is closed. The horizon grows with the arrivals, which keeps the loop stable. */
#ifndef LBSTATE_TRAFFIC_LEAST_CONNECTIONS_H
#define LBSTATE_TRAFFIC_LEAST_CONNECTIONS_H

#include "traffic/model/plan/port_shares.h"

void least_connections_observe(struct port_shares *state, uint64_t time_ms, uint64_t period_ms);
bool least_connections_correct(struct port_shares *state);

#endif
