#include "rules/keys/source.h"

#include "rules/keys/config_key.h"

#include <string.h>

static const char *const names[] = {
    [SOURCE_LISTEN] = "listen", [SOURCE_NODE] = "node", [SOURCE_CLIENT] = "client"};

struct source_keys source_read(const char *source, const char *preserve_source)
{
    for (enum service_source i = SOURCE_LISTEN; i <= SOURCE_CLIENT; i++) {
        if (strcmp(source, names[i]) == 0) {
            return (struct source_keys){.is_set = true, .source = i};
        }
    }
    if (config_is_true(preserve_source)) {
        return (struct source_keys){.is_set = true, .source = SOURCE_CLIENT};
    }
    return (struct source_keys){.hides_client = config_is_false(preserve_source)};
}

enum service_source source_resolve(struct source_keys of_record, enum service_source of_network)
{
    if (of_record.is_set) {
        return of_record.source;
    }
    return of_record.hides_client && of_network == SOURCE_CLIENT ? SOURCE_LISTEN : of_network;
}

int source_check_keys(const struct string_map *config, struct error *error)
{
    const char *preserve = string_map_get_or_empty(config, SOURCE_PRESERVE_KEY);
    struct source_keys keys = source_read(string_map_get_or_empty(config, SOURCE_KEY), "");

    if (!keys.is_set ||
        !(keys.source == SOURCE_CLIENT ? config_is_false(preserve) : config_is_true(preserve))) {
        return ERROR_NONE;
    }
    error_set(error, ERROR_INVALID, "%s=%s contradicts %s=%s; unset %s", SOURCE_KEY,
              names[keys.source], SOURCE_PRESERVE_KEY, preserve, SOURCE_PRESERVE_KEY);
    return error_in_field(error, "config.%s", SOURCE_KEY);
}
