/* The config keys of floating addresses. */
#include "rules/records/floating.h"
#include "test/lib/cmocka_all.h"

static void keys_are_validated(void **state)
{
    static const struct {
        struct string_pair pair;
        const char *field; /* "": the pair is valid. */
    } cases[] = {
        {{"user.note", "a"}, ""},
        {{"healthcheck.port", "80"}, ""},
        {{"traffic.with", "192.0.2.81"}, ""},
        {{"colour", "red"}, "config.colour"},
        {{"traffic.with", "nothing"}, "config.traffic.with"},
        {{"healthcheck.initial", "online"}, "config.healthcheck.initial"},
        {{"tcp.80.healthcheck", "true"}, "config.tcp.80.healthcheck"},
        {{"healthcheck", "true"}, "config.healthcheck.port"},
    };
    struct ip listen;

    (void)state;
    assert_true(ip_parse("192.0.2.80", &listen));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct string_pair pair = cases[i].pair;
        const struct network_address address = {
            .frontend = {.listen_address = "192.0.2.80",
                         .description = "",
                         .location = "",
                         .config = {.pairs = &pair, .n_pairs = 1}},
            .owner = ""};
        struct error error = ERROR_INIT;
        int rv = floating_validate(NULL, &address, &listen, &error);

        assert_string_equal(error.field, cases[i].field);
        assert_int_equal(rv, *cases[i].field == '\0' ? ERROR_NONE : ERROR_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(keys_are_validated)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
