#include "rules/records/project.h"

#include "entity/project.mapper.h"
#include "rules/cause.h"
#include "rules/keys/config_rule.h"
#include "rules/name.h"
#include "rules/records/record_size.h"
#include "rules/text.h"

#include <stdlib.h>
#include <string.h>

int project_validate_name(const char *name, struct error *error)
{
    int rv = name_validate(name, error);

    if (rv != ERROR_NONE) {
        error_prefix(error, "Invalid project name: ");
        return cause_field(rv, "name", error);
    }
    if (strchr(name, '_') != NULL) {
        error_set(error, ERROR_INVALID, "Project names may not contain underscores");
        return error_in_field(error, "name");
    }
    return ERROR_NONE;
}

int project_check_syntax(const struct project *project, struct error *error)
{
    for (size_t i = 0; i < project->config.n_pairs; i++) {
        const struct string_pair *pair = &project->config.pairs[i];
        const struct config_rule *rule = keys_find(OF_PROJECT, pair->key);
        int rv;

        if (config_is_user_key(pair->key)) {
            continue;
        }
        if (rule == NULL) {
            error_set(error, ERROR_INVALID, "Invalid project configuration key %s",
                      TEXT_QUOTED(pair->key));
            config_suggest_key(OF_PROJECT, pair->key, error);
            return error_in_field(error, "config.%s", pair->key);
        }
        rv = config_rule_check(rule, pair->value, error);
        if (rv == ERROR_INVALID) {
            error_prefix(error,
                         "Invalid project configuration key %s value: ", TEXT_QUOTED(pair->key));
        }
        if (rv != ERROR_NONE) {
            return cause_config(rv, pair->key, error);
        }
    }
    return ERROR_NONE;
}

int project_check_empty_keys(const struct string_map *config, struct error *error)
{
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < config->n_pairs; i++) {
        struct string_pair pair = config->pairs[i];

        if (pair.value[0] == '\0' && keys_find(OF_PROJECT, pair.key) == NULL) {
            const struct project alone = {.config = {.pairs = &pair, .n_pairs = 1}};

            rv = project_check_syntax(&alone, error);
        }
    }
    return rv;
}

int project_validate(const struct project *project, struct error *error)
{
    int rv = project_check_syntax(project, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (config_is_true(string_map_get_or_empty(&project->config, "restricted")) &&
        config_is_false(string_map_get_or_empty(&project->config, "features.profiles"))) {
        error_set(error, ERROR_INVALID, "Projects without their own profiles cannot be restricted");
        return error_in_field(error, "config.restricted");
    }
    return record_check_size(&project_json, NULL, project, error);
}

int project_fill_config(struct project *project, struct arena *arena, struct error *error)
{
    struct key_cursor at = {.owners = OF_PROJECT};

    while (keys_next(&at)) {
        /* An empty value was set by a client, and keeps the feature off. */
        if (at.rule->is_filled && string_map_get(&project->config, at.rule->key) == NULL &&
            !string_map_set(&project->config, arena, at.rule->key, "true")) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

static bool is_filled(const struct project *project, const char *key)
{
    const struct config_rule *rule = keys_find(OF_PROJECT, key);

    /* A new database has the default project with all features. */
    if (strcmp(project->name, PROJECT_DEFAULT) == 0) {
        return strncmp(key, "features.", strlen("features.")) == 0;
    }
    return rule != NULL && rule->is_filled;
}

int project_keep_filled(const struct project *current, struct project *project, struct arena *arena,
                        struct error *error)
{
    for (size_t i = 0; i < current->config.n_pairs; i++) {
        const struct string_pair *pair = &current->config.pairs[i];

        if (is_filled(current, pair->key) && string_map_get(&project->config, pair->key) == NULL &&
            !string_map_set(&project->config, arena, pair->key, pair->value)) {
            return error_no_memory(error);
        }
    }
    return ERROR_NONE;
}

bool project_has_networks(const struct project *project)
{
    return config_is_true(string_map_get_or_empty(&project->config, "features.networks"));
}

static const char *config_of(const struct project *project, const char *key)
{
    return string_map_get_or_empty(&project->config, key);
}

bool project_is_restricted(const struct project *project)
{
    return config_is_true(config_of(project, "restricted"));
}

bool project_allows_networks(const struct project *project, size_t n)
{
    const char *limit = config_of(project, "limits.networks");

    return *limit == '\0' || strcmp(project->name, PROJECT_DEFAULT) == 0 ||
           n <= strtoull(limit, NULL, 10);
}

bool project_allows_network(const struct project *project, const char *network)
{
    const char *access = config_of(project, "restricted.networks.access");

    if (!project_is_restricted(project)) {
        return true;
    }
    if (strcmp(config_of(project, "restricted.devices.nic"), "block") == 0) {
        return false;
    }
    return project_has_networks(project) || access[0] == '\0' || text_list_has(access, network);
}

bool project_shares_network(const struct project *project, const char *network)
{
    return strcmp(project->name, PROJECT_DEFAULT) != 0 && project_has_networks(project) &&
           project_is_restricted(project) &&
           text_list_has(config_of(project, "restricted.networks.access"), network);
}

bool project_allows_uplink(const struct project *project, const char *uplink)
{
    return !project_is_restricted(project) ||
           text_list_has(config_of(project, "restricted.networks.uplinks"), uplink);
}
