/* path.h - the query of a request's target. */
#ifndef LBSTATE_CLIENT_PATH_H
#define LBSTATE_CLIENT_PATH_H

#include "base/buffer.h"

/* Adds NAME=VALUE to the query of TARGET, with VALUE percent-encoded. NULL adds nothing. */
void path_add_query(struct buffer *target, const char *name, const char *value);

#endif
