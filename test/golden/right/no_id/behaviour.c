#include "test/golden/behaviour.h"
#include "test/golden/right/no_id/expect.mapper.h"

void golden_no_id(void **state)
{
    struct db_tx *tx = &golden.tx;
    struct error *error = &golden.error;
    struct setting got;

    (void)state;
    golden_succeed(setting_create(tx, &(struct setting){"a", 1}, error));
    golden_fails(setting_create(tx, &(struct setting){"a", 2}, error), ERROR_CONFLICT,
                 "This \"Setting\" entry already exists");
    golden_succeed(setting_update(tx, "a", &(struct setting){"b", 3}, error));
    golden_succeed(setting_get_one(tx, "b", &golden.arena, &got, error));
    assert_string_equal(got.name, "b");
    assert_int_equal(got.value, 3);
    golden_fails(setting_delete_by_name(tx, "a", error), ERROR_NOT_FOUND, "Setting not found");
    golden_succeed(setting_delete_by_name(tx, "b", error));
    assert_int_equal(golden_integer("SELECT count(*) FROM settings"), 0);
}
