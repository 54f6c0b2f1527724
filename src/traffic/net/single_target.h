/* single_target.h - the target of a port with traffic.balance=single, as the nodes tell and save it. */
#ifndef LBSTATE_TRAFFIC_SINGLE_TARGET_H
#define LBSTATE_TRAFFIC_SINGLE_TARGET_H

#include "rules/ip.h"

struct single_target {
    struct ip target;
    uint16_t target_port; /* These two are the first of their ranges. */
    uint16_t listen_port;
    uint8_t protocol;
    uint32_t generation; /* Rises with each choice for the port, and may wrap. 0: there is none. */
};

#endif
