#include "test/simulation/failover/status.h"

#include "api/handlers.h"
#include "api/response.h"
#include "api/traffic/assigner.h"
#include "api/traffic/rpcs.h"
#include "api/traffic/status_read.h"
#include "base/clock.h"
#include "cluster/copies.h"
#include "cluster/traffic_mark.h"
#include "store/schema.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/store.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct own_lease {
    bool has_traffic_mark;
    /* The last one, until a status needs it. To decode each would double the cost of leases. */
    struct buffer unread;
    uint64_t received_us;
} own_leases[NODES_MAX];

void status_reset(void)
{
    FOR_NODES(node) {
        own_leases[node->index].has_traffic_mark = false;
    }
}

void status_note_start(const struct node *node)
{
    buffer_reset(&own_leases[node->index].unread);
}

void status_note_lease(const struct node *node, const struct buffer *body)
{
    struct own_lease *own = &own_leases[node->index];

    own->has_traffic_mark = true;
    own->received_us = clock_monotonic_us();
    buffer_reset(&own->unread);
    buffer_append(&own->unread, body->data, body->size);
}

/* Makes the lbstated of NODE the running process, and begins a call there. */
static struct api_call enter(struct node *node, struct http_request *http)
{
    struct own_lease *own = &own_leases[node->index];
    struct arena arena = {0};
    struct lease lease;
    struct error error;

    running = &node->lbstated;
    if (own->unread.size > 0) {
        must(traffic_body_lease(own->unread.data, own->unread.size, &arena, &lease, &error),
             &error);
        leases_entry_set(assigner_own_lease(lbstated_api(node)), &lease, &arena, own->received_us);
        buffer_reset(&own->unread);
    }
    return (struct api_call){.api = lbstated_api(node), .http = http};
}

static void trace_problems(const struct traffic_problems *problems)
{
    for (enum problem_severity i = 0; i < PROBLEM_SEVERITIES; i++) {
        for (size_t j = 0; j < problems->lists[i].n_listed; j++) {
            const struct traffic_problem *problem = problems->lists[i].listed[j];

            TRACE("    %s status: %s %s; %s: %s", running->node->name, problem_severity_name(i),
                  problem->text.code, problem->n_places > 0 ? problem->places[0].address : "",
                  problem->text.cause);
        }
    }
}

static void on_roster(struct api_call *call)
{
    struct problems_request *request = call->data;
    struct db_tx db = {.schema = schema_of_program.version};
    struct store_tx tx = {.db = &db, .arena = &call->http->arena};
    struct error error;

    must(status_read(&request->summary.base, &tx, &error), &error);
}

static unsigned find_named(const struct problem_list *list)
{
    unsigned named = 0;

    for (size_t i = 0; i < list->n_listed; i++) {
        for (size_t j = 0; j < list->listed[i]->n_places; j++) {
            FOR_ADDRESSES(address) {
                if (strcmp(list->listed[i]->places[j].address, address->text) == 0) {
                    named |= 1U << address->index;
                }
            }
        }
    }
    return named;
}

/* Each answer comes at once, so ON_ROSTER has run when roster_complete() returns. */
static struct verdict get_status(struct node *node, bool is_own_view)
{
    struct problems_request *request = allocate(sizeof *request);
    const struct traffic_problems *problems = &request->result.problems;
    struct process *caller = running;
    struct http_request http = {0};
    struct api_call call = enter(node, &http);
    struct verdict verdict = {0};

    call.data = request;
    request->is_own_view = request->roster.asks_health = is_own_view;
    if (!is_own_view) {
        roster_take_own(&request->roster, &call);
    }
    roster_complete(&request->roster, &call, ROSTER_WAIT_MS, on_roster);
    assert(request->summary.summary.members.n == world.n_nodes);
    trace_problems(problems);
    verdict.severity = problems_verdict(problems);
    verdict.failing = find_named(&problems->lists[PROBLEM_ERROR]);
    for (size_t i = 0; i < request->result.n_staged; i++) {
        const struct judged_staged *staged = &request->result.staged[i];

        verdict.answered_by[world_find_address(&staged->tie->address)->index] = staged->answered_by;
    }
    if (verdict.severity != PROBLEM_WARNING) {
        snprintf(verdict.code, sizeof verdict.code, "%s",
                 problems->lists[verdict.severity].listed[0]->text.code);
    }
    arena_close(&http.arena);
    free(request);
    running = caller;
    return verdict;
}

struct verdict status_of_leader(void)
{
    assert(store_has_quorum());
    return get_status(replicas.leader, false);
}

struct verdict status_of_own_view(struct node *node)
{
    assert(store_calls(node, node));
    return get_status(node, true);
}

/* -- What the roster calls ------------------------------------------------- */

#pragma GCC diagnostic ignored "-Wunused-parameter"

void peer_request_init(struct peer_request *request)
{
    *request = (struct peer_request){0};
}

void peers_submit(struct peers *peers, struct peer_request *request)
{
    struct node *peer = world_find_node((int64_t)request->member_id);
    struct process *caller = running;

    if (store_calls(caller->node, peer)) {
        struct http_request http = {0};
        struct api_call call = enter(peer, &http);

        call.data = request;
        (strstr(request->target, "/lease") != NULL ? handle_traffic_lease_get
                                                   : handle_traffic_health_get)(&call);
        arena_close(&http.arena);
        running = caller;
    } else {
        error_set(&request->error, ERROR_TIMEOUT, "No answer");
    }
    request->done(request);
}

/* The only parameter says that the asking member knows codes. */
const char *http_query_get(const struct http_request *request, const char *name)
{
    return "true";
}

void response_begin(struct response *response)
{
    buffer_init(&response->body);
    buffer_append_string(&response->body, "{\"metadata\":");
    json_writer_init(&response->json, &response->body, false);
}

void response_send(struct response *response, struct api_call *call, const char *etag,
                   int64_t revision)
{
    struct peer_request *request = call->data;

    buffer_append_string(&response->body, RESPONSE_END);
    request->status = 200;
    request->response_size = response->body.size;
    request->response_body =
        arena_memdup(&request->arena, response->body.data, response->body.size);
    buffer_close(&response->body);
}

void api_fail(struct api_call *call, enum error_code code, const char *format, ...)
{
    ((struct peer_request *)call->data)->status = 503;
}

void rpcs_ask_health(struct api_call *call, unsigned wait_ms, void *data,
                     void (*done)(void *data, const char *answer, size_t size))
{
    struct buffer answer = {0};

    if (process_is_awake(&running->node->lbtrafficd)) {
        lbtrafficd_tell_health(running->node, &answer);
    }
    done(data, answer.data, answer.size);
    buffer_close(&answer);
}

bool api_is_clustered(const struct api *api)
{
    return true;
}

void cluster_get_status(struct cluster *cluster, uint64_t member_id,
                        struct cluster_status *ret_status)
{
    const struct node *node = world_find_node((int64_t)member_id);

    *ret_status = (struct cluster_status){
        .known = true,
        .online = store_calls(running->node, node),
        .leads = node == replicas.leader,
        .in_raft = true,
        .role = store_head()->is_evacuated[node->index] ? RAFT_SPARE : RAFT_VOTER};
}

enum copy_trouble cluster_copy_trouble(struct cluster *cluster)
{
    return COPY_TROUBLE_NONE;
}

void cluster_set_traffic_mark(struct cluster *cluster)
{
    own_leases[running->node->index].has_traffic_mark = true;
}

bool cluster_has_traffic_mark(const struct cluster *cluster)
{
    return own_leases[running->node->index].has_traffic_mark;
}
