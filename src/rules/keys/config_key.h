/* config_key.h - the values of config keys.
 *
 * Each type of value (key_types.h) has a check, which decides whether a value is valid. Its
 * messages are Incus', except for parts that Incus takes from Go's library: these have other words.
 * Checks set ERROR_INVALID, or ERROR_NO_MEMORY. config_address.h has the checks of addresses. */
#ifndef LBSTATE_RULES_CONFIG_KEY_H
#define LBSTATE_RULES_CONFIG_KEY_H

#include "base/arena.h"
#include "base/error.h"
#include "base/string_map.h"
#include "rules/keys/keys.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef int (*config_check)(const struct config_rule *rule, const char *value, struct error *error);

/* Whether KEY belongs to the user ("user.*"), who may set any value. */
bool config_is_user_key(const char *key);

/* Parse booleans as Incus does. NULL, an empty value and an invalid one are neither true nor
 * false. */
bool config_is_true(const char *value);
bool config_is_false(const char *value);

/* Returns the config after a PUT or a PATCH of BODY, in ARENA. CURRENT is the config before it.
 * Empty values remain until config_drop_empty(). */
MUST_CHECK int config_merge(const struct string_map *current, const struct string_map *body,
                            bool patch, struct arena *arena, struct string_map *ret_config,
                            struct error *error);

/* Removes keys with an empty value, by which clients unset a key. */
void config_drop_empty(struct string_map *config);

/* Parse integers as Go's ParseUint and ParseInt do (base 10). */
bool config_parse_uint(const char *value, uint64_t max, uint64_t *ret_number);
bool config_parse_int(const char *value, int64_t *ret_number);

/* Parses "512MiB", "1GB" or "12" to bytes, at most INT64_MAX. */
bool config_parse_size(const char *value, uint64_t *ret_size);

MUST_CHECK int config_check_bool(const struct config_rule *rule, const char *value,
                                 struct error *error);
MUST_CHECK int config_check_int64(const struct config_rule *rule, const char *value,
                                  struct error *error);
MUST_CHECK int config_check_uint8(const struct config_rule *rule, const char *value,
                                  struct error *error);
MUST_CHECK int config_check_uint32(const struct config_rule *rule, const char *value,
                                   struct error *error);
MUST_CHECK int config_check_uint32_range(const struct config_rule *rule, const char *value,
                                         struct error *error);
MUST_CHECK int config_check_range(const struct config_rule *rule, const char *value,
                                  struct error *error);
MUST_CHECK int config_check_size(const struct config_rule *rule, const char *value,
                                 struct error *error);
/* Accepts "1h30m", Go's format of durations. */
MUST_CHECK int config_check_duration(const struct config_rule *rule, const char *value,
                                     struct error *error);
MUST_CHECK int config_check_absolute_path(const struct config_rule *rule, const char *value,
                                          struct error *error);
/* Accepts "zstd -3", "none", ... */
MUST_CHECK int config_check_compression(const struct config_rule *rule, const char *value,
                                        struct error *error);

#endif
