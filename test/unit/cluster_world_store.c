/* The store: the records of members. */
#include "test/unit/cluster_world_parts.h"

#include "cluster/member_directory.h"
#include "records/cluster/members.h"
#include "store/schema.h"
#include "store/upgrade.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <string.h>

static struct store_request *stored[WORLD_REQUESTS_MAX];
static size_t n_stored;
static bool first_is_done; /* Of those, and not answered yet. */
static struct cluster_member records[WORLD_MEMBERS_MAX];

void world_store_begin(void)
{
    n_stored = 0;
    first_is_done = false;
}

void store_request_init(struct store_request *request)
{
    memset(request, 0, sizeof *request);
}

void store_set_leads(struct store *store, bool leads)
{
    (void)store;
    world->store_leads = leads;
}

int64_t store_schema_version(struct store *store)
{
    (void)store;
    return schema_of_program.version - world->n_updates_due;
}

void store_set_reports(struct store *store, const struct store_reports *reports)
{
    (void)store;
    snprintf(world->awaited, sizeof world->awaited, "%.255s", reports->awaited);
    world->left_s = reports->left_s;
}

void store_update_schema(struct store *store, const struct update_permit *permit)
{
    assert_int_equal(permit->version, store_schema_version(store));
    world->permitted_id = permit->last_member_id;
}

bool store_update_has_failed(struct store *store)
{
    (void)store;
    return world->update_has_failed;
}

int store_require_schema(struct store *store, int64_t version, struct error *error)
{
    return store_schema_version(store) >= version
               ? ERROR_NONE
               : error_set(error, ERROR_UNAVAILABLE, "Awaited: %s", world->awaited);
}

void store_submit(struct store *store, struct store_request *request)
{
    (void)store;
    assert_true(n_stored < WORLD_REQUESTS_MAX);
    stored[n_stored++] = request;
}

static void set(struct store_member_request *r, const char *key, const char *value)
{
    assert_true(value == NULL || string_map_set(&r->config, &r->base.arena, key, value));
}

int store_member_get_all(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const char *client[] = {"database-client"};
    struct store_member_request *r = (struct store_member_request *)request;

    (void)tx;
    if (world->read_error != ERROR_NONE) {
        return error_set(error, (enum error_code)world->read_error, "it failed");
    }
    r->members = records;
    for (size_t i = 0; i < world->n_members; i++) {
        const struct world_record *record = &world->records[i + 1];
        static char names[WORLD_MEMBERS_MAX][32];

        if (record->removed) {
            continue;
        }
        snprintf(names[i], sizeof names[i], "n%zu", i + 1);
        r->members[r->n_members++] = (struct cluster_member){
            .id = (int64_t)i + 1,
            .name = names[i],
            .state = record->evacuated ? "evacuated" : "",
            .failure_domain = record->failure_domain == NULL ? "default" : record->failure_domain,
            .roles = client,
            .n_roles = record->client_only,
        };
    }
    set(r, "cluster.max_voters", world->max_voters);
    set(r, "cluster.max_standby", world->max_standbys);
    set(r, "cluster.offline_threshold", world->offline_threshold);
    return ERROR_NONE;
}

int store_member_delete(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct store_member_request *r = (const struct store_member_request *)request;

    (void)tx;
    world->records[r->name[1] - '0'].removed = true;
    world->revision++;
    return world->store_error == ERROR_NONE
               ? ERROR_NONE
               : error_set(error, (enum error_code)world->store_error, "it failed");
}

int store_member_enable(struct store_request *request, struct store_tx *tx, struct error *error)
{
    (void)request;
    (void)tx;
    if (world->store_error != ERROR_NONE) {
        return error_set(error, (enum error_code)world->store_error, "it failed");
    }
    world->n_members = 1;
    world->revision++;
    return ERROR_NONE;
}

int world_make_directory(struct directory **ret_directory, struct error *error)
{
    size_t n = 0;
    int code;

    for (size_t id = 1; id <= world->n_members; id++) {
        n += !world->records[id].removed;
    }
    code = directory_new(n, 0, ret_directory, error);
    if (code != ERROR_NONE) {
        return code;
    }
    (*ret_directory)->revision = world->revision;
    memset((*ret_directory)->fingerprint, 'f', PIN_TEXT_SIZE - 1);
    for (size_t id = 1, i = 0; id <= world->n_members; id++) {
        if (!world->records[id].removed) {
            struct directory_member *member = &(*ret_directory)->members[i++];

            member->id = id;
            snprintf(member->name, sizeof member->name, "n%zu", id);
            if (world->records[id].address != NULL) {
                snprintf(member->address, sizeof member->address, "%s", world->records[id].address);
            } else {
                snprintf(member->address, sizeof member->address, "127.0.0.%zu:8443", id);
            }
            snprintf(member->raft_address, sizeof member->raft_address, "@lbstate-%zu", id);
            memset(member->pin, (int)id, sizeof member->pin);
        }
    }
    return ERROR_NONE;
}

int member_directory_new(const struct store_member_request *request,
                         struct directory **ret_directory, struct error *error)
{
    (void)request;
    return world_make_directory(ret_directory, error);
}

bool world_store_answer(void)
{
    struct store_request *request;

    if (n_stored == 0) {
        return false;
    }
    request = stored[0];
    if (!first_is_done && world->leader_id == 1) {
        request->run(request, NULL, &request->error);
    } else if (!first_is_done) {
        error_set(&request->error, ERROR_NOT_LEADER, "This node doesn't lead");
    }
    first_is_done = world->hold_store;
    if (first_is_done) {
        return false;
    }
    memmove(stored, stored + 1, --n_stored * sizeof *stored);
    request->done(request);
    return true;
}
