/* config_rule.h - checks a config key and its value by their declaration in keys.h. */
#ifndef LBSTATE_RULES_CONFIG_RULE_H
#define LBSTATE_RULES_CONFIG_RULE_H

#include "rules/keys/config_key.h"
#include "rules/keys/keys.h"

/* Checks VALUE. If it is a list, the message about an element begins with `Item "x": `.
 * ERROR_INVALID, ERROR_NO_MEMORY. */
MUST_CHECK int config_rule_check(const struct config_rule *rule, const char *value,
                                 struct error *error);

/* ERROR refuses KEY, which OWNER lacks, and names no field yet. Appends a similar key to its
 * message if there is one. Returns the unchanged code. */
int config_suggest_key(enum key_owner owner, const char *key, struct error *error);

#endif
