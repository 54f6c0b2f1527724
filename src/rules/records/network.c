#include "rules/records/network.h"

#include "entity/network.mapper.h"
#include "rules/cause.h"
#include "rules/keys/config_address.h"
#include "rules/keys/config_rule.h"
#include "rules/name.h"
#include "rules/records/network_range.h"
#include "rules/records/record_size.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

static const struct field *type_field(void)
{
    return json_type_find(&network_json, "type");
}

bool network_type_parse(const char *word, enum network_type *ret_type)
{
    int type;

    if (!field_enum_parse(type_field(), word, strlen(word), &type)) {
        return false;
    }
    *ret_type = (enum network_type)type;
    return true;
}

const char *network_type_name(enum network_type type)
{
    const char *name = field_enum_name(type_field(), (int)type);

    return name == NULL ? "unknown" : name;
}

/* 0: TYPE is none of the types. */
static enum key_owner owner_of(enum network_type type)
{
    switch (type) {
    case NETWORK_BRIDGE:
        return OF_BRIDGE;
    case NETWORK_OVN:
        return OF_OVN;
    case NETWORK_PHYSICAL:
        return OF_PHYSICAL;
    case NETWORK_LAN:
        return OF_LAN;
    }
    return 0;
}

const char *network_state_name(enum network_state state)
{
    switch (state) {
    case NETWORK_PENDING:
        return "Pending";
    case NETWORK_CREATED:
        return "Created";
    case NETWORK_ERRORED:
        return "Errored";
    }
    return "Unknown";
}

bool network_type_has_frontends(enum network_type type)
{
    return type == NETWORK_OVN || type == NETWORK_LAN;
}

bool network_type_is_uplink(enum network_type type)
{
    return type == NETWORK_BRIDGE || type == NETWORK_PHYSICAL;
}

bool network_is_served(const struct network *network)
{
    return network->type == NETWORK_LAN ||
           (network->type == NETWORK_OVN &&
            config_is_true(string_map_get(&network->config, "traffic.serve")));
}

int network_validate_name(const char *name, struct error *error)
{
    int rv;

    if (*name == '\0') {
        error_set(error, ERROR_INVALID, "No name provided");
        return error_in_field(error, "name");
    }
    if (strcmp(name, "none") == 0) {
        error_set(error, ERROR_INVALID, "Invalid network name: 'none' is a reserved name");
        return error_in_field(error, "name");
    }
    rv = name_validate(name, error);
    if (rv == ERROR_NONE && strchr(name, ':') != NULL) {
        rv = error_set(error, ERROR_INVALID, "Cannot contain \":\"");
    }
    if (rv != ERROR_NONE) {
        error_prefix(error, "Invalid network name: ");
    }
    return cause_field(rv, "name", error);
}

/* Checks the name of a bridge. A bridge is an interface of the host, so its name must follow the
 * rules for interfaces. */
static int check_bridge_name(const struct network *network, struct error *error)
{
    int rv = ERROR_NONE;

    if (network->type == NETWORK_BRIDGE) {
        rv = config_check_interface(NULL, network->name, error);
        if (rv != ERROR_NONE) {
            error_prefix(error, "Invalid network name: ");
        }
    }
    return cause_field(rv, "name", error);
}

static size_t count_dots(const char *text)
{
    size_t n = 0;

    for (; *text != '\0'; text++) {
        n += *text == '.' ? 1 : 0;
    }
    return n;
}

/* Checks the form of a key that has a name in its middle, such as "tunnel.NAME.id". */
static int check_dynamic_key(const struct network *network, const char *key, struct error *error)
{
    /* The interface of a tunnel is named NETWORK-TUNNEL. In OVN networks a number of two digits
     * follows. */
    const size_t suffix = network->type == NETWORK_OVN ? 2 : 0;

    if (strncmp(key, "tunnel.", 7) == 0 && network->type != NETWORK_PHYSICAL) {
        const char *name = key + 7;
        size_t size = strcspn(name, ".");

        if (count_dots(key) != 2) {
            return error_set(error, ERROR_INVALID, "Invalid network configuration key: %s", key);
        }
        if (strlen(network->name) + size + suffix > NETWORK_NAME_MAX - 1) {
            return error_set(error, ERROR_INVALID,
                             "Network name too long for tunnel interface: %s-%.*s%s", network->name,
                             (int)(size < ERROR_MESSAGE_SIZE ? size : ERROR_MESSAGE_SIZE), name,
                             suffix > 0 ? "-xx" : "");
        }
    }
    if (strncmp(key, "bgp.peers.", 10) == 0 && network->type != NETWORK_OVN) {
        if (count_dots(key) != 3) {
            return error_set(error, ERROR_INVALID, "Invalid network configuration key: %s",
                             TEXT_QUOTED(key));
        }
    }
    return ERROR_NONE;
}

/* Checks that a BGP peer has an address or an interface, not both. */
static int check_bgp_peer(const struct network *network, const char *key, const char *value,
                          struct error *error)
{
    static const char suffix[] = ".interface";
    size_t size = strlen(key);

    if (strncmp(key, "bgp.peers.", 10) != 0 || *value == '\0' || size < sizeof suffix ||
        strcmp(key + size - (sizeof suffix - 1), suffix) != 0) {
        return ERROR_NONE;
    }
    size -= sizeof suffix - 1;
    for (size_t i = 0; i < network->config.n_pairs; i++) {
        const struct string_pair *other = &network->config.pairs[i];

        if (strncmp(other->key, key, size) == 0 && strcmp(other->key + size, ".address") == 0 &&
            *other->value != '\0') {
            struct text_quoted quoted;
            return error_set(error, ERROR_INVALID, "Cannot use both %s and %s",
                             text_quote(&quoted, other->key), TEXT_QUOTED(key));
        }
    }
    return ERROR_NONE;
}

static int check_value(const struct network *network, const struct config_rule *rule,
                       const char *key, const char *value, struct error *error)
{
    int rv;

    if (rule->required && *value == '\0') {
        error_set(error, ERROR_INVALID, "Option %s is required", TEXT_QUOTED(key));
        return cause_config(ERROR_INVALID, key, error);
    }
    rv = check_bgp_peer(network, key, value, error);
    if (rv == ERROR_NONE) {
        rv = config_rule_check(rule, value, error);
    }
    if (rv == ERROR_INVALID) {
        struct text_quoted quoted;
        error_prefix(error,
                     "Invalid value for network %s option %s: ", text_quote(&quoted, network->name),
                     TEXT_QUOTED(key));
    }
    return cause_config(rv, key, error);
}

/* Checks keys that aren't in the table of the type. */
static int check_other_key(const struct network *network, const struct string_pair *pair,
                           struct error *error)
{
    const struct config_rule *rule;
    struct text_quoted quoted;

    if (config_is_user_key(pair->key) ||
        (network->type != NETWORK_LAN && strncmp(pair->key, "volatile.", 9) == 0)) {
        return ERROR_NONE;
    }
    rule = keys_find_named(owner_of(network->type), pair->key);
    if (rule != NULL) {
        return check_value(network, rule, pair->key, pair->value, error);
    }
    error_set(error, ERROR_INVALID, "Invalid option for network %s option %s",
              text_quote(&quoted, network->name), TEXT_QUOTED(pair->key));
    config_suggest_key(owner_of(network->type), pair->key, error);
    return error_in_field(error, "config.%s", pair->key);
}

static int check_ovn(const struct network *network, struct error *error)
{
    const struct string_map *config = &network->config;
    const char *v6_dhcp = string_map_get_or_empty(config, "ipv6.dhcp");
    struct ip_subnet subnet;

    if (ip_subnet_parse(string_map_get_or_empty(config, "ipv4.address"), &subnet) &&
        subnet.prefix < 31) {
        struct ip reserved = ip_subnet_last(&subnet);

        /* The broadcast address is odd, so the subtraction needs no borrow from the next byte. */
        reserved.bytes[3]--;
        if (ip_compare(&reserved, &subnet.address) == 0) {
            char text[IP_TEXT_SIZE];

            ip_format(&reserved, text);
            error_set(error, ERROR_INVALID,
                      "'ipv4.address' cannot be set to %s because it is reserved for OVN "
                      "load-balancer health checks",
                      text);
            return error_in_field(error, "config.ipv4.address");
        }
    }
    if (ip_subnet_parse(string_map_get_or_empty(config, "ipv6.address"), &subnet) &&
        subnet.prefix > 64) {
        error_set(error, ERROR_INVALID, "IPv6 subnet must be at least a /64");
        return error_in_field(error, "config.ipv6.address");
    }
    if (*string_map_get_or_empty(config, "network") == '\0') {
        error_set(error, ERROR_INVALID, "Option \"network\" is required");
        return error_in_field(error, "config.network");
    }
    if (config_is_true(string_map_get_or_empty(config, "ipv6.l3only")) &&
        (*v6_dhcp == '\0' || config_is_true(v6_dhcp)) &&
        !config_is_true(string_map_get_or_empty(config, "ipv6.dhcp.stateful"))) {
        error_set(error, ERROR_INVALID,
                  "The ipv6.dhcp.stateful setting must be enabled when using ipv6.l3only "
                  "mode with ipv6.dhcp enabled");
        return error_in_field(error, "config.ipv6.dhcp.stateful");
    }
    return ERROR_NONE;
}

/* True: KEY has the same value in NETWORK as in CURRENT, which may be NULL. */
static bool is_unchanged(const struct network *current, const struct network *network,
                         const char *key)
{
    return current != NULL && strcmp(string_map_get_or_empty(&current->config, key),
                                     string_map_get_or_empty(&network->config, key)) == 0;
}

/* Checks the network's name, and the keys whose names count towards the length of an interface's
 * name. */
static int check_names(const struct network *network, const struct network *current,
                       struct error *error)
{
    const struct string_map *config = &network->config;
    bool same_name = current != NULL && strcmp(current->name, network->name) == 0;
    int rv = same_name ? ERROR_NONE : check_bridge_name(network, error);

    if (network->type == NETWORK_LAN) {
        return rv;
    }
    for (size_t i = 0; rv == ERROR_NONE && i < config->n_pairs; i++) {
        if (!same_name || !is_unchanged(current, network, config->pairs[i].key)) {
            rv = check_dynamic_key(network, config->pairs[i].key, error);
            rv = cause_config(rv, config->pairs[i].key, error);
        }
    }
    return rv;
}

int network_validate_change(const struct network *current, const struct network *network,
                            struct error *error)
{
    const enum key_owner owner = owner_of(network->type);
    const struct string_map *config = &network->config;
    struct key_cursor at = {.owners = owner};
    int rv;

    if (owner == 0) {
        error_set(error, ERROR_INVALID, "Unknown driver");
        return error_in_field(error, "type");
    }
    rv = check_names(network, current, error);
    while (rv == ERROR_NONE && keys_next(&at)) {
        const struct config_rule *rule = at.rule;

        if (!key_has_name_part(rule) && !is_unchanged(current, network, rule->key)) {
            rv = check_value(network, rule, rule->key, string_map_get_or_empty(config, rule->key),
                             error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < config->n_pairs; i++) {
        if (keys_find(owner, config->pairs[i].key) == NULL &&
            !is_unchanged(current, network, config->pairs[i].key)) {
            rv = check_other_key(network, &config->pairs[i], error);
        }
    }
    if (rv == ERROR_NONE && network->type == NETWORK_OVN) {
        rv = check_ovn(network, error);
    }
    if (rv == ERROR_NONE && network->type == NETWORK_BRIDGE) {
        rv = network_check_bridge_ranges(network, error);
    }
    if (rv == ERROR_NONE) {
        rv = network_check_new_ranges(current, network, error);
    }
    return rv != ERROR_NONE ? rv : record_check_size(&network_json, current, network, error);
}

int network_validate(const struct network *network, struct error *error)
{
    return network_validate_change(NULL, network, error);
}

int network_check_empty_keys(const struct network *network, const struct string_map *config,
                             struct error *error)
{
    const enum key_owner owner = owner_of(network->type);
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && owner != 0 && i < config->n_pairs; i++) {
        const struct string_pair *pair = &config->pairs[i];

        if (pair->value[0] == '\0' && keys_find(owner, pair->key) == NULL &&
            keys_find_named(owner, pair->key) == NULL &&
            string_map_get(&network->config, pair->key) == NULL) {
            rv = check_other_key(network, pair, error);
        }
    }
    return rv;
}

/* Checks KEY of NETWORK as if it were the only one. */
static int check_key_alone(const struct network *network, const char *key, struct error *error)
{
    const struct config_rule *rule = keys_find(owner_of(network->type), key);
    struct string_pair pair = {key, string_map_get_or_empty(&network->config, key)};
    struct network alone = *network;

    alone.config = (struct string_map){.pairs = &pair, .n_pairs = 1};
    if (rule == NULL) {
        return check_other_key(&alone, &pair, error);
    }
    if (strcmp(pair.value, "auto") == 0 &&
        (strcmp(key, "ipv4.address") == 0 || strcmp(key, "ipv6.address") == 0)) {
        error_set(error, ERROR_INVALID,
                  "A restore chooses no address: set %s to a subnet or to \"none\"", key);
        return error_in_field(error, "config.%s", key);
    }
    return check_value(&alone, rule, key, pair.value, error);
}

int network_check_syntax(const struct network *network, struct error *error)
{
    struct key_cursor at = {.owners = owner_of(network->type)};
    int rv = ERROR_NONE;

    while (rv == ERROR_NONE && keys_next(&at)) {
        if (at.rule->required && !key_has_name_part(at.rule)) {
            rv = check_key_alone(network, at.rule->key, error);
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < network->config.n_pairs; i++) {
        rv = check_key_alone(network, network->config.pairs[i].key, error);
    }
    return rv;
}
