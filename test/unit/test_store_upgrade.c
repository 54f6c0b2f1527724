/* The store of a cluster member on a database of an earlier schema version.
 *
 * This program has the schema of lbstated-next (test/upgrade), so the previous one is that of the tree. */
#include "base/clock.h"
#include "store/schema.h"
#include "store/upgrade.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/schema_text.h"
#include "test/lib/store_fixture.h"

#include <stdlib.h>
#include <string.h>

#define TWO_MEMBERS                                                                                \
    "INSERT INTO cluster_members (name, address, raft_address, description, failure_domain,"       \
    " state, key_pin, next_key_pin, roles, groups, revision)"                                      \
    " SELECT column1, column1, column1, '', '', '', column1, '', '[]', '[]', 0"                    \
    " FROM (VALUES ('n1'), ('n2'));\n"

static void open_released(struct store_fixture *f, int64_t version, const char *contents)
{
    char *sql = schema_text_released(SCHEMA_DIR, version);

    store_fixture_create(f, version, sql, contents);
    free(sql);
    store_fixture_open(f);
}

static void open_previous(struct store_fixture *f, const char *contents)
{
    char *sql = schema_text_read(SCHEMA_DIR "/schema.sql");

    assert_non_null(sql);
    store_fixture_create(f, schema_of_program.version - 1, sql, contents);
    free(sql);
    store_fixture_open(f);
}

/* Returns the version that the write of KEY finds. The executor uses a permit before it begins a
 * further batch. */
static int64_t version_after_write(struct store_fixture *f, const char *key)
{
    struct task *task = task_new_insert(f, key, "");

    task_perform(task, ERROR_NONE);
    task_free(task);
    return store_schema_version(f->store);
}

static void permit(struct store_fixture *f, int64_t version, uint64_t last_id, uint64_t until_us)
{
    store_update_schema(f->store, &(struct update_permit){version, last_id, until_us});
}

static void update_needs_a_fresh_permit_for_all_members(void **state)
{
    const int64_t previous = schema_of_program.version - 1;
    struct store_fixture *f = *state;
    struct error error;

    open_previous(f, TWO_MEMBERS);
    assert_int_equal(version_after_write(f, "no permit"), previous);
    assert_int_equal(store_check_schema(f->store, &error), ERROR_NONE);
    permit(f, previous, 2, clock_monotonic_us());
    assert_int_equal(version_after_write(f, "expired"), previous);
    permit(f, previous - 1, 2, CLOCK_NEVER_US);
    assert_int_equal(version_after_write(f, "for an older schema"), previous);
    permit(f, previous, 1, CLOCK_NEVER_US);
    assert_int_equal(version_after_write(f, "n2 has joined"), previous);

    store_set_reports(f->store, &(struct store_reports){previous, "n2 (no answer)", 0});
    assert_int_equal(store_require_schema(f->store, previous + 1, &error), ERROR_UNAVAILABLE);
    assert_non_null(strstr(error.message, ": n2 (no answer)"));

    permit(f, previous, 2, CLOCK_NEVER_US);
    assert_int_equal(version_after_write(f, "valid"), previous + 1);
    assert_int_equal(store_require_schema(f->store, previous + 1, &error), ERROR_NONE);
    store_fixture_assert_applied(f, 5);
}

static void single_server_keeps_the_previous_schema(void **state)
{
    const int64_t previous = schema_of_program.version - 1;
    struct store_fixture *f = *state;
    struct store_upgrade_state upgrade;

    open_previous(f, "");
    assert_int_equal(version_after_write(f, "a"), previous);
    store_set_reports(f->store, &(struct store_reports){previous, "", 3601});
    store_get_upgrade_state(f->store, &upgrade);
    assert_true(upgrade.can_downgrade);
    assert_non_null(strstr(upgrade.text, " follows in 1 h 1 min, "));
}

static void single_server_updates_an_older_schema(void **state)
{
    struct store_fixture *f = *state;

    open_released(f, SCHEMA_OF_PREVIOUS_RELEASE - 1, "");
    assert_int_equal(version_after_write(f, "a"), schema_of_program.version);
}

static void store_serves_after_a_failed_update(void **state)
{
    struct store_fixture *f = *state;
    struct store_upgrade_state upgrade;

    open_released(f, 2, TWO_MEMBERS "ALTER TABLE store_requests ADD COLUMN event TEXT;\n");
    permit(f, 2, 2, CLOCK_NEVER_US);
    assert_int_equal(version_after_write(f, "a"), 2);
    assert_true(store_update_has_failed(f->store));
    store_get_upgrade_state(f->store, &upgrade);
    assert_false(upgrade.can_downgrade);
    assert_non_null(strstr(upgrade.text, "duplicate column name: event"));
}

static int read_config(struct store_request *request, struct store_tx *tx, struct error *error)
{
    static const struct db_stmt select = {
        .name = "test.config", .sql = "SELECT config FROM networks_load_balancers", .n_columns = 1};
    struct db_rows rows;
    int rv = db_query(tx->db, &select, NULL, tx->arena, &rows, error);

    ((struct task *)request)->value =
        rv == ERROR_NONE && rows.n_rows == 1 ? rows.values[0].bytes.data : "";
    return rv;
}

static void assert_config(struct store_fixture *f, enum store_kind kind)
{
    struct task task;

    task_init(&task, f, kind, read_config);
    task.request.image = db_replica_take(node_replica(f->node));
    task_perform(&task, ERROR_NONE);
    assert_string_equal(task.value, "{\"user.a\":\"1\",\"user.b\":\"2\"}");
    db_image_unref(task.request.image);
    task_close(&task);
}

static void first_schema_is_read_but_not_led(void **state)
{
    struct store_fixture *f = *state;
    struct error error;

    open_released(f, 1,
                  TWO_MEMBERS
                  "INSERT INTO networks VALUES (1, 1, 'ovn0', '', 1, 3, NULL, 0);\n"
                  "INSERT INTO networks_load_balancers VALUES (1, 1, '::1', '', '[]', '[]', 0);\n"
                  "INSERT INTO networks_load_balancers_config"
                  " VALUES (1, 1, 'user.b', '2'), (2, 1, 'user.a', '1');\n");
    assert_int_equal(store_check_schema(f->store, &error), ERROR_UNAVAILABLE);
    store_set_leads(f->store, false);
    assert_int_equal(store_check_schema(f->store, &error), ERROR_NONE);
    assert_config(f, STORE_READ_LOCAL);
    assert_config(f, STORE_LIST);

    store_set_leads(f->store, true);
    permit(f, 1, 2, CLOCK_NEVER_US);
    assert_int_equal(version_after_write(f, "a"), schema_of_program.version);
    assert_int_equal(store_check_schema(f->store, &error), ERROR_NONE);
    assert_config(f, STORE_READ_LOCAL);
}

#define store_test(TEST)                                                                           \
    cmocka_unit_test_setup_teardown(TEST, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        store_test(update_needs_a_fresh_permit_for_all_members),
        store_test(single_server_keeps_the_previous_schema),
        store_test(single_server_updates_an_older_schema),
        store_test(store_serves_after_a_failed_update),
        store_test(first_schema_is_read_but_not_led),
    };

    return cmocka_run_group_tests_name("store_upgrade", tests, NULL, NULL);
}
