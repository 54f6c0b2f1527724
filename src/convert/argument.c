#include "convert/argument.h"

#include "base/utf8.h"
#include "convert/options.h"
#include "convert/verdict.h"
#include "convert/ascii.h"
#include "convert/name_list.h"
#include "rules/keys/config_rule.h"

#include <assert.h>
#include <string.h>

#define SECOND_US   UINT64_C(1000000)
#define TIME_MAX_US (SECOND_US * INT32_MAX)

void argument_refuse(struct conversion *c, struct directive *d, const char *word,
                     const char *expected)
{
    const char *dollar = strchr(word, '$');

    if (dollar != NULL) {
        verdict_ask_for_variable(c, d, dollar);
    } else {
        verdict_give(c, d, CONVERT_ERROR, "Expected %s, found \"%.100s\".", expected, word);
    }
}

unsigned argument_number(struct conversion *c, struct directive *d, unsigned fallback)
{
    unsigned number = fallback;

    if (d != NULL && !ascii_parse_decimal(directive_arg(d, 0), INT32_MAX, &number)) {
        argument_refuse(c, d, directive_arg(d, 0), "a number from 0 to 2147483647");
    }
    return number;
}

/* 0: there is no such unit. */
static uint64_t find_unit_us(enum dialect dialect, const char *name)
{
    static const struct {
        const char *name;
        uint64_t us;
    } units[] = {{"", 1000},
                 {"us", 1},
                 {"ms", 1000},
                 {"s", SECOND_US},
                 {"m", 60 * SECOND_US},
                 {"h", 3600 * SECOND_US},
                 {"d", 86400 * SECOND_US}};

    if (dialect == DIALECT_KEEPALIVED) {
        return name[0] == '\0' ? SECOND_US : 0;
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(name, units[i].name) == 0) {
            return units[i].us;
        }
    }
    return 0;
}

uint64_t argument_time_ms(struct conversion *c, struct directive *d, const char *word)
{
    const char *at = word;
    uint64_t fraction_us = 0;
    uint64_t number = 0;
    uint64_t unit_us;

    for (; *at >= '0' && *at <= '9' && number <= TIME_MAX_US; at++) {
        number = number * 10 + (unsigned)(*at - '0');
    }
    if (*at == '.' && d->dialect == DIALECT_KEEPALIVED) {
        at++;
        for (uint64_t digit_us = SECOND_US / 10; *at >= '0' && *at <= '9'; digit_us /= 10) {
            fraction_us += digit_us * (unsigned)(*at++ - '0');
        }
    }
    unit_us = find_unit_us(d->dialect, at);
    if (at == word || unit_us == 0 || number > TIME_MAX_US / unit_us) {
        argument_refuse(c, d, word,
                        d->dialect == DIALECT_KEEPALIVED ? "seconds"
                                                         : "a time such as 500ms or 2s");
        return 1000;
    }
    return (number * unit_us + fraction_us + 999) / 1000;
}

unsigned argument_seconds(struct conversion *c, struct directive *d, unsigned fallback)
{
    uint64_t time_ms;
    unsigned seconds;

    if (d == NULL) {
        return fallback;
    }
    time_ms = argument_time_ms(c, d, directive_arg(d, 0));
    seconds = (unsigned)((time_ms + 999) / 1000);
    if (time_ms % 1000 != 0) {
        verdict_give(c, d, CONVERT_LOST, "Times are whole seconds, so it becomes %u s.", seconds);
    }
    return seconds;
}

uint16_t argument_port(struct conversion *c, struct directive *d, const char *word)
{
    unsigned port = 0;

    if (word[0] != '\0' && !ascii_parse_decimal(word, UINT16_MAX, &port)) {
        argument_refuse(c, d, word, "a port from 1 to 65535");
    }
    return (uint16_t)port;
}

bool argument_is_on(const struct directive *d)
{
    return d != NULL && !name_in_list(directive_arg(d, 0), "off, false, no");
}

struct host_and_port argument_endpoint(struct conversion *c, const char *word)
{
    const char *wildcard = name_in_list(word, "ipv6@*, tcp6@*") ? "::" : "0.0.0.0";
    struct host_and_port endpoint = {.port = ""};
    const char *colon;
    size_t size;

    if (name_in_list(word, "ipv4@*, ipv6@*, tcp@*, tcp4@*, tcp6@*")) {
        word += strcspn(word, "@") + 1;
    }
    if (word[0] == '/' || strchr(word, '@') != NULL) {
        return endpoint;
    }
    size = strlen(word);
    colon = strrchr(word, ':');
    if (colon != NULL && word[size - 1] != ']') {
        endpoint.port = colon + 1;
        size = (size_t)(colon - word);
    }
    if (size >= 2 && word[0] == '[' && word[size - 1] == ']') {
        word++;
        size -= 2;
    }
    endpoint.host = size == 0 || (size == 1 && strchr("*0", word[0]) != NULL)
                        ? wildcard
                        : conversion_copy(c, word, size);
    return endpoint;
}

static bool is_host_name(const char *host)
{
    const char *at = host;

    while (ascii_identifier_size(at) > 0) {
        at += ascii_identifier_size(at);
        at += strspn(at, ".-");
    }
    return *at == '\0' && host[strspn(host, "0123456789.")] != '\0';
}

static bool has_two_of_a_family(const char *addresses)
{
    size_t n[2] = {0};

    while (*addresses != '\0') {
        const char *address = addresses;

        n[memchr(address, ':', name_list_next(&addresses)) != NULL]++;
    }
    return n[0] > 1 || n[1] > 1;
}

static const char *resolve(struct conversion *c, struct directive *d, const char *host)
{
    char *addresses = conversion_get(c, &c->options->hosts, host);

    if (addresses == NULL) {
        struct error error = ERROR_INIT;
        struct buffer found = {0};

        if (c->io->resolve(c->io->data, host, &found, &error) != ERROR_NONE) {
            verdict_give(c, d, CONVERT_ERROR,
                         "The name can't be resolved: %s. Give --host %s=ADDRESS.", error.message,
                         host);
        }
        addresses = conversion_take(c, &found);
        conversion_put(c, &c->options->hosts, host, addresses);
    }
    if (has_two_of_a_family(addresses) && !directive_is(d, "server-template")) {
        verdict_give(c, d, CONVERT_ERROR,
                     "The name has the addresses %s. Choose with --host %s=ADDRESS.", addresses,
                     host);
    } else if (addresses[0] != '\0') {
        verdict_give(c, d, CONVERT_LOST, "%s is %s now. Edit the record when that changes.", host,
                     addresses);
    }
    return addresses;
}

const char *argument_addresses(struct conversion *c, struct directive *d, const char *host)
{
    const char *given = convert_option_named(&c->options->hosts, host);
    struct ip ip;

    if (given != NULL) {
        if (given[0] == '\0') {
            verdict_give(c, d, CONVERT_LOST, "It is left out, because --host gives it no address.");
        }
        return given;
    }
    if (ip_parse(host, &ip)) {
        return host;
    }
    if (strcmp(host, "localhost") == 0) {
        return "127.0.0.1";
    }
    if (!is_host_name(host)) {
        argument_refuse(c, d, host, "an address");
    } else if (c->io->resolve == NULL) {
        verdict_give(c, d, CONVERT_ERROR,
                     "Records have no host names. Give --host %s=ADDRESS, or --resolve.", host);
    } else {
        return resolve(c, d, host);
    }
    return "";
}

void argument_escape(struct buffer *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '\r' || *text == '\n' || *text == '\\') {
            buffer_append_string(out, *text == '\r' ? "\\r" : *text == '\n' ? "\\n" : "\\\\");
        } else if (*text >= ' ' && *text <= '~') {
            buffer_append_char(out, *text);
        } else {
            buffer_printf(out, "\\x%02x", (unsigned char)*text);
        }
    }
}

bool argument_escape_hex(struct buffer *out, const char *digits)
{
    if (digits[strspn(digits, "0123456789abcdefABCDEF")] != '\0') {
        return false;
    }
    while (*digits != '\0') {
        int byte = ascii_hex_value(*digits++);

        if (*digits != '\0') {
            byte = byte * 16 + ascii_hex_value(*digits++);
        }
        buffer_printf(out, "\\x%02x", (unsigned)byte);
    }
    return true;
}

bool argument_is_literal(const char *pattern)
{
    return strpbrk(pattern, "\\^$.|?*+()[]{}") == NULL;
}

void argument_set(struct conversion *c, struct directive *d, struct string_map *map,
                  const char *key, const char *value)
{
    const struct config_rule *rule = keys_find(OF_LOAD_BALANCER, key);
    const char *variable = strstr(value, "${");
    struct error error = ERROR_INIT;

    assert(rule != NULL);
    if (variable != NULL) {
        verdict_ask_for_variable(c, d, variable);
    } else if (value[0] == '\0' || !utf8_valid(value, strlen(value))) {
        verdict_give(c, d, CONVERT_ERROR, "The value for %s is missing, or isn't UTF-8.", key);
    } else if (config_rule_check(rule, value, &error) != ERROR_NONE) {
        /* The rule's message quotes the value, and a request may have a password. */
        verdict_give(c, d, CONVERT_ERROR, "The value doesn't suit %s: %s.", key,
                     strcmp(key, "healthcheck.send") == 0 ? "It is too long" : error.message);
    } else {
        conversion_set(c, map, key, value);
    }
}

void argument_set_number(struct conversion *c, struct directive *d, struct string_map *map,
                         const char *key, unsigned value)
{
    argument_set(c, d, map, key, conversion_printf(c, "%u", value));
}
