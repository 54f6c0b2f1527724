#include "generate/judge.h"

#include "generate/memory.h"
#include "generate/output.h"

#include <errno.h>
#include <limits.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct schemas judge_list_schemas(struct arena *arena, const char *current, const char *released,
                                  unsigned previous)
{
    struct schemas schemas = {.previous = previous};
    size_t n = 0;

    *MEMORY_APPEND(arena, schemas.paths, n) = "";
    while (released != NULL) {
        const char *path = memory_printf(arena, "%s/schema-%zu.sql", released, n);

        if (access(path, F_OK) != 0 && n > previous) {
            break;
        }
        *MEMORY_APPEND(arena, schemas.paths, n) = path;
    }
    schemas.current = (unsigned)n;
    *MEMORY_APPEND(arena, schemas.paths, n) = current;
    return schemas;
}

static struct location whole_file(const char *path)
{
    return (struct location){.file = path, .file_index = UINT_MAX};
}

const char *judge_read_schema(struct generator *generator, const char *path)
{
    struct buffer text = {0};

    if (!output_read(path, &text)) {
        report(&generator->diagnostics, whole_file(path), "%s", strerror(errno));
        buffer_close(&text);
        return NULL;
    }
    return memory_from_buffer(&generator->arena, &text);
}

struct sqlite3 *judge_open_text(struct generator *generator, struct location at, const char *sql)
{
    struct sqlite3 *db = NULL;

    if (sqlite3_open(":memory:", &db) == SQLITE_NOMEM) {
        memory_exhausted();
    }
    if (sqlite3_exec(db, "PRAGMA foreign_keys = ON", NULL, NULL, NULL) != SQLITE_OK ||
        sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK) {
        report(&generator->diagnostics, at, "%s", sqlite3_errmsg(db));
        judge_close(db);
        return NULL;
    }
    /* Else a misspelled column in double quotes would be a string. */
    sqlite3_db_config(db, SQLITE_DBCONFIG_DQS_DML, 0, NULL);
    return db;
}

struct sqlite3 *judge_open(struct generator *generator, const char *path)
{
    const char *sql = judge_read_schema(generator, path);

    return sql == NULL ? NULL : judge_open_text(generator, whole_file(path), sql);
}

void judge_close(struct sqlite3 *db)
{
    sqlite3_close(db);
}

void judge_queries(struct generator *generator, struct sqlite3 *db, const char *schema,
                   struct entity *entity)
{
    const size_t n_errors = generator->diagnostics.n_items;

    for (size_t i = 0; i < entity->n_queries; i++) {
        judge_query(generator, db, entity, &entity->queries[i]);
    }
    if (generator->diagnostics.n_items == n_errors) {
        judge_cost(generator, schema, entity);
    }
}
