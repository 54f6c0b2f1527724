/* port_backends.h - which backends a port entry of a load balancer leads to. */
#ifndef LBSTATE_RULES_PORT_BACKENDS_H
#define LBSTATE_RULES_PORT_BACKENDS_H

#include "entity/network_frontend.h"

#include <string.h>

/* True: PORT has the backend with the name BACKEND. */
static inline bool load_balancer_port_leads_to(const struct network_load_balancer_port *port,
                                               const char *backend)
{
    for (size_t i = 0; i < port->n_target_backend; i++) {
        if (strcmp(port->target_backend[i], backend) == 0) {
            return true;
        }
    }
    return false;
}

#endif
