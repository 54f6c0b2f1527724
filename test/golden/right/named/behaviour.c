#include "test/golden/behaviour.h"
#include "test/golden/right/named/input.queries.h"

#define TX    &golden.tx
#define ARENA &golden.arena
#define ERROR &golden.error

static void add_parcels(void)
{
    const struct bytes label = {"a\0b", 3};
    struct db_exec_result result;

    golden_succeed(query_parcel_add(TX, "vase", 1.5, label, "glass", true, &result, ERROR));
    assert_int_equal(result.rows_affected, 1);
    golden_succeed(query_parcel_add(TX, "anvil", 50, label, NULL, false, NULL, ERROR));
    /* The statement for schema 1 doesn't write the flag. */
    golden.tx.schema = 1;
    golden_succeed(query_parcel_add(TX, "cup", 0.25, label, NULL, true, NULL, ERROR));
    golden.tx.schema = 2;
    assert_int_equal(query_parcel_add(TX, "cup", 1, label, NULL, true, NULL, ERROR),
                     ERROR_CONFLICT);
}

static void read_single_rows(void)
{
    struct parcel parcel;
    bool is_fragile = false;
    bool found = false;

    golden_succeed(query_parcel_get(TX, "vase", ARENA, &parcel, ERROR));
    assert_int_equal(parcel.id, 1);
    assert_true(parcel.weight == 1.5);
    assert_int_equal(parcel.label.size, 3);
    assert_memory_equal(parcel.label.data, "a\0b", 3);
    assert_string_equal(parcel.note.value, "glass");
    golden_fails(query_parcel_get(TX, "hat", ARENA, &parcel, ERROR), ERROR_NOT_FOUND,
                 "parcel.get: no row");
    assert_string_equal(parcel.name, "vase");

    golden_succeed(query_parcel_is_fragile(TX, "vase", &is_fragile, &found, ERROR));
    assert_true(found && is_fragile);
    golden_succeed(query_parcel_is_fragile(TX, "hat", &is_fragile, &found, ERROR));
    assert_true(!found && is_fragile);
    golden_succeed(query_parcel_is_fragile(TX, "cup", &is_fragile, NULL, ERROR));
    assert_false(is_fragile);
}

static void read_many_rows(void)
{
    struct parcel_list list;
    const char **names;
    size_t n_names;

    golden_succeed(query_parcel_after(TX, (struct opt_i64){0}, 2, ARENA, &list, ERROR));
    assert_int_equal(list.n_objects, 2);
    assert_string_equal(list.objects[1].name, "anvil");
    assert_false(list.objects[1].note.set);
    golden_succeed(query_parcel_after(TX, some_i64(3), 2, ARENA, &list, ERROR));
    assert_int_equal(list.n_objects, 0);

    golden_succeed(query_parcel_fragile_names(TX, "", ARENA, &names, &n_names, ERROR));
    assert_int_equal(n_names, 1);
    assert_string_equal(names[0], "vase");
    golden_succeed(query_parcel_heaviest(TX, "[\"vase\"]", ARENA, &names, &n_names, ERROR));
    assert_int_equal(n_names, 2);
    assert_string_equal(names[0], "anvil \"it's\" \\ ?\?/ :x;");
}

void golden_named(void **state)
{
    struct db_exec_result result;
    struct parcel parcel;

    (void)state;
    add_parcels();
    read_single_rows();
    read_many_rows();
    golden_succeed(query_parcel_delete(TX, "cup", ERROR));
    assert_int_equal(golden_integer("SELECT count(*) FROM parcels"), 2);

    golden_succeed(db_conn_exec_sql(golden.tx.conn, golden.tx.context,
                                    "UPDATE parcels SET weight = 'much'", &result, ERROR));
    golden_fails(query_parcel_get(TX, "anvil", ARENA, &parcel, ERROR), ERROR_CORRUPT,
                 "parcel.get: row 2: weight: expected a float, found text");
}
