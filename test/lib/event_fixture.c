#include "test/lib/event_fixture.h"

#include "api/requestor.h"
#include "base/clock.h"
#include "test/lib/cmocka_all.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define NEVER_MS (6000 * 1000)

/* -- The client ------------------------------------------------------------ */

static void take_text(struct ear *ear, const char *text, size_t size)
{
    unsigned number;

    assert_int_equal(text[size - 1], '\n');
    if (sscanf(text, "{\"number\":%u,", &number) == 1) {
        assert_int_equal(number, ear->n_heard);
    } else {
        assert_in_range(ear->n_heard, 0, HEARD_MAX - 1);
        ear->heard[ear->n_heard] = strndup(text, size);
    }
    ear->n_heard++;
}

/* Returns the size of the frame at DATA; 0: it is incomplete. */
static size_t take_frame(struct ear *ear, const char *data, size_t size)
{
    const unsigned char *bytes = (const unsigned char *)data;
    size_t head = size >= 2 && bytes[1] == 126 ? 4 : 2;
    size_t length;

    if (size < head) {
        return 0;
    }
    length = head == 2 ? bytes[1] : (size_t)bytes[2] << 8 | bytes[3];
    if (size < head + length) {
        return 0;
    }
    if (bytes[0] == 0x81) {
        take_text(ear, data + head, length);
    } else if (bytes[0] == 0x88) {
        ear->close_code = (unsigned)bytes[2] << 8 | bytes[3];
        snprintf(ear->reason, sizeof ear->reason, "%.*s", (int)length - 2, data + 4);
    }
    return head + length;
}

/* Takes what the server has sent by now. */
static void hear(struct ear *ear)
{
    char chunk[16384];
    ssize_t n = recv(ear->fd, chunk, sizeof chunk, MSG_DONTWAIT);
    const char *text;
    size_t used = 0;
    size_t size;

    if (n <= 0) {
        return;
    }
    buffer_append(&ear->input, chunk, (size_t)n);
    text = buffer_string(&ear->input);
    if (ear->status == 0 && strstr(text, "\r\n\r\n") != NULL) {
        ear->status = (unsigned)atoi(text + strlen("HTTP/1.1 "));
        used = (size_t)(strstr(text, "\r\n\r\n") + 4 - text);
    }
    while (ear->status == 101 &&
           (size = take_frame(ear, text + used, ear->input.size - used)) > 0) {
        used += size;
    }
    memmove(ear->input.data, text + used, ear->input.size - used);
    ear->input.size -= used;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    hear(poll->data);
}

void set_reading(struct ear *ear, bool reads)
{
    assert_int_equal(
        reads ? uv_poll_start(&ear->poll, UV_READABLE, on_readable) : uv_poll_stop(&ear->poll), 0);
}

static void hang_up(struct event_fixture *f, uint64_t id)
{
    struct ear *ear = &f->ears[id];

    if (ear->fd == 0) {
        return;
    }
    uv_close((uv_handle_t *)&ear->poll, NULL);
    close(ear->fd);
    uv_run(&f->cluster->loop, UV_RUN_NOWAIT);
    buffer_close(&ear->input);
    for (unsigned i = 0; i < HEARD_MAX; i++) {
        free(ear->heard[i]);
    }
    *ear = (struct ear){.fd = 0};
}

void connect_to(struct event_fixture *f, uint64_t id, const char *query, unsigned timeout_ms)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct ear *ear = &f->ears[id];

    hang_up(f, id);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", f->cluster->members[id].path);
    ear->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(ear->fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_true(dprintf(ear->fd,
                        "GET /1.0/events?%s HTTP/1.1\r\nHost: lbstate\r\nConnection: Upgrade\r\n"
                        "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                        "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                        "Lbstate-Timeout-Ms: %u\r\n\r\n",
                        query, timeout_ms) > 0);
    assert_int_equal(uv_poll_init(&f->cluster->loop, &ear->poll, ear->fd), 0);
    ear->poll.data = ear;
    set_reading(ear, true);
}

void await_value(struct event_fixture *f, const unsigned *value, unsigned wanted)
{
    const uint64_t deadline_us = clock_monotonic_us() + 120 * UINT64_C(1000000);

    while (*value == 0 || *value < wanted) {
        if (clock_monotonic_us() > deadline_us) {
            fail_msg("waited in vain for %u, and have %u", wanted, *value);
        }
        api_cluster_turn(f->cluster);
    }
    assert_int_equal(*value, wanted);
}

void listen_for(struct event_fixture *f, uint64_t id, const char *query, unsigned status)
{
    connect_to(f, id, query, 120000);
    await_value(f, &f->ears[id].status, status);
}

void listen_on(struct event_fixture *f, uint64_t id)
{
    listen_for(f, id, "all-projects=true&type=lifecycle", 101);
}

void listen_on_all(struct event_fixture *f)
{
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        listen_on(f, id);
    }
}

void await_heard(struct event_fixture *f, uint64_t id, unsigned n)
{
    await_value(f, &f->ears[id].n_heard, n);
    assert_int_equal(f->ears[id].close_code, 0);
}

void await_close(struct event_fixture *f, uint64_t id, unsigned code, const char *reason)
{
    await_value(f, &f->ears[id].close_code, code);
    assert_string_equal(f->ears[id].reason, reason);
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

/* -- The cluster ----------------------------------------------------------- */

void create_project(struct event_fixture *f, uint64_t id, const char *name)
{
    char body[64];

    snprintf(body, sizeof body, "{\"name\":\"%s\"}", name);
    api_cluster_call(f->cluster, id, "POST", "/1.0/projects", body, 201);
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

uint64_t published(struct event_fixture *f, uint64_t id)
{
    return f->cluster->members[id].api.events.published[EVENT_LIFECYCLE];
}

int event_fixture_set_up(void **state)
{
    struct event_socket_limits limits = EVENT_SOCKET_LIMITS_DEFAULT;
    struct event_fixture *f = calloc(1, sizeof *f);
    void *cluster;

    assert_non_null(f);
    assert_int_equal(api_cluster_set_up_spare(&cluster, 3), 0);
    f->cluster = cluster;
    limits.ping_interval_ms = NEVER_MS;
    limits.close_timeout_ms = NEVER_MS;
    limits.patience_ms = NEVER_MS;
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        struct api *api = &f->cluster->members[id].api;

        fake_cluster_open(&f->clusters[id], &f->cluster->loop, CLUSTER_SIZE);
        f->clusters[id].own_id = id;
        snprintf(f->clusters[id].own_name, sizeof f->clusters[id].own_name, "n%d", (int)id);
        api->cluster = &f->clusters[id];
        event_sockets_init(&api->event_sockets, &f->cluster->loop, &api->events, &limits);
    }
    create_project(f, 1, "first"); /* A cluster never has revision 0. */
    *state = f;
    return 0;
}

void increment(void *data)
{
    ++*(unsigned *)data;
}

int event_fixture_tear_down(void **state)
{
    struct event_fixture *f = *state;
    void *cluster = f->cluster;
    unsigned n_stopped = 0;

    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        hang_up(f, id);
        event_sockets_stop(&f->cluster->members[id].api.event_sockets, increment, &n_stopped);
    }
    await_value(f, &n_stopped, CLUSTER_SIZE);
    for (uint64_t id = 1; id <= CLUSTER_SIZE; id++) {
        f->cluster->members[id].api.cluster = NULL;
        fake_cluster_close(&f->clusters[id]);
    }
    assert_int_equal(api_cluster_tear_down(&cluster), 0);
    free(f);
    return 0;
}
