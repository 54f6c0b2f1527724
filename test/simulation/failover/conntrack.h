/* conntrack.h - each node's connection tracking, and the rules that translate, refuse and name flows.
 * It takes the place of flow_batch.c, flow_hints.c and resets.c in traffic/flows, and of
 * net/socket_marks.c. The table is never full, and no two flows clash. */
#ifndef LBSTATE_TEST_FAILOVER_CONNTRACK_H
#define LBSTATE_TEST_FAILOVER_CONNTRACK_H

#include "test/simulation/failover/clients.h"
#include "traffic/dataplane/flows/flow_reader.h"

/* The kernel of NODE has no flows and no rules. */
void conntrack_reset(const struct node *node);

void conntrack_flush_rules(const struct node *node);

/* The running daemon has loaded its rules, or shows them that it lives. */
void conntrack_note_commit(void);
void conntrack_note_life(void);

/* NODE gets SEGMENT from the end at SIDE. SOURCE is as in struct connection. */
void conntrack_receive(const struct node *node, struct connection *connection, enum side side,
                       enum segment segment, const struct node *source);

/* True: NODE has an open flow that would carry CONNECTION. */
bool conntrack_carries(const struct node *node, const struct connection *connection);

/* True: NODE has a flow that has seen only the SYN of CONNECTION, and so drops its other segments. */
bool conntrack_has_only_syn(const struct node *node, const struct connection *connection);

/* Calls VISIT for each flow of NODE that would last for days. USED_MS is the time of its last packet, or
 * of its insertion. */
void conntrack_visit_established(const struct node *node,
                                 void (*visit)(const struct node *node,
                                               struct connection *connection, uint64_t used_ms));

/* Shows REQUEST each flow of the running node. */
void conntrack_dump(const struct flow_reader_request *request);

#endif
