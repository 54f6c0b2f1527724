/* load_balancer_rules.h - the config keys of load balancers. */
#ifndef LBSTATE_RULES_LOAD_BALANCER_RULES_H
#define LBSTATE_RULES_LOAD_BALANCER_RULES_H

#include "rules/keys/config_key.h"

#include <stdbool.h>

/* Returns the rule for KEY, or NULL if there is none. User keys ("user.*") have no rule. */
const struct config_rule *load_balancer_rule(const char *key);

/* True: an empty value unsets KEY. As in Incus, the numbers of the health check refuse an empty
 * value; a PUT without them unsets them. */
bool load_balancer_may_unset(const char *key);

#endif
