#include "ctl/io/reader_lines.h"

#include "ctl/io/text.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

void input_close(struct input *input)
{
    json_decref(input->json);
    free(input->lines);
    *input = (struct input){0};
}

/* Returns the item of the list PARENT that *PATH begins with, and advances *PATH; 0: none. */
static size_t find_element(const struct input_lines *lines, size_t parent, const char **path)
{
    char *end;
    unsigned long index = strtoul(*path + 1, &end, 10);

    for (size_t i = parent + 1; *end == ']' && i < lines->parts[parent].end;
         i = lines->parts[i].end) {
        if (index-- == 0) {
            *path = end + 1;
            return i;
        }
    }
    return 0;
}

/* The same for a mapping. Keys may have dots, so the longest one that fits is meant. */
static size_t find_member(const struct input_lines *lines, size_t parent, const char **path)
{
    const char *keys = (const char *)&lines->parts[lines->n_parts];
    const char *rest = *path + (parent > 0 && **path == '.');
    size_t best = 0;

    for (size_t i = parent + 1; i < lines->parts[parent].end; i = lines->parts[i].end) {
        const char *key;
        size_t size;

        if (lines->parts[i].key == INPUT_NO_KEY) {
            break;
        }
        key = keys + lines->parts[i].key;
        size = strlen(key);
        if (strncmp(rest, key, size) == 0 && strchr(".[", rest[size]) != NULL &&
            rest + size > *path) {
            best = i;
            *path = rest + size;
        }
    }
    return best;
}

/* Returns the part that PATH names, or the nearest one that exists. */
static struct input_part find(const struct input *input, const char *path)
{
    size_t part = 0;

    if (input->lines == NULL) {
        return (struct input_part){.line = input->line};
    }
    while (*path != '\0') {
        size_t item = *path == '[' ? find_element(input->lines, part, &path)
                                   : find_member(input->lines, part, &path);

        if (item == 0) {
            break;
        }
        part = item;
    }
    return input->lines->parts[part];
}

size_t input_line(const struct input *input, const char *field)
{
    return find(input, field).line;
}

int input_fail(const struct input *input, const char *field, struct lbstate_error *error,
               const char *format, ...)
{
    struct input_part part = find(input, field);
    char message[sizeof error->message];
    char place[24] = "";
    const char *colon;
    va_list args;

    va_start(args, format);
    if (vsnprintf(message, sizeof message, format, args) < 0) {
        message[0] = '\0';
    }
    va_end(args);
    colon = field[0] != '\0' && message[0] != '\0' ? ": " : "";
    if (part.line > 0) {
        snprintf(place, sizeof place, ":%zu", part.line);
    }
    if (part.confusable != NULL) {
        size_t size = strlen(message);

        snprintf(message + size, sizeof message - size, "%s The line has %s",
                 text_full_stop(message), part.confusable);
    }
    return client_fail(error, LBSTATE_INVALID, "%s%s%s%s%s%s",
                       input->file != NULL ? input->file : "", place,
                       input->file != NULL ? ": " : "", field, colon, message);
}
