/* Cached responses while the database changes: each equals that of a server without the cache. */
#include "api/relay/answer_cache.h"
#include "records/lookup.h"
#include "records/traffic/traffic_records.h"
#include "test/lib/api_cluster.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/engine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LEADER   1
#define FOLLOWER 2
#define SPARE    3

#define NETWORK  "/1.0/networks/ovn0"
#define LBS      NETWORK "/load-balancers"
#define FORWARDS NETWORK "/forwards"
#define LIST     LBS "?recursion=1"
#define LB       LBS "/10.0.0.2"

#define OVN(name)                                                                                  \
    "{\"name\":\"" name "\",\"type\":\"ovn\",\"config\":{\"network\":\"uplink\","                  \
    "\"ipv4.address\":\"10.9.0.1/24\",\"ipv4.nat\":\"true\",\"ipv6.address\":\"fd09::1/64\","      \
    "\"ipv6.nat\":\"true\"}}"

static const char *const targets[] = {
    LBS "/10.0.0.1",
    LB,
    LBS "/10.0.0.3",
    LBS "/10.0.0.4",
    LBS "/fd00:1::a",
    LBS "/FD00:1:0::A",
    "/1.0/networks/ovn%30/load-balancers/10.0.0.2",
    LB "?project=p",
    LB "/state",
    LBS,
    LIST,
    LIST "&project=p",
    LIST "&filter=description+eq+new",
    FORWARDS "/10.0.1.1",
    FORWARDS "?recursion=1",
    "/2.0/networks/ovn0/load-balancers/10.0.0.2",
    "/2.0/networks/ovn0/load-balancers",
    "/1.0/networks/ovn1/load-balancers",
    NETWORK,
    "/1.0/networks?recursion=1",
    "/1.0/projects/default",
    "/internal/revision",
};

#define N_TARGETS (sizeof targets / sizeof targets[0])

static void succeed(struct api_cluster *cluster, const char *method, const char *target,
                    const char *body)
{
    struct client_call call;

    client_call_init(&call, cluster, LEADER, method, target, body);
    client_call_submit(&call);
    client_call_await(&call);
    if (call.request.status / 100 != 2) {
        fail_msg("%s %s: %s", method, target, call.request.response_body);
    }
    client_call_close(&call);
}

static void describe(struct api_cluster *cluster, const char *target, const char *text)
{
    struct buffer body = {0};

    buffer_printf(&body, "{\"description\":\"%s\"}", text);
    succeed(cluster, "PATCH", target, buffer_string(&body));
    buffer_close(&body);
}

static int set_up(void **state)
{
    int rv = api_cluster_set_up_spare(state, SPARE);

    succeed(*state, "POST", "/1.0/networks",
            "{\"name\":\"uplink\",\"type\":\"physical\",\"config\":{\"parent\":\"eth0\","
            "\"ipv4.gateway\":\"192.0.2.1/24\",\"ipv4.routes\":\"10.0.0.0/16\","
            "\"ipv6.routes\":\"fd00:1::/64\",\"ipv4.ovn.ranges\":\"192.0.2.100-192.0.2.254\"}}");
    succeed(*state, "POST", "/1.0/networks", OVN("ovn0"));
    succeed(*state, "POST", "/1.0/networks", OVN("ovn1"));
    succeed(*state, "POST", "/1.0/projects", "{\"name\":\"p\"}");
    succeed(*state, "POST", LBS, "{\"listen_address\":\"10.0.0.1\"}");
    succeed(*state, "POST", LBS,
            "{\"listen_address\":\"10.0.0.2\",\"config\":{\"healthcheck\":\"true\"},"
            "\"backends\":[{\"name\":\"b\",\"target_address\":\"10.9.0.5\"}],\"ports\":["
            "{\"protocol\":\"tcp\",\"listen_port\":\"80\",\"target_backend\":[\"b\"]}]}");
    succeed(*state, "POST", LBS, "{\"listen_address\":\"10.0.0.3\"}");
    succeed(*state, "POST", LBS, "{\"listen_address\":\"fd00:1::a\"}");
    succeed(*state, "POST", FORWARDS, "{\"listen_address\":\"10.0.1.1\"}");
    return rv;
}

/* Returns status, headers and body as one text, which the caller frees. */
static char *get(struct api_cluster *cluster, uint64_t id, const char *target)
{
    struct client_call call;
    char *text;

    client_call_init(&call, cluster, id, "GET", target, NULL);
    client_call_submit(&call);
    client_call_await(&call);
    assert_int_equal(call.request.error.code, ERROR_NONE);
    assert_true(asprintf(&text, "%u %s %s %s", call.request.status,
                         client_call_answer_header(&call, "Etag"),
                         client_call_answer_header(&call, "Lbstate-Revision"),
                         call.request.response_body) > 0);
    client_call_close(&call);
    return text;
}

static char *get_uncached(struct api_cluster *cluster, const char *target)
{
    struct api *api = &cluster->members[LEADER].api;
    struct answer_cache *cache = api->answers;
    char *text;

    api->answers = NULL;
    text = get(cluster, LEADER, target);
    api->answers = cache;
    return text;
}

static void assert_current(struct api_cluster *cluster, uint64_t id, const char *target)
{
    char *cached = get(cluster, id, target);
    char *expected = get_uncached(cluster, target);

    if (strcmp(cached, expected) != 0) {
        fail_msg("%s at member %d:\n%.2000s\nrather than\n%.2000s", target, (int)id, cached,
                 expected);
    }
    free(cached);
    free(expected);
}

/* This also caches all targets. */
static void assert_all_current(struct api_cluster *cluster)
{
    for (size_t i = 0; i < N_TARGETS; i++) {
        assert_current(cluster, LEADER, targets[i]);
        assert_current(cluster, FOLLOWER, targets[i]);
    }
}

static void change(struct api_cluster *cluster, const char *method, const char *target,
                   const char *body)
{
    succeed(cluster, method, target, body);
    assert_all_current(cluster);
}

static void assert_has(struct api_cluster *cluster, const char *target, const char *piece)
{
    char *text = get(cluster, LEADER, target);

    if (strstr(text, piece) == NULL) {
        fail_msg("%s lacks %s: %.2000s", target, piece, text);
    }
    free(text);
}

/* Changes the database without a revision, as only the daemon itself can. */
static void run_on_engine(struct api_cluster *cluster, const char *sql)
{
    const struct db_conn_options options = {.address = node_address(cluster->node)};
    const struct db_context context = engine_deadline(120000);
    struct db_conn *conn;
    struct error error;
    int rv;

    assert_int_equal(db_conn_open(&options, &context, &conn, &error), ERROR_NONE);
    do { /* The stores take the lock for a moment after their start. */
        rv = db_conn_exec_sql(conn, &context, sql, NULL, &error);
    } while (rv == ERROR_BUSY);
    assert_int_equal(rv, ERROR_NONE);
    db_conn_close(conn);
}

/* -- What stays cached ----------------------------------------------------- */

struct count {
    const char *name;
    uint64_t n;
};

static void add_successes(const struct observer_metrics *metrics, void *data)
{
    struct count *count = data;

    if (strcmp(metrics->name, count->name) == 0) {
        count->n += metrics->errors[ERROR_NONE];
    }
}

static uint64_t n_statements(struct api_cluster *cluster, const char *name)
{
    struct count count = {.name = name};

    observer_each(cluster->members[LEADER].api.observer, add_successes, &count);
    return count.n;
}

/* Those of a get, and those with which a list is refreshed. */
static uint64_t n_single_reads(struct api_cluster *cluster)
{
    return n_statements(cluster, "network_load_balancer.objects_by_network_id_and_listen_address") +
           n_statements(cluster, "network_load_balancer.version");
}

/* Gets TARGET. It must look up so many single load balancers, and so many whole lists. */
static void assert_cost(struct api_cluster *cluster, const char *target, uint64_t n_records,
                        uint64_t n_lists)
{
    n_records += n_single_reads(cluster);
    n_lists += n_statements(cluster, "network_load_balancer.versions");
    free(get(cluster, LEADER, target));
    assert_int_equal(n_single_reads(cluster), n_records);
    assert_int_equal(n_statements(cluster, "network_load_balancer.versions"), n_lists);
}

static void only_changed_records_are_read_again(void **state)
{
    assert_cost(*state, LB, 1, 0);
    assert_cost(*state, LIST, 0, 1);
    describe(*state, FORWARDS "/10.0.1.1", "another kind");
    succeed(*state, "POST", "/1.0/networks/ovn1/load-balancers",
            "{\"listen_address\":\"10.0.2.1\"}");
    succeed(*state, "PATCH", "/1.0", "{\"config\":{\"user.setting\":\"1\"}}");
    assert_cost(*state, LB, 0, 0);
    assert_cost(*state, LIST, 0, 0);

    describe(*state, LBS "/10.0.0.1", "its neighbour");
    assert_cost(*state, LB, 0, 0);
    assert_cost(*state, LIST, 1, 0);
    assert_cost(*state, LIST, 0, 0);

    describe(*state, LB, "itself");
    describe(*state, LBS "/10.0.0.3", "another neighbour");
    assert_cost(*state, LB, 1, 0);
    assert_cost(*state, LIST, 2, 0);
}

/* -- What outdates a response ---------------------------------------------- */

static void records_change(void **state)
{
    assert_all_current(*state);
    change(*state, "PATCH", LB, "{\"description\":\"new\"}");
    change(*state, "PATCH", LBS "/10.0.0.1", "{\"description\":\"the first, and longer\"}");
    change(*state, "PUT", LBS "/fd00:0001::A", "{\"description\":\"the last, spelt otherwise\"}");
    change(*state, "PUT", LBS "/10.0.0.1", "{}");
    change(*state, "PATCH", LB "?project=p", "{\"description\":\"through another project\"}");
    change(*state, "PATCH", "/2.0/networks/ovn0/load-balancers/10.0.0.2",
           "{\"description\":\"2\"}");
    change(*state, "PATCH", FORWARDS "/10.0.1.1", "{\"description\":\"new\"}");
    change(*state, "POST", LBS, "{\"listen_address\":\"10.0.0.4\"}");
    change(*state, "DELETE", LB, NULL);
    change(*state, "DELETE", FORWARDS "/10.0.1.1", NULL);
    change(*state, "POST", FORWARDS, "{\"listen_address\":\"10.0.1.1\"}");

    /* The new record gets the id of the deleted one. */
    succeed(*state, "DELETE", LBS "/10.0.0.4", NULL);
    change(*state, "POST", LBS, "{\"listen_address\":\"10.0.0.2\"}");
}

static void networks_change(void **state)
{
    assert_all_current(*state);
    change(*state, "PATCH", NETWORK, "{\"description\":\"new\"}");
    change(*state, "POST", "/1.0/networks/ovn1", "{\"name\":\"ovn2\"}");
    assert_has(*state, "/1.0/networks/ovn1/load-balancers", "404 ");
    change(*state, "POST", "/1.0/networks", OVN("ovn1"));
    change(*state, "DELETE", "/1.0/networks/ovn1", NULL);
    assert_has(*state, "/1.0/networks/ovn1/load-balancers", "404 ");
}

static void projects_change(void **state)
{
    assert_all_current(*state);
    assert_has(*state, LB "?project=p", "200 ");
    change(*state, "PATCH", "/1.0/projects/p",
           "{\"config\":{\"restricted\":\"true\",\"restricted.networks.access\":\"ovn1\"}}");
    assert_has(*state, LB "?project=p", "404 ");
    change(*state, "PUT", "/1.0/projects/p", "{}");
    change(*state, "POST", "/1.0/projects/p", "{\"name\":\"q\"}");
    change(*state, "POST", "/1.0/projects/q", "{\"name\":\"p\"}");
    change(*state, "DELETE", "/1.0/projects/p", NULL);
    change(*state, "POST", "/1.0/projects", "{\"name\":\"p\"}");

    /* The same targets now mean another network of the same name. */
    change(*state, "PUT", "/1.0/projects/p", "{\"config\":{\"features.networks\":\"true\"}}");
    change(*state, "POST", "/1.0/networks?project=p", OVN("ovn0"));
    change(*state, "POST", LBS "?project=p", "{\"listen_address\":\"10.0.0.4\"}");
    change(*state, "PATCH", LBS "/10.0.0.4?project=p", "{\"description\":\"of p\"}");
    change(*state, "PATCH", LB, "{\"description\":\"of default\"}");
}

#define OP(op, name, record)                                                                       \
    "{\"op\":\"" op "\",\"kind\":\"load-balancer\",\"network\":\"ovn0\",\"name\":\"" name          \
    "\"" record "}"
#define PATCH(name, text) OP("patch", name, ",\"record\":{\"description\":\"" text "\"}")

static void transactions_change_several(void **state)
{
    assert_all_current(*state);
    change(*state, "POST", "/2.0/transactions",
           "{\"operations\":[" PATCH("10.0.0.3", "a") "," PATCH("10.0.0.2", "b") "," PATCH(
               "10.0.0.3", "new") "]}");
    change(*state, "POST", "/2.0/transactions",
           "{\"dry_run\":true,\"operations\":[" PATCH("10.0.0.2", "never") "]}");
    change(*state, "POST", "/2.0/transactions",
           "{\"operations\":[" PATCH("10.0.0.2", "c") "," OP("delete", "10.0.0.3", "") "]}");
    change(*state, "POST", "/2.0/transactions",
           "{\"operations\":[" PATCH("10.0.0.2", "d") ",{\"op\":\"delete\",\"kind\":\"project\","
                                                      "\"name\":\"p\"}]}");
}

static void files_are_applied_and_restored(void **state)
{
    static const char *const operations[] = {"apply", "restore"};
    static const char *const addresses[] = {"10.0.0.2", "10.0.0.4", "FD00:1:0::A"};
    char body[256];

    assert_all_current(*state);
    for (size_t i = 0; i < 6; i++) {
        snprintf(body, sizeof body,
                 "{\"operations\":[{\"op\":\"%s\",\"kind\":\"load-balancer\",\"network\":\"ovn0\","
                 "\"record\":{\"listen_address\":\"%s\",\"description\":\"%zu\"}}]}",
                 operations[i % 2], addresses[i % 3], i);
        change(*state, "POST", "/2.0/transactions", body);
    }
}

static void sql_changes_anything(void **state)
{
    assert_all_current(*state);
    change(*state, "POST", "/internal/sql",
           "{\"database\":\"global\",\"query\":"
           "\"UPDATE networks_load_balancers SET description = 'by SQL'\"}");
    assert_has(*state, LIST, "by SQL");
    change(*state, "POST", "/internal/sql",
           "{\"database\":\"global\",\"query\":"
           "\"UPDATE networks SET name = 'renamed' WHERE name = 'ovn0'\"}");
    assert_has(*state, LB, "404 ");
}

static int put_health(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct traffic_target target = {.address = "10.9.0.5",
                                    .protocol = "tcp",
                                    .port = 80,
                                    .last_port = 80,
                                    .status = HEALTH_OFFLINE,
                                    .reason = ""};
    struct traffic_health health = {
        .listen_address = "10.0.0.2", .targets = &target, .n_targets = 1};
    struct store_projects projects;
    struct network network;
    int rv = store_find_projects(tx, "default", &projects, error);

    (void)request;
    if (rv == ERROR_NONE) {
        rv = store_load_network(tx, &projects, "ovn0", &network, error);
    }
    if (rv != ERROR_NONE) {
        return rv;
    }
    health.network_id = network.id;
    return traffic_records_put_health(tx, &network, NULL, &health, error);
}

static void on_done(struct store_request *request)
{
    *(bool *)request->data = true;
}

static void health_changes_only_the_state(void **state)
{
    struct api_cluster *cluster = *state;
    struct store_request request;
    bool is_done = false;

    assert_all_current(cluster);
    assert_has(cluster, LB "/state", "unknown");
    store_request_init(&request);
    request.data = &is_done;
    request.kind = STORE_WRITE;
    request.name = "put_health";
    request.run = put_health;
    request.done = on_done;
    store_submit(cluster->members[LEADER].api.store, &request);
    while (!is_done) {
        api_cluster_turn(cluster);
    }
    assert_int_equal(request.error.code, ERROR_NONE);
    arena_close(&request.arena);
    assert_cost(cluster, LB, 0, 0);
    assert_has(cluster, LB "/state", "offline");
    assert_all_current(cluster);
}

/* -- When the log can't tell ----------------------------------------------- */

static void the_log_is_pruned_or_damaged(void **state)
{
    assert_all_current(*state);
    describe(*state, LB, "pruned");
    describe(*state, FORWARDS "/10.0.1.1", "still logged");
    run_on_engine(*state, "DELETE FROM store_changes WHERE revision < "
                          "(SELECT max(revision) FROM store_changes)");
    assert_all_current(*state);
    describe(*state, LB, "damaged");
    run_on_engine(*state, "UPDATE store_changes SET packed = x'ff'");
    assert_all_current(*state);
}

static void the_change_is_beyond_the_pages_that_are_read(void **state)
{
    char *large = calloc(1, CHANGE_PAGE_SIZE + 1);

    assert_non_null(large);
    assert_all_current(*state);
    for (int i = 0; i < ANSWER_LOG_PAGES_MAX + 1; i++) {
        describe(*state, FORWARDS "/10.0.1.1", memset(large, 'a' + i, CHANGE_PAGE_SIZE));
    }
    describe(*state, LB, "late");
    assert_cost(*state, LBS "/10.0.0.1", 1, 0);
    assert_cost(*state, LIST, 0, 1);
    assert_all_current(*state);
    free(large);
}

static void a_trigger_changes_other_records(void **state)
{
    change(*state, "POST", "/internal/sql",
           "{\"database\":\"global\",\"query\":\"CREATE TRIGGER copy AFTER UPDATE ON "
           "networks_forwards BEGIN UPDATE networks_load_balancers SET description = "
           "NEW.description; END\"}");
    change(*state, "PATCH", FORWARDS "/10.0.1.1", "{\"description\":\"once\"}");
    change(*state, "PATCH", FORWARDS "/10.0.1.1", "{\"description\":\"twice\"}");
    assert_has(*state, LB, "twice");
}

static void the_schema_changes(void **state)
{
    assert_all_current(*state);
    run_on_engine(*state, "UPDATE networks_load_balancers SET description = 'migrated'");
    run_on_engine(*state, "CREATE TABLE later (id INTEGER)");
    assert_all_current(*state);
}

/* The loaded database has the same revision and log as the one before. */
static void a_snapshot_is_installed(void **state)
{
    static const char *const local[] = {LB "?consistency=local", LIST "&consistency=local"};

    for (int turn = 0; turn < 2; turn++) {
        api_cluster_copy_database(*state, SPARE);
        assert_current(*state, SPARE, local[turn]);
        assert_current(*state, SPARE, local[1 - turn]);
        run_on_engine(*state, "UPDATE networks_load_balancers SET description = 'installed'");
    }
}

/* Each response is read at other times, so they are of different ages. */
static void reads_and_writes_alternate_by_chance(void **state)
{
    bool exists = false;
    unsigned seed = 1;

    for (int i = 0; i < 200; i++) {
        char text[64];

        if (rand_r(&seed) % 8 == 0) {
            succeed(*state, exists ? "DELETE" : "POST", exists ? LBS "/10.0.0.4" : LBS,
                    exists ? NULL : "{\"listen_address\":\"10.0.0.4\"}");
            exists = !exists;
        } else {
            snprintf(text, sizeof text, "%0*d", rand_r(&seed) % 40, i);
            describe(*state, targets[rand_r(&seed) % 3], text);
        }
        assert_current(*state, LEADER + (uint64_t)rand_r(&seed) % 2, LIST);
        assert_current(*state, LEADER, targets[(size_t)rand_r(&seed) % N_TARGETS]);
    }
}

int main(void)
{
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, api_cluster_tear_down)
    const struct CMUnitTest tests[] = {
        TEST(only_changed_records_are_read_again),
        TEST(records_change),
        TEST(networks_change),
        TEST(projects_change),
        TEST(transactions_change_several),
        TEST(files_are_applied_and_restored),
        TEST(sql_changes_anything),
        TEST(health_changes_only_the_state),
        TEST(the_log_is_pruned_or_damaged),
        TEST(the_change_is_beyond_the_pages_that_are_read),
        TEST(a_trigger_changes_other_records),
        TEST(the_schema_changes),
        TEST(a_snapshot_is_installed),
        TEST(reads_and_writes_alternate_by_chance),
    };

    return cmocka_run_group_tests_name("api cached reads", tests, NULL, NULL);
}
