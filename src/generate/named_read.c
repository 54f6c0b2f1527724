#include "generate/named.h"

#include "generate/memory.h"
#include "generate/naming.h"

#include <string.h>

static const char *const kinds[NAMED_N_KINDS] = {
    [NAMED_ONE] = ":one",       [NAMED_OPTIONAL] = ":optional", [NAMED_MANY] = ":many",
    [NAMED_EACH] = ":each",     [NAMED_EXEC] = ":exec",         [NAMED_DEFERRED] = ":deferred",
    [NAMED_UNREAD] = ":unread", [NAMED_ALONE] = ":alone",
};

static const struct named_type types[] = {
    {"integer", "INTEGER", "INTEGER", "int64_t ", "opt_i64", "db_integer", "1", false},
    {"bool", "INTEGER", "BOOL", "bool ", "opt_bool", "db_integer", "1", false},
    {"real", "REAL", "DOUBLE", "double ", "opt_double", "db_float", "1", false},
    {"text", "TEXT", "TEXT", "const char *", "opt_str", "db_text", "1", true},
    {"json", "TEXT", "TEXT", "const char *", "opt_str", "db_text", "[\"1\"]", true},
    {"blob", "BLOB", "BYTES", "struct bytes ", NULL, "mapper_blob", "1", true},
};

/* The generated functions have arguments and variables with these names. */
#define OWN_NAMES " tx conn context schema arena take data error params stmt objects rv "

struct reader {
    struct generator *generator;
    struct diagnostics *diagnostics;
    struct arena *arena;
    struct named_file *file;
    const struct sql_token *next;
};

/* -- Declarations ---------------------------------------------------------- */

static bool declares(const struct sql_token *token, const char *key)
{
    return token->kind == SQL_COMMENT && strncmp(token->text, key, strlen(key)) == 0;
}

/* Returns the words of the next comment after its KEY, and moves on. A word with TEXT NULL ends them. */
static struct word *take_words(struct reader *r, const char *key)
{
    const struct sql_token *token = r->next++;
    const char *c = token->text + strlen(key);
    struct word *words = NULL;
    size_t n_words = 0;

    for (;;) {
        struct word *word = MEMORY_APPEND(r->arena, words, n_words);
        size_t size;

        c += strspn(c, " \t");
        size = strcspn(c, " \t");
        word->at = token->at;
        word->at.column += (unsigned)(c - token->text);
        if (size == 0) {
            return words;
        }
        word->text = memory_copy(r->arena, c, size);
        c += size;
    }
}

static void read_type(struct reader *r, const struct word *word, struct named_value *value)
{
    const size_t size = strcspn(word->text, "?,");
    const char *rest = word->text + size;

    value->is_optional = *rest == '?';
    rest += value->is_optional;
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        if (strlen(types[i].name) == size && strncmp(types[i].name, word->text, size) == 0 &&
            (types[i].optional != NULL || !value->is_optional) && rest[*rest == ','] == '\0') {
            value->type = &types[i];
            return;
        }
    }
    report(r->diagnostics, word->at, "unknown type `%s`", word->text);
    report_note(r->diagnostics, "the types are: integer, bool, real, text, json, blob; "
                                "all but blob may end in ? for NULL");
}

/* Reads the lines with KEY, which have `NAME TYPE, ...`. */
static void read_values(struct reader *r, const char *key, struct named_value **values,
                        size_t *n_values)
{
    while (declares(r->next, key)) {
        for (const struct word *word = take_words(r, key); word->text != NULL; word += 2) {
            struct named_value value = {.at = word->at, .name = word->text};

            if (!naming_is_snake(value.name) || word[1].text == NULL) {
                report(r->diagnostics, word->at, "malformed declaration at `%s`", word->text);
                report_note(r->diagnostics, "write `NAME TYPE, NAME TYPE`, with lowercase names");
                break;
            }
            for (size_t i = 0; i < *n_values; i++) {
                if (strcmp((*values)[i].name, value.name) == 0) {
                    report(r->diagnostics, word->at, "duplicate name `%s`", value.name);
                    report_note(r->diagnostics, "rename or remove one");
                }
            }
            read_type(r, &word[1], &value);
            *MEMORY_APPEND(r->arena, *values, *n_values) = value;
        }
    }
}

static void read_params(struct reader *r, struct named_query *query)
{
    read_values(r, "params:", &query->params, &query->n_params);
    for (size_t i = 0; i < query->n_params; i++) {
        const struct named_value *param = &query->params[i];

        if (strstr(OWN_NAMES, memory_printf(r->arena, " %s ", param->name)) != NULL ||
            strncmp(param->name, "ret_", strlen("ret_")) == 0) {
            report(r->diagnostics, param->at, "the function needs the name `%s` itself",
                   param->name);
            report_note(r->diagnostics, "rename the parameter");
        }
    }
}

static struct named_row *find_row(const struct named_file *file, const char *name)
{
    for (size_t i = 0; name != NULL && i < file->n_queries; i++) {
        struct named_row *row = file->queries[i].row;

        if (row != NULL && row->name != NULL && strcmp(row->name, name) == 0) {
            return row;
        }
    }
    return NULL;
}

/* NAME is the value of row=, or NULL. */
static void read_row(struct reader *r, struct named_query *query, const char *name)
{
    struct named_row *earlier = find_row(r->file, name);
    struct named_row *row = memory_calloc(r->arena, 1, sizeof *row);

    read_values(r, "columns:", &row->columns, &row->n_columns);
    row->name = name;
    if (!named_returns_rows(query)) {
        if (row->n_columns > 0 || name != NULL) {
            report(r->diagnostics, query->at, "`%s` returns no rows", kinds[query->kind]);
            report_note(r->diagnostics,
                        "remove `columns:` and `row=`, or choose `:one` or `:many`");
        }
        return;
    }
    if (earlier != NULL && row->n_columns > 0) {
        report(r->diagnostics, row->columns->at, "the row `%s` has its columns already", name);
        report_note(r->diagnostics, "remove `columns:` to share that row, or choose another name");
    } else if (earlier == NULL && row->n_columns == 0) {
        report(r->diagnostics, query->at, "`%s` declares no columns", query->name);
        report_note(r->diagnostics, "add a line `-- columns: NAME TYPE, ...` after the parameters");
    } else if (name == NULL && row->n_columns > 1) {
        report(r->diagnostics, query->at, "the rows of `%s` need a struct", query->name);
        report_note(r->diagnostics, "name it by `row=NAME`");
    }
    query->row = earlier != NULL ? earlier : row;
}

/* -- Options --------------------------------------------------------------- */

/* Returns the value of WORD if that is `KEY=VALUE`; else NULL. */
static const char *value_of(const struct word *word, const char *key)
{
    const size_t size = strlen(key);

    return strncmp(word->text, key, size) == 0 && word->text[size] == '=' &&
                   word->text[size + 1] != '\0'
               ? word->text + size + 1
               : NULL;
}

static bool read_version(const struct word *word, const char *key, unsigned *ret_version)
{
    const char *value = value_of(word, key);

    if (value == NULL || naming_number(value) == 0) {
        return false;
    }
    *ret_version = naming_number(value);
    return true;
}

/* False: WORD is no option of a variant. */
static bool read_variant_option(struct reader *r, const struct word *word,
                                struct named_variant *variant)
{
    const bool is_limited = value_of(word, "limit") != NULL;
    const char *tables = value_of(word, is_limited ? "limit" : "scan");

    for (const char *c = tables; c != NULL && *c != '\0'; c += *c == ',') {
        const size_t size = strcspn(c, ",");

        *MEMORY_APPEND(r->arena, variant->scans, variant->n_scans) =
            (struct exception){.at = word->at,
                               .is_allowed = true,
                               .table = memory_copy(r->arena, c, size),
                               .is_limited = is_limited};
        c += size;
    }
    if (strcmp(word->text, "sort=allowed") == 0) {
        variant->sort = (struct exception){.at = word->at, .is_allowed = true};
    } else if (value_of(word, "index") != NULL) {
        variant->index = (struct word){word->at, value_of(word, "index")};
    } else {
        return tables != NULL;
    }
    return true;
}

static bool read_query_option(const struct word *word, struct named_query *query, const char **row)
{
    if (value_of(word, "row") != NULL && naming_is_snake(value_of(word, "row"))) {
        *row = value_of(word, "row");
    } else if (value_of(word, "function") != NULL) {
        query->extension = value_of(word, "function");
    } else if (strcmp(word->text, "kinds=network") == 0) {
        query->has_kinds = true;
    } else {
        return read_version(word, "since", &query->since);
    }
    return true;
}

/* -- SQL ------------------------------------------------------------------- */

/* IS_IN_PART: TOKEN is in the part that is repeated for each kind. */
static void check_param(struct reader *r, struct named_query *query, const struct sql_token *token,
                        bool is_in_part)
{
    const bool is_table = is_in_part && strncmp(token->text, "$T", 2) == 0;
    struct named_value *param = named_find_param(query, token);

    if (param != NULL) {
        param->is_used = true;
    } else if (token->kind == SQL_PARAM) {
        report(r->diagnostics, token->at, "unknown parameter `%s`", token->text);
        report_note(r->diagnostics, "declare it in a line `-- params: NAME TYPE, ...`");
    } else if (token->kind != SQL_COMMENT && strchr("?@#$", token->text[0]) != NULL && !is_table) {
        report(r->diagnostics, token->at, "`%s` begins a parameter that has no type", token->text);
        report_note(r->diagnostics,
                    "write `:NAME`, and declare it in a line `-- params: NAME TYPE`");
    }
}

/* Takes the tokens up to the semicolon that ends the statement. */
static void read_sql(struct reader *r, struct named_query *query, struct named_variant *variant)
{
    static const char *const braces[] = {"{", ";", "}"};
    size_t expected = 0; /* The index of the next of BRACES. */

    for (; r->next->kind != SQL_END && !declares(r->next, "name:"); r->next++) {
        const struct sql_token *token = r->next;

        if (expected == 0 && sql_token_is(token, ";") && variant->n_tokens > 0) {
            r->next++;
            return;
        }
        if (query->has_kinds && sql_token_is(token, braces[expected])) {
            expected = (expected + 1) % 3;
        } else if (token->kind == SQL_MARK && strchr("{;}", token->text[0]) != NULL) {
            report(r->diagnostics, token->at, "unexpected `%s`", token->text);
            report_note(r->diagnostics,
                        "only a query with `kinds=network` has `{PART; SEPARATOR}`");
        }
        check_param(r, query, token, expected == 1);
        if (token->kind != SQL_COMMENT) {
            *MEMORY_APPEND(r->arena, variant->tokens, variant->n_tokens) = *token;
        }
    }
    report(r->diagnostics, variant->at, "`%s` has no complete statement", query->name);
    report_note(r->diagnostics, "write one below its declarations, with a semicolon at the end");
}

/* -- Queries --------------------------------------------------------------- */

static void check_name(struct reader *r, const struct named_query *query)
{
    if (!naming_is_snake(query->function)) {
        report(r->diagnostics, query->at, "`%s` is not the name of a query", query->name);
        report_note(r->diagnostics, "use lowercase letters, digits, _ and dots: `network.count`");
    }
    for (const struct named_file *file = r->generator->named_files; file <= r->file; file++) {
        for (size_t i = 0; i < file->n_queries; i++) {
            if (strcmp(file->queries[i].function, query->function) == 0) {
                report(r->diagnostics, query->at, "duplicate query `%s`: %s has the same",
                       query->name, file->source.path);
                report_note(r->diagnostics, "rename one; SQL for older schemas has `until=VERSION` "
                                            "instead of a kind, and follows its query");
            }
        }
    }
}

/* WORDS follow the name. */
static void read_query(struct reader *r, struct named_query *query, const struct word *words)
{
    struct named_variant *variant = MEMORY_APPEND(r->arena, query->variants, query->n_variants);
    const char *row = NULL;

    check_name(r, query);
    variant->at = query->at;
    while (query->kind < NAMED_N_KINDS && strcmp(words->text, kinds[query->kind]) != 0) {
        query->kind++;
    }
    if (query->kind == NAMED_N_KINDS) {
        report(r->diagnostics, words->at, "unknown kind `%s`", words->text);
        report_note(r->diagnostics, "the kinds are :one, :optional, :many and :each for rows; "
                                    ":exec, :deferred, :unread and :alone for writes");
        query->kind = NAMED_ONE;
    }
    for (words++; words->text != NULL; words++) {
        if (!read_variant_option(r, words, variant) && !read_query_option(words, query, &row)) {
            report(r->diagnostics, words->at, "unknown option `%s`", words->text);
            report_note(r->diagnostics,
                        "the options are: row=NAME, scan=TABLE,..., limit=TABLE,..., sort=allowed, "
                        "index=NAME, since=VERSION, kinds=network, function=NAME");
        }
    }
    read_params(r, query);
    read_row(r, query, row);
    read_sql(r, query, variant);
}

/* Reads the SQL of QUERY for the versions before UNTIL. WORDS follow that option. */
static void read_older(struct reader *r, struct named_query *query, unsigned until,
                       const struct word *words)
{
    const unsigned newer = query->variants[query->n_variants - 1].until;
    struct named_variant *variant = MEMORY_APPEND(r->arena, query->variants, query->n_variants);

    variant->at = words[-1].at;
    variant->until = until;
    if (until <= query->since || (newer != 0 && until >= newer)) {
        report(r->diagnostics, variant->at, "no version is left for this SQL");
        report_note(r->diagnostics,
                    "`until=` must be above `since=`, and fall from one to the next");
    }
    for (; words->text != NULL; words++) {
        if (!read_variant_option(r, words, variant)) {
            report(r->diagnostics, words->at, "unknown option `%s`", words->text);
            report_note(r->diagnostics, "SQL with `until=` has only: scan=, limit=, sort=, index=");
        }
    }
    read_sql(r, query, variant);
}

static void read_named(struct reader *r, const char *comment)
{
    struct named_file *file = r->file;
    struct named_query *last = file->n_queries > 0 ? &file->queries[file->n_queries - 1] : NULL;
    const struct word *words = take_words(r, "name:");
    struct named_query query = {
        .at = words->at, .name = words->text, .comment = comment, .since = 1};
    unsigned until;

    if (words[0].text == NULL || words[1].text == NULL) {
        report(r->diagnostics, words->at, "the name or the kind is missing");
        report_note(r->diagnostics, "write a line such as `-- name: network.count :one`");
        while (r->next->kind != SQL_END && !declares(r->next, "name:")) {
            r->next++;
        }
    } else if (last != NULL && strcmp(last->name, query.name) == 0 &&
               read_version(&words[1], "until", &until)) {
        read_older(r, last, until, &words[2]);
    } else {
        query.function =
            memory_printf(r->arena, "query_%s", naming_replace(r->arena, query.name, '.', "_"));
        read_query(r, &query, &words[1]);
        *MEMORY_APPEND(r->arena, file->queries, file->n_queries) = query;
    }
}

/* Takes the comments before the next declaration. Returns those lines that stand directly above it. */
static const char *take_comment(struct reader *r)
{
    struct buffer text = {0};

    for (; r->next->kind == SQL_COMMENT && !declares(r->next, "name:"); r->next++) {
        buffer_printf(&text, "%s%s", text.size > 0 ? " " : "", r->next->text);
        if (r->next[1].at.line != r->next->at.line + 1) {
            buffer_reset(&text);
        }
    }
    return memory_from_buffer(r->arena, &text);
}

static void check_params_used(struct reader *r, const struct named_query *query)
{
    for (size_t i = 0; i < query->n_params; i++) {
        if (!query->params[i].is_used) {
            report(r->diagnostics, query->params[i].at, "unused parameter `%s`",
                   query->params[i].name);
            report_note(r->diagnostics, "write `:%s` in the SQL, or remove it",
                        query->params[i].name);
        }
    }
}

void named_read(struct generator *generator, struct named_file *file)
{
    const size_t n_errors = generator->diagnostics.n_items;
    const char *base = file->source.base;
    struct reader r = {generator, &generator->diagnostics, &generator->arena, file,
                       sql_lexer_run(generator, &file->source)};

    file->target = memory_printf(r.arena, "%.*squeries", (int)(strlen(base) - strlen("sql")), base);
    for (const char *comment = take_comment(&r); r.next->kind != SQL_END;
         comment = take_comment(&r)) {
        if (r.next->kind == SQL_COMMENT) {
            read_named(&r, comment);
            continue;
        }
        report(r.diagnostics, r.next->at, "the statement has no name");
        report_note(r.diagnostics,
                    "begin each one with a line such as `-- name: network.count :one`");
        while (r.next->kind != SQL_END && !declares(r.next, "name:")) {
            r.next++;
        }
    }
    for (size_t i = 0; i < file->n_queries && r.diagnostics->n_items == n_errors; i++) {
        check_params_used(&r, &file->queries[i]);
    }
}
