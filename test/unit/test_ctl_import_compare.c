/* lbctl import: which records differ from those that the daemon has. */
#include "ctl/files/import.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

static void assert_same(enum import_kind kind, const char *ours, const char *existing,
                        bool expected)
{
    json_t *a = json_loads(ours, 0, NULL);
    json_t *b = json_loads(existing, 0, NULL);
    const struct import_record record = {.kind = kind, .record = a, .name = "a"};
    enum import_verdict verdict;

    assert_non_null(a);
    assert_non_null(b);
    assert_true(import_judge(&record, b, &verdict));
    if ((verdict == IMPORT_SAME) != expected) {
        fail_msg("%s %s %s", ours, expected ? "!=" : "==", existing);
    }
    json_decref(a);
    json_decref(b);
}

static void equal_records_may_be_spelled_differently(void **state)
{
    (void)state;
    assert_same(IMPORT_LOAD_BALANCER, "{\"listen_address\":\"::ffff:10.0.0.1\"}",
                "{\"listen_address\":\"10.0.0.1\",\"backends\":[],\"ports\":[],\"config\":{}}",
                true);
    assert_same(IMPORT_LOAD_BALANCER, "{\"description\":\" x\\n\"}", "{\"description\":\"x\"}",
                true);
    assert_same(IMPORT_LOAD_BALANCER, "{\"description\":\"x\"}", "{\"description\":\"y\"}", false);
    assert_same(IMPORT_LOAD_BALANCER, "{\"config\":{\"a\":5,\"b\":true,\"c\":null,\"d\":\"\"}}",
                "{\"config\":{\"a\":\"5\",\"b\":\"true\"}}", true);
    assert_same(IMPORT_LOAD_BALANCER, "{\"config\":{}}", "{\"config\":{\"volatile.x\":\"y\"}}",
                false);
    assert_same(IMPORT_LOAD_BALANCER,
                "{\"backends\":[{\"name\":\"b\",\"target_address\":\"2001:DB8::01\"}]}",
                "{\"backends\":[{\"name\":\"b\",\"target_address\":\"2001:db8::1\"}]}", true);
    assert_same(IMPORT_LOAD_BALANCER, "{\"backends\":[{\"name\":\"b\"},{\"name\":\"c\"}]}",
                "{\"backends\":[{\"name\":\"c\"},{\"name\":\"b\"}]}", false);
    assert_same(IMPORT_LOAD_BALANCER,
                "{\"ports\":[{\"listen_port\":\"80, 81\",\"protocol\":\"tcp \"}]}",
                "{\"ports\":[{\"listen_port\":\"80,81\",\"protocol\":\"tcp\",\"target_backend\":"
                "[]}]}",
                true);
    assert_same(IMPORT_LOAD_BALANCER, "{\"ports\":[{\"listen_port\":\"+080-0100\"}]}",
                "{\"ports\":[{\"listen_port\":\"80-100\"}]}", true);
    assert_same(IMPORT_LOAD_BALANCER, "{\"ports\":[{\"target_backend\":[\"a\"]}]}",
                "{\"ports\":[{\"target_backend\":[\"b\"]}]}", false);
    assert_same(IMPORT_FORWARD,
                "{\"listen_address\":\"2001:DB8::1\",\"config\":{\"target_address\":"
                "\"::ffff:10.0.0.1\"},\"ports\":[{\"protocol\":\"tcp \",\"listen_port\":\"80, 81\","
                "\"target_address\":\" 10.0.0.2\"}]}",
                "{\"listen_address\":\"2001:db8::1\",\"description\":\"\",\"config\":{"
                "\"target_address\":\"10.0.0.1\"},\"ports\":[{\"protocol\":\"tcp\","
                "\"listen_port\":\"80,81\",\"target_port\":\"\",\"target_address\":\"10.0.0.2\","
                "\"snat\":false}]}",
                true);
    assert_same(IMPORT_FORWARD, "{\"ports\":[{\"snat\":true}]}", "{\"ports\":[{\"snat\":false}]}",
                false);
    assert_same(IMPORT_FORWARD, "{\"ports\":[{\"target_port\":\"1\"}]}",
                "{\"ports\":[{\"target_port\":\"2\"}]}", false);
    assert_same(IMPORT_FORWARD, "{\"config\":{}}", "{\"config\":{\"target_address\":\"10.0.0.1\"}}",
                false);
    assert_same(IMPORT_NETWORK, "{\"type\":\"ovn\",\"config\":{\"network\":\"U\"}}",
                "{\"type\":\"ovn\",\"config\":{\"network\":\"U\",\"volatile.x\":\"y\","
                "\"ipv4.nat\":\"true\"}}",
                true);
    assert_same(IMPORT_NETWORK, "{\"config\":{\"volatile.x\":\"z\"}}",
                "{\"config\":{\"volatile.x\":\"y\"}}", false);
    assert_same(IMPORT_NETWORK, "{\"config\":{}}", "{\"config\":{\"user.x\":\"y\"}}", false);
    assert_same(IMPORT_UPLINK, "{\"type\":\"physical\"}", "{\"type\":\"bridge\"}", false);
    assert_same(IMPORT_PROJECT, "{\"config\":{}}", "{\"config\":{\"features.images\":\"true\"}}",
                true);
}

/* A record that was saved by `lbctl export` says whether it lacks keys on purpose. */
static void what_the_daemon_fills_in_is_no_difference(void **state)
{
    static const struct {
        const char *key;
        bool is_filled_in;
        bool is_filled_in_exact;
    } cases[] = {
        {"volatile.network.ipv4.address", true, true},
        {"bridge.mtu", true, true},
        {"ipv4.address", true, false},
        {"ipv6.nat", true, false},
        {"features.networks", true, false},
        {"ipv4.routes", false, false},
    };
    json_t *ours = json_pack("{s:s, s:{}}", "type", "ovn", "config");

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct import_record record = {.kind = IMPORT_NETWORK, .record = ours, .name = "n"};
        json_t *theirs = json_pack("{s:s, s:{s:s}}", "type", "ovn", "config", cases[i].key, "1");
        enum import_verdict verdict;

        assert_true(import_judge(&record, theirs, &verdict));
        assert_int_equal(verdict, cases[i].is_filled_in ? IMPORT_SAME : IMPORT_DIFFERENT);
        record.exact = true;
        assert_true(import_judge(&record, theirs, &verdict));
        assert_int_equal(verdict, cases[i].is_filled_in_exact ? IMPORT_SAME : IMPORT_DIFFERENT);
        json_decref(theirs);
    }
    json_decref(ours);
}

/* Only what the daemon made by itself is replaced without --update. */
static void what_nobody_has_touched_may_be_replaced(void **state)
{
    static const struct {
        enum import_kind kind;
        const char *name;
        const char *existing;
        enum import_verdict verdict;
    } cases[] = {
        {IMPORT_PROJECT, "default",
         "{\"description\":\"Default Incus project\",\"config\":{\"features.images\":\"true\"}}",
         IMPORT_UNTOUCHED},
        {IMPORT_PROJECT, "default",
         "{\"description\":\"Default Incus project\",\"config\":{\"features.images\":\"true\","
         "\"user.a\":\"b\"}}",
         IMPORT_DIFFERENT},
        {IMPORT_PROJECT, "default", "{\"description\":\"ours\",\"config\":{}}", IMPORT_DIFFERENT},
        {IMPORT_PROJECT, "web", "{\"description\":\"Default Incus project\",\"config\":{}}",
         IMPORT_DIFFERENT},
        {IMPORT_SERVER, "server", "{\"config\":{}}", IMPORT_UNTOUCHED},
        {IMPORT_SERVER, "server", "{\"config\":{\"user.a\":\"b\"}}", IMPORT_DIFFERENT},
        {IMPORT_NETWORK, "default", "{\"description\":\"Default Incus project\"}",
         IMPORT_DIFFERENT},
    };
    json_t *ours = json_loads("{\"description\":\"new\",\"config\":{\"user.c\":\"d\"}}", 0, NULL);

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct import_record record = {
            .kind = cases[i].kind, .name = cases[i].name, .record = ours};
        json_t *existing = json_loads(cases[i].existing, 0, NULL);
        enum import_verdict verdict;

        assert_true(import_judge(&record, existing, &verdict));
        assert_int_equal(verdict, cases[i].verdict);
        json_decref(existing);
    }
    json_decref(ours);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_records_may_be_spelled_differently),
        cmocka_unit_test(what_the_daemon_fills_in_is_no_difference),
        cmocka_unit_test(what_nobody_has_touched_may_be_replaced),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
