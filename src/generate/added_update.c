#include "generate/added.h"

#include "generate/judge_schema.h"
#include "generate/memory.h"
#include "generate/output.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

struct update {
    struct judge judge;
    unsigned version;
    const char *schema;       /* The text of the schema's file, with the columns so far. */
    struct buffer statements; /* The same for the update's file. */
    const char *added;        /* The statements of this run. */
    bool is_needed;           /* A field has this version. */
};

/* Returns the statement that created the entity's table. SQLite keeps it as it was written, from the
 * table's name on. */
static const char *table_text(const struct judge *judge)
{
    sqlite3_stmt *stmt = schema_ask(
        judge, "SELECT substr(sql, length('CREATE TABLE ') + 1) FROM sqlite_schema WHERE name = ?",
        judge->entity->table);
    const char *text = sqlite3_step(stmt) == SQLITE_ROW ? schema_text_of(stmt, 0) : "";

    text = memory_copy(&judge->generator->arena, text, strlen(text));
    sqlite3_finalize(stmt);
    return text;
}

/* Returns the offset in BEFORE at which SQLite has inserted a column, which gave AFTER. If that is
 * the closing parenthesis on its own line, returns the end of the line before. */
static size_t find_insertion(const char *before, const char *after)
{
    const char *line;
    size_t offset = 0;

    while (before[offset] != '\0' && before[offset] == after[offset]) {
        offset++;
    }
    /* The inserted text begins with a comma, as the table's first constraint does. */
    while (offset > 0 && after[offset] != ',') {
        offset--;
    }
    if (offset == 0 || before[offset - 1] != '\n') {
        return offset;
    }
    line = memrchr(before, '\n', offset - 1);
    line = line != NULL ? line : before;
    return memmem(line, (size_t)(before + offset - line), "--", 2) != NULL ? offset : offset - 1;
}

/* An interrupted run may have written SQL already, and a last line may be a comment. */
static void add_statement(struct buffer *statements, const char *sql)
{
    if (statements->size > 0 && statements->data[statements->size - 1] != '\n') {
        buffer_append_char(statements, '\n');
    }
    if (statements->size == 0 ||
        memmem(statements->data, statements->size, sql, strlen(sql)) == NULL) {
        buffer_append_string(statements, sql);
    }
}

static void add_column(struct update *update, const struct member *member)
{
    struct generator *generator = update->judge.generator;
    struct arena *arena = &generator->arena;
    const char *table = update->judge.entity->table;
    const char *definition = added_definition(arena, member);
    const char *sql = memory_printf(arena, "ALTER TABLE %s ADD COLUMN %s;\n", table, definition);
    const char *before = table_text(&update->judge);
    const char *place = strstr(update->schema, before);

    while (place != NULL && place > update->schema && !isspace((unsigned char)place[-1]) &&
           *place != '\0') {
        place = strstr(place + 1, before); /* That was the end of another table's name. */
    }
    if (place == NULL || sqlite3_exec(update->judge.db, sql, NULL, NULL, NULL) != SQLITE_OK) {
        report(&generator->diagnostics, member->at, "`%s` can't be added to `%s`: %s", member->name,
               table,
               place == NULL ? "the schema changes that table after its CREATE TABLE"
                             : sqlite3_errmsg(update->judge.db));
        report_note(&generator->diagnostics, "write the column into the schema and its update");
        return;
    }
    place += find_insertion(before, table_text(&update->judge));
    update->schema = memory_printf(arena, "%.*s,\n    %s%s", (int)(place - update->schema),
                                   update->schema, definition, place);
    add_statement(&update->statements, sql);
    update->added = memory_printf(arena, "%s%s", update->added, sql);
    /* The next column of this table must find the text that the file will have. */
    judge_close(update->judge.db);
    update->judge.db = judge_open_text(generator, member->at, update->schema);
}

static void add_columns(struct update *update, const struct entity *entity)
{
    update->judge.entity = entity;
    for (size_t i = 0; update->judge.db != NULL && i < entity->record->n_members; i++) {
        const struct member *member = &entity->record->members[i];
        struct column column;

        if (member->schema > update->version) {
            added_refuse_version(update->judge.generator, member, update->version);
        }
        update->is_needed |= member->schema == update->version;
        if (member->schema == 0 || member->schema > update->version || entity->table == NULL ||
            schema_find_column(&update->judge, entity->table, member_column(member), &column)) {
            continue;
        }
        if (member->schema == update->version) {
            add_column(update, member);
        } else {
            report(&update->judge.generator->diagnostics, member->schema_at,
                   "version %u is released, and can't get a column", member->schema);
            report_note(&update->judge.generator->diagnostics, "write `schema=%u`",
                        update->version);
        }
    }
}

static bool write_files(struct update *update, const char *schema_path, const char *update_path)
{
    struct buffer schema = {0};
    bool good;

    if (update->statements.size == 0) {
        buffer_append_string(&update->statements,
                             "-- The version tells that all members know its fields.\n");
    }
    buffer_append_string(&schema, update->schema);
    if (buffer_failed(&schema) || buffer_failed(&update->statements)) {
        memory_exhausted();
    }
    good = output_write(update_path, &update->statements) && output_write(schema_path, &schema);
    buffer_close(&schema);
    return good;
}

bool added_write_update(struct generator *generator, const struct schemas *schemas,
                        const char *folder)
{
    const char *schema_path = schemas->paths[schemas->current];
    const char *path =
        memory_printf(&generator->arena, "%s/update-%u.sql", folder, schemas->current);
    struct update update = {.judge.generator = generator, .version = schemas->current, .added = ""};
    bool good;

    if (!output_read(path, &update.statements) && errno != ENOENT) {
        report(&generator->diagnostics, (struct location){.file = path, .file_index = UINT_MAX},
               "%s", strerror(errno));
    }
    update.schema = judge_read_schema(generator, schema_path);
    update.judge.db = update.schema == NULL ? NULL : judge_open(generator, schema_path);
    for (size_t i = 0; i < generator->n_sources; i++) {
        for (size_t j = 0; j < generator->sources[i].n_entities; j++) {
            add_columns(&update, &generator->sources[i].entities[j]);
        }
    }
    good = generator->diagnostics.n_items == 0 &&
           (!update.is_needed || write_files(&update, schema_path, path));
    if (good && update.added[0] != '\0') {
        printf("Changed %s, and added to %s:\n%s", schema_path, path, update.added);
    } else if (good) {
        printf("No field with `schema=%u` lacks its column\n", update.version);
    }
    judge_close(update.judge.db);
    buffer_close(&update.statements);
    return good;
}
