/* sql_lexer.h - splits SQL into tokens as SQLite does. */
#ifndef LBSTATE_RULES_SQL_LEXER_H
#define LBSTATE_RULES_SQL_LEXER_H

#include <stdbool.h>
#include <stddef.h>

enum sql_token_type {
    SQL_END,    /* The end of the text. */
    SQL_WORD,   /* A keyword or a bare name. */
    SQL_QUOTED, /* "name", `name`, [name] or 'text': SQLite accepts each as a name. */
    SQL_SEMICOLON,
    SQL_LEFT,  /* ( */
    SQL_RIGHT, /* ) */
    SQL_COMMA,
    SQL_DOT,
    SQL_OTHER,        /* Numbers, parameters, operators. */
    SQL_UNTERMINATED, /* A quotation without an end. */
};

struct sql_token {
    enum sql_token_type type;
    const char *text; /* Borrowed from the SQL, with the quotes. */
    size_t size;
};

/* Returns the next token after white space and comments, and moves *P behind the token. */
struct sql_token sql_next_token(const char **p);

/* Whether the token is the unquoted word WORD, in any case. */
bool sql_token_is(const struct sql_token *token, const char *word);

/* Returns whether the token, quoted or not, is the name NAME, in any case. Doubled quotes in the
 * token aren't decoded, because no name that is compared has a quote. */
bool sql_token_is_name(const struct sql_token *token, const char *name);

/* As sql_token_is_name(), for the name of another token. */
bool sql_token_is_same_name(const struct sql_token *a, const struct sql_token *b);

/* As sql_token_is_name(), for names that begin with PREFIX. */
bool sql_token_has_prefix(const struct sql_token *token, const char *prefix);

#endif
