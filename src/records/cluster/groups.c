#include "records/cluster/groups.h"

#include "entity/cluster_group.mapper.h"
#include "entity/cluster_member.mapper.h"
#include "records/cluster/member_records.h"
#include "rules/keys/config_key.h"
#include "rules/name.h"
#include "rules/records/cluster_member.h"
#include "rules/records/record_size.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

/* The records of all members, read once per transaction. */
struct all_members {
    struct cluster_member *members;
    size_t n_members;
};

static bool is_in(const struct cluster_member *member, const char *group)
{
    return cluster_names_have(member->groups, member->n_groups, group);
}

static int find_members(struct store_tx *tx, const struct all_members *all,
                        struct store_group *group, struct error *error)
{
    struct cluster_group_body *record = &group->record;

    *record = (struct cluster_group_body){
        .name = group->group.name,
        .description = group->group.description,
        .config = group->group.config,
        .members = arena_calloc(tx->arena, all->n_members, sizeof *record->members),
    };
    if (record->members == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < all->n_members; i++) {
        if (is_in(&all->members[i], record->name)) {
            record->members[record->n_members++] = all->members[i].name;
        }
    }
    return ERROR_NONE;
}

static int load_members(struct store_tx *tx, struct all_members *all, struct error *error)
{
    return member_records_load(tx, &all->members, &all->n_members, error);
}

int store_group_list(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_group_request *r = (struct store_group_request *)request;
    struct cluster_group_list list;
    struct all_members all = {0};
    struct store_group *groups;
    int rv = cluster_group_get_many(tx->db, NULL, 0, tx->arena, &list, error);

    if (rv == ERROR_NONE) {
        rv = load_members(tx, &all, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    groups = arena_calloc(tx->arena, list.n_objects, sizeof *groups);
    if (groups == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < list.n_objects; i++) {
        groups[i].group = list.objects[i];
        rv = find_members(tx, &all, &groups[i], error);
    }
    r->groups = groups;
    r->n_groups = list.n_objects;
    return rv;
}

static int load(const struct store_group_request *r, struct store_tx *tx, struct all_members *all,
                struct store_group *ret_group, struct error *error)
{
    int rv = cluster_group_get_one(tx->db, r->name, tx->arena, &ret_group->group, error);

    if (rv == ERROR_NOT_FOUND) {
        return error_set(error, ERROR_NOT_FOUND, "Cluster group not found");
    }
    if (rv == ERROR_NONE) {
        rv = load_members(tx, all, error);
    }
    return rv == ERROR_NONE ? find_members(tx, all, ret_group, error) : rv;
}

int store_group_get(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_group_request *r = (struct store_group_request *)request;
    struct store_group *group = arena_calloc(tx->arena, 1, sizeof *group);
    struct all_members all = {0};
    int rv;

    if (group == NULL) {
        return error_no_memory(error);
    }
    rv = load(r, tx, &all, group, error);
    if (rv == ERROR_NONE) {
        r->groups = group;
        r->n_groups = 1;
    }
    return rv;
}

static int validate_config(const struct string_map *config, struct error *error)
{
    for (size_t i = 0; i < config->n_pairs; i++) {
        if (!config_is_user_key(config->pairs[i].key)) {
            error_set(error, ERROR_INVALID, "Invalid cluster group configuration key %s",
                      TEXT_QUOTED(config->pairs[i].key));
            return error_in_field(error, "config.%s", config->pairs[i].key);
        }
    }
    return ERROR_NONE;
}

/* Adds the config of the request's body to TO. */
static int merge_config(const struct store_group_request *r, struct store_tx *tx,
                        struct string_map *to, struct error *error)
{
    const struct string_map *from = &r->body.config;

    for (size_t i = 0; i < from->n_pairs; i++) {
        if (!string_map_set(to, tx->arena, from->pairs[i].key, from->pairs[i].value)) {
            return error_no_memory(error);
        }
    }
    config_drop_empty(to);
    return validate_config(r->checks_empty_keys ? from : to, error);
}

/* Removes the group NAME from the member's record, and adds NEW_NAME unless it is NULL. */
static int set_membership(struct store_tx *tx, struct cluster_member *member, const char *name,
                          const char *new_name, int64_t revision, struct error *error)
{
    const char **groups = arena_calloc(tx->arena, member->n_groups + 1, sizeof *groups);
    size_t n_groups = 0;

    if (groups == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < member->n_groups; i++) {
        if (strcmp(member->groups[i], name) != 0) {
            groups[n_groups++] = member->groups[i];
        }
    }
    if (new_name != NULL) {
        groups[n_groups++] = new_name;
    }
    if (n_groups == 0) {
        return error_set(error, ERROR_INVALID,
                         "Cannot remove %s from group as member needs to belong to at least one "
                         "group",
                         member->name);
    }
    member->groups = groups;
    member->n_groups = n_groups;
    member->revision = revision;
    if (n_groups > CLUSTER_MEMBER_GROUPS_MAX) {
        return cluster_member_validate(member, error);
    }
    return cluster_member_update(tx->db, member->name, member, error);
}

/* Puts the members in NAMES, and no others, into GROUP. */
static int set_members(struct store_tx *tx, struct all_members *all, const char *group,
                       const char *const *names, size_t n_names, int64_t revision,
                       struct error *error)
{
    size_t n_found = 0;
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < all->n_members; i++) {
        struct cluster_member *member = &all->members[i];
        bool wanted = cluster_names_have(names, n_names, member->name);

        n_found += wanted;
        if (wanted != is_in(member, group)) {
            rv = set_membership(tx, member, group, wanted ? group : NULL, revision, error);
        }
    }
    if (rv == ERROR_NONE && n_found != n_names) {
        rv = error_set(error, ERROR_INVALID,
                       "A member of the group doesn't exist, or is named twice");
        error_in_field(error, "members");
    }
    return rv;
}

int store_group_check_name(const char *name, struct error *error)
{
    if (name_validate(name, error) != ERROR_NONE) {
        error_prefix(error, "Invalid cluster group name: ");
        return error_in_field(error, "name");
    }
    return ERROR_NONE;
}

static int name_is_taken(const char *name, struct error *error)
{
    return error_set(error, ERROR_CONFLICT, "Name %s already in use", TEXT_QUOTED(name));
}

int store_group_create(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_group_request *r = (struct store_group_request *)request;
    struct cluster_group group = {.name = r->body.name, .description = r->body.description};
    struct all_members all = {0};
    int64_t id;
    int rv = merge_config(r, tx, &group.config, error);

    if (rv == ERROR_NONE) {
        rv = load_members(tx, &all, error);
    }
    if (rv == ERROR_NONE) {
        store_tx_limit(tx);
        rv = store_tx_unwatched(tx, &group.revision, error);
    }
    if (rv == ERROR_NONE) {
        rv = cluster_group_create(tx->db, &group, &id, error);
    }
    if (rv == ERROR_CONFLICT) {
        return name_is_taken(group.name, error);
    }
    return rv == ERROR_NONE ? set_members(tx, &all, group.name, r->body.members, r->body.n_members,
                                          group.revision, error)
                            : rv;
}

static int update(const struct store_group_request *r, struct store_tx *tx, bool sets_members,
                  struct error *error)
{
    const struct cluster_object_body *body = &r->body;
    struct store_group current;
    struct cluster_group changed;
    struct all_members all = {0};
    int rv = load(r, tx, &all, &current, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    changed = current.group;
    changed.config = (struct string_map){0};
    if (body->has_description || !r->patch) {
        changed.description = body->description;
    }
    if (r->patch && !string_map_copy(&changed.config, tx->arena, &current.group.config)) {
        return error_no_memory(error);
    }
    rv = merge_config(r, tx, &changed.config, error);
    if (rv == ERROR_NONE) {
        rv = record_check_config(&current.group.config, &changed.config, error);
    }
    if (rv == ERROR_NONE) {
        store_tx_limit(tx);
        rv = store_tx_unwatched(tx, &changed.revision, error);
    }
    if (rv == ERROR_NONE && sets_members) {
        rv = set_members(tx, &all, changed.name, body->members, body->n_members, changed.revision,
                         error);
    }
    return rv == ERROR_NONE ? cluster_group_update(tx->db, changed.name, &changed, error) : rv;
}

int store_group_update(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_group_request *r = (const struct store_group_request *)request;

    return update(r, tx, r->body.has_members || !r->patch, error);
}

int store_group_apply(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_group_request *r = (const struct store_group_request *)request;

    return update(r, tx, r->body.has_members, error);
}

int store_group_rename(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_group_request *r = (struct store_group_request *)request;
    struct store_group current;
    struct cluster_group renamed;
    struct all_members all = {0};
    int rv;

    if (strcmp(r->name, CLUSTER_GROUP_DEFAULT) == 0) {
        return error_set(error, ERROR_FORBIDDEN, "The \"default\" group cannot be renamed");
    }
    rv = load(r, tx, &all, &current, error);
    if (rv != ERROR_NONE || strcmp(r->name, r->body.name) == 0) {
        return rv;
    }
    renamed = current.group;
    renamed.name = r->body.name;
    rv = store_tx_unwatched(tx, &renamed.revision, error);
    if (rv == ERROR_NONE) {
        rv = cluster_group_update(tx->db, r->name, &renamed, error);
    }
    if (rv == ERROR_CONFLICT) {
        return name_is_taken(renamed.name, error);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < all.n_members; i++) {
        if (is_in(&all.members[i], r->name)) {
            rv =
                set_membership(tx, &all.members[i], r->name, renamed.name, renamed.revision, error);
        }
    }
    return rv;
}

int store_group_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct store_group_request *r = (struct store_group_request *)request;
    struct store_group current;
    struct all_members all = {0};
    int rv;

    if (strcmp(r->name, CLUSTER_GROUP_DEFAULT) == 0) {
        return error_set(error, ERROR_FORBIDDEN, "The 'default' cluster group cannot be deleted");
    }
    rv = load(r, tx, &all, &current, error);
    if (rv == ERROR_NONE && current.record.n_members > 0) {
        rv = error_set(error, ERROR_INVALID, "Only empty cluster groups can be removed");
    }
    if (rv == ERROR_NONE) {
        rv = store_tx_unwatched(tx, NULL, error);
    }
    return rv == ERROR_NONE ? cluster_group_delete_by_name(tx->db, r->name, error) : rv;
}

/* -- The restore ----------------------------------------------------------- */

static void warn_of_member(struct warnings *warnings, const char *name, const char *fact)
{
    char text[ERROR_MESSAGE_SIZE];

    snprintf(text, sizeof text, "Member %s %s", TEXT_QUOTED(name), fact);
    warnings_add(warnings, text);
}

static void warn_of_unknown_members(const struct all_members *all,
                                    const struct cluster_object_body *body,
                                    struct warnings *warnings)
{
    for (size_t i = 0; i < body->n_members; i++) {
        size_t j = 0;

        while (j < all->n_members && strcmp(all->members[j].name, body->members[i]) != 0) {
            j++;
        }
        if (j == all->n_members) {
            warn_of_member(warnings, body->members[i], "doesn't exist here, and is left out");
        }
    }
}

static int restore_membership(const struct store_group_request *r, struct store_tx *tx,
                              struct cluster_member *member, struct warnings *warnings,
                              struct error *error)
{
    const bool wanted = cluster_names_have(r->body.members, r->body.n_members, member->name);
    const char *joins = wanted ? r->name : NULL;
    int64_t revision;
    int rv;

    if (wanted == is_in(member, r->name)) {
        return ERROR_NONE;
    }
    if (!wanted && member->n_groups == 1) {
        warn_of_member(warnings, member->name,
                       "is in the group \"" CLUSTER_GROUP_DEFAULT "\", because it has no other");
        if (strcmp(r->name, CLUSTER_GROUP_DEFAULT) == 0) {
            return ERROR_NONE;
        }
        joins = CLUSTER_GROUP_DEFAULT;
    }
    rv = store_tx_unwatched(tx, &revision, error);
    return rv != ERROR_NONE ? rv : set_membership(tx, member, r->name, joins, revision, error);
}

static int restore_record(const struct store_group_request *r, struct store_tx *tx,
                          struct error *error)
{
    struct cluster_group group = {.name = r->name, .description = r->body.description};
    struct cluster_group current;
    bool is_new;
    int rv = merge_config(r, tx, &group.config, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = cluster_group_get_one(tx->db, r->name, tx->arena, &current, error);
    is_new = rv == ERROR_NOT_FOUND;
    if (is_new) {
        error_clear(error);
        rv = store_group_check_name(r->name, error);
    } else if (rv == ERROR_NONE && strcmp(current.description, group.description) == 0 &&
               string_map_equal(&current.config, &group.config)) {
        return ERROR_NONE;
    }
    if (rv == ERROR_NONE) {
        rv = store_tx_unwatched(tx, &group.revision, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (is_new) {
        return cluster_group_create(tx->db, &group, &group.id, error);
    }
    group.id = current.id;
    return cluster_group_update(tx->db, group.name, &group, error);
}

int store_group_restore(struct store_request *request, struct store_tx *tx,
                        struct warnings *warnings, struct error *error)
{
    const struct store_group_request *r = (const struct store_group_request *)request;
    struct all_members all = {0};
    int rv = restore_record(r, tx, error);

    if (rv == ERROR_NONE) {
        /* Only keys without a value can fail here, which the record has lost. */
        rv = warnings_tolerate(warnings, validate_config(&r->body.config, error), error);
    }
    if (rv == ERROR_NONE) {
        rv = load_members(tx, &all, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    warn_of_unknown_members(&all, &r->body, warnings);
    for (size_t i = 0; rv == ERROR_NONE && i < all.n_members; i++) {
        rv = restore_membership(r, tx, &all.members[i], warnings, error);
    }
    return rv;
}
