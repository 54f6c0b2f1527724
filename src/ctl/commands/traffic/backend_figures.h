/* backend_figures.h - the state, weight, health and connections of each backend, for `lb info`. */
#ifndef LBSTATE_CTL_BACKEND_FIGURES_H
#define LBSTATE_CTL_BACKEND_FIGURES_H

#include "ctl/commands/traffic/traffic_read.h"

/* Asks the holder, and adds the members "backends" and "connections_unknown" to INFO, which has
 * "holder" and "backend_health". LB is the record of /2.0. A holder that doesn't answer is no
 * error. If INFO has "bgp_members", it asks all members, and also adds "offers". It adds "checks",
 * "targets" and "targets_unknown" if the answer has them. */
int backend_figures_add(const struct traffic_reader *reader, json_t *info, const json_t *lb,
                        struct lbstate_error *error);

/* Prints these members as tables. FIGURES are those of INFO, from traffic_get_figures(). */
int backend_figures_print(struct ctl *ctl, const json_t *info, const struct rpc_backends *figures,
                          struct lbstate_error *error);

#endif
