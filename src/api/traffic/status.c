/* status.c - GET /internal/traffic/status and /2.0/status, and the holder and health of one frontend. */
#include "api/handlers.h"

#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/traffic/recorder.h"
#include "api/traffic/status_read.h"
#include "base/json_read.h"
#include "entity/traffic_status.mapper.h"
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
#include "store/upgrade.h"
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

/* The response, and the memory of its lists. Its texts are those of the request. */
struct shown_status {
    struct traffic_status body;
    struct status_problem problems[PROBLEM_SEVERITIES * PROBLEMS_LISTED_MAX];
    struct status_node members[MEMBERS_MAX];
    struct aged_lease leases[MEMBERS_MAX];
    struct status_address addresses[TRAFFIC_LISTED_MAX];
    struct status_offer offers[TRAFFIC_LISTED_MAX][MEMBERS_MAX];
    struct status_target offline[TRAFFIC_LISTED_MAX];
    struct status_host hosts[TRAFFIC_LISTED_MAX];
    struct status_database database;
};

static int read_all(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct status_request *r = (struct status_request *)request;
    int rv = status_read(request, tx, error);

    rv = rv != ERROR_NONE ? rv : traffic_problems_read(tx, &r->stored, error);
    return rv != ERROR_NONE ? rv : store_marked_backends(tx, r->marked, error);
}

static void show_members(struct shown_status *shown, const struct problems_request *found)
{
    const struct traffic_members *members = &found->summary.summary.members;
    const struct roster *roster = &found->roster;
    const int64_t fresh_ms = roster->is_confirmed ? LEASE_FRESH_MS : STATUS_SILENT_MS;

    for (size_t i = 0; i < members->n; i++) {
        const struct traffic_member *member = &members->all[i];
        const struct judged_member *judged = &found->result.members[i];
        const struct roster_member *seen = roster_find(roster, member->id);

        shown->members[i] =
            (struct status_node){.id = member->id,
                                 .name = member->name,
                                 .evacuated = member->is_evacuated,
                                 .n_held = judged->n_held,
                                 .serves_stranded = judged->n_held > member->n_held,
                                 .stand_in = judged->stand_in,
                                 .health_unknown = judged->lacks_health,
                                 .online = {.set = true, .value = seen->is_online},
                                 .leads = {.set = roster->is_confirmed, .value = seen->leads},
                                 .is_lease_known = seen->is_lease_known,
                                 .lease = roster_show_lease(seen, fresh_ms, &shown->leases[i])};
    }
    shown->body.members = shown->members;
    shown->body.n_members = members->n;
}

static void show_address(struct shown_status *shown, const struct problems_request *found, size_t i)
{
    const struct traffic_members *members = &found->summary.summary.members;
    const struct traffic_listed_address *address = &found->summary.summary.addresses[i];
    struct status_address *row = &shown->addresses[i];

    *row = (struct status_address){.place = address->place,
                                   .member = address->member,
                                   .since_s = address->since,
                                   .stranded = address->is_stranded,
                                   .floating = address->is_floating,
                                   .is_bgp = address->is_bgp,
                                   .offers = shown->offers[i]};
    for (size_t k = 0; k < members->n; k++) {
        const struct judged_member *judged = &found->result.members[k];
        const enum offer_rank rank = found->result.listed_ranks[i][k];

        if (address->is_bgp && rank != OFFER_NONE) {
            row->offers[row->n_offers++] = (struct status_offer){.member = members->all[k].name,
                                                                 .rank = offer_rank_name(rank)};
        } else if (!address->is_bgp && strcmp(members->all[k].name, address->member) == 0) {
            row->stand_in = judged->is_idle || address->is_stranded ? judged->stand_in : NULL;
            /* The last node to shut down leaves its addresses stranded in the store, and serves
             * them after its boot. */
            row->stranded &= !judged->answers_all;
        }
    }
}

static void show_offline(struct shown_status *shown, const struct traffic_offline *offline)
{
    for (size_t i = 0; i < offline->n_listed_targets; i++) {
        shown->offline[i] =
            (struct status_target){offline->targets[i].place, &offline->targets[i].target};
    }
    for (size_t i = 0; i < offline->n_listed_hosts; i++) {
        const struct traffic_offline_host *host = &offline->hosts[i];

        shown->hosts[i] = (struct status_host){.n_load_balancers = host->n_load_balancers,
                                               .n_targets = host->n_targets,
                                               .n_ports = host->n_ports,
                                               .first = {host->first.place, &host->first.target}};
    }
}

/* False: no memory. */
static bool show_staged(struct traffic_status *body, const struct status_result *result,
                        struct arena *arena)
{
    body->staged = arena_calloc(arena, result->n_staged, sizeof *body->staged);
    for (; body->staged != NULL && body->n_staged < result->n_staged; body->n_staged++) {
        const struct judged_staged *staged = &result->staged[body->n_staged];
        const struct tie *tie = staged->tie;
        const char *address = arena_strdup(arena, IP_TEXT(&tie->address));

        if (address == NULL) {
            return false;
        }
        body->staged[body->n_staged] =
            (struct status_staged){.project = tie->project,
                                   .network = tie->network,
                                   .kind = tie->kind,
                                   .address = address,
                                   .stage = stage_name(tie->stage),
                                   .holder = staged->holder,
                                   .answered_by = staged->answered_by,
                                   .member = staged->member,
                                   .mac = {.set = staged->mac != NULL, .value = staged->mac}};
    }
    return body->staged != NULL;
}

/* Returns the response of MEMBER, in ARENA. NULL: no memory. */
static const struct traffic_status *show(struct status_request *r, const char *member,
                                         struct arena *arena)
{
    struct problems_request *found = &r->found;
    const struct traffic_summary *summary = &found->summary.summary;
    struct shown_status *shown = arena_alloc(arena, sizeof *shown);

    if (shown == NULL) {
        return NULL;
    }
    shown->database = (struct status_database){.size_bytes = (int64_t)found->size.size,
                                               .limit_bytes = (int64_t)found->size.limit,
                                               .near_limit = found->size.fill >= STORE_FILL_HIGH,
                                               .full = found->size.fill == STORE_FILL_FULL};
    shown->body = (struct traffic_status){.member = member,
                                          .own_view = found->is_own_view,
                                          .served_addresses = summary->n_addresses,
                                          .unheld_addresses = found->result.problems.n_unheld,
                                          .unknown_addresses = found->result.problems.n_unknown,
                                          .offline_targets = summary->offline.n_targets,
                                          .offline_hosts = summary->offline.n_hosts,
                                          .addresses = shown->addresses,
                                          .n_addresses = summary->n_listed_addresses,
                                          .offline = shown->offline,
                                          .n_offline = summary->offline.n_listed_targets,
                                          .offline_by_host = shown->hosts,
                                          .n_offline_by_host = summary->offline.n_listed_hosts,
                                          .inactive_backends = r->marked[MARK_INACTIVE].n_all,
                                          .inactive = r->marked[MARK_INACTIVE].listed,
                                          .n_inactive = r->marked[MARK_INACTIVE].n_listed,
                                          .weighted_backends = r->marked[MARK_WEIGHTED].n_all,
                                          .weighted = r->marked[MARK_WEIGHTED].listed,
                                          .n_weighted = r->marked[MARK_WEIGHTED].n_listed,
                                          .backup_backends = r->marked[MARK_BACKUP].n_all,
                                          .lists_backups = true,
                                          .backups = r->marked[MARK_BACKUP].listed,
                                          .n_backups = r->marked[MARK_BACKUP].n_listed,
                                          .database = &shown->database};
    problems_show(&found->result.problems, shown->problems, &shown->body);
    show_members(shown, found);
    for (size_t i = 0; i < summary->n_listed_addresses; i++) {
        show_address(shown, found, i);
    }
    show_offline(shown, &summary->offline);
    return show_staged(&shown->body, &found->result, arena) ? &shown->body : NULL;
}

static void send_summary(struct api_call *call, const struct traffic_status *status,
                         int64_t revision)
{
    const struct status_summary summary = {.member = status->member,
                                           .own_view = status->own_view,
                                           .verdict = status->verdict,
                                           .problems = status->problems,
                                           .n_problems = status->n_problems,
                                           .omitted_problems = status->omitted_problems,
                                           .unheld_addresses = status->unheld_addresses,
                                           .unknown_addresses = status->unknown_addresses,
                                           .offline_targets = status->offline_targets};

    response_begin_call(call);
    status_summary_v2_0_to_json(&call->response.json, &summary);
    response_send(&call->response, call, NULL, revision);
}

/* If the leader was asked for the whole status in place of /2.0's, this member makes the summary. */
static void finish_relayed(struct api_call *call, const struct peer_request *answer)
{
    struct traffic_status status;
    struct error error;
    json_t *json;
    int rv;

    if (call->relay_target == NULL) {
        relay_pass_on(call, answer);
        return;
    }
    json = json_read(answer->response_body, answer->response_size, 0, NULL);
    rv = json_type_read(&traffic_status_json, json_object_get(json, "metadata"), JSON_MODE_MESSAGE,
                        &call->http->arena, &status, NULL, &error);
    json_decref(json);
    if (rv == ERROR_NONE) {
        send_summary(call, &status, relay_revision(answer));
    } else {
        api_fail(call, ERROR_UNAVAILABLE, "The leader's status can't be read: %s", error.message);
    }
}

static void finish_status(struct api_call *call, struct store_request *done)
{
    struct status_request *r = (struct status_request *)done;
    const struct traffic_status *status;
    struct response response;
    struct error error;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    recorder_date(call->api, &r->found.result.problems, r->stored, done->revision,
                  r->found.is_own_view);
    status = show(r, api_location(call->api), &call->http->arena);
    if (status == NULL) {
        (void)error_no_memory(&error);
        response_error(call, &error);
        return;
    }
    if (call->is_v2) {
        send_summary(call, status, done->revision);
        return;
    }
    response_begin(&response);
    traffic_status_to_json(&response.json, status);
    response_send(&response, call, NULL, done->revision);
}

static void on_roster(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = read_all,
                                             .finish = finish_status,
                                             .finish_relayed = finish_relayed};
    struct status_request *r = call->data;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    r->found.size = store_size(call->api->store);
    r->found.overdue = call->api->overdue;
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
static void get_status(struct api_call *call, size_t n_places)
{
    static const struct request_type type = {
        .run = read_nothing, .finish = on_located, .finish_relayed = finish_relayed};
    struct status_request *r;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "Daemon is starting up");
        return;
    }
    r = api_alloc(call, sizeof *r);
    if (r != NULL) {
        r->found.summary.own_id = (int64_t)cluster_own_id(call->api->cluster);
        r->found.summary.offline_cache = call->api->offline;
        r->found.n_wanted_places = n_places;
        call->data = r;
        call->min_schema = SCHEMA_WITH_LEASES;
        api_submit(call, &r->locating, "traffic_locate", &type);
    }
}

void handle_traffic_status_get(struct api_call *call)
{
    const char *places = http_query_get(call->http, "places");
    uint64_t n_places = 0;

    if (places != NULL && !config_parse_uint(places, PROBLEM_WANTED_PLACES_MAX, &n_places)) {
        api_fail(call, ERROR_INVALID, "The parameter places must be a number up to %d",
                 PROBLEM_WANTED_PLACES_MAX);
        return;
    }
    get_status(call, (size_t)n_places);
}

void handle_status_get(struct api_call *call)
{
    struct error error;

    if (query_check(call->http, "project consistency", &error) != ERROR_NONE) {
        response_error(call, &error);
        return;
    }
    /* A monitor needs the status during an upgrade, too. */
    if (store_schema_version(call->api->store) < SCHEMA_WITH_V2_STATUS) {
        call->relay_target = "/internal/traffic/status";
    }
    get_status(call, 0);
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
