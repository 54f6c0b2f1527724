/* Walks all b-trees and the freelist. The pages aren't compared with their checksums here. A number
 * that has changed in memory gives one page two uses or none, which is an error. */
#include "db/page_map.h"

#include <assert.h>
#include <stdlib.h>

#define FILE_HEADER_SIZE 100
#define LOCK_PAGE_OFFSET ((size_t)1 << 30)

/* The first byte of a b-tree's page. */
#define INDEX_INTERIOR 2
#define TABLE_INTERIOR 5
#define INDEX_LEAF     10
#define TABLE_LEAF     13

/* Positions in its header. */
#define N_CELLS              3
#define RIGHT_CHILD          8
#define LEAF_HEADER_SIZE     8
#define INTERIOR_HEADER_SIZE 12

#define DEPTH_MAX 20 /* That of SQLite. */

/* The columns of sqlite_schema are type, name, tbl_name, rootpage and sql. */
#define ROOT_COLUMN 3

/* Serial types of a record's values. Those up to 4 are integers of so many bytes. */
#define SERIAL_INT32 4
#define SERIAL_BYTES 12

struct walk {
    struct page_map map;
    const struct page_map *last;
    size_t page_size;
    struct error *error;
};

/* A position in a page. */
struct cursor {
    uint32_t number;
    const uint8_t *page;
    size_t offset;
    size_t end;
};

uint64_t page_get_number(const uint8_t *bytes, size_t size)
{
    uint64_t number = 0;

    for (size_t i = 0; i < size; i++) {
        number = number << 8 | bytes[i];
    }
    return number;
}

void page_set_number(uint8_t *bytes, size_t size, uint64_t number)
{
    for (size_t i = size; i-- > 0; number >>= 8) {
        bytes[i] = (uint8_t)number;
    }
}

static int malformed(struct walk *walk, uint64_t number)
{
    return error_set(walk->error, ERROR_CORRUPT, "Page %llu of the database is malformed",
                     (unsigned long long)number);
}

static bool has_bytes(const struct cursor *at, uint64_t size)
{
    return at->offset <= at->end && size <= at->end - at->offset;
}

/* False: it doesn't end before at->end. */
static bool take_varint(struct cursor *at, uint64_t *ret_value)
{
    uint64_t value = 0;

    for (unsigned i = 0; at->offset < at->end; i++) {
        const uint8_t byte = at->page[at->offset++];

        value = i == 8 ? value << 8 | byte : value << 7 | (byte & 0x7fu);
        if (i == 8 || byte < 0x80) {
            *ret_value = value;
            return true;
        }
    }
    return false;
}

static struct cursor start_of(const struct walk *walk, uint32_t number)
{
    return (struct cursor){number, db_image_page(walk->map.image, number), 0, walk->page_size};
}

/* Gives USE to the page whose number has SIZE bytes at AT. Sets RET_START to the start of that page,
 * whose content is NULL only for a free one. */
static int follow(struct walk *walk, const struct cursor *at, size_t size, enum page_use use,
                  struct cursor *ret_start)
{
    const uint64_t number = has_bytes(at, size) ? page_get_number(at->page + at->offset, size) : 0;
    struct page_entry *entry;

    if (number == 0 || number > walk->map.n_pages) {
        return malformed(walk, at->number);
    }
    entry = &walk->map.entries[number];
    *ret_start = start_of(walk, (uint32_t)number);
    if (entry->use != PAGE_UNKNOWN || (ret_start->page == NULL && use != PAGE_FREE)) {
        return malformed(walk, at->number);
    }
    *entry = (struct page_entry){.parent = at->number,
                                 .offset = (uint16_t)at->offset,
                                 .size = (uint8_t)size,
                                 .use = use & 7};
    walk->map.entries[at->number].is_childless = false;
    return ERROR_NONE;
}

static bool is_end_of_list(const struct cursor *at)
{
    return page_get_number(at->page + at->offset, PAGE_NUMBER_SIZE) == 0;
}

static int walk_overflow(struct walk *walk, struct cursor at)
{
    int rv;

    do {
        struct cursor next = {0};

        rv = follow(walk, &at, PAGE_NUMBER_SIZE, PAGE_CHILD, &next);
        at = next;
    } while (rv == ERROR_NONE && !is_end_of_list(&at));
    return rv;
}

/* Returns how many bytes of a cell's payload are in the b-tree's own page. */
static size_t local_size(const struct walk *walk, uint8_t type, uint64_t payload_size)
{
    const size_t usable = walk->page_size;
    const size_t most = type == TABLE_LEAF ? usable - 35 : (usable - 12) * 64 / 255 - 23;
    const size_t least = (usable - 12) * 32 / 255 - 23;
    size_t size;

    if (payload_size <= most) {
        return (size_t)payload_size;
    }
    size = least + (size_t)((payload_size - least) % (usable - PAGE_NUMBER_SIZE));
    return size <= most ? size : least;
}

/* The depth of the calls is at most twice DEPTH_MAX. */
static int walk_tree(struct walk *walk, struct cursor start, bool is_schema, unsigned depth);

/* RECORD is the local part of a row of sqlite_schema. */
static int walk_root(struct walk *walk, struct cursor record)
{
    struct cursor value = record;
    struct cursor root = {0};
    uint64_t skipped = 0;
    uint64_t type = 0;
    bool is_valid = take_varint(&record, &skipped);
    int rv;

    for (unsigned i = 0; is_valid && i < ROOT_COLUMN; i++) {
        is_valid = take_varint(&record, &type) && type >= SERIAL_BYTES;
        skipped += (type - SERIAL_BYTES) / 2;
    }
    if (!is_valid || !take_varint(&record, &type)) {
        return malformed(walk, record.number);
    }
    if (type == 0 || type > SERIAL_INT32) {
        return ERROR_NONE; /* A view or a trigger has the constant 0. */
    }
    if (!has_bytes(&value, skipped + type)) {
        return error_set(walk->error, ERROR_TOO_LARGE, "The name of a table or index is too long");
    }
    value.offset += (size_t)skipped;
    rv = follow(walk, &value, (size_t)type, PAGE_ROOT, &root);
    return rv != ERROR_NONE ? rv : walk_tree(walk, root, false, 1);
}

static int walk_payload(struct walk *walk, struct cursor cell, uint8_t type, bool is_schema)
{
    uint64_t payload_size = 0;
    uint64_t row_id;
    size_t size;
    int rv = ERROR_NONE;

    if (!take_varint(&cell, &payload_size) ||
        (type == TABLE_LEAF && !take_varint(&cell, &row_id))) {
        return malformed(walk, cell.number);
    }
    size = local_size(walk, type, payload_size);
    if (!has_bytes(&cell, size)) {
        return malformed(walk, cell.number);
    }
    if (is_schema) {
        rv = walk_root(walk,
                       (struct cursor){cell.number, cell.page, cell.offset, cell.offset + size});
    }
    cell.offset += size;
    return rv == ERROR_NONE && size < payload_size ? walk_overflow(walk, cell) : rv;
}

static int walk_child(struct walk *walk, const struct cursor *at, bool is_schema, unsigned depth)
{
    struct cursor child = {0};
    int rv = follow(walk, at, PAGE_NUMBER_SIZE, PAGE_CHILD, &child);

    return rv != ERROR_NONE ? rv : walk_tree(walk, child, is_schema, depth + 1);
}

/* The last map keeps its image, so a page at the same address is the same page. */
static bool is_known_childless(const struct walk *walk, const struct cursor *start)
{
    const struct page_map *last = walk->last;

    return start->number <= last->n_pages && last->entries[start->number].is_childless &&
           db_image_page(last->image, start->number) == start->page;
}

static int walk_tree(struct walk *walk, struct cursor start, bool is_schema, unsigned depth)
{
    const size_t header = start.number == 1 ? FILE_HEADER_SIZE : 0;
    struct cursor at = start;
    size_t n_cells;
    size_t cells;
    uint8_t type;
    bool is_leaf;
    int rv = ERROR_NONE;

    assert(start.page != NULL); /* Only a free page may be missing. */

    walk->map.entries[start.number].is_childless = true; /* Until follow() finds a child. */
    if (is_known_childless(walk, &start)) {
        return ERROR_NONE;
    }
    type = start.page[header];
    is_leaf = type == INDEX_LEAF || type == TABLE_LEAF;
    n_cells = (size_t)page_get_number(start.page + header + N_CELLS, 2);
    cells = header + (is_leaf ? LEAF_HEADER_SIZE : INTERIOR_HEADER_SIZE);
    if ((!is_leaf && type != INDEX_INTERIOR && type != TABLE_INTERIOR) || depth > DEPTH_MAX ||
        cells + 2 * n_cells > start.end) {
        return malformed(walk, start.number);
    }
    for (size_t i = 0; rv == ERROR_NONE && i < n_cells; i++) {
        at.offset = (size_t)page_get_number(start.page + cells + 2 * i, 2);
        if (!is_leaf) {
            rv = walk_child(walk, &at, is_schema, depth);
            at.offset += PAGE_NUMBER_SIZE;
        }
        if (rv == ERROR_NONE && type != TABLE_INTERIOR) {
            rv = walk_payload(walk, at, type, is_schema);
        }
    }
    at.offset = header + RIGHT_CHILD;
    return rv != ERROR_NONE || is_leaf ? rv : walk_child(walk, &at, is_schema, depth);
}

static int walk_trunk(struct walk *walk, struct cursor trunk)
{
    struct cursor leaf;
    uint64_t n_leaves;
    int rv = ERROR_NONE;

    if (trunk.page == NULL) {
        return malformed(walk, trunk.number);
    }
    n_leaves = page_get_number(trunk.page + PAGE_TRUNK_N_LEAVES, PAGE_NUMBER_SIZE);
    for (size_t i = 0; rv == ERROR_NONE && i < n_leaves; i++) {
        trunk.offset = PAGE_TRUNK_LEAVES + i * PAGE_NUMBER_SIZE;
        rv = follow(walk, &trunk, PAGE_NUMBER_SIZE, PAGE_FREE, &leaf);
    }
    return rv;
}

static int walk_freelist(struct walk *walk)
{
    struct cursor at = start_of(walk, 1);
    int rv = ERROR_NONE;

    at.offset = PAGE_HEADER_FIRST_TRUNK;
    while (rv == ERROR_NONE && !is_end_of_list(&at)) {
        struct cursor trunk = {0};

        rv = follow(walk, &at, PAGE_NUMBER_SIZE, PAGE_FREE, &trunk);
        if (rv == ERROR_NONE) {
            rv = walk_trunk(walk, trunk);
        }
        at = trunk;
    }
    return rv;
}

static int walk_all(struct walk *walk)
{
    const size_t lock_page = LOCK_PAGE_OFFSET / walk->page_size + 1;
    int rv;

    walk->map.entries[1].use = PAGE_ROOT;
    if (lock_page <= walk->map.n_pages) {
        walk->map.entries[lock_page].use = PAGE_LOCK;
    }
    rv = walk_tree(walk, start_of(walk, 1), true, 1);
    if (rv == ERROR_NONE) {
        rv = walk_freelist(walk);
    }
    for (uint32_t number = 1; rv == ERROR_NONE && number <= walk->map.n_pages; number++) {
        if (walk->map.entries[number].use == PAGE_UNKNOWN) {
            rv = error_set(walk->error, ERROR_CORRUPT,
                           "Page %lu of the database is neither used nor free",
                           (unsigned long)number);
        }
    }
    return rv;
}

int page_map_update(struct page_map *map, struct db_image *image, struct error *error)
{
    struct walk walk = {.last = map, .page_size = db_image_page_size(image), .error = error};
    int rv;

    walk.map.n_pages = (uint32_t)(db_image_size(image) / walk.page_size);
    walk.map.entries = calloc((size_t)walk.map.n_pages + 1, sizeof *walk.map.entries);
    if (walk.map.entries == NULL) {
        return error_no_memory(error);
    }
    walk.map.image = db_image_ref(image);
    rv = walk_all(&walk);
    if (rv != ERROR_NONE) {
        page_map_close(&walk.map);
        return rv;
    }
    page_map_close(map);
    *map = walk.map;
    return ERROR_NONE;
}

void page_map_close(struct page_map *map)
{
    db_image_unref(map->image);
    free(map->entries);
    *map = (struct page_map){0};
}
