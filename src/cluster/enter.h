/* enter.h - a running standalone server joins a cluster. */
#ifndef LBSTATE_CLUSTER_ENTER_H
#define LBSTATE_CLUSTER_ENTER_H

#include "cluster/cluster.h"
#include "cluster/join.h"

/* Asks the cluster that issued TOKEN (copied) to accept this node with the address task->address;
 * "": the source address of its connection. Then stores the cluster's member directory with
 * switch_over_prepare(), and calls DONE and options.on_removed(). The program must then check that
 * this server still has no records, and restart on its state directory. Besides that, only
 * its key changes (own_key.h).
 * ERROR_CONFLICT: this server is a cluster member already. The other errors are those of join().
 * After any error this node can use the token again. */
void cluster_enter(struct cluster *cluster, struct cluster_task *task,
                   const struct join_token *token);

#endif
