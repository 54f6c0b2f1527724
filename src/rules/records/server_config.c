#include "rules/records/server_config.h"

#include "rules/keys/config_rule.h"

#include <string.h>

#define VALUE_SHOWN_MAX 80 /* Bytes of a value in a message. */

/* Why lbstate lacks keys of Incus. The first row whose prefix matches is used. */
static const struct {
    const char *prefix;
    const char *why;
} lacks[] = {
    {"core.metrics_address", "Set metrics-address in lbstated.conf instead"},
    {"core.bgp_", "lbstate doesn't speak BGP"},
    {"core.", "lbstate has the daemon's other settings in lbstated.conf"},
    {"backups.", "lbstate has no instances"},
    {"images.", "lbstate has no images"},
    {"instances.", "lbstate has no instances"},
    {"storage.", "lbstate has no storage pools"},
};

/* Puts Incus' prefix before the message. A long value is cut, so that the cause has room. */
static int refuse_value(const char *key, const char *value, struct error *error)
{
    size_t size = strnlen(value, VALUE_SHOWN_MAX);

    while (size > 0 && ((unsigned char)value[size] & 0xc0) == 0x80) {
        size--; /* Within a character. */
    }
    return error_prefix(error, "cannot set '%s' to '%.*s%s': ", key, (int)size, value,
                        value[size] == '\0' ? "" : "...");
}

static int refuse_key(const char *key, const char *value, struct error *error)
{
    if (strcmp(key, "network.ovn.client_key") == 0) {
        return error_set(error, ERROR_INVALID,
                         "cannot set '%s': lbstate doesn't connect to OVN, and stores no private "
                         "keys, because its clients and backups would show them",
                         key);
    }
    error_set(error, ERROR_INVALID, "unknown key");
    config_suggest_key(OF_SERVER, key, error);
    for (size_t i = 0; i < sizeof lacks / sizeof lacks[0]; i++) {
        if (strncmp(key, lacks[i].prefix, strlen(lacks[i].prefix)) == 0) {
            error_set(error, ERROR_INVALID, "unknown key. %s", lacks[i].why);
            break;
        }
    }
    return refuse_value(key, value, error);
}

int server_config_check(const char *key, const char *value, struct error *error)
{
    const struct config_rule *rule = keys_find(OF_SERVER, key);
    int rv;

    if (config_is_user_key(key) && key[strlen("user.")] != '\0') {
        return ERROR_NONE;
    }
    if (rule == NULL) {
        return refuse_key(key, value, error);
    }
    rv = config_rule_check(rule, value, error);
    return rv == ERROR_INVALID ? refuse_value(key, value, error) : rv;
}
