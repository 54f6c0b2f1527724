/* cluster_body.h - parses request bodies of /1.0/cluster, as leniently as body.h. */
#ifndef LBSTATE_RULES_CLUSTER_BODY_H
#define LBSTATE_RULES_CLUSTER_BODY_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/request_body.h"

#include <stddef.h>

/* Maximum number of names in one list; more are ERROR_INVALID. */
#define CLUSTER_BODY_NAMES_MAX 256

MUST_CHECK int body_cluster(const char *text, size_t size, struct arena *arena,
                            struct cluster_body *ret_body, struct error *error);
MUST_CHECK int body_cluster_object(const char *text, size_t size, struct arena *arena,
                                   struct cluster_object_body *ret_body, struct error *error);
MUST_CHECK int body_cluster_action(const char *text, size_t size, struct arena *arena,
                                   struct cluster_action_body *ret_body, struct error *error);
MUST_CHECK int body_cluster_own(const char *text, size_t size, struct arena *arena,
                                struct cluster_own_body *ret_body, struct error *error);

#endif
