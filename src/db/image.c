/* The pages are in a tree of two levels: an image has leaves, and a leaf has pages. Leaves and
 * pages have reference counts and are shared by images. */
#include "db/image.h"

#include "base/crc32.h"

#include <endian.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/* A commit copies the list of leaves, and each leaf with a changed page. */
#define LEAF_PAGES 64

/* Positions in the file's header, whose numbers are big-endian, and versions of its format. */
#define HEADER_WRITE_VERSION  18
#define HEADER_READ_VERSION   19
#define HEADER_CHANGE_COUNTER 24
#define HEADER_N_PAGES        28
#define HEADER_N_FREE_PAGES   36
#define HEADER_SCHEMA_COOKIE  40
#define HEADER_VALID_FOR      92

#define HEADER_SIZE 100

#define VERSION_WITHOUT_LOG 1
#define VERSION_WITH_LOG    2

/* SQLite never uses the page at this offset. The engine leaves it uninitialized. */
#define LOCK_PAGE_OFFSET ((size_t)1 << 30)

struct page {
    atomic_uint n_references;
    uint32_t sum; /* sum_page() when the page was set. */
    _Alignas(8) char data[];
};

struct leaf {
    atomic_uint n_references;
    struct page *pages[LEAF_PAGES]; /* NULL: a free page. */
};

struct db_image {
    atomic_uint n_references;
    uint64_t number;
    uint64_t lineage;
    uint64_t digest; /* The sum of hash_page() for all pages. */
    size_t page_size;
    size_t n_pages;
    size_t n_leaves;
    struct leaf *leaves[]; /* NULL: free pages only. */
};

static void unref_page(struct page *page)
{
    if (page != NULL && atomic_fetch_sub(&page->n_references, 1) == 1) {
        free(page);
    }
}

static void unref_leaf(struct leaf *leaf)
{
    if (leaf == NULL || atomic_fetch_sub(&leaf->n_references, 1) != 1) {
        return;
    }
    for (size_t i = 0; i < LEAF_PAGES; i++) {
        unref_page(leaf->pages[i]);
    }
    free(leaf);
}

struct db_image *db_image_ref(struct db_image *image)
{
    atomic_fetch_add(&image->n_references, 1);
    return image;
}

void db_image_unref(struct db_image *image)
{
    if (image == NULL || atomic_fetch_sub(&image->n_references, 1) != 1) {
        return;
    }
    for (size_t i = 0; i < image->n_leaves; i++) {
        unref_leaf(image->leaves[i]);
    }
    free(image);
}

/* Creates an image of free pages. NULL: out of memory. */
static struct db_image *new_image(size_t page_size, size_t n_pages)
{
    size_t n_leaves = (n_pages + LEAF_PAGES - 1) / LEAF_PAGES;
    struct db_image *image = calloc(1, sizeof *image + n_leaves * sizeof image->leaves[0]);

    if (image != NULL) {
        atomic_init(&image->n_references, 1);
        image->page_size = page_size;
        image->n_pages = n_pages;
        image->n_leaves = n_leaves;
    }
    return image;
}

/* Returns leaf I for writing: a copy, if other images share it. NULL: out of memory. */
static struct leaf *own_leaf(struct db_image *image, size_t i)
{
    struct leaf *shared = image->leaves[i];
    struct leaf *leaf;

    if (shared != NULL && atomic_load(&shared->n_references) == 1) {
        return shared;
    }
    leaf = calloc(1, sizeof *leaf);
    if (leaf == NULL) {
        return NULL;
    }
    atomic_init(&leaf->n_references, 1);
    for (size_t j = 0; shared != NULL && j < LEAF_PAGES; j++) {
        leaf->pages[j] = shared->pages[j];
        if (leaf->pages[j] != NULL) {
            atomic_fetch_add(&leaf->pages[j]->n_references, 1);
        }
    }
    unref_leaf(shared);
    image->leaves[i] = leaf;
    return leaf;
}

/* Returns the checksum of the bytes of page NUMBER that are equal on all members. */
static uint32_t sum_page(size_t page_size, size_t number, const char *data)
{
    char header[HEADER_SIZE];

    if ((number - 1) * page_size == LOCK_PAGE_OFFSET) {
        return 0;
    }
    if (number > 1) {
        return crc32_add(0, data, page_size);
    }
    memcpy(header, data, sizeof header);
    header[HEADER_WRITE_VERSION] = 0;
    header[HEADER_READ_VERSION] = 0;
    memset(header + HEADER_CHANGE_COUNTER, 0, sizeof(uint32_t));
    memset(header + HEADER_VALID_FOR, 0, sizeof(uint32_t));
    return crc32_add(crc32_add(0, header, sizeof header), data + sizeof header,
                     page_size - sizeof header);
}

static uint32_t sum_of(const struct page *page)
{
    return page == NULL ? 0 : page->sum;
}

/* Returns what a page adds to the digest. A page of zeros counts like one that was never written,
 * because a snapshot of the engine doesn't tell them apart. Each step is reversible, so another
 * checksum or number always gives another hash. */
static uint64_t hash_page(uint32_t sum, size_t number)
{
    uint64_t hash;

    if (sum == 0) {
        return 0;
    }
    hash = ((uint64_t)number << 32 | sum) * UINT64_C(0x9e3779b97f4a7c15);
    hash = (hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

static const struct page *find_page(const struct db_image *image, size_t number)
{
    const struct leaf *leaf = image->leaves[(number - 1) / LEAF_PAGES];

    return leaf == NULL ? NULL : leaf->pages[(number - 1) % LEAF_PAGES];
}

static uint64_t add_hashes(const struct db_image *image)
{
    uint64_t digest = 0;

    for (size_t number = 1; number <= image->n_pages; number++) {
        digest += hash_page(sum_of(find_page(image, number)), number);
    }
    return digest;
}

/* Sets page NUMBER to a copy of DATA and returns the copy. NULL: out of memory. */
static char *set_page(struct db_image *image, size_t number, const void *data)
{
    struct leaf *leaf = own_leaf(image, (number - 1) / LEAF_PAGES);
    struct page *page = malloc(sizeof *page + image->page_size);
    struct page **place;

    if (leaf == NULL || page == NULL) {
        free(page);
        return NULL;
    }
    atomic_init(&page->n_references, 1);
    memcpy(page->data, data, image->page_size);
    page->sum = sum_page(image->page_size, number, page->data);
    place = &leaf->pages[(number - 1) % LEAF_PAGES];
    image->digest += hash_page(page->sum, number) - hash_page(sum_of(*place), number);
    unref_page(*place);
    *place = page;
    return page->data;
}

static uint32_t word_at(const char *header, size_t offset)
{
    uint32_t word;

    memcpy(&word, header + offset, sizeof word);
    return be32toh(word);
}

static void set_word(char *header, size_t offset, uint32_t value)
{
    uint32_t word = htobe32(value);

    memcpy(header + offset, &word, sizeof word);
}

/* Sets page 1 to FIRST with a changed header (see db_image_page()). False: out of memory. */
static bool set_header(struct db_image *image, const char *first)
{
    static atomic_uint_least64_t n_images;
    char *header = set_page(image, 1, first);

    image->number = atomic_fetch_add(&n_images, 1) + 1;
    image->lineage = image->number;
    if (header != NULL) {
        header[HEADER_WRITE_VERSION] = VERSION_WITHOUT_LOG;
        header[HEADER_READ_VERSION] = VERSION_WITHOUT_LOG;
        set_word(header, HEADER_CHANGE_COUNTER, (uint32_t)image->number);
        set_word(header, HEADER_VALID_FOR, (uint32_t)image->number);
    }
    return header != NULL;
}

static int open_database(const struct db_file *database, struct db_image **ret_image,
                         struct error *error)
{
    /* wal_apply() has checked the database. */
    size_t page_size = (size_t)(uint8_t)database->data[16] << 8 | (uint8_t)database->data[17];
    const size_t n_stated = word_at(database->data, HEADER_N_PAGES);
    struct db_image *image;
    size_t n_pages;
    bool complete;

    page_size = page_size == 1 ? 65536 : page_size;
    n_pages = database->size / page_size;
    /* The engine keeps the pages that a vacuum has cut off until its next checkpoint. */
    image = new_image(page_size, n_stated > 0 && n_stated < n_pages ? n_stated : n_pages);
    complete = image != NULL && set_header(image, database->data);
    for (size_t i = 1; complete && i < image->n_pages; i++) {
        complete = set_page(image, i + 1, database->data + i * page_size) != NULL;
    }
    if (!complete) {
        db_image_unref(image);
        return error_no_memory(error);
    }
    *ret_image = image;
    return ERROR_NONE;
}

int db_image_open(struct db_files *files, struct db_image **ret_image, struct error *error)
{
    int rv = wal_apply(&files->database, files->log, files->log_size, error);

    if (rv == ERROR_NONE) {
        rv = open_database(&files->database, ret_image, error);
    }
    db_files_close(files);
    return rv;
}

/* To be called when the database has shrunk. False: out of memory. */
static bool drop_cut_pages(struct db_image *image)
{
    struct leaf *last = own_leaf(image, image->n_leaves - 1);

    for (size_t i = (image->n_pages - 1) % LEAF_PAGES + 1; last != NULL && i < LEAF_PAGES; i++) {
        unref_page(last->pages[i]);
        last->pages[i] = NULL;
    }
    image->digest = add_hashes(image);
    return last != NULL;
}

int db_image_change(const struct db_image *image, const unsigned long *numbers, const void *pages,
                    size_t n_pages, struct db_image **ret_image, struct error *error)
{
    const char *first = db_image_page(image, 1);
    struct db_image *next;
    bool complete;

    for (size_t i = 0; i < n_pages; i++) {
        if (numbers[i] == 1) {
            first = (const char *)pages + i * image->page_size;
        }
    }
    if (word_at(first, HEADER_N_PAGES) == 0) {
        return error_set(error, ERROR_CORRUPT, "A commit left no page of the database");
    }
    next = new_image(image->page_size, word_at(first, HEADER_N_PAGES));
    complete = next != NULL;
    if (complete) {
        next->digest = image->digest;
    }
    for (size_t i = 0; complete && i < next->n_leaves && i < image->n_leaves; i++) {
        next->leaves[i] = image->leaves[i];
        if (next->leaves[i] != NULL) {
            atomic_fetch_add(&next->leaves[i]->n_references, 1);
        }
    }
    for (size_t i = 0; complete && i < n_pages; i++) {
        /* Skips pages past the end of the file, which the same commit truncated. */
        if (numbers[i] > 1 && numbers[i] <= next->n_pages) {
            complete =
                set_page(next, numbers[i], (const char *)pages + i * image->page_size) != NULL;
        }
    }
    if (!complete || !set_header(next, first)) {
        db_image_unref(next);
        return error_no_memory(error);
    }
    if (next->n_pages < image->n_pages && !drop_cut_pages(next)) {
        db_image_unref(next);
        return error_no_memory(error);
    }
    if (db_image_schema(next) == db_image_schema(image)) {
        next->lineage = image->lineage;
    }
    *ret_image = next;
    return ERROR_NONE;
}

size_t db_image_page_size(const struct db_image *image)
{
    return image->page_size;
}

size_t db_image_size(const struct db_image *image)
{
    return image->n_pages * image->page_size;
}

size_t db_image_used_size(const struct db_image *image)
{
    size_t n_free = word_at(db_image_page(image, 1), HEADER_N_FREE_PAGES);

    return n_free < image->n_pages ? (image->n_pages - n_free) * image->page_size : 0;
}

const void *db_image_page(const struct db_image *image, size_t number)
{
    const struct page *page = find_page(image, number);

    return page == NULL ? NULL : page->data;
}

size_t db_image_next_change(const struct db_image *image, const struct db_image *other,
                            size_t number)
{
    while (number < image->n_pages) {
        const size_t i = number / LEAF_PAGES; /* That of the next page. */

        if (i < other->n_leaves && image->leaves[i] == other->leaves[i]) {
            number = (i + 1) * LEAF_PAGES;
        } else if (++number > other->n_pages ||
                   find_page(image, number) != find_page(other, number)) {
            return number;
        }
    }
    return 0;
}

uint64_t db_image_digest(const struct db_image *image)
{
    return image->digest;
}

uint64_t db_image_digest_of(const struct db_pages *pages)
{
    const size_t n_stated = word_at(pages->pages[0], HEADER_N_PAGES);
    uint64_t digest = 0;

    for (size_t number = 1; number <= pages->n_pages && number <= n_stated; number++) {
        const char *page = pages->pages[number - 1];

        if (page != NULL) {
            digest += hash_page(sum_page(pages->page_size, number, page), number);
        }
    }
    return digest;
}

bool db_image_has_page(const struct db_image *image, size_t number, const void *data)
{
    return number > image->n_pages ||
           sum_of(find_page(image, number)) == sum_page(image->page_size, number, data);
}

void db_image_copy_page(const struct db_image *image, size_t number, char *out)
{
    const char *page = db_image_page(image, number);

    if (page == NULL) {
        memset(out, 0, image->page_size);
        return;
    }
    memcpy(out, page, image->page_size);
    if (number == 1) {
        out[HEADER_WRITE_VERSION] = VERSION_WITH_LOG;
        out[HEADER_READ_VERSION] = VERSION_WITH_LOG;
    }
}

size_t db_image_find_damage(const struct db_image *image)
{
    for (size_t number = 1; number <= image->n_pages; number++) {
        const void *page = db_image_page(image, number);

        if (page != NULL && !db_image_has_page(image, number, page)) {
            return number;
        }
    }
    return 0;
}

uint64_t db_image_number(const struct db_image *image)
{
    return image->number;
}

uint64_t db_image_lineage(const struct db_image *image)
{
    return image->lineage;
}

uint32_t db_image_schema(const struct db_image *image)
{
    return word_at(db_image_page(image, 1), HEADER_SCHEMA_COOKIE);
}
