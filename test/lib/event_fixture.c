#include "test/lib/event_fixture.h"

#include "api/requestor.h"
#include "base/clock.h"
#include "test/lib/cmocka_all.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Longer than any test takes. */
#define NEVER_MS (6000 * 1000)

static void on_event(struct events_subscriber *listener, const struct event *event,
                     const char *text, size_t size)
{
    struct ear *ear = (struct ear *)(void *)listener;

    assert_int_equal(event->type, EVENT_LIFECYCLE);
    assert_true(ear->n_heard < HEARD_MAX);
    assert_int_equal(text[size - 1], '\n');
    ear->heard[ear->n_heard] = strndup(text, size);
    assert_non_null(ear->heard[ear->n_heard++]);
}

/* The sockets would be closed, and their clients connect again. */
static void on_missed(void *data, const char *reason)
{
    struct ear *ear = data;

    assert_true(strlen(reason) <= 123);
    ear->n_missed++;
    ear->n_listeners = 0;
    snprintf(ear->missed, sizeof ear->missed, "%s", reason);
}

static void on_let_in(struct event_follower_waiter *waiter)
{
    struct ear *ear = waiter->data;

    ear->answered = true;
    ear->n_listeners = waiter->error.code == ERROR_NONE;
}

void begin_to_listen(struct event_fixture *f, uint64_t id, unsigned timeout_ms)
{
    struct ear *ear = &f->ears[id];

    ear->answered = false;
    ear->waiter = (struct event_follower_waiter){.data = ear,
                                                 .deadline_us = clock_monotonic_us() +
                                                                timeout_ms * UINT64_C(1000),
                                                 .done = on_let_in};
    event_follower_await(&ear->relay, &ear->waiter);
}

void end_waiting(struct event_fixture *f, uint64_t id)
{
    while (!f->ears[id].answered) {
        api_cluster_turn(f->cluster);
    }
}

void listen_on(struct event_fixture *f, uint64_t id)
{
    begin_to_listen(f, id, 120000);
    end_waiting(f, id);
    assert_int_equal(f->ears[id].waiter.error.code, ERROR_NONE);
}

/* Turns the loop once, for two minutes at most: members go on asking, so the loop never rests. */
static void turn_until(struct event_fixture *f, uint64_t deadline_us)
{
    if (clock_monotonic_us() > deadline_us) {
        fail_msg("what should be told isn't");
    }
    api_cluster_turn(f->cluster);
}

static uint64_t in_two_minutes(void)
{
    return clock_monotonic_us() + 120 * UINT64_C(1000000);
}

void await_heard(struct event_fixture *f, uint64_t id, unsigned n)
{
    const uint64_t deadline_us = in_two_minutes();

    while (f->ears[id].n_heard < n) {
        turn_until(f, deadline_us);
    }
    assert_int_equal(f->ears[id].n_heard, n);
}

void await_missed(struct event_fixture *f, uint64_t id, const char *reason)
{
    const uint64_t deadline_us = in_two_minutes();

    while (f->ears[id].n_missed == 0) {
        turn_until(f, deadline_us);
    }
    assert_string_equal(f->ears[id].missed, reason);
}

void expect_event(struct event_fixture *f, uint64_t id, unsigned i, const char *path,
                  const char *user, const char *location)
{
    json_t *event = json_loads(f->ears[id].heard[i], 0, NULL);
    const char *source;
    const char *username;
    const char *protocol;
    const char *found;

    assert_non_null(event);
    assert_int_equal(json_unpack(event, "{s:s, s:{s:s, s:{s:s, s:s}}}", "location", &found,
                                 "metadata", "source", &source, "requestor", "username", &username,
                                 "protocol", &protocol),
                     0);
    assert_string_equal(source, path);
    assert_string_equal(username, user);
    assert_string_equal(location, found);
    assert_string_equal(protocol, user[0] == 'n' ? "cluster" : "unix");
    json_decref(event);
}

void create_project(struct event_fixture *f, uint64_t id, const char *name)
{
    char body[64];

    snprintf(body, sizeof body, "{\"name\":\"%s\"}", name);
    api_cluster_call(f->cluster, id, "POST", "/1.0/projects", body, 201);
}

int event_fixture_set_up(void **state)
{
    const struct event_socket_limits limits = EVENT_SOCKET_LIMITS_DEFAULT;
    struct event_fixture *f = calloc(1, sizeof *f);
    void *cluster;

    assert_non_null(f);
    assert_int_equal(api_cluster_set_up(&cluster), 0);
    f->cluster = cluster;
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        struct api *api = &f->cluster->members[id].api;
        struct ear *ear = &f->ears[id];
        const struct event_follower_options options = {.api = api,
                                                       .n_subscribers = &ear->n_listeners,
                                                       .patience_ms = NEVER_MS,
                                                       .missed = on_missed,
                                                       .data = ear};

        fake_cluster_open(&f->clusters[id], &f->cluster->loop, CLUSTER_SIZE);
        f->clusters[id].own_id = id;
        snprintf(f->clusters[id].own_name, sizeof f->clusters[id].own_name, "n%d", (int)id);
        api->cluster = &f->clusters[id];
        event_sockets_init(&api->event_sockets, &f->cluster->loop, &api->events, &limits);
        ear->listener = (struct events_subscriber){.types = EVENT_TYPES_ALL, .deliver = on_event};
        events_add(&api->events, &ear->listener);
        event_follower_open(&ear->relay, &options);
    }
    *state = f;
    return 0;
}

void set_flag(void *data)
{
    *(bool *)data = true;
}

void await_flag(struct event_fixture *f, const bool *flag)
{
    while (!*flag) {
        api_cluster_turn(f->cluster);
    }
}

int event_fixture_tear_down(void **state)
{
    struct event_fixture *f = *state;
    void *cluster = f->cluster;

    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        event_follower_close(&f->ears[id].relay, set_flag, &f->ears[id].closed);
        await_flag(f, &f->ears[id].closed);
    }
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        struct event_sockets *sockets = &f->cluster->members[id].api.event_sockets;

        while (!queue_empty(&sockets->feed.pending)) {
            api_cluster_turn(f->cluster);
        }
        event_sockets_stop(sockets, set_flag, &f->stopped[id]);
        await_flag(f, &f->stopped[id]);
        f->cluster->members[id].api.cluster = NULL;
        fake_cluster_close(&f->clusters[id]);
        for (unsigned i = 0; i < f->ears[id].n_heard; i++) {
            free(f->ears[id].heard[i]);
        }
    }
    assert_int_equal(api_cluster_tear_down(&cluster), 0);
    free(f);
    return 0;
}

const char *own_user(void)
{
    static char name[USER_NAME_SIZE];

    while (user_is_pending(getuid())) {
        usleep(1000);
    }
    user_name(getuid(), name);
    return name;
}
