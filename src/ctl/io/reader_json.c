/* Tokens of JSON. libyaml can't serve: it refuses surrogate pairs, long keys and some characters,
 * and is slow. base/json_read.h needs the whole text in memory, and knows no lines of values. */
#include "base/confusable.h"
#include "base/utf8.h"
#include "base/xalloc.h"
#include "ctl/io/reader_token.h"

#include <assert.h>
#include <string.h>

/* The arguments of one call of json_tokens_next(). */
struct scan {
    struct json_tokens *tokens;
    struct source *source;
    struct lbstate_error *error;
    int rv; /* The first error. After it the text seems to have ended. */
};

/* Returns the next byte without consuming it, or EOF. */
static int peek(struct scan *s)
{
    if (s->rv == LBSTATE_OK && s->source->at == s->source->end) {
        s->rv = source_fill(s->source, s->error);
        s->tokens->is_not_yaml |= s->rv != LBSTATE_OK;
    }
    return s->rv != LBSTATE_OK || s->source->at == s->source->end ? EOF
                                                                  : (unsigned char)*s->source->at;
}

/* Consumes C if it is next. */
static bool take(struct scan *s, char c)
{
    if (peek(s) != c) {
        return false;
    }
    s->source->at++;
    return true;
}

static void fail(struct scan *s, const char *message)
{
    bool is_at_end = peek(s) == EOF;

    if (s->rv != LBSTATE_OK) {
        return;
    }
    if (is_at_end && s->tokens->depth > 0) {
        s->tokens->is_not_yaml = true;
        message = "The JSON ends too early. The file may be cut off";
    }
    s->rv = source_fail(s->source, s->tokens->n_line_feeds + 1, s->error, "%s", message);
}

/* Fails because of the next character. */
static void fail_expecting(struct scan *s, const char *expected)
{
    int c = peek(s);
    const char *at = s->source->at;
    size_t size = c == EOF ? 0 : (size_t)(s->source->end - at);
    const char *confusable = confusable_at(at, size);
    char message[128];

    if (size >= 2 && at[0] == '/' && (at[1] == '/' || at[1] == '*')) {
        s->tokens->is_not_yaml = true;
        fail(s, "JSON can't have comments");
        return;
    }
    snprintf(message, sizeof message, "%s %s", confusable != NULL ? "The line has" : "Expected",
             confusable != NULL ? confusable : expected);
    fail(s, message);
}

static bool is_blank(int c)
{
    return c == ' ' || c == '\n' || c == '\t';
}

/* Returns the next byte that isn't blank, as peek() does. */
static int skip_blanks(struct scan *s)
{
    int c;

    while (is_blank(c = peek(s))) {
        s->tokens->n_line_feeds += c == '\n';
        s->source->at++;
    }
    return c;
}

/* Reads the four digits of \uXXXX. */
static uint32_t read_unit(struct scan *s)
{
    static const char digits[] = "0123456789abcdef0123456789ABCDEF";
    uint32_t unit = 0;

    for (size_t i = 0; i < 4; i++) {
        const char *digit = memchr(digits, peek(s), sizeof digits - 1);

        if (digit == NULL) {
            fail(s, "\\u needs four hexadecimal digits");
            return 0;
        }
        unit = unit * 16 + (uint32_t)(digit - digits) % 16;
        s->source->at++;
    }
    return unit;
}

/* Reads a character that is written as \uXXXX, or as two of them. */
static void read_unicode(struct scan *s)
{
    uint32_t character = read_unit(s);
    char bytes[4];

    if (character >= 0xd800 && character <= 0xdbff && take(s, '\\') && take(s, 'u')) {
        uint32_t low = read_unit(s);

        if (low >= 0xdc00 && low <= 0xdfff) {
            character = 0x10000 + ((character - 0xd800) << 10) + (low - 0xdc00);
        }
    }
    if (character >= 0xd800 && character <= 0xdfff) {
        s->tokens->is_not_yaml = true;
        fail(s, "An escape is only half of a surrogate pair");
    } else if (character == 0) {
        fail(s, "Text can't contain a NUL character");
    } else {
        buffer_append(&s->tokens->text, bytes, utf8_encode(character, bytes));
    }
}

/* Reads an escape sequence after its backslash. */
static void read_escape(struct scan *s)
{
    static const char escapes[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";
    const char *escape = memchr(escapes, peek(s), sizeof escapes - 1);

    if (escape != NULL) {
        buffer_append_char(&s->tokens->text, meanings[escape - escapes]);
        s->source->at++;
    } else if (take(s, 'u')) {
        read_unicode(s);
    } else {
        fail(s, "Unknown escape. Write a backslash as \\\\");
    }
}

/* Reads a string after its first quote. */
static void read_string(struct scan *s)
{
    struct source *source = s->source;

    while (!take(s, '"')) {
        const char *start = source->at;
        const char *at = start;
        int c = peek(s);

        if (c == EOF || c == '\n') {
            fail(s, "A text lacks its closing quote");
            return;
        }
        if (take(s, '\\')) {
            read_escape(s);
            continue;
        }
        while (at < source->end && *at != '"' && *at != '\\' && *at != '\n') {
            at++;
        }
        buffer_append(&s->tokens->text, start, (size_t)(at - start));
        source->at = at;
    }
}

static bool is_number(const char *text)
{
    static const char digits[] = "0123456789";
    size_t n;

    text += *text == '-';
    n = strspn(text, digits);
    if (n == 0 || (n > 1 && *text == '0')) {
        return false;
    }
    text += n;
    n = *text == '.' ? strspn(text + 1, digits) : 0;
    if (n > 0) {
        text += 1 + n;
    }
    if (*text == 'e' || *text == 'E') {
        text += 1 + (text[1] == '+' || text[1] == '-');
        return *text != '\0' && text[strspn(text, digits)] == '\0';
    }
    return *text == '\0';
}

/* Reads a number, true, false or null. */
static enum token_type read_word(struct scan *s)
{
    const char *word;
    int c;

    while ((c = peek(s)) != EOF && c < 0x80 && !is_blank(c) && c != ',' && c != ']' && c != '}') {
        buffer_append_char(&s->tokens->text, *s->source->at++);
    }
    word = buffer_string(&s->tokens->text);
    if (word == NULL || strcmp(word, "null") == 0) {
        return TOKEN_NULL; /* The caller notices the lack of memory. */
    }
    if (strcmp(word, "true") == 0 || strcmp(word, "false") == 0) {
        return TOKEN_BOOLEAN;
    }
    if (!is_number(word)) {
        s->tokens->is_confusable_value =
            word[0] == '\0' &&
            confusable_at(s->source->at, (size_t)(s->source->end - s->source->at)) != NULL;
        fail_expecting(s, "a value. Text needs double quotes");
    }
    return TOKEN_NUMBER;
}

static void read_value(struct scan *s, struct token *token)
{
    struct json_tokens *tokens = s->tokens;
    int c = skip_blanks(s);

    token->line = tokens->n_line_feeds + 1;
    if (c == '{' || c == '[') {
        assert(tokens->depth < sizeof tokens->closers);
        s->source->at++;
        tokens->closers[tokens->depth++] = c == '{' ? '}' : ']';
        tokens->expectation = JSON_EXPECT_FIRST;
        token->type = c == '{' ? TOKEN_MAPPING : TOKEN_LIST;
        return;
    }
    tokens->expectation = JSON_EXPECT_COMMA;
    if (take(s, '"')) {
        token->type = TOKEN_QUOTED;
        read_string(s);
    } else {
        token->type = read_word(s);
    }
}

static void read_key(struct scan *s, struct token *token)
{
    if (skip_blanks(s) != '"') {
        fail_expecting(s, "a key in double quotes");
        return;
    }
    read_value(s, token);
    s->tokens->expectation = JSON_EXPECT_COLON;
}

/* Reads the next item of a list, the next key of a mapping, or the end of either. */
static void read_item(struct scan *s, struct token *token)
{
    struct json_tokens *tokens = s->tokens;
    char closer = tokens->closers[tokens->depth - 1];

    skip_blanks(s);
    if (take(s, closer)) {
        tokens->depth--;
        tokens->expectation = tokens->depth == 0 ? JSON_EXPECT_DOCUMENT : JSON_EXPECT_COMMA;
        token->line = tokens->n_line_feeds + 1;
    } else if (tokens->expectation == JSON_EXPECT_COMMA && !take(s, ',')) {
        fail_expecting(s, closer == '}' ? "a comma or }" : "a comma or ]");
    } else if (closer == '}') {
        read_key(s, token);
    } else {
        read_value(s, token);
    }
}

static void read_document(struct scan *s, struct token *token)
{
    int c;

    while ((c = skip_blanks(s)) == '#' || c == '-') {
        size_t n = 0;

        while (c == '#' ? peek(s) != EOF && peek(s) != '\n' : peek(s) == '-') {
            s->source->at++;
            n++;
        }
        if (c == '-' && (n != strlen("---") || (peek(s) != EOF && !is_blank(peek(s))))) {
            fail_expecting(s, "{ or [");
        }
    }
    token->line = s->tokens->n_line_feeds + 1;
    if (c == '{' || c == '[') {
        read_value(s, token);
    } else if (c != EOF) {
        fail_expecting(s, "{, [ or the end of the file");
    }
}

int json_tokens_next(struct json_tokens *tokens, struct source *source, struct token *ret_token,
                     struct lbstate_error *error)
{
    struct scan s = {.tokens = tokens, .source = source, .error = error};
    struct token token = {.type = TOKEN_END};

    buffer_reset(&tokens->text);
    switch (tokens->expectation) {
    case JSON_EXPECT_DOCUMENT:
        read_document(&s, &token);
        break;
    case JSON_EXPECT_COLON:
        skip_blanks(&s);
        if (take(&s, ':')) {
            read_value(&s, &token);
        } else {
            fail_expecting(&s, "a colon");
        }
        break;
    case JSON_EXPECT_FIRST:
    case JSON_EXPECT_COMMA:
        read_item(&s, &token);
        break;
    }
    if (s.rv != LBSTATE_OK) {
        return s.rv;
    }
    token.text = xalloc_string(&tokens->text);
    token.size = tokens->text.size;
    *ret_token = token;
    return LBSTATE_OK;
}

void json_tokens_close(struct json_tokens *tokens)
{
    buffer_close(&tokens->text);
    *tokens = (struct json_tokens){0};
}
