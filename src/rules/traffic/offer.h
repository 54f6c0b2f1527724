/* offer.h - how a node offers an address of a network with traffic.announce=bgp
 * (doc/development/traffic-protocol.md). A lease names only the exceptions to this rule. Pure. */
#ifndef LBSTATE_RULES_OFFER_H
#define LBSTATE_RULES_OFFER_H

#include "entity/traffic_body.h"

#define OFFER_EXCEPTIONS_MAX 256

struct offer_facts {
    bool is_holder;
    bool is_direct;
    bool is_willing; /* The node is neither evacuated nor leaving. */
    bool is_stale;   /* No leader has confirmed its records for a while. */
};

/* A node with stale records gives way to the others, but is their equal if all have lost the store. A
 * holder of NAT can't: its connections would be spread over the standbys. */
static inline enum offer_rank offer_usual_rank(struct offer_facts facts)
{
    if (!facts.is_holder && !facts.is_willing) {
        return OFFER_NONE;
    }
    return (facts.is_direct ? !facts.is_stale : facts.is_holder) ? OFFER_PREFERRED : OFFER_STANDBY;
}

#endif
