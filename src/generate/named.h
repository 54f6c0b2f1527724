/* named.h - named queries: plain SQL in files *.sql, of which each becomes a typed function.
 * doc/development/named-queries.md has the syntax. All data is in the generator's arena. */
#ifndef LBSTATE_GENERATE_NAMED_H
#define LBSTATE_GENERATE_NAMED_H

#include "base/buffer.h"
#include "generate/client.h"
#include "generate/judge.h"
#include "generate/sql_lexer.h"

/* The word after a query's name. Those before NAMED_EXEC return rows. */
enum named_kind {
    NAMED_ONE,
    NAMED_OPTIONAL,
    NAMED_MANY,
    NAMED_EACH,
    NAMED_EXEC,
    NAMED_DEFERRED,
    NAMED_UNREAD,
    NAMED_ALONE,
    NAMED_N_KINDS
};

struct named_type {
    const char *name;        /* In a declaration: "integer". */
    const char *column_type; /* In the schema: "INTEGER". */
    const char *field_kind;  /* In mapper/field.h. */
    const char *c_type;      /* With its blank or star at the end. */
    const char *optional;    /* The struct for a value that may be NULL; NULL: there is none. */
    const char *make;        /* The function of db/value.h for a parameter. */
    const char *sample;      /* A parameter that finds row 1 of a sample (judge.h). */
    bool needs_arena;
};

/* A parameter or a column. */
struct named_value {
    struct location at;
    const char *name;
    const struct named_type *type;
    bool is_optional;
    bool is_used; /* A parameter that the SQL has. */
};

struct named_row {
    const char *name; /* Of its struct. NULL: the row is one plain value. */
    struct named_value *columns;
    size_t n_columns;
};

/* The SQL of a query for a range of the schema's versions. */
struct named_variant {
    struct location at;
    unsigned until; /* The first version for which it isn't; 0: none. */
    struct sql_token *tokens;
    size_t n_tokens;
    struct exception *scans; /* One for each table of scan= and limit=. */
    size_t n_scans;
    struct exception sort;
    struct word index; /* index=. */
};

struct named_query {
    struct location at;
    const char *name;     /* Also the label in the metrics: "network.page". */
    const char *function; /* "query_network_page". */
    const char *comment;  /* May be "". */
    enum named_kind kind;
    struct named_value *params;
    size_t n_params;
    struct named_row *row;          /* NULL for a write. Queries of one file may share it. */
    unsigned since;                 /* The first version of the schema on which it runs. */
    bool has_kinds;                 /* kinds=network. */
    const char *extension;          /* function=: an SQL function that the program adds; or NULL. */
    struct named_variant *variants; /* The newest first. */
    size_t n_variants;
    struct query *statement; /* With its older forms. Made by named_judge_all(). */
};

struct named_file {
    struct source source; /* Only its path, base, index and text are set. */
    const char *target;   /* "network.queries" for network.sql. */
    struct named_query *queries;
    size_t n_queries;
};

static inline bool named_returns_rows(const struct named_query *query)
{
    return query->kind < NAMED_EXEC;
}

/* Parses file->source, and reports its errors (named_read.c). The earlier files of GENERATOR must
 * have been read. */
void named_read(struct generator *generator, struct named_file *file);

/* SQL for SQLite: its parameters have numbers, and its parts in braces are repeated. */
struct named_sql {
    const char *text;
    struct sql_token *tokens;
    size_t n_tokens;
    size_t *offsets; /* Of each token in TEXT. */
    unsigned n_params;
};

/* Returns the parameter that TOKEN names, or NULL (named_sql.c, as the next). */
struct named_value *named_find_param(const struct named_query *query,
                                     const struct sql_token *token);

/* VARIANT must have no errors. KINDS are those for its parts in braces. */
struct named_sql named_make_sql(struct arena *arena, const struct named_query *query,
                                const struct named_variant *variant,
                                const struct client_type *const *kinds, size_t n_kinds);

/* Makes and checks the statements of all files, which must have no errors (judge_named.c). */
void named_judge_all(struct generator *generator, const struct schemas *schemas,
                     const struct client *client);

/* Write TARGET.h and TARGET.c (emit_named.c). PREFIX is the text before the names in #include. */
void emit_named_header(struct arena *arena, const struct named_file *file, const char *prefix,
                       struct buffer *out);
void emit_named_source(struct arena *arena, const struct named_file *file, const char *prefix,
                       struct buffer *out);

#endif
