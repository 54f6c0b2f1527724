/* single_target.h - the one target that gets all clients of a port with traffic.balance=single. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TARGET_H
#define LBSTATE_TRAFFIC_SINGLE_TARGET_H

#include "rules/ip.h"

struct single_target {
    struct ip target;
    uint16_t target_port; /* For a range of ports, this and LISTEN_PORT are the first port. */
    uint16_t listen_port;
    uint8_t protocol;
    uint32_t generation; /* Rises with each choice for the port, and may wrap. 0: no choice. */
};

#endif
