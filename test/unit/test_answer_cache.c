/* What the cache of responses stores and drops. test_api_cached_reads.c tests when they are current. */
#include "api/relay/answer_cache.h"
#include "test/lib/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int set_up(void **state)
{
    *state = answer_cache_new();
    return *state == NULL;
}

static int tear_down(void **state)
{
    answer_cache_free(*state);
    return 0;
}

static void add(struct answer_cache *cache, const char *target, uint64_t image, const char *text)
{
    const struct answer draft = {.image = image,
                                 .lineage = 1,
                                 .revision = (int64_t)image + 100,
                                 .body = text,
                                 .body_size = strlen(text) + 1};
    const struct answer *answer = answer_new(target, &draft);

    assert_non_null(answer);
    answer_cache_add(cache, answer);
}

static void a_response_is_a_copy(void **state)
{
    char body[] = "[1,2]";
    struct answer_item items[] = {{7, 2}, {9, 4}};
    const struct answer draft = {
        .body = body, .body_size = 5, .etag = "tag", .items = items, .n_items = 2};
    const struct answer *answer;

    answer_cache_add(*state, answer_new("/a", &draft));
    memset(body, 0, sizeof body);
    memset(items, 0, sizeof items);
    answer = answer_cache_find(*state, "/a");
    assert_memory_equal(answer->body, "[1,2]", 5);
    assert_string_equal(answer->etag, "tag");
    assert_int_equal(answer->items[1].id, 9);
    assert_int_equal(answer->items[1].end, 4);
    assert_null(answer_cache_find(*state, "/a?project=p"));
    assert_null(answer_cache_find(*state, "/"));
}

static void without_a_topic_only_its_image_counts(void **state)
{
    const struct answer *answer;

    add(*state, "/a", 5, "five");
    answer = answer_cache_find(*state, "/a");
    assert_int_equal(answer_cache_check(*state, answer, 5, NULL), 105);
    assert_int_equal(answer_cache_check(*state, answer, 6, NULL), 0);
}

static void the_newer_response_stays(void **state)
{
    const struct answer *replaced;

    add(*state, "/a", 5, "five");
    add(*state, "/a", 4, "four");
    replaced = answer_ref(answer_cache_find(*state, "/a"));
    add(*state, "/a", 6, "six");
    assert_string_equal(answer_cache_find(*state, "/a")->body, "six");
    assert_string_equal(replaced->body, "five");
    answer_unref(replaced);
}

static void the_least_recently_used_make_room(void **state)
{
    const size_t size = ANSWER_CACHE_SIZE_MAX / 4; /* Three fit, with their targets. */
    char *text = calloc(1, ANSWER_CACHE_SIZE_MAX);

    assert_non_null(text);
    memset(text, 'x', size);
    add(*state, "/a", 1, text);
    add(*state, "/b", 1, text);
    add(*state, "/c", 1, text);
    assert_non_null(answer_cache_find(*state, "/a"));
    add(*state, "/d", 1, text);
    assert_null(answer_cache_find(*state, "/b"));
    assert_non_null(answer_cache_find(*state, "/a"));
    assert_non_null(answer_cache_find(*state, "/c"));
    assert_non_null(answer_cache_find(*state, "/d"));
    assert_null(
        answer_new("/e", &(struct answer){.body = text, .body_size = ANSWER_CACHE_SIZE_MAX}));
    free(text);
}

static void many_targets_are_told_apart(void **state)
{
    enum { N = 20000 }; /* More than there are buckets. */
    char target[16];

    for (int i = 0; i < 2 * N; i++) {
        snprintf(target, sizeof target, "/%d", i % N);
        add(*state, target, 1, target);
    }
    for (int i = 0; i < N; i++) {
        snprintf(target, sizeof target, "/%d", i);
        assert_string_equal(answer_cache_find(*state, target)->body, target);
    }
}

int main(void)
{
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_response_is_a_copy),        TEST(without_a_topic_only_its_image_counts),
        TEST(the_newer_response_stays),    TEST(the_least_recently_used_make_room),
        TEST(many_targets_are_told_apart),
    };

    return cmocka_run_group_tests_name("answer cache", tests, NULL, NULL);
}
