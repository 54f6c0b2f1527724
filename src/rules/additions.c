#include "rules/additions.h"

#include "rules/check.h"
#include "rules/config_key.h"
#include "rules/failover.h"
#include "rules/mode.h"
#include "rules/self_test.h"

#include <string.h>

/* A key that is set, in the config of a frontend or in that of its network. */
struct setting {
    const char *value;
    const struct string_map *config;
    const struct string_map *network_config;
};

struct addition {
    const char *name; /* A general key of checks also stands for its port forms. */
    /* For a key of which release 0.3.0 knows some values. NULL: the whole key is new. */
    bool (*is_new_value)(const char *value);
    /* For a key. True: an older lbtrafficd would serve the record wrongly. NULL: it never would. */
    bool (*misleads)(const struct setting *setting);
    /* For a field or a kind, which always misleads. True: RECORD uses it. */
    bool (*is_used)(enum record_kind kind, const struct network_frontend *record);
};

static bool always(const struct setting *setting)
{
    (void)setting;
    return true;
}

static bool is_long_failover(const char *value)
{
    int64_t ms;

    return config_parse_int(value, &ms) && ms > FAILOVER_SILENT_MS && ms <= FAILOVER_MAX_MS;
}

static const struct addition additions[] = {
    {FAILOVER_KEY, .is_new_value = is_long_failover, .misleads = always},
    {.name = WITHDRAW_KEY},
    {.name = "healthcheck.role"},
    {.name = "healthcheck.second_try"},
    {.name = SELF_TEST_KEY},
    {0},
};

/* NULL: release 0.3.0 knows PAIR, or no release does. */
static const struct addition *find_pair(const struct string_pair *pair)
{
    const char *key = check_key_general(pair->key);

    for (const struct addition *row = additions; row->name != NULL; row++) {
        if (row->is_used == NULL && strcmp(row->name, key) == 0 &&
            (row->is_new_value == NULL || row->is_new_value(pair->value))) {
            return row;
        }
    }
    return NULL;
}

static const char *find_field(enum record_kind kind, const struct network_frontend *record)
{
    for (const struct addition *row = additions; row->name != NULL; row++) {
        if (row->is_used != NULL && row->is_used(kind, record)) {
            return row->name;
        }
    }
    return NULL;
}

bool additions_in_config(const struct string_map *config)
{
    for (size_t i = 0; i < config->n_pairs; i++) {
        if (find_pair(&config->pairs[i]) != NULL) {
            return true;
        }
    }
    return false;
}

bool additions_in_fields(enum record_kind kind, const struct network_frontend *record)
{
    return find_field(kind, record) != NULL;
}

bool additions_in_health(const struct traffic_health *health)
{
    for (size_t i = 0; i < health->n_targets; i++) {
        if (health->targets[i].other_role || health->targets[i].cause[0] != '\0') {
            return true;
        }
    }
    return false;
}

/* KEYS is one of the two configs of SETTING. */
static const char *find_misread_key(const struct string_map *keys, struct setting setting)
{
    for (size_t i = 0; i < keys->n_pairs; i++) {
        const struct addition *row = find_pair(&keys->pairs[i]);

        setting.value = keys->pairs[i].value;
        if (row != NULL && row->misleads != NULL && row->misleads(&setting)) {
            return row->name;
        }
    }
    return NULL;
}

const char *additions_find_misread(enum record_kind kind, const struct network_frontend *record,
                                   const struct string_map *network_config)
{
    const struct setting setting = {.config = &record->config, .network_config = network_config};
    const char *name = find_field(kind, record);

    name = name != NULL ? name : find_misread_key(&record->config, setting);
    return name != NULL ? name : find_misread_key(network_config, setting);
}
