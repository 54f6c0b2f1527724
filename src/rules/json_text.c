#include "rules/json_text.h"

#include "base/buffer.h"
#include "base/json_read.h"
#include "base/utf8.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define REPLACEMENT         "\xef\xbf\xbd"
#define REPLACEMENT_ESCAPED "\\ufffd"
#define ESCAPE_SIZE         6 /* Of \uXXXX. */

struct scan {
    const char *text;
    size_t size;
    size_t at;
    size_t copied; /* The text before this position is in the output. */
    unsigned depth;
    bool in_string;
    size_t line; /* From 1, as jansson counts. */
    size_t line_start;
};

/* Returns the code unit of the escape \uXXXX at AT; -1 if there is none. */
static int32_t unicode_escape(const struct scan *scan, size_t at)
{
    int32_t unit = 0;

    if (at > scan->size || scan->size - at < ESCAPE_SIZE || scan->text[at] != '\\' ||
        scan->text[at + 1] != 'u') {
        return -1;
    }
    for (size_t i = at + 2; i < at + ESCAPE_SIZE; i++) {
        static const char digits[] = "0123456789abcdef";
        char c = scan->text[i];
        const char *digit;

        c = c >= 'A' && c <= 'F' ? (char)(c - 'A' + 'a') : c;
        digit = c == '\0' ? NULL : strchr(digits, c);
        if (digit == NULL) {
            return -1;
        }
        unit = unit * 16 + (int32_t)(digit - digits);
    }
    return unit;
}

static bool is_high_surrogate(int32_t unit)
{
    return unit >= 0xd800 && unit <= 0xdbff;
}

static bool is_low_surrogate(int32_t unit)
{
    return unit >= 0xdc00 && unit <= 0xdfff;
}

/* Copies the text up to the position, and REPLACEMENT for the next SIZE bytes. */
static void replace(struct scan *scan, size_t size, const char *replacement, struct buffer *out)
{
    buffer_append(out, scan->text + scan->copied, scan->at - scan->copied);
    buffer_append_string(out, replacement);
    scan->at += size;
    scan->copied = scan->at;
}

/* Passes an escape of a string, or two escapes that encode one character. */
static void pass_escape(struct scan *scan, struct buffer *out)
{
    int32_t unit = unicode_escape(scan, scan->at);
    size_t size = unit < 0 ? 2 : ESCAPE_SIZE;

    if (is_high_surrogate(unit) && is_low_surrogate(unicode_escape(scan, scan->at + ESCAPE_SIZE))) {
        size = 2 * ESCAPE_SIZE;
    } else if (is_high_surrogate(unit) || is_low_surrogate(unit)) {
        replace(scan, size, REPLACEMENT_ESCAPED, out);
        return;
    }
    if (size > scan->size - scan->at) {
        size = scan->size - scan->at;
    }
    scan->at += size;
}

static void pass_character(struct scan *scan, struct buffer *out)
{
    const char *start = scan->text + scan->at;
    uint32_t character;
    size_t size =
        (unsigned char)*start < 0x80 ? 1 : utf8_decode(start, scan->size - scan->at, &character);

    if (size == 0) {
        replace(scan, 1, REPLACEMENT, out);
    } else {
        scan->at += size;
    }
}

/* Updates the string, line and nesting of SCAN for the next byte. */
static void track(struct scan *scan)
{
    char c = scan->text[scan->at];

    if (c == '"') {
        scan->in_string = !scan->in_string;
    } else if (c == '\n') {
        scan->line++;
        scan->line_start = scan->at + 1;
    } else if (!scan->in_string && (c == '{' || c == '[')) {
        scan->depth++;
    } else if (!scan->in_string && (c == '}' || c == ']') && scan->depth > 0) {
        scan->depth--;
    }
}

static int too_deep(const struct scan *scan, unsigned depth_max, struct error *error)
{
    return error_set(error, ERROR_INVALID,
                     "Invalid JSON: nested more than %u deep at line %zu, column %zu", depth_max,
                     scan->line, scan->at - scan->line_start + 1);
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* Appends the first value of TEXT to OUT, repaired. Doesn't check the syntax. */
static int repair(const char *text, size_t size, unsigned depth_max, struct buffer *out,
                  struct error *error)
{
    struct scan scan = {.text = text, .size = size, .line = 1};
    bool ended = false;
    size_t blanks = 0;

    while (blanks < size && is_blank(text[blanks])) {
        blanks++;
    }
    if (blanks == size) {
        return error_set(error, ERROR_INVALID, "EOF");
    }
    while (scan.at < size && !ended) {
        char c = text[scan.at];

        if (scan.in_string && c == '\\') {
            pass_escape(&scan, out);
            continue;
        }
        track(&scan);
        if (scan.depth > depth_max) {
            return too_deep(&scan, depth_max, error);
        }
        pass_character(&scan, out);
        ended = scan.depth == 0 && !scan.in_string && (c == '}' || c == ']');
    }
    buffer_append(out, text + scan.copied, scan.at - scan.copied);
    return buffer_failed(out) ? error_no_memory(error) : ERROR_NONE;
}

static int parse(const char *text, size_t size, size_t flags, json_t **ret_json,
                 struct error *error)
{
    json_error_t reason;
    json_t *json = json_read(text, size, flags, &reason);

    if (json != NULL) {
        *ret_json = json;
        return ERROR_NONE;
    }
    if (json_error_code(&reason) == json_error_out_of_memory) {
        return error_no_memory(error);
    }
    return error_set(error, ERROR_INVALID, "Invalid JSON: %s at line %d, column %d", reason.text,
                     reason.line, reason.column);
}

int json_text_parse_lenient(const char *text, size_t size, unsigned depth_max, json_t **ret_json,
                            struct error *error)
{
    /* As in Go, all numbers are doubles, and text after the value is ignored. */
    const size_t flags =
        JSON_DECODE_INT_AS_REAL | JSON_DISABLE_EOF_CHECK | JSON_DECODE_ANY | JSON_ALLOW_NUL;
    struct buffer repaired = {0};
    int rv = repair(text, size, depth_max, &repaired, error);

    if (rv == ERROR_NONE) {
        rv = parse(repaired.data, repaired.size, flags, ret_json, error);
    }
    buffer_close(&repaired);
    return rv;
}

int json_text_parse_strict(const char *text, size_t size, unsigned depth_max, json_t **ret_json,
                           struct error *error)
{
    struct scan scan = {.text = text, .size = size, .line = 1};

    if (size == 0) {
        return error_set(error, ERROR_INVALID, "The body is empty: send a JSON object");
    }
    for (; scan.at < size; scan.at++) {
        if (scan.in_string && text[scan.at] == '\\') {
            scan.at++;
            continue;
        }
        track(&scan);
        if (scan.depth > depth_max) {
            return too_deep(&scan, depth_max, error);
        }
    }
    return parse(text, size, JSON_REJECT_DUPLICATES, ret_json, error);
}
