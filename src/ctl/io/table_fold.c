#include "ctl/io/table_fold.h"

#include "base/utf8.h"
#include "ctl/io/text.h"

#include <string.h>

/* Wide enough for any character. */
#define WIDTH_MIN 2

/* Returns the bytes of the character at the start of TEXT, which is valid UTF-8. */
static size_t next_character(const char *text, size_t size, size_t *ret_columns)
{
    uint32_t character;
    size_t n = utf8_decode(text, size, &character);

    *ret_columns = text_columns(character);
    return n;
}

/* A line may also end after these characters, so that addresses and URLs can be folded. Blanks at
 * the ends of lines are removed. */
static bool ends_word(char last)
{
    return strchr(",/:-_", last) != NULL;
}

size_t fold_widest_word(const struct table_cell *cell)
{
    size_t widest = 0;
    size_t width = 0;

    for (size_t i = 0; i < cell->size;) {
        size_t columns;

        i += next_character(cell->text + i, cell->size - i, &columns);
        width = cell->text[i - 1] == ' ' ? 0 : width + columns;
        widest = width > widest ? width : widest;
        if (ends_word(cell->text[i - 1])) {
            width = 0;
        }
    }
    return widest;
}

static void take(struct table_cell *cell, size_t size, size_t width)
{
    cell->text += size;
    cell->size -= size;
    cell->width -= width;
}

struct table_cell fold_line(struct table_cell *cell, size_t width)
{
    struct table_cell line = {.text = cell->text};
    struct table_cell words = line;

    if (cell->width <= width) {
        line = *cell;
    }
    while (line.size < cell->size) {
        size_t columns;
        size_t size = next_character(cell->text + line.size, cell->size - line.size, &columns);

        if (cell->text[line.size] == ' ') {
            words = line;
        }
        if (line.width + columns > width) {
            line = words.size > 0 ? words : line;
            break;
        }
        line.size += size;
        line.width += columns;
        if (ends_word(line.text[line.size - 1])) {
            words = line;
        }
    }
    take(cell, line.size, line.width);
    while (cell->size > 0 && cell->text[0] == ' ') {
        take(cell, 1, 1);
    }
    return line;
}

size_t fold_total(const size_t *widths, size_t n_columns)
{
    size_t total = 1;

    for (size_t i = 0; i < n_columns; i++) {
        total += widths[i] + 3; /* A blank on both sides, and a line. */
    }
    return total;
}

/* Returns the widest column that can be reduced; N_COLUMNS if there is none. */
static size_t find_widest(const size_t *widths, const size_t *word_widths, size_t n_columns)
{
    size_t widest = n_columns;

    for (size_t i = 0; i < n_columns; i++) {
        if (widths[i] > WIDTH_MIN && (word_widths == NULL || widths[i] > word_widths[i]) &&
            (widest == n_columns || widths[i] > widths[widest])) {
            widest = i;
        }
    }
    return widest;
}

void fold_columns(size_t *widths, const size_t *word_widths, size_t n_columns, size_t total_max)
{
    for (size_t i = 0; i < n_columns; i++) {
        widths[i] = widths[i] < total_max ? widths[i] : total_max;
    }
    for (size_t total = fold_total(widths, n_columns); total > total_max; total--) {
        size_t widest = find_widest(widths, word_widths, n_columns);

        if (widest == n_columns) {
            widest = find_widest(widths, NULL, n_columns);
        }
        if (widest == n_columns) {
            return;
        }
        widths[widest]--;
    }
}
