/* Changes this member's own address and key. Only the leader changes records, so this member sends
 * it a request. The key of the connection proves the member's identity. */
#include "base/clock.h"
#include "base/json_writer.h"
#include "base/log.h"
#include "cluster/cluster_internal.h"
#include "cluster/names.h"
#include "cluster/own_key.h"
#include "tunnel/certificate.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TARGET "/internal/cluster/member"

/* A member that moves waits this long for a leader. Then it moves without one. */
#define LEADER_TIMEOUT_US (5 * UINT64_C(1000000))

/* -- The request to the leader ----------------------------------------------- */

struct own_change {
    struct task_state base;
    int step;
    char address[MEMBER_ADDRESS_MAX + 1];     /* For a move: the new address. */
    char old_address[MEMBER_ADDRESS_MAX + 1]; /* For a move. */
    struct own_key key;                       /* For a rotation. */
    uint64_t write_number; /* For a move without a leader: see directory_writer.h. */
    struct buffer body;
    struct peer_request request;
    struct leadership_waiter waiter;
    void (*answered)(struct own_change *change);
    /* Called if no leader is found in time. Makes the change without one. False: that failed. NULL:
     * the change needs a leader. */
    bool (*without_leader)(struct own_change *change);
    uint64_t leader_deadline_us; /* Deadline for finding a leader; 0: the task's deadline. */
};

static void clean_up(struct task_state *state)
{
    struct own_change *change = (struct own_change *)state;

    own_key_close(&change->key);
    buffer_close(&change->body);
}

static void ask_leader(struct own_change *change);

static void on_answer(struct peer_request *request)
{
    struct own_change *change = request->data;
    struct cluster *c = change->base.task->cluster;
    struct error error = request->error;
    bool retry = error.code != ERROR_NONE || request->status == 421;

    change->base.task->has_begun |= request->sent && request->error.code != ERROR_NONE;
    task_read_answer(request, &error);
    arena_close(&request->arena);
    change->base.busy = false;
    if (error.code == ERROR_NONE) {
        change->answered(change);
        tasks_advance_soon(c);
    } else if (retry && !c->closing && change->base.task->deadline_us > clock_monotonic_us()) {
        ask_leader(change); /* Making the same change twice does no harm. */
    } else {
        task_end(&change->base, &error);
    }
}

static void on_leader(struct leadership_waiter *waiter)
{
    struct own_change *change = waiter->data;
    struct cluster *c = change->base.task->cluster;
    static const struct peer_header headers[] = {{"Content-Type", "application/json"}};
    struct leadership_view view;

    change->base.busy = false;
    if (waiter->error.code != ERROR_NONE) {
        if (waiter->error.code == ERROR_UNAVAILABLE && change->without_leader != NULL &&
            change->without_leader(change)) {
            tasks_advance_soon(c);
        } else {
            task_end(&change->base, &waiter->error);
        }
        return;
    }
    leadership_get(c->leadership, &view);
    waiter->epoch = view.epoch;
    peer_request_init(&change->request);
    change->request.data = change;
    /* If this member leads, it sends the request to its own server. */
    change->request.member_id = view.member_id;
    change->request.method = "PATCH";
    change->request.target = TARGET;
    change->request.headers = headers;
    change->request.n_headers = 1;
    change->request.body = change->body.data;
    change->request.body_size = change->body.size;
    change->request.deadline_us = change->base.task->deadline_us;
    change->request.done = on_answer;
    change->base.busy = true;
    peers_submit(c->peers, &change->request);
}

static void ask_leader(struct own_change *change)
{
    uint64_t deadline_us = change->base.task->deadline_us;

    change->waiter.data = change;
    change->waiter.deadline_us =
        change->leader_deadline_us != 0 && change->leader_deadline_us < deadline_us
            ? change->leader_deadline_us
            : deadline_us;
    change->waiter.done = on_leader;
    change->base.busy = true;
    leadership_await(change->base.task->cluster->leadership, &change->waiter);
}

/* Makes the request's body {KEY: VALUE, KEY2: VALUE2}. KEY2 may be NULL. */
static int set_body(struct own_change *change, const char *key, const char *value, const char *key2,
                    const char *value2, struct error *error)
{
    struct json_writer w;

    buffer_close(&change->body);
    json_writer_init(&w, &change->body, false);
    json_write_object_begin(&w);
    json_write_member(&w, key, value);
    if (key2 != NULL) {
        json_write_member(&w, key2, value2);
    }
    json_write_object_end(&w);
    return buffer_string(&change->body) == NULL ? error_no_memory(error) : ERROR_NONE;
}

static bool check_enabled(struct task_state *state)
{
    struct error error;

    if (cluster_enabled(state->task->cluster)) {
        return true;
    }
    error_set(&error, ERROR_INVALID, "Server is not clustered");
    task_end(state, &error);
    return false;
}

/* -- Change of address -------------------------------------------------------- */

enum { MOVE_BEGIN, MOVE_SAVING, MOVE_DONE };

static void on_moved(struct own_change *change)
{
    change->step = MOVE_DONE;
}

/* Stores the new address without a leader. If all members move at once, there is no leader until
 * they have found each other. */
static bool move_without_leader(struct own_change *change)
{
    struct cluster *c = change->base.task->cluster;
    struct error error;

    if (directory_writer_move(c, c->options.own_id, change->address, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "cluster", "Failed saving the new address",
                  LOG_TEXT("address", change->address), LOG_TEXT("reason", error.message));
        return false;
    }
    change->write_number = directory_writer_pending(c);
    change->step = MOVE_SAVING;
    return true;
}

static void end_move_if_saved(struct own_change *change)
{
    struct error error;

    if (!directory_writer_has_ended(change->base.task->cluster, change->write_number, &error)) {
        return;
    }
    if (error.code == ERROR_NONE) {
        log_event(LOG_LEVEL_INFO, "cluster",
                  "The address of this member has changed while no member leads",
                  LOG_TEXT("address", change->address));
        change->step = MOVE_DONE;
    }
    task_end(&change->base, &error);
}

/* The clean_up function of a move. If the move failed, listens on the old address again. */
static void undo_move(struct task_state *state)
{
    struct own_change *change = (struct own_change *)state;
    struct cluster *c = state->task->cluster;
    struct error error;

    if (change->old_address[0] != '\0' && change->step != MOVE_DONE &&
        cluster_listen(c, change->old_address, NULL, &error) != ERROR_NONE) {
        log_event(LOG_LEVEL_ERROR, "cluster", "Failed listening on the old address again",
                  LOG_TEXT("address", change->old_address), LOG_TEXT("reason", error.message));
    }
    clean_up(state);
}

static int begin_move(struct own_change *change, struct error *error)
{
    struct cluster *c = change->base.task->cluster;
    char old_address[MEMBER_ADDRESS_MAX + 1];
    char numeric[MEMBER_ADDRESS_MAX + 1] = "";
    int rv = member_address_complete(change->base.task->address, change->address, error);

    if (rv == ERROR_NONE) {
        rv = set_body(change, "address", change->address, NULL, NULL, error);
    }
    if (rv == ERROR_NONE) {
        tunnel_get_address(c->options.tunnel, old_address);
        rv = cluster_listen(c, change->address, numeric, error);
    }
    if (rv == ERROR_NONE) {
        memcpy(change->old_address, old_address, sizeof old_address);
        rv = member_address_check_resolved(change->address, numeric, error);
    }
    return rv;
}

static void advance_move(struct task_state *state)
{
    struct own_change *change = (struct own_change *)state;
    struct error error;

    if (!check_enabled(state)) {
        return;
    }
    if (change->step == MOVE_DONE) {
        task_end(state, NULL);
    } else if (change->step == MOVE_SAVING) {
        end_move_if_saved(change);
    } else if (begin_move(change, &error) != ERROR_NONE) {
        task_end(state, &error);
    } else {
        change->answered = on_moved;
        change->without_leader = move_without_leader;
        change->leader_deadline_us = clock_monotonic_us() + LEADER_TIMEOUT_US;
        ask_leader(change);
    }
}

void cluster_move(struct cluster *c, struct cluster_task *task)
{
    struct task_state *state = task_begin(c, task, sizeof(struct own_change), advance_move);

    if (state != NULL) {
        state->clean_up = undo_move;
    }
}

/* -- Change of key ------------------------------------------------------------- */

/* Steps: make the new key known to all members; use it; remove the old key from the record. An
 * interrupted rotation is settled: the last two steps run with the key in use. */
enum { ROTATE_BEGIN, ROTATE_SETTLE, ROTATE_KNOWN, ROTATE_SAVED, ROTATE_DONE };

static void on_rotated(struct own_change *change)
{
    change->step = change->step == ROTATE_BEGIN ? ROTATE_KNOWN : ROTATE_DONE;
}

static int begin_rotation(struct own_change *change, struct error *error)
{
    uint8_t pin[PIN_SIZE];
    char text[PIN_TEXT_SIZE];
    char current[PIN_TEXT_SIZE];
    int rv = certificate_new(change->base.task->cluster->name, &change->key.certificate, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    certificate_pin(change->key.certificate, pin);
    pin_format(pin, text);
    /* After an interrupted rotation the record may have the key in use only as its next key. */
    cluster_own_pin(change->base.task->cluster, pin);
    pin_format(pin, current);
    return set_body(change, "next_key_pin", text, "key_pin", current, error);
}

static int drop_old_key(struct own_change *change, struct error *error)
{
    uint8_t pin[PIN_SIZE];
    char text[PIN_TEXT_SIZE];

    certificate_pin(change->key.certificate, pin);
    pin_format(pin, text);
    return set_body(change, "key_pin", text, "next_key_pin", "", error);
}

static void advance_rotation(struct task_state *state)
{
    struct cluster *c = state->task->cluster;
    struct own_change *change = (struct own_change *)state;
    struct error error;

    if (!check_enabled(state)) {
        return;
    }
    /* A second rotation waits. Its key would replace the one that the first is saving. */
    if (!own_key_claim(&change->key, state)) {
        return;
    }
    change->answered = on_rotated;
    switch (change->step) {
    case ROTATE_BEGIN:
        if (begin_rotation(change, &error) != ERROR_NONE) {
            task_end(state, &error);
        } else {
            ask_leader(change);
        }
        break;
    case ROTATE_SETTLE:
        /* Saves the key in use, because a failed save may have left another one in the file. */
        change->key.certificate = certificate_ref(c->options.certificate);
        change->step = ROTATE_SAVED;
        own_key_save(&change->key);
        break;
    case ROTATE_KNOWN:
        change->step = ROTATE_SAVED;
        own_key_save(&change->key);
        break;
    case ROTATE_SAVED:
        if (drop_old_key(change, &error) != ERROR_NONE) {
            task_end(state, &error);
        } else {
            ask_leader(change);
        }
        break;
    default:
        task_end(state, NULL);
        break;
    }
}

void cluster_rotate_key(struct cluster *c, struct cluster_task *task)
{
    struct task_state *state = task_begin(c, task, sizeof(struct own_change), advance_rotation);

    if (state != NULL) {
        state->clean_up = clean_up;
    }
}

void cluster_settle_key(struct cluster *c, struct cluster_task *task)
{
    struct own_change *change = task_begin(c, task, sizeof *change, advance_rotation);

    if (change != NULL) {
        change->base.clean_up = clean_up;
        change->step = ROTATE_SETTLE;
    }
}
