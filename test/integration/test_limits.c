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
    const char *table; /* of its config */
} records[] = {
    {"/1.0/networks/ovn0/load-balancers/198.18.0.10", "networks_load_balancers_config"},
    {"/1.0/networks/ovn0/forwards/198.18.0.11", "networks_forwards_config"},
    {"/1.0/networks/ovn0", "networks_config"},
    {"/1.0/projects/p1", "projects_config"},
    {"/1.0", "config"},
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

static void enlarge_by_sql(const char *table, const char *key, int size)
{
    char body[300];

    snprintf(body, sizeof body,
             "{\"database\":\"global\",\"query\":\"UPDATE %s SET value = "
             "hex(zeroblob(%d)) WHERE key = '%s'\"}",
             table, size / 2, key);
    assert_int_equal(world_status(sock, "POST", "/internal/sql", body), 200);
}

/* An older lbstated let it through. It grows in parts, so that each statement is short. */
static void record_that_is_too_large_may_shrink(void **state)
{
    enum { N_KEYS = 32 };
    char key[16];

    (void)state;
    make_records();
    for (size_t i = 0; i < N_RECORDS; i++) {
        const char *path = records[i].path;

        assert_patch(200, path, "user.b", 100);
        for (size_t k = 0; k < N_KEYS; k++) {
            snprintf(key, sizeof key, "user.%zu", k);
            assert_patch(200, path, key, 1);
        }
        for (size_t k = 0; k < N_KEYS; k++) {
            snprintf(key, sizeof key, "user.%zu", k);
            enlarge_by_sql(records[i].table, key, (RECORD_SIZE_MAX / N_KEYS) + 250);
        }
        assert_patch(413, path, "user.b", 101);
        assert_patch(200, path, "user.b", 99);
        assert_patch(200, path, "user.0", 1);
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
