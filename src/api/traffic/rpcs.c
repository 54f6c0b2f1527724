#include "api/traffic/rpcs.h"

#include "api/handlers.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/clock.h"
#include "base/free_on_close.h"
#include "base/json_read.h"
#include "base/traffic_rpc.h"
#include "entity/rpc_body.mapper.h"
#include "http/peers.h"
#include "records/addresses/served.h"
#include "rules/ip.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* lbtrafficd polls again at once, or soon after a failure. */
#define PICK_UP_MS (3 * RPC_RETRY_MS)

/* For the way to another member and back. */
#define RELAY_MS 500

/* Clients of the read-only socket leave room for administrators. */
#define READERS_RPCS_MAX (RPCS_MAX / 4)

/* Lives in the memory of its call. */
struct rpc {
    struct queue link;
    struct api_call *call;
    struct rpc_question question; /* Its id is 0 until lbtrafficd has got it. */
    char address[IP_TEXT_SIZE];   /* Of QUESTION, unless that is RPC_LISTING. */
    size_t *n_open;               /* The counter of its kind. */
    uint64_t deadline_us;
    struct peer_request request; /* If it is for another member. */

    /* Of RPC_HEALTH and RPC_LISTING, whose answers aren't the response to CALL. */
    void *data;
    void (*done)(void *data, const char *answer, size_t size);
};

struct rpcs {
    uv_timer_t timer;
    struct queue own; /* For this member's lbtrafficd. */
    size_t n_open;    /* With those for other members. */
    size_t n_flows_open;
    size_t n_health_open;
    size_t n_listings_open;
    int64_t last_id;
    struct api_call *poll; /* NULL: lbtrafficd doesn't wait. */
};

/* That a member doesn't answer is a result, and no error of the request. */
static void respond_unanswered(struct api_call *call, const char *code, const char *cause,
                               const char *remedy)
{
    struct response response;

    response_begin(&response);
    rpc_refusal_to_json(&response.json, &(struct rpc_refusal){cause, code, remedy});
    response_send(&response, call, NULL, 0);
}

static struct api_call *take(struct rpc *rpc)
{
    queue_remove(&rpc->link);
    --*rpc->n_open;
    return rpc->call;
}

/* Gives the waiting lbtrafficd the RPCs that it hasn't got yet. */
static void respond_to_poll(struct rpcs *rpcs, uint64_t now_us)
{
    struct api_call *poll = rpcs->poll;
    struct response response;
    struct json_writer *w = &response.json;

    rpcs->poll = NULL;
    response_begin(&response);
    json_write_array_begin(w);
    for (struct queue *i = rpcs->own.next; i != &rpcs->own; i = i->next) {
        struct rpc *rpc = queue_object(i, struct rpc, link);

        if (rpc->question.id == 0) {
            rpc->question.id = ++rpcs->last_id;
            if (strcmp(rpc->question.name, RPC_HEALTH) != 0) {
                rpc->deadline_us =
                    now_us + (uint64_t)(RPC_ANSWER_MS + rpc->question.wait_ms) * 1000;
            }
            rpc_question_to_json(w, &rpc->question);
        }
    }
    json_write_array_end(w);
    response_send(&response, poll, NULL, 0);
}

static uint64_t poll_deadline_us(const struct rpcs *rpcs)
{
    return rpcs->poll == NULL ? CLOCK_NEVER_US
                              : rpcs->poll->http->received_us + RPC_POLL_MS * UINT64_C(1000);
}

static void on_timer(uv_timer_t *timer);

static void advance(struct rpcs *rpcs)
{
    struct queue *own = &rpcs->own;
    bool has_news =
        !queue_empty(own) && queue_object(own->previous, struct rpc, link)->question.id == 0;
    uint64_t now_us = clock_monotonic_us();
    uint64_t due_us;

    if (rpcs->poll != NULL && (has_news || now_us >= poll_deadline_us(rpcs))) {
        respond_to_poll(rpcs, now_us);
    }
    due_us = poll_deadline_us(rpcs);
    for (struct queue *i = own->next, *next = i->next; i != own; i = next, next = i->next) {
        struct rpc *rpc = queue_object(i, struct rpc, link);

        if (now_us < rpc->deadline_us) {
            due_us = MIN(due_us, rpc->deadline_us);
        } else if (rpc->done != NULL) {
            take(rpc);
            rpc->done(rpc->data, NULL, 0);
        } else if (rpc->question.id == 0) {
            respond_unanswered(take(rpc), RPC_CODE_NO_DAEMON, RPC_NO_DAEMON,
                               "See `systemctl status lbtrafficd` there, or upgrade it");
        } else {
            respond_unanswered(take(rpc), RPC_CODE_OTHER, "Its lbtrafficd didn't answer in time",
                               "See `journalctl -u lbtrafficd` there");
        }
    }
    if (due_us != CLOCK_NEVER_US) {
        uv_timer_start(&rpcs->timer, on_timer, (uint64_t)clock_poll_timeout_ms(due_us), 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data);
}

/* NULL: the call was answered. */
static struct rpcs *get_rpcs(struct api_call *call)
{
    if (call->api->rpcs == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return NULL;
    }
    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "Daemon is starting up");
        return NULL;
    }
    return call->api->rpcs;
}

/* -- The side of lbtrafficd ------------------------------------------------ */

static void on_poll_gone(struct http_request *http)
{
    struct api_call *call = http->data;

    call->api->rpcs->poll = NULL;
    api_fail(call, ERROR_CANCELED, "The client is gone");
}

void handle_traffic_inquiries_post(struct api_call *call)
{
    struct rpcs *rpcs;

    call->http->is_routine = true;
    rpcs = get_rpcs(call);
    if (rpcs == NULL) {
        return;
    }
    if (rpcs->poll != NULL) {
        api_fail(rpcs->poll, ERROR_CONFLICT, "Another lbtrafficd waits for inquiries");
    }
    rpcs->poll = call;
    call->http->on_gone = on_poll_gone;
    advance(rpcs);
}

void handle_traffic_answers_post(struct api_call *call)
{
    struct rpcs *rpcs = get_rpcs(call);
    struct response response;
    json_t *answer;
    int64_t id;

    if (rpcs == NULL) {
        return;
    }
    answer = json_read(call->http->body, call->http->body_size, 0, NULL);
    id = json_integer_value(json_object_get(answer, "id"));
    json_decref(answer);
    if (id == 0) {
        api_fail(call, ERROR_INVALID, "The body must be a JSON object with the id of an inquiry");
        return;
    }
    /* An answer that comes too late is dropped. */
    for (struct queue *i = rpcs->own.next; i != &rpcs->own; i = i->next) {
        struct rpc *rpc = queue_object(i, struct rpc, link);

        if (rpc->question.id == id && rpc->done != NULL) {
            take(rpc);
            rpc->done(rpc->data, call->http->body, call->http->body_size);
            break;
        }
        if (rpc->question.id == id) {
            response_begin(&response);
            json_write_raw(&response.json, call->http->body, call->http->body_size);
            response_send(&response, take(rpc), NULL, 0);
            break;
        }
    }
    response_empty(call, 0);
}

/* -- The side of lbctl ----------------------------------------------------- */

static void on_relayed(struct peer_request *request)
{
    static const struct http_header header = {"Content-Type", "application/json"};
    const struct rpc *rpc = request->data;
    struct api_call *call = rpc->call;
    struct error cause = request->error;

    if (call->api->rpcs != NULL) {
        --*rpc->n_open;
    }
    arena_take(&call->http->arena, &request->arena);
    if (cause.code != ERROR_NONE) {
        error_prefix(&cause, "Its lbstated doesn't answer: ");
        respond_unanswered(call, RPC_CODE_OTHER, cause.message, "See `lbctl status`");
    } else if (request->status == 200) {
        http_respond(call->http, 200, &header, 1, request->response_body, request->response_size);
    } else {
        respond_unanswered(call, RPC_CODE_BUSY, "Its lbstated is starting, stopping or busy",
                           RPC_BUSY_REMEDY);
    }
}

static void relay(struct rpc *rpc, uint64_t member_id)
{
    struct peer_request *request = &rpc->request;
    const struct http_request *http = rpc->call->http;

    peer_request_init(request);
    request->data = rpc;
    request->member_id = member_id;
    request->method = http->method;
    request->target =
        strcmp(rpc->question.name, RPC_CONNECTIONS) == 0 || rpc->question.copies != NULL
            ? http->target
            : http->path;
    request->deadline_us = http->received_us + (RPC_ANSWER_MS + RELAY_MS) * UINT64_C(1000);
    request->done = on_relayed;
    peers_submit(cluster_peers(rpc->call->api->cluster), request);
}

/* Returns 0 if no member has the name. A relayed RPC is never relayed again. */
static uint64_t find_member(const struct api_call *call, const char *name)
{
    const struct directory *directory;
    const struct directory_member *member;
    uint64_t id;

    if (call->caller == CALLER_MEMBER || strcmp(name, api_location(call->api)) == 0) {
        return cluster_own_id(call->api->cluster);
    }
    directory = cluster_directory(call->api->cluster);
    member = directory_by_name(directory, name);
    id = member == NULL ? 0 : member->id;
    directory_free(directory);
    return id;
}

/* The call has passed get_rpcs(). WANTED has the question and its subject. */
static void submit(struct api_call *call, uint64_t member_id, const struct rpc *wanted)
{
    struct rpcs *rpcs = call->api->rpcs;
    size_t max = call->caller == CALLER_READER || call->http->peer.kind == HTTP_PEER_REMOTE
                     ? READERS_RPCS_MAX
                     : RPCS_MAX;
    bool is_of_partner = strcmp(wanted->question.name, RPC_FLOWS) == 0 ||
                         strcmp(wanted->question.name, RPC_SERVED) == 0;
    size_t *n_open = is_of_partner ? &rpcs->n_flows_open : &rpcs->n_open;
    struct rpc *rpc;

    if (member_id == 0) {
        respond_unanswered(call, RPC_CODE_OTHER, "It isn't a member of the cluster",
                           "See `lbctl status`");
        return;
    }
    if (*n_open >= (is_of_partner ? FLOW_RPCS_MAX : max)) {
        api_fail(call, ERROR_UNAVAILABLE, "%zu inquiries are open already; try again", *n_open);
        return;
    }
    rpc = api_alloc(call, sizeof *rpc);
    if (rpc == NULL) {
        return;
    }
    ++*n_open;
    *rpc = *wanted;
    rpc->question.address = rpc->address;
    rpc->n_open = n_open;
    rpc->call = call;
    if (member_id != cluster_own_id(call->api->cluster)) {
        relay(rpc, member_id);
        return;
    }
    rpc->deadline_us = clock_monotonic_us() + PICK_UP_MS * UINT64_C(1000);
    queue_push(&rpcs->own, &rpc->link);
    advance(rpcs);
}

static bool wants_all_projects(const struct api_call *call)
{
    const char *all = http_query_get(call->http, "all-projects");

    return all != NULL && strcmp(all, "true") == 0;
}

static void ask(struct api_call *call, const char *question)
{
    const bool has_project = strcmp(question, RPC_CONNECTIONS) == 0 && !wants_all_projects(call);
    struct rpc rpc = {
        .question = {.name = question, .project = has_project ? call->project : NULL}};
    struct ip address;

    if (get_rpcs(call) == NULL) {
        return;
    }
    if (!ip_parse(call->params[1], &address)) {
        api_fail(call, ERROR_INVALID, "The listen address is no IP address");
        return;
    }
    ip_format(&address, rpc.address);
    submit(call, find_member(call, call->params[0]), &rpc);
}

/* lbtrafficd knows no rights, so a transaction first finds out whether a tenant may ask. */
struct rights_check {
    struct store_request base;
    const char *question;
    const char *project; /* NULL: ADDRESS is checked. */
    char address[IP_TEXT_SIZE];
};

static int check_rights(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct rights_check *check = (struct rights_check *)request;

    return check->project != NULL ? rights_check_project(tx->rights, check->project, error)
                                  : served_check_rights(tx, check->address, error);
}

/* A member that relays the check makes the RPC itself. */
static void on_checked(struct api_call *call, struct store_request *done)
{
    if (relay_is_relayed(call->http)) {
        response_empty(call, done->revision);
    } else {
        ask(call, ((struct rights_check *)done)->question);
    }
}

static void on_checked_by_leader(struct api_call *call, const struct peer_request *answer)
{
    const struct rights_check *check = call->data;

    (void)answer;
    ask(call, check->question);
}

static void ask_within_rights(struct api_call *call, const char *question, const char *project)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = check_rights,
                                             .finish = on_checked,
                                             .finish_relayed = on_checked_by_leader};
    struct rights_check *check;
    struct ip address;

    if (!rights_are_restricted(call->rights) || !ip_parse(call->params[1], &address)) {
        ask(call, question);
        return;
    }
    check = api_alloc(call, sizeof *check);
    if (check != NULL) {
        check->question = question;
        check->project = project;
        ip_format(&address, check->address);
        call->data = check;
        api_submit(call, &check->base, "traffic_address_check", &type);
    }
}

void handle_traffic_member_backends_get(struct api_call *call)
{
    ask_within_rights(call, RPC_BACKENDS, NULL);
}

void handle_traffic_member_connections_get(struct api_call *call)
{
    if (wants_all_projects(call) && rights_are_restricted(call->rights)) {
        api_fail(call, ERROR_FORBIDDEN, "Certificate is restricted");
    } else {
        ask_within_rights(call, RPC_CONNECTIONS, call->project);
    }
}

void handle_traffic_member_check_post(struct api_call *call)
{
    ask(call, RPC_CHECK);
}

void handle_traffic_member_visit_post(struct api_call *call)
{
    ask(call, RPC_VISIT);
}

void handle_traffic_members_get(struct api_call *call)
{
    const struct directory *directory;
    struct response response;

    if (get_rpcs(call) == NULL) {
        return;
    }
    directory = cluster_directory(call->api->cluster);
    response_begin(&response);
    json_write_array_begin(&response.json);
    for (size_t i = 0; i < directory->n_members; i++) {
        json_write_string(&response.json, directory->members[i].name);
    }
    json_write_array_end(&response.json);
    directory_free(directory);
    response_send(&response, call, NULL, 0);
}

/* -- The side of the status ------------------------------------------------- */

void rpcs_ask_health(struct api_call *call, unsigned wait_ms, void *data,
                     void (*done)(void *data, const char *answer, size_t size))
{
    struct rpcs *rpcs = call->api->rpcs;
    struct rpc *rpc = rpcs == NULL || rpcs->n_health_open == HEALTH_RPCS_MAX
                          ? NULL
                          : arena_alloc(&call->http->arena, sizeof *rpc);

    if (rpc == NULL) {
        done(data, NULL, 0);
        return;
    }
    *rpc = (struct rpc){.call = call,
                        .question.name = RPC_HEALTH,
                        .n_open = &rpcs->n_health_open,
                        .deadline_us = clock_monotonic_us() + wait_ms * UINT64_C(1000),
                        .data = data,
                        .done = done};
    rpcs->n_health_open++;
    queue_push(&rpcs->own, &rpc->link);
    advance(rpcs);
}

/* -- The side of a listing -------------------------------------------------- */

int rpcs_ask_listing(struct api_call *call, const struct rpc_question *question, void *data,
                     void (*done)(void *data, const char *answer, size_t size),
                     struct rpc **ret_rpc, struct error *error)
{
    struct rpcs *rpcs = call->api->rpcs;
    struct rpc *rpc;

    if (rpcs == NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "lbstate is shutting down");
    }
    if (rpcs->n_listings_open == LISTING_RPCS_MAX) {
        return error_set(error, ERROR_UNAVAILABLE, "%d inquiries are open already; try again",
                         LISTING_RPCS_MAX);
    }
    rpc = arena_alloc(&call->http->arena, sizeof *rpc);
    if (rpc == NULL) {
        return error_no_memory(error);
    }
    *rpc = (struct rpc){.call = call,
                        .question = *question,
                        .n_open = &rpcs->n_listings_open,
                        .deadline_us = clock_monotonic_us() + PICK_UP_MS * UINT64_C(1000),
                        .data = data,
                        .done = done};
    rpcs->n_listings_open++;
    queue_push(&rpcs->own, &rpc->link);
    /* advance() could call DONE before the caller has the RPC. */
    uv_timer_start(&rpcs->timer, on_timer, 0, 0);
    *ret_rpc = rpc;
    return ERROR_NONE;
}

bool rpcs_was_delivered(const struct rpc *rpc)
{
    return rpc->question.id != 0;
}

void rpcs_cancel(struct rpc *rpc)
{
    take(rpc);
}

/* -- Between the members' lbtrafficd ---------------------------------------- */

/* Takes only digits. */
static bool parse_number(const char *text, int64_t *ret_number)
{
    errno = 0;
    *ret_number = strtoll(text, NULL, 10);
    return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0' && errno == 0;
}

/* A relayed RPC is never relayed again. */
static void ask_partner(struct api_call *call, int64_t member_id, const struct rpc *rpc)
{
    submit(call,
           call->caller == CALLER_MEMBER ? cluster_own_id(call->api->cluster) : (uint64_t)member_id,
           rpc);
}

void handle_traffic_partner_flows_get(struct api_call *call)
{
    struct rpc rpc = {.question = {.name = RPC_FLOWS, .cursor.set = true}};
    const char *copies = http_query_get(call->http, "copies");
    int64_t member_id;

    call->http->is_routine = true;
    if (get_rpcs(call) == NULL) {
        return;
    }
    if (!parse_number(call->params[0], &member_id) ||
        !parse_number(call->params[1], &rpc.question.cursor.value)) {
        api_fail(call, ERROR_INVALID, "The member's id and the cursor must be numbers below 2^63");
        return;
    }
    rpc.question.copies = copies;
    if (copies != NULL && (strlen(copies) >= RPC_COPIES_QUESTION_SIZE ||
                           copies[strspn(copies, "0123456789.")] != '\0')) {
        api_fail(call, ERROR_INVALID, "The parameter copies must be up to %d digits and dots",
                 RPC_COPIES_QUESTION_SIZE - 1);
        return;
    }
    ask_partner(call, member_id, &rpc);
}

void handle_traffic_partner_served_get(struct api_call *call)
{
    struct rpc rpc = {.question.name = RPC_SERVED};
    struct ip address;
    int64_t member_id;

    call->http->is_routine = true;
    if (get_rpcs(call) == NULL) {
        return;
    }
    if (!parse_number(call->params[0], &member_id) || !ip_parse(call->params[1], &address)) {
        api_fail(call, ERROR_INVALID, "The path must have a member's id and a listen address");
        return;
    }
    ip_format(&address, rpc.address);
    ask_partner(call, member_id, &rpc);
}

void handle_traffic_partners_get(struct api_call *call)
{
    const struct directory *directory;
    struct response response;

    call->http->is_routine = true;
    if (get_rpcs(call) == NULL) {
        return;
    }
    directory = cluster_directory(call->api->cluster);
    response_begin(&response);
    json_write_array_begin(&response.json);
    for (size_t i = 0; i < directory->n_members; i++) {
        if (directory->members[i].id != cluster_own_id(call->api->cluster)) {
            json_write_integer(&response.json, (int64_t)directory->members[i].id);
        }
    }
    json_write_array_end(&response.json);
    directory_free(directory);
    response_send(&response, call, NULL, 0);
}

int rpcs_open(struct api *api, struct error *error)
{
    struct rpcs *rpcs = calloc(1, sizeof *rpcs);

    if (rpcs == NULL) {
        return error_no_memory(error);
    }
    queue_init(&rpcs->own);
    uv_timer_init(api->loop, &rpcs->timer);
    rpcs->timer.data = rpcs;
    /* A late answer to an RPC of the last run matches none of this one. */
    rpcs->last_id = (int64_t)clock_monotonic_us();
    api->rpcs = rpcs;
    return ERROR_NONE;
}

void rpcs_close(struct api *api)
{
    struct rpcs *rpcs = api->rpcs;

    if (rpcs == NULL) {
        return;
    }
    api->rpcs = NULL;
    if (rpcs->poll != NULL) {
        api_fail(rpcs->poll, ERROR_UNAVAILABLE, "lbstate is shutting down");
    }
    while (!queue_empty(&rpcs->own)) {
        struct rpc *rpc = queue_object(rpcs->own.next, struct rpc, link);
        struct api_call *call = take(rpc);

        if (rpc->done != NULL) {
            rpc->done(rpc->data, NULL, 0);
        } else {
            api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        }
    }
    uv_close((uv_handle_t *)&rpcs->timer, free_on_close);
}
