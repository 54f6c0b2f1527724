/* silent_flow.h - decides on the probes (resets.h) of a TCP connection that another node has had. An
 * end may have closed it unseen, and then the flow would last for days. Pure functions.
 *
 * A connection that has been silent for some seconds gets a probe of its client. If the flow's expiry
 * then stays the same, the client hasn't answered, or its NAT has kept back its reset. Only then the
 * backend gets a probe. */
#ifndef LBSTATE_TRAFFIC_SILENT_FLOW_H
#define LBSTATE_TRAFFIC_SILENT_FLOW_H

#include "traffic/dataplane/flows/resets.h"

/* The time for a client's answer, also to the repeated probe. */
#define SILENT_FLOW_ANSWER_S 5

/* A flow with at most this timeout gets no probe. It ends soon, and the answers would prolong it. */
#define SILENT_FLOW_BRIEF_S 60

struct silent_flow {
    uint32_t due_s; /* The next check. 0: there is none; the owner may then set it. */
    uint32_t
        expiry_s; /* Private. When the flow would expire without an answer. 0: no probe is out. */
};

struct silence_facts {
    uint32_t left_s; /* The time until the flow expires. */
    uint32_t full_s; /* That time just after a packet. */
    uint32_t now_s;
    bool has_backlog; /* Earlier probes may not have been sent yet. */
};

/* Call it at each lookup of the flow. True: send the probe *RET_ENDS. */
bool silent_flow_check(struct silent_flow *flow, struct silence_facts facts,
                       enum reset_ends *ret_ends);

#endif
