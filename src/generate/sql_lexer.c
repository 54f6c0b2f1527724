#include "generate/sql_lexer.h"

#include "generate/memory.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define BLANKS " \t\r\f\v"

struct sql_lexer {
    struct generator *generator;
    const char *next;
    struct location at; /* Of NEXT. */
    const char *gap;
    struct sql_token *tokens;
    size_t n_tokens;
};

static void skip(struct sql_lexer *lexer, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        lexer->at.column++;
        if (*lexer->next++ == '\n') {
            lexer->at.line++;
            lexer->at.column = 1;
        }
    }
}

static void take(struct sql_lexer *lexer, enum sql_token_kind kind, size_t size)
{
    struct arena *arena = &lexer->generator->arena;

    *MEMORY_APPEND(arena, lexer->tokens, lexer->n_tokens) =
        (struct sql_token){kind, lexer->at, memory_copy(arena, lexer->next, size), lexer->gap};
    lexer->gap = "";
    skip(lexer, size);
}

/* A word may have the marks of a part in braces, such as $T. */
static size_t measure_word(const char *text)
{
    size_t size = 0;

    while (isalnum((unsigned char)text[size]) || text[size] == '_' || text[size] == '$') {
        size++;
    }
    return size;
}

static size_t measure_mark(const char *text)
{
    static const char *const pairs[] = {"<=", ">=", "<>", "!=", "==", "||", "<<", ">>"};

    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        if (strncmp(text, pairs[i], 2) == 0) {
            return 2;
        }
    }
    return 1;
}

static void read_comment(struct sql_lexer *lexer)
{
    size_t size;

    skip(lexer, 2 + strspn(lexer->next + 2, BLANKS));
    size = strcspn(lexer->next, "\n");
    while (size > 0 && strchr(BLANKS, lexer->next[size - 1]) != NULL) {
        size--;
    }
    take(lexer, SQL_COMMENT, size);
}

static void skip_block_comment(struct sql_lexer *lexer)
{
    const char *end = strstr(lexer->next + 2, "*/");

    if (end == NULL) {
        report(&lexer->generator->diagnostics, lexer->at, "the comment has no closing */");
    }
    skip(lexer, end == NULL ? strlen(lexer->next) : (size_t)(end + 2 - lexer->next));
}

/* A doubled quote gives two tokens without a gap, so the text stays the same. */
static void read_quoted(struct sql_lexer *lexer)
{
    const char ends[] = {*lexer->next, '\n', '\0'};
    const size_t size = 1 + strcspn(lexer->next + 1, ends);

    if (lexer->next[size] == ends[0]) {
        take(lexer, SQL_QUOTED, size + 1);
        return;
    }
    report(&lexer->generator->diagnostics, lexer->at, "the literal has no closing quote");
    report_note(&lexer->generator->diagnostics, "end it in the same line");
    skip(lexer, size);
}

struct sql_token *sql_lexer_run(struct generator *generator, const struct source *source)
{
    struct sql_lexer lexer = {
        .generator = generator,
        .next = source->text,
        .at = {.file = source->path, .file_index = source->index, .line = 1, .column = 1},
        .gap = "\n",
    };

    while (*lexer.next != '\0') {
        const char *next = lexer.next;
        const char *blank = lexer.gap[0] == '\0' ? " " : lexer.gap;

        if (*next == '\n' || strchr(BLANKS, *next) != NULL) {
            lexer.gap = *next == '\n' ? "\n" : blank;
            skip(&lexer, 1);
        } else if (strncmp(next, "/*", 2) == 0) {
            lexer.gap = blank;
            skip_block_comment(&lexer);
        } else if (strncmp(next, "--", 2) == 0) {
            read_comment(&lexer);
        } else if (*next == '\'' || *next == '"') {
            read_quoted(&lexer);
        } else if (*next == ':' && measure_word(next + 1) > 0) {
            take(&lexer, SQL_PARAM, 1 + measure_word(next + 1));
        } else if (measure_word(next) > 0) {
            take(&lexer, SQL_WORD, measure_word(next));
        } else {
            take(&lexer, SQL_MARK, measure_mark(next));
        }
    }
    take(&lexer, SQL_END, 0);
    return lexer.tokens;
}

bool sql_token_is(const struct sql_token *token, const char *text)
{
    return (token->kind == SQL_WORD || token->kind == SQL_MARK) &&
           strcasecmp(token->text, text) == 0;
}
