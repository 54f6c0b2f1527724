#include "generate/judge.h"

#include "generate/judge_schema.h"
#include "generate/memory.h"

#include <sqlite3.h>
#include <string.h>

/* Results of SQLite's authorizer while a statement is prepared. */
struct findings {
    struct arena *arena;
    const char *refused; /* The first forbidden function. */
};

/* True: the function returns the time, random numbers or a connection's state. A statement must
 * have the same effect on every run and every node, so such values must be parameters. */
static bool is_refused(const char *function)
{
    static const char *const names[] = {
        "random",
        "randomblob",
        "current_timestamp",
        "current_date",
        "current_time",
        "date",
        "time",
        "datetime",
        "julianday",
        "strftime",
        "unixepoch",
        "changes",
        "total_changes",
        "last_insert_rowid",
        "sqlite_version",
        "sqlite_source_id",
        "sqlite_compileoption_get",
        "sqlite_compileoption_used",
        "load_extension",
    };

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (sqlite3_stricmp(function, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static int authorize(void *data, int action, const char *first, const char *second,
                     const char *database, const char *trigger)
{
    struct findings *findings = data;

    (void)first;
    (void)database;
    (void)trigger;
    if (action != SQLITE_FUNCTION || !is_refused(second)) {
        return SQLITE_OK;
    }
    if (findings->refused == NULL) {
        findings->refused = memory_copy(findings->arena, second, strlen(second));
    }
    return SQLITE_DENY;
}

static void check_shape(struct generator *generator, const struct query *query, sqlite3_stmt *stmt)
{
    if (sqlite3_bind_parameter_count(stmt) != (int)query->n_params) {
        report(&generator->diagnostics, query->at, "`%s` has %d parameters instead of %u",
               query->name, sqlite3_bind_parameter_count(stmt), query->n_params);
    }
    if ((sqlite3_stmt_readonly(stmt) == 0) != query->is_write) {
        report(&generator->diagnostics, query->at, "`%s` %s", query->name,
               query->is_write ? "doesn't write" : "writes");
    }
}

/* Checks that each column of the result comes from the table and column of its field. */
static void check_columns(struct generator *generator, const struct entity *entity,
                          const struct query *query, sqlite3_stmt *stmt)
{
    int place = 0;

    if (!query->selects_columns) {
        return;
    }
    if (query->n_columns != entity_count_selected(entity)) {
        report(&generator->diagnostics, query->at, "`%s` has %u columns instead of %zu",
               query->name, query->n_columns, entity_count_selected(entity));
        return;
    }
    for (size_t i = 0; i < entity->n_columns; i++) {
        const struct member *member = entity->columns[i];
        bool is_joined = member->join.table != NULL;
        const char *table;
        const char *column;

        if ((member->omit & OMIT_OBJECTS) != 0) {
            continue;
        }
        if (member->is_missing) {
            place++;
            continue;
        }
        table = sqlite3_column_table_name(stmt, place);
        column = sqlite3_column_origin_name(stmt, place);
        place++;
        /* SQLite reports no origin for an expression. */
        if (member->coalesce.text != NULL) {
            continue;
        }
        if (table == NULL || column == NULL ||
            strcmp(table, is_joined ? member->join.table : entity->table) != 0 ||
            strcmp(column, member_column(member)) != 0) {
            report(&generator->diagnostics, member->at, "`%s` is not a column of a table in `%s`",
                   member->name, query->name);
            report_note(&generator->diagnostics, "it comes from %s.%s", table == NULL ? "?" : table,
                        column == NULL ? "?" : column);
        }
    }
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static void except(struct generator *generator, const struct query *query,
                   struct exception *exception, const char *what, const char *remedy,
                   const char *detail)
{
    if (exception != NULL && exception->is_allowed) {
        exception->was_needed = true;
        return;
    }
    report(&generator->diagnostics, query->at, "`%s` %s", query->name, what);
    report_note(&generator->diagnostics, "SQLite's plan is: %s; add an index, or allow it by `%s`",
                detail, remedy);
}

/* True: a line of the plan, such as `SEARCH networks USING INDEX i (project_id=? AND name=?)`, uses
 * the constraint. */
static bool constrains(const char *detail, const struct constraint *constraint)
{
    const char *search = "SEARCH ";
    const char *open = strrchr(detail, '(');
    const char *table = constraint->table;
    const char *name = constraint->column;
    size_t size = strlen(name);

    if (open == NULL || !starts_with(detail, search)) {
        return false;
    }
    detail += strlen(search);
    if (!starts_with(detail, table) || detail[strlen(table)] != ' ') {
        return false;
    }
    for (const char *c = strstr(open, name); c != NULL; c = strstr(c + 1, name)) {
        if ((c[-1] == '(' || c[-1] == ' ') && starts_with(c + size, "=?")) {
            return true;
        }
    }
    return false;
}

/* Returns the exception that lets QUERY read any number of rows of TABLE, or NULL. */
static struct exception *find_scan(const struct query *query, const char *table)
{
    for (size_t i = 0; i < query->n_scans; i++) {
        if (strcmp(query->scans[i].table, table) == 0) {
            return &query->scans[i];
        }
    }
    return query->statement != NULL ? &query->statement->scan : NULL;
}

/* True: the line DETAIL reads no table of the schema, but constants, a subquery that the PLAN has
 * made before, or a function such as json_each(). TABLE is its second word. */
static bool reads_no_table(struct arena *arena, const char *detail, const char *table,
                           struct buffer *plan)
{
    const char *before = buffer_string(plan);

    if (before == NULL) {
        memory_exhausted();
    }
    return strstr(detail, " VIRTUAL TABLE ") != NULL || strstr(detail, " CONSTANT ROW") != NULL ||
           strstr(detail, " VALUES CLAUSE") != NULL ||
           strstr(before, memory_printf(arena, "MATERIALIZE %s,", table)) != NULL ||
           strstr(before, memory_printf(arena, "CO-ROUTINE %s,", table)) != NULL;
}

/* PLAN has the lines before DETAIL. */
static void judge_plan_line(struct generator *generator, struct query *query, const char *detail,
                            struct buffer *plan)
{
    struct arena *arena = &generator->arena;
    const char *second = detail + strcspn(detail, " ") + (strchr(detail, ' ') != NULL);
    const char *table = memory_copy(arena, second, strcspn(second, " "));
    const char *remedy = memory_printf(arena, "scan=%s", query->is_named ? table : "allowed");
    struct exception *scan = find_scan(query, table);

    if (starts_with(detail, "USE TEMP B-TREE")) {
        except(generator, query, query->statement != NULL ? &query->statement->sort : query->sort,
               "sorts its rows", "sort=allowed", detail);
    } else if (reads_no_table(arena, detail, table, plan)) {
        return;
    } else if (starts_with(detail, "SCAN ")) {
        except(generator, query, scan, "reads a whole table", remedy, detail);
    } else if (strstr(detail, " AUTOMATIC ") != NULL) {
        except(generator, query, scan, "builds a temporary index on each run", remedy, detail);
    } else if (starts_with(detail, "SEARCH ") && scan != NULL) {
        scan->is_searched = true;
    }
}

static void check_constraints(struct generator *generator, struct query *query,
                              const bool *is_constrained, const char *plan)
{
    for (size_t i = 0; i < query->n_constraints; i++) {
        if (is_constrained[i]) {
            continue;
        }
        if (query->statement != NULL && query->statement->scan.is_allowed) {
            query->statement->scan.was_needed = true;
            continue;
        }
        report(&generator->diagnostics, query->at, "`%s` has no index to find its rows by `%s`",
               query->name, query->constraints[i].column);
        report_note(&generator->diagnostics, "SQLite's plan is: %s; add an index with this column",
                    plan);
    }
}

/* A plan calls an INTEGER PRIMARY KEY rowid. */
static bool constrains_row_id(struct sqlite3 *db, const char *detail,
                              const struct constraint *constraint)
{
    struct column column;

    return constrains(detail, &(struct constraint){constraint->table, "rowid"}) &&
           schema_find_column(&(struct judge){.db = db}, constraint->table, constraint->column,
                              &column) &&
           column.is_row_id;
}

/* Checks the plan. SQLite may change the text of plans, so only the first words and the columns in
 * the last parentheses are used. */
static void judge_plan(struct generator *generator, struct sqlite3 *db, struct query *query)
{
    const char *explain = memory_printf(&generator->arena, "EXPLAIN QUERY PLAN %s", query->sql);
    bool *is_constrained =
        memory_calloc(&generator->arena, query->n_constraints, sizeof *is_constrained);
    size_t n_errors = generator->diagnostics.n_items;
    struct buffer plan = {0};
    sqlite3_stmt *stmt;
    int rv;

    if (sqlite3_prepare_v2(db, explain, -1, &stmt, NULL) != SQLITE_OK) {
        report(&generator->diagnostics, query->at, "`%s`: %s", query->name, sqlite3_errmsg(db));
        return;
    }
    while ((rv = sqlite3_step(stmt)) == SQLITE_ROW) {
        const char *detail = (const char *)sqlite3_column_text(stmt, 3);

        if (detail == NULL) {
            memory_exhausted();
        }
        judge_plan_line(generator, query, detail, &plan);
        buffer_printf(&plan, "%s%s", plan.size == 0 ? "" : ", ", detail);
        for (size_t i = 0; i < query->n_constraints; i++) {
            is_constrained[i] |= constrains(detail, &query->constraints[i]) ||
                                 constrains_row_id(db, detail, &query->constraints[i]);
        }
    }
    if (rv != SQLITE_DONE) {
        report(&generator->diagnostics, query->at, "`%s`: %s", query->name, sqlite3_errmsg(db));
    }
    sqlite3_finalize(stmt);
    query->plan = memory_from_buffer(&generator->arena, &plan);
    if (generator->diagnostics.n_items == n_errors) {
        check_constraints(generator, query, is_constrained, query->plan);
    }
}

void judge_query(struct generator *generator, struct sqlite3 *db, const struct entity *entity,
                 struct query *query)
{
    struct findings findings = {.arena = &generator->arena};
    sqlite3_stmt *stmt;
    int rv;

    sqlite3_set_authorizer(db, authorize, &findings);
    rv = sqlite3_prepare_v2(db, query->sql, -1, &stmt, NULL);
    sqlite3_set_authorizer(db, NULL, NULL);
    if (findings.refused != NULL) {
        report(&generator->diagnostics, query->at, "`%s` calls %s()", query->name,
               findings.refused);
        report_note(&generator->diagnostics,
                    "its result would differ between nodes: pass the value as a "
                    "parameter, or remove the call from the schema");
    } else if (rv != SQLITE_OK) {
        report(&generator->diagnostics, query->at, "`%s`: %s", query->name, sqlite3_errmsg(db));
    } else {
        query->n_columns = (unsigned)sqlite3_column_count(stmt);
        check_shape(generator, query, stmt);
        check_columns(generator, entity, query, stmt);
        judge_plan(generator, db, query);
    }
    sqlite3_finalize(stmt);
}

void judge_exception(struct generator *generator, const char *name,
                     const struct exception *exception, const char *word)
{
    if (!exception->is_allowed || exception->was_needed) {
        return;
    }
    report(&generator->diagnostics, exception->at, "`%s=%s` is not needed", word,
           exception->table != NULL ? exception->table : "allowed");
    report_note(&generator->diagnostics, "`%s` doesn't %s: remove the parameter", name,
                strcmp(word, "sort") == 0  ? "sort its rows"
                : exception->table != NULL ? "read that whole table"
                                           : "read a whole table");
}

void judge_exceptions(struct generator *generator, const struct entity *entity)
{
    for (size_t i = 0; i < entity->n_statements; i++) {
        const struct statement *statement = &entity->statements[i];

        judge_exception(generator, statement->spelling, &statement->scan, "scan");
        judge_exception(generator, statement->spelling, &statement->sort, "sort");
    }
}
