/* server_config.h - the rules for the server's configuration. */
#ifndef LBSTATE_RULES_SERVER_CONFIG_H
#define LBSTATE_RULES_SERVER_CONFIG_H

#include "base/error.h"
#include "rules/keys/server_value.h"

#define SERVER_CONFIG_CLUSTER_ADDRESS     "cluster.https_address"
#define SERVER_CONFIG_CORE_ADDRESS        "core.https_address"
#define SERVER_CONFIG_JOIN_TOKEN_EXPIRY   "cluster.join_token_expiry"
#define SERVER_CONFIG_REMOTE_TOKEN_EXPIRY "core.remote_token_expiry"

/* Checks a key of the server's configuration and its value. An empty value unsets any known key.
 * ERROR_INVALID in Incus' words: `cannot set 'foo' to 'bar': unknown key`. */
MUST_CHECK int server_config_check(const char *key, const char *value, struct error *error);

#endif
