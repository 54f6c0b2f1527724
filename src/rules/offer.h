/* offer.h - how a node offers an address of a network with traffic.announce=bgp
 * (doc/development/traffic-protocol.md). A lease names only the exceptions to this rule. Pure. */
#ifndef LBSTATE_RULES_OFFER_H
#define LBSTATE_RULES_OFFER_H

#include "entity/traffic_body.h"

#define OFFER_EXCEPTIONS_MAX 256

/* IS_WILLING: the node is neither evacuated nor leaving. */
static inline enum offer_rank offer_usual_rank(bool is_holder, bool is_direct, bool is_willing)
{
    if (is_holder) {
        return OFFER_PREFERRED;
    }
    if (!is_willing) {
        return OFFER_NONE;
    }
    return is_direct ? OFFER_PREFERRED : OFFER_STANDBY;
}

#endif
