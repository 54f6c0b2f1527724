/* lbctl cluster join, and what lbctl says of addresses that no other machine reaches; against a
 * daemon that the test stands in for. */
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/lib/fake_daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char join_body[] =
    "PUT /1.0/cluster {\"enabled\":true,\"cluster_token\":\"dG9rZW4=\",\"server_address\":\"%s\"}";

/* First it is gone, then it isn't a member yet, then the leader hasn't reached it yet. */
static void answer(void *data, const struct fake_request *request, struct fake_answer *ret_answer)
{
    unsigned *n_questions = data;

    if (strcmp(request->method, "GET") != 0) {
        ret_answer->body = fake_sync("{}");
        return;
    }
    (*n_questions)++;
    if (*n_questions == 1) {
        ret_answer->drop = true;
    } else if (*n_questions > 2 && *n_questions % 2 == 0) {
        ret_answer->body =
            fake_sync(*n_questions == 4 ? "{\"status\":\"Joining\"}" : "{\"status\":\"Online\"}");
    } else {
        ret_answer->body =
            fake_sync(*n_questions == 2 ? "{\"server_name\":\"\",\"enabled\":false}"
                                        : "{\"server_name\":\"n2\",\"enabled\":true}");
    }
}

static unsigned n_questions;

static int set_up(void **state)
{
    n_questions = 0;
    *state = fake_daemon_start(answer, &n_questions);
    return 0;
}

static int tear_down(void **state)
{
    fake_daemon_stop(*state);
    return 0;
}

#define SOCKET (fake_daemon_socket(*state))

static void expect_request(void **state, const char *address)
{
    char wanted[256];

    snprintf(wanted, sizeof wanted, join_body, address);
    assert_string_equal(fake_daemon_request(*state, 0), wanted);
}

static void it_waits_until_the_server_is_a_member(void **state)
{
    assert_int_equal(lbctl(SOCKET, "cluster", "join", "dG9rZW4=", "10.0.0.2"), 0);
    expect_request(state, "10.0.0.2");
    assert_string_equal(ctl_printed.out, "This server joined the cluster as member n2\n");
    assert_string_equal(ctl_printed.err, "");
    assert_int_equal(n_questions, 6);
    assert_non_null(strstr(fake_daemon_request(*state, 6), "GET /1.0/cluster/members/n2"));
}

static void the_token_comes_from_a_file(void **state)
{
    char path[] = "/tmp/lbstate-token-XXXXXX";
    char word[sizeof path + 1];
    int fd = mkstemp(path);

    assert_int_equal(write(fd, "  dG9rZW4=\r\n\n", 13), 13);
    close(fd);
    snprintf(word, sizeof word, "@%s", path);
    assert_int_equal(lbctl(SOCKET, "cluster", "join", "--quiet", word), 0);
    expect_request(state, "");
    assert_string_equal(ctl_printed.out, "");
    unlink(path);
    assert_int_equal(lbctl(SOCKET, "cluster", "join", word), 2);
    assert_non_null(strstr(ctl_printed.err, "Can't read /tmp/lbstate-token-"));
}

static void the_token_comes_from_standard_input(void **state)
{
    assert_int_equal(lbctl_with("dG9rZW4=\n", SOCKET, "cluster", "join", "-"), 0);
    expect_request(state, "");
    assert_int_equal(lbctl_with("", SOCKET, "cluster", "join", "-"), 2);
    assert_non_null(strstr(ctl_printed.err, "This isn't a join token"));
}

/* The words before the token, as they come out of `lbctl cluster add`. */
static void what_is_no_token_is_not_sent(void **state)
{
    assert_int_equal(lbctl(SOCKET, "cluster", "join", "Member n2 join token:"), 2);
    assert_non_null(strstr(ctl_printed.err, "run `lbctl cluster add NAME`"));
    assert_int_equal(lbctl(SOCKET, "cluster", "join"), 2);
    assert_string_equal(fake_daemon_request(*state, 0), "");
}

static void loopback_is_warned_of(void **state)
{
    static const char words[] = " is a loopback address";

    assert_int_equal(lbctl(SOCKET, "cluster", "enable", "n1", "127.0.0.1:8443"), 0);
    assert_non_null(strstr(ctl_printed.err, "Warning: 127.0.0.1 is a loopback address"));
    assert_string_equal(ctl_printed.out, "Clustering enabled: this server is member n1\n");
    assert_int_equal(lbctl(SOCKET, "cluster", "move", "[::1]:8443"), 0);
    assert_non_null(strstr(ctl_printed.err, "Warning: ::1 is a loopback address"));
    assert_int_equal(lbctl(SOCKET, "cluster", "move", "::1"), 0);
    assert_non_null(strstr(ctl_printed.err, "Warning: ::1 is a loopback address"));
    assert_int_equal(lbctl(SOCKET, "cluster", "join", "dG9rZW4=", "127.0.1.1"), 0);
    assert_non_null(strstr(ctl_printed.err, words));
    /* By way of /etc/hosts. */
    assert_int_equal(lbctl(SOCKET, "cluster", "enable", "n1", "localhost"), 0);
    assert_non_null(strstr(ctl_printed.err, "Warning: localhost is "));
    assert_non_null(strstr(ctl_printed.err, "here (see /etc/hosts), which"));

    assert_int_equal(lbctl(SOCKET, "cluster", "enable", "n1", "10.0.0.1"), 0);
    assert_string_equal(ctl_printed.err, "");
    assert_int_equal(lbctl(SOCKET, "cluster", "move", "[2001:db8::1]:8443"), 0);
    assert_string_equal(ctl_printed.err, "");
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_waits_until_the_server_is_a_member),
        TEST(the_token_comes_from_a_file),
        TEST(the_token_comes_from_standard_input),
        TEST(what_is_no_token_is_not_sent),
        TEST(loopback_is_warned_of),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
