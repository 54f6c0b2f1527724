/* input.h - the lines of a file, however an editor has saved them. All errors are ERROR_INVALID. */
#ifndef LBSTATE_CONVERT_INPUT_H
#define LBSTATE_CONVERT_INPUT_H

#include "convert/directive.h"

struct input_file {
    struct place place; /* Of the line that was returned last. */
    char *rest;         /* Lines end with a line feed, and all other white space is a blank. */
    bool is_repeated;   /* The conversion has loaded this file before, for the same node. */
};

MUST_CHECK int input_file_load(struct conversion *c, const char *path, struct input_file *ret_file,
                               struct error *error);

/* Returns a line without its end; NULL after the last one. */
char *input_file_next(struct input_file *file);

/* Counts the SIZE of a variable's value towards CONVERT_SIZE_MAX. */
MUST_CHECK int input_count_value(struct conversion *c, size_t size, struct place place,
                                 struct error *error);

/* Returns what follows the last slash of PATH. */
const char *input_base_name(const char *path);

/* Appends SIZE bytes of TEXT to a PATTERN of file names, so that they match only themselves. */
void input_append_to_pattern(struct buffer *pattern, const char *text, size_t size);

#endif
