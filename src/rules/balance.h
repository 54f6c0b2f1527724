/* balance.h - the keys that say how a load balancer chooses the target of a new connection. */
#ifndef LBSTATE_RULES_BALANCE_H
#define LBSTATE_RULES_BALANCE_H

/* It has a port form, such as tcp.3306.traffic.balance (check.h). */
#define BALANCE_KEY "traffic.balance"

#define SLOW_START_KEY   "traffic.slow_start"
#define SLOW_START_MAX_S 3600

#define AFFINITY_TIMEOUT_KEY   "traffic.affinity_timeout"
#define AFFINITY_TIMEOUT_MAX_S 1000000

enum balance { BALANCE_RANDOM, BALANCE_SINGLE, BALANCE_LEAST_CONNECTIONS };

#endif
