/* balance_validate.h - the combinations in which the keys of balance_config.h can't work. Pure functions. */
#ifndef LBSTATE_RULES_BALANCE_VALIDATE_H
#define LBSTATE_RULES_BALANCE_VALIDATE_H

#include "base/error.h"
#include "entity/network.h"
#include "entity/network_frontend.h"
#include "rules/keys/check.h"

/* LB has valid values and ports, and CHECKS is of its config. ERROR_INVALID: the message says why a key
 * can't work, and the field names it. */
MUST_CHECK int balance_validate(const struct network_load_balancer *lb,
                                const struct check_config *checks, const struct network *network,
                                struct error *error);

/* The part of balance_validate() that a change of NETWORK can break. */
MUST_CHECK int balance_validate_network(const struct network_load_balancer *lb,
                                        const struct network *network, struct error *error);

#endif
