#include "generate/added.h"

#include "generate/judge_schema.h"
#include "generate/kind.h"
#include "generate/memory.h"
#include "generate/sql.h"

#include <assert.h>
#include <sqlite3.h>
#include <string.h>

enum presence { LACKS_TABLE, LACKS_COLUMN, HAS_COLUMN };

static enum presence find_column(const struct judge *judge, const struct member *member)
{
    const char *table = member->join.table != NULL ? member->join.table : judge->entity->table;
    struct column column;

    if (!schema_has_table(judge, table)) {
        return LACKS_TABLE;
    }
    return schema_find_column(judge, table, member_column(member), &column) ? HAS_COLUMN
                                                                            : LACKS_COLUMN;
}

/* Rows from before the update get the schema's default, so it must be the one of the tag. */
static void check_default(const struct judge *judge, const struct member *member)
{
    struct generator *generator = judge->generator;
    sqlite3_stmt *stmt =
        schema_ask(judge, "SELECT name, coalesce(dflt_value, 'NULL') FROM pragma_table_info(?)",
                   judge->entity->table);

    while (sqlite3_step(stmt) == SQLITE_ROW) {
        if (sqlite3_stricmp(schema_text_of(stmt, 0), member_column(member)) == 0 &&
            strcmp(schema_text_of(stmt, 1), member->default_sql) != 0) {
            report(&generator->diagnostics, member->at,
                   "column `%s.%s` has the default %s, but the field has %s", judge->entity->table,
                   member_column(member), schema_text_of(stmt, 1), member->default_sql);
            report_note(&generator->diagnostics,
                        "change the field, or else write `%s` in the schema and in its update",
                        added_definition(&generator->arena, member));
        }
    }
    sqlite3_finalize(stmt);
}

/* Checks that version NUMBER has the column of MEMBER if and only if the tag says so. */
static void check_tag(const struct judge *judge, const struct schemas *schemas,
                      const struct member *member, unsigned number)
{
    struct diagnostics *diagnostics = &judge->generator->diagnostics;
    const enum presence presence = find_column(judge, member);

    if (member->schema > number && presence != LACKS_COLUMN) {
        report(diagnostics, member->schema_at, "schema %u %s", number,
               presence == HAS_COLUMN ? "has this column already" : "doesn't have the table");
        report_note(diagnostics, "`schema=` is the version that added the column to its table");
    } else if (member->schema <= number && presence == LACKS_COLUMN) {
        report(diagnostics, member->at, "schema %u has no column for `%s`", number, member->name);
        report_note(diagnostics, "tag a new column with `schema=%u`", schemas->current);
    }
}

/* Returns ENTITY without statements, as it is before version SINCE. */
static struct entity make_older(struct arena *arena, const struct entity *entity, unsigned since)
{
    struct entity older = *entity;

    older.queries = NULL;
    older.n_queries = 0;
    older.columns = (struct member **)memory_calloc(arena, entity->n_columns, sizeof(void *));
    for (size_t i = 0; i < entity->n_columns; i++) {
        older.columns[i] = entity->columns[i];
        if (entity->columns[i]->schema >= since) {
            older.columns[i] = memory_calloc(arena, 1, sizeof(struct member));
            *older.columns[i] = *entity->columns[i];
            older.columns[i]->is_missing = true;
            older.columns[i]->omit |= OMIT_CREATE | OMIT_UPDATE;
        }
    }
    return older;
}

/* Adds the statements for the versions before SINCE. JUDGE has the last of these, from PATH. */
static void add_older(const struct judge *judge, const char *path, const struct client_type *type,
                      struct entity *entity, unsigned since)
{
    struct generator *generator = judge->generator;
    struct entity older = make_older(&generator->arena, entity, since);

    sql_build(generator, &older);
    judge_queries(generator, judge->db, path, &older);
    if (entity->kind != NULL) {
        struct client_type older_type = *type;

        older_type.entity = &older;
        kind_build(generator, judge->db, &older_type);
    }
    assert(older.n_queries == entity->n_queries);
    for (size_t i = 0; i < entity->n_queries; i++) {
        query_add_older(&entity->queries[i], since, &older.queries[i]);
    }
}

static bool has_added_column(const struct entity *entity, unsigned number)
{
    for (size_t i = 0; i < entity->n_columns; i++) {
        if (entity->columns[i]->schema == number) {
            return true;
        }
    }
    return false;
}

static void judge_version(struct generator *generator, const struct schemas *schemas,
                          const struct client *client, struct entity *entity, unsigned number)
{
    const size_t n_errors = generator->diagnostics.n_items;
    const struct judge judge = {generator, judge_open(generator, schemas->paths[number]), entity};

    for (size_t i = 0; judge.db != NULL && i < entity->n_columns; i++) {
        const struct member *member = entity->columns[i];

        if (member->schema != 0 && number == schemas->current) {
            check_default(&judge, member);
        } else if (member->schema != 0 || number >= schemas->previous) {
            check_tag(&judge, schemas, member, number);
        }
    }
    if (generator->diagnostics.n_items == n_errors && has_added_column(entity, number + 1)) {
        add_older(&judge, schemas->paths[number], client_find_type(client, entity->name), entity,
                  number + 1);
    }
    judge_close(judge.db);
}

void added_judge(struct generator *generator, const struct schemas *schemas,
                 const struct client *client, struct entity *entity)
{
    const size_t n_errors = generator->diagnostics.n_items;
    bool has_added = false;

    for (size_t i = 0; i < entity->record->n_members; i++) {
        const struct member *member = &entity->record->members[i];

        has_added |= member->schema != 0;
        if (member->schema > schemas->current) {
            added_refuse_version(generator, member, schemas->current);
        }
    }
    for (unsigned n = schemas->current;
         entity->table != NULL && n > 0 && generator->diagnostics.n_items == n_errors; n--) {
        if (n == schemas->previous || has_added_column(entity, n + 1) ||
            has_added_column(entity, n) || (has_added && n == schemas->current)) {
            judge_version(generator, schemas, client, entity, n);
        }
    }
}
