/* move_post.c - POST /2.0/networks/{}/load-balancers/{}/move, and the same for the other kinds. The
 * move is a write of the client, so the history names its user, and a repetition moves nothing. */
#include "api/handlers.h"

#include "api/cluster/cluster_call.h"
#include "api/lifecycle.h"
#include "api/query.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "api/traffic/assigner.h"
#include "api/url.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "records/frontends/frontends.h"
#include "records/traffic/traffic_records.h"
#include "rules/records/network.h"
#include "store/schema.h"

#include <stdio.h>
#include <string.h>

/* A write that has waited longer, as for an election, would decide by outdated leases. */
#define STANDINGS_LIFE_US UINT64_C(3000000)

/* Lives in the memory of its call. */
struct move_call {
    struct store_assign_request assign;
    struct api_call *call;
    struct traffic_order order;
    struct store_frontend_request record;
    uint64_t standings_us; /* When ASSIGN got its standings. 0: this member had none. */
    char action[64];
    struct cluster_task takeover;
};

static int read_member(const struct api_call *call, json_t *body, const char **ret_member,
                       struct error *error)
{
    const json_t *member = json_object_get(body, "member");

    if (!json_is_object(body) || json_object_size(body) > (member != NULL ? 1U : 0U)) {
        return error_set(error, ERROR_INVALID,
                         "The body must be a JSON object with no other field than \"member\"");
    }
    if (member == NULL) {
        return ERROR_NONE;
    }
    if (json_string_length(member) == 0) {
        error_set(error, ERROR_INVALID, "member: expected the name of a member");
        return error_in_field(error, "member");
    }
    *ret_member = arena_strdup(&call->http->arena, json_string_value(member));
    return *ret_member == NULL ? error_no_memory(error) : ERROR_NONE;
}

static int prepare(struct api_call *call, struct store_request *request, struct error *error)
{
    struct move_call *m = (struct move_call *)request;
    const struct http_request *http = call->http;
    int rv = query_check(http, "project", error);

    if (rv == ERROR_NONE && http->body_size > 0) {
        json_t *body = json_read(http->body, http->body_size, 0, &(json_error_t){0});

        rv = read_member(call, body, &m->order.taker, error);
        json_decref(body);
    }
    if (rv == ERROR_NONE && assigner_prepare_order(call->api, &call->http->arena, &m->assign)) {
        m->standings_us = clock_monotonic_us();
    }
    return rv;
}

static int find_address(struct move_call *m, struct store_tx *tx, struct error *error)
{
    struct network network;
    int rv = store_frontend_get(&m->record.base, tx, error);

    rv = rv != ERROR_NONE
             ? rv
             : traffic_records_get_network(tx, m->record.record->network_id, &network, error);
    if (rv == ERROR_NONE && (!network_is_served(&network) ||
                             !ip_parse(m->record.record->listen_address, &m->order.address))) {
        return error_set(error, ERROR_CONFLICT,
                         "No member holds the address, because lbtrafficd doesn't serve its "
                         "network");
    }
    return rv;
}

/* The store keeps the response with the request's id, for a repetition. */
static int write_result(struct move_call *m, struct store_tx *tx, struct error *error)
{
    struct buffer text = {0};
    struct json_writer w;

    json_writer_init(&w, &text, true);
    json_write_object_begin(&w);
    json_write_member(&w, "member", m->order.to);
    json_write_member(&w, "previous_member", m->order.from);
    json_write_integer_member(&w, "moved", (int64_t)m->order.n_moved);
    json_write_object_end(&w);
    m->assign.base.result =
        buffer_failed(&text) ? NULL : arena_strdup(tx->arena, buffer_string(&text));
    buffer_close(&text);
    return m->assign.base.result == NULL ? error_no_memory(error) : ERROR_NONE;
}

static int run(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct move_call *m = (struct move_call *)request;
    int rv = find_address(m, tx, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (m->standings_us == 0 || clock_monotonic_us() - m->standings_us > STANDINGS_LIFE_US) {
        return error_set(error, ERROR_UNAVAILABLE,
                         "The leader has no recent reports of the members' lbtrafficd. Try again");
    }
    rv = store_traffic_assign(request, tx, error);
    return rv != ERROR_NONE ? rv : write_result(m, tx, error);
}

static void describe(const struct api_call *call, const struct store_request *done,
                     struct lifecycle_change *change)
{
    const struct move_call *m = (const struct move_call *)done;

    change->action = m->action;
    change->project = m->record.own_project;
    url_append_record(&change->source, "/1.0", m->record.kind, m->record.own_project,
                      call->params[0], m->record.record->listen_address);
}

/* The move is stored, so an error of the wait doesn't fail it. */
static void respond(struct cluster_task *takeover)
{
    struct move_call *m = takeover->data;
    const struct store_request *done = &m->assign.base;

    response_begin_call(m->call);
    json_write_raw(&m->call->response.json, done->result, strlen(done->result));
    response_send(&m->call->response, m->call, NULL, done->revision);
}

static void finish(struct api_call *call, struct store_request *done)
{
    struct move_call *m = (struct move_call *)done;

    if (done->result == NULL) {
        api_fail(call, ERROR_KEY_REUSED, "The request's id belongs to another request");
        return;
    }
    m->takeover = (struct cluster_task){
        .data = m, .deadline_us = cluster_call_deadline_us(call), .done = respond};
    if (done->changed) {
        assigner_note_order(call->api, &m->assign);
        assigner_settle(call->api, &m->takeover, false);
    } else {
        respond(&m->takeover);
    }
}

static void move(struct api_call *call, enum record_kind kind)
{
    static const struct request_type type = {.is_write = true,
                                             .prepare = prepare,
                                             .get_etag = relay_get_no_etag,
                                             .run = run,
                                             .describe = describe,
                                             .finish = finish};
    struct move_call *m = api_alloc(call, sizeof *m);

    if (m == NULL) {
        return;
    }
    m->call = call;
    m->assign.order = &m->order;
    m->record.kind = kind;
    m->record.project = call->project;
    m->record.network = call->params[0];
    m->record.listen_address = call->params[1];
    snprintf(m->action, sizeof m->action, "network-%s-moved", record_kind_name(kind));
    call->min_schema = SCHEMA_WITH_LEASES;
    api_submit(call, &m->assign.base, "traffic_move", &type);
}

void handle_load_balancer_move_post(struct api_call *call)
{
    move(call, RECORD_LOAD_BALANCER);
}

void handle_forward_move_post(struct api_call *call)
{
    move(call, RECORD_FORWARD);
}

void handle_address_move_post(struct api_call *call)
{
    move(call, RECORD_ADDRESS);
}
