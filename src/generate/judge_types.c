#include "generate/judge_types.h"

#include "generate/judge_schema.h"
#include "generate/memory.h"

#include <sqlite3.h>
#include <string.h>

/* -- Parameters ------------------------------------------------------------ */

/* The columns that a statement itself reads or updates, as SQLite's authorizer names them. */
struct used_columns {
    struct arena *arena;
    struct constraint *all;
    size_t n;
};

static int note_column(void *data, int action, const char *table, const char *column,
                       const char *database, const char *trigger)
{
    struct used_columns *used = data;

    (void)database;
    (void)trigger;
    if (action == SQLITE_READ || action == SQLITE_UPDATE) {
        *MEMORY_APPEND(used->arena, used->all, used->n) = (struct constraint){
            memory_printf(used->arena, "%s", table), memory_printf(used->arena, "%s", column)};
    }
    return SQLITE_OK;
}

static struct used_columns find_used_columns(const struct typed_statement *s)
{
    struct used_columns used = {.arena = &s->generator->arena};
    sqlite3_stmt *stmt;

    sqlite3_set_authorizer(s->db, note_column, &used);
    if (sqlite3_prepare_v2(s->db, s->sql->text, -1, &stmt, NULL) != SQLITE_OK) {
        memory_exhausted();
    }
    sqlite3_set_authorizer(s->db, NULL, NULL);
    sqlite3_finalize(stmt);
    return used;
}

/* Checks the parameter TOKEN against the column NAME. Aliases aren't resolved, so it is enough that
 * one of the N COLUMNS has that name and fits. */
static void check_param(const struct typed_statement *s, const struct sql_token *token,
                        const char *name, const struct constraint *columns, size_t n)
{
    const struct judge judge = {.generator = s->generator, .db = s->db};
    const struct named_value *param = named_find_param(s->query, token);
    const struct constraint *misfit = NULL;
    struct column column;
    const char *type = "";

    for (size_t i = 0; i < n; i++) {
        if (sqlite3_stricmp(columns[i].column, name) != 0) {
            continue;
        }
        if (!schema_find_column(&judge, columns[i].table, name, &column) ||
            column.type[0] == '\0' || sqlite3_stricmp(column.type, param->type->column_type) == 0) {
            return;
        }
        misfit = &columns[i];
        type = column.type;
    }
    if (misfit != NULL) {
        report(&s->generator->diagnostics, token->at,
               "parameter `%s` is %s, but column `%s.%s` has the type %s", param->name,
               param->type->name, misfit->table, misfit->column, type);
        report_note(&s->generator->diagnostics, "correct the type in `params:`");
    }
}

/* MARKS has a blank before and after each one. */
static bool is_one_of(const struct typed_statement *s, size_t place, const char *marks)
{
    return place < s->sql->n_tokens && s->sql->tokens[place].kind == SQL_MARK &&
           strstr(marks, memory_printf(&s->generator->arena, " %s ", s->sql->tokens[place].text));
}

/* Finds `COLUMN = :param`, with any comparison, and in either order. That also covers SET. */
static void check_comparisons(const struct typed_statement *s)
{
    static const char comparisons[] = " = == <> != < > <= >= ";
    static const char operators[] = " + - * / % || << >> & | ";
    const struct used_columns used = find_used_columns(s);
    const struct sql_token *tokens = s->sql->tokens;

    for (size_t i = 2; i < s->sql->n_tokens - 1; i++) {
        const size_t left = is_one_of(s, i - 2, " . ") ? i - 3 : i - 1;
        const size_t right = is_one_of(s, i + 2, " . ") ? i + 3 : i + 1;

        if (!(is_one_of(s, i, comparisons) || sql_token_is(&tokens[i], "IS")) ||
            is_one_of(s, left - 1, operators) || is_one_of(s, right + 1, operators)) {
            continue;
        }
        if (tokens[i + 1].kind == SQL_PARAM) {
            check_param(s, &tokens[i + 1], tokens[i - 1].text, used.all, used.n);
        } else if (tokens[i - 1].kind == SQL_PARAM) {
            check_param(s, &tokens[i - 1], tokens[right].text, used.all, used.n);
        }
    }
}

/* Finds the parameters in `INTO TABLE (COLUMN, ...) VALUES (:param, ...)`. TOKEN is that table. */
static void check_values(const struct typed_statement *s, const struct sql_token *token)
{
    const struct sql_token *end = s->sql->tokens + s->sql->n_tokens;
    const struct sql_token *column = token + 2;
    const char *table = token->text;
    unsigned depth = 0;

    if (column >= end || !sql_token_is(token + 1, "(")) {
        report(&s->generator->diagnostics, token->at, "the columns of `%s` aren't named", table);
        report_note(&s->generator->diagnostics,
                    "list them in parentheses, so that a new column doesn't break the statement");
        return;
    }
    while (!sql_token_is(token, ")")) {
        token++;
    }
    if (!sql_token_is(++token, "VALUES")) {
        return;
    }
    do {
        token++;
        depth += sql_token_is(token, "(");
        depth -= sql_token_is(token, ")");
        column += depth == 1 && sql_token_is(token, ",") ? 2 : 0;
        if (depth == 1 && token->kind == SQL_PARAM && strchr("(,", token[-1].text[0]) != NULL &&
            strchr(",)", token[1].text[0]) != NULL) {
            check_param(s, token, column->text, &(struct constraint){table, column->text}, 1);
        }
    } while (depth > 0);
}

void judge_param_types(const struct typed_statement *s)
{
    check_comparisons(s);
    for (size_t i = 0; i < s->sql->n_tokens; i++) {
        if (sql_token_is(&s->sql->tokens[i], "INTO")) {
            const bool has_database = is_one_of(s, i + 2, " . ");

            check_values(s, &s->sql->tokens[has_database ? i + 3 : i + 1]);
        }
    }
}

/* -- Columns --------------------------------------------------------------- */

/* Sets TYPES to the affinity of each column, as far as it has one: a table's column, or a CAST. */
static void find_affinities(const struct typed_statement *s, const char **types)
{
    const struct judge judge = {.generator = s->generator, .db = s->db};
    const char *create =
        memory_printf(&s->generator->arena,
                      "CREATE TEMP TABLE result AS SELECT * FROM (%s) LIMIT 0", s->sql->text);
    sqlite3_stmt *stmt;

    /* Only a SELECT can stand there. The values then tell the types of any other statement. */
    if (sqlite3_exec(s->db, create, NULL, NULL, NULL) != SQLITE_OK) {
        return;
    }
    stmt = schema_ask(&judge, "SELECT type FROM pragma_table_info(?, 'temp')", "result");
    for (size_t i = 0; sqlite3_step(stmt) == SQLITE_ROW; i++) {
        const char *type = schema_text_of(stmt, 0);

        types[i] = strcmp(type, "INT") == 0    ? "INTEGER"
                   : strcmp(type, "TEXT") == 0 ? "TEXT"
                   : strcmp(type, "REAL") == 0 ? "REAL"
                                               : NULL;
    }
    sqlite3_finalize(stmt);
    if (sqlite3_exec(s->db, "DROP TABLE temp.result", NULL, NULL, NULL) != SQLITE_OK) {
        memory_exhausted();
    }
}

/* Sets the other TYPES to those of the values that the statement returns for the sample. */
static void find_values(const struct typed_statement *s, const char **types)
{
    static const char *const names[] = {[SQLITE_INTEGER] = "INTEGER",
                                        [SQLITE_FLOAT] = "REAL",
                                        [SQLITE_TEXT] = "TEXT",
                                        [SQLITE_BLOB] = "BLOB",
                                        [SQLITE_NULL] = NULL};

    while (sqlite3_step(s->stmt) == SQLITE_ROW) {
        for (int i = 0; i < sqlite3_column_count(s->stmt); i++) {
            if (types[i] == NULL) {
                types[i] = names[sqlite3_column_type(s->stmt, i)];
            }
        }
    }
}

/* TYPE is that of the expression, or NULL. */
static void check_column(const struct typed_statement *s, int place, const char *type)
{
    struct diagnostics *diagnostics = &s->generator->diagnostics;
    const struct judge judge = {.generator = s->generator, .db = s->db};
    const struct named_value *declared = &s->query->row->columns[place];
    const char *name = sqlite3_column_name(s->stmt, place);
    const char *table = sqlite3_column_table_name(s->stmt, place);
    const char *origin = sqlite3_column_origin_name(s->stmt, place);
    struct column column = {.type = "", .is_not_null = true};

    if (table != NULL && origin != NULL && schema_find_column(&judge, table, origin, &column) &&
        column.type[0] != '\0') {
        type = column.type;
    }
    if (s->query->row->name != NULL && sqlite3_stricmp(name, declared->name) != 0) {
        report(diagnostics, s->at, "column %d of `%s` is `%s` instead of `%s`", place + 1,
               s->query->name, name, declared->name);
        report_note(diagnostics, "keep the order of `columns:`, and name an expression by `AS %s`",
                    declared->name);
    } else if (type == NULL) {
        report(diagnostics, s->at, "the type of column `%s` of `%s` is unknown", declared->name,
               s->query->name);
        report_note(diagnostics, "write `CAST(... AS %s)`", declared->type->column_type);
    } else if (sqlite3_stricmp(type, declared->type->column_type) != 0) {
        report(diagnostics, s->at, "column `%s` of `%s` has the type %s, but is declared as %s",
               declared->name, s->query->name, type, declared->type->name);
        report_note(diagnostics, "correct the type in `columns:`, or the SQL");
    } else if (!column.is_not_null && !column.is_row_id && column.type[0] != '\0' &&
               !declared->is_optional) {
        report(diagnostics, s->at, "column `%s` of `%s` may be NULL", declared->name,
               s->query->name);
        report_note(diagnostics, "use coalesce()%s",
                    declared->type->optional != NULL ? ", or end its type in ?" : "");
    }
}

void judge_column_types(const struct typed_statement *s)
{
    const size_t n_declared = s->query->row != NULL ? s->query->row->n_columns : 0;
    const int n = sqlite3_column_count(s->stmt);
    const char **types =
        (const char **)memory_calloc(&s->generator->arena, n_declared, sizeof *types);

    if ((size_t)n != n_declared) {
        report(&s->generator->diagnostics, s->at, "`%s` has %d columns, but declares %zu",
               s->query->name, n, n_declared);
        report_note(&s->generator->diagnostics, "list all columns of the result in `columns:`");
        return;
    }
    if (n > 0) {
        find_affinities(s, types);
        find_values(s, types);
    }
    for (int i = 0; i < n; i++) {
        check_column(s, i, types[i]);
    }
}
