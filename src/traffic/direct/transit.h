/* transit.h - the answers of direct return that a node loses while it is the backends' gateway.
 *
 * The rules note a backend's SYN-ACK that arrives for another host, unless one of that listen address
 * has just left the node. The next one that leaves deletes the note. The functions don't block. */
#ifndef LBSTATE_TRAFFIC_TRANSIT_H
#define LBSTATE_TRAFFIC_TRANSIT_H

#include "base/error.h"
#include "rules/ip.h"

#define TRANSIT_MEMORY_MS 30000U
#define TRANSIT_MAX       256 /* Of each family. */

struct mnl_socket;

struct lost_answer {
    struct ip address;
    uint32_t interface; /* The index of that on which it has arrived. */
    uint32_t age_ms;    /* Of the last one. It is below 30 s, and 0 for one that is on its way. */
};

/* Calls VISIT for each note. The errors are those of nfnetlink.h. */
MUST_CHECK int transit_read(struct mnl_socket *socket,
                            void (*visit)(void *data, const struct lost_answer *lost), void *data,
                            struct error *error);

#endif
