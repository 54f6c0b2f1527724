/* judge.h - checks entities and their statements against the schema, in an SQLite database in
 * memory. All errors are reported as diagnostics. */
#ifndef LBSTATE_GENERATE_JUDGE_H
#define LBSTATE_GENERATE_JUDGE_H

#include "generate/model.h"

struct sqlite3;
struct sqlite3_stmt;

/* The files of the schema's versions. */
struct schemas {
    const char **paths; /* By version, from 1 to CURRENT. */
    unsigned current;   /* The one after the last released version. */
    unsigned previous;  /* The released version that is still served; 0: none. */
};

/* CURRENT is a file. RELEASED is the folder with schema-1.sql and so on; it may be NULL. */
struct schemas judge_list_schemas(struct arena *arena, const char *current, const char *released,
                                  unsigned previous);

/* Returns the text of the file PATH. NULL, here and for the next two: the error was reported. */
const char *judge_read_schema(struct generator *generator, const char *path);

/* Open an in-memory database with the schema in SQL, whose errors are reported AT, or in a file. */
struct sqlite3 *judge_open_text(struct generator *generator, struct location at, const char *sql);
struct sqlite3 *judge_open(struct generator *generator, const char *path);
void judge_close(struct sqlite3 *db);

/* Checks the columns and keys of ENTITY against the schema (judge_table.c). */
void judge_table(struct generator *generator, struct sqlite3 *db, const struct entity *entity);

/* Prepares a statement and checks its result, side effects and plan (judge_query.c). Fills
 * query->n_columns and query->plan. ENTITY is NULL for a named query. */
void judge_query(struct generator *generator, struct sqlite3 *db, const struct entity *entity,
                 struct query *query);

/* Rows per table in the two runs that measure the cost of a statement. */
#define JUDGE_ROWS_FEW  32
#define JUDGE_ROWS_MANY (8 * JUDGE_ROWS_FEW)

/* As judge_open(), with N_ROWS in each table. In row K each column has the value K. The table of
 * ENTITY, which may be NULL, lacks row 0 (judge_cost.c, as the next three). */
struct sqlite3 *judge_open_sample(struct generator *generator, const char *path,
                                  const struct entity *entity, unsigned n_rows);

/* Runs STMT on its sample, undoes that, finalizes it, and returns its steps. A statement that fails
 * on a constraint counts up to that point. */
int judge_count_steps(struct sqlite3_stmt *stmt);

/* Checks that the steps of QUERY don't grow, and sets query->grows. */
void judge_steps(struct generator *generator, struct query *query);

/* Counts the steps of each statement with few and with many rows, in new databases
 * with the schema in the file SCHEMA. All statements must have passed judge_query(). */
void judge_cost(struct generator *generator, const char *schema, struct entity *entity);

/* judge_query() for all statements of ENTITY, and judge_cost() if they pass. DB has SCHEMA. */
void judge_queries(struct generator *generator, struct sqlite3 *db, const char *schema,
                   struct entity *entity);

/* Reports exceptions that no statement needed. Must be called after the other checks. */
void judge_exceptions(struct generator *generator, const struct entity *entity);

/* The same for one exception of the statement NAME. WORD is its option, such as "scan". */
void judge_exception(struct generator *generator, const char *name,
                     const struct exception *exception, const char *word);

#endif
