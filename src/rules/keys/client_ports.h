/* client_ports.h - the key traffic.ports of a floating address: the ports that its clients use. Pure
 * functions. */
#ifndef LBSTATE_RULES_CLIENT_PORTS_H
#define LBSTATE_RULES_CLIENT_PORTS_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CLIENT_PORTS_KEY "traffic.ports"
#define CLIENT_PORTS_MAX 16

struct config_rule;

struct client_port {
    uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP. */
    uint16_t number;
};

/* Ordered by protocol and number, each once. */
struct client_ports {
    struct client_port all[CLIENT_PORTS_MAX];
    size_t n;
};

/* Reads a list such as "80,tcp/443,udp/53", or "". ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int client_ports_parse(const char *value, struct client_ports *ret_ports,
                                  struct error *error);

/* The config_check of the key. */
MUST_CHECK int client_ports_check_key(const struct config_rule *rule, const char *value,
                                      struct error *error);

bool client_ports_have(const struct client_ports *ports, uint8_t protocol, uint16_t number);

#endif
