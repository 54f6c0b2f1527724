/* reader.h - the one reader of what users write: JSON or YAML, in UTF-8 or UTF-16, with any line
 * ends.
 *
 * A caller either takes a whole value, or enters a mapping or a list and takes its items one by
 * one. So a file of any size needs only the memory of the largest value that is taken, and of the
 * keys of the entered mappings. YAML's aliases are expanded, and a value that is taken gets the
 * members of its merge keys (<<). A key that is there twice is refused, and so are YAML's tags and a
 * key without a colon.
 *
 * Each function returns an enum lbstate_code. LBSTATE_INVALID: the text is malformed or over a
 * limit; the message begins with "FILE:LINE: ". LBSTATE_REFUSED: the file can't be read.
 * After an error only reader_free() may be called. */
#ifndef LBSTATE_CTL_READER_H
#define LBSTATE_CTL_READER_H

#include "ctl/ctl.h"

#include <jansson.h>
#include <stdbool.h>

#define READER_DEPTH_MAX 32 /* Lists and mappings within each other. */

/* Limits of a value that is taken: the bytes of its keys and scalars, and the number of its parts. */
#define READER_SIZE_MAX   ((size_t)16 * 1024 * 1024)
#define READER_VALUES_MAX 1000000

/* Limits of YAML, in bytes as reader_anchors.h counts them: of the values with anchors in a document,
 * and of what all aliases of a file stand for. */
#define READER_ANCHORS_SIZE_MAX ((size_t)64 * 1024 * 1024)
#define READER_ALIASES_SIZE_MAX ((size_t)256 * 1024 * 1024)

/* For a key that is probably a part of another key or value. */
#define READER_HINT_AT_QUOTES                                                                      \
    "Write KEY: VALUE with a space after the colon, and put a value that has commas in quotes"

struct reader;
struct input_lines;

/* A value that was read, with the lines of its parts. Empty while it is zeroed. */
struct input {
    /* Scalars of YAML are strings (80 is "80") or null. JSON also has booleans, and integers from 0
     * on; its other numbers are strings. fields_check() gives all their types. No string has a NUL. */
    json_t *json;
    const char *file;          /* For messages; borrowed from the caller of reader_new(). */
    size_t line;               /* Where the value begins, from 1. */
    struct input_lines *lines; /* Private. */
};

enum reader_type {
    READER_END, /* The mapping, list or file that is being read has no more items. */
    READER_SCALAR,
    READER_LIST,
    READER_MAPPING
};

/* The position of the reader. */
struct reader_item {
    enum reader_type type;
    const char *key; /* Within a mapping; else NULL. Valid until the next reader_next(). */
    size_t line;
};

/* Opens FILE; "-" is ctl->in. FILE must outlive the reader and its inputs, and CTL the reader.
 * Warnings go to ctl->err, unless that is NULL. */
int reader_new(struct ctl *ctl, const char *file, struct reader **ret_reader,
               struct lbstate_error *error);
/* READER may be NULL. */
void reader_free(struct reader *reader);

/* Moves to the next item of the innermost mapping or list that was entered, or else to the next
 * document that isn't empty. An item that was neither entered nor taken is skipped. After
 * READER_END the reader is in the enclosing mapping or list again. */
int reader_next(struct reader *reader, struct reader_item *ret_item, struct lbstate_error *error);

/* Enters the current item, which is a mapping or a list. */
void reader_enter(struct reader *reader);

/* Reads the current item whole. RET_INPUT is for input_close(). */
int reader_take(struct reader *reader, struct input *ret_input, struct lbstate_error *error);

/* Starts again before the first document. This works for a pipe, too. */
int reader_rewind(struct reader *reader, struct lbstate_error *error);

void input_close(struct input *input);

/* Returns the line of FIELD, a path as the daemon's errors have it: "backends[1].weight",
 * "config.ipv4.address". For a missing field it is the line of the nearest part that exists. */
size_t input_line(const struct input *input, const char *field);

/* Sets ERROR to "FILE:LINE: FIELD: message", and returns LBSTATE_INVALID. FIELD may be "". If the
 * field has a character that only looks like ASCII, the message says so. */
int input_fail(const struct input *input, const char *field, struct lbstate_error *error,
               const char *format, ...) __attribute__((format(printf, 4, 5)));

#endif
