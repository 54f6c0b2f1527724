#include "api/traffic/roster.h"

#include "api/handlers.h"
#include "api/response.h"
#include "api/traffic/assigner.h"
#include "api/traffic/roster_health.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "cluster/copies.h"
#include "cluster/traffic_mark.h"
#include "entity/traffic_body.mapper.h"
#include "rules/traffic/assignment.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define LEASE_PATH "/internal/traffic/lease"

#define HEARTBEAT_MISSED_MS (CLUSTER_HEARTBEAT_MS * 3 / 2)

/* -- Leases in JSON -------------------------------------------------------- */

const struct aged_lease *roster_show_lease(const struct roster_member *member, int64_t fresh_ms,
                                           struct aged_lease *out)
{
    if (member->lease == NULL) {
        return NULL;
    }
    *out = (struct aged_lease){
        .body = member->lease->body, .age_ms = member->age_ms, .fresh = member->age_ms < fresh_ms};
    return out;
}

static bool is_newer(const struct roster_member *member, int64_t age_ms)
{
    return member->lease == NULL || age_ms < member->age_ms;
}

/* Gives MEMBER the lease with the body TEXT, if that can be read. */
static void take_text(struct roster_member *member, const char *text, size_t size, int64_t age_ms,
                      struct arena *arena)
{
    struct lease *lease = arena_calloc(arena, 1, sizeof *lease);
    struct error error;

    if (lease != NULL && traffic_body_lease(text, size, arena, lease, &error) == ERROR_NONE) {
        member->is_lease_known = true;
        member->lease = lease;
        member->age_ms = age_ms;
    }
}

/* Takes the lease that handle_traffic_lease_get() has written into OBJECT, which it changes. */
static void take_json(struct roster_member *member, json_t *object, struct arena *arena)
{
    json_t *lease = json_object_get(object, "lease");
    int64_t age_ms = json_integer_value(json_object_get(lease, "age_ms"));
    char *text;

    member->is_lease_known |= json_is_null(lease);
    if (!json_is_object(lease) || !is_newer(member, age_ms)) {
        return;
    }
    json_object_del(lease, "age_ms");
    json_object_del(lease, "fresh");
    text = json_dumps(lease, JSON_COMPACT);
    if (text != NULL) {
        take_text(member, text, strlen(text), age_ms, arena);
        free(text);
    }
}

static int64_t age_ms_of(const struct leases_entry *entry)
{
    return (int64_t)(clock_monotonic_us() - entry->renewed_us) / 1000;
}

/* Copies the lease of ENTRY, which may be NULL, because the next one frees it. */
static void take_entry(struct roster_member *member, const struct leases_entry *entry,
                       struct arena *arena)
{
    struct buffer text = {0};
    struct json_writer w;

    if (entry == NULL || !entry->has_lease || !is_newer(member, age_ms_of(entry))) {
        return;
    }
    json_writer_init(&w, &text, false);
    json_type_write(&w, &lease_body_json, &entry->lease.body);
    if (!buffer_failed(&text)) {
        take_text(member, text.data, text.size, age_ms_of(entry), arena);
    }
    buffer_close(&text);
}

/* -- This member's own lease ----------------------------------------------- */

void roster_remember(struct api_call *call)
{
    struct leases_entry *own = assigner_own_lease(call->api);
    struct arena arena = {0};
    struct lease lease;
    struct error error;

    if (own != NULL && traffic_body_lease(call->http->body, call->http->body_size, &arena, &lease,
                                          &error) == ERROR_NONE) {
        leases_entry_set(own, &lease, &arena, clock_monotonic_us());
        if (call->api->cluster != NULL) {
            cluster_set_traffic_mark(call->api->cluster);
        }
    }
    arena_close(&arena);
}

/* lbtrafficd needs a moment to find an lbstated that has just started. */
static void take_local(struct roster_member *member, struct api_call *call)
{
    struct api *api = call->api;
    uint64_t uptime_ms = (clock_monotonic_us() - api->started_us) / 1000;

    member->is_online = true;
    member->is_new = uptime_ms < STATUS_SILENT_MS;
    member->is_lease_known |= !member->is_new;
    take_entry(member, assigner_own_lease(api), &call->http->arena);
    if (api->cluster != NULL) {
        struct cluster_status status;

        cluster_get_status(api->cluster, cluster_own_id(api->cluster), &status);
        member->faults = status.faults;
        member->copy_trouble = cluster_copy_trouble(api->cluster);
        member->never_had_traffic = !cluster_has_traffic_mark(api->cluster);
    }
}

void handle_traffic_lease_get(struct api_call *call)
{
    struct roster_member own = {0};
    struct aged_lease lease;
    struct response response;

    call->http->is_routine = true;
    take_local(&own, call);
    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_member(&response.json, "copy", copy_trouble_name(own.copy_trouble));
    json_write_bool_member(&response.json, "never_had_traffic", own.never_had_traffic);
    member_faults_write(&own.faults, &response.json);
    if (roster_show_lease(&own, STATUS_SILENT_MS, &lease) != NULL) {
        json_write_key(&response.json, "lease");
        aged_lease_to_json(&response.json, &lease);
    } else if (own.is_lease_known) {
        json_write_key(&response.json, "lease");
        json_write_null(&response.json);
    }
    json_write_object_end(&response.json);
    response_send(&response, call, NULL, 0);
}

/* -- Members --------------------------------------------------------------- */

static size_t index_of(const struct roster *roster, int64_t id)
{
    size_t i = 0;

    while (i < roster->n_members && roster->members[i].id != id) {
        i++;
    }
    return i;
}

static struct status_port describe_port(const struct directory_member *member,
                                        struct api_call *call)
{
    struct cluster_status status;

    cluster_get_status(call->api->cluster, member->id, &status);
    return (struct status_port){.address = arena_strdup(&call->http->arena, member->address),
                                .is_refused = status.port == TUNNEL_PORT_REFUSES,
                                .is_filtered = status.port == TUNNEL_PORT_FILTERED,
                                .is_foreign = status.port == TUNNEL_PORT_FOREIGN};
}

/* ROSTER has no members yet. This member becomes the first. */
static void list_members(struct roster *roster, struct api_call *call)
{
    struct api *api = call->api;
    const struct directory *directory = cluster_directory(api->cluster);

    roster->members[0].id = (int64_t)cluster_own_id(api->cluster);
    roster->n_members = 1;
    for (size_t i = 0; i < directory->n_members && roster->n_members < MEMBERS_MAX; i++) {
        int64_t id = (int64_t)directory->members[i].id;

        if (id != roster->members[0].id) {
            roster->members[roster->n_members++].id = id;
        }
        roster->members[index_of(roster, id)].port = describe_port(&directory->members[i], call);
    }
    directory_free(directory);
}

void roster_take_own(struct roster *roster, struct api_call *call)
{
    const struct leases *leases = assigner_leases(call->api);

    list_members(roster, call);
    roster->is_confirmed = true;
    for (size_t i = 0; i < roster->n_members; i++) {
        struct roster_member *member = &roster->members[i];
        struct cluster_status status = {.online = true, .known = true, .leads = true};

        if (api_is_clustered(call->api)) {
            cluster_get_status(call->api->cluster, (uint64_t)member->id, &status);
        }
        member->is_online = status.online;
        member->is_doubted = !status.known || status.silent_ms >= HEARTBEAT_MISSED_MS;
        member->leads = status.leads;
        member->votes = status.in_raft && status.role == RAFT_VOTER;
        member->copy_trouble = status.copy_trouble;
        member->faults = status.faults;
        member->is_cloned = status.is_cloned;
        member->is_outdated = status.outdated;
        snprintf(member->stall, sizeof member->stall, "%s",
                 status.disk_full ? CLUSTER_DISK_FULL : status.stall);
        member->is_lease_known = true;
        take_entry(member, leases == NULL ? NULL : leases_find(leases, member->id),
                   &call->http->arena);
    }
}

/* -- Asking the others ----------------------------------------------------- */

/* The own lease is taken last, so that it has the newest reports from the link. */
static void end_asking(struct roster *roster)
{
    if (--roster->n_asked == 0) {
        take_local(&roster->members[0], roster->call);
        roster_health_gather(roster, roster->call, roster->done);
    }
}

/* An answer with an error shows that the member is online, too. */
static void on_answer(struct peer_request *request)
{
    struct roster *roster = request->data;
    size_t index = index_of(roster, (int64_t)request->member_id);
    struct roster_member *member = &roster->members[index];

    assert(index < roster->n_members);
    member->is_online |= request->error.code == ERROR_NONE;
    member->never_had_traffic &= request->error.code != ERROR_NONE;
    roster->call->api->silent_ids[index] = request->error.code == ERROR_NONE ? 0 : member->id;
    if (request->error.code == ERROR_NONE && request->status == 200) {
        json_t *response = json_read(request->response_body, request->response_size, 0, NULL);
        json_t *metadata = json_object_get(response, "metadata");

        member_faults_read(metadata, &member->faults);
        if (!roster->is_confirmed) {
            member->copy_trouble =
                copy_trouble_parse(json_string_value(json_object_get(metadata, "copy")));
        }
        if (json_is_true(json_object_get(metadata, "never_had_traffic"))) {
            member->never_had_traffic = true;
            member->lease = NULL; /* The leader may have one from before the mark was deleted. */
        }
        take_json(member, metadata, &roster->call->http->arena);
        json_decref(response);
    }
    arena_close(&request->arena);
    end_asking(roster);
}

/* No call waits for this answer. It only tells whether the next one should. */
static void on_late_answer(struct peer_request *request)
{
    struct api *api = request->data;

    for (size_t i = 0; i < MEMBERS_MAX && request->error.code == ERROR_NONE; i++) {
        if (api->silent_ids[i] == (int64_t)request->member_id) {
            api->silent_ids[i] = 0;
        }
    }
    arena_close(&request->arena);
    free(request);
}

static void ask(struct roster *roster, size_t index, unsigned wait_ms)
{
    struct api *api = roster->call->api;
    int64_t id = roster->members[index].id;
    bool waits = !roster->skips_silent || api->silent_ids[index] != id;
    struct peer_request *request =
        waits ? arena_alloc(&roster->call->http->arena, sizeof *request) : malloc(sizeof *request);

    if (request != NULL) {
        peer_request_init(request);
        request->data = waits ? (void *)roster : api;
        request->member_id = (uint64_t)id;
        request->method = "GET";
        request->target = LEASE_PATH;
        request->deadline_us = clock_monotonic_us() + wait_ms * UINT64_C(1000);
        request->done = waits ? on_answer : on_late_answer;
        roster->n_asked += waits;
        peers_submit(api->peers, request);
    }
}

void roster_complete(struct roster *roster, struct api_call *call, unsigned wait_ms,
                     void (*done)(struct api_call *call))
{
    struct leadership_view view = {.place = LEADERSHIP_HERE};
    struct api *api = call->api;

    if (roster->n_members == 0) {
        list_members(roster, call);
    }
    if (api->leadership != NULL) {
        leadership_get(api->leadership, &view);
    }
    roster->has_leader = view.place != LEADERSHIP_NOWHERE;
    roster->asks_health |= !roster->has_leader;
    roster->call = call;
    roster->done = done;
    roster->n_asked = 1;
    for (size_t i = 1; i < roster->n_members && api->peers != NULL && wait_ms > 0; i++) {
        struct roster_member *member = &roster->members[i];
        bool is_fresh = member->lease != NULL && member->age_ms < LEASE_FRESH_MS;

        if (!is_fresh && (member->is_online || !roster->is_confirmed)) {
            member->is_online &= !member->is_doubted;
            /* A late answer mustn't raise a warning about a member that only votes. */
            member->never_had_traffic = member->lease == NULL;
            ask(roster, i, wait_ms);
        }
    }
    end_asking(roster);
}
