/* status.c - GET /internal/traffic/status, and the holder and health of one frontend. */
#include "api/handlers.h"

#include "api/relay/relay.h"
#include "api/response.h"
#include "api/traffic/recorder.h"
#include "api/traffic/status_read.h"
#include "entity/traffic.mapper.h"
#include "records/cluster/member_records.h"
#include "records/frontends/frontends.h"
#include "records/traffic/marked_backends.h"
#include "records/traffic/traffic_health.h"
#include "records/traffic/traffic_problems.h"
#include "records/traffic/traffic_records.h"
#include "records/traffic/traffic_summary.h"
#include "rules/keys/config_key.h"
#include "rules/keys/mode.h"
#include "rules/records/network.h"
#include "rules/traffic/assignment.h"
#include "rules/traffic/move_outcome.h"
#include "store/schema.h"
#include "tunnel/address.h"

#include <sys/param.h>

/* -- The status ------------------------------------------------------------ */

/* lbctl gives the leader 0.7 s for all of the status, and then asks for the own view. */
#define LEADER_WAIT_MS 200

struct status_request {
    struct problems_request found; /* First, for status_read(). */
    struct marked_backends marked[N_MARKS];
    struct problem_rows stored;
    struct store_request locating;
};

static int read_all(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct status_request *r = (struct status_request *)request;
    int rv = status_read(request, tx, error);

    rv = rv != ERROR_NONE ? rv : traffic_problems_read(tx, &r->stored, error);
    return rv != ERROR_NONE ? rv : store_marked_backends(tx, r->marked, error);
}

static void write_members(struct json_writer *w, const struct problems_request *found)
{
    const struct traffic_members *members = &found->summary.summary.members;
    const struct roster *roster = &found->roster;

    json_write_array_begin(w);
    for (size_t i = 0; i < members->n; i++) {
        const struct traffic_member *member = &members->all[i];
        const struct roster_member *seen = roster_find(roster, member->id);

        json_write_object_begin(w);
        json_write_integer_member(w, "id", member->id);
        json_write_member(w, "name", member->name);
        json_write_bool_member(w, "evacuated", member->is_evacuated);
        json_write_integer_member(w, "held_addresses", found->result.members[i].n_held);
        if (found->result.members[i].n_held > member->n_held) {
            json_write_bool_member(w, "serves_stranded", true);
        }
        if (found->result.members[i].stand_in != NULL) {
            json_write_member(w, "stand_in", found->result.members[i].stand_in);
        }
        if (found->result.members[i].lacks_health) {
            json_write_bool_member(w, "health_unknown", true);
        }
        json_write_bool_member(w, "online", seen->is_online);
        if (roster->is_confirmed) {
            json_write_bool_member(w, "leads", seen->leads);
        }
        roster_write_lease(w, seen, roster->is_confirmed ? LEASE_FRESH_MS : STATUS_SILENT_MS);
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

static void write_place(struct json_writer *w, const struct held_address *place)
{
    json_write_member(w, "project", place->project);
    json_write_member(w, "network", place->network);
    json_write_member(w, "listen_address", place->address);
}

static void write_offers(struct json_writer *w, const struct traffic_members *members,
                         const uint8_t ranks[MEMBERS_MAX])
{
    json_write_key(w, "offers");
    json_write_array_begin(w);
    for (size_t i = 0; i < members->n; i++) {
        if (ranks[i] != OFFER_NONE) {
            json_write_object_begin(w);
            json_write_member(w, "member", members->all[i].name);
            json_write_member(w, "rank", offer_rank_name((enum offer_rank)ranks[i]));
            json_write_object_end(w);
        }
    }
    json_write_array_end(w);
}

static void write_stand_in(struct json_writer *w, const struct problems_request *found,
                           const struct traffic_listed_address *address)
{
    const struct traffic_members *members = &found->summary.summary.members;

    for (size_t i = 0; i < members->n; i++) {
        if (found->result.members[i].stand_in != NULL &&
            (found->result.members[i].is_idle || address->is_stranded) &&
            strcmp(members->all[i].name, address->member) == 0) {
            json_write_member(w, "stand_in", found->result.members[i].stand_in);
        }
    }
}

/* The last node to shut down leaves its addresses stranded in the store, and serves them after its boot. */
static bool is_stranded(const struct problems_request *found,
                        const struct traffic_listed_address *address)
{
    const struct traffic_members *members = &found->summary.summary.members;

    for (size_t i = 0; i < members->n && !address->is_bgp; i++) {
        if (found->result.members[i].answers_all &&
            strcmp(members->all[i].name, address->member) == 0) {
            return false;
        }
    }
    return address->is_stranded;
}

static void write_addresses(struct json_writer *w, const struct problems_request *found)
{
    const struct traffic_summary *summary = &found->summary.summary;

    json_write_key(w, "addresses");
    json_write_array_begin(w);
    for (size_t i = 0; i < summary->n_listed_addresses; i++) {
        const struct traffic_listed_address *address = &summary->addresses[i];

        json_write_object_begin(w);
        write_place(w, &address->place);
        json_write_member(w, "member", address->member);
        json_write_integer_member(w, "since", address->since);
        json_write_bool_member(w, "stranded", is_stranded(found, address));
        if (address->is_floating) {
            json_write_bool_member(w, "floating", true);
        }
        if (address->is_bgp) {
            write_offers(w, &summary->members, found->result.listed_ranks[i]);
        } else {
            write_stand_in(w, found, address);
        }
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

static void write_staged(struct json_writer *w, const struct status_result *result)
{
    json_write_key(w, "staged");
    json_write_array_begin(w);
    for (size_t i = 0; i < result->n_staged; i++) {
        const struct judged_staged *staged = &result->staged[i];

        json_write_object_begin(w);
        json_write_member(w, "project", staged->tie->project);
        json_write_member(w, "network", staged->tie->network);
        json_write_member(w, "kind", staged->tie->kind);
        json_write_member(w, "address", IP_TEXT(&staged->tie->address));
        json_write_member(w, "stage", stage_name(staged->tie->stage));
        json_write_member(w, "holder", staged->holder);
        json_write_member(w, "answered_by", staged->answered_by);
        if (staged->member != NULL) {
            json_write_member(w, "member", staged->member);
        }
        if (staged->mac != NULL) {
            json_write_member(w, "mac", staged->mac);
        }
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

static void write_target(struct json_writer *w, const struct traffic_listed_target *listed)
{
    write_place(w, &listed->place);
    json_write_key(w, "target");
    traffic_target_v2_0_to_json(w, &listed->target);
}

static void write_offline(struct json_writer *w, const struct traffic_offline *offline)
{
    json_write_key(w, "offline");
    json_write_array_begin(w);
    for (size_t i = 0; i < offline->n_listed_targets; i++) {
        json_write_object_begin(w);
        write_target(w, &offline->targets[i]);
        json_write_object_end(w);
    }
    json_write_array_end(w);
    json_write_key(w, "offline_by_host");
    json_write_array_begin(w);
    for (size_t i = 0; i < offline->n_listed_hosts; i++) {
        const struct traffic_offline_host *host = &offline->hosts[i];

        json_write_object_begin(w);
        json_write_integer_member(w, "load_balancers", host->n_load_balancers);
        json_write_integer_member(w, "targets", host->n_targets);
        json_write_integer_member(w, "ports", host->n_ports);
        write_target(w, &host->first);
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

static void write_backends(struct json_writer *w, const char *count_key, const char *list_key,
                           const struct marked_backends *backends)
{
    json_write_integer_member(w, count_key, backends->n_all);
    json_write_key(w, list_key);
    json_write_array_begin(w);
    for (size_t i = 0; i < backends->n_listed; i++) {
        const struct marked_backend *backend = &backends->listed[i];

        json_write_object_begin(w);
        write_place(w, &backend->place);
        json_write_key(w, "backend");
        json_write_object_begin(w);
        json_write_member(w, "name", backend->name);
        json_write_integer_member(w, "weight", backend->weight);
        json_write_member(w, "state", backend->state);
        if (backend->is_backup) {
            json_write_bool_member(w, "backup", true);
        }
        json_write_object_end(w);
        json_write_object_end(w);
    }
    json_write_array_end(w);
}

static void write_database(struct json_writer *w, struct store_size size)
{
    json_write_object_begin(w);
    json_write_integer_member(w, "size_bytes", (int64_t)size.size);
    json_write_integer_member(w, "limit_bytes", (int64_t)size.limit);
    json_write_bool_member(w, "near_limit", size.fill >= STORE_FILL_HIGH);
    json_write_bool_member(w, "full", size.fill == STORE_FILL_FULL);
    json_write_object_end(w);
}

static void finish_status(struct api_call *call, struct store_request *done)
{
    struct status_request *r = (struct status_request *)done;
    const struct traffic_summary *summary = &r->found.summary.summary;
    struct response response;
    struct json_writer *w = &response.json;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    recorder_date(call->api, &r->found.result.problems, r->stored, done->revision,
                  r->found.is_own_view);
    response_begin(&response);
    json_write_object_begin(w);
    json_write_member(w, "member", api_location(call->api));
    json_write_bool_member(w, "own_view", r->found.is_own_view);
    problems_write(w, &r->found.result.problems);
    json_write_integer_member(w, "served_addresses", summary->n_addresses);
    json_write_integer_member(w, "unheld_addresses", r->found.result.problems.n_unheld);
    json_write_integer_member(w, "unknown_addresses", r->found.result.problems.n_unknown);
    json_write_integer_member(w, "offline_targets", summary->offline.n_targets);
    json_write_integer_member(w, "offline_hosts", summary->offline.n_hosts);
    json_write_key(w, "members");
    write_members(w, &r->found);
    write_addresses(w, &r->found);
    write_staged(w, &r->found.result);
    write_offline(w, &summary->offline);
    write_backends(w, "inactive_backends", "inactive", &r->marked[MARK_INACTIVE]);
    write_backends(w, "weighted_backends", "weighted", &r->marked[MARK_WEIGHTED]);
    write_backends(w, "backup_backends", "backups", &r->marked[MARK_BACKUP]);
    json_write_key(w, "database");
    write_database(w, r->found.size);
    json_write_object_end(w);
    response_send(&response, call, NULL, done->revision);
}

static void on_roster(struct api_call *call)
{
    static const struct request_type type = {
        .reads_records = true, .run = read_all, .finish = finish_status};
    struct status_request *r = call->data;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    r->found.size = store_size(call->api->store);
    api_submit(call, &r->found.summary.base, "traffic_status", &type);
}

/* Runs on the confirmed leader, or on the member whose own view is wanted. */
static void on_located(struct api_call *call, struct store_request *done)
{
    struct status_request *r = call->data;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    r->found.is_own_view = done->kind == STORE_READ_LOCAL;
    r->found.roster.asks_health = r->found.is_own_view;
    if (!r->found.is_own_view) {
        roster_take_own(&r->found.roster, call);
    }
    roster_complete(&r->found.roster, call, r->found.is_own_view ? ROSTER_WAIT_MS : LEADER_WAIT_MS,
                    on_roster);
}

static int read_nothing(struct store_request *request, struct store_tx *tx, struct error *error)
{
    (void)request;
    (void)tx;
    (void)error;
    return ERROR_NONE;
}

/* The records are read after the leases, because those tell which ones matter. So an empty read
 * takes the request to the member that has the leases. */
void handle_traffic_status_get(struct api_call *call)
{
    static const struct request_type type = {.run = read_nothing, .finish = on_located};
    const char *places = http_query_get(call->http, "places");
    uint64_t n_places = 0;
    struct status_request *r;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "Daemon is starting up");
        return;
    }
    if (places != NULL && !config_parse_uint(places, PROBLEM_WANTED_PLACES_MAX, &n_places)) {
        api_fail(call, ERROR_INVALID, "The parameter places must be a number up to %d",
                 PROBLEM_WANTED_PLACES_MAX);
        return;
    }
    r = api_alloc(call, sizeof *r);
    if (r != NULL) {
        r->found.summary.own_id = (int64_t)cluster_own_id(call->api->cluster);
        r->found.summary.offline_cache = call->api->offline;
        r->found.n_wanted_places = (size_t)n_places;
        call->data = r;
        call->min_schema = SCHEMA_WITH_LEASES;
        api_submit(call, &r->locating, "traffic_locate", &type);
    }
}

/* -- One frontend ---------------------------------------------------------- */

static void write_optional(struct json_writer *w, enum record_kind kind, const void *record,
                           bool exists)
{
    json_write_key(w, record_kind_name(kind));
    if (exists) {
        record_v2_write(w, kind, record);
    } else {
        json_write_null(w);
    }
}

static void write_move_outcome(struct json_writer *w, const struct move_outcome *outcome)
{
    json_write_key(w, "connections_at_move");
    json_write_object_begin(w);
    json_write_member(w, "survive", outcome->survive);
    json_write_member(w, "code", outcome->code);
    json_write_member(w, "text", outcome->text);
    json_write_object_end(w);
}

/* Sets *RET_IS_FOUND if a backend of LB has the address at which a member listens for the cluster. */
static int find_member_target(struct store_tx *tx, const struct network_load_balancer *lb,
                              bool *ret_is_found, struct error *error)
{
    struct cluster_member *members;
    size_t n_members;
    int rv = member_records_load(tx, &members, &n_members, error);

    for (size_t i = 0; rv == ERROR_NONE && i < n_members; i++) {
        char host[ADDRESS_HOST_SIZE];
        char port[ADDRESS_PORT_SIZE];
        struct ip own;
        struct ip target;

        if (!address_split(members[i].address, host, port) || !ip_parse(host, &own)) {
            continue;
        }
        for (size_t k = 0; k < lb->n_backends; k++) {
            *ret_is_found |=
                ip_parse(lb->backends[k].target_address, &target) && ip_compare(&own, &target) == 0;
        }
    }
    return rv;
}

static int write_frontend(struct api_call *call, struct store_request *done, struct store_tx *tx,
                          struct error *error)
{
    const struct store_frontend_request *r = (const struct store_frontend_request *)done;
    const struct network_frontend *lb = r->record;
    const enum stage stage = stage_parse(string_map_get(&lb->config, STAGED_KEY));
    struct json_writer *w = &call->response.json;
    struct traffic_holder holder;
    struct traffic_health health;
    struct traffic_members members = {.n = 0};
    struct network network;
    bool targets_member = false;
    int rv = traffic_records_get_network(tx, lb->network_id, &network, error);

    if (rv == ERROR_NONE) {
        rv = store_holder_get(tx, lb->network_id, lb->listen_address, &holder, error);
    }
    if (rv == ERROR_NONE) {
        rv = store_health_get(tx, lb->network_id, lb->listen_address, &health, error);
    }
    if (rv == ERROR_NONE && r->kind == RECORD_LOAD_BALANCER) {
        rv = find_member_target(tx, (const struct network_load_balancer *)lb, &targets_member,
                                error);
    }
    if (rv == ERROR_NONE && network_has_bgp(&network)) {
        rv = traffic_members_read(tx, 0, &members, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    json_write_object_begin(w);
    json_write_bool_member(w, "served", network_is_served(&network));
    if (network_is_served(&network)) {
        write_move_outcome(
            w, move_outcome_find(r->kind, &lb->config, &network.config, targets_member));
    }
    if (stage != STAGE_NONE) {
        json_write_member(w, "stage", stage_name(stage));
    }
    if (members.n > 0) {
        json_write_key(w, "bgp_members");
        json_write_array_begin(w);
        for (size_t i = 0; i < members.n; i++) {
            json_write_string(w, members.all[i].name);
        }
        json_write_array_end(w);
    }
    write_optional(w, RECORD_HOLDER, &holder, holder.listen_address != NULL);
    write_optional(w, RECORD_HEALTH, &health, health.listen_address != NULL);
    json_write_object_end(w);
    return ERROR_NONE;
}

static void get_frontend(struct api_call *call, enum record_kind kind)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = store_frontend_get,
                                             .write = write_frontend,
                                             .finish = response_send_written};
    struct store_frontend_request *r = api_alloc(call, sizeof *r);

    if (r != NULL) {
        r->kind = kind;
        r->project = call->project;
        r->network = call->params[0];
        r->listen_address = call->params[1];
        call->min_schema = MAX(SCHEMA_WITH_TRAFFIC, record_describe(kind)->schema);
        api_submit(call, &r->base, "traffic_load_balancer", &type);
    }
}

void handle_traffic_load_balancer_get(struct api_call *call)
{
    get_frontend(call, RECORD_LOAD_BALANCER);
}

void handle_traffic_forward_get(struct api_call *call)
{
    get_frontend(call, RECORD_FORWARD);
}

void handle_traffic_address_get(struct api_call *call)
{
    get_frontend(call, RECORD_ADDRESS);
}
