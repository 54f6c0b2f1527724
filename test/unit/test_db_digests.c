/* The digest of a database, and the record of its recent values. */
#include "db/digests.h"
#include "db/replica.h"
#include "test/lib/cmocka_all.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_SIZE 4096
#define PAGES_MAX 200

/* A database as far as the replica looks at it: the first page has the sizes. */
static char pages[PAGES_MAX][PAGE_SIZE];
static uint32_t n_pages;
static struct db_replica *replica;

static void set_size(uint32_t n)
{
    const uint32_t word = htobe32(n);

    n_pages = n;
    memcpy(pages[0], "SQLite format 3\0\x10\0\2\2", 20);
    memcpy(pages[0] + 28, &word, sizeof word);
}

static int set_up(void **state)
{
    (void)state;
    memset(pages, 0, sizeof pages);
    set_size(3);
    replica = db_replica_new();
    return db_replica_load(replica, pages, (size_t)n_pages * PAGE_SIZE) ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    db_replica_free(replica);
    return 0;
}

static uint64_t digest_of(struct db_replica *of)
{
    struct db_image *image = db_replica_take(of);
    const uint64_t digest = db_image_digest(image);

    db_image_unref(image);
    return digest;
}

static uint64_t digest_of_load(void)
{
    struct db_replica *loaded = db_replica_new();
    uint64_t digest;

    assert_true(db_replica_load(loaded, pages, (size_t)n_pages * PAGE_SIZE));
    digest = digest_of(loaded);
    db_replica_free(loaded);
    return digest;
}

static void commit(unsigned long number)
{
    assert_true(db_replica_change(replica, &number, pages[number - 1], 1));
}

/* The database grows by pages that are never written, too, and shrinks. */
static void commits_give_the_digest_of_a_load(void **state)
{
    unsigned seed = 1;

    (void)state;
    for (int i = 0; i < 300; i++) {
        unsigned long number = (unsigned long)rand_r(&seed) % (n_pages - 1) + 2;

        pages[number - 1][rand_r(&seed) % PAGE_SIZE] = (char)rand_r(&seed);
        commit(number);
        if (i % 10 == 0) {
            set_size((uint32_t)rand_r(&seed) % (PAGES_MAX - 2) + 2);
            memset(pages[n_pages], 0, (size_t)(PAGES_MAX - n_pages) * PAGE_SIZE);
            commit(1);
        }
        assert_int_equal(digest_of(replica), digest_of_load());
    }
}

static void a_flipped_bit_or_a_moved_page_changes_the_digest(void **state)
{
    uint64_t before;

    (void)state;
    pages[1][7] = 1;
    before = digest_of_load();
    for (size_t i = 100; i < (size_t)3 * PAGE_SIZE; i += 7) {
        char *byte = &pages[i / PAGE_SIZE][i % PAGE_SIZE];

        *byte = (char)(*byte ^ 1 << i % 8);
        assert_int_not_equal(digest_of_load(), before);
        *byte = (char)(*byte ^ 1 << i % 8);
    }
    pages[1][7] = 0;
    pages[2][7] = 1;
    assert_int_not_equal(digest_of_load(), before);
}

static void a_change_in_memory_is_found(void **state)
{
    struct db_image *image = db_replica_take(replica);

    (void)state;
    assert_int_equal(db_image_find_damage(image), 0);
    ((char *)db_image_page(image, 3))[PAGE_SIZE - 1] = 1;
    assert_int_equal(db_image_find_damage(image), 3);
    db_image_unref(image);
}

static void digests_are_known_from_the_last_load_on(void **state)
{
    const uint64_t first = digest_of(replica);

    (void)state;
    db_replica_set_applied(replica, 10);
    pages[1][0] = 1;
    commit(2);
    db_replica_set_applied(replica, 13);
    db_replica_set_applied(replica, 15);
    assert_false(db_replica_report(replica, 9).has_digest);
    assert_int_equal(db_replica_report(replica, 12).digest, first);
    assert_int_equal(db_replica_report(replica, 13).digest, digest_of(replica));
    assert_int_equal(db_replica_report(replica, 15).digest, digest_of(replica));
    assert_false(db_replica_report(replica, 16).has_digest);

    assert_true(db_replica_load(replica, pages, (size_t)n_pages * PAGE_SIZE));
    db_replica_set_applied(replica, 30);
    assert_false(db_replica_report(replica, 20).has_digest);
}

static void the_oldest_digests_are_forgotten(void **state)
{
    struct db_digests *digests = calloc(1, sizeof *digests);
    uint64_t digest;

    (void)state;
    for (uint64_t index = 1; index <= DB_DIGESTS_MAX + 1; index++) {
        db_digests_add(digests, index, 1000 + index);
    }
    assert_false(db_digests_find(digests, 1, &digest));
    assert_true(db_digests_find(digests, 2, &digest));
    assert_int_equal(digest, 1002);
    free(digests);
}

static void a_doubtful_replica_looks_empty(void **state)
{
    (void)state;
    db_replica_set_misfit(replica, 7);
    assert_null(db_replica_take(replica));
    db_replica_set_misfit(replica, 0);
    assert_int_not_equal(db_replica_number(replica), 0);
    db_replica_withhold(replica);
    assert_null(db_replica_take(replica));
    commit(2);
    assert_null(db_replica_take(replica));
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(commits_give_the_digest_of_a_load),
        TEST(a_flipped_bit_or_a_moved_page_changes_the_digest),
        TEST(a_change_in_memory_is_found),
        TEST(digests_are_known_from_the_last_load_on),
        TEST(the_oldest_digests_are_forgotten),
        TEST(a_doubtful_replica_looks_empty),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
