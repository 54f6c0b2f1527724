/* The cache of records' texts: keys, versions and limits. */
#include "api/records/text_cache.h"
#include "test/lib/cmocka_all.h"

#include <string.h>

#define KEY(ID, FORM, STAMP) (&(struct text_key){.id = (ID), .form = (FORM), .stamp = (STAMP)})

static char long_text[TEXT_CACHE_TEXT_MAX + 1];

static int set_up(void **state)
{
    *state = text_cache_new();
    return *state == NULL;
}

static int tear_down(void **state)
{
    text_cache_free(*state);
    return 0;
}

static void add(struct text_cache *cache, const struct text_key *key, const char *text)
{
    text_cache_add(cache, key, text, strlen(text));
}

static bool has(struct text_cache *cache, const struct text_key *key)
{
    struct buffer text = {0};
    bool found = text_cache_find(cache, key, &text);

    buffer_close(&text);
    return found;
}

static void assert_text(struct text_cache *cache, const struct text_key *key, const char *expected)
{
    struct buffer text = {0};

    assert_true(text_cache_find(cache, key, &text));
    assert_string_equal(buffer_string(&text), expected);
    buffer_close(&text);
}

static void new_version_replaces_only_its_own_text(void **state)
{
    add(*state, KEY(0, 0, 7), "old");
    add(*state, KEY(0, 1, 7), "other form");
    add(*state, KEY(INT64_MIN, 0, 7), "same bucket");
    add(*state, KEY(-1, 0, 7), "");
    assert_text(*state, KEY(0, 0, 7), "old");
    assert_false(has(*state, KEY(0, 0, 8)));

    add(*state, KEY(0, 0, 8), "new");
    assert_false(has(*state, KEY(0, 0, 7)));
    assert_text(*state, KEY(0, 0, 8), "new");
    assert_text(*state, KEY(0, 1, 7), "other form");
    assert_text(*state, KEY(INT64_MIN, 0, 7), "same bucket");
    assert_text(*state, KEY(-1, 0, 7), "");
}

static void sizes_have_limits(void **state)
{
    size_t n_kept = 0;

    for (int i = 0; i < 200; i++) {
        text_cache_add(*state, KEY(i / 2, 0, 0), long_text, TEXT_CACHE_TEXT_MAX);
        assert_true(has(*state, KEY(i / 2, 0, 0)));
    }
    text_cache_add(*state, KEY(100, 0, 0), long_text, TEXT_CACHE_TEXT_MAX + 1);
    assert_false(has(*state, KEY(100, 0, 0)));
    for (int id = 0; id < 100; id++) {
        n_kept += has(*state, KEY(id, 0, 0));
    }
    assert_int_equal(n_kept, TEXT_CACHE_SIZE_MAX / TEXT_CACHE_TEXT_MAX - 1);
}

static void list_that_is_larger_than_the_cache_finds_a_part(void **state)
{
    size_t n_found = 0;

    for (int i = 0; i < 2 * 100000; i++) {
        if (has(*state, KEY(i % 100000, 0, 0))) {
            n_found++;
        } else {
            text_cache_add(*state, KEY(i % 100000, 0, 0), long_text, 450);
        }
    }
    assert_in_range(n_found, 10000, 70000);
}

static void without_a_cache_nothing_is_kept(void **state)
{
    (void)state;
    add(NULL, KEY(1, 0, 0), "text");
    assert_false(has(NULL, KEY(1, 0, 0)));
    text_cache_free(NULL);
}

int main(void)
{
#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(new_version_replaces_only_its_own_text),
        TEST(sizes_have_limits),
        TEST(list_that_is_larger_than_the_cache_finds_a_part),
        cmocka_unit_test(without_a_cache_nothing_is_kept),
    };

    return cmocka_run_group_tests_name("text cache", tests, NULL, NULL);
}
