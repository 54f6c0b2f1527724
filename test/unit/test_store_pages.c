/* How many pages of the database a change writes: each is copied, sent to every member, summed up
 * and written to its disk. */
#include "base/clock.h"
#include "db/replica.h"
#include "records/frontends/frontends.h"
#include "store/change_log.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"

#include <stdio.h>
#include <stdlib.h>

#define N_RECORDS "2000" /* Enough for several pages of each kind. */
#define N_CREATES 64
#define PAGES_MAX 6 /* Record, its index, address, id, revision, change log. */

static atomic_size_t n_pages; /* Since the engine handed over the last change but one. */

bool __real_db_replica_change(struct db_replica *replica, const unsigned long *numbers,
                              const void *pages, size_t n);
bool __wrap_db_replica_change(struct db_replica *replica, const unsigned long *numbers,
                              const void *pages, size_t n);

bool __wrap_db_replica_change(struct db_replica *replica, const unsigned long *numbers,
                              const void *pages, size_t n)
{
    atomic_fetch_add(&n_pages, n);
    return __real_db_replica_change(replica, numbers, pages, n);
}

#define ADDRESS(I) "'198.18.' || (" I " / 250) || '.' || (" I " % 250)"

/* An uplink, a network on it, and its load balancers, whose addresses come in no order. */
static const struct db_stmt loads[] = {
    {.name = "load.networks",
     .sql = "INSERT INTO networks (id, project_id, name, description, state, type, uplink_id,"
            " revision) VALUES (10, 1, 'up', '', 1, 4, NULL, 1), (11, 1, 'ovn0', '', 1, 3, 10, 1)"},
    {.name = "load.networks_config",
     .sql = "INSERT INTO networks_config (network_id, key, value) VALUES"
            " (10, 'ipv4.routes', '198.18.0.0/15'), (11, 'network', 'up')"},
    {.name = "load.load_balancers",
     .sql = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " N_RECORDS
            ") INSERT INTO networks_load_balancers (id, network_id, listen_address, description,"
            " backends, ports, revision)"
            " SELECT i, 11, " ADDRESS("(i * 7919 % 10007)") ", printf('%0200d', i), '[]', '[]', 1"
                                                            " FROM n"},
    {.name = "load.addresses",
     .sql = "INSERT INTO networks_external_addresses (uplink_id, address, network_id,"
            " network_load_balancer_id) SELECT 10, listen_address, 11, id"
            " FROM networks_load_balancers"},
    {.name = "load.requests",
     .sql =
         "INSERT INTO store_requests (revision, id, result, committed_at)"
         " SELECT -id, 'old-' || id, 'default', 0 + strftime('%s') FROM networks_load_balancers"},
};

static int load(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int64_t revision;
    int rv = store_tx_unwatched(tx, &revision, error);

    (void)request;
    for (size_t i = 0; rv == ERROR_NONE && i < sizeof loads / sizeof loads[0]; i++) {
        rv = db_exec(tx->db, &loads[i], NULL, NULL, error);
    }
    return rv;
}

static void on_done(struct store_request *request)
{
    *(bool *)request->data = true;
}

/* Returns how many pages it wrote. */
static size_t create(struct store_fixture *f, const char *address)
{
    struct frontend_body body = {.lb.frontend = {.listen_address = address, .description = "new"}};
    struct store_frontend_request r = {
        .kind = RECORD_LOAD_BALANCER, .project = "default", .network = "ovn0", .body = &body};
    struct arena arena = {0}; /* That of the request belongs to the store. */
    bool done = false;

    store_request_init(&r.base);
    r.base.kind = STORE_WRITE;
    r.base.name = "load_balancer_create";
    r.base.run = store_frontend_create;
    r.base.done = on_done;
    r.base.data = &done;
    r.base.deadline_us = clock_monotonic_us() + UINT64_C(120000000);
    assert_true(string_map_set(&body.lb.frontend.config, &arena, "user.a", "b"));
    atomic_store(&n_pages, 0);
    store_submit(f->store, &r.base);
    store_fixture_run_until(f, &done);
    if (r.base.error.code != ERROR_NONE) {
        fail_msg("%s", r.base.error.message);
    }
    arena_close(&r.base.arena);
    arena_close(&arena);
    return atomic_load(&n_pages);
}

static int compare(const void *a, const void *b)
{
    size_t x = *(const size_t *)a;
    size_t y = *(const size_t *)b;

    return (x > y) - (x < y);
}

/* A page that is full is split, and then there are some more. */
static void new_load_balancer_writes_few_pages(void **state)
{
    struct store_fixture *f = *state;
    size_t pages[N_CREATES];
    struct task task;

    store_fixture_open(f);
    task_init(&task, f, STORE_WRITE, load);
    task_perform(&task, ERROR_NONE);
    task_close(&task);
    for (size_t i = 0; i < N_CREATES; i++) {
        char address[32];

        snprintf(address, sizeof address, "198.19.%zu.%zu", i * 37 % 64, i);
        pages[i] = create(f, address);
    }
    qsort(pages, N_CREATES, sizeof pages[0], compare);
    print_message("pages: %zu to %zu, median %zu\n", pages[0], pages[N_CREATES - 1],
                  pages[N_CREATES / 2]);
    assert_in_range(pages[0], 1, PAGES_MAX);
    assert_in_range(pages[N_CREATES / 2], 1, PAGES_MAX);
}

static int fill_log(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const struct db_stmt fill = {
        .name = "load.changes",
        .sql = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000)"
               " INSERT INTO store_changes (revision, position, events_size, changes_size, packed)"
               " SELECT i - 2001, 1000 * i, 300, 668, zeroblob(968) FROM n"};
    int rv = store_tx_unwatched(tx, NULL, error);

    (void)request;
    return rv != ERROR_NONE ? rv : db_exec(tx->db, &fill, NULL, NULL, error);
}

static int prune_log(struct store_request *request, struct store_tx *tx, struct error *error)
{
    int64_t thinned = 0;
    bool done;
    int rv = store_tx_unwatched(tx, NULL, error);

    (void)request;
    return rv != ERROR_NONE ? rv : change_log_prune(tx->db, 100000, &thinned, &done, error);
}

/* Pruning frees some 470 pages here. SQLite changes half of them before it frees them. */
static void freed_pages_are_not_filled_with_zeros(void **state)
{
    struct store_fixture *f = *state;
    struct task task;

    store_fixture_open(f);
    task_init(&task, f, STORE_WRITE, fill_log);
    task_perform(&task, ERROR_NONE);
    task_close(&task);
    atomic_store(&n_pages, 0);
    task_init(&task, f, STORE_WRITE, prune_log);
    task_perform(&task, ERROR_NONE);
    task_close(&task);
    print_message("pages: %zu\n", atomic_load(&n_pages));
    assert_in_range(store_fixture_integer(f, "SELECT count(*) FROM store_changes"), 100, 103);
    assert_in_range(atomic_load(&n_pages), 1, 300);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(new_load_balancer_writes_few_pages, store_fixture_set_up,
                                        store_fixture_tear_down),
        cmocka_unit_test_setup_teardown(freed_pages_are_not_filled_with_zeros, store_fixture_set_up,
                                        store_fixture_tear_down),
    };

    return cmocka_run_group_tests_name("store_pages", tests, NULL, NULL);
}
