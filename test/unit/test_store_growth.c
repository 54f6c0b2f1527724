/* A write costs about the same beside ten times as many records. The cost is counted in steps of
 * SQLite's virtual machine, so it doesn't depend on the machine. */
#include "records/addresses/free_address.h"
#include "records/backup/restore.h"
#include "records/frontends/frontends.h"
#include "records/kind.h"
#include "records/networks/networks.h"
#include "records/projects/projects.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <inttypes.h>
#include <jansson.h>
#include <sqlite3.h>

#define N_FEW      300 /* More than NETWORK_FIRST_FREE_MAX. */
#define N_MANY     3000
#define N_MEASURED 20
#define N_AT_ONCE  100

static atomic_ullong n_steps;
static struct address_cache addresses; /* Of the write that runs. */

static int count_steps(unsigned event, void *data, void *stmt, void *duration)
{
    (void)event;
    (void)data;
    (void)duration;
    n_steps += (unsigned)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 1);
    return 0;
}

static int watch_connection(sqlite3 *db, char **message, const sqlite3_api_routines *api)
{
    (void)message;
    (void)api;
    return sqlite3_trace_v2(db, SQLITE_TRACE_PROFILE, count_steps, NULL);
}

/* A write that adds the records FIRST to END - 1. */
struct batch {
    struct task task;
    int (*add)(struct store_tx *tx, unsigned i, bool restores, struct error *error);
    bool restores;
    unsigned first;
    unsigned end;
    uint64_t n_steps;
};

/* Decodes TEXT, which is NULL if there was no memory for it, into BODY. */
static int read_body(enum record_kind kind, const char *text, struct store_tx *tx, void *body,
                     struct error *error)
{
    json_t *json = text == NULL ? NULL : json_loads(text, 0, NULL);
    int rv = body_v2(record_entity(kind), json, tx->arena, body, error);

    json_decref(json);
    return rv;
}

static int restore(int (*step)(struct store_request *, struct store_tx *, struct warnings *,
                               struct error *),
                   struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct warnings warnings = {0};
    int rv = step(request, tx, &warnings, error);

    if (rv == ERROR_NONE && warnings.texts.size > 0) {
        rv = error_set(error, ERROR_INVALID, "%s", warnings.texts.data);
    }
    buffer_close(&warnings.texts);
    return rv;
}

static int put_network(struct store_tx *tx, const char *text, bool restores, struct error *error)
{
    struct network_body body;
    struct store_network_request r = {.project = "default", .body = &body};
    int rv = read_body(RECORD_NETWORK, text, tx, &body, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    r.network = body.name;
    return restores ? restore(store_network_restore, &r.base, tx, error)
                    : store_network_create(&r.base, tx, error);
}

static int add_uplink(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    (void)i;
    return put_network(tx,
                       "{\"name\":\"up\",\"type\":\"physical\",\"config\":{\"parent\":\"eth0\","
                       "\"ipv4.gateway\":\"100.64.0.1/16\","
                       "\"ipv4.ovn.ranges\":\"100.64.1.0-100.64.255.254\","
                       "\"ipv4.routes\":\"10.0.0.0/8,198.18.0.0/15\","
                       "\"ipv6.routes\":\"2001:db8::/32\"}}",
                       restores, error);
}

/* Its subnets are routed. A create also chooses the uplink, and an address on it. */
static int add_network(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    const char *chosen = arena_printf(
        tx->arena, ",\"network\":\"up\",\"volatile.network.ipv4.address\":\"100.64.%u.%u\"",
        1 + i / 256, i % 256);

    return put_network(tx,
                       arena_printf(tx->arena,
                                    "{\"name\":\"n%u\",\"type\":\"ovn\",\"config\":{"
                                    "\"ipv4.address\":\"10.%u.%u.1/24\","
                                    "\"ipv6.address\":\"2001:db8:1:%x::1/64\"%s}}",
                                    i, i / 256, i % 256, i, restores ? chosen : ""),
                       restores, error);
}

static int add_project(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    struct project_body body;
    struct store_project_request r = {.body = &body};
    int rv = read_body(RECORD_PROJECT,
                       arena_printf(tx->arena,
                                    "{\"name\":\"p%u\",\"config\":{\"restricted\":\"true\","
                                    "\"restricted.networks.subnets\":\"up:198.18.0.0/24\"}}",
                                    i),
                       tx, &body, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    r.name = body.name;
    return restores ? restore(store_project_restore, &r.base, tx, error)
                    : store_project_create(&r.base, tx, error);
}

/* NETWORK and ADDRESS are NULL if there was no memory for them. */
static int put_frontend(struct store_tx *tx, enum record_kind kind, const char *network,
                        const char *address, bool restores, struct error *error)
{
    struct frontend_body body;
    struct store_frontend_request r = {.kind = kind,
                                       .project = "default",
                                       .network = network,
                                       .listen_address = address,
                                       .body = &body,
                                       .addresses = &addresses};
    int rv = network == NULL || address == NULL
                 ? error_no_memory(error)
                 : read_body(kind, arena_printf(tx->arena, "{\"listen_address\":\"%s\"}", address),
                             tx, &body, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    return restores ? restore(store_frontend_restore, &r.base, tx, error)
                    : store_frontend_create(&r.base, tx, error);
}

static int add_load_balancer(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    return put_frontend(tx, RECORD_LOAD_BALANCER, "n0",
                        arena_printf(tx->arena, "198.18.%u.%u", i / 256, i % 256), restores, error);
}

/* All of them have the same route. */
static int add_lan(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    return put_network(tx,
                       arena_printf(tx->arena,
                                    "{\"name\":\"lan%u\",\"type\":\"lan\","
                                    "\"config\":{\"ipv4.routes\":\"172.16.0.0/16\"}}",
                                    i),
                       restores, error);
}

static int add_to_lan(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    /* The first searches for free addresses have taken the gap. */
    const unsigned place = i < N_FEW + 2 * N_MEASURED ? i : i + 2 + N_MEASURED;

    return put_frontend(tx, RECORD_LOAD_BALANCER, arena_printf(tx->arena, "lan%u", i),
                        arena_printf(tx->arena, "172.16.%u.%u", place / 256, place % 256), restores,
                        error);
}

/* Changes a key that no project depends on. */
static int patch_lan(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    struct network_body body;
    struct store_network_request r = {
        .project = "default", .network = "lan0", .body = &body, .patch = true};
    int rv =
        read_body(RECORD_NETWORK, arena_printf(tx->arena, "{\"config\":{\"user.a\":\"%u\"}}", i),
                  tx, &body, error);

    (void)restores;
    return rv != ERROR_NONE ? rv : store_network_update(&r.base, tx, error);
}

static int take_free_in_lan(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    return put_frontend(tx, RECORD_FORWARD, arena_printf(tx->arena, "lan%u", i), "0.0.0.0",
                        restores, error);
}

static int take_free_on_uplink(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    return put_frontend(tx, RECORD_FORWARD, arena_printf(tx->arena, "n%u", i), "::", restores,
                        error);
}

static int run_batch(struct store_request *request, struct store_tx *tx, struct error *error)
{
    struct batch *batch = (struct batch *)request;
    const uint64_t before = n_steps;
    int rv = ERROR_NONE;

    for (unsigned i = batch->first; rv == ERROR_NONE && i < batch->end; i++) {
        rv = batch->add(tx, i, batch->restores, error);
    }
    batch->n_steps = n_steps - before;
    address_cache_close(&addresses);
    return rv;
}

/* Adds the next N records, and returns the steps that the last write took. */
static uint64_t add(struct store_fixture *f, struct batch *batch, unsigned n, bool restores)
{
    const unsigned end = batch->end + n;

    while (batch->end < end) {
        batch->first = batch->end;
        batch->end = end - batch->first > N_AT_ONCE ? batch->first + N_AT_ONCE : end;
        batch->restores = restores;
        task_init(&batch->task, f, STORE_WRITE, run_batch);
        task_perform(&batch->task, ERROR_NONE);
        task_close(&batch->task);
    }
    return batch->n_steps;
}

/* A write reads the addresses in use once, so its further searches cost nothing for them. */
static uint64_t measure_further_searches(struct store_fixture *f, struct batch *batch)
{
    const uint64_t first = add(f, batch, 1, false);
    const uint64_t all = add(f, batch, 1 + N_MEASURED, false);

    assert_true(all > first);
    return all - first;
}

static void records_cost_the_same_at_any_size(void **state)
{
    enum { N_KINDS = 5, PATCH = 2 * N_KINDS, FREE_IN_LAN, FREE_ON_UPLINK, N_COSTS };
    struct batch kinds[N_KINDS] = {{.add = add_lan},
                                   {.add = add_network},
                                   {.add = add_project},
                                   {.add = add_load_balancer},
                                   {.add = add_to_lan}};
    struct batch patches = {.add = patch_lan};
    struct batch in_lan = {.add = take_free_in_lan};
    struct batch on_uplink = {.add = take_free_on_uplink};
    struct store_fixture *f = *state;
    uint64_t steps[2][N_COSTS];

    /* The function's real type has parameters, as SQLite documents. */
    assert_int_equal(sqlite3_auto_extension((void (*)(void))watch_connection), SQLITE_OK);
    store_fixture_open(f);
    add(f, &(struct batch){.add = add_uplink}, 1, false);
    for (size_t size = 0; size < 2; size++) {
        for (size_t k = 0; k < N_KINDS; k++) {
            add(f, &kinds[k], (size == 0 ? N_FEW : N_MANY) - kinds[k].end, true);
            steps[size][2 * k] = add(f, &kinds[k], N_MEASURED, false);
            steps[size][2 * k + 1] = add(f, &kinds[k], N_MEASURED, true);
        }
        steps[size][PATCH] = add(f, &patches, N_MEASURED, false);
        steps[size][FREE_IN_LAN] = measure_further_searches(f, &in_lan);
        steps[size][FREE_ON_UPLINK] = measure_further_searches(f, &on_uplink);
    }
    for (size_t i = 0; i < N_COSTS; i++) {
        print_message("%zu: %" PRIu64 " and %" PRIu64 " steps\n", i, steps[0][i], steps[1][i]);
    }
    for (size_t i = 0; i < N_COSTS; i++) {
        assert_true(steps[0][i] > N_MEASURED);
        assert_in_range(steps[1][i], 1, steps[0][i] * 3 / 2);
    }
    sqlite3_reset_auto_extension();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(records_cost_the_same_at_any_size, store_fixture_set_up,
                                        store_fixture_tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
