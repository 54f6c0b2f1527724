/* Each failure that has a remedy comes with it, worded with the names that the user
 * gave. What the real daemon says is checked by test/integration/test_lbctl.c. */
#include "ctl/ctl.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/lib/fake_daemon.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOBODY 65534

struct refusal {
    int status;
    const char *message;
    const char *hint; /* "": none. */
};

static void refuse(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    const struct refusal *const *refusal = data;
    json_t *envelope = json_pack("{s:s, s:s}", "type", "error", "error", (*refusal)->message);

    (void)request;
    answer->status = (*refusal)->status;
    answer->body = json_dumps(envelope, 0);
    json_decref(envelope);
}

static void refusals_have_hints(void **state)
{
    static const struct refusal refusals[] = {
        {404, "Failed to load project \"web\": Project not found",
         ". To list the projects, run `lbctl project list`"},
        {404, "Network load balancer not found",
         ". To list the load balancers, run `lbctl load-balancer list ovn0 --project web`"},
        {404, "Network forward not found",
         ". To list the forwards, run `lbctl network forward list ovn0 --project web`"},
        {404, "Failed loading network: Network not found",
         ". To list the networks, run `lbctl network list --all-projects`"},
        {404, "not found", ""},
        {409, "Load balancer listen address \"192.0.2.1/32\" overlaps with another network or NIC",
         ". An address can be used only once on an uplink. To find its user, run `lbctl "
         "load-balancer list --all-projects` and `lbctl forward list --all-projects`"},
        {409, "\"192.0.2.1\" overlaps with another network or NIC: \"192.0.2.1\" of network \"o\"",
         ". An address can be used only once on an uplink: choose another one"},
        {409, "A load balancer for that listen address already exists",
         ". To change the existing record, use the commands set or edit"},
        {412, "ETag doesn't match: a vs b",
         ". Another client changed the record in the meantime. Check it with the command show, "
         "then repeat the change"},
        {400, "Failed updating load balancer: Invalid option \"foo\"",
         ". To list the keys, run `lbctl load-balancer set --help`. Keys of your own must start "
         "with \"user.\""},
        {400, "Invalid project configuration key \"foo\"",
         ". To list the keys, run `lbctl load-balancer set --help`. Keys of your own must start "
         "with \"user.\""},
        {400, "Uplink network doesn't contain \"203.0.113.1/32\" in its routes",
         ". ipv4.routes and ipv6.routes of the uplink say which addresses it has: `lbctl network "
         "list` and `lbctl network show` show them"},
        {400, "Uplink network doesn't contain \"10.0.0.0/24\" in its routes",
         ". ipv4.routes and ipv6.routes of the uplink say which addresses it has: `lbctl network "
         "list` and `lbctl network show` show them. A network with private addresses needs "
         "ipv4.nat=true"},
        {400, "The network is currently in use",
         ". To see what uses it, run `lbctl network show ovn0 --project web` and look at used_by"},
        {400, "Only empty projects can be removed",
         ". To see what the project contains, run `lbctl project show ovn0` and look at used_by. "
         "--force deletes that, too"},
        {400, "Only empty projects can be renamed",
         ". To see what the project contains, run `lbctl project show ovn0` and look at used_by"},
        {400, "Invalid target backend name \"b\" in port specification 0",
         ". To add a backend, run `lbctl load-balancer backend add ovn0 --project web ...`; to "
         "list the backends, run `lbctl load-balancer backend list`"},
        {400, "Invalid load balancer listen address foo", ""},
        {503, "No member leads the database",
         ". Nothing was changed. Try again in a few seconds: the cluster may be electing a leader. "
         "If the error persists, a majority of the members is down or can't be reached: see "
         "`journalctl -u lbstated`"},
        {503, "Too many connections: all are in use by other requests",
         ". Nothing was changed. Other clients use all connections: try again in a few seconds. If "
         "the error persists, look for a client that sends requests without pause"},
        {503, "Failed updating load balancer: Out of memory",
         ". Nothing was changed. Try again in a few seconds. If the error persists, lbstated needs "
         "more memory: see `journalctl -u lbstated`"},
        {503, "The request needs a newer schema than the cluster has",
         ". Nothing was changed. Upgrade and start all members, then try again: `lbctl cluster "
         "list` says what holds the update back"},
        {503, "The request needs a newer schema. It follows after `lbctl cluster update-schema`",
         ". Nothing was changed"},
        {500, "Failed fetching: database disk image is malformed (code 11)",
         ". Run `lbctl cluster verify`: it finds the damaged copies, and says what to do"},
        {500, "Something else", ""},
    };
    const struct refusal *refusal = NULL;
    struct fake_daemon *daemon = fake_daemon_start(refuse, &refusal);

    (void)state;
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        char expected[1000];

        refusal = &refusals[i];
        assert_int_equal(lbctl(fake_daemon_socket(daemon), "lb", "delete", "ovn0", "192.0.2.1",
                               "--project", "web"),
                         1);
        snprintf(expected, sizeof expected, "Error: %s%s\n", refusal->message, refusal->hint);
        assert_string_equal(ctl_printed.err, expected);
    }
    /* Names come from the command line, and act on no terminal. */
    refusal = &refusals[1];
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "lb", "delete", "a\033b", "192.0.2.1"), 1);
    assert_non_null(strstr(ctl_printed.err, "run `lbctl load-balancer list a\\x1bb`"));
    ctl_run_end();
    fake_daemon_stop(daemon);
}

/* What helps one command is no help for another. */
static void hints_are_of_the_command(void **state)
{
    static const struct refusal backend = {
        400, "Invalid target backend name \"b1\" in port specification 0", ""};
    static const struct refusal address = {400, "Invalid target address for backend \"b9\"", ""};
    const struct refusal *refusal = &backend;
    struct fake_daemon *daemon = fake_daemon_start(refuse, &refusal);
    const char *socket = fake_daemon_socket(daemon);

    (void)state;
    assert_int_equal(lbctl(socket, "lb", "backend", "remove", "ovn0", "192.0.2.1", "b1"), 1);
    assert_non_null(strstr(ctl_printed.err,
                           " 0. Ports use this backend. To take it out of them, too, add --detach. "
                           "To list them, run `lbctl load-balancer port list ovn0 ...`"));
    refusal = &address;
    assert_int_equal(
        lbctl(socket, "lb", "backend", "add", "ovn0", "192.0.2.1", "b9", "80", "10.0.0.1"), 1);
    assert_string_equal(ctl_printed.err,
                        "Error: Invalid target address for backend \"b9\". It is an IP address, "
                        "and no host name. Write a target as one word, such as 192.0.2.4:8080\n");
    ctl_run_end();
    fake_daemon_stop(daemon);
}

/* The member can read its own copy where the hint is right. */
static void refuse_export(void *data, const struct fake_request *request,
                          struct fake_answer *answer)
{
    const struct refusal *const *refusal = data;

    if ((*refusal)->hint[0] != '\0' &&
        strstr(request->target, "/1.0/projects?consistency=local") != NULL) {
        answer->body = fake_sync("[]");
    } else {
        refuse(data, request, answer);
    }
}

/* Without a majority a member still has its own copy. No other refusal is a reason to take it. */
static void an_export_without_a_leader_has_a_hint(void **state)
{
    static const struct refusal refusals[] = {
        {503, "No member leads", ". Use --local to save this member's own copy"},
        {503, "No member of the cluster leads: of its 3 voters 2 must be up",
         ". Use --local to save this member's own copy"},
        {503, "No other member knows the key of this one",
         ". Use --local to save this member's own copy"},
        {503, "In other words", ". Use --local to save this member's own copy"},
        {503, "Too many connections", ""},
        {503, "Out of memory", ""},
        {503, "Daemon not ready yet", ""},
        {503, "The server is stopping", ""},
        {500, "No member leads", ""},
        {403, "Something else", ""},
    };
    const struct refusal *refusal = refusals;
    struct fake_daemon *daemon = fake_daemon_start(refuse_export, &refusal);
    const char *socket = fake_daemon_socket(daemon);

    (void)state;
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        char expected[256];

        refusal = &refusals[i];
        snprintf(expected, sizeof expected, "Error: %s%s", refusal->message, refusal->hint);
        assert_int_equal(lbctl(socket, "export"), 1);
        assert_memory_equal(ctl_printed.err, expected, strlen(expected));
        assert_int_equal(strstr(ctl_printed.err, "--local") != NULL, refusal->hint[0] != '\0');
        assert_int_equal(lbctl(socket, "export", "--local"), 1);
        assert_null(strstr(ctl_printed.err, "--local"));
    }
    ctl_run_end();
    fake_daemon_stop(daemon);
}

/* A 503 whose change may have been made says so, and not that nothing was. */
static void lose(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    static const char text[] = "HTTP/1.1 503 Service Unavailable\r\nLbstate-Outcome: unknown\r\n"
                               "Content-Length: 54\r\nConnection: close\r\n\r\n"
                               "{\"type\":\"error\",\"error_code\":503,\"error\":\"It is lost\"}";

    (void)data;
    (void)request;
    answer->raw = true;
    answer->body = strdup(text);
    if (answer->body == NULL) {
        abort();
    }
}

static void an_unknown_outcome_has_a_hint(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(lose, NULL);

    (void)state;
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "lb", "delete", "ovn0", "192.0.2.1"), 4);
    assert_string_equal(ctl_printed.err,
                        "Error: It is lost. Check the record before you repeat the command\n");
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void never_answer(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)data;
    (void)request;
    answer->hold = (unsigned)-1;
}

static void silence_has_a_hint(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(never_answer, NULL);

    (void)state;
    assert_int_equal(
        lbctl(fake_daemon_socket(daemon), "lb", "show", "ovn0", "192.0.2.1", "--timeout", "1"), 4);
    assert_non_null(strstr(ctl_printed.err,
                           " didn't answer in time. Try again, or wait longer with --timeout\n"));
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "export", "--timeout", "1"), 4);
    assert_non_null(strstr(ctl_printed.err,
                           " didn't answer in time. If the cluster has no leader, use --local "
                           "to save this member's own copy. Try again, "));
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void hang_up(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)data;
    (void)request;
    answer->raw = true;
    answer->body = strdup("");
    if (answer->body == NULL) {
        abort();
    }
}

/* It isn't taken for one that doesn't run. */
static void a_daemon_that_hangs_up_has_a_hint(void **state)
{
    struct fake_daemon *daemon = fake_daemon_start(hang_up, NULL);
    char expected[1000];

    (void)state;
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "network", "list"), 3);
    snprintf(expected, sizeof expected,
             "Error: lbstated on %s closed the connection without an answer. The daemon is "
             "running, but may have too many clients or too little memory. Try again in a few "
             "seconds, and see `journalctl -u lbstated`\n",
             fake_daemon_socket(daemon));
    assert_string_equal(ctl_printed.err, expected);
    ctl_run_end();
    fake_daemon_stop(daemon);
}

static void a_daemon_that_does_not_run_has_a_hint(void **state)
{
    (void)state;
    assert_int_equal(lbctl("/nonexistent/socket", "network", "list"), 3);
    assert_string_equal(ctl_printed.err,
                        "Error: Can't reach lbstated on /nonexistent/socket: No such file or "
                        "directory. Is the daemon running? Start it with `systemctl start "
                        "lbstated`, or name its socket with --socket\n");
    ctl_run_end();
}

/* The user of the test may be root, whom nothing is forbidden. */
static void a_forbidden_socket_has_a_hint(void **state)
{
    bool is_root = geteuid() == 0;
    struct fake_daemon *daemon = fake_daemon_start(never_answer, NULL);
    int rv;

    (void)state;
    assert_int_equal(chmod(fake_daemon_socket(daemon), 0), 0);
    if (is_root) {
        assert_int_equal(setresuid(NOBODY, NOBODY, 0), 0);
    }
    rv = lbctl(fake_daemon_socket(daemon), "network", "list");
    if (is_root) {
        assert_int_equal(setresuid(0, 0, 0), 0);
    }
    assert_int_equal(rv, 3);
    assert_non_null(strstr(ctl_printed.err,
                           ": Permission denied. You have no permission to use this socket. "
                           "Run lbctl as root or as a member of the socket's group\n"));
    ctl_run_end();
    fake_daemon_stop(daemon);
}

/* DATA counts down the requests to /2.0 that get 503. */
static void refuse_v2(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    int *n_refusals = data;

    if (strncmp(request->target, "/2.0", 4) != 0) {
        answer->body = fake_sync("{\"backends\": [{\"name\": \"b\"}]}");
    } else if ((*n_refusals)-- > 0) {
        fake_error(answer, 503, "Not now");
    } else {
        answer->body = strdup("{\"backends\": [{\"name\": \"b\", \"state\": \"active\", "
                              "\"weight\": 3}]}");
    }
}

static void only_a_cluster_without_v2_hides_the_marks_of_backends(void **state)
{
    int n_refusals = 1;
    struct fake_daemon *daemon = fake_daemon_start(refuse_v2, &n_refusals);

    (void)state;
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "lb", "show", "ovn0", "192.0.2.1"), 0);
    assert_non_null(strstr(ctl_printed.out, "weight 3"));
    n_refusals = 1000;
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "lb", "show", "ovn0", "192.0.2.1"), 0);
    assert_null(strstr(ctl_printed.out, "weight 3"));
    ctl_run_end();
    fake_daemon_stop(daemon);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_have_hints),
        cmocka_unit_test(hints_are_of_the_command),
        cmocka_unit_test(an_export_without_a_leader_has_a_hint),
        cmocka_unit_test(an_unknown_outcome_has_a_hint),
        cmocka_unit_test(silence_has_a_hint),
        cmocka_unit_test(a_daemon_that_hangs_up_has_a_hint),
        cmocka_unit_test(a_daemon_that_does_not_run_has_a_hint),
        cmocka_unit_test(a_forbidden_socket_has_a_hint),
        cmocka_unit_test(only_a_cluster_without_v2_hides_the_marks_of_backends),
    };

    return cmocka_run_group_tests_name("ctl hints", tests, NULL, NULL);
}
