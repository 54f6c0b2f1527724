#include "rules/keys/server_value.h"

#include "rules/ip.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define HOST_NAME_MAX_BYTES 253
#define SPAN_NUMBER_MAX     100000 /* Maximum number of each unit, which prevents overflows. */

int server_value_threshold(const struct config_rule *rule, const char *value, struct error *error)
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

int server_value_voters(const struct config_rule *rule, const char *value, struct error *error)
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

int server_value_standbys(const struct config_rule *rule, const char *value, struct error *error)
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

int server_value_expiry(const struct config_rule *rule, const char *value, struct error *error)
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
int server_value_address(const struct config_rule *rule, const char *value, struct error *error)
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

int server_value_listen_address(const struct config_rule *rule, const char *value,
                                struct error *error)
{
    return is_wildcard(value) ? ERROR_NONE : server_value_address(rule, value, error);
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
