/* What changes of members, groups and tokens set, keep and refuse. */
#include "test/unit/api_cluster_world.h"

#include <stdio.h>
#include <string.h>

#define N2 "/1.0/cluster/members/n2"
#define G1 "/1.0/cluster/groups/g1"

static void a_put_resets_what_it_omits(void **state)
{
    struct world w;
    json_t *member;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    world_expect(
        &w, "PATCH", N2,
        "{\"description\":\"d\",\"failure_domain\":\"rack1\",\"config\":{\"user.a\":\"1\"},"
        "\"roles\":[\"database\",\"event-hub\"]}",
        200, NULL);
    world_expect(&w, "PATCH", N2, "{\"config\":{\"user.b\":\"2\"}}", 200, NULL);
    member = world_fetch(&w, "GET", N2, NULL, 200);
    assert_string_equal(json_text_at(member, "failure_domain"), "rack1");
    assert_int_equal(json_object_size(json_object_get(member, "config")), 2);
    assert_int_equal(json_array_size(json_object_get(member, "roles")), 2);
    json_decref(member);

    world_expect_error(&w, "PUT", N2, "{\"groups\":[\"default\"]}", 400,
                       "The \"database\" role cannot be dropped at this time");
    world_expect_error(&w, "PUT", N2, "{\"roles\":[\"database\"]}", 400,
                       "Cluster members need to belong to at least one group");
    world_expect(&w, "PUT", N2, "{\"roles\":[\"database\"],\"groups\":[\"default\"]}", 200, NULL);
    member = world_fetch(&w, "GET", N2, NULL, 200);
    assert_string_equal(json_text_at(member, "description"), "");
    assert_string_equal(json_text_at(member, "failure_domain"), "default");
    assert_int_equal(json_object_size(json_object_get(member, "config")), 0);
    assert_int_equal(json_array_size(json_object_get(member, "roles")), 1);
    json_decref(member);
    world_close(&w);
}

/* Members find each other by names, which must be names of hosts. */
static void a_new_name_must_be_one_of_a_member(void **state)
{
    struct world w;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    world_expect_error(&w, "POST", N2, "{\"server_name\":\"n.2\"}", 400,
                       "Invalid cluster member name: Invalid member name \"n.2\": it can only have "
                       "letters, digits and '-'");
    world_close(&w);
}

static void a_member_of_unknown_version_is_not_blocked(void **state)
{
    struct world w;
    json_t *json;
    const json_t *member;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    w.cluster.statuses[1].schema_version = 2;
    w.cluster.statuses[2].schema_version = 0;
    json = world_fetch(&w, "GET", N2, NULL, 200);
    assert_string_equal(json_text_at(json, "status"), "Online");
    json_decref(json);

    w.cluster.statuses[2].revision = -1;
    json = world_fetch(&w, "GET", "/internal/cluster/status", NULL, 200);
    member = json_array_get(json_object_get(json, "members"), 1);
    assert_int_equal(json_integer_value(json_object_get(member, "lag")), -1);
    json_decref(json);
    world_close(&w);
}

static void a_cluster_is_not_left_or_joined_by_address(void **state)
{
    struct world w;

    world_open(&w, *state, 0);
    world_expect_error(&w, "PUT", "/1.0/cluster", "{\"enabled\":false}", 400,
                       "Server is not clustered");
    world_expect_error(&w, "PUT", "/1.0/cluster",
                       "{\"server_name\":\"n1\",\"enabled\":true,\"server_address\":\"10.0.0.1\","
                       "\"cluster_address\":\"10.0.0.2\"}",
                       501, "To join a cluster, use a join token: lbctl cluster join TOKEN");
    assert_null(w.cluster.last.what);
    world_close(&w);
    world_open(&w, *state, 3);
    world_expect_error(&w, "PUT", "/1.0/cluster", "{\"enabled\":false}", 501,
                       "To take this server out of its cluster, run lbctl cluster remove NAME");
    assert_null(w.cluster.last.what);
    world_close(&w);
}

/* The records that have the revision of the last change. */
static int64_t count_latest(struct world *w, const char *table)
{
    char sql[160];

    snprintf(sql, sizeof sql,
             "SELECT count(*) FROM %s WHERE revision = (SELECT revision FROM store_revision)",
             table);
    return store_fixture_integer(w->f, sql);
}

static void changes_of_a_group_keep_the_rest(void **state)
{
    struct world w;
    json_t *group;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    world_expect(&w, "POST", "/1.0/cluster/groups",
                 "{\"name\":\"g1\",\"config\":{\"user.a\":\"1\"},\"members\":[\"n1\",\"n2\"]}", 201,
                 NULL);
    assert_int_equal(count_latest(&w, "cluster_members"), 2);
    world_expect_error(&w, "PATCH", G1, "{\"config\":{\"a\":\"1\"}}", 400,
                       "Invalid cluster group configuration key \"a\"");
    world_expect(&w, "PATCH", G1, "{\"config\":{\"user.b\":\"2\"}}", 200, NULL);
    group = world_fetch(&w, "GET", G1, NULL, 200);
    assert_int_equal(json_object_size(json_object_get(group, "config")), 2);
    assert_int_equal(json_array_size(json_object_get(group, "members")), 2);
    json_decref(group);
    assert_int_equal(count_latest(&w, "cluster_members"), 0);
    assert_int_equal(count_latest(&w, "cluster_groups"), 1);
    world_expect(&w, "POST", G1, "{\"name\":\"g2\"}", 201, NULL);
    assert_int_equal(count_latest(&w, "cluster_members"), 2);
    assert_int_equal(count_latest(&w, "cluster_groups"), 1);
    world_close(&w);
}

/* Creates a token for n4, and returns its operation. */
static json_t *create_token(struct world *w, const char *const *headers, int status)
{
    struct loop_answer answer =
        world_perform(w, "POST", "/1.0/cluster/members", "{\"server_name\":\"n4\"}", headers);
    json_t *root = json_loads(answer.body, 0, NULL);

    assert_int_equal(answer.status, status);
    assert_non_null(root);
    loop_answer_close(&answer);
    return root;
}

static void a_token_has_the_new_address_of_a_member(void **state)
{
    struct directory_member *moved;
    const char *address;
    struct world w;
    json_t *root;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    moved = &w.cluster.directory->members[0];
    memcpy(moved->record_address, moved->address, sizeof moved->record_address);
    snprintf(moved->address, sizeof moved->address, "10.9.9.9:8443");
    root = create_token(&w, NULL, 202);
    assert_int_equal(
        json_unpack(root, "{s:{s:{s:[s]}}}", "metadata", "metadata", "addresses", &address), 0);
    assert_string_equal(address, "10.9.9.9:8443");
    json_decref(root);
    world_close(&w);
}

static void a_token_has_members_that_accept_joins(void **state)
{
    struct world w;
    json_t *root;
    const json_t *addresses;
    char path[128];

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    world_expect(&w, "POST", N2 "/state", "{\"action\":\"evacuate\"}", 202, NULL);
    root = create_token(&w, NULL, 202);
    addresses = json_object_get(json_object_get(json_object_get(root, "metadata"), "metadata"),
                                "addresses");
    assert_int_equal(json_array_size(addresses), 2);
    assert_string_equal(json_string_value(json_array_get(addresses, 1)), "127.0.0.3:8443");

    snprintf(path, sizeof path, "%s", json_text_at(root, "operation"));
    json_decref(root);
    world_expect(&w, "GET", path, NULL, 200, NULL);
    world_expect(&w, "POST", "/internal/sql",
                 "{\"database\":\"global\",\"query\":"
                 "\"UPDATE cluster_tokens SET expires_at = created_at - 1\"}",
                 200, NULL);
    world_expect_error(&w, "GET", path, NULL, 404, "Operation not found");
    world_close(&w);
}

static void the_secret_of_a_token_is_told_once(void **state)
{
    static const char *const headers[] = {"Idempotency-Key: a", NULL};
    struct world w;
    json_t *root;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    json_decref(create_token(&w, headers, 202));
    root = create_token(&w, headers, 500);
    assert_string_equal(json_text_at(root, "error"),
                        "The token was created, but its secret was lost: create another one");
    json_decref(root);
    world_close(&w);
}

#define TEST(NAME)                                                                                 \
    cmocka_unit_test_setup_teardown(NAME, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_put_resets_what_it_omits),
        TEST(a_new_name_must_be_one_of_a_member),
        TEST(a_member_of_unknown_version_is_not_blocked),
        TEST(a_cluster_is_not_left_or_joined_by_address),
        TEST(changes_of_a_group_keep_the_rest),
        TEST(a_token_has_members_that_accept_joins),
        TEST(a_token_has_the_new_address_of_a_member),
        TEST(the_secret_of_a_token_is_told_once),
    };

    return cmocka_run_group_tests_name("api cluster changes", tests, NULL, NULL);
}
