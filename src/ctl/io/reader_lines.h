/* reader_lines.h - where the parts of a value are in its file.
 *
 * The lines are a tree of their own, because callers change the JSON of an input. */
#ifndef LBSTATE_CTL_READER_LINES_H
#define LBSTATE_CTL_READER_LINES_H

#include "ctl/io/reader.h"

#include <stdint.h>

#define INPUT_NO_KEY UINT32_MAX

/* A value. Its items follow it directly, each with its own items. */
struct input_part {
    size_t line;            /* In a mapping, that of the key. */
    const char *confusable; /* What confusable_find() says of the key or scalar. */
    uint32_t key;           /* An offset into the keys, or INPUT_NO_KEY. */
    uint32_t end;           /* The index after its last item. */
};

/* One block, for free(). The keys follow the parts, each with a NUL. */
struct input_lines {
    size_t size; /* Of the block. */
    size_t n_parts;
    struct input_part parts[];
};

#endif
