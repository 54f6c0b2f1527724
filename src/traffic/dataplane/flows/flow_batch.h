/* flow_batch.h - looks up, inserts, changes and deletes single flows by their tuples, many in one
 * system call. The time doesn't depend on the size of the conntrack table. Flows that a firewall
 * has put into a conntrack zone are missed.
 *
 * The functions block, may run on any thread, and fail with the errors of nfnetlink.h. */
#ifndef LBSTATE_TRAFFIC_FLOW_BATCH_H
#define LBSTATE_TRAFFIC_FLOW_BATCH_H

#include "traffic/dataplane/nat/nat.h"
#include "traffic/dataplane/netlink/nfnetlink.h"

enum flow_action {
    FLOW_LOOK_UP, /* Replaces the operation's flow by the kernel's, if that exists. */
    FLOW_DELETE,
    FLOW_SET_TIMEOUT, /* Gives the flow LEFT_S, until its next packet. */
    FLOW_UNLABEL,     /* Removes FLOW_HINTS_YOUNG_LABEL. */
    FLOW_LOOSEN,      /* Stops the check of a TCP flow's sequence numbers. */

    /* These two make a translated flow that lasts LEFT_S, and has loose sequence numbers. If the
     * kernel has the flow already, they loosen it, unless it has seen only the SYN. They delete an
     * untranslated or closed flow that has one of the tuples. FLOW_REPLACE deletes any other such flow, too. */
    FLOW_INSERT,
    FLOW_REPLACE,

    /* Makes an untranslated, closed TCP flow with RESETS_PROVOKED_LABEL that lasts LEFT_S, unless
     * another flow has the tuple. A SYN of its client replaces it. */
    FLOW_INSERT_CLOSED,
};

enum flow_result {
    FLOW_DONE,
    FLOW_MISSING,
    FLOW_CLASHES, /* Another flow has one of the tuples, and stays. */
    FLOW_REFUSED, /* The kernel has another reason, such as a full table. */
};

struct flow_operation {
    /* PROTOCOL, CLIENT, CLIENT_PORT, ADDRESS and PORT name the flow. */
    struct flow flow;
    uint8_t action; /* An enum flow_action. */
    uint8_t result; /* An enum flow_result. */
};

static inline bool flow_operation_inserts(const struct flow_operation *operation)
{
    return operation->action == FLOW_INSERT || operation->action == FLOW_REPLACE;
}

/* Returns a flow whose client and address are those of a packet from FLOW's target. A lookup finds a
 * flow by the tuple of either direction. */
struct flow flow_batch_get_reply(const struct flow *flow);

/* Carries out OPERATIONS, and sets their results. After an error, the results mean nothing, and
 * SOCKET must be closed. */
MUST_CHECK int flow_batch_run(struct mnl_socket *socket, struct flow_operation *operations,
                              size_t n_operations, struct error *error);

#endif
