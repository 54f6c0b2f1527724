/* lbctl import: the requests that it sends, and its report. */
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/unit/ctl_fixture.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>

static const char everything[] =
    "{\"load_balancers\":{\"web/ovn0\":["
    "{\"listen_address\":\"192.0.2.1\",\"description\":\"one\",\"config\":{\"user.a\":\"b\"},"
    "\"backends\":null,\"ports\":null,\"location\":\"\"},"
    "{\"listen_address\":\"2001:DB8::00:1\",\"description\":\"\",\"config\":{},"
    "\"backends\":[{\"name\":\"b1\",\"target_address\":\"10.0.0.1\",\"target_port\":\"80, 81\"}],"
    "\"ports\":[{\"protocol\":\"tcp\",\"listen_port\":\"80,81\",\"target_backend\":[\"b1\"]}]}"
    "]},\"networks\":["
    "{\"name\":\"ovn0\",\"type\":\"ovn\",\"managed\":true,\"project\":\"web\",\"description\":\"\","
    "\"config\":{\"network\":\"UPLINK\",\"volatile.x\":\"y\"},\"used_by\":[],\"status\":"
    "\"Created\"},"
    "{\"name\":\"lo\",\"type\":\"loopback\",\"managed\":false,\"project\":\"default\"},"
    "{\"name\":\"UPLINK\",\"type\":\"physical\",\"managed\":true,\"project\":\"default\","
    "\"description\":\"up\",\"config\":{}}],"
    "\"projects\":[{\"name\":\"web\",\"description\":\"\",\"config\":{},\"used_by\":[\"x\"]}]}";

static size_t find_request(struct fake_incus *incus, const char *start)
{
    for (size_t i = 0; i < fake_daemon_n_requests(incus->daemon); i++) {
        if (strncmp(fake_daemon_request(incus->daemon, i), start, strlen(start)) == 0) {
            return i;
        }
    }
    fail_msg("no request starts with %s", start);
    return 0;
}

static void kinds_go_in_order(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    assert_int_equal(lbctl_with(everything, fake_daemon_socket(incus.daemon), "import", "-"), 0);
    assert_string_equal(ctl_printed.out, "");
    assert_string_equal(ctl_printed.err,
                        "projects:       1 created, 0 unchanged, 0 updated, 0 failed\n"
                        "uplinks:        1 created, 0 unchanged, 0 updated, 0 failed\n"
                        "networks:       1 created, 0 unchanged, 0 updated, 0 failed\n"
                        "load balancers: 2 created, 0 unchanged, 0 updated, 0 failed\n"
                        "forwards:       0 created, 0 unchanged, 0 updated, 0 failed\n"
                        "unmanaged networks skipped: 1\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 5);
    assert_string_equal(fake_daemon_request(incus.daemon, 0),
                        "POST /1.0/projects {\"description\":\"\",\"config\":{},\"name\":\"web\"}");
    assert_string_equal(fake_daemon_request(incus.daemon, 1),
                        "POST /1.0/networks?project=default {\"description\":\"up\",\"config\":{},"
                        "\"type\":\"physical\",\"name\":\"UPLINK\"}");
    assert_string_equal(fake_daemon_request(incus.daemon, 2),
                        "POST /1.0/networks?project=web {\"description\":\"\",\"config\":{"
                        "\"network\":\"UPLINK\",\"volatile.x\":\"y\"},\"type\":\"ovn\",\"name\":"
                        "\"ovn0\"}");
    find_request(&incus, "POST /1.0/networks/ovn0/load-balancers?project=web {\"description\":"
                         "\"one\",\"config\":{\"user.a\":\"b\"},\"listen_address\":\"192.0.2.1\"}");
    stop(&incus);
}

static void an_import_can_be_repeated(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with(everything, socket, "import", "-"), 0);
    /* As the daemon would give it: canonical, trimmed, with lists for null. */
    fake_incus_add(&incus, "web", "/1.0/networks/ovn0/load-balancers/2001:DB8::00:1",
                   "{\"listen_address\":\"2001:db8::1\",\"description\":\"\",\"config\":{},"
                   "\"backends\":[{\"name\":\"b1\",\"description\":\"\",\"target_address\":"
                   "\"10.0.0.1\",\"target_port\":\"80,81\"}],\"ports\":[{\"description\":\"\","
                   "\"protocol\":\"tcp\",\"listen_port\":\"80,81\",\"target_backend\":[\"b1\"]}]}");
    assert_int_equal(lbctl_with(everything, socket, "import", "-"), 0);
    assert_string_equal(ctl_printed.err,
                        "projects:       0 created, 1 unchanged, 0 updated, 0 failed\n"
                        "uplinks:        0 created, 1 unchanged, 0 updated, 0 failed\n"
                        "networks:       0 created, 1 unchanged, 0 updated, 0 failed\n"
                        "load balancers: 0 created, 2 unchanged, 0 updated, 0 failed\n"
                        "forwards:       0 created, 0 unchanged, 0 updated, 0 failed\n"
                        "unmanaged networks skipped: 1\n");
    stop(&incus);
}

static void what_differs_is_left_unless_update_is_given(void **state)
{
    static const char changed[] =
        "{\"p/n\":[{\"listen_address\":\"192.0.2.1\",\"description\":\"new\"}]}";
    static const char path[] = "/1.0/networks/n/load-balancers/192.0.2.1";
    struct fake_incus incus = {0};
    const char *socket;
    char *record;

    (void)state;
    fake_incus_start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "p", "/1.0/networks/n", "{}");
    fake_incus_add(&incus, "p", path,
                   "{\"listen_address\":\"192.0.2.1\",\"description\":\"old\",\"config\":{}}");
    assert_int_equal(lbctl_with(changed, socket, "import", "-"), 1);
    assert_non_null(strstr(ctl_printed.err,
                           "Error: standard input: $[\"p/n\"][0] (192.0.2.1): The record exists "
                           "and differs. It wasn't changed; to replace it, use --update\n"));
    assert_non_null(strstr(ctl_printed.err, "\nError: 1 of 1 records failed\n"));
    record = fake_incus_record(&incus, "p", path);
    assert_non_null(strstr(record, "\"old\""));
    free(record);
    assert_int_equal(lbctl_with(changed, socket, "import", "-", "--update"), 0);
    assert_non_null(strstr(ctl_printed.err,
                           "load balancers: 0 created, 0 unchanged, 1 updated, 0 failed\n"
                           "forwards:       0 created, 0 unchanged, 0 updated, 0 failed\n"));
    record = fake_incus_record(&incus, "p", path);
    assert_non_null(strstr(record, "\"new\""));
    free(record);
    stop(&incus);

    /* Somebody else changes it between the look and the update. */
    incus = (struct fake_incus){.n_interferences = 1};
    fake_incus_start(&incus);
    fake_incus_add(&incus, "p", "/1.0/networks/n", "{}");
    fake_incus_add(&incus, "p", path, "{\"listen_address\":\"192.0.2.1\"}");
    assert_int_equal(
        lbctl_with(changed, fake_daemon_socket(incus.daemon), "import", "-", "--update"), 1);
    assert_non_null(strstr(ctl_printed.err, "(192.0.2.1): ETag doesn't match\n"));
    stop(&incus);
}

static void a_failure_does_not_stop_the_others(void **state)
{
    struct fake_incus incus = {.refused_name = "192.0.2.1"};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with(everything, socket, "import", "-"), 1);
    assert_non_null(strstr(ctl_printed.err,
                           "Error: standard input: $.load_balancers[\"web/ovn0\"][0] (192.0.2.1): "
                           "Refused by the test\n"));
    assert_non_null(strstr(ctl_printed.err,
                           "load balancers: 1 created, 0 unchanged, 0 updated, 1 failed\n"
                           "forwards:       0 created, 0 unchanged, 0 updated, 0 failed\n"));
    assert_int_equal(fake_incus_n_records(&incus), 4);
    assert_int_equal(lbctl_with(everything, socket, "import", "-", "-f", "json"), 1);
    assert_string_equal(
        ctl_printed.out,
        "{\"projects\":{\"created\":0,\"unchanged\":1,\"updated\":0,\"failed\":0,\"unsent\":0},"
        "\"uplinks\":{\"created\":0,\"unchanged\":1,\"updated\":0,\"failed\":0,\"unsent\":0},"
        "\"networks\":{\"created\":0,\"unchanged\":1,\"updated\":0,\"failed\":0,\"unsent\":0},"
        "\"load_balancers\":{\"created\":0,\"unchanged\":1,\"updated\":0,\"failed\":1,\"unsent\":0}"
        ",\"forwards\":{\"created\":0,\"unchanged\":0,\"updated\":0,\"failed\":0,\"unsent\":0}"
        ",\"server\":{\"created\":0,\"unchanged\":0,\"updated\":0,\"failed\":0,\"unsent\":0}"
        ",\"skipped\":1,\"failures\":[{\"place\":\"standard input: "
        "$.load_balancers[\\\"web/ovn0\\\"][0]\",\"name\":\"192.0.2.1\",\"error\":\"Refused by the "
        "test\"}]}\n");
    assert_string_equal(ctl_printed.err, "Error: 1 of 5 records failed\n");
    stop(&incus);
}

/* COUNT load balancers in p/n; for free(). */
static char *many(size_t count)
{
    char *text = malloc(64 + count * 64);
    size_t size;

    assert_non_null(text);
    size = (size_t)sprintf(text, "{\"p/n\":[");
    for (size_t i = 0; i < count; i++) {
        size += (size_t)sprintf(text + size, "%s{\"listen_address\":\"10.0.%zu.%zu\"}",
                                i == 0 ? "" : ",", i / 250, i % 250);
    }
    memcpy(text + size, "]}", 3);
    return text;
}

static void many_are_in_flight_at_once(void **state)
{
    struct fake_incus incus = {.hold = 7};
    char *text = many(700);

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "p", "/1.0/networks/n", "{}");
    assert_int_equal(
        lbctl_with(text, fake_daemon_socket(incus.daemon), "import", "-", "--connections", "7"), 0);
    assert_int_equal(fake_incus_n_records(&incus), 701);
    assert_int_equal(fake_daemon_max_held(incus.daemon), 7);
    stop(&incus);
    free(text);
}

static void an_import_stops_when_the_daemon_is_gone(void **state)
{
    struct fake_incus incus = {.vanish_after = 12}; /* The first asks for all records. */
    char *text = many(100);

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "p", "/1.0/networks/n", "{}");
    assert_int_equal(
        lbctl_with(text, fake_daemon_socket(incus.daemon), "import", "-", "--connections", "1"), 3);
    assert_non_null(strstr(ctl_printed.err,
                           "$[\"p/n\"][10] (10.0.0.10): Whether the change was made is unknown"));
    assert_non_null(
        strstr(ctl_printed.err,
               "load balancers: 10 created, 0 unchanged, 0 updated, 2 failed, 88 not sent\n"
               "forwards:       0 created, 0 unchanged, 0 updated, 0 failed\n"));
    assert_non_null(strstr(ctl_printed.err, "\nError: Can't reach lbstated on "));
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 12);
    stop(&incus);
    free(text);
}

/* The address belongs to another network: there is no such record, though it can't be made. */
static void be_in_the_way(void *data, const struct fake_request *request,
                          struct fake_answer *answer)
{
    (void)data;
    if (strcmp(request->method, "POST") == 0) {
        fake_error(answer, 409, "192.0.2.1 overlaps with another network");
    } else {
        fake_error(answer, 404, "Network load balancer not found");
    }
}

static void what_is_in_the_way_is_told(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(be_in_the_way, NULL);

    (void)state;
    assert_int_equal(lbctl_with("{\"p/n\":[{\"listen_address\":\"192.0.2.1\"}]}",
                                fake_daemon_socket(daemon), "import", "-"),
                     1);
    assert_non_null(
        strstr(ctl_printed.err, "(192.0.2.1): 192.0.2.1 overlaps with another network"));
    assert_null(strstr(ctl_printed.err, "not found"));
    ctl_run_end();
    fake_daemon_stop(daemon);
}

/* A cluster that is being upgraded, and has the load balancer. */
static void lack_version_2(void *data, const struct fake_request *request,
                           struct fake_answer *answer)
{
    (void)data;
    if (strncmp(request->target, "/2.0/", strlen("/2.0/")) == 0) {
        fake_error(answer, 503, "The request needs a newer schema than the cluster has");
    } else if (strcmp(request->method, "POST") == 0) {
        fake_error(answer, 409, "A load balancer for that listen address already exists");
    } else {
        answer->body = strdup("{\"type\":\"sync\",\"metadata\":{\"listen_address\":\"192.0.2.1\","
                              "\"backends\":[{\"name\":\"a\"}]}}");
    }
}

static void only_weights_need_version_2(void **state)
{
#define FILE_WITH(ADDRESS, MEMBERS)                                                                \
    "{\"p/n\":[{\"listen_address\":\"" ADDRESS "\",\"backends\":[{\"name\":\"a\"," MEMBERS "}]}]}"
    struct fake_daemon *daemon = fake_daemon_start(lack_version_2, NULL);
    const char *socket = fake_daemon_socket(daemon);

    (void)state;
    assert_int_equal(lbctl_with(FILE_WITH("192.0.2.1", "\"weight\":1,\"state\":\"active\""), socket,
                                "import", "-"),
                     0);
    assert_non_null(strstr(ctl_printed.err, "load balancers: 0 created, 1 unchanged"));
    assert_int_equal(lbctl_with(FILE_WITH("192.0.2.1", "\"weight\":2"), socket, "import", "-"), 1);
    assert_non_null(strstr(ctl_printed.err, "needs a newer schema"));
    assert_int_equal(lbctl_with(FILE_WITH("0::0", "\"state\":\"off\""), socket, "import", "-"), 1);
    assert_non_null(strstr(ctl_printed.err, "is an unspecified address"));
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void forwards_are_imported_last(void **state)
{
    static const char text[] =
        "{\"forwards\":{\"web/ovn0\":[{\"listen_address\":\"192.0.2.3\",\"description\":\"f\","
        "\"config\":{\"target_address\":\"10.0.0.9\"},\"ports\":[{\"protocol\":\"tcp\","
        "\"listen_port\":\"80\",\"target_address\":\"10.0.0.8\",\"snat\":false}],"
        "\"location\":\"\"}]},"
        "\"load_balancers\":{\"web/ovn0\":[{\"listen_address\":\"192.0.2.2\"}]}}";
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "web", "/1.0/networks/ovn0", "{}");
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with(text, socket, "import", "-"), 0);
    assert_non_null(strstr(ctl_printed.err, "forwards:       1 created, 0 unchanged, 0 updated, 0 "
                                            "failed\n"));
    assert_true(find_request(&incus, "POST /1.0/networks/ovn0/load-balancers?project=web") <
                find_request(&incus, "POST /1.0/networks/ovn0/forwards?project=web"));
    assert_string_equal(
        fake_daemon_request(incus.daemon, 1),
        "POST /1.0/networks/ovn0/forwards?project=web {\"description\":\"f\",\"config\":{"
        "\"target_address\":\"10.0.0.9\"},\"ports\":[{\"protocol\":\"tcp\",\"listen_port\":"
        "\"80\",\"target_address\":\"10.0.0.8\",\"snat\":false}],\"listen_address\":"
        "\"192.0.2.3\"}");
    assert_int_equal(lbctl_with(text, socket, "import", "-", "-f", "json"), 0);
    assert_non_null(strstr(ctl_printed.out, "\"forwards\":{\"created\":0,\"unchanged\":1,"));
    stop(&incus);
}

static void what_a_dump_leaves_in_doubt_is_told(void **state)
{
    static const char dump[] =
        "BEGIN TRANSACTION;"
        "CREATE TABLE projects (id INTEGER, name TEXT, description TEXT);"
        "CREATE TABLE projects_config (project_id INTEGER, key TEXT, value TEXT);"
        "CREATE TABLE networks (id INTEGER, project_id INTEGER, name TEXT, description TEXT,"
        " type INTEGER);"
        "CREATE TABLE networks_config (network_id INTEGER, node_id INTEGER, key TEXT, value TEXT);"
        "CREATE TABLE networks_load_balancers (id INTEGER, network_id INTEGER,"
        " listen_address TEXT, description TEXT, backends TEXT, ports TEXT);"
        "CREATE TABLE networks_load_balancers_config (network_load_balancer_id INTEGER, key TEXT,"
        " value TEXT);"
        "CREATE TABLE networks_forwards (id INTEGER, network_id INTEGER, listen_address TEXT,"
        " description TEXT, ports TEXT);"
        "CREATE TABLE networks_forwards_config (network_forward_id INTEGER, key TEXT, value TEXT);"
        "INSERT INTO projects VALUES(3,'web',replace('a\\nb\\nc','\\n',char(10)));COMMIT;";
    static const char warning[] = "Warning: standard input: projects, id 3 (web): description may "
                                  "not be exact: ";
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    assert_int_equal(
        lbctl_with(dump, fake_daemon_socket(incus.daemon), "import", "--incus-dump", "-"), 0);
    assert_int_equal(strncmp(ctl_printed.err, warning, sizeof warning - 1), 0);
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 1);
    assert_string_equal(
        fake_daemon_request(incus.daemon, 0),
        "POST /1.0/projects {\"description\":\"a\\nb\\nc\",\"config\":{},\"name\":\"web\"}");
    /* A dump is no JSON, and JSON no dump: nothing is sent. */
    assert_int_equal(lbctl_with(dump, fake_daemon_socket(incus.daemon), "import", "-"), 1);
    assert_int_equal(
        lbctl_with(everything, fake_daemon_socket(incus.daemon), "import", "--incus-dump", "-"), 1);
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 1);
    stop(&incus);
}

static void another_project_than_the_one_that_is_named_is_refused(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "web", "/1.0/networks/ovn0", "{}");
    assert_int_equal(lbctl_with(everything, socket, "import", "-", "--project", "p9"), 1);
    assert_string_equal(ctl_printed.err,
                        "Error: standard input: $.load_balancers[\"web/ovn0\"][0]: the record "
                        "belongs to project \"web\", but --project is \"p9\". Nothing was sent\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    assert_int_equal(lbctl_with("{\"web/ovn0\":[{\"listen_address\":\"192.0.2.1\"}]}", socket,
                                "import", "-", "--project", "web"),
                     0);
    assert_int_equal(lbctl_with("[{\"name\":\"n\",\"type\":\"ovn\"}]", socket, "import", "-",
                                "--project", "web"),
                     0);
    assert_int_equal(find_request(&incus, "POST /1.0/networks?project=web "), 1);
    stop(&incus);
}

/* What restricts a project may name uplinks, and forbid what the project has. */
static void restrictions_of_projects_come_last(void **state)
{
    static const char text[] =
        "{\"projects\":[{\"name\":\"p\",\"config\":{\"user.a\":\"b\",\"restricted\":\"true\","
        "\"restricted.networks.uplinks\":\"UP\",\"limits.networks\":\"1\"}}],\"networks\":["
        "{\"name\":\"UP\",\"type\":\"physical\"},{\"name\":\"n\",\"type\":\"ovn\","
        "\"project\":\"p\"}]}";
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    assert_int_equal(lbctl_with(text, fake_daemon_socket(incus.daemon), "import", "-"), 0);
    assert_non_null(strstr(ctl_printed.err, "projects:       1 created, 0 unchanged, 0 updated, "));
    assert_string_equal(fake_daemon_request(incus.daemon, 0),
                        "POST /1.0/projects {\"config\":{\"user.a\":\"b\"},\"name\":\"p\"}");
    assert_string_equal(
        fake_daemon_request(incus.daemon, 3),
        "PATCH /1.0/projects/p {\"config\":{\"user.a\":\"b\",\"restricted\":\"true\","
        "\"restricted.networks.uplinks\":\"UP\",\"limits.networks\":\"1\"},\"name\":\"p\"}");
    stop(&incus);
}

/* Such a restriction may name an uplink that the same file has. */
static void a_project_is_replaced_after_the_uplinks(void **state)
{
    static const char text[] =
        "{\"projects\":[{\"name\":\"p\",\"config\":{\"restricted.networks.uplinks\":\"UP\"}}],"
        "\"networks\":[{\"name\":\"UP\",\"type\":\"physical\"}]}";
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "-", "/1.0/projects/p", "{\"config\":{\"user.a\":\"b\"}}");
    assert_int_equal(lbctl_with(text, fake_daemon_socket(incus.daemon), "import", "-", "--update"),
                     0);
    assert_non_null(strstr(ctl_printed.err, "projects:       0 created, 0 unchanged, 1 updated, "));
    assert_true(find_request(&incus, "POST /1.0/networks") <
                find_request(&incus, "PUT /1.0/projects/p "));
    stop(&incus);
}

/* The project "default" exists before anybody made it. */
static void the_first_project_counts_as_updated(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "-", "/1.0/projects/default",
                   "{\"description\":\"Default Incus project\",\"config\":{}}");
    assert_int_equal(lbctl_with("{\"projects\":[{\"name\":\"default\",\"description\":\"d\"}]}",
                                fake_daemon_socket(incus.daemon), "import", "-"),
                     0);
    assert_non_null(strstr(ctl_printed.err, "projects:       0 created, 0 unchanged, 1 updated, "));
    find_request(&incus, "PATCH /1.0/projects/default {\"description\":\"d\"");
    stop(&incus);
}

/* Of many records the daemon is asked for all that it has. */
static void what_is_there_costs_one_request(void **state)
{
    struct fake_incus incus = {0};
    char *text = many(60);
    char *all;

    (void)state;
    fake_incus_start(&incus);
    all = malloc(strlen(text) + sizeof "{\"load_balancers\":}");
    assert_non_null(all);
    sprintf(all, "{\"load_balancers\":%s}", text);
    fake_incus_add(&incus, "default", "/internal/export", all);
    assert_int_equal(lbctl_with(text, fake_daemon_socket(incus.daemon), "import", "-"), 0);
    assert_non_null(strstr(ctl_printed.err, "load balancers: 0 created, 60 unchanged, 0 updated"));
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 1);
    stop(&incus);
    free(all);
    free(text);
}

/* Many records are compared with those at the start. What somebody else changes later isn't
 * overwritten. */
static void an_update_of_many_overwrites_nothing_new(void **state)
{
    struct fake_incus incus = {.n_interferences = 1};
    char *text = many(60);

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/internal/export",
                   "{\"load_balancers\":{\"p/n\":[{\"listen_address\":\"10.0.0.7\","
                   "\"description\":\"old\"}]}}");
    fake_incus_add(&incus, "p", "/1.0/networks/n", "{}");
    fake_incus_add(&incus, "p", "/1.0/networks/n/load-balancers/10.0.0.7",
                   "{\"listen_address\":\"10.0.0.7\",\"description\":\"old\"}");
    assert_int_equal(lbctl_with(text, fake_daemon_socket(incus.daemon), "import", "-", "--update"),
                     1);
    assert_non_null(strstr(ctl_printed.err, "(10.0.0.7): ETag doesn't match\n"));
    assert_non_null(
        strstr(ctl_printed.err, "load balancers: 59 created, 0 unchanged, 0 updated, 1 "));
    stop(&incus);
    free(text);
}

/* Records that name no project are those of --project. */
static void records_are_looked_up_in_the_chosen_project(void **state)
{
    static const char text[] = "[{\"name\":\"n\",\"type\":\"ovn\"}]";
    static const char theirs[] =
        "{\"projects\":[{\"name\":\"web\",\"config\":{\"features.networks\":\"true\"}}],"
        "\"networks\":[{\"name\":\"n\",\"type\":\"ovn\",\"project\":\"web\"}]}";
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/internal/export", theirs);
    fake_incus_add(&incus, "web", "/internal/export", theirs);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with(text, socket, "import", "-", "--dry-run", "--project", "web"), 0);
    assert_string_equal(ctl_printed.out, "");
    assert_int_equal(lbctl_with(text, socket, "import", "-", "--dry-run"), 0);
    assert_string_equal(ctl_printed.out, "create network n\n");
    stop(&incus);
}

/* A project that the daemon doesn't know yet has none of the records of "default", though its network
 * may have the same name. */
static void a_new_project_has_nothing(void **state)
{
    static const char theirs[] =
        "{\"projects\":[{\"name\":\"default\",\"config\":{\"features.networks\":\"true\"}}],"
        "\"networks\":[{\"name\":\"n\",\"type\":\"ovn\",\"project\":\"default\",\"config\":{}}]}";
    static const char ours[] =
        "{\"projects\":[{\"name\":\"p\",\"config\":{\"features.networks\":\"true\"}}],"
        "\"networks\":[{\"name\":\"n\",\"type\":\"ovn\",\"project\":\"p\",\"config\":{}}]}";
    struct fake_incus incus = {0};

    (void)state;
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/internal/export", theirs);
    assert_int_equal(lbctl_with(ours, fake_daemon_socket(incus.daemon), "import", "-", "--dry-run"),
                     0);
    assert_string_equal(ctl_printed.out, "create project p\ncreate network n in p\n");
    stop(&incus);
}

/* Whether a project has networks of its own is told by a boolean, as the daemon reads it. */
static void networks_are_those_of_the_project_that_has_them(void **state)
{
    static const struct {
        const char *config;
        bool is_own;
    } cases[] = {
        {"\"features.networks\":\"true\"", true}, {"\"features.networks\":\"TRUE\"", true},
        {"\"features.networks\":\"1\"", true},    {"\"features.networks\":\"yes\"", true},
        {"\"features.networks\":\"on\"", true},   {"\"features.networks\":\"false\"", false},
        {"\"features.networks\":\"0\"", false},   {"\"features.networks\":\"no\"", false},
        {"\"features.networks\":\"\"", false},    {"", false},
    };
    static const char ours[] =
        "{\"load_balancers\":{\"p/n\":[{\"listen_address\":\"192.0.2.1\"}]}}";

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fake_incus incus = {0};
        char theirs[512];

        snprintf(theirs, sizeof theirs,
                 "{\"projects\":[{\"name\":\"p\",\"config\":{%s}}],\"load_balancers\":{"
                 "\"default/n\":[{\"listen_address\":\"192.0.2.1\"}]}}",
                 cases[i].config);
        fake_incus_start(&incus);
        fake_incus_add(&incus, "default", "/internal/export", theirs);
        assert_int_equal(
            lbctl_with(ours, fake_daemon_socket(incus.daemon), "import", "-", "--dry-run"), 0);
        assert_string_equal(ctl_printed.out,
                            cases[i].is_own ? "create load balancer 192.0.2.1 in p/n\n" : "");
        stop(&incus);
    }
}

static void a_dry_run_changes_nothing(void **state)
{
    static const char ours[] =
        "{\"projects\":[{\"name\":\"default\",\"description\":\"d\",\"server\":{\"config\":{"
        "\"user.a\":\"b\"}}}],\"load_balancers\":{\"p/n\":[{\"listen_address\":\"192.0.2.1\"},"
        "{\"listen_address\":\"2001:DB8::00:1\"},{\"listen_address\":\"192.0.2.3\"}]}}";
    static const char theirs[] =
        "{\"projects\":[{\"name\":\"default\",\"description\":\"Default Incus project\","
        "\"server\":{\"config\":{}}}],\"load_balancers\":{\"p/n\":[{\"listen_address\":"
        "\"2001:db8::1\"},{\"listen_address\":\"192.0.2.3\",\"description\":\"other\"}]}}";
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    fake_incus_start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl_with(ours, socket, "import", "-", "--dry-run"), 1);
    assert_non_null(
        strstr(ctl_printed.err, "Error: This version of lbstated doesn't support exports"));
    fake_incus_add(&incus, "default", "/internal/export", theirs);
    assert_int_equal(lbctl_with(ours, socket, "import", "-", "--dry-run"), 1);
    assert_string_equal(ctl_printed.out, "update project default\n"
                                         "update settings of the server\n"
                                         "create load balancer 192.0.2.1 in p/n\n");
    assert_non_null(strstr(ctl_printed.err, "(192.0.2.3): The record exists and differs. "));
    assert_non_null(strstr(ctl_printed.err,
                           "load balancers: 1 to create, 1 unchanged, 0 to update, 1 different\n"));
    assert_int_equal(lbctl_with(ours, socket, "import", "-", "--dry-run", "--update", "-f", "json"),
                     0);
    assert_non_null(strstr(
        ctl_printed.out,
        "\"changes\":[{\"action\":\"update\",\"kind\":\"projects\",\"name\":\"default\"},{"
        "\"action\":\"update\",\"kind\":\"server\",\"name\":\"server\"},{\"action\":\"create\","
        "\"kind\":\"load_balancers\",\"name\":\"192.0.2.1\",\"project\":\"p\",\"network\":\"n\"},"
        "{\"action\":\"update\",\"kind\":\"load_balancers\",\"name\":\"192.0.2.3\","));
    for (size_t i = 0; i < fake_daemon_n_requests(incus.daemon); i++) {
        assert_string_equal(fake_daemon_request(incus.daemon, i), "GET /internal/export ");
    }
    stop(&incus);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_in_the_way_is_told),
        cmocka_unit_test(only_weights_need_version_2),
        cmocka_unit_test(forwards_are_imported_last),
        cmocka_unit_test(what_a_dump_leaves_in_doubt_is_told),
        cmocka_unit_test(another_project_than_the_one_that_is_named_is_refused),
        cmocka_unit_test(restrictions_of_projects_come_last),
        cmocka_unit_test(a_project_is_replaced_after_the_uplinks),
        cmocka_unit_test(the_first_project_counts_as_updated),
        cmocka_unit_test(what_is_there_costs_one_request),
        cmocka_unit_test(an_update_of_many_overwrites_nothing_new),
        cmocka_unit_test(records_are_looked_up_in_the_chosen_project),
        cmocka_unit_test(a_new_project_has_nothing),
        cmocka_unit_test(networks_are_those_of_the_project_that_has_them),
        cmocka_unit_test(a_dry_run_changes_nothing),
        cmocka_unit_test(kinds_go_in_order),
        cmocka_unit_test(an_import_can_be_repeated),
        cmocka_unit_test(what_differs_is_left_unless_update_is_given),
        cmocka_unit_test(a_failure_does_not_stop_the_others),
        cmocka_unit_test(many_are_in_flight_at_once),
        cmocka_unit_test(an_import_stops_when_the_daemon_is_gone),
    };

    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
