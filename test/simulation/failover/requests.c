/* The requests of an lbtrafficd to its lbstated. It takes the place of traffic/control/session/caller.c. */
#include "base/clock.h"
#include "test/simulation/failover/daemon.h"
#include "test/simulation/failover/leader.h"
#include "test/simulation/failover/status.h"
#include "test/simulation/failover/store.h"
#include "traffic/control/session/session.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_MS    40 /* lbstated waits for a leader until the request's time is over. */
#define SLOW_MS_MAX 350
#define EMPTY_ID    1 /* That of a server that has never been a member. */

#define PARTNERS_PATH "/internal/traffic/partners/"

struct peers {
    struct wakeup wakeup; /* First, for the callbacks. */
    struct caller *caller;
    unsigned status;
    json_t *metadata;
    bool is_unread; /* The request is a lease that the own lbstated has yet to read. */
};

static void on_response(struct wakeup *wakeup)
{
    struct peers *call = (struct peers *)wakeup;
    struct caller *caller = call->caller;
    json_t *metadata = call->metadata;

    call->metadata = NULL;
    caller->is_busy = false;
    caller->status = call->status;
    buffer_reset(&caller->body);
    caller->options.done(caller->options.data, metadata);
    json_decref(metadata);
}

/* Takes METADATA. The status 0 means no response. */
static void respond(struct peers *call, unsigned status, json_t *metadata, uint64_t delay_ms)
{
    call->status = status;
    call->metadata = metadata;
    wakeup_set(&call->wakeup, delay_ms, on_response);
}

static json_t *ask_leader(const struct caller *caller)
{
    if (strcmp(caller->options.path, SESSION_LEASE_PATH) == 0) {
        return leader_take_lease(running->node, &caller->body);
    }
    leader_take_health(running->node, &caller->body);
    return json_object();
}

static void on_request(struct wakeup *wakeup)
{
    struct peers *call = (struct peers *)wakeup;
    const struct caller *caller = call->caller;
    const struct node *node = running->node;
    const struct member *member = &replicas.members[node->index];
    uint64_t waited_ms = world.now_ms - caller->sent_us / 1000;
    unsigned timeout_ms = caller->options.timeout_ms;
    bool is_awake = process_is_awake(&node->lbstated);

    if (call->is_unread && store_calls(node, node)) {
        call->is_unread = false;
        status_note_lease(node, &caller->body);
    }
    if (!node->lbstated.runs || waited_ms >= UINT64_C(2) * timeout_ms) {
        respond(call, 0, NULL, 1);
    } else if (is_awake && member->is_emptied) {
        respond(call, 200,
                json_pack("{si ss si si}", "member_id", EMPTY_ID, "member", "none", "revision", 1,
                          "level", LEASE_LEVEL),
                1);
    } else if (is_awake && strcmp(caller->options.method, "GET") == 0) {
        respond(call, 200,
                json_pack("{sI si}", "member_id", (json_int_t)node->id, "level", LEASE_LEVEL), 1);
    } else if (is_awake && waited_ms >= timeout_ms) {
        respond(call, 503, NULL, 1);
    } else if (!store_reaches_leader(node)) {
        wakeup_set(wakeup, RETRY_MS, on_request);
    } else if (member->loses_answers && node != replicas.leader) {
        json_decref(ask_leader(caller));
        respond(call, 503, NULL, timeout_ms - waited_ms);
    } else {
        json_t *metadata = ask_leader(caller);

        respond(call, 200, metadata, 1 + random_below(member->is_slow ? SLOW_MS_MAX : 5));
    }
}

/* The path goes on with ID/served/ADDRESS. The request needs no leader. */
static void on_question(struct wakeup *wakeup)
{
    struct peers *call = (struct peers *)wakeup;
    const struct caller_options *options = &call->caller->options;
    struct node *partner =
        world_find_node(strtoll(options->path + strlen(PARTNERS_PATH), NULL, 10));
    struct ip address;

    if (partner != NULL && store_calls(running->node, partner) &&
        process_is_awake(&partner->lbtrafficd) &&
        ip_parse(strrchr(options->path, '/') + 1, &address)) {
        respond(call, 200, lbtrafficd_tell_served(partner, &address), 1);
    } else {
        respond(call, 503, NULL, options->timeout_ms);
    }
}

int caller_open(struct caller *caller, const struct caller_options *options, struct error *error)
{
    (void)error;
    *caller = (struct caller){.options = *options, .peers = allocate(sizeof *caller->peers)};
    caller->peers->caller = caller;
    return ERROR_NONE;
}

void caller_close(struct caller *caller)
{
    wakeup_cancel(&caller->peers->wakeup);
    json_decref(caller->peers->metadata);
    free(caller->peers);
    buffer_close(&caller->body);
}

void caller_send(struct caller *caller)
{
    assert(!caller->is_busy);
    caller->is_busy = true;
    caller->sent_us = clock_monotonic_us();
    caller->peers->is_unread = strcmp(caller->options.path, SESSION_LEASE_PATH) == 0;
    if (strncmp(caller->options.path, PARTNERS_PATH, strlen(PARTNERS_PATH)) == 0) {
        wakeup_set(&caller->peers->wakeup, 1, on_question);
    } else {
        wakeup_set(&caller->peers->wakeup, 1 + random_below(3), on_request);
    }
}
