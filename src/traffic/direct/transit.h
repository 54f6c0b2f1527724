/* transit.h - reads which DSR replies this node has dropped as the backends' gateway. No blocking.
 *
 * The rules add an entry when a backend's SYN-ACK arrives to be routed, unless one from that listen
 * address has just left. A SYN-ACK that leaves deletes the entry, so an entry that stays is a
 * loss. */
#ifndef LBSTATE_TRAFFIC_TRANSIT_H
#define LBSTATE_TRAFFIC_TRANSIT_H

#include "base/error.h"
#include "rules/ip.h"

#define TRANSIT_MEMORY_MS 30000U
#define TRANSIT_MAX       256 /* The most entries for each IP family. */

struct mnl_socket;

struct lost_answer {
    struct ip address;
    uint32_t interface; /* The index of the interface on which the SYN-ACK arrived. */
    uint32_t age_ms;    /* Since the last SYN-ACK arrived. 0: the kernel may still be routing it. */
};

/* Calls VISIT for each entry of the map transit_lost. Fails with the errors of nfnetlink.h. */
MUST_CHECK int transit_read(struct mnl_socket *socket,
                            void (*visit)(void *data, const struct lost_answer *lost), void *data,
                            struct error *error);

#endif
