#include "rules/server_config.h"

#include "rules/config_key.h"
#include "rules/ip.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define HOST_NAME_MAX_BYTES 253
#define VALUE_SHOWN_MAX     80     /* Bytes of a value in a message. */
#define SPAN_NUMBER_MAX     100000 /* Maximum number of each unit, which prevents overflows. */

static int check_offline_threshold(const struct config_rule *rule, const char *value,
                                   struct error *error)
{
    int64_t number;

    if (!config_parse_int(value, &number)) {
        return error_set(error, ERROR_INVALID, "invalid integer");
    }
    if (number < rule->low) {
        return error_set(error, ERROR_INVALID, "Value must be greater than '%lld'",
                         (long long)rule->low - 1);
    }
    if (number > rule->high) {
        return error_set(error, ERROR_INVALID, "Value must not be greater than '%lld'",
                         (long long)rule->high);
    }
    return ERROR_NONE;
}

static int check_max_voters(const struct config_rule *rule, const char *value, struct error *error)
{
    int64_t number;

    if (!config_parse_int(value, &number)) {
        return error_set(error, ERROR_INVALID, "invalid integer");
    }
    if (number < rule->low || number > rule->high || number % 2 == 0) {
        return error_set(error, ERROR_INVALID, "Value must be an odd number between %lld and %lld",
                         (long long)rule->low, (long long)rule->high);
    }
    return ERROR_NONE;
}

static int check_max_standby(const struct config_rule *rule, const char *value, struct error *error)
{
    int64_t number;

    if (!config_parse_int(value, &number)) {
        return error_set(error, ERROR_INVALID, "invalid integer");
    }
    if (number < rule->low || number > rule->high) {
        return error_set(error, ERROR_INVALID, "Value must be between %lld and %lld",
                         (long long)rule->low, (long long)rule->high);
    }
    return ERROR_NONE;
}

static int check_expiry(const struct config_rule *rule, const char *value, struct error *error)
{
    int64_t expires_s;

    (void)rule;
    return server_config_expiry(value, 0, &expires_s, error);
}

static bool is_host_name(const char *host, size_t size)
{
    if (size == 0 || size > HOST_NAME_MAX_BYTES || host[0] == '-' || host[0] == '.') {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (!isalnum((unsigned char)host[i]) && host[i] != '-' && host[i] != '.') {
            return false;
        }
    }
    return true;
}

static bool is_port(const char *text)
{
    uint64_t port;

    return config_parse_uint(text, 65535, &port) && port > 0;
}

static bool is_wildcard(const char *address)
{
    static const char *const hosts[] = {"", "0.0.0.0", "[::]"};

    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        const size_t size = strlen(hosts[i]);

        if (strncmp(address, hosts[i], size) == 0 &&
            (address[size] == ':' ? is_port(address + size + 1) : address[size] == '\0')) {
            return address[0] != '\0';
        }
    }
    return strcmp(address, "::") == 0;
}

/* Accepts "host", "host:port", "ip", "[ip6]:port", "[ip6]" and "ip6". Doesn't resolve names,
 * because the result would depend on the current state of the network. */
static int check_address(const struct config_rule *rule, const char *value, struct error *error)
{
    const char *colon = strrchr(value, ':');
    const char *host = value;
    size_t size = strlen(value);
    const char *port = NULL;
    char text[HOST_NAME_MAX_BYTES + 1];
    struct ip ip;

    (void)rule;
    if (value[0] == '[') {
        const char *bracket = strchr(value, ']');

        host = value + 1;
        size = bracket == NULL ? 0 : (size_t)(bracket - host);
        port = bracket != NULL && bracket[1] == ':' ? bracket + 2 : NULL;
        if (bracket == NULL || (bracket[1] != '\0' && port == NULL)) {
            return error_set(error, ERROR_INVALID, "Invalid address \"%s\"", value);
        }
    } else if (colon != NULL && strchr(value, ':') == colon) {
        size = (size_t)(colon - value);
        port = colon + 1;
    }
    if ((port != NULL && !is_port(port)) || size > HOST_NAME_MAX_BYTES) {
        return error_set(error, ERROR_INVALID, "Invalid address \"%s\"", value);
    }
    memcpy(text, host, size);
    text[size] = '\0';
    if (text[0] == '\0' || strcmp(text, "::") == 0 || strcmp(text, "0.0.0.0") == 0) {
        return error_set(error, ERROR_INVALID,
                         "Wildcard addresses aren't allowed: name an address at which the other "
                         "members can reach this one");
    }
    if (!ip_parse(text, &ip) && (value[0] == '[' || !is_host_name(text, size))) {
        return error_set(error, ERROR_INVALID, "Invalid address \"%s\"", value);
    }
    return ERROR_NONE;
}

static int check_listen_address(const struct config_rule *rule, const char *value,
                                struct error *error)
{
    return is_wildcard(value) ? ERROR_NONE : check_address(rule, value, error);
}

static const struct config_rule rules[] = {
    {.key = "cluster.offline_threshold", .check = check_offline_threshold, .low = 2, .high = 3600},
    {.key = "cluster.max_voters", .check = check_max_voters, .low = 1, .high = 9},
    {.key = "cluster.max_standby", .check = check_max_standby, .low = 0, .high = 5},
    {.key = SERVER_CONFIG_JOIN_TOKEN_EXPIRY, .check = check_expiry},
    {.key = SERVER_CONFIG_REMOTE_TOKEN_EXPIRY, .check = check_expiry},
    {.key = SERVER_CONFIG_CLUSTER_ADDRESS, .check = check_address},
    {.key = SERVER_CONFIG_CORE_ADDRESS, .check = check_listen_address},
    /* Only stored, for programs that apply the records to OVN. */
    {.key = "network.ovn.ca_cert"},
    {.key = "network.ovn.client_cert"},
    {.key = "network.ovn.integration_bridge"},
    {.key = "network.ovn.northbound_connection"},
    {.key = "network.ovs.connection"},
    {0},
};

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
    config_suggest_key(rules, key, error);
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
    const struct config_rule *rule = config_rule_find(rules, key);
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

/* -- Time spans ------------------------------------------------------------ */

#define UNITS "SMHdwmy"

static int invalid_span(struct error *error)
{
    return error_set(error, ERROR_INVALID, "Invalid expiry expression");
}

/* Parses a part such as "12H" at *TEXT, and moves *TEXT to the next part. Returns false if there is
 * none. */
static bool read_part(const char **text, int numbers[])
{
    char *end;
    long number;
    const char *unit;

    if (!isdigit((unsigned char)**text)) {
        return false;
    }
    number = strtol(*text, &end, 10);
    unit = *end == '\0' ? NULL : strchr(UNITS, *end);
    if (unit == NULL || number > SPAN_NUMBER_MAX || numbers[unit - UNITS] > 0) {
        return false;
    }
    numbers[unit - UNITS] = (int)number;
    *text = end + 1;
    return true;
}

int server_config_expiry(const char *span, int64_t now_s, int64_t *ret_expires_s,
                         struct error *error)
{
    int numbers[sizeof UNITS - 1] = {0};
    time_t now = (time_t)now_s;
    struct tm date;
    time_t expires;

    if (!read_part(&span, numbers)) {
        return invalid_span(error);
    }
    while (*span != '\0') {
        if (*span != ' ') {
            return invalid_span(error);
        }
        span++;
        if (!read_part(&span, numbers)) {
            return invalid_span(error);
        }
    }
    /* Months and years are calendar months and years. */
    if (gmtime_r(&now, &date) == NULL) {
        return invalid_span(error);
    }
    date.tm_sec += numbers[0];
    date.tm_min += numbers[1];
    date.tm_hour += numbers[2];
    date.tm_mday += numbers[3] + 7 * numbers[4];
    date.tm_mon += numbers[5];
    date.tm_year += numbers[6];
    expires = timegm(&date);
    if (expires < now) {
        return invalid_span(error);
    }
    *ret_expires_s = (int64_t)expires;
    return ERROR_NONE;
}
