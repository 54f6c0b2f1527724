/* Who carries out what an administrator asks: the member that was asked computes queries, the leader
 * judges and makes writes, also for a member that has no copy of its own; and dumps that are too
 * large to be kept. */
#include "base/clock.h"
#include "store/store.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define SQL     "/internal/sql"
#define ENDLESS "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "

#define BODY(TEXT) "{\"database\":\"global\",\"query\":\"" TEXT "\"}"

static void count_run(const struct observer_metrics *metrics, void *data)
{
    if (strcmp(metrics->name, "sql") == 0 || strcmp(metrics->name, "sql_rehearsal") == 0 ||
        strcmp(metrics->name, "sql_dump") == 0) {
        *(uint64_t *)data += metrics->errors[ERROR_NONE];
    }
}

/* How often member ID has run an administrator's SQL on its own database. Its statements don't tell,
 * because a follower also reads the ids of requests there. */
static uint64_t reads_of(struct api_cluster *cluster, uint64_t id)
{
    uint64_t n = 0;

    observer_each(cluster->members[id].api.requests, count_run, &n);
    return n;
}

static void ask(struct api_cluster *cluster, uint64_t id, const char *target, const char *body,
                unsigned status, const char *words)
{
    struct client_call call;

    client_call_init(&call, cluster, id, body == NULL ? "GET" : "POST", target, body);
    client_call_perform(&call, status);
    client_call_assert_contains(&call, words);
    client_call_close(&call);
}

static void who_is_asked_computes(void **state)
{
    struct api_cluster *cluster = *state;

    ask(cluster, 2, SQL, BODY("INSERT INTO config (key, value) VALUES ('user.a', 'b')"), 200,
        "\"rows_affected\":1");
    assert_int_equal(reads_of(cluster, 2), 0); /* The leader rehearsed it. */
    ask(cluster, 3, SQL, BODY("SELECT value FROM config"), 200, "[[\"b\"]]");
    assert_true(reads_of(cluster, 3) > 0);
    ask(cluster, 3, SQL "?database=global&dump=2", NULL, 200, "store_revision");
    ask(cluster, 3, SQL "?database=global", NULL, 200, "'user.a','b'");
    assert_int_equal(reads_of(cluster, 2), 0);
    ask(cluster, 2, SQL, BODY("EXPLAIN DELETE FROM config"), 200, "opcode");
    assert_int_equal(api_cluster_integer(cluster, "SELECT COUNT(*) FROM config"), 1);
}

static int set_up_spare(void **state)
{
    return api_cluster_set_up_spare(state, 2);
}

/* A spare: the leader does it all. */
static void without_a_copy_the_leader_computes(void **state)
{
    struct api_cluster *cluster = *state;

    ask(cluster, 2, SQL, BODY("INSERT INTO config (key, value) VALUES ('user.a', 'b')"), 200,
        "\"rows_affected\":1");
    ask(cluster, 2, SQL, BODY("SELECT value FROM config"), 200, "[[\"b\"]]");
    ask(cluster, 2, SQL "?database=global", NULL, 200, "'user.a','b'");
    ask(cluster, 2, SQL "?consistency=local", BODY("SELECT 1"), 503, "no copy");
    assert_int_equal(reads_of(cluster, 2), 0);
}

static void count_rehearsal(const struct observer_metrics *metrics, void *data)
{
    if (strcmp(metrics->name, "sql_rehearsal") == 0) {
        *(uint64_t *)data += metrics->errors[ERROR_NONE];
    }
}

/* The copy of the first rehearsal may lack a table that was created just before. */
static void a_statement_that_fails_is_rehearsed_on_a_new_copy(void **state)
{
    struct api_cluster *cluster = *state;
    uint64_t n = 0;

    ask(cluster, 1, SQL, BODY("INSERT INTO nope (a) VALUES (1)"), 400, "no such table: nope");
    observer_each(cluster->members[1].api.requests, count_rehearsal, &n);
    assert_int_equal(n, 2);
}

/* Only a member's word counts that a script was rehearsed. */
static void endless_writes_are_refused_everywhere(void **state)
{
    static const char endless[] =
        BODY("INSERT INTO config (key, value) " ENDLESS "SELECT 'user.' || i, '' FROM n");
    struct api_cluster *cluster = *state;
    struct client_call call;

    for (uint64_t id = 1; id <= 3; id++) {
        ask(cluster, id, SQL, endless, 413, "nothing was changed");
        ask(cluster, id, SQL "?rehearsed=1", endless, 413, "nothing was changed");
        ask(cluster, id, SQL "?consistency=local", endless, 413, "nothing was changed");
    }
    member_call_init(&call, cluster, 2, 1, "POST", SQL, endless);
    client_call_header(&call, "Lbstate-Request-Id", "id-1");
    client_call_header(&call, "Lbstate-Request-Fresh", "1");
    client_call_perform(&call, 413);
    client_call_close(&call);
    assert_int_equal(api_cluster_integer(cluster, "SELECT COUNT(*) FROM config"), 0);
    member_call_init(&call, cluster, 2, 1, "POST", SQL "?rehearsed=1",
                     BODY("INSERT INTO config (key, value) VALUES ('user.a', 'b')"));
    client_call_header(&call, "Lbstate-Request-Id", "id-2");
    client_call_header(&call, "Lbstate-Request-Fresh", "1");
    client_call_perform(&call, 200);
    client_call_assert_contains(&call, "\"rows_affected\":1");
    client_call_close(&call);
    assert_int_equal(api_cluster_integer(cluster, "SELECT COUNT(*) FROM config"), 1);
}

/* Requests a dump with METHOD, and takes nothing of the answer. */
static int request_dump(struct api_cluster *cluster, uint64_t id, const char *method)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof address.sun_path, "%s", cluster->members[id].path);
    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    assert_true(dprintf(fd,
                        "%s /internal/sql?database=global HTTP/1.1\r\nHost: x\r\n"
                        "Lbstate-Timeout-Ms: 100000\r\n\r\n",
                        method) > 0);
    return fd;
}

/* All that comes until the server closes the connection is a head. */
static void expect_head_only(struct api_cluster *cluster, int fd)
{
    const uint64_t until_us = clock_monotonic_us() + 120000000;
    struct pollfd watched = {.fd = fd, .events = POLLIN};
    char answer[4096];
    size_t size = 0;
    ssize_t n;

    do {
        assert_true(clock_monotonic_us() < until_us);
        uv_run(&cluster->loop, UV_RUN_NOWAIT);
        assert_true(poll(&watched, 1, 10) >= 0);
        assert_true(size < sizeof answer - 1);
        n = recv(fd, answer + size, sizeof answer - 1 - size, MSG_DONTWAIT);
        size += n > 0 ? (size_t)n : 0;
    } while (n != 0);
    answer[size] = '\0';
    assert_ptr_equal(strstr(answer, "\r\n\r\n"), answer + size - 4);
    close(fd);
}

/* Past all judges: a machine that is slow enough would have them refuse it. */
static void execute(struct api_cluster *cluster, const char *const *statements, size_t n_statements)
{
    const struct db_conn_options options = {.address = node_address(cluster->node)};
    const struct db_context context = {.deadline_us = clock_monotonic_us() + 60000000};
    struct db_exec_result ignored;
    struct error error;
    struct db_conn *conn;

    assert_int_equal(db_conn_open(&options, &context, &conn, &error), ERROR_NONE);
    for (size_t i = 0; i < n_statements; i++) {
        int rv;

        do { /* A store may still be applying the schema. */
            rv = db_conn_exec_sql(conn, &context, statements[i], &ignored, &error);
        } while (rv == ERROR_BUSY);
        assert_int_equal(rv, ERROR_NONE);
    }
    db_conn_close(conn);
}

static void large_dumps_are_streamed(void **state)
{
    static const char *const fill[] = {
        "INSERT INTO config (key, value) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
        "FROM n WHERE i < 12) SELECT 'user.' || i, hex(zeroblob(500000)) FROM n",
        "UPDATE store_revision SET revision = 12"};
    struct api_cluster *cluster = *state;
    int hanging[STORE_STREAMS_MAX - 1];
    struct client_call call;
    size_t n = 0;

    execute(cluster, fill, 2); /* 12 MB. */
    /* As many as may get a dump at once, but one. */
    for (size_t i = 0; i < STORE_STREAMS_MAX - 1; i++) {
        hanging[i] = request_dump(cluster, 1, "GET");
    }
    for (uint64_t id = 1; id <= 3; id++) {
        client_call_init(&call, cluster, id, "GET", SQL "?database=global", NULL);
        client_call_perform(&call, 200);
        assert_true(call.request.response_size > 12 * 1000 * 1000);
        assert_memory_equal(call.request.response_body, "{\"type\":\"sync\"", 14);
        assert_string_equal(call.request.response_body + call.request.response_size - 13,
                            "COMMIT;\\n\"}}\n");
        assert_string_equal(client_call_answer_header(&call, "Lbstate-Revision"), "12");
        n = 0;
        for (const char *p = call.request.response_body; (p = strstr(p, "'user.")) != NULL; p++) {
            n++;
        }
        assert_int_equal(n, 12);
        client_call_close(&call);
    }
    client_call_init(&call, cluster, 1, "HEAD", SQL "?database=global", NULL);
    client_call_perform(&call, 200);
    assert_int_equal(call.request.response_size, 0);
    assert_true(atoi(client_call_answer_header(&call, "Content-Length")) > 12 * 1000 * 1000);
    client_call_close(&call);
    expect_head_only(cluster, request_dump(cluster, 1, "HEAD"));
    /* Who hangs up ends the dump; who doesn't is cut off when the store closes. */
    close(hanging[0]);
    ask(cluster, 1, SQL, BODY("SELECT COUNT(*) FROM config"), 200, "[[12]]");
    for (size_t i = 1; i < STORE_STREAMS_MAX - 1; i++) {
        close(hanging[i]);
    }
}

static void export_tells_the_time_of_the_newest_change(void **state)
{
    static const char *const changes[] = {
        "INSERT INTO store_requests (id, revision, result, committed_at) VALUES"
        " ('a', 1, '', 946684800), ('b', 2, '', 946684802), ('c', 3, '', 946684801)",
        "UPDATE store_revision SET revision = 3"};
    struct api_cluster *cluster = *state;

    ask(cluster, 1, "/internal/export", NULL, 200, "\"changed_at\":\"\"");
    execute(cluster, changes, 2);
    ask(cluster, 1, "/internal/export", NULL, 200, "\"changed_at\":\"2000-01-01T00:00:02Z\"");
}

int main(void)
{
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, api_cluster_set_up, api_cluster_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(who_is_asked_computes),
        cmocka_unit_test_setup_teardown(without_a_copy_the_leader_computes, set_up_spare,
                                        api_cluster_tear_down),
        TEST(a_statement_that_fails_is_rehearsed_on_a_new_copy),
        TEST(endless_writes_are_refused_everywhere),
        TEST(large_dumps_are_streamed),
        TEST(export_tells_the_time_of_the_newest_change),
    };

    return cmocka_run_group_tests_name("api sql", tests, NULL, NULL);
}
