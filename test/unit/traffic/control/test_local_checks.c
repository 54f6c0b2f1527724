/* How the reports of lbtrafficd-check, and its absence, make the status of a local check. */
#include "test/lib/cmocka_all.h"
#include "traffic/control/floating/local_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static char folder[32];
static struct sockaddr_un address = {.sun_family = AF_UNIX};
static int listener;
static int runner; /* The other end of the connection of CHECK, or -1. */
static struct local_checks set;
static struct local_check *check;
static uint64_t now_us;

/* True: a check has changed meanwhile. */
static bool after_ms(unsigned ms)
{
    bool has_changed = false;

    for (unsigned i = 0; i < ms; i += 100) {
        now_us += 100000;
        has_changed |= local_checks_advance(&set, now_us);
    }
    return has_changed;
}

static void end_runner(void)
{
    if (runner >= 0) {
        close(runner);
    }
    runner = -1;
}

static void start_runner(void)
{
    char name[100] = "";

    end_runner();
    runner = accept(listener, NULL, NULL);
    assert_true(runner >= 0);
    assert_int_equal(recv(runner, name, sizeof name - 1, 0), 3);
    assert_string_equal(name, "web");
}

static bool report(const char *text)
{
    assert_int_equal(send(runner, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    return after_ms(100);
}

static void assert_offline(const struct local_check *which, const char *cause)
{
    struct finding_text text;

    assert_int_equal(which->status, CHECK_OFFLINE);
    local_check_describe(which, &text);
    assert_string_equal(text.cause, cause);
}

static int set_up(void **state)
{
    (void)state;
    snprintf(folder, sizeof folder, "/tmp/lbstate-checks-XXXXXX");
    assert_non_null(mkdtemp(folder));
    snprintf(address.sun_path, sizeof address.sun_path, "%s/socket", folder);
    listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
    assert_true(listener >= 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 100), 0);
    local_checks_init(&set);
    set.socket = address.sun_path;
    check = local_checks_use(&set, "web");
    runner = -1;
    now_us = 0;
    after_ms(100);
    start_runner();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    local_check_release(check);
    end_runner();
    close(listener);
    unlink(address.sun_path);
    return rmdir(folder);
}

static void test_results_are_counted(void **state)
{
    (void)state;
    assert_false(report("F 2 down"));
    assert_int_equal(check->status, CHECK_UNKNOWN);
    assert_true(report("P 2 "));
    assert_int_equal(check->status, CHECK_ONLINE);
    assert_false(report("F 2 down") || report("P 2 ") || report("F 2 down") || report("A 0 "));
    assert_int_equal(check->status, CHECK_ONLINE);
    assert_true(report("F 2 gone"));
    assert_offline(check, "Its local check web fails: gone");
    assert_false(report("P 2 "));
    assert_true(report("P 2 "));
    assert_int_equal(check->status, CHECK_ONLINE);
}

static void test_a_changing_reason_is_passed_on_rarely(void **state)
{
    (void)state;
    assert_true(report("F 1 at 1"));
    after_ms(9000);
    assert_false(report("F 1 at 2"));
    assert_offline(check, "Its local check web fails: at 1");
    after_ms(1000);
    assert_true(report("F 1 at 3"));
    assert_offline(check, "Its local check web fails: at 3");
    assert_true(report("B 1 no user"));
    assert_offline(check, "Its local check web can't run: no user");
}

static void test_a_restart_of_the_runner_keeps_the_status(void **state)
{
    (void)state;
    report("P 1 ");
    end_runner();
    assert_false(after_ms(2000));
    start_runner();
    for (int i = 0; i < 30; i++) { /* The program is slow. */
        assert_false(report("A 0 ") || after_ms(900));
    }
    assert_int_equal(check->status, CHECK_ONLINE);
}

static void test_a_silent_runner_fails_and_is_replaced(void **state)
{
    (void)state;
    report("P 1 ");
    assert_false(after_ms(9900));
    assert_true(after_ms(200));
    assert_offline(check, "lbtrafficd-check gives no result for its local check web: No report has "
                          "come for 10 s");
    start_runner();
    assert_true(report("P 1 "));
}

static void test_a_runner_that_dies_in_each_run_fails(void **state)
{
    (void)state;
    report("P 1 ");
    for (int i = 0; i < 7; i++) {
        report("A 0 ");
        end_runner();
        after_ms(2000);
        start_runner();
    }
    assert_int_equal(check->status, CHECK_OFFLINE);
}

static void test_a_pause_of_the_daemon_is_no_silence(void **state)
{
    (void)state;
    report("P 1 ");
    now_us += 60000000;
    assert_false(after_ms(1000));
}

static void test_a_missing_socket_fails(void **state)
{
    char cause[300];

    (void)state;
    unlink(address.sun_path);
    end_runner();
    assert_false(after_ms(9000));
    assert_true(after_ms(1000));
    snprintf(cause, sizeof cause,
             "lbtrafficd-check gives no result for its local check web: %s: No such file or "
             "directory",
             address.sun_path);
    assert_offline(check, cause);
}

static void test_users_share_a_check(void **state)
{
    (void)state;
    assert_ptr_equal(local_checks_use(&set, "web"), check);
    after_ms(100);
    assert_int_equal(accept(listener, NULL, NULL), -1);
    local_check_release(check);
    assert_true(report("P 1 "));
}

static void test_checks_have_a_limit(void **state)
{
    struct local_check *more[LOCAL_CHECKS_RUNNING_MAX];

    (void)state;
    for (int i = 0; i < LOCAL_CHECKS_RUNNING_MAX; i++) {
        char name[20];

        snprintf(name, sizeof name, "c%d", i);
        more[i] = local_checks_use(&set, name);
    }
    assert_true(after_ms(100));
    assert_int_equal(more[62]->status, CHECK_UNKNOWN);
    assert_offline(more[63], "Its local check c63 doesn't run, because the node runs 64 others");
    assert_int_equal(more[63]->fd, -1);
    for (int i = 0; i < 63; i++) {
        local_check_release(more[i]);
    }
    after_ms(100);
    assert_true(more[63]->fd >= 0);
    local_check_release(more[63]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_results_are_counted),
        TEST(test_a_changing_reason_is_passed_on_rarely),
        TEST(test_a_restart_of_the_runner_keeps_the_status),
        TEST(test_a_silent_runner_fails_and_is_replaced),
        TEST(test_a_runner_that_dies_in_each_run_fails),
        TEST(test_a_pause_of_the_daemon_is_no_silence),
        TEST(test_a_missing_socket_fails),
        TEST(test_users_share_a_check),
        TEST(test_checks_have_a_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
