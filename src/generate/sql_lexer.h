/* sql_lexer.h - splits a file of named queries into tokens. */
#ifndef LBSTATE_GENERATE_SQL_LEXER_H
#define LBSTATE_GENERATE_SQL_LEXER_H

#include "generate/model.h"

enum sql_token_kind {
    SQL_WORD,    /* A keyword, a name or a number. */
    SQL_QUOTED,  /* A string or a quoted name, with its quotes. */
    SQL_PARAM,   /* `:name`, with the colon. */
    SQL_MARK,    /* An operator or punctuation. */
    SQL_COMMENT, /* TEXT is the part after the two dashes, without blanks at its ends. */
    SQL_END,     /* The last token. */
};

struct sql_token {
    enum sql_token_kind kind;
    struct location at;
    const char *text;
    const char *gap; /* What separates it from the token before: "", " " or "\n". */
};

/* Returns the tokens of source->text, and reports text that isn't SQL. Skips block comments. */
struct sql_token *sql_lexer_run(struct generator *generator, const struct source *source);

/* True: TOKEN is the mark or word TEXT, in any case. */
bool sql_token_is(const struct sql_token *token, const char *text);

#endif
