#include "rules/keys/additions.h"

#include "rules/keys/per_port_key.h"

#include <string.h>

/* NULL: the previous release knows PAIR, or no release does. */
static const struct addition *find_pair(const struct string_pair *pair)
{
    const char *key = per_port_key_general(pair->key);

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

size_t additions_count_switches(void)
{
    size_t n = 0;

    for (const struct addition *row = additions; row->name != NULL; row++) {
        n += row->off != NULL;
    }
    return n;
}

/* KEYS is one of the two configs of SETTING. */
static const char *find_misread_key(const struct string_map *keys, struct addition_setting setting)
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
    const struct addition_setting setting = {.config = &record->config,
                                             .network_config = network_config};
    const char *name = find_field(kind, record);

    name = name != NULL ? name : find_misread_key(&record->config, setting);
    return name != NULL ? name : find_misread_key(network_config, setting);
}
