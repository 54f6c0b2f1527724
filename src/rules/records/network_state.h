/* network_state.h - Incus' state of a running network. Only the record is used; neither the host
 * nor OVN is asked. */
#ifndef LBSTATE_RULES_NETWORK_STATE_H
#define LBSTATE_RULES_NETWORK_STATE_H

#include "base/error.h"
#include "base/json_writer.h"
#include "entity/network.h"

/* Checks whether lbstate knows the state of this type of network. The state of other types is that
 * of an interface of the host. ERROR_NOT_FOUND: `Network interface "eth0" not found`. */
MUST_CHECK int network_state_check(const struct network *network, struct error *error);

/* Writes the state of an ovn or lan network. Router, switch and chassis, which only OVN knows, are "". */
void network_state_to_json(struct json_writer *w, const struct network *network);

/* Checks whether this type of network has leases. ERROR_INVALID: `Not implemented`. */
MUST_CHECK int network_leases_check(const struct network *network, struct error *error);

/* Writes the addresses of NETWORK itself, which are its gateways. lbstate has no instances, so
 * there are no other leases. */
void network_leases_to_json(struct json_writer *w, const struct network *network);

/* The keys whose values differ between the members of a cluster; ends with NULL. */
extern const char *const network_member_keys[];

/* Returns the error for a request to create a network on one member: ERROR_INVALID if the type,
 * CONFIG or DESCRIPTION can't differ between members; else ERROR_NOT_FOUND, because lbstate has no
 * such networks. */
MUST_CHECK int network_refuse_target(enum network_type type, const struct string_map *config,
                                     const char *description, struct error *error);

#endif
