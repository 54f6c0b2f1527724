/* table_fold.h - folds the cells of tables that are wider than the terminal into several lines, if
 * possible between words, and never within an IP address. */
#ifndef LBSTATE_CTL_TABLE_FOLD_H
#define LBSTATE_CTL_TABLE_FOLD_H

#include "ctl/io/table.h"

/* Raises the word and the unit of WIDTHS to those of CELL. */
void fold_measure(const struct table_cell *cell, struct table_widths *widths);

/* Removes a line of at most WIDTH columns from CELL, and returns it. WIDTH is at least that of the
 * cell's widest unit. */
struct table_cell fold_line(struct table_cell *cell, size_t width);

/* True: a grid fits into TOTAL_MAX columns of the terminal without a split word. */
bool fold_fits(const struct table_widths *widths, size_t n_columns, size_t total_max);

/* Reduces the drawn WIDTHS until the grid has at most TOTAL_MAX columns of the terminal: at first
 * down to the widest word, then down to the widest unit. If that isn't enough, the grid is wider. */
void fold_columns(struct table_widths *widths, size_t n_columns, size_t total_max);

#endif
