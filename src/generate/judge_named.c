#include "generate/named.h"

#include "generate/judge.h"
#include "generate/judge_schema.h"
#include "generate/judge_types.h"
#include "generate/memory.h"

#include <sqlite3.h>
#include <string.h>

/* One version of the schema. Its samples are made when a query needs them. */
struct version {
    const char *path;
    bool is_opened;
    struct sqlite3 *few;
    struct sqlite3 *many;
};

struct named_judge {
    struct generator *generator;
    const struct client *client;
    struct version *versions; /* By number, from 1. The last one is the current schema. */
    unsigned current;
    unsigned previous;
};

/* Returns NULL if the schema has an error, which is reported once. */
static struct version *open_version(const struct named_judge *judge, unsigned number)
{
    struct version *version = &judge->versions[number];

    if (!version->is_opened) {
        version->is_opened = true;
        version->few = judge_open_sample(judge->generator, version->path, NULL, JUDGE_ROWS_FEW);
        version->many = version->few == NULL ? NULL
                                             : judge_open_sample(judge->generator, version->path,
                                                                 NULL, JUDGE_ROWS_MANY);
    }
    return version->many != NULL ? version : NULL;
}

static void return_zero(sqlite3_context *context, int n_values, sqlite3_value **values)
{
    (void)n_values;
    (void)values;
    sqlite3_result_int(context, 0);
}

/* Adds or removes a stand-in for the function that the program adds for QUERY. */
static void set_extension(const struct version *version, const struct named_query *query, bool adds)
{
    struct sqlite3 *const dbs[] = {version->few, version->many};

    for (size_t i = 0; query->extension != NULL && i < 2; i++) {
        sqlite3_create_function(dbs[i], query->extension, -1, SQLITE_UTF8, NULL,
                                adds ? return_zero : NULL, NULL, NULL);
    }
}

/* Returns SQLite's result code. The caller finalizes *RET_STMT. */
static int prepare(struct sqlite3 *db, const struct named_query *query, const struct named_sql *sql,
                   sqlite3_stmt **ret_stmt)
{
    int rv = sqlite3_prepare_v2(db, sql->text, -1, ret_stmt, NULL);

    for (unsigned i = 0; rv == SQLITE_OK && i < sql->n_params; i++) {
        const struct named_type *type = query->params[i].type;

        rv = type->needs_arena
                 ? sqlite3_bind_text(*ret_stmt, (int)i + 1, type->sample, -1, SQLITE_STATIC)
                 : sqlite3_bind_int(*ret_stmt, (int)i + 1, 1);
    }
    return rv;
}

static void report_refusal(const struct named_judge *judge, const struct typed_statement *s,
                           unsigned number)
{
    struct diagnostics *diagnostics = &judge->generator->diagnostics;
    const int offset = sqlite3_error_offset(s->db);
    struct location at = s->at;

    for (size_t i = 0; offset >= 0 && i < s->sql->n_tokens && s->sql->offsets[i] <= (size_t)offset;
         i++) {
        at = s->sql->tokens[i].at;
    }
    if (number == judge->current) {
        report(diagnostics, at, "`%s`: %s", s->query->name, sqlite3_errmsg(s->db));
        report_note(diagnostics, "correct the SQL, or add what it needs to the schema");
    } else {
        report(diagnostics, at, "`%s` with schema %u: %s", s->query->name, number,
               sqlite3_errmsg(s->db));
        report_note(diagnostics,
                    "add SQL with `until=%u`, or `since=%u` if it never runs on that version",
                    number + 1, number + 1);
    }
}

/* Checks what only named queries can get wrong. */
static void check_declarations(const struct named_judge *judge, struct typed_statement *s,
                               unsigned number)
{
    struct diagnostics *diagnostics = &judge->generator->diagnostics;
    const bool reads = named_returns_rows(s->query);

    if (prepare(s->db, s->query, s->sql, &s->stmt) != SQLITE_OK) {
        report_refusal(judge, s, number);
    } else if ((sqlite3_stmt_readonly(s->stmt) != 0) != reads) {
        report(diagnostics, s->at, "`%s` %s", s->query->name, reads ? "writes" : "doesn't write");
        report_note(diagnostics, "choose a kind such as %s",
                    reads ? "`:exec`, which returns the new id; RETURNING isn't supported"
                          : "`:many`");
    } else {
        judge_param_types(s);
        judge_column_types(s);
    }
    sqlite3_finalize(s->stmt);
}

static int count_steps(struct sqlite3 *db, const struct named_query *query,
                       const struct named_sql *sql)
{
    sqlite3_stmt *stmt;

    if (prepare(db, query, sql, &stmt) != SQLITE_OK) {
        memory_exhausted();
    }
    return judge_count_steps(stmt);
}

static void check_index(struct generator *generator, const struct named_variant *variant,
                        const struct query *judged)
{
    const char *name = variant->index.text;

    if (name != NULL &&
        strstr(judged->plan, memory_printf(&generator->arena, " INDEX %s (", name)) == NULL) {
        report(&generator->diagnostics, variant->index.at, "`%s` doesn't search the index `%s`",
               judged->name, name);
        report_note(
            &generator->diagnostics,
            "SQLite's plan is: %s; add that index, or spell its condition as the schema does",
            judged->plan);
    }
}

/* Checks SQL, which is made from VARIANT, on the version NUMBER of the schema. */
static struct query judge_sql(const struct named_judge *judge, const struct named_query *query,
                              struct named_variant *variant, const struct named_sql *sql,
                              unsigned number)
{
    struct generator *generator = judge->generator;
    const size_t n_errors = generator->diagnostics.n_items;
    const struct version *version = open_version(judge, number);
    struct typed_statement typed = {generator, NULL, query, variant->at, sql, NULL};
    struct query judged = {.at = variant->at,
                           .name = query->name,
                           .sql = sql->text,
                           .n_params = sql->n_params,
                           .is_write = !named_returns_rows(query),
                           .is_named = true,
                           .scans = variant->scans,
                           .n_scans = variant->n_scans,
                           .sort = &variant->sort};

    if (version == NULL) {
        return judged;
    }
    set_extension(version, query, true);
    typed.db = version->few;
    check_declarations(judge, &typed, number);
    if (generator->diagnostics.n_items == n_errors) {
        judge_query(generator, version->few, NULL, &judged);
    }
    if (generator->diagnostics.n_items == n_errors) {
        check_index(generator, variant, &judged);
        judged.steps_few = count_steps(version->few, query, sql);
        judged.steps_many = count_steps(version->many, query, sql);
        judge_steps(generator, &judged);
    }
    set_extension(version, query, false);
    return judged;
}

/* Makes the SQL of VARIANT with the kinds whose tables the version NUMBER has. */
static struct named_sql make_sql(const struct named_judge *judge, const struct named_query *query,
                                 const struct named_variant *variant, unsigned number)
{
    const struct version *version = query->has_kinds ? open_version(judge, number) : NULL;
    struct arena *arena = &judge->generator->arena;
    const struct client_type **kinds =
        (const struct client_type **)memory_calloc(arena, judge->client->n_kinds, sizeof(void *));
    size_t n_kinds = 0;

    for (size_t i = 0; version != NULL && i < judge->client->n_kinds; i++) {
        const struct client_type *kind = judge->client->kinds[i];

        if (kind->n_parents == 2 && !kind->is_only_watched && kind->entity->table != NULL &&
            schema_has_table(&(struct judge){.db = version->few}, kind->entity->table)) {
            kinds[n_kinds++] = kind;
        }
    }
    if (version != NULL && n_kinds == 0) {
        report(&judge->generator->diagnostics, variant->at, "`%s` finds no kind in networks",
               query->name);
        report_note(&judge->generator->diagnostics,
                    "pass the headers of the kinds, too, or add `since=` if old schemas lack them");
    }
    return named_make_sql(arena, query, variant, kinds, n_kinds);
}

/* Adds the statements of VARIANT, which is for the versions from FIRST on. Each is checked with the
 * newest version on which it runs, and with the previous one. */
static void judge_variant(const struct named_judge *judge, struct named_query *query,
                          struct named_variant *variant, unsigned first)
{
    struct generator *generator = judge->generator;
    const size_t n_errors = generator->diagnostics.n_items;
    const unsigned last = variant->until == 0 ? judge->current : variant->until - 1;
    const char *newer = "";

    if (query->kind == NAMED_ALONE && (variant->until != 0 || query->has_kinds)) {
        report(&generator->diagnostics, variant->at, "`%s` can't depend on the schema's version",
               query->name);
        report_note(&generator->diagnostics, "only a transaction knows that version: use `:exec`");
    }
    if (variant->until > judge->current || first > judge->current) {
        report(&generator->diagnostics, variant->at, "the schema has no such version");
        report_note(&generator->diagnostics, "`since=` and `until=` can be at most %u",
                    judge->current);
    }
    for (unsigned n = last; n >= first && generator->diagnostics.n_items == n_errors; n--) {
        const struct named_sql sql = make_sql(judge, query, variant, n);

        if (generator->diagnostics.n_items > n_errors) {
            return;
        }
        if (strcmp(sql.text, newer) != 0) {
            struct query *judged = memory_calloc(&generator->arena, 1, sizeof *judged);

            *judged = judge_sql(judge, query, variant, &sql, n);
            if (query->statement == NULL) {
                query->statement = judged;
            } else {
                query_add_older(query->statement, n + 1, judged);
            }
        } else if (n == judge->previous) {
            judge_sql(judge, query, variant, &sql, n);
        }
        newer = sql.text;
    }
    /* An unneeded sort=allowed is no error: newer versions of SQLite sort less. */
    if (generator->diagnostics.n_items == n_errors) {
        for (size_t i = 0; i < variant->n_scans; i++) {
            judge_exception(generator, query->name, &variant->scans[i],
                            variant->scans[i].is_limited ? "limit" : "scan");
        }
    }
}

void named_judge_all(struct generator *generator, const struct schemas *schemas,
                     const struct client *client)
{
    struct named_judge judge = {
        .generator = generator,
        .client = client,
        .versions = memory_calloc(&generator->arena, schemas->current + 1, sizeof *judge.versions),
        .current = schemas->current,
        .previous = schemas->previous};

    for (unsigned n = 1; n <= judge.current; n++) {
        judge.versions[n].path = schemas->paths[n];
    }
    for (size_t i = 0; i < generator->n_named_files; i++) {
        for (size_t j = 0; j < generator->named_files[i].n_queries; j++) {
            struct named_query *query = &generator->named_files[i].queries[j];

            for (size_t k = 0; k < query->n_variants; k++) {
                judge_variant(&judge, query, &query->variants[k],
                              k + 1 < query->n_variants ? query->variants[k + 1].until
                                                        : query->since);
            }
        }
    }
    for (unsigned n = 1; n <= judge.current; n++) {
        judge_close(judge.versions[n].few);
        judge_close(judge.versions[n].many);
    }
}
