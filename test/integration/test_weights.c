/* Weights and states of backends: /1.0, lbctl and backups must not lose them. */
#include "test/integration/world.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#define LIST_V1 "/1.0/networks/ovn0/load-balancers"
#define LIST_V2 "/2.0/networks/ovn0/load-balancers"
#define ADDRESS "198.18.0.10"

static const char one_v1[] = LIST_V1 "/" ADDRESS;
static const char one_v2[] = LIST_V2 "/" ADDRESS;

#define BACKEND(NAME, REST) "{\"name\":\"" NAME "\",\"target_address\":\"10.10.10.11\"" REST "}"
#define RECORD(BACKENDS)    "{\"listen_address\":\"" ADDRESS "\",\"backends\":[" BACKENDS "]}"
#define PLAIN               RECORD(BACKEND("a", "") "," BACKEND("b", ""))
#define WEIGHTED            RECORD(BACKEND("a", ",\"weight\":5") "," BACKEND("b", ",\"state\":\"drain\""))

/* The output of the last run of lbctl. */
static char *output;

#define LBCTL(EXIT_CODE, ...)                                                                      \
    run((EXIT_CODE),                                                                               \
        (const char *const[]){daemon_lbctl(), "--socket", world_daemon.socket, __VA_ARGS__, NULL})

static const char *run(int exit_code, const char *const argv[])
{
    int status;

    free(output);
    output = NULL;
    status = daemon_run_program(argv, &output);
    if (!WIFEXITED(status) || WEXITSTATUS(status) != exit_code) {
        fail_msg("lbctl %s: wait status %#x: %s", argv[3], status, output);
    }
    return output;
}

static int tear_down(void **state)
{
    free(output);
    output = NULL;
    return world_tear_down(state);
}

static void send_write(const char *method, const char *path, const char *body)
{
    assert_in_range(world_status(world_daemon.socket, method, path, body), 200, 204);
}

/* Compares the backends in /2.0 with EXPECTED, such as "a:5:active b:1:drain ". Returns the
 * record's revision. */
static json_int_t expect_backends(const char *expected)
{
    json_t *record = json_loads(LBCTL(0, "query", "--raw", one_v2), 0, NULL);
    json_int_t revision = json_integer_value(json_object_get(record, "revision"));
    char text[256] = "";
    json_t *backend;
    size_t i;

    json_array_foreach(json_object_get(record, "backends"), i, backend)
    {
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s:%d:%s ",
                 json_string_value(json_object_get(backend, "name")),
                 (int)json_integer_value(json_object_get(backend, "weight")),
                 json_string_value(json_object_get(backend, "state")));
    }
    json_decref(record);
    assert_string_equal(text, expected);
    return revision;
}

static void expect_output(const char *part)
{
    if (strstr(output, part) == NULL) {
        fail_msg("no `%s` in: %s", part, output);
    }
}

static void version_1_neither_shows_nor_loses_them(void **state)
{
    json_int_t revision;
    char *plain;

    (void)state;
    world_make(world_daemon.socket);
    send_write("POST", LIST_V1, WEIGHTED);
    revision = expect_backends("a:1:active b:1:active ");
    plain = strdup(LBCTL(0, "query", one_v1));
    assert_null(strstr(LBCTL(0, "sql", "SELECT backends FROM networks_load_balancers"), "weight"));
    assert_null(strstr(LBCTL(0, "export"), "weight"));

    /* A change of these alone is a change, also for the cached texts. */
    send_write("PUT", one_v2, WEIGHTED);
    assert_true(expect_backends("a:5:active b:1:drain ") > revision);
    revision = expect_backends("a:5:active b:1:drain ");
    assert_string_equal(LBCTL(0, "query", one_v1), plain);
    free(plain);
    assert_int_equal(
        world_status(world_daemon.socket, "GET", LIST_V1 "?filter=backends.weight+eq+5", NULL),
        400);

    send_write("PUT", one_v1, PLAIN);
    assert_int_equal(expect_backends("a:5:active b:1:drain "), revision);
    send_write("PATCH", one_v1, RECORD(BACKEND("b", "") "," BACKEND("a", ",\"weight\":2")));
    expect_backends("b:1:drain a:5:active ");

    LBCTL(0, "network", "load-balancer", "backend", "add", "ovn0", ADDRESS, "c", "10.10.10.12");
    LBCTL(0, "network", "load-balancer", "set", "ovn0", ADDRESS, "user.a=1");
    expect_backends("b:1:drain a:5:active c:1:active ");
    LBCTL(0, "network", "load-balancer", "backend", "remove", "ovn0", ADDRESS, "b");
    LBCTL(0, "network", "load-balancer", "backend", "add", "ovn0", ADDRESS, "b", "10.10.10.12");
    expect_backends("a:5:active c:1:active b:1:active ");
}

static void imports_restore_them(void **state)
{
    char weighted[2 * DAEMON_PATH_SIZE];
    char plain[2 * DAEMON_PATH_SIZE];

    (void)state;
    snprintf(weighted, sizeof weighted, "%s/weighted.json", world_daemon.directory);
    snprintf(plain, sizeof plain, "%s/plain.json", world_daemon.directory);
    world_make(world_daemon.socket);
    send_write("POST", LIST_V1, PLAIN);
    LBCTL(0, "export", plain);
    send_write("PUT", one_v2, WEIGHTED);
    LBCTL(0, "export", weighted);

    send_write("DELETE", one_v1, NULL);
    LBCTL(0, "import", weighted);
    expect_output("load balancers: 1 created");
    expect_backends("a:5:active b:1:drain ");
    LBCTL(0, "import", weighted);
    expect_output("load balancers: 0 created, 1 unchanged");
    LBCTL(0, "import", "--dry-run", weighted);

    /* A file without them has the defaults. */
    LBCTL(1, "import", plain);
    expect_output("exists and differs");
    LBCTL(1, "import", "--dry-run", plain);
    expect_output("exists and differs");
    expect_backends("a:5:active b:1:drain ");
    LBCTL(0, "import", "--update", plain);
    expect_backends("a:1:active b:1:active ");

    LBCTL(1, "import", weighted);
    LBCTL(0, "import", "--update", weighted);
    expect_output("load balancers: 0 created, 0 unchanged, 1 updated");
    expect_backends("a:5:active b:1:drain ");

    /* Without weights on either side, the update goes through /1.0. */
    send_write("PUT", one_v2, RECORD(BACKEND("x", "")));
    LBCTL(0, "import", "--update", plain);
    expect_backends("a:1:active b:1:active ");
}

int main(void)
{
#define TEST(FUNCTION) cmocka_unit_test_setup_teardown(FUNCTION, world_set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(version_1_neither_shows_nor_loses_them),
        TEST(imports_restore_them),
    };

    return cmocka_run_group_tests_name("weights", tests, NULL, NULL);
}
