/* table_fold.h - folds the cells of tables that are wider than the terminal into several lines, if
 * possible between words. */
#ifndef LBSTATE_CTL_TABLE_FOLD_H
#define LBSTATE_CTL_TABLE_FOLD_H

#include "ctl/io/table.h"

/* Returns the width of the widest word of CELL, in columns of the terminal. */
size_t fold_widest_word(const struct table_cell *cell);

/* Removes a line of at most WIDTH columns from CELL, and returns it. */
struct table_cell fold_line(struct table_cell *cell, size_t width);

/* Returns the width of a grid with columns of WIDTHS. */
size_t fold_total(const size_t *widths, size_t n_columns);

/* Reduces WIDTHS until the grid has at most TOTAL_MAX columns of the terminal: at first only
 * columns that are wider than in WORD_WIDTHS, then any column. */
void fold_columns(size_t *widths, const size_t *word_widths, size_t n_columns, size_t total_max);

#endif
