/* load_balancer.h - the rules of a load balancer.
 *
 * The checks have the order and the messages of Incus' loadBalancerValidate. The caller adds its
 * prefix ("Failed creating load balancer: "). All errors are ERROR_INVALID unless stated otherwise.
 * frontend.h has the rules that forwards share. */
#ifndef LBSTATE_RULES_LOAD_BALANCER_H
#define LBSTATE_RULES_LOAD_BALANCER_H

#include "base/arena.h"
#include "base/error.h"
#include "entity/network.h"
#include "entity/network_frontend.h"
#include "rules/ip.h"

#define LB_BACKENDS_MAX 1024 /* FRONTEND_PORTS_MAX and others are in frontend.h and check.h. */

/* Trims description, protocol and target_address, makes target addresses canonical, removes blanks,
 * signs and leading zeros from port lists, and replaces NULL strings by "". Removes config keys
 * that an empty value unsets (user.*, healthcheck); load_balancer_validate() refuses an empty value
 * of other keys, as Incus does. Changes LB and its lists in place, but not the listen address.
 * ERROR_NO_MEMORY only.
 * CURRENT is the stored record, or NULL; its port lists keep their spelling. */
MUST_CHECK int load_balancer_normalise(const struct network_load_balancer *current,
                                       struct network_load_balancer *lb, struct arena *arena,
                                       struct error *error);

/* Checks config, backends and ports of a normalised load balancer with the listen address LISTEN on
 * NETWORK, whose ipv4.address and ipv6.address limit the targets. ERROR_TOO_LARGE: see
 * record_size.h. CURRENT is the record that LB replaces; NULL: LB is new. Targets outside of the
 * network's subnet, and an excessive size, are accepted if CURRENT has them. */
MUST_CHECK int load_balancer_validate(const struct network_load_balancer *current,
                                      const struct network_load_balancer *lb,
                                      const struct ip *listen, const struct network *network,
                                      struct error *error);

struct frontend_body;

/* Copies FIELDS, a set of enum backend_field, from the backends of CURRENT to those of LB with the same
 * names, except where BODY has them. BODY is of /2.0, and LB is CURRENT after it was applied. */
void load_balancer_keep(const struct network_load_balancer *current,
                        struct network_load_balancer *lb, const struct frontend_body *body,
                        unsigned fields);

#endif
