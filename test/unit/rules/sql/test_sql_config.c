/* Writes to the views of configs have the results that the tables of schema 1 gave. */
#include "rules/sql/sql_config.h"
#include "store/schema.h"
#include "test/lib/cmocka_all.h"
#include "test/lib/schema_text.h"

#include <sqlite3.h>
#include <stdlib.h>

#define CONFIG "networks_load_balancers_config"
#define OWNER  "network_load_balancer_id"
#define INTO   " INTO " CONFIG " (" OWNER ", key, value) "

static const char records[] =
    "INSERT INTO networks_load_balancers"
    " (id, network_id, listen_address, description, backends, ports, revision)"
    " VALUES (1, 1, 'a', '', '[]', '[]', 1), (2, 1, 'b', '', '[]', '[]', 1);"
    "INSERT INTO networks_forwards (id, network_id, listen_address, description, ports, revision)"
    " VALUES (1, 1, 'c', '', '[]', 1);"
    "INSERT" INTO "VALUES (1, 'a', '1'), (1, 'b', '2'), (2, 'a', '3'), (2, '7', '4');"
    "PRAGMA foreign_keys = ON; BEGIN";

static const char content[] =
    "SELECT " OWNER " || key || '=' || quote(value) FROM " CONFIG " ORDER BY 1;"
    "SELECT 'forward ' || key || '=' || value FROM networks_forwards_config ORDER BY 1;"
    "SELECT name FROM sqlite_master WHERE tbl_name GLOB 'networks_*_config_*'";

static int append_row(void *out, int n_columns, char **values, char **names)
{
    (void)n_columns;
    (void)names;
    buffer_printf(out, " %s", values[0]);
    return 0;
}

/* Runs SCRIPT in a new database. Appends the changed rows of each statement and then the configs,
 * or that a constraint failed. */
static void run(const char *schema, const struct sql_script *script, struct buffer *out)
{
    int rv = SQLITE_OK;
    sqlite3 *db;

    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, schema, NULL, NULL, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, records, NULL, NULL, NULL), SQLITE_OK);
    for (size_t i = 0; rv == SQLITE_OK && i < script->n_statements; i++) {
        rv = sqlite3_exec(db, script->statements[i].text, NULL, NULL, NULL);
        buffer_printf(out, "%d;", rv == SQLITE_OK ? sqlite3_changes(db) : 0);
    }
    if (rv == SQLITE_OK) {
        assert_int_equal(sqlite3_exec(db, content, append_row, out, NULL), SQLITE_OK);
    } else if (rv == SQLITE_CONSTRAINT) {
        buffer_printf(out, " %.24s", sqlite3_errmsg(db));
    } else {
        fail_msg("%s", sqlite3_errmsg(db));
    }
    sqlite3_close(db);
}

static void assert_as_on_tables(const char *sql)
{
    char *first_schema = schema_text_released(SCHEMA_DIR, 1);
    struct buffer on_tables = {0};
    struct buffer on_views = {0};
    struct error error = ERROR_INIT;
    struct arena arena = {0};
    struct sql_script script;

    print_message("%s\n", sql);
    assert_int_equal(sql_guard(sql, &arena, &script, &error), ERROR_NONE);
    run(first_schema, &script, &on_tables);
    assert_int_equal(sql_config_redirect(&script, &arena, &error), ERROR_NONE);
    run(schema_of_program.sql, &script, &on_views);
    assert_string_equal(buffer_string(&on_views), buffer_string(&on_tables));
    buffer_close(&on_views);
    buffer_close(&on_tables);
    arena_close(&arena);
    free(first_schema);
}

static void changed_rows_are_counted(void **state)
{
    (void)state;
    assert_as_on_tables("INSERT" INTO "VALUES (1, 'c', 5), ('2', 'c', '')");
    assert_as_on_tables("INSERT" INTO "SELECT " OWNER ", key || 'x', value FROM " CONFIG);
    assert_as_on_tables("INSERT INTO " CONFIG " VALUES (NULL, 1, 'c', 'd')");
    assert_as_on_tables("UPDATE " CONFIG " SET value = value || 'x' WHERE key = 'a'");
    assert_as_on_tables("UPDATE " CONFIG " SET value = value");
    assert_as_on_tables("UPDATE " CONFIG " SET " OWNER " = 2, key = 'c' WHERE key = 'b'");
    assert_as_on_tables("DELETE FROM " CONFIG " WHERE key = 'none'");
    assert_as_on_tables("DELETE FROM " CONFIG);
}

static void conflicts_are_resolved(void **state)
{
    (void)state;
    assert_as_on_tables("INSERT OR REPLACE" INTO "VALUES (1, 'a', 'x'), (1, 'c', 1), (1, 'c', 2)");
    assert_as_on_tables("REPLACE" INTO "VALUES (2, 7, 'x')");
    assert_as_on_tables("INSERT OR IGNORE" INTO "VALUES (1, 'a', 0), (1, 'c', 1), (1, 'd', NULL)");
    assert_as_on_tables("INSERT" INTO "VALUES (1, 'a', 'x') ON CONFLICT DO NOTHING");
    assert_as_on_tables("INSERT" INTO "VALUES (1, 'a', 'x'), (1, 'c', 'y') ON CONFLICT (" OWNER
                        ", key) DO UPDATE SET value = " CONFIG ".value || excluded.value");
    assert_as_on_tables("UPDATE OR IGNORE " CONFIG " SET key = 'b' WHERE key = 'a'");
    assert_as_on_tables("UPDATE OR REPLACE " CONFIG " SET key = 'b' WHERE key = 'a'");
}

static void constraints_hold(void **state)
{
    (void)state;
    assert_as_on_tables("INSERT" INTO "VALUES (1, 'a', 'x')");
    assert_as_on_tables("INSERT" INTO "VALUES (1, NULL, 'x')");
    assert_as_on_tables("INSERT OR IGNORE" INTO "VALUES (9, 'a', 'x')");
    assert_as_on_tables("UPDATE " CONFIG " SET key = 'b' WHERE key = 'a'");
    assert_as_on_tables("UPDATE " CONFIG " SET value = NULL");
    assert_as_on_tables("UPDATE " CONFIG " SET " OWNER " = 9 WHERE key = 'b'");
}

static void the_target_is_found_in_any_spelling(void **state)
{
    (void)state;
    assert_as_on_tables("delete from main . \"" CONFIG "\"where " CONFIG ".key = 'a' -- comment");
    assert_as_on_tables("UPDATE[" CONFIG "]SET value = '" CONFIG "'");
    assert_as_on_tables("WITH k(x) AS (SELECT 'a') DELETE FROM " CONFIG " WHERE key IN k");
    assert_as_on_tables("DELETE FROM " CONFIG " AS c WHERE EXISTS (SELECT 1 FROM " CONFIG
                        " WHERE " CONFIG ".key = \"C\".key AND value > c.value)");
    assert_as_on_tables("UPDATE " CONFIG " SET value = l.listen_address"
                        " FROM networks_load_balancers AS l WHERE l.id = " OWNER);
    assert_as_on_tables("INSERT INTO " CONFIG " AS c VALUES (NULL, 1, 'a', 'x')"
                        " ON CONFLICT DO UPDATE SET value = c.value + 1");
}

static void statements_see_the_earlier_ones(void **state)
{
    (void)state;
    assert_as_on_tables("REPLACE" INTO "VALUES (1, 'a', 'x');"
                        "DELETE FROM " CONFIG " WHERE value = 'x';"
                        "DELETE FROM networks_load_balancers WHERE id = 2;"
                        "REPLACE INTO networks_forwards_config (network_forward_id, key, value)"
                        " SELECT 1, key, value FROM " CONFIG ";"
                        "INSERT" INTO "VALUES (1, 'a', 'y')");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changed_rows_are_counted),
        cmocka_unit_test(conflicts_are_resolved),
        cmocka_unit_test(constraints_hold),
        cmocka_unit_test(the_target_is_found_in_any_spelling),
        cmocka_unit_test(statements_see_the_earlier_ones),
    };

    return cmocka_run_group_tests_name("sql_config", tests, NULL, NULL);
}
