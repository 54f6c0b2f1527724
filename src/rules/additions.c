#include "rules/additions.h"

#include "rules/allow.h"
#include "rules/config_key.h"
#include "rules/failover.h"
#include "rules/mode.h"
#include "rules/server_config.h"
#include "rules/source.h"
#include "rules/tenant.h"
#include "rules/ties.h"

/* A key that is set, in the config of a frontend or in that of its network. */
struct setting {
    const char *value;
    const struct string_map *config;
    const struct string_map *network_config;
};

struct addition {
    const char *name; /* As a key, it stands for all that begin like it if it ends with '*'. */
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

static bool if_true(const struct setting *setting)
{
    return config_is_true(setting->value);
}

static bool if_checked(const struct setting *setting)
{
    return config_is_true(string_map_get(setting->config, "healthcheck"));
}

static bool if_direct(const struct setting *setting)
{
    return mode_is_direct(setting->value);
}

static bool if_bgp(const struct setting *setting)
{
    return announce_is_bgp(setting->value);
}

static bool if_source_differs(const struct setting *setting)
{
    const char *of_network = string_map_get_or_empty(setting->network_config, SOURCE_KEY);

    return source_needs_key(string_map_get_or_empty(setting->config, SOURCE_KEY),
                            string_map_get_or_empty(setting->config, SOURCE_PRESERVE_KEY),
                            source_read(of_network, "").source);
}

static bool has_backup(enum record_kind kind, const struct network_frontend *record)
{
    const struct network_load_balancer *lb = (const struct network_load_balancer *)record;

    for (size_t i = 0; kind == RECORD_LOAD_BALANCER && i < lb->n_backends; i++) {
        if (lb->backends[i].backup) {
            return true;
        }
    }
    return false;
}

static bool is_floating(enum record_kind kind, const struct network_frontend *record)
{
    (void)record;
    return kind == RECORD_ADDRESS;
}

static const struct addition additions[] = {
    {"backup backends", .is_used = has_backup},
    {"floating addresses", .is_used = is_floating},
    {"healthcheck.dns_name", .misleads = if_checked},
    {"healthcheck.expect", .misleads = if_checked},
    {"healthcheck.http_host", .misleads = if_checked},
    {"healthcheck.http_status", .misleads = if_checked},
    {"healthcheck.initial", .misleads = if_checked},
    {"healthcheck.port", .misleads = if_checked},
    {"healthcheck.send", .misleads = if_checked},
    {"healthcheck.tls_ca", .misleads = if_checked},
    {"healthcheck.type", .misleads = if_checked},
    {"tcp.*", .misleads = always},
    {"udp.*", .misleads = always},
    {ALLOW_KEY, .misleads = always},
    {ANNOUNCE_KEY, .misleads = if_bgp},
    {"traffic.close_offline", .misleads = if_true},
    {MODE_KEY, .misleads = if_direct},
    {.name = FAILOVER_KEY},
    {.name = TENANT_TARGETS_KEY},
    {.name = SERVER_CONFIG_REMOTE_TOKEN_EXPIRY},
    {.name = TIES_PREFER_KEY},
    {.name = TIES_WITH_KEY},
    {SOURCE_KEY, .misleads = if_source_differs},
    {0},
};

/* NULL: release 0.2.0 knows KEY, or no release does. */
static const struct addition *find_key(const char *key)
{
    for (const struct addition *row = additions; row->name != NULL; row++) {
        size_t n = 0;

        while (key[n] != '\0' && key[n] == row->name[n]) {
            n++;
        }
        if (row->is_used == NULL && (row->name[n] == key[n] || row->name[n] == '*')) {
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

bool additions_have_key(const char *key)
{
    return find_key(key) != NULL;
}

bool additions_in_config(const struct string_map *config)
{
    for (size_t i = 0; i < config->n_pairs; i++) {
        if (additions_have_key(config->pairs[i].key)) {
            return true;
        }
    }
    return false;
}

bool additions_in_fields(enum record_kind kind, const struct network_frontend *record)
{
    return find_field(kind, record) != NULL;
}

/* KEYS is one of the two configs of SETTING. */
static const char *find_misread_key(const struct string_map *keys, struct setting setting)
{
    for (size_t i = 0; i < keys->n_pairs; i++) {
        const struct addition *row = find_key(keys->pairs[i].key);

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
