/* The change log as writes leave it, and the pruning of it and of request ids. */
#include "test/lib/cmocka_all.h"

#include "base/clock.h"
#include "rules/record_kind.h"
#include "store/change_former.h"
#include "store/change_reader.h"
#include "store/retention.h"
#include "store/schema.h"
#include "test/lib/store_fixture.h"
#include "store/request_ids.h"
#include "store/change_packing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND_US  UINT64_C(1000000)
#define TIMEOUT_MS 120000

/* Logs a delete of the network task->key for each character of task->value. */
static int log_deletes(struct store_request *request, struct store_tx *tx, struct error *error)
{
    const struct task *task = (struct task *)request;
    const struct change change = {.type = CHANGE_DELETE,
                                  .kind = RECORD_NETWORK,
                                  .project = "default",
                                  .network = task->key,
                                  .name = task->key};
    int64_t revision;
    int rv = store_tx_revision(tx, &revision, error);

    for (const char *c = task->value; rv == ERROR_NONE && *c != '\0'; c++) {
        rv = store_tx_log(tx, &change, error);
    }
    return rv;
}

static void perform(struct store_fixture *f, const char *key, const char *value,
                    enum error_code code)
{
    struct task *task = task_new_insert(f, key, value);

    task->request.run = log_deletes;
    task_perform(task, code);
    task_free(task);
}

static void assert_deletes(struct changes changes, const char *name, unsigned n)
{
    struct change change;

    for (; n > 0; n--) {
        assert_true(change_next(&changes, &change));
        assert_int_equal(change.type, CHANGE_DELETE);
        assert_int_equal(change.kind, RECORD_NETWORK);
        assert_string_equal(change.project, "default");
        assert_string_equal(change.name, name);
    }
    assert_false(change_next(&changes, &change));
    assert_int_equal(changes.size, 0);
}

static void revision_has_one_entry_and_needs_a_change(void **state)
{
    struct store_fixture *f = *state;
    char *large = calloc(1, STORE_CHANGES_SIZE_MAX / 4 + 1);
    struct change_reader reader = {0};
    struct arena arena = {0};
    struct change_page page;
    struct error error;

    store_fixture_open(f);
    memset(large, 'x', STORE_CHANGES_SIZE_MAX / 4);
    perform(f, "one", "x", ERROR_NONE);
    perform(f, "none", "", ERROR_INTERNAL);
    perform(f, large, "xx", ERROR_TOO_LARGE);
    perform(f, "three", "xxx", ERROR_NONE);
    reader.store = f->store;
    assert_int_equal(change_reader_read(&reader, 0, &arena, &page, &error), ERROR_NONE);
    assert_int_equal(reader.position.revision, 2);
    assert_int_equal(page.n_entries, 2);
    assert_int_equal(page.entries[1].revision, 2);
    assert_deletes(page.entries[0].changes, "one", 1);
    assert_deletes(page.entries[1].changes, "three", 3);
    assert_int_equal(change_reader_read(&reader, 2, &arena, &page, &error), ERROR_NONE);
    assert_int_equal(page.n_entries, 0);
    change_reader_close(&reader);
    arena_close(&arena);
    free(large);
}

static void replayed_write_has_its_changes(void **state)
{
    struct store_fixture *f = *state;

    store_fixture_open(f);
    for (int i = 0; i < 2; i++) {
        struct task *task = task_new_insert(f, i == 0 ? "first" : "second", "xx");

        task->request.run = log_deletes;
        snprintf(task->request.id, sizeof task->request.id, "same");
        task_perform(task, ERROR_NONE);
        assert_int_equal(task->request.replayed, i == 1);
        assert_deletes(task->request.changes, "first", 2);
        task_free(task);
    }
}

static void write_that_is_repeated_within_a_batch_has_its_changes(void **state)
{
    struct store_fixture *f = *state;
    struct task *tasks[] = {task_new_insert(f, "first", "xx"), task_new_insert(f, "second", "xx")};
    struct task gate;

    store_fixture_open(f);
    task_hold(&gate, f, STORE_WRITE);
    for (size_t i = 0; i < 2; i++) {
        tasks[i]->request.run = log_deletes;
        snprintf(tasks[i]->request.id, sizeof tasks[i]->request.id, "same");
        task_submit(tasks[i], TIMEOUT_MS);
    }
    task_let_go(&gate);
    for (size_t i = 0; i < 2; i++) {
        task_await(tasks[i]);
        assert_int_equal(tasks[i]->request.error.code, ERROR_NONE);
        assert_int_equal(tasks[i]->request.replayed, i == 1);
        assert_deletes(tasks[i]->request.changes, "first", 2);
        task_free(tasks[i]);
    }
}

static void cut_encoding_does_not_decode(void **state)
{
    struct buffer encoded = {0};
    struct change change = {.type = CHANGE_DELETE, .project = "p", .network = "n", .name = "a"};

    (void)state;
    change_encode(&encoded, &change);
    for (size_t size = 0; size <= encoded.size; size++) {
        struct changes changes = {encoded.data, size};

        assert_int_equal(change_next(&changes, &change), size == encoded.size);
    }
    buffer_close(&encoded);
}

/* The stored bytes are a format: this entry must decode in every later release. */
static void packed_entry_keeps_its_meaning(void **state)
{
    static const char text[] = "{\"type\":\"lifecycle\",\"weight\":1,\"state\":\"active\"}],"
                               "\"snat\":false}],\"revision\":12345";
    static const char stored[] =
        "\x0f\x89\x03\x02\x0f\xea\x00\x0b\x0f\x4c\x00\x06\x50\x31\x32\x33\x34\x35";
    struct buffer packed = {0};
    char out[sizeof text] = "";

    (void)state;
    assert_true(change_unpack(stored, sizeof stored - 1, out, sizeof text - 1));
    assert_string_equal(out, text);
    assert_false(change_unpack(stored, sizeof stored - 2, out, sizeof text - 1));
    assert_false(change_unpack(stored, sizeof stored - 1, out, sizeof text));

    change_pack(&packed, text, 10, text + 10, sizeof text - 11);
    assert_in_range(packed.size, 1, sizeof text / 2);
    memset(out, 0, sizeof out);
    assert_true(change_unpack(packed.data, packed.size, out, sizeof text - 1));
    assert_string_equal(out, text);
    buffer_close(&packed);
}

/* -- Pruning, at times that the test chooses ------------------------------- */

enum { N_OLD = 10000 };

/* Every tenth id is long-lived. The wall clock says that all are from 1970, or from 2286. */
static const char old_rows[] =
    "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000)"
    " INSERT INTO store_requests (revision, id, result, committed_at, is_short_lived)"
    " SELECT i, 'old-' || i, '', i % 2 * 9999999999, i % 10 != 1 FROM n;\n"
    "INSERT INTO store_changes (revision, position, events_size, changes_size, packed)"
    " SELECT revision, 100 * revision, 0, 6, x'602d3000000000'"
    " FROM store_requests;\n"
    "UPDATE store_revision SET revision = 10000;\n";

static const struct db_context context = DB_CONTEXT_BACKGROUND;

/* These tests open no store, whose executor would prune, too. */
static struct db_conn *connect_to_old_rows(struct store_fixture *f)
{
    const struct db_conn_options options = {.address = node_address(f->node)};
    struct db_conn *conn;
    struct error error;

    store_fixture_create(f, schema_of_program.version, schema_of_program.sql, old_rows);
    assert_int_equal(db_conn_open(&options, &context, &conn, &error), ERROR_NONE);
    return conn;
}

/* Does all that is due at NOW_US. Returns the number of transactions. */
static unsigned prune(struct db_conn *conn, struct retention *retention, uint64_t now_us)
{
    struct error error;
    unsigned n = 0;

    for (; retention_due_us(retention) <= now_us; n++) {
        assert_int_equal(
            retention_prune(retention, conn, &context, schema_of_program.version, now_us, &error),
            ERROR_NONE);
    }
    return n;
}

static int64_t integer(struct db_conn *conn, const char *sql)
{
    struct arena arena = {0};
    struct db_rows rows;
    struct error error;
    int64_t value;

    assert_int_equal(db_conn_query_sql(conn, &context, sql, 1, &arena, &rows, &error), ERROR_NONE);
    value = rows.values[0].integer;
    arena_close(&arena);
    return value;
}

static int64_t count_ids(struct db_conn *conn)
{
    return integer(conn, "SELECT count(*) FROM store_requests");
}

static void ids_are_pruned_by_their_age_without_a_write(void **state)
{
    struct db_conn *conn = connect_to_old_rows(*state);
    struct retention retention = {.log_size = STORE_LOG_SIZE_DEFAULT};
    const uint64_t late_s = RETENTION_STEP_S;

    retention_note(&retention, 9000, 0, 0);
    retention_note(&retention, N_OLD, 0, 100 * SECOND_US);

    assert_int_equal(prune(conn, &retention, STORE_SHORT_LIVED_ID_S * SECOND_US - 1), 0);
    assert_in_range(prune(conn, &retention, (STORE_SHORT_LIVED_ID_S + late_s) * SECOND_US), 2, 5);
    assert_int_equal(count_ids(conn), 900 + 1000);
    prune(conn, &retention, STORE_REQUEST_KEPT_S * SECOND_US - 1);
    assert_int_equal(count_ids(conn), 1000 + 1);
    prune(conn, &retention, (STORE_REQUEST_KEPT_S + late_s) * SECOND_US);
    assert_int_equal(count_ids(conn), 100 + 1);
    prune(conn, &retention, (100 + STORE_REQUEST_KEPT_S + late_s) * SECOND_US);
    assert_int_equal(integer(conn, "SELECT min(revision) FROM store_requests"), N_OLD);
    assert_int_equal(retention_due_us(&retention), CLOCK_NEVER_US);
    assert_int_equal(integer(conn, "SELECT revision FROM store_revision"), N_OLD);
    db_conn_close(conn);
}

static void wall_clock_expires_no_id(void **state)
{
    struct store_fixture *f = *state;
    struct task *again = task_new_insert(f, "b", "2");

    store_fixture_create(f, schema_of_program.version, schema_of_program.sql, old_rows);
    store_fixture_open(f);
    perform(f, "a", "x", ERROR_NONE);
    snprintf(again->request.id, sizeof again->request.id, "old-1");
    task_perform(again, ERROR_NONE);
    assert_true(again->request.replayed);
    task_free(again);
}

static void index_drops_pruned_ids_behind_an_old_key(void **state)
{
    struct db_conn *conn = connect_to_old_rows(*state);
    struct request_ids ids = {.short_lived_pruned = N_OLD};
    struct journal_request key = {.id = "old-1"};
    struct arena arena = {0};
    struct error error;
    struct db_tx tx;
    bool found;

    assert_int_equal(db_tx_begin(&tx, conn, DB_READ, &context, &error), ERROR_NONE);
    request_ids_begin(&ids, N_OLD);
    assert_int_equal(request_ids_find(&ids, &tx, &arena, &key, &found, &error), ERROR_NONE);
    assert_true(found);
    assert_in_range(ids.n_used, N_OLD / 10, N_OLD / 2);
    db_tx_rollback(&tx);
    db_conn_close(conn);
    request_ids_close(&ids);
    arena_close(&arena);
}

static void log_keeps_its_newest_bytes(void **state)
{
    struct db_conn *conn = connect_to_old_rows(*state);
    struct retention retention = {.log_size = 1600};

    retention_note(&retention, N_OLD, 99, 0);
    assert_int_equal(prune(conn, &retention, 0), 0);
    retention_note(&retention, N_OLD, 1, 0);
    assert_in_range(prune(conn, &retention, 0), 3, 5);
    assert_int_equal(integer(conn, "SELECT count(*) FROM store_changes"), 16);
    assert_int_equal(integer(conn, "SELECT max(revision) FROM store_changes"), N_OLD);
    db_conn_close(conn);
}

/* Of 10,000 rows with 100 bytes, every 100th up to revision 5,000 is a user's. */
static void routine_entries_displace_no_user(void **state)
{
    static const struct db_stmt mix = {
        .name = "mix",
        .sql = "UPDATE store_changes SET events_size = revision % 100 = 0 AND revision <= 5000,"
               " routine_position = position - 100 * min(revision / 100, 50)"};
    struct db_conn *conn = connect_to_old_rows(*state);
    struct retention retention = {.log_size = 1600};
    struct db_exec_result result;
    enum db_outcome outcome;
    struct error error;

    assert_int_equal(db_exec_alone(conn, &context, &mix, NULL, &result, &outcome, &error),
                     ERROR_NONE);
    retention_note(&retention, N_OLD, 100, 0);
    assert_in_range(prune(conn, &retention, 0), 3, 6);
    assert_int_equal(integer(conn, "SELECT min(revision) FROM store_changes WHERE events_size = 0"),
                     N_OLD - 15);
    assert_int_equal(integer(conn, "SELECT min(revision) FROM store_changes"), 3500);
    assert_int_equal(integer(conn, "SELECT count(*) FROM store_changes"), 16 + 16);
    db_conn_close(conn);
}

/* Of 10,000 rows with 100 bytes, the first is an administrator's, and the next 9 are of the project "b".
 * The projects "a" and "c" have the others in turn. A share has room for 5 rows. */
static void projects_displace_only_their_own_entries(void **state)
{
    static const struct db_stmt mix = {
        .name = "mix",
        .sql = "UPDATE store_changes SET events_size = 1, routine_position = position - 100,"
               " project = CASE WHEN revision > 10 THEN char(97 + revision % 2 * 2)"
               " WHEN revision > 1 THEN 'b' END,"
               " project_position = CASE WHEN revision > 10 THEN revision / 2 * 100 ELSE position "
               "END"};
    struct db_conn *conn = connect_to_old_rows(*state);
    struct retention retention = {.log_size = (size_t)500 * CHANGE_QUOTA_DIVISOR};
    struct db_exec_result result;
    enum db_outcome outcome;
    struct error error;

    assert_int_equal(db_exec_alone(conn, &context, &mix, NULL, &result, &outcome, &error),
                     ERROR_NONE);
    for (int election = 0; election < 2; election++) {
        retention.thinned = 0;
        retention_note(&retention, N_OLD, retention.log_size, 0);
        assert_in_range(prune(conn, &retention, 0), 1, 6);
        assert_int_equal(integer(conn, "SELECT min(revision) FROM store_changes"), 1);
        assert_int_equal(
            integer(conn, "SELECT min(revision) FROM store_changes WHERE project = 'b'"), 6);
        assert_int_equal(integer(conn, "SELECT count(*) FROM store_changes"), 1 + 5 + 80);
    }
    db_conn_close(conn);
}

static void former_records_decode_exactly(void **state)
{
    static const char *const texts[] = {
        "",
        "{}",
        "aaaa",
        "aaaaaa",
        "{\"description\":\"1 2\",\"ports\":[],\"revision\":9}",
        "{\"description\":\"1 2 2\",\"ports\":[],\"revision\":10,\"owner\":\"web\"}",
        "{\"config\":{\"revision\":\"1\"},\"record_revision\":1,\"revision\":10}",
    };
    const size_t n = sizeof texts / sizeof texts[0];

    (void)state;
    for (size_t i = 0; i < n * n; i++) {
        struct buffer encoded = {0};
        struct buffer decoded = {0};
        struct changes rest;

        change_former_encode(&encoded, texts[i / n], texts[i % n]);
        for (size_t size = 0; size < encoded.size; size++) {
            assert_false(
                change_former_next(&(struct changes){encoded.data, size}, texts[i % n], &decoded));
        }
        rest = (struct changes){encoded.data, encoded.size};
        assert_true(change_former_next(&rest, texts[i % n], &decoded));
        assert_string_equal(buffer_string(&decoded), texts[i / n]);
        assert_int_equal(rest.size, 0);
        buffer_close(&encoded);
        buffer_close(&decoded);
    }
}

static void former_record_keeps_its_encoding(void **state)
{
    static const char record[] = "{\"weight\":5,\"state\":\"active\",\"revision\":812}";
    static const char expected[] = "10 11 29 1\0"
                                   "790}";
    struct buffer encoded = {0};

    (void)state;
    change_former_encode(&encoded, "{\"weight\":1,\"state\":\"active\",\"revision\":790}", record);
    assert_int_equal(encoded.size, sizeof expected);
    assert_memory_equal(encoded.data, expected, sizeof expected);
    assert_false(
        change_former_next(&(struct changes){encoded.data, encoded.size}, record + 5, NULL));
    buffer_close(&encoded);
}

static void late_pruning_forgets_no_revision(void **state)
{
    struct retention retention = {.log_size = STORE_LOG_SIZE_DEFAULT};

    (void)state;
    for (int64_t second = 1; second <= 2000; second++) {
        retention_note(&retention, second, 0, (uint64_t)second * SECOND_US);
    }
    assert_int_equal(retention.marks[retention.n_marks - 1].revision, 2000);
    for (size_t i = 0; i < retention.n_marks; i++) {
        assert_true((uint64_t)retention.marks[i].revision * SECOND_US < retention.marks[i].time_us);
    }
}

static void count_failed_prunings(const struct observer_metrics *metrics, void *data)
{
    for (size_t i = 1; i < ERROR_CODE_MAX && strstr(metrics->name, ".prune") != NULL; i++) {
        *(uint64_t *)data += metrics->errors[i];
    }
}

static void await_failed_prunings(struct observer *observer, uint64_t n)
{
    const uint64_t end_us = clock_monotonic_us() + TIMEOUT_MS * UINT64_C(1000);

    for (uint64_t n_failed = 0; n_failed < n; uv_sleep(10)) {
        assert_true(clock_monotonic_us() < end_us);
        n_failed = 0;
        observer_each(observer, count_failed_prunings, &n_failed);
    }
}

/* Writes wait for the pruning of a log that is too large, but only while that succeeds. */
static void writes_go_on_while_pruning_fails(void **state)
{
    struct store_fixture *f = *state;
    struct buffer contents = {0};

    buffer_printf(&contents,
                  "%sUPDATE store_changes SET position = 100 * position;\n"
                  "CREATE TRIGGER stuck BEFORE DELETE ON store_changes"
                  " BEGIN SELECT RAISE(ABORT, 'stuck'); END;\n",
                  old_rows);
    store_fixture_create(f, schema_of_program.version, schema_of_program.sql,
                         buffer_string(&contents));
    buffer_close(&contents);
    f->observer = observer_new();
    store_fixture_open(f);
    for (uint64_t n = 1; n <= 2; n++) {
        await_failed_prunings(f->observer, n);
        perform(f, "one", "x", ERROR_NONE);
    }
    assert_int_equal(store_fixture_revision(f), N_OLD + 2);
    store_fixture_close(f, 0);
    observer_free(f->observer);
}

#define STORE_TEST(FUNCTION)                                                                       \
    cmocka_unit_test_setup_teardown(FUNCTION, store_fixture_set_up, store_fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(revision_has_one_entry_and_needs_a_change),
        STORE_TEST(replayed_write_has_its_changes),
        STORE_TEST(write_that_is_repeated_within_a_batch_has_its_changes),
        cmocka_unit_test(packed_entry_keeps_its_meaning),
        cmocka_unit_test(cut_encoding_does_not_decode),
        STORE_TEST(ids_are_pruned_by_their_age_without_a_write),
        STORE_TEST(wall_clock_expires_no_id),
        STORE_TEST(index_drops_pruned_ids_behind_an_old_key),
        STORE_TEST(log_keeps_its_newest_bytes),
        STORE_TEST(routine_entries_displace_no_user),
        STORE_TEST(projects_displace_only_their_own_entries),
        STORE_TEST(writes_go_on_while_pruning_fails),
        cmocka_unit_test(former_records_decode_exactly),
        cmocka_unit_test(former_record_keeps_its_encoding),
        cmocka_unit_test(late_pruning_forgets_no_revision),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
