/* The leases in the leader's memory follow the records. */
#include "test/lib/cmocka_all.h"

#include "records/backends/lease_table.h"

#define SECOND_US UINT64_C(1000000)
#define ID        7
#define TTL_S     600

/* The renewal comes before the commit. If that fails, the record keeps its ttl and its revision. */
static void a_failed_put_does_not_leave_its_ttl(void **state)
{
    struct network_load_balancer_backend backend = {.name = "web", .ttl = TTL_S};
    const struct network_load_balancer lb = {.backends = &backend, .n_backends = 1};
    struct lease_table table = {0};
    struct lease_group *group = lease_table_get(&table, ID);

    (void)state;
    assert_true(lease_group_follow(group, &lb, 0));
    assert_true(lease_table_renew(&table, ID, "web", TTL_S, SECOND_US));
    assert_true(group->is_current);

    assert_true(lease_table_renew(&table, ID, "web", 1, 2 * SECOND_US));
    assert_false(group->is_current); /* So the next expiry reads the record. */
    assert_true(lease_group_follow(group, &lb, 2 * SECOND_US));
    assert_int_equal(backend_lease_end_us(&group->leases[0]), (2 + TTL_S) * SECOND_US);
    lease_table_close(&table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failed_put_does_not_leave_its_ttl),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
