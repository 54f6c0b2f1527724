/* server_value.h - the syntax of the values of the server's keys. */
#ifndef LBSTATE_RULES_SERVER_VALUE_H
#define LBSTATE_RULES_SERVER_VALUE_H

#include "rules/keys/config_key.h"

/* Returns the end of the time SPAN ("3H", "1d 12H": Incus' letters S M H d w m y, each once) that
 * begins at NOW_S. ERROR_INVALID. */
MUST_CHECK int server_config_expiry(const char *span, int64_t now_s, int64_t *ret_expires_s,
                                    struct error *error);

/* For key_types.h. ERROR_INVALID. */
MUST_CHECK int server_value_threshold(const struct config_rule *rule, const char *value,
                                      struct error *error);
MUST_CHECK int server_value_voters(const struct config_rule *rule, const char *value,
                                   struct error *error);
MUST_CHECK int server_value_standbys(const struct config_rule *rule, const char *value,
                                     struct error *error);
MUST_CHECK int server_value_expiry(const struct config_rule *rule, const char *value,
                                   struct error *error);
MUST_CHECK int server_value_address(const struct config_rule *rule, const char *value,
                                    struct error *error);
MUST_CHECK int server_value_listen_address(const struct config_rule *rule, const char *value,
                                           struct error *error);

#endif
