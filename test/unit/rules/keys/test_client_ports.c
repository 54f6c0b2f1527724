/* The key traffic.ports. */
#include "rules/keys/client_ports.h"

#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SIXTEEN "1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16"

static void ports_are_ordered(void **state)
{
    static const struct client_port expected[] = {
        {IPPROTO_TCP, 53}, {IPPROTO_TCP, 65535}, {IPPROTO_UDP, 1}, {IPPROTO_UDP, 53}};
    struct client_ports ports;
    struct error error;

    (void)state;
    assert_int_equal(client_ports_parse("udp/53, tcp:65535,53,udp:1", &ports, &error), ERROR_NONE);
    assert_int_equal(ports.n, 4);
    for (size_t i = 0; i < ports.n; i++) {
        assert_int_equal(ports.all[i].protocol, expected[i].protocol);
        assert_int_equal(ports.all[i].number, expected[i].number);
    }
    assert_true(client_ports_have(&ports, IPPROTO_UDP, 1));
    assert_false(client_ports_have(&ports, IPPROTO_TCP, 1));
    assert_int_equal(client_ports_parse(SIXTEEN, &ports, &error), ERROR_NONE);
    assert_int_equal(ports.n, CLIENT_PORTS_MAX);
    assert_int_equal(client_ports_parse("", &ports, &error), ERROR_NONE);
    assert_int_equal(ports.n, 0);
}

static void invalid_lists_are_refused(void **state)
{
    static const char *const values[] = {"0",       "65536", "80-81",     "80,",       "udp/",
                                         "sctp/80", "http",  "80,tcp/80", "80,tcp:80", "tcp"};
    struct client_ports ports;
    struct error error;

    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        assert_int_equal(client_ports_parse(values[i], &ports, &error), ERROR_INVALID);
    }
    assert_int_equal(client_ports_parse(SIXTEEN ",17", &ports, &error), ERROR_INVALID);
    assert_string_equal(error.message, "At most 16 ports can be named");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ports_are_ordered),
        cmocka_unit_test(invalid_lists_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
