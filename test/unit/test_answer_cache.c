/* The answers to reads that are kept. */
#include "api/relay/answer_cache.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MIB ((size_t)1024 * 1024)

static void add(struct answer_cache *cache, const char *target, uint64_t snapshot, const char *text)
{
    struct answer answer = {.etag = "e1", .revision = 5};

    buffer_append_string(&answer.body, text);
    answer_cache_add(cache, target, snapshot, &answer);
    buffer_close(&answer.body);
}

static void assert_kept(struct answer_cache *cache, const char *target, uint64_t snapshot,
                        const char *expected)
{
    struct answer answer;

    assert_int_equal(answer_cache_find(cache, target, snapshot, &answer), expected != NULL);
    if (expected != NULL) {
        assert_string_equal(buffer_string(&answer.body), expected);
        assert_string_equal(answer.etag, "e1");
        assert_int_equal(answer.revision, 5);
        buffer_close(&answer.body);
    }
}

static void an_answer_belongs_to_a_target_and_a_snapshot(void **state)
{
    struct answer_cache *cache = answer_cache_new();

    (void)state;
    assert_non_null(cache);
    add(cache, "/a", 7, "a7");
    add(cache, "/b", 7, "b7");
    assert_kept(cache, "/a", 7, "a7");
    assert_kept(cache, "/b", 7, "b7");
    assert_kept(cache, "/c", 7, NULL);
    assert_kept(cache, "/a", 6, NULL);
    assert_kept(cache, "/a", 8, NULL);
    add(cache, "/a", 8, "a8");
    assert_kept(cache, "/a", 8, "a8");
    assert_kept(cache, "/b", 8, NULL);
    /* A slow thread read the snapshot before. */
    add(cache, "/b", 7, "b7");
    assert_kept(cache, "/b", 7, NULL);
    assert_kept(cache, "/b", 8, NULL);
    assert_kept(cache, "/a", 8, "a8");
    answer_cache_free(cache);
}

static void many_answers_are_found(void **state)
{
    struct answer_cache *cache = answer_cache_new();
    char target[32];

    (void)state;
    assert_non_null(cache);
    for (int i = 0; i < 5000; i++) {
        snprintf(target, sizeof target, "/1.0/projects/p%d", i);
        add(cache, target, 1, target);
    }
    for (int i = 0; i < 5000; i++) {
        snprintf(target, sizeof target, "/1.0/projects/p%d", i);
        assert_kept(cache, target, 1, target);
    }
    answer_cache_free(cache);
}

/* Adds the answer I, of SIZE bytes. */
static void add_large(struct answer_cache *cache, int i, size_t size)
{
    struct answer answer = {.revision = 1};
    char target[16];
    char *place = buffer_reserve(&answer.body, size);

    assert_non_null(place);
    memset(place, 'x', size);
    answer.body.size = size;
    snprintf(target, sizeof target, "/%d", i);
    answer_cache_add(cache, target, 1, &answer);
    buffer_close(&answer.body);
}

static bool has(struct answer_cache *cache, int i)
{
    struct answer answer;
    char target[16];
    bool found;

    snprintf(target, sizeof target, "/%d", i);
    found = answer_cache_find(cache, target, 1, &answer);
    if (found) {
        buffer_close(&answer.body);
    }
    return found;
}

static void the_size_has_a_limit(void **state)
{
    struct answer_cache *cache = answer_cache_new();

    (void)state;
    assert_non_null(cache);
    add_large(cache, 1, 3 * MIB);
    add_large(cache, 2, 4 * MIB);
    assert_true(has(cache, 1) && has(cache, 2));
    add_large(cache, 3, ANSWER_CACHE_SIZE_MAX);
    assert_true(has(cache, 1) && has(cache, 2));
    assert_false(has(cache, 3));
    add_large(cache, 4, 2 * MIB);
    assert_true(has(cache, 4));
    assert_false(has(cache, 1) || has(cache, 2));
    answer_cache_free(cache);
}

static void without_a_cache_nothing_is_kept(void **state)
{
    (void)state;
    add(NULL, "/a", 1, "a");
    assert_kept(NULL, "/a", 1, NULL);
    answer_cache_free(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_belongs_to_a_target_and_a_snapshot),
        cmocka_unit_test(many_answers_are_found),
        cmocka_unit_test(the_size_has_a_limit),
        cmocka_unit_test(without_a_cache_nothing_is_kept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
