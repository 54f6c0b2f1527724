/* load_balancer.h - shared by the verbs for load balancers and for their parts. */
#ifndef LBSTATE_CTL_LOAD_BALANCER_H
#define LBSTATE_CTL_LOAD_BALANCER_H

#include "ctl/commands/record.h"

/* A record_path for the load balancer that the first two words name. */
int load_balancer_path(struct ctl *ctl, char **ret_path, struct lbstate_error *error);

/* The same in /2.0, which has the weights and states of backends. */
int load_balancer_path_v2(struct ctl *ctl, char **ret_path, struct lbstate_error *error);

/* The one of these two for a change of backends or ports. It asks the daemon, because /1.0 keeps backends
 * with a lease whatever a write says. Errors of lbstate_call(). */
int load_balancer_path_of_parts(struct ctl *ctl, char **ret_path, struct lbstate_error *error);

/* Makes the backend that the words from the third on and the options describe, without its ports. For
 * json_decref(). LBSTATE_INVALID. */
int load_balancer_new_backend(struct ctl *ctl, json_t **ret_backend, struct lbstate_error *error);

/* Adds the ports of --port to LB, each with all backends of --backend. */
int load_balancer_add_options(struct ctl *ctl, json_t *lb, struct lbstate_error *error);

#endif
