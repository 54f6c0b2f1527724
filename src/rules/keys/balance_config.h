/* balance_config.h - the keys that say how a load balancer chooses the target of a new connection. */
#ifndef LBSTATE_RULES_BALANCE_CONFIG_H
#define LBSTATE_RULES_BALANCE_CONFIG_H

#include "base/string_map.h"

#include <stdbool.h>
#include <stdint.h>

/* It has a port form, such as tcp.3306.traffic.balance (per_port_key.h). */
#define BALANCE_KEY       "traffic.balance"
#define BALANCE_PORTS_MAX 64 /* Port forms in one record. */

/* Listen ports with BALANCE_SINGLE in one record. A range counts once. */
#define BALANCE_SINGLE_PORTS_MAX 64

#define SLOW_START_KEY   "traffic.slow_start"
#define SLOW_START_MAX_S 3600

#define AFFINITY_KEY           "traffic.affinity"
#define AFFINITY_TIMEOUT_KEY   "traffic.affinity_timeout"
#define AFFINITY_TIMEOUT_MAX_S 1000000

/* The values of BALANCE_KEY, in the same order. lbtrafficd has a row of functions for each. */
#define BALANCE_WORDS "random single least-connections"
enum balance { BALANCE_RANDOM, BALANCE_SINGLE, BALANCE_LEAST_CONNECTIONS, N_BALANCE_METHODS };

struct balance_setting {
    const char *key;      /* BALANCE_KEY, or a port form of it. */
    uint16_t listen_port; /* 0 for the general key. */
    enum balance method;
};

/* All forms of BALANCE_KEY in a record. It borrows the keys, and needn't be closed. */
struct balance_config {
    struct balance_setting general;
    size_t n_ports;
    const char *excess_key; /* The first that didn't fit into PORTS, or NULL. */
    struct balance_setting ports[BALANCE_PORTS_MAX];
};

void balance_config_init(struct balance_config *config);

/* Ignores other keys, and empty values. An invalid value counts as "random". */
void balance_config_add(struct balance_config *config, const char *key, const char *value);

/* Adds all of MAP to a CONFIG that needn't be initialised. */
void balance_config_of_map(struct balance_config *config, const struct string_map *map);

/* True: SETTING is a port form for the port entry with PROTOCOL and the list LISTEN_PORT. */
bool balance_setting_names(const struct balance_setting *setting, const char *protocol,
                           const char *listen_port);

/* Returns the first port form for that port entry, or else the general setting. */
const struct balance_setting *balance_config_find(const struct balance_config *config,
                                                  const char *protocol, const char *listen_port);

#endif
