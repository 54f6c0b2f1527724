/* Members whose addresses are host names: names with several addresses, and slow or unknown ones. */
#include "test/lib/cmocka_all.h"
#include "test/unit/tunnel_fixture.h"
#include "tunnel/resolver.h"

#include <netdb.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TWO_ADDRESSES "two.invalid"   /* Nobody listens on the first one. */
#define SLOW_NAME     "slow.invalid"  /* Its look-ups never end. */
#define KNOWN_NAME    "known.invalid" /* Resolves to known_host; NULL: it doesn't resolve. */

static const char *_Atomic known_host;
static sem_t is_blocked;

int __real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret_found);
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret_found);
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret_found)
{
    if ((hints->ai_flags & AI_NUMERICHOST) != 0 || strstr(host, ".invalid") == NULL) {
        return __real_getaddrinfo(host, port, hints, ret_found);
    }
    if (strcmp(host, SLOW_NAME) == 0) {
        sem_post(&is_blocked);
        for (;;) {
            pause();
        }
    }
    if (strcmp(host, TWO_ADDRESSES) == 0) {
        /* glibc frees each entry of a list by itself, so two lists can be joined. */
        if (__real_getaddrinfo("127.0.0.2", port, hints, ret_found) != 0) {
            abort();
        }
        return __real_getaddrinfo("127.0.0.1", port, hints, &(*ret_found)->ai_next);
    }
    host = strcmp(host, KNOWN_NAME) == 0 ? known_host : NULL;
    return host == NULL ? EAI_NONAME : __real_getaddrinfo(host, port, hints, ret_found);
}

static int set_up(void **state)
{
    known_host = "127.0.0.1";
    *state = fixture_new(NULL);
    return 0;
}

static int tear_down(void **state)
{
    fixture_free(*state);
    return 0;
}

/* The old name is still being resolved, also when the tunnel stops. */
static void test_member_moves_while_its_name_is_resolved(void **state)
{
    struct fixture *f = *state;
    const char *port = strrchr(f->nodes[1].address, ':');
    int out;
    int in;

    snprintf(f->members[1].address, sizeof f->members[1].address, SLOW_NAME "%s", port);
    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    while (sem_wait(&is_blocked) != 0) {
    }
    snprintf(f->members[1].address, sizeof f->members[1].address, KNOWN_NAME "%s", port);
    fixture_publish(f);
    in = fixture_accepted(&f->nodes[1], NULL);
    fixture_write(out, "moved");
    fixture_expect(in, "moved");
    close(out);
    close(in);
}

static void test_host_names_are_resolved(void **state)
{
    struct fixture *f = *state;
    const char *port = strrchr(f->nodes[1].address, ':');
    int out;
    int in;

    snprintf(f->members[1].address, sizeof f->members[1].address, KNOWN_NAME "%s", port);
    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    in = fixture_accepted(&f->nodes[1], NULL);
    fixture_write(out, "named");
    fixture_expect(in, "named");
    close(out);
    close(in);

    snprintf(f->members[1].address, sizeof f->members[1].address, "no.such.name.invalid%s", port);
    fixture_publish(f);
    out = fixture_connect(f, 0, 1);
    fixture_expect_eof(out);
    close(out);
}

static void test_each_address_of_a_name_is_tried(void **state)
{
    struct fixture *f = *state;
    int out;
    int in;

    snprintf(f->members[1].address, sizeof f->members[1].address, TWO_ADDRESSES "%s",
             strrchr(f->nodes[1].address, ':'));
    fixture_publish(f);
    fixture_open_http(f, 0, 1, &out, &in);
    close(out);
    close(in);
}

static void expect_link(struct fixture *f)
{
    int out;
    int in;

    fixture_open_http(f, 0, 1, &out, &in);
    close(out);
    close(in);
}

static void test_listener_stays_if_its_new_name_is_unknown(void **state)
{
    struct fixture *f = *state;
    char address[MEMBER_ADDRESS_MAX + 1] = "untouched";
    struct error error;

    assert_int_equal(tunnel_listen(f->nodes[1].tunnel, "no.such.name.invalid:1", address, &error),
                     ERROR_INVALID);
    assert_non_null(strstr(error.message, gai_strerror(EAI_NONAME)));
    assert_string_equal(address, "untouched");
    expect_link(f);
}

static void test_last_address_that_worked_is_used(void **state)
{
    struct fixture *f = *state;

    snprintf(f->members[1].address, sizeof f->members[1].address, KNOWN_NAME "%s",
             strrchr(f->nodes[1].address, ':'));
    fixture_publish(f);
    expect_link(f);
    known_host = NULL;
    expect_link(f);
    known_host = "127.0.0.2"; /* A wrong answer. */
    expect_link(f);
}

static void ignore_answer(void *data)
{
    (void)data;
}

static void test_names_are_limited(void **state)
{
    struct resolver *resolver;
    struct resolution resolution;
    struct error error;
    uint64_t look_up;
    char name[32];

    (void)state;
    assert_int_equal(resolver_open(NULL, NULL, ignore_answer, NULL, &resolver, &error), ERROR_NONE);
    for (int port = 1; port <= RESOLVER_NAMES_MAX; port++) {
        snprintf(name, sizeof name, KNOWN_NAME ":%d", port);
        assert_int_equal(resolver_ask(resolver, name, &look_up, &error), ERROR_NONE);
        resolver_get(resolver, name, look_up, FIXTURE_TIMEOUT_S * 1000, &resolution);
        assert_int_equal(resolution.addresses.n_items, 1);
    }
    assert_int_equal(resolver_ask(resolver, "more.invalid:1", &look_up, &error), ERROR_UNAVAILABLE);
    resolver_close(resolver);
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_member_moves_while_its_name_is_resolved),
        TEST(test_host_names_are_resolved),
        TEST(test_each_address_of_a_name_is_tried),
        TEST(test_listener_stays_if_its_new_name_is_unknown),
        TEST(test_last_address_that_worked_is_used),
        cmocka_unit_test(test_names_are_limited),
    };

    if (sem_init(&is_blocked, 0, 0) != 0) {
        return EXIT_FAILURE;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
