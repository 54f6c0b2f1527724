/* SQLite judges each step of a vacuum, and writes between the steps. */
#include "db/structure.h"
#include "db/vacuum.h"
#include "db/vacuum_check.h"
#include "test/lib/cmocka_all.h"

#include <limits.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCHEMA                                                                                     \
    "CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT, data TEXT); CREATE INDEX i ON t (name);"   \
    "CREATE TABLE k (name TEXT PRIMARY KEY, id) WITHOUT ROWID; CREATE VIEW v AS SELECT id FROM t;" \
    "CREATE TRIGGER a AFTER INSERT ON t BEGIN INSERT INTO k VALUES (new.name, new.id); END;"       \
    "CREATE TRIGGER d AFTER DELETE ON t BEGIN DELETE FROM k WHERE name = old.name; END;"

/* Rows and keys of many sizes, so that each type of page has cells with overflow pages. */
#define INSERT                                                                                     \
    "WITH RECURSIVE n (i) AS (SELECT %u UNION ALL SELECT i + 1 FROM n WHERE i < %u) INSERT INTO t" \
    " SELECT i, printf('%%.*c%%d', i * 131 %% 1500, 'n', i),"                                      \
    " printf('%%.*c%%d', i * 7919 %% (iif(i %% 7, 300, 13000)), 'd', i) FROM n;"

#define CONTENT                                                                                    \
    "SELECT (SELECT group_concat(id || name || data) FROM t) ||"                                   \
    " (SELECT group_concat(name || id) FROM k) || (SELECT group_concat(a) FROM late0) ||"          \
    " (SELECT group_concat(name || sql) FROM sqlite_schema)"

static unsigned n_allocations_left = UINT_MAX;
static size_t n_page_reads;

/* The check's list goes from image to image, as in the store. It is emptied when a map is. */
static struct db_freelist freelist;

void *__real_malloc(size_t size);
void *__wrap_malloc(size_t size);
void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);
const void *__real_db_image_page(const struct db_image *image, size_t number);
const void *__wrap_db_image_page(const struct db_image *image, size_t number);

const void *__wrap_db_image_page(const struct db_image *image, size_t number)
{
    n_page_reads++;
    return __real_db_image_page(image, number);
}

void *__wrap_malloc(size_t size)
{
    return n_allocations_left-- == 0 ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
    return n_allocations_left-- == 0 ? NULL : __real_calloc(n, size);
}

static void run(sqlite3 *db, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void run(sqlite3 *db, const char *format, ...)
{
    char sql[2048];
    va_list args;

    va_start(args, format);
    vsnprintf(sql, sizeof sql, format, args);
    va_end(args);
    if (sqlite3_exec(db, sql, NULL, NULL, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", sql, sqlite3_errmsg(db));
    }
}

/* The caller frees the result. */
static char *query(sqlite3 *db, const char *sql)
{
    sqlite3_stmt *statement;
    char *text;

    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &statement, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    text = strdup((const char *)sqlite3_column_text(statement, 0));
    sqlite3_finalize(statement);
    return text;
}

static sqlite3 *create(unsigned page_size)
{
    sqlite3 *db;

    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    run(db, "PRAGMA page_size = %u", page_size);
    return db;
}

/* The late tables have their roots, and parts of sqlite_schema, at the end of the file. */
static sqlite3 *create_with_holes(unsigned page_size, unsigned n_rows)
{
    sqlite3 *db = create(page_size);

    run(db, SCHEMA INSERT, 1, n_rows);
    for (unsigned i = 0; i < 12; i++) {
        run(db, "CREATE TABLE late%u (a DEFAULT '%0900u'); INSERT INTO late%u VALUES (7)", i, i, i);
    }
    run(db, "DELETE FROM t WHERE id %% 5 > 0 AND id < %u", n_rows * 4 / 5);
    return db;
}

static struct db_image *image_of(sqlite3 *db)
{
    sqlite3_int64 size;
    unsigned char *data = sqlite3_serialize(db, "main", &size, 0);
    struct db_files files = {.database = {.data = malloc((size_t)size), .size = (size_t)size}};
    struct db_image *image;
    struct error error;

    memcpy(files.database.data, data, (size_t)size);
    sqlite3_free(data);
    assert_int_equal(db_image_open(&files, &image, &error), ERROR_NONE);
    return image;
}

static sqlite3 *open_image(const struct db_image *image)
{
    const size_t page_size = db_image_page_size(image);
    const sqlite3_int64 size = (sqlite3_int64)db_image_size(image);
    unsigned char *data = sqlite3_malloc64(db_image_size(image));
    sqlite3 *db;

    for (size_t i = 0; i < db_image_size(image) / page_size; i++) {
        memcpy(data + i * page_size, db_image_page(image, i + 1), page_size);
    }
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(
        sqlite3_deserialize(db, "main", data, size, size,
                            SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_RESIZEABLE),
        SQLITE_OK);
    return db;
}

static void change(struct db_image **image, const unsigned long *numbers, const void *pages,
                   size_t n_pages)
{
    struct db_image *before = *image;
    struct error error;

    assert_int_equal(db_image_change(before, numbers, pages, n_pages, image, &error), ERROR_NONE);
    db_image_unref(before);
}

/* Gives IMAGE the pages in which DB differs. The others stay shared, as after a commit. */
static void take_changes(struct db_image **image, sqlite3 *db)
{
    const size_t page_size = db_image_page_size(*image);
    const size_t n_before = db_image_size(*image) / page_size;
    sqlite3_int64 size;
    unsigned char *data = sqlite3_serialize(db, "main", &size, 0);

    for (unsigned long number = 1; number <= (size_t)size / page_size; number++) {
        const unsigned char *page = data + (number - 1) * page_size;

        if (number > n_before || memcmp(page, db_image_page(*image, number), page_size) != 0) {
            change(image, &number, page, 1);
        }
    }
    sqlite3_free(data);
}

static int plan(struct page_map *map, struct db_image *image, uint32_t n_moves_max,
                struct buffer *ret_step)
{
    struct error error;
    int rv;

    if (map->image == NULL) {
        db_freelist_close(&freelist);
    }
    rv = page_map_update(map, image, &error);
    rv = rv != ERROR_NONE ? rv : db_vacuum_step(map, n_moves_max, ret_step, &error);
    n_page_reads = 0;
    rv = rv != ERROR_NONE ? rv : db_vacuum_check(&freelist, image, ret_step, &error);
    if (rv != ERROR_NONE) {
        buffer_close(ret_step);
    }
    return rv;
}

/* Closes STEP. Returns its number of pages. */
static size_t apply(struct db_image **image, struct buffer *step)
{
    const size_t stride = sizeof(uint32_t) + db_image_page_size(*image);
    const size_t n_pages = step->size / stride;
    const size_t size_before = db_image_size(*image);

    for (size_t i = 0; i < n_pages; i++) {
        uint32_t number;

        memcpy(&number, step->data + i * stride, sizeof number);
        assert_true((number == 1) == (i == 0));
        change(image, &(unsigned long){number}, step->data + i * stride + sizeof number, 1);
    }
    assert_true(db_image_size(*image) < size_before);
    buffer_close(step);
    return n_pages;
}

static void check(const struct db_image *image, const char *sql, const char *expected)
{
    sqlite3 *db = open_image(image);
    char *verdict = query(db, "PRAGMA integrity_check");
    char *content = query(db, sql);

    assert_string_equal(verdict, "ok");
    assert_true(strcmp(content, expected) == 0);
    free(verdict);
    free(content);
    sqlite3_close(db);
}

static void check_equal(const struct db_image *image, sqlite3 *twin)
{
    char *expected = query(twin, CONTENT);

    check(image, CONTENT, expected);
    free(expected);
}

/* TWIN gets the same writes, and no vacuum. */
static void vacuum_under_writes(unsigned page_size, uint32_t n_moves_max)
{
    sqlite3 *twin = create_with_holes(page_size, 600);
    struct db_image *image = image_of(twin);
    const size_t size_before = db_image_size(image);
    const uint32_t cookie = db_image_schema(image);
    struct page_map map = {0};
    unsigned n_steps = 0;

    while (db_image_used_size(image) < db_image_size(image)) {
        const size_t n_trunks = db_image_size(image) / page_size / (page_size / 4 - 8) + 1;
        struct buffer step = {0};
        sqlite3 *db;

        assert_int_equal(plan(&map, image, n_moves_max, &step), ERROR_NONE);
        for (uint32_t number = 1; number <= map.n_pages; number++) {
            assert_int_equal(db_freelist_has(&freelist, number),
                             map.entries[number].use == PAGE_FREE);
        }
        assert_in_range(apply(&image, &step), 1, 1 + 2 * n_moves_max + n_trunks);
        check_equal(image, twin);
        db = open_image(image);
        for (size_t i = 0; i < 2 && n_steps < 8; i++) {
            run(i == 0 ? db : twin, INSERT "DELETE FROM t WHERE id = %u", 1000 + 3 * n_steps,
                1002 + 3 * n_steps, 600 - 7 * n_steps);
        }
        take_changes(&image, db);
        sqlite3_close(db);
        n_steps++;
    }
    check_equal(image, twin);
    assert_true(n_steps > 8);
    assert_true(db_image_size(image) < size_before * 2 / 3);
    assert_int_not_equal(db_image_schema(image), cookie);
    page_map_close(&map);
    db_image_unref(image);
    sqlite3_close(twin);
}

static void small_pages_keep_their_content(void **state)
{
    (void)state;
    vacuum_under_writes(512, 50);
}

static void the_engines_pages_keep_their_content(void **state)
{
    (void)state;
    vacuum_under_writes(4096, 8);
}

/* The only table has its root after the page at 1 GiB. */
static void the_lock_page_is_skipped(void **state)
{
    enum { SIZE = 65536, LOCK_PAGE = (1 << 30) / SIZE + 1, HALF = LOCK_PAGE / 2 };
    static const unsigned long numbers[] = {1, 2, HALF, LOCK_PAGE + 1};
    static uint8_t pages[4][SIZE];
    sqlite3 *db = create(SIZE);
    struct page_map map = {0};
    struct buffer step = {0};
    struct db_image *image;

    (void)state;
    run(db,
        "CREATE TABLE t (a); INSERT INTO t VALUES ('kept'); PRAGMA writable_schema = ON;"
        "UPDATE sqlite_schema SET rootpage = %d",
        LOCK_PAGE + 1);
    image = image_of(db);
    db_image_copy_page(image, 1, (char *)pages[0]);
    db_image_copy_page(image, 2, (char *)pages[3]);
    page_set_number(pages[0] + PAGE_HEADER_N_PAGES, 4, LOCK_PAGE + 1);
    page_set_number(pages[0] + PAGE_HEADER_FIRST_TRUNK, 4, 2);
    page_set_number(pages[0] + PAGE_HEADER_N_FREE_PAGES, 4, LOCK_PAGE - 2);
    page_set_number(pages[1], 4, HALF);
    for (size_t i = 1; i <= 2; i++) {
        const size_t n_leaves = (i == 1 ? HALF : LOCK_PAGE) - numbers[i] - 1;

        page_set_number(pages[i] + PAGE_TRUNK_N_LEAVES, 4, n_leaves);
        for (size_t j = 0; j < n_leaves; j++) {
            page_set_number(pages[i] + PAGE_TRUNK_LEAVES + 4 * j, 4, numbers[i] + 1 + j);
        }
    }
    change(&image, numbers, pages, 4);
    assert_int_equal(plan(&map, image, 1, &step), ERROR_NONE);
    apply(&image, &step);
    assert_int_equal(db_image_size(image), 2 * SIZE);
    check(image, "SELECT a FROM t", "kept");
    page_map_close(&map);
    db_image_unref(image);
    sqlite3_close(db);
}

/* The step is refused, or is the same as without the damage. */
static void a_flipped_bit_reaches_no_step(void **state)
{
    sqlite3 *db = create_with_holes(512, 40);
    struct db_image *image = image_of(db);
    struct page_map map = {0};
    struct buffer expected = {0};
    unsigned n_refused = 0;

    (void)state;
    assert_int_equal(plan(&map, image, 10, &expected), ERROR_NONE);
    for (size_t bit = 8 * 512; bit < 8 * db_image_size(image); bit += 389) {
        char *page = (char *)(uintptr_t)db_image_page(image, bit / 8 / 512 + 1);
        uint8_t *byte = (uint8_t *)page + bit / 8 % 512;
        struct buffer step = {0};

        page_map_close(&map);
        *byte ^= (uint8_t)(1 << bit % 8);
        if (plan(&map, image, 10, &step) == ERROR_NONE) {
            assert_int_equal(step.size, expected.size);
            assert_true(memcmp(step.data, expected.data, step.size) == 0);
        } else {
            assert_int_equal(step.size, 0);
            n_refused++;
        }
        *byte ^= (uint8_t)(1 << bit % 8);
        buffer_close(&step);
    }
    assert_true(n_refused > 100);
    buffer_close(&expected);
    page_map_close(&map);
    db_image_unref(image);
    sqlite3_close(db);
}

/* -- Mistakes in a step ---------------------------------------------------------- */

enum { SMALL_PAGE = 512, SMALL_STRIDE = sizeof(uint32_t) + SMALL_PAGE, SAMPLE_MOVES = 70 };

/* A right step that moves roots, parts of sqlite_schema, and pages of each other type. */
struct sample {
    sqlite3 *db;
    struct db_image *image;
    struct page_map map;
    struct buffer step;
};

static int make_sample(void **state)
{
    static struct sample sample;

    sample = (struct sample){.db = create_with_holes(SMALL_PAGE, 60)};
    sample.image = image_of(sample.db);
    *state = &sample;
    return plan(&sample.map, sample.image, SAMPLE_MOVES, &sample.step);
}

static int free_sample(void **state)
{
    struct sample *sample = *state;

    buffer_close(&sample->step);
    page_map_close(&sample->map);
    db_image_unref(sample->image);
    sqlite3_close(sample->db);
    return 0;
}

/* The check refuses STEP, or SQLite finds no harm in it. Returns true for the first. */
static bool is_refused(const struct sample *sample, const struct buffer *step)
{
    struct error error;
    const int rv = db_vacuum_check(&freelist, sample->image, step, &error);
    struct buffer copy = {0};
    struct db_image *image;

    if (rv != ERROR_NONE) {
        assert_int_equal(rv, ERROR_CORRUPT);
        return true;
    }
    image = db_image_ref(sample->image);
    buffer_append(&copy, step->data, step->size);
    apply(&image, &copy);
    check_equal(image, sample->db);
    db_image_unref(image);
    return false;
}

/* Only the unused end of a trunk may have any content. */
static void a_wrong_bit_is_refused(void **state)
{
    struct sample *sample = *state;
    size_t n_accepted = 0;
    size_t n_tried = 0;

    for (size_t i = 0; i < sample->step.size;
         i += i < SMALL_STRIDE || i % SMALL_STRIDE < 16 ? 1 : 37) {
        uint8_t *byte = (uint8_t *)sample->step.data + i;

        *byte ^= (uint8_t)(1 << i % 7);
        n_accepted += !is_refused(sample, &sample->step);
        n_tried++;
        *byte ^= (uint8_t)(1 << i % 7);
    }
    assert_true(n_tried > 1000 && n_accepted < 50);
}

static void a_missing_repeated_or_misplaced_page_is_refused(void **state)
{
    struct sample *sample = *state;
    const char *right = sample->step.data;
    const size_t size = sample->step.size;

    for (size_t at = 0; at < size; at += SMALL_STRIDE) {
        const size_t next = (at + SMALL_STRIDE) % size;
        struct buffer step = {0};

        buffer_append(&step, right, at);
        buffer_append(&step, right + at + SMALL_STRIDE, size - at - SMALL_STRIDE);
        assert_true(is_refused(sample, &step));
        buffer_close(&step);

        buffer_append(&step, right, size);
        buffer_append(&step, right + at, SMALL_STRIDE);
        assert_true(is_refused(sample, &step));

        step.size = size - 1;
        assert_true(is_refused(sample, &step));

        /* Two pages change places. The roots of the late tables are equal. */
        step.size = size;
        memcpy(step.data + at, right + next, sizeof(uint32_t));
        memcpy(step.data + next, right + at, sizeof(uint32_t));
        assert_true(is_refused(sample, &step) ||
                    memcmp(right + at + sizeof(uint32_t), right + next + sizeof(uint32_t),
                           SMALL_PAGE) == 0);
        buffer_close(&step);
    }
}

/* The real code makes the step, from the sample's map. */
static bool is_step_of_map_refused(const struct sample *sample)
{
    struct buffer step = {0};
    struct error error;
    bool refused;

    assert_int_equal(db_vacuum_step(&sample->map, SAMPLE_MOVES, &step, &error), ERROR_NONE);
    refused = db_vacuum_check(&freelist, sample->image, &step, &error) == ERROR_CORRUPT;
    buffer_close(&step);
    return refused;
}

static void the_step_of_a_wrong_map_is_refused(void **state)
{
    struct sample *sample = *state;
    unsigned n_childless = 0;
    unsigned n_wrong_offsets = 0;
    unsigned n_wrong_parents = 0;

    for (uint32_t number = 2; number <= sample->map.n_pages; number++) {
        struct page_entry *entry = &sample->map.entries[number];
        const struct page_entry right = *entry;

        if (right.is_childless) {
            entry->use = PAGE_FREE;
            assert_true(is_step_of_map_refused(sample));
            *entry = right;
            n_childless++;
        }
        entry->offset = (uint16_t)((right.offset + 2) % (SMALL_PAGE - 4));
        n_wrong_offsets += is_step_of_map_refused(sample);
        *entry = right;
        entry->parent = right.parent == 1 ? 2 : 1;
        n_wrong_parents += is_step_of_map_refused(sample);
        *entry = right;
    }
    assert_true(n_childless > 10);
    /* These two matter only for a page that moves. */
    assert_int_equal(n_wrong_offsets, SAMPLE_MOVES);
    assert_int_equal(n_wrong_parents, SAMPLE_MOVES);

    /* Roots then move without a new schema cookie. */
    for (uint32_t number = 2; number <= sample->map.n_pages; number++) {
        if (sample->map.entries[number].use == PAGE_ROOT) {
            sample->map.entries[number].use = PAGE_CHILD;
        }
    }
    assert_true(is_step_of_map_refused(sample));
}

/* -- A long freelist ------------------------------------------------------------- */

/* Three of four rows are deleted, in all parts of the file. The first step sorts the freelist. */
static struct db_image *create_with_long_freelist(unsigned n_rows, struct page_map *map)
{
    sqlite3 *db = create(SMALL_PAGE);
    struct buffer step = {0};
    struct db_image *image;

    run(db,
        "CREATE TABLE t (id INTEGER PRIMARY KEY, data); WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL"
        " SELECT i + 1 FROM n WHERE i < %u) INSERT INTO t SELECT i, zeroblob(5000) FROM n;"
        "DELETE FROM t WHERE id %% 4 > 0",
        n_rows);
    image = image_of(db);
    sqlite3_close(db);
    assert_int_equal(plan(map, image, SAMPLE_MOVES, &step), ERROR_NONE);
    apply(&image, &step);
    assert_int_equal(plan(map, image, SAMPLE_MOVES, &step), ERROR_NONE);
    apply(&image, &step);
    return image;
}

/* Returns the most pages that the check of one step reads. Writes use and free trunks meanwhile. */
static size_t count_page_reads(unsigned n_rows)
{
    struct page_map map = {0};
    struct db_image *image = create_with_long_freelist(n_rows, &map);
    size_t n_most = 0;

    for (unsigned i = 0; i < 6; i++) {
        sqlite3 *db = open_image(image);
        struct buffer step = {0};

        run(db, i % 2 == 0 ? "INSERT INTO t VALUES (1, zeroblob(90000))"
                           : "DELETE FROM t WHERE id = 1");
        take_changes(&image, db);
        sqlite3_close(db);
        assert_int_equal(plan(&map, image, SAMPLE_MOVES, &step), ERROR_NONE);
        n_most = n_page_reads > n_most ? n_page_reads : n_most;
        /* One step isn't committed. */
        if (i != 3) {
            apply(&image, &step);
        }
        buffer_close(&step);
    }
    page_map_close(&map);
    db_image_unref(image);
    return n_most;
}

/* The freelists have 40 and 400 trunks. The margin is for a step that touches two more of them. */
static void a_tenfold_database_needs_no_more_reads(void **state)
{
    const size_t n_small = count_page_reads(500);

    (void)state;
    assert_in_range(count_page_reads(5000), 1, n_small + 8);
}

static const uint8_t *next_trunk(const struct db_image *image, const uint8_t *trunk,
                                 uint32_t *ret_number)
{
    *ret_number = (uint32_t)page_get_number(trunk, PAGE_NUMBER_SIZE);
    return db_image_page(image, *ret_number);
}

/* Appends page NUMBER of IMAGE to STEP, with VALUE at OFFSET. */
static void append_edited(struct buffer *step, const struct db_image *image, uint32_t number,
                          size_t offset, uint32_t value)
{
    uint8_t page[SMALL_PAGE];

    db_image_copy_page(image, number, (char *)page);
    page_set_number(page + offset, PAGE_NUMBER_SIZE, value);
    buffer_append(step, &number, sizeof number);
    buffer_append(step, page, sizeof page);
}

/* Returns the check's result for STEP, and cuts STEP back to SIZE. */
static int check_and_cut(struct db_image *image, struct buffer *step, size_t size)
{
    struct error error;
    const int rv = db_vacuum_check(&freelist, image, step, &error);

    step->size = size;
    return rv;
}

/* The right step writes none of these trunks, so its check doesn't read them. */
static void mistakes_in_the_middle_of_the_freelist_are_refused(void **state)
{
    struct page_map map = {0};
    struct db_image *image = create_with_long_freelist(500, &map);
    const uint8_t *trunk = (const uint8_t *)db_image_page(image, 1) + PAGE_HEADER_FIRST_TRUNK;
    struct buffer step = {0};
    uint32_t trunks[13];
    uint32_t leaf;
    size_t size;

    (void)state;
    for (size_t i = 0; i < 13; i++) {
        trunk = next_trunk(image, trunk, &trunks[i]);
    }
    leaf = (uint32_t)page_get_number(trunk + PAGE_TRUNK_LEAVES, PAGE_NUMBER_SIZE);
    assert_int_equal(plan(&map, image, SAMPLE_MOVES, &step), ERROR_NONE);
    size = step.size;

    /* In the place of a leaf: one of another trunk, another trunk, a used page, and a cut one. */
    const uint32_t wrong_leaves[] = {leaf, trunks[12], 2, map.n_pages};
    for (size_t i = 0; i < sizeof wrong_leaves / sizeof wrong_leaves[0]; i++) {
        append_edited(&step, image, trunks[8], PAGE_TRUNK_LEAVES, wrong_leaves[i]);
        assert_int_equal(check_and_cut(image, &step, size), ERROR_CORRUPT);
    }
    /* The chain ends early, leads back, or skips a trunk. */
    const uint32_t wrong_successors[] = {0, trunks[7], trunks[10]};
    for (size_t i = 0; i < sizeof wrong_successors / sizeof wrong_successors[0]; i++) {
        append_edited(&step, image, trunks[8], 0, wrong_successors[i]);
        assert_int_equal(check_and_cut(image, &step, size), ERROR_CORRUPT);
    }
    /* Each page is listed once, but three trunks are a circle of their own. */
    append_edited(&step, image, trunks[8], 0, trunks[12]);
    append_edited(&step, image, trunks[11], 0, trunks[9]);
    assert_int_equal(check_and_cut(image, &step, size), ERROR_CORRUPT);

    /* A leaf is written, as if it were a parent. */
    append_edited(&step, image, leaf, 0, 0);
    assert_int_equal(check_and_cut(image, &step, size), ERROR_CORRUPT);

    /* Writing a trunk as it is does no harm. */
    append_edited(&step, image, trunks[8], 0, trunks[9]);
    assert_int_equal(check_and_cut(image, &step, size), ERROR_NONE);
    buffer_close(&step);
    page_map_close(&map);
    db_image_unref(image);
}

/* -- The structure --------------------------------------------------------------- */

static void sqlite_finds_a_malformed_image(void **state)
{
    static const struct db_context context = DB_CONTEXT_BACKGROUND;
    sqlite3 *db = create_with_holes(4096, 60);
    struct db_image *intact = image_of(db);
    struct page_map map = {0};
    struct error error;

    (void)state;
    assert_int_equal(db_structure_check(intact, &context, &error), ERROR_NONE);
    assert_int_equal(page_map_update(&map, intact, &error), ERROR_NONE);
    for (unsigned long number = 2; number <= map.n_pages; number++) {
        struct db_image *image = db_image_ref(intact);
        char page[4096];

        db_image_copy_page(image, number, page);
        memset(page, 0x7f, 4);
        change(&image, &number, page, 1);
        /* The last page of a long value has no successor, and SQLite ignores that pointer. */
        if (map.entries[number].use != PAGE_FREE &&
            memcmp(db_image_page(intact, number), "\0\0\0", 4) != 0) {
            assert_int_equal(db_structure_check(image, &context, &error), ERROR_CORRUPT);
            assert_null(strchr(error.message, '\n'));
        }
        db_image_unref(image);
    }
    page_map_close(&map);
    db_image_unref(intact);
    sqlite3_close(db);
}

/* -- Limits ---------------------------------------------------------------------- */

static void a_very_long_name_is_refused(void **state)
{
    sqlite3 *db = create(512);
    struct page_map map = {0};
    struct db_image *image;
    struct error error;

    (void)state;
    run(db, "CREATE TABLE t%0400d (a)", 0);
    image = image_of(db);
    assert_int_equal(page_map_update(&map, image, &error), ERROR_TOO_LARGE);
    assert_null(map.image);
    db_image_unref(image);
    sqlite3_close(db);
}

static void each_allocation_may_fail(void **state)
{
    sqlite3 *db = create_with_holes(512, 100);
    struct db_image *image = image_of(db);
    struct page_map map = {0};
    struct buffer step = {0};
    unsigned n = 0;
    int rv;

    (void)state;
    do {
        n_allocations_left = n++;
        rv = plan(&map, image, 5, &step);
        n_allocations_left = UINT_MAX;
        assert_true(rv == ERROR_NONE || (rv == ERROR_NO_MEMORY && step.size == 0));
    } while (rv != ERROR_NONE);
    assert_true(n > 8);
    apply(&image, &step);
    check_equal(image, db);
    page_map_close(&map);
    db_image_unref(image);
    sqlite3_close(db);
}

/* The engine's copy of a database looks like this between a step and the next checkpoint. */
static void pages_beyond_the_stated_size_are_not_loaded(void **state)
{
    sqlite3 *db = create_with_holes(512, 40);
    struct db_image *image = image_of(db);
    const size_t size = db_image_size(image);
    struct db_files files = {.database = {.data = malloc(size + 512), .size = size + 512}};
    struct db_image *loaded;
    struct error error;

    (void)state;
    for (size_t i = 0; i < size / 512; i++) {
        db_image_copy_page(image, i + 1, files.database.data + i * 512);
    }
    memset(files.database.data + size, 'x', 512);
    assert_int_equal(db_image_open(&files, &loaded, &error), ERROR_NONE);
    assert_int_equal(db_image_size(loaded), size);
    assert_int_equal(db_image_digest(loaded), db_image_digest(image));
    db_image_unref(loaded);
    db_image_unref(image);
    sqlite3_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_pages_keep_their_content),
        cmocka_unit_test(the_engines_pages_keep_their_content),
        cmocka_unit_test(the_lock_page_is_skipped),
        cmocka_unit_test(a_flipped_bit_reaches_no_step),
        cmocka_unit_test_setup_teardown(a_wrong_bit_is_refused, make_sample, free_sample),
        cmocka_unit_test_setup_teardown(a_missing_repeated_or_misplaced_page_is_refused,
                                        make_sample, free_sample),
        cmocka_unit_test_setup_teardown(the_step_of_a_wrong_map_is_refused, make_sample,
                                        free_sample),
        cmocka_unit_test(a_tenfold_database_needs_no_more_reads),
        cmocka_unit_test(mistakes_in_the_middle_of_the_freelist_are_refused),
        cmocka_unit_test(sqlite_finds_a_malformed_image),
        cmocka_unit_test(a_very_long_name_is_refused),
        cmocka_unit_test(each_allocation_may_fail),
        cmocka_unit_test(pages_beyond_the_stated_size_are_not_loaded),
    };

    return cmocka_run_group_tests_name("db_vacuum", tests, NULL, NULL);
}
