/* listing.c - GET /2.0/networks/{}/load-balancers/{}/connections, and the same for forwards. A
 * transaction finds the record within the client's rights. Then the lbtrafficd of each member is
 * asked, because the store doesn't know a stand-in, or the nodes to which a router sends clients.
 * DELETE takes the same way, and each lbtrafficd ends the connections that it lists. */
#include "api/handlers.h"

#include "api/lifecycle.h"
#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/traffic/listing_answers.h"
#include "api/traffic/rpcs.h"
#include "api/url.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/log.h"
#include "base/traffic_rpc.h"
#include "entity/rpc_body.mapper.h"
#include "records/frontends/frontends.h"
#include "records/traffic/traffic_records.h"
#include "rules/keys/config_key.h"
#include "rules/keys/mode.h"
#include "rules/records/network.h"
#include "rules/traffic/connection_row.h"
#include "store/schema.h"

#include <string.h>

/* The listings that a member runs at once. Clients that aren't administrators get only a part of
 * them, and each certificate a part of that, so that no client can keep the others out. */
#define LISTINGS_MAX             16
#define READERS_LISTINGS_MAX     12
#define CERTIFICATE_LISTINGS_MAX 2

/* Another member gets this much more time than it gives its own lbtrafficd. */
#define RELAY_MS 1500

#define PARAMETERS_OF_DELETE "project client backend"
#define PARAMETERS           PARAMETERS_OF_DELETE " consistency limit"

#define BACKEND_SIZE_MAX 1024

struct filter {
    const char *project;
    const char *network;
    const char *address;
    const char *client;  /* NULL: all. */
    const char *backend; /* NULL: all. */
    const char *limit;   /* NULL: the default. */
    size_t n_max;        /* LIMIT as a number. */
};

struct member_request {
    struct peer_request base;
    struct listing *listing;
    bool is_open;
};

/* Lives in the memory of its call. */
struct listing {
    struct store_frontend_request record;
    struct api_call *call;
    struct filter filter;
    bool ends; /* The request is a DELETE. */
    bool is_bgp;
    bool is_urgent;       /* An administrator asks. */
    struct listing *next; /* In api->listings. */

    /* The first of ANSWERS is this member's, for which REQUESTS has an unused item. */
    struct listing_answer *answers;
    struct member_request *requests;
    size_t n_members;
    size_t n_open;
    const struct directory *directory; /* Has the names of the members. */
    struct rpc *own_rpc;               /* NULL: this member's lbtrafficd isn't awaited. */
    struct buffer target;              /* Of REQUESTS. */
};

static int read_filter(const struct api_call *call, const char *known, struct filter *ret_filter,
                       struct error *error)
{
    struct filter filter = {.project = call->project,
                            .network = call->params[0],
                            .address = call->params[1],
                            .client = http_query_get(call->http, "client"),
                            .backend = http_query_get(call->http, "backend"),
                            .limit = http_query_get(call->http, "limit")};
    uint64_t n_max = LISTING_LIMIT_DEFAULT;
    struct ip_subnet clients;
    int rv = query_check(call->http, known, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (filter.client != NULL && !connection_row_parse_clients(filter.client, &clients)) {
        return query_refuse(error, "client", "must be an IP address or a subnet");
    }
    if (filter.backend != NULL &&
        (filter.backend[0] == '\0' || strlen(filter.backend) > BACKEND_SIZE_MAX)) {
        return query_refuse(error, "backend", "must be a name or an IP address");
    }
    if (filter.limit != NULL &&
        (!config_parse_uint(filter.limit, LISTING_LIMIT_MAX, &n_max) || n_max == 0)) {
        error_set(error, ERROR_INVALID, "limit: must be a number from 1 to %d", LISTING_LIMIT_MAX);
        return error_in_field(error, "limit");
    }
    filter.n_max = (size_t)n_max;
    *ret_filter = filter;
    return ERROR_NONE;
}

static unsigned get_wait_ms(const struct listing *listing)
{
    return listing->is_urgent ? LISTING_ADMIN_WAIT_MS : LISTING_WAIT_MS;
}

static int ask_own(struct listing *listing, void (*done)(void *data, const char *text, size_t size),
                   struct error *error)
{
    const struct filter *filter = &listing->filter;
    const struct rpc_question question = {.name = listing->ends ? RPC_ENDING : RPC_LISTING,
                                          .address = filter->address,
                                          .project = filter->project,
                                          .network = filter->network,
                                          .client = filter->client,
                                          .backend = filter->backend,
                                          .limit = (int64_t)filter->n_max,
                                          .wait_ms = get_wait_ms(listing)};

    return rpcs_ask_listing(listing->call, &question, listing, done, &listing->own_rpc, error);
}

/* -- The member that the client asks ---------------------------------------- */

static void respond(struct listing *listing)
{
    struct api_call *call = listing->call;
    struct listing **link = &call->api->listings;
    struct error error;
    int rv;

    while (*link != listing) {
        link = &(*link)->next;
    }
    *link = listing->next;
    response_begin_call(call);
    rv = listing_answers_write(listing->answers, listing->n_members, listing->filter.n_max,
                               listing->is_bgp, listing->ends, &call->response.json, &error);
    for (size_t i = 0; i < listing->n_members; i++) {
        json_decref(listing->answers[i].json);
    }
    directory_free(listing->directory);
    buffer_close(&listing->target);
    if (rv == ERROR_NONE) {
        response_send(&call->response, call, NULL, 0);
    } else {
        response_discard(&call->response);
        response_error(call, &error);
    }
}

static void stop_waiting(struct listing *listing)
{
    if (listing->own_rpc != NULL) {
        rpcs_cancel(listing->own_rpc);
        listing->own_rpc = NULL;
        listing->n_open--;
    }
    for (size_t i = 1; i < listing->n_members; i++) {
        if (listing->requests[i].is_open) {
            peer_cancel(cluster_peers(listing->call->api->cluster), &listing->requests[i].base);
        }
    }
}

/* On a link one member serves the address, so a dead member needn't delay the response. */
static void count_answer(struct listing *listing, const struct listing_answer *answer)
{
    if (!listing->is_bgp && answer->head.serves.value && listing->call->api->cluster != NULL) {
        stop_waiting(listing);
    }
    if (--listing->n_open == 0) {
        respond(listing);
    }
}

static const char *get_silence_cause(const struct listing *listing)
{
    if (listing->call->api->rpcs == NULL) {
        return "Its lbstated is stopping";
    }
    return rpcs_was_delivered(listing->own_rpc) ? "Its lbtrafficd didn't answer in time"
                                                : "Its lbtrafficd doesn't run";
}

static void on_own_answer(void *data, const char *text, size_t size)
{
    struct listing *listing = data;
    struct listing_answer *answer = &listing->answers[0];

    if (text == NULL) {
        answer->cause = get_silence_cause(listing);
    } else {
        listing_answer_take(answer, json_read(text, size, 0, NULL), &listing->call->http->arena);
    }
    listing->own_rpc = NULL;
    count_answer(listing, answer);
}

static void on_member_answer(struct peer_request *done)
{
    struct member_request *request = done->data;
    struct listing *listing = request->listing;
    struct listing_answer *answer = &listing->answers[request - listing->requests];

    if (done->error.code != ERROR_NONE) {
        answer->cause = "Its lbstated doesn't answer";
    } else if (done->status == 404) {
        answer->cause = "Its release can't list connections, so upgrade it";
    } else if (done->status == 501) {
        answer->cause = "Its release can't end connections, so upgrade it";
    } else if (done->status != 200) {
        answer->cause = "Its lbstated is starting, stopping or busy";
    } else {
        json_t *envelope = json_read(done->response_body, done->response_size, 0, NULL);

        listing_answer_take(answer, json_incref(json_object_get(envelope, "metadata")),
                            &listing->call->http->arena);
        json_decref(envelope);
    }
    arena_close(&done->arena);
    request->is_open = false;
    count_answer(listing, answer);
}

static void ask_member(struct listing *listing, const struct directory_member *member)
{
    struct member_request *request = &listing->requests[listing->n_members];

    listing->answers[listing->n_members++] =
        (struct listing_answer){.member = member->name, .cause = "Its answer can't be read"};
    listing->n_open++;
    peer_request_init(&request->base);
    request->listing = listing;
    request->is_open = true;
    request->base.data = request;
    request->base.member_id = member->id;
    request->base.method = listing->ends ? "DELETE" : "GET";
    request->base.target = listing->target.data;
    request->base.deadline_us =
        clock_monotonic_us() + (get_wait_ms(listing) + RPC_ANSWER_MS + RELAY_MS) * UINT64_C(1000);
    request->base.done = on_member_answer;
    peers_submit(cluster_peers(listing->call->api->cluster), &request->base);
}

static bool is_of_administrator(const struct api_call *call)
{
    return call->fingerprint == NULL || (call->rights != NULL && rights_are_all(call->rights));
}

static bool has_room(const struct api_call *call)
{
    size_t n_all = 0;
    size_t n_of_readers = 0;
    size_t n_own = 0;

    for (const struct listing *i = call->api->listings; i != NULL; i = i->next) {
        n_all++;
        if (!is_of_administrator(call) && !is_of_administrator(i->call)) {
            n_of_readers++;
            n_own += strcmp(i->call->fingerprint, call->fingerprint) == 0;
        }
    }
    return n_all < LISTINGS_MAX && n_of_readers < READERS_LISTINGS_MAX &&
           n_own < CERTIFICATE_LISTINGS_MAX;
}

/* Allocates all that the questions need, and queues the RPC. ERROR_NO_MEMORY, ERROR_UNAVAILABLE. */
static int prepare_questions(struct listing *listing, struct error *error)
{
    const struct filter *filter = &listing->filter;
    struct arena *arena = &listing->call->http->arena;
    const size_t n = listing->directory->n_members + 1;

    url_append(&listing->target, NULL, "/internal/traffic/listings/{}/{}?project={}",
               filter->network, filter->address, filter->project);
    url_append_parameter(&listing->target, "client", filter->client);
    url_append_parameter(&listing->target, "backend", filter->backend);
    url_append_parameter(&listing->target, "limit", filter->limit);
    url_append_parameter(&listing->target, "urgent", listing->is_urgent ? "true" : NULL);
    listing->answers = arena_calloc(arena, n, sizeof *listing->answers);
    listing->requests = arena_calloc(arena, n, sizeof *listing->requests);
    if (buffer_string(&listing->target) == NULL || listing->answers == NULL ||
        listing->requests == NULL) {
        return error_no_memory(error);
    }
    listing->answers[0].member = arena_strdup(arena, api_location(listing->call->api));
    listing->answers[0].cause = "Its answer can't be read";
    listing->n_members = 1;
    listing->n_open = 1;
    return listing->answers[0].member == NULL ? error_no_memory(error)
                                              : ask_own(listing, on_own_answer, error);
}

/* The history has only changes of records. */
static void log_ending(const struct listing *listing)
{
    const struct filter *filter = &listing->filter;
    struct lifecycle_origin origin;

    lifecycle_get_origin(listing->call, &origin);
    log_event(LOG_LEVEL_INFO, "traffic", "Ending connections", LOG_TEXT("address", filter->address),
              LOG_TEXT("client", filter->client != NULL ? filter->client : "all"),
              LOG_TEXT("backend", filter->backend != NULL ? filter->backend : "all"),
              LOG_TEXT("user", origin.requestor.username));
}

static void on_found(struct api_call *call, struct store_request *done)
{
    struct listing *listing = (struct listing *)done;
    const struct network_frontend *record = listing->record.record;
    struct error error;

    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return;
    }
    if (!has_room(call)) {
        api_fail(call, ERROR_UNAVAILABLE,
                 "Too many lists of connections are being made; try again");
        return;
    }
    listing->is_urgent = is_of_administrator(call);
    listing->filter.project = listing->record.own_project;
    listing->filter.address = record->listen_address;
    listing->directory = cluster_directory(call->api->cluster);
    if (prepare_questions(listing, &error) != ERROR_NONE) {
        directory_free(listing->directory);
        buffer_close(&listing->target);
        response_error(call, &error);
        return;
    }
    if (listing->ends) {
        log_ending(listing);
    }
    listing->next = call->api->listings;
    call->api->listings = listing;
    for (size_t i = 0; i < listing->directory->n_members; i++) {
        if (listing->directory->members[i].id != cluster_own_id(call->api->cluster)) {
            ask_member(listing, &listing->directory->members[i]);
        }
    }
}

static int find_record(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct listing *listing = (struct listing *)request;
    const struct network_frontend *record;
    struct network network;
    int rv = store_frontend_get(request, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    record = listing->record.record;
    rv = traffic_records_get_network(tx, record->network_id, &network, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    if (!network_is_served(&network)) {
        return error_set(
            error, ERROR_CONFLICT,
            "The connections are unknown, because lbtrafficd doesn't serve the network");
    }
    /* A node that forgot such a connection would send its next packet to the same backend. */
    if (listing->ends && mode_is_direct(string_map_get_or_empty(&record->config, MODE_KEY))) {
        return error_set(
            error, ERROR_CONFLICT,
            "With " MODE_KEY
            "=direct, single connections can't be ended. To end those of a backend, disable it");
    }
    listing->is_bgp = network_has_bgp(&network);
    return ERROR_NONE;
}

/* KNOWN has the names of the query's parameters. NULL: the call was answered. */
static struct listing *new_listing(struct api_call *call, const char *known)
{
    struct listing *listing = api_alloc(call, sizeof *listing);
    struct error error;

    if (listing == NULL) {
        return NULL;
    }
    if (read_filter(call, known, &listing->filter, &error) != ERROR_NONE) {
        response_error(call, &error);
        return NULL;
    }
    listing->call = call;
    listing->ends = !call->is_get;
    return listing;
}

static void list(struct api_call *call, enum record_kind kind)
{
    static const struct request_type type = {
        .reads_records = true, .run = find_record, .finish = on_found};
    struct listing *listing = new_listing(call, call->is_get ? PARAMETERS : PARAMETERS_OF_DELETE);

    if (listing != NULL) {
        listing->record.kind = kind;
        listing->record.project = call->project;
        listing->record.network = call->params[0];
        listing->record.listen_address = call->params[1];
        call->min_schema = SCHEMA_WITH_TRAFFIC;
        api_submit(call, &listing->record.base, "traffic_connections", &type);
    }
}

void handle_load_balancer_connections(struct api_call *call)
{
    list(call, RECORD_LOAD_BALANCER);
}

void handle_forward_connections(struct api_call *call)
{
    list(call, RECORD_FORWARD);
}

/* -- The other members ------------------------------------------------------ */

static void pass_on(void *data, const char *text, size_t size)
{
    const struct listing *listing = data;
    struct response response;

    response_begin(&response);
    if (text != NULL) {
        json_write_raw(&response.json, text, size);
    } else {
        rpc_refusal_to_json(&response.json,
                            &(struct rpc_refusal){.cause = get_silence_cause(listing)});
    }
    response_send(&response, listing->call, NULL, 0);
}

void handle_traffic_listing(struct api_call *call)
{
    struct listing *listing = new_listing(call, PARAMETERS " urgent");
    struct error error;

    if (listing == NULL) {
        return;
    }
    listing->is_urgent = http_query_get(call->http, "urgent") != NULL;
    if (ask_own(listing, pass_on, &error) != ERROR_NONE) {
        response_error(call, &error);
    }
}
