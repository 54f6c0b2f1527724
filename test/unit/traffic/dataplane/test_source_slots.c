/* The elements that spread connections over a source pool. */
#include "test/unit/traffic/plan_fixture.h"
#include "traffic/dataplane/nat/source_slots.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define LISTEN 80

static struct ip addresses[] = {{.family = 4, .bytes = {192, 0, 2, 1}},
                                {.family = 4, .bytes = {192, 0, 2, 2}},
                                {.family = 4, .bytes = {192, 0, 2, 3}}};

struct summary {
    uint8_t sources[2 * SOURCE_SLOTS]; /* The last byte of each slot's source; 0: it has none. */
    size_t n_slots[UINT8_MAX];         /* By that byte. */
    size_t n_elements[SET_ID_MAX];
};

static struct summary summarise(enum service_source source, uint16_t used, bool has_affinity)
{
    const struct service service = {.address = {.family = 4, .bytes = {192, 0, 2, LISTEN}},
                                    .source = source,
                                    .has_affinity = has_affinity,
                                    .source_pool = {.addresses = addresses, .n = 3}};
    struct elements elements = {0};
    struct summary summary = {0};

    source_slots_add_elements(PLAN_OF(&service, .node.source_pool = {.held = 7, .used = used}),
                              &elements);
    for (size_t i = 0; i < elements_count(&elements); i++) {
        const struct element *element = elements_at(&elements, i);

        summary.n_elements[element->set]++;
        if (element->set == SET_SOURCE_SLOTS) {
            assert_int_equal(element->slot / SOURCE_SLOTS, has_affinity);
            summary.sources[element->slot] = element->target.bytes[3];
            summary.n_slots[element->target.bytes[3]]++;
        }
    }
    elements_close(&elements);
    return summary;
}

static void all_sources_have_equal_shares(void **state)
{
    const struct summary listen = summarise(SOURCE_LISTEN, 7, false);
    const struct summary node = summarise(SOURCE_NODE, 7, false);

    (void)state;
    for (size_t i = 1; i <= 3; i++) {
        assert_int_equal(listen.n_slots[i], SOURCE_SLOTS / 4);
        assert_int_equal(node.n_slots[i], SOURCE_SLOTS / 4);
    }
    assert_int_equal(listen.n_slots[LISTEN], SOURCE_SLOTS / 4);
    assert_int_equal(node.n_slots[LISTEN], 0);
}

static void an_unused_address_moves_only_its_own_clients(void **state)
{
    const struct summary before = summarise(SOURCE_LISTEN, 7, true);
    const struct summary after = summarise(SOURCE_LISTEN, 5, true);

    (void)state;
    for (size_t slot = 0; slot < sizeof before.sources; slot++) {
        assert_int_equal(after.sources[slot],
                         before.sources[slot] == 2 ? LISTEN : before.sources[slot]);
    }
}

static void a_pool_without_a_used_address_only_screens_them(void **state)
{
    const struct summary summary = summarise(SOURCE_LISTEN, 0, false);

    (void)state;
    for (size_t set = 0; set < SET_ID_MAX; set++) {
        assert_int_equal(summary.n_elements[set], set == SET_SOURCE_ADDRESSES ? 3 : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_sources_have_equal_shares),
        cmocka_unit_test(an_unused_address_moves_only_its_own_clients),
        cmocka_unit_test(a_pool_without_a_used_address_only_screens_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
