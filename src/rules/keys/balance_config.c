#include "rules/keys/balance_config.h"

#include "rules/port.h"
#include "rules/keys/per_port_key.h"

#include <string.h>

static enum balance read_method(const char *value)
{
    const char *word = BALANCE_WORDS;

    for (enum balance method = 0; method < N_BALANCE_METHODS; method++) {
        const size_t size = strcspn(word, " ");

        if (strncmp(word, value, size) == 0 && value[size] == '\0') {
            return method;
        }
        word += size + 1;
    }
    return BALANCE_RANDOM;
}

void balance_config_init(struct balance_config *config)
{
    config->general = (struct balance_setting){.key = BALANCE_KEY, .method = BALANCE_RANDOM};
    config->n_ports = 0;
    config->excess_key = NULL;
}

void balance_config_add(struct balance_config *config, const char *key, const char *value)
{
    const char *general = per_port_key_general(key);

    if (strcmp(general, BALANCE_KEY) != 0 || *value == '\0') {
        return;
    }
    if (general == key) {
        config->general.method = read_method(value);
    } else if (config->n_ports < BALANCE_PORTS_MAX) {
        config->ports[config->n_ports++] = (struct balance_setting){
            .key = key, .listen_port = per_port_key_listen_port(key), .method = read_method(value)};
    } else if (config->excess_key == NULL) {
        config->excess_key = key;
    }
}

void balance_config_of_map(struct balance_config *config, const struct string_map *map)
{
    balance_config_init(config);
    for (size_t i = 0; i < map->n_pairs; i++) {
        balance_config_add(config, map->pairs[i].key, map->pairs[i].value);
    }
}

bool balance_setting_names(const struct balance_setting *setting, const char *protocol,
                           const char *listen_port)
{
    struct port_range range;

    if (strncmp(setting->key, protocol, strlen("tcp")) != 0) {
        return false;
    }
    while (port_list_next(&listen_port, &range)) {
        if (range.first <= setting->listen_port && setting->listen_port <= range.last) {
            return true;
        }
    }
    return false;
}

const struct balance_setting *balance_config_find(const struct balance_config *config,
                                                  const char *protocol, const char *listen_port)
{
    for (size_t i = 0; i < config->n_ports; i++) {
        if (balance_setting_names(&config->ports[i], protocol, listen_port)) {
            return &config->ports[i];
        }
    }
    return &config->general;
}
