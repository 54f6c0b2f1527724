/* Makes a standalone server the first member of a new cluster. */
#include "base/clock.h"
#include "cluster/cluster_internal.h"
#include "cluster/names.h"
#include "cluster/own_key.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Steps: make the member's key; store its record; read that back, which makes the member directory;
 * watch Raft until this node leads. */
struct enable {
    struct task_state base;
    enum { ENABLE_BEGIN, ENABLE_STORED, ENABLE_READ } step;
    char address[MEMBER_ADDRESS_MAX + 1];
    char pin[PIN_TEXT_SIZE];
    char fingerprint[PIN_TEXT_SIZE];
    struct own_key key;
    struct cluster_member member;
    struct store_member_request request;
};

static void on_stored(struct store_request *done)
{
    struct enable *e = done->data;
    struct cluster *c = e->base.task->cluster;
    struct error error = done->error;

    arena_close(&done->arena);
    e->base.busy = false;
    if (error.code != ERROR_NONE) {
        tunnel_unlisten(c->options.tunnel);
        task_end(&e->base, &error);
        return;
    }
    e->step = ENABLE_STORED;
    refresh_start(c);
    tasks_advance_soon(c);
}

static int check(struct cluster *c, struct enable *e, struct error *error)
{
    const struct cluster_task *task = e->base.task;
    int rv;

    if (cluster_enabled(c)) {
        return error_set(error, ERROR_CONFLICT,
                         "This server is already clustered, as member \"%s\"", c->name);
    }
    rv = member_name_check(task->name, error);
    if (rv == ERROR_NONE) {
        rv = member_address_complete(task->address, e->address, error);
    }
    return rv;
}

static int listen_reachably(struct cluster *c, const char *address, struct error *error)
{
    char numeric[MEMBER_ADDRESS_MAX + 1] = "";
    int rv = cluster_listen(c, address, numeric, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    rv = member_address_check_resolved(address, numeric, error);
    if (rv != ERROR_NONE) {
        tunnel_unlisten(c->options.tunnel);
    }
    return rv;
}

static int begin(struct cluster *c, struct enable *e, struct error *error)
{
    uint8_t pin[PIN_SIZE];
    int rv = pin_make(e->fingerprint, error);

    if (rv == ERROR_NONE) {
        rv = listen_reachably(c, e->address, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    certificate_pin(c->options.certificate, pin);
    pin_format(pin, e->pin);
    e->member = (struct cluster_member){
        .name = e->base.task->name,
        .address = e->address,
        .raft_address = c->options.raft_address,
        .description = "",
        .failure_domain = "default",
        .state = "",
        .key_pin = e->pin,
        .next_key_pin = "",
    };
    store_request_init(&e->request.base);
    e->request.base.data = e;
    e->request.base.kind = STORE_WRITE;
    e->request.base.name = "cluster_enable";
    e->request.base.run = store_member_enable;
    e->request.base.done = on_stored;
    e->request.base.deadline_us = e->base.task->deadline_us;
    e->request.member = &e->member;
    e->request.fingerprint = e->fingerprint;
    e->base.busy = true;
    store_submit(c->options.store, &e->request.base);
    return ERROR_NONE;
}

static bool directory_has_own(struct cluster *c)
{
    const struct directory *directory = directory_get(c->options.directory);
    bool has = directory_by_id(directory, c->options.own_id) != NULL;

    directory_free((struct directory *)directory);
    return has;
}

static void advance(struct task_state *state)
{
    struct enable *e = (struct enable *)state;
    struct cluster *c = state->task->cluster;
    struct leadership_view view;
    struct error error = ERROR_INIT;

    switch (e->step) {
    case ENABLE_BEGIN:
        if (check(c, e, &error) != ERROR_NONE || (own_key_make(&e->key, state, state->task->name) &&
                                                  begin(c, e, &error) != ERROR_NONE)) {
            task_end(state, &error);
        }
        break;
    case ENABLE_STORED:
        if (!directory_has_own(c)) {
            refresh_start(c);
        } else if (cluster_take_part(c, &error) != ERROR_NONE) {
            task_end(state, &error);
        } else {
            e->step = ENABLE_READ;
        }
        break;
    case ENABLE_READ:
        leadership_get(c->leadership, &view);
        if (view.place != LEADERSHIP_NOWHERE) {
            task_end(state, NULL);
        }
        break;
    }
}

static void clean_up(struct task_state *state)
{
    own_key_close(&((struct enable *)state)->key);
}

void cluster_enable(struct cluster *c, struct cluster_task *task)
{
    struct task_state *state = task_begin(c, task, sizeof(struct enable), advance);

    if (state != NULL) {
        state->clean_up = clean_up;
    }
}
