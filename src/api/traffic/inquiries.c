#include "api/traffic/inquiries.h"

#include "api/handlers.h"
#include "api/relay/relay.h"
#include "api/response.h"
#include "base/clock.h"
#include "base/inquiry.h"
#include "base/json_read.h"
#include "http/peers.h"
#include "records/served.h"
#include "rules/ip.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* lbtrafficd polls again at once, or soon after a failure. */
#define PICK_UP_MS (3 * INQUIRY_RETRY_MS)

/* For the way to another member and back. */
#define RELAY_MS 500

/* Clients of the read-only socket leave room for administrators. */
#define READERS_INQUIRIES_MAX (INQUIRIES_MAX / 4)

/* Lives in the memory of its call. */
struct inquiry {
    struct queue link;
    struct api_call *call;
    const char *question;
    char address[IP_TEXT_SIZE];
    int64_t cursor; /* Of INQUIRY_FLOWS, which has no address. */
    int64_t id;     /* 0: lbtrafficd hasn't got it yet. */
    size_t *n_open; /* The counter of its kind. */
    uint64_t deadline_us;
    struct peer_request request; /* If it is for another member. */
};

struct inquiries {
    uv_timer_t timer;
    struct queue own; /* For this member's lbtrafficd. */
    size_t n_open;    /* With those for other members. */
    size_t n_flows_open;
    int64_t last_id;
    struct api_call *poll; /* NULL: lbtrafficd doesn't wait. */
};

/* That a member doesn't answer is a result, and no error of the request. */
static void respond_unanswered(struct api_call *call, const char *cause, const char *remedy)
{
    struct response response;

    response_begin(&response);
    json_write_object_begin(&response.json);
    json_write_member(&response.json, "unanswered", cause);
    json_write_member(&response.json, "remedy", remedy);
    json_write_object_end(&response.json);
    response_send(&response, call, NULL, 0);
}

static struct api_call *take(struct inquiry *inquiry)
{
    queue_remove(&inquiry->link);
    --*inquiry->n_open;
    return inquiry->call;
}

/* Gives the waiting lbtrafficd the inquiries that it hasn't got yet. */
static void respond_to_poll(struct inquiries *inquiries, uint64_t now_us)
{
    struct api_call *poll = inquiries->poll;
    struct response response;
    struct json_writer *w = &response.json;

    inquiries->poll = NULL;
    response_begin(&response);
    json_write_array_begin(w);
    for (struct queue *i = inquiries->own.next; i != &inquiries->own; i = i->next) {
        struct inquiry *inquiry = queue_object(i, struct inquiry, link);

        if (inquiry->id == 0) {
            inquiry->id = ++inquiries->last_id;
            inquiry->deadline_us = now_us + INQUIRY_ANSWER_MS * UINT64_C(1000);
            json_write_object_begin(w);
            json_write_integer_member(w, "id", inquiry->id);
            json_write_member(w, "question", inquiry->question);
            if (inquiry->address[0] != '\0') {
                json_write_member(w, "address", inquiry->address);
            } else {
                json_write_integer_member(w, "cursor", inquiry->cursor);
            }
            json_write_object_end(w);
        }
    }
    json_write_array_end(w);
    response_send(&response, poll, NULL, 0);
}

static uint64_t poll_deadline_us(const struct inquiries *inquiries)
{
    return inquiries->poll == NULL
               ? CLOCK_NEVER_US
               : inquiries->poll->http->received_us + INQUIRY_POLL_MS * UINT64_C(1000);
}

static void on_timer(uv_timer_t *timer);

static void advance(struct inquiries *inquiries)
{
    struct queue *own = &inquiries->own;
    bool has_news = !queue_empty(own) && queue_object(own->previous, struct inquiry, link)->id == 0;
    uint64_t now_us = clock_monotonic_us();
    uint64_t due_us;

    if (inquiries->poll != NULL && (has_news || now_us >= poll_deadline_us(inquiries))) {
        respond_to_poll(inquiries, now_us);
    }
    due_us = poll_deadline_us(inquiries);
    for (struct queue *i = own->next, *next = i->next; i != own; i = next, next = i->next) {
        struct inquiry *inquiry = queue_object(i, struct inquiry, link);

        if (now_us < inquiry->deadline_us) {
            due_us = MIN(due_us, inquiry->deadline_us);
        } else if (inquiry->id == 0) {
            respond_unanswered(take(inquiry), "Its lbtrafficd doesn't run, or is of release 0.2.0",
                               "See `systemctl status lbtrafficd` there, or upgrade it");
        } else {
            respond_unanswered(take(inquiry), "Its lbtrafficd didn't answer in time",
                               "See `journalctl -u lbtrafficd` there");
        }
    }
    if (due_us != CLOCK_NEVER_US) {
        uv_timer_start(&inquiries->timer, on_timer, (uint64_t)clock_poll_timeout_ms(due_us), 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    advance(timer->data);
}

/* NULL: the call was answered. */
static struct inquiries *get_inquiries(struct api_call *call)
{
    if (call->api->inquiries == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "lbstate is shutting down");
        return NULL;
    }
    if (call->api->cluster == NULL) {
        api_fail(call, ERROR_UNAVAILABLE, "Daemon is starting up");
        return NULL;
    }
    return call->api->inquiries;
}

/* -- The side of lbtrafficd ------------------------------------------------ */

static void on_poll_gone(struct http_request *http)
{
    struct api_call *call = http->data;

    call->api->inquiries->poll = NULL;
    api_fail(call, ERROR_CANCELED, "The client is gone");
}

void handle_traffic_inquiries_post(struct api_call *call)
{
    struct inquiries *inquiries;

    call->http->is_routine = true;
    inquiries = get_inquiries(call);
    if (inquiries == NULL) {
        return;
    }
    if (inquiries->poll != NULL) {
        api_fail(inquiries->poll, ERROR_CONFLICT, "Another lbtrafficd waits for inquiries");
    }
    inquiries->poll = call;
    call->http->on_gone = on_poll_gone;
    advance(inquiries);
}

void handle_traffic_answers_post(struct api_call *call)
{
    struct inquiries *inquiries = get_inquiries(call);
    struct response response;
    json_t *answer;
    int64_t id;

    if (inquiries == NULL) {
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
    for (struct queue *i = inquiries->own.next; i != &inquiries->own; i = i->next) {
        struct inquiry *inquiry = queue_object(i, struct inquiry, link);

        if (inquiry->id == id) {
            response_begin(&response);
            json_write_raw(&response.json, call->http->body, call->http->body_size);
            response_send(&response, take(inquiry), NULL, 0);
            break;
        }
    }
    response_empty(call, 0);
}

/* -- The side of lbctl ----------------------------------------------------- */

static void on_relayed(struct peer_request *request)
{
    static const struct http_header header = {"Content-Type", "application/json"};
    const struct inquiry *inquiry = request->data;
    struct api_call *call = inquiry->call;
    struct error cause = request->error;

    if (call->api->inquiries != NULL) {
        --*inquiry->n_open;
    }
    arena_take(&call->http->arena, &request->arena);
    if (cause.code != ERROR_NONE) {
        error_prefix(&cause, "Its lbstated doesn't answer: ");
        respond_unanswered(call, cause.message, "See `lbctl status`");
    } else if (request->status == 200) {
        http_respond(call->http, 200, &header, 1, request->response_body, request->response_size);
    } else if (request->status == 404) {
        respond_unanswered(call, "Its lbstated is of release 0.2.0 or older",
                           "Upgrade its packages");
    } else {
        respond_unanswered(call, "Its lbstated is starting, stopping or busy", "Try again");
    }
}

static void relay(struct inquiry *inquiry, uint64_t member_id)
{
    struct peer_request *request = &inquiry->request;
    const struct http_request *http = inquiry->call->http;

    peer_request_init(request);
    request->data = inquiry;
    request->member_id = member_id;
    request->method = http->method;
    request->target = http->path;
    request->deadline_us = http->received_us + (INQUIRY_ANSWER_MS + RELAY_MS) * UINT64_C(1000);
    request->done = on_relayed;
    peers_submit(cluster_peers(inquiry->call->api->cluster), request);
}

/* Returns 0 if no member has the name. A relayed inquiry is never relayed again. */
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

/* The call has passed get_inquiries(). WANTED has the question and its subject. */
static void submit(struct api_call *call, uint64_t member_id, const struct inquiry *wanted)
{
    struct inquiries *inquiries = call->api->inquiries;
    size_t max = call->caller == CALLER_READER || call->http->peer.kind == HTTP_PEER_REMOTE
                     ? READERS_INQUIRIES_MAX
                     : INQUIRIES_MAX;
    bool is_for_flows = strcmp(wanted->question, INQUIRY_FLOWS) == 0;
    size_t *n_open = is_for_flows ? &inquiries->n_flows_open : &inquiries->n_open;
    struct inquiry *inquiry;

    if (member_id == 0) {
        respond_unanswered(call, "It isn't a member of the cluster", "See `lbctl status`");
        return;
    }
    if (*n_open >= (is_for_flows ? FLOW_INQUIRIES_MAX : max)) {
        api_fail(call, ERROR_UNAVAILABLE, "%zu inquiries are open already; try again", *n_open);
        return;
    }
    inquiry = api_alloc(call, sizeof *inquiry);
    if (inquiry == NULL) {
        return;
    }
    ++*n_open;
    *inquiry = *wanted;
    inquiry->n_open = n_open;
    inquiry->call = call;
    if (member_id != cluster_own_id(call->api->cluster)) {
        relay(inquiry, member_id);
        return;
    }
    inquiry->deadline_us = clock_monotonic_us() + PICK_UP_MS * UINT64_C(1000);
    queue_push(&inquiries->own, &inquiry->link);
    advance(inquiries);
}

static void ask(struct api_call *call, const char *question)
{
    struct inquiry inquiry = {.question = question};
    struct ip address;

    if (get_inquiries(call) == NULL) {
        return;
    }
    if (!ip_parse(call->params[1], &address)) {
        api_fail(call, ERROR_INVALID, "The listen address is no IP address");
        return;
    }
    ip_format(&address, inquiry.address);
    submit(call, find_member(call, call->params[0]), &inquiry);
}

struct address_check {
    struct store_request base;
    char address[IP_TEXT_SIZE];
};

static int check_address(struct store_request *request, struct store_tx *tx, struct error *error)
{
    return served_check_rights(tx, ((struct address_check *)request)->address, error);
}

/* A member that relays the check makes the inquiry itself. */
static void on_checked(struct api_call *call, struct store_request *done)
{
    if (relay_is_relayed(call->http)) {
        response_empty(call, done->revision);
    } else {
        ask(call, INQUIRY_BACKENDS);
    }
}

static void on_checked_by_leader(struct api_call *call, const struct peer_request *answer)
{
    (void)answer;
    ask(call, INQUIRY_BACKENDS);
}

/* lbtrafficd knows no rights, so a transaction first finds out whether the address is a tenant's. */
void handle_traffic_member_backends_get(struct api_call *call)
{
    static const struct request_type type = {.reads_records = true,
                                             .run = check_address,
                                             .finish = on_checked,
                                             .finish_relayed = on_checked_by_leader};
    struct address_check *check;
    struct ip address;

    if (!rights_are_restricted(call->rights) || !ip_parse(call->params[1], &address)) {
        ask(call, INQUIRY_BACKENDS);
        return;
    }
    check = api_alloc(call, sizeof *check);
    if (check != NULL) {
        ip_format(&address, check->address);
        api_submit(call, &check->base, "traffic_address_check", &type);
    }
}

void handle_traffic_member_check_post(struct api_call *call)
{
    ask(call, INQUIRY_CHECK);
}

void handle_traffic_member_visit_post(struct api_call *call)
{
    ask(call, INQUIRY_VISIT);
}

void handle_traffic_members_get(struct api_call *call)
{
    const struct directory *directory;
    struct response response;

    if (get_inquiries(call) == NULL) {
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

/* -- Between the members' lbtrafficd ---------------------------------------- */

/* Takes only digits. */
static bool parse_number(const char *text, int64_t *ret_number)
{
    errno = 0;
    *ret_number = strtoll(text, NULL, 10);
    return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0' && errno == 0;
}

void handle_traffic_partner_flows_get(struct api_call *call)
{
    struct inquiry inquiry = {.question = INQUIRY_FLOWS};
    int64_t member_id;

    call->http->is_routine = true;
    if (get_inquiries(call) == NULL) {
        return;
    }
    if (!parse_number(call->params[0], &member_id) ||
        !parse_number(call->params[1], &inquiry.cursor)) {
        api_fail(call, ERROR_INVALID, "The member's id and the cursor must be numbers below 2^63");
        return;
    }
    submit(call,
           call->caller == CALLER_MEMBER ? cluster_own_id(call->api->cluster) : (uint64_t)member_id,
           &inquiry);
}

void handle_traffic_partners_get(struct api_call *call)
{
    const struct directory *directory;
    struct response response;

    call->http->is_routine = true;
    if (get_inquiries(call) == NULL) {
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

int inquiries_open(struct api *api, struct error *error)
{
    struct inquiries *inquiries = calloc(1, sizeof *inquiries);

    if (inquiries == NULL) {
        return error_no_memory(error);
    }
    queue_init(&inquiries->own);
    uv_timer_init(api->loop, &inquiries->timer);
    inquiries->timer.data = inquiries;
    /* A late answer to an inquiry of the last run matches none of this one. */
    inquiries->last_id = (int64_t)clock_monotonic_us();
    api->inquiries = inquiries;
    return ERROR_NONE;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void inquiries_close(struct api *api)
{
    struct inquiries *inquiries = api->inquiries;

    if (inquiries == NULL) {
        return;
    }
    api->inquiries = NULL;
    if (inquiries->poll != NULL) {
        api_fail(inquiries->poll, ERROR_UNAVAILABLE, "lbstate is shutting down");
    }
    while (!queue_empty(&inquiries->own)) {
        api_fail(take(queue_object(inquiries->own.next, struct inquiry, link)), ERROR_UNAVAILABLE,
                 "lbstate is shutting down");
    }
    uv_close((uv_handle_t *)&inquiries->timer, on_closed);
}
