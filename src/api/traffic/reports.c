/* reports.c - what lbtrafficd sends to /internal/traffic/lease and /internal/traffic/health. */
#include "api/handlers.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "api/traffic/assigner.h"
#include "api/traffic/member_addresses.h"
#include "api/traffic/roster.h"
#include "base/clock.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_members.h"
#include "rules/traffic/split.h"
#include "store/schema.h"

struct lease_call {
    struct store_request request;
    int64_t own_id;
    struct traffic_members members;
    int64_t level; /* What every member understands. */
};

/* Returns the member whose socket got the request. */
static int64_t sender_id(const struct api_call *call)
{
    return (int64_t)(call->caller == CALLER_MEMBER ? call->http->peer.member_id
                                                   : cluster_own_id(call->api->cluster));
}

static bool check_ready(struct api_call *call)
{
    if (call->api->ready && call->api->cluster != NULL) {
        return true;
    }
    api_fail(call, ERROR_UNAVAILABLE, "Daemon is starting up");
    return false;
}

static int read_members(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct lease_call *l = (struct lease_call *)request;

    l->level = leases_level_of_schema(tx->db->schema);
    return traffic_members_read(tx, l->own_id, &l->members, error);
}

/* Names the links on which the member doesn't reach all others. */
static void write_verdicts(const struct leases *leases, int64_t member_id, struct json_writer *w)
{
    const struct leases_entry *entry = leases == NULL ? NULL : leases_find(leases, member_id);
    uint64_t now_us = clock_monotonic_us();
    struct lease_slot slots[MEMBERS_MAX];
    struct lease_table table;

    if (entry == NULL || entry->lease.body.n_links == 0) {
        return;
    }
    table = leases_table(leases, slots);
    json_write_key(w, "links");
    json_write_array_begin(w);
    for (size_t i = 0; i < entry->lease.body.n_links; i++) {
        const struct lease_link *link = &entry->lease.body.links[i];
        enum split_status verdict = split_judge(&table, link, now_us);

        if (verdict != SPLIT_NONE) {
            json_write_object_begin(w);
            json_write_member(w, "name", link->name);
            json_write_member(w, "verdict", split_status_name(verdict));
            json_write_member(w, "hint", split_find_hint(&table, link, now_us));
            json_write_object_end(w);
        }
    }
    json_write_array_end(w);
}

static void write_serving(const struct leases *leases, struct json_writer *w)
{
    json_write_key(w, "serving");
    json_write_array_begin(w);
    for (size_t i = 0; leases != NULL && i < leases->n_entries; i++) {
        if (leases->entries[i].standing == STANDING_SERVING) {
            json_write_integer(w, leases->entries[i].member_id);
        }
    }
    json_write_array_end(w);
}

/* Returns NUMBER if it is from 1 to MAX, and otherwise 0. */
static int64_t within(int64_t number, int64_t max)
{
    return number > 0 && number <= max ? number : 0;
}

/* Runs on the confirmed leader. It reads the body into memory that outlives the call. */
static void finish_lease(struct api_call *call, struct store_request *done)
{
    const struct lease_call *l = (const struct lease_call *)done;
    const struct traffic_member *member = traffic_members_find(&l->members, sender_id(call));
    struct arena arena = {0};
    struct response response;
    struct lease lease;
    struct error error;

    if (member == NULL) {
        api_fail(call, ERROR_FORBIDDEN, "This node is no longer a member of the cluster");
        return;
    }
    if (traffic_body_lease(call->http->body, call->http->body_size, &arena, &lease, &error) !=
        ERROR_NONE) {
        arena_close(&arena);
        response_error(call, &error);
        return;
    }
    /* A watch that still has the records of another history may name a higher revision. */
    lease.body.revision = within(lease.body.revision, done->revision);
    lease.body.patience_ms = within(lease.body.patience_ms, FAILOVER_MAX_MS - FAILOVER_SILENT_MS);
    assigner_renew(call->api, member->id, &lease, &arena);
    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_integer_member(&response.json, "member_id", member->id);
    json_write_member(&response.json, "member", member->name);
    json_write_integer_member(&response.json, "revision", done->revision);
    json_write_integer_member(&response.json, "level", l->level);
    json_write_bool_member(&response.json, "evacuated", member->is_evacuated);
    member_addresses_write(call->api->cluster, &response.json);
    write_serving(assigner_leases(call->api), &response.json);
    write_verdicts(assigner_leases(call->api), member->id, &response.json);
    json_write_object_end(&response.json);
    response_send(&response, call, NULL, done->revision);
}

void handle_traffic_lease_post(struct api_call *call)
{
    static const struct request_type type = {.run = read_members, .finish = finish_lease};
    struct lease_call *l;

    call->http->is_routine = true;
    if (call->caller != CALLER_MEMBER) {
        roster_remember(call);
    }
    l = check_ready(call) ? api_alloc(call, sizeof *l) : NULL;
    if (l != NULL) {
        l->own_id = (int64_t)cluster_own_id(call->api->cluster);
        call->min_schema = SCHEMA_WITH_LEASES;
        api_submit(call, &l->request, "traffic_lease", &type);
    }
}

static void finish_health(struct api_call *call, struct store_request *done)
{
    response_empty(call, done->revision);
}

void handle_traffic_health_post(struct api_call *call)
{
    static const struct request_type type = {
        .is_write = true, .run = store_health_report, .finish = finish_health};
    struct store_health_request *r = check_ready(call) ? api_alloc(call, sizeof *r) : NULL;
    struct health_report *reports;
    struct error error;

    if (r == NULL) {
        return;
    }
    if (traffic_body_reports(call->http->body, call->http->body_size, &call->http->arena, &reports,
                             &r->n_reports, &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    call->min_schema = SCHEMA_WITH_LEASES;
    r->reports = reports;
    r->member_id = sender_id(call);
    api_submit(call, &r->base, "traffic_health", &type);
}
