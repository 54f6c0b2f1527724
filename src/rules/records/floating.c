#include "rules/records/floating.h"

#include "entity/network_frontend.mapper.h"
#include "rules/keys/per_port_key.h"
#include "rules/keys/check.h"
#include "rules/keys/config_rule.h"
#include "rules/records/frontend.h"
#include "rules/records/record_size.h"

#define PORT_KEY "healthcheck.port"

bool floating_knows_key(const char *key)
{
    return keys_find(OF_FLOATING, key) != NULL;
}

/* frontend_check_config() would accept the keys of ports, and omits the name of an older key. */
static int check_key(const struct string_pair *pair, struct error *error)
{
    const struct config_rule *rule = keys_find(OF_FLOATING, pair->key);
    int rv = ERROR_NONE;

    if (rule != NULL) {
        rv = config_rule_check(rule, pair->value, error);
    } else if (per_port_key_general(pair->key) != pair->key) {
        rv = error_set(error, ERROR_INVALID,
                       "A floating address has no ports. Its one check has the keys healthcheck.*");
    }
    return rv == ERROR_INVALID ? check_key_blame(pair->key, error) : rv;
}

int floating_validate(const struct network_address *current, const struct network_address *address,
                      const struct ip *listen, struct error *error)
{
    const struct string_map *config = &address->frontend.config;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < config->n_pairs; i++) {
        rv = check_key(&config->pairs[i], error);
    }
    if (rv == ERROR_NONE) {
        rv = frontend_check_config(config, OF_FLOATING, listen, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (config_is_true(string_map_get(config, "healthcheck")) &&
        *string_map_get_or_empty(config, PORT_KEY) == '\0') {
        error_set(error, ERROR_INVALID,
                  "healthcheck=true needs " PORT_KEY ": the port of the service on the nodes");
        return error_in_field(error, "config." PORT_KEY);
    }
    return record_check_size(&network_address_json, current, address, error);
}
