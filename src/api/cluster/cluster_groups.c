/* cluster_groups.c - /1.0/cluster/groups: transactions and handlers. A group has no list of its
 * members: each member's record names the member's groups. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/records/collection.h"
#include "api/url.h"
#include "entity/cluster_group.mapper.h"
#include "entity/cluster_member.mapper.h"
#include "rules/cluster_body.h"
#include "rules/cluster_member.h"
#include "rules/config_key.h"
#include "rules/name.h"
#include "rules/project.h"
#include "rules/record_size.h"
#include "rules/text.h"
#include "store/member_records.h"

#include <string.h>

struct group {
    struct cluster_group group;
    const char **members; /* Names, in the order of the members' ids. */
    size_t n_members;
};

struct group_request {
    struct store_request base;

    /* Inputs. */
    const char *name;
    struct cluster_object_body body;
    bool patch; /* For an update: members that the body omits keep their values. */

    /* Outputs, in base.arena. */
    struct group *groups; /* Ordered by name. A get returns one group. */
    size_t n_groups;
};

/* -- Transactions, on a thread of the store -------------------------------- */

/* The records of all members, read once per transaction. */
struct all_members {
    struct cluster_member *members;
    size_t n_members;
};

static bool is_in(const struct cluster_member *member, const char *group)
{
    return cluster_names_have(member->groups, member->n_groups, group);
}

static int find_members(struct store_tx *tx, const struct all_members *all, struct group *group,
                        struct error *error)
{
    group->members = arena_calloc(tx->arena, all->n_members, sizeof *group->members);
    group->n_members = 0;
    if (group->members == NULL) {
        return error_no_memory(error);
    }
    for (size_t i = 0; i < all->n_members; i++) {
        if (is_in(&all->members[i], group->group.name)) {
            group->members[group->n_members++] = all->members[i].name;
        }
    }
    return ERROR_NONE;
}

static int load_members(struct store_tx *tx, struct all_members *all, struct error *error)
{
    return member_records_load(tx, &all->members, &all->n_members, error);
}

static int list_groups(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct group_request *r = (struct group_request *)request;
    struct cluster_group_list list;
    struct all_members all;
    struct group *groups;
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

static int load(const struct group_request *r, struct store_tx *tx, struct all_members *all,
                struct group *ret_group, struct error *error)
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

static int get_group(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct group_request *r = (struct group_request *)request;
    struct group *group = arena_calloc(tx->arena, 1, sizeof *group);
    struct all_members all;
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

/* Computes the ETag of the fields that a client may change. */
static int tag(const struct group *group, char out[ETAG_SIZE], struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;
    int rv;

    json_writer_init(&w, &text, true);
    json_write_object_begin(&w);
    json_write_member(&w, "description", group->group.description);
    json_write_key(&w, "members");
    json_write_strings(&w, group->members, group->n_members);
    json_write_key(&w, "config");
    json_write_map(&w, &group->group.config);
    json_write_object_end(&w);
    rv = etag_text(&text, out, error);
    buffer_close(&text);
    return rv;
}

static int validate_config(const struct string_map *config, struct error *error)
{
    for (size_t i = 0; i < config->n_pairs; i++) {
        if (!config_is_user_key(config->pairs[i].key)) {
            return error_set(error, ERROR_INVALID, "Invalid cluster group configuration key %s",
                             TEXT_QUOTED(config->pairs[i].key));
        }
    }
    return ERROR_NONE;
}

static int merge_config(struct store_tx *tx, const struct string_map *from, struct string_map *to,
                        struct error *error)
{
    for (size_t i = 0; i < from->n_pairs; i++) {
        if (!string_map_set(to, tx->arena, from->pairs[i].key, from->pairs[i].value)) {
            return error_no_memory(error);
        }
    }
    config_drop_empty(to);
    return validate_config(to, error);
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
    }
    return rv;
}

static int name_is_taken(const char *name, struct error *error)
{
    return error_set(error, ERROR_CONFLICT, "Name %s already in use", TEXT_QUOTED(name));
}

static int create_group(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct group_request *r = (struct group_request *)request;
    struct cluster_group group = {.name = r->body.name, .description = r->body.description};
    struct all_members all;
    int64_t id;
    int rv = merge_config(tx, &r->body.config, &group.config, error);

    if (rv == ERROR_NONE) {
        rv = load_members(tx, &all, error);
    }
    if (rv == ERROR_NONE) {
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

static int update_group(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct group_request *r = (struct group_request *)request;
    const struct cluster_object_body *body = &r->body;
    struct group current;
    struct cluster_group changed;
    struct all_members all;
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
    rv = merge_config(tx, &body->config, &changed.config, error);
    if (rv == ERROR_NONE) {
        rv = record_check_config(&current.group.config, &changed.config, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_tx_unwatched(tx, &changed.revision, error);
    }
    if (rv == ERROR_NONE && (body->has_members || !r->patch)) {
        rv = set_members(tx, &all, changed.name, body->members, body->n_members, changed.revision,
                         error);
    }
    return rv == ERROR_NONE ? cluster_group_update(tx->db, changed.name, &changed, error) : rv;
}

static int rename_group(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct group_request *r = (struct group_request *)request;
    struct group current;
    struct cluster_group renamed;
    struct all_members all;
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

static int delete_group(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct group_request *r = (struct group_request *)request;
    struct group current;
    struct all_members all;
    int rv;

    if (strcmp(r->name, CLUSTER_GROUP_DEFAULT) == 0) {
        return error_set(error, ERROR_FORBIDDEN, "The 'default' cluster group cannot be deleted");
    }
    rv = load(r, tx, &all, &current, error);
    if (rv == ERROR_NONE && current.n_members > 0) {
        rv = error_set(error, ERROR_INVALID, "Only empty cluster groups can be removed");
    }
    if (rv == ERROR_NONE) {
        rv = store_tx_unwatched(tx, NULL, error);
    }
    return rv == ERROR_NONE ? cluster_group_delete_by_name(tx->db, r->name, error) : rv;
}

/* -- Handlers, on the loop ------------------------------------------------- */

static struct store_request *begin(struct api_call *call)
{
    struct group_request *r;

    if (!cluster_call_check(call, "This server is not clustered")) {
        return NULL;
    }
    r = api_alloc(call, sizeof *r);
    if (r == NULL) {
        return NULL;
    }
    r->name = call->params[0];
    r->patch = api_is_patch(call);
    return &r->base;
}

static int read_body(struct api_call *call, struct store_request *request, struct error *error)
{
    return body_cluster_object(call->http->body, call->http->body_size, &call->http->arena,
                               &((struct group_request *)request)->body, error);
}

/* Reads the body of create and rename, which must have a name. */
static int read_named_body(struct api_call *call, struct store_request *request,
                           struct error *error)
{
    int rv = read_body(call, request, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = name_validate(((struct group_request *)request)->body.name, error);
    return rv != ERROR_NONE ? error_prefix(error, "Invalid cluster group name: ") : ERROR_NONE;
}

static const struct group *groups(const struct store_request *done)
{
    return ((const struct group_request *)done)->groups;
}

static size_t count(const struct store_request *done)
{
    return ((const struct group_request *)done)->n_groups;
}

/* Writes the JSON of a group. In lists config and used_by are null, as in Incus. */
static void write_group(struct json_writer *w, const struct group *group, bool whole)
{
    json_write_object_begin(w);
    json_write_member(w, "description", group->group.description);
    json_write_key(w, "members");
    json_write_strings(w, group->members, group->n_members);
    json_write_key(w, "config");
    whole ? json_write_map(w, &group->group.config) : json_write_null(w);
    json_write_member(w, "name", group->group.name);
    json_write_key(w, "used_by");
    whole ? json_write_strings(w, NULL, 0) : json_write_null(w);
    json_write_object_end(w);
}

static void write_record(struct json_writer *w, const struct store_request *done, size_t i)
{
    write_group(w, &groups(done)[i], false);
}

static void write_whole(struct json_writer *w, const struct store_request *done)
{
    write_group(w, groups(done), true);
}

static void append_record_url(struct buffer *url, const struct store_request *done, size_t i)
{
    url_append(url, NULL, "/1.0/cluster/groups/{}", groups(done)[i].group.name);
}

static const struct filter_field fields[] = {
    {.name = "description", .type = FILTER_STRING},
    {.name = "members", .type = FILTER_STRINGS},
    {.name = "name", .type = FILTER_STRING},
    {0},
};

static int etag(const struct store_request *done, char out[ETAG_SIZE], struct error *error)
{
    return tag(groups(done), out, error);
}

static const char *new_name(const struct store_request *done)
{
    return ((const struct group_request *)done)->body.name;
}

static void append_url(struct buffer *url, const struct store_request *done, const char *name)
{
    (void)done;
    url_append(url, NULL, "/1.0/cluster/groups/{}", name);
}

static const char *project_of(const char *name)
{
    (void)name;
    return PROJECT_DEFAULT;
}

const struct collection api_cluster_groups = {
    .list = {.name = "cluster_group_list", .run = list_groups},
    .get = {.name = "cluster_group_get", .run = get_group},
    .create = {.name = "cluster_group_create",
               .run = create_group,
               .event = "cluster-group-created",
               .prepare = read_named_body},
    .rename = {.name = "cluster_group_rename",
               .run = rename_group,
               .event = "cluster-group-renamed",
               .prepare = read_named_body},
    .update = {.name = "cluster_group_update",
               .run = update_group,
               .event = "cluster-group-updated",
               .prepare = read_body},
    .delete = {.name = "cluster_group_delete",
               .run = delete_group,
               .event = "cluster-group-deleted"},
    .begin = begin,
    .count = count,
    .format = {fields, write_record, append_record_url},
    .write_whole = write_whole,
    .etag = etag,
    .new_name = new_name,
    .append_url = append_url,
    .project_of = project_of,
    .changed = cluster_call_changed,
};
