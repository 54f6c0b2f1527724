#include "traffic/dataplane/firewall/firewall_rules.h"

#include "base/xalloc.h"

#include <assert.h>
#include <string.h>

static_assert(sizeof(struct packet_image) <= UINT8_MAX, "a test has one byte for its offset");

struct firewall_test firewall_make_test(size_t offset, size_t size)
{
    struct firewall_test test = {.offset = (uint8_t)offset, .size = (uint8_t)size};

    assert(size <= FIREWALL_VALUE_SIZE && offset + size <= sizeof(struct packet_image));
    memset(test.mask, 0xff, size);
    return test;
}

void firewall_add_range(struct firewall *firewall, struct firewall_test *test, const void *low,
                        const void *high)
{
    struct firewall_range range = {0};

    if (test->n_ranges++ == 0) {
        test->first_range = (uint32_t)firewall_count(firewall, ranges, firewall_range);
    }
    memcpy(range.low, low, test->size);
    memcpy(range.high, high, test->size);
    xbuffer_append(&firewall->ranges, &range, sizeof(range));
}

void firewall_add_test(struct firewall *firewall, const struct firewall_test *test)
{
    xbuffer_append(&firewall->tests, test, sizeof(*test));
}

void firewall_add_equality(struct firewall *firewall, size_t offset, size_t size, const void *value,
                           const void *mask, bool is_inverted)
{
    struct firewall_test test = firewall_make_test(offset, size);
    uint8_t masked[FIREWALL_VALUE_SIZE];

    if (mask != NULL) {
        memcpy(test.mask, mask, size);
    }
    for (size_t i = 0; i < size; i++) {
        masked[i] = ((const uint8_t *)value)[i] & test.mask[i];
    }
    test.is_inverted = is_inverted;
    firewall_add_range(firewall, &test, masked, masked);
    firewall_add_test(firewall, &test);
}

void firewall_add_opaque(struct firewall *firewall, size_t offset, bool is_inverted)
{
    struct firewall_test test = firewall_make_test(offset, 1);

    test.is_opaque = true;
    test.is_inverted = is_inverted;
    firewall_add_test(firewall, &test);
}

void firewall_end_rule(struct firewall *firewall, size_t chain, enum firewall_action action,
                       size_t next_chain)
{
    struct firewall_chain *owner = firewall_at(firewall, chains, firewall_chain, chain);
    size_t n_tests = firewall_count(firewall, tests, firewall_test);
    struct firewall_rule rule = {(uint32_t)firewall->n_ended_tests,
                                 (uint32_t)(n_tests - firewall->n_ended_tests), action,
                                 (uint32_t)next_chain, firewall->destination};

    firewall->destination = (struct probe_target){0};
    if (action == ACTION_NONE) {
        firewall->tests.size = firewall->n_ended_tests * sizeof(struct firewall_test);
        return;
    }
    firewall->has_untracking |= action == ACTION_UNTRACK;
    if (owner->n_rules++ == 0) {
        owner->first_rule = (uint32_t)firewall_count(firewall, rules, firewall_rule);
    }
    firewall->n_ended_tests = n_tests;
    xbuffer_append(&firewall->rules, &rule, sizeof(rule));
}

void firewall_close(struct firewall *firewall)
{
    buffer_close(&firewall->chains);
    buffer_close(&firewall->rules);
    buffer_close(&firewall->tests);
    buffer_close(&firewall->ranges);
    *firewall = (struct firewall){0};
}

bool firewall_is_empty(const struct firewall *firewall)
{
    return firewall->chains.size == 0;
}

static bool buffers_equal(const struct buffer *a, const struct buffer *b)
{
    return a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

bool firewall_equals(const struct firewall *a, const struct firewall *b)
{
    return a->has_untracking == b->has_untracking &&
           memcmp(a->has_nat, b->has_nat, sizeof(a->has_nat)) == 0 &&
           buffers_equal(&a->chains, &b->chains) && buffers_equal(&a->rules, &b->rules) &&
           buffers_equal(&a->tests, &b->tests) && buffers_equal(&a->ranges, &b->ranges);
}
