/* What one client can't do to the others, or to itself, with the limits that the daemon has. */
#include "src/rules/records/record_size.h"
#include "test/integration/world.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/http_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define HALF_SIZE (600 * 1000)

static const char *const sock = world_daemon.socket;

static const struct {
    const char *path;
    /* A text of the record, for SQL. */
    const char *table;
    const char *column;
    const char *row;
} records[] = {
    {"/1.0/networks/ovn0/load-balancers/198.18.0.10", "networks_load_balancers", "description",
     "listen_address = '198.18.0.10'"},
    {"/1.0/networks/ovn0/forwards/198.18.0.11", "networks_forwards", "description",
     "listen_address = '198.18.0.11'"},
    {"/1.0/networks/ovn0", "networks", "description", "name = 'ovn0'"},
    {"/1.0/projects/p1", "projects", "description", "name = 'p1'"},
    {"/1.0", "config", "value", "key = 'user.c'"},
};

#define N_RECORDS (sizeof records / sizeof records[0])

/* {"config":{KEY: SIZE bytes}} */
static char *make_body(const char *key, size_t size)
{
    char *body = malloc(size + 100);
    size_t used;

    assert_non_null(body);
    used = (size_t)sprintf(body, "{\"config\":{\"%s\":\"", key);
    memset(body + used, 'x', size);
    strcpy(body + used + size, "\"}}");
    return body;
}

static void assert_patch(int status, const char *path, const char *key, size_t size)
{
    char *body = make_body(key, size);

    assert_int_equal(world_status(sock, "PATCH", path, body), status);
    free(body);
}

static void make_records(void)
{
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", "/1.0/networks/ovn0/load-balancers",
                                  "{\"listen_address\":\"198.18.0.10\"}"),
                     201);
    assert_int_equal(world_status(sock, "POST", "/1.0/networks/ovn0/forwards",
                                  "{\"listen_address\":\"198.18.0.11\"}"),
                     201);
    assert_int_equal(world_status(sock, "POST", "/1.0/projects", "{\"name\":\"p1\"}"), 201);
}

/* Each PATCH is small enough, but not what both make. */
static void no_record_outgrows_a_request(void **state)
{
    static const char expected[] = "The record would have ";
    char *second = make_body("user.b", HALF_SIZE);

    (void)state;
    make_records();
    for (size_t i = 0; i < N_RECORDS; i++) {
        const char *path = records[i].path;
        json_t *before;
        json_t *after;
        char *message;
        const char *size;
        size_t room;

        assert_patch(200, path, "user.a", HALF_SIZE);
        before = world_get(sock, path);
        message = world_error(sock, "PATCH", path, second, 413);
        size = strstr(message, expected);
        assert_non_null(size);
        room = HALF_SIZE + RECORD_SIZE_MAX - strtoul(size + strlen(expected), NULL, 10);
        free(message);
        assert_patch(413, path, "user.b", room + 1);
        after = world_get(sock, path);
        assert_true(json_equal(before, after));
        json_decref(before);
        json_decref(after);
        assert_patch(200, path, "user.b", room);
        assert_int_equal(
            world_status(sock, "PATCH", path, "{\"config\":{\"user.a\":\"\",\"user.b\":\"c\"}}"),
            200);
    }
    free(second);
}

/* Adds SIZE bytes to the JSON of record I. A statement on a row of a megabyte can exceed its limit of
 * processor time under a sanitizer. A control character has six bytes in JSON and one in the row. */
static void enlarge_by_sql(size_t i, int size)
{
    char body[300];

    snprintf(body, sizeof body,
             "{\"database\":\"global\",\"query\":"
             "\"UPDATE %s SET %s = printf('%%.*c', %d, char(1)) WHERE %s\"}",
             records[i].table, records[i].column, size / 6, records[i].row);
    assert_int_equal(world_status(sock, "POST", "/internal/sql", body), 200);
}

/* An older lbstated let it through. */
static void record_that_is_too_large_may_shrink(void **state)
{
    enum { EXCESS = 5000 };

    (void)state;
    make_records();
    for (size_t i = 0; i < N_RECORDS; i++) {
        const char *path = records[i].path;

        assert_patch(200, path, "user.a", 2 * EXCESS);
        assert_patch(200, path, "user.b", 100);
        assert_patch(200, path, "user.c", 1);
        enlarge_by_sql(i, RECORD_SIZE_MAX - EXCESS);
        assert_patch(413, path, "user.b", 101);
        assert_patch(200, path, "user.b", 99);
        assert_patch(200, path, "user.a", 1);
        assert_patch(200, path, "user.b", 101);
    }
}

/* More than the daemon takes at once, and they stay. */
static void idle_clients_shut_nobody_out(void **state)
{
    enum { N = 1200 };
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct rlimit limit;
    int *fds = calloc(N, sizeof *fds);

    (void)state;
    assert_non_null(fds);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    if (limit.rlim_max < N + 100) {
        free(fds);
        skip();
    }
    limit.rlim_cur = limit.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", sock);
    for (size_t i = 0; i < N; i++) {
        fds[i] = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        assert_true(fds[i] >= 0);
        assert_int_equal(connect(fds[i], (struct sockaddr *)&address, sizeof address), 0);
    }
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(world_status(sock, "GET", "/1.0/networks", NULL), 200);
    }
    for (size_t i = 0; i < N; i++) {
        close(fds[i]);
    }
    free(fds);
}

int main(void)
{
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, world_set_up, world_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(no_record_outgrows_a_request),
        TEST(record_that_is_too_large_may_shrink),
        TEST(idle_clients_shut_nobody_out),
    };

    return cmocka_run_group_tests_name("limits", tests, NULL, NULL);
}
