/* The writes of a transaction within one statement, on a database of SQLite alone: each is made, in its
 * order, and a recording that isn't whole makes none. */
#include "base/buffer.h"
#include "db/recording_format.h"
#include "db/value.h"
#include "engine/raft_types.h"
#include "engine/state.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static sqlite3 *open_database(void)
{
    sqlite3 *db;

    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(engine_add_functions(db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, "CREATE TABLE t (a UNIQUE, b)", NULL, NULL, NULL), SQLITE_OK);
    return db;
}

static void add_type(struct buffer *out, enum db_type type)
{
    buffer_append_char(out, (char)type);
}

/* INSERT of A and the text B, by a statement whose text differs with KIND. */
static void record(struct buffer *out, unsigned kind, int64_t a, const char *b)
{
    uint32_t n_params = 2;
    uint64_t size = strlen(b);

    buffer_printf(out, "INSERT INTO t VALUES (? + 0 * %u, ?)", kind);
    buffer_append_char(out, '\0');
    buffer_append(out, (const char *)&n_params, sizeof n_params);
    add_type(out, DB_INTEGER);
    buffer_append(out, (const char *)&a, sizeof a);
    add_type(out, DB_TEXT);
    buffer_append(out, (const char *)&size, sizeof size);
    buffer_append(out, b, strlen(b) + 1);
}

/* What SQLite says of writing the first SIZE bytes. They stand at the end of their memory, so that a
 * sanitizer sees who reads on. */
static int write_recording(sqlite3 *db, const struct buffer *recording, size_t size)
{
    char *bytes = malloc(size);
    sqlite3_stmt *statement;
    int code;

    assert_non_null(bytes);
    memcpy(bytes, recording->data, size);
    assert_int_equal(
        sqlite3_prepare_v2(db, "SELECT " RECORDING_FUNCTION "(?, 7)", -1, &statement, NULL),
        SQLITE_OK);
    assert_int_equal(sqlite3_bind_blob64(statement, 1, bytes, size, SQLITE_STATIC), SQLITE_OK);
    code = sqlite3_step(statement);
    if (code == SQLITE_ROW) {
        assert_int_equal(sqlite3_column_int(statement, 0), 7);
    }
    sqlite3_finalize(statement);
    free(bytes);
    return code;
}

static int64_t integer(sqlite3 *db, const char *sql)
{
    sqlite3_stmt *statement;
    int64_t n;

    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &statement, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    n = sqlite3_column_int64(statement, 0);
    sqlite3_finalize(statement);
    return n;
}

/* More statements than are kept prepared, each of them twice. */
static void all_writes_are_made(void **state)
{
    struct buffer recording = {0};
    sqlite3 *db = open_database();

    (void)state;
    for (unsigned i = 0; i < 200; i++) {
        record(&recording, i % 100, i, "text");
    }
    assert_int_equal(write_recording(db, &recording, recording.size), SQLITE_ROW);
    assert_int_equal(integer(db, "SELECT count(*) FROM t WHERE b = 'text'"), 200);
    assert_int_equal(integer(db, "SELECT sum(a) FROM t"), 199 * 100);
    buffer_close(&recording);
    assert_int_equal(sqlite3_close(db), SQLITE_OK); /* No statement is left. */
}

/* A statement that is used again takes each value anew, also NULL. */
static void each_type_of_value_is_written(void **state)
{
    static const char blob[] = "a\0b";
    const uint64_t sizes[] = {3, 0};
    const uint32_t n_params = 2;
    const double real = 1.5;
    struct buffer recording = {0};
    sqlite3 *db = open_database();

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        buffer_append(&recording, "INSERT INTO t VALUES (?, ?)", 28);
        buffer_append(&recording, &n_params, sizeof n_params);
        add_type(&recording, DB_INTEGER);
        buffer_append(&recording, &(int64_t){i}, sizeof(int64_t));
        if (i == 0) {
            add_type(&recording, DB_BLOB);
            buffer_append(&recording, &sizes[0], sizeof sizes[0]);
            buffer_append(&recording, blob, 4);
        } else if (i == 1) {
            add_type(&recording, DB_NULL);
        } else if (i == 2) {
            add_type(&recording, DB_FLOAT);
            buffer_append(&recording, &real, sizeof real);
        } else {
            add_type(&recording, DB_TEXT);
            buffer_append(&recording, &sizes[1], sizeof sizes[1]);
            buffer_append_char(&recording, '\0');
        }
    }
    assert_int_equal(write_recording(db, &recording, recording.size), SQLITE_ROW);
    assert_int_equal(integer(db, "SELECT b IS x'610062' FROM t WHERE a = 0"), 1);
    assert_int_equal(integer(db, "SELECT b IS NULL FROM t WHERE a = 1"), 1);
    assert_int_equal(integer(db, "SELECT b IS 1.5 FROM t WHERE a = 2"), 1);
    assert_int_equal(integer(db, "SELECT b IS '' FROM t WHERE a = 3"), 1);
    buffer_close(&recording);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

/* With its reason. */
static void a_write_that_fails_is_the_failure(void **state)
{
    struct buffer recording = {0};
    sqlite3 *db = open_database();

    (void)state;
    record(&recording, 0, 1, "first");
    record(&recording, 0, 1, "again");
    assert_int_equal(write_recording(db, &recording, recording.size), SQLITE_CONSTRAINT);
    assert_non_null(strstr(sqlite3_errmsg(db), "UNIQUE constraint failed: t.a"));
    buffer_close(&recording);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

static void a_recording_that_is_cut_off_is_refused(void **state)
{
    struct buffer recording = {0};
    sqlite3 *db = open_database();

    (void)state;
    record(&recording, 0, 1, "text");
    for (size_t size = 1; size < recording.size; size++) {
        assert_int_equal(write_recording(db, &recording, size), SQLITE_MISUSE);
    }
    assert_int_equal(integer(db, "SELECT count(*) FROM t"), 0);
    assert_int_equal(write_recording(db, &recording, recording.size), SQLITE_ROW);
    buffer_close(&recording);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

static void statements_stay_prepared_and_follow_the_schema(void **state)
{
    struct buffer recording = {0};
    sqlite3 *db = open_database();
    sqlite3_stmt *kept;

    (void)state;
    record(&recording, 0, 1, "text");
    assert_int_equal(write_recording(db, &recording, recording.size), SQLITE_ROW);
    kept = sqlite3_next_stmt(db, NULL);
    assert_non_null(kept);
    assert_int_equal(sqlite3_exec(db, "DROP TABLE t; CREATE TABLE t (c, d)", NULL, NULL, NULL),
                     SQLITE_OK);
    assert_int_equal(write_recording(db, &recording, recording.size), SQLITE_ROW);
    assert_int_equal(integer(db, "SELECT sum(c) FROM t"), 1);
    assert_ptr_equal(sqlite3_next_stmt(db, NULL), kept);
    assert_null(sqlite3_next_stmt(db, kept));
    buffer_close(&recording);
    assert_int_equal(sqlite3_close(db), SQLITE_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_writes_are_made),
        cmocka_unit_test(each_type_of_value_is_written),
        cmocka_unit_test(a_write_that_fails_is_the_failure),
        cmocka_unit_test(a_recording_that_is_cut_off_is_refused),
        cmocka_unit_test(statements_stay_prepared_and_follow_the_schema),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
