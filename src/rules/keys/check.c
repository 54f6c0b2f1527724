#include "rules/keys/check.h"

#include "rules/keys/per_port_key.h"
#include "rules/keys/mode.h"
#include "rules/port.h"
#include "rules/text.h"

#include <assert.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* Incus' defaults. */
#define TIMEOUT_MS  30000
#define N_SUCCESSES 3
#define N_FAILURES  3

/* Those of a lan network. */
#define LAN_INTERVAL_MS 2000
#define LAN_PROMPT_MS   3000

#define STEM      "healthcheck"
#define STEM_SIZE (sizeof STEM - 1)

/* Indexes of a struct check_keys' values, after those of the texts. */
enum {
    IS_ON = N_CHECK_TEXTS,
    INTERVAL,
    TIMEOUT,
    SUCCESSES,
    FAILURES,
    TYPE,
    PORT,
    INITIAL,
    ROLE,
    SECOND_TRY,
    N_KEYS
};

_Static_assert(sizeof((struct check_keys){0}).values == N_KEYS * sizeof(char *),
               "One for each key");
_Static_assert(sizeof(struct check_settings) ==
                   40 + N_CHECK_TEXTS * sizeof(char *) + (sizeof(char *) == 4 ? 4 : 0),
               "No padding");

#define OF_HTTP  (1U << CHECK_HTTP | 1U << CHECK_HTTPS)
#define OF_BYTES (1U << CHECK_TCP | 1U << CHECK_UDP)

static const struct {
    const char *suffix; /* After STEM. */
    unsigned types;     /* Only for a text: a bit for each type that uses it. */
} known_keys[N_KEYS] = {
    [CHECK_HTTP_PATH] = {".http_path", OF_HTTP},
    [CHECK_HTTP_HOST] = {".http_host", OF_HTTP},
    [CHECK_HTTP_STATUS] = {".http_status", OF_HTTP},
    [CHECK_TLS_CA] = {".tls_ca", 1U << CHECK_HTTPS},
    [CHECK_SEND] = {".send", OF_BYTES},
    [CHECK_EXPECT] = {".expect", OF_BYTES | OF_HTTP | 1U << CHECK_DNS},
    [CHECK_DNS_NAME] = {".dns_name", 1U << CHECK_DNS},
    [IS_ON] = {"", 0},
    [INTERVAL] = {".interval", 0},
    [TIMEOUT] = {".timeout", 0},
    [SUCCESSES] = {".success_count", 0},
    [FAILURES] = {".failure_count", 0},
    [TYPE] = {".type", 0},
    [PORT] = {".port", 0},
    [INITIAL] = {".initial", 0},
    [ROLE] = {".role", 0},
    [SECOND_TRY] = {".second_try", 0},
};

/* N_KEYS: GENERAL is no key of checks. */
static size_t find_key(const char *general)
{
    size_t i = strncmp(general, STEM, STEM_SIZE) == 0 ? 0 : N_KEYS;

    while (i < N_KEYS && strcmp(general + STEM_SIZE, known_keys[i].suffix) != 0) {
        i++;
    }
    return i;
}

void check_config_init(struct check_config *config)
{
    config->general = (struct check_keys){0};
    config->n_ports = 0;
    config->excess_key = NULL;
    config->is_on_by_default = false;
}

/* KEY is a port form. NULL: there is no room. */
static struct check_keys *get_port(struct check_config *config, const char *key)
{
    const struct check_keys port = {.protocol = key[0] == 't' ? IPPROTO_TCP : IPPROTO_UDP,
                                    .listen_port = per_port_key_listen_port(key),
                                    .first_key = key};

    for (struct check_keys *at = config->ports; at < config->ports + config->n_ports; at++) {
        if (at->protocol == port.protocol && at->listen_port == port.listen_port) {
            return at;
        }
    }
    if (config->n_ports == CHECK_PORTS_MAX) {
        return NULL;
    }
    config->ports[config->n_ports] = port;
    return &config->ports[config->n_ports++];
}

void check_config_add(struct check_config *config, const char *key, const char *value)
{
    const char *general = per_port_key_general(key);
    size_t i = find_key(general);
    struct check_keys *keys;

    if (i == N_KEYS && strcmp(key, MODE_KEY) == 0) {
        config->is_on_by_default = mode_is_direct(value);
    }
    if (i == N_KEYS || *value == '\0') {
        return;
    }
    keys = general == key ? &config->general : get_port(config, key);
    if (keys != NULL) {
        keys->values[i] = value;
    } else if (config->excess_key == NULL) {
        config->excess_key = key;
    }
}

void check_config_of_map(struct check_config *config, const struct string_map *map)
{
    check_config_init(config);
    for (size_t i = 0; i < map->n_pairs; i++) {
        check_config_add(config, map->pairs[i].key, map->pairs[i].value);
    }
}

const struct check_keys *check_config_find(const struct check_config *config, const char *protocol,
                                           const char *listen_port, const struct check_keys *after)
{
    const uint8_t number = strcmp(protocol, "tcp") == 0 ? IPPROTO_TCP : IPPROTO_UDP;
    const struct check_keys *first = after == NULL ? config->ports : after + 1;
    const struct check_keys *end = config->ports + config->n_ports;
    const struct check_keys *found = end;
    struct port_range range;

    while (first < found && port_list_next(&listen_port, &range)) {
        for (const struct check_keys *at = first; at < found; at++) {
            if (at->protocol == number && range.first <= at->listen_port &&
                at->listen_port <= range.last) {
                found = at;
            }
        }
    }
    return found == end ? NULL : found;
}

/* NULL: the key isn't set. */
static const char *get(const struct check_config *config, const struct check_keys *own, size_t key)
{
    return own != NULL && own->values[key] != NULL ? own->values[key] : config->general.values[key];
}

bool check_config_is_on(const struct check_config *config, const struct check_keys *own)
{
    const char *value = get(config, own, IS_ON);

    return config->is_on_by_default ? !config_is_false(value) : config_is_true(value);
}

/* Returns FALLBACK for a VALUE that is missing, invalid or 0. */
static uint32_t read_number(const char *value, uint32_t max, uint32_t fallback)
{
    uint64_t n;

    return value != NULL && config_parse_uint(value, max, &n) && n > 0 ? (uint32_t)n : fallback;
}

/* 0: SECONDS is missing, invalid or 0. */
static uint32_t read_ms(const char *seconds)
{
    uint64_t ms = read_number(seconds, UINT32_MAX, 0) * UINT64_C(1000);

    return (uint32_t)MIN(ms, UINT32_MAX);
}

const char *check_type_name(uint8_t type)
{
    static const char *const names[] = {[CHECK_TCP] = "tcp",
                                        [CHECK_HTTP] = "http",
                                        [CHECK_HTTPS] = "https",
                                        [CHECK_UDP] = "udp",
                                        [CHECK_DNS] = "dns"};

    assert(type != CHECK_DEFAULT && type <= CHECK_DNS);
    return names[type];
}

static uint8_t read_type(const char *value)
{
    uint8_t type = CHECK_DNS;

    while (type != CHECK_DEFAULT && !text_equal(value, check_type_name(type))) {
        type--;
    }
    return type;
}

bool check_settings_set_defaults(struct check_settings *settings, bool is_lan)
{
    const struct check_settings before = *settings;

    if (settings->has_default_interval) {
        settings->interval_ms = is_lan ? LAN_INTERVAL_MS : CHECK_OVN_INTERVAL_MS;
    }
    if (settings->has_default_timeout) {
        settings->timeout_ms = TIMEOUT_MS;
        settings->prompt_ms = is_lan && settings->interval_ms <= LAN_PROMPT_MS ? LAN_PROMPT_MS : 0;
        /* The probe of a silent target ends before its next turn. But with the short default interval
         * that would take out a target whose queue of connections is full. */
        settings->connect_ms = is_lan && settings->has_default_interval
                                   ? TIMEOUT_MS / N_FAILURES
                                   : settings->interval_ms - settings->interval_ms / 10;
    }
    return memcmp(&before, settings, sizeof before) != 0;
}

struct check_settings check_config_read(const struct check_config *config,
                                        const struct check_keys *own)
{
    struct check_settings settings = {
        .interval_ms = read_ms(get(config, own, INTERVAL)),
        .timeout_ms = read_ms(get(config, own, TIMEOUT)),
        .n_successes = read_number(get(config, own, SUCCESSES), UINT32_MAX, 0),
        .n_failures = read_number(get(config, own, FAILURES), UINT32_MAX, 0),
        .port = (uint16_t)read_number(get(config, own, PORT), UINT16_MAX, 0),
        .type = read_type(get(config, own, TYPE)),
        .starts_offline = text_equal(get(config, own, INITIAL), "offline"),
        .asks_role = config_is_true(get(config, own, ROLE)),
        .has_second_try = !config_is_false(get(config, own, SECOND_TRY)),
    };

    settings.has_default_interval =
        settings.interval_ms == 0 && settings.n_successes == 0 && settings.n_failures == 0;
    settings.has_default_timeout = settings.timeout_ms == 0;
    settings.interval_ms = settings.interval_ms > 0 ? settings.interval_ms : CHECK_OVN_INTERVAL_MS;
    settings.n_successes = settings.n_successes > 0 ? settings.n_successes : N_SUCCESSES;
    settings.n_failures = settings.n_failures > 0 ? settings.n_failures : N_FAILURES;
    check_settings_set_defaults(&settings, false);
    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        settings.texts[i] = get(config, own, i);
    }
    return settings;
}

int check_key_blame(const char *key, struct error *error)
{
    error_prefix(error, "Option %s: ", TEXT_QUOTED(key));
    return error_in_field(error, "config.%s", key);
}

int check_key_refuse_port(const char *key, struct error *error)
{
    error_set(error, ERROR_INVALID,
              "The load balancer has no listen port %.3s/%u. Add a port before its keys, and "
              "unset them before you remove it",
              key, per_port_key_listen_port(key));
    return check_key_blame(key, error);
}

static size_t ca_size(const struct check_keys *keys)
{
    return keys->values[CHECK_TLS_CA] == NULL ? 0 : strlen(keys->values[CHECK_TLS_CA]);
}

int check_config_check_limits(const struct check_config *config, struct error *error)
{
    /* A single value that is too long has its own message. */
    size_t size = MIN(ca_size(&config->general), CHECK_CA_MAX);

    if (config->excess_key != NULL) {
        error_set(error, ERROR_INVALID, "At most %d ports can have keys of their own",
                  CHECK_PORTS_MAX);
        return check_key_blame(config->excess_key, error);
    }
    for (size_t i = 0; i < config->n_ports; i++) {
        const struct check_keys *keys = &config->ports[i];
        char key[48];

        size += MIN(ca_size(keys), CHECK_CA_MAX);
        if (size > CHECK_CAS_MAX) {
            snprintf(key, sizeof key, "%.3s.%u." STEM ".tls_ca", keys->first_key,
                     keys->listen_port);
            error_set(error, ERROR_INVALID,
                      "The certificates of all ports together have more than %d bytes",
                      CHECK_CAS_MAX);
            return check_key_blame(key, error);
        }
    }
    return ERROR_NONE;
}

uint8_t check_settings_resolve(struct check_settings *settings, uint8_t protocol)
{
    if (settings->type == CHECK_DEFAULT) {
        settings->type = protocol == IPPROTO_UDP                    ? CHECK_UDP
                         : settings->texts[CHECK_HTTP_PATH] != NULL ? CHECK_HTTP
                                                                    : CHECK_TCP;
    }
    for (size_t i = 0; i < N_CHECK_TEXTS; i++) {
        if ((known_keys[i].types & 1U << settings->type) == 0) {
            settings->texts[i] = NULL;
        }
    }
    if (settings->type == CHECK_DNS) {
        return protocol;
    }
    return settings->type == CHECK_UDP ? IPPROTO_UDP : IPPROTO_TCP;
}
