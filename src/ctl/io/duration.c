#include "ctl/io/duration.h"

#include "client/fail.h"
#include "rules/keys/keys.h"
#include "rules/keys/per_port_key.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MAX 9 /* So no product overflows. */

/* 0: SUFFIX is no unit. */
static unsigned long long ms_of_suffix(const char *suffix)
{
    static const struct {
        const char *suffix;
        unsigned ms;
    } units[] = {{"ms", 1},      {"s", 1000},    {"m", 60000},
                 {"min", 60000}, {"h", 3600000}, {"d", 86400000}};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(units[i].suffix, suffix) == 0) {
            return units[i].ms;
        }
    }
    return 0;
}

int duration_convert(const char *key, const char *value, char ret_number[DURATION_SIZE],
                     struct lbstate_error *error)
{
    const size_t n_digits = strspn(value, "0123456789");
    const char *suffix = value + n_digits;
    const struct config_rule *rule =
        n_digits > 0 && *suffix != '\0' ? keys_find(OF_ALL, per_port_key_general(key)) : NULL;
    unsigned long long key_ms;
    unsigned long long ms;

    ret_number[0] = '\0';
    if (rule == NULL || rule->unit == NULL) {
        return LBSTATE_OK;
    }
    assert(strcmp(rule->unit, "seconds") == 0 || strcmp(rule->unit, "milliseconds") == 0);
    key_ms = strcmp(rule->unit, "seconds") == 0 ? 1000 : 1;
    ms = strtoull(value, NULL, 10) * ms_of_suffix(suffix);
    if (n_digits > DIGITS_MAX || ms_of_suffix(suffix) == 0 || ms % key_ms != 0) {
        return client_fail(error, LBSTATE_REFUSED,
                           "Invalid value \"%.40s\". %s takes whole %s: a number, alone or with "
                           "one of the units ms, s, m, h and d",
                           value, key, rule->unit);
    }
    snprintf(ret_number, DURATION_SIZE, "%llu", ms / key_ms);
    return LBSTATE_OK;
}
