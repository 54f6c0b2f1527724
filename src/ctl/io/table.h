/* table.h - draws tables as the incus client (6.0) does. */
#ifndef LBSTATE_CTL_TABLE_H
#define LBSTATE_CTL_TABLE_H

#include "base/arena.h"
#include "base/buffer.h"

#include <stdbool.h>
#include <stddef.h>

enum table_style {
    TABLE_GRID,     /* Lines around every cell. */
    TABLE_COMPACT,  /* Columns separated by blanks. */
    TABLE_MARKDOWN, /* GitHub's tables; bars in cells are escaped. */
    /* RFC 4180, but lines end with a line feed only. An apostrophe precedes text that a spreadsheet
     * would run as a formula. */
    TABLE_CSV
};

struct table_cell {
    const char *text;
    size_t size;
    size_t width; /* In columns of the terminal. */
};

struct table_row {
    struct table_row *next;
    struct table_cell cells[]; /* One for each column. */
};

/* The widths of a column, in columns of the terminal. */
struct table_widths {
    size_t drawn;
    size_t word; /* The widest word. */
    size_t unit; /* The widest address or character. */
};

struct table {
    enum table_style style;
    bool with_headers;
    bool raw;             /* Texts are written as they are; not for a terminal. */
    bool allows_formulas; /* CSV has no apostrophe before a formula. */
    size_t width_max;     /* Width of the terminal. A grid is folded to fit; 0: no limit. */

    const char *const *headers; /* Borrowed. */
    size_t n_columns;
    struct arena arena;
    struct table_row *first;

    /* Private. */
    struct table_row **last;
    struct table_row *header_row;
    struct table_widths *widths; /* One for each column. */
};

/* Makes a grid with headers, whose texts are escaped by text_escape(). */
void table_init(struct table *table, const char *const *headers, size_t n_columns);
void table_close(struct table *table);

/* Adds a row with copies of TEXTS, one for each column. */
void table_add(struct table *table, const char *const *texts);

/* Whether a grid of the current rows can be folded to width_max between words. */
bool table_fits(struct table *table);

/* Whether a grid of the current rows is drawn with its headers on the left, and a block of lines for
 * each row. That happens if the columns don't fit side by side. */
bool table_is_turned(struct table *table);

/* Appends the drawn table. May be called once. */
void table_draw(struct table *table, struct buffer *out);

#endif
