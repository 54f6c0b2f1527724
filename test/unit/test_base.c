/* The contracts of src/base. */
#include "base/arena.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/etag_list.h"
#include "base/fnv.h"
#include "base/hash_table.h"
#include "base/json_writer.h"
#include "base/log.h"
#include "base/queue.h"
#include "base/string_map.h"
#include "base/utf8.h"
#include "test/lib/cmocka_all.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#if ARENA_HAS_RED_ZONES
#include <sanitizer/asan_interface.h>
#endif

static void error_is_set_and_prefixed(void **state)
{
    struct error error = ERROR_INIT;

    (void)state;
    assert_int_equal(error_set(&error, ERROR_NOT_FOUND, "Network %s not found", "x"),
                     ERROR_NOT_FOUND);
    assert_int_equal(error_prefix(&error, "Failed loading %s: ", "network"), ERROR_NOT_FOUND);
    assert_string_equal(error.message, "Failed loading network: Network x not found");
    assert_int_equal(error_errno(&error, ERROR_IO, ENOENT, "open %s", "f"), ERROR_IO);
    assert_string_equal(error.message, "open f: No such file or directory");
    assert_int_equal(error_errno(&error, ERROR_IO, ENOSPC, "write"), ERROR_NO_SPACE);
    assert_int_equal(error_errno(&error, ERROR_IO, EDQUOT, "write"), ERROR_NO_SPACE);
    assert_int_equal(error_errno(&error, ERROR_IO, ENOMEM, "write"), ERROR_NO_MEMORY);
    error_clear(&error);
    assert_int_equal(error.code, ERROR_NONE);
    assert_string_equal(error.message, "");
}

static void error_is_cut_at_a_character(void **state)
{
    struct error error = ERROR_INIT;
    char text[2000];

    (void)state;
    for (size_t i = 0; i + 2 < sizeof text; i += 2) {
        memcpy(text + i, "\xc3\xa4", 2);
    }
    text[sizeof text - 2] = '\0';
    for (int shift = 0; shift < 2; shift++) {
        error_set(&error, ERROR_INVALID, "%s%s", shift == 0 ? "" : "x", text);
        assert_true(strlen(error.message) < ERROR_MESSAGE_SIZE);
        assert_true(utf8_valid(error.message, strlen(error.message)));
        assert_string_equal(error.message + strlen(error.message) - 3, "...");
    }
    error_set(&error, ERROR_INVALID, "short");
    error_prefix(&error, "%s", text);
    assert_true(utf8_valid(error.message, strlen(error.message)));
    assert_string_equal(error.message + strlen(error.message) - 3, "...");
}

static void error_table_is_complete(void **state)
{
    /* Clients decide by these statuses what they do next. */
    static const struct {
        enum error_code code;
        unsigned http_status;
    } statuses[] = {
        {ERROR_INVALID, 400},     {ERROR_FORBIDDEN, 403},       {ERROR_NOT_FOUND, 404},
        {ERROR_CONFLICT, 409},    {ERROR_PRECONDITION, 412},    {ERROR_TOO_LARGE, 413},
        {ERROR_TIMEOUT, 503},     {ERROR_UNKNOWN_OUTCOME, 500}, {ERROR_BUSY, 503},
        {ERROR_UNAVAILABLE, 503}, {ERROR_NO_SPACE, 507},        {ERROR_NO_MEMORY, 503},
    };

    (void)state;
    for (int code = 0; code < ERROR_CODE_MAX; code++) {
        assert_non_null(error_name((enum error_code)code));
        assert_in_range(error_http_status((enum error_code)code), 200, 599);
    }
    for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
        assert_int_equal(error_http_status(statuses[i].code), statuses[i].http_status);
    }
    assert_true(error_may_retry(ERROR_NOT_LEADER));
    assert_false(error_may_retry(ERROR_UNKNOWN_OUTCOME));
}

static void arena_gives_aligned_memory_of_any_size(void **state)
{
    struct arena arena = {0};
    struct arena other = {0};
    unsigned char *zeros;
    char *first;
    size_t size;

    (void)state;
    first = arena_strdup(&arena, "first");
    for (size = 0; size < 5000; size += 37) {
        unsigned char *p = arena_alloc(&arena, size);
        assert_non_null(p);
        assert_int_equal((uintptr_t)p % sizeof(void *), 0);
        memset(p, 0xab, size);
    }
    assert_null(arena_alloc(&arena, SIZE_MAX));
    assert_null(arena_calloc(&arena, SIZE_MAX / 2, 3));
    assert_string_equal(arena_printf(&arena, "%d-%s", 7, "x"), "7-x");
    size = arena.size;
    assert_non_null(arena_alloc(&other, 16));
    arena_take(&other, &arena);
    assert_int_equal(arena.size, 0);
    assert_int_equal(other.size, size + 16); /* Limits of memory count it. */
    arena_close(&arena);
    assert_string_equal(first, "first");
    arena_close(&other);
    /* malloc() gives the same memory again. */
    memset(arena_alloc(&arena, 1000), 0xab, 1000);
    arena_close(&arena);
    zeros = arena_calloc(&arena, 10, 100);
    for (size_t i = 0; i < 1000; i++) {
        assert_int_equal(zeros[i], 0);
    }
    arena_close(&arena);
}

#if ARENA_HAS_RED_ZONES
static void arena_poisons_the_bytes_beside_an_allocation(void **state)
{
    struct arena arena = {0};

    (void)state;
    for (size_t size = 0; size < 300; size++) {
        char *bytes = arena_alloc(&arena, size);

        assert_non_null(arena_alloc(&arena, 1)); /* A neighbour doesn't end the red zone. */
        assert_null(__asan_region_is_poisoned(bytes, size));
        for (size_t i = 0; i < 32; i++) {
            assert_true(__asan_address_is_poisoned(bytes + size + i));
        }
    }
    arena_close(&arena);
}
#endif

static void buffer_grows_and_consumes(void **state)
{
    struct buffer buffer = {0};
    size_t size;
    char *data;

    (void)state;
    for (int i = 0; i < 1000; i++) {
        buffer_printf(&buffer, "%04d", i);
    }
    assert_int_equal(buffer.size, 4000);
    buffer_consume(&buffer, 3996);
    assert_string_equal(buffer_string(&buffer), "0999");
    buffer_trim(&buffer);
    assert_int_equal(buffer.capacity, 4);
    assert_string_equal(buffer_string(&buffer), "0999");
    assert_null(buffer_reserve(&buffer, SIZE_MAX / 2 + 2));
    assert_true(buffer_failed(&buffer));
    buffer_append_string(&buffer, "dropped");
    assert_null(buffer_string(&buffer));
    buffer_reset(&buffer);
    buffer_append_char(&buffer, 'x');
    data = buffer_detach(&buffer, &size);
    assert_int_equal(size, 1);
    free(data);
    buffer_close(&buffer);
}

static const char *written(struct buffer *buffer, bool html, const char *text, size_t size)
{
    struct json_writer w;

    buffer_reset(buffer);
    json_writer_init(&w, buffer, html);
    json_write_string_n(&w, text, size);
    return buffer_string(buffer);
}

static void json_strings_are_written_as_go_does(void **state)
{
    struct buffer b = {0};

    (void)state;
    assert_string_equal(written(&b, false, "a\"\\/\n\r\t\b\f\x01\x1f", 11),
                        "\"a\\\"\\\\/\\n\\r\\t\\b\\f\\u0001\\u001f\"");
    assert_string_equal(written(&b, false, "<a>&", 4), "\"<a>&\"");
    assert_string_equal(written(&b, true, "<a>&", 4), "\"\\u003ca\\u003e\\u0026\"");
    assert_string_equal(written(&b, true, "a/b", 3), "\"a/b\"");
    for (const char *c = "<>&"; *c != '\0'; c++) {
        assert_memory_equal(written(&b, true, c, 1), "\"\\u00", 5);
    }
    assert_string_equal(written(&b, false, "\xe2\x80\xa8\xe2\x80\xa9\xe2\x80\xaa", 9),
                        "\"\\u2028\\u2029\xe2\x80\xaa\"");
    assert_string_equal(written(&b, false, "\xff\xc3\xa9\xc0\x80", 5),
                        "\"\\ufffd\xc3\xa9\\ufffd\\ufffd\"");
    assert_string_equal(written(&b, false, "\xf0\x9f\x98\x80", 4), "\"\xf0\x9f\x98\x80\"");
    assert_string_equal(written(&b, false, "\0x", 2), "\"\\u0000x\"");
    buffer_close(&b);
}

static void json_values_nest(void **state)
{
    struct buffer b = {0};
    struct json_writer w;

    (void)state;
    json_writer_init(&w, &b, false);
    json_write_object_begin(&w);
    json_write_key(&w, "a");
    json_write_array_begin(&w);
    json_write_integer(&w, INT64_MIN);
    json_write_integer(&w, INT64_MAX);
    json_write_integer(&w, 0);
    json_write_integer(&w, -10);
    json_write_string(&w, "a\n");
    json_write_double(&w, 1234567.25);
    json_write_double(&w, NAN);
    json_write_bool(&w, true);
    json_write_null(&w);
    json_write_object_begin(&w);
    json_write_object_end(&w);
    json_write_array_end(&w);
    json_write_key(&w, "b");
    json_write_raw(&w, "[1]", 3);
    json_write_key(&w, "c");
    json_write_string(&w, NULL);
    json_write_object_end(&w);
    assert_string_equal(buffer_string(&b),
                        "{\"a\":[-9223372036854775808,9223372036854775807,0,-10,\"a\\n\","
                        "1234567.25,null,true,null,{}],"
                        "\"b\":[1],\"c\":\"\"}");
    buffer_close(&b);
}

static void string_map_stays_sorted(void **state)
{
    struct arena arena = {0};
    struct string_map map = {0};
    struct string_map copy = {0};
    char key[16];

    (void)state;
    for (int i = 0; i < 50; i++) {
        snprintf(key, sizeof key, "k%02d", (i * 37) % 50);
        assert_true(string_map_set(&map, &arena, arena_strdup(&arena, key), "v"));
    }
    assert_int_equal(map.n_pairs, 50);
    for (size_t i = 1; i < map.n_pairs; i++) {
        assert_true(strcmp(map.pairs[i - 1].key, map.pairs[i].key) < 0);
    }
    assert_true(string_map_copy(&copy, &arena, &map));
    assert_true(string_map_equal(&map, &copy));
    assert_true(string_map_set(&map, &arena, "k07", "other"));
    assert_int_equal(map.n_pairs, 50);
    assert_string_equal(string_map_get(&map, "k07"), "other");
    assert_false(string_map_equal(&map, &copy));
    assert_true(string_map_set(&map, &arena, "k07", "v"));
    assert_true(string_map_equal(&map, &copy));
    assert_true(string_map_remove(&map, "k07"));
    assert_false(string_map_equal(&map, &copy));
    assert_true(string_map_set(&map, &arena, "k07a", "v"));
    assert_false(string_map_equal(&map, &copy)); /* Another key, the same value. */
    assert_true(string_map_remove(&map, "k07a"));
    assert_false(string_map_remove(&map, "k07"));
    assert_null(string_map_get(&map, "k07"));
    assert_string_equal(string_map_get_or_empty(&map, "k07"), "");
    arena_close(&arena);
}

struct item {
    int value;
    struct queue queue;
    struct hash_entry entry;
};

static void queue_is_first_in_first_out(void **state)
{
    struct queue queue;
    struct queue other;
    struct item items[3] = {{.value = 0}, {.value = 1}, {.value = 2}};

    (void)state;
    queue_init(&queue);
    queue_init(&other);
    assert_null(queue_pop(&queue));
    for (int i = 0; i < 3; i++) {
        queue_push(i < 2 ? &queue : &other, &items[i].queue);
    }
    queue_move(&other, &queue);
    assert_true(queue_empty(&queue));
    queue_remove(&items[0].queue);
    queue_remove(&items[0].queue);
    assert_int_equal(queue_object(queue_pop(&other), struct item, queue)->value, 2);
    assert_int_equal(queue_object(queue_pop(&other), struct item, queue)->value, 1);
    assert_true(queue_empty(&other));
}

static void queue_loops_visit_each_object_in_order(void **state)
{
    struct queue queue;
    struct item items[3] = {{.value = 1}, {.value = 2}, {.value = 3}};
    int digits = 0;

    (void)state;
    queue_init(&queue);
    for (int i = 0; i < 3; i++) {
        queue_push(&queue, &items[i].queue);
    }
    QUEUE_FOR_EACH(const struct item, item, &queue, queue) {
        digits = 10 * digits + item->value;
    }
    QUEUE_FOR_EACH_SAFE(struct item, item, &queue, queue) {
        digits = 10 * digits + item->value;
        queue_remove(&item->queue);
    }
    QUEUE_FOR_EACH(const struct item, item, &queue, queue) {
        fail();
    }
    queue_push(&queue, &items[2].queue);
    QUEUE_FOR_EACH_POP(const struct item, item, &queue, queue) {
        digits = 10 * digits + item->value;
        if (item == &items[2]) {
            queue_push(&queue, &items[0].queue);
        }
    }
    assert_true(queue_empty(&queue));
    assert_int_equal(digits, 12312331);
}

static void hash_table_loops_visit_each_object_once(void **state)
{
    struct hash_table table = {0};
    struct item items[20];
    int seen = 0;
    int removed = 0;

    (void)state;
    for (int i = 0; i < 20; i++) {
        items[i].value = 1 << i;
        hash_table_add(&table, &items[i].entry, &items[i].value, sizeof items[i].value);
    }
    HASH_TABLE_FOR_EACH(const struct item, item, &table, entry) {
        seen += item->value;
    }
    HASH_TABLE_FOR_EACH_SAFE(struct item, item, &table, entry) {
        removed += item->value;
        hash_table_remove(&table, &item->entry);
        *item = (struct item){0};
    }
    assert_int_equal(seen, 0xfffff);
    assert_int_equal(removed, 0xfffff);
    assert_int_equal(table.n_entries, 0);
    hash_table_close(&table);
}

static void utf8_is_strict(void **state)
{
    static const char *const bad[] = {
        "\x80",         "\xc0\xaf",         "\xc1\xbf",         "\xe0\x9f\xbf",
        "\xed\xa0\x80", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80", "\xf5\x80\x80\x80",
        "\xe2\x82"};
    uint32_t c;
    char out[4];

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_false(utf8_valid(bad[i], strlen(bad[i])));
    }
    for (uint32_t i = 0; i <= 0x10ffff; i++) {
        if (i < 0xd800 || i > 0xdfff) {
            size_t size = utf8_encode(i, out);
            assert_int_equal(utf8_decode(out, size, &c), size);
            assert_int_equal(c, i);
        }
    }
}

static void deadlines_become_poll_timeouts(void **state)
{
    (void)state;
    assert_int_equal(clock_poll_timeout_ms(CLOCK_NEVER_US), -1);
    assert_int_equal(clock_poll_timeout_ms(0), 0);
    assert_int_equal(
        clock_poll_timeout_ms(clock_monotonic_us() + UINT64_C(1) * 24 * 3600 * 1000000),
        3600 * 1000);
    assert_in_range(clock_poll_timeout_ms(clock_monotonic_us() + 3600 * UINT64_C(1000000)), 1,
                    3600 * 1000);
}

/* Runs log_event() with standard error in a pipe and returns what it wrote. */
static void log_line_is_json(void **state)
{
    char line[1024];
    int saved = dup(STDERR_FILENO);
    int pipes[2];
    ssize_t size;

    (void)state;
    assert_int_equal(pipe(pipes), 0);
    dup2(pipes[1], STDERR_FILENO);
    log_event(LOG_LEVEL_DEBUG, "test", "Too fine");
    log_event(LOG_LEVEL_WARNING, "test", "It happened", LOG_TEXT("name", "a\"b"),
              LOG_INTEGER("count", -3));
    dup2(saved, STDERR_FILENO);
    close(saved);
    close(pipes[1]);
    size = read(pipes[0], line, sizeof line - 1);
    close(pipes[0]);
    assert_true(size > 0);
    line[size] = '\0';
    assert_memory_equal(line, "{\"time\":\"20", 11);
    assert_non_null(strstr(line, "Z\",\"level\":\"warning\",\"component\":\"test\",\"message\":"
                                 "\"It happened\",\"name\":\"a\\\"b\",\"count\":-3}\n"));
    assert_null(strstr(line, "Too fine"));
}

static void etag_lists_have_their_tags(void **state)
{
    static const struct {
        const char *list;
        const char *etag;
        bool is_in;
        bool is_in_weakly;
    } cases[] = {
        {"\"a\"", "a", true, true},     {"\"a\"", "\"a\"", true, true},
        {"a", "a", true, true},         {"\"b\" ,\t\"a\"", "a", true, true},
        {"b,a", "a", true, true},       {"\"a\",\"b\"", "a", true, true},
        {"*", "a", true, true},         {"*", NULL, true, true},
        {"\"*\"", "a", false, false},   {"\"*\"", "*", true, true},
        {"W/\"a\"", "a", false, true},  {"W/\"b\", \"a\"", "a", true, true},
        {"\"ab\"", "a", false, false},  {"\"a\"", "ab", false, false},
        {"\"a,b\"", "a", false, false}, {"\"a,b\"", "a,b", true, true},
        {"", "a", false, false},        {" , ", "a", false, false},
        {"\"a", "a", true, true},       {"\"", "a", false, false},
        {"W/", "a", false, false},      {"\"a\"", NULL, false, false},
        {"\"\"", NULL, false, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(etag_list_has(cases[i].list, cases[i].etag, false), cases[i].is_in);
        assert_int_equal(etag_list_has(cases[i].list, cases[i].etag, true), cases[i].is_in_weakly);
    }
}

/* The store keeps these hashes, and members of two releases compare them. */
static void fnv_has_the_values_of_its_standard(void **state)
{
    (void)state;
    assert_int_equal(fnv_add(FNV_START, "a", 1), UINT64_C(0xaf63dc4c8601ec8c));
    assert_int_equal(fnv_add(FNV_START, "foobar", 6), UINT64_C(0x85944171f73967e8));
    assert_int_equal(fnv_add_text(FNV_START, "\xe9"), fnv_add(FNV_START, "\xe9", 2));
}

static int compare_first_bytes(const void *a, const void *b)
{
    return memcmp(a, b, 1);
}

static void buffer_items_are_sorted_and_found(void **state)
{
    struct buffer buffer = {0};

    (void)state;
    buffer_sort(&buffer, 2, compare_first_bytes);
    buffer_unique(&buffer, 2, compare_first_bytes);
    assert_null(buffer_search(&buffer, "a", 2, compare_first_bytes));

    buffer_append_string(&buffer, "c1c2a3d4d5d6");
    buffer_unique(&buffer, 2, compare_first_bytes);
    assert_string_equal(buffer_string(&buffer), "c1a3d4");
    buffer_sort(&buffer, 2, compare_first_bytes);
    assert_string_equal(buffer_string(&buffer), "a3c1d4");
    assert_ptr_equal(buffer_search(&buffer, "d", 2, compare_first_bytes), buffer.data + 4);
    assert_null(buffer_search(&buffer, "b", 2, compare_first_bytes));
    buffer_close(&buffer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(buffer_items_are_sorted_and_found),
        cmocka_unit_test(error_is_set_and_prefixed),
        cmocka_unit_test(error_is_cut_at_a_character),
        cmocka_unit_test(error_table_is_complete),
        cmocka_unit_test(arena_gives_aligned_memory_of_any_size),
#if ARENA_HAS_RED_ZONES
        cmocka_unit_test(arena_poisons_the_bytes_beside_an_allocation),
#endif
        cmocka_unit_test(buffer_grows_and_consumes),
        cmocka_unit_test(json_strings_are_written_as_go_does),
        cmocka_unit_test(json_values_nest),
        cmocka_unit_test(string_map_stays_sorted),
        cmocka_unit_test(queue_is_first_in_first_out),
        cmocka_unit_test(queue_loops_visit_each_object_in_order),
        cmocka_unit_test(hash_table_loops_visit_each_object_once),
        cmocka_unit_test(utf8_is_strict),
        cmocka_unit_test(etag_lists_have_their_tags),
        cmocka_unit_test(deadlines_become_poll_timeouts),
        cmocka_unit_test(log_line_is_json),
        cmocka_unit_test(fnv_has_the_values_of_its_standard),
    };

    return cmocka_run_group_tests_name("base", tests, NULL, NULL);
}
