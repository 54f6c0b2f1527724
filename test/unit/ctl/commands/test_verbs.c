/* lbctl's verbs on records, against a daemon in memory. */
#include "lbstate/lbstate.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/unit/ctl/ctl_fixture.h"

#include <limits.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>

/* JSON begins with ctl_record_text, whose backend has gained the fields of /2.0. */
static void assert_whole_record(const char *json)
{
    static const char gained[] = ",\"weight\":1,\"state\":\"active\",\"backup\":false";
    const char *rest = strstr(ctl_record_text, "}],\"ports\"");
    const size_t size = (size_t)(rest - ctl_record_text);

    assert_memory_equal(json, ctl_record_text, size);
    assert_memory_equal(json + size, gained, strlen(gained));
    assert_memory_equal(json + size + strlen(gained), rest, strlen(rest));
}

static void lists_and_records_are_shown(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "net", "list"), 0);
    assert_string_equal(
        ctl_printed.out,
        "+------+------+---------+---------------+------+-------------+---------+---------+\n"
        "| NAME | TYPE | MANAGED |     IPV4      | IPV6 | DESCRIPTION | USED BY |  STATE  |\n"
        "+------+------+---------+---------------+------+-------------+---------+---------+\n"
        "| ovn0 | ovn  | YES     | 10.10.10.1/24 |      |             | 2       | CREATED |\n"
        "+------+------+---------+---------------+------+-------------+---------+---------+\n");
    assert_int_equal(lbctl(socket, "network", "list", "--all-projects"), 0);
    assert_body(&incus, 1, "GET /1.0/networks?recursion=1&all-projects=true ");
    assert_non_null(strstr(ctl_printed.out, "| default | ovn0 | ovn "));
    assert_int_equal(lbctl(socket, "lb", "list", "ovn0"), 0);
    assert_string_equal(
        ctl_printed.out,
        "+----------------+-------------+-------+---------------+----------------+\n"
        "| LISTEN ADDRESS | DESCRIPTION | PORTS | LISTEN PORTS  |    BACKENDS    |\n"
        "+----------------+-------------+-------+---------------+----------------+\n"
        "| 192.0.2.1      | d           | 2     | tcp:80 udp:53 | 10.10.10.10:80 |\n"
        "+----------------+-------------+-------+---------------+----------------+\n");
    assert_int_equal(lbctl(socket, "lb", "list", "ovn0", "-f", "json"), 0);
    assert_int_equal(ctl_printed.out[0], '[');
    assert_whole_record(ctl_printed.out + 1);
    assert_int_equal(lbctl(socket, "lb", "show", "ovn0", "192.0.2.1", "--format=json"), 0);
    assert_memory_equal(ctl_printed.out, ctl_record_text, strlen(ctl_record_text));
    assert_int_equal(lbctl(socket, "network", "show", "ovn0"), 0);
    assert_string_equal(ctl_printed.out, "config:\n"
                                         "  ipv4.address: 10.10.10.1/24\n"
                                         "description: \"\"\n"
                                         "name: ovn0\n"
                                         "type: ovn\n"
                                         "used_by:\n"
                                         "- a\n"
                                         "- b\n"
                                         "managed: true\n"
                                         "status: Created\n"
                                         "locations:\n"
                                         "- none\n"
                                         "project: default\n");
    assert_int_equal(lbctl(socket, "--project", "p x", "lb", "list", "a/b"), 0);
    assert_body(&incus, 10, "GET /1.0/networks/a%2Fb/load-balancers?recursion=1&project=p%20x ");
    stop(&incus);
}

static void records_are_created_and_deleted(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "project", "create", "p1", "features.networks=true"), 0);
    assert_string_equal(ctl_printed.out, "Project p1 created\n");
    assert_int_equal(lbctl(socket, "network", "create", "ovn1", "--type=ovn", "network=UPLINK",
                           "user.x=a=b", "--description", "de"),
                     0);
    assert_string_equal(ctl_printed.out, "Network ovn1 created\n");
    assert_int_equal(
        lbctl(socket, "lb", "create", "ovn1", "192.0.2.7", "--description=x", "healthcheck=true"),
        0);
    assert_string_equal(ctl_printed.out, "Network load balancer 192.0.2.7 created\n");
    assert_int_equal(lbctl(socket, "lb", "create", "ovn1", "192.0.2.7"), 1);
    assert_string_equal(
        ctl_printed.err,
        "Error: It already exists. To change the existing record, use the commands set or edit\n");
    assert_int_equal(lbctl(socket, "lb", "delete", "ovn1", "192.0.2.7"), 0);
    assert_string_equal(ctl_printed.out, "Network load balancer 192.0.2.7 deleted\n");
    assert_int_equal(lbctl(socket, "network", "delete", "ovn1"), 0);
    assert_string_equal(ctl_printed.out, "Network ovn1 deleted\n");
    assert_int_equal(lbctl(socket, "project", "rm", "p1"), 0);
    assert_string_equal(ctl_printed.out, "Project p1 deleted\n");
    assert_body(&incus, 0,
                "POST /1.0/projects {\"description\":\"\",\"config\":{\"features.networks\":"
                "\"true\"},\"name\":\"p1\"}");
    assert_body(&incus, 1,
                "POST /1.0/networks {\"description\":\"de\",\"config\":{\"network\":\"UPLINK\","
                "\"user.x\":\"a=b\"},\"name\":\"ovn1\",\"type\":\"ovn\"}");
    assert_body(&incus, 2,
                "POST /1.0/networks/ovn1/load-balancers {\"description\":\"x\",\"config\":{"
                "\"healthcheck\":\"true\"},\"backends\":[],\"ports\":[],\"listen_address\":"
                "\"192.0.2.7\"}");
    assert_int_equal(fake_incus_n_records(&incus), 2);
    stop(&incus);
}

static void set_changes_keys_and_properties(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "lb", "set", "ovn0", "192.0.2.1", "user.foo=", "user.x=y z"), 0);
    assert_string_equal(ctl_printed.out, "");
    assert_int_equal(lbctl(socket, "lb", "set", "ovn0", "192.0.2.1", "-p", "description="), 0);
    assert_body(&incus, 3,
                "PUT " LB " {\"description\":\"\",\"config\":{\"user.x\":\"y z\"},\"backends\":[{"
                "\"name\":\"b1\",\"description\":\"\",\"target_port\":\"80\",\"target_address\":"
                "\"10.10.10.10\"}],\"ports\":[{\"description\":\"\",\"protocol\":\"tcp\","
                "\"listen_port\":\"80\",\"target_backend\":[\"b1\"]},{\"description\":\"\","
                "\"protocol\":\"udp\",\"listen_port\":\"53\",\"target_backend\":[]}]}");
    assert_int_equal(lbctl(socket, "network", "set", "ovn0", "user.a=b"), 0);
    assert_body(&incus, 5,
                "PUT /1.0/networks/ovn0 {\"description\":\"\",\"config\":{\"ipv4.address\":"
                "\"10.10.10.1/24\",\"user.a\":\"b\"}}");
    assert_int_equal(lbctl(socket, "lb", "set", "ovn0", "192.0.2.1", "-p", "ports=x"), 2);
    assert_string_equal(
        ctl_printed.err,
        "Error: The property \"ports\" can't be changed. These can be: description\n");
    assert_int_equal(lbctl(socket, "lb", "set", "ovn0", "192.0.2.1", "-p", "ports"), 2);
    assert_int_equal(lbctl(socket, "lb", "set", "ovn0", "192.0.2.1", "-p", "desc=x"), 2);
    assert_int_equal(lbctl(socket, "lb", "get", "ovn0", "192.0.2.1", "-p", "desc"), 1);
    assert_string_equal(ctl_printed.err, "Error: The property \"desc\" does not exist\n");
    fake_incus_add(&incus, "default", "/1.0/networks/lo", "{\"managed\":false}");
    assert_int_equal(lbctl(socket, "network", "set", "lo", "a=b"), 1);
    assert_string_equal(ctl_printed.err, "Error: Only managed networks can be modified\n");
    stop(&incus);
}

static void pairs_have_a_limit(void **state)
{
    const char *argv[1100] = {"lbctl", "--socket", NOWHERE, "network", "create", "n"};
    size_t first = 6;

    (void)state;
    for (size_t i = 0; i < 1000; i++) {
        argv[first + i] = "k=v";
    }
    assert_int_equal(ctl_run(NULL, argv), 3);
    argv[first + 1000] = "k=v";
    assert_int_equal(ctl_run(NULL, argv), 2);
    assert_string_equal(ctl_printed.err, "Error: More than 1000 key=value pairs\n");
    ctl_run_end();
}

static void a_body_over_the_limit_is_not_sent(void **state)
{
    struct fake_incus incus = {0};
    char *value = malloc(LBSTATE_BODY_SIZE_MAX + 3);

    (void)state;
    assert_non_null(value);
    memset(value, 'x', LBSTATE_BODY_SIZE_MAX + 2);
    memcpy(value, "k=", 2);
    value[LBSTATE_BODY_SIZE_MAX + 2] = '\0';
    start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "network", "create", "n", value), 1);
    assert_string_equal(ctl_printed.err,
                        "Error: The request is larger than the limit of 1048576 bytes\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 0);
    stop(&incus);
    free(value);
}

/* A change that others overtook is computed anew from what they left. */
static void a_change_is_tried_again(void **state)
{
    struct fake_incus incus = {.n_interferences = 5};
    char *record;

    (void)state;
    start(&incus);
    assert_int_equal(
        lbctl(fake_daemon_socket(incus.daemon), "lb", "set", "ovn0", "192.0.2.1", "user.x=y"), 0);
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 12);
    record = fake_incus_record(&incus, "default", LB);
    assert_non_null(strstr(record, "\"description\":\"somebody else's\""));
    assert_non_null(strstr(record, "\"user.x\":\"y\""));
    free(record);
    stop(&incus);

    /* Until the time that was given is over. */
    incus = (struct fake_incus){.n_interferences = UINT_MAX};
    start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "lb", "set", "ovn0", "192.0.2.1",
                           "user.x=y", "--timeout", "1"),
                     1);
    assert_string_equal(ctl_printed.err,
                        "Error: Nothing was changed, because other clients keep changing this "
                        "record. Try again, or allow more time with --timeout\n");
    stop(&incus);
}

static void backends_and_ports_are_edited(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;
    char *record;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "lb", "backend", "add", "ovn0", "192.0.2.1", "b2", "10.10.10.3",
                           "80,81-82", "--description", "x"),
                     0);
    assert_int_equal(lbctl(socket, "lb", "backend", "add", "ovn0", "192.0.2.1", "b3", "10.10.10.4"),
                     0);
    assert_int_equal(lbctl(socket, "lb", "backend", "remove", "ovn0", "192.0.2.1", "b1"), 0);
    assert_int_equal(lbctl(socket, "lb", "backend", "remove", "ovn0", "192.0.2.1", "b1"), 1);
    assert_string_equal(ctl_printed.err, "Error: No matching backend found\n");
    assert_int_equal(
        lbctl(socket, "lb", "port", "add", "ovn0", "192.0.2.1", "tcp", "443,444", "b2 , b3"), 0);
    assert_int_equal(lbctl(socket, "lb", "port", "remove", "ovn0", "192.0.2.1", "udp", "54"), 1);
    assert_string_equal(ctl_printed.err,
                        "Error: No matching port(s) found. The ports are: tcp:80 udp:53 "
                        "tcp:443,444. Name a list whole; `port set` can give it other numbers\n");
    assert_int_equal(lbctl(socket, "lb", "port", "remove", "ovn0", "192.0.2.1", "tcp"), 1);
    assert_string_equal(ctl_printed.err,
                        "Error: Multiple ports match. Use --force to remove them all\n");
    assert_int_equal(lbctl(socket, "lb", "port", "remove", "ovn0", "192.0.2.1", "udp", "53"), 0);
    record = fake_incus_record(&incus, "default", LB);
    assert_non_null(strstr(
        record, "\"backends\":[{\"description\":\"x\",\"name\":\"b2\",\"target_address\":"
                "\"10.10.10.3\",\"target_port\":\"80,81-82\"},{\"description\":\"\",\"name\":"
                "\"b3\",\"target_address\":\"10.10.10.4\",\"target_port\":\"\"}]"));
    assert_non_null(strstr(
        record, "\"ports\":[{\"description\":\"\",\"listen_port\":\"80\",\"protocol\":\"tcp\","
                "\"target_backend\":[\"b1\"]},{\"description\":\"\",\"listen_port\":\"443,444\","
                "\"protocol\":\"tcp\",\"target_backend\":[\"b2\",\"b3\"]}]"));
    free(record);
    assert_int_equal(lbctl(socket, "lb", "port", "remove", "ovn0", "192.0.2.1", "--force"), 0);
    record = fake_incus_record(&incus, "default", LB);
    assert_non_null(strstr(record, "\"ports\":[]"));
    free(record);
    stop(&incus);
}

#define FORWARD "/1.0/networks/ovn0/forwards/192.0.2.9"

static void forwards_have_the_same_verbs(void **state)
{
    static const char forward_text[] =
        "{\"description\":\"f\",\"config\":{\"target_address\":\"10.10.10.5\"},\"ports\":[{"
        "\"description\":\"\",\"protocol\":\"udp\",\"listen_port\":\"53\",\"target_port\":\"\","
        "\"target_address\":\"10.10.10.6\",\"snat\":false}],\"listen_address\":\"192.0.2.9\","
        "\"location\":\"\"}";
    struct fake_incus incus = {0};
    const char *socket;
    char *record;

    (void)state;
    start(&incus);
    fake_incus_add(&incus, "default", FORWARD, forward_text);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "network", "forward", "list", "ovn0"), 0);
    assert_string_equal(ctl_printed.out,

                        "+----------------+-------------+------------------------+-------+---------"
                        "-----+------------+\n"
                        "| LISTEN ADDRESS | DESCRIPTION | DEFAULT TARGET ADDRESS | PORTS | LISTEN "
                        "PORTS |  TARGETS   |\n"
                        "+----------------+-------------+------------------------+-------+---------"
                        "-----+------------+\n"
                        "| 192.0.2.9      | f           | 10.10.10.5             | 1     | udp:53  "
                        "     | 10.10.10.6 |\n"
                        "+----------------+-------------+------------------------+-------+---------"
                        "-----+------------+\n");
    assert_int_equal(lbctl(socket, "net", "fwd", "show", "ovn0", "192.0.2.9"), 0);
    assert_non_null(strstr(ctl_printed.out, "  target_address: 10.10.10.5\n"));
    assert_int_equal(
        lbctl(socket, "network", "forward", "create", "ovn0", "192.0.2.8", "target_address=x"), 0);
    assert_string_equal(ctl_printed.out, "Network forward 192.0.2.8 created\n");
    assert_body(&incus, 2,
                "POST /1.0/networks/ovn0/forwards {\"description\":\"\",\"config\":{"
                "\"target_address\":\"x\"},\"ports\":[],\"listen_address\":\"192.0.2.8\"}");
    assert_int_equal(lbctl(socket, "network", "forward", "set", "ovn0", "192.0.2.9", "user.a=b",
                           "target_address="),
                     0);
    assert_int_equal(lbctl(socket, "network", "forward", "port", "add", "ovn0", "192.0.2.9", "tcp",
                           "80-81", "10.10.10.7", "8080", "--description", "x"),
                     0);
    assert_int_equal(lbctl(socket, "network", "fwd", "port", "add", "ovn0", "192.0.2.9", "tcp",
                           "82", "10.0.0.1"),
                     0);
    assert_int_equal(lbctl(socket, "network", "fwd", "port", "rm", "ovn0", "192.0.2.9", "tcp"), 1);
    assert_string_equal(ctl_printed.err,
                        "Error: Multiple ports match. Use --force to remove them all\n");
    assert_int_equal(lbctl(socket, "network", "fwd", "port", "rm", "ovn0", "192.0.2.9", "udp"), 0);
    record = fake_incus_record(&incus, "default", FORWARD);
    assert_string_equal(
        record, "{\"config\":{\"user.a\":\"b\"},\"description\":\"f\",\"listen_address\":"
                "\"192.0.2.9\",\"location\":\"\",\"ports\":[{\"description\":\"x\",\"listen_port\":"
                "\"80-81\",\"protocol\":\"tcp\",\"target_address\":\"10.10.10.7\",\"target_port\":"
                "\"8080\"},{\"description\":\"\",\"listen_port\":\"82\",\"protocol\":\"tcp\","
                "\"target_address\":\"10.0.0.1\",\"target_port\":\"\"}]}");
    free(record);
    assert_int_equal(lbctl(socket, "network", "forward", "delete", "ovn0", "192.0.2.9"), 0);
    assert_string_equal(ctl_printed.out, "Network forward 192.0.2.9 deleted\n");
    assert_null(fake_incus_record(&incus, "default", FORWARD));
    stop(&incus);
}

static void a_project_is_renamed(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    start(&incus);
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "project", "rename", "a b", "c"), 0);
    assert_string_equal(ctl_printed.out, "Project a b renamed to c\n");
    assert_body(&incus, 0, "POST /1.0/projects/a%20b {\"name\":\"c\"}");
    stop(&incus);
}

static void the_database_is_dumped(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "default", "/internal/sql", "{\"text\":\"one;\\n\\ttwo\\u001b;\\n\"}");
    assert_int_equal(lbctl(socket, "sql", ".dump"), 0);
    assert_string_equal(ctl_printed.out, "one;\n\ttwo\x1b;\n");
    assert_body(&incus, 0, "GET /internal/sql?database=global ");
    assert_int_equal(lbctl(socket, "sql", ".schema", "--format", "json"), 0);
    assert_string_equal(ctl_printed.out, "{\"text\":\"one;\\n\\ttwo\\u001B;\\n\"}\n");
    assert_body(&incus, 1, "GET /internal/sql?database=global&dump=1 ");
    fake_incus_add(&incus, "default", "/internal/sql", "{\"text\":null}");
    assert_int_equal(lbctl(socket, "sql", ".tables"), 1);
    assert_string_equal(ctl_printed.err, "Error: The answer isn't a dump\n");
    assert_body(&incus, 2, "GET /internal/sql?database=global&dump=2 ");
    stop(&incus);
}

static void break_off(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)data;
    (void)request;
    answer->raw = true;
    answer->body = strdup("HTTP/1.1 200 OK\r\nContent-Length: 9999\r\n\r\n{\"type\":\"sync\","
                          "\"metadata\":{\"text\":\"BEGIN;\\none;\\nCOMMIT;\\n");
}

/* Without its last line nobody takes it for complete. */
static void a_dump_that_breaks_off_has_no_commit(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(break_off, NULL);

    (void)state;
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "sql", ".dump"), 3);
    assert_string_equal(ctl_printed.out, "BEGIN;\none;\n");
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void answer_text(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)data;
    answer->status = strcmp(request->target, "/metrics") == 0 ? 200 : 404;
    answer->body = strdup("text\n");
}

/* Such an answer is asked for again, which must not repeat a write. */
static void a_query_may_be_answered_with_text(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(answer_text, NULL);
    const char *socket = fake_daemon_socket(daemon);

    (void)state;
    assert_int_equal(lbctl(socket, "query", "/metrics"), 0);
    assert_string_equal(ctl_printed.out, "text\n");
    assert_int_equal(lbctl(socket, "query", "/x"), 1);
    assert_string_equal(ctl_printed.out, "");
    assert_int_equal(fake_daemon_n_requests(daemon), 4);
    assert_int_equal(lbctl(socket, "query", "/x", "-X", "POST"), 1);
    assert_int_equal(fake_daemon_n_requests(daemon), 5);
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void states_are_shown_for_people(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0/state",
                   "{\"addresses\":[{\"family\":\"inet\",\"address\":\"10.10.10.1\",\"netmask\":"
                   "\"24\",\"scope\":\"link\"}],\"counters\":null,\"hwaddr\":\"\",\"mtu\":1442,"
                   "\"state\":\"up\",\"type\":\"broadcast\",\"ovn\":{\"chassis\":\"\","
                   "\"uplink_ipv4\":\"192.0.2.200\"}}");
    assert_int_equal(lbctl(socket, "network", "info", "ovn0"), 0);
    assert_string_equal(ctl_printed.out, "Name: ovn0\n"
                                         "MTU: 1442\n"
                                         "State: up\n"
                                         "Type: broadcast\n"
                                         "\n"
                                         "IP addresses:\n"
                                         "  inet\t10.10.10.1/24 (link)\n"
                                         "\n"
                                         "OVN:\n"
                                         "  IPv4 uplink address: 192.0.2.200\n");
    assert_int_equal(lbctl(socket, "network", "info", "ovn0", "-f", "csv"), 2);
    fake_incus_add(&incus, "-", "/1.0/projects/p/state",
                   "{\"resources\":{\"cpu\":{\"Limit\":-1,\"Usage\":0},\"disk.pool\":{\"Limit\":"
                   "1023,\"Usage\":1024},\"memory\":{\"Limit\":1610612736,\"Usage\":0},"
                   "\"networks\":{\"Limit\":5000,\"Usage\":2}}}");
    assert_int_equal(lbctl(socket, "project", "info", "p", "--format", "csv"), 0);
    assert_string_equal(ctl_printed.out, "CPU,UNLIMITED,0\n"
                                         "DISK (POOL),1023B,1.00KiB\n"
                                         "MEMORY,1.50GiB,0B\n"
                                         "NETWORKS,5000,2\n");
    assert_int_equal(lbctl(socket, "project", "info", "p", "--format", "yaml"), 0);
    assert_non_null(strstr(ctl_printed.out, "    Limit: 5000\n"));
    stop(&incus);
}

static void answer_leases(void *data, const struct fake_request *request,
                          struct fake_answer *answer)
{
    (void)data;
    (void)request;
    answer->body = fake_sync("[{\"hostname\":\"ovn0.gw\",\"hwaddr\":\"\",\"address\":"
                             "\"10.10.10.1\",\"type\":\"gateway\",\"location\":\"\"}]");
}

static void leases_are_listed(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(answer_leases, NULL);
    const char *socket = fake_daemon_socket(daemon);

    (void)state;
    assert_int_equal(lbctl(socket, "network", "list-leases", "ovn0", "-f", "csv"), 0);
    assert_string_equal(ctl_printed.out, "ovn0.gw,,10.10.10.1,GATEWAY\n");
    assert_string_equal(fake_daemon_request(daemon, 0), "GET /1.0/networks/ovn0/leases ");
    assert_int_equal(lbctl(socket, "network", "list-leases", "ovn0", "-c", "x"), 2);
    assert_int_equal(fake_daemon_n_requests(daemon), 1);
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void frontends_are_deleted_together(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0/load-balancers/192.0.2.2", "{}");
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0/forwards/192.0.2.3", "{}");
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0/forwards/192.0.2.4", "{}");
    assert_int_equal(lbctl(socket, "lb", "delete", "ovn0", "192.0.2.1", "192.0.2.2"), 0);
    assert_string_equal(ctl_printed.out, "Network load balancer 192.0.2.1 deleted\n"
                                         "Network load balancer 192.0.2.2 deleted\n");
    assert_int_equal(lbctl(socket, "net", "fwd", "rm", "ovn0", "192.0.2.3", "192.0.2.4", "-q"), 0);
    assert_string_equal(ctl_printed.out, "");
    assert_int_equal(fake_incus_n_records(&incus), 1);
    stop(&incus);
}

/* Each network is asked in its own project, and uplinks aren't asked. */
static void load_balancers_of_all_projects_are_listed(void **state)
{
    struct fake_incus incus = {0};

    (void)state;
    start(&incus);
    fake_incus_add(&incus, "default", "/1.0/networks/n2",
                   "{\"name\":\"n2\",\"type\":\"ovn\",\"project\":\"web\"}");
    fake_incus_add(&incus, "default", "/1.0/networks/up",
                   "{\"name\":\"up\",\"type\":\"physical\",\"project\":\"default\"}");
    fake_incus_add(&incus, "web", "/1.0/networks/n2/load-balancers/192.0.2.5",
                   "{\"listen_address\":\"192.0.2.5\",\"ports\":[]}");
    assert_int_equal(lbctl(fake_daemon_socket(incus.daemon), "lb", "list", "--all-projects", "-c",
                           "enl", "-f", "csv"),
                     0);
    assert_string_equal(ctl_printed.out, "default,ovn0,192.0.2.1\nweb,n2,192.0.2.5\n");
    assert_int_equal(fake_daemon_n_requests(incus.daemon), 3);
    stop(&incus);
}

static void lists_are_filtered_by_the_daemon(void **state)
{
    struct fake_incus incus = {0};
    const char *socket;

    (void)state;
    start(&incus);
    socket = fake_daemon_socket(incus.daemon);
    assert_int_equal(lbctl(socket, "network", "list", "o.n", "state=created", "type=ovn"), 0);
    assert_body(&incus, 0,
                "GET /1.0/networks?recursion=1&filter=name%20eq%20%22%5Eo%5C.n%22%20and%20"
                "status%20eq%20%22created%22%20and%20type%20eq%20%22ovn%22 ");
    assert_int_equal(lbctl(socket, "project", "list", "user.a=b c&d", "config.x=y"), 0);
    assert_body(&incus, 1,
                "GET /1.0/projects?recursion=1&filter=config.user.a%20eq%20%22b%20c%26d%22%20and"
                "%20config.x%20eq%20%22y%22 ");
    stop(&incus);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_and_records_are_shown),
        cmocka_unit_test(records_are_created_and_deleted),
        cmocka_unit_test(set_changes_keys_and_properties),
        cmocka_unit_test(pairs_have_a_limit),
        cmocka_unit_test(a_body_over_the_limit_is_not_sent),
        cmocka_unit_test(a_change_is_tried_again),
        cmocka_unit_test(backends_and_ports_are_edited),
        cmocka_unit_test(forwards_have_the_same_verbs),
        cmocka_unit_test(a_project_is_renamed),
        cmocka_unit_test(the_database_is_dumped),
        cmocka_unit_test(a_dump_that_breaks_off_has_no_commit),
        cmocka_unit_test(a_query_may_be_answered_with_text),
        cmocka_unit_test(states_are_shown_for_people),
        cmocka_unit_test(leases_are_listed),
        cmocka_unit_test(load_balancers_of_all_projects_are_listed),
        cmocka_unit_test(lists_are_filtered_by_the_daemon),
        cmocka_unit_test(frontends_are_deleted_together),
    };

    (void)setlocale(LC_CTYPE, "C.UTF-8");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
