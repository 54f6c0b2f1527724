#include "ctl/io/table.h"

#include "base/xalloc.h"
#include "ctl/io/table_fold.h"
#include "ctl/io/text.h"

#include <ctype.h>
#include <string.h>

void table_init(struct table *table, const char *const *headers, size_t n_columns)
{
    memset(table, 0, sizeof *table);
    table->style = TABLE_GRID;
    table->with_headers = true;
    table->headers = headers;
    table->n_columns = n_columns;
    table->last = &table->first;
}

void table_close(struct table *table)
{
    arena_close(&table->arena);
}

/* Makes the drawn form of TEXT. SCRATCH is emptied first. */
static void make_cell(struct table *table, const char *text, struct buffer *scratch,
                      struct table_cell *cell)
{
    buffer_reset(scratch);
    if (table->raw) {
        cell->width = strlen(text); /* The bytes will do: raw styles don't use the width. */
        buffer_append_string(scratch, text);
    } else {
        cell->width = text_escape_string(scratch, text);
    }
    cell->size = scratch->size;
    cell->text = xalloc_check(arena_memdup(&table->arena, xalloc_string(scratch), scratch->size));
}

static struct table_row *make_row(struct table *table, const char *const *texts)
{
    struct table_row *row = xalloc_check(
        arena_calloc(&table->arena, 1, sizeof *row + table->n_columns * sizeof(struct table_cell)));
    struct buffer scratch = {0};

    for (size_t i = 0; i < table->n_columns; i++) {
        make_cell(table, texts[i], &scratch, &row->cells[i]);
    }
    buffer_close(&scratch);
    return row;
}

void table_add(struct table *table, const char *const *texts)
{
    struct table_row *row = make_row(table, texts);

    *table->last = row;
    table->last = &row->next;
}

static void draw_repeated(struct buffer *out, char c, size_t n)
{
    while (n-- > 0) {
        buffer_append_char(out, c);
    }
}

static void draw_line(struct buffer *out, const struct table_widths *widths, size_t n_columns)
{
    for (size_t i = 0; i < n_columns; i++) {
        buffer_append_char(out, '+');
        draw_repeated(out, '-', widths[i].drawn + 2);
    }
    buffer_append_string(out, "+\n");
}

/* Draws a line of ROW, and removes it from the row's cells. Returns whether there are more lines.
 * OUTER is drawn at both ends. If a centred cell has an odd number of blanks, the right side gets
 * one more. */
static bool draw_line_of_row(const struct table *table, struct buffer *out, struct table_row *row,
                             const char *outer, const char *between, bool centred)
{
    bool more = false;

    for (size_t i = 0; i < table->n_columns; i++) {
        const size_t width = table->widths[i].drawn;
        struct table_cell line = fold_line(&row->cells[i], width);
        size_t left = centred ? (width - line.width) / 2 : 0;

        buffer_append_string(out, i == 0 ? outer : between);
        buffer_append_char(out, ' ');
        draw_repeated(out, ' ', left);
        buffer_append(out, line.text, line.size);
        draw_repeated(out, ' ', width - line.width - left + 1);
        more = more || row->cells[i].size > 0;
    }
    buffer_append_string(out, outer);
    buffer_append_char(out, '\n');
    return more;
}

static void draw_row(const struct table *table, struct buffer *out, struct table_row *row,
                     const char *outer, const char *between, bool centred)
{
    while (draw_line_of_row(table, out, row, outer, between, centred)) {
    }
}

static void draw_grid(const struct table *table, struct buffer *out)
{
    draw_line(out, table->widths, table->n_columns);
    if (table->with_headers) {
        draw_row(table, out, table->header_row, "|", "|", true);
        draw_line(out, table->widths, table->n_columns);
    }
    for (struct table_row *row = table->first; row != NULL; row = row->next) {
        draw_row(table, out, row, "|", "|", false);
        draw_line(out, table->widths, table->n_columns);
    }
}

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

/* Returns the widths of a turned grid: of all headers, and of all cells. */
static void turn_widths(const struct table *table, struct table_widths ret_widths[2])
{
    ret_widths[0] = ret_widths[1] = (struct table_widths){0};
    for (size_t i = 0; i < table->n_columns; i++) {
        const struct table_widths *column = &table->widths[i];
        const struct table_cell *header = &table->header_row->cells[i];

        ret_widths[0].drawn = larger(ret_widths[0].drawn, header->width);
        fold_measure(header, &ret_widths[0]);
        ret_widths[1].drawn = larger(ret_widths[1].drawn, column->drawn);
        ret_widths[1].word = larger(ret_widths[1].word, column->word);
        ret_widths[1].unit = larger(ret_widths[1].unit, column->unit);
    }
}

/* TABLE has been measured. */
static bool is_turned(const struct table *table)
{
    struct table_widths widths[2];

    if (table->width_max == 0 || table->n_columns < 3 || !table->with_headers ||
        table->first == NULL || fold_fits(table->widths, table->n_columns, table->width_max)) {
        return false;
    }
    turn_widths(table, widths);
    /* A word that is wider than the terminal is split in any layout. */
    widths[1].word = widths[1].unit;
    return fold_fits(widths, 2, table->width_max);
}

/* Draws each row as a block, with a line for each column: its header, and the cell. */
static void draw_turned(struct table *table, struct buffer *out)
{
    struct table_widths widths[2];
    const struct table turned = {.n_columns = 2, .widths = widths};
    struct table_row *line =
        xalloc_check(arena_calloc(&table->arena, 1, sizeof *line + 2 * sizeof(struct table_cell)));

    turn_widths(table, widths);
    fold_columns(widths, 2, table->width_max);
    draw_line(out, widths, 2);
    for (const struct table_row *row = table->first; row != NULL; row = row->next) {
        for (size_t i = 0; i < table->n_columns; i++) {
            line->cells[0] = table->header_row->cells[i];
            line->cells[1] = row->cells[i];
            draw_row(&turned, out, line, "|", "|", false);
        }
        draw_line(out, widths, 2);
    }
}

static void draw_compact(const struct table *table, struct buffer *out)
{
    if (table->with_headers) {
        draw_row(table, out, table->header_row, " ", "", true);
    }
    for (struct table_row *row = table->first; row != NULL; row = row->next) {
        draw_row(table, out, row, " ", "", false);
    }
}

static void draw_markdown_row(const struct table *table, struct buffer *out,
                              const struct table_row *row)
{
    for (size_t i = 0; i < table->n_columns; i++) {
        const struct table_cell *cell = &row->cells[i];

        buffer_append_string(out, "| ");
        for (size_t j = 0; j < cell->size; j++) {
            if (cell->text[j] == '|') {
                buffer_append_char(out, '\\');
            }
            buffer_append_char(out, cell->text[j]);
        }
        buffer_append_char(out, ' ');
    }
    buffer_append_string(out, "|\n");
}

/* Markdown has no tables without headers. */
static void draw_markdown(const struct table *table, struct buffer *out)
{
    draw_markdown_row(table, out, table->header_row);
    for (size_t i = 0; i < table->n_columns; i++) {
        buffer_append_string(out, "|---");
    }
    buffer_append_string(out, "|\n");
    for (const struct table_row *row = table->first; row != NULL; row = row->next) {
        draw_markdown_row(table, out, row);
    }
}

static bool needs_quotes(const struct table_cell *cell)
{
    return memchr(cell->text, ',', cell->size) != NULL ||
           memchr(cell->text, '"', cell->size) != NULL ||
           memchr(cell->text, '\n', cell->size) != NULL ||
           memchr(cell->text, '\r', cell->size) != NULL || cell->text[0] == ' ';
}

/* Whether a spreadsheet would treat the cell as a formula. Amounts such as -1.5 or +3ms aren't
 * formulas. */
static bool is_formula(const struct table_cell *cell)
{
    static const char amount[] = "0123456789.abcdefghijklmnopqrstuvwxyz";
    size_t i = 1;

    if (cell->size < 2 || strchr("=@+-\t\r", cell->text[0]) == NULL) {
        return false;
    }
    while (i < cell->size && strchr(amount, cell->text[i]) != NULL) {
        i++;
    }
    return i < cell->size || !isdigit((unsigned char)cell->text[1]) ||
           strchr("+-", cell->text[0]) == NULL;
}

static void draw_csv_row(const struct table *table, struct buffer *out, const struct table_row *row)
{
    for (size_t i = 0; i < table->n_columns; i++) {
        const struct table_cell *cell = &row->cells[i];
        bool is_guarded = !table->allows_formulas && is_formula(cell);

        buffer_append_string(out, i > 0 ? "," : "");
        if (!needs_quotes(cell)) {
            buffer_append_string(out, is_guarded ? "'" : "");
            buffer_append(out, cell->text, cell->size);
            continue;
        }
        buffer_append_string(out, is_guarded ? "\"'" : "\"");
        for (size_t j = 0; j < cell->size; j++) {
            if (cell->text[j] == '"') {
                buffer_append_char(out, '"');
            }
            buffer_append_char(out, cell->text[j]);
        }
        buffer_append_char(out, '"');
    }
    buffer_append_char(out, '\n');
}

static void draw_csv(const struct table *table, struct buffer *out)
{
    if (table->with_headers) {
        draw_csv_row(table, out, table->header_row);
    }
    for (const struct table_row *row = table->first; row != NULL; row = row->next) {
        draw_csv_row(table, out, row);
    }
}

static void measure_row(struct table *table, const struct table_row *row)
{
    for (size_t i = 0; i < table->n_columns; i++) {
        struct table_widths *widths = &table->widths[i];

        if (row->cells[i].width > widths->drawn) {
            widths->drawn = row->cells[i].width;
        }
        if (table->width_max > 0) {
            fold_measure(&row->cells[i], widths);
        }
    }
}

/* Headers may be names of columns from a query, so they are escaped like cells. */
static void measure(struct table *table)
{
    table->widths =
        xalloc_check(arena_calloc(&table->arena, table->n_columns + 1, sizeof *table->widths));
    table->header_row = make_row(table, table->headers);
    if (table->with_headers) {
        measure_row(table, table->header_row);
    }
    for (const struct table_row *row = table->first; row != NULL; row = row->next) {
        measure_row(table, row);
    }
}

bool table_fits(struct table *table)
{
    if (table->width_max == 0) {
        return true;
    }
    measure(table);
    return fold_fits(table->widths, table->n_columns, table->width_max);
}

bool table_is_turned(struct table *table)
{
    if (table->width_max == 0) {
        return false;
    }
    measure(table);
    return is_turned(table);
}

void table_draw(struct table *table, struct buffer *out)
{
    measure(table);
    switch (table->style) {
    case TABLE_GRID:
        if (is_turned(table)) {
            draw_turned(table, out);
            break;
        }
        if (table->width_max > 0) {
            fold_columns(table->widths, table->n_columns, table->width_max);
        }
        draw_grid(table, out);
        break;
    case TABLE_COMPACT:
        draw_compact(table, out);
        break;
    case TABLE_MARKDOWN:
        draw_markdown(table, out);
        break;
    case TABLE_CSV:
        draw_csv(table, out);
        break;
    }
}
