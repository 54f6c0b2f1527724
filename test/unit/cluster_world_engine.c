/* The engine. */
#include "test/unit/cluster_world_parts.h"

#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct raft_request *asked[WORLD_REQUESTS_MAX];
static size_t n_asked;
static void (*on_leader)(uint64_t leader_id, void *data);
static void *on_leader_data;
/* Its callback comes when no request is under way. */
static void (*on_closed)(void *data);
static void *on_closed_data;

void world_engine_begin(void)
{
    n_asked = 0;
    world->progress.last_index = 100;
}

void world_engine_tell_leader(uint64_t leader_id)
{
    on_leader(leader_id, on_leader_data);
}

struct raft_server *world_find_server(uint64_t id)
{
    for (size_t i = 0; i < world->n_servers; i++) {
        if (world->servers[i].id == id) {
            return &world->servers[i];
        }
    }
    return NULL;
}

int raft_open(const struct raft_options *options, struct raft **ret_raft, struct error *error)
{
    (void)error;
    on_leader = options->on_leader;
    on_leader_data = options->data;
    *ret_raft = (struct raft *)world;
    return ERROR_NONE;
}

void raft_close(struct raft *raft, void (*closed)(void *data), void *data)
{
    assert_ptr_equal(raft, world);
    on_closed = closed;
    on_closed_data = data;
}

void raft_request_init(struct raft_request *request)
{
    memset(request, 0, sizeof *request);
}

bool raft_leader_now(const struct raft *raft, uint64_t *ret_leader_id)
{
    (void)raft;
    *ret_leader_id = 0;
    return false;
}

bool raft_engine_hangs(const struct raft *raft)
{
    assert_ptr_equal(raft, world);
    return world->engine_hangs;
}

uint64_t raft_term_now(const struct raft *raft)
{
    assert_ptr_equal(raft, world);
    return world->term;
}

bool raft_term_is_current(const struct raft *raft)
{
    assert_ptr_equal(raft, world);
    return true;
}

static void take_sample(struct engine_progress *sample)
{
    sample->n_samples++;
    sample->n_servers = 0;
    for (size_t i = 0; i < world->n_servers; i++) {
        uint64_t id = world->servers[i].id;
        struct world_peer *peer = &world->peers[id];
        bool responds = id == 1 || (!peer->is_mute && peer->answer != ANSWER_NONE &&
                                    peer->answer != ANSWER_REFUSED);

        if (world->servers[i].role == RAFT_SPARE) {
            continue;
        }
        if (responds && !peer->is_frozen &&
            peer->stored_index + peer->n_lacking < sample->last_index) {
            peer->stored_index = sample->last_index - peer->n_lacking;
        }
        sample->servers[sample->n_servers++] = (struct engine_server_progress){
            .id = id, .stored_index = peer->stored_index, .responds = responds};
    }
}

bool raft_get_progress(const struct raft *raft, struct engine_progress *ret_progress)
{
    assert_ptr_equal(raft, world);
    if (!world->engine_hangs) {
        take_sample(&world->progress);
    }
    *ret_progress = world->progress;
    return world->leader_id == 1;
}

uint64_t raft_request_probe(struct raft *raft)
{
    assert_ptr_equal(raft, world);
    world->progress.probe_index = ++world->progress.last_index;
    return ++world->progress.n_probes;
}

void raft_suspect(struct raft *raft)
{
    assert_ptr_equal(raft, world);
}

void raft_submit(struct raft *raft, struct raft_request *request)
{
    assert_ptr_equal(raft, world);
    assert_true(n_asked < WORLD_REQUESTS_MAX);
    asked[n_asked++] = request;
}

static void note_order(const struct raft_request *order)
{
    size_t used = strlen(world->orders);
    char *out = world->orders + used;
    size_t size = sizeof world->orders - used;
    const char *space = used == 0 ? "" : " ";
    unsigned id = (unsigned)order->id;

    assert_true(size > 16);
    switch (order->kind) {
    case RAFT_ADD:
        snprintf(out, size, "%s+n%u", space, id);
        break;
    case RAFT_REMOVE:
        snprintf(out, size, "%s-n%u", space, id);
        break;
    case RAFT_TRANSFER:
        snprintf(out, size, "%sn%u leads", space, id);
        break;
    default:
        snprintf(out, size, "%sn%u=%c", space, id, "VBS"[order->role]);
        break;
    }
}

static void carry_out(const struct raft_request *order)
{
    struct raft_server *server = world_find_server(order->id);

    if (order->kind == RAFT_ADD) {
        world->servers[world->n_servers++] =
            (struct raft_server){.id = order->id, .role = RAFT_SPARE};
    } else if (order->kind == RAFT_REMOVE) {
        *server = world->servers[--world->n_servers];
    } else if (order->kind == RAFT_ASSIGN) {
        server->role = order->role;
    }
}

static void answer_question(struct raft_request *request)
{
    request->leader_id = world->leader_id;
    if (on_closed != NULL) {
        error_set(&request->error, ERROR_CANCELED, "closing");
    } else if (request->kind == RAFT_SERVERS && world->leader_id != 1) {
        error_set(&request->error, ERROR_NOT_LEADER, "This node doesn't lead");
    } else if (request->kind != RAFT_ASK_LEADER) {
        request->servers = malloc(sizeof world->servers);
        memcpy(request->servers, world->servers, sizeof world->servers);
        request->n_servers = world->n_servers;
    }
}

bool world_engine_answer(void)
{
    struct raft_request *request;
    bool is_order;

    if (world->order != NULL && world->order->deadline_us <= world->now_us) {
        world_end_order(world, ERROR_TIMEOUT);
        return true;
    }
    if (n_asked == 0) {
        return false;
    }
    request = asked[0];
    memmove(asked, asked + 1, --n_asked * sizeof *asked);
    is_order = request->kind != RAFT_ASK_LEADER && request->kind != RAFT_SERVERS &&
               request->kind != RAFT_KNOWN_SERVERS;
    if (!is_order) {
        answer_question(request);
        request->done(request);
        return true;
    }
    note_order(request);
    assert_null(world->order);
    world->order = request;
    if (!world->hold_orders) {
        world_end_order(world, ERROR_NONE);
    }
    return true;
}

void world_end_order(struct world *w, int code)
{
    struct raft_request *order = w->order;
    bool transfers = order->kind == RAFT_TRANSFER && code == ERROR_NONE;
    uint64_t id = order->id;

    w->order = NULL;
    if (code == ERROR_NONE) {
        carry_out(order);
    } else {
        error_set(&order->error, (enum error_code)code, "it failed");
    }
    order->done(order);
    if (transfers) {
        world_set_leader(w, id);
    }
}

bool world_engine_close(void)
{
    void (*closed)(void *data) = on_closed;

    if (closed != NULL && world->order != NULL) {
        world_end_order(world, ERROR_CANCELED);
        return true;
    }
    on_closed = NULL;
    if (closed != NULL) {
        closed(on_closed_data);
    }
    return closed != NULL;
}
