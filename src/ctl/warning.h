/* warning.h - words the warnings of advice.h. */
#ifndef LBSTATE_CTL_WARNING_H
#define LBSTATE_CTL_WARNING_H

#include "base/buffer.h"

#include <jansson.h>
#include <stdbool.h>

/* The parts of a record that one warning is about. Begins zeroed. */
struct warning_parts {
    const char *first; /* Borrowed. */
    size_t n_parts;
};

void warning_note(struct warning_parts *parts, const char *name);

/* These append to the array WARNINGS, with escapes for a terminal. */

/* Appends "KIND NAME FAULT. CURE" unless PARTS is empty. */
void warning_add(json_t *warnings, const char *kind, const struct warning_parts *parts,
                 const char *fault, const char *cure);

/* Appends TEXT unless it is empty, and closes it. */
void warning_add_text(json_t *warnings, struct buffer *text);

#endif
