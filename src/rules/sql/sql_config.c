#include "rules/sql/sql_config.h"

#include "base/buffer.h"
#include "rules/sql/sql_lexer.h"

struct config_view {
    const char *name;    /* @V in the templates. */
    const char *records; /* @R: the table with the JSON column. */
    const char *owner;   /* @O: the view's column with the id of the record. */
};

static const struct config_view views[] = {
    {"networks_load_balancers_config", "networks_load_balancers", "network_load_balancer_id"},
    {"networks_forwards_config", "networks_forwards", "network_forward_id"},
};

/* Statements of triggers; ROW is "OLD" or "NEW". A loaded row has the id -1, which tells it from a
 * row that the administrator inserts. */
#define IS(row) "@O = " row ".@O AND key = CAST(" row ".key AS TEXT)"
#define LOAD(row)                                                                                  \
    "INSERT INTO @V_rows SELECT -1, @O, key, value FROM @V"                                        \
    " WHERE " IS(row) " AND NOT EXISTS (SELECT 1 FROM @V_rows WHERE " IS(row) ");"
#define STORE(row, value)                                                                          \
    "UPDATE @R SET config = json_patch(config, json_object(" row ".key, " value "))"               \
    " WHERE id = " row ".@O;"
#define COUNT "INSERT INTO @V_changes VALUES (1);"

/* The usual UPDATE can't violate a constraint, so it needn't load rows. */
#define SETS_VALUE "((NEW.@O, NEW.key) IS (OLD.@O, OLD.key) AND NEW.value NOT NULL)"

/* INSERT goes to the table @V_rows. UPDATE and DELETE must see all rows, so they go to the view
 * @V_all. The UPDATE in its trigger inherits the OR clause of the administrator's statement. */
/* clang-format off */
static const char create_objects[] =
    "CREATE TABLE @V_rows (id INTEGER, @O INTEGER NOT NULL REFERENCES @R (id) ON DELETE CASCADE,"
        " key TEXT NOT NULL, value TEXT NOT NULL, PRIMARY KEY (@O, key)) WITHOUT ROWID;"
    "CREATE TABLE @V_changes (one INTEGER);"
    "CREATE VIEW @V_all AS SELECT * FROM @V;"
    "CREATE TRIGGER @V_inserting BEFORE INSERT ON @V_rows"
        " WHEN NEW.id IS NOT -1 AND EXISTS (SELECT 1 FROM @V WHERE " IS("NEW") ") BEGIN "
        LOAD("NEW") "END;"
    "CREATE TRIGGER @V_inserted AFTER INSERT ON @V_rows WHEN NEW.id IS NOT -1 BEGIN "
        STORE("NEW", "NEW.value") COUNT "END;"
    "CREATE TRIGGER @V_moving BEFORE UPDATE ON @V_rows"
        " WHEN (NEW.@O, NEW.key) != (OLD.@O, OLD.key) BEGIN "
        LOAD("NEW") "END;"
    "CREATE TRIGGER @V_updated AFTER UPDATE ON @V_rows BEGIN "
        STORE("OLD", "NULL") STORE("NEW", "NEW.value") COUNT "END;"
    "CREATE TRIGGER @V_all_set INSTEAD OF UPDATE ON @V_all WHEN " SETS_VALUE " BEGIN "
        STORE("NEW", "CAST(NEW.value AS TEXT)") COUNT "END;"
    "CREATE TRIGGER @V_all_update INSTEAD OF UPDATE ON @V_all WHEN NOT " SETS_VALUE " BEGIN "
        LOAD("OLD")
        "UPDATE @V_rows SET @O = NEW.@O, key = NEW.key, value = NEW.value WHERE " IS("OLD") ";"
        "END;"
    "CREATE TRIGGER @V_all_delete INSTEAD OF DELETE ON @V_all BEGIN "
        STORE("OLD", "NULL") COUNT "END;";
/* clang-format on */

/* The second DELETE sets changes(), which DROP leaves as it is. */
static const char end_statement[] = "; DELETE FROM @V_rows; DELETE FROM @V_changes";
static const char drop_objects[] = "; DROP VIEW @V_all; DROP TABLE @V_rows; DROP TABLE @V_changes";

static void append_template(struct buffer *out, const char *text, const struct config_view *view)
{
    for (; *text != '\0'; text++) {
        if (*text != '@') {
            buffer_append_char(out, *text);
            continue;
        }
        text++;
        buffer_append_string(out, *text == 'V'   ? view->name
                                  : *text == 'R' ? view->records
                                                 : view->owner);
    }
}

static struct sql_token peek(const char *p)
{
    return sql_next_token(&p);
}

struct target {
    struct sql_token table; /* SQL_END: the statement is no INSERT, UPDATE or DELETE. */
    bool inserts;
};

/* The syntax is: VERB [OR ACTION] [INTO | FROM] [SCHEMA .] TABLE */
static struct target find_target(const struct sql_statement *statement)
{
    const char *p = statement->text + statement->verb_offset;
    struct sql_token verb = sql_next_token(&p);
    struct target target = {.inserts =
                                sql_token_is(&verb, "INSERT") || sql_token_is(&verb, "REPLACE")};

    if (statement->returns_rows ||
        !(target.inserts || sql_token_is(&verb, "UPDATE") || sql_token_is(&verb, "DELETE"))) {
        return target;
    }
    target.table = sql_next_token(&p);
    if (sql_token_is(&target.table, "OR")) {
        sql_next_token(&p);
        target.table = sql_next_token(&p);
    }
    if (!sql_token_is(&verb, "UPDATE")) {
        target.table = sql_next_token(&p);
    }
    if (sql_next_token(&p).type == SQL_DOT) {
        target.table = sql_next_token(&p);
    }
    return target;
}

static bool writes_to(const struct sql_statement *statement, const struct config_view *view)
{
    struct target target = find_target(statement);

    return target.table.type != SQL_END && sql_token_is_name(&target.table, view->name);
}

/* ON CONFLICT may qualify columns with the view's name, so that name becomes an alias. */
static void append_insert(struct buffer *out, const char *text, const struct sql_token *table,
                          const struct config_view *view)
{
    const char *rest = table->text + table->size;
    struct sql_token next = peek(rest);

    buffer_append(out, text, (size_t)(table->text - text));
    append_template(out, sql_token_is(&next, "AS") ? " @V_rows " : " @V_rows AS @V ", view);
    buffer_append_string(out, rest);
}

/* SQLite doesn't resolve the alias of a view that is written. So the view is renamed everywhere
 * but in strings, and columns that have its alias get the new name, too. */
static void append_change(struct buffer *out, const char *text, const struct sql_token *table,
                          const struct config_view *view)
{
    const char *p = table->text + table->size;
    struct sql_token token = peek(p);
    struct sql_token alias = {.type = SQL_END};

    if (sql_token_is(&token, "AS")) {
        sql_next_token(&p);
        alias = sql_next_token(&p);
    }
    buffer_append(out, text, (size_t)(table->text - text));
    append_template(out, " @V_all ", view);
    text = p;
    while ((token = sql_next_token(&p)).type != SQL_END) {
        bool names_target = alias.type == SQL_END
                                ? *token.text != '\'' && sql_token_is_name(&token, view->name)
                                : sql_token_is_same_name(&token, &alias) && peek(p).type == SQL_DOT;

        if (names_target) {
            buffer_append(out, text, (size_t)(token.text - text));
            append_template(out, " @V_all ", view);
            text = p;
        }
    }
    buffer_append_string(out, text);
}

/* The objects are created once for a script, because that costs more than a small write. */
static int redirect(struct sql_statement *statement, const struct config_view *view, bool is_first,
                    bool is_last, struct arena *arena, struct error *error)
{
    struct target target = find_target(statement);
    struct buffer out = {0};

    append_template(&out, is_first ? create_objects : "", view);
    statement->verb_offset += out.size;
    if (target.inserts) {
        append_insert(&out, statement->text, &target.table, view);
    } else {
        append_change(&out, statement->text, &target.table, view);
    }
    append_template(&out, end_statement, view);
    append_template(&out, is_last ? drop_objects : "", view);
    statement->text = buffer_failed(&out) ? NULL : arena_memdup(arena, out.data, out.size);
    buffer_close(&out);
    return statement->text == NULL ? error_no_memory(error) : ERROR_NONE;
}

static int redirect_view(struct sql_script *script, const struct config_view *view,
                         struct arena *arena, struct error *error)
{
    struct sql_statement *writes[SQL_STATEMENTS_MAX];
    size_t n_writes = 0;
    int rv = ERROR_NONE;

    for (size_t i = 0; i < script->n_statements; i++) {
        if (writes_to(&script->statements[i], view)) {
            writes[n_writes++] = &script->statements[i];
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_writes; i++) {
        rv = redirect(writes[i], view, i == 0, i + 1 == n_writes, arena, error);
    }
    return rv;
}

int sql_config_redirect(struct sql_script *script, struct arena *arena, struct error *error)
{
    int rv = ERROR_NONE;

    for (size_t i = 0; rv == ERROR_NONE && i < sizeof views / sizeof views[0]; i++) {
        rv = redirect_view(script, &views[i], arena, error);
    }
    return rv;
}
