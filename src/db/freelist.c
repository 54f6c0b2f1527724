/* The freelist is a chain of trunks, which begins in page 1. A trunk lists its successor and up to
 * 1,000 leaves. This file counts how often each page is listed, as one counts references. So it can
 * replace a trunk in the middle of the chain without reading the other trunks. */
#include "db/freelist.h"

#include "base/buffer.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

/* Positions in page 1, and in a trunk. */
enum { FILE_RESERVED_SIZE = 20, FILE_FREELIST = 32, FILE_N_FREE = 36 };
enum { TRUNK_NEXT = 0, TRUNK_N_LEAVES = 4, TRUNK_LEAVES = 8 };

struct freelist_entry {
    uint32_t n_listings; /* As a leaf or as a successor. Wrong if it differs from IS_FREE. */
    uint32_t n_links;    /* As a successor. */
    bool is_free;
    bool is_counted; /* It is page 1 or a trunk, and the counts include what it lists. */
};

/* A trunk that was added to the counts (DELTA is 1), or subtracted from them (-1). */
struct counting {
    uint32_t number;
    const uint8_t *page;
    int delta;
    uint32_t next; /* Its successor; 0: none. */
};

/* From the list's image to another one, or to the result of a step. */
struct change {
    struct db_freelist *list;
    const struct db_image *image;
    const struct db_written_page *written; /* NULL: this is no step. */
    size_t n_written;
    struct buffer countings;
};

static uint32_t word_at(const uint8_t *page, size_t offset)
{
    uint32_t word;

    memcpy(&word, page + offset, sizeof word);
    return be32toh(word);
}

static uint32_t n_pages_of(const struct db_image *image)
{
    return (uint32_t)(db_image_size(image) / db_image_page_size(image));
}

static int compare_number(const void *key, const void *page)
{
    const uint32_t x = *(const uint32_t *)key;
    const uint32_t y = ((const struct db_written_page *)page)->number;

    return (x > y) - (x < y);
}

struct db_written_page *db_written_page_find(const struct db_written_page *written,
                                             size_t n_written, uint32_t number)
{
    return n_written == 0 ? NULL
                          : bsearch(&number, written, n_written, sizeof *written, compare_number);
}

/* Returns page NUMBER as it is after the change. NULL: it can't be a trunk. */
static const uint8_t *new_trunk(const struct change *change, uint32_t number)
{
    const struct db_written_page *page =
        db_written_page_find(change->written, change->n_written, number);

    if (page != NULL) {
        return page->is_used && number != 1 ? NULL : page->data;
    }
    return number <= n_pages_of(change->image) ? db_image_page(change->image, number) : NULL;
}

/* -- Counting --------------------------------------------------------------- */

/* False: no free page has that NUMBER. A step doesn't change IS_FREE, because it is only tried. */
static bool count_page(struct change *change, uint32_t number, int delta)
{
    struct db_freelist *list = change->list;
    struct freelist_entry *entry;

    if (number < 2 || number > list->n_entries) {
        list->n_wrong += delta;
        return false;
    }
    entry = &list->entries[number];
    list->n_wrong -= entry->n_listings != entry->is_free;
    entry->n_listings += (uint32_t)delta;
    if (change->written == NULL) {
        entry->is_free = entry->n_listings > 0;
    }
    list->n_wrong += entry->n_listings != entry->is_free;
    list->n_listed += delta;
    return true;
}

/* Returns the successor; 0: none. PAGE may be NULL, or have any content. */
static uint32_t count_trunk(struct change *change, uint32_t number, const uint8_t *page, int delta)
{
    struct db_freelist *list = change->list;
    const uint8_t *first = db_image_page(change->image, 1);
    const size_t usable_size = db_image_page_size(change->image) - first[FILE_RESERVED_SIZE];
    const size_t n_leaves = number == 1 || page == NULL ? 0 : word_at(page, TRUNK_N_LEAVES);
    uint32_t next;

    list->entries[number].is_counted = delta > 0;
    if (page == NULL || n_leaves > (usable_size - TRUNK_LEAVES) / 4) {
        list->n_wrong += delta;
        return 0;
    }
    for (size_t i = 0; i < n_leaves; i++) {
        (void)count_page(change, word_at(page, TRUNK_LEAVES + 4 * i), delta);
    }
    next = word_at(page, number == 1 ? FILE_FREELIST : TRUNK_NEXT);
    if (next == 0 || !count_page(change, next, delta)) {
        return 0;
    }
    list->entries[next].n_links += (uint32_t)delta;
    list->n_descending += next <= number ? delta : 0;
    return next;
}

/* As count_trunk(), and notes it in change->countings. */
static uint32_t count(struct change *change, uint32_t number, const uint8_t *page, int delta)
{
    const struct counting counting = {number, page, delta,
                                      count_trunk(change, number, page, delta)};

    buffer_append(&change->countings, &counting, sizeof counting);
    return counting.next;
}

static size_t n_countings(const struct change *change)
{
    return change->countings.size / sizeof(struct counting);
}

static struct counting counting_at(const struct change *change, size_t i)
{
    struct counting counting;

    memcpy(&counting, change->countings.data + i * sizeof counting, sizeof counting);
    return counting;
}

/* To be called for each page that changes, and then follow_links(). */
static void replace_page(struct change *change, uint32_t number)
{
    if (change->list->entries[number].is_counted) {
        count(change, number, db_image_page(change->list->image, number), -1);
        count(change, number, new_trunk(change, number), 1);
    }
}

/* Adds the trunks that the chain has gained, and subtracts those that it has lost. In the other order,
 * the unchanged rest of the chain would be subtracted and added again. */
static void follow_links(struct change *change)
{
    const struct freelist_entry *entries = change->list->entries;
    const size_t n_replaced = n_countings(change);

    for (size_t i = 0; i < n_replaced; i++) {
        uint32_t number = counting_at(change, i).next;

        while (number != 0 && !entries[number].is_counted && entries[number].n_links > 0) {
            number = count(change, number, new_trunk(change, number), 1);
        }
    }
    for (size_t i = 0; i < n_replaced; i++) {
        uint32_t number = counting_at(change, i).next;

        while (number != 0 && entries[number].is_counted && entries[number].n_links == 0) {
            number = count(change, number, new_trunk(change, number), -1);
        }
    }
}

/* -- The next image --------------------------------------------------------- */

/* Ends CHANGE, which leads to IMAGE. Each trunk that page 1 leads to is counted then. So no other page
 * is counted if the total is right. */
static int move_to(struct change *change, struct db_image *image, struct error *error)
{
    struct db_freelist *list = change->list;
    int rv = ERROR_NONE;

    follow_links(change);
    db_image_unref(list->image);
    list->image = db_image_ref(image);
    if (buffer_failed(&change->countings)) {
        rv = error_no_memory(error);
    } else if (list->n_wrong != 0 ||
               list->n_listed != word_at(db_image_page(image, 1), FILE_N_FREE)) {
        rv = error_set(error, ERROR_CORRUPT, "Page 1 has a malformed freelist");
    }
    if (rv != ERROR_NONE) {
        db_freelist_close(list);
    }
    buffer_close(&change->countings);
    return rv;
}

static int read_changes(struct db_freelist *list, struct db_image *image, struct error *error)
{
    struct change change = {.list = list, .image = image};
    size_t number = 0;

    while ((number = db_image_next_change(list->image, image, number)) != 0) {
        replace_page(&change, (uint32_t)number);
    }
    return move_to(&change, image, error);
}

static int read_all(struct db_freelist *list, struct db_image *image, struct error *error)
{
    struct change change = {.list = list, .image = image};

    db_freelist_close(list);
    list->entries = calloc((size_t)n_pages_of(image) + 1, sizeof *list->entries);
    if (list->entries == NULL) {
        return error_no_memory(error);
    }
    list->n_entries = n_pages_of(image);
    count(&change, 1, db_image_page(image, 1), 1);
    return move_to(&change, image, error);
}

int db_freelist_update(struct db_freelist *list, struct db_image *image, struct error *error)
{
    int rv = ERROR_CORRUPT;

    if (list->image != NULL && n_pages_of(image) <= list->n_entries) {
        rv = read_changes(list, image, error);
    }
    /* Counts can't find former trunks that are lost from the chain, but still lead to each other. */
    return rv == ERROR_CORRUPT ? read_all(list, image, error) : rv;
}

void db_freelist_close(struct db_freelist *list)
{
    db_image_unref(list->image);
    free(list->entries);
    *list = (struct db_freelist){0};
}

bool db_freelist_has(const struct db_freelist *list, uint32_t number)
{
    return list->entries[number].is_free;
}

/* -- A step ----------------------------------------------------------------- */

/* True: the counts are right for the step CHANGE. With ascending trunks, no part of the chain can be
 * a circle of its own. */
static bool fits_step(const struct change *change, uint32_t last)
{
    const struct db_freelist *list = change->list;
    const uint32_t n_before = n_pages_of(list->image);
    int64_t n_removed = 0;

    for (uint32_t number = last + 1; number <= n_before; number++) {
        if (list->entries[number].n_listings > 0) {
            return false;
        }
        n_removed += list->entries[number].is_free;
    }
    for (size_t i = 0; i < change->n_written; i++) {
        const struct db_written_page *page = &change->written[i];
        const struct freelist_entry *entry = &list->entries[page->number];

        if (page->is_used ? entry->n_listings > 0 : !entry->is_counted) {
            return false;
        }
        n_removed += page->is_used && entry->is_free;
    }
    /* Each removed page counts as wrong, because it is still free in the image. */
    return list->n_wrong == n_removed && list->n_descending == 0 &&
           list->n_listed == word_at(change->written[0].data, FILE_N_FREE);
}

int db_freelist_check_step(struct db_freelist *list, const struct db_written_page *written,
                           size_t n_written, uint32_t last, struct error *error)
{
    struct change change = {
        .list = list, .image = list->image, .written = written, .n_written = n_written};
    int rv = ERROR_NONE;

    for (size_t i = 0; i < n_written; i++) {
        replace_page(&change, written[i].number);
    }
    follow_links(&change);
    if (buffer_failed(&change.countings)) {
        buffer_close(&change.countings);
        db_freelist_close(list);
        return error_no_memory(error);
    }
    if (!fits_step(&change, last)) {
        rv = error_set(error, ERROR_CORRUPT, "Page 1 has a freelist that doesn't fit the moves");
    }
    /* The step may never be committed. */
    for (size_t i = n_countings(&change); i-- > 0;) {
        const struct counting done = counting_at(&change, i);

        count_trunk(&change, done.number, done.page, -done.delta);
    }
    buffer_close(&change.countings);
    return rv;
}
