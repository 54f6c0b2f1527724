#include "base/json_read.h"

#include "base/buffer.h"
#include "base/utf8.h"

#include <errno.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

struct reader {
    const char *start;
    const char *at;
    const char *end;
    size_t flags;
    unsigned depth;
    struct buffer string; /* The last string, with its escapes decoded. */
    json_error_t *error;
};

static json_t *read_value(struct reader *r);

/* Sets the error at PLACE in the text. Returns NULL. */
static json_t *fail_at(struct reader *r, const char *place, enum json_error_code code,
                       const char *message)
{
    json_error_t *error = r->error;

    *error = (json_error_t){.line = 1, .column = 1, .position = (int)(place - r->start)};
    for (const char *p = r->start; p < place;) {
        size_t size = utf8_decode(p, (size_t)(r->end - p), &(uint32_t){0});

        error->line += *p == '\n';
        error->column = *p == '\n' ? 1 : error->column + 1;
        p += size > 0 ? size : 1;
    }
    snprintf(error->text, sizeof error->text - 1, "%s", message);
    error->text[sizeof error->text - 1] = (char)code; /* json_error_code() reads this byte. */
    return NULL;
}

/* Sets an error at the current position. Returns NULL. */
static json_t *fail(struct reader *r, const char *message)
{
    if (r->at < r->end) {
        return fail_at(r, r->at, json_error_invalid_syntax, message);
    }
    return fail_at(r, r->at - (r->at > r->start), json_error_premature_end_of_input,
                   "unexpected end");
}

static json_t *fail_no_memory(struct reader *r)
{
    return fail_at(r, r->at, json_error_out_of_memory, "out of memory");
}

static void skip_blanks(struct reader *r)
{
    while (r->at < r->end && memchr(" \t\n\r", *r->at, 4) != NULL) {
        r->at++;
    }
}

/* Skips blanks, and C if it follows. False: it doesn't follow. */
static bool take(struct reader *r, char c)
{
    skip_blanks(r);
    if (r->at < r->end && *r->at == c) {
        r->at++;
        return true;
    }
    return false;
}

/* Reads the four digits of \uXXXX; -1: invalid. */
static int32_t read_unit(struct reader *r)
{
    int32_t unit = 0;

    for (unsigned i = 0; i < 4; i++, r->at++) {
        static const char digits[] = "0123456789abcdef0123456789ABCDEF";
        const char *digit = r->at == r->end ? NULL : memchr(digits, *r->at, sizeof digits - 1);

        if (digit == NULL) {
            fail(r, "invalid escape");
            return -1;
        }
        unit = unit * 16 + (int32_t)((digit - digits) % 16);
    }
    return unit;
}

/* Reads a character that is written as \uXXXX, or as two of them. */
static bool read_unicode(struct reader *r)
{
    const char *start = r->at;
    int32_t unit = read_unit(r);
    int32_t low;
    char bytes[4];

    if (unit < 0) {
        return false;
    }
    if (unit >= 0xd800 && unit <= 0xdbff && r->end - r->at >= 2 && memcmp(r->at, "\\u", 2) == 0) {
        r->at += 2;
        low = read_unit(r);
        if (low < 0) {
            return false;
        }
        if (low >= 0xdc00 && low <= 0xdfff) {
            unit = 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
        } else {
            r->at = start + 4; /* The second escape is a character of its own. */
        }
    }
    if (unit >= 0xd800 && unit <= 0xdfff) {
        if ((r->flags & JSON_READ_REPAIR) == 0) {
            fail_at(r, start, json_error_invalid_syntax, "half of a surrogate pair");
            return false;
        }
        unit = 0xfffd;
    }
    if (unit == 0 && (r->flags & JSON_ALLOW_NUL) == 0) {
        fail_at(r, start, json_error_null_character, "\\u0000 is not allowed");
        return false;
    }
    buffer_append(&r->string, bytes, utf8_encode((uint32_t)unit, bytes));
    return true;
}

/* Reads an escape sequence after its backslash. */
static bool read_escape(struct reader *r)
{
    static const char escapes[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";
    const char *escape = r->at == r->end ? NULL : memchr(escapes, *r->at, sizeof escapes - 1);

    if (escape != NULL) {
        buffer_append_char(&r->string, meanings[escape - escapes]);
        r->at++;
        return true;
    }
    if (r->at < r->end && *r->at == 'u') {
        r->at++;
        return read_unicode(r);
    }
    fail(r, "invalid escape");
    return false;
}

/* Copies the characters of a string that stand for themselves. */
static void read_plain(struct reader *r)
{
    const char *at = r->at;

    while (at < r->end && (unsigned char)*at >= 0x20 && *at != '"' && *at != '\\') {
        uint32_t character;
        size_t size =
            (unsigned char)*at < 0x80 ? 1 : utf8_decode(at, (size_t)(r->end - at), &character);

        if (size == 0) {
            break;
        }
        at += size;
    }
    buffer_append(&r->string, r->at, (size_t)(at - r->at));
    r->at = at;
}

/* Reads a string, after its first quote, into r->string. */
static bool read_string(struct reader *r)
{
    buffer_reset(&r->string);
    for (read_plain(r); r->at == r->end || *r->at != '"'; read_plain(r)) {
        if (r->at == r->end) {
            fail(r, "");
            return false;
        }
        if ((unsigned char)*r->at < 0x20) {
            fail_at(r, r->at - 1, json_error_invalid_syntax, "control character in a string");
            return false;
        }
        if (*r->at++ == '\\') {
            if (!read_escape(r)) {
                return false;
            }
        } else if ((r->flags & JSON_READ_REPAIR) != 0) {
            buffer_append_string(&r->string, REPLACEMENT);
        } else {
            fail_at(r, r->at - 1, json_error_invalid_utf8, "invalid UTF-8");
            return false;
        }
    }
    r->at++;
    if (buffer_string(&r->string) == NULL) {
        fail_no_memory(r);
        return false;
    }
    return true;
}

static json_t *read_array(struct reader *r)
{
    json_t *array = json_array();

    if (array == NULL) {
        return fail_no_memory(r);
    }
    if (take(r, ']')) {
        return array;
    }
    do {
        json_t *item = read_value(r);

        if (item == NULL) {
            goto err_after_array;
        }
        if (json_array_append_new(array, item) != 0) {
            fail_no_memory(r);
            goto err_after_array;
        }
    } while (take(r, ','));
    if (take(r, ']')) {
        return array;
    }
    fail(r, "a comma or ] was expected");

err_after_array:
    json_decref(array);
    return NULL;
}

static bool read_member(struct reader *r, json_t *object)
{
    const char *start;
    json_t *value;
    char *key;
    int rv;

    if (!take(r, '"')) {
        fail(r, "the name of a member was expected");
        return false;
    }
    start = r->at;
    if (!read_string(r)) {
        return false;
    }
    if (strlen(r->string.data) != r->string.size) {
        fail_at(r, start, json_error_null_byte_in_key, "\\u0000 in the name of a member");
        return false;
    }
    if ((r->flags & JSON_REJECT_DUPLICATES) != 0 &&
        json_object_get(object, r->string.data) != NULL) {
        fail_at(r, start, json_error_duplicate_key, "a member is there twice");
        return false;
    }
    if (!take(r, ':')) {
        fail(r, "a colon was expected");
        return false;
    }
    key = strdup(r->string.data);
    if (key == NULL) {
        fail_no_memory(r);
        return false;
    }
    value = read_value(r);
    rv = value == NULL ? 0 : json_object_set_new_nocheck(object, key, value);
    free(key);
    if (rv != 0) {
        fail_no_memory(r);
    }
    return value != NULL && rv == 0;
}

static json_t *read_object(struct reader *r)
{
    json_t *object = json_object();

    if (object == NULL) {
        return fail_no_memory(r);
    }
    if (take(r, '}')) {
        return object;
    }
    do {
        if (!read_member(r, object)) {
            goto err_after_object;
        }
    } while (take(r, ','));
    if (take(r, '}')) {
        return object;
    }
    fail(r, "a comma or } was expected");

err_after_object:
    json_decref(object);
    return NULL;
}

static size_t count_digits(struct reader *r)
{
    const char *start = r->at;

    while (r->at < r->end && *r->at >= '0' && *r->at <= '9') {
        r->at++;
    }
    return (size_t)(r->at - start);
}

/* Converts TEXT, a number in JSON's syntax, which starts at START. */
static json_t *make_number(struct reader *r, const char *start, char *text, bool is_integer)
{
    json_t *value;
    char *point = strchr(text, '.');

    errno = 0;
    if (is_integer && (r->flags & JSON_DECODE_INT_AS_REAL) == 0) {
        json_int_t integer = strtoll(text, NULL, 10);

        if (errno == ERANGE) {
            return fail_at(r, start, json_error_numeric_overflow, "too large an integer");
        }
        value = json_integer(integer);
    } else {
        double number;

        if (point != NULL) {
            *point = localeconv()->decimal_point[0]; /* strtod() expects the locale's character. */
        }
        number = strtod(text, NULL);
        if (errno == ERANGE && (number > 1 || number < -1)) {
            return fail_at(r, start, json_error_numeric_overflow, "too large a number");
        }
        value = json_real(number);
    }
    return value == NULL ? fail_no_memory(r) : value;
}

static json_t *read_number(struct reader *r)
{
    const char *start = r->at;
    bool is_integer = true;
    size_t n_digits;

    r->at += *r->at == '-';
    n_digits = count_digits(r);
    if (n_digits == 0 || (n_digits > 1 && r->at[-(ptrdiff_t)n_digits] == '0')) {
        return fail_at(r, start, json_error_invalid_syntax, "invalid number");
    }
    if (r->at < r->end && *r->at == '.') {
        is_integer = false;
        r->at++;
        if (count_digits(r) == 0) {
            return fail(r, "a digit was expected");
        }
    }
    if (r->at < r->end && (*r->at == 'e' || *r->at == 'E')) {
        is_integer = false;
        r->at++;
        r->at += r->at < r->end && (*r->at == '+' || *r->at == '-');
        if (count_digits(r) == 0) {
            return fail(r, "a digit was expected");
        }
    }
    buffer_reset(&r->string);
    buffer_append(&r->string, start, (size_t)(r->at - start));
    if (buffer_string(&r->string) == NULL) {
        return fail_no_memory(r);
    }
    return make_number(r, start, r->string.data, is_integer);
}

static json_t *read_word(struct reader *r)
{
    static const char *const words[] = {"null", "true", "false"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t size = strlen(words[i]);

        if ((size_t)(r->end - r->at) >= size && memcmp(r->at, words[i], size) == 0) {
            r->at += size;
            return i == 0 ? json_null() : json_boolean(i == 1);
        }
    }
    while (r->end - r->at > 1 && r->at[1] >= 'a' && r->at[1] <= 'z') {
        r->at++;
    }
    return fail(r, "a value was expected");
}

static json_t *read_value(struct reader *r)
{
    json_t *value;

    skip_blanks(r);
    if (r->at == r->end) {
        return fail(r, "");
    }
    switch (*r->at) {
    case '"':
        r->at++;
        if (!read_string(r)) {
            return NULL;
        }
        value = json_stringn_nocheck(r->string.data, r->string.size);
        return value == NULL ? fail_no_memory(r) : value;
    case '{':
    case '[':
        if (r->depth == JSON_READ_DEPTH_MAX) {
            return fail_at(r, r->at, json_error_stack_overflow, "nested too deep");
        }
        r->depth++;
        value = *r->at++ == '{' ? read_object(r) : read_array(r);
        r->depth--;
        return value;
    default:
        return *r->at == '-' || (*r->at >= '0' && *r->at <= '9') ? read_number(r) : read_word(r);
    }
}

json_t *json_read(const char *text, size_t size, size_t flags, json_error_t *error)
{
    json_error_t unwanted;
    struct reader r = {
        .start = text,
        .at = text,
        .end = text + size,
        .flags = flags,
        .error = error == NULL ? &unwanted : error,
    };
    json_t *value;

    *r.error = (json_error_t){.line = -1, .column = -1};
    skip_blanks(&r);
    if ((flags & JSON_DECODE_ANY) == 0 && r.at < r.end && *r.at != '{' && *r.at != '[') {
        return fail(&r, "an object or an array was expected");
    }
    value = read_value(&r);
    skip_blanks(&r);
    if (value != NULL && r.at < r.end && (flags & JSON_DISABLE_EOF_CHECK) == 0) {
        json_decref(value);
        value = fail_at(&r, r.at, json_error_end_of_input_expected, "the end was expected");
    }
    if (value != NULL && error != NULL) {
        error->position = (int)((const char *)r.at - text);
    }
    buffer_close(&r.string);
    return value;
}
