/* The paths of the cluster that its members ask, and a node that joins. */
#include "cluster/join.h"
#include "store/schema.h"
#include "test/unit/api_cluster_world.h"

#include <inttypes.h>

static void a_path_between_members_is_for_members(void **state)
{
    static const struct {
        const char *method;
        const char *path;
    } paths[] = {
        {"POST", "/internal/cluster/heartbeat"}, {"POST", "/internal/cluster/leader"},
        {"POST", "/internal/cluster/join"},      {"POST", "/internal/cluster/removed"},
        {"PATCH", "/internal/cluster/member"},   {"GET", "/internal/cluster/state"},
        {"POST", "/internal/cluster/recovered"},
    };
    struct world w;

    world_open(&w, *state, 3);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        world_expect_error(&w, paths[i].method, paths[i].path, "{}", 403,
                           "Only members of the cluster can send this request");
    }
    w.peer = (struct http_peer){.kind = HTTP_PEER_TOKEN};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (i != 2) {
            world_expect_error(&w, paths[i].method, paths[i].path, "{}", 403,
                               "A join token can only be used to join");
        }
    }
    world_expect_error(&w, "GET", "/1.0", NULL, 403, "A join token can only be used to join");
    w.peer = (struct http_peer){.kind = HTTP_PEER_MEMBER, .member_id = 2};
    world_expect_error(&w, "POST", "/internal/cluster/join", "{}", 403,
                       "Only members of the cluster can send this request");
    world_expect(&w, "POST", "/internal/cluster/heartbeat", "{\"a\":1}", 200, "{\"a\":1}");
    assert_int_equal(w.cluster.heartbeat_of, 2);
    world_expect(&w, "POST", "/internal/cluster/removed", "{\"deleted\":true}", 200, "{}");
    assert_int_equal(w.cluster.n_removals, 1);
    world_expect(&w, "GET", "/internal/cluster/state", NULL, 200, NULL);
    world_close(&w);
}

static void a_member_changes_its_own_record(void **state)
{
    static const char *const forwarded[] = {"Lbstate-Request-Id: 1", NULL};
    struct world w;
    struct loop_answer answer;
    json_t *json;

    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    w.peer = (struct http_peer){.kind = HTTP_PEER_MEMBER, .member_id = 2, .name = "n2"};
    world_expect(&w, "PATCH", "/internal/cluster/member", "{\"address\":\"10.0.0.2\"}", 200, NULL);
    json = world_fetch(&w, "GET", "/1.0/cluster/members/n2", NULL, 200);
    assert_string_equal(json_text_at(json, "url"), "https://10.0.0.2:8443");
    json_decref(json);
    /* It isn't known whose record is meant when another one passes it on. */
    answer = world_perform(&w, "PATCH", "/internal/cluster/member", "{\"address\":\"10.0.0.3\"}",
                           forwarded);
    assert_int_equal(answer.status, 421);
    loop_answer_close(&answer);
    world_expect_error(&w, "PATCH", "/internal/cluster/member", "{\"key_pin\":\"ab\"}", 400,
                       "A pin must have 64 hexadecimal digits");
    world_expect_error(&w, "PATCH", "/internal/cluster/member", "{\"next_key_pin\":\"ab\"}", 400,
                       "A pin must have 64 hexadecimal digits");
    assert_null(w.cluster.last.what);
    world_expect(&w, "PATCH", "/internal/cluster/member",
                 "{\"next_key_pin\":"
                 "\"7777777777777777777777777777777777777777777777777777777777777777\"}",
                 200, NULL);
    assert_string_equal(w.cluster.last.what, "spread");
    w.cluster.statuses[3].online = false;
    world_expect_error(&w, "PATCH", "/internal/cluster/member",
                       "{\"next_key_pin\":"
                       "\"8888888888888888888888888888888888888888888888888888888888888888\"}",
                       503,
                       "A key can only be replaced while all members are online. These aren't: n3");
    /* The old key is forgotten, whoever is offline. */
    world_expect(
        &w, "PATCH", "/internal/cluster/member",
        "{\"key_pin\":\"7777777777777777777777777777777777777777777777777777777777777777\","
        "\"next_key_pin\":\"\"}",
        200, NULL);
    fake_leadership_set(&w.leadership, LEADERSHIP_MEMBER, 3);
    world_expect(&w, "PATCH", "/internal/cluster/member", "{}", 421, NULL);
    world_close(&w);
}

/* It keeps the address, and tells what it knows of the others. */
static void a_follower_hears_that_a_member_moved(void **state)
{
    struct world w;
    struct loop_answer answer;
    json_t *json;
    const json_t *members;

    world_open(&w, *state, 3);
    w.peer = (struct http_peer){.kind = HTTP_PEER_MEMBER, .member_id = 2, .name = "n2"};
    fake_leadership_set(&w.leadership, LEADERSHIP_NOWHERE, 0);
    answer =
        world_perform(&w, "PATCH", "/internal/cluster/member", "{\"address\":\"10.0.0.2\"}", NULL);
    assert_int_equal(answer.status, 421);
    json = json_loads(answer.body, 0, NULL);
    members = json_object_get(json_object_get(json, "directory"), "members");
    assert_int_equal(json_array_size(members), 3);
    assert_string_equal(json_text_at(json_array_get(members, 1), "address"), "10.0.0.2:8443");
    assert_string_equal(json_text_at(json_array_get(members, 1), "record_address"),
                        "127.0.0.2:8443");
    json_decref(json);
    loop_answer_close(&answer);
    world_expect(&w, "PATCH", "/internal/cluster/member", "{\"address\":\"10.0.0.2:x\"}", 400,
                 NULL);
    world_close(&w);
}

static const char join_format[] =
    "{\"name\":\"n4\",\"fingerprint\":"
    "\"ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff\","
    "\"address\":\"\",\"raft_address\":\"@lbstate-4\",\"key_pin\":"
    "\"4444444444444444444444444444444444444444444444444444444444444444\",\"schema\":%" PRId64 "}";

/* Sets when all tokens expire. WHEN is SQL. */
static void set_expiry(struct world *w, const char *when)
{
    const struct http_peer peer = w->peer;
    char body[160];

    w->peer = (struct http_peer){.kind = HTTP_PEER_LOCAL};
    snprintf(body, sizeof body,
             "{\"database\":\"global\",\"query\":\"UPDATE cluster_tokens SET expires_at = %s\"}",
             when);
    world_expect(w, "POST", "/internal/sql", body, 200, NULL);
    w->peer = peer;
}

/* Without an address of its own it gets that which it comes from: FROM is of a peer. */
static void join_from(void **state, const char *from, const char *count_sql)
{
    char join_body[sizeof join_format + 20];
    struct world w;
    json_t *json;
    uint8_t secret[JOIN_SECRET_SIZE];
    uint8_t key[JOIN_PROOF_SIZE];
    uint8_t proof[JOIN_PROOF_SIZE];
    char proof_text[PIN_TEXT_SIZE];
    struct loop_answer answer;
    struct error error;

    snprintf(join_body, sizeof join_body, join_format, schema_of_program.version);
    world_open(&w, *state, 3);
    world_add_records(&w, 3);
    json = world_fetch(&w, "POST", "/1.0/cluster/members", "{\"server_name\":\"n4\"}", 202);
    assert_true(pin_parse(json_text_at(json_object_get(json, "metadata"), "secret"), secret));
    json_decref(json);

    w.peer = (struct http_peer){.kind = HTTP_PEER_TOKEN};
    snprintf(w.peer.address, sizeof w.peer.address, "%s", from);
    assert_int_equal(join_secret_pin(secret, w.peer.pin, &error), ERROR_NONE);
    fake_leadership_set(&w.leadership, LEADERSHIP_MEMBER, 3);
    world_expect(&w, "POST", "/internal/cluster/join", join_body, 421,
                 "{\"error\":\"Another member leads\",\"leader\":\"127.0.0.3:8443\"}");
    fake_leadership_set(&w.leadership, LEADERSHIP_NOWHERE, 0);
    world_expect(&w, "POST", "/internal/cluster/join", join_body, 421,
                 "{\"error\":\"No member of the cluster leads at the moment\",\"leader\":\"\"}");
    fake_leadership_set(&w.leadership, LEADERSHIP_HERE, 1);

    snprintf(join_body, sizeof join_body, join_format, schema_of_program.version + 1);
    world_expect(&w, "POST", "/internal/cluster/join", join_body, 400, NULL);
    snprintf(join_body, sizeof join_body, join_format, schema_of_program.version);

    set_expiry(&w, "created_at - 1");
    world_expect(&w, "POST", "/internal/cluster/join", join_body, 403, NULL);
    set_expiry(&w, "created_at + 3600");

    /* The directory doesn't have it yet: it asks again. */
    world_expect_error(&w, "POST", "/internal/cluster/join", join_body, 503,
                       "The cluster doesn't list the new member yet");
    fake_cluster_set_members(&w.cluster, 4);
    answer = world_perform(&w, "POST", "/internal/cluster/join", join_body, NULL);
    assert_int_equal(answer.status, 200);
    json = json_loads(answer.body, 0, NULL);
    assert_int_equal(json_integer_value(json_object_get(json, "id")), 4);
    assert_int_equal(
        json_array_size(json_object_get(json_object_get(json, "directory"), "members")), 4);
    assert_int_equal(join_proof_key(secret, key, &error), ERROR_NONE);
    assert_int_equal(join_proof(key, w.cluster.directory->fingerprint,
                                w.cluster.directory->members[0].pin, proof, &error),
                     ERROR_NONE);
    pin_format(proof, proof_text);
    assert_string_equal(json_text_at(json, "proof"), proof_text);
    json_decref(json);
    loop_answer_close(&answer);
    assert_int_equal(store_fixture_integer(w.f, count_sql), 1);

    w.peer.pin[0] ^= 1;
    world_expect(&w, "POST", "/internal/cluster/join", join_body, 403, NULL);
    world_expect(&w, "POST", "/internal/cluster/join", "{}", 400, NULL);
    world_close(&w);
}

static void a_node_with_a_token_joins(void **state)
{
    join_from(state, "10.0.0.4:50000",
              "SELECT count(*) FROM cluster_members WHERE address = '10.0.0.4:8443'");
}

static void a_node_joins_over_ipv6(void **state)
{
    join_from(state, "[fd00::4]:50000",
              "SELECT count(*) FROM cluster_members WHERE address = '[fd00::4]:8443'");
}

#define TEST(NAME)                                                                                 \
    cmocka_unit_test_setup_teardown(NAME, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_path_between_members_is_for_members),
        TEST(a_member_changes_its_own_record),
        TEST(a_follower_hears_that_a_member_moved),
        TEST(a_node_with_a_token_joins),
        TEST(a_node_joins_over_ipv6),
    };

    return cmocka_run_group_tests_name("api cluster peers", tests, NULL, NULL);
}
