/* text.h - escapes the text of records, which must not control the terminal. */
#ifndef LBSTATE_CTL_TEXT_H
#define LBSTATE_CTL_TEXT_H

#include "base/buffer.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Whether CHARACTER moves the cursor, changes colours or direction, or breaks the line: control
 * characters (C0, DEL, C1), U+2028, U+2029, bidirectional controls, the byte order mark and
 * non-characters. */
bool text_acts(uint32_t character);

/* Returns the columns that CHARACTER takes on a terminal. text_acts() must be false for it. */
size_t text_columns(uint32_t character);

/* Appends TEXT, with escapes such as \n, \t, \x1b or \u202e for these characters, and \xff for
 * invalid UTF-8. Returns the columns that it takes. */
size_t text_escape(struct buffer *out, const char *text, size_t size);
size_t text_escape_string(struct buffer *out, const char *text);

/* Prints "LEAD: TEXT" as a line, with TEXT escaped. */
void text_print_line(FILE *file, const char *lead, const char *text);

/* Parses a boolean of a config as the daemon does. */
bool text_is_true(const char *text);

/* Returns what ends SENTENCE before another one: ".", or "" if it has its end. */
const char *text_full_stop(const char *sentence);

/* Returns the size of the byte order mark that some editors write at the start of a text: 3, or 0
 * if there is none. */
size_t text_mark_size(const char *text, size_t size);

/* Removes a byte order mark, and the white space at both ends of TEXT. */
void text_strip(char *text);

#endif
