/* This file reads SQLite's format by itself, and must use nothing of page_map.h and vacuum.c: a
 * shared mistake would pass the check.
 *
 * A step is right if all of this holds:
 * - A used page that stays changes only in its pointers to pages that are cut off.
 * - Each such pointer then leads to a formerly free page. That page equals the one that is cut off,
 *   again except for such pointers.
 * - So each used page that is cut off is reached.
 * - The new freelist has each other free page that stays, once (freelist.h).
 *
 * A pointer that this file overlooks makes it refuse a right step, and not accept a wrong one. */
#include "db/vacuum_check.h"

#include <stdlib.h>
#include <string.h>

/* Positions in page 1. */
enum {
    FILE_RESERVED_SIZE = 20,
    FILE_N_PAGES = 28,
    FILE_COOKIE = 40,
    FILE_HEADER_END = 100,
};

/* The first byte of a used page. That of an overflow page is the highest one of a page's number. */
enum {
    OVERFLOW_PAGE = 0,
    INDEX_INTERIOR = 2,
    TABLE_INTERIOR = 5,
    INDEX_LEAF = 10,
    TABLE_LEAF = 13
};

#define SCHEMA_DEPTH_MAX 20

/* The used page FROM of the image is page TO after the step. */
struct pair {
    uint32_t from;
    uint32_t to;
};

struct check {
    const struct db_image *image;
    size_t page_size;
    size_t usable_size;
    uint32_t n_before; /* Pages. */
    uint32_t n_after;
    struct db_freelist *freelist;    /* Of the image. */
    struct buffer schema;            /* The numbers of the pages of sqlite_schema, as uint32_t. */
    bool *is_moved;                  /* For each page that is cut off. */
    struct db_written_page *written; /* Sorted by their numbers. */
    size_t n_written;
    struct pair *pairs; /* To be compared: at most one for each written page. */
    size_t n_pairs;
    uint32_t n_moved;
    bool has_moved_root;

    /* The comparison of one pair. */
    uint32_t number; /* In the image. */
    bool is_in_schema;
    uint8_t *expected;     /* That page, which gets the new pointers. */
    const uint8_t *actual; /* What the step has. */

    struct error *error;
};

static int refuse(const struct check *check, uint32_t number, const char *why)
{
    return error_set(check->error, ERROR_CORRUPT, "Page %lu %s", (unsigned long)number, why);
}

static uint32_t read_integer(const uint8_t *bytes, size_t size)
{
    uint32_t value = 0;

    while (size-- > 0) {
        value = value << 8 | *bytes++;
    }
    return value;
}

/* Reads a varint of check->expected, and advances *OFFSET. That is beyond the page after an error. */
static uint64_t read_varint(const struct check *check, size_t *offset)
{
    uint64_t value = 0;

    for (unsigned n_bytes = 1; *offset < check->usable_size; n_bytes++) {
        const uint8_t byte = check->expected[(*offset)++];

        if (n_bytes == 9) {
            return value << 8 | byte;
        }
        value = value << 7 | (byte & 0x7fu);
        if ((byte & 0x80) == 0) {
            return value;
        }
    }
    *offset = check->usable_size + 1;
    return 0;
}

/* -- The pages of the step -------------------------------------------------- */

static int compare_numbers(const void *a, const void *b)
{
    const uint32_t x = ((const struct db_written_page *)a)->number;
    const uint32_t y = ((const struct db_written_page *)b)->number;

    return (x > y) - (x < y);
}

/* NULL: the step doesn't write page NUMBER. */
static struct db_written_page *find_written(const struct check *check, uint32_t number)
{
    return db_written_page_find(check->written, check->n_written, number);
}

static int read_step(struct check *check, const struct buffer *step)
{
    for (size_t i = 0; i < check->n_written; i++) {
        const uint8_t *at = (const uint8_t *)step->data + i * (sizeof(uint32_t) + check->page_size);
        struct db_written_page *page = &check->written[i];

        memcpy(&page->number, at, sizeof page->number);
        page->data = at + sizeof page->number;
        if (i == 0) {
            check->n_after = read_integer(page->data + FILE_N_PAGES, 4);
            if (page->number != 1 || check->n_after >= check->n_before) {
                return refuse(check, 1, "isn't the first of the step, or states no smaller size");
            }
        }
        if (page->number == 0 || page->number > check->n_after) {
            return refuse(check, page->number, "is beyond the end");
        }
        page->is_used = !db_freelist_has(check->freelist, page->number);
    }
    qsort(check->written, check->n_written, sizeof *check->written, compare_numbers);
    for (size_t i = 1; i < check->n_written; i++) {
        if (check->written[i].number == check->written[i - 1].number) {
            return refuse(check, check->written[i].number, "is written twice");
        }
    }
    return ERROR_NONE;
}

/* -- The used pages --------------------------------------------------------- */

static size_t tree_header_at(uint32_t number)
{
    return number == 1 ? FILE_HEADER_END : 0;
}

/* Returns the offset of cell I of a b-tree's page. It is beyond the page after an error. */
static size_t cell_at(const struct check *check, const uint8_t *page, size_t header, size_t i)
{
    const bool is_leaf = page[header] == INDEX_LEAF || page[header] == TABLE_LEAF;
    const size_t place = header + (is_leaf ? 8 : 12) + 2 * i;

    return place + 2 <= check->usable_size ? read_integer(page + place, 2) : check->usable_size;
}

static bool is_in_schema(const struct check *check, uint32_t number)
{
    for (size_t at = 0; at < check->schema.size; at += sizeof number) {
        if (memcmp(check->schema.data + at, &number, sizeof number) == 0) {
            return true;
        }
    }
    return false;
}

/* False: the tree is malformed, or check->schema has no memory. */
static bool mark_schema(struct check *check, uint32_t number, unsigned depth)
{
    const size_t header = tree_header_at(number);
    const uint8_t *page;
    size_t n_cells;

    if (number == 0 || number > check->n_before || depth > SCHEMA_DEPTH_MAX ||
        is_in_schema(check, number) || buffer_failed(&check->schema)) {
        return false;
    }
    buffer_append(&check->schema, &number, sizeof number);
    page = db_image_page(check->image, number);
    if (page == NULL || page[header] != TABLE_INTERIOR) {
        return page != NULL && page[header] == TABLE_LEAF;
    }
    n_cells = read_integer(page + header + 3, 2);
    for (size_t i = 0; i <= n_cells; i++) {
        const size_t offset = i < n_cells ? cell_at(check, page, header, i) : header + 8;

        if (offset + 4 > check->usable_size ||
            !mark_schema(check, read_integer(page + offset, 4), depth + 1)) {
            return false;
        }
    }
    return true;
}

/* The compared page has a pointer of SIZE bytes at OFFSET. If its page is cut off, the step's new
 * pointer is accepted, and both pages will be compared. */
static int check_pointer(struct check *check, size_t offset, size_t size)
{
    struct db_written_page *target;
    struct pair pair;

    if (offset + size > check->usable_size) {
        return refuse(check, check->number, "is malformed");
    }
    pair.from = read_integer(check->expected + offset, size);
    pair.to = read_integer(check->actual + offset, size);
    if (pair.from <= check->n_after) {
        return ERROR_NONE;
    }
    if (pair.from > check->n_before || db_freelist_has(check->freelist, pair.from) ||
        check->is_moved[pair.from - check->n_after - 1]) {
        return refuse(check, check->number, "is malformed");
    }
    target = find_written(check, pair.to);
    if (target == NULL || target->is_used) {
        return refuse(check, check->number, "doesn't point to the new place of its child");
    }
    check->is_moved[pair.from - check->n_after - 1] = true;
    target->is_used = true;
    check->pairs[check->n_pairs++] = pair;
    check->n_moved++;
    memcpy(check->expected + offset, check->actual + offset, size);
    return ERROR_NONE;
}

/* The page has a row of sqlite_schema from START to END. Its fourth value is the number of a root. */
static int check_root(struct check *check, size_t start, size_t end)
{
    const uint32_t n_moved = check->n_moved;
    size_t offset = start;
    uint64_t value_at = start + read_varint(check, &offset);
    uint64_t type;
    int rv;

    for (unsigned i = 0; i < 3; i++) {
        value_at += (read_varint(check, &offset) - 13) / 2; /* A text. */
    }
    type = read_varint(check, &offset); /* From 1 to 4: an integer of so many bytes. */
    if (type < 1 || type > 4 || value_at > end || type > end - value_at) {
        return ERROR_NONE;
    }
    rv = check_pointer(check, (size_t)value_at, (size_t)type);
    check->has_moved_root = check->has_moved_root || check->n_moved > n_moved;
    return rv;
}

/* OFFSET is that of a cell with a payload, after its pointer to a child. */
static int check_payload(struct check *check, uint8_t type, size_t offset)
{
    /* The letters are those of "Cell Payload Overflow Pages" in SQLite's "Database File Format". */
    const uint64_t u = check->usable_size;
    const uint64_t p = read_varint(check, &offset);
    const uint64_t x = type == TABLE_LEAF ? u - 35 : (u - 12) * 64 / 255 - 23;
    const uint64_t m = (u - 12) * 32 / 255 - 23;
    const uint64_t k = m + (p - m) % (u - 4);
    size_t end;
    int rv = ERROR_NONE;

    if (type == TABLE_LEAF) {
        (void)read_varint(check, &offset); /* The row's id. */
    }
    end = offset + (size_t)(p <= x ? p : k <= x ? k : m);
    if (end > u) {
        return refuse(check, check->number, "is malformed");
    }
    if (check->is_in_schema) {
        rv = check_root(check, offset, end);
    }
    return rv == ERROR_NONE && p > x ? check_pointer(check, end, 4) : rv;
}

static int check_pointers(struct check *check)
{
    const size_t header = tree_header_at(check->number);
    const uint8_t type = check->expected[header];
    const bool is_interior = type == INDEX_INTERIOR || type == TABLE_INTERIOR;
    const size_t n_cells = read_integer(check->expected + header + 3, 2);
    int rv;

    if (type == OVERFLOW_PAGE) {
        return check_pointer(check, 0, 4);
    }
    if (!is_interior && type != INDEX_LEAF && type != TABLE_LEAF) {
        return refuse(check, check->number, "is malformed");
    }
    rv = is_interior ? check_pointer(check, header + 8, 4) : ERROR_NONE;
    for (size_t i = 0; rv == ERROR_NONE && i < n_cells; i++) {
        size_t offset = cell_at(check, check->expected, header, i);

        if (is_interior) {
            rv = check_pointer(check, offset, 4);
            offset += 4;
        }
        if (rv == ERROR_NONE && type != TABLE_INTERIOR) {
            rv = check_payload(check, type, offset);
        }
    }
    return rv;
}

static int compare_pair(struct check *check, struct pair pair)
{
    int rv;

    check->number = pair.from;
    check->is_in_schema = is_in_schema(check, pair.from);
    check->actual = find_written(check, pair.to)->data;
    db_image_copy_page(check->image, pair.from, (char *)check->expected);
    rv = check_pointers(check);
    if (pair.from == 1) { /* These four numbers are checked elsewhere. */
        memcpy(check->expected + FILE_N_PAGES, check->actual + FILE_N_PAGES,
               FILE_COOKIE + 4 - FILE_N_PAGES);
    }
    return rv == ERROR_NONE && memcmp(check->expected, check->actual, check->page_size) != 0
               ? refuse(check, pair.from, "would get another content")
               : rv;
}

static int compare_used_pages(struct check *check)
{
    int rv = mark_schema(check, 1, 1) ? ERROR_NONE : refuse(check, 1, "has a malformed schema");

    if (buffer_failed(&check->schema)) {
        return error_no_memory(check->error);
    }
    for (size_t i = 0; i < check->n_written; i++) {
        const uint32_t number = check->written[i].number;

        if (check->written[i].is_used) {
            check->pairs[check->n_pairs++] = (struct pair){number, number};
        }
    }
    for (size_t i = 0; rv == ERROR_NONE && i < check->n_pairs; i++) {
        rv = compare_pair(check, check->pairs[i]);
    }
    return rv;
}

static int check_totals(const struct check *check, size_t lock_page)
{
    const uint8_t *first = check->written[0].data;
    uint32_t n_to_move = 0;

    for (uint32_t number = check->n_after + 1; number <= check->n_before; number++) {
        n_to_move += number != lock_page && !db_freelist_has(check->freelist, number);
    }
    if (check->n_moved != n_to_move) {
        return refuse(check, check->n_after, "would be the last one, but a later one is in use");
    }
    /* Without a new cookie, connections would go on using the former root. */
    if (read_integer(first + FILE_COOKIE, 4) !=
        db_image_schema(check->image) + check->has_moved_root) {
        return refuse(check, 1, "has a wrong schema cookie");
    }
    return ERROR_NONE;
}

static int check_step(struct check *check, const struct buffer *step)
{
    /* SQLite never uses the page at 1 GiB. */
    const size_t lock_page = ((size_t)1 << 30) / check->page_size + 1;
    int rv = read_step(check, step);

    if (rv != ERROR_NONE) {
        return rv;
    }
    if (lock_page <= check->n_after &&
        (lock_page == check->n_after || find_written(check, (uint32_t)lock_page) != NULL)) {
        return refuse(check, (uint32_t)lock_page, "is reserved");
    }
    check->is_moved = calloc(check->n_before - check->n_after, sizeof *check->is_moved);
    rv = check->is_moved == NULL ? error_no_memory(check->error) : compare_used_pages(check);
    rv = rv != ERROR_NONE ? rv : check_totals(check, lock_page);
    return rv != ERROR_NONE
               ? rv
               : db_freelist_check_step(check->freelist, check->written, check->n_written,
                                        check->n_after, check->error);
}

int db_vacuum_check(struct db_freelist *freelist, struct db_image *image, const struct buffer *step,
                    struct error *error)
{
    const size_t page_size = db_image_page_size(image);
    const uint8_t *first = db_image_page(image, 1);
    struct check check = {.image = image,
                          .page_size = page_size,
                          .usable_size = page_size - first[FILE_RESERVED_SIZE],
                          .n_before = (uint32_t)(db_image_size(image) / page_size),
                          .freelist = freelist,
                          .n_written = step->size / (sizeof(uint32_t) + page_size),
                          .error = error};
    int rv;

    if (check.n_written == 0 || step->size % (sizeof(uint32_t) + page_size) != 0) {
        return error_set(error, ERROR_CORRUPT, "The step doesn't consist of whole pages");
    }
    rv = db_freelist_update(freelist, image, error);
    if (rv != ERROR_NONE) {
        return rv;
    }
    check.written = calloc(check.n_written, sizeof *check.written);
    check.pairs = calloc(check.n_written, sizeof *check.pairs);
    check.expected = malloc(page_size);
    if (check.written == NULL || check.pairs == NULL || check.expected == NULL) {
        rv = error_no_memory(error);
    } else {
        rv = check_step(&check, step);
    }
    buffer_close(&check.schema);
    free(check.is_moved);
    free(check.written);
    free(check.pairs);
    free(check.expected);
    return rv;
}
