/* A new record costs about the same beside ten times as many others. The cost is counted in steps of
 * SQLite's virtual machine, so it doesn't depend on the machine. */
#include "store/frontends.h"
#include "store/networks.h"
#include "store/projects.h"
#include "store/restore.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <jansson.h>
#include <sqlite3.h>

#define N_FEW      300 /* More than NETWORK_FIRST_FREE_MAX. */
#define N_MANY     3000
#define N_MEASURED 20
#define N_AT_ONCE  100

static atomic_ullong n_steps;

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
    int rv = body_v2(kind, json, tx->arena, body, error);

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

static int add_load_balancer(struct store_tx *tx, unsigned i, bool restores, struct error *error)
{
    struct frontend_body body;
    struct store_frontend_request r = {
        .kind = FRONTEND_LOAD_BALANCER, .project = "default", .network = "n0", .body = &body};
    int rv = read_body(
        RECORD_LOAD_BALANCER,
        arena_printf(tx->arena, "{\"listen_address\":\"198.18.%u.%u\"}", i / 256, i % 256), tx,
        &body, error);

    if (rv != ERROR_NONE) {
        return rv;
    }
    r.listen_address = body.frontend.listen_address;
    return restores ? restore(store_frontend_restore, &r.base, tx, error)
                    : store_frontend_create(&r.base, tx, error);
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

static void records_cost_the_same_at_any_size(void **state)
{
    struct batch kinds[] = {{.add = add_network}, {.add = add_project}, {.add = add_load_balancer}};
    struct store_fixture *f = *state;
    uint64_t steps[2][3][2];

    /* The function's real type has parameters, as SQLite documents. */
    assert_int_equal(sqlite3_auto_extension((void (*)(void))watch_connection), SQLITE_OK);
    store_fixture_open(f);
    add(f, &(struct batch){.add = add_uplink}, 1, false);
    for (size_t size = 0; size < 2; size++) {
        for (size_t k = 0; k < 3; k++) {
            add(f, &kinds[k], (size == 0 ? N_FEW : N_MANY) - kinds[k].end, true);
            steps[size][k][0] = add(f, &kinds[k], N_MEASURED, false);
            steps[size][k][1] = add(f, &kinds[k], N_MEASURED, true);
        }
    }
    for (size_t k = 0; k < 3; k++) {
        for (size_t restores = 0; restores < 2; restores++) {
            assert_true(steps[0][k][restores] > N_MEASURED);
            assert_in_range(steps[1][k][restores], 1, steps[0][k][restores] * 3 / 2);
        }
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
