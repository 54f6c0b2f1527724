/* Records live, change and die as they are told, and outlive the daemon. */
#include "test/integration/world.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/daemon.h"
#include "test/lib/http_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIST     "/1.0/networks/ovn0/load-balancers"
#define FORWARDS "/1.0/networks/ovn0/forwards"

static const char *const sock = world_daemon.socket;

static void kill_and_restart(void)
{
    assert_int_equal(daemon_kill(&world_daemon), 0);
    assert_int_equal(daemon_start(&world_daemon), 0);
}

static void assert_record(const char *path, const char *expected)
{
    json_t *left = json_loads(expected, 0, NULL);
    json_t *right = world_get(sock, path);

    assert_non_null(left);
    if (!json_equal(left, right)) {
        char *text = json_dumps(right, 0);

        print_error("%s is %s\n", path, text);
        free(text);
    }
    assert_true(json_equal(left, right));
    json_decref(left);
    json_decref(right);
}

static void server_says_what_it_is(void **state)
{
    json_t *server = world_get(sock, "/1.0");
    json_t *extensions = json_object_get(server, "api_extensions");
    bool has_load_balancers = false;
    json_t *extension;
    size_t i;

    (void)state;
    assert_string_equal(json_string_value(json_object_get(server, "api_version")), "1.0");
    assert_string_equal(json_string_value(json_object_get(server, "auth")), "trusted");
    json_array_foreach(extensions, i, extension)
    {
        if (strcmp(json_string_value(extension), "network_load_balancer") == 0) {
            has_load_balancers = true;
        }
    }
    assert_true(has_load_balancers);
    json_decref(server);
}

static void record_is_stored_read_changed_and_deleted(void **state)
{
    static const char create[] =
        "{\"listen_address\": \"198.18.0.1\", \"description\": \"web\","
        "\"config\": {\"user.owner\": \"me\"},"
        "\"backends\": [{\"name\": \"b1\", \"target_address\": \"10.10.10.10\","
        "\"target_port\": \"8080\"}],"
        "\"ports\": [{\"protocol\": \"tcp\", \"listen_port\": \"80\","
        "\"target_backend\": [\"b1\"]}]}";
    static const char created[] =
        "{\"listen_address\": \"198.18.0.1\", \"description\": \"web\", \"location\": \"\","
        "\"config\": {\"user.owner\": \"me\"},"
        "\"backends\": [{\"name\": \"b1\", \"description\": \"\","
        "\"target_address\": \"10.10.10.10\", \"target_port\": \"8080\"}],"
        "\"ports\": [{\"description\": \"\", \"protocol\": \"tcp\", \"listen_port\": \"80\","
        "\"target_backend\": [\"b1\"]}]}";
    static const char changed[] =
        "{\"listen_address\": \"198.18.0.1\", \"description\": \"gone dark\", \"location\": \"\","
        "\"config\": {}, \"backends\": [], \"ports\": []}";
    char *error;

    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", LIST, create), 201);
    assert_record(LIST "/198.18.0.1", created);
    kill_and_restart();
    assert_record(LIST "/198.18.0.1", created);

    assert_int_equal(
        world_status(sock, "PUT", LIST "/198.18.0.1", "{\"description\": \"gone dark\"}"), 200);
    assert_record(LIST "/198.18.0.1", changed);
    kill_and_restart();
    assert_record(LIST "/198.18.0.1", changed);

    assert_int_equal(world_status(sock, "DELETE", LIST "/198.18.0.1", NULL), 200);
    kill_and_restart();
    error = world_error(sock, "GET", LIST "/198.18.0.1", NULL, 404);
    assert_string_equal(error, "Network load balancer not found");
    free(error);
}

static void patch_changes_only_what_it_names(void **state)
{
    static const char create[] = "{\"listen_address\": \"198.18.0.1\", \"description\": \"kept\","
                                 "\"config\": {\"user.a\": \"1\", \"user.b\": \"2\"}}";

    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", LIST, create), 201);
    assert_int_equal(world_status(sock, "PATCH", LIST "/198.18.0.1",
                                  "{\"config\": {\"user.a\": \"\", \"user.c\": \"3\"}}"),
                     200);
    assert_record(LIST "/198.18.0.1",
                  "{\"listen_address\": \"198.18.0.1\", \"description\": \"kept\","
                  "\"config\": {\"user.b\": \"2\", \"user.c\": \"3\"}, \"backends\": [],"
                  "\"ports\": [], \"location\": \"\"}");
}

static void any_spelling_finds_the_record(void **state)
{
    static const char *const spellings[] = {"2001:db8:5::a", "2001:DB8:5:0:0::A",
                                            "2001%3Adb8%3A5%3A%3Aa"};

    (void)state;
    world_make(sock);
    assert_int_equal(
        world_status(sock, "POST", LIST, "{\"listen_address\": \"2001:0DB8:5::000a\"}"), 201);
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
        char path[128];

        snprintf(path, sizeof path, LIST "/%s", spellings[i]);
        assert_record(path, "{\"listen_address\": \"2001:db8:5::a\", \"description\": \"\","
                            "\"config\": {}, \"backends\": [], \"ports\": [], \"location\": \"\"}");
    }
    assert_int_equal(world_status(sock, "POST", LIST, "{\"listen_address\": \"2001:db8:5::a\"}"),
                     409);
}

static void bytes_that_are_no_text_are_replaced(void **state)
{
    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", LIST,
                                  "{\"listen_address\": \"198.18.0.1\","
                                  "\"description\": \"a\xff\xfe z\"}"),
                     201);
    assert_record(LIST "/198.18.0.1",
                  "{\"listen_address\": \"198.18.0.1\","
                  "\"description\": \"a\xef\xbf\xbd\xef\xbf\xbd z\","
                  "\"config\": {}, \"backends\": [], \"ports\": [], \"location\": \"\"}");
}

static void lists_are_in_order(void **state)
{
    static const char *const addresses[] = {"2001:db8:5::10", "198.18.0.10", "198.18.0.9",
                                            "2001:db8:5::9", "198.19.0.1"};
    static const char *const ordered[] = {"198.18.0.9", "198.18.0.10", "198.19.0.1",
                                          "2001:db8:5::9", "2001:db8:5::10"};
    json_t *links;
    json_t *records;

    (void)state;
    world_make(sock);
    for (size_t i = 0; i < 5; i++) {
        char body[128];

        snprintf(body, sizeof body, "{\"listen_address\": \"%s\"}", addresses[i]);
        assert_int_equal(world_status(sock, "POST", LIST, body), 201);
    }
    links = world_get(sock, LIST);
    records = world_get(sock, LIST "?recursion=1");
    assert_int_equal(json_array_size(links), 5);
    assert_int_equal(json_array_size(records), 5);
    for (size_t i = 0; i < 5; i++) {
        char link[128];

        snprintf(link, sizeof link, LIST "/%s", ordered[i]);
        assert_string_equal(json_string_value(json_array_get(links, i)), link);
        assert_string_equal(
            json_string_value(json_object_get(json_array_get(records, i), "listen_address")),
            ordered[i]);
    }
    json_decref(links);
    json_decref(records);
}

/* Asked for the port that backends listen on, not the one clients connect to. */
static void state_is_that_of_the_target_port(void **state)
{
    static const char create[] =
        "{\"listen_address\": \"198.18.0.1\", \"config\": {\"healthcheck\": \"true\"},"
        "\"backends\": [{\"name\": \"b1\", \"target_address\": \"10.10.10.10\","
        "\"target_port\": \"8080\"}],"
        "\"ports\": [{\"protocol\": \"tcp\", \"listen_port\": \"80\","
        "\"target_backend\": [\"b1\"]}]}";

    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", LIST, "{\"listen_address\": \"198.18.0.2\"}"), 201);
    assert_record(LIST "/198.18.0.2/state", "{\"backend_health\": null}");
    assert_int_equal(world_status(sock, "POST", LIST, create), 201);
    assert_record(LIST "/198.18.0.1/state",
                  "{\"backend_health\": {\"b1\": {\"address\": \"10.10.10.10\", \"ports\": ["
                  "{\"protocol\": \"tcp\", \"port\": 8080, \"status\": \"unknown\"}]}}}");
}

/* Incus' format has an object for each port of each backend. */
static void state_has_a_limit(void **state)
{
    static const char body[] =
        "{\"listen_address\": \"198.18.0.1\", \"config\": {\"healthcheck\": \"true\"},"
        "\"backends\": ["
        "{\"name\": \"b1\", \"target_address\": \"10.10.10.10\"},"
        "{\"name\": \"b2\", \"target_address\": \"10.10.10.11\"},"
        "{\"name\": \"b3\", \"target_address\": \"10.10.10.12\", \"target_port\": \"80\"}],"
        "\"ports\": [{\"protocol\": \"tcp\", \"listen_port\": \"1-65535\","
        "\"target_backend\": [\"b1\", \"b2\"]},"
        "{\"protocol\": \"udp\", \"listen_port\": \"%s\", \"target_backend\": [\"b1\"]}]}";
    char text[sizeof body + 16];
    json_t *record;
    json_t *health;
    char *error;

    (void)state;
    world_make(sock);
    snprintf(text, sizeof text, body, "1-2");
    assert_int_equal(world_status(sock, "POST", LIST, text), 201);
    record = world_get(sock, LIST "/198.18.0.1/state");
    health = json_object_get(record, "backend_health");
    assert_int_equal(json_array_size(json_object_get(json_object_get(health, "b1"), "ports")),
                     65537);
    assert_int_equal(json_array_size(json_object_get(json_object_get(health, "b2"), "ports")),
                     65535);
    json_decref(record);

    snprintf(text, sizeof text, body, "1-3");
    assert_int_equal(world_status(sock, "PUT", LIST "/198.18.0.1", text), 200);
    error = world_error(sock, "GET", LIST "/198.18.0.1/state", NULL, 413);
    assert_string_equal(error, "The backends of load balancer 198.18.0.1 have more than 131072 "
                               "ports in all, too many for a list of their states");
    free(error);
}

static void stale_change_is_refused(void **state)
{
    static const char *const stale[] = {"Content-Type: application/json", "If-Match: \"stale\"",
                                        NULL};
    static const char body[] = "{\"description\": \"lost update\"}";
    static const char *const methods[] = {"PUT", "PATCH"};
    char fresh[160];
    const char *headers[] = {"Content-Type: application/json", fresh, NULL};
    struct http_answer answer = {0};
    char *etag;

    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", LIST,
                                  "{\"listen_address\": \"198.18.0.1\","
                                  "\"description\": \"first\"}"),
                     201);
    for (size_t i = 0; i < 2; i++) {
        const struct http_request request = {.method = methods[i],
                                             .path = LIST "/198.18.0.1",
                                             .headers = stale,
                                             .body = body,
                                             .body_size = sizeof body - 1};

        assert_int_equal(http_send(sock, &request, 60000, &answer), HTTP_ANSWERED);
        assert_int_equal(answer.status, 412);
        http_answer_close(&answer);
        assert_int_equal(http_call(sock, "GET", LIST "/198.18.0.1", NULL, &answer), HTTP_ANSWERED);
        assert_non_null(strstr(answer.body, "\"description\":\"first\""));
        http_answer_close(&answer);
    }

    assert_int_equal(http_call(sock, "GET", LIST "/198.18.0.1", NULL, &answer), HTTP_ANSWERED);
    etag = http_answer_header(&answer, "ETag");
    assert_non_null(etag);
    snprintf(fresh, sizeof fresh, "If-Match: %s", etag);
    free(etag);
    http_answer_close(&answer);
    {
        const struct http_request request = {.method = "PUT",
                                             .path = LIST "/198.18.0.1",
                                             .headers = headers,
                                             .body = body,
                                             .body_size = sizeof body - 1};

        assert_int_equal(http_send(sock, &request, 60000, &answer), HTTP_ANSWERED);
        assert_int_equal(answer.status, 200);
        http_answer_close(&answer);
    }
}

/* A project without networks of its own uses those of "default", and what it makes
 * there is named so. */
static void location_names_the_project_that_has_the_network(void **state)
{
    static const char lab[] = "{\"name\": \"lab\", \"config\": {\"features.networks\": \"false\"}}";
    static const char body[] = "{\"listen_address\": \"198.18.0.9\"}";
    struct http_answer answer;
    char *location;

    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", "/1.0/projects", lab), 201);
    assert_int_equal(http_call(sock, "POST", LIST "?project=lab", body, &answer), HTTP_ANSWERED);
    assert_int_equal(answer.status, 201);
    location = http_answer_header(&answer, "Location");
    assert_string_equal(location, LIST "/198.18.0.9");
    free(location);
    http_answer_close(&answer);
    assert_int_equal(world_status(sock, "GET", LIST "/198.18.0.9", NULL), 200);
    /* It has the address in the form that lists have. */
    assert_int_equal(
        http_call(sock, "POST", LIST, "{\"listen_address\": \"2001:DB8:5:0::9\"}", &answer),
        HTTP_ANSWERED);
    assert_int_equal(answer.status, 201);
    location = http_answer_header(&answer, "Location");
    assert_string_equal(location, LIST "/2001:db8:5::9");
    free(location);
    http_answer_close(&answer);
}

static void assert_lbctl(const char *first, const char *second, const char *third,
                         const char *fourth, const char *expected)
{
    const char *const argv[] = {daemon_lbctl(), "--socket", sock,   first,
                                second,         third,      fourth, NULL};
    char *output = NULL;

    assert_int_equal(daemon_run_program(argv, &output), 0);
    if (strstr(output, expected) == NULL) {
        print_error("%s %s printed %s\n", first, second, output);
    }
    assert_non_null(strstr(output, expected));
    free(output);
}

static void the_client_shows_what_the_daemon_knows_besides_records(void **state)
{
    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", "/1.0/projects", "{\"name\": \"p1\"}"), 201);
    assert_lbctl("project", "rename", "p1", "p2", "Project p1 renamed to p2\n");
    assert_lbctl("project", "info", "p2", NULL, "| CPU              | UNLIMITED | 0     |\n");
    assert_lbctl("network", "info", "ovn0", NULL, "\n  inet\t10.10.10.1/24 (link)\n");
    assert_lbctl("network", "list-leases", "ovn0", NULL, "| 10.10.10.1 ");
    assert_lbctl("network", "list", "ov", "type=ovn", "| ovn0 ");
    assert_lbctl("network", "list", "--format=json", "vn", "[]\n");
    assert_lbctl("network", "list", "--format=json", "network=UPLIN", "[]\n");
    assert_lbctl("network", "list", "ovn0", "network=UPLINK", "| ovn0 ");
    assert_lbctl("project", "list", "p2", "--format=csv", "p2,");
    assert_lbctl("project", "list", "description=", "--format=csv", "p2,");
    assert_lbctl("sql", ".dump", NULL, NULL, "INSERT INTO ");
    assert_lbctl("sql", ".schema", NULL, NULL, "CREATE TABLE ");
    assert_lbctl("sql", ".tables", NULL, NULL, "networks_load_balancers\n");
    assert_lbctl("project", "delete", "p2", NULL, "Project p2 deleted\n");
}

/* Header NAME of the answer to METHOD PATH, for free(). */
static char *header_of(const char *method, const char *path, const char *body, const char *name)
{
    struct http_answer answer = {0};
    char *value;

    assert_int_equal(http_call(sock, method, path, body, &answer), HTTP_ANSWERED);
    assert_in_range(answer.status, 200, 299);
    value = http_answer_header(&answer, name);
    assert_non_null(value);
    http_answer_close(&answer);
    return value;
}

static void assert_same_header(const char *method, const char *path, const char *body,
                               const char *name, const char *expected)
{
    char *value = header_of(method, path, body, name);

    assert_string_equal(value, expected);
    free(value);
}

static void change_without_a_difference_keeps_the_revision(void **state)
{
    static const struct {
        const char *path;
        const char *body;
    } changes[] = {
        {"/1.0/projects/default", "{\"config\": {}}"},
        {"/1.0/networks/ovn0", "{\"config\": {\"network\": \"UPLINK\"}}"},
        {LIST "/198.18.0.1", "{\"description\": \"\"}"},
        {"/1.0/networks/ovn0/forwards/198.18.0.2", "{\"description\": \"\"}"},
    };
    char *revision;

    (void)state;
    world_make(sock);
    assert_int_equal(world_status(sock, "POST", LIST, "{\"listen_address\": \"198.18.0.1\"}"), 201);
    revision = header_of("POST", "/1.0/networks/ovn0/forwards",
                         "{\"listen_address\": \"198.18.0.2\"}", "Lbstate-Revision");
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        assert_same_header("PATCH", changes[i].path, changes[i].body, "Lbstate-Revision", revision);
    }
    free(revision);
}

/* The record that was changed has the newest revision. */
static void each_change_has_its_revision(void **state)
{
    static const struct {
        int status;
        const char *method;
        const char *path;
        const char *body;
        const char *found;
    } steps[] = {
        {201, "POST", "/1.0/projects", "{\"name\": \"p1\"}", "project p1"},
        {200, "PATCH", "/1.0/projects/p1", "{\"description\": \"d\"}", "project p1"},
        {200, "PATCH", "/1.0/networks/ovn0", "{\"description\": \"d\"}", "network ovn0"},
        {201, "POST", LIST, "{\"listen_address\": \"198.18.0.1\"}", "load balancer 198.18.0.1"},
        {200, "PATCH", LIST "/198.18.0.1", "{\"description\": \"d\"}", "load balancer 198.18.0.1"},
        {201, "POST", FORWARDS, "{\"listen_address\": \"198.18.0.2\"}", "forward 198.18.0.2"},
        {200, "PATCH", FORWARDS "/198.18.0.2", "{\"description\": \"d\"}", "forward 198.18.0.2"},
    };
    static const char query[] =
        "{\"database\": \"global\", \"query\": \"SELECT record FROM ("
        "SELECT 'project ' || name AS record, revision FROM projects UNION ALL "
        "SELECT 'network ' || name, revision FROM networks UNION ALL "
        "SELECT 'load balancer ' || listen_address, revision FROM networks_load_balancers UNION "
        "ALL "
        "SELECT 'forward ' || listen_address, revision FROM networks_forwards) "
        "WHERE revision = (SELECT revision FROM store_revision)\"}";

    (void)state;
    world_make(sock);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        struct http_answer answer = {0};
        char rows[128];

        assert_int_equal(world_status(sock, steps[i].method, steps[i].path, steps[i].body),
                         steps[i].status);
        snprintf(rows, sizeof rows, "\"rows\":[[\"%s\"]]", steps[i].found);
        assert_int_equal(http_call(sock, "POST", "/internal/sql", query, &answer), HTTP_ANSWERED);
        if (strstr(answer.body, rows) == NULL) {
            fail_msg("%s isn't in %s", rows, answer.body);
        }
        http_answer_close(&answer);
    }
}

static void revisions_belong_to_a_history(void **state)
{
    char *history;
    char *other;

    (void)state;
    world_make(sock);
    history = header_of("GET", "/1.0/networks/ovn0", NULL, "Lbstate-History");
    assert_int_equal(strlen(history), 32);
    assert_same_header("POST", LIST, "{\"listen_address\": \"198.18.0.1\"}", "Lbstate-History",
                       history);
    assert_same_header("PATCH", LIST "/198.18.0.1", "{}", "Lbstate-History", history);
    kill_and_restart();
    assert_same_header("GET", LIST "?consistency=local", NULL, "Lbstate-History", history);
    assert_same_header("GET", LIST, NULL, "Lbstate-History", history);

    /* A new database counts the same revisions again. */
    daemon_close(&world_daemon, false);
    assert_int_equal(daemon_init(&world_daemon), 0);
    assert_int_equal(daemon_start(&world_daemon), 0);
    world_make(sock);
    other = header_of("GET", "/1.0/networks/ovn0", NULL, "Lbstate-History");
    assert_string_not_equal(other, history);
    free(other);
    free(history);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_client_shows_what_the_daemon_knows_besides_records,
                                        world_set_up, world_tear_down),
        cmocka_unit_test_setup_teardown(server_says_what_it_is, world_set_up, world_tear_down),
        cmocka_unit_test_setup_teardown(record_is_stored_read_changed_and_deleted, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(patch_changes_only_what_it_names, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(any_spelling_finds_the_record, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(bytes_that_are_no_text_are_replaced, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(change_without_a_difference_keeps_the_revision,
                                        world_set_up, world_tear_down),
        cmocka_unit_test_setup_teardown(each_change_has_its_revision, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(revisions_belong_to_a_history, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(lists_are_in_order, world_set_up, world_tear_down),
        cmocka_unit_test_setup_teardown(state_has_a_limit, world_set_up, world_tear_down),
        cmocka_unit_test_setup_teardown(state_is_that_of_the_target_port, world_set_up,
                                        world_tear_down),
        cmocka_unit_test_setup_teardown(stale_change_is_refused, world_set_up, world_tear_down),
        cmocka_unit_test_setup_teardown(location_names_the_project_that_has_the_network,
                                        world_set_up, world_tear_down),
    };

    return cmocka_run_group_tests_name("records", tests, NULL, NULL);
}
