#include "rules/sql/sql_guard.h"

#include "rules/sql/sql_lexer.h"
#include "rules/text.h"

#include <stdio.h>
#include <string.h>

#define REASON_PRAGMA      "it changes or stops the engine of this member"
#define REASON_TRANSACTION "lbstate begins and ends the transactions itself"
#define REASON_STORE       "lbstate stores its revision, request ids and version there"
#define REASON_TEMPORARY   "temporary objects are not replicated"
#define REASON_TYPE                                                                                \
    "the engine stops when a column of that type holds something else; use INTEGER or TEXT, or "   \
    "quote it if it is a name"

/* The words that a statement may begin with, and known words that are refused with a reason. All
 * other words are refused, too. */
static const struct {
    const char *word;
    const char *reason; /* NULL: the statement is allowed. */
} statements[] = {
    {"SELECT", NULL},
    {"VALUES", NULL},
    {"WITH", NULL},
    {"INSERT", NULL},
    {"REPLACE", NULL},
    {"UPDATE", NULL},
    {"DELETE", NULL},
    {"CREATE", NULL},
    {"ALTER", NULL},
    {"DROP", NULL},
    {"ANALYZE", NULL},
    {"REINDEX", NULL},
    {"EXPLAIN", NULL},
    {"PRAGMA", REASON_PRAGMA},
    {"VACUUM", "the leader gives free pages back by itself"},
    {"ATTACH", "only the replicated database can be used"},
    {"DETACH", "only the replicated database can be used"},
    {"BEGIN", REASON_TRANSACTION},
    {"COMMIT", REASON_TRANSACTION},
    {"END", REASON_TRANSACTION},
    {"ROLLBACK", REASON_TRANSACTION},
    {"SAVEPOINT", REASON_TRANSACTION},
    {"RELEASE", REASON_TRANSACTION},
};

/* The part of a statement that the guard is reading. */
enum head {
    HEAD_START,   /* Before the first word. */
    HEAD_EXPLAIN, /* EXPLAIN [QUERY PLAN]. */
    HEAD_CREATE,  /* After CREATE [TEMP]. */
    HEAD_TRIGGER, /* In CREATE TRIGGER, before BEGIN. */
    HEAD_BODY,    /* In the statements of a trigger. */
    HEAD_WITH,    /* In WITH, before the statement that follows its tables. */
    HEAD_TABLE,   /* In CREATE TABLE or ALTER TABLE, which have types of columns. */
    HEAD_DONE,    /* In any other statement. */
};

struct guard {
    struct error *error;
    size_t number; /* Of the statement, from 1. */
    enum head head;
    const char *verb;
    unsigned depth; /* Of parentheses. */
    bool is_create;
    bool returns_rows;
    bool writes; /* The statement changes data, or would do so without EXPLAIN. */
    bool names_store_table;
    /* The two previous tokens, the newest first. SQL_END: there was none. */
    struct sql_token last[2]; /* The newest first. */
};

static int refuse(struct guard *guard, const char *what, const char *reason)
{
    return error_set(guard->error, ERROR_INVALID, "Statement %zu: %s is refused: %s", guard->number,
                     what, reason);
}

static int refuse_unknown(struct guard *guard, const struct sql_token *token)
{
    char word[32];

    snprintf(word, sizeof word, "%.*s", (int)(token->size < 32 ? token->size : 32), token->text);
    return error_set(guard->error, ERROR_INVALID,
                     "Statement %zu: statements that begin with %s aren't supported", guard->number,
                     TEXT_QUOTED(word));
}

static int check_statement_word(struct guard *guard, const struct sql_token *token)
{
    for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++) {
        if (sql_token_is(token, statements[i].word)) {
            return statements[i].reason == NULL
                       ? ERROR_NONE
                       : refuse(guard, statements[i].word, statements[i].reason);
        }
    }
    return refuse_unknown(guard, token);
}

/* Handles the word that determines the kind of statement. It may follow EXPLAIN or WITH. */
static int begin_statement(struct guard *guard, const struct sql_token *token)
{
    int rv = check_statement_word(guard, token);

    guard->head = HEAD_DONE;
    guard->verb = token->text;
    if (sql_token_is(token, "SELECT") || sql_token_is(token, "VALUES")) {
        guard->returns_rows = true;
    } else if (sql_token_is(token, "EXPLAIN")) {
        guard->head = HEAD_EXPLAIN;
        guard->returns_rows = true;
    } else if (sql_token_is(token, "WITH")) {
        guard->head = HEAD_WITH;
    } else {
        guard->writes = true;
    }
    if (sql_token_is(token, "CREATE")) {
        guard->head = HEAD_CREATE;
        guard->is_create = true;
    } else if (sql_token_is(token, "ALTER")) {
        guard->head = HEAD_TABLE;
    }
    return rv;
}

/* Refuses a statement of a trigger, unless triggers can have it. So a refused statement can't hide
 * behind text that only looks like the beginning of a trigger. */
static int check_trigger_statement(struct guard *guard, const struct sql_token *token)
{
    static const char *const allowed[] = {"INSERT", "REPLACE", "UPDATE", "DELETE",
                                          "SELECT", "VALUES",  "WITH",   "END"};

    for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++) {
        if (sql_token_is(token, allowed[i])) {
            return ERROR_NONE;
        }
    }
    return refuse_unknown(guard, token);
}

static int advance_head(struct guard *guard, const struct sql_token *token)
{
    switch (guard->head) {
    case HEAD_START:
        return begin_statement(guard, token);
    case HEAD_EXPLAIN:
        if (!sql_token_is(token, "QUERY") && !sql_token_is(token, "PLAN")) {
            return begin_statement(guard, token);
        }
        break;
    case HEAD_CREATE:
        if (sql_token_is(token, "TEMP") || sql_token_is(token, "TEMPORARY")) {
            return refuse(guard, "CREATE TEMP", REASON_TEMPORARY);
        }
        guard->head = sql_token_is(token, "TRIGGER") ? HEAD_TRIGGER
                      : sql_token_is(token, "TABLE") ? HEAD_TABLE
                                                     : HEAD_DONE;
        break;
    case HEAD_TRIGGER:
        if (sql_token_is(token, "BEGIN")) {
            guard->head = HEAD_BODY;
        }
        break;
    case HEAD_BODY:
        if (guard->last[0].type == SQL_SEMICOLON || sql_token_is(&guard->last[0], "BEGIN")) {
            return check_trigger_statement(guard, token);
        }
        break;
    case HEAD_WITH:
        /* The syntax is: name [(columns)] AS [[NOT] MATERIALIZED] (SELECT ...), ... The statement
         * is the first word after a parenthesis that isn't AS. */
        if (guard->depth == 0 && guard->last[0].type == SQL_RIGHT && token->type == SQL_WORD &&
            !sql_token_is(token, "AS")) {
            return begin_statement(guard, token);
        }
        break;
    case HEAD_TABLE:
    case HEAD_DONE:
        break;
    }
    return ERROR_NONE;
}

/* True: the token is a type that the engine's protocol treats specially. A row with a value that
 * doesn't fit the type crashes the process. */
static bool is_fatal_type(const struct sql_token *token)
{
    return sql_token_is_name(token, "BOOLEAN") || sql_token_is_name(token, "DATETIME") ||
           sql_token_is_name(token, "DATE") || sql_token_is_name(token, "TIMESTAMP");
}

/* True: the token is such a type. An unquoted word counts everywhere. A quoted one counts only as
 * the type of a column, after a name that begins a column definition. */
static bool is_column_type(const struct guard *guard, const struct sql_token *token)
{
    const struct sql_token *name = &guard->last[0];
    const struct sql_token *before = &guard->last[1];

    if (!is_fatal_type(token)) {
        return false;
    }
    if (token->type == SQL_WORD) {
        return true;
    }
    if ((name->type != SQL_WORD && name->type != SQL_QUOTED) ||
        (sql_token_is(before, "ADD") && sql_token_is(name, "COLUMN"))) {
        return false;
    }
    return before->type == SQL_LEFT || before->type == SQL_COMMA || sql_token_is(before, "ADD") ||
           sql_token_is(before, "COLUMN");
}

/* True: the token is a table of the store itself. SQLite accepts text in single quotes as a name,
 * too. */
static bool is_store_table(const struct sql_token *token)
{
    return sql_token_is_name(token, "store_revision") ||
           sql_token_is_name(token, "store_requests") ||
           sql_token_is_name(token, "store_changes") ||
           sql_token_is_name(token, "store_tombstones") || sql_token_is_name(token, "schema");
}

/* Refuses tokens that aren't allowed anywhere. */
static int check_anywhere(struct guard *guard, const struct sql_token *token)
{
    if (sql_token_is(token, "RETURNING")) {
        return refuse(guard, "RETURNING",
                      "the engine can't replicate it; SELECT afterwards instead, or quote it if it "
                      "is a name");
    }
    if (sql_token_has_prefix(token, "pragma_")) {
        return refuse(guard, "a table-valued PRAGMA", REASON_PRAGMA);
    }
    /* Some builds of SQLite have sqlite_dbpage, which returns the pages of any table. */
    if (sql_token_is_name(token, "store_https_key") || sql_token_is_name(token, "sqlite_dbpage")) {
        return refuse(guard, "a table with the server's private key",
                      "the key stays on the members");
    }
    if (token->type == SQL_LEFT && sql_token_is_name(&guard->last[0], "load_extension")) {
        return refuse(guard, "load_extension()", "it loads code into the engine");
    }
    if (token->type == SQL_LEFT && sql_token_is_name(&guard->last[0], "lbstate_write")) {
        return refuse(guard, "lbstate_write()", "it causes writes that aren't checked");
    }
    if (token->type == SQL_LEFT && sql_token_is_name(&guard->last[0], "lbstate_vacuum")) {
        return refuse(guard, "lbstate_vacuum()", "it causes writes that aren't checked");
    }
    if (guard->is_create && token->type == SQL_DOT && sql_token_is_name(&guard->last[0], "temp")) {
        return refuse(guard, "CREATE in the schema temp", REASON_TEMPORARY);
    }
    if (guard->head == HEAD_TABLE && is_column_type(guard, token)) {
        char type[16];

        /* TYPE has enough room, because the token is as long as one of these types with quotes. */
        memcpy(type, token->text, token->size);
        type[token->size] = '\0';
        return refuse(guard, type, REASON_TYPE);
    }
    return ERROR_NONE;
}

/* Returns whether TOKEN ends the statement. In a trigger a semicolon does so only after the END
 * that follows another semicolon. (CASE ... END never follows a semicolon.) */
static bool ends_statement(const struct guard *guard, const struct sql_token *token)
{
    if (token->type == SQL_END) {
        return true;
    }
    if (token->type != SQL_SEMICOLON) {
        return false;
    }
    return guard->head != HEAD_BODY ||
           (sql_token_is(&guard->last[0], "END") && guard->last[1].type == SQL_SEMICOLON);
}

/* Reads a statement and the token that ends it. RET_END is the end of the statement's last token,
 * or its start if it has no token. */
static int read_statement(struct guard *guard, const char **p, const char **ret_start,
                          const char **ret_end, bool *ret_last)
{
    struct sql_token token;
    int rv = ERROR_NONE;

    *ret_start = *p;
    *ret_end = *p;
    for (;;) {
        token = sql_next_token(p);
        if (ends_statement(guard, &token)) {
            break;
        }
        if (guard->last[0].type == SQL_END) {
            *ret_start = token.text;
        }
        *ret_end = token.text + token.size;
        if (token.type == SQL_UNTERMINATED) {
            return error_set(guard->error, ERROR_INVALID,
                             "Statement %zu: the quotation that begins with %c isn't closed",
                             guard->number, *token.text);
        }
        rv = advance_head(guard, &token);
        if (rv == ERROR_NONE) {
            rv = check_anywhere(guard, &token);
        }
        if (rv != ERROR_NONE) {
            return rv;
        }
        guard->names_store_table = guard->names_store_table || is_store_table(&token);
        if (token.type == SQL_LEFT) {
            guard->depth++;
        } else if (token.type == SQL_RIGHT && guard->depth > 0) {
            guard->depth--;
        }
        guard->last[1] = guard->last[0];
        guard->last[0] = token;
    }
    *ret_last = token.type == SQL_END;
    if (guard->names_store_table && !guard->returns_rows) {
        return refuse(guard, "a change of a table of the store", REASON_STORE);
    }
    return rv;
}

int sql_guard(const char *text, struct arena *arena, struct sql_script *ret_script,
              struct error *error)
{
    struct sql_statement *found;
    const char *p = text;
    size_t n = 0;
    /* The number of an explained statement that would write; 0: there is none. */
    size_t explained = 0;
    bool writes = false;
    bool last = false;

    if (strnlen(text, SQL_TEXT_SIZE_MAX + 1) > SQL_TEXT_SIZE_MAX) {
        return error_set(error, ERROR_INVALID, "The SQL is longer than %d bytes",
                         SQL_TEXT_SIZE_MAX);
    }
    found = arena_calloc(arena, SQL_STATEMENTS_MAX, sizeof *found);
    if (found == NULL) {
        return error_no_memory(error);
    }
    while (!last) {
        struct guard guard = {.error = error, .number = n + 1};
        const char *start;
        const char *end;
        int rv = read_statement(&guard, &p, &start, &end, &last);

        if (rv != ERROR_NONE) {
            return rv;
        }
        if (start == end) {
            continue; /* There were only comments. */
        }
        if (n == SQL_STATEMENTS_MAX) {
            return error_set(error, ERROR_INVALID, "More than %d statements", SQL_STATEMENTS_MAX);
        }
        found[n].text = arena_memdup(arena, start, (size_t)(end - start));
        if (found[n].text == NULL) {
            return error_no_memory(error);
        }
        found[n].verb_offset = (size_t)(guard.verb - start);
        found[n].returns_rows = guard.returns_rows;
        n++;
        writes = writes || !guard.returns_rows;
        explained = guard.returns_rows && guard.writes ? n : explained;
    }
    if (writes && explained != 0) {
        return error_set(error, ERROR_INVALID,
                         "Statement %zu: EXPLAIN can't be combined with statements that write. "
                         "Send it in a script of its own",
                         explained);
    }
    *ret_script = (struct sql_script){.statements = found, .n_statements = n};
    return ERROR_NONE;
}
