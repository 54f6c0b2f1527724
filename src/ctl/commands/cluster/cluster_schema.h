/* cluster_schema.h - the schema during an upgrade: what lbctl says of it, and `cluster update-schema`. */
#ifndef LBSTATE_CTL_CLUSTER_SCHEMA_H
#define LBSTATE_CTL_CLUSTER_SCHEMA_H

#include "ctl/args.h"

/* Prints whether nodes can return to the previous release, if the upgrade has a new schema.
 * Prints FALLBACK, which may be "", if the daemon doesn't tell, as one before 0.5.0. Errors of the
 * output. */
int cluster_schema_print(struct ctl *ctl, const char *fallback, struct lbstate_error *error);

#endif
