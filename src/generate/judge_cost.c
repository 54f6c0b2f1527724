#include "generate/judge.h"

#include "generate/memory.h"

#include <limits.h>
#include <sqlite3.h>
#include <string.h>

/* Checks that the cost of a statement doesn't depend on the number of unrelated rows. The plan
 * shows this only in part, because it omits triggers and foreign keys. So each statement runs
 * twice, with few and with many unrelated rows, and the steps of SQLite's virtual machine are
 * counted.
 *
 * In row K of a sample each column has the value K, converted to its type. So the parameter "1"
 * finds row 1 and everything that refers to it, by whatever column. */
#define FIRST_ROW        "1"
#define NEW_ROW          "0" /* Missing in the entity's own table, but present in all others. */
#define STEPS_FACTOR_MAX 2

struct sample {
    struct generator *generator;
    struct sqlite3 *db;
    struct location at;          /* For errors. */
    const struct entity *entity; /* May be NULL while the sample is filled. */
    unsigned n_rows;
};

static void run(const struct sample *sample, const char *sql)
{
    if (sqlite3_exec(sample->db, sql, NULL, NULL, NULL) != SQLITE_OK) {
        report(&sample->generator->diagnostics, sample->at, "the sample of rows can't be made: %s",
               sqlite3_errmsg(sample->db));
    }
}

/* Returns the SQL expression for the row's number in a column's type, such as `CAST(k AS TEXT)`. */
static const char *sample_value(const char *type)
{
    if (sqlite3_stricmp(type, "TEXT") == 0) {
        return "CAST(k AS TEXT)";
    }
    return sqlite3_stricmp(type, "BLOB") == 0 ? "CAST(k AS BLOB)" : "k";
}

static sqlite3_stmt *prepare(const struct sample *sample, const char *sql)
{
    sqlite3_stmt *stmt;

    if (sqlite3_prepare_v2(sample->db, sql, -1, &stmt, NULL) != SQLITE_OK) {
        memory_exhausted();
    }
    return stmt;
}

static void fill_table(const struct sample *sample, const char *table)
{
    struct arena *arena = &sample->generator->arena;
    struct buffer names = {0};
    struct buffer values = {0};
    bool is_own = sample->entity != NULL && sqlite3_stricmp(table, sample->entity->table) == 0;
    sqlite3_stmt *stmt = prepare(
        sample,
        memory_printf(arena, "SELECT name, type FROM pragma_table_xinfo('%s') WHERE hidden = 0",
                      table));

    while (sqlite3_step(stmt) == SQLITE_ROW) {
        const char *separator = names.size == 0 ? "" : ", ";
        const char *type = (const char *)sqlite3_column_text(stmt, 1);

        buffer_printf(&names, "%s\"%s\"", separator, (const char *)sqlite3_column_text(stmt, 0));
        buffer_printf(&values, "%s%s", separator, sample_value(type == NULL ? "" : type));
    }
    sqlite3_finalize(stmt);
    run(sample,
        memory_printf(arena,
                      "DELETE FROM \"%s\"; "
                      "WITH RECURSIVE rows (k) AS (VALUES (%d) UNION ALL "
                      "SELECT k + 1 FROM rows WHERE k < %u) "
                      "INSERT OR IGNORE INTO \"%s\" (%s) SELECT %s FROM rows",
                      table, is_own ? 1 : 0, sample->n_rows, table,
                      memory_from_buffer(arena, &names), memory_from_buffer(arena, &values)));
}

/* Fills the tables. CHECK constraints are ignored, because samples don't meet them; their cost is
 * counted. */
static void fill(const struct sample *sample)
{
    const char **tables = NULL;
    size_t n_tables = 0;
    sqlite3_stmt *stmt = prepare(sample, "SELECT name FROM sqlite_schema WHERE type = 'table' AND "
                                         "name NOT LIKE 'sqlite~_%' ESCAPE '~'");

    while (sqlite3_step(stmt) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(stmt, 0);

        *MEMORY_APPEND(&sample->generator->arena, tables, n_tables) =
            memory_copy(&sample->generator->arena, name, strlen(name));
    }
    sqlite3_finalize(stmt);
    run(sample, "PRAGMA foreign_keys = OFF; PRAGMA ignore_check_constraints = ON");
    sqlite3_db_config(sample->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, NULL);
    for (size_t i = 0; i < n_tables; i++) {
        fill_table(sample, tables[i]);
    }
    sqlite3_db_config(sample->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, 1, NULL);
    run(sample, "PRAGMA foreign_keys = ON");
}

struct sqlite3 *judge_open_sample(struct generator *generator, const char *path,
                                  const struct entity *entity, unsigned n_rows)
{
    const struct location whole = {.file = path, .file_index = UINT_MAX};
    const struct sample sample = {.generator = generator,
                                  .db = judge_open(generator, path),
                                  .at = entity != NULL ? entity->at : whole,
                                  .entity = entity,
                                  .n_rows = n_rows};

    if (sample.db != NULL) {
        fill(&sample);
    }
    return sample.db;
}

/* True: the column refers to the entity's own table. Then a new row refers to the first one. */
static bool is_own_parent(const struct sample *sample, const char *column)
{
    const struct entity *entity = sample->entity;
    sqlite3_stmt *stmt =
        prepare(sample, memory_printf(&sample->generator->arena,
                                      "SELECT 1 FROM pragma_foreign_key_list('%s') WHERE \"from\" "
                                      "= '%s' AND \"table\" = '%s'",
                                      entity->table, column, entity->table));
    bool found = sqlite3_step(stmt) == SQLITE_ROW;

    sqlite3_finalize(stmt);
    return found;
}

/* As is_own_parent(), for a parent that is found by the natural key. */
static bool has_own_parent(const struct entity *entity)
{
    for (size_t i = 0; i < entity->n_joins; i++) {
        if (entity->joins[i]->is_key &&
            strcmp(entity->joins[i]->member->join.table, entity->table) == 0) {
            return true;
        }
    }
    return false;
}

static void bind(const struct sample *sample, const struct query *query, sqlite3_stmt *stmt)
{
    const struct entity *entity = sample->entity;
    int n_params = sqlite3_bind_parameter_count(stmt);
    int place = 1;

    for (int i = 1; i <= n_params; i++) {
        sqlite3_bind_text(stmt, i, FIRST_ROW, -1, SQLITE_STATIC);
    }
    if (query->json_sample != NULL) {
        sqlite3_bind_text(stmt, n_params, query->json_sample, -1, SQLITE_STATIC);
        return;
    }
    if (query->statement == NULL || query->statement->kind != STATEMENT_CREATE) {
        return;
    }
    for (size_t i = entity->first_stored; i < entity_first_joined(entity); i++) {
        const struct member *member = entity->columns[i];

        if ((member->omit & OMIT_CREATE) == 0) {
            sqlite3_bind_text(stmt, place++,
                              is_own_parent(sample, member_column(member)) ? FIRST_ROW : NEW_ROW,
                              -1, SQLITE_STATIC);
        }
    }
    /* The last parameters are the natural key of the parent. */
    while (place <= n_params) {
        sqlite3_bind_text(stmt, place++, has_own_parent(entity) ? FIRST_ROW : NEW_ROW, -1,
                          SQLITE_STATIC);
    }
}

int judge_count_steps(sqlite3_stmt *stmt)
{
    sqlite3 *db = sqlite3_db_handle(stmt);
    int rv = sqlite3_exec(db, "BEGIN", NULL, NULL, NULL);
    int steps;

    while (sqlite3_step(stmt) == SQLITE_ROW) {
    }
    steps = sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 0);
    sqlite3_finalize(stmt);
    /* A trigger may have rolled back already. */
    if (rv == SQLITE_OK && sqlite3_get_autocommit(db) == 0) {
        rv = sqlite3_exec(db, "ROLLBACK", NULL, NULL, NULL);
    }
    if (rv != SQLITE_OK) {
        memory_exhausted();
    }
    return steps;
}

/* True: an exception of QUERY allows its steps to grow. */
static bool may_grow(const struct query *query)
{
    bool is_allowed = query->statement != NULL && query->statement->scan.is_allowed;

    if (is_allowed) {
        query->statement->scan.was_needed = true;
    }
    for (size_t i = 0; i < query->n_scans; i++) {
        struct exception *scan = &query->scans[i];

        if (!scan->is_limited) {
            scan->was_needed |= scan->is_searched;
            is_allowed |= scan->was_needed;
        }
    }
    return is_allowed;
}

void judge_steps(struct generator *generator, struct query *query)
{
    query->grows = query->steps_many >= STEPS_FACTOR_MAX * query->steps_few;
    if (!query->grows || may_grow(query)) {
        return;
    }
    report(&generator->diagnostics, query->at,
           "`%s` takes %d steps with %d unrelated rows in each table, and %d steps with %d",
           query->name, query->steps_few, JUDGE_ROWS_FEW, query->steps_many, JUDGE_ROWS_MANY);
    report_note(&generator->diagnostics,
                "check the triggers, indexes and foreign keys of the schema, or allow the cost by "
                "`scan=%s`",
                query->is_named ? "TABLE" : "allowed");
}

void judge_cost(struct generator *generator, const char *schema, struct entity *entity)
{
    static const unsigned sizes[] = {JUDGE_ROWS_FEW, JUDGE_ROWS_MANY};

    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct sample sample = {.generator = generator,
                                .db = judge_open_sample(generator, schema, entity, sizes[i]),
                                .entity = entity};

        if (sample.db == NULL) {
            return;
        }
        for (size_t j = 0; j < entity->n_queries; j++) {
            struct query *query = &entity->queries[j];
            sqlite3_stmt *stmt = prepare(&sample, query->sql);

            bind(&sample, query, stmt);
            *(i == 0 ? &query->steps_few : &query->steps_many) = judge_count_steps(stmt);
        }
        judge_close(sample.db);
    }
    for (size_t i = 0; i < entity->n_queries; i++) {
        judge_steps(generator, &entity->queries[i]);
    }
}
