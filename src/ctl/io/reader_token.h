/* reader_token.h - the parsers of JSON and YAML, which give the reader the same tokens.
 *
 * A mapping is TOKEN_MAPPING, its keys and values in turn, and TOKEN_END. Documents follow each
 * other without a token between them. The functions return the errors that reader.h lists. */
#ifndef LBSTATE_CTL_READER_TOKEN_H
#define LBSTATE_CTL_READER_TOKEN_H

#include "ctl/io/reader.h"
#include "ctl/io/reader_anchors.h"
#include "ctl/io/reader_source.h"

#include <yaml.h>

enum token_type {
    TOKEN_END, /* Of a list, a mapping or the file. */
    TOKEN_LIST,
    TOKEN_MAPPING,
    TOKEN_QUOTED, /* Text in quotes, or a block of YAML. */
    TOKEN_PLAIN,  /* Text of YAML without quotes. */
    TOKEN_NULL,
    TOKEN_BOOLEAN, /* Only in JSON. */
    TOKEN_NUMBER   /* Only in JSON. */
};

struct token {
    enum token_type type;
    /* Of a scalar: UTF-8 with a NUL only after its end. Valid until the next token. */
    const char *text;
    size_t size;
    size_t line;
};

enum json_expectation {
    JSON_EXPECT_DOCUMENT,
    JSON_EXPECT_FIRST, /* An item, or the end of the list or mapping. */
    JSON_EXPECT_COLON,
    JSON_EXPECT_COMMA /* Or the end. */
};

/* Zeroed before the first token. */
struct json_tokens {
    size_t n_line_feeds;
    /* After an error: a value begins with a confusable (base/confusable.h). */
    bool is_confusable_value;
    bool is_not_yaml; /* After an error: the text can't be YAML either. */

    /* Private. */
    enum json_expectation expectation;
    size_t depth;
    char closers[READER_DEPTH_MAX + 1]; /* The caller stops at the first level beyond the limit. */
    struct buffer text;
};

/* Between documents, comments and "---" are allowed as in YAML. */
int json_tokens_next(struct json_tokens *tokens, struct source *source, struct token *ret_token,
                     struct lbstate_error *error);
/* Leaves TOKENS zeroed. */
void json_tokens_close(struct json_tokens *tokens);

/* Zeroed before the first token. */
struct yaml_tokens {
    size_t problem_line; /* After an error of syntax; else 0. */

    /* Private. */
    bool is_started;
    yaml_parser_t parser;
    yaml_event_t event;
    struct anchors anchors;
    struct source *source;
    struct lbstate_error *error;
    int read_rv;
};

/* Expands aliases. Refuses tags, whose effects surprise, and a key without a colon. */
int yaml_tokens_next(struct yaml_tokens *tokens, struct source *source, struct token *ret_token,
                     struct lbstate_error *error);
/* Leaves TOKENS zeroed. */
void yaml_tokens_close(struct yaml_tokens *tokens);

#endif
