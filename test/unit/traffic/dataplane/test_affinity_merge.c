/* Which affinity entries of another node enter the table. */
#include "traffic/dataplane/affinity/affinity_merge.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TABLE_SIZE 160

struct world {
    struct buffer addresses;
    struct buffer copies;
    struct buffer entries;
};

static void add_address(struct world *world, uint32_t key, uint64_t tenant, enum affinity_role role)
{
    const struct affinity_address address = {{.family = 4}, key, tenant, role};

    buffer_append(&world->addresses, &address, sizeof address);
}

static void add(struct buffer *out, uint32_t address, uint32_t client, uint32_t target,
                uint32_t left_ms)
{
    const struct affinity_entry entry = {
        .family = 4, .key = {0, address, client}, .target = target, .left_ms = left_ms};

    buffer_append(out, &entry, sizeof entry);
}

/* Returns the changes, for buffer_close(). Each is its action, address, client, target and time. */
static struct buffer merge(struct world *world)
{
    static const char *const names[] = {
        [AFFINITY_DELETE] = "delete", [AFFINITY_RENEW] = "renew", [AFFINITY_ADD] = "add"};
    struct error error = ERROR_INIT;
    struct buffer text = {0};
    const struct affinity_entry *all;

    affinity_merge_sort(&world->addresses);
    assert_int_equal(
        affinity_merge(&world->addresses, TABLE_SIZE, &world->copies, &world->entries, &error),
        ERROR_NONE);
    all = (const void *)world->entries.data;
    for (size_t i = 0; i < world->entries.size / sizeof *all; i++) {
        if (all[i].action != AFFINITY_KEEP) {
            buffer_printf(&text, "%s %u %u %u %u; ", names[all[i].action], all[i].key.address,
                          all[i].key.client, all[i].target, all[i].left_ms);
        }
    }
    buffer_append(&text, "", 1);
    return text;
}

static void close_world(struct world *world)
{
    buffer_close(&world->addresses);
    buffer_close(&world->copies);
    buffer_close(&world->entries);
}

static void check_role(enum affinity_role role, const char *expected)
{
    struct world world = {0};
    struct buffer text;

    add_address(&world, 1, 0, role);
    for (uint32_t client = 1; client <= 4; client++) {
        add(&world.entries, 1, client, 7, 500);
    }
    add(&world.entries, 2, 1, 7, 500);
    add(&world.copies, 1, 1, 8, 100);
    add(&world.copies, 1, 2, 7, 900);
    add(&world.copies, 1, 3, 7, 100);
    add(&world.copies, 1, 5, 7, 100);
    add(&world.copies, 1, 5, 8, 300);
    add(&world.copies, 1, 5, 9, 200);
    add(&world.copies, 2, 2, 7, 100);
    text = merge(&world);
    assert_string_equal(text.data, expected);
    buffer_close(&text);
    close_world(&world);
}

static void copies_replace_the_entries_of_an_address_that_comes(void **state)
{
    (void)state;
    check_role(AFFINITY_COMING,
               "delete 1 1 7 500; renew 1 2 7 900; add 1 1 8 100; add 1 5 8 300; ");
}

static void late_copies_leave_the_holders_entries(void **state)
{
    (void)state;
    check_role(AFFINITY_HELD, "add 1 5 8 300; ");
}

static void an_address_that_has_gone_loses_its_entries(void **state)
{
    (void)state;
    check_role(AFFINITY_GONE,
               "delete 1 1 7 500; delete 1 2 7 500; delete 1 3 7 500; delete 1 4 7 500; ");
}

/* Address 1 has N_HELD entries. Returns how many of 200 copies address 2, of tenant 9, gets. */
static size_t count_added(uint32_t n_held, uint64_t tenant)
{
    struct world world = {0};
    struct buffer text;
    size_t n;

    add_address(&world, 2, 9, AFFINITY_COMING);
    add_address(&world, 1, tenant, AFFINITY_HELD);
    for (uint32_t client = 0; client < n_held; client++) {
        add(&world.entries, 1, client, 7, 500);
    }
    for (uint32_t client = 0; client < 200; client++) {
        add(&world.copies, 2, client, 7, 500);
    }
    text = merge(&world);
    n = world.entries.size / sizeof(struct affinity_entry) - n_held;
    buffer_close(&text);
    close_world(&world);
    return n;
}

static void copies_keep_to_the_quotas(void **state)
{
    (void)state;
    assert_int_equal(count_added(0, 0), TABLE_SIZE / 2);
    assert_int_equal(count_added(60, 0), 50);
    assert_int_equal(count_added(60, 9), 20);
    assert_int_equal(count_added(TABLE_SIZE - 3, 0), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copies_replace_the_entries_of_an_address_that_comes),
        cmocka_unit_test(late_copies_leave_the_holders_entries),
        cmocka_unit_test(an_address_that_has_gone_loses_its_entries),
        cmocka_unit_test(copies_keep_to_the_quotas),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
