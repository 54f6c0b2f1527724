/* What lbctl makes of the words behind a verb: filters, lists of names, and requests. */
#include "test/lib/cmocka_all.h"
#include "test/lib/ctl_run.h"
#include "test/lib/fake_incus.h"

#include <stdio.h>
#include <string.h>

#define LB "/1.0/networks/ovn0/load-balancers/192.0.2.1"

static struct fake_incus incus;
static const char *socket_path;

static int start(void **state)
{
    (void)state;
    incus = (struct fake_incus){0};
    fake_incus_start(&incus);
    fake_incus_add(&incus, "default", "/1.0/networks/ovn0", "{}");
    fake_incus_add(&incus, "default", LB, "{\"backends\":[],\"ports\":[]}");
    socket_path = fake_daemon_socket(incus.daemon);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    ctl_run_end();
    fake_incus_stop(&incus);
    return 0;
}

static const char *last_request(void)
{
    return fake_daemon_request(incus.daemon, fake_daemon_n_requests(incus.daemon) - 1);
}

/* Puts the bytes in the place of %XX. */
static void decode(const char *text, char *out, size_t size)
{
    size_t n = 0;

    for (; *text != '\0' && n + 1 < size; text++) {
        unsigned byte = (unsigned char)*text;

        if (*text == '%') {
            assert_int_equal(sscanf(text + 1, "%2x", &byte), 1);
            text += 2;
        }
        out[n++] = (char)byte;
    }
    out[n] = '\0';
}

static void assert_filter(const char *word, const char *filter)
{
    static const char begin[] = "GET /1.0/networks?recursion=1&filter=";
    char expected[128];
    char sent[128];

    assert_int_equal(lbctl(socket_path, "network", "list", word), 0);
    assert_memory_equal(last_request(), begin, strlen(begin));
    assert_null(strpbrk(last_request() + strlen(begin), "&+#\"\\"));
    decode(last_request() + strlen(begin), sent, sizeof sent);
    snprintf(expected, sizeof expected, "%s ", filter);
    assert_string_equal(sent, expected);
}

/* A name is meant as it is written, whatever that would be in a pattern. */
static void a_name_is_no_pattern(void **state)
{
    static const char special[] = "\\.+*?()|[]{}^$";

    (void)state;
    for (char c = '!'; c <= '~'; c++) {
        char word[] = {'a', c, 'b', '\0'};
        char filter[64];

        if (c == '=' || c == '"') {
            continue;
        }
        snprintf(filter, sizeof filter, "name eq \"^a%s%cb\"",
                 strchr(special, c) != NULL ? "\\" : "", c);
        assert_filter(word, filter);
    }
}

static void a_key_is_a_field_or_of_the_config(void **state)
{
    (void)state;
    assert_filter("type=ovn", "type eq \"ovn\"");
    assert_filter("state=created", "status eq \"created\"");
    assert_filter("states=x", "config.states eq \"x\"");
    assert_filter("user.a=b=c", "config.user.a eq \"b=c\"");
    assert_filter("config.user.a=b", "config.user.a eq \"b\"");
    assert_filter("typ=x", "config.typ eq \"x\"");
    assert_filter("types=x", "config.types eq \"x\"");
    assert_filter("description=", "description eq \"\"");
    assert_int_equal(lbctl(socket_path, "network", "list", "=x"), 2);
    assert_int_equal(lbctl(socket_path, "network", "list", "a\"b"), 2);
    assert_int_equal(lbctl(socket_path, "network", "list", "a b=c"), 2);
    assert_int_equal(lbctl(socket_path, "network", "list", ""), 2);
}

static void names_of_backends_have_commas_between_them(void **state)
{
    static const struct {
        const char *word;
        const char *names;
    } cases[] = {
        {"a", "[\"a\"]"},
        {"a,b", "[\"a\",\"b\"]"},
        {" a , b  ,c ", "[\"a\",\"b\",\"c\"]"},
        {"a b,c", "[\"a b\",\"c\"]"},
        {"a,", "[\"a\"]"},
        {"", "[]"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char expected[128];

        snprintf(expected, sizeof expected, "\"listen_port\":\"%zu\",\"target_backend\":%s}", i,
                 cases[i].names);
        assert_int_equal(lbctl(socket_path, "lb", "port", "add", "ovn0", "192.0.2.1", "tcp",
                               (const char[]){(char)('0' + i), '\0'}, cases[i].word),
                         0);
        assert_non_null(strstr(last_request(), expected));
    }
}

/* -- The words of `query` ------------------------------------------------------------ */

static void answer_text(void *data, const struct fake_request *request, struct fake_answer *answer)
{
    (void)data;
    (void)request;
    answer->body = strdup("lbstate_requests 5\n");
}

/* Metrics are text, and asked for once more. What writes is sent once, whatever the answer is. */
static void a_change_is_not_sent_again_for_its_answer(void **state)
{
    static const char *const methods[] = {"POST", "PUT", "PATCH", "DELETE"};
    struct fake_daemon *daemon = fake_daemon_start(answer_text, NULL);

    (void)state;
    assert_int_equal(lbctl(fake_daemon_socket(daemon), "query", "/1.0/metrics"), 0);
    assert_string_equal(ctl_printed.out, "lbstate_requests 5\n");
    assert_int_equal(fake_daemon_n_requests(daemon), 2);
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        assert_int_not_equal(
            lbctl(fake_daemon_socket(daemon), "query", "/1.0/x", "-X", methods[i], "-d", "{}"), 0);
        assert_int_equal(fake_daemon_n_requests(daemon), 3 + i);
    }
    fake_daemon_stop(daemon);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, start, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_name_is_no_pattern),
        TEST(a_key_is_a_field_or_of_the_config),
        TEST(names_of_backends_have_commas_between_them),
        TEST(a_change_is_not_sent_again_for_its_answer),
    };

    return cmocka_run_group_tests_name("ctl words", tests, NULL, NULL);
}
