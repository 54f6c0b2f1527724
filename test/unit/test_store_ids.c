/* The ids of requests in memory: none gets lost while their number grows, or when the database has
 * another one than before. */
#include "store/request_ids.h"

#include "base/clock.h"
#include "store/journal.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/store_fixture.h"
#include "store/schema.h"

#include <stdio.h>

#define TIMEOUT_MS 120000

/* More than the first array of ids holds (src/store/request_ids.c). */
enum { N_ROUNDS = 5, N_TASKS = 250 };

static void make_task(struct task *task, struct store_fixture *f, char key[16], int number)
{
    task_init(task, f, STORE_WRITE, task_insert);
    snprintf(key, 16, "key-%d", number);
    snprintf(task->request.id, sizeof task->request.id, "id-%d", number);
    task->key = key;
    task->value = "x";
}

static void each_id_is_applied_once(void **state)
{
    static struct task tasks[N_TASKS];
    static char keys[N_TASKS][16];
    struct store_fixture *f = *state;

    store_fixture_open(f);
    for (int round = 0; round < 2 * N_ROUNDS; round++) {
        const bool again = round >= N_ROUNDS;

        for (int i = 0; i < N_TASKS; i++) {
            make_task(&tasks[i], f, keys[i], round % N_ROUNDS * N_TASKS + i);
            task_submit(&tasks[i], TIMEOUT_MS);
        }
        for (int i = 0; i < N_TASKS; i++) {
            task_await(&tasks[i]);
            if (tasks[i].request.error.code != ERROR_NONE || tasks[i].request.replayed != again) {
                fail_msg("%s, sent %s: %s", tasks[i].request.id, again ? "again" : "first",
                         tasks[i].request.replayed ? "a repetition"
                                                   : tasks[i].request.error.message);
            }
            task_close(&tasks[i]);
        }
    }
    assert_int_equal(store_fixture_integer(f, "SELECT revision FROM store_revision"),
                     N_ROUNDS * N_TASKS);
}

/* The store writes, too, just after it has opened. */
static void begin_write(struct db_tx *tx, struct db_conn *conn, const struct db_context *context)
{
    struct error error = ERROR_INIT;
    int rv;

    do {
        rv = db_tx_begin(tx, conn, DB_WRITE, context, &error);
    } while (rv == ERROR_BUSY);
    assert_int_equal(rv, ERROR_NONE);
}

/* A leader finds the database at revision COMMITTED. In its transaction, which is undone, ID is
 * added with REVISION, and found. */
static void assert_found(struct db_conn *conn, struct request_ids *ids, int64_t committed,
                         const char *id, int64_t revision)
{
    const struct db_context context = {.deadline_us =
                                           clock_monotonic_us() + TIMEOUT_MS * UINT64_C(1000)};
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    const struct journal_request added = {.revision = revision, .id = id, .result = ""};
    struct journal_request wanted = {.id = id};
    bool found = false;
    struct db_tx tx;

    begin_write(&tx, conn, &context);
    request_ids_begin(ids, committed);
    assert_int_equal(journal_add_request(&tx, &added, &error), ERROR_NONE);
    assert_int_equal(request_ids_find(ids, &tx, &arena, &wanted, &found, &error), ERROR_NONE);
    if (!found) {
        fail_msg("%s isn't found", id);
    }
    assert_int_equal(wanted.revision, revision);
    db_tx_rollback(&tx);
    arena_close(&arena);
}

static void ids_are_those_of_the_database(void **state)
{
    struct store_fixture *f = *state;
    const struct db_conn_options options = {.address = node_address(f->node)};
    const struct db_context context = {.deadline_us =
                                           clock_monotonic_us() + TIMEOUT_MS * UINT64_C(1000)};
    struct request_ids ids = {.seed = 7};
    struct error error = ERROR_INIT;
    struct db_conn *conn;

    store_fixture_open(f); /* It makes the tables. */
    assert_int_equal(db_conn_open(&options, &context, &conn, &error), ERROR_NONE);
    assert_found(conn, &ids, 0, "undone", 1);
    assert_found(conn, &ids, 1, "of-another-leader", 1);
    assert_found(conn, &ids, 5, "later", 5);
    assert_found(conn, &ids, 2, "of-another-history", 2);
    request_ids_close(&ids);
    db_conn_close(conn);
}

static void add_id(struct db_tx *tx, int64_t revision, bool is_short_lived)
{
    struct error error = ERROR_INIT;
    char id[24];
    const struct journal_request added = {
        .revision = revision, .id = id, .result = "", .is_short_lived = is_short_lived};

    snprintf(id, sizeof id, "%d", (int)revision);
    assert_int_equal(journal_add_request(tx, &added, &error), ERROR_NONE);
}

/* The leader keeps the first id for long, and the last 100 of the others. */
static void follower_forgets_the_ids_that_the_leader_has_pruned(void **state)
{
    static const struct db_stmt prune = {
        .name = "prune",
        .sql = "DELETE FROM store_requests WHERE is_short_lived"
               " AND revision <= (SELECT max(revision) - 100 FROM store_requests)"};
    struct store_fixture *f = *state;
    const struct db_conn_options options = {.address = node_address(f->node)};
    const struct db_context context = {.deadline_us =
                                           clock_monotonic_us() + TIMEOUT_MS * UINT64_C(1000)};
    struct request_ids ids = {.seed = 7};
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct db_conn *conn;
    struct db_tx tx;

    store_fixture_open(f);
    assert_int_equal(db_conn_open(&options, &context, &conn, &error), ERROR_NONE);
    begin_write(&tx, conn, &context);
    for (int64_t revision = 1; revision <= 2000; revision++) {
        add_id(&tx, revision, revision > 1);
        if (revision % 50 == 0) {
            assert_int_equal(db_exec(&tx, &prune, NULL, NULL, &error), ERROR_NONE);
            request_ids_begin(&ids, revision);
            assert_int_equal(request_ids_follow_leader(&ids, &tx, &error), ERROR_NONE);
        }
    }
    assert_int_equal(ids.known, 2000);
    assert_in_range(ids.n_used, 101, 1000);
    for (int revision = 1; revision <= 2000; revision++) {
        char id[24];
        struct journal_request wanted = {.id = id};
        bool found;

        snprintf(id, sizeof id, "%d", revision);
        assert_int_equal(request_ids_find(&ids, &tx, &arena, &wanted, &found, &error), ERROR_NONE);
        assert_int_equal(found, revision == 1 || revision > 1900);
    }
    db_tx_rollback(&tx);
    arena_close(&arena);
    request_ids_close(&ids);
    db_conn_close(conn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_id_is_applied_once, store_fixture_set_up,
                                        store_fixture_tear_down),
        cmocka_unit_test_setup_teardown(ids_are_those_of_the_database, store_fixture_set_up,
                                        store_fixture_tear_down),
        cmocka_unit_test_setup_teardown(follower_forgets_the_ids_that_the_leader_has_pruned,
                                        store_fixture_set_up, store_fixture_tear_down),
    };

    return cmocka_run_group_tests_name("ids of requests", tests, NULL, NULL);
}
