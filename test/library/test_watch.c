/* The watch of liblbstate. Its events are written as lines, and compared with what is expected. */
#include "base/buffer.h"
#include "base/clock.h"
#include "client/collector.h"
#include "lbstate/transaction.h"
#include "test/integration/world.h"
#include "test/lib/allocation.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/fake_daemon.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_MS     60000
#define ALLOCATIONS_MAX 20000
#define TEXT_SIZE       400

#define HEAD(HISTORY)        "HTTP/1.1 200 OK\r\nLbstate-History: " HISTORY "\r\nConnection: close\r\n\r\n"
#define MARK(REVISION, TYPE) "{\"revision\":" #REVISION ",\"type\":\"" TYPE "\"}\n"
#define CREATE(REVISION, NAME)                                                                     \
    "{\"revision\":" #REVISION ",\"type\":\"create\",\"kind\":\"project\",\"project\":\"" NAME     \
    "\",\"network\":\"\",\"name\":\"" NAME "\",\"record\":{\"name\":\"" NAME "\"}}\n"

static struct lbstate_problem problem;

/* Appends "all 5 +a ~b -c;", or the same without "all". */
static void describe(const struct lbstate_watch_event *event, int64_t revision, char *text)
{
    size_t size = strlen(text);

    size += (size_t)snprintf(text + size, TEXT_SIZE - size, "%s%" PRId64,
                             event->type == LBSTATE_WATCH_ALL ? "all " : "", revision);
    for (size_t i = 0; i < event->n_changes; i++) {
        const struct lbstate_change *change = event->changes[i];

        assert_true(size < TEXT_SIZE);
        assert_int_equal(change->record.any == NULL, change->type == LBSTATE_CHANGE_DELETE);
        size += (size_t)snprintf(text + size, TEXT_SIZE - size, " %c%s", " +~-"[change->type],
                                 change -> name);
    }
    assert_true(size < TEXT_SIZE);
    snprintf(text + size, TEXT_SIZE - size, ";");
}

/* -- Lines alone ----------------------------------------------------------- */

/* Passes SIZE bytes of a stream, in pieces of STEP bytes. Returns the error. */
static int feed(struct collector *collector, const char *stream, size_t size, size_t step,
                char *text)
{
    struct lbstate_watch_event event;
    int rv = LBSTATE_OK;

    strcpy(collector->stream_history, "h");
    for (size_t i = 0; i < size && rv == LBSTATE_OK; i += step) {
        buffer_append(&collector->input, stream + i, size - i < step ? size - i : step);
        while ((rv = collector_next(collector, &event, &problem.error)) == LBSTATE_OK &&
               event.type != 0) {
            if (event.type != LBSTATE_WATCH_PROGRESS) {
                describe(&event, collector->revision, text);
            }
        }
    }
    return rv;
}

static void assert_stream(int64_t since, const char *stream, int code, const char *expected)
{
    for (size_t step = 1; step <= 10000; step *= 100) {
        struct collector collector = {.revision = since, .needs_all = since == 0, .size_max = 300};
        char text[TEXT_SIZE] = "";

        assert_int_equal(collector_begin(&collector), since);
        assert_int_equal(feed(&collector, stream, strlen(stream), step, text), code);
        assert_string_equal(text, expected);
        collector_close(&collector);
    }
}

static void only_whole_revisions_are_delivered(void **state)
{
    (void)state;
    assert_stream(4, CREATE(5, "a") CREATE(5, "b"), LBSTATE_OK, "");
    assert_stream(4, CREATE(5, "a") MARK(4, "progress") CREATE(5, "b") MARK(5, "progress"),
                  LBSTATE_OK, "5 +a +b;");
    /* A burst may be larger than the limit, but a revision may not. */
    assert_stream(4, CREATE(5, "a") CREATE(6, "b") CREATE(7, "c") CREATE(9, "d") CREATE(10, "e"),
                  LBSTATE_OK, "5 +a;6 +b;7 +c;9 +d;");
    assert_stream(4, CREATE(5, "a") CREATE(5, "b") CREATE(5, "c") MARK(5, "progress"),
                  LBSTATE_TOO_LARGE, "");
    assert_stream(0, MARK(7, "progress"), LBSTATE_OK, "all 7;");
    assert_stream(0, CREATE(0, "a") MARK(0, "progress"), LBSTATE_OK, "all 0 +a;");
    assert_stream(0, CREATE(3, "a") CREATE(3, "b") CREATE(4, "c"), LBSTATE_OK, "all 3 +a +b;");
    assert_stream(4, CREATE(5, "a") MARK(6, "reset") CREATE(8, "b") MARK(8, "progress"), LBSTATE_OK,
                  "5 +a;all 8 +b;");
    assert_stream(0, CREATE(5, "a") MARK(6, "reset") MARK(6, "progress"), LBSTATE_OK, "all 6;");
}

static void newer_lines_are_skipped_and_wrong_ones_refused(void **state)
{
    (void)state;
    assert_stream(4,
                  CREATE(5, "a") MARK(9, "hint") /* Neither of these ends the revision 5. */
                  "{\"revision\":5,\"type\":\"create\",\"kind\":\"lease\",\"record\":1}\n" CREATE(
                      5, "b") MARK(5, "progress"),
                  LBSTATE_OK, "5 +a +b;");
    assert_stream(5, CREATE(5, "a"), LBSTATE_PROTOCOL, "");
    assert_stream(4, CREATE(6, "a") CREATE(5, "b"), LBSTATE_PROTOCOL, "");
    assert_stream(4, "{\"type\":\"progress\"}\n", LBSTATE_PROTOCOL, "");
    assert_stream(4, "{\"revision\":5,\"type\":\"create\",\"kind\":\"project\"}\n",
                  LBSTATE_PROTOCOL, "");
    assert_stream(4, "<html>\n", LBSTATE_PROTOCOL, "");
}

static void a_stream_may_end_at_any_byte(void **state)
{
#define AFTER_6 CREATE(7, "e") CREATE(7, "f") MARK(7, "progress")
#define AFTER_5 CREATE(6, "c") CREATE(6, "d") AFTER_6
    static const char *const streams[] = {
        [0] = CREATE(5, "a") CREATE(5, "b") MARK(5, "progress") AFTER_5,
        [5] = AFTER_5,
        [6] = AFTER_6,
    };

    (void)state;
    for (size_t cut = 0; cut < strlen(streams[0]); cut++) {
        struct collector collector = {.needs_all = true, .size_max = 300};
        char text[TEXT_SIZE] = "";
        const char *rest;

        collector_begin(&collector);
        assert_int_equal(feed(&collector, streams[0], cut, 100, text), LBSTATE_OK);
        rest = streams[collector_begin(&collector)];
        assert_int_equal(feed(&collector, rest, strlen(rest), 100, text), LBSTATE_OK);
        assert_string_equal(text, "all 5 +a +b;6 +c +d;7 +e +f;");
        collector_close(&collector);
    }
}

/* -- With daemons ---------------------------------------------------------- */

static struct lbstate_watch *open_watch(const char *socket, struct lbstate_watch_options options)
{
    struct lbstate_client *client;
    struct lbstate_watch *watch;

    assert_int_equal(lbstate_open(socket, NULL, &client, &problem.error), LBSTATE_OK);
    assert_int_equal(lbstate_watch_open(client, &options, &watch, &problem), LBSTATE_OK);
    lbstate_close(client);
    return watch;
}

/* Waits, through the descriptor, for an event of TYPE. No other event with records may come. */
static const struct lbstate_watch_event *await(struct lbstate_watch *watch,
                                               enum lbstate_watch_event_type type)
{
    uint64_t deadline_us = clock_monotonic_us() + (uint64_t)PATIENCE_MS * 1000;
    struct pollfd ready = {.fd = lbstate_watch_fd(watch), .events = POLLIN};

    for (;;) {
        const struct lbstate_watch_event *event;
        int rv;

        assert_true(clock_monotonic_us() < deadline_us);
        assert_int_equal(poll(&ready, 1, PATIENCE_MS), 1);
        rv = lbstate_watch_next(watch, 0, &event, &problem);
        assert_int_equal(lbstate_watch_fd(watch), ready.fd);
        if (rv == LBSTATE_TIMEOUT) {
            continue;
        }
        assert_int_equal(rv, LBSTATE_OK);
        if (event->type == type) {
            return event;
        }
        assert_true(event->type != LBSTATE_WATCH_ALL && event->type != LBSTATE_WATCH_CHANGES);
    }
}

static const struct lbstate_watch_event *expect(struct lbstate_watch *watch, const char *expected)
{
    const struct lbstate_watch_event *event =
        await(watch, expected[0] == 'a' ? LBSTATE_WATCH_ALL : LBSTATE_WATCH_CHANGES);
    char text[TEXT_SIZE] = "";

    describe(event, event->revision, text);
    assert_string_equal(text, expected);
    return event;
}

static void post(const char *path, const char *body)
{
    assert_in_range(world_status(world_daemon.socket, "POST", path, body), 200, 201);
}

static void changes_have_typed_records(void **state)
{
    struct lbstate_watch *watch;
    const struct lbstate_watch_event *event;
    struct lbstate_load_balancer *kept;

    (void)state;
    world_make(world_daemon.socket);
    watch = open_watch(world_daemon.socket,
                       (struct lbstate_watch_options){.since = LBSTATE_WATCH_NOW,
                                                      .kinds = 1U << LBSTATE_KIND_LOAD_BALANCER |
                                                               1U << LBSTATE_KIND_FORWARD,
                                                      .project = "default",
                                                      .network = "ovn0"});
    assert_int_equal(lbstate_watch_next(watch, -1, &event, &problem), LBSTATE_OK);
    assert_int_equal(event->type, LBSTATE_WATCH_PROGRESS);
    assert_int_equal(event->revision, 3);
    post("/2.0/networks/ovn1/load-balancers", "{\"listen_address\":\"198.18.0.1\"}");
    post("/2.0/networks/ovn0/load-balancers",
         "{\"listen_address\":\"198.18.0.2\",\"backends\":[{\"name\":\"b\","
         "\"target_address\":\"10.10.10.5\",\"state\":\"off\"}]}");
    event = expect(watch, "5 +198.18.0.2;");
    assert_int_equal(event->changes[0]->kind, LBSTATE_KIND_LOAD_BALANCER);
    assert_string_equal(event->changes[0]->network, "ovn0");
    assert_null(event->changes[0]->json);
    kept = event->changes[0]->record.load_balancer;
    event->changes[0]->record.load_balancer = NULL;
    post("/2.0/transactions",
         "{\"operations\":[{\"op\":\"delete\",\"kind\":\"load-balancer\",\"network\":\"ovn0\","
         "\"name\":\"198.18.0.2\"},{\"op\":\"create\",\"kind\":\"forward\",\"network\":\"ovn0\","
         "\"record\":{\"listen_address\":\"198.18.0.3\"}}]}");
    expect(watch, "6 -198.18.0.2 +198.18.0.3;");
    lbstate_watch_close(watch);
    assert_int_equal(kept->revision, 5);
    assert_int_equal(kept->backends[0].state, LBSTATE_BACKEND_STATE_OFF);
    lbstate_v2_load_balancer_free(kept);
}

static void restarts_silence_reset_and_410(void **state)
{
    struct lbstate_watch_options options = {.silence_ms = 2000};
    struct lbstate_watch *watch = open_watch(world_daemon.socket, options);
    const struct lbstate_watch_event *event;

    (void)state;
    expect(watch, "all 0 +default;");

    /* At the revision 0 the daemon sends all records again, but the watch doesn't. */
    assert_int_equal(daemon_kill(&world_daemon), 0);
    assert_int_equal(await(watch, LBSTATE_WATCH_DISCONNECTED)->revision, 0);
    assert_int_equal(daemon_start(&world_daemon), 0);
    await(watch, LBSTATE_WATCH_PROGRESS);
    post("/1.0/projects", "{\"name\":\"a\"}");
    expect(watch, "1 +a;");

    assert_int_equal(daemon_kill(&world_daemon), 0);
    assert_int_equal(daemon_start(&world_daemon), 0);
    post("/1.0/projects", "{\"name\":\"b\"}");
    post("/1.0/projects", "{\"name\":\"c\"}");
    expect(watch, "2 +b;");
    expect(watch, "3 +c;");

    assert_int_equal(kill(world_daemon.pid, SIGSTOP), 0);
    assert_int_equal(await(watch, LBSTATE_WATCH_DISCONNECTED)->reason->code, LBSTATE_TIMEOUT);
    assert_int_equal(kill(world_daemon.pid, SIGCONT), 0);
    post("/internal/sql", "{\"database\":\"global\",\"query\":\"DELETE FROM projects WHERE name = "
                          "'b'\"}");
    event = expect(watch, "all 4 +default +a +c;");

    /* A revision of the future, and one of another history. */
    for (int i = 0; i < 2; i++) {
        struct lbstate_watch *other =
            open_watch(world_daemon.socket,
                       (struct lbstate_watch_options){.since = i == 0 ? 99 : 4,
                                                      .history = i == 0 ? event->history : "x"});

        assert_string_equal(expect(other, "all 4 +default +a +c;")->history, event->history);
        lbstate_watch_close(other);
    }
    lbstate_watch_close(watch);
}

static void send_text(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)request;
    answer->raw = true;
    answer->body = strdup(data);
}

static void a_cut_transaction_comes_whole_from_the_next_socket(void **state)
{
    struct lbstate_watch *watch =
        open_watch(world_daemon.socket, (struct lbstate_watch_options){.with_json = true});
    const char *socket = world_daemon.socket;
    const struct lbstate_watch_event *event;
    struct fake_daemon *cutter;
    char cut[1000];

    (void)state;
    expect(watch, "all 0 +default;");
    post("/1.0/projects", "{\"name\":\"a\"}");
    post("/2.0/transactions",
         "{\"operations\":[{\"op\":\"create\",\"kind\":\"project\",\"record\":{\"name\":\"b\"}},"
         "{\"op\":\"create\",\"kind\":\"project\",\"record\":{\"name\":\"c\"}}]}");
    expect(watch, "1 +a;");
    event = expect(watch, "2 +b +c;");
    snprintf(cut, sizeof cut, HEAD("%s") "%s\n%.30s", event->history, event->changes[0]->json,
             event->changes[1]->json);
    lbstate_watch_close(watch);

    cutter = fake_daemon_start(send_text, cut);
    watch =
        open_watch(fake_daemon_socket(cutter),
                   (struct lbstate_watch_options){.since = 1, .sockets = &socket, .n_sockets = 1});
    assert_int_equal(await(watch, LBSTATE_WATCH_DISCONNECTED)->revision, 1);
    assert_string_equal(expect(watch, "2 +b +c;")->socket, socket);
    lbstate_watch_close(watch);
    fake_daemon_stop(cutter);
}

static void wrong_options_are_errors(void **state)
{
    char name[LBSTATE_WATCH_HISTORY_SIZE + 200] = "";
    const struct lbstate_watch_options wrong[] = {
        {.since = -2},
        {.kinds = 1},
        {.kinds = 1U << LBSTATE_KIND_BACKEND},
        {.history = memset(name, 'x', sizeof name - 1)},
        {.project = ""},
        {.sockets = (const char *[]){name}, .n_sockets = 1},
        {.n_sockets = LBSTATE_WATCH_SOCKETS_MAX + 1},
    };
    const struct lbstate_watch_event *event;
    struct lbstate_client *client;
    struct lbstate_watch *watch;

    (void)state;
    assert_int_equal(lbstate_open(world_daemon.socket, NULL, &client, &problem.error), LBSTATE_OK);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(lbstate_watch_open(client, &wrong[i], &watch, &problem), LBSTATE_INVALID);
    }
    lbstate_close(client);
    watch = open_watch(world_daemon.socket, (struct lbstate_watch_options){.network = name});
    assert_int_equal(lbstate_watch_next(watch, PATIENCE_MS, &event, &problem), LBSTATE_REFUSED);
    assert_string_equal(problem.field, "network");
    lbstate_watch_close(watch);
}

static void attempts_slow_down(void **state)
{
    struct lbstate_watch *watch =
        open_watch("/nonexistent/socket", (struct lbstate_watch_options){0});
    uint64_t start_us = clock_monotonic_us();

    (void)state;
    for (int i = 0; i < 6; i++) {
        assert_int_equal(await(watch, LBSTATE_WATCH_DISCONNECTED)->reason->code,
                         LBSTATE_UNREACHABLE);
    }
    assert_true(clock_monotonic_us() - start_us >= (10 + 20 + 40 + 80 + 160) * 1000ULL);
    lbstate_watch_close(watch);
}

static void send_rest(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)data;
    answer->raw = true;
    answer->body = strdup(strstr(request->target, "since=5&history=h") != NULL
                              ? HEAD("h") CREATE(6, "b") MARK(6, "progress")
                              : HEAD("h") CREATE(5, "a") CREATE(6, "b") MARK(6, "progress"));
}

/* The n-th allocation fails, for every n. The watch still delivers each revision once. */
static void without_memory(void **state)
{
    const struct lbstate_watch_options options = {.with_json = true, .silence_ms = 500};
    struct fake_daemon *daemon = fake_daemon_start(send_rest, NULL);
    enum allocation_failure failure;
    struct lbstate_client *client;
    unsigned n = 0;

    (void)state;
    assert_int_equal(lbstate_open(fake_daemon_socket(daemon), NULL, &client, &problem.error), 0);
    do {
        long n_live = allocation_n_live();
        struct lbstate_watch *watch = NULL;
        char text[TEXT_SIZE] = "";

        assert_true(n < ALLOCATIONS_MAX);
        allocation_fail_after(n++);
        for (int i = 0; strchr(text, '6') == NULL; i++) {
            const struct lbstate_watch_event *event = NULL;
            int rv = watch == NULL ? lbstate_watch_open(client, &options, &watch, &problem)
                                   : lbstate_watch_next(watch, PATIENCE_MS, &event, &problem);

            assert_true(i < 100 && (rv == LBSTATE_OK || rv == LBSTATE_NO_MEMORY));
            if (event != NULL && event->n_changes > 0) {
                describe(event, event->revision, text);
            }
        }
        failure = allocation_end();
        lbstate_watch_close(watch);
        assert_string_equal(text, "all 5 +a;6 +b;");
        assert_int_equal(allocation_n_live(), n_live);
    } while (failure != ALLOCATION_NONE);
    assert_true(n > 50);
    lbstate_close(client);
    fake_daemon_stop(daemon);
}

#define WITH_DAEMON(TEST) cmocka_unit_test_setup_teardown(TEST, world_set_up, world_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_whole_revisions_are_delivered),
        cmocka_unit_test(newer_lines_are_skipped_and_wrong_ones_refused),
        cmocka_unit_test(a_stream_may_end_at_any_byte),
        WITH_DAEMON(changes_have_typed_records),
        WITH_DAEMON(restarts_silence_reset_and_410),
        WITH_DAEMON(a_cut_transaction_comes_whole_from_the_next_socket),
        WITH_DAEMON(wrong_options_are_errors),
        cmocka_unit_test(attempts_slow_down),
        cmocka_unit_test(without_memory),
    };

    allocation_init();
    return cmocka_run_group_tests_name("library watch", tests, NULL, NULL);
}
