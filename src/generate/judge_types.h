/* judge_types.h - checks the declared parameters and columns of a named query against its SQL. */
#ifndef LBSTATE_GENERATE_JUDGE_TYPES_H
#define LBSTATE_GENERATE_JUDGE_TYPES_H

#include "generate/named.h"

struct sqlite3;
struct sqlite3_stmt;

struct typed_statement {
    struct generator *generator;
    struct sqlite3 *db; /* A sample (judge.h). */
    const struct named_query *query;
    struct location at;
    const struct named_sql *sql;
    struct sqlite3_stmt *stmt; /* Prepared from SQL, with the sample's parameters. */
};

/* Checks each parameter that the SQL compares with a column, or writes to one as it is. */
void judge_param_types(const struct typed_statement *s);

/* Checks the number, the names and the types of the result's columns. Runs the statement. */
void judge_column_types(const struct typed_statement *s);

#endif
