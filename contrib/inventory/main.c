/* inventory - keeps parts in a file of SQLite, with functions that generate-database has written. */
#include "part.mapper.h"
#include "part.queries.h"
#include "sqlite/runtime.h"

#include <errno.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The Makefile makes it from schema.sql. */
extern const char schema_sql[];

static const char usage[] = "Usage: inventory FILE put NAME SHELF STOCK\n"
                            "       inventory FILE get NAME\n"
                            "       inventory FILE scarce MINIMUM";

static int parse_count(const char *text, int64_t *ret_count, struct error *error)
{
    char *end;

    errno = 0;
    *ret_count = strtoll(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || *ret_count < 0) {
        return error_set(error, ERROR_INVALID, "Expected a count, found \"%s\"", text);
    }
    return ERROR_NONE;
}

static int put(struct db_tx *tx, char *const *words, struct error *error)
{
    struct part part = {.name = words[0], .shelf = words[1]};
    int rv = parse_count(words[2], &part.stock, error);

    return rv != ERROR_NONE ? rv : part_create_or_replace(tx, &part, error);
}

static int get(struct db_tx *tx, const char *name, struct arena *arena, struct error *error)
{
    struct part part;
    int rv = part_get_one(tx, name, arena, &part, error);

    if (rv == ERROR_NONE) {
        printf("%s: %" PRId64 " on shelf %s\n", part.name, part.stock, part.shelf);
    }
    return rv;
}

static int scarce(struct db_tx *tx, const char *word, struct arena *arena, struct error *error)
{
    struct scarce_part_list list = {0};
    int64_t minimum;
    int rv = parse_count(word, &minimum, error);

    if (rv == ERROR_NONE) {
        rv = query_part_scarce(tx, minimum, arena, &list, error);
    }
    for (size_t i = 0; i < list.n_objects; i++) {
        printf("%s: %" PRId64 "\n", list.objects[i].name, list.objects[i].stock);
    }
    return rv;
}

static int run(struct db_tx *tx, int n_words, char *const *words, struct error *error)
{
    struct arena arena = {0}; /* It holds the results. */
    int rv;

    if (n_words == 4 && strcmp(words[0], "put") == 0) {
        rv = put(tx, &words[1], error);
    } else if (n_words == 2 && strcmp(words[0], "get") == 0) {
        rv = get(tx, words[1], &arena, error);
    } else if (n_words == 2 && strcmp(words[0], "scarce") == 0) {
        rv = scarce(tx, words[1], &arena, error);
    } else {
        rv = error_set(error, ERROR_INVALID, "%s", usage);
    }
    arena_close(&arena);
    return rv;
}

int main(int argc, char **argv)
{
    struct error error = ERROR_INIT;
    struct db_tx *tx = NULL;
    sqlite3 *db = NULL;
    int rv;

    if (argc < 3) {
        rv = error_set(&error, ERROR_INVALID, "%s", usage);
    } else if (sqlite3_open(argv[1], &db) != SQLITE_OK ||
               sqlite3_exec(db, schema_sql, NULL, NULL, NULL) != SQLITE_OK) {
        rv = error_set(&error, ERROR_IO, "%s: %s", argv[1], sqlite3_errmsg(db));
    } else {
        rv = db_sqlite_open(db, DB_SCHEMA_NEWEST, &tx, &error);
    }
    if (rv == ERROR_NONE) {
        rv = run(tx, argc - 2, &argv[2], &error);
    }
    if (rv != ERROR_NONE) {
        fprintf(stderr, "%s\n", error.message);
    }
    db_sqlite_close(tx);
    sqlite3_close(db);
    return rv == ERROR_NONE ? EXIT_SUCCESS : EXIT_FAILURE;
}
