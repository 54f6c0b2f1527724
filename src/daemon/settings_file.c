#include "daemon/settings_file.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS          " \t\f\v"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* More than there are settings. The caller refuses any other name. */
#define NAMES_MAX 32

/* The last line of each name so far. */
struct history {
    struct settings_line lines[NAMES_MAX];
    size_t n_lines;
};

static char *skip_blanks(char *text)
{
    return text + strspn(text, BLANKS);
}

static void cut_blanks(char *text)
{
    size_t size = strlen(text);

    while (size > 0 && strchr(BLANKS, text[size - 1]) != NULL) {
        size--;
    }
    text[size] = '\0';
}

static bool is_end(const char *text)
{
    return *text == '\0' || *text == '#' || *text == ';';
}

/* VALUE begins with a quote. Removes it and ends VALUE at the next one. */
static int unquote(char **value, struct error *error)
{
    char *end = strchr(*value + 1, **value);

    if (end == NULL || !is_end(skip_blanks(end + 1))) {
        return error_set(error, ERROR_INVALID,
                         end == NULL ? "a value has no closing quote"
                                     : "something follows the closing quote of a value");
    }
    *end = '\0';
    (*value)++;
    return ERROR_NONE;
}

/* Ends VALUE at a comment, which follows a blank. */
static void cut_comment(char *value)
{
    for (char *c = value; *c != '\0'; c++) {
        if (is_end(c) && (c == value || strchr(BLANKS, c[-1]) != NULL)) {
            *c = '\0';
            break;
        }
    }
    cut_blanks(value);
}

/* Splits TEXT into the name and value of LINE. The name stays NULL if TEXT has no setting. */
static int parse_line(char *text, struct settings_line *line, struct error *error)
{
    char *name = skip_blanks(text);
    char *value;
    int rv = ERROR_NONE;

    if (is_end(name)) {
        return ERROR_NONE;
    }
    if (*name == '[') {
        return error_set(error, ERROR_INVALID, "sections aren't supported");
    }
    value = name + strcspn(name, "=:");
    if (*value == '\0' || value == name) {
        return error_set(error, ERROR_INVALID, "not of the form NAME = VALUE");
    }
    *value = '\0';
    cut_blanks(name);
    value = skip_blanks(value + 1);
    line->is_quoted = *value == '"' || *value == '\'';
    if (line->is_quoted) {
        rv = unquote(&value, error);
    } else {
        cut_comment(value);
    }
    line->name = name;
    line->value = value;
    return rv;
}

/* Sets the conflict of LINE, and remembers it. */
static void compare_with_earlier(struct history *history, struct settings_line *line)
{
    size_t i = 0;

    while (i < history->n_lines && strcmp(history->lines[i].name, line->name) != 0) {
        i++;
    }
    if (i < history->n_lines) {
        const struct settings_line *last = &history->lines[i];

        line->conflict = strcmp(last->value, line->value) != 0 ? last->number : last->conflict;
    } else {
        assert(i < NAMES_MAX);
        history->n_lines++;
    }
    history->lines[i] = *line;
}

/* Ends the line that TEXT begins with. Returns the next one; NULL if there is none. */
static char *cut_line(char *text)
{
    char *end = strpbrk(text, "\r\n");
    char *next;

    if (end == NULL) {
        return NULL;
    }
    next = end + (end[0] == '\r' && end[1] == '\n' ? 2 : 1);
    *end = '\0';
    return next;
}

/* With a byte order mark, or with a zero byte in each of the first two characters. */
static bool is_wide(const char *text, size_t size)
{
    return size >= 4 &&
           (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0 ||
            (text[0] == '\0' && text[2] == '\0') || (text[1] == '\0' && text[3] == '\0'));
}

static int load(const char *path, char *out, size_t *ret_size, struct error *error)
{
    int rv = ERROR_NONE;
    FILE *file = fopen(path, "re");

    if (file == NULL) {
        return error_errno(error, ERROR_INVALID, errno, "Can't read %s", path);
    }
    *ret_size = fread(out, 1, SETTINGS_FILE_SIZE_MAX + 1, file);
    if (ferror(file)) {
        rv = error_errno(error, ERROR_INVALID, errno, "Can't read %s", path);
    } else if (*ret_size > SETTINGS_FILE_SIZE_MAX) {
        rv = error_set(error, ERROR_INVALID, "%s has more than %d bytes", path,
                       SETTINGS_FILE_SIZE_MAX);
    } else if (is_wide(out, *ret_size)) {
        rv = error_set(error, ERROR_INVALID,
                       "%s:1: the text is in UTF-16 or UTF-32. Save it as UTF-8", path);
    } else if (memchr(out, '\0', *ret_size) != NULL) {
        rv = error_set(error, ERROR_INVALID, "%s isn't a text file", path);
    }
    fclose(file);
    return rv;
}

int settings_file_read(const char *path, settings_each each, void *data, struct error *error)
{
    char *text = calloc(1, SETTINGS_FILE_SIZE_MAX + 2);
    struct history history = {0};
    char *next = text;
    size_t size = 0;
    int rv;

    if (text == NULL) {
        return error_no_memory(error);
    }
    rv = load(path, text, &size, error);
    if (rv != ERROR_NONE) {
        free(text);
        return rv;
    }
    text[size] = '\0';
    for (int number = 1; next != NULL && rv == ERROR_NONE; number++) {
        struct settings_line line = {.file = path, .number = number};
        char *start = next;

        next = cut_line(start);
        /* Also in a later line, because a file may have been appended. */
        if (strncmp(start, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0) {
            start += strlen(BYTE_ORDER_MARK);
        }
        rv = parse_line(start, &line, error);
        if (rv == ERROR_NONE && line.name != NULL) {
            compare_with_earlier(&history, &line);
            rv = each(data, &line, error);
        }
        if (rv != ERROR_NONE) {
            error_prefix(error, "%s:%d: ", path, number);
        }
    }
    free(text);
    return rv;
}
