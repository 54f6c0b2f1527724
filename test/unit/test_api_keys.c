/* Writes with an Idempotency-Key, and how long their ids live. */
#include "test/lib/cmocka_all.h"

#include "test/lib/api_cluster.h"

#include <stdio.h>

/* Sends a write with KEY to a member that relays it. LOCATION is the expected header. */
static void write_with_key(struct api_cluster *cluster, const char *key, const char *method,
                           const char *target, const char *body, unsigned status,
                           const char *location)
{
    struct client_call call;

    client_call_init(&call, cluster, 2, method, target, body);
    client_call_header(&call, "Idempotency-Key", key);
    client_call_perform(&call, status);
    assert_string_equal(client_call_answer_header(&call, "Location"), location);
    client_call_close(&call);
}

static void reused_key_gets_the_first_response(void **state)
{
    struct api_cluster *cluster = *state;
    const char *first = "/1.0/projects/a";

    write_with_key(cluster, "k", "POST", "/1.0/projects", "{\"name\":\"a\"}", 201, first);
    write_with_key(cluster, "k", "POST", "/1.0/projects", "{\"name\":\"a\"}", 201, first);
    write_with_key(cluster, "k", "POST", "/1.0/projects", "{\"name\":\"b\"}", 201, first);
    write_with_key(cluster, "k", "DELETE", first, NULL, 201, first);
    write_with_key(cluster, "l", "PATCH", first, "{\"description\":\"d\"}", 200, "");
    write_with_key(cluster, "l", "POST", "/1.0/projects", "{\"name\":\"b\"}", 200, "");
    api_cluster_call(cluster, 1, "GET", first, NULL, 200);
    api_cluster_call(cluster, 1, "GET", "/1.0/projects/b", NULL, 404);
}

static void key_of_a_write_without_a_change_is_remembered(void **state)
{
    struct api_cluster *cluster = *state;
    const char *target = "/1.0/projects/default";

    api_cluster_call(cluster, 1, "PATCH", target, "{\"description\":\"old\"}", 200);
    write_with_key(cluster, "k", "PATCH", target, "{\"description\":\"old\"}", 200, "");
    api_cluster_call(cluster, 1, "PATCH", target, "{\"description\":\"new\"}", 200);
    write_with_key(cluster, "k", "PATCH", target, "{\"description\":\"old\"}", 200, "");
    assert_int_equal(
        api_cluster_integer(cluster, "SELECT count(*) FROM projects WHERE description = 'new'"), 1);
    assert_int_equal(
        api_cluster_integer(cluster, "SELECT count(*) FROM store_changes WHERE events_size > 0"),
        2);
}

static void only_ids_with_little_time_are_short_lived(void **state)
{
    static const struct {
        const char *name;
        const char *value;
        int64_t is_short_lived;
    } cases[] = {
        {"Lbstate-Timeout-Ms", "30000", 1},
        {"Lbstate-Timeout-Ms", "3600000", 0},
        {"Idempotency-Key", "k", 0},
    };
    struct api_cluster *cluster = *state;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct client_call call;
        char body[32];

        snprintf(body, sizeof body, "{\"name\":\"p%zu\"}", i);
        client_call_init(&call, cluster, 2, "POST", "/1.0/projects", body);
        client_call_header(&call, cases[i].name, cases[i].value);
        client_call_perform(&call, 201);
        client_call_close(&call);
        assert_int_equal(api_cluster_integer(cluster, "SELECT is_short_lived FROM store_requests"
                                                      " ORDER BY revision DESC LIMIT 1"),
                         cases[i].is_short_lived);
    }
}

static void bad_key_and_bad_body_are_reported_in_their_released_order(void **state)
{
    static const struct {
        const char *method;
        const char *target;
        const char *message;
    } cases[] = {
        {"POST", "/1.0/projects/default", "Invalid JSON"},
        {"POST", "/1.0/networks/ovn0", "Invalid JSON"},
        {"PUT", "/1.0", "Invalid JSON"},
        {"PATCH", "/1.0", "Invalid JSON"},
        {"POST", "/1.0/projects", "Idempotency-Key"},
        {"PUT", "/1.0/projects/default", "Idempotency-Key"},
    };
    struct api_cluster *cluster = *state;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct client_call call;

        client_call_init(&call, cluster, 2, cases[i].method, cases[i].target, "{");
        client_call_header(&call, "Idempotency-Key", "a b");
        client_call_perform(&call, 400);
        client_call_assert_contains(&call, cases[i].message);
        client_call_close(&call);
    }
}

#define TEST(FUNCTION)                                                                             \
    cmocka_unit_test_setup_teardown(FUNCTION, api_cluster_set_up, api_cluster_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reused_key_gets_the_first_response),
        TEST(key_of_a_write_without_a_change_is_remembered),
        TEST(only_ids_with_little_time_are_short_lived),
        TEST(bad_key_and_bad_body_are_reported_in_their_released_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
