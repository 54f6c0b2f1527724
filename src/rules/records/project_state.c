#include "rules/records/project_state.h"

#include "rules/keys/config_key.h"

#include <string.h>

/* Returns the limit KEY, or -1 if there is none. A stored limit is valid. */
static int64_t limit_of(const struct project *project, const char *key)
{
    const char *value = string_map_get_or_empty(&project->config, key);
    uint64_t limit;

    return config_parse_size(value, &limit) ? (int64_t)limit : -1;
}

void project_state_to_json(struct json_writer *w, const struct project *project, size_t n_networks)
{
    /* The order is that of a Go map in JSON. */
    static const char *const keys[] = {
        "limits.containers", "limits.cpu",      "limits.disk",      "limits.instances",
        "limits.memory",     "limits.networks", "limits.processes", "limits.virtual-machines",
    };

    json_write_object_begin(w);
    json_write_key(w, "resources");
    json_write_object_begin(w);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        const char *resource = keys[i] + strlen("limits.");
        bool counts = strcmp(resource, "networks") == 0;

        json_write_key(w, resource);
        json_write_object_begin(w);
        json_write_integer_member(w, "Limit", limit_of(project, keys[i]));
        json_write_integer_member(w, "Usage", counts ? (int64_t)n_networks : 0);
        json_write_object_end(w);
    }
    json_write_object_end(w);
    json_write_object_end(w);
}
