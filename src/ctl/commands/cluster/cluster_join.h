/* cluster_join.h - the verbs of `lbctl cluster` that connect a server with its cluster. */
#ifndef LBSTATE_CTL_CLUSTER_JOIN_H
#define LBSTATE_CTL_CLUSTER_JOIN_H

#include "ctl/ctl.h"

int verb_cluster_join(struct ctl *ctl, struct lbstate_error *error);
int verb_cluster_meet(struct ctl *ctl, struct lbstate_error *error);

#endif
